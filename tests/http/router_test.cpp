// Routes, HAL, commands and problems, without a socket.
#include <catch2/catch.hpp>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include "http/handlers/router.hpp"
#include "http/resources/feed.hpp"
#include "tests/http/fake_facade.hpp"
#include "tests/support/source_directory.hpp"

namespace crema::http::router_test {

using nlohmann::json;

namespace {

struct setup {
  fake::facade facade;
  server_settings settings;
  std::string prefix;
  std::optional<authenticator> auth;
  std::optional<site> served;

  site& get() {
    if (!served) served.emplace(settings, mounted{prefix, &facade}, auth.emplace(settings));
    return *served;
  }
  request make(method m, std::string target, std::string body = {}) {
    request r;
    r.verb = m;
    r.target = std::move(target);
    r.body = std::move(body);
    r.host = r.target.starts_with("/actuator") || r.target == "/makeZombie" ? "localhost:1" : "h:1";  // for the management guard
    r.remote_address = "127.0.0.1";
    r.content_type = "application/json";
    return r;
  }
  response run(const request& r) {
    auto a = route(get(), r);
    if (auto* done = std::get_if<response>(&a.what)) return *done;
    if (auto* later = std::get_if<background_plan>(&a.what)) return later->run();
    if (auto* op = std::get_if<operation_plan>(&a.what)) {
      response answer;
      op->start([&](const make_response& made) { answer = made(r); });
      return answer;
    }
    auto& plan = std::get<ask_plan>(a.what);
    response answer;
    facade.ask(plan.command, [&](const command_response& got) { answer = render_command_response(get(), r, plan, got); });
    return answer;
  }
  response run(method m, std::string target, std::string body = {}) { return run(make(m, std::move(target), std::move(body))); }
};

const std::string order = R"({"phoneNumber":"010","qty":"2"})";

}  // namespace

TEST_CASE("router: POST answers 201 with Location, ETag and links") {
  setup s;
  const auto r = s.run(method::post, "/cups", order);
  CHECK(r.status == 201);
  CHECK(r.content_type == content::hal);
  CHECK(r.version == 1);
  CHECK(r.headers == "Location: http://h:1/cups/1\r\n");
  CHECK(json::parse(r.body) == json::parse(R"({"id":1,"phoneNumber":"010","qty":2,"status":"Ordered",
    "_links":{"self":{"href":"http://h:1/cups/1"},"cup":{"href":"http://h:1/cups/1"}}})"));
}

TEST_CASE("router: bodies that cannot be read") {
  setup s;
  CHECK(s.run(method::post, "/cups", "").status == 400);
  CHECK(s.run(method::post, "/cups", "{").status == 400);
  CHECK(s.run(method::post, "/cups", "[]").status == 400);
  CHECK(s.run(method::post, "/cups", "{\"phoneNumber\":\"\xff\"}").status == 400);
  CHECK(s.run(method::post, "/cups", "{\"qty\":1e999}").status == 400);
  CHECK(s.run(method::post, "/cups", "{\"a\":" + std::string(100, '[') + std::string(100, ']') + "}").status == 400);
  CHECK(s.run(method::post, "/cups", R"({"phoneNumber":"010","qty":[1]})").status == 400);
  auto r = s.make(method::post, "/cups", order);
  r.content_type = "text/plain";
  CHECK(s.run(r).status == 415);
  CHECK(s.run(r).headers == "Accept: application/json, application/hal+json\r\n");
  r.content_type = "application/json";
  r.content_encoding = "gzip";
  CHECK(s.run(r).status == 415);
  CHECK(s.run(r).headers == "Accept-Encoding: identity\r\n");
}

TEST_CASE("router: a JSON Patch is not taken for a document, and PATCH says what it takes") {
  setup s;
  s.facade.put("010", 1);
  const std::string accept_patch = "Accept-Patch: application/merge-patch+json, application/json\r\n";
  auto r = s.make(method::patch, "/cups/1", R"([{"op":"replace","path":"/status","value":"OrderCanceled"}])");
  r.content_type = "application/json-patch+json";
  CHECK(s.run(r).status == 415);
  CHECK(s.run(r).headers == accept_patch);
  CHECK(s.run(method::options, "/cups/1").headers == "Allow: GET, HEAD, OPTIONS, PATCH, DELETE\r\n" + accept_patch);
  r.body = R"({"status":"OrderCanceled"})";
  CHECK(s.run(r).status == 415);
  CHECK(s.facade.asked.empty());
  r.content_type = "application/merge-patch+json";
  CHECK(s.run(r).status == 200);
}

TEST_CASE("router: values that are not acceptable name their field") {
  setup s;
  CHECK(json::parse(s.run(method::post, "/cups", R"({"qty":1})").body)["field"] == "phoneNumber");
  const auto unknown = s.run(method::post, "/cups", R"({"phoneNumber":"010","qty":1,"phoneNumbr":"1"})");
  CHECK(unknown.status == 422);
  CHECK(json::parse(unknown.body)["detail"].get<std::string>().find("phoneNumber") != std::string::npos);
  CHECK(s.run(method::post, "/cups", R"({"phoneNumber":"010","qty":0})").status == 422);
  CHECK(s.facade.asked.empty());
}

TEST_CASE("router: PATCH chooses the command by status") {
  setup s;
  s.facade.put("010", 1);
  const auto done = s.run(method::patch, "/cups/1", R"({"status":"OrderCanceled"})");
  CHECK(done.status == 200);
  CHECK(json::parse(done.body)["status"] == "OrderCanceled");
  const auto unknown = s.run(method::patch, "/cups/1", R"({"status":"OrderCancelled"})");
  CHECK(unknown.status == 422);
  CHECK(json::parse(unknown.body)["detail"].get<std::string>().find("Did you mean 'OrderCanceled'?") != std::string::npos);
  CHECK(s.run(method::patch, "/cups/1", R"({"status":"OrderCanceled","reason":"late"})").status == 200);
  CHECK(s.run(method::patch, "/cups/1", R"({"status":"OrderCanceled","qty":3})").status == 422);
  CHECK(s.run(method::patch, "/cups/1", R"({"status":7})").status == 400);
  CHECK(s.run(method::patch, "/cups/1", R"({"reason":"x"})").status == 422);
  CHECK(s.run(method::patch, "/cups/9", R"({"status":"OrderCanceled"})").status == 404);
  CHECK(s.run(method::remove, "/cups/1").status == 204);
}

TEST_CASE("router: an action has a path, and a link while it is possible") {
  setup s;
  context_builder<fake::cup>(s.facade.declared, 0).on_action<fake::cancel_cup>("cancel", [](const fake::cup& c) {
    return c.status == fake::cup_status::ordered;
  });
  CHECK(json::parse(s.run(method::post, "/cups", order).body)["_links"]["cancel"] == json{{"href", "http://h:1/cups/1/cancel"}});

  SECTION("its body has the command's fields, and its answer is the resource") {
    const auto r = s.run(method::post, "/cups/1/cancel", R"({"reason":"cold"})");
    CHECK(r.status == 200);
    CHECK(r.headers.empty());
    CHECK(s.facade.asked.back().command.as<fake::cancel_cup>()->reason == "cold");
    CHECK(json::parse(r.body)["status"] == "OrderCanceled");
    CHECK_FALSE(json::parse(r.body)["_links"].contains("cancel"));
  }
  SECTION("it needs no body, and then no media type") {
    auto form = s.make(method::post, "/cups/1/cancel");
    form.content_type = GENERATE(as<std::string>(), "", "text/plain");
    CHECK(s.run(form).status == 200);
  }
  SECTION("what is wrong is rejected") {
    CHECK(json::parse(s.run(method::post, "/cups/1/cancel", R"({"reasen":"cold"})").body)["field"] == "reasen");
    CHECK(s.run(method::post, "/cups/2/cancel").status == 404);
    CHECK(s.run(method::post, "/cups/1/refund").status == 404);
    CHECK(s.run(method::get, "/cups/1/cancel").headers == "Allow: POST, OPTIONS\r\n");
    auto stale = s.make(method::post, "/cups/1/cancel");
    stale.if_match = "\"9\"";
    CHECK(s.run(stale).status == 412);
  }
  SECTION("the OpenAPI document has it, apart from the PATCH with the same command") {
    const auto document = json::parse(s.run(method::get, "/openapi.json").body);
    const auto& body = document.at("paths").at("/cups/{id}/cancel").at("post").at("requestBody").at("content").at("application/json");
    CHECK(body.at("schema").at("$ref") == "#/components/schemas/cancel_cupAction");
    CHECK_FALSE(document["components"]["schemas"].at("cancel_cupAction").contains("required"));
    CHECK(document["components"]["schemas"].at("cancel_cup").at("required") == json{"status"});
  }
}

TEST_CASE("router: methods, and what a resource does not take") {
  setup s;
  s.facade.put("010", 1);
  const auto put = s.run(method::put, "/cups/1", order);
  CHECK(put.status == 405);
  CHECK(put.headers == "Allow: GET, HEAD, OPTIONS, PATCH, DELETE\r\nAccept-Patch: application/merge-patch+json, application/json\r\n");
  CHECK(s.run(method::options, "/cups").headers == "Allow: GET, HEAD, OPTIONS, POST\r\n");
  CHECK(s.run(method::post, "/mycups", order).status == 405);
  CHECK(s.run(method::patch, "/mycups/1", "{}").status == 405);
  CHECK(s.run(method::other, "/cups").status == 405);
  CHECK(s.run(method::post, "/events").status == 405);
}

TEST_CASE("router: paths that are not there") {
  setup s;
  for (const auto* path : {"/nothing", "/cups/x", "/cups/1", "/cups/0", "/cups/1/2", "/cups/search/nope", "/profile/nope", "/actuator",
                           "/actuator/env", "/isHealthy", "/makeZombie", "/problems/nope", "/mycups/99/events"})
    CHECK(s.run(method::get, path).status == 404);
  CHECK(s.run(method::get, "/cups/%zz").status == 400);
}

TEST_CASE("router: versions as conditions") {
  setup s;
  s.facade.put("010", 1);
  CHECK(s.run(method::get, "/cups/1").version == 1);
  CHECK_FALSE(s.run(method::get, "/mycups/1").version);  // a view's versions restart when it is rebuilt
  CHECK_FALSE(s.run(method::get, "/cups").version);
  auto change = s.make(method::patch, "/cups/1", R"({"status":"OrderCanceled"})");
  change.if_match = "\"7\"";
  CHECK(s.run(change).status == 412);
  change.if_match = "\"7\", \"8\"";
  CHECK(s.run(change).status == 412);
  change.if_match = "\"7\", \"1\"";
  CHECK(s.run(change).status == 200);
  CHECK(s.facade.asked.back().expected_version == 1);
  change.if_match = "W/\"2\"";  // a weak tag never matches
  CHECK(s.run(change).status == 412);
  change.if_match = "\"2-00000000000feed2-h0123456789abcde\"";  // read before a restore: that was another version 2
  CHECK(s.run(change).status == 412);
  change.if_match = "\"2-00000000000feed1-h0123456789abcde-gzip\"";  // only the version matters, not the representation
  CHECK(s.run(change).status == 200);
  CHECK(s.facade.asked.back().expected_version == 2);
  change.if_match = "*";
  CHECK(s.run(change).status == 200);
  change.if_match = "1";
  CHECK(s.run(change).status == 400);
}

TEST_CASE("router: who is rejected by a condition is told the true reason, and what helps") {
  setup s;
  s.facade.put("010", 1);
  auto change = s.make(method::patch, "/cups/1", R"({"status":"OrderCanceled"})");
  const auto detail = [&](std::string if_match, std::string if_none_match = "") {
    change.if_match = std::move(if_match);
    change.if_none_match = std::move(if_none_match);
    const auto rejected = s.run(change);
    CHECK(rejected.status == 412);
    return json::parse(rejected.body)["detail"].get<std::string>();
  };
  const auto weak = detail("W/\"1-h0123456789abcde\"");  // nginx weakens tags when it compresses
  CHECK(weak.find("has not changed") != std::string::npos);
  CHECK(weak.find("Send the version alone: \"1\"") != std::string::npos);
  CHECK(detail("\"h0123456789abcde\"").find("no ETag matches this resource") != std::string::npos);
  CHECK(detail("", "\"1\"") == "If-None-Match excludes the current version, \"1\".");
  for (const auto* other : {"\"7\"", "W/\"7\"", "\"7\", \"8\""}) CHECK(detail(other) == "Changed meanwhile.");  // a real change
  change.target = "/cups/9";
  change.if_match = "W/\"1\"";
  CHECK(s.run(change).status == 404);
  change.target = "/cups/1";
  change.if_match = "\"1\"";  // follow the advice in the detail
  change.if_none_match.clear();
  CHECK(s.run(change).status == 200);
}

TEST_CASE("router: If-None-Match on what changes something") {
  setup s;
  s.facade.put("010", 1);
  auto change = s.make(method::patch, "/cups/1", R"({"status":"OrderCanceled"})");
  change.if_none_match = "*";
  CHECK(s.run(change).status == 412);
  CHECK(s.facade.asked.empty());
  for (const auto* own : {"\"1\"", "W/\"1-h0123456789abcde\"", "\"7\", \"1\""}) {
    change.if_none_match = own;
    CHECK(s.run(change).status == 412);
  }
  change.if_none_match = "\"7\"";
  CHECK(s.run(change).status == 200);
  CHECK(s.facade.asked.back().expected_version == 1);  // it was not 7, and must not become 7 meanwhile
  change.if_match = "\"2\"";
  CHECK(s.run(change).status == 200);
  change.if_none_match = "7";
  CHECK(s.run(change).status == 400);
  change.if_match.clear();
  change.if_none_match = "*";
  change.target = "/cups/9";
  CHECK(s.run(change).status == 404);
}

TEST_CASE("router: who repeats a request under its key gets its answer though the version has moved on") {
  setup s;
  s.facade.put("010", 1);
  auto change = s.make(method::patch, "/cups/1", R"({"status":"OrderCanceled"})");
  change.has_idempotency_key = true;
  change.idempotency_key = "k";
  change.if_match = "\"7\", \"8\"";
  (void)s.run(change);
  CHECK(s.facade.asked.size() == 1);  // passed on, because only the owner of the key can decide
  change.if_match.clear();
  change.if_none_match = "\"1\"";
  (void)s.run(change);
  CHECK(s.facade.asked.size() == 2);
}

TEST_CASE("router: an idempotency key goes along with every method that changes something") {
  setup s;
  s.facade.put("010", 1);
  for (auto change : {s.make(method::post, "/cups", order), s.make(method::patch, "/cups/1", R"({"status":"OrderCanceled"})"),
                      s.make(method::remove, "/cups/1")}) {
    CAPTURE(name_of(change.verb));
    change.has_idempotency_key = true;
    change.idempotency_key = "k";
    (void)s.run(change);
    CHECK(s.facade.asked.back().idempotency.has_value());
    change.idempotency_key = "";
    const auto before = s.facade.asked.size();
    CHECK(s.run(change).status == 400);
    CHECK(s.facade.asked.size() == before);
  }
}

TEST_CASE("router: with http.requireIdempotencyKey, what changes something needs a key, and what reads does not") {
  setup s;
  s.settings.require_idempotency_key = true;
  s.facade.put("010", 1);
  for (auto change : {s.make(method::post, "/cups", order), s.make(method::patch, "/cups/1", R"({"status":"OrderCanceled"})"),
                      s.make(method::remove, "/cups/1")}) {
    CAPTURE(name_of(change.verb));
    const auto rejected = s.run(change);
    CHECK(rejected.status == 400);
    CHECK(json::parse(rejected.body)["type"] == "/problems/idempotency-key-missing");
    change.has_idempotency_key = true;
    change.idempotency_key = "k";
    CHECK(s.run(change).status < 300);
  }
  CHECK(s.facade.asked.size() == 3);
  CHECK(s.run(method::get, "/cups/1").status == 200);
  CHECK(s.run(method::put, "/cups/1", order).status == 405);
  CHECK(s.run(method::post, "/actuator/contexts/cup/stop").status == 200);
}

TEST_CASE("router: idempotency keys are hashed with what they stand for") {
  setup s;
  auto first = s.make(method::post, "/cups", order);
  first.has_idempotency_key = true;
  first.idempotency_key = "k";
  auto other = s.make(method::post, "/cups", R"({"phoneNumber":"010","qty":3})");
  other.has_idempotency_key = true;
  other.idempotency_key = "k";
  s.run(first);
  s.run(first);
  s.run(other);
  const auto& asked = s.facade.asked;
  CHECK(asked[0].idempotency->key == asked[1].idempotency->key);
  CHECK(asked[0].idempotency->fingerprint == asked[1].idempotency->fingerprint);
  CHECK(asked[0].idempotency->key == asked[2].idempotency->key);
  CHECK(asked[0].idempotency->fingerprint != asked[2].idempotency->fingerprint);
  auto spelled = s.make(method::post, "/cups", R"({ "qty": "2.0", "phoneNumber": "010" })");
  spelled.has_idempotency_key = true;
  spelled.idempotency_key = "k";
  s.run(spelled);
  CHECK(asked.back().idempotency->fingerprint == asked[0].idempotency->fingerprint);
  spelled.idempotency_key_repeats = true;
  CHECK(s.run(spelled).status == 400);
  for (const auto& unusable : {std::string(), std::string(256, 'k'), std::string("\xc3\xa9"), std::string("a\tb")}) {
    first.idempotency_key = unusable;
    CHECK(s.run(first).status == 400);
  }
  first.idempotency_key = "k";
  s.facade.replayed = true;
  CHECK(s.run(first).headers.find("Idempotency-Replayed: true") != std::string::npos);
}

// The response to a request whose command has this result.
static response response_to(setup& s, const request& r, const command_response& result) {
  const auto routed = route(s.get(), r);
  return render_command_response(s.get(), r, std::get<ask_plan>(routed.what), result);
}

TEST_CASE("router: a rule's answer is the body of a 200 for each method, with a Location only if a POST has left a resource") {
  setup s;
  const auto post = s.make(method::post, "/cups", order);
  command_response result{.rejected = {}, .resource = {7, 1, value::of(fake::cup{})}, .answer = value::of(fake::my_cup{"010", 3})};
  for (const auto& asked : {post, s.make(method::patch, "/cups/7", R"({"status":"OrderCanceled"})"), s.make(method::remove, "/cups/7")}) {
    const auto r = response_to(s, asked, result);
    CHECK(r.status == 200);
    CHECK(r.content_type == content::json);
    CHECK(r.body == R"({"phoneNumber":"010","qty":3})");
    CHECK_FALSE(r.version);
    CHECK(r.headers == (asked.verb == method::post ? "Location: http://h:1/cups/7\r\n" : ""));
  }
  result.resource.version = 0;
  const auto r = response_to(s, post, result);
  CHECK((r.status == 200 && r.headers.empty()));
}

TEST_CASE("router: a POST that leaves no resource in the collection and has no answer gets 204, without a Location") {
  setup s;
  s.facade.declared.contexts[0].archived = [](const void* state) { return static_cast<const fake::cup*>(state)->qty == 0; };
  const auto post = s.make(method::post, "/cups", order);
  const auto present = value::of(fake::cup{"010", 1}), archived = value::of(fake::cup{"010", 0});
  CHECK(response_to(s, post, {{}, {7, 1, present}}).status == 201);
  for (const auto& row : {stored_row{7, 0, present}, stored_row{7, 1, archived}}) {
    const auto r = response_to(s, post, {{}, row});
    CHECK((r.status == 204 && r.headers.empty() && r.body.empty()));
  }
}

TEST_CASE("router: a rejection's kind gives the status") {
  setup s;
  s.facade.how = fake::facade::mode::reject;
  const std::pair<rejection_kind, unsigned> expected[] = {
      {rejection_kind::malformed, 400}, {rejection_kind::invalid, 422}, {rejection_kind::not_found, 404},  {rejection_kind::forbidden, 403},
      {rejection_kind::conflict, 409},  {rejection_kind::stale, 412},   {rejection_kind::overloaded, 503}, {rejection_kind::stopped, 503},
      {rejection_kind::timed_out, 504}, {rejection_kind::failed, 500}};
  for (const auto& [kind, status] : expected) {
    s.facade.next_rejection = {kind, "because", {}, 0};
    const auto r = s.run(method::post, "/cups", order);
    CHECK(r.status == status);
    const auto body = json::parse(r.body);
    CHECK(r.content_type == content::problem);
    CHECK(body["status"] == status);
    CHECK(body["path"] == "/cups");
    CHECK(body["message"] == "because");
    CHECK(body["traceId"].get<std::string>().size() == 32);
    CHECK(s.run(method::get, body["type"].get<std::string>()).status == 200);  // each type has its page
  }
  s.facade.next_rejection = {rejection_kind::overloaded, "busy", {}, 1200};
  CHECK(s.run(method::post, "/cups", order).headers == "Retry-After: 2\r\n");
  s.facade.next_rejection = {rejection_kind::overloaded, "busy", {}, 0};
  CHECK(s.run(method::post, "/cups", order).headers == "Retry-After: 1\r\n");
  s.facade.next_rejection = {rejection_kind::invalid, "used", "Idempotency-Key", 0};
  CHECK(json::parse(s.run(method::post, "/cups", order).body)["type"] == "/problems/idempotency-key-reused");
}

TEST_CASE("router: a collection in pages") {
  setup s;
  for (int i = 0; i < 45; ++i) s.facade.put("010", i);
  auto body = json::parse(s.run(method::get, "/cups").body);
  CHECK(body["_embedded"]["cups"].size() == 20);
  CHECK(body["page"] == json{{"size", 20}, {"totalElements", 45}, {"totalPages", 3}, {"number", 0}});
  CHECK(body["_links"].contains("next"));
  CHECK_FALSE(body["_links"].contains("prev"));
  CHECK(body["_links"]["search"]["href"] == "http://h:1/cups/search");
  CHECK(body["_links"]["profile"]["href"] == "http://h:1/profile/cups");
  body = json::parse(s.run(method::get, "/cups?page=2&size=5000").body);
  CHECK(body["page"]["size"] == 1000);
  CHECK(body["_embedded"]["cups"].empty());
  CHECK(s.run(method::get, "/cups?sort=id,desc").status == 200);
  CHECK(s.facade.last_page.sort == std::vector<sort_key>{{{}, true}});
  for (const auto* bad : {"page=-1", "page=x", "size=0", "sort=qyt", "sort=qty,up", "sort=qty&sort=nothing"})
    CHECK(s.run(method::get, std::string("/cups?") + bad).status == 400);
}

TEST_CASE("router: a list is filtered by its fields, and rejects any other parameter") {
  setup s;
  crema::detail::add_index(*s.facade.declared.contexts[0].resource, {field_path{1}});
  for (int i = 0; i < 1010; ++i) s.facade.put(i % 2 == 0 ? "010" : "020", i);
  const auto get = [&](const std::string& rest) { return json::parse(s.run(method::get, "/cups" + rest).body); };
  CHECK(get("?qty[gt]=2&qty%5Blte%5D=8&&phoneNumber=010")["page"]["totalElements"] == 3);
  CHECK(s.facade.last_page.sort == std::vector<sort_key>{{1, false}});
  CHECK(get("/search/findByPhoneNumber?phoneNumber=020&qty[gte]=1&qty[lt]=5")["page"]["totalElements"] == 2);
  CHECK(get("?status=Ordered")["page"] == json{{"size", 20}, {"number", 0}});
  CHECK_FALSE(get("?status=Ordered")["_links"].contains("last"));
  for (const auto* bad : {"?qyt=1", "?qty=x", "?qty[neq]=1", "?status[gt]=Ordered", "?qty=1&qty=2", "?cursor=", "?cursor=zz",
                          "/search/findByPhoneNumber?phoneNumber=010&phoneNumber=020", "/search/findByPhoneNumber?phoneNumber=010&x"})
    CHECK(get(bad)["type"] == "/problems/bad-parameter");
  CHECK_THAT(get("?x=1").dump(), Catch::Contains("page, size, sort, cursor, expand, id, phoneNumber, qty, status."));
  CHECK(get("/search/index(qty)?qty=1")["status"] == 404);
  CHECK_THAT(get("/search").dump() + s.run(method::get, "/openapi.json").body, !Catch::Contains("index("));
}

TEST_CASE("router: cursors lead both ways, and only in their own list") {
  setup s;
  for (int i = 0; i < 1005; ++i) s.facade.put(std::string(1000, 'x'), i / 3);
  const auto get = [&](const std::string& target) { return json::parse(s.run(method::get, target).body); };
  const auto link = [](const json& from, const char* name) {
    return from.at("_links").at(name).at("href").get<std::string>().substr(std::string_view("http://h:1").size());
  };
  const auto go = [&](const json& from, const char* name, int number) {
    CHECK(link(from, name).starts_with("/cups?cursor="));
    auto reached = get(link(from, name)), numbered = get("/cups?sort=qty,desc&page=" + std::to_string(number));
    CHECK((reached["_embedded"] == numbered["_embedded"] && reached["page"] == numbered["page"]));
    for (const auto* way : {"prev", "next"}) CHECK(reached["_links"].contains(way) == numbered["_links"].contains(way));
    return reached;
  };
  const auto first = get("/cups?sort=qty,desc");
  go(go(go(go(go(first, "next", 1), "next", 2), "prev", 1), "prev", 0), "next", 1);
  go(go(go(first, "last", 50), "prev", 49), "next", 50);
  const auto next = link(first, "next");
  for (const auto& other : {next + "&qty=1", next + "&sort=id", "/my" + next.substr(1), std::string(next).replace(14, 1, "2")})
    CHECK(get(other)["field"] == "cursor");
  CHECK(get(next + "&page=1")["field"] == "page");
  CHECK(link(get("/cups?sort=phoneNumber"), "next").starts_with("/cups?page=1&"));  // too long for a cursor
}

TEST_CASE("router: several sort parameters count in order, in any case, and an empty one is none") {
  setup s;
  const auto keys = [&](const std::string& query) {
    CHECK(s.run(method::get, "/cups?" + query).status == 200);
    return s.facade.last_page.sort;
  };
  using list = std::vector<sort_key>;
  CHECK(keys("sort=qty,desc") == list{{1, true}});
  CHECK(keys("sort=qty,DESC&sort=phoneNumber") == list{{1, true}, {0, false}});
  CHECK(keys("sort=phoneNumber,Asc&sort=qty&sort=phoneNumber,desc") == list{{0, false}, {1, false}});
  CHECK(keys("sort=phoneNumber,qty,desc") == list{{0, true}, {1, true}});
  CHECK(keys("sort=created,desc") == list{{{}, true, true}});
  CHECK(keys("sort=").empty());
  CHECK(keys("sort=,desc&sort=id,%20desc") == list{{{}, true}});
}

TEST_CASE("router: slow queries leave the io thread, others do not") {
  setup s;
  const auto kept = [&](const char* target) {
    const auto r = s.make(method::get, target);
    return std::holds_alternative<response>(route(s.get(), r).what);
  };
  CHECK(kept("/cups"));
  CHECK(kept("/cups?sort=id,desc"));
  CHECK_FALSE(kept("/cups?sort=qty"));
  CHECK_FALSE(kept("/cups?page=501"));
  const std::string finder = "/cups/search/findByPhoneNumber?phoneNumber=010";
  CHECK(kept(finder.c_str()));
  CHECK(kept((finder + "&sort=id,desc").c_str()));
  CHECK_FALSE(kept((finder + "&sort=qty").c_str()));
  CHECK_FALSE(kept((finder + "&size=20&page=501").c_str()));
  for (int i = 0; i < 12; ++i) s.facade.put("010", i);
  s.settings.deep_offset = 10;
  CHECK(kept((finder + "&size=2").c_str()));
  CHECK_FALSE(kept((finder + "&size=1").c_str()));  // more matches than it may count here
  CHECK(json::parse(s.run(method::get, finder + "&size=1").body)["page"]["totalElements"] == 12);
}

TEST_CASE("router: finders") {
  setup s;
  for (int i = 1; i <= 5; ++i) s.facade.put("010", i);
  auto body = json::parse(s.run(method::get, "/cups/search/findByPhoneNumber?phoneNumber=010").body);
  CHECK(body["_embedded"]["cups"].size() == 5);
  CHECK(body["_links"] == json{{"self", {{"href", "http://h:1/cups/search/findByPhoneNumber?phoneNumber=010"}}}});
  CHECK(body["page"] == json{{"size", 1000}, {"totalElements", 5}, {"totalPages", 1}, {"number", 0}});
  body = json::parse(s.run(method::get, "/cups/search/findByPhoneNumber?phoneNumber=010&size=2&sort=id,desc").body);
  CHECK(body["_embedded"]["cups"][0]["qty"] == 5);
  CHECK(body["page"]["totalPages"] == 3);
  CHECK_THAT(body["_links"]["next"]["href"].get<std::string>(),
             Catch::Matchers::Matches(R"(http://h:1/cups/search/findByPhoneNumber\?cursor=\w+&size=2&phoneNumber=010&sort=id,desc)"));
  CHECK_FALSE(body["_links"].contains("prev"));
  body = json::parse(s.run(method::get, "/cups/search/findByPhoneNumber?phoneNumber=011").body);
  CHECK(body["_embedded"]["cups"] == json::array());
  CHECK(s.run(method::get, "/cups/search/findByPhoneNumber").status == 400);
  CHECK(json::parse(s.run(method::get, "/cups/search").body)["_links"]["findByPhoneNumber"]["href"] ==
        "http://h:1/cups/search/findByPhoneNumber{?phoneNumber,page,size,sort}");

  const auto plain = s.run(method::get, "/mycups/search/findByPhoneNumber?phoneNumber=010&size=2");
  CHECK(plain.content_type == content::json);
  body = json::parse(plain.body);
  REQUIRE(body.size() == 2);
  CHECK(body[0]["id"] == 4);  // the newest two, oldest first
  CHECK(body[1]["id"] == 5);
  CHECK_FALSE(body[0].contains("_links"));
  const auto link = [](const std::string& place, const char* name) {
    return R"(<http://h:1/mycups/search/findByPhoneNumber\?)" + place + "&size=2&phoneNumber=010>; rel=\"" + name + "\"";
  };
  CHECK_THAT(plain.headers, Catch::Matchers::Matches("Link: " + link("page=0", "first") + ", " + link("cursor=\\w+", "next") + ", " +
                                                     link("page=2", "last") + "\r\n"));
  body = json::parse(s.run(method::get, "/mycups/search/findByPhoneNumber?phoneNumber=010&size=2&sort=id,desc&page=2").body);
  REQUIRE(body.size() == 1);
  CHECK(body[0]["id"] == 1);
  CHECK(s.run(method::get, "/mycups/search/findByPhoneNumber?phoneNumber=010").headers.empty());
}

TEST_CASE("router: what was read can be written back") {
  setup s;
  s.facade.put("010", 1);
  const auto read = [&] { return json::parse(s.run(method::get, "/cups/1").body); };
  const auto whole = [&](json change) {
    auto body = read();
    body.update(change);
    return s.run(method::patch, "/cups/1", body.dump());
  };
  CHECK(whole({{"status", "OrderCanceled"}}).status == 200);
  CHECK(s.facade.asked.back().read_only.fields.size() == 2);
  CHECK(whole({{"status", "OrderCanceled"}, {"phoneNumber", nullptr}, {"id", 1}, {"_embedded", json::object()}}).status == 200);
  CHECK(whole({{"status", "OrderCanceled"}, {"id", "1"}}).status == 200);
  const auto rejected = [&](json change, const char* field) {
    change["status"] = "OrderCanceled";
    const auto answer = whole(std::move(change));
    CHECK(answer.status == 422);
    CHECK(json::parse(answer.body)["field"] == field);
  };
  rejected({{"phoneNumber", "011"}}, "phoneNumber");
  rejected({{"id", 2}}, "id");
  rejected({{"id", true}}, "id");
  rejected({{"unknown", nullptr}}, "unknown");
  CHECK(whole({{"status", "OrderCanceled"}, {"qty", "x"}}).status == 400);

  auto fresh = json::parse(order);
  fresh.update({{"_links", json::object()}, {"id", nullptr}, {"status", nullptr}});
  CHECK(s.run(method::post, "/cups", fresh.dump()).status == 201);
  for (const auto& [field, sent] : {std::pair<const char*, json>{"status", "Ordered"}, {"id", 7}}) {
    auto body = fresh;
    body[field] = sent;
    const auto answer = s.run(method::post, "/cups", body.dump());
    CHECK(answer.status == 422);
    CHECK(json::parse(answer.body)["field"] == field);
  }
}

TEST_CASE("router: root, profile, OpenAPI") {
  setup s;
  CHECK(json::parse(s.run(method::get, "/").body)["_links"]["cups"] ==
        json{{"href", "http://h:1/cups{?page,size,sort}"}, {"templated", true}});
  CHECK(json::parse(s.run(method::get, "/profile").body)["_links"]["mycups"]["href"] == "http://h:1/profile/mycups");
  CHECK(json::parse(s.run(method::get, "/profile/cups").body)["properties"].contains("phoneNumber"));
  const auto api = json::parse(s.run(method::get, "/openapi.json").body);
  CHECK(api["openapi"] == "3.1.0");
  CHECK(api["paths"]["/cups/{id}/events"]["get"]["operationId"] == "getCupsByIdEvents");
  CHECK(api["paths"]["/cups"].contains("post"));
  CHECK(api["paths"]["/cups/{id}"].contains("patch"));
  CHECK_FALSE(api["paths"]["/mycups"].contains("post"));
  CHECK(api["paths"].contains("/cups/search/findByPhoneNumber"));
}

TEST_CASE("router: the OpenAPI document has every path, with the methods that it takes") {
  setup s;
  s.settings.faults_enabled = true;
  s.facade.put("010", 1);
  const auto paths = json::parse(s.run(method::get, "/openapi.json").body)["paths"];
  for (auto path : s.get().table.templates()) {
    if (path == "unmatched" || path.starts_with("/ui/")) continue;  // browser pages are not part of the API
    for (const auto& [several, one] :
         {std::pair{std::string("{action}"), "stop"}, {std::string("{change}"), "drain"}, {std::string("{collection}"), "cups"}})
      if (const auto at = path.find(several); at != std::string::npos) path.replace(at, several.size(), one);
    INFO(path);
    CHECK(paths.contains(path));
  }
  const std::pair<const char*, const char*> filled[] = {
      {"{id}", "1"}, {"{call}", "7-1"}, {"{name}", "cup"}, {"{node}", "n2"}, {"{sender}", "8000000000000001"}, {"{slug}", "conflict"}};
  for (const auto& [path, item] : paths.items()) {
    INFO(path);
    auto target = path;
    for (const auto& [name, with] : filled)
      if (const auto at = target.find(name); at != std::string::npos) target.replace(at, std::string_view(name).size(), with);
    const auto allow = s.run(method::options, target).headers + ",";
    REQUIRE(allow.starts_with("Allow: "));
    for (const auto* m : {"get", "post", "put", "patch", "delete"}) {
      INFO(m);
      std::string upper = m;
      std::transform(upper.begin(), upper.end(), upper.begin(), [](char c) { return static_cast<char>(c - 'a' + 'A'); });
      const bool allowed = allow.find(" " + upper + ",") != std::string::npos || allow.find(" " + upper + "\r") != std::string::npos;
      CHECK(item.contains(m) == allowed);
    }
  }
  s.served.reset();
  s.settings.faults_enabled = false;
  CHECK_FALSE(json::parse(s.run(method::get, "/openapi.json").body)["paths"].contains("/makeZombie"));
}

TEST_CASE("router: the schemas say what is answered and what is taken") {
  setup s;
  const auto document = json::parse(s.run(method::get, "/openapi.json").body);
  const auto& schemas = document["components"]["schemas"];
  const auto& row = schemas["cup"];
  CHECK(row["additionalProperties"] == true);  // a later release may add members
  CHECK(row["properties"]["status"]["x-extensible-enum"] == json::array({"Ordered", "OrderCanceled"}));
  CHECK_FALSE(row["properties"]["status"].contains("enum"));
  CHECK(schemas["problem"]["properties"]["status"] == json{{"type", "integer"}});  // and loosen limits
  CHECK(row["required"] == json::array({"phoneNumber", "qty", "status", "id"}));
  CHECK(row["properties"]["qty"] == json{{"type", "integer"}, {"format", "int64"}});
  CHECK(row["properties"]["_links"]["readOnly"] == true);
  const auto& place = schemas["place_cup"];
  CHECK(place["additionalProperties"] == false);
  CHECK(place["required"] == json::array({"phoneNumber", "qty"}));
  CHECK(place["properties"]["qty"] == json{{"type", "integer"}, {"format", "int64"}, {"minimum", 1}});
  CHECK(place["properties"]["status"]["enum"] == json::array({"Ordered", "OrderCanceled", nullptr}));
  CHECK(place["properties"]["status"]["readOnly"] == true);
  const auto& cancel = schemas["cancel_cup"];
  CHECK(cancel["required"] == json::array({"status"}));
  CHECK(cancel["properties"]["status"] == json{{"type", "string"}, {"enum", {"OrderCanceled"}}});
  CHECK(cancel["properties"]["reason"]["type"] == json::array({"string", "null"}));
  const auto& post = document["paths"]["/cups"]["post"];
  for (const auto* status : {"201", "400", "405", "409", "413", "415", "422", "429", "503"}) CHECK(post["responses"].contains(status));
  CHECK(post["responses"]["201"]["links"].contains("getCupsById"));
  CHECK(document["paths"]["/cups/{id}"]["get"]["responses"].contains("304"));
  CHECK(document["paths"]["/actuator/contexts"]["get"]["security"][0].contains("bearer"));
}

TEST_CASE("router: a row has an id exactly where its schema has one") {
  setup s;
  const bool is_spring = s.facade.declared.is_spring_compatible = GENERATE(false, true);
  s.facade.put("010", 1);
  const auto document = json::parse(s.run(method::get, "/openapi.json").body);
  const auto& schemas = document["components"]["schemas"];
  CHECK(json::parse(s.run(method::get, "/cups/1").body).contains("id") == !is_spring);
  CHECK(schemas["cup"]["properties"].contains("id") == !is_spring);
  CHECK(schemas.at(is_spring ? "mycupWithId" : "mycup")["required"].back() == "id");
  CHECK(schemas["event"]["properties"]["timestamp"].contains("format") == !is_spring);
}

TEST_CASE("router: the commands of a PATCH share one body, which allows what any of them takes") {
  setup s;
  auto& verbs = s.facade.declared.contexts.front().resource->verbs;
  auto other = verbs.front();
  other.on = verb::patch;
  other.status = "Ordered";
  verbs.push_back(other);
  const auto body = json::parse(s.run(method::get, "/openapi.json").body)["components"]["schemas"].at("cupPatch");
  CHECK(body["required"] == json::array({"status"}));
  CHECK(body["properties"]["status"] == json{{"type", "string"}, {"enum", {"OrderCanceled", "Ordered"}}});
  CHECK(body["properties"]["qty"] == json{{"type", "integer"}, {"format", "int64"}, {"minimum", 1}});
  CHECK(body["properties"].at("reason")["type"] == "string");
  CHECK(body["x-crema-commands"].size() == 2);
}

TEST_CASE("router: a prefix is stripped from paths and carried by links") {
  setup s;
  s.prefix = "/cafe";
  s.facade.put("010", 1);
  CHECK(json::parse(s.run(method::get, "/cafe/cups/1").body)["_links"]["self"]["href"] == "http://h:1/cafe/cups/1");
}

TEST_CASE("router: behind a proxy's prefix, problems and the document's server carry it") {
  setup s;
  s.prefix = "/cafe";
  auto r = s.make(method::get, "/cafe/nothing");
  r.x_forwarded_prefix = "/shop";
  CHECK(json::parse(s.run(r).body)["path"] == "/cafe/nothing");  // this peer is not a trusted proxy
  r.trusted_peer = true;
  const auto body = json::parse(s.run(r).body);
  CHECK(body["path"] == "/shop/cafe/nothing");
  CHECK(body["instance"] == "/shop/cafe/nothing");
  CHECK(body["type"] == "/shop/problems/not-found");
  r.target = "/cafe/openapi.json";
  CHECK(json::parse(s.run(r).body)["servers"][0]["url"] == "/shop/cafe");
  CHECK(json::parse(s.run(method::get, "/cafe/openapi.json").body)["servers"][0]["url"] == "/cafe");
}

TEST_CASE("router: plain JSON by Accept") {
  setup s;
  s.facade.put("010", 1);
  auto r = s.make(method::get, "/cups/1");
  r.accept = "application/json, */*;q=0.5";
  CHECK(s.run(r).content_type == content::json);
}

TEST_CASE("router: a call is resolved with a response, or as unknown only where that is said") {
  setup s;
  const auto resolve = [&](const char* body) { return s.run(method::post, "/actuator/calls/7-1/resolve", body); };
  const std::pair<const char*, const char*> rejected[] = {{"{}", "response"},
                                                          {R"({"respons": {"status": 200}})", "response"},
                                                          {R"({"result": "unknown", "response": {"status": 200}})", "response"},
                                                          {R"({"response": {"status": 199}})", "response.status"},
                                                          {R"({"response": {"status": 600}})", "response.status"},
                                                          {R"({"response": {"status": 200, "body": {}}})", "response.body"},
                                                          {R"({"response": {"status": 200, "headers": {"a": 1}}})", "response.headers"}};
  for (const auto& [body, field] : rejected) CHECK(json::parse(resolve(body).body)["field"] == field);
  CHECK(resolve(R"({"result": "unknown"})").status == 204);
  CHECK(resolve(R"({"response": {"status": 599, "body": "b", "headers": {"a": "1"}}})").status == 204);
  REQUIRE(s.facade.resolved_with.size() == 2);
  CHECK_FALSE(s.facade.resolved_with[0]);
  const auto given = s.facade.resolved_with[1].value();
  CHECK((given.status == 599 && given.body == "b" && given.header("A") == "1"));
  for (const std::string id : {"7", "7-", "-1", "7-1x"})
    CHECK(s.run(method::post, "/actuator/calls/" + id + "/resolve", "{}").status == 404);
  CHECK(s.run(method::post, "/actuator/calls/resume?service=cup", "{}").status == 400);
}

TEST_CASE("router: a settlement names one item or all, and a write-off has a reason") {
  setup s;
  const auto settle = [&](const std::string& how, const char* body) { return s.run(method::post, "/actuator/losses/" + how, body); };
  const std::tuple<const char*, const char*, const char*> rejected[] = {
      {"write-off", R"({"all": true})", "reason"},
      {"write-off", R"({"reason": "lost"})", "id"},
      {"write-off", R"({"id": "", "reason": "lost"})", "id"},
      {"write-off", R"({"all": false, "reason": "lost"})", "all"},
      {"write-off", R"({"all": true, "id": "cup/1", "reason": "lost"})", "id"},
      {"write-off", R"({"step": "close"})", "step"},
      {"write-off?shard=0", R"({"all": true, "reason": "lost"})", "shard"},
      {"resolve", R"({"all": true})", "all"}};
  for (const auto& [how, body, field] : rejected) CHECK(json::parse(settle(how, body).body)["field"] == field);
  CHECK(settle("resolve", R"({"id": "cup/1"})").status == 404);
  CHECK(settle("write-off", R"({"all": true, "reason": "lost"})").status == 200);
}

TEST_CASE("router: the filter of a change is read strictly, so that a mistake never selects more") {
  setup s;
  for (const std::string query : {"contxt=cup", "context=", "context=mug", "error=a&error=b", "dryRun=1", "id=7,", "id=7-0", "kind=x",
                                  "aggregate=cup", "aggregate=7", "olderThanMs=1h"}) {
    const auto rejected = s.run(method::post, "/actuator/outbox/drop?" + query, "{}");
    CHECK(rejected.status == 400);
    CHECK(json::parse(rejected.body)["field"] == query.substr(0, query.find('=')));
  }
  CHECK(s.run(method::post, "/actuator/outbox/drop", R"({"dryRun":true})").status == 422);
  REQUIRE(s.facade.backlog_changes.empty());
  CHECK(s.run(method::post, "/actuator/calls/drop?id=7-1,8&aggregate=cup/3&error=a%20b&newerThanMs=5&dryRun=true", "{}").status == 200);
  const auto change = s.facade.backlog_changes.at(0);
  CHECK((change.of == backlog::calls && change.action == backlog_action::drop && change.is_dry_run));
  CHECK(change.filter == backlog_filter{.ids = {entry_id{7, 1}, entry_id{8}}, .aggregate = {{0, 3}}, .error = "a b", .newer_than_ms = 5});
}

TEST_CASE("router: operations and their token") {
  setup s;
  CHECK(json::parse(s.run(method::get, "/actuator/health").body)["status"] == "UP");
  CHECK(s.run(method::get, "/actuator/prometheus").body == "up 1\n");
  CHECK(json::parse(s.run(method::get, "/actuator/invariants").body)["status"] == "satisfied");
  CHECK(s.run(method::post, "/actuator/invariants").status == 405);
  CHECK(json::parse(s.run(method::get, "/actuator/circuitbreakers").body).contains("circuitBreakers"));
  CHECK(json::parse(s.run(method::get, "/actuator/supervisors").body).contains("children"));
  for (const std::string list : {"contexts", "deadletters"}) CHECK(s.run(method::get, "/actuator/" + list).body == "[]");
  CHECK(s.run(method::get, "/actuator/contexts/cup").status == 404);
  CHECK(s.run(method::post, "/actuator/contexts/cup/pause").status == 404);
  for (const std::string path : {"/actuator/locks", "/actuator/outbox"}) {
    CHECK(json::parse(s.run(method::get, path).body)["more"] == 0);
    CHECK(json::parse(s.run(method::get, path + "?context=cup").body)["more"] == 1);
    CHECK(s.run(method::get, path + "?context=nope").status == 400);
    CHECK(s.run(method::post, path).status == 405);
  }
  CHECK(s.run(method::get, "/actuator/history").status == 404);  // this fixture has no time series
  CHECK(s.run(method::get, "/actuator/history?last=x").status == 400);
  CHECK(s.run(method::get, "/actuator/history?node=").status == 400);
  CHECK(s.run(method::post, "/actuator/settings").status == 405);
  CHECK(s.run(method::post, "/actuator/contexts/cup/stop").status == 200);
  CHECK(s.run(method::post, "/actuator/contexts/nope/stop").status == 404);
  CHECK(s.run(method::get, "/actuator/contexts/cup/stop").status == 405);
  CHECK(s.run(method::post, "/actuator/backup", R"({"directory":"/tmp/x"})").status == 422);  // its data are in memory
  CHECK(s.run(method::post, "/actuator/backup", R"({"directory":"s3://bucket/x"})").status == 422);
  CHECK(s.run(method::post, "/actuator/backup", R"({})").status == 422);
  s.get().is_draining = true;
  CHECK(s.run(method::get, "/actuator/health/readiness").status == 503);
  CHECK(s.run(method::get, "/actuator/health/liveness").status == 200);

  setup guarded;
  guarded.settings.management_token = "secret";
  auto r = guarded.make(method::get, "/actuator/contexts");
  CHECK(guarded.run(r).status == 401);
  r.authorization = "Bearer secreT";
  CHECK(guarded.run(r).status == 401);
  r.authorization = "bearer secret";
  CHECK(guarded.run(r).status == 200);
  guarded.get().auth.management.set_token("another");
  CHECK(guarded.run(r).status == 401);
  r.authorization = "Bearer another";
  CHECK(guarded.run(r).status == 200);
  CHECK(guarded.run(method::get, "/actuator/health").status == 200);
}

TEST_CASE("router: the zombie drill exists only with fault injection, and needs the management token") {
  setup guarded;
  guarded.settings.faults_enabled = true;
  guarded.settings.management_token = "secret";
  CHECK(guarded.run(method::get, "/makeZombie").status == 401);
  CHECK(guarded.run(method::get, "/isHealthy").status == 200);
  setup s;
  s.settings.faults_enabled = true;
  CHECK(s.run(method::get, "/makeZombie").status == 403);  // a web page could have caused it
  CHECK(s.run(method::get, "/isHealthy").status == 200);
  s.get().auth.management.set_token("secret");
  auto with_token = s.make(method::get, "/makeZombie");
  with_token.authorization = "Bearer secret";
  CHECK(s.run(with_token).status == 200);
  CHECK(s.run(method::get, "/isHealthy").status == 500);
  CHECK(s.run(method::get, "/actuator/health/liveness").status == 503);
  CHECK(s.run(with_token).status == 200);
  CHECK(s.facade.injected.size() == 1);  // one is enough
  s.get().auth.management.set_token("");
  CHECK(s.run(method::remove, "/actuator/faults/1").status == 204);
  CHECK(s.run(method::get, "/isHealthy").status == 200);
}

TEST_CASE("router: of what manages, the method is checked before the media type") {
  setup s;
  s.settings.faults_enabled = true;
  s.settings.management_token = "secret";
  const auto status = [&](method verb, const std::string& path, const std::string& content_type) {
    auto r = s.make(verb, path, "{}");
    r.authorization = "Bearer secret";
    r.content_type = content_type;
    return s.run(r).status;
  };
  const std::vector<std::string> wrong_types{"", "text/plain", "application/x-www-form-urlencoded"};
  for (const auto& type : wrong_types) {
    for (const std::string path :
         {"/actuator/contexts/cup/stop", "/actuator/contexts/cup/start", "/actuator/deadletters/replay", "/actuator/backup"}) {
      CAPTURE(path, type);
      for (const auto verb : {method::get, method::put, method::patch, method::remove, method::other})
        CHECK(status(verb, path, type) == 405);
      CHECK(status(method::post, path, type) == 415);
    }
    // These paths accept no POST, regardless of the media type.
    for (const std::string path : {"/actuator/contexts", "/actuator/deadletters", "/actuator/faults/1"}) {
      CAPTURE(path, type);
      for (const auto verb : {method::post, method::put}) CHECK(status(verb, path, type) == 405);
    }
    CAPTURE(type);
    CHECK(status(method::put, "/actuator/faults", type) == 405);
    CHECK(status(method::post, "/actuator/faults", type) == 415);
  }
}

TEST_CASE("router: faults are listed, added and removed where they are enabled, and with the token only") {
  setup off;
  const auto hint = off.run(method::get, "/actuator/faults");
  CHECK(hint.status == 404);
  CHECK(hint.body.find("faults.enabled") != std::string::npos);

  setup s;
  s.settings.faults_enabled = true;
  s.settings.management_token = "secret";
  const auto call = [&](method verb, const std::string& path, const std::string& body = {}) {
    auto r = s.make(verb, path);
    r.authorization = "Bearer secret";
    r.body = body;
    r.content_type = "application/json";
    return s.run(r);
  };
  CHECK(s.run(method::get, "/actuator/faults").status == 401);
  CHECK(s.run(method::post, "/actuator/faults").status == 401);
  const auto added = call(method::post, "/actuator/faults", R"({"target":"cup","kind":"slow","delayMaxMs":5})");
  CHECK(added.status == 201);
  CHECK(added.headers.find("/actuator/faults/1\r\n") != std::string::npos);
  CHECK(json::parse(added.body)["id"] == 1);
  CHECK(json::parse(call(method::get, "/actuator/faults").body).size() == 1);
  CHECK(json::parse(call(method::get, "/actuator/faults/1").body)["target"] == "cup");
  CHECK(call(method::get, "/actuator/faults/2").status == 404);
  CHECK(call(method::remove, "/actuator/faults/x").status == 404);
  const auto rejected = call(method::post, "/actuator/faults", R"({"target":"cup"})");
  CHECK(rejected.status == 422);
  CHECK(json::parse(rejected.body)["field"] == "kind");
  CHECK(call(method::post, "/actuator/faults", "[]").status == 400);
  CHECK(call(method::put, "/actuator/faults").status == 405);
  CHECK(call(method::remove, "/actuator/faults/1").status == 204);
  CHECK(call(method::remove, "/actuator/faults/1").status == 404);
  (void)call(method::post, "/actuator/faults", R"({"target":"cup","kind":"hang"})");
  CHECK(json::parse(call(method::remove, "/actuator/faults").body)["removed"] == 1);
  CHECK(call(method::get, "/actuator/faults").body == "[]");
}

TEST_CASE("router: where an event stream begins and what it filters") {
  setup s;
  for (int i = 0; i < 10; ++i) s.facade.put("010", 1);
  auto r = s.make(method::get, "/events?from=5&type=CupPlaced&context=cup&id=1");
  auto plan = std::get<stream_plan>(route(s.get(), r).what);
  CHECK(plan.query.from == 5);
  CHECK(plan.query.id == 1);
  CHECK_FALSE(plan.sse);
  CHECK_FALSE(plan.follow);
  r.accept = "text/event-stream";
  r.last_event_id = "7";
  plan = std::get<stream_plan>(route(s.get(), r).what);
  CHECK(plan.sse);
  CHECK(plan.follow);
  CHECK(plan.query.from == 8);
  for (const auto* bad : {"from=x", "follow=1", "type=Nope", "context=nope", "id=0"})
    CHECK(s.run(method::get, std::string("/events?") + bad).status == 400);
  CHECK(s.run(method::get, "/cups/99/events").status == 404);
  const auto history = s.make(method::get, "/cups/1/events");
  CHECK(std::get<stream_plan>(route(s.get(), history).what).query.id == 1);
}

TEST_CASE("router: a place of another timeline, or ahead of this one's end, is lost, and said to be") {
  setup s;
  s.facade.put("010", 1);  // the timeline 00000000000feed1 has one event
  const auto routed = [&](const std::string& from, const std::string& last_event_id, const char* accept) {
    auto r = s.make(method::get, "/events" + (from.empty() ? "" : "?from=" + from));
    r.last_event_id = last_event_id;
    r.accept = accept;
    return route(s.get(), r);
  };
  for (const std::string place : {"0", "1", "2", "00000000000feed1-1", "00000000000feed1-2"}) {
    CAPTURE(place);
    const auto plan = std::get<stream_plan>(routed(place, "", "application/x-ndjson").what);
    CHECK(plan.query.from == static_cast<std::uint64_t>(place.back() - '0'));
  }
  CHECK(std::get<stream_plan>(routed("", "00000000000feed1-1", "text/event-stream").what).query.from == 2);
  CHECK(std::get<stream_plan>(routed("", "00000000000feed1-1", "text/event-stream").what).lost.empty());
  for (const auto& [from, last_event_id] : std::vector<std::pair<std::string, std::string>>{
           {"3", ""}, {"00000000000feed1-3", ""}, {"00000000000feed2-1", ""}, {"1", "2"}, {"1", "00000000000feed2-1"}}) {
    CAPTURE(from, last_event_id);
    const auto rejected = std::get<response>(routed(from, last_event_id, "application/x-ndjson").what);
    CHECK(rejected.status == 410);
    CHECK(json::parse(rejected.body)["type"] == "/problems/position-lost");
    CHECK_FALSE(std::get<stream_plan>(routed(from, last_event_id, "text/event-stream").what).lost.empty());
    auto history = s.make(method::get, "/cups/1/events?from=" + from);
    history.last_event_id = last_event_id;
    CHECK(std::get<response>(route(s.get(), history).what).status == 410);
  }
  for (const auto* bad : {"-1", "feed1-1", "00000000000FEED1-1", "00000000000feed1-", "00000000000feed1-x"})
    CHECK(std::get<response>(routed(bad, "", "application/x-ndjson").what).status == 400);
  CHECK(std::get<response>(routed("", "18446744073709551615", "application/x-ndjson").what).status == 400);
  CHECK(std::get<response>(routed("3&id=", "", "application/x-ndjson").what).status == 400);  // a parse error takes precedence
}

TEST_CASE("router: a place beyond the end is lost, unless this node may only be behind") {
  setup s;
  for (int i = 0; i < 7; ++i) s.facade.put("010", 1);
  s.facade.lags = true;
  const auto status_after = [&](const char* target, const char* last_event_id, const char* read = "") {
    auto r = s.make(method::get, target);
    r.last_event_id = last_event_id;
    r.crema_read = read;
    const auto routed = route(s.get(), r);
    return std::holds_alternative<stream_plan>(routed.what) ? 200U : std::get<response>(routed.what).status;
  };
  for (const auto* target : {"/cups/1/events", "/events"}) {
    CHECK(status_after(target, "7") == 200);
    CHECK(status_after(target, "9") == 410);
    CHECK(status_after(target, "9", "local") == 503);  // this node may only be behind
    CHECK(status_after(target, "00000000000feed2-1", "local") == 410);
  }
}

TEST_CASE("router: a position with lagging shards needs a partial stream, and a missing shard may have its end") {
  fake::facade shard;
  setup s;
  for (int i = 0; i < 7; ++i) s.facade.put("010", 1);
  s.facade.parts = {&shard, &shard, &shard};
  const auto routed = [&](const std::string& from, const char* prefer = "partial", shard_mask missing = {}) {
    auto r = s.make(method::get, "/events?from=" + from);
    r.prefer = prefer;
    r.missing_shards = missing;
    return route(s.get(), r).what;
  };
  const event_position position{7, {{0, 3}, {2, 5}}};
  CHECK(position_text(s.facade, position) == "00000000000feed1-7,0:3,2:5");
  CHECK(std::get<stream_plan>(routed(position_text(s.facade, position))).query.position() == position);
  auto resumed = s.make(method::get, "/events?from=end");
  resumed.prefer = "partial";
  resumed.last_event_id = event_id_before(s.facade, position);
  CHECK(std::get<stream_plan>(route(s.get(), resumed).what).query.position() == position);
  CHECK(std::get<response>(routed("7,0:3", "")).status == 400);
  for (const auto* bad : {"7,", "7,1", "7,1:", "7,:1", "7,3:1", "7,1:8", "7,1:2,1:3", ",1:2"})
    CHECK(std::get<response>(routed(bad)).status == 400);

  CHECK(std::get<response>(routed("00000000000feed1-20")).status == 410);
  CHECK(std::get<stream_plan>(routed("00000000000feed1-20", "partial", 0b010)).query.from == 20);
  CHECK(std::get<response>(routed("00000000000feed2-20", "partial", 0b010)).status == 410);
  CHECK(std::get<response>(routed("20", "partial", 0b010)).status == 503);
}

TEST_CASE("feed: an event as a console consumer showed it") {
  fake::facade facade;
  facade.declared.is_spring_compatible = true;
  facade.put("010", 1);
  std::string out;
  append_event(out, facade.system(), facade.log[0]);
  CHECK(out == R"({"eventType":"CupPlaced","timestamp":"20210119030159","phoneNumber":"010","id":1,"offset":1,)"
               R"("traceId":"00000000000000000000000000000000","context":"cup"})");
  out.clear();
  facade.declared.is_spring_compatible = false;
  append_event(out, facade.system(), facade.log[0]);
  CHECK(json::parse(out)["timestamp"] == "2021-01-19T03:01:59.000Z");
}

TEST_CASE("problems: no byte of the target can break the answer", "[problem]") {
  request r;
  r.target = "/\xff\"\\x?secret=1";
  const auto body = json::parse(render(problem{problem_code::not_found, "x"}, r).body);
  CHECK(body["path"] == "/%FF\"\\x");
}

TEST_CASE("problems: request text that a response echoes cannot control a terminal", "[problem]") {
  const auto body = json::parse(render(problem{problem_code::not_found, "There is no '\u202eetc\u009b'."}, request{}).body);
  CHECK(body["detail"] == "There is no '\\u202eetc\\u009b'.");
  CHECK(body["message"] == body["detail"]);
}

TEST_CASE("problems: docs/reference/errors.md matches the table", "[handbook]") {
  const auto path = source_directory() / "docs/reference/errors.md";
  if (std::getenv("CREMA_WRITE_DOCS") != nullptr) std::ofstream(path) << problem_reference();
  std::ostringstream written;
  written << std::ifstream(path).rdbuf();
  CHECK(written.str() == problem_reference());
}

}  // namespace crema::http::router_test
