#include "core/base/text/case_folding.hpp"

#include <cstddef>

extern "C" std::size_t crema_fold_case(const char* text, std::size_t size, char* out);  // core/base/rust/src/case_folding.rs

namespace crema {

std::string case_folded(std::string_view text) {
  std::string folded(3 * text.size(), '\0');
  if (!text.empty()) folded.resize(crema_fold_case(text.data(), text.size(), folded.data()));
  return folded;
}

}  // namespace crema
