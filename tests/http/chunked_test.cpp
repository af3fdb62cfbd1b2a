// The small pure parts of http/: negotiation, forwarding, targets, tags, paging links, rate limiting.
#include <catch2/catch.hpp>

#include "http/connection/request_telemetry.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/message.hpp"
#include "http/message/representation.hpp"
#include "http/resources/rows.hpp"

namespace crema::http::chunked_test {

TEST_CASE("accept: HAL unless plain JSON is preferred") {
  CHECK_FALSE(prefers_plain_json(""));
  CHECK_FALSE(prefers_plain_json("*/*"));
  CHECK(prefers_plain_json("application/json"));
  CHECK(prefers_plain_json("application/json, */*;q=0.5"));  // HTTPie with a body
  CHECK_FALSE(prefers_plain_json("application/hal+json"));
  CHECK_FALSE(prefers_plain_json("application/json;q=0.4, application/hal+json"));
  CHECK_FALSE(prefers_plain_json("application/*"));
  CHECK_FALSE(prefers_plain_json("text/html"));
  CHECK(prefers_plain_json("Application/JSON; charset=utf-8"));
}

TEST_CASE("accept: an unsatisfiable header is not an error, and quoted separators are ignored") {
  for (const auto* accept : {"image/png", "application/xml;q=1, application/json;q=0, application/hal+json;q=0", ",,", "nonsense"})
    CHECK_FALSE(prefers_plain_json(accept));
  CHECK_FALSE(prefers_plain_json(R"(text/html;x=",application/json,")"));
  CHECK(prefers_plain_json(R"(text/html;x="\",;", ,application/json)"));
}

TEST_CASE("accept: CSV only where it is named before JSON") {
  for (const auto* accept : {"text/csv", "text/csv, */*;q=0.1", "application/json;q=0.5, text/csv"}) CHECK(prefers_csv(accept));
  for (const auto* accept : {"", "*/*", "text/*", "text/csv;q=0", "application/json, text/csv", "text/html"})
    CHECK_FALSE(prefers_csv(accept));
}

TEST_CASE("accept: an event stream only where it is named") {
  CHECK(prefers_event_stream("text/event-stream"));
  CHECK(prefers_event_stream("text/event-stream, application/x-ndjson;q=0.5"));
  CHECK_FALSE(prefers_event_stream("*/*"));
  CHECK_FALSE(prefers_event_stream("application/x-ndjson, text/event-stream;q=0.1"));
  CHECK_FALSE(prefers_event_stream("text/event-stream;q=0"));
}

TEST_CASE("content type: JSON in UTF-8") {
  CHECK(is_json("application/json"));
  CHECK(is_json("application/json; charset=UTF-8"));
  CHECK(is_json("application/hal+json;charset=\"utf-8\""));
  CHECK_FALSE(is_json(""));
  CHECK_FALSE(is_json("text/plain"));
  CHECK_FALSE(is_json("application/x-www-form-urlencoded"));
  CHECK_FALSE(is_json("application/json; charset=latin-1"));
  CHECK(is_json("application/merge-patch+json"));
  CHECK_FALSE(is_json("Application/JSON-Patch+json; charset=utf-8"));
}

TEST_CASE("forwarded: addresses and blocks") {
  const address_list list({"10.0.0.0/8", "::1", "192.168.1.4"});
  CHECK(list.contains("10.200.3.4"));
  CHECK(list.contains("::ffff:10.1.1.1"));
  CHECK(list.contains("::1"));
  CHECK(list.contains("192.168.1.4"));
  CHECK_FALSE(list.contains("192.168.1.5"));
  CHECK_FALSE(list.contains("11.0.0.1"));
  CHECK_FALSE(list.contains("nonsense"));
  CHECK_THROWS_AS(address_list({"10.0.0.0/33"}), std::invalid_argument);
  CHECK_THROWS_AS(address_list({"example.org"}), std::invalid_argument);
}

TEST_CASE("forwarded: which Host values are allowed in links") {
  CHECK(is_authority("localhost:8080"));
  CHECK(is_authority("[::1]:80"));
  CHECK_FALSE(is_authority(""));
  CHECK_FALSE(is_authority("a b"));
  CHECK_FALSE(is_authority("evil\"/"));
  CHECK_FALSE(is_authority("host:99999"));
  CHECK_FALSE(is_authority("user@host"));
}

TEST_CASE("forwarded: the base of links") {
  request r;
  r.local_authority = "127.0.0.1:8080";
  CHECK(base_url(r, "") == "http://127.0.0.1:8080");
  r.host = "shop.example:81";
  CHECK(base_url(r, "/cafeteria") == "http://shop.example:81/cafeteria");
  r.host = "shop.example/\"evil";
  CHECK(base_url(r, "") == "http://127.0.0.1:8080");
  r.host = "inner:8080";
  r.x_forwarded_proto = "https";
  r.x_forwarded_host = "shop.example, inner";
  r.x_forwarded_port = "443";
  r.x_forwarded_prefix = "/api/";
  CHECK(base_url(r, "") == "http://inner:8080");  // this peer is not a trusted proxy
  r.trusted_peer = true;
  CHECK(base_url(r, "") == "https://shop.example/api");
  r.x_forwarded_port = "8443";
  r.x_forwarded_prefix = "//evil";
  CHECK(base_url(r, "") == "https://shop.example:8443");
  r.x_forwarded_proto = "HTTPS, http";
  r.x_forwarded_port = "443";
  CHECK(base_url(r, "") == "https://shop.example");
}

TEST_CASE("forwarded: RFC 7239's header, from the outermost proxy that is trusted") {
  const address_list trusted({"10.0.0.0/8", "::1"});
  const auto read = [&](std::string header) {
    request r;
    r.host = "inner:8080";
    r.remote_address = "10.0.0.1";
    r.trusted_peer = true;
    r.forwarded = std::move(header);
    read_forwarded(r, trusted);
    return r;
  };
  auto r = read("for=192.0.2.43;proto=HTTPS;host=shop.example:8443");
  CHECK(base_url(r, "") == "https://shop.example:8443");
  CHECK(client_address(r, trusted) == "192.0.2.43");
  r = read("For=\"[2001:db8::1]:4711\" ; Host=\"shop.example\" , ,for=10.0.0.7;proto=https;host=inner.example");
  CHECK(base_url(r, "") == "http://shop.example");
  CHECK(client_address(r, trusted) == "2001:db8::1");
  r = read("for=1.1.1.1;host=evil.example, for=192.0.2.43:80;host=shop.example");  // the client forged the first
  CHECK(base_url(r, "") == "http://shop.example");
  CHECK(client_address(r, trusted) == "192.0.2.43");
  r = read("for=_hidden;host=shop.example");
  CHECK(base_url(r, "") == "http://shop.example");
  CHECK(client_address(r, trusted) == "10.0.0.1");
  for (const auto* nonsense : {"=", ";;", "\"", "for=\"[", "host=\"a b\"", "proto=javascript", ","}) {
    r = read(nonsense);
    CHECK(base_url(r, "") == "http://inner:8080");
    CHECK(client_address(r, trusted) == "10.0.0.1");
    CHECK_FALSE(r.x_forwarded_for.empty());  // a proxied request needs a token for management
  }
}

TEST_CASE("forwarded: X-Forwarded-* go first, and nobody is believed who is not trusted") {
  const address_list trusted({"10.0.0.0/8"});
  request r;
  r.host = "inner:8080";
  r.remote_address = "10.0.0.1";
  r.trusted_peer = true;
  r.forwarded = "for=1.1.1.1;host=evil.example;proto=https";
  r.x_forwarded_for = "192.0.2.1";
  r.x_forwarded_prefix = "/shop";
  read_forwarded(r, trusted);
  CHECK(base_url(r, "/cafe") == "http://inner:8080/shop/cafe");
  CHECK(client_address(r, trusted) == "192.0.2.1");
  r.x_forwarded_for.clear();
  r.trusted_peer = false;
  read_forwarded(r, trusted);
  CHECK(base_url(r, "") == "http://inner:8080");
  CHECK(forwarded_prefix(r).empty());
  CHECK(client_address(r, trusted) == "10.0.0.1");
}

TEST_CASE("forwarded: the client behind proxies") {
  const address_list trusted({"10.0.0.0/8"});
  request r;
  r.remote_address = "10.0.0.1";
  r.x_forwarded_for = "1.1.1.1, 9.9.9.9, 10.0.0.7";
  CHECK(client_address(r, trusted) == "10.0.0.1");
  r.trusted_peer = true;
  CHECK(client_address(r, trusted) == "9.9.9.9");
  r.x_forwarded_for = "1.1.1.1, 9.9.9.9,, 10.0.0.7, ";
  CHECK(client_address(r, trusted) == "9.9.9.9");
}

TEST_CASE("targets: segments and parameters are decoded after they were split") {
  const auto t = parse_target("/orders/a%2Fb/?x=1&y=a%20b&z=");
  REQUIRE(t);
  CHECK(t->segments == std::vector<std::string>{"orders", "a/b"});
  CHECK(*t->parameter("x") == "1");
  CHECK(*t->parameter("y") == "a b");
  CHECK(t->parameter("z")->empty());
  CHECK(t->parameter("q") == nullptr);
  CHECK(parse_target("/")->segments.empty());
  CHECK_FALSE(parse_target("/bad%zz"));
  CHECK_FALSE(parse_target("/a b"));
  CHECK_FALSE(parse_target("http://host/orders"));
  CHECK_FALSE(parse_target(""));
}

TEST_CASE("ids are positive numbers without decoration") {
  CHECK(parse_id("11") == 11);
  for (const auto* bad : {"", "0", "01", "-1", "+1", "1x", "9223372036854775808", "99999999999999999999"}) CHECK_FALSE(parse_id(bad));
}

TEST_CASE("paging: links exist where their pages do") {
  paging p;
  p.size = 20;
  p.number = 1;
  CHECK(link_header(page_links("http://h/c", "sort=id,desc", p, {.total = 50, .has_more = true})) ==
        R"(<http://h/c?page=0&size=20&sort=id,desc>; rel="first", <http://h/c?page=0&size=20&sort=id,desc>; rel="prev", )"
        R"(<http://h/c?page=2&size=20&sort=id,desc>; rel="next", <http://h/c?page=2&size=20&sort=id,desc>; rel="last")");
  CHECK(page_links("http://h/c", "", {}, {.total = 20}).empty());
  std::string out;
  append_page_member(out, p, {.total = 50});
  CHECK(out == R"("page":{"size":20,"totalElements":50,"totalPages":3,"number":1})");
  CHECK(query_without_page("page=2&phoneNumber=010&size=5") == "phoneNumber=010");
  CHECK(safe_in_json("a=\"<\\{}") == "a=%22%3C%5C%7B%7D");
}

TEST_CASE("paging: a collection's template names what its query does not") {
  CHECK(collection_template("http://h/c", "") == "http://h/c{?page,size,sort}");
  CHECK(collection_template("http://h/c", "page=1") == "http://h/c?page=1{&size,sort}");
  CHECK(collection_template("http://h/c", "sort=a&sort=b&size=2&page=0") == "http://h/c?sort=a&sort=b&size=2&page=0");
  std::string out;
  append_link(out, "self", "http://h/c{?page}");
  CHECK(out == R"("self":{"href":"http://h/c{?page}","templated":true})");
}

TEST_CASE("http: trace sampler: the limit per second resets in the next second") {
  trace_sampler three(100, 3);
  const auto taken_in = [&](std::uint32_t second) {
    int n = 0;
    for (std::uint64_t dice = 0; dice < 10; ++dice) n += three.should_sample(dice, second) ? 1 : 0;
    return n;
  };
  CHECK(taken_in(7) == 3);
  CHECK(taken_in(7) == 0);
  CHECK(taken_in(8) == 3);
}

TEST_CASE("http: trace sampler: the configured percentage is sampled, in full if there is no limit") {
  for (const std::uint32_t percent : {0U, 1U, 50U, 100U}) {
    trace_sampler some(percent, 0);
    std::uint32_t n = 0;
    for (std::uint64_t dice = 0; dice < 100; ++dice) n += some.should_sample(dice, 1) ? 1U : 0U;
    CHECK(n == percent);
  }
}

TEST_CASE("targets: logs are not told what is searched for, or signed in with") {
  const std::pair<std::string_view, std::string_view> shown[] = {
      {"/orders?page=1&sort=qty", "/orders?page=1&sort=qty"},
      {"/orders/search/findByPhoneNumber?phoneNumber=010&page=2", "/orders/search/findByPhoneNumber?phoneNumber=***&page=2"},
      {"/cafe/orders/search/findByPhoneNumber?010", "/cafe/orders/search/findByPhoneNumber?***"},
      {"/orders/search/a?size=5&x=&y=1=2", "/orders/search/a?size=5&x=***&y=***"},
      {"/orders?phoneNumber=010&cursor=0a&size=2", "/orders?phoneNumber=***&cursor=***&size=2"},
      {"/events?from=7", "/events?from=7"},
      {"/orders/search", "/orders/search"},
      {"/sales/key/01012345678%7C202102", "/sales/key/***"},
      {"/cafe/cards/key/kim@example.com/events?from=7", "/cafe/cards/key/***/events?from=7"},
      {"/cards/k%65y/kim/stamp?note=x", "/cards/***/***/stamp?note=***"},
      {"/cards/key/key/stamp", "/cards/key/***/***"},
      {"/cafe/session/callback?code=a&state=b", "/cafe/session/callback?code=***&state=***"},
  };
  std::string room;
  for (const auto& [target, logged] : shown) CHECK(redact_target(target, room) == logged);
}

}  // namespace crema::http::chunked_test
