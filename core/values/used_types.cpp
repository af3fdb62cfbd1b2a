#include "core/values/used_types.hpp"

#include <algorithm>
#include <set>
#include <stdexcept>

#include "core/values/cpp_name.hpp"

namespace crema {

namespace {

std::vector<used_type>& registered_types() {
  static std::vector<used_type> all;
  return all;
}

// The namespace of a type, such as "bank" for "bank::changed<bank::price>".
std::string namespace_of(const std::type_info& type) {
  const auto name = cpp_name(type);
  std::size_t end = 0;
  for (std::size_t i = 0, depth = 0; i < name.size(); ++i) {
    if (name[i] == '<') ++depth;
    if (name[i] == '>') --depth;
    if (depth == 0 && name.compare(i, 2, "::") == 0) end = i;
  }
  return name.substr(0, end);
}

}  // namespace

bool detail::register_use(type_use use, const record_type& (*type)(), const std::type_info& cpp_type) {
  registered_types().push_back({use, type, &cpp_type});
  return true;
}

void detail::throw_missing(std::string_view what, std::string_view type) {
  throw std::logic_error("a rule requires a " + std::string(what) + " of the type '" + std::string(type) + "', but there is none");
}

std::span<const used_type> used_types() { return registered_types(); }

void check_used_types(std::span<const system_declaration> systems) {
  std::set<const record_type*> recorded, asked;
  std::set<std::string> namespaces;
  const auto add_namespace = [&](const record_type* type) {
    if (type != nullptr && type->info.type != nullptr) namespaces.insert(namespace_of(*type->info.type));
  };
  for (const auto& system : systems)
    for (const auto& c : system.contexts) {
      asked.insert(c.asks.begin(), c.asks.end());
      add_namespace(c.state);
      for (const auto& command : c.commands) add_namespace(command.type);
      for (const auto& event : c.events) {
        recorded.insert(event.type);
        add_namespace(event.type);
      }
    }

  std::string mistakes;
  for (const auto& used : used_types()) {
    if (!namespaces.contains(namespace_of(*used.cpp_type))) continue;
    const auto* const type = &used.type();  // building the type also validates its fields; a reply type is validated only here
    const auto report = [&](const std::string& list) {
      mistakes += (mistakes.empty() ? "a rule " : "\na rule ") + list + " '" + cpp_name(*used.cpp_type) +
                  "', which no context lists; add it to " + list + "<…> of the rule's context";
    };
    if (used.use == detail::type_use::event && !recorded.contains(type)) report("records");
    if (used.use == detail::type_use::ask && !asked.contains(type)) report("asks");
  }
  if (!mistakes.empty()) throw std::logic_error(mistakes);
}

}  // namespace crema
