// The requests between the hosts of a shard. They travel through the request layer. FROZEN: docs/internals/formats/peer-protocol.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "actors/network/requests/request_envelope.hpp"
#include "cluster/facade/forwarded.hpp"
#include "cluster/host/context/host_messages.hpp"

namespace crema::cluster {

struct read_index_response {
  std::uint64_t index = 0;  ///< covers all changes that were acknowledged before the request

  std::string encode() const { return cluster::encode(index); }
  static read_index_response decode(std::string_view bytes) { return {cluster::decode<std::uint64_t>(bytes)}; }
};

struct read_index_request {
  static constexpr auto kind = actors::message_kind::read_index;
  using response = read_index_response;

  /// The number that linearizable_reads gave the request. If the leader is the local node, it passes this number on to Raft.
  std::uint64_t request_id = 0;

  std::string encode() const { return cluster::encode(request_id); }
  static read_index_request decode(std::string_view bytes) { return {cluster::decode<std::uint64_t>(bytes)}; }
};

/// Sent by a leader that shuts down without a successor. It goes to the nodes that have no replica, and tells them to hold their requests
/// until the leader has restarted (ADR 156).
struct shutdown_notice {
  static constexpr auto kind = actors::message_kind::shutdown_notice;
  using response = empty_response;

  std::uint64_t term = 0;

  std::string encode() const { return cluster::encode(term); }
  static shutdown_notice decode(std::string_view bytes) { return {cluster::decode<std::uint64_t>(bytes)}; }
};

/// The channel for a request of this kind, and for its replies.
constexpr host_channel channel_of(actors::message_kind kind) noexcept {
  using enum actors::message_kind;
  if (kind >= deliver_messages && kind <= read_lost_records) return shard_request_channel;
  return kind == shard_query || kind == operator_read || kind == operator_change ? bulk_request_channel : request_channel;
}

}  // namespace crema::cluster
