#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

#include <crema/time.hpp>

namespace crema {

/// Applies to_local() to the times of many rows. A lookup in the time zone costs more than the rest of a row, so the offset is cached for
/// each day on which it does not change. One thread at a time.
class local_times {
 public:
  explicit local_times(std::string zone) : zone_(std::move(zone)) {}
  timestamp of(timestamp instant);

 private:
  std::string zone_;
  std::unordered_map<std::int64_t, std::optional<std::int64_t>> offsets_ms_;  // by UTC day; absent if the offset changes on that day
};

}  // namespace crema
