// Reads a shard's state from the local replica or, if there is none, from the shard's leader (ADR 72).
//
// Remote reads are linearizable. Calls through the store interface block, and each call sees the latest state rather than a fixed snapshot.
// That suffices for single rows and for the append-only journal. Pages are built on the remote node from one snapshot.
//
// Thread-safe. Blocking calls may throw query_rejected.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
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
#include "core/encoding/codec.hpp"
#include "storage/store.hpp"

namespace crema::cluster {

/// A shard as this node has it. All of it outlives shard_reader::stop().
struct local_replica {
  const system_declaration& system;
  const storage::store& state;
  /// If false, `state` must not be read. It turns false before the state is removed.
  std::function<bool()> is_there;
  std::function<void(std::function<void(std::optional<rejection>)> go)> await_linearizable;
};

class shard_calls;
class shard_server;

class shard_reader final : public storage::store {
 public:
  struct parts {
    local_replica replica;
    const actors::clock& time;
    std::shared_ptr<environment> env;
    std::uint64_t seed = 0;                           ///< random
    actors::request_layer& requests;                  ///< its route must know whether this node has a replica
    actors::runtime_settings runtime{};               ///< for the limits of queries
    std::filesystem::path directory;                  ///< its own: copies wait there until other nodes fetch them
    std::chrono::milliseconds time_limit{0};          ///< of each question
    std::chrono::milliseconds restart_time_limit{0};  ///< how long a question may wait for the leader's restart
  };

  explicit shard_reader(parts p);
  ~shard_reader() override;

  bool is_here() const { return parts_.replica.is_there(); }

  /// An aggregate that has an intent counts as pending: only the shard router can learn whether its transaction has committed.
  void fetch(collection_ref from, std::uint64_t id, row_handler done);
  /// As intent_resolver::shard::read.
  void fetch_open_entries(const storage::open_query& wanted, bool is_current, open_entries_handler done);

  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const;
  result<page> ask_for(const page_query& wanted) const { return request_page(wanted)(); }
  /// Its result throws nothing but decode_error.
  pending_page request_page(const page_query& wanted) const;
  /// As storage::shard_map::list_old() has them.
  std::string old_numbers() const;

  // store: to read only
  std::unique_ptr<storage::snapshot> read() const override;
  std::unique_ptr<storage::transaction> write() override { throw std::logic_error("only a shard's leader writes to it"); }
  void copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const override;
  storage::store_usage usage() const override { return parts_.replica.state.usage(); }
  storage::shortage current_shortage() const noexcept override { return parts_.replica.state.current_shortage(); }
  void reclaim_space() noexcept override {}

  /// Call periodically: removes abandoned copies.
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
};

}  // namespace crema::cluster
