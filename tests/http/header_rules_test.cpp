// Header validation and normalization, which precede all other request handling.
#include "http/connection/parser.hpp"

#include <boost/asio/buffer.hpp>
#include <catch2/catch.hpp>

namespace crema::http::header_rules_test {

namespace {

request get(std::string target, std::string host = "shop.example") {
  request r;
  r.target = std::move(target);
  r.host = std::move(host);
  r.host_count = 1;
  return r;
}

unsigned status_of(request r, bool chunked = false) {
  const auto rejected = check_header(r, chunked);
  return rejected ? kind_of(rejected->code).status : 200;
}

unsigned status_of_coding(std::string coding, bool chunked, unsigned version = 11) {
  auto r = get("/");
  r.version = version;
  r.has_transfer_encoding = true;
  r.transfer_encoding = std::move(coding);
  return status_of(r, chunked);
}

}  // namespace

TEST_CASE("header rules: a transfer coding is chunked, once, or the request is rejected") {
  CHECK(status_of_coding("chunked", true) == 200);
  CHECK(status_of_coding(" , Chunked ,", true) == 200);
  for (const auto* unknown : {"gzip", "identity", "gzip, chunked", "chunked, gzip", "xchunked", "chunked;x=1"}) {
    CHECK(status_of_coding(unknown, false) == 501);
    CHECK(status_of_coding(unknown, true) == 501);
  }
  CHECK(status_of_coding("", false) == 400);
  CHECK(status_of_coding(",", false) == 400);
  CHECK(status_of_coding("chunked, chunked", true) == 400);
  CHECK(status_of_coding("chunked", false) == 400);  // the parser saw something else
  CHECK(status_of_coding("chunked", true, 10) == 400);
}

TEST_CASE("header rules: HTTP/1.1 requires exactly one valid Host") {
  CHECK(status_of(get("/")) == 200);
  CHECK(status_of(get("/", "[::1]:8080")) == 200);
  CHECK(status_of(get("/", "")) == 200);  // sent, and empty: the target has no authority
  auto none = get("/", "");
  none.host_count = 0;
  CHECK(status_of(none) == 400);
  none.version = 10;
  CHECK(status_of(none) == 200);
  auto two = get("/", "a, b");
  two.host_count = 2;
  CHECK(status_of(two) == 400);
  for (const auto* host : {"a b", "evil\"", "user@shop.example", "shop.example/x", "caf\xc3\xa9", "<script>"})
    CHECK(status_of(get("/", host)) == 400);
}

TEST_CASE("header rules: the authority of an absolute target wins over Host") {
  auto r = get("HTTP://other.example:81/orders?page=1");
  REQUIRE_FALSE(check_header(r, false));
  CHECK(r.host == "other.example:81");
  CHECK(r.target == "/orders?page=1");
  for (const auto& [sent, meant] :
       {std::pair("http://h", "/"), {"https://h?x=1", "/?x=1"}, {"http://h/", "/"}, {"http://[::1]:1/a", "/a"}}) {
    auto absolute = get(sent);
    REQUIRE_FALSE(check_header(absolute, false));
    CHECK(absolute.target == meant);
  }
  for (const auto* target : {"http://", "http:///x", "ftp://h/x", "http://user@h/x", "h:80", "orders", "", "*", "http:/h/x"})
    CHECK(status_of(get(target)) == 400);
  auto server = get("*");
  server.verb = method::options;
  CHECK(status_of(server) == 200);
}

TEST_CASE("header rules: a path is normalized without changing its meaning") {
  for (const auto& [sent, meant] : {std::pair("/%63afe/%6Frders", "/cafe/orders"),
                                    {"/a%2fb%7e", "/a%2Fb~"},
                                    {"/%41?x=%41", "/A?x=%41"},
                                    {"/%2e%2e/x", "/../x"},
                                    {"/%zz%4", "/%zz%4"},
                                    {"/?%63", "/?%63"},
                                    {"/%25%36%33", "/%2563"},
                                    {"/a%c3%A9", "/a%C3%A9"}}) {
    auto r = get(sent);
    REQUIRE_FALSE(check_header(r, false));
    CHECK(r.target == meant);
  }
}

// Beast has enumerators for only some headers, depending on its version.
TEST_CASE("headers: each one that means something is read") {
  const std::pair<std::string_view, std::string request::*> known[] = {
      {"Host", &request::host},
      {"Accept", &request::accept},
      {"Accept-Encoding", &request::accept_encoding},
      {"Access-Control-Request-Method", &request::access_control_request_method},
      {"Authorization", &request::authorization},
      {"Content-Encoding", &request::content_encoding},
      {"Content-Type", &request::content_type},
      {"Cookie", &request::cookie},
      {"Crema-Page", &request::crema_page},
      {"Crema-Read", &request::crema_read},
      {"Expect", &request::expect},
      {"Forwarded", &request::forwarded},
      {"Idempotency-Key", &request::idempotency_key},
      {"If-Match", &request::if_match},
      {"If-None-Match", &request::if_none_match},
      {"Last-Event-ID", &request::last_event_id},
      {"Origin", &request::origin},
      {"Sec-Fetch-Site", &request::sec_fetch_site},
      {"traceparent", &request::traceparent},
      {"tracestate", &request::tracestate},
      {"User-Agent", &request::user_agent},
      {"X-Forwarded-For", &request::x_forwarded_for},
      {"X-Forwarded-Host", &request::x_forwarded_host},
      {"X-Forwarded-Port", &request::x_forwarded_port},
      {"X-Forwarded-Prefix", &request::x_forwarded_prefix},
      {"X-Forwarded-Proto", &request::x_forwarded_proto},
  };
  std::string text = "GET / HTTP/1.1\r\n";
  for (const auto& [name, member] : known) text.append(name).append(": value of ").append(name).append("\r\n");
  text += "\r\n";
  request r;
  const server_settings limits;
  request_parser parser(r, limits);
  boost::beast::error_code ec;
  parser.put(boost::asio::buffer(text), ec);
  REQUIRE(parser.is_done());
  for (const auto& [name, member] : known) {
    CAPTURE(name);
    CHECK(r.*member == "value of " + std::string(name));
  }
}

}  // namespace crema::http::header_rules_test
