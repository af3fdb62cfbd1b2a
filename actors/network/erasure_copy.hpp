#pragma once

#include <string>
#include <string_view>

#include "actors/network/requests/message_kind.hpp"
#include "storage/erasure/erasure.hpp"

namespace crema::actors {

/// A request with which two shards exchange their progress in erasing personal data. The receiving shard merges the sender's durable state
/// of the erasure into its own state, and responds with its own state. Format: docs/internals/formats/peer-protocol.md.
struct erasure_copy {
  static constexpr auto kind = message_kind::share_erasure;
  using response = erasure_copy;

  storage::erasure state;

  std::string encode() const { return state.encode(); }
  /// Throws decode_error.
  static erasure_copy decode(std::string_view bytes) { return {storage::erasure::decode(bytes)}; }
};

}  // namespace crema::actors
