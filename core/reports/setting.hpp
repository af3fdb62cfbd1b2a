// An entry of /actuator/settings.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

struct setting {
  static constexpr std::string_view schema_name = "setting";
  static constexpr std::string_view types[] = {"boolean", "integer", "decimal", "text", "list", "choice"};
  static constexpr std::string_view any_value = R"({"type": null, "oneOf": [{"type": "boolean"}, {"type": "number", "format": "double"},
    {"type": "string"}, {"type": "array", "items": {"type": "string"}}]})";

  std::string name{}, type{}, meaning{};
  json default_value{};
  std::string bounds{};
  json current{};
  std::string origin{}, environment{};
  bool is_secret = false, needs_restart = false;
  std::optional<std::int64_t> min{}, max{};
  std::optional<std::string> unit{};
  std::optional<std::vector<std::string>> choices{}, also_from{};

  static void fields(auto&& f, auto&... r) {
    f("name", first, r.name...);
    f("type", one_of(types), r.type...);
    f("meaning", first, r.meaning...);
    f("default", with_keywords(any_value), r.default_value...);
    f("bounds", first, r.bounds...);
    f("value", about("Secrets are shown as asterisks.", with_keywords(any_value)), r.current...);
    f("origin", first, r.origin...);
    f("environment", first, r.environment...);
    f("secret", first, r.is_secret...);
    f("restart", first, r.needs_restart...);
    f("min", first, r.min...);
    f("max", first, r.max...);
    f("unit", first, r.unit...);
    f("choices", first, r.choices...);
    f("alsoFrom", first, r.also_from...);
  }
};

}  // namespace crema::reports
