#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <memory>
#include <string_view>

#include <crema/declaration.hpp>
#include <crema/placement.hpp>
#include "actors/dispatch/delivery.hpp"
#include "actors/execution/clock.hpp"
#include "core/base/telemetry/trace.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

/// A completed span. Times are from the steady clock.
struct ended_span {
  std::string_view kind, what;
  std::uint16_t context = 0;
  std::uint64_t id = 0;  ///< the aggregate's number
  trace_context own;     ///< a span without children may leave its id zero; one is then generated
  std::array<std::uint8_t, 8> parent{};
  std::int64_t began_us = 0;
  std::int64_t ended_us = 0;  ///< 0: now
  bool failed = false;
  std::string_view note = {};
  std::shared_ptr<const http_exchange> http = {};
  bool marked = false;  ///< see delivery::marked
  const trace_context* link = nullptr;
};

/// A mark is a span that says what held up a delivery. Its parent is the sender's span, which all attempts of the delivery share.
enum class mark_kind : std::uint8_t {
  queue,       ///< it waited for a slot of a bulkhead, or of the node
  conflict,    ///< it waited for another chain
  repeat,      ///< its chain was aborted, and ran again
  fault,       ///< an injected fault fired on it
  crash,       ///< its entity terminated while handling it
  restart,     ///< it waited for its entity or its partition to start again
  redelivery,  ///< it was sent again
  refusal,     ///< its caller got an operational error
};
/// The spans' kinds, in the order of mark_kind.
inline constexpr std::array<std::string_view, 8> mark_names{"queue", "conflict", "repeat",     "fault",
                                                            "crash", "restart",  "redelivery", "refusal"};
constexpr std::string_view name_of(mark_kind k) noexcept { return mark_names[static_cast<std::size_t>(k)]; }

inline std::array<std::uint8_t, 8> new_span_id(random_source& from) noexcept {
  return std::bit_cast<std::array<std::uint8_t, 8>>(from.next() | 1U);  // all zero is not a span id
}

/// An ask to another shard has a span `serve` there, whose children are the spans of its delivery. Its id follows from that of the ask, so
/// a mark finds its ask also if that span is not kept. The reverse is the same function.
constexpr std::array<std::uint8_t, 8> serving_span_of(std::array<std::uint8_t, 8> ask) noexcept {
  ask.back() ^= 1U;
  return ask;
}

/// Records the actors' spans in the node's ring buffer. Thread-safe.
class span_recorder {
 public:
  span_recorder(const system_declaration& system, const clock& time, telemetry::trace_ring& traces, random_source& random,
                shard_position place)
      : system_(system), time_(time), traces_(traces), random_(random), place_(place) {}

  /// Records the span if the ring retains such spans.
  void record(const ended_span& ended);
  /// The same for a span of `context` that ends now, and follows from a record. It is named after the record's first event.
  void record_after(const storage::journal_record& r, std::string_view kind, std::uint16_t context, std::int64_t began_us,
                    bool failed = false, std::string_view note = {});
  /// Records the time that a request or an ask has waited for a slot, if the ring retains such spans.
  void record_queue(delivery& d, std::int64_t began_us, std::int64_t ended_us, bool refused);
  /// Returns a new trace for a timer that fires, and records its root span, which links to the span that set the timer.
  trace_context begin_trace(const storage::stored_message& timer);
  /// Records a mark, whatever the sampling. The note is public: it must not contain customer data.
  void mark(mark_kind kind, delivery& d, std::string_view note = {});
  /// The same for the command `what`, which the span `sender` has sent to `to`.
  void mark(mark_kind kind, std::string_view what, const storage::address& to, const trace_context& sender, std::string_view note);

 private:
  void keep(const ended_span& ended, std::int64_t took_us);

  const system_declaration& system_;
  const clock& time_;
  telemetry::trace_ring& traces_;
  random_source& random_;
  const shard_position place_;
};

}  // namespace crema::actors
