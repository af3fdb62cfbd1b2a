// The functions that create the reports under /actuator for one shard. Each report is built on the caller's thread, from the status that
// the actors publish (actors/supervision/services.hpp) and from committed data.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "actors/execution/clock.hpp"
#include "actors/execution/guarded_clock.hpp"
#include "core/base/telemetry/background_job.hpp"
#include "core/base/telemetry/trace.hpp"
#include "core/operations/operations.hpp"
#include "core/ports/causal_tree_draft.hpp"
#include "core/ports/service_transport.hpp"
#include "core/queries/backlog.hpp"
#include "core/queries/barrier.hpp"
#include "core/reports/condition.hpp"
#include "storage/erasure/erasure.hpp"
#include "storage/layout/record.hpp"
#include "storage/queries/causal_tree.hpp"
#include "storage/store.hpp"
#include "storage/tables/build_state.hpp"

namespace crema {
struct health_report;
}

namespace crema::actors {

class dead_letter_counts;
struct services;

/// Returns a name such as "order/11". If the aggregate has no id yet, returns only the context's name. The aggregate's key is never shown,
/// because it may be personal data.
inline std::string aggregate_name(std::string_view context, std::uint64_t id) {
  return id == 0 ? std::string(context) : std::string(context) + "/" + std::to_string(id);
}

/// Whether reports list the context. A context is listed if it is in use, or if it has something to report, such as dead letters.
bool is_shown(const services& shared, const context_declaration& context);
/// Describes the missing setting that prevents calls to the service. Returns an empty string if no setting is missing, or if the service is
/// unused and has no calls.
std::string missing_setting(const services& shared, const context_declaration& service);
/// Returns the age of the service's oldest call in the outbox, or nullopt if it has no calls.
std::optional<std::chrono::milliseconds> oldest_call_age(const services& shared, const context_declaration& service);
/// Reports the external service whose context index is `only`, or else all services for which is_shown() is true.
std::vector<reports::external_service> services_report(const services& shared, std::optional<std::uint16_t> only);
/// Adds the component "services" and its current problems to the health report, if is_shown() is true for any external service.
void add_services_health(health_report& to, const services& shared);
/// Adds the health of the external services on a node that is not the shard's leader: the settings that are missing on this node, and the
/// services that are paused according to `replica`, which may be null.
void add_services_health(health_report& to, const system_declaration& system, const system_settings& settings,
                         const service_transport& transport, const storage::store* replica);

health_report shard_health(services& shared, const guarded_clock& time, bool recovered, dead_letter_counts& letters);

struct shard_job {
  telemetry::background_job job;
  std::vector<condition_key> causes{};  ///< the health conditions (problems) that would explain why the job is overdue
  std::string view{};                   ///< the view that the job updates; empty for other jobs
};
std::vector<shard_job> background_jobs_report(services& shared);
/// Reports only the background jobs that are declared with schedule_builder::progress_from.
std::vector<telemetry::background_job> scheduled_work_report(const services& shared);
/// Returns the unfinished builds, or an empty list if their states cannot be read. The scrub and the reads of views report that error.
std::vector<storage::build_state> readable_builds(const storage::store& of);
reports::context::build report_of_build(const storage::build_state& b);
/// Adds the component "builds" to the health report, with an entry for each unfinished build of a view or index. Adds nothing if there are
/// none.
void add_builds_health(health_report& to, const std::vector<storage::build_state>& builds);
/// Reports the rows that violate a constraint, and the contexts whose rows have not all been checked yet.
void add_constraints_health(health_report& to, const services& shared);
/// Reports the open item (an inconsistency that an operator must settle) with this `id`, or all open items if `id` is empty. If
/// `may_be_settled` is true, the item is included even if it has already been settled.
reports::losses open_items_report(const system_declaration& system, const storage::snapshot& now, const std::string& id,
                                  bool may_be_settled);
reports::losses losses_report(const system_declaration& system, const storage::snapshot& now);
reports::circuit_breakers circuit_breakers_report(const services& shared);
reports::supervision_tree supervisors_report(const services& shared);
/// `owner` identifies this shard's steps to the watchdog.
void survey_actors(services& shared, const void* owner, const operations::list_actors& filter,
                   operations::handler<operations::list_actors> done);
std::vector<reports::context> contexts_report(const services& shared, dead_letter_counts& letters);
reports::invariants invariants_report(services& shared);
/// Returns the function to call before each scrape. It sets the metrics that are cheaper to sample than to maintain.
std::function<void()> metrics_sampler(services& shared, const guarded_clock& time,
                                      std::function<std::vector<telemetry::background_job>()> jobs);

reports::locks locks_report(services& shared, std::optional<std::uint16_t> context);
reports::outbox outbox_report(const services& shared, const storage::snapshot& now, const backlog_filter& filter);
reports::calls calls_report(const services& shared, const storage::snapshot& now, const backlog_filter& filter);
std::vector<reports::dead_letter> dead_letters_report(const services& shared, const storage::snapshot& now, const backlog_filter& filter);
/// Describes a message in the outbox as a pending effect, for the report of a barrier.
pending_effect pending_effect_of(const services& shared, const storage::snapshot& now, storage::stored_message message);
/// A barrier request waits until all acknowledged changes have had their effects. probe_messages() reports the pending messages.
/// probe_followers() then reports the views and invariants that have not reached `goal`, the end of each shard's journal.
barrier_report probe_messages(const services& shared, const storage::snapshot& now, const barrier_probe& probe);
barrier_report probe_followers(services& shared, const storage::snapshot& now, const std::vector<std::uint64_t>& goal);
/// Returns the reason why a dead letter must not be replayed, or nullopt if it may be replayed.
std::optional<std::string> why_not_replayable(const services& shared, std::uint64_t id, const storage::dead_letter& letter);
inline constexpr const char* key_answered = "the caller has retried the request, and its Idempotency-Key already has a response.";

/// Reports the most recent spans. If `trace_id` is not empty, reports only the spans of that trace, or returns null if the trace is
/// unknown. In a cluster, `node` names the node that recorded the spans.
nlohmann::json recent_spans(const telemetry::trace_ring& ring, std::string_view trace_id, const std::string& node = {});
/// Reads an aggregate's causal tree (the steps, arranged by which step caused which) from the journal. This function is separate from
/// draft_causal_tree(), so that no snapshot stays open while spans are looked up.
std::optional<storage::causal_forest> read_causes(const services& shared, const storage::snapshot& now, std::uint16_t context,
                                                  std::uint64_t id);
/// Creates an object that completes the causal tree that read_causes() has read. The object adds what only the tracing spans show: waits,
/// failures and rejected requests. The object may outlive `shared`.
std::unique_ptr<causal_tree_draft> draft_causal_tree(const services& shared, storage::causal_forest forest, std::uint16_t context,
                                                     std::uint64_t id);

/// Returns a sentence such as "Shard 1 does not answer."
std::string describe_unresponsive_shard(const services& shared, shard_id silent);

/// Reports one erasure of personal data. The report lists what delays the erasure: the reasons that the shards have stored in `e`, and the
/// additional sentences in `waits`.
reports::erasure erasure_report(const system_declaration& system, const storage::erasure& e, std::set<std::string> waits = {});
/// Reports all erasures of personal data as one background job. The job's age is the time since the most urgent unfinished erasure was
/// requested.
telemetry::background_job erasures_job(const storage::snapshot& stored, timestamp now);
/// Reports all erasures, newest first.
reports::erasures erasures_report(const services& shared, const storage::snapshot& now);

}  // namespace crema::actors
