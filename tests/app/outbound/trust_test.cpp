// Reloading certificates while a client runs: which servers are trusted afterwards, on which connections, and the effect of an unreadable
// file.
#include <catch2/catch.hpp>
#include <condition_variable>
#include <fstream>
#include <future>
#include <list>
#include <mutex>
#include <thread>

#include "modules/notifications/webhook_sink.hpp"
#include "modules/otlp/exporter.hpp"
#include "tests/app/outbound/receiver.hpp"
#include "tests/support/certificates.hpp"
#include "tests/support/environment_variable.hpp"

namespace crema::trust_test {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds patience{10000};

// An HTTPS server with keep-alive and one thread per connection. Counts requests and successful handshakes. A request to /held waits until
// it is released. A request to /last gets no response, and the server then accepts no more connections.
class keeping_server {
 public:
  using tcp = boost::asio::ip::tcp;
  using tls_stream = boost::asio::ssl::stream<tcp::socket>;

  explicit keeping_server(const server_certificate& c)
      : tls_(server_tls(c)), acceptor_(io_, {boost::asio::ip::address_v4::loopback(), 0}), thread_([this] { accept(); }) {}
  ~keeping_server() {
    {
      const std::lock_guard lock(mutex_);
      stopping_ = let_go_ = true;
      changed_.notify_all();
    }
    boost::system::error_code ignored;
    tcp::socket last(io_);  // wakes the accept
    last.connect(acceptor_.local_endpoint(), ignored);
    thread_.join();
    for (auto& c : connections_) c.stream.lowest_layer().shutdown(tcp::socket::shutdown_both, ignored);
    for (auto& c : connections_) c.thread.join();
  }
  keeping_server(const keeping_server&) = delete;
  keeping_server& operator=(const keeping_server&) = delete;

  std::string url(const std::string& target) const {
    return "https://127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port()) + target;
  }
  int requests() { return read(requests_); }
  int handshakes() { return read(handshakes_); }
  bool wait_for_requests(int n) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, patience, [&] { return requests_ >= n; });
  }
  void let_go() {
    const std::lock_guard lock(mutex_);
    let_go_ = true;
    changed_.notify_all();
  }

 private:
  struct connection {
    connection(tcp::socket s, boost::asio::ssl::context& tls) : stream(std::move(s), tls) {}
    tls_stream stream;
    std::thread thread;
  };

  void accept() {
    for (;;) {
      boost::system::error_code e;
      tcp::socket s(io_);
      acceptor_.accept(s, e);
      if (e || is_stopping()) return;
      auto& c = connections_.emplace_back(std::move(s), *tls_);
      c.thread = std::thread([this, &c] { serve(c.stream); });
    }
  }

  void serve(tls_stream& s) {
    boost::system::error_code e;
    s.handshake(boost::asio::ssl::stream_base::server, e);
    if (e) return;
    count(handshakes_);
    boost::beast::flat_buffer buffer;
    for (;;) {
      receiver::request r;
      boost::beast::http::read(s, buffer, r, e);
      if (e) return;
      count(requests_);
      if (r.target() == "/held") hold();
      if (r.target() == "/last") {
        for (const int fd : {acceptor_.native_handle(), s.next_layer().native_handle()}) ::shutdown(fd, SHUT_RDWR);
        return;
      }
      boost::asio::write(s, boost::asio::buffer(std::string("HTTP/1.1 204 No Content\r\n\r\n")), e);
      if (e) return;
    }
  }

  void hold() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return let_go_; });
  }
  void count(int& of) {
    const std::lock_guard lock(mutex_);
    ++of;
    changed_.notify_all();
  }
  int read(const int& of) {
    const std::lock_guard lock(mutex_);
    return of;
  }
  bool is_stopping() {
    const std::lock_guard lock(mutex_);
    return stopping_;
  }

  const std::shared_ptr<boost::asio::ssl::context> tls_;
  boost::asio::io_context io_;
  tcp::acceptor acceptor_;
  std::list<connection> connections_;
  std::mutex mutex_;  // guards the counters and the flags
  std::condition_variable changed_;
  int requests_ = 0, handshakes_ = 0;
  bool stopping_ = false, let_go_ = false;
  std::thread thread_;
};

void write(const scratch_file& file, const std::string& text) { std::ofstream(file.path()) << text; }

// A setting of a client, with the file that it names.
struct poster {
  explicit poster(const std::string& ca_pem) : file(ca_pem) {}

