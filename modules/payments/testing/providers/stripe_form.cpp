#include "modules/payments/testing/providers/stripe_form.hpp"

#include <charconv>
#include <sstream>

namespace crema::sim {

namespace {

std::string form_value(const std::string& encoded) { return http_request{"GET", "?v=" + encoded}.query("v").value(); }

std::string without_indexes(const std::string& name) {
  std::istringstream parts(name);
  std::string shape;
  std::getline(parts, shape, '[');
  for (std::string part; std::getline(parts, part, '[');) {
    const bool is_index =
        shape.ends_with("metadata") || shape.ends_with("[metadata]") || part.find_first_not_of("0123456789]") == std::string::npos;
    shape.append("[").append(is_index ? "]" : part);
  }
  return shape;
}

}  // namespace

stripe_form::stripe_form(const http_request& r, const std::set<std::string_view>& known) {
  const auto query = r.target.find('?');
  std::istringstream pairs(query == std::string::npos ? r.body : r.target.substr(query + 1));
  for (std::string pair; std::getline(pairs, pair, '&');) {
    const auto equals = pair.find('=');
    const auto name = form_value(pair.substr(0, equals)), shape = without_indexes(name);
    const auto given = equals == std::string::npos ? "" : form_value(pair.substr(equals + 1));
    const bool is_retired =
        shape == "payment_method_types[]" && r.header("Stripe-Version").value_or(stripe_objects::api_version) >= "2026-09-30";
    if (shape == "expand[]")
      expand.push_back(given);
    else if (!known.contains(shape) || is_retired)
      reject("parameter_unknown", "Received unknown parameter: " + name);
    const bool is_metadata = name.find("metadata") != std::string::npos;
    if (given.empty() && is_metadata) continue;  // this unsets the key
    if (given.empty()) reject("parameter_invalid_empty", "You passed an empty string for " + name + ".");
    const int length_max = name == "client_reference_id" ? 200 : is_metadata ? 500 : 5000;
    if (!has_length_up_to(given, length_max)) reject("", name + " must have at most " + std::to_string(length_max) + " characters.");
    values_[name] = given;
  }
}

void stripe_form::reject(const std::string& code, const std::string& message) {
  throw provider_api::invalid_request(stripe_objects::error(400, code, message));
}

const std::string& stripe_form::text(const std::string& name) const {
  if (!has(name)) reject("parameter_missing", "Missing required param: " + name + ".");
  return values_.at(name);
}

const std::string& stripe_form::url(const std::string& name) const {
  if (!is_web_address(text(name))) reject("url_invalid", name + " is not a valid URL.");
  return text(name);
}

std::int64_t stripe_form::integer(const std::string& name, std::optional<std::int64_t> absent) const {
  constexpr std::int64_t integer_max = 999'999'999'999;
  if (absent && !has(name)) return *absent;
  const std::string_view digits = text(name);
  std::int64_t n = -1;
  if (std::from_chars(digits.begin(), digits.end(), n).ptr != digits.end() || n < 0 || n > integer_max)
    reject("parameter_invalid_integer", "Invalid integer: " + name);
  return n;
}

ledger_metadata stripe_form::metadata(const std::string& name) const {
  ledger_metadata found;
  for (const auto& [key, given] : values_)
    if (key.starts_with(name + "[")) found[key.substr(name.size() + 1, key.size() - name.size() - 2)] = given;
  return found;
}

}  // namespace crema::sim
