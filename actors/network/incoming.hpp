#pragma once

#include "actors/network/requests/responder.hpp"

namespace crema::actors {

/// A request of another shard, in the mailbox of the actor that serves it. If the actor does not respond, the sender's layer repeats it.
template <class Message, class Response = typename Message::response>
struct incoming {
  shard_id from = 0;
  Message what;
  responder<Response> respond;
};

/// Likewise, a message that wants no response.
template <class Message>
struct incoming<Message, void> {
  shard_id from = 0;
  Message what;
};

}  // namespace crema::actors
