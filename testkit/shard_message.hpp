#pragma once

#include "actors/network/requests/request_envelope.hpp"

namespace crema::testing {

/// A request or a reply on its way between the virtual nodes of two shards.
struct shard_message {
  actors::request_envelope envelope;

  bool is_reply() const noexcept { return envelope.is != actors::request_envelope::type::request; }
  shard_id from() const noexcept { return is_reply() ? envelope.header.to : envelope.header.from; }
  shard_id to() const noexcept { return is_reply() ? envelope.header.from : envelope.header.to; }

  /// Whether this is a request of the type `Message`, or a reply to such a request.
  template <class Message>
  bool is_about() const noexcept {
    return envelope.header.kind == Message::kind;
  }
  /// Whether this is a request of the type `Message`.
  template <class Message>
  bool is() const noexcept {
    return is_about<Message>() && !is_reply();
  }
  /// Whether this is the response to a request of the type `Message`.
  template <class Message>
  bool responds_to() const noexcept {
    return is_about<Message>() && envelope.is == actors::request_envelope::type::response;
  }
};

}  // namespace crema::testing
