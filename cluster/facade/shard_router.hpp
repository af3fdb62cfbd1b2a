// The shard router: presents a system with several shards to clients as one system.
//
// A command goes to its aggregate's shard (placement.hpp). Pages, finder results and events are read from every shard and merged. An
// event's offset encodes its shard: `sequence · shards + shard`. An event is published only once no other shard can record an
// earlier one (shard_levelling.hpp), so subscribers see strictly increasing offsets. A partial stream does not wait for a shard without a
// leader, so its offsets increase only within each shard.
//
// In a system of microservices, a request needs only the shards of the microservice that it concerns.
//
// Leader-only information is available from each shard's facade. Thread-safe.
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
class shard_levelling;

class shard_router final : public system_facade {
 public:
  struct parts {
    std::vector<shard_facade*> shards;              ///< must outlive the router
    std::uint64_t rows_max = 0;                     ///< rows read per shard at a time
    std::uint64_t seed = 0;                         ///< random
    const storage::shard_map* shard_map = nullptr;  ///< null if every number gives its shard
    shard_levelling* levelling = nullptr;           ///< null: a shard holds the others' events back until it has a later record
    bool loads_shard_map = false;                   ///< reject requests until `shard_map` is loaded; else only while a shard is remote
    std::function<bool()> has_joined = [] { return true; };  ///< from then on, it is ready while any shard is
    intent_resolver* intents = nullptr;                      ///< null: reads do not wait for committed steps
  };
  explicit shard_router(parts p) : parts_(std::move(p)), random_(parts_.seed) {}

  std::span<shard_facade* const> shards() const noexcept override { return shards_; }
  shard_facade& shard(std::size_t number) noexcept override { return *shards_[number]; }
  shard_facade& owning_shard(std::uint16_t context, std::uint64_t id) override { return facade_of(context, id); }

  const system_declaration& system() const noexcept override { return shards_.front()->system(); }
  void ask(command_request request, response_handler on_answer) override;
  bool may_lag() const noexcept override { return true; }
  void await_linearizable(std::function<void(std::optional<rejection>)> go) override { await_linearizable_of({}, std::move(go)); }
  void await_linearizable_of(const query_scope& reads, std::function<void(std::optional<rejection>)> go) override;
  void await_available_shards(const query_scope& reads, std::function<void(result<shard_mask>)> go) override;
  void await_committed_steps(const query_scope& reads, shard_mask missing, std::function<void(shard_mask)> go) override;
  bool queries_wait(const query_scope& reads) const noexcept override;
  void fetch(collection_ref from, std::uint64_t id, row_handler done) override;
  std::int64_t lag_ms() const noexcept override;
  other_nodes* others() const noexcept override { return shards_.front()->others(); }
  /// Any shard would do: these faults need neither its leader nor its data.
  node_fault_port* faults_of_nodes() const noexcept override { return shards_.front()->faults_of_nodes(); }
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override;
  result<page> list(collection_ref from, const page_request& request) const override;
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override;
  event_page events(const event_query& query) const override;
  /// Empty on a node that has no replica of shard 0, and has not heard its leader since the start.
  std::string_view history() const noexcept override { return shards_.front()->history(); }
  std::uint64_t next_offset() const override { return furthest_end({0, count()}); }
  event_position stream_end(const event_query& of) const override;
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override;
  bool ready() const noexcept override;
  bool live() const noexcept override;
  health_report health() const override;
  nlohmann::json cluster_status() const override;
  nlohmann::json traces(std::string_view trace_id) const override { return shards_.front()->traces(trace_id); }
  std::string metrics() const override { return shards_.front()->metrics(); }
  /// Each shard creates its own subdirectory. `restore` uses the records before a consistent cut.
  void backup(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) override;

 private:
  shard_id count() const noexcept { return static_cast<shard_id>(shards_.size()); }
  shard_id home_of(std::uint16_t context, std::uint64_t id) const {
    return parts_.shard_map != nullptr ? parts_.shard_map->of(context, id) : shards_of(system(), {false, context}, count()).of(id);
  }
  shard_facade& facade_of(std::uint16_t context, std::uint64_t id) const { return *shards_[home_of(context, id)]; }
  shard_range shards_for(const query_scope& reads) const;
  /// Whether the number may predate resharding, in any context.
  bool is_old(std::uint64_t id) const;
  bool is_starting() const noexcept;
  bool is_down(shard_id shard) const { return shards_[shard]->others() != nullptr && shards_[shard]->others()->is_down(); }
  /// Says which shards are missing, or which microservices.
  rejection naming(shard_mask missing, rejection why) const;
  rejection unavailable(shard_id shard) const;
  void ask_in(shard_id shard, command_request request, response_handler on_answer);
  shard_mask without_leader_in(shard_range of) const;
  /// The `skipped` ones count as missing.
  void await_shards(shard_range wanted, shard_mask skipped, std::function<void(shard_mask missing, std::optional<rejection> why)> go);
  bool adds_up(collection_ref from) const { return from.view && system().views[from.index].adds_up(); }
  bool is_global(collection_ref from) const { return from.view && system().views[from.index].is_global(); }
  void fetch_after_steps(collection_ref from, std::uint64_t id, row_handler done);
  void fetch_parts(shard_range parts, collection_ref from, std::uint64_t id, row_handler done);
  std::vector<stored_row> copied_rows(collection_ref from, std::size_t owner, shard_mask missing) const;
  /// Without a finder, a list.
  result<page> merged(collection_ref from, const finder_declaration* finder, const std::vector<scalar>& arguments,
                      const page_request& request) const;
  shard_range recorders_of(const event_query& query) const;
  std::uint64_t furthest_end(shard_range of) const;
  std::uint64_t watermark(shard_id of) const;
  event_page events_of(shard_id shard, event_query query) const;

  const parts parts_;
  const std::vector<shard_facade*>& shards_ = parts_.shards;
  actors::random_source random_;
};

/// Merges the per-shard reports for `/actuator/cluster`, and includes them as `shards`. For each node, `leads` covers the shards that it
/// leads, and its lag is that of its worst shard.
nlohmann::json merge_cluster_status(const std::vector<nlohmann::json>& shards);

}  // namespace crema::cluster
