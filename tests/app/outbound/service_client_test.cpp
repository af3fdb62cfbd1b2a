// The transport of calls against a local server.
#include "app/outbound/service_client.hpp"

#include <catch2/catch.hpp>
#include <fstream>
#include <future>

#include <crema/system_builder.hpp>
#include "tests/app/outbound/receiver.hpp"
#include "tests/support/certificates.hpp"

namespace crema::service_client_test {

namespace {

using Catch::Matchers::StartsWith;
using namespace std::chrono_literals;

const std::string ok = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nRequest-Id: 7\r\n\r\nok";

struct setup {
  explicit setup(std::string url) : endpoint{.section = "till", .url = std::move(url), .secret_files = {{"key", key.path()}}} {
    system.contexts.emplace_back().name = "till";
    system.contexts[0].service.emplace();
    service_builder(system, 0).secret("key", "").webhook_secret("signing", "").authorized_by([](const service_secrets& s) {
      return std::vector<http_header>{{"Authorization", "Bearer " + s.at("key")}};
    });
  }

  outbound::service_client& client() {
    if (!made) made.emplace(system, std::map<std::string, outbound::endpoint_settings>{{"till", endpoint}});
    return *made;
  }
  exchange_report send(const http_request& r = {"POST", "/pay", {}, "a=1"}, bool is_repeatable = true,
                       std::chrono::milliseconds limit = 10s) {
    const auto done = std::make_shared<std::promise<exchange_report>>();
    client().send(service(), r, is_repeatable, {}, limit, [done](exchange_report report) { done->set_value(std::move(report)); });
    auto result = done->get_future();
    REQUIRE(result.wait_for(20s) == std::future_status::ready);
    return result.get();
  }
  const context_declaration& service() const { return system.contexts[0]; }

