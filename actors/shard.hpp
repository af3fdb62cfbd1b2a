// The actors of one shard on its store, behind the system facade. They run on the node that leads the shard. Start here.
//
// start() recovers and returns; ready() turns true when every context takes requests, except those that
// an operator has stopped. stop() rejects new requests, commits the queue and terminates all actors.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <set>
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
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/duty.hpp"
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
struct delivery;
class journal;
class request_layer;
struct services;
class view_copier;

/// All dependencies must outlive the shard.
struct shard_environment {
  const system_declaration* system = nullptr;
  storage::store* store = nullptr;
  const clock* time = nullptr;
  telemetry::metrics* metrics = nullptr;
  telemetry::trace_ring* traces = nullptr;
  std::shared_ptr<notification_sink> sink;
  std::shared_ptr<service_transport> transport{};  ///< null: calls to external services wait
  std::shared_ptr<view_copy> copy;                 ///< of the views, in another database; null: there is none
  /// Called once, from any thread, when the shard cannot continue (a failed write, the root's restart intensity).
  std::function<void(const std::string& why)> on_failure;
  /// In a cluster: returns true once leadership is confirmed, as storage::transaction::try_commit() does for a commit. If set, every
  /// response waits for a commit or this check.
  std::function<bool(const storage::waker&)> confirm_leadership;
  /// In a cluster: a node whose replica is not known to have completed this purge; empty if there is none.
  std::function<std::string(std::uint64_t number)> unpurged_node{};
  // Only with several shards
  std::string name{};                                 ///< of this node, for traces
  request_layer* requests = nullptr;                  ///< of this node
  std::shared_ptr<node_slots> busy_slots{};           ///< set: the shards of this node share the slots of each bulkhead
  std::shared_ptr<fault_counts> node_fault_counts{};  ///< set: they share the count of each fault that is for several of them
  const storage::shard_map* shard_map = nullptr;
  /// Set: this node does not know yet that the shard is current. It is not ready before its partners have answered; then this is called.
  std::function<void()> on_confirmed{};
  /// For fault injection: sets the hook that `store` calls before a commit ({} removes it), and kills this process.
  std::function<void(storage::commit_fault_hook)> install_commit_hook;
  std::function<void()> kill_process;
  /// Set: virtual time. Actors and journal have no threads of their own; this runs every actor that can run.
  std::function<void(caf::actor_system&)> manual_scheduler;
  std::shared_ptr<actor_threads> threads{};  ///< null: the shard makes its own, unless time is virtual
};

class shard final : public shard_facade {
 public:
  using done_handler = std::function<void(std::optional<rejection>)>;

  shard(shard_environment given, runtime_settings settings);
  ~shard() override;

  /// Checks the format, recovers, starts the actors. Throws storage::storage_error.
  void start();
  void stop();
  /// Before a planned stop: no further transaction with its root here reaches another shard. With `aborts`, the open ones are aborted.
  /// Call it until it returns true: no shard that can be reached then waits for a decision of this shard.
  bool end_transactions(bool aborts);
  /// Running backups fail promptly and leave no files. Call it before a shutdown waits for requests in flight.
  void cancel_backups() { backups_.cancel(); }
  /// With several shards: no later record gets a lower sequence. That takes a commit only beyond journal_gap::uncommitted_max.
  /// `done`, if set, is called on any thread once no later leader can break that promise. It is not called if the node stops.
  void advance_to(std::uint64_t sequence, std::function<void(journal_gap)> done = {});

