// Start here. A `shard` runs the actors of one shard on the shard's store, and implements the system facade through which the rest of Crema
// uses them. It exists only on the node that leads the shard.
//
// start() recovers the stored state, starts the actors and returns. ready() becomes true when every context accepts requests, except the
// contexts that an operator has stopped. stop() rejects new requests, commits the journal's queue and terminates all actors.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "actors/execution/clock.hpp"
#include "actors/execution/guarded_clock.hpp"
#include "actors/faults/fault_counts.hpp"
#include "actors/faults/faults.hpp"
#include "actors/journal/journal_gap.hpp"
#include "actors/reports/dead_letter_counts.hpp"
#include "actors/settings.hpp"
#include "actors/stored_queries.hpp"
#include "actors/supervision/node_slots.hpp"
#include "core/base/process/lifetime_guard.hpp"
#include "core/base/telemetry/background_job.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/base/telemetry/trace.hpp"
#include "core/ports/notification_sink.hpp"
#include "core/ports/service_transport.hpp"
#include "core/ports/system_facade.hpp"
#include "core/ports/view_copy.hpp"
#include "storage/backup/store_copier.hpp"
#include "storage/kv/faulty/commit_fault.hpp"
#include "storage/layout/record.hpp"
#include "storage/layout/shard_map.hpp"
#include "storage/store.hpp"

namespace caf {
class actor;
class actor_system;
class actor_system_config;
}  // namespace caf

namespace crema::actors {

struct actor_threads;
class dead_letter_resolver;
class journal;
class line_intake;
class recovery_port;
class request_intake;
class request_layer;
struct services;
class view_copier;

/// The dependencies of a shard. All objects that these members point to must outlive the shard.
struct shard_environment {
  const system_declaration* system = nullptr;
  storage::store* store = nullptr;
  const clock* time = nullptr;
  telemetry::metrics* metrics = nullptr;
  telemetry::trace_ring* traces = nullptr;
  std::shared_ptr<notification_sink> sink;
  std::shared_ptr<service_transport> transport{};  ///< if null, calls to external services wait in the outbox
  std::shared_ptr<view_copy> copy;                 ///< the copy of the views in another database; null if there is none
  /// Called once, on any thread, when the shard cannot continue. That happens if a write fails, or if the root supervisor exceeds its
  /// restart intensity.
  std::function<void(const std::string& why)> on_failure;
  /// Used in a cluster. Returns true once this node's leadership is confirmed; it is polled in the same way as
  /// storage::write_transaction::try_commit(). If it is set, every response waits either for a commit or for this check.
  std::function<bool(const storage::waker&)> confirm_leadership;
  /// Used in a cluster. Returns the name of a node that may not have completed purge `number` (the removal of erased data from its files),
  /// or an empty string if all nodes have.
  std::function<std::string(std::uint64_t number)> unpurged_node{};
  // The following members, up to `on_confirmed`, are used only with several shards.
  std::string name{};                 ///< the name of this node, for traces
  request_layer* requests = nullptr;  ///< the request layer of this node
  const recovery_port* recovery = nullptr;
  std::shared_ptr<node_slots> busy_slots{};  ///< if set, the shards of this node share the slots of each bulkhead
  /// An injected fault can be limited to a number of occurrences. If this member is set, and a fault is injected into several shards of
  /// this node, the occurrences in all these shards count towards one limit.
  std::shared_ptr<fault_counts> node_fault_counts{};
  const storage::shard_map* shard_map = nullptr;
  /// Set if this node does not know yet whether the shard has lost records. The shard then checks that with the other shards before it
  /// becomes ready, and calls this function once they have responded.
  std::function<void()> on_confirmed{};
  /// For fault injection. `install_commit_hook` sets the hook that `store` calls before each commit; an empty hook removes it.
  /// `kill_process` kills this process.
  std::function<void(storage::commit_fault_hook)> install_commit_hook;
  std::function<void()> kill_process;
  /// Set only in virtual time, where the actors and the journal have no threads. This function runs every actor that is ready to run.
  std::function<void(caf::actor_system&)> manual_scheduler;
  std::shared_ptr<actor_threads> threads{};  ///< if null, the shard creates its own threads, except in virtual time
};

class shard final : public shard_facade {
 public:
  using done_handler = std::function<void(std::optional<rejection>)>;

  shard(shard_environment given, runtime_settings settings);
  ~shard() override;

