// A message of the request layer on its way between two nodes. Format: docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <crema/placement.hpp>
#include "actors/network/requests/message_kind.hpp"
#include "core/messages/completion.hpp"

namespace crema::actors {

/// Describes one attempt of a request. The reply repeats it.
struct request_header {
  message_kind kind{};
  repetition repeats{};
  shard_id to = 0, from = 0;           ///< the shard that is asked, and the shard of the endpoint that asks; also in a reply
  std::uint64_t session = 0;           ///< random: one run of the asking node
  std::uint64_t number = 0;            ///< grows within its session; 0: no reply is wanted
  std::uint64_t attempt = 0;           ///< grows within its request. The copies of an attempt go to one node, and name one term
  std::uint64_t term = 0;              ///< of the leader that is addressed; 0: the request is for the node, whether it leads or not
  std::uint64_t receiver_session = 0;  ///< at_most_once: only the process with this session may execute the request
  std::uint64_t oldest_open = 0;       ///< the sender waits for no request of this kind with a lower number
  std::int64_t time_left_ms = 0;       ///< until the sender's deadline; 0: it has none
  bool needs_key = false;              ///< keyed: another attempt may have been executed, or may be later
};

struct request_envelope {
  enum class type : std::uint8_t {
    request,
    response,
    decline  ///< the receiver has no response to this attempt, and never will have one
  };

  type is = type::request;
  request_header header;
  completion progress = completion::not_done;  ///< of the attempt that is declined
  std::string stamp = {};                      ///< see stamp_guard
  std::string payload = {};                    ///< the encoded request or response

  std::string encode() const;
  /// Throws decode_error.
  static request_envelope decode(std::string_view bytes);
};

/// Where a request has come from.
struct request_origin : request_header {
  std::optional<std::string> node;  ///< nothing: this process
};

}  // namespace crema::actors
