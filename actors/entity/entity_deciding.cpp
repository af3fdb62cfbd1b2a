// How a rule is run: on which state, when it must wait, and whether its decision counts.
#include <algorithm>

#include "actors/entity/entity.hpp"
#include "core/messages/forgotten.hpp"

namespace crema::actors {

namespace {

bool changes_nothing(const result<outcome>& o) noexcept { return o && o->events.empty() && o->asks.empty() && !o->has_effects(); }

// Whether a decision on the committed state holds, whichever way the pending steps end.
bool are_alike(const result<outcome>& on_committed, const result<outcome>& on_pending) noexcept {
  if (!on_committed) return !on_pending;
  if (changes_nothing(on_committed)) return !on_pending || changes_nothing(on_pending);
  return on_pending && on_committed->asks.empty() && on_pending->asks.empty() && on_committed->events.empty() == on_pending->events.empty();
}

}  // namespace

// Keeps the delivery until on_synced(). Returns synced::decision.
std::uint64_t entity::suspend(delivery_ptr d, decision_ptr so_far) {
  const auto decision = so_far ? ++asks_ : 0;
  if (so_far)
    (open_ = std::move(so_far))->cause = std::move(d);
  else
    stash_delivery(std::move(d));
  return decision;
}

// Looks again after a quarter of the time that the delivery has taken so far.
void entity::await_thread(delivery_ptr d, decision_ptr so_far) {
  const auto pause = std::clamp(milliseconds((shared_.time.steady_us() - d->began_us) / 4000), milliseconds(1), look_again_within);
  auto result = d->synced;
  send_after(this, pause, synced{std::move(result), suspend(std::move(d), std::move(so_far))});
}

void entity::await_sync(sync_goal goal, delivery_ptr d, decision_ptr so_far) {
  const auto decision = suspend(std::move(d), std::move(so_far));
  shared_.references->sync(goal, [self = caf::actor_cast<caf::actor_addr>(this), decision](const sync_result& r) {
    send_to(caf::actor_cast<caf::actor>(self), synced{std::make_shared<const sync_result>(r), decision});
  });
}

void entity::on_synced(const synced& s) {
  if (s.decision == 0) {
    busy_ = false;
    auto d = std::exchange(blocked_->slowed, nullptr);
    d->synced = s.result;
    if (std::exchange(blocked_->slowed_has_waited, false))
      blocked_->waiting.put_back(std::move(d));
    else
      decide_or_wait(std::move(d));
  } else if (open_ && s.decision == asks_) {
    auto d = std::move(open_->cause);
    d->synced = s.result;
    decide(d, std::move(open_), true);
  }
  go_on();
}

// Returns false, and leaves the delivery, if it must wait for another chain. `has_turn`: it overtakes none that wait.
bool entity::decide(delivery_ptr& d, decision_ptr so_far, bool has_turn) {
  enter(*d);
  deciding_ = so_far.get();
  try {
    auto made = progress::outdated;
    while (made == progress::outdated && (so_far || !is_obsolete(d))) {
      if (!thread_share_.acquire(d->sender, who_.guard.where.context)) {
        await_thread(std::move(d), std::move(so_far));
        return true;
      }
      made = try_to_decide(d, so_far, has_turn);
      thread_share_.release();
      if (made == progress::done || !so_far) continue;
      repeat(std::move(d), *so_far);
      return true;
    }
    if (made == progress::must_wait) d->synced.reset();
    return made != progress::must_wait;
  } catch (const std::exception& e) {
    thread_share_.release();
    record_handled(*d, true, "the handler threw an exception");
    const auto cause = cause_of(e, *d, so_far != nullptr);
    report_failure(std::move(d), e.what(), cause);
    return true;
  }
}

// Ends a delivery that must no longer be decided.
bool entity::is_obsolete(const delivery_ptr& d) {
  const bool is_late = d->deadline_ms != 0 && shared_.time.steady_ms() >= d->deadline_ms;
  if (!is_late && (!d->chain() || d->chain()->is_open())) return false;
  auto why = !is_late ? chain_has_ended()
                      : rejection::timed_out("The deadline passed before '" + declaration().name + "' could handle the request.");
  record_handled(*d, is_late, name_of(why.kind));
  refuse(d, std::move(why));
  return true;
}

// A named timer may be cancelled by a pending step.
bool entity::may_overlap(const delivery& d) const {
  return declaration().may_overlap(d.payload.type()) && !d.is_named_timer() && !d.has_looked_up;
}

// While another chain holds the aggregate, a command is decided on the committed state, and that counts only if it is an ask that changes
// nothing, or may overlap. The pending state must then give the same kind of decision: a pending step may have committed in another shard,
// and caused this command. An ask's intent continues from the pending state.
entity::progress entity::try_to_decide(delivery_ptr& d, decision_ptr& so_far, bool has_turn) {
  auto& transactions = shared_.transactions;
  const auto* const own = so_far ? so_far->chain.get() : d->chain().get();
  const auto seen = lock_ ? transactions.look(*lock_, own, state_) : lock_view{};
  const bool is_asked = d->is<delivery::ask>(), is_reentrant = open_ && open_->chain.get() == own;
  has_turn = has_turn || seen.has_own || is_reentrant;
  const bool is_free = has_turn && !seen.has_others && (!open_ || is_reentrant);
  const bool overlaps = !is_free && has_turn && !open_ && !seen.is_exclusive && may_overlap(*d);
  if (!is_free && (so_far || !(overlaps || (is_asked && !seen.has_own)))) return progress::must_wait;
  if (is_free && seen.has_own) state_ = transactions.pending_state(*lock_);

  if (d->is_named_timer() && shared_.dispatcher.timer_names().is_cancelled(d->ref())) {
    shared_.dispatcher.acknowledge(*d);
    return progress::done;
  }
  reference_data::reading references(*shared_.references, d->synced.get());
  const given inputs{shared_.records.now(), {},          who_.id, false, nullptr, so_far ? so_far->replies : std::span<const value>(),
                     &references,           d->principal};
  const auto run_rule = [&] { return so_far ? steps().decide(state_, d->payload, inputs, own_span_) : decide_first(*d, inputs); };
  auto decided = run_rule();
  const bool is_final = (changes_nothing(decided) && (is_asked || overlaps)) || (!decided && overlaps);
  if (!is_free && !references.needs()) {
    if (is_final ? seen.has_own : !overlaps) return progress::must_wait;
    if (seen.has_others) {
      auto committed = std::exchange(state_, transactions.pending_state(*lock_));
      auto on_pending = run_rule();
      if (!are_alike(decided, on_pending)) return progress::must_wait;
      if (is_asked && !is_final)
        decided = std::move(on_pending);
      else
        state_ = std::move(committed);
    }
  }
  if (references.was_used()) d->has_looked_up = true;
  if (overlaps && d->has_looked_up) return progress::outdated;
  if (is_reentrant && decided && !changes_nothing(decided)) {
    if (open_->root_of != nullptr)
      decided = rejection::conflict("This " + declaration().resource->singular + " cannot be changed by a request that it makes itself.");
    else if (!decided->asks.empty())
      return progress::must_wait;
  }

  if (const auto goal = references.needs()) {
    await_sync(*goal, std::move(d), std::move(so_far));
  } else if (const auto& failure = references.failure()) {
    record_handled(*d, true, name_of(failure->kind));
    if (d->is_durable())
      report_failure(std::move(d), failure->detail, handler_failed::cause::partner_unavailable);
    else
      refuse(d, *failure);
  } else {
    return act(d, so_far, decided, seen, inputs.now);
  }
  return progress::done;
}

// The decision before any ask, with the runtime's checks around it.
result<outcome> entity::decide_first(const delivery& d, const given& inputs) const {
  if (auto why = checks().precondition(d)) return std::move(*why);
  // A crash has kept the erasure from giving the aggregate this key.
  if (state_.version == 0 && d.payload.as<announce_erasure>() != nullptr) return nothing();
  auto decided = steps().decide(state_, d.payload, inputs, own_span_);
  if (auto why = decided ? checks().objection(d, *decided) : std::nullopt) return std::move(*why);
  return decided;
}

entity::progress entity::act(delivery_ptr& d, decision_ptr& so_far, result<outcome>& decided, const lock_view& seen, timestamp at) {
  if (decided && !decided->asks.empty()) {
    send_asks(d, std::move(*decided), so_far);
    return progress::done;
  }
  auto next = decided ? steps().folded(state_.fields, decided->events) : value();
  auto why = decided ? checks().postcondition(*d, *decided, next) : std::move(decided.why());
  if (!why) return record(d, so_far ? so_far->chain : d->chain(), *decided, std::move(next), seen, at);
  if (decided && d->is_durable()) throw std::length_error(why->detail);  // it has no caller to refuse, so it becomes a dead letter
  if (so_far) so_far->abort();
  record_handled(*d, false, name_of(why->kind));
  refuse(d, std::move(*why));
  return progress::done;
}

}  // namespace crema::actors
