// The shard router presents a system with several shards to its clients as one system. The HTTP server and the event feed call it through
// the interface system_facade, on their own threads.
//
// A command goes to the shard of its aggregate (placement.hpp). Pages, finder results and events are read from every shard and merged.
//
// An event's offset encodes its shard: `sequence · shards + shard`. An event is published only when no other shard can still record an
// event with a lower offset (watermark_advancer.hpp), so subscribers see strictly increasing offsets. A partial stream is the exception: it
// does not wait for a shard that has no leader, so its offsets increase only within each shard.
//
// In a system of microservices, a request needs only the shards of the microservice that it concerns.
//
// The router does not provide information that only a leader has. Get that from the facade of each shard. Thread-safe.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "actors/execution/clock.hpp"
#include "core/declaration/microservices.hpp"
#include "core/ports/system_facade.hpp"
#include "storage/layout/shard_map.hpp"

namespace crema::cluster {

class intent_resolver;
class shard_pin;
class shard_reader;
class view_requests;
class watermark_advancer;

class shard_router final : public system_facade {
 public:
  struct parts {
    std::vector<shard_facade*> shards;              ///< must outlive the router
    std::uint64_t rows_max = 0;                     ///< the most rows to read from one shard at a time
    std::uint64_t seed = 0;                         ///< a random number
    const storage::shard_map* shard_map = nullptr;  ///< null if the shard of every id can be computed from the id alone
    /// Raises the watermarks of idle shards, so that merged events need not wait for them. If null, an idle shard delays the events of the
    /// other shards until it appends a later record.
    watermark_advancer* advancer = nullptr;
    /// Decides what happens to requests until `shard_map` is loaded. If true, they are always rejected. If false, they are rejected only
    /// while this node lacks a replica of some shard.
    bool loads_shard_map = false;
    /// Whether this node has joined the cluster. Once it has, the router is ready as long as at least one shard is ready.
    std::function<bool()> has_joined = [] { return true; };
    intent_resolver* intents = nullptr;  ///< if null, reads do not wait for the intents of committed transactions to be applied
    /// By shard. If they are empty, reads neither pin snapshots nor wait for views.
    std::vector<shard_reader*> readers{};
    std::vector<const view_requests*> views{};
  };
  explicit shard_router(parts p) : parts_(std::move(p)), random_(parts_.seed) {}

  std::span<shard_facade* const> shards() const noexcept override { return shards_; }
  shard_facade& shard(std::size_t number) noexcept override { return *shards_[number]; }
  shard_facade& owning_shard(std::uint16_t context, std::uint64_t id) override { return facade_of(context, id); }

  const system_declaration& system() const noexcept override { return shards_.front()->system(); }
  result<shard_id> shard_for(const command_request& request) override;
  void ask(command_request request, response_handler on_answer) override;
  bool may_lag() const noexcept override { return true; }
  void await_linearizable(std::function<void(std::optional<rejection>)> resume) override { await_linearizable_of({}, std::move(resume)); }
  void await_linearizable_of(const query_scope& reads, std::function<void(std::optional<rejection>)> resume) override;
  void await_available_shards(const query_scope& reads, std::function<void(result<shard_mask>)> resume) override;
  void await_committed_steps(const query_scope& reads, shard_mask missing, std::function<void(shard_mask)> resume) override;
  void await_view(const query_scope& reads, shard_mask missing, bool accepts_older_data,
                  std::function<void(result<shard_mask>)> resume) override;
  bool spans_shards(const query_scope& reads) const noexcept override;
  void open_state(state_request wanted, state_handler done) override;
  bool queries_wait(const query_scope& reads) const noexcept override;
  void fetch(collection_ref from, std::uint64_t id, row_handler done) override;
  std::int64_t lag_ms() const noexcept override;
  other_nodes* others() const noexcept override { return shards_.front()->others(); }
  /// Uses the first shard. Any shard would do, because faults between nodes need neither a shard's leader nor its data.
  node_fault_port* faults_of_nodes() const noexcept override { return shards_.front()->faults_of_nodes(); }
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override { return get_in({}, from, id); }
  result<page> list(collection_ref from, const page_request& request) const override { return list_in({}, from, request); }
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override {
    return find_in({}, from, finder, arguments, request);
  }
  event_page events(const event_query& query) const override;
  /// Returns the id of shard 0's timeline (its history since the last restore). The id is empty if this node has no replica of shard 0, and
  /// has had no contact with that shard's leader since the node started.
  std::string_view timeline() const noexcept override { return shards_.front()->timeline(); }
  std::uint64_t next_offset() const override { return furthest_end({0, count()}); }
  event_position stream_end(const event_query& of) const override;
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override;
  bool ready() const noexcept override;
  bool live() const noexcept override;
  health_report health() const override;
  nlohmann::json cluster_status() const override;
  nlohmann::json traces(std::string_view trace_id) const override { return shards_.front()->traces(trace_id); }
  std::string metrics() const override { return shards_.front()->metrics(); }
  /// Backs up all shards, each into its own subdirectory. The copies are not made at the same instant, so `restore` uses only the records
  /// before a consistent cut.
  void backup(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) override;

