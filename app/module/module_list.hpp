#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include <crema/serve.hpp>
#include "app/module/node_module.hpp"

namespace crema {

/// One instance of each module that a program links. The modules have their default settings until bind_settings() loads the real values.
class module_list {
 public:
  explicit module_list(std::span<const detail::linked_module> linked);

  /// Throws config::config_error if the system uses a module that the program does not link. The message shows the CMake line to add.
  void require_for(const system_declaration& system) const;
  /// Calls node_module::bind_settings() of each module.
  void bind_settings(const config::binder& bind, config::node_settings& node, std::span<const system_declaration> systems);
  /// Returns the names of the modules, separated by spaces.
  std::string names() const;

  auto begin() const noexcept { return all_.begin(); }
  auto end() const noexcept { return all_.end(); }

 private:
  std::vector<std::string> names_;
  std::vector<std::unique_ptr<node_module>> all_;
};

}  // namespace crema
