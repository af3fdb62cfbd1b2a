// The peer transport: carries Raft messages and snapshots between nodes over its own TCP connections, not CAF's. Start here.
//
//   send()       ──▶ a connection to each node: messages, in order within a channel, at most once
//   send_file()  ──▶ a connection for each file, with a rate limit
//
// Each node dials every other node, and sends messages only on the connections that it has dialled. So a node knows only whether it can
// reach a peer, and not whether the peer can reach it. An outgoing connection counts as up from the peer's handshake reply (the welcome)
// until the connection closes or times out.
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
  bool cut = false;                                      ///< whether the connection is down, so that nothing is sent
  double lost = 0;                                       ///< the fraction of the messages that are dropped
  std::chrono::milliseconds delay_min{0}, delay_max{0};  ///< the range of each message's delay; messages stay in order
  bool duplicate = false;                                ///< whether this node also dials as if it were a second process with its name
};

/// The identity that this node presents to its peers.
struct local_peer {
  std::string cluster, system;      ///< the cluster and system names; a peer with other names is rejected
  std::string node;                 ///< the name by which the other nodes know this node
  std::filesystem::path directory;  ///< where files from other nodes arrive
  /// The settings that determine the meaning of stored values. A peer with different values is rejected. If this string is empty on either
  /// node, nothing is compared, because that node runs an older version of the system.
  std::string fixed_settings{};
};

struct transport_events {
  std::function<void(const std::string& node, std::uint32_t channel, std::string message)> message;
  /// The connection went down. Messages that send() accepted may be lost.
  std::function<void(const std::string& node)> unreachable;
  /// A file has arrived and is durable. It stays until it is moved, or replaced by another of the same name.
  std::function<void(const std::string& node, const std::filesystem::path& file)> file;
};

/// The text with which `last_error` ends if the peer has a different cluster id.
inline constexpr std::string_view another_cluster = "it is in another cluster of the same name, which was bootstrapped separately";

struct peer_status {
  std::string node, address;
  bool up = false;
  std::chrono::milliseconds since{0};       ///< the time since the connection came up or went down
  std::chrono::microseconds round_trip{0};  ///< the round-trip time of the latest ping that was answered
  std::uint64_t bytes_sent = 0, messages_dropped = 0;
  std::string last_error;
  std::string reported_name;     ///< the node name in the latest welcome from this address
  std::uint64_t cluster_id = 0;  ///< the cluster id in that welcome; 0 if the peer had no cluster
  /// One sentence for each setting in which the peer differed from this node at the latest handshake.
  std::vector<std::string> differences = {};
};

/// Information on the incoming connections that this node has rejected, and on whether this node itself must stop.
struct rejections {
  std::uint64_t count = 0;
  std::string last;
  std::vector<std::string> duplicates = {};  ///< name_guard::duplicates()
  /// If not empty, the reason why this node must stop: its settings allow more access than a peer's. The node then accepts no more
  /// connections.
  std::string of_this_node = {};
};

/// All peer connections of a node (open_transport), or one shard's share of them (shared_transport).
class peer_transport {
 public:
  /// Drops all unsent messages. No event handler is called after the destructor has returned.
  virtual ~peer_transport() = default;

  /// The address at which other nodes reach this node.
  virtual std::string address() const = 0;
  /// Sets the cluster id once it is known. Nodes with another id are then rejected, even if the cluster name matches.
  virtual void set_cluster(std::uint64_t id) = 0;
  /// Maintains a connection to the node at this address, such as "n2.example:7000". Call it again to change the address.
  virtual void set_peer(const std::string& node, const std::string& address) = 0;
  virtual void remove_peer(const std::string& node) = 0;

  /// Injects a fault until it is called again with {}.
  virtual void fire_fault(const std::string& node, const connection_fault& fault) = 0;

  /// Returns false if the message was dropped: the connection is down, or its queue is full (frame.hpp).
  [[nodiscard]] virtual bool send(const std::string& node, std::uint32_t channel, std::string message) = 0;

  /// Sends a file. Its contents must not change during the transfer, but it may be renamed, because this call opens it. `done` receives the
  /// error, or an empty string on success. A retry resumes an interrupted transfer. `name` may contain only letters, digits, '-', '_' and
  /// '.'. To replace a file at the receiver, send the new file under the same name.
  virtual void send_file(const std::string& node, const std::filesystem::path& file, const std::string& name,
                         std::function<void(const std::string& error)> done) = 0;

  /// Reloads the certificates for new connections. If they are invalid, throws std::invalid_argument and keeps the old certificates.
  virtual void reload_certificates() = 0;

  /// Whether this node has known a process of `node`, and all such processes are proven to have ended (peer_processes.hpp). It becomes
  /// false before an event handler gets a message of a new process.
  virtual bool has_ended(const std::string& /*node*/) const { return false; }
  /// Call this before handling a message of `node` that a third node has relayed. This node may not know the process that has sent it, so
  /// has_ended() is false until a new connection to `node` is up.
  virtual void note_relayed_message(const std::string& /*node*/) {}

  virtual std::vector<peer_status> state() const = 0;
  virtual rejections rejected() const = 0;
};

/// Starts listening. Throws std::invalid_argument for invalid settings, and std::runtime_error if it cannot listen.
std::unique_ptr<peer_transport> open_transport(const transport_settings& settings, const local_peer& owner, transport_events events);

using transport_factory = std::function<std::unique_ptr<peer_transport>(transport_events events)>;

/// Multiplexes a node's shards over one peer transport. Each shard has its own isolated channels, files and peers. Thread-safe.
class shared_transport : public std::enable_shared_from_this<shared_transport> {
 public:
  shared_transport(const transport_factory& connect, shard_id shards);

  /// Returns the shard's view of the transport. No event handler of the shard is called after the returned object was destroyed.
  std::unique_ptr<peer_transport> open(shard_id shard, transport_events events);

 private:
  class port;
  // FROZEN: the number of channels per shard. Shard 0 uses the same channel numbers as a cluster with only one shard.
  static constexpr std::uint32_t channels = 32;

  template <class Notify>
  void notify(shard_id shard, Notify notify);

  mutex mutex_;
  std::vector<const transport_events*> events_ GUARDED_BY(mutex_);      // indexed by shard; null if the shard's port is closed
  std::map<std::string, std::set<shard_id>> peers_ GUARDED_BY(mutex_);  // the shards that want a connection to a node
  // Declared last and destroyed first, because it raises events until it is destroyed.
  std::unique_ptr<peer_transport> peer_connections_;
};

/// The name of the partial file that an interrupted send_file() of this shard leaves in the receiver's directory.
std::string partial_file_name(const std::string& name, shard_id shard);

}  // namespace crema::cluster
