// Hands the steps of traces that have ended to the ring, where they are wanted. Thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string_view>

#include "actors/runtime/clock.hpp"
#include "base/telemetry/trace.hpp"
#include "behaviors/core/declaration.hpp"
#include "storage/journal/record.hpp"

namespace crema::actors {

/// A step of a trace that has ended. Times are steady.
struct ended_span {
  std::string_view kind, what;
  std::uint16_t context = 0;  ///< where …
  std::uint64_t id = 0;       ///< … and who
  trace_context own;          ///< a span id of all zero: it has no children, and gets one
  std::array<std::uint8_t, 8> parent{};
  std::int64_t began_us = 0;
  std::int64_t ended_us = 0;  ///< 0: now
  bool failed = false;
  std::string_view note = {};
  std::shared_ptr<const http_exchange> http = {};
};

class span_recorder {
 public:
  span_recorder(const system_declaration& system, const clock& time, random_source& random, telemetry::trace_ring& ring)
      : system_(system), time_(time), random_(random), ring_(ring) {}

  std::array<std::uint8_t, 8> new_id() noexcept { return new_id(random_); }
  static std::array<std::uint8_t, 8> new_id(random_source& from) noexcept;
  void record(const ended_span& s);
  /// An injected fault struck a delivery to `who` that carries `what`, in the span `at`. Always kept.
  void mark_fault(std::string_view what, const storage::address& who, const trace_context& at, std::uint64_t fault);

 private:
  const system_declaration& system_;
  const clock& time_;
  random_source& random_;
  telemetry::trace_ring& ring_;
};

}  // namespace crema::actors
