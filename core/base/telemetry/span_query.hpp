#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "core/base/telemetry/trace_context.hpp"

namespace crema::telemetry {

using trace_id_bytes = decltype(trace_context::trace_id);

/// Selects all spans of some traces, and the spans of one kind that concern one aggregate.
struct span_query {
  std::set<trace_id_bytes> traces;
  std::string kind, context;
  std::uint64_t id = 0;
};

}  // namespace crema::telemetry
