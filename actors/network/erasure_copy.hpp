#pragma once

#include <string>
#include <string_view>

#include "actors/network/requests/message_kind.hpp"
#include "storage/erasure/erasure.hpp"

namespace crema::actors {

/// One shard's durable copy of an erasure. The receiver merges it, and responds with its own. Format: docs/formats/peer-protocol.md.
struct erasure_copy {
  static constexpr auto kind = message_kind::share_erasure;
  using response = erasure_copy;

  storage::erasure state;

  std::string encode() const { return state.encode(); }
  /// Throws decode_error.
  static erasure_copy decode(std::string_view bytes) { return {storage::erasure::decode(bytes)}; }
};

}  // namespace crema::actors
