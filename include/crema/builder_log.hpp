// Mistakes in the calls of a builder, which the declaration itself cannot show. system_builder::build() reports them with all others.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace crema::detail {

class builder_log {
 public:
  /// Returns a handle for withdraw().
  std::size_t report(std::string mistake);
  /// For a call that is a mistake only until another one completes it.
  void withdraw(std::size_t handle);
  /// Notes the call of a method that sets one value, and reports a repeated call. `subject`: "the context 'order'".
  void once(std::string_view subject, std::string_view method);
  bool has_call(std::string_view subject, std::string_view method) const;

  std::vector<std::string> mistakes() const;

 private:
  std::vector<std::string> calls_;
  std::vector<std::string> mistakes_;  ///< a withdrawn one is empty
};

}  // namespace crema::detail
