// The server on real sockets, with an in-memory facade.
#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <list>

#include <array>
#include <catch2/catch.hpp>
#include <deque>
#include <future>
#include <set>

#include "core/declaration/permissions.hpp"
#include "core/ports/abandonable_read.hpp"
#include "http/identity/development_tokens.hpp"
#include "http/server.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "tests/http/fake_service.hpp"

namespace crema::http::server_test {

namespace {

class client {
 public:
  explicit client(std::uint16_t port) : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(port);
    inet_pton(AF_INET, "127.0.0.1", &to.sin_addr);
    connected_ = ::connect(socket_, reinterpret_cast<sockaddr*>(&to), sizeof to) == 0;
  }
  ~client() { ::close(socket_); }
  client(const client&) = delete;
  client& operator=(const client&) = delete;

  bool connected() const { return connected_; }
  void send(std::string_view text) { (void)::send(socket_, text.data(), text.size(), MSG_NOSIGNAL); }
  void half_close() { ::shutdown(socket_, SHUT_WR); }

  /// Reads until `text` has arrived `times` times. Returns false on close, or after 5 s.
  bool until(std::string_view text, int times = 1) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
    while (count(text) < times) {
      if (!more(deadline)) return false;
    }
    return true;
  }
  /// Reads until the connection closes. Returns false after 5 s.
  bool until_closed() {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
    while (more(deadline)) {}
    return ended_;
  }
  int count(std::string_view text) const {
    int n = 0;
    for (auto at = seen.find(text); at != std::string::npos; at = seen.find(text, at + 1)) ++n;
    return n;
  }
  std::string seen;
  bool was_reset = false;

 private:
  bool more(std::chrono::steady_clock::time_point deadline) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now()).count();
    pollfd p{socket_, POLLIN, 0};
    if (left <= 0 || ::poll(&p, 1, static_cast<int>(left)) <= 0) return false;
    char bytes[4096];
    const auto n = ::recv(socket_, bytes, sizeof bytes, 0);
    was_reset = n < 0;
    if (n <= 0) {
      ended_ = true;
      return false;
    }
    seen.append(bytes, static_cast<std::size_t>(n));
    return true;
  }
  int socket_;
  bool connected_ = false, ended_ = false;
};

struct running {
  telemetry::metrics metrics;  // declared before the facade, whose threads may hold a session slightly longer than the server
  fake::facade facade;
  server_settings settings;
  std::optional<server> it;

  running() {
    settings.allowed_hosts = {"h"};
    settings.listen = "127.0.0.1:0";
    settings.request_read_timeout_ms = 300;
    settings.drain_idle_ms = 50;
  }
  std::uint16_t start(std::optional<int> inherited = {}) {
    it.emplace(settings, std::vector<mounted>{{.prefix = "", .facade = &facade, .webhooks = fake::with_secret(metrics)}}, metrics);
    it->start(inherited);
    return it->port();
  }
};

/// Shared with the handler: the server may still be calling it when the test ends.
std::future<void> drain(running& s) {
  auto drained = std::make_shared<std::promise<void>>();
  s.it->drain([drained] { drained->set_value(); });
  return drained->get_future();
}

std::string get(std::string_view path, std::string_view headers = "") {
  return "GET " + std::string(path) + " HTTP/1.1\r\nHost: h\r\n" + std::string(headers) + "\r\n";
}
std::string post(std::string_view body, std::string_view headers = "") {
  return "POST /cups HTTP/1.1\r\nHost: h\r\nContent-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) + "\r\n" +
         std::string(headers) + "\r\n" + std::string(body);
}
std::string webhook(const std::string& result, std::size_t length = 2) {
  return "POST /webhooks/till HTTP/1.1\r\nHost: h\r\nSignature: key{}\r\nResult: " + result +
         "\r\nContent-Length: " + std::to_string(length) + "\r\n\r\n{}" + std::string(length - 2, ' ');
}
// A request that begins to wait reads its row once more.
bool await_reads(const fake::facade& facade, int count) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  while (facade.rows_read < count && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
  return facade.rows_read >= count;
}
constexpr std::string_view order = R"({"phoneNumber":"010","qty":2})";

}  // namespace

TEST_CASE("server: pipelined requests are answered in their order") {
  running s;
  s.facade.how = fake::facade::mode::on_thread;
  client c(s.start());
  c.send(post(order) + get("/cups/1") + get("/nothing") + get("/cups", "Connection: close\r\n"));
  REQUIRE(c.until_closed());
  const auto created = c.seen.find("201 Created"), read = c.seen.find("200 OK"), missing = c.seen.find("404 Not Found");
  REQUIRE(created != std::string::npos);
  CHECK(created < read);
  CHECK(read < missing);
  CHECK(c.count("HTTP/1.1 ") == 4);
  CHECK(c.count("\r\ntraceparent: 00-") == 4);
  CHECK(c.count("Connection: close") == 1);
}

