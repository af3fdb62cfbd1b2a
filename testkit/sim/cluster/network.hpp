// A simulated peer transport, behind the same port as TCP. A connection drops immediately when its peer exits, and after a delay when it is
// cut or its peer is paused. Time is counted in `moment` ticks; nodes are numbered from 0.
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
/// Of a name or an address.
inline std::size_t node_of(const std::string& text) { return std::stoul(text.substr(1)) - 1; }

class network {
 public:
  network(std::size_t nodes, testing::rng& random) : random_(random), wires_(random), ports_(nodes), names_(nodes) {}

  std::unique_ptr<cluster::peer_transport> attach(std::size_t node, const cluster::local_peer& owner, cluster::transport_events events,
                                                  std::function<bool()> is_paused);
  /// The node is killed: it sends and receives nothing any more.
  void detach(std::size_t node);
  void run_briefly();

  /// In one direction.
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
  /// So far. The messages from one node to another in one moment count once, as the transport would write them together.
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
  std::vector<port*> ports_;  // null: the node is down
  std::vector<std::string> names_;
  std::map<std::pair<std::size_t, std::size_t>, std::uint64_t> delays_;
  std::list<transfer> transfers_;
  std::set<std::pair<std::size_t, std::size_t>> writing_;  // in this moment
  std::uint64_t now_ = 0, lives_ = 0, writes_ = 0;
  bool is_reliable_ = false;
};

}  // namespace crema::sim
