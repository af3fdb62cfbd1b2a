// How a message gets into an actor's mailbox (docs/adr/0076). A message is one value of any type. Thread-safe.
//
// CAF's own send() compiles 250 functions for each type, to print, copy and serialise it. These messages never leave the process.
#pragma once

#include <caf/actor.hpp>
#include <caf/mailbox_element.hpp>
#include <chrono>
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

void enqueue(const caf::actor& to, caf::mailbox_element_ptr sent);
void schedule(const caf::actor& to, std::chrono::nanoseconds delay, caf::mailbox_element_ptr sent);

/// What is sent to nobody, or to an actor that has ended, is destroyed.
template <class Message>
void send_to(const caf::actor& to, Message message) {
  enqueue(to, caf::mailbox_element_ptr(new envelope<Message>(std::move(message))));
}

template <class Message>
void send_after(const caf::actor& to, std::chrono::nanoseconds delay, Message message) {
  schedule(to, delay, caf::mailbox_element_ptr(new envelope<Message>(std::move(message))));
}

}  // namespace crema::actors
