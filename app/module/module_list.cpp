#include "app/module/module_list.hpp"

#include <algorithm>
#include <set>

#include <crema/sender.hpp>
#include "config/registry.hpp"
#include "core/base/text/program_name.hpp"

namespace crema {

namespace {

std::set<std::string> modules_used_by(const system_declaration& system) {
  std::set<std::string> used(system.modules.begin(), system.modules.end());
  for (const auto* const format : system.used_formats())
    if (!format->module_name.empty()) used.emplace(format->module_name);
  if (!system.notifications.empty()) used.emplace("notifications");
  const auto add_for_grants = [&](const resource_declaration& r) {
    if (std::ranges::any_of(r.grants, [](const auto& g) { return g.role == anonymous_role; })) used.emplace("guests");
  };
  for (const auto& c : system.contexts)
    if (c.resource) add_for_grants(*c.resource);
  for (const auto& v : system.views) add_for_grants(v.resource);
  return used;
}

}  // namespace

module_list::module_list(std::span<const detail::linked_module> linked) {
  for (const auto& one : linked) {
    names_.emplace_back(one.name);
    all_.push_back(one.make());
  }
}

void module_list::require_for(const system_declaration& system) const {
  std::string missing;
  for (const auto& name : modules_used_by(system))
    if (std::ranges::count(names_, name) == 0) missing += " " + name;
  if (missing.empty()) return;
  throw config::config_error("the system '" + system.name +
                             "' uses modules that this program lacks; add them in CMakeLists.txt: crema_add_program(" +
                             std::string(program_name()) + " … MODULES" + missing + ")");
}

void module_list::bind_settings(const config::binder& bind, config::node_settings& node, std::span<const system_declaration> systems) {
  for (const auto& one : all_) one->bind_settings(bind, node, systems);
}

std::string module_list::names() const {
  std::string text;
  for (const auto& name : names_) text.append(text.empty() ? "" : " ").append(name);
  return text;
}

}  // namespace crema
