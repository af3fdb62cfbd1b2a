#pragma once

#include "actors/network/requests/responder.hpp"

namespace crema::actors {

/// A request from another shard, as it arrives in the mailbox of the actor that serves it. If the actor does not respond, the request layer
/// of the sending node sends the request again.
template <class Message, class Response = typename Message::response>
struct incoming {
  shard_id from = 0;
  Message what;
  responder<Response> respond;
};

/// A one-way message from another shard, as it arrives in an actor's mailbox. It gets no response.
template <class Message>
struct incoming<Message, void> {
  shard_id from = 0;
  Message what;
};

}  // namespace crema::actors