TEST_CASE("server: an export over HTTP/1.0 is reset if it fails midway, and closed if it is complete") {
  const bool fails = GENERATE(false, true);
  running s;
  s.settings.page_size_max = 20;
  for (int i = 0; i < 30; ++i) s.facade.put("010", i);
  s.facade.on_list = [fails, reads = 0]() mutable {
    if (++reads == 2 && fails) throw query_rejected(rejection::overloaded("The snapshot has expired."));
  };
  client old(s.start());
  old.send("GET /cups HTTP/1.0\r\nAccept: text/csv\r\n\r\n");
  REQUIRE(old.until_closed());
  CHECK(old.was_reset == fails);
  CHECK(old.count("\r\n30,") == (fails ? 0 : 1));
}

TEST_CASE("server: HTTP/1.0, HEAD and a traceparent") {
  running s;
  const auto port = s.start();
  client old(port);
  old.send("GET /cups HTTP/1.0\r\n\r\n");
  REQUIRE(old.until_closed());
  CHECK(old.seen.find("http://127.0.0.1:" + std::to_string(port) + "/cups") != std::string::npos);  // no Host
  client c(port);
  c.send("HEAD /cups HTTP/1.1\r\nHost: h\r\ntraceparent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01\r\n\r\n" +
         get("/nothing", "Connection: close\r\n"));
  REQUIRE(c.until_closed());
  CHECK(c.count("_embedded") == 0);
  CHECK(c.count("traceparent: 00-0af7651916cd43dd8448eb211c80319c-") == 1);
}

TEST_CASE("server: a slow request gets 408 even if bytes trickle in, and garbage gets 400") {
  running s;
  const auto port = s.start();
  client slow(port);
  slow.send("GET / HTTP/1.1\r\nHost: h\r\nX-A: ");
  const auto started = std::chrono::steady_clock::now();
  while (slow.count("408") == 0 && std::chrono::steady_clock::now() - started < std::chrono::seconds(3)) {
    slow.send("a");
    std::this_thread::sleep_for(std::chrono::milliseconds(50));  // simulates a slow client; not a wait for a result
    if (std::chrono::steady_clock::now() - started > std::chrono::milliseconds(400)) break;
  }
  CHECK(slow.until("408 Request Timeout"));
  client garbage(port);
  garbage.send("\x16\x03\x01 hello\r\n\r\n");
  CHECK(garbage.until("400 Bad Request"));
  garbage.half_close();
  CHECK(garbage.until_closed());
  client smuggler(port);
  smuggler.send("POST /cups HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: gzip\r\n\r\nGET / HTTP/1.1\r\n\r\n");
  smuggler.half_close();
  CHECK(smuggler.until_closed());
  CHECK(smuggler.count("HTTP/1.1 501 Not Implemented") == 1);
  CHECK(smuggler.count("HTTP/1.1 ") == 1);
}

TEST_CASE("server: an embedded file is sent unchanged, and not resent to a client that has cached it") {
  constexpr std::array<page_file, 2> files{{{"app-5QZ3K2AB.js", "plain script", "packed"}, {"index.html", "<html>", "packed"}}};
  running s;
  s.settings.pages = files;
  client c(s.start());
  const std::string gzip = "Accept-Encoding: gzip\r\n";
  c.send(get("/ui/app-5QZ3K2AB.js", gzip) + "HEAD" + get("/ui/app-5QZ3K2AB.js").substr(3));
  REQUIRE(c.until("Content-Length: 12\r\n"));
  CHECK(c.count("Content-Encoding: gzip\r\n") == 1);
  CHECK(c.count("Content-Length: 6\r\n") == 1);
  CHECK(c.count("\r\n\r\npacked") == 1);
  const auto tag = c.seen.substr(c.seen.find("ETag: ") + 6, c.seen.find("\r\n", c.seen.find("ETag: ")) - c.seen.find("ETag: ") - 6);
  c.send(get("/ui/app-5QZ3K2AB.js", gzip + "If-None-Match: " + tag + "\r\nConnection: close\r\n"));
  REQUIRE(c.until_closed());
  CHECK(c.count("304 Not Modified") == 1);
  CHECK(c.count("packed") == 1);
  CHECK(c.count("plain script") == 0);
  CHECK(c.count("Content-Encoding: gzip\r\n") == 1);
}

TEST_CASE("server: a large response is compressed on another thread and keeps its order, and a disconnect meanwhile is harmless") {
  running s;
  s.settings.page_size_max = 2000;
  for (int i = 0; i < 2000; ++i) s.facade.put("010", i);
  client c(s.start());
  const std::string gzip = "Accept-Encoding: gzip\r\n";
  c.send(get("/cups?size=2000", gzip) + get("/cups/1", gzip) + get("/cups?size=20", gzip) + get("/nothing", "Connection: close\r\n"));
  REQUIRE(c.until_closed());
  CHECK(c.count("Content-Encoding: gzip\r\n") == 2);
  CHECK(c.count("-gzip\"\r\n") == 2);
  CHECK(c.count("HTTP/1.1 200 OK") == 3);
  CHECK(c.seen.rfind("404 Not Found") > c.seen.rfind("200 OK"));
  CHECK(c.seen.size() < 60000);  // ten times as large without compression
  {
    client gone(s.it->port());
    gone.send(get("/cups?size=2000", gzip));
  }
  client again(s.it->port());
  again.send(get("/cups/1"));
  CHECK(again.until("200 OK"));
}

