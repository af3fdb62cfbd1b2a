// How an injected fault acts on a delivery (docs/reference/faults.md).
#include "actors/entity/entity.hpp"
#include "actors/execution/actor_scheduler.hpp"

namespace crema::actors {

void entity::resume_delayed() {
  auto& h = *blocked_;
  if (h.hung_by != 0 && shared_.faults.lasts(h.hung_by, shared_.time.steady_ms()))
    return send_after(this, retry_interval_max, delay_ended{});
  h.hung_by = 0;
  busy_ = false;
  decide(std::exchange(h.delayed, nullptr));
  run_ready_work();
}

// Returns true if an injected fault took over the delivery.
bool entity::intercept_by_fault(delivery_ptr& d) {
  const auto hit = shared_.faults.at_handler(e_.declaration().index, e_.identity.id, shared_.time.steady_ms());
  if (!hit) return false;
  if (e_.state.version > 0) e_.note_stored_data(*d);  // repeats the check in e_.enter(), which may have run before the state was loaded
  shared_.spans.mark(hit->kind == fault_kind::crash ? mark_kind::crash : mark_kind::fault, *d, note_of(*hit));
  // With real threads, a fault such as an endless loop or a segfault really happens. A test in virtual time has no thread to block and no
  // process to crash, so the switch below imitates the fault.
  if (is_real_bug(hit->kind) && actor_scheduler::pool_of(home_system()) != nullptr) return misbehave_in_step(*hit, d);
  switch (hit->kind) {
    case fault_kind::throws: {
      const auto error = "the injected fault " + std::to_string(hit->fault) + " threw";
      process::quarantine::record_exception(e_.step);
      e_.record_handled(*d, true, error);
      e_.report_failure(std::move(d), error);
      break;
    }
    case fault_kind::segfault:
    case fault_kind::crash:
      // Destroying the delivery sends it back to the supervisor. The supervisor must know by then that this entity has terminated, so tell
      // the supervisor first.
      e_.is_ending = true;
      send_to(e_.supervisor, entity_ended{e_.identity.id, e_.identity.incarnation});
      quit(caf::exit_reason::kill);
      d.reset();
      break;
    default:
      stash_delivery(std::move(d));
      blocked_->hung_by = hit->kind == fault_kind::hang || hit->kind == fault_kind::loop ? hit->fault : 0;
      send_after(this, blocked_->hung_by != 0 ? retry_interval_max : milliseconds(hit->delay_ms), delay_ended{});
  }
  return true;
}

// Makes the fault happen inside a real step, for example as an endless loop. Returns true if the step was not run because it is quarantined
// after an earlier crash or hang.
bool entity::misbehave_in_step(const fired_fault& f, delivery_ptr& d) try {
  e_.steps().run([&f, now_ms = shared_.time.steady_ms()] { simulate_bug(f, now_ms); });
  return false;
} catch (const process::quarantined& e) {
  e_.report_failure(std::move(d), e.what(), handler_failed::cause::fatal);
  return true;
}

}  // namespace crema::actors
