// A message of the request layer on its way between two nodes. Format: docs/internals/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <crema/placement.hpp>
#include "actors/network/requests/message_kind.hpp"
#include "core/messages/completion.hpp"

namespace crema::actors {

/// Describes one attempt of a request. The reply carries the same header.
struct request_header {
  message_kind kind{};
  repetition repeats{};
  /// `to` is the shard that receives the request, and `from` is the shard that sent it. A reply has the same values as its request.
  shard_id to = 0, from = 0;
  std::uint64_t session = 0;  ///< a random id of the sending process, new at each start
  /// Identifies the request, and increases within a session. It is 0 for a one-way message.
  std::uint64_t number = 0;
  /// Increases with each attempt of the request. An attempt may be transmitted several times, but always to the same node and with the same
  /// Raft term.
  std::uint64_t attempt = 0;
  /// The term of the addressed leader. It is 0 if the request is for the node itself, whether or not the node is the leader.
  std::uint64_t term = 0;
  /// For a request with repetition::at_most_once: the session id of the only process that may execute the request. A node that has
  /// restarted has another id, and declines the request.
  std::uint64_t receiver_session = 0;
  /// The sender no longer waits for any request of this kind with a lower number, so the receiver can drop those replies.
  std::uint64_t oldest_open = 0;
  std::int64_t time_left_ms = 0;  ///< the time until the sender's deadline; 0 if there is no deadline
  /// For a request with repetition::keyed: true if the receiver must use an idempotency key, because another attempt of the request may
  /// also be executed.
  bool needs_key = false;
};

struct request_envelope {
  enum class type : std::uint8_t {
    request,
    response,
    decline  ///< the receiver will never send a response to this attempt
  };

  type is = type::request;
  request_header header;
  completion progress = completion::not_done;  ///< in a decline: whether the attempt may have been executed
  std::string stamp = {};                      ///< bytes that the receiving shard checks before it accepts the message (see stamp_guard)
  std::string payload = {};                    ///< the encoded request or response

  std::string encode() const;
  /// Throws decode_error.
  static request_envelope decode(std::string_view bytes);
};

/// The header of a received request, together with the node that sent it.
struct request_origin : request_header {
  std::optional<std::string> node;  ///< empty if the request came from this process
};

}  // namespace crema::actors
