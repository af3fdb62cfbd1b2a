// The browser pages: content, cache policy and redirects.
#include "http/handlers/pages.hpp"

#include <array>
#include <catch2/catch.hpp>

#include "http/handlers/router.hpp"
#include "http/message/representation.hpp"
#include "tests/http/fake_facade.hpp"

namespace crema::http::pages_test {

namespace {

constexpr std::string_view firefox = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";
constexpr std::string_view index_html =
    R"(<html data-system="" data-time-zone=""><link href="/ui/icon.svg"><script src="/ui/app-5QZ3K2AB.js"></script>)";
constexpr std::array<page_file, 4> files{{{"app-5QZ3K2AB.js", "import './part-5QZ3K2AB.js'", "packed"},
                                          {"icon.svg", "<svg/>", "longer than plain"},
                                          {"index.html", index_html, "packed"},
                                          {"two-colours.png", "PNG", "longer than plain"}}};

request get(std::string target, std::string_view accept = "*/*") {
  request r;
  r.target = std::move(target);
  r.host = "h:1";
  r.accept = accept;
  return r;
}

struct shop {
  fake::facade facade, other;
  server_settings settings;

  shop() { settings.pages = files; }
  response answer(const request& r, const std::string& prefix = {}) {
    authenticator auth(settings);
    const site served(settings, {prefix, &facade}, auth);
    return std::get<response>(route(served, r).what);
  }
};

bool has(const response& r, std::string_view line) { return r.headers.find(std::string(line) + "\r\n") != std::string::npos; }

}  // namespace

TEST_CASE("pages: any path that is not a file serves index.html, for client-side routes") {
  shop s;
  for (const auto* path : {"/ui/", "/ui/index.html", "/ui/orders", "/ui/trace/order/17?x=1", "/ui/%2e%2e/orders"}) {
    const auto r = s.answer(get(path));
    CHECK(r.status == 200);
    CHECK(r.content_type == "text/html;charset=UTF-8");
    CHECK(r.body.find("src=\"/ui/app-5QZ3K2AB.js\"") != std::string::npos);
    CHECK(r.body.find("data-system=\"fake\" data-time-zone=\"UTC\"") != std::string::npos);
    CHECK(r.headers.find("default-src 'none'") != std::string::npos);
    CHECK(has(r, "X-Content-Type-Options: nosniff"));
  }
  CHECK(s.answer(get("/ui")).status == 302);
}

TEST_CASE("pages: a file is sent without a copy, in gzip if the client accepts it and it is shorter") {
  shop s;
  auto asked = get("/ui/app-5QZ3K2AB.js");
  const auto plain = s.answer(asked);
  CHECK(plain.constant.data() == files[0].plain.data());
  CHECK(plain.encoding.empty());
  CHECK(plain.content_type == "text/javascript;charset=UTF-8");
  asked.accept_encoding = "gzip, deflate, br, zstd";
  const auto packed = s.answer(asked);
  CHECK(packed.constant.data() == files[0].gzip.data());
  CHECK(packed.encoding == "gzip");
  CHECK(packed.tag == plain.tag + "-gzip");
  asked.accept_encoding = "zstd";
  CHECK(s.answer(asked).encoding.empty());
  asked.accept_encoding = "gzip";
  s.settings.compress_bytes_min = 0;
  CHECK(s.answer(asked).encoding.empty());
  s.settings.compress_bytes_min = 1;
  asked.target = "/ui/icon.svg";
  CHECK(s.answer(asked).encoding.empty());
}

TEST_CASE("pages: pictures, fonts and modules have their media types") {
  const std::pair<std::string, std::string_view> expected[] = {{"a.jpg", "image/jpeg"},
                                                               {"a.jpeg", "image/jpeg"},
                                                               {"a.gif", "image/gif"},
                                                               {"a.webp", "image/webp"},
                                                               {"a.avif", "image/avif"},
                                                               {"a.woff", "font/woff"},
                                                               {"a.mjs", "text/javascript;charset=UTF-8"}};
  for (const auto& [name, type] : expected) {
    const std::array<page_file, 2> own{{{name, "bytes", "packed"}, {"index.html", index_html, "packed"}}};
    shop s;
    s.settings.pages = own;
    CHECK(s.answer(get("/ui/" + name)).content_type == type);
  }
}

TEST_CASE("pages: a file of an older build is not found, instead of returning a page") {
  shop s;
  CHECK(s.answer(get("/ui/app-0LDER0NE.js")).status == 404);
  CHECK(s.answer(get("/ui/part/icon.svg")).status == 404);
}

TEST_CASE("pages: the path before /ui/ is written into the page") {
  shop s;
  CHECK(s.answer(get("/cafe/ui/x"), "/cafe").body.find("href=\"/cafe/ui/icon.svg\"><script src=\"/cafe/ui/app") != std::string::npos);
  auto behind = get("/cafe/ui/");
  behind.x_forwarded_prefix = "/shop";
  CHECK(s.answer(behind, "/cafe").body.find("\"/cafe/ui/app") != std::string::npos);
  behind.trusted_peer = true;
  CHECK(s.answer(behind, "/cafe").body.find("\"/shop/cafe/ui/app") != std::string::npos);
  behind.target = "/cafe/";
  behind.accept = firefox;
  CHECK(has(s.answer(behind, "/cafe"), "Location: /shop/cafe/ui/"));
}

TEST_CASE("pages: a browser at the root is redirected to the pages, and a program gets links") {
  shop s;
  const auto led = s.answer(get("/", firefox));
  CHECK(led.status == 302);
  CHECK(has(led, "Location: /ui/"));
  CHECK(has(led, "Vary: Accept"));
  for (const auto* accept : {"", "*/*", "application/json, */*;q=0.5", "application/hal+json", "application/json, text/html", "text/*"})
    CHECK(s.answer(get("/", accept)).status == 200);
  CHECK(prefers_page("text/html, application/json"));
  CHECK_FALSE(prefers_page("text/html;q=0"));
}

TEST_CASE("pages: with several systems, a browser is redirected to the first system's pages") {
  shop s;
  const router systems(s.settings, {{"/cafe", &s.facade}, {"/hotel", &s.other}});
  const auto at_root = [&](std::string_view accept) { return std::get<response>(systems.route_server_wide(get("/", accept)).what); };
  CHECK(has(at_root(firefox), "Location: /cafe/ui/"));
  CHECK(at_root("*/*").status == 200);
}

TEST_CASE("pages: a build without pages reports that, and does not redirect") {
  shop s;
  s.settings.pages = {};
  const auto r = s.answer(get("/ui/", firefox));
  CHECK(r.status == 404);
  CHECK(r.body.find("CREMA_WEB=OFF") != std::string::npos);
  CHECK(s.answer(get("/", firefox)).status == 200);
}

TEST_CASE("pages: files with hashed names are cached for a year, and others are revalidated") {
  shop s;
  const router systems(s.settings, {{"/cafe", &s.facade}});
  const auto* const at = systems.find("/cafe/ui/");
  const auto has_immutable_content = [&](const char* path) {
    const auto todo = route(*at, get(path));
    CHECK(systems.cache_policy_of(static_cast<route_id>(at->first_route + todo.route)) == cache_policy::shared_cache);
    return std::get<response>(todo.what).has_immutable_content;
  };
  CHECK(has_immutable_content("/cafe/ui/app-5QZ3K2AB.js"));
  for (const auto* path : {"/cafe/ui/", "/cafe/ui/icon.svg", "/cafe/ui/two-colours.png"}) CHECK_FALSE(has_immutable_content(path));
}

}  // namespace crema::http::pages_test