TEST_CASE("server: an allowed origin may read responses, streams and rejections, and its preflight needs no token") {
  running s;
  s.settings.cors_origins = {"https://shop.example"};
  s.settings.management_token = "secret";
  client c(s.start());
  const std::string origin = "Origin: https://shop.example\r\n";
  c.send(get("/cups", origin) + get("/nothing", origin) + get("/events", origin) +
         "OPTIONS /actuator/contexts HTTP/1.1\r\nHost: h\r\nAccess-Control-Request-Method: GET\r\n" + origin + "\r\n" +
         get("/cups", "Origin: https://other.example\r\nConnection: close\r\n"));
  REQUIRE(c.until_closed());
  CHECK(c.count("Access-Control-Allow-Origin: https://shop.example\r\n") == 4);
  CHECK(c.count("HTTP/1.1 204 No Content\r\n") == 1);
  CHECK(c.count("Access-Control-Allow-Methods: ") == 1);
  CHECK(c.count("Vary: Origin\r\n") == 5);
}

TEST_CASE("server: HEAD of a stream returns only headers, and uses no stream slot") {
  running s;
  s.settings.event_streams_max = 1;
  s.facade.put("010", 1);
  client c(s.start());
  const std::string head = "HEAD /events HTTP/1.1\r\nHost: h\r\n";
  c.send(head + "\r\n" + head + "Accept: text/event-stream\r\n\r\n" + get("/events", "Connection: close\r\n"));
  REQUIRE(c.until_closed());
  CHECK(c.count("HTTP/1.1 200 OK") == 3);
  CHECK(c.count("Transfer-Encoding: chunked\r\n") == 3);
  CHECK(c.count("Content-Length") == 0);
  CHECK(c.count("Content-Type: text/event-stream\r\n") == 1);
  CHECK(c.count("CupPlaced") == 1);
  client old(s.it->port());
  old.send("HEAD /events HTTP/1.0\r\n\r\n");
  REQUIRE(old.until_closed());
  CHECK(old.count("Transfer-Encoding") == 0);
}

TEST_CASE("server: a silent stream shows signs of life, an NDJSON one by empty lines") {
  running s;
  s.settings.event_heartbeat_ms = 20;
  const auto port = s.start();
  client lines(port), live(port);
  lines.send(get("/events?follow=true"));
  live.send(get("/events", "Accept: text/event-stream\r\n"));
  CHECK(lines.until("1\r\n\n\r\n", 2));
  CHECK(live.until(": heartbeat\n\n", 2));
  s.facade.put("010", 1);
  CHECK(lines.until("CupPlaced"));
}

TEST_CASE("server: a filtered stream gets heartbeats while other events keep waking it") {
  running s;
  s.settings.event_heartbeat_ms = 200;
  client c(s.start());
  c.send(get("/events?follow=true&id=999999"));
  const std::jthread others([&s](const std::stop_token& stop) {
    for (; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(5))) s.facade.put("010", 1);
  });
  CHECK(c.until("1\r\n\n\r\n", 2));
}

TEST_CASE("server: a node that is cut off from its cluster ends its streams instead of sending heartbeats") {
  running s;
  s.facade.lags = true;
  s.settings.event_heartbeat_ms = 20;
  s.settings.request_time_limit_ms = 300;
  const auto port = s.start();
  client lines(port), live(port);
  lines.send(get("/events?follow=true"));
  live.send(get("/events", "Accept: text/event-stream\r\n"));
  REQUIRE(lines.until("1\r\n\n\r\n", 2));
  REQUIRE(live.until(": heartbeat\n\n", 2));
  s.facade.has_majority = false;
  for (auto* const reader : {&lines, &live}) {
    CHECK(reader->until_closed());
    CHECK(reader->seen.ends_with("0\r\n\r\n"));
  }
}

TEST_CASE("server: a query that takes too long is rejected as a temporary overload") {
  running s;
  s.facade.too_slow = true;
  client c(s.start());
  c.send(get("/cups", "Connection: close\r\n"));
  REQUIRE(c.until_closed());
  CHECK(c.count("HTTP/1.1 503 ") == 1);
  CHECK(c.count("Retry-After: 1\r\n") == 1);
  CHECK(c.count("/problems/overloaded") == 1);
  CHECK(c.count("It took too long; ask again.") == 2);  // detail and message
}

TEST_CASE("server: limits of size") {
  running s;
  s.settings.uri_bytes_max = 4096;
  const auto port = s.start();
  const auto first_line = [&](const std::string& text) {
    client c(port);
    c.send(text);
    c.until("\r\n\r\n");
    return c.seen.substr(0, c.seen.find("\r\n"));
  };
  CHECK(first_line("POST /cups HTTP/1.1\r\nHost: h\r\nContent-Type: application/json\r\nContent-Length: 70000\r\n\r\n") ==
        "HTTP/1.1 413 Payload Too Large");
  CHECK(first_line(post(std::string(70000, 'x'))) == "HTTP/1.1 413 Payload Too Large");
  CHECK(first_line("POST /cups HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n11171\r\n" + std::string(70001, 'x')) ==
        "HTTP/1.1 413 Payload Too Large");
  CHECK(first_line(get("/", "X: " + std::string(9000, 'x') + "\r\n")) == "HTTP/1.1 431 Request Header Fields Too Large");
  std::string many;
  for (int i = 0; i < 900; ++i) many += "X: abcdef\r\n";
  CHECK(first_line(get("/", many)) == "HTTP/1.1 431 Request Header Fields Too Large");
  CHECK(first_line(get("/" + std::string(5000, 'x'))) == "HTTP/1.1 414 URI Too Long");
  CHECK(first_line(get("/" + std::string(20000, 'x'))) == "HTTP/1.1 414 URI Too Long");
}

