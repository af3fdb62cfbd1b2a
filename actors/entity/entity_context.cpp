#include "actors/entity/entity_context.hpp"

#include <utility>

namespace crema::actors {

void entity_context::enter(delivery& d) {
  current = &d;
  own_span = d.trace;
  own_span.span_id = d.span_id;
  began_us = d.began_us;
  step = {command_name(d.payload), declaration().name, identity.id, d.identity(), d.sender};
  if (d.uses_stored_data || state.version > 0) note_stored_data(d);
}

void entity_context::note_stored_data(delivery& d) {
  d.uses_stored_data = true;
  step.sender = {};
}

// A redelivery gets no `wait` span, because the entity that first received the delivery has already recorded that span.
void entity_context::record_wait(const delivery& d) const {
  if (d.attempts > 0 || d.returns > 0 || !shared.spans.may_keep(d.trace, false, began_us - d.sent_us)) return;
  auto own = d.trace;
  own.span_id = {};
  shared.spans.record({"wait", command_name(d.payload), declaration().index, identity.id, own, d.trace.span_id, d.sent_us, began_us});
}

void entity_context::record_handled(const delivery& d, bool failed, std::string_view note) const {
  if (!failed && !shared.spans.may_keep(own_span, d.marked, shared.time.steady_us() - began_us)) return;
  shared.spans.record({"handle",
                       command_name(d.payload),
                       declaration().index,
                       identity.id,
                       own_span,
                       d.trace.span_id,
                       began_us,
                       0,
                       failed,
                       note,
                       {},
                       d.marked});
}

bool entity_context::ensure_lock() {
  if (lock) return true;
  lock = shared.transactions.locks.make(self(), state, identity.guard);
  take_latch();
  if (!lock) end();
  return lock != nullptr;
}

void entity_context::take_latch() noexcept {
  if (lock && !is_batching()) (latched_ = lock.get())->latch.take(this);
}

bool entity_context::try_take_latch() noexcept {
  if (lock && lock->latch.try_take(this)) latched_ = lock.get();
  return latched_ != nullptr;
}

void entity_context::release_latch() noexcept {
  if (latched_ != nullptr) std::exchange(latched_, nullptr)->latch.release(this);
}

void entity_context::end() {
  is_ending = true;
  actor.quit();
}

void entity_context::report_failure(delivery_ptr d, const std::string& error, handler_failed::cause is) {
  shared.spans.mark(mark_kind::crash, *d,
                    is == handler_failed::cause::participant_unavailable ? "a participant was unavailable" : "its handler failed");
  is_ending = true;
  send_to(supervisor ? supervisor : shared.directory.partition(identity.guard.where).get(),
          handler_failed{identity.id, identity.incarnation, std::move(d), error, is});
  actor.quit(caf::sec::runtime_error);
}

}  // namespace crema::actors
