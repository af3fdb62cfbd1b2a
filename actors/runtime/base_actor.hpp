// What every actor of Crema derives from: CAF's event-based actor, with a shorter way from its mailbox to a handler (docs/adr/0076).
//
// Streams, receive time-outs and skipped messages do not work here. CAF looks for all of them with each message.
#pragma once

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <functional>
#include <typeinfo>

#include "actors/runtime/envelope.hpp"

namespace crema::actors {

class base_actor : public caf::event_based_actor {
 public:
  using caf::event_based_actor::enqueue;
  using caf::event_based_actor::event_based_actor;

  resume_result resume(caf::execution_unit* host, std::size_t messages_max) override;
  caf::invoke_message_result consume(caf::mailbox_element& element) override;

#if defined(__SANITIZE_THREAD__)
  void launch(caf::execution_unit* host, bool lazy, bool hide) override;
  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* host) override;
  bool cleanup(caf::error&& reason, caf::execution_unit* host) override;
  void on_destroy() override;
#endif

 protected:
  /// For make_behavior(). Each handler takes messages of one value, by its type; the most frequent comes first.
  template <class... Handler>
  caf::behavior handle(Handler... handlers) {
    dispatch_ = [handlers...](caf::mailbox_element& element) { return (offer(element, handlers, &Handler::operator()) || ...); };
    return stay_alive();
  }

 private:
  // Crema is linked as one program, so a type has one type_info.
  template <class Handler, class Message>
  static bool offer(caf::mailbox_element& element, const Handler& to, void (Handler::*)(Message) const) {
    using typed = envelope<std::decay_t<Message>>;
    if (&typeid(element) != &typeid(typed)) return false;
    to(static_cast<typed&>(element).message);
    return true;
  }
  static caf::behavior stay_alive();
  caf::mailbox_element_ptr next_message();

  std::function<bool(caf::mailbox_element&)> dispatch_;
};

/// Afterwards the caller sees all that they did.
void await_all_actors(const caf::actor_system& actors);

}  // namespace crema::actors
