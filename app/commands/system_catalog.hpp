// The systems that a program can run, by name, and the modules that the program links.
#pragma once

#include <algorithm>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/serve.hpp>

namespace crema::commands {

class system_catalog {
 public:
  /// Builds each declaration once, to check it. Throws std::logic_error if a declaration is invalid, if `systems` is empty, or if two
  /// systems have the same name.
  explicit system_catalog(std::vector<declare_system> systems, std::vector<detail::linked_module> modules = {})
      : systems_(std::move(systems)), modules_(std::move(modules)) {
    if (systems_.empty()) throw std::invalid_argument("program.systems is empty; give crema::serve at least one system");
    for (const auto declare : systems_) {
      auto name = declare().name;
      if (std::ranges::count(names_, name) > 0) throw std::invalid_argument("program.systems has two systems called '" + name + "'");
      names_.push_back(std::move(name));
    }
  }

  /// The names of the systems. The first is the default system.
  const std::vector<std::string>& names() const noexcept { return names_; }

  /// Throws std::out_of_range for a name that is not in names().
  system_declaration find(std::string_view name) const {
    const auto at = std::ranges::find(names_, name);
    if (at == names_.end()) throw std::out_of_range("this program has no system called '" + std::string(name) + "'");
    return systems_[static_cast<std::size_t>(at - names_.begin())]();
  }
  /// The named system, or all systems if the name is empty.
  std::vector<system_declaration> select(std::string_view name) const {
    std::vector<system_declaration> chosen;
    for (const auto& one : name.empty() ? names_ : std::vector{std::string(name)}) chosen.push_back(find(one));
    return chosen;
  }

  const std::vector<detail::linked_module>& modules() const noexcept { return modules_; }

 private:
  std::vector<declare_system> systems_;
  std::vector<detail::linked_module> modules_;
  std::vector<std::string> names_;
};

}  // namespace crema::commands
