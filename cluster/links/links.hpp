// What carries Raft's messages and copies of a state from node to node: TCP connections of their own, apart from CAF's. Start here.
//
//   send()       ──▶ a connection to each node: messages, in order within a channel, at most once
//   send_file()  ──▶ a connection for each file, of bounded speed
//
// Each node dials every other one, and sends on what it has dialled. So a link has two ends, and each node sees its own: it is up from the
// other's welcome to the first time that the other has not answered for too long.
//
// send(), send_file() and the rest may be called by any thread, and never wait. Events come on the links' own thread, and may not wait.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include <crema/placement.hpp>
#include "cluster/settings.hpp"

namespace crema::cluster {

/// An injected fault of a link, in one direction.
struct link_fault {
  bool cut = false;                                      ///< nothing goes, and the link is down
  double lost = 0;                                       ///< share of the messages that never arrive
  std::chrono::milliseconds delay_min{0}, delay_max{0};  ///< of each message; none overtakes another
};

/// This node, as it names itself to others.
struct link_owner {
  std::string cluster, system;      ///< as on every other node: anybody else is refused
  std::string node;                 ///< the name by which the others know it
  std::filesystem::path directory;  ///< where files from other nodes arrive
};

struct link_events {
  std::function<void(const std::string& node, std::uint32_t channel, std::string message)> message;
  /// The link went down, and messages that send() had taken may be lost.
  std::function<void(const std::string& node)> unreachable;
  /// It is whole, at its path, and on the disk. It stays there until somebody takes it, or another of its name arrives.
  std::function<void(const std::string& node, const std::filesystem::path& file)> file;
};

struct link_state {
  std::string node, address;
  bool up = false;
  std::chrono::milliseconds since{0};       ///< that long ago it came up, or went down
  std::chrono::microseconds round_trip{0};  ///< of the latest ping that was answered
  std::uint64_t bytes_sent = 0, messages_dropped = 0;
  std::string last_error;
  std::string answers_as;        ///< the name by which it was last welcomed there
  std::uint64_t cluster_id = 0;  ///< as it said then; 0: it had none
};

/// Connections to this node that were refused.
struct refusals {
  std::uint64_t count = 0;
  std::string last;
};

/// All links of a node (open_links), or one shard's share of them (shared_links).
class link_port {
 public:
  /// What was not sent is lost. No event comes afterwards.
  virtual ~link_port() = default;

  /// Where other nodes reach this one.
  virtual std::string address() const = 0;
  /// Which cluster this node is in, once it is in one. Nodes of another one are refused from then on, whatever its name.
  virtual void set_cluster(std::uint64_t id) = 0;
  /// Keeps a link to the node at this address from now on: "n2.example:7000". Called again, at the new address.
  virtual void set_peer(const std::string& node, const std::string& address) = 0;
  virtual void remove_peer(const std::string& node) = 0;

  /// From now on, until it is called with {}.
  virtual void strike(const std::string& node, const link_fault& fault) = 0;

  /// False: it was dropped, since the link is down or has more waiting than frame.hpp allows.
  [[nodiscard]] virtual bool send(const std::string& node, std::uint32_t channel, std::string message) = 0;

  /// Sends the file, whose bytes may not change meanwhile; its name may, as it is opened here. `done` gets nothing where it has arrived, or
  /// why it has not; then try again: it goes on behind what has arrived. `name`: letters, digits, '-', '_' and '.'; the same for what takes
  /// the place of this file later.
  virtual void send_file(const std::string& node, const std::filesystem::path& file, const std::string& name,
                         std::function<void(const std::string& error)> done) = 0;

  /// Reads the certificates again: for connections that begin from now on. Throws std::invalid_argument, and the old ones stay.
  virtual void reload_certificates() = 0;

  virtual std::vector<link_state> state() const = 0;
  virtual refusals refused() const = 0;
};

/// Listens from now on. Throws std::invalid_argument for settings that cannot be, std::runtime_error where it cannot listen.
std::unique_ptr<link_port> open_links(const link_settings& settings, const link_owner& owner, link_events events);

using link_opener = std::function<std::unique_ptr<link_port>(link_events events)>;

/// The links of a node whose shards share them. Each shard has channels, files and peers of its own, and sees nothing of the others.
/// Thread-safe.
class shared_links : public std::enable_shared_from_this<shared_links> {
 public:
  shared_links(const link_opener& connect, shard_id shards);

  /// No event comes after the port has gone.
  std::unique_ptr<link_port> open(shard_id shard, link_events events);

 private:
  class port;
  static constexpr std::uint32_t channels = 32;  // FROZEN: of each shard. Shard 0 has those that a cluster of one shard has

  template <class Tell>
  void tell(shard_id shard, Tell tell);

  std::mutex mutex_;
  std::vector<const link_events*> events_;           // by shard; nullptr: its port is closed
  std::map<std::string, std::set<shard_id>> peers_;  // the shards that want a link to a node
  std::unique_ptr<link_port> links_;                 // last: events come until it has gone
};

}  // namespace crema::cluster
