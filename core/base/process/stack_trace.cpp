#include "core/base/process/stack_trace.hpp"

#include <absl/debugging/symbolize.h>
#include <dlfcn.h>
#include <execinfo.h>

#include <cerrno>
#include <charconv>
#include <string_view>

namespace crema::process {

void stack_trace::prepare() {
  absl::InitializeSymbolizer(program_invocation_name);
  void* first = nullptr;
  ::backtrace(&first, 1);  // the first call loads the unwinder, which allocates
}

[[gnu::noinline]] void stack_trace::capture() noexcept {
  count_ = static_cast<std::size_t>(::backtrace(frames_.data(), static_cast<int>(frames_.size())));
}

stack_trace::line stack_trace::frame(std::size_t i) const noexcept {
  // All frames but the first are return addresses, which point behind the call instruction. Subtracting 1 points into the call.
  const auto* const address = static_cast<const char*>(frames_[interrupted + i]) - (i == 0 ? 0 : 1);
  Dl_info file{};
  if (::dladdr(address, &file) == 0) return {"an unknown address"};
  std::array<char, 20> offset{};
  std::to_chars(offset.data(), &offset.back(), address - static_cast<const char*>(file.dli_fbase), 16);
  std::array<char, 256> name{};
  const bool has_name = absl::Symbolize(address, name.data(), static_cast<int>(name.size()));
  line text{};
  std::size_t size = 0;
  for (const std::string_view part : std::array<const char*, 5>{file.dli_fname, "+0x", offset.data(), " ", has_name ? name.data() : "?"})
    size += part.copy(text.data() + size, text.size() - 1 - size);
  return text;
}

std::vector<std::string> stack_trace::lines() const {
  std::vector<std::string> all;
  for (std::size_t i = 0; i < size(); ++i) all.emplace_back(frame(i).data());
  return all;
}

}  // namespace crema::process
