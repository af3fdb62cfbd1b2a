#include "modules/payments/provider.hpp"

#include <algorithm>
#include <charconv>
#include <stdexcept>

#include "modules/payments/checkout.hpp"
#include "modules/payments/settings.hpp"

namespace crema::payments {

namespace {

[[noreturn]] void unreadable(std::string_view name, std::string_view expected) {
  throw std::runtime_error("'" + std::string(name) + "' is not " + std::string(expected));
}

bool is_digit(char c) { return c >= '0' && c <= '9'; }

std::string public_url(const system_settings& settings) {
  auto url = std::get<std::string>(settings.at(public_url_setting));
  while (url.ends_with('/')) url.pop_back();
  return url;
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

std::int64_t required_amount(const json& object, std::string_view name) {
  const auto& found = member(object, name);
  const auto number = found.is_number() ? found.get<double>() : -1;  // exact up to the limit; Toss may write 1000.0
  if (number < 0 || number > 1e15 || number != static_cast<double>(static_cast<std::int64_t>(number))) unreadable(name, "an amount");
  return static_cast<std::int64_t>(number);
}

const json& required_list(const json& list) {
  if (!list.is_array() || list.size() > page_size) throw std::runtime_error("a list is missing, or longer than was asked for");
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

std::string describe_error(const http_response& r, std::string_view code) {
  const auto shown = code_or_empty(code);
  return "HTTP " + std::to_string(r.status) + (shown.empty() ? "" : " ") + shown;
}

std::optional<std::uint64_t> number_in(std::string_view reference_text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(reference_text.data(), reference_text.data() + reference_text.size(), number);
  const auto token = reference_text.substr(static_cast<std::size_t>(end - reference_text.data()));
  if (error != std::errc() || number < 1 || reference_text.front() == '0' || token.size() != 33 || token.front() != '-')
    return std::nullopt;
  if (!std::ranges::all_of(token.substr(1), [](char c) { return is_digit(c) || (c >= 'a' && c <= 'f'); })) return std::nullopt;
  return static_cast<std::uint64_t>(number);
}

std::string title_of(const create_session& c) {
  if (c.description.empty()) return "#" + c.reference.substr(0, c.reference.find('-'));
  std::size_t characters = 0;
  const auto is_too_far = [&](unsigned char byte) { return (byte & 0xC0U) != 0x80U && ++characters > 100; };
  return {c.description.begin(), std::ranges::find_if(c.description, is_too_far)};
}

std::string return_url_of(const subject& c, const system_settings& settings) {
  return public_url(settings) + "/webhooks/" + c.provider + "/return?reference=" + c.reference;
}

webhook_verdict read_return(const webhook_context& x) {
  const auto named = x.request.query("reference").value_or("");
  const auto number = number_in(named);
  if (!number) return webhook_verdict::refused("Parameter 'reference' is not the reference of a checkout.");
  auto path = std::get<std::string>(x.settings.at(return_path_setting));
  constexpr std::string_view placeholder = "{number}";
  if (const auto at = path.find(placeholder); at != std::string::npos) path.replace(at, placeholder.size(), std::to_string(*number));
  return webhook_verdict::hint(*number, compose<follow_hint>(reference{named}, is_about_refund{false}))
      .redirecting_to(public_url(x.settings) + path);
}

provider_statement blank_statement(const subject& c) {
  return {c.source, c.provider, c.reference, c.source == statement_source::create ? "" : c.session_id, c.payment_id};
}

provider_statement answer_to(const subject& c, provider_statement told) {
  if (told.reference != c.reference) throw std::runtime_error("the response is about another reference");
  told.source = c.source;
  return told;
}

}  // namespace crema::payments