  /// Checks the format of the store, recovers, and starts the actors. Throws storage::storage_error.
  void start();
  void stop();
  /// Prepares a planned stop. From now on, a transaction may send asks to other shards only if it already spans shards. If `aborts` is
  /// true, the open transactions that are coordinated here and span shards are aborted. Call this repeatedly until it returns true. No
  /// reachable shard is then waiting for a commit decision of this shard.
  bool end_transactions(bool aborts);
  /// Makes running backups fail promptly, without leaving files behind. Call this before a shutdown waits for the requests in flight.
  void cancel_backups() { backups_.cancel(); }
  /// Promises that no future record of this shard gets a sequence below `sequence`. Use this function only with several shards. The promise
  /// needs a commit only if it skips more than journal_gap::uncommitted_max sequences, because each new leader skips that many anyway.
  /// `done`, if set, is called on any thread once every later leader is certain to keep the promise too. `done` is not called if the node
  /// stops first.
  void advance_to(std::uint64_t sequence, std::function<void(journal_gap)> done = {});

  const system_declaration& system() const noexcept override { return *given_.system; }
  void ask(command_request request, response_handler on_answer) override;
  void import_lines(line_run run, run_handler done) override;
  void find_imported(line_range lines, checksums_handler done) override;
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override { return queries_.get(from, id); }
  result<page> list(collection_ref from, const page_request& request) const override { return queries_.list(from, request); }
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override {
    return queries_.find(from, finder, arguments, request);
  }
  event_page events(const event_query& query) const override { return queries_.events(query); }
  std::string_view timeline() const noexcept override;
  std::uint64_t next_offset() const override { return queries_.next_offset(); }
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override;
  bool ready() const noexcept override;
  bool live() const noexcept override;
  health_report health() const override;
  nlohmann::json cluster_status() const override;
  void perform(operations::any_call call) override;
  nlohmann::json traces(std::string_view trace_id) const override;
  std::string metrics() const override { return given_.metrics->text(); }
  void hurry_view(view_goal goal, milliseconds time_limit, const freshness_handler& done) override;
  void backup(const backup_request& wanted, done_handler done) override { backups_.start(wanted, std::move(done)); }

  /// Whether the shard has started, and has neither stopped nor failed.
  bool runs() const noexcept;
  /// Whether the shard is running, and has passed the check for lost data: no other shard that could be reached knows of a record that is
  /// missing from this shard's journal.
  bool is_confirmed() const noexcept;
  /// Whether the shard is recovering from a loss of data. A recovery waits for all other shards, however long that takes.
  bool is_recovering() const noexcept;
  // Access to the internals, for stored_feed and for tests that run the shard step by step. Valid only after start().
  services& shared() noexcept { return *shared_; }
  caf::actor_system& actor_system() noexcept { return *actors_; }
  const caf::actor& root() const noexcept { return *root_; }

 private:
  std::vector<telemetry::background_job> jobs() const;
  std::string unpurged_copy(std::uint64_t purge) const;
  void connect_partners(std::function<void(const std::string&)> give_up);
  void serve_partners();
  void prepare_faults();

  shard_environment given_;
  std::unique_ptr<runtime_settings> owned_settings_;
  runtime_settings& settings_ = *owned_settings_;  // does not change after start()
  const stored_queries queries_;
  mutable fault_registry faults_;
  std::unique_ptr<clock> jumping_;          // replaces the given clock if fault injection is enabled
  std::unique_ptr<guarded_clock> guarded_;  // wraps the given clock or `jumping_`
  std::unique_ptr<journal> journal_;
  const std::unique_ptr<caf::actor_system_config> config_;
  std::unique_ptr<caf::actor_system> actors_;
  std::unique_ptr<services> shared_;
  std::uint64_t leader_period_ = 0;  ///< identifies this period of leadership in the trace ring
  const std::unique_ptr<caf::actor> root_;
  // Blocks calls from other threads, and responses of external services, once the shard is stopping. They could otherwise activate
  // aggregates during the shutdown.
  process::lifetime_guard answers_;
  std::unique_ptr<request_intake> requests_;
  std::unique_ptr<line_intake> lines_;
  std::unique_ptr<dead_letter_resolver> letters_;
  std::atomic<bool> started_{false}, stopped_{false};
  // True once the shard has been ready. By then it has resolved all work that was half-finished at its start.
  mutable std::atomic<bool> recovered_{false};
  // Becomes false in stop(). It is shared with subscriptions, which may outlive the shard.
  const std::shared_ptr<std::atomic<bool>> alive_ = std::make_shared<std::atomic<bool>>(true);
  // Null until end_transactions() finds that no reachable shard waits for a transaction of this shard. The flag then becomes true once the
  // queued abort messages have been sent to the other shards.
  std::shared_ptr<std::atomic<bool>> has_sent_aborts_;
  storage::store_copier backups_;
  std::unique_ptr<view_copier> copier_;  // set if views are copied
  mutable dead_letter_counts dead_letter_counts_;
  int metrics_refresh_ = 0;
};

}  // namespace crema::actors
