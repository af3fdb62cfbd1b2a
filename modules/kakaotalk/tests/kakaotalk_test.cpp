// Requests to NHN Cloud's AlimTalk API, and the meaning of its responses.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include <crema/kakaotalk.hpp>

namespace crema::kakaotalk_test {

namespace {

using kind = call_result::kind;

struct setup {
  setup() {
    system_builder s("cafe");
    kakaotalk::declare(s);
    service = *std::move(s).build().contexts.at(0).service;
  }

  call_context context(bool is_repeatable = true) const { return {"k1", {1798761540000}, {}, &settings, is_repeatable}; }
  http_request request() const { return service.calls.at(0).make_request(&told, context()); }
  kind result_of(std::string body, unsigned status = 200) const {
    return service.calls.at(0).read_response(&told, {status, {}, std::move(body)}, context()).is;
  }
  kind lookup(const std::string& messages, bool is_repeatable) const {
    const auto body = R"({"header":{"resultCode":0},"messageSearchResultResponse":{"messages":[)" + messages + "]}}";
    return service.calls.at(0).read_lookup(&told, {200, {}, body}, context(is_repeatable)).is;
  }

  service_declaration service;
  system_settings settings{{"kakaotalk.appKey", "a/p"}, {"kakaotalk.senderKey", "s"}, {"kakaotalk.templates", ""}};
  notification told{"+4915123456789", "준비", "order", 7, "Made", "ko"};
};

std::string with_code(int code, const std::string& more = {}) {
  return R"({"header":{"resultCode":)" + std::to_string(code) + "}" + more + "}";
}
std::string of_recipient(int code) { return R"(,"message":{"sendResults":[{"resultCode":)" + std::to_string(code) + "}]}"; }

}  // namespace

TEST_CASE("kakaotalk: a message carries its key, and the notification as the template's parameters") {
  const auto r = setup().request();
  CHECK(r.target == "/alimtalk/v2.3/appkeys/a%2Fp/messages");
  CHECK(r.header("X-NC-API-IDEMPOTENCY-KEY") == "k1");
  CHECK(nlohmann::json::parse(r.body) == nlohmann::json::parse(R"({"senderKey":"s","templateCode":"Made","senderGroupingKey":"k1",
    "recipientList":[{"recipientNo":"4915123456789","templateParameter":{"aboutId":"7","status":"Made","text":"준비"}}]})"));
}

TEST_CASE("kakaotalk: a long text is cut between two characters") {
  setup s;
  std::string longest;
  for (int i = 0; i < 700; ++i) longest += "차";
  s.told.text = longest;
  CHECK_THAT(s.request().body, Catch::Contains('"' + longest + '"'));
  s.told.text += "차";
  CHECK_THAT(s.request().body, Catch::Contains('"' + longest + "…\""));
}

TEST_CASE("kakaotalk: the most specific template is used") {
  const auto [templates, code] = GENERATE(std::pair("*=A, *.ko=B, Made=C, Made.ko=D", "D"), std::pair("*.ko=B,Made=C,Made.en=D", "C"),
                                          std::pair("*=A,*.ko=B", "B"), std::pair("*=A,Ordered=C", "A"));
  setup s;
  s.settings["kakaotalk.templates"] = templates;
  CHECK(nlohmann::json::parse(s.request().body)["templateCode"] == code);
}

TEST_CASE("kakaotalk: settings that would invalidate stored requests are reported") {
  setup s;
  s.settings["kakaotalk.templates"] = "Made=" + std::string(20, 'A');
  CHECK(s.service.check_settings(s.settings).empty());
  for (const auto& wrong : std::vector<std::string>{"Made", "=A", "Made=", "Made=A,Made=B", "Made=" + std::string(21, 'A')}) {
    s.settings["kakaotalk.templates"] = wrong;
    CHECK(s.service.check_settings(s.settings).starts_with("kakaotalk.templates "));
  }
  s.settings["kakaotalk.senderKey"] = "";
  CHECK(s.service.check_settings(s.settings).starts_with("kakaotalk.senderKey "));
}

TEST_CASE("kakaotalk: the code in the body determines the result, not the status") {
  const setup s;
  CHECK(s.result_of(with_code(0, of_recipient(0))) == kind::succeeded);
  CHECK(s.result_of(with_code(0, of_recipient(-5000))) == kind::failed);
  CHECK(s.result_of(with_code(-3003)) == kind::failed);
  CHECK(s.result_of(with_code(-1001)) == kind::unauthorized);
  CHECK(s.result_of(with_code(-1005)) == kind::look_up);
  CHECK(s.result_of(with_code(-9999)) == kind::retry);
  CHECK(s.result_of("<html>", 404) == kind::retry);
  CHECK(s.result_of(with_code(-3003), 502) == kind::retry);
  CHECK_THROWS(s.result_of(with_code(0)));  // causes a retry
}

TEST_CASE("kakaotalk: a lookup uses the key and Korean time, and an empty result counts only at the end") {
  const setup s;
  const auto r = s.service.calls.at(0).make_lookup(&s.told, s.context());  // 2026-12-31 23:59 UTC
  CHECK(r.query("startRequestDate") == "2026-12-31 08:59");
  CHECK(r.query("senderGroupingKey") == "k1");
  CHECK(s.lookup(R"({"senderGroupingKey":"k1","messageStatus":"COMPLETED"})", true) == kind::succeeded);
  CHECK(s.lookup(R"({"senderGroupingKey":"k1","messageStatus":"FAILED"})", true) == kind::failed);
  CHECK(s.lookup(R"({"senderGroupingKey":"k2","messageStatus":"COMPLETED"})", true) == kind::retry);
  CHECK(s.lookup("", false) == kind::failed);
}

}  // namespace crema::kakaotalk_test
