// The base class of the builders for contexts, views, invariants, schedules and external services. A builder is only a handle to its part
// of the declaration, so it can be copied, and stays valid while other parts are declared.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <crema/declaration.hpp>

namespace crema::detail {

class builder_base {
 protected:
  /// `kind` and `name` identify the part in error messages, as in "the context 'order'". `at` is the position of the part in its list.
  builder_base(system_declaration& system, std::size_t at, std::string_view kind, std::string_view name);

  /// Records that `method` was called, and reports a mistake if it was called before. Every builder method that sets a single value calls
  /// this first, so that a second call cannot silently overwrite the first.
  void once(std::string_view method) const { system_->log.once(subject_, method); }
  bool has_call(std::string_view method) const { return system_->log.has_call(subject_, method); }
  /// Reports a mistake in this part. `predicate` is appended to the part's name: "has version 0" gives "the context 'order' has version 0".
  void report(std::string_view predicate) const;
  void report(std::string_view before, const record_type& type, std::string_view after) const;

  system_declaration* system_;
  /// The position of the part in its list in `system_`. A pointer would become invalid when that list grows.
  std::size_t at_;

 private:
  std::string subject_;
};

}  // namespace crema::detail
