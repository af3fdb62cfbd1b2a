// The reports under /actuator. Each is built on the caller's thread, from the status that actors publish (actors/supervision/services.hpp)
// and from committed data.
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
#include "core/base/telemetry/duty.hpp"
#include "core/base/telemetry/trace.hpp"
#include "core/ports/causal_tree_draft.hpp"
#include "core/ports/service_transport.hpp"
#include "core/ports/shard_operations.hpp"
#include "core/queries/backlog.hpp"
#include "core/queries/barrier.hpp"
#include "core/queries/condition.hpp"
#include "storage/erasure/erasure.hpp"
#include "storage/layout/record.hpp"
#include "storage/queries/causal_tree.hpp"
#include "storage/store.hpp"
#include "storage/tables/build_state.hpp"

namespace crema {
struct health_report;
}
namespace crema::reports {
struct external_service;
}

namespace crema::actors {

class dead_letter_counts;
struct services;

/// "order/11". Only the context if there is no number yet, since the key may be personal data.
inline std::string aggregate_name(std::string_view context, std::uint64_t id) {
  return id == 0 ? std::string(context) : std::string(context) + "/" + std::to_string(id);
}

/// Whether reports list the context: it is in use, or has something to report.
bool is_shown(const services& shared, const context_declaration& context);
/// Why no request can be sent to a service that is shown; else empty.
std::string missing_setting(const services& shared, const context_declaration& service);
/// The age of the first call in the outbox, or nullopt if there is none.
std::optional<std::chrono::milliseconds> oldest_call_age(const services& shared, const context_declaration& service);
/// Of one external service, or of all that are shown.
std::vector<reports::external_service> services_report(const services& shared, std::optional<std::uint16_t> only);
/// Adds the component "services", if any is shown.
void add_services_health(health_report& to, const services& shared);
/// The overload for a non-leader: reports its own missing settings, and the pause stored in its `replica`, if any.
void add_services_health(health_report& to, const system_declaration& system, const system_settings& settings,
                         const service_transport& transport, const storage::store* replica);

health_report shard_health(services& shared, const guarded_clock& time, bool recovered, dead_letter_counts& letters);

struct shard_duty {
  telemetry::duty duty;
  std::vector<condition_key> causes{};  ///< that hold it up
  std::string view{};                   ///< that it keeps current
};
std::vector<shard_duty> duties_report(services& shared);
/// Those of them that schedule_builder::progress_from declares.
std::vector<telemetry::duty> scheduled_work_report(const services& shared);
/// The unfinished builds. Empty if their states are unreadable; the scrub and view reads report that error.
std::vector<storage::build_state> readable_builds(const storage::store& of);
nlohmann::json show_build(const storage::build_state& b);
/// Adds the component "builds", if there are any.
void add_builds_health(health_report& to, const std::vector<storage::build_state>& builds);
/// `id`: only that item; empty: all.
nlohmann::json open_items_report(const system_declaration& system, const storage::snapshot& now, const std::string& id,
                                 bool may_be_settled);
nlohmann::json losses_report(const system_declaration& system, const storage::snapshot& now);
nlohmann::json circuit_breakers_report(const services& shared);
nlohmann::json supervisors_report(const services& shared);
/// As shard_operations::survey_actors(). `owner`: of the shard's jobs.
void survey_actors(services& shared, const void* owner, const actor_filter& filter, std::function<void(nlohmann::json)> done);
nlohmann::json contexts_report(const services& shared);
nlohmann::json books_report(services& shared);
/// Returns the function to call before each scrape. It sets the metrics that are cheaper to sample than to maintain.
std::function<void()> metrics_sampler(services& shared, const guarded_clock& time, std::function<std::vector<telemetry::duty>()> duties);

nlohmann::json holds_report(services& shared, std::optional<std::uint16_t> context);
nlohmann::json outbox_report(const services& shared, const storage::snapshot& now, const backlog_filter& filter);
nlohmann::json calls_report(const services& shared, const storage::snapshot& now, const backlog_filter& filter);
nlohmann::json dead_letters_report(const services& shared, const storage::snapshot& now, const backlog_filter& filter);
/// How a barrier shows a message of the outbox.
pending_effect pending_effect_of(const services& shared, const storage::snapshot& now, storage::stored_message message);
/// The two stages of a barrier. `goal` has an entry for each shard.
barrier_report probe_messages(const services& shared, const storage::snapshot& now, const barrier_probe& probe);
barrier_report probe_followers(services& shared, const storage::snapshot& now, const std::vector<std::uint64_t>& goal);
/// Why a dead letter must not be replayed, or nullopt if it may be.
std::optional<std::string> why_not_replayable(const services& shared, std::uint64_t id, const storage::dead_letter& letter);
inline constexpr const char* key_answered = "the caller has retried the request, and its Idempotency-Key already has a response.";

/// For `trace_id`, see trace_ring::recent. Returns null for an unknown trace. In a cluster, `node` names the node that recorded the spans.
nlohmann::json recent_spans(const telemetry::trace_ring& ring, std::string_view trace_id, const std::string& node = {});
/// Separate from its report, so that no snapshot stays open while spans are looked up.
std::optional<storage::causal_forest> read_causes(const services& shared, const storage::snapshot& now, std::uint16_t context,
                                                  std::uint64_t id);
/// The draft adds the marks, and the refused requests, from the spans. It may outlive `shared`.
std::unique_ptr<causal_tree_draft> draft_causal_tree(const services& shared, storage::causal_forest forest, std::uint16_t context,
                                                     std::uint64_t id);

/// "Shard 1 does not answer."
std::string describe_silence(const services& shared, shard_id silent);

/// `waits`: sentences on what delays it, besides the obstacles that its shards have stored.
nlohmann::json erasure_report(const system_declaration& system, const storage::erasure& e, std::set<std::string> waits = {});
/// It has succeeded up to the request of the most urgent erasure that is not complete.
telemetry::duty erasures_duty(const storage::snapshot& stored, timestamp now);
/// The newest comes first.
nlohmann::json erasures_report(const services& shared, const storage::snapshot& now);

}  // namespace crema::actors
