// Message passing and dispatch for actors (docs/adr/0069). A message is one value of any type.
//
// CAF's own send() compiles 250 functions for each type, to print, copy and serialise it; these messages never leave the process. Streams,
// receive time-outs and skipped messages are not supported, which saves CAF's checks for them on each message. Sending is thread-safe.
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

/// To CAF, it is empty: only base_actor looks inside.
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

/// The message is destroyed if the handle is empty or the actor has terminated.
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
  /// Its present message will never finish, because the watchdog has abandoned a step. The next resume() terminates the actor.
  void abandon(const std::string& report) { abandoned_with_ = std::make_unique<std::string>(report); }

#if defined(__SANITIZE_THREAD__)
  void launch(caf::execution_unit* host, bool lazy, bool hide) override;
  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* host) override;
  bool cleanup(caf::error&& reason, caf::execution_unit* host) override;
  void on_destroy() override;
#endif

 protected:
  /// For an actor that runs an author's code: while the steps of this context are slow, it runs on the context's own threads.
  void run_in_context(std::uint16_t context) noexcept;
  /// Precedes on_exit() of an abandoned actor. Neither may free what the step can still see.
  virtual void on_abandoned(const std::string& /*report*/) {}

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
  std::unique_ptr<std::string> abandoned_with_;
  std::size_t group_ = 0;  // in the worker pool
};

/// After this returns, all writes of the actors are visible to the caller.
void await_all_actors(const caf::actor_system& actors);

}  // namespace crema::actors
