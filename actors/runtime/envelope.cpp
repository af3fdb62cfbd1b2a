#include "actors/runtime/envelope.hpp"

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>

namespace crema::actors {

namespace {
caf::empty_type_erased_tuple no_content;
}

sealed_envelope::sealed_envelope() : caf::mailbox_element(nullptr, caf::make_message_id(), {}) {}
caf::type_erased_tuple& sealed_envelope::content() { return no_content; }
const caf::type_erased_tuple& sealed_envelope::content() const { return no_content; }
caf::message sealed_envelope::move_content_to_message() { return {}; }
caf::message sealed_envelope::copy_content_to_message() const { return {}; }

void enqueue(const caf::actor& to, caf::mailbox_element_ptr sent) {
  if (to) to->enqueue(std::move(sent), nullptr);
}

void schedule(const caf::actor& to, std::chrono::nanoseconds delay, caf::mailbox_element_ptr sent) {
  if (!to) return;
  auto& timers = to->home_system().clock();
  timers.schedule_message(timers.now() + delay, caf::actor_cast<caf::strong_actor_ptr>(to), std::move(sent));
}

}  // namespace crema::actors
