// The one place that decides whether a transaction runs again. The other parts of the kernel only note what has happened to an attempt.
#pragma once

#include <cstdint>

#include <crema/result.hpp>

namespace crema::kernel {

/// Whether a rejection is an operational failure, such as a timeout or overload, rather than the decision of a business rule.
constexpr bool is_operational_error(rejection_kind k) noexcept {
  return k == rejection_kind::failed || k == rejection_kind::timed_out || k == rejection_kind::stopped || k == rejection_kind::overloaded ||
         k == rejection_kind::fenced;
}

/// Something that keeps one attempt of a transaction from committing, and that is no fault of its command. The numbers are sent between
/// shards. Of several setbacks, the one with the highest number is kept.
enum class setback : std::uint8_t {
  none = 0,
  deadlock = 1,             ///< it is the youngest transaction of a deadlock
  lost_work = 2,            ///< an actor or a shard may have lost one of its asks, locks or intents
  restart = 3,              ///< a shard or a context that it needs is starting or stopping
  late_lock = 4,            ///< it needs another lock after it has released one
  aborted_predecessor = 5,  ///< one of its steps was prepared behind the step of a transaction that has aborted
  refuted_overlap = 6,      ///< a tentative step, or a decision that used its reply, came out differently when it was prepared
};

/// A decision that cannot be completed, because an ask has failed or the transaction has ended.
struct failed_decision {
  rejection_kind why = rejection_kind::overloaded;
  kernel::setback setback = setback::none;
  bool is_coordinator = false;
  bool waits_for_itself = false;    ///< the transaction's asks form a cycle, which another attempt would form again
  bool is_durable = false;          ///< the command is a durable message, which has no caller
  bool has_failure_events = false;  ///< the rule has named events for the case that its asks fail
  bool has_waited = false;          ///< the transaction has waited for a lock
};

enum class ending : std::uint8_t {
  retry,                  ///< run the transaction again, unseen by its client
  retry_without_overlap,  ///< likewise, but take exclusive locks for the steps that are declared to overlap
  leave_to_coordinator,   ///< reject the ask; the coordinator will find the setback
  record_failure,         ///< record the events that the rule has named, and then reject the command
  reject,
  redeliver,            ///< deliver the message again, and count the attempt towards a dead letter
  redeliver_uncounted,  ///< likewise, but a participant was only unavailable, so the attempt does not count
};

constexpr ending ending_of(const failed_decision& f) noexcept {
  if (f.setback != setback::none && !(f.is_coordinator && f.waits_for_itself)) {
    if (!f.is_coordinator) return ending::leave_to_coordinator;
    return f.setback == setback::refuted_overlap ? ending::retry_without_overlap : ending::retry;
  }
  if (!f.is_durable || !is_operational_error(f.why))
    return f.is_coordinator && f.has_failure_events ? ending::record_failure : ending::reject;
  const bool has_failed = f.why == rejection_kind::failed || (f.why == rejection_kind::timed_out && !f.has_waited);
  return has_failed ? ending::redeliver : ending::redeliver_uncounted;
}

}  // namespace crema::kernel
