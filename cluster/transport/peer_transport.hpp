// The peer transport: carries Raft messages and snapshots between nodes over its own TCP connections, not CAF's. Start here.
//
//   send()       ──▶ a connection to each node: messages, in order within a channel, at most once
//   send_file()  ──▶ a connection for each file, of bounded speed
//
// Each node dials every other node, and sends only on the connections that it dialled. So each node sees its own direction, which is up
// from the peer's welcome until the peer times out.
//
// All functions are thread-safe and non-blocking. Event handlers run on the transport thread and must not block.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <crema/placement.hpp>
#include "cluster/settings.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::cluster {

/// An injected fault of a peer connection, in one direction.
struct connection_fault {
  bool cut = false;                                      ///< nothing is sent, and the connection is down
  double lost = 0;                                       ///< share of the messages that never arrive
  std::chrono::milliseconds delay_min{0}, delay_max{0};  ///< of each message; none overtakes another
  bool duplicate = false;                                ///< this node also dials as a second process of its name
};

/// The identity that this node presents to its peers.
struct local_peer {
  std::string cluster, system;      ///< as on every other node: anybody else is refused
  std::string node;                 ///< the name by which the others know it
  std::filesystem::path directory;  ///< where files from other nodes arrive
  /// The settings that give stored values their meaning. A node with others is refused, unless one of the two has none: that is a version
  /// of the system from before it needed any.
  std::string fixed_settings{};
};

struct transport_events {
  std::function<void(const std::string& node, std::uint32_t channel, std::string message)> message;
  /// The connection went down. Messages that send() accepted may be lost.
  std::function<void(const std::string& node)> unreachable;
  /// A file has arrived and is durable. It stays until it is moved, or replaced by another of the same name.
  std::function<void(const std::string& node, const std::filesystem::path& file)> file;
};

/// Ends the `last_error` of a peer with another cluster id.
inline constexpr std::string_view another_cluster = "it is in another cluster of the same name, which was bootstrapped separately";

struct peer_status {
  std::string node, address;
  bool up = false;
  std::chrono::milliseconds since{0};       ///< time since it came up or went down
  std::chrono::microseconds round_trip{0};  ///< of the latest ping that was answered
  std::uint64_t bytes_sent = 0, messages_dropped = 0;
  std::string last_error;
  std::string reported_name;                  ///< the name by which it was last welcomed there
  std::uint64_t cluster_id = 0;               ///< as it said then; 0: it had none
  std::vector<std::string> differences = {};  ///< between its settings then and this node's, as sentences
};

/// Connections to this node that were refused, and why the node itself is.
struct refusals {
  std::uint64_t count = 0;
  std::string last;
  std::vector<std::string> duplicates = {};  ///< name_guard::duplicates()
  std::string of_this_node = {};             ///< if set, it is more open than a peer, admits no more connections, and must stop
};

/// All peer connections of a node (open_transport), or one shard's share of them (shared_transport).
class peer_transport {
 public:
  /// Drops unsent messages. No event follows.
  virtual ~peer_transport() = default;

  /// Where other nodes reach this one.
  virtual std::string address() const = 0;
  /// Sets the cluster id once it is known. Nodes with another id are then refused, even if the cluster name matches.
  virtual void set_cluster(std::uint64_t id) = 0;
  /// Maintains a connection to the node at this address, such as "n2.example:7000". Call it again to change the address.
  virtual void set_peer(const std::string& node, const std::string& address) = 0;
  virtual void remove_peer(const std::string& node) = 0;

  /// Injects a fault until it is called again with {}.
  virtual void fire_fault(const std::string& node, const connection_fault& fault) = 0;

  /// Returns false if the message was dropped: the connection is down, or its queue is full (frame.hpp).
  [[nodiscard]] virtual bool send(const std::string& node, std::uint32_t channel, std::string message) = 0;

  /// Sends a file. Its contents must not change meanwhile, but it may be renamed, since this call opens it. `done` gets the error, if any;
  /// a retry resumes the transfer. `name`: letters, digits, '-', '_' and '.'. Use the same name for a file that supersedes this one.
  virtual void send_file(const std::string& node, const std::filesystem::path& file, const std::string& name,
                         std::function<void(const std::string& error)> done) = 0;

  /// Reloads the certificates for new connections. Throws std::invalid_argument, and then keeps the old ones.
  virtual void reload_certificates() = 0;

  virtual std::vector<peer_status> state() const = 0;
  virtual refusals refused() const = 0;
};

/// Starts listening. Throws std::invalid_argument for invalid settings, and std::runtime_error if it cannot listen.
std::unique_ptr<peer_transport> open_transport(const transport_settings& settings, const local_peer& owner, transport_events events);

using transport_factory = std::function<std::unique_ptr<peer_transport>(transport_events events)>;

/// Multiplexes a node's shards over one peer transport. Each shard has its own isolated channels, files and peers. Thread-safe.
class shared_transport : public std::enable_shared_from_this<shared_transport> {
 public:
  shared_transport(const transport_factory& connect, shard_id shards);

  /// No event comes after the port has gone.
  std::unique_ptr<peer_transport> open(shard_id shard, transport_events events);

 private:
  class port;
  static constexpr std::uint32_t channels = 32;  // FROZEN: of each shard. Shard 0 has those that a cluster of one shard has

  template <class Tell>
  void tell(shard_id shard, Tell tell);

  mutex mutex_;
  std::vector<const transport_events*> events_ GUARDED_BY(mutex_);      // by shard; nullptr: its port is closed
  std::map<std::string, std::set<shard_id>> peers_ GUARDED_BY(mutex_);  // the shards that want a connection to a node
  std::unique_ptr<peer_transport> peer_connections_;                    // last: it raises events until it is destroyed
};

/// What an interrupted send_file() of this shard leaves in the receiver's directory.
std::string partial_file_name(const std::string& name, shard_id shard);

}  // namespace crema::cluster
