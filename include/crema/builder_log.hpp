// Collects mistakes in the use of a builder that cannot be seen in the finished declaration, such as a method that was called twice.
// system_builder::build() reports them together with the mistakes that it finds in the declaration.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace crema::detail {

class builder_log {
 public:
  /// Records a mistake. Returns a handle that can be passed to withdraw().
  std::size_t report(std::string mistake);
  /// Removes a reported mistake. Some calls are wrong only until a later call completes them, such as when() before tell().
  void withdraw(std::size_t handle);
  /// Records a call of a method that sets a single value, and reports a mistake if the method was called before for the same subject. An
  /// example of `subject` is "the context 'order'".
  void once(std::string_view subject, std::string_view method);
  bool has_call(std::string_view subject, std::string_view method) const;

  std::vector<std::string> mistakes() const;

 private:
  std::vector<std::string> calls_;
  /// A withdrawn mistake stays as an empty string, so that the other handles remain valid.
  std::vector<std::string> mistakes_;
};

}  // namespace crema::detail