TEST_CASE("server: chunked bodies, 100-continue, half-closed clients") {
  running s;
  const auto port = s.start();
  client chunked(port);
  chunked.send("POST /cups HTTP/1.1\r\nHost: h\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n{\"pho\r\n");
  chunked.send("18\r\nneNumber\":\"010\",\"qty\":2}\r\n0\r\n\r\n");
  CHECK(chunked.until("201 Created"));
  client polite(port);
  polite.send("POST /cups HTTP/1.1\r\nHost: h\r\nContent-Type: application/json\r\nExpect: 100-continue\r\nContent-Length: " +
              std::to_string(order.size()) + "\r\n\r\n");
  REQUIRE(polite.until("100 Continue\r\n\r\n"));
  polite.send(order);
  CHECK(polite.until("201 Created"));
  client half(port);
  half.send(post(order) + get("/cups/1"));
  half.half_close();
  CHECK(half.until_closed());
  CHECK(half.count("HTTP/1.1 20") == 2);
}

TEST_CASE("server: an answer that does not come is an unknown outcome, and a late one is dropped") {
  running s;
  s.settings.request_time_limit_ms = 1;
  s.facade.how = fake::facade::mode::hold;
  client c(s.start());
  c.send(post(order));
  REQUIRE(c.until("outcome-unknown"));
  CHECK(c.seen.find("503 Service Unavailable") != std::string::npos);
  s.facade.release();
  c.half_close();
  CHECK(c.until_closed());
  CHECK(c.count("HTTP/1.1") == 1);
  {
    running gone;
    gone.facade.how = fake::facade::mode::hold;
    client late(gone.start());
    late.send(post(order));
    REQUIRE(gone.facade.wait_held(1));
    gone.it.reset();
    gone.facade.release();  // the server is already destroyed
  }
}

TEST_CASE("server: requests that read a row wait until the local rows are current, and other commands do not") {
  running s;
  s.facade.lags = true;
  for (int i = 0; i < 3; ++i) s.facade.put("010", 1);
  client c(s.start());
  const auto asked = [&](const std::string& request, std::string_view answer) {
    const int before = s.facade.awaited, answers = c.count("HTTP/1.1 ");
    c.send(request);
    REQUIRE(c.until("HTTP/1.1 ", answers + 1));
    INFO(c.seen.substr(c.seen.rfind("HTTP/1.1 ")));
    CHECK(c.seen.substr(c.seen.rfind("HTTP/1.1 ")).starts_with("HTTP/1.1 " + std::string(answer)));
    return s.facade.awaited > before;
  };
  const auto remove = [](int id, const std::string& headers) {
    return "DELETE /cups/" + std::to_string(id) + " HTTP/1.1\r\nHost: h\r\n" + headers + "\r\n";
  };
  CHECK(asked(get("/cups/1"), "200"));
  CHECK(asked(remove(1, "If-Match: \"1\", \"2\"\r\n"), "204"));
  CHECK(asked(remove(2, "Authorization: Bearer x\r\n"), "204"));
  CHECK_FALSE(asked(remove(3, ""), "204"));
  CHECK_FALSE(asked(post(order, "Authorization: Bearer x\r\n"), "201"));
}

TEST_CASE("server: given a cluster without a majority, when somebody reads what is not among its data, then it is answered at once") {
  running s;
  s.facade.lags = true;
  s.facade.has_majority = false;
  s.settings.request_time_limit_ms = 50;
  const auto port = s.start();
  const auto waits = [&](const std::string& path) {
    const int before = s.facade.awaited;
    client c(port);
    c.send(get(path));
    REQUIRE(c.until("HTTP/1.1 "));
    return s.facade.awaited > before;
  };
  for (const auto* path : {"/", "/problems", "/problems/overloaded", "/profile", "/profile/cups", "/cups/search", "/openapi.json", "/ui/",
                           "/session", "/actuator/health", "/isHealthy", "/nowhere", "/%70roblems"}) {
    CAPTURE(path);
    CHECK_FALSE(waits(path));
  }
  for (const auto* path : {"/cups", "/cups/", "/cups/1", "/%63ups/1", "/./cups/1", "/cups/1/events", "/cups/search/findByName?name=a",
                           "/events?follow=false"}) {
    CAPTURE(path);
    CHECK(waits(path));
  }
}

TEST_CASE("server: given a local read, when the next request on its connection is rejected, then that response reports no lag") {
  running s;
  s.facade.lags = true;
  client c(s.start());
  c.send(get("/cups", "Crema-Read: local\r\n") + "GET /cups HTTP/1.1\r\n\r\n");  // the second has no Host
  REQUIRE(c.until_closed());
  CHECK(c.count("HTTP/1.1 400") == 1);
  CHECK(c.count("Crema-Read: local; lagMs=") == 1);
}

