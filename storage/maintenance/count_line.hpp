#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace crema::storage {

/// Formats one line of a report: the count, aligned to the right, followed by what is counted.
inline std::string count_line(std::uint64_t count, std::string_view of) {
  const auto number = std::to_string(count);
  return std::string(number.size() < 12 ? 12 - number.size() : 0, ' ').append(number).append("  ").append(of).append("\n");
}

}  // namespace crema::storage
