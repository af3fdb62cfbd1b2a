// A simulated network between the nodes of a cluster. It implements cluster::peer_transport, as the TCP transport does. A connection drops
// immediately when the peer exits, and after a timeout when the link is cut or the peer is paused. Time is counted in ticks of the length
// `moment`, and nodes are numbered from 0.
#pragma once

#include <chrono>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cluster/transport/peer_transport.hpp"
#include "testkit/simulated_network.hpp"

namespace crema::sim {

/// The tick of a simulated cluster, and the minimum latency of a message.
inline constexpr std::chrono::milliseconds moment{10};

inline std::string name_of_node(std::size_t node) { return "n" + std::to_string(node + 1); }
inline std::string address_of_node(std::size_t node) { return name_of_node(node) + ":7000"; }
/// The index of the node with this name or address: both "n1" and "n1:7000" give 0.
inline std::size_t node_of(const std::string& text) { return std::stoul(text.substr(1)) - 1; }

class network {
 public:
  network(std::size_t nodes, testing::rng& random) : random_(random), wires_(random), ports_(nodes), names_(nodes) {}

  std::unique_ptr<cluster::peer_transport> attach(std::size_t node, const cluster::local_peer& owner, cluster::transport_events events,
                                                  std::function<bool()> is_paused);
  /// Disconnects a node that was killed. The node no longer sends or receives anything.
  void detach(std::size_t node);
  /// Advances the network by one tick, and delivers the messages and files that are due.
  void run_briefly();

  /// Drops all messages from `from` to `to`. The opposite direction is unaffected.
  void cut(std::size_t from, std::size_t to) { wires_.cut(from, to); }
  void isolate(std::size_t node);
  void delay(std::size_t from, std::size_t to, std::chrono::milliseconds by) {
    delays_[{from, to}] = static_cast<std::uint64_t>(by / moment);
  }
  bool is_cut(std::size_t from, std::size_t to) const { return wires_.is_cut(from, to); }
  bool is_sound(std::size_t from, std::size_t to) const { return !is_cut(from, to) && !delays_.contains({from, to}); }
  /// Removes all cuts and delays.
  void repair();
  /// Stops random loss, duplication and reordering.
  void make_reliable();
  /// The number of socket writes so far. All messages from one node to another in one tick count as one write, because the real transport
  /// would write them together.
  std::uint64_t writes() const noexcept { return writes_; }

  std::chrono::milliseconds file_time = moment;  ///< the duration of a snapshot transfer

 private:
  class port;
  struct transfer {
    std::size_t from = 0, to = 0;
    std::uint64_t due = 0;
    std::string name, bytes;
    std::function<void(const std::string& error)> done;
  };
  std::string deliver(const transfer& t);

  testing::rng& random_;
  testing::simulated_network wires_;
  std::vector<port*> ports_;  // by node; null while the node is down
  std::vector<std::string> names_;
  std::map<std::pair<std::size_t, std::size_t>, std::uint64_t> delays_;
  std::list<transfer> transfers_;
  std::set<std::pair<std::size_t, std::size_t>> writing_;  // the senders and receivers of the current tick's writes
  std::uint64_t now_ = 0, process_starts_ = 0, writes_ = 0;
  bool is_reliable_ = false;
};

}  // namespace crema::sim
