#include "actors/execution/base_actor.hpp"

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>

#include "actors/execution/actor_scheduler.hpp"

#if defined(__SANITIZE_THREAD__)
#include <sanitizer/tsan_interface.h>
#endif

namespace crema::actors {

namespace {

caf::empty_type_erased_tuple no_content;

// CAF itself is not built for the thread sanitizer, which therefore cannot see that a mailbox hands memory over from one thread to the
// next. These annotations declare that ordering. In other builds they do nothing.
#if defined(__SANITIZE_THREAD__)
void happens_before(const void* by) { __tsan_release(const_cast<void*>(by)); }
void happens_after(const void* by) { __tsan_acquire(const_cast<void*>(by)); }
#else
void happens_before(const void*) {}
void happens_after(const void*) {}
#endif

}  // namespace

sealed_envelope::sealed_envelope() : caf::mailbox_element(nullptr, caf::make_message_id(), {}) {}
caf::type_erased_tuple& sealed_envelope::content() { return no_content; }
const caf::type_erased_tuple& sealed_envelope::content() const { return no_content; }
caf::message sealed_envelope::move_content_to_message() { return {}; }
caf::message sealed_envelope::copy_content_to_message() const { return {}; }

void schedule(const caf::actor& to, std::chrono::nanoseconds delay, caf::mailbox_element_ptr sent) {
  if (!to) return;
  auto& timers = to->home_system().clock();
  timers.schedule_message(timers.now() + delay, caf::actor_cast<caf::strong_actor_ptr>(to), std::move(sent));
}

// CAF terminates an actor that has no behavior, so every actor gets this dummy behavior.
caf::behavior base_actor::stay_alive() {
  return {[](caf::ok_atom) {}};
}

[[gnu::flatten]] caf::mailbox_element_ptr base_actor::next_message() {
  mailbox_.fetch_more();
  happens_after(this);
  auto& urgent = std::get<urgent_queue_index>(mailbox_.queue().queues());
  return urgent.empty() ? std::get<normal_queue_index>(mailbox_.queue().queues()).take_front() : urgent.take_front();
}

void base_actor::run_in_context(std::uint16_t context) noexcept { group_ = actor_scheduler::group_of(context); }

// try_block() marks an empty mailbox as waiting for a message. From then on, another thread may run this actor, so this function must not
// access the actor after try_block() has succeeded.
caf::resumable::resume_result base_actor::resume(caf::execution_unit* host, std::size_t messages_max) {
  happens_after(this);
  if (!activate(host)) return done;
  if (abandoned_with_) {
    on_abandoned(*abandoned_with_);
    quit(caf::sec::runtime_error);
    finalize();
    return done;
  }
  for (std::size_t taken = 0; taken < messages_max && process::worker_pool::may_continue(group_); ++taken) {
    if (const auto message = next_message()) {
      const auto result = reactivate(*message);
      if (result == activation_result::terminated || (result != activation_result::success && finalize())) return done;
    }
    happens_before(this);
    if (mailbox_.try_block()) return awaiting_message;
  }
  return resume_later;
}

caf::invoke_message_result base_actor::consume(caf::mailbox_element& element) {
  current_element_ = &element;
  return dispatch_ && dispatch_(element) ? caf::invoke_message_result::consumed : caf::event_based_actor::consume(element);
}

void await_all_actors(const caf::actor_system& actors) {
  actors.await_all_actors_done();
  happens_after(&actors);
}

#if defined(__SANITIZE_THREAD__)

void base_actor::launch(caf::execution_unit* host, bool lazy, bool hide) {
  happens_before(this);  // publishes the creator's writes
  caf::event_based_actor::launch(host, lazy, hide);
}

void base_actor::enqueue(caf::mailbox_element_ptr element, caf::execution_unit* host) {
  happens_before(this);
  caf::event_based_actor::enqueue(std::move(element), host);
}

bool base_actor::cleanup(caf::error&& reason, caf::execution_unit* host) {
  happens_before(this);  // publishes the writes of on_exit
  happens_before(&home_system());
  return caf::event_based_actor::cleanup(std::move(reason), host);
}

void base_actor::on_destroy() {
  happens_after(this);  // runs on the thread that drops the last handle
  caf::event_based_actor::on_destroy();
}

#endif

}  // namespace crema::actors
