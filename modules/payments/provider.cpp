#include "modules/payments/provider.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <sstream>
#include <stdexcept>

#include <crema/external/url.hpp>
#include "modules/payments/checkout.hpp"
#include "modules/payments/settings.hpp"

namespace crema::payments {

namespace {

[[noreturn]] void unreadable(std::string_view name, std::string_view expected) {
  throw std::runtime_error("the provider's field '" + std::string(name) + "' is not " + std::string(expected));
}

bool is_digit(char c) { return c >= '0' && c <= '9'; }

std::string public_url(const system_settings& settings) {
  auto url = std::get<std::string>(settings.at(public_url_setting));
  while (url.ends_with('/')) url.pop_back();
  return url;
}

bool is_on_this_machine(const std::string& url) {
  auto parts = parse_url(url).value_or(url_parts{});
  if (parts.host.ends_with('.')) parts.host.pop_back();
  return parts.is_loopback() || parts.host.ends_with(".localhost") || parts.host == "0.0.0.0" || parts.host == "::";
}

std::string first_characters(const std::string& text, std::size_t count) {
  return {text.begin(), std::ranges::find_if(text, [&](unsigned char byte) { return (byte & 0xC0U) != 0x80U && count-- == 0; })};
}

}  // namespace

json parse_json(std::string_view body) {
  auto parsed = json::parse(body, nullptr, false);
  if (!parsed.is_structured()) throw std::runtime_error("the body is not JSON");
  return parsed;
}

const json& member(const json& object, std::string_view name) {
  static const json none;
  const auto found = object.find(name);
  return found == object.end() ? none : *found;
}

std::string text_or_empty(const json& object, std::string_view name) {
  const auto& found = member(object, name);
  return found.is_string() ? found.get<std::string>() : std::string();
}

std::string required_text(const json& object, std::string_view name) {
  auto text = text_or_empty(object, name);
  if (text.empty() || text.size() > 255) unreadable(name, "a text of 1 to 255 characters");
  return text;
}

std::int64_t signed_amount(const json& object, std::string_view name) {
  const auto& found = member(object, name);
  if (!found.is_number()) unreadable(name, "an amount");
  const auto number = found.get<double>();  // exact up to the limit; Toss may write 1000.0
  if (number < -1e15 || number > 1e15 || number != static_cast<double>(static_cast<std::int64_t>(number))) unreadable(name, "an amount");
  return static_cast<std::int64_t>(number);
}

std::int64_t required_amount(const json& object, std::string_view name) {
  const auto amount = signed_amount(object, name);
  if (amount < 0) unreadable(name, "an amount");
  return amount;
}

const json& required_list(const json& list) {
  if (!list.is_array() || list.size() > page_size)
    throw std::runtime_error("a list in the provider's response is missing, or has more entries than were requested");
  return list;
}

std::string required_url(const json& object, std::string_view name) {
  auto url = text_or_empty(object, name);
  if ((!url.starts_with("https://") && !url.starts_with("http://")) || url.size() > 4096) unreadable(name, "a URL");
  return url;
}

std::string code_or_empty(std::string_view code) {
  const auto is_plain = [](char c) { return is_digit(c) || c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  return code.size() <= 64 && std::ranges::all_of(code, is_plain) ? std::string(code) : std::string();
}

std::string provider_message(std::string_view code, std::string_view message) {
  auto summary = code_or_empty(code);
  if (!summary.empty() && !message.empty()) summary += ':';
  std::string line(message);
  std::ranges::replace_if(
      line, [](unsigned char c) { return c < ' ' || c == 0x7F; }, ' ');
  std::istringstream words(line);
  for (std::string word; words >> word;) {
    const auto has = [&](const char* part) { return word.find(part) != std::string::npos; };
    summary.append(summary.empty() ? "" : " ")
        .append(has("k_test_") || has("k_live_") || has("_sk_") || has("_gsk_") || has("***") ? "[key]" : word);
  }
  return first_characters(summary, reason_length_max - 100);  // leaves room for the status and the request id
}

std::string describe_error(const http_response& r, std::string_view code, std::string_view message, std::string_view request_id_header) {
  const auto summary = provider_message(code, message), id = code_or_empty(r.header(request_id_header).value_or(""));
  return "HTTP " + std::to_string(r.status) + (summary.empty() ? "" : " " + summary) + (id.empty() ? "" : " (request " + id + ")");
}

movement unreadable_movement(std::string provider_id, std::string_view type, timestamp at, const std::exception& why) {
  return {.kind = movement_kind::unreadable,
          .provider_id = std::move(provider_id),
          .description = code_or_empty(type),
          .created_at = at,
          .explanation = provider_message(type, why.what())};
}

std::optional<std::uint64_t> checkout_id_in(std::string_view reference_text) {
  std::int64_t checkout_id = 0;
  const auto [end, error] = std::from_chars(reference_text.data(), reference_text.data() + reference_text.size(), checkout_id);
  const auto token = reference_text.substr(static_cast<std::size_t>(end - reference_text.data()));
  if (error != std::errc() || checkout_id < 1 || reference_text.front() == '0' || token.size() != 33 || token.front() != '-')
    return std::nullopt;
  if (!std::ranges::all_of(token.substr(1), [](char c) { return is_digit(c) || (c >= 'a' && c <= 'f'); })) return std::nullopt;
  return static_cast<std::uint64_t>(checkout_id);
}

std::string title_of(const session_request& c) {
  return c.description.empty() ? "#" + c.reference.substr(0, c.reference.find('-')) : first_characters(c.description, 100);
}

std::string return_url_of(const subject& c, const system_settings& settings) {
  return public_url(settings) + "/webhooks/" + c.provider + "/return?reference=" + c.reference;
}

webhook_result read_return(const webhook_context& x) {
  const auto named = x.request.query("reference").value_or("");
  if (named.starts_with(check_prefix))
    return webhook_result::hint(0, compose<note_check_visit>(reference{named})).redirecting_to(public_url(x.settings) + "/");
  const auto checkout_id = checkout_id_in(named);
  if (!checkout_id) return webhook_result::rejected("Parameter 'reference' is not the reference of a checkout.");
  auto path = std::get<std::string>(x.settings.at(return_path_setting));
  constexpr std::string_view placeholder = "{id}";
  if (const auto at = path.find(placeholder); at != std::string::npos) path.replace(at, placeholder.size(), std::to_string(*checkout_id));
  return webhook_result::hint(*checkout_id, compose<follow_hint>(reference{named}, is_about_refund{false}))
      .redirecting_to(public_url(x.settings) + path);
}

std::string key_configuration_error(payment_mode of_key, const std::string& key_setting, const secrets_context& x) {
  const bool is_of_mode = of_key == mode_in(x.settings);
  if (of_key == payment_mode::test)
    return is_of_mode ? "" : key_setting + " holds no live key, but payment.mode is live; change one of them";
  std::string needs;
  if (!x.requires_sign_in) needs += "; configure sign-in (docs/how-to/sign-in.md), or anybody can refund payments";
  if (is_on_this_machine(public_url(x.settings)))
    needs += "; set payment.publicUrl to an address that customers can reach, not to localhost";
  if (!is_of_mode) needs += "; set payment.mode=live to take real money";
  return needs.empty() ? "" : key_setting + " holds a live key" + needs;
}

call_result not_payable(const subject& c, payment_failure cause, const std::string& why) {
  auto reported = blank_statement(c);
  reported.state = session_state::declined;
  reported.failure = cause;
  reported.reason = why;
  const auto noted = compose<note_statement>(statement{std::move(reported)});
  return cause == payment_failure::unavailable ? call_result::rejected(noted, why) : call_result::failed(noted, why);
}

call_result unsettled_creation(const create_session& c, call_result result, bool is_stored_error, const call_context& x) {
  if (result.is != call_result::kind::look_up) return result;
  if (!is_stored_error && x.now < c.expires_at) return call_result::retry(result.reason);
  auto reported = blank_statement(c);
  reported.is_unknown = true;
  reported.reason = result.reason;
  return call_result::unknown(compose<note_statement>(statement{std::move(reported)}), result.reason);
}

provider_statement blank_statement(const subject& c) {
  return {c.source, c.provider, c.reference, c.source == statement_source::create ? "" : c.session_id, c.payment_id};
}

provider_statement answer_to(const subject& c, provider_statement reported) {
  if (reported.reference != c.reference)
    throw std::runtime_error("the provider's response is about another reference than that of the requested checkout");
  reported.source = c.source;
  return reported;
}

call_result with_response_time(call_result result, timestamp now) {
  const auto* const command = result.result ? result.result.as<note_statement>() : nullptr;
  if (command == nullptr) return result;
  auto timed = *command;
  timed.statement.responded_at = now;
  result.result = value::of(std::move(timed));
  return result;
}

}  // namespace crema::payments
