// Management access requires the token if one is configured, and a local client otherwise.
#include "http/access/authenticator.hpp"

#include <catch2/catch.hpp>

namespace crema::http::management_guard_test {

namespace {

request local_post() {
  request r;
  r.verb = method::post;
  r.target = "/actuator/contexts/cup/stop";
  r.host = "localhost:8080";
  r.remote_address = "127.0.0.1";
  r.content_type = "application/json";
  return r;
}

// Returns the status of the rejection, or 0 if the request is allowed.
unsigned rejected(const management_guard& guard, const request& r) {
  const auto why = guard.reject(r);
  return why ? kind_of(why->code).status : 0;
}

template <class Change>
unsigned rejected_after(Change change) {
  auto r = local_post();
  change(r);
  return rejected(management_guard{""}, r);
}

}  // namespace

TEST_CASE("management: without a token, local clients are allowed") {
  for (const auto* host : {"localhost", "LOCALHOST:80", "127.0.0.1:8080", "127.1.2.3", "[::1]", "[::1]:8080"}) {
    CAPTURE(host);
    CHECK(rejected_after([&](request& r) { r.host = host; }) == 0);
  }
  for (const auto* peer : {"127.0.0.1", "127.9.9.9", "::1"}) CHECK(rejected_after([&](request& r) { r.remote_address = peer; }) == 0);
}

TEST_CASE("management: without a token, all other clients are denied") {
  for (const auto* peer : {"10.0.0.1", "::2", "192.168.0.1"}) CHECK(rejected_after([&](request& r) { r.remote_address = peer; }) == 403);
  for (const auto* host : {"crema.example", "localhost.example", "127.0.0.1.example", "[::2]", "10.0.0.1"}) {
    CAPTURE(host);
    CHECK(rejected_after([&](request& r) { r.host = host; }) == 403);
  }
  CHECK(rejected_after([](request& r) { r.is_other_user = true; }) == 403);
  CHECK(rejected_after([](request& r) { r.x_forwarded_for = "127.0.0.1"; }) == 403);
  CHECK(rejected_after([](request& r) { r.x_forwarded_host = "localhost"; }) == 403);
  CHECK(rejected_after([](request& r) { r.forwarded = "for=127.0.0.1"; }) == 403);
}

TEST_CASE("management: without a token, only a page of this very origin may") {
  const auto from = [](const char* origin, const char* site) {
    return rejected_after([&](request& r) {
      r.origin = origin;
      r.sec_fetch_site = site;
    });
  };
  CHECK(from("http://localhost:8080", "same-origin") == 0);
  CHECK(from("", "none") == 0);
  CHECK(from("http://localhost:3000", "same-site") == 403);
  CHECK(from("http://localhost:3000", "") == 403);  // an old browser
  CHECK(from("", "same-site") == 403);              // an image or a script
  CHECK(from("null", "cross-site") == 403);
  CHECK(from("null", "") == 403);
  CHECK(from("https://evil.example", "cross-site") == 403);
}

TEST_CASE("management: a configured token decides access, regardless of the request's source") {
  const management_guard guard{"secret"};
  auto r = local_post();
  CHECK(rejected(guard, r) == 401);
  for (const auto* wrong : {"Bearer", "Bearer ", "Bearer secre", "Bearer secrets", "Basic secret", "secret"}) {
    CAPTURE(wrong);
    r.authorization = wrong;
    CHECK(rejected(guard, r) == 401);
  }
  r.authorization = "bearer secret";
  CHECK(rejected(guard, r) == 0);
  r.remote_address = "10.0.0.1";
  r.host = "crema.example";
  CHECK(rejected(guard, r) == 0);
}

TEST_CASE("a node without sign-in rejects other machines and proxies, unless security.insecure is set") {
  server_settings settings;
  CHECK_FALSE(reject_foreign_request(local_post(), settings));
  for (const auto member :
       {&request::remote_address, &request::host, &request::forwarded, &request::x_forwarded_for, &request::x_forwarded_host,
        &request::x_forwarded_proto, &request::x_forwarded_port, &request::x_forwarded_prefix, &request::x_real_ip, &request::via}) {
    auto r = local_post();
    r.*member = "192.0.2.1";
    settings.insecure = false;
    CHECK(reject_foreign_request(r, settings));
    settings.insecure = true;
    CHECK_FALSE(reject_foreign_request(r, settings));
  }
}

TEST_CASE("a node without sign-in rejects a page of another origin, unless http.corsOrigins lists it") {
  server_settings settings;
  settings.insecure = GENERATE(false, true);
  auto r = local_post();
  r.verb = method::get;
  r.sec_fetch_site = "cross-site";
  CHECK(reject_foreign_request(r, settings));
  CHECK_FALSE(reject_foreign_request(r, settings, true));
  settings.cors_origins = {"https://shop.example"};
  CHECK(reject_foreign_request(r, settings));  // an image has no Origin
  r.origin = "https://shop.example";
  CHECK_FALSE(reject_foreign_request(r, settings));
  CHECK(rejected(management_guard{""}, r) == 403);
}

TEST_CASE("a page of another origin cannot make a change with the browser's client certificate") {
  server_settings settings;
  auto r = local_post();
  r.certificate_name = "kim";
  CHECK_FALSE(reject_foreign_change(r, settings));
  r.origin = "https://shop.example";
  CHECK(reject_foreign_change(r, settings));
  settings.cors_origins = {r.origin};
  CHECK_FALSE(reject_foreign_change(r, settings));
}

TEST_CASE("a node without sign-in answers only to localhost and security.allowedHosts") {
  server_settings settings;
  settings.insecure = GENERATE(false, true);
  settings.allowed_hosts = {"crema", ".svc"};
  const auto answers_to = [&](const char* host) {
    auto r = local_post();
    r.host = host;
    return !reject_foreign_request(r, settings);
  };
  for (const auto* const host : {"", "LocalHost", "127.0.0.2:80", "[::1]:80", "Crema:8080", "a.b.svc"}) CHECK(answers_to(host));
  for (const auto* const host : {"other", "localhost.example", "127.0.0.1.example", "a.crema", "svc", "asvc", "a.svc.example"})
    CHECK_FALSE(answers_to(host));
  CHECK(answers_to("[2001:db8::1]:80") == settings.insecure);
  settings.allowed_hosts = {"*"};
  CHECK(answers_to("other"));
}

}  // namespace crema::http::management_guard_test