  std::future<outbound::response> begin(const std::string& url) {
    outbound::request r;
    r.url = url;
    r.body = "{}";
    r.headers = headers;
    r.time_limit = r.connect_limit = patience;
    r.trusted = trust->current();
    auto done = std::make_shared<std::promise<outbound::response>>();
    client.send(std::move(r), [done](const outbound::response& a) { done->set_value(a); });
    return done->get_future();
  }
  outbound::response post(const std::string& url) { return end(begin(url)); }
  static outbound::response end(std::future<outbound::response> f) {
    REQUIRE(f.wait_for(2 * patience) == std::future_status::ready);
    return f.get();
  }

  std::vector<std::string> headers{"Idempotency-Key: 1"};  // as for a webhook
  const scratch_file file;
  outbound::client client;
  const std::shared_ptr<const outbound::reloadable_trust> trust = client.trust_of("notify.webhookCaFile", file.path());
};

const std::string unknown_issuer = "certificate verify failed: unable to get local issuer certificate";

}  // namespace

TEST_CASE("trust: given a file with another CA, when it is read again, then the server of that CA is posted to, and the former is not") {
  const authority before("The CA before"), after("The CA after");
  keeping_server one(before.issue("IP:127.0.0.1")), two(after.issue("IP:127.0.0.1"));
  poster p(before.certificate_pem());
  CHECK(p.post(two.url("/")).failure_reason == unknown_issuer);
  write(p.file, after.certificate_pem());
  CHECK(p.post(one.url("/")).status == 204);  // not yet
  CHECK(p.client.reload_trusts().empty());
  CHECK(p.post(two.url("/")).status == 204);
  CHECK(p.post(one.url("/")).failure_reason == unknown_issuer);
  CHECK(one.requests() == 1);
}

TEST_CASE("client: a POST without an Idempotency-Key gets a connection of its own, so libcurl never sends it twice") {
  const authority ca("Crema's test CA");
  keeping_server server(ca.issue("IP:127.0.0.1"));
  poster p(ca.certificate_pem());
  CHECK(p.post(server.url("/")).status == 204);
  p.headers.clear();
  CHECK(p.post(server.url("/")).status == 204);
  CHECK(p.post(server.url("/")).status == 204);
  CHECK(server.handshakes() == 3);
}

TEST_CASE("client: given a server that takes a request and is gone, then the answer says that it was sent") {
  const authority ca("Crema's test CA");
  keeping_server server(ca.issue("IP:127.0.0.1"));
  poster p(ca.certificate_pem());
  const auto url = server.url("");
  CHECK(p.post(url + "/").status == 204);
  const auto lost = p.post(url + "/last");
  CHECK((lost.status == 0 && lost.connected && lost.sent));
  CHECK_THAT(lost.failure_reason, Catch::Matchers::StartsWith("the request got no response"));
  const auto rejected = p.post(url + "/");
  CHECK_FALSE((rejected.connected || rejected.sent));
}

TEST_CASE("trust: a connection is used again until the trust is read again, and never by a transfer that trusts another") {
  const authority ca("Crema's test CA");
  keeping_server server(ca.issue("IP:127.0.0.1"));
  poster p(ca.certificate_pem());
  CHECK(p.post(server.url("/")).status == 204);
  CHECK(p.post(server.url("/")).status == 204);
  CHECK(server.handshakes() == 1);
  CHECK(p.client.reload_trusts().empty());
  CHECK(p.post(server.url("/")).status == 204);
  CHECK(p.post(server.url("/")).status == 204);
  CHECK(server.handshakes() == 2);

  const scratch_file somebody(authority("Somebody's CA").certificate_pem());
  outbound::request r;
  r.url = server.url("/");
  r.method = "GET";
  r.trusted = p.client.trust_of("trace.otlp.caFile", somebody.path())->current();
  std::promise<outbound::response> done;
  p.client.send(r, [&](const outbound::response& a) { done.set_value(a); });
  CHECK(poster::end(done.get_future()).failure_reason == unknown_issuer);
  CHECK(server.requests() == 4);
}

TEST_CASE("trust: a transfer in progress keeps its old CAs, and its connection is not reused") {
  const authority before("The CA before"), after("The CA after");
  keeping_server server(before.issue("IP:127.0.0.1"));
  poster p(before.certificate_pem());
  auto held = p.begin(server.url("/held"));
  REQUIRE(server.wait_for_requests(1));
  write(p.file, after.certificate_pem());
  CHECK(p.client.reload_trusts().empty());
  server.let_go();
  CHECK(poster::end(std::move(held)).status == 204);
  CHECK(p.post(server.url("/")).failure_reason == unknown_issuer);
  CHECK(server.requests() == 1);
}