 private:
  class pinned_state;
  /// The snapshots that a query reads, by shard. A shard without one is read in its present state.
  using pin_list = std::span<const std::shared_ptr<const shard_pin>>;

  const query_port& rows_of(shard_id shard, pin_list pins) const;
  std::optional<stored_row> get_in(pin_list pins, collection_ref from, std::uint64_t id) const;
  result<page> list_in(pin_list pins, collection_ref from, const page_request& request) const;
  result<page> find_in(pin_list pins, collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                       const page_request& request) const;
  shard_id count() const noexcept { return static_cast<shard_id>(shards_.size()); }
  shard_id shard_of_aggregate(std::uint16_t context, std::uint64_t id) const {
    return parts_.shard_map != nullptr ? parts_.shard_map->of(context, id) : shards_of(system(), {false, context}, count()).of(id);
  }
  shard_facade& facade_of(std::uint16_t context, std::uint64_t id) const { return *shards_[shard_of_aggregate(context, id)]; }
  shard_range shards_for(const query_scope& reads) const;
  /// Whether an aggregate with this id, of any type, may have been created before a resharding. The shard of such an aggregate cannot be
  /// computed from its id.
  bool is_old(std::uint64_t id) const;
  bool is_starting() const noexcept;
  bool is_down(shard_id shard) const { return shards_[shard]->others() != nullptr && shards_[shard]->others()->is_down(); }
  /// Returns the rejection `why`, prefixed with a sentence that names the unavailable shards or their microservices.
  rejection with_missing_shards(shard_mask missing, rejection why) const;
  rejection unavailable(shard_id shard) const;
  void ask_in(shard_id shard, command_request request, response_handler on_answer);
  shard_mask leaderless_shards_in(shard_range of) const;
  /// Calls await_linearizable() on the `wanted` shards, and then calls `resume` with the shards that failed and the first rejection. The
  /// `skipped` shards are not asked, and are reported as missing.
  void await_shards(shard_mask wanted, shard_mask skipped, std::function<void(shard_mask missing, std::optional<rejection> why)> resume);
  bool adds_up(collection_ref from) const { return from.view && system().views[from.index].adds_up(); }
  bool is_global(collection_ref from) const { return from.view && system().views[from.index].is_global(); }
  void fetch_after_steps(collection_ref from, std::uint64_t id, row_handler done);
  void fetch_parts(shard_range parts, collection_ref from, std::uint64_t id, row_handler done);
  std::vector<stored_row> copied_rows(collection_ref from, std::size_t owner, shard_mask missing) const;
  /// Returns one page of the rows of all shards: the results of the declared query `finder`, or the whole collection if `finder` is null.
  result<page> merged(pin_list pins, collection_ref from, const finder_declaration* finder, const std::vector<scalar>& arguments,
                      const page_request& request) const;
  shard_range source_shards_of(const event_query& query) const;
  std::uint64_t furthest_end(shard_range of) const;
  std::uint64_t watermark(shard_id of) const;
  event_page events_of(shard_id shard, event_query query) const;

  const parts parts_;
  const std::vector<shard_facade*>& shards_ = parts_.shards;
  actors::random_source random_;
};

}  // namespace crema::cluster