TEST_CASE("server: a change whose linearizable read fails is rejected as not done") {
  running s;
  s.facade.lags = true;
  s.facade.has_majority = false;
  s.settings.request_time_limit_ms = 50;
  client c(s.start());
  c.send("DELETE /cups/1 HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer x\r\n\r\n");
  REQUIRE(c.until_closed());
  CHECK(c.seen.starts_with("HTTP/1.1 503"));
  CHECK(c.seen.find("Nothing was done") != std::string::npos);
  CHECK(s.facade.asked.empty());
}

TEST_CASE("server: a response that the client does not read times out, and is counted as sent") {
  running s;
  s.settings.write_timeout_ms = 100;
  for (int i = 0; i < 10; ++i) s.facade.put(std::string(1U << 20U, '0'), 1);
  client c(s.start());
  c.send(get("/cups", "Accept-Encoding: identity\r\n"));
  const auto counted = [&] { return s.metrics.text().find("\ncrema_http_requests_total{") != std::string::npos; };
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (!counted() && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
  CHECK(counted());
  CHECK(s.metrics.text().find("crema_http_timeouts_total{what=\"write\"} 1") != std::string::npos);
}

TEST_CASE("server: one connection too many gets 503") {
  running s;
  s.settings.connections_max = 1;
  const auto port = s.start();
  client first(port);
  first.send(get("/cups"));
  REQUIRE(first.until("200 OK"));
  client second(port);
  second.send(get("/cups"));
  CHECK(second.until("503 Service Unavailable"));
  CHECK(second.until_closed());
}

TEST_CASE("server: at the connection limit, the probes are answered, however many connections are silent") {
  running s;
  s.settings.connections_max = 1;
  const auto port = s.start();
  std::list<client> silent;
  while (silent.size() < 100) silent.emplace_back(port);
  for (const auto* const path : {"/actuator/health/liveness", "/actuator/health/readiness"}) {
    client probe(port);
    probe.send(get(path));
    CHECK(probe.until("200 OK"));
    CHECK(probe.until_closed());
  }
  CHECK(std::next(silent.begin())->until_closed());
}

TEST_CASE("server: near the connection limit, the idle timeout is shorter, and is announced to the client") {
  running s;
  s.settings.connections_max = 4;
  s.settings.request_read_timeout_ms = 1000;
  const auto port = s.start();
  client first(port), second(port), third(port);
  for (auto* const c : {&first, &second, &third}) {
    c->send(get("/cups"));
    REQUIRE(c->until("Keep-Alive: timeout=60\r\n"));  // less than the actual timeout
  }
  client last(port);
  last.send(get("/cups"));
  REQUIRE(last.until("Keep-Alive: timeout=1\r\n"));
  REQUIRE(last.until_closed());
  first.send(get("/cups"));
  CHECK(first.until("200 OK", 2));
}

TEST_CASE("server: a command's queue can tell that its client has gone") {
  running s;
  s.facade.how = fake::facade::mode::hold;
  std::optional<client> c(s.start());
  c->send(post(order));
  REQUIRE(s.facade.wait_held(1));
  const auto waiting = s.facade.held.front().first.client;
  CHECK_FALSE(waiting->has_disconnected());
  c.reset();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  while (!waiting->has_disconnected() && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
  CHECK(waiting->has_disconnected());
  s.facade.release();
}

TEST_CASE("server: a slow query is dropped if its client has gone while it waited for the thread") {
  std::promise<void> began, released;
  std::atomic<int> queries{0};
  running s;
  s.settings.threads = 1;
  s.settings.deep_offset = 0;
  s.facade.on_list = [&, until = released.get_future().share()] {
    if (++queries == 1) began.set_value();
    until.wait_for(std::chrono::seconds(20));
  };
  const auto port = s.start();
  client first(port), leaving(port), probe(port);
  first.send(get("/cups?page=2"));
  began.get_future().wait();
  leaving.send(get("/cups?page=2"));
  leaving.half_close();
  probe.send(get("/actuator/health") + get("/actuator/health"));  // the only I/O thread has then seen the request before it
  REQUIRE(probe.until("200 OK", 2));
  probe.send(get("/openapi.json"));  // other background work does not wait for a scan
  CHECK(probe.until("200 OK", 3));
  released.set_value();
  CHECK(first.until("200 OK"));
  CHECK(leaving.until("closed its connection"));
  CHECK(queries == 1);
}

TEST_CASE("server: a running scan ends when its client has gone") {
  std::promise<void> began;
  running s;
  s.settings.deep_offset = 0;
  s.facade.on_list = [&] {
    began.set_value();
    for (const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(20); std::chrono::steady_clock::now() < end;)
      abandonable_read::check();
  };
  client leaving(s.start());
  leaving.send(get("/cups?page=2"));
  began.get_future().wait();
  leaving.half_close();
  CHECK(leaving.until("The read was ended, because the client has closed its connection"));
}

TEST_CASE("server: the in-flight limit rejects at once") {
  running s;
  s.settings.in_flight_max = 1;
  s.facade.how = fake::facade::mode::hold;
  const auto port = s.start();
  client a(port), b(port);
  a.send(post(order));
  REQUIRE(s.facade.wait_held(1));
  b.send(post(order));
  REQUIRE(b.until("Retry-After: 1\r\n"));
  CHECK(b.seen.find("503") != std::string::npos);
  s.facade.release();
  CHECK(a.until("201 Created"));
}

TEST_CASE("server: a drain completes requests in flight, closes idle connections, and reports completion") {
  running s;
  s.facade.how = fake::facade::mode::hold;
  s.settings.request_read_timeout_ms = 3000;
  const auto port = s.start();
  client waiting(port), idle(port), half_sent(port);
  idle.send(get("/cups"));
  REQUIRE(idle.until("200 OK"));
  half_sent.send("GET /cups HTTP/1.1\r\nHo");
  waiting.send(post(order) + get("/cups/1"));  // the second is pipelined behind the one in flight
  REQUIRE(s.facade.wait_held(1));
  const auto done = drain(s);
  REQUIRE(idle.until_closed());
  CHECK(done.wait_for(std::chrono::milliseconds(0)) == std::future_status::timeout);
  CHECK_FALSE(client(port).connected());
  s.facade.release();
  REQUIRE(waiting.until_closed());
  CHECK(waiting.count("HTTP/1.1 20") == 2);
  CHECK(waiting.count("Connection: close") == 1);
  half_sent.send("st: h\r\n\r\n");
  REQUIRE(half_sent.until_closed());
  INFO(half_sent.seen);
  CHECK(half_sent.count("HTTP/1.1 200") == 1);
  waiting.half_close();
  idle.half_close();
  half_sent.half_close();
  CHECK(done.wait_for(std::chrono::seconds(5)) == std::future_status::ready);
}

TEST_CASE("server: a drain that cannot end in time ends at its limit") {
  running s;
  s.facade.how = fake::facade::mode::hold;
  s.settings.drain_limit_ms = 100;
  client c(s.start());
  c.send(post(order));
  REQUIRE(s.facade.wait_held(1));
  CHECK(drain(s).wait_for(std::chrono::seconds(5)) == std::future_status::ready);
}

TEST_CASE("server: an inherited socket keeps its queue for the successor") {
  const int listening = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in at{};
  at.sin_family = AF_INET;
  inet_pton(AF_INET, "127.0.0.1", &at.sin_addr);
  REQUIRE(::bind(listening, reinterpret_cast<sockaddr*>(&at), sizeof at) == 0);
  REQUIRE(::listen(listening, 16) == 0);
  running first, second;
  const auto port = first.start(::dup(listening));
  client a(port);
  a.send(get("/cups"));
  REQUIRE(a.until("200 OK"));
  const auto drained = drain(first);
  REQUIRE(a.until_closed());
  a.half_close();
  // Less than the two seconds for which a connection lingers when its client does not close.
  REQUIRE(drained.wait_for(std::chrono::milliseconds(1500)) == std::future_status::ready);
  client b(port);
  REQUIRE(b.connected());  // not accepted yet, so it waits
  b.send(get("/cups"));
  CHECK(second.start(::dup(listening)) == port);
  CHECK(b.until("200 OK"));
  ::close(listening);
}

TEST_CASE("server: NDJSON ends at the end, SSE follows and resumes") {
  running s;
  for (int i = 0; i < 250; ++i) s.facade.put("010", i);  // three pages
  const auto port = s.start();
  client lines(port);
  lines.send(get("/events") + get("/cups/3/events", "Connection: close\r\n"));
  REQUIRE(lines.until_closed());
  CHECK(lines.count("\"eventType\":\"CupPlaced\"") == 251);
  CHECK(lines.count("X-Accel-Buffering: no\r\n") == 2);  // otherwise nginx buffers events
  client live(port);
  live.send(get("/events", "Accept: text/event-stream\r\nLast-Event-ID: 248\r\n"));
  REQUIRE(live.until("id: 00000000000feed1-250\n"));
  CHECK(live.count("-248\n") == 0);
  CHECK(live.count("-249\n") == 1);
  CHECK(live.count("Crema-Timeline: 00000000000feed1\r\n") == 1);
  CHECK(live.count("X-Accel-Buffering: no\r\n") == 1);
  s.facade.put("010", 1);
  REQUIRE(live.until("id: 00000000000feed1-251\ndata: {\"eventType\""));
  client lost(port);
  lost.send(get("/events", "Accept: text/event-stream\r\nLast-Event-ID: 5170\r\n"));
  REQUIRE(lost.until_closed());
  CHECK(lost.count("event: reset\ndata: {\"reason\":\"The offset 5170 is beyond the end") == 1);
  CHECK(lost.count("eventType") == 0);
  CHECK(lost.seen.ends_with("0\r\n\r\n"));
  const auto drained = drain(s);
  REQUIRE(live.until_closed());
  CHECK(live.seen.ends_with("0\r\n\r\n"));
}

// The first loop distributes connections, so the other loops must outlive it. A handler that is posted to a stopped loop never runs, and
// keeps the server alive.
TEST_CASE("server: a stop releases all connections that wait to be accepted") {
  constexpr std::chrono::seconds patience{5};
  running s;
  std::promise<void> asked, proceed;
  s.facade.on_ask = [&] {
    asked.set_value();
    proceed.get_future().wait_for(patience);
  };
  const auto port = s.start();
  client busy(port);
  busy.send(post(order));
  REQUIRE(asked.get_future().wait_for(patience) == std::future_status::ready);  // on the first loop, which does nothing else now
  client one(port), another(port);                                              // one for each loop
  const auto drained = drain(s);
  auto stopped = std::async(std::launch::async, [&] { s.it->stop(); });
  CHECK(stopped.wait_for(std::chrono::milliseconds(200)) == std::future_status::timeout);
  proceed.set_value();
  REQUIRE(stopped.wait_for(patience) == std::future_status::ready);
  s.it.reset();
  CHECK(s.metrics.text().find("crema_http_connections 0\n") != std::string::npos);
}

namespace {

/// Blocks readers of a long event history, from their second page on.
class held_readers {
 public:
  explicit held_readers(running& s) {
    s.settings.threads = 1;
    const auto id = s.facade.put("010", 1);
    for (int i = 0; i < 500; ++i) s.facade.log.push_back({s.facade.log.size() + 1, 0, id, timestamp{}, {}, s.facade.log[0].event});
    s.facade.on_events = [this](const event_query& q) {
      if (q.from < 2) return;
      ++pages_;
      arrived_.set();
      go_.wait();
    };
  }
  bool wait_arrived() { return arrived_.wait(); }
  void release() { go_.set(); }
  int pages() const { return pages_; }

 private:
  class latch {
   public:
    void set() {
      const std::lock_guard lock(mutex_);
      is_set_ = true;
      changed_.notify_all();
    }
    bool wait() {
      std::unique_lock lock(mutex_);
      return changed_.wait_for(lock, std::chrono::seconds(20), [&] { return is_set_; });
    }

   private:
    std::mutex mutex_;
    std::condition_variable changed_;
    bool is_set_ = false;
  };
  latch arrived_, go_;
  std::atomic<int> pages_ = 0;
};

}  // namespace

TEST_CASE("server: given readers of a long history, then others on their io thread are answered meanwhile") {
  running s;
  held_readers held(s);
  const auto port = s.start();
  client first(port), second(port), other(port);
  first.send(get("/cups/1/events"));
  second.send(get("/cups/1/events"));
  REQUIRE(held.wait_arrived());
  other.send(get("/cups/1"));
  CHECK(other.until("HTTP/1.1 200"));
  held.release();
  CHECK(first.until("\r\n0\r\n\r\n"));
  CHECK(second.until("\r\n0\r\n\r\n"));
  CHECK(first.count("CupPlaced") == 501);
  CHECK(second.count("CupPlaced") == 501);
}

TEST_CASE("server: reading a long event history stops when the client disconnects") {
  running s;
  held_readers held(s);
  const auto port = s.start();
  {
    client gone(port);
    gone.send(get("/cups/1/events", "Accept: text/event-stream\r\n"));
    REQUIRE(held.wait_arrived());
  }
  client other(port);
  const auto streams_left = [&] { return s.metrics.text().find("crema_http_event_streams 0") == std::string::npos; };
  for (int asked = 1; streams_left() && asked < 5000; ++asked) {
    other.send(get("/cups/1"));
    REQUIRE(other.until("HTTP/1.1 200", asked));
  }
  CHECK_FALSE(streams_left());
  held.release();
  s.it->stop();
  CHECK(held.pages() == 1);
}

namespace {

/// Pages of a shard on another node. Each request blocks until the test releases it.
class remote_pages {
 public:
  void wait_for_other_node() {
    std::unique_lock lock(mutex_);
    const auto turn = begun_++;
    threads_.insert(std::this_thread::get_id());
    changed_.notify_all();
    changed_.wait_for(lock, patience, [&] { return turn < released_; });
  }
  /// Waits until at least `count` requests have begun, and returns their number.
  int begun(int count) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, patience, [&] { return begun_ >= count; });
    return begun_;
  }
  void release(int count) {
    const std::lock_guard lock(mutex_);
    released_ += count;
    changed_.notify_all();
  }
  std::size_t threads() {
    const std::lock_guard lock(mutex_);
    return threads_.size();
  }

 private:
  static constexpr std::chrono::seconds patience{20};
  std::mutex mutex_;
  std::condition_variable changed_;
  int begun_ = 0, released_ = 0;
  std::set<std::thread::id> threads_;
};

}  // namespace

