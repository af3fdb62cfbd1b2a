// Reads a shard's state from the local replica or, if this node has no replica, from the shard's leader (ADR 72). It also serves such reads
// for other nodes. cluster_facade uses it, directly and as the store behind its queries.
//
// Remote reads are linearizable. Calls through the store interface block, and each call sees the latest state rather than a fixed snapshot.
// That is sufficient for single rows and for the append-only journal. A page of rows needs a snapshot, so the remote node builds the whole
// page. Several reads of one snapshot use a shard_pin.
//
// Thread-safe. Blocking calls may throw query_rejected.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

#include "actors/execution/clock.hpp"
#include "actors/network/requests/request_layer.hpp"
#include "actors/settings.hpp"
#include "cluster/environment.hpp"
#include "cluster/facade/forwarded.hpp"
#include "cluster/facade/intent_resolver.hpp"
#include "cluster/facade/shard_query.hpp"
#include "core/base/process/lifetime_guard.hpp"
#include "core/encoding/codec.hpp"
#include "storage/queries/queries.hpp"
#include "storage/store.hpp"

namespace crema::cluster {

/// Access to this node's replica of a shard. Everything that it refers to must stay valid until shard_reader::stop() has returned.
struct local_replica {
  const system_declaration& system;
  const storage::store& state;
  /// Whether this node has a replica now. If not, `state` must not be read. The result becomes false before the state is removed.
  std::function<bool()> is_present;
  std::function<void(std::function<void(std::optional<rejection>)> resume)> await_linearizable;
  /// Pins the present state. The default suits a state that is never replaced.
  std::function<storage::pinned_snapshot()> pin = [&pinned = state] { return storage::pin_snapshot(pinned); };
};

/// Names a pinned snapshot.
struct pin_ref {
  std::uint64_t id = 0;
  bool is_here = false;  ///< whether it is a snapshot of this node's replica
};

class pin_table;
class shard_calls;
class shard_server;

class shard_reader final : public storage::store {
 public:
  struct parts {
    local_replica replica;
    const actors::clock& time;
    std::shared_ptr<environment> env;
    std::uint64_t seed = 0;              ///< a random number
    actors::request_layer& requests;     ///< its route to the shard must be told whenever this node gains or loses a replica
    actors::runtime_settings runtime{};  ///< provides the limits of queries
    /// A directory that only this reader uses. Copies of the state for a backup stay there until another node has fetched them.
    std::filesystem::path directory;
    std::chrono::milliseconds time_limit{0};          ///< the time limit of each remote read
    std::chrono::milliseconds restart_time_limit{0};  ///< how long a remote read may wait for the leader's restart

    /// The request layer's timeouts do not fire on a node that has failed, so a thread that waits for a response needs its own limit.
    std::chrono::milliseconds silence_max() const noexcept { return 2 * time_limit + restart_time_limit; }
  };

  explicit shard_reader(parts p);
  ~shard_reader() override;

  const system_declaration& system() const noexcept { return parts_.replica.system; }
  /// Whether this node has a replica of the shard now.
  bool is_here() const { return parts_.replica.is_present(); }

  /// Reads one row without blocking. If the aggregate has an intent, the row may be outdated, and `done` receives this shard in its mask of
  /// pending shards. The caller, shard_router, then finds out whether the intent's transaction has committed.
  void fetch(collection_ref from, std::uint64_t id, row_handler done);
  /// Reads intents or commit decisions without blocking. This implements intent_resolver::shard::read.
  void fetch_open_entries(const storage::open_query& wanted, bool is_current, open_entries_handler done);
  /// Reads the end of the journal without blocking. Call it after await_linearizable() has succeeded for this shard.
  void fetch_end(std::function<void(result<std::uint64_t>)> done);

  /// In get() and request_page(), `pin` is the id of a snapshot on another node, or 0 for the present state.
  std::optional<stored_row> get(collection_ref from, std::uint64_t id, std::uint64_t pin = 0) const;
  result<page> read_page(const page_query& wanted) const { return request_page(wanted)(); }
  /// Starts reading a page, and returns a function that waits for the page. That function returns a failure as a rejection, except that it
  /// throws decode_error for a malformed response, and query_rejected for a lost snapshot.
  pending_page request_page(const page_query& wanted, std::uint64_t pin = 0) const;
  /// Returns a source for the records of one aggregate, which fetches many of them in each round trip.
  storage::record_source history() const;
  /// Returns the ids of this shard's aggregates that were created before a resharding, encoded as by storage::shard_map::list_old().
  std::string old_ids() const;

  // The operations behind shard_pin. The reader renews the lease of a snapshot on another node until that snapshot is released.
  pin_ref new_pin();
  std::function<void()> releaser_of(pin_ref pin);
  void ask_pin(pin_ref pin, query_kind what, std::string_view arguments, reply done);
  pin_table& pins() const noexcept;
  environment& env() const noexcept { return *parts_.env; }
  std::chrono::milliseconds silence_max() const noexcept { return parts_.silence_max(); }

  // The interface storage::store, for reading only.
  std::unique_ptr<storage::snapshot> read() const override;
  std::unique_ptr<storage::write_transaction> write() override { throw std::logic_error("only a shard's leader writes to it"); }
  void copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const override;
  storage::store_usage usage() const override { return parts_.replica.state.usage(); }
  storage::shortage current_shortage() const noexcept override { return parts_.replica.state.current_shortage(); }
  void reclaim_space() noexcept override {}

  /// Call periodically. Renews this node's leases, and ends the scans, snapshots and copies of the shard's data that other nodes have
  /// stopped asking for.
  void tick();
  /// Rejects all pending and future requests, and stops the threads.
  void stop();

 private:
  std::string row_request(collection_ref from, std::uint64_t id) const;
  void fetch_copy(const std::filesystem::path& file, const std::stop_token& stop) const;

  const parts parts_;
  const std::unique_ptr<shard_server> server_;
  const std::unique_ptr<shard_calls> calls_;
  mutable actors::random_source random_;
  mutex leases_mutex_;
  std::map<std::uint64_t, std::int64_t> leases_ GUARDED_BY(leases_mutex_);  // for each snapshot on another node, when it was last renewed
  process::lifetime_guard running_;
};

}  // namespace crema::cluster
