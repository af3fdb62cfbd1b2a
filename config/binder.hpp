// The binder, with which the engine and the modules declare their settings and fill their settings structs with the values.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "config/registry.hpp"

namespace crema::config {

/// Binds a setting to a struct member. The binding gives the name, bounds, unit and description, and the member's
/// initializer gives the default.
///
/// A binder has two modes, so that one function can serve both purposes. Constructed from a registry, it declares the settings. Constructed
/// from values, it assigns the values to the members.
class binder {
 public:
  explicit binder(registry& to_declare) : registry_(&to_declare) {}
  explicit binder(const values& to_assign) : values_(&to_assign) {}

  /// Binds a bool, number, string, list of strings or duration. A duration is expressed in the setting's unit.
  template <class T>
  void operator()(T& member, const std::string& name, declaration d, std::string_view meaning) const {
    d.name = name;
    if (registry_ == nullptr) return assign(member, values_->get(name), d);
    registry_->add(name, d, meaning, setting_of(member, d));
  }

  /// Gives a name to a constant: a number, duration or bool that an operator has no reason to choose. Only tests can change a constant (see
  /// vary_constants_variable). The name of a duration must end in Ms or Seconds. If a message or a page of the docs mentions the name, list
  /// the constant and its value in docs/reference/limits.md.
  template <class T>
  void constant(T& member, const std::string& name) const {
    auto d = std::is_same_v<T, bool> ? boolean() : integer(0, 16 * tib);
    if (is_duration<T>) d.unit = name.ends_with("Ms") ? "ms" : "s";
    d.constant = true;
    (*this)(member, name, std::move(d), "A constant that was changed for a test.");
  }

  /// Binds an enumeration, or a bool with named values.
  template <class T>
  void choice(T& member, const std::string& name, const std::vector<std::pair<std::string, T>>& choices, std::string_view meaning) const {
    if (registry_ == nullptr) {
      member = std::find_if(choices.begin(), choices.end(), [&](const auto& c) { return c.first == values_->get_text(name); })->second;
      return;
    }
    declaration d{.type = kind::choice};
    for (const auto& c : choices) d.choices.push_back(c.first);
    const auto present = std::find_if(choices.begin(), choices.end(), [&](const auto& c) { return c.second == member; });
    registry_->add(name, std::move(d), meaning, present->first);
  }

  /// Binds a second member to a setting that is already declared. Throws std::logic_error if the member's initializer differs from the
  /// setting's default.
  template <class T>
  void also(T& member, const std::string& name) const {
    if (registry_ == nullptr) return assign(member, values_->get(name), *values_->declared().find(name));
    const auto& d = *registry_->find(name);
    if (setting_of(member, d) != d.default_value)
      throw std::logic_error("the setting " + name +
                             " is bound to two members that have different defaults; give both members the same default");
  }

  /// Whether a setting can be bound. A restore loads the settings before it knows the system, so those of that system may be missing.
  bool can_bind(std::string_view name) const { return registry_ != nullptr || values_->declared().find(name) != nullptr; }

  /// Adds a check of a combination of settings, which runs after all values are loaded.
  void require(check c) const {
    if (registry_ != nullptr) registry_->require(std::move(c));
  }
  /// Requires the integer setting `lower` to be at most the integer setting `upper`.
  void require_ordered(const std::string& lower, const std::string& upper) const {
    if (registry_ != nullptr) registry_->require_ordered(lower, upper);
  }

 private:
  template <class T>
  static constexpr bool is_duration = requires {
    typename T::period;
  };

  static std::chrono::nanoseconds unit_of(const declaration& d) {
    using namespace std::chrono_literals;
    if (d.unit == "µs") return 1us;
    if (d.unit == "ms") return 1ms;
    if (d.unit == "s") return 1s;
    if (d.unit == "hours") return 1h;
    throw std::logic_error("the setting " + d.name + " is bound to a duration, but its unit is not a unit of time");
  }

  template <class T>
  static setting setting_of(const T& member, const declaration& d) {
    if constexpr (is_duration<T>)
      return std::int64_t{member / unit_of(d)};
    else if constexpr (std::is_arithmetic_v<T> && !std::is_same_v<T, bool>)
      return d.type == kind::decimal ? setting(static_cast<double>(member)) : setting(static_cast<std::int64_t>(member));
    else if constexpr (std::is_same_v<T, std::filesystem::path>)
      return member.string();
    else
      return member;
  }

  template <class T>
  static void assign(T& member, const setting& from, const declaration& d) {
    if constexpr (is_duration<T>)
      member = std::chrono::duration_cast<T>(std::get<std::int64_t>(from) * unit_of(d));
    else if constexpr (std::is_arithmetic_v<T> && !std::is_same_v<T, bool>)
      member = d.type == kind::decimal ? static_cast<T>(std::get<double>(from)) : static_cast<T>(std::get<std::int64_t>(from));
    else if constexpr (std::is_same_v<T, std::filesystem::path>)
      member = std::get<std::string>(from);
    else
      member = std::get<T>(from);
  }

  registry* registry_ = nullptr;
  const values* values_ = nullptr;
};

}  // namespace crema::config
