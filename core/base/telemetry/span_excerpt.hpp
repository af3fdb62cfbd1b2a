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

/// One process's response to a span_query. Besides the spans, it has the facts from which the reader can tell whether spans may be missing.
struct span_excerpt {
  std::vector<span> spans;  ///< ordered by end time
  std::vector<leader_period> periods;
  /// The span buffer is bounded, so it evicts old spans. This map lists the queried traces whose failure spans (defined below) may have
  /// been evicted. For each such trace, it has the time up to which failure spans may be missing.
  std::map<trace_id_bytes, std::int64_t> evicted_until_us;
  /// Owns the strings that the spans' string views point to, if the spans were received from another process.
  std::shared_ptr<const std::string> texts;

  /// Whether the excerpt is certain to contain all failure spans of the trace `of` that ended in the responding process at or after
  /// `since_us` (wall clock). A failure span is a span that failed, or that explains a failure.
  bool has_all_failures(const trace_id_bytes& of, std::int64_t since_us) const {
    const auto evicted = evicted_until_us.find(of);
    return evicted == evicted_until_us.end() || evicted->second < since_us;
  }
};

}  // namespace crema::telemetry
