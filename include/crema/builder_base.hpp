// What the builders of a system's parts share. A builder is a handle: it can be copied, and kept while other parts are declared.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <crema/declaration.hpp>

namespace crema::detail {

class builder_base {
 protected:
  /// Errors call the part "the KIND 'NAME'".
  builder_base(system_declaration& system, std::size_t at, std::string_view kind, std::string_view name);

  /// Every method that would overwrite its earlier call begins with this.
  void once(std::string_view method) const { system_->log.once(subject_, method); }
  bool has_call(std::string_view method) const { return system_->log.has_call(subject_, method); }
  /// `predicate` completes a sentence about the part.
  void report(std::string_view predicate) const;
  void report(std::string_view before, const record_type& type, std::string_view after) const;

  system_declaration* system_;
  std::size_t at_;  ///< the part's position in its list, which may grow

 private:
  std::string subject_;
};

}  // namespace crema::detail