TEST_CASE("server: given remote_query_threads queries that wait for other nodes, then one more waits for its turn, and is answered") {
  remote_pages pages;
  running s;
  s.settings.threads = 1;
  s.settings.remote_query_threads = 2;
  s.settings.request_read_timeout_ms = 20'000;
  s.facade.lags = s.facade.is_remote = true;
  s.facade.on_list = [&pages] { pages.wait_for_other_node(); };
  const auto port = s.start();
  client first(port), second(port), one_more(port), probe(port);
  first.send(get("/cups"));
  second.send(get("/cups"));
  REQUIRE(pages.begun(2) == 2);

  // The one io thread answers probes meanwhile. After two more of them, it has passed on a query that it has read.
  one_more.send(get("/cups"));
  int probes = 0;
  const auto is_alive = [&] {
    probe.send(get("/actuator/health/liveness"));
    return probe.until("HTTP/1.1 200", ++probes);
  };
  while (s.facade.awaited < 3 && probes < 500) REQUIRE(is_alive());
  REQUIRE(s.facade.awaited == 3);
  REQUIRE((is_alive() && is_alive()));
  CHECK(pages.begun(2) == 2);

  pages.release(1);
  CHECK(pages.begun(3) == 3);
  CHECK(pages.threads() == 2);
  pages.release(2);
  for (auto* const c : {&first, &second, &one_more}) CHECK(c->until("HTTP/1.1 200"));
}

