#include "config/shared_settings.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <tuple>

#include "config/settings.hpp"
#include "core/reports/permissions.hpp"

namespace crema::config {

namespace {

using cluster::openness, cluster::shared_setting;

constexpr const char* permissions_setting = "security.permissionsFile";

std::string compared_text(const declaration& d, setting value) {
  if (auto* const items = std::get_if<std::vector<std::string>>(&value)) std::ranges::sort(*items);
  const auto text = value_text(value);
  if (text.empty()) return "not set";
  // For a file or a secret, compare only whether it is set. A path may differ between machines. A file's contents and a secret are replaced
  // on one node after the other, so they differ during a rotation.
  if (d.secret || d.name.ends_with("File")) return "set";
  return d.type == kind::text || d.type == kind::list ? "'" + text + "'" : text;
}

openness openness_of(const declaration& d, const values& v) {
  if (d.among_nodes == agreement::same) return openness::by_default;
  if (d.applies_only_without_sign_in && requires_sign_in(v))
    return d.among_nodes == agreement::opens ? openness::by_default : openness::restricted;
  if (v.get(d.name) == d.default_value) return openness::by_default;
  return d.among_nodes == agreement::opens ? openness::opened : openness::restricted;
}

// Collection, role, operation, and the field that restricts the grant to a user's own rows.
using single_grant = std::tuple<std::string, std::string, std::string, std::string>;

std::set<single_grant> single_grants_of(const system_declaration& system) {
  std::set<single_grant> all;
  const auto permissions = reports::write(reports::permissions_of(system));
  for (const auto& collection : permissions.items())
    for (const auto& grant : collection.value())
      for (const auto& operation : grant.at("may"))
        all.emplace(collection.key(), grant.at("role").get<std::string>(), operation.get<std::string>(), grant.value("own", ""));
  return all;
}

void add_grants(std::vector<shared_setting>& to, const system_declaration& declared, const system_declaration& served) {
  const auto by_default = single_grants_of(declared), granted = single_grants_of(served);
  auto all = by_default;
  all.insert(granted.begin(), granted.end());
  for (const auto& grant : all) {
    const auto& [collection, role, operation, own] = grant;
    const single_grant of_every_row{collection, role, operation, {}};
    const auto is_in = [&](const std::set<single_grant>& grants) { return grants.contains(grant) || grants.contains(of_every_row); };
    const auto text = [](bool is_granted) { return is_granted ? "granted" : "not granted"; };
    const bool is = is_in(granted), was = is_in(by_default);
    to.push_back({permissions_setting, role + " may " + operation + " " + collection + (own.empty() ? "" : " with its own " + own),
                  text(is), text(was),
                  is == was ? openness::by_default
                  : is      ? openness::opened
                            : openness::restricted});
  }
}

}  // namespace

std::vector<shared_setting> shared_settings_of(const values& v, const system_declaration& declared, const system_declaration& served) {
  const bool signs_in = requires_sign_in(v);
  std::vector<shared_setting> all{
      {sign_in_name, {}, signs_in ? "required" : "not required", "not required", signs_in ? openness::restricted : openness::by_default}};
  all.push_back({"backup.url", {}, v.get_text("backup.url").empty() ? "not set" : "set", "not set", openness::by_default});
  for (const auto& d : v.declared().all())
    if (d.among_nodes != agreement::none)
      all.push_back({d.name, {}, compared_text(d, v.get(d.name)), compared_text(d, d.default_value), openness_of(d, v)});
  add_grants(all, declared, served);
  return all;
}

std::optional<std::string> check_allow_open(const values& v) {
  std::vector<std::string> known{sign_in_name, permissions_setting};
  for (const auto& d : v.declared().all())
    if (d.among_nodes > agreement::same) known.push_back(d.name);
  for (const auto& name : v.get_list("cluster.allowOpen"))
    if (std::ranges::count(known, name) == 0)
      return "cluster.allowOpen has '" + name + "', but may name only these settings: " + value_text(known);
  return std::nullopt;
}

}  // namespace crema::config