  const scratch_file key{"first-secret\n"};
  system_declaration system;
  outbound::endpoint_settings endpoint;
  std::optional<outbound::service_client> made;
};

// Answers the first request of each connection, and closes the connection after the second. Counts the requests.
class forgetful_server {
 public:
  ~forgetful_server() {
    is_stopping_ = true;
    receiver::tcp::socket(io_).connect(acceptor_.local_endpoint());
  }
  std::string url() const { return "http://127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port()); }
  std::atomic<int> requests{0};

 private:
  void run() {
    std::vector<std::jthread> connections;
    for (auto s = acceptor_.accept(); !is_stopping_; s = acceptor_.accept())
      connections.emplace_back([this, socket = std::move(s)]() mutable {
        boost::beast::flat_buffer buffer;
        boost::system::error_code e;
        for (int n = 0; n < 2 && !e; ++n) {
          receiver::request r;
          boost::beast::http::read(socket, buffer, r, e);
          if (!e) ++requests;
          if (n == 0) boost::asio::write(socket, boost::asio::buffer(ok), e);
        }
        socket.close(e);
      });
  }

  boost::asio::io_context io_;
  receiver::tcp::acceptor acceptor_{io_, {boost::asio::ip::address_v4::loopback(), 0}};
  std::atomic<bool> is_stopping_{false};
  std::jthread thread_{[this] { run(); }};
};

}  // namespace

TEST_CASE("services: a request gets the URL, the secret and the trace, and its span gets no query") {
  receiver server({ok});
  setup s(server.url("/base/"));
  const auto report = s.send({"POST", "/pay?token=1", {{"Content-Type", "text/x"}, {"Empty", ""}}, std::string("a\0b", 3)});
  CHECK(report.response.value().body == "ok");
  CHECK(report.response->header("request-id") == "7");
  CHECK(report.http->url == server.url("/base/pay"));
  const auto got = server.requests().at(0);
  CHECK(got.target() == "/base/pay?token=1");
  CHECK(got["Authorization"] == "Bearer first-secret");
  CHECK((got.count("traceparent") == 1 && got.count("Empty") == 1 && got.count("Content-Type") == 1));
  CHECK(got.body() == std::string("a\0b", 3));
  s.send({"GET", "/list"});
  s.send({"POST", "/expire"});
  CHECK(server.requests().at(1).method_string() == "GET");
  CHECK(server.requests().at(2).count("Content-Type") == 0);
}

TEST_CASE("services: a request with an empty body has Content-Length if its method takes a body") {
  const auto [method, length] =
      GENERATE(table<std::string, std::string>({{"POST", "0"}, {"PUT", "0"}, {"PATCH", "0"}, {"GET", ""}, {"DELETE", ""}}));
  CAPTURE(method);
  receiver server({ok});
  REQUIRE(setup(server.url("")).send({method, "/pay"}).response);
  const auto got = server.requests().at(0);
  CHECK(got.method_string() == method);
  CHECK(std::string(got["Content-Length"]) == length);
  CHECK(got.count("Content-Type") == 0);
}

TEST_CASE("services: only a repeatable request uses a connection again, and so can be sent twice") {
  const bool is_repeatable = GENERATE(false, true);
  forgetful_server server;
  setup s(server.url());
  REQUIRE(s.send().response);
  CHECK(s.send({"POST", "/pay", {{"Idempotency-Key", "k"}}}, is_repeatable).response);
  CHECK(server.requests == (is_repeatable ? 3 : 2));
}

TEST_CASE("services: a request that could be split, or go elsewhere, is not sent") {
  receiver server({ok});
  setup s(server.url(""));
  for (const http_request& r :
       {http_request{"POST", "/a", {{"A", "b\r\nC: d"}}}, http_request{"POST", "/a", {{"A\nB", "c"}}},
        http_request{"GET", "@other.example/"}, http_request{"GET", "/a b"}, http_request{"GET / HTTP/1.1\r\n", "/"}}) {
    const auto report = s.send(r);
    CHECK((!report.response && !report.may_have_been_sent));
  }
  CHECK(server.requests().empty());
}

TEST_CASE("services: a redirect is returned like any other response, with its Retry-After") {
  receiver server({"HTTP/1.1 307 Go\r\nLocation: /other\r\nRetry-After: 3\r\nContent-Length: 0\r\n\r\n", ok});
  const auto report = setup(server.url("")).send();
  CHECK(report.response.value().status == 307);
  CHECK(report.retry_after == 3s);
}

TEST_CASE("services: a truncated, oversized or late body counts as no response, and the request may have been sent") {
  receiver server({ok, "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok!", "HTTP/1.1 402 No\r\nContent-Length: 2\r\n\r\no", ""});
  setup s(server.url(""));
  s.endpoint.response_bytes_max = 2;
  CHECK(s.send({"GET", "/"}, false).response);
  for (const auto limit : {10'000ms, 10'000ms, 500ms}) {
    const auto report = s.send({"GET", "/"}, false, limit);
    CHECK((!report.response && report.may_have_been_sent && !report.failure_reason.empty()));
  }
}

TEST_CASE("services: a server whose certificate is not trusted gets nothing") {
  const authority ca("Crema's test CA");
  const scratch_file ca_file(ca.certificate_pem());
  receiver server({ok}, server_tls(ca.issue("IP:127.0.0.1")));
  const auto rejected = setup(server.url("")).send();
  CHECK_THAT(rejected.failure_reason, StartsWith("certificate verify failed"));
  CHECK((!rejected.may_have_been_sent && server.requests().empty()));
  setup trusting(server.url(""));
  trusting.endpoint.ca_file = ca_file.path();
  CHECK(trusting.send().response);
}

TEST_CASE("services: plain HTTP to another machine needs a setting") {
  setup s(GENERATE("http://till.example", "http://127.0.0.1.till.example"));
  CHECK_THROWS_WITH(s.client(), StartsWith("till.url is an http:// URL of another machine"));
  s.endpoint.allows_plain_http = true;
  CHECK_NOTHROW(s.client());
}

TEST_CASE("services: a missing secret is reported, is picked up by a reload, and is kept if its file becomes invalid") {
  receiver server({ok});
  setup s(server.url(""));
  std::ofstream(s.key.path()) << "";
  CHECK_THAT(s.client().missing_setting(s.service()), StartsWith("till.keyFile names a file"));
  CHECK(s.client().missing_settings(s.service()).back() == "till.signingFile is not set");
  CHECK(s.send().is_misconfigured);
  const std::string longest(4096, 'k');
  std::ofstream(s.key.path()) << longest;
  CHECK(s.client().reload().empty());
  CHECK(s.client().missing_setting(s.service()).empty());
  for (const auto& spoiled : {longest + "k", std::string("two\nlines")}) {
    std::ofstream(s.key.path()) << spoiled;
    CHECK(s.client().reload().size() == 1);
    CHECK(s.client().secrets_of(s.service())->at("key") == longest);
  }
}

TEST_CASE("services: a secret that an error quotes is taken out") {
  receiver server({"HTTP/1.1 401 No\r\nContent-Length: 21\r\n\r\nBad key: first-secret"});
  CHECK(setup(server.url("")).send().response.value().body == "Bad key: ********");
}

}  // namespace crema::service_client_test
