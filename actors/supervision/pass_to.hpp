#pragma once

#include <utility>

#include "actors/dispatch/directory.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/network/incoming.hpp"
#include "actors/network/requests/request_endpoint.hpp"

namespace crema::actors {

/// Routes one kind of message from other shards to an actor. While that actor is not running, a message is dropped, and the sender's
/// request layer sends it again.
template <class Message>
void pass_to(handle_slot& receiver, request_endpoint& network) {
  network.handle<Message>([&receiver](shard_id from, const Message& message, auto... respond) {
    send_to(receiver.get(), incoming<Message>{from, message, std::move(respond)...});
  });
}

}  // namespace crema::actors
