#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/telemetry/leader_period.hpp"
#include "core/base/telemetry/span_query.hpp"
#include "core/base/telemetry/trace.hpp"

namespace crema::telemetry {

/// One process's answer to a span_query, with the facts that tell which spans it cannot have.
struct span_excerpt {
  std::vector<span> spans;  ///< in the order of their ends
  std::vector<leader_period> periods;
  std::map<trace_id_bytes, std::int64_t> evicted_until_us;  ///< the latest end of an evicted failure that may have been of this trace
  std::shared_ptr<const std::string> texts;                 ///< what the spans of another process view

  /// Whether it has every failed or marked span of this queried trace that ended in its process at `since_us` (wall clock) or later.
  bool has_all_failures(const trace_id_bytes& of, std::int64_t since_us) const {
    const auto evicted = evicted_until_us.find(of);
    return evicted == evicted_until_us.end() || evicted->second < since_us;
  }
};

}  // namespace crema::telemetry
