// Builds the requests to NHN Cloud's AlimTalk API, and interprets its responses. The service returns HTTP 200 even for an error; the result
// is in header.resultCode.
#include <crema/kakaotalk.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace crema::kakaotalk {

namespace {

using nlohmann::json;
using namespace std::chrono_literals;

constexpr std::size_t template_code_max = 20;
constexpr std::size_t text_length_max = 700;  // a message has at most 1,000 characters, including its template

enum result_code : int {
  success = 0,
  invalid_app_key = -1000,
  invalid_secret_key = -1001,
  key_was_used = -1005,
  no_such_app_key = -4004,
  app_key_disabled = -4005,
  vendor_failed = -7000,
  system_failed = -9999,
};

const std::string& setting_text(const system_settings& settings, const std::string& name) {
  return std::get<std::string>(settings.at("kakaotalk." + name));
}

// Parses the setting kakaotalk.templates, such as "Made.ko=READY_KO, Made=READY". Returns nullopt for any other format.
std::optional<std::map<std::string, std::string>> parse_templates(std::string text) {
  std::map<std::string, std::string> codes;
  std::erase(text, ' ');
  for (std::string_view rest = text; !rest.empty();) {
    const auto entry = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(entry.size() + 1, rest.size()));
    const auto equals = entry.find('=');
    if (equals == 0 || equals == std::string_view::npos) return std::nullopt;
    const auto code = entry.substr(equals + 1);
    if (code.empty() || code.size() > template_code_max || !codes.emplace(entry.substr(0, equals), code).second) return std::nullopt;
  }
  return codes;
}

std::string check_settings(const system_settings& settings) {
  for (const std::string name : {"appKey", "senderKey"})
    if (setting_text(settings, name).empty())
      return "kakaotalk." + name + " is not set, but notify.adapter is kakaotalk; copy it from NHN Cloud's console";
  if (parse_templates(setting_text(settings, "templates"))) return {};
  return "kakaotalk.templates must be like Made=READY,Made.ko=READY_KO: each status once, and each code of 1 to 20 characters";
}

std::string template_code(const notification& n, const system_settings& settings) {
  const auto codes = parse_templates(setting_text(settings, "templates")).value();
  for (const auto& name : {n.status + "." + n.language, n.status, "*." + n.language, std::string("*")})
    if (const auto found = codes.find(name); found != codes.end()) return found->second;
  return n.status;
}

std::string messages_path(const call_context& x) {
  return "/alimtalk/v2.3/appkeys/" + percent_encoded(setting_text(*x.settings, "appKey")) + "/messages";
}

std::string shortened(const std::string& text) {
  std::size_t length = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool begins_character = (static_cast<unsigned char>(text[at]) & 0xC0U) != 0x80U;
    if (begins_character && ++length > text_length_max) return text.substr(0, at) + "…";
  }
  return text;
}

http_request make_message(const notification& n, const call_context& x) {
  auto recipient = n.to;
  std::erase_if(recipient, [](char c) { return c < '0' || c > '9'; });
  const json parameters{{"aboutId", std::to_string(n.about_id)}, {"status", n.status}, {"text", shortened(n.text)}};
  const json body{{"senderKey", setting_text(*x.settings, "senderKey")},
                  {"templateCode", template_code(n, *x.settings)},
                  {"senderGroupingKey", x.key},
                  {"recipientList", json::array({{{"recipientNo", recipient}, {"templateParameter", parameters}}})}};
  return {"POST",
          messages_path(x),
          {{"Content-Type", "application/json;charset=UTF-8"}, {"X-NC-API-IDEMPOTENCY-KEY", std::string(x.key)}},
          body.dump(-1, ' ', false, json::error_handler_t::replace)};
}

// The reason omits the service's resultMessage, because that text may quote the phone number, and reasons are logged.
std::string reason_of(int code) { return "KakaoTalk answered with the result code " + std::to_string(code); }

