// What a node tells operators, as the documents under /actuator have it. Each is made on the caller's thread, from what the actors show
// of themselves (actors/supervision/services.hpp) and from what is committed.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "actors/runtime/clock.hpp"
#include "actors/runtime/guarded_clock.hpp"
#include "base/telemetry/trace.hpp"
#include "core/ports/service_transport.hpp"
#include "storage/journal/causal_tree.hpp"
#include "storage/journal/record.hpp"
#include "storage/store.hpp"
#include "storage/tables/build_state.hpp"

namespace crema::actors {

struct services;

/// "order/11". Of one that has no number yet only the context: its key may be somebody's phone number.
inline std::string aggregate_name(std::string_view context, std::uint64_t id) {
  return id == 0 ? std::string(context) : std::string(context) + "/" + std::to_string(id);
}

/// Whether reports list it: the settings use it, or it has something to tell.
bool is_shown(const services& shared, const context_declaration& context);
/// Why no request can be sent to a service that is shown; else empty.
std::string missing_setting(const services& shared, const context_declaration& service);
/// Of the first call in its outbox. Nothing: none waits.
std::optional<std::chrono::milliseconds> oldest_call_age(const services& shared, const context_declaration& service);
/// Of one external service, or of all that are shown.
nlohmann::json services_report(const services& shared, std::optional<std::uint16_t> only);
/// Adds the component "services", if any is shown. It is UP: calls wait, and a restart of the node would not help.
void add_services_health(nlohmann::json& components, const services& shared);
/// The same of a node that does not lead: the settings that it misses itself, and the pause that its `replica` has, if it has one.
void add_services_health(nlohmann::json& components, const system_declaration& system, const system_settings& settings,
                         const service_transport& transport, const storage::store* replica);

nlohmann::json health_report(const services& shared, const guarded_clock& time, bool recovered);
/// The unfinished ones; none where their states cannot be read, which the scrub and each read of a view report.
std::vector<storage::build_state> readable_builds(const storage::store& of);
/// Adds the component "builds", if there are any. It is UP: everything else is served meanwhile.
void add_builds_health(nlohmann::json& components, const std::vector<storage::build_state>& builds);
nlohmann::json circuit_breakers_report(const services& shared);
nlohmann::json supervisors_report(const services& shared);
nlohmann::json contexts_report(const services& shared);
nlohmann::json books_report(services& shared);  ///< what must agree, and whether it does
/// To be called before metrics are read: sets those that are cheaper to read than to keep.
std::function<void()> metrics_sampler(services& shared, const guarded_clock& time);

nlohmann::json holds_report(services& shared, const storage::snapshot& now, std::optional<std::uint16_t> context);
nlohmann::json outbox_report(const services& shared, const storage::snapshot& now, std::optional<std::uint16_t> context);
nlohmann::json calls_report(const services& shared, const storage::snapshot& now, std::optional<std::uint16_t> service);
nlohmann::json dead_letters_report(const services& shared, const storage::snapshot& now);
/// Why a dead letter must not be replayed; nothing: it may.
std::optional<std::string> why_given_up(const services& shared, std::uint64_t id, const storage::dead_letter& letter);
inline constexpr const char* key_answered = "the caller has retried the request, and its Idempotency-Key already has a response.";

/// `trace_id` as trace_ring::recent has it. Null where there is nothing of that trace. `node`: where they were recorded, in a cluster.
nlohmann::json recent_spans(const telemetry::trace_ring& ring, std::string_view trace_id, const std::string& node = {});
/// Apart from its report, so that no snapshot stays open while spans are looked up.
std::optional<storage::causal_forest> read_causes(const services& shared, const storage::snapshot& now, std::uint16_t context,
                                                  std::uint64_t id);
nlohmann::json causal_tree_report(const services& shared, const storage::causal_forest& forest, std::uint16_t context, std::uint64_t id);

}  // namespace crema::actors
