// Message passing and dispatch for Crema's actors (ADR 69). A message is a single value of any type. Sending is thread-safe.
//
// CAF's own send() is not used, because it compiles 250 functions for each message type to print, copy and serialise it, and Crema's
// messages never leave the process. Streams, receive timeouts and skipped messages are not supported, which saves CAF's checks for these
// features on each message.
#pragma once

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/mailbox_element.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <typeinfo>
#include <utility>

namespace crema::actors {

/// A mailbox element that appears empty to CAF. Only base_actor reads the message inside.
class sealed_envelope : public caf::mailbox_element {
 public:
  sealed_envelope();
  caf::type_erased_tuple& content() override;
  const caf::type_erased_tuple& content() const override;
  caf::message move_content_to_message() override;
  caf::message copy_content_to_message() const override;
};

template <class Message>
struct envelope final : sealed_envelope {
  explicit envelope(Message&& m) : message(std::move(m)) {}
  Message message;
};

void schedule(const caf::actor& to, std::chrono::nanoseconds delay, caf::mailbox_element_ptr sent);

/// Sends a message to an actor. If the handle is empty or the actor has terminated, the message is destroyed.
template <class Message>
void send_to(const caf::actor& to, Message message) {
  if (to) to->enqueue(caf::mailbox_element_ptr(new envelope<Message>(std::move(message))), nullptr);
}

template <class Message>
void send_after(const caf::actor& to, std::chrono::nanoseconds delay, Message message) {
  schedule(to, delay, caf::mailbox_element_ptr(new envelope<Message>(std::move(message))));
}

/// The base class of all Crema actors.
class base_actor : public caf::event_based_actor {
 public:
  using caf::event_based_actor::enqueue;
  using caf::event_based_actor::event_based_actor;

  resume_result resume(caf::execution_unit* host, std::size_t messages_max) override;
  caf::invoke_message_result consume(caf::mailbox_element& element) override;
  /// Called when the watchdog has abandoned a step of this actor, so that the current message will never finish. The next resume()
  /// terminates the actor.
  void abandon(const std::string& report) { abandoned_with_ = std::make_unique<std::string>(report); }

#if defined(__SANITIZE_THREAD__)
  void launch(caf::execution_unit* host, bool lazy, bool hide) override;
  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* host) override;
  bool cleanup(caf::error&& reason, caf::execution_unit* host) override;
  void on_destroy() override;
#endif

 protected:
  /// Call this in an actor that runs application code. While the steps of this context are slow, the actor then runs on threads that are
  /// reserved for the context, so that it does not delay other contexts.
  void run_in_context(std::uint16_t context) noexcept;
  /// Called before on_exit() if the watchdog has given up on a step of this actor. The step may still be running, so this function and
  /// on_exit() must not free anything that the step can access.
  virtual void on_abandoned(const std::string& /*report*/) {}

  /// Installs the message handlers; call it from make_behavior(). Each handler takes one argument, and receives the messages of that type.
  /// The handlers are tried in order, so put the handler of the most frequent message first.
  template <class... Handler>
  caf::behavior handle(Handler... handlers) {
    dispatch_ = [handlers...](caf::mailbox_element& element) { return (offer(element, handlers, &Handler::operator()) || ...); };
    return stay_alive();
  }

 private:
  // Comparing the addresses of type_info objects is safe, because Crema is linked as one program, in which each type has one type_info.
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
  std::unique_ptr<std::string> abandoned_with_;
  std::size_t group_ = 0;  // the actor's group in the worker pool
};

/// Waits until all actors have terminated. Afterwards, all writes of the actors are visible to the caller.
void await_all_actors(const caf::actor_system& actors);

}  // namespace crema::actors