// Handles the errors that any request can get: rejected credentials, and temporary failures of the service. Returns nullopt for any other
// response, which the caller must then interpret.
std::optional<call_result> general_result(const http_response& r, const json& body) {
  const auto answered = "KakaoTalk answered with HTTP status " + std::to_string(r.status);
  if (r.status == 401 || r.status == 403) return call_result::unauthorized(answered + "; check kakaotalk.secretKeyFile");
  if (r.status >= 500 || r.status == 429 || !body.contains("header")) return call_result::retry(answered + " without a result");
  switch (const auto code = body.at("header").at("resultCode").get<int>()) {
    case invalid_secret_key: return call_result::unauthorized(reason_of(code) + "; check kakaotalk.secretKeyFile");
    case invalid_app_key:
    case no_such_app_key:
    case app_key_disabled: return call_result::unauthorized(reason_of(code) + "; check kakaotalk.appKey");
    case vendor_failed:
    case system_failed: return call_result::retry(reason_of(code));
    default: return std::nullopt;
  }
}

call_result read_message_response(const notification&, const http_response& r, const call_context&) {
  const auto body = json::parse(r.body, nullptr, false);
  if (auto result = general_result(r, body)) return std::move(*result);
  auto code = body.at("header").at("resultCode").get<int>();
  // The service rejects a repeated idempotency key whether or not the first request succeeded, so the message must be looked up.
  if (code == key_was_used) return call_result::look_up("an earlier attempt has reached the service, so the message is looked up");
  const json::json_pointer of_recipient("/message/sendResults/0/resultCode");
  if (code == success || (body.contains(of_recipient) && body.at(of_recipient) != success)) code = body.at(of_recipient).get<int>();
  return code == success ? call_result::succeeded() : call_result::failed(reason_of(code));
}

// Formats `at` plus `shift` in Korean time, such as "2026-12-21 20:00".
std::string korean_time(timestamp at, std::chrono::hours shift) {
  const auto seconds = static_cast<std::time_t>(at.ms / 1000 + std::chrono::seconds(9h + shift).count());
  std::tm parts{};
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M", gmtime_r(&seconds, &parts))};
}

// The service requires a date range for a search. The range is wide enough to allow for a wrong clock, and for a first attempt that was
// delayed.
http_request make_lookup(const notification&, const call_context& x) {
  return {"GET", messages_path(x) + "?" +
                     form_encoded({{"senderGroupingKey", std::string(x.key)},
                                   {"startRequestDate", korean_time(x.recorded_at, -24h)},
                                   {"endRequestDate", korean_time(x.recorded_at, 28 * 24h)}})};
}

call_result read_lookup(const notification&, const http_response& r, const call_context& x) {
  const auto body = json::parse(r.body, nullptr, false);
  if (auto result = general_result(r, body)) return std::move(*result);
  if (const auto code = body.at("header").at("resultCode").get<int>(); code != success) return call_result::retry(reason_of(code));
  for (const auto& message : body.at("messageSearchResultResponse").at("messages")) {
    if (message.at("senderGroupingKey") != x.key) continue;
    const auto status = message.at("messageStatus").get<std::string>();
    return status == "FAILED" || status == "CANCEL" ? call_result::failed("KakaoTalk lists the message with the status " + status)
                                                    : call_result::succeeded();
  }
  return x.is_repeatable ? call_result::retry("KakaoTalk does not list the message yet")
                         : call_result::failed("KakaoTalk did not accept the message before its idempotency key expired");
}

}  // namespace

void declare(system_builder& system) {
  system.needs_module("kakaotalk");
  system.setting({"kakaotalk.appKey", std::string(), "The Appkey of the KakaoTalk Bizmessage service at NHN Cloud.", 0, 100});
  system.setting({"kakaotalk.senderKey", std::string(), "The sender key of the KakaoTalk channel that messages come from.", 0, 100});
  system.setting({"kakaotalk.templates", std::string(),
                  "Codes of approved templates, by status and language: Made=READY,Made.ko=READY_KO,*=NEWS. Without an entry, the status "
                  "is the code. A template may use #{aboutId}, #{status} and #{text}."});
  system.external("kakaotalk", "https://kakaotalk-bizmessage.api.nhncloudservice.com")
      .used_when([](const system_settings& settings) {
        const auto adapter = settings.find("notify.adapter");
        return adapter != settings.end() && std::get<std::string>(adapter->second) == "kakaotalk";
      })
      .checks_settings(check_settings)
      .secret("secretKey", "The secret key of the service at NHN Cloud.")
      .authorized_by([](const service_secrets& secrets) {
        return std::vector<http_header>{{"X-Secret-Key", secrets.at("secretKey")}};
      })
      .call<notification>(make_message, read_message_response)
      .repeatable_for(9min)  // the service keeps a key for 10 minutes
      .looked_up_by(make_lookup, read_lookup);
}

}  // namespace crema::kakaotalk
