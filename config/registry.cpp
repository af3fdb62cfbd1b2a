#include "config/registry.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <crema/text.hpp>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "config/text_formats.hpp"
#include "core/base/text/text.hpp"
#include "core/reports/setting.hpp"

namespace crema::config {

namespace {

constexpr std::int64_t text_bytes_max = 4096;
constexpr std::int64_t list_items_max = 256;

std::string_view last_part(std::string_view name) { return name.substr(name.rfind('.') + 1); }

std::string range_text(const declaration& d) {
  return std::to_string(d.min) + " … " + std::to_string(d.max) + (d.unit.empty() ? "" : " " + d.unit);
}

bool accepted(const declaration& d, std::string_view s) {
  return static_cast<std::int64_t>(s.size()) <= text_bytes_max && (!d.accepts || d.accepts(s));
}

constexpr std::string_view hidden = "********";

std::string_view section_of(const declaration& d) {
  return d.essential ? "essential" : std::string_view(d.name).substr(0, d.name.find('.'));
}

std::string_view name_of(kind k) {
  constexpr std::array<std::string_view, 6> names{"boolean", "integer", "decimal", "text", "list", "choice"};
  return names[static_cast<std::size_t>(k)];
}

std::string shown(const declaration& d, const setting& v) {
  const auto written = value_text(v);
  if (written.empty()) return "(empty)";
  if (d.secret) return std::string(hidden);
  return d.unit.empty() ? written : written + " " + d.unit;
}

nlohmann::json to_json(const declaration& d, const setting& v) {
  if (d.secret && !value_text(v).empty()) return hidden;
  return std::visit([](const auto& x) { return nlohmann::json(x); }, v);
}

}  // namespace

declaration boolean() { return {.type = kind::boolean}; }
declaration secret() { return {.type = kind::text, .max = text_bytes_max, .secret = true}; }
declaration choice_of(std::vector<std::string> choices) { return {.type = kind::choice, .choices = std::move(choices)}; }

declaration integer(std::int64_t min, std::int64_t max, std::string_view unit) {
  return {.type = kind::integer, .min = min, .max = max, .unit = std::string(unit)};
}

declaration decimal(std::int64_t min, std::int64_t max, std::string_view unit) {
  return {.type = kind::decimal, .min = min, .max = max, .unit = std::string(unit)};
}

declaration text(std::string_view form, declaration::predicate accepts) {
  return {.type = kind::text, .max = text_bytes_max, .form = std::string(form), .accepts = std::move(accepts)};
}

declaration list(std::string_view form, declaration::predicate accepts) {
  return {.type = kind::list, .max = list_items_max, .form = std::string(form), .accepts = std::move(accepts)};
}

declaration http_url() { return text("an http:// or https:// URL", is_http_url); }

declaration authenticating(declaration d) {
  d.enables_authentication = true;
  return compared(std::move(d));
}

declaration compared(declaration d, agreement how) {
  d.among_nodes = how;
  return d;
}

declaration compared_without_sign_in(declaration d, agreement how) {
  d.applies_only_without_sign_in = true;
  return compared(std::move(d), how);
}

void registry::add(const std::string& name, declaration d, std::string_view meaning, setting by_default) {
  if (find(name) != nullptr) throw std::logic_error("the setting " + name + " is declared twice");
  if (!in_bounds(d, by_default)) throw std::logic_error("the default of the setting " + name + " must be " + bounds_text(d));
  d.name = name;
  d.meaning = meaning;
  d.default_value = std::move(by_default);
  all_.push_back(std::move(d));
}

void registry::mark_essential(const std::vector<std::string>& names) {
  auto next = all_.begin();
  for (const auto& name : names) {
    const auto found = std::ranges::find(next, all_.end(), name, &declaration::name);
    if (found == all_.end()) throw std::logic_error("no such setting is declared: " + name);
    found->essential = true;
    std::rotate(next++, found, found + 1);
  }
}

void registry::require_ordered(const std::string& lower_name, const std::string& upper_name) {
  require([lower_name, upper_name](const values& v) -> std::optional<std::string> {
    const auto low = v.get_int(lower_name);
    const auto high = v.get_int(upper_name);
    if (low <= high) return std::nullopt;
    return lower_name + " is " + std::to_string(low) + ", but must be at most " + upper_name + ", which is " + std::to_string(high);
  });
}

const declaration* registry::find(std::string_view name) const noexcept {
  const auto at = std::find_if(all_.begin(), all_.end(), [&](const auto& d) { return d.name == name; });
  return at != all_.end() ? &*at : nullptr;
}

std::string_view registry::nearest(std::string_view name) const {
  for (const auto& d : all_)  // only a prefix is missing, such as the system's name
    if (!d.constant && d.name.ends_with("." + std::string(name))) return d.name;
  std::string_view best;
  auto best_distance = std::max<std::size_t>(3, name.size() / 3) + 1;
  for (const auto& d : all_)
    if (const auto far = edit_distance(name, d.name); !d.constant && far < best_distance) {
      best = d.name;
      best_distance = far;
    }
  if (!best.empty()) return best;
  // No name is similar as a whole. Look for a name whose last component is similar, in case the section is wrong or missing.
  for (const auto& d : all_)
    if (!d.constant && edit_distance(last_part(name), last_part(d.name)) <= 1) return d.name;
  return {};
}

std::string environment_name(std::string_view setting_name) {
  std::string out = "CREMA_";
  for (const char c : setting_name) {
    if (c == '.') {
      out += "__";
    } else if (c >= 'a' && c <= 'z') {
      out += static_cast<char>(c - 'a' + 'A');
    } else {
      if (c >= 'A' && c <= 'Z') out += '_';
      out += c;
    }
  }
  return out;
}

std::string bounds_text(const declaration& d) {
  switch (d.type) {
    case kind::boolean: return "true or false";
    case kind::integer: return "a whole number, " + range_text(d);
    case kind::decimal: return "a number, " + range_text(d);
    case kind::text:
      if (!d.form.empty()) return d.form;
      return d.min > 0 || d.max < text_bytes_max ? "a string of " + std::to_string(d.min) + " … " + std::to_string(d.max) + " bytes"
                                                 : "a string";
    case kind::list: return d.form.empty() ? "a list of strings" : "a list of " + d.form;
    case kind::choice: break;
  }
  std::string out = "one of ";
  for (const auto& c : d.choices) out += (&c == d.choices.data() ? "" : ", ") + c;
  return out;
}

std::string value_text(const setting& v) {
  if (const auto* b = std::get_if<bool>(&v)) return *b ? "true" : "false";
  if (const auto* n = std::get_if<std::int64_t>(&v)) return std::to_string(*n);
  if (const auto* n = std::get_if<double>(&v)) {
    std::array<char, 32> digits{};
    return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), *n).ptr};
  }
  if (const auto* s = std::get_if<std::string>(&v)) return *s;
  std::string out;
  for (const auto& item : std::get<std::vector<std::string>>(v)) out += (out.empty() ? "" : ",") + item;
  return out;
}

