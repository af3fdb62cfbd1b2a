// How an injected fault acts on a delivery (docs/faults.md).
#include "actors/entity/entity.hpp"
#include "actors/execution/actor_scheduler.hpp"

namespace crema::actors {

void entity::resume_delayed() {
  auto& h = *blocked_;
  if (h.hung_by != 0 && shared_.faults.lasts(h.hung_by, shared_.time.steady_ms()))
    return send_after(this, look_again_within, delay_ended{});
  h.hung_by = 0;
  busy_ = false;
  decide(std::exchange(h.slowed, nullptr));
  go_on();
}

// Returns true if an injected fault took over the delivery.
bool entity::intercept_by_fault(delivery_ptr& d) {
  const auto hit = shared_.faults.at_handler(declaration().index, who_.id, shared_.time.steady_ms());
  if (!hit) return false;
  if (state_.version > 0) note_stored_data(*d);  // the state may have been loaded only now
  shared_.spans.mark(hit->kind == fault_kind::crash ? mark_kind::crash : mark_kind::fault, *d, note_of(*hit));
  // Virtual time has no thread to hold and no process to crash, so there these faults are imitated.
  if (is_real_bug(hit->kind) && actor_scheduler::pool_of(home_system()) != nullptr) return misbehave_in_step(*hit, d);
  switch (hit->kind) {
    case fault_kind::throws: {
      const auto error = "the injected fault " + std::to_string(hit->fault) + " threw";
      process::quarantine::note_exception(step_);
      record_handled(*d, true, error);
      report_failure(std::move(d), error);
      break;
    }
    case fault_kind::segfault:
    case fault_kind::crash:
      // The supervisor must learn of the termination before the delivery returns to it.
      ending_ = true;
      send_to(supervisor_, entity_ended{who_.id, who_.incarnation});
      quit(caf::exit_reason::kill);
      d.reset();
      break;
    default:
      stash_delivery(std::move(d));
      blocked_->hung_by = hit->kind == fault_kind::hang || hit->kind == fault_kind::loop ? hit->fault : 0;
      send_after(this, blocked_->hung_by != 0 ? look_again_within : milliseconds(hit->delay_ms), delay_ended{});
  }
  return true;
}

// Returns true if the delivery is quarantined.
bool entity::misbehave_in_step(const fired_fault& f, delivery_ptr& d) try {
  steps().run([&f, now_ms = shared_.time.steady_ms()] { misbehave(f, now_ms); });
  return false;
} catch (const process::quarantined& e) {
  report_failure(std::move(d), e.what(), handler_failed::cause::fatal);
  return true;
}

}  // namespace crema::actors
