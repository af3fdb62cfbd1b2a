// The report of /actuator/permissions.
#pragma once

#include <crema/declaration.hpp>
#include "core/reports/report.hpp"

namespace crema::reports {

struct permission {
  static constexpr std::string_view schema_name = "permission";

  std::string role{};
  std::vector<std::string> may{};
  std::optional<std::string> own{};

  static void fields(auto&& f, auto&... r) {
    f("role", first, r.role...);
    f("may", first, r.may...);
    f("own", first, r.own...);
  }
};

using grants_by_collection = std::map<std::string, std::vector<permission>>;

struct permissions {
  static constexpr std::string_view schema_name = "permissions";

  bool asks_for_credentials = false;
  grants_by_collection collections{};

  static void fields(auto&& f, auto&... r) {
    f("asked", first, r.asks_for_credentials...);
    f("collections", first, r.collections...);
  }
};

/// As JSON, these are also the format of security.permissionsFile.
inline grants_by_collection permissions_of(const system_declaration& system) {
  grants_by_collection all;
  const auto add = [&all](const resource_declaration& r) {
    auto& grants = all[r.collection];
    for (const auto& g : r.grants)
      grants.push_back({g.role, g.allowed_operations, g.own ? std::optional<std::string>(r.row->fields[*g.own].name) : std::nullopt});
  };
  for (const auto& c : system.contexts)
    if (c.resource) add(*c.resource);
  for (const auto& v : system.views) add(v.resource);
  return all;
}

}  // namespace crema::reports
