// Reports the status of external services, and decides which contexts reports list.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "actors/dispatch/inbox.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"
#include "core/base/text/text.hpp"
#include "core/reports/external_service.hpp"
#include "core/reports/health_report.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/restore_marks.hpp"

namespace crema::actors {

using nlohmann::json;

namespace {

void add_conditions(health_report& to, const reports::external_service& service) {
  constexpr std::chrono::minutes long_wait{15};
  const auto& name = service.name;
  to.details.emplace("services", json::object());
  for (const auto* const reason : {&service.missing_setting, &service.unauthorized})
    if (*reason) to.conditions.push_back({condition_type::calls_blocked, name, "Calls wait: " + **reason + "."});
  if (service.rejection_reason) to.conditions.push_back({condition_type::calls_rejected, name, capitalized(*service.rejection_reason)});
  if (service.state == "paused") to.conditions.push_back({condition_type::calls_paused, name});
  if (milliseconds(service.oldest_age_ms.value_or(0)) < long_wait) return;
  auto& waiting = to.conditions.emplace_back(
      condition{condition_type::calls_waiting, name, "The oldest call has been waiting for more than 15 minutes."});
  waiting.waiting.messages = static_cast<std::uint64_t>(service.waiting);
  for (const auto cause :
       {condition_type::calls_blocked, condition_type::calls_paused, condition_type::circuit_open, condition_type::circuit_half_open})
    waiting.causes.push_back({cause, name});
  waiting.causes.push_back({condition_type::context_stopped, name});
}

bool is_paused_in(const storage::store& replica, const context_declaration& service) try {
  return replica.read()->get(storage::table::meta, storage::paused_key(service)).has_value();
} catch (const std::exception&) { return false; }  // the replica is being replaced, or has damage that the scrub reports

// Returns `reason` together with the names of the service's credential settings. The application code that produced `reason` does not know
// these names.
std::string rejected_credentials(const context_declaration& service, const std::string& reason) {
  std::string settings;
  for (const auto& secret : service.service->secrets)
    if (secret.is_for_calls) settings += (settings.empty() ? "" : ", ") + service.name + "." + secret.name + "File";
  return "the service rejects the credentials" + (settings.empty() ? "" : " of " + settings) + " (" + reason + ")";
}

}  // namespace

bool is_shown(const services& shared, const context_declaration& context) {
  const auto& s = shared.contexts[context.index];
  return context.is_used(shared.settings.system) || s.stopped || s.service.paused || s.all_waiting() > 0 || s.dead_letters > 0 ||
         s.active > 0 || s.restarts > 0;
}

std::string missing_setting(const services& shared, const context_declaration& service) {
  // An unused service needs no credentials unless a call is pending. Other messages in its outbox queue do not count.
  if (!service.is_used(shared.settings.system) && !oldest_call_age(shared, service)) return {};
  return shared.transport ? shared.transport->missing_setting(service) : std::string();
}

std::optional<milliseconds> oldest_call_age(const services& shared, const context_declaration& service) try {
  if (shared.contexts[service.index].outbox <= 0) return std::nullopt;
  const auto now = shared.store.read();
  const auto queue_start = storage::queue_prefix({service.index, storage::call_partition}, shared.types);
  const auto at = storage::open_queue(*now, queue_start);
  if (!at->seek(queue_start) || !at->key().starts_with(queue_start)) return std::nullopt;
  const auto call = decode_waiting(at->value(), shared.types).call;
  return call ? std::optional(milliseconds(std::max<std::int64_t>(0, shared.time.wall().ms - call->recorded_at.ms))) : std::nullopt;
} catch (const std::exception&) { return std::nullopt; }  // the scrub reports damage

std::vector<reports::external_service> services_report(const services& shared, std::optional<std::uint16_t> only) {
  std::vector<reports::external_service> all;
  for (const auto& c : shared.system.contexts) {
    if (!c.service || (only ? c.index != *only : !is_shown(shared, c))) continue;
    const auto& s = shared.contexts[c.index];
    const auto* const state = s.service.paused ? "paused" : s.stopped ? "stopped" : "running";
    auto& shown =
        all.emplace_back(reports::external_service{c.name, state, std::string(name_of(s.bulkhead.state.load())), s.all_waiting()});
    if (const auto age = oldest_call_age(shared, c)) shown.oldest_age_ms = age->count();
    if (const auto missing = missing_setting(shared, c); !missing.empty()) shown.missing_setting = missing;
    if (const auto reason = s.service.unauthorized.get(); !reason.empty()) shown.unauthorized = rejected_credentials(c, reason);
    if (const auto reason = s.service.rejection_reason.get(); !reason.empty())
      shown.rejection_reason = "the service keeps rejecting " + reason;
  }
  return all;
}

void add_services_health(health_report& to, const services& shared) {
  const auto all = services_report(shared, {});
  if (all.empty()) return;
  for (const auto& service : all) add_conditions(to, service);
  to.set(reports::services_health{all});
}

void add_services_health(health_report& to, const system_declaration& system, const system_settings& settings,
                         const service_transport& transport, const storage::store* replica) {
  for (const auto& c : system.contexts) {
    if (!c.service || !c.is_used(settings)) continue;
    reports::external_service service{c.name};
    if (const auto missing = transport.missing_setting(c); !missing.empty()) service.missing_setting = missing;
    if (replica != nullptr && is_paused_in(*replica, c)) service.state = "paused";
    add_conditions(to, service);
  }
}

}  // namespace crema::actors