TEST_CASE("trust: an invalid file keeps the current CAs and connections, and is reported with its setting") {
  const authority ca("Crema's test CA");
  keeping_server server(ca.issue("IP:127.0.0.1"));
  poster p(ca.certificate_pem());
  CHECK(p.post(server.url("/")).status == 204);
  const auto named = "notify.webhookCaFile names " + p.file.path() + ", which does not hold CA certificates in PEM: ";
  const auto stays = [&](const std::string& reason) {
    const auto kept = p.client.reload_trusts();
    REQUIRE(kept.size() == 1);
    CHECK(kept.front().starts_with(named + reason));
    CHECK(p.post(server.url("/")).status == 204);
    CHECK(server.handshakes() == 1);
  };
  for (const std::string text : {"", "no certificate", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"}) {
    INFO(text);
    write(p.file, text);
    stays("");
  }
  write(p.file, ca.certificate_pem() + ca.certificate_pem().substr(0, 200));  // a partially written file
  stays("");
  std::filesystem::remove(p.file.path());
  stays("No such file or directory");
  write(p.file, ca.certificate_pem());
  CHECK(p.client.reload_trusts().empty());
}

TEST_CASE("trust: the system's CAs are reloaded too, and are kept if their file is missing") {
  const authority before("The system's CA before"), after("The system's CA after");
  const scratch_file system(before.certificate_pem());
  const environment_variable store("SSL_CERT_FILE", system.path());
  keeping_server one(before.issue("IP:127.0.0.1")), two(after.issue("IP:127.0.0.1"));
  outbound::client client;
  const auto trust = client.trust_of("notify.webhookCaFile", "");
  const auto failure_reason = [&](const keeping_server& at) {
    outbound::request r;
    r.url = at.url("/");
    r.trusted = trust->current();
    return outbound::send_and_wait(r).failure_reason;
  };
  CHECK(failure_reason(one).empty());
  write(system, after.certificate_pem());
  CHECK(client.reload_trusts().empty());
  CHECK(failure_reason(one) == unknown_issuer);
  CHECK(failure_reason(two).empty());
  std::filesystem::remove(system.path());
  CHECK(client.reload_trusts() ==
        std::vector<std::string>{"SSL_CERT_FILE names " + system.path() + ", which does not hold CA certificates in PEM any more"});
  CHECK(failure_reason(two).empty());
}

TEST_CASE("trust: after a reload, notifications and spans use the new files, and errors are reported per setting") {
  const authority before("The CA before"), after("The CA after");
  keeping_server receiver(after.issue("IP:127.0.0.1")), collector(after.issue("IP:127.0.0.1"));
  const scratch_file of_webhook(before.certificate_pem()), of_spans(before.certificate_pem());
  const auto client = std::make_shared<outbound::client>();
  notifications::webhook_sink sink(client, {receiver.url("/"), patience, of_webhook.path()});
  notifications::webhook_sink another(client, {receiver.url("/"), patience, of_webhook.path()});
  telemetry::metrics metrics;
  telemetry::trace_ring ring{{1600, {}, 0}};
  otlp::exporter_settings s;
  s.url = collector.url("/v1/traces");
  s.ca_file = of_spans.path();
  s.interval = s.retry_min = s.retry_max = milliseconds(10);
  s.tries_max = 1000000;
  otlp::exporter exporter(client, s, {{"cafeteria", &ring}}, metrics);
  ring.record({});
  const auto deliver = [&] {
    auto done = std::make_shared<std::promise<delivery_report>>();
    auto result = done->get_future();
    sink.deliver({{"to", "text"}, "id", {}}, [done](delivery_report r) { done->set_value(std::move(r)); });
    REQUIRE(result.wait_for(2 * patience) == std::future_status::ready);
    return result.get();
  };
  CHECK(deliver().reason == unknown_issuer);
  write(of_webhook, after.certificate_pem());
  write(of_spans, "");
  const auto kept = client->reload_trusts();
  REQUIRE(kept.size() == 1);
  CHECK(kept.front().starts_with("trace.otlp.caFile names " + of_spans.path()));
  CHECK(deliver().is == call_result::kind::succeeded);
  CHECK(collector.requests() == 0);
  write(of_webhook, "");
  write(of_spans, after.certificate_pem());
  CHECK(client->reload_trusts().size() == 1);  // two systems share one file
  CHECK(collector.wait_for_requests(1));
  exporter.stop();
}

}  // namespace crema::trust_test