  const system_declaration& system() const noexcept override { return *given_.system; }
  void ask(command_request request, response_handler on_answer) override;
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override { return queries_.get(from, id); }
  result<page> list(collection_ref from, const page_request& request) const override { return queries_.list(from, request); }
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override {
    return queries_.find(from, finder, arguments, request);
  }
  event_page events(const event_query& query) const override { return queries_.events(query); }
  std::string_view history() const noexcept override;
  std::uint64_t next_offset() const override { return queries_.next_offset(); }
  std::unique_ptr<subscription> subscribe(std::function<void()> wake) override;
  bool ready() const noexcept override;
  bool live() const noexcept override;
  health_report health() const override;
  nlohmann::json cluster_status() const override;
  nlohmann::json inspect(std::string_view report) const override;
  void survey_actors(const actor_filter& filter, std::function<void(nlohmann::json)> done) override;
  nlohmann::json traces(std::string_view trace_id) const override;
  std::unique_ptr<causal_tree_draft> causal_tree(std::uint16_t context, std::uint64_t id) const override;
  nlohmann::json holds(std::optional<std::uint16_t> context) const override;
  nlohmann::json outbox(const backlog_filter& filter) const override;
  nlohmann::json calls(const backlog_filter& filter) const override;
  nlohmann::json dead_letters(const backlog_filter& filter) const override;
  std::string metrics() const override { return given_.metrics->text(); }
  void switch_context(std::string_view name, bool running, done_handler done) override;
  void change_backlog(const backlog_change& change, std::function<void(backlog_outcome)> done) override;
  void resolve_call(entry_id id, std::optional<http_response> response, done_handler done) override;
  void resume_calls(std::optional<std::uint16_t> service, done_handler done) override;
  void take_settlement_step(const nlohmann::json& step, settlement_handler done) override;
  void probe_barrier(const barrier_probe& probe, std::function<void(result<barrier_report>)> done) override;
  void forget(const std::vector<std::string>& subjects, bool is_dry_run, erasure_handler done) override;
  result<nlohmann::json> add_fault(const nlohmann::json& fields) override;
  std::size_t remove_faults(std::optional<std::uint64_t> id) override;
  void backup(const backup_request& wanted, done_handler done) override { backups_.start(wanted, std::move(done)); }

  /// It has started, and has neither stopped nor failed.
  bool runs() const noexcept;
  /// It serves, and no partner that could be reached knows records that it lacks.
  bool is_confirmed() const noexcept;
  /// It waits for all other shards, however long that takes.
  bool is_recovering() const noexcept;
  // For stored_feed, and for tests that step by hand; after start().
  services& shared() noexcept { return *shared_; }
  caf::actor_system& actor_system() noexcept { return *actors_; }
  const caf::actor& root() const noexcept { return *root_; }

 private:
  class keys_in_flight;

  std::optional<command_response> stored_response(const idempotency_key& key) const;
  std::optional<rejection> refusal_of_request() const;
  bool has_aggregate(const storage::address& a) const;
  std::vector<telemetry::duty> duties() const;
  bool redirect(storage::stored_message& m) const;
  void store_fact(command_request request, response_handler on_answer);
  response_handler after_copying(response_handler on_answer, milliseconds time_limit);
  void submit(std::shared_ptr<delivery> d, milliseconds time_limit, response_handler on_answer);
  bool lacks_receiver(const storage::dead_letter& letter) const;
  std::optional<rejection> refuse_replay(std::uint64_t id, const storage::dead_letter& letter) const;
  void resolve_dead_letter(std::uint64_t id, bool replay, done_handler done);
  void remove_dead_letter(std::uint64_t id, const storage::dead_letter& letter, bool replay, done_handler done);
  void replay_request(std::uint64_t id, const storage::dead_letter& letter, done_handler done);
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
  std::unique_ptr<guarded_clock> guarded_;  // wraps either clock
  std::unique_ptr<journal> journal_;
  const std::unique_ptr<caf::actor_system_config> config_;
  std::unique_ptr<caf::actor_system> actors_;
  std::unique_ptr<services> shared_;
  std::uint64_t leader_period_ = 0;  ///< its number in the ring of spans
  const std::unique_ptr<caf::actor> root_;
  process::lifetime_guard answers_;  // guards calls from outside and the responses of services, which could wake aggregates during shutdown
  const std::unique_ptr<keys_in_flight> keys_;
  std::atomic<bool> started_{false}, stopped_{false};
  mutable std::atomic<bool> recovered_{false};                                                  // nothing of the last run is half-finished
  const std::shared_ptr<std::atomic<bool>> alive_ = std::make_shared<std::atomic<bool>>(true);  // for subscriptions that outlive it
  std::shared_ptr<std::atomic<bool>> has_sent_aborts_;                                          // null until the transactions have ended
  storage::store_copier backups_;
  std::unique_ptr<view_copier> copier_;  // set if views are copied
  mutable dead_letter_counts dead_letter_counts_;
  std::set<std::uint64_t> letters_resolved_
      GUARDED_BY(letters_mutex_);  // in this run: a letter that two operators resolve at the same moment is resolved once
  mutex letters_mutex_;
  int metrics_refresh_ = 0;
};

}  // namespace crema::actors
