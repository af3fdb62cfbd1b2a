// Several systems under their prefixes, and the server-wide paths.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "http/connection/request_telemetry.hpp"
#include "http/handlers/router.hpp"
#include "tests/http/fake_facade.hpp"

namespace crema::http::mounts_test {

using nlohmann::json;

namespace {

struct house {
  fake::facade cafe, hotel;
  server_settings settings;
  router systems{settings, {{"/cafe", &cafe}, {"/hotel", &hotel}}};

  static request get(std::string target) {
    request r;
    r.target = std::move(target);
    r.host = "h:1";
    return r;
  }
  route_id route(const std::string& target) const {
    const auto r = get(target);
    const auto* const at = systems.find(target);
    return at == nullptr ? systems.route_server_wide(r).route : static_cast<route_id>(at->first_route + http::route(*at, r).route);
  }
  response above(const std::string& target, method m = method::get) const {
    auto r = get(target);
    r.verb = m;
    REQUIRE(systems.find(r.target) == nullptr);
    return std::get<response>(systems.route_server_wide(r).what);
  }
};

}  // namespace

TEST_CASE("mounts: one system without a prefix has every path") {
  fake::facade facade;
  const server_settings settings;
  const router one(settings, {{"", &facade}});
  REQUIRE(one.find("/cups/1") != nullptr);
  CHECK(one.find("/cups/1") == one.find("*"));
  CHECK(one.find("/")->first_route == 0);
  CHECK(one.templates() == one.find("/")->table.templates());
}

TEST_CASE("mounts: a prefix is a whole segment") {
  const house h;
  const auto* hotel = h.systems.find("/hotel/cups/1");
  REQUIRE(hotel != nullptr);
  CHECK(hotel->prefix == "/hotel");
  for (const auto* target : {"/hotel", "/hotel/", "/hotel?x=1"}) CHECK(h.systems.find(target) == hotel);
  for (const auto* target : {"/", "*", "/hotels", "/x/hotel", "hotel", ""}) CHECK(h.systems.find(target) == nullptr);
}

TEST_CASE("mounts: each system's routes have names of their own") {
  const house h;
  const auto* hotel = h.systems.find("/hotel");
  const auto& names = h.systems.templates();
  CHECK(names[h.route("/hotel/events")] == "/hotel/events");
  CHECK(names[hotel->first_route] == "unmatched");
  CHECK(names[h.systems.route_server_wide(house::get("/")).route] == "/");
}

TEST_CASE("mounts: a path's cache policy comes from its table row, with or without a prefix") {
  const house h;
  const auto cache_policy_of = [&](const char* path) { return h.systems.cache_policy_of(h.route(path)); };
  for (const auto* path :
       {"/nope", "/hotel/nope", "/actuator/health", "/actuator/prometheus", "/hotel/actuator/info", "/hotel/session", "/hotel/events"})
    CHECK(cache_policy_of(path) == cache_policy::no_store);
  for (const auto* path : {"/", "/hotel", "/hotel/cups", "/hotel/cups/1", "/hotel/profile"})
    CHECK(cache_policy_of(path) == cache_policy::private_cache);
  for (const auto* path : {"/problems/conflict", "/hotel/openapi.json", "/hotel/profile/cups", "/hotel/ui/orders"})
    CHECK(cache_policy_of(path) == cache_policy::shared_cache);
}

TEST_CASE("mounts: requests of operators and of pages leave no span") {
  const house h;
  for (const auto* path : {"/actuator/health", "/hotel/actuator/invariants", "/hotel/ui/"})
    CHECK(h.systems.span_name(method::get, h.route(path)).empty());
  CHECK(h.systems.span_name(method::post, h.route("/hotel/cups")) == "POST /hotel/cups");
}

TEST_CASE("mounts: the server-wide paths list the systems and document the problems") {
  const house h;
  const auto links = json::parse(h.above("/").body)["_links"];
  CHECK(links.size() == 2);
  CHECK(links["hotel"]["href"] == "http://h:1/hotel");
  CHECK(h.above("/problems/conflict").status == 200);
  CHECK(h.above("/problems/nope").status == 404);
  CHECK(h.above("/cups").status == 404);
  CHECK(h.above("/actuator/prometheus").body == "up 1\n");
  CHECK(h.above("/actuator/health/nope").status == 404);
  CHECK(h.above("/", method::post).status == 405);
  CHECK(h.above("*", method::options).headers.starts_with("Allow: GET, HEAD, OPTIONS, POST"));
}

TEST_CASE("mounts: server-wide health is UP only if every system is") {
  house h;
  CHECK(h.above("/actuator/health").status == 200);
  CHECK(json::parse(h.above("/actuator/health").body)["components"]["hotel"]["status"] == "UP");
  h.hotel.conditions = {{condition_type::microservice_down, "room"}};
  CHECK((h.above("/actuator/health").status == 200 && json::parse(h.above("/actuator/health").body)["status"] == "DEGRADED"));
  h.hotel.is_ready = false;
  CHECK(h.above("/actuator/health/readiness").status == 503);
  CHECK(h.above("/actuator/health/liveness").status == 200);
  const auto health = h.above("/actuator/health");
  CHECK(health.status == 503);
  CHECK(json::parse(health.body)["components"]["cafe"]["status"] == "UP");
  CHECK(json::parse(health.body)["components"]["hotel"]["status"] == "DOWN");
  h.hotel.is_ready = true;
  h.systems.set_draining();
  CHECK(h.above("/actuator/health/readiness").status == 503);
}

TEST_CASE("mounts: invalid mounts are rejected at startup") {
  fake::facade a, b;
  const server_settings settings;
  CHECK_THROWS_AS(router(settings, {}), std::invalid_argument);
  CHECK_THROWS_AS(router(settings, {{"", &a}, {"/b", &b}}), std::invalid_argument);
  for (const auto* prefix : {"b", "/", "/a/b", "/a?b", "/a%20"})
    CHECK_THROWS_AS(router(settings, {{"/a", &a}, {prefix, &b}}), std::invalid_argument);
}

TEST_CASE("request_telemetry: given a route that has answered 403, when it answers 410, then each status has its own counter") {
  const house h;
  telemetry::metrics metrics;
  const address_list trusted({});
  request_telemetry recorder(h.settings, h.systems, trusted, nullptr, metrics);
  const auto r = house::get("/cafe/events");
  for (const unsigned status : {403U, 410U}) recorder.record_response({r, nullptr, h.route(r.target), {}, status}, 0, {});
  CHECK_THAT(metrics.text(), Catch::Contains("status=\"403\"") && Catch::Contains("status=\"410\""));
}

}  // namespace crema::http::mounts_test
