// The stack of a thread that a signal has interrupted. glibc unwinds it, and Abseil finds the function names.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <vector>

namespace crema::process {

/// A captured call stack. All functions except prepare() and lines() may be used in a signal handler, because they do not allocate memory.
class stack_trace {
 public:
  using line = std::array<char, 1024>;

  /// Loads the unwinder and the symbolizer. Call it once, before the first capture().
  static void prepare();
  /// Records the stack. Call it directly from the signal handler, because a fixed number of frames is skipped.
  void capture() noexcept;

  std::size_t size() const noexcept { return count_ > interrupted ? count_ - interrupted : 0; }
  /// Formats frame `i` as "FILE+0xOFFSET FUNCTION", with a terminating zero. The offset does not depend on the load address, so addr2line
  /// can resolve it.
  line frame(std::size_t i) const noexcept;
  std::vector<std::string> lines() const;

 private:
  // The index of the interrupted frame. The frames before it are capture(), the signal handler and the signal trampoline.
  static constexpr std::size_t interrupted = 3;

  std::array<void*, interrupted + 48> frames_{};
  std::size_t count_ = 0;
};

}  // namespace crema::process
