// Cookies, cross-origin pages, and per-client limits.
#include <catch2/catch.hpp>
#include <sstream>

#include "http/access/authenticator.hpp"

namespace crema::http::access_test {

namespace {

request with_cookie(std::string text) {
  request r;
  r.cookie = std::move(text);
  return r;
}

request change_of_page() {
  request r;
  r.verb = method::post;
  r.host = "shop.example:81";
  r.crema_page = "1";
  return r;
}

}  // namespace

TEST_CASE("cookies: a cookie is found by its full name among other cookies") {
  const std::pair<std::string_view, std::string_view> known[] = {
      {"a=1", "1"}, {"b=2; a=1", "1"}, {"ba=2;a=1;a=3", "1"}, {"b=\"; a=1", "1"}, {"a==", "="}, {"aa=1; b=a=1", ""}, {"a", ""}, {"", ""},
      {";;", ""},   {"A=1", ""}};
  for (const auto& [sent, found] : known) {
    CAPTURE(sent);
    CHECK(cookie_value(with_cookie(std::string(sent)), "a") == found);
  }
}

TEST_CASE("cookies: a token in Authorization takes precedence") {
  auto r = with_cookie("crema-session=ours");
  CHECK(token_of(r) == "ours");
  r.authorization = "Basic eDp5";  // for a proxy with its own authentication
  CHECK(token_of(r) == "ours");
  r.authorization = "bearer theirs";
  CHECK(token_of(r) == "theirs");
}

TEST_CASE("cookies: a long token is split into cookies that a browser stores, and is joined again") {
  for (const std::size_t size : {1U, 4082U, 4083U, 8162U, 11'000U, 16'322U}) {
    CAPTURE(size);
    std::string token;
    while (token.size() < size) token += static_cast<char>('a' + token.size() % 23);
    std::string sent = "other=1";
    std::istringstream lines(begin_session(token, "").value());
    for (std::string line; std::getline(lines, line);) {
      const auto pair = line.substr(12, line.find(';') - 12);
      CHECK(pair.size() <= cookie_bytes_max);
      CHECK(pair.ends_with('=') == line.ends_with("; Path=/; Secure; HttpOnly; SameSite=Strict; Max-Age=0\r"));
      if (!pair.ends_with('=')) sent.insert(0, pair + "; ");
    }
    auto r = with_cookie(sent);
    join_session_cookies(r);
    CHECK(token_of(r) == token);
  }
  CHECK_FALSE(begin_session(std::string(16'323, 'a'), ""));
  CHECK(end_session("/cafe").starts_with("Set-Cookie: crema-session=; Path=/cafe; Secure; HttpOnly; SameSite=Strict; Max-Age=0\r\n"));
}

TEST_CASE("pages: a change authenticated by cookie must pass the CSRF check") {
  CHECK_FALSE(check_csrf(change_of_page()));
  const auto rejected = [](auto change) {
    auto r = change_of_page();
    change(r);
    return check_csrf(r).has_value();
  };
  CHECK(rejected([](request& r) { r.crema_page.clear(); }));
  CHECK(rejected([](request& r) { r.crema_page = "0"; }));
  for (const auto* const site : {"cross-site", "same-site"}) CHECK(rejected([&](request& r) { r.sec_fetch_site = site; }));
  for (const auto* const origin :
       {"null", "https://evil.example", "https://shop.example", "https://shop.example:82", "https://x.shop.example:81"})
    CHECK(rejected([&](request& r) { r.origin = origin; }));
  CHECK_FALSE(rejected([](request& r) {
    r.origin = "https://Shop.example:81";
    r.sec_fetch_site = "same-origin";
  }));
  CHECK_FALSE(rejected([](request& r) {
    r.verb = method::get;
    r.crema_page.clear();
  }));
  // Behind a proxy that is trusted, the origin is the one that the browser sees.
  const auto proxied = [](request& r) {
    r.origin = "https://coffee.example";
    r.x_forwarded_host = "coffee.example";
  };
  CHECK(rejected(proxied));
  CHECK_FALSE(rejected([&](request& r) {
    proxied(r);
    r.trusted_peer = true;
  }));
}

}  // namespace crema::http::access_test