TEST_CASE("server: given a customer's lists that wait for other nodes, then four are read at a time, and staff do not wait") {
  remote_pages pages;
  const tests::temporary_directory keys;
  const auto as = [&](const std::string& role, const std::string& name) {
    const auto now_s = std::chrono::system_clock::now().time_since_epoch() / std::chrono::seconds(1);
    return "Authorization: Bearer " + identity::make_development_token(keys.path, {{role}, {{"sub", name}}, now_s, now_s + 600}) + "\r\n";
  };
  const auto flooder = as("customer", "kim"), manager = as("manager", "boss");
  running s;
  set_permissions(s.facade.declared, R"({"cups": [{"role": "customer", "may": ["read"]}]})");
  s.settings.tokens.keys_file = keys.path / "tokens.json";
  s.settings.threads = 1;
  s.settings.remote_query_threads = 2;
  s.settings.request_read_timeout_ms = s.settings.request_time_limit_ms = 60'000;
  s.facade.lags = s.facade.is_remote = true;
  s.facade.on_list = [&pages] { pages.wait_for_other_node(); };
  const auto port = s.start();
  client probe(port);
  // After two more probes, the one io thread has passed on the queries that it has read.
  int probes = 0;
  const auto await_queued = [&](int queries) {
    for (int more = 2; more > 0; more -= s.facade.awaited >= queries ? 1 : 0) {
      probe.send(get("/actuator/health/liveness", manager));
      REQUIRE(probe.until("HTTP/1.1 200", ++probes));
    }
  };
  constexpr int flood = 8;
  std::deque<client> lists;
  for (int i = 0; i < flood; ++i) lists.emplace_back(port).send(get("/cups", flooder));
  await_queued(flood);
  REQUIRE(pages.begun(4) == 4);

  const auto search = [](const std::string& who) { return get("/cups/search/findByPhoneNumber?phoneNumber=010", who); };
  client staff(port);
  staff.send(search(manager));
  CHECK(staff.until("HTTP/1.1 200"));

  pages.release(flood);
  for (auto& c : lists) CHECK(c.until("HTTP/1.1 200"));
}

