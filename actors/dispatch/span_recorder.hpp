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
  std::uint64_t id = 0;  ///< the aggregate's id
  /// The span's own trace context. A span without children may leave the span id zero, and the recorder then generates an id.
  trace_context own;
  std::array<std::uint8_t, 8> parent{};
  std::int64_t began_us = 0;
  std::int64_t ended_us = 0;  ///< 0 means that the span ends now
  bool failed = false;
  std::string_view note = {};
  std::shared_ptr<const http_exchange> http = {};
  /// True if the span must be kept even if its trace is not sampled, because its delivery was delayed or failed.
  bool marked = false;
  const trace_context* link = nullptr;
};

/// A mark is a trace span that says why a delivery was delayed or failed. The parent of a mark is the sender's span, so the marks of all
/// attempts of one delivery appear together.
enum class mark_kind : std::uint8_t {
  queue,       ///< the delivery waited for a slot of a bulkhead, or of the node
  conflict,    ///< the delivery waited for another transaction
  repeat,      ///< the transaction was aborted, and ran again
  fault,       ///< an injected fault affected the delivery
  crash,       ///< the entity terminated while it was handling the delivery
  restart,     ///< the delivery waited for its entity or its partition to restart
  redelivery,  ///< the delivery was sent again
  rejection,   ///< the caller got an operational error, such as a timeout
};
/// The span kind under which each mark is recorded, in the order of mark_kind.
inline constexpr std::array<std::string_view, 8> mark_names{"queue", "conflict", "repeat",     "fault",
                                                            "crash", "restart",  "redelivery", "rejection"};
constexpr std::string_view name_of(mark_kind k) noexcept { return mark_names[static_cast<std::size_t>(k)]; }

inline std::array<std::uint8_t, 8> new_span_id(random_source& from) noexcept {
  return std::bit_cast<std::array<std::uint8_t, 8>>(from.next() | 1U);  // a span id must not be zero
}

/// An ask to another shard has two spans: `ask` in the sending shard, and `serve` in the receiving shard. Given the id of either span, this
/// function returns the id of the other. The children of `serve` can thus be linked to `ask` even if `serve` itself was not kept.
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

  /// Records the span if the ring buffer wants it, which depends on the sampling, the duration and the outcome.
  void record(const ended_span& ended);
  /// False if record() would discard a span that has not failed. Most spans are discarded, so this saves building them.
  bool may_keep(const trace_context& own, bool marked, std::int64_t took_us) const noexcept {
    return marked || traces_.wants(own.sampled, false, took_us);
  }
  /// Like record(), for a span in `context` that was caused by the record `r` and ends now. The span is named after the record's first
  /// event.
  void record_after(const storage::journal_record& r, std::string_view kind, std::uint16_t context, std::int64_t began_us,
                    bool failed = false, std::string_view note = {});
  /// Records a span for the time that a request or an ask has waited in a queue, if the ring buffer's sampling selects the span.
  void record_queue(delivery& d, std::int64_t began_us, std::int64_t ended_us, bool rejected);
  /// Returns a new trace for a timer that fires, and records its root span, which links to the span that set the timer.
  trace_context begin_trace(const storage::stored_message& timer);
  /// Records a span that says why the delivery was delayed or failed, even if the trace is not sampled. The note is public: it must not
  /// contain customer data.
  void mark(mark_kind kind, delivery& d, std::string_view note = {});
  /// Records a span that says why the command `what` to the aggregate `to` was delayed or failed. Use this overload if there is no delivery
  /// object. `sender` is the span that sent the command.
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
