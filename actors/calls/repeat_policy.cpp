#include "actors/calls/repeat_policy.hpp"

#include <algorithm>

#include "storage/journal/stored_journal.hpp"

namespace crema::actors {

namespace {

// The dispatcher gives up on a call, with the result "unknown", only if the call is past its time limit and has had at least this many
// attempts. Without this minimum, a call that had spent all of its time waiting in the queue would be given up at its first failure.
constexpr std::uint32_t tries_before_unknown = 5;

}  // namespace

repeat_policy::repeat_policy(const shard_dependencies& shard, const context_declaration& context, const service_settings& settings,
                             context_status& status, std::uint64_t first_sequence)
    : shard_(shard),
      context_(context),
      settings_(settings),
      status_(status),
      untried_from_(std::max(first_sequence, status.service.untried_from.load())) {}

// Returns the age of the call's record, including the time before any restart. The age does not decrease if the wall clock is set back.
milliseconds repeat_policy::age_of(call_attempt& c) const {
  const auto now_ms = shard_.time.steady_ms(), wall_ms = shard_.time.wall().ms;
  const auto& call = c.message->call;
  if (!c.state->recorded_ms) {
    const auto record = call ? nullptr : storage::read_record(*shard_.store.read(), c.state->ref.id.sequence, shard_.types);
    auto age = call ? wall_ms - call->recorded_at.ms : record ? wall_ms - record->at.ms : 0;
    // If the call was recorded in the future, either the old or the current clock is wrong. The service may then already have forgotten
    // the call's idempotency key, so treat the call as too old to repeat.
    if (call && -age > shard_.settings.clock_jump_min.count() && !is_untried(c)) age = c.declared_in(context_).repeatable_for.count();
    c.state->recorded_ms = now_ms - std::max<std::int64_t>(0, age);
  }
  return milliseconds(std::max(now_ms - *c.state->recorded_ms, call ? wall_ms - call->recorded_at.ms : 0));
}

bool repeat_policy::is_untried(const call_attempt& c) const {
  const auto& m = *c.message;
  const bool may_be_repeated = m.call && m.call->recorded_at < status_.service.lost_before;
  return c.state->ref.id.sequence >= untried_from_ && m.first_id.sequence == 0 && !may_be_repeated;
}

void repeat_policy::mark_tried(const call_attempt& c) {
  if (c.state->ref.id.sequence >= status_.service.untried_from) status_.service.untried_from = c.state->ref.id.sequence + 1;
}

milliseconds repeat_policy::repeatable_for(const call_attempt& c) const {
  const auto limit = settings_.repeatable_for_max;
  return limit.count() > 0 ? std::min(limit, c.declared_in(context_).repeatable_for) : c.declared_in(context_).repeatable_for;
}

milliseconds repeat_policy::time_to_send(call_attempt& c) const {
  const auto& call = c.declared_in(context_);
  if (call.only_reads) return milliseconds::max();
  const auto left = repeatable_for(c) - age_of(c);
  if (left.count() > 0) return left;
  // The time in which the call may be repeated has passed. A call that was never sent may still be sent once, unless it declares a lookup
  // (a query that asks the service for the call's outcome). Business rules rely on the lookup's answer, and a late attempt could make
  // that answer wrong.
  const bool is_current_notification = c.is_notification() && age_of(c) < shard_.settings.notify_age_max;
  const bool may_send_once = call.repeatable_for.count() == 0 || !call.make_lookup || is_current_notification;
  return may_send_once && is_untried(c) && !c.state->may_have_executed ? milliseconds::max() : left;
}

milliseconds repeat_policy::timeout_of(const call_attempt& c) const {
  return std::max(status_.settings.bulkhead.call_timeout, c.declared_in(context_).takes_up_to);
}

bool repeat_policy::may_repeat(call_attempt& c) const {
  return c.lookup || c.declared_in(context_).only_reads || age_of(c) < repeatable_for(c);
}

milliseconds repeat_policy::earlier_attempt_ends_in(const call_attempt& c) const {
  return is_untried(c) ? milliseconds(0) : milliseconds(started_ms_ - shard_.time.steady_ms()) + timeout_of(c);
}

std::optional<std::string> repeat_policy::reached_limit(call_attempt& c) const {
  const auto tries = c.state->tries;
  if (c.message->call) {
    if (tries < tries_before_unknown || age_of(c) < repeatable_for(c) + settings_.unknown_after) return std::nullopt;
    return "the call had no result within the time set by " + context_.name + ".unknownAfterMs";
  }
  if (tries >= shard_.settings.notify_tries_max) return "tried " + std::to_string(tries) + " times";
  if (age_of(c) >= shard_.settings.notify_age_max) return "older than notify.ageMaxMs";
  return std::nullopt;
}

milliseconds repeat_policy::pause_max(call_attempt& c) const {
  return c.message->call ? settings_.unknown_after : shard_.settings.notify_age_max - age_of(c);
}

}  // namespace crema::actors
