#pragma once

#include <string>
#include <string_view>

namespace crema {

/// Applies Unicode's full case folding, so that "Straße" and "STRASSE" become equal. Index keys store the result. Unicode guarantees that
/// it does not change for characters that are already assigned.
std::string case_folded(std::string_view text);

}  // namespace crema
