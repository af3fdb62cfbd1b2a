#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <memory>
#include <string_view>

#include <crema/declaration.hpp>
#include <crema/placement.hpp>
#include "actors/runtime/clock.hpp"
#include "base/telemetry/trace.hpp"
#include "storage/journal/record.hpp"

namespace crema::actors {

/// A step of a trace that has ended. Times are steady.
struct ended_span {
  std::string_view kind, what;
  std::uint16_t context = 0;  ///< where …
  std::uint64_t id = 0;       ///< … and which aggregate
  trace_context own;          ///< a span id of all zero: it has no children, and gets one
  std::array<std::uint8_t, 8> parent{};
  std::int64_t began_us = 0;
  std::int64_t ended_us = 0;  ///< 0: now
  bool failed = false;
  std::string_view note = {};
  std::shared_ptr<const http_exchange> http = {};
};

inline std::array<std::uint8_t, 8> new_span_id(random_source& from) noexcept {
  return std::bit_cast<std::array<std::uint8_t, 8>>(from.next() | 1U);  // all zero is not a span id
}

/// Hands the actors' spans to the node's ring of recent ones. Thread-safe.
class span_recorder {
 public:
  span_recorder(const system_declaration& system, const clock& time, telemetry::trace_ring& traces, random_source& random,
                shard_place place)
      : system_(system), time_(time), traces_(traces), random_(random), place_(place) {}

  /// Where the ring wants it.
  void record(const ended_span& ended);
  /// An injected fault struck a delivery to `to` that carries `what`, in the span `at`. Always kept.
  void mark_fault(std::string_view what, const storage::address& to, const trace_context& at, std::uint64_t fault);

 private:
  void keep(const ended_span& ended, std::int64_t took_us);

  const system_declaration& system_;
  const clock& time_;
  telemetry::trace_ring& traces_;
  random_source& random_;
  const shard_place place_;
};

}  // namespace crema::actors
