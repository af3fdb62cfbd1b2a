// The shard router presents a system with several shards to its clients as one system. The HTTP server and the event feed call it through
// the interface system_facade, on their own threads.
//
// A command goes to the shard of its aggregate (placement.hpp). Pages, finder results and events are read from every shard and merged.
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
#include "cluster/router/routed_events.hpp"
#include "cluster/router/routed_rows.hpp"
#include "core/ports/system_facade.hpp"

namespace crema::cluster {

class shard_router final : public system_facade {
 public:
  using parts = routed_shards::parts;
  explicit shard_router(parts p) : all_(std::move(p)), random_(all_.given.seed) {}

  std::span<shard_facade* const> shards() const noexcept override { return shards_; }
  shard_facade& shard(std::size_t number) noexcept override { return *shards_[number]; }
  shard_facade& owning_shard(std::uint16_t context, std::uint64_t id) override { return all_.facade_of(context, id); }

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
  bool queries_wait(const query_scope& reads) const noexcept override { return all_.queries_wait(reads); }
  void fetch(collection_ref from, std::uint64_t id, row_handler done) override;
  std::int64_t lag_ms() const noexcept override;
  other_nodes* others() const noexcept override { return shards_.front()->others(); }
  /// Uses the first shard. Any shard would do, because faults between nodes need neither a shard's leader nor its data.
  node_fault_port* faults_of_nodes() const noexcept override { return shards_.front()->faults_of_nodes(); }
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override { return rows_.get(from, id); }
  result<page> list(collection_ref from, const page_request& request) const override { return rows_.list(from, request); }
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override {
    return rows_.find(from, finder, arguments, request);
  }
  event_page events(const event_query& query) const override { return events_.events(query); }
  /// Returns the id of shard 0's timeline (its history since the last restore). The id is empty if this node has no replica of shard 0, and
  /// has had no contact with that shard's leader since the node started.
  std::string_view timeline() const noexcept override { return shards_.front()->timeline(); }
  std::uint64_t next_offset() const override { return events_.furthest_end({0, all_.count()}); }
  event_position stream_end(const event_query& of) const override { return events_.stream_end(of); }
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
  void ask_in(shard_id shard, command_request request, response_handler on_answer);
  /// Calls await_linearizable() on the `wanted` shards, and then calls `resume` with the shards that failed and the first rejection. The
  /// `skipped` shards are not asked, and are reported as missing.
  void await_shards(shard_mask wanted, shard_mask skipped, std::function<void(shard_mask missing, std::optional<rejection> why)> resume);
  void fetch_after_steps(collection_ref from, std::uint64_t id, row_handler done);
  void fetch_parts(shard_range of, collection_ref from, std::uint64_t id, row_handler done);

  const routed_shards all_;
  const std::vector<shard_facade*>& shards_ = all_.given.shards;
  const routed_rows rows_{all_};
  const routed_events events_{all_};
  actors::random_source random_;
};

}  // namespace crema::cluster