bool in_bounds(const declaration& d, const setting& v) {
  switch (d.type) {
    case kind::boolean: return true;
    case kind::integer: {
      const auto n = std::get<std::int64_t>(v);
      return n >= d.min && n <= d.max;
    }
    case kind::decimal: {
      const auto n = std::get<double>(v);
      return n >= static_cast<double>(d.min) && n <= static_cast<double>(d.max);  // false for a NaN
    }
    case kind::text: {
      const auto& s = std::get<std::string>(v);
      return std::cmp_greater_equal(s.size(), d.min) && std::cmp_less_equal(s.size(), d.max) && accepted(d, s);
    }
    case kind::list: {
      const auto& items = std::get<std::vector<std::string>>(v);
      return std::cmp_less_equal(items.size(), d.max) &&
             std::all_of(items.begin(), items.end(), [&](const auto& i) { return accepted(d, i); });
    }
    case kind::choice: break;
  }
  return std::find(d.choices.begin(), d.choices.end(), std::get<std::string>(v)) != d.choices.end();
}

std::string explain_text(const values& v) {
  std::string out = "Changes take effect at the next start. Precedence: default < file < environment < flags.\n";
  std::string_view section;
  for (const auto& d : v.declared().all()) {
    if (d.constant && v.get(d.name) == d.default_value) continue;
    if (section_of(d) != section) {
      section = section_of(d);
      out += "\n[" + std::string(section) + "]\n";
    }
    out += d.name + " = " + shown(d, v.get(d.name)) + "    (" + v.origin(d.name) + ")\n";
    out += "    " + d.meaning + '\n';
    out += "    " + bounds_text(d) + "; default " + shown(d, d.default_value);
    out += "; " + environment_name(d.name);
    for (const auto& variable : d.also_from) out += ", else " + variable.name;
    out += '\n';
    if (d.secret) out += "    " + d.name + "File: the path of a file that contains the secret.\n";
  }
  return out;
}

nlohmann::json explain_json(const values& v) {
  auto out = nlohmann::json::array();
  for (const auto& d : v.declared().all()) {
    if (d.constant && v.get(d.name) == d.default_value) continue;
    reports::setting one{d.name,           std::string(name_of(d.type)),
                         d.meaning,        to_json(d, d.default_value),
                         bounds_text(d),   to_json(d, v.get(d.name)),
                         v.origin(d.name), environment_name(d.name),
                         d.secret,         true};
    if (d.type == kind::integer || d.type == kind::decimal) {
      one.min = d.min;
      one.max = d.max;
    }
    one.unit = reports::unless_empty(d.unit);
    if (!d.choices.empty()) one.choices = d.choices;
    for (const auto& variable : d.also_from) (one.also_from ? *one.also_from : one.also_from.emplace()).push_back(variable.name);
    out.push_back(reports::write(one));
  }
  return out;
}

}  // namespace crema::config
