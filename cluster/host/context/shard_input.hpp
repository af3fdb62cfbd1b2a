// The inputs of a shard's state machine. Any thread may post them.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <variant>

#include "cluster/facade/cluster_facade.hpp"
#include "cluster/host/context/host_requests.hpp"
#include "cluster/host/context/membership.hpp"
#include "cluster/host/state/linearizable_reads.hpp"

namespace crema::cluster {

namespace input {
struct message {
  std::string node;
  std::uint32_t channel = 0;
  std::string bytes;
};
struct peer_disconnected {
  std::string node;
};
struct send_failed {
  replica_id to = 0;
};
struct snapshot_arrived {
  std::filesystem::path file;
};
struct snapshot_sent {
  replica_id to = 0;
  std::string offer;  ///< the Raft message to send after the snapshot; empty if the transfer failed
};
struct repair_sent {
  repair_offer offer;
  bool has_arrived = false;
};
struct proposal {
  std::string changes;
  std::uint64_t term = 0;
  std::function<void(proposal_result)> done;
};
/// Asks whether this node still leads in `term`. `done` receives nullopt if no majority has answered.
struct leadership_check {
  std::uint64_t term = 0;
  std::function<void(std::optional<bool>)> done;
};
/// Another node asks for a read index, and the leader cannot answer from its lease alone.
struct read_index_wanted {
  actors::responder<read_index_response> respond;
};
/// The leader of this term has sent a shutdown_notice.
struct leader_stopping {
  std::uint64_t term = 0;
};
/// The result of read_coordinator::ask_majority(). It is posted as an input, so that the handler runs in the state machine's loop.
struct quorum_reply {
  read_handler resume;
  std::optional<rejection> why;
};
/// An operator's request to remove, drain or add a node, or to make it the leader.
struct change {
  std::string node;
  node_change what = node_change::lead;
  membership::answer done;
};
struct step_down {};
struct actors_ended {
  std::uint64_t leadership_version = 0;
};
struct actors_failed {
  std::uint64_t leadership_version = 0;
  std::string why;
};
/// The node is stopping. `done` is called when its actors have stopped, and another node leads if any node can.
struct leave {
  std::function<void()> done;
};
using any = std::variant<message, peer_disconnected, send_failed, snapshot_arrived, snapshot_sent, repair_sent, proposal, leadership_check,
                         read_index_wanted, leader_stopping, quorum_reply, change, step_down, actors_ended, actors_failed, leave>;
}  // namespace input

}  // namespace crema::cluster