TEST_CASE("server: a change and a read with Prefer: wait are answered when the resource is no longer pending") {
  running s;
  fake::add_service(s.facade);
  s.facade.replayed = true;
  const auto port = s.start();
  client changer(port), reader(port);
  changer.send(post(order, "Prefer: wait=20\r\n"));
  REQUIRE(await_reads(s.facade, 1));
  reader.send(get("/cups/1", "Prefer: wait=999\r\n"));
  REQUIRE(await_reads(s.facade, 3));
  fake::cancel(s.facade, 1);
  REQUIRE((changer.until("OrderCanceled") && reader.until("OrderCanceled")));
  for (const auto* part : {"201 Created", "Location: ", "Preference-Applied: wait=20\r\n", "Idempotency-Replayed", "ETag: \"2-"})
    CHECK(changer.count(part) == 1);
  CHECK(reader.count("Preference-Applied: wait=30\r\n") == 1);
}

TEST_CASE("server: a wait ends with the pending state when its time is over, or the server drains") {
  const bool drains = GENERATE(false, true);
  running s;
  fake::add_service(s.facade);
  s.settings.prefer_wait_max_s = drains ? 60 : 1;
  client c(s.start());
  const auto began = std::chrono::steady_clock::now();
  c.send(post(order, "Prefer: wait=60\r\n"));
  REQUIRE(await_reads(s.facade, 1));
  if (drains) drain(s);
  REQUIRE(c.until(R"("status":"Ordered")"));
  CHECK(c.count("201 Created") == 1);
  CHECK((drains || std::chrono::steady_clock::now() - began >= std::chrono::seconds(1)));
}

TEST_CASE("server: webhooks have a body limit of their own") {
  running s;
  fake::add_service(s.facade);
  s.settings.body_bytes_max = 10;
  s.settings.webhook_body_bytes_max = 100;
  client c(s.start());
  c.send(webhook("unwanted", 100) + webhook("unwanted", 101));
  REQUIRE(c.until("larger than 100 bytes"));
  CHECK(c.count("The signature is wrong.") > 0);
}

TEST_CASE("server: a returning browser is redirected even if the node does not respond") {
  running s;
  fake::add_service(s.facade);
  s.facade.how = fake::facade::mode::hold;
  s.settings.request_time_limit_ms = 1;
  client c(s.start());
  c.send(get("/webhooks/till/return?reason=a"));
  CHECK(c.until("303 See Other"));
}

}  // namespace crema::http::server_test
