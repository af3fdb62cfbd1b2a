#include <catch2/catch.hpp>

#include <crema/external/url.hpp>

namespace crema {

TEST_CASE("url: the parts of a URL") {
  const auto url = parse_url("HTTPS://kim:x@App.Example:81/a b?c[d]=@:1#e").value();
  CHECK(url.scheme + " " + url.authority + " " + url.host + " " + url.rest == "https App.Example:81 app.example /a b?c[d]=@:1#e");
  CHECK((url.port == 81 && url.has_user));
  CHECK(parse_url("https://[::1]?a").value().port == 443);
  CHECK(parse_url("https://[::1]?a").value().host == "::1");
  CHECK(parse_url("http://10.0.0.1.nip.example").value().host == "10.0.0.1.nip.example");
  CHECK_FALSE(parse_url("http://a/b@c").value().has_user);
  for (const auto* const text : {"", "a", "null", "a:80", "http://", "http:///a", "http://:80", "http://a b", "http://a:b",
                                 "http://a:65536", "http://a:99999999999", "http://[::1", "http://a\\b"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_url(text));
  }
}

TEST_CASE("url: a host that only looks like a loopback address is none") {
  for (const auto* const text : {"http://LOCALHOST:1", "http://127.1.2.3", "http://[::1]/"}) CHECK(parse_url(text).value().is_loopback());
  for (const auto* const text : {"http://127.0.0.1.example", "http://127.0.0.1@a.example", "http://a.example?127.0.0.1"})
    CHECK_FALSE(parse_url(text).value().is_loopback());
}

}  // namespace crema
