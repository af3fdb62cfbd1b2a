// The stack of a thread that a signal has interrupted. glibc unwinds it, and Abseil finds the function names.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <vector>

namespace crema::process {

/// Only lines() allocates, so the rest may be used in a signal handler.
class stack_trace {
 public:
  using line = std::array<char, 1024>;

  /// Call it once before any capture().
  static void prepare();
  /// Call it directly from the signal handler.
  void capture() noexcept;

  std::size_t size() const noexcept { return count_ > interrupted ? count_ - interrupted : 0; }
  /// "FILE+0xOFFSET FUNCTION", with a terminating zero. The offset does not depend on the load address, so addr2line can resolve it.
  line frame(std::size_t i) const noexcept;
  std::vector<std::string> lines() const;

 private:
  static constexpr std::size_t interrupted = 3;  // after capture(), the handler and the signal's trampoline

  std::array<void*, interrupted + 48> frames_{};
  std::size_t count_ = 0;
};

}  // namespace crema::process
