#include "http/handlers/merged_reports.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "core/declaration/microservices.hpp"
#include "core/queries/settlement.hpp"
#include "core/reports/circuit_breakers.hpp"
#include "core/reports/context.hpp"
#include "core/reports/invariants.hpp"
#include "core/reports/lists.hpp"
#include "core/reports/supervision_tree.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

template <class Report, class Rule = reports::by_fields>
Report merged_parts(const shard_reports& all, Rule rule = {}) {
  std::optional<Report> merged;
  for (const auto& part : all.parts)
    if (!part.is_null()) merged ? rule(*merged, reports::read<Report>(part)) : void(merged = reports::read<Report>(part));
  return std::move(merged).value_or(Report());
}

shard_id count_parts(const shard_reports& all) { return static_cast<shard_id>(all.parts.size()); }

shard_mask mask_of(shard_range shards) {
  shard_mask mask;
  for (auto shard = shards.first; shard < shards.end(); ++shard) mask.set(shard);
  return mask;
}

// Returns the shards of the microservice that runs this context. Returns no shards if the system is not split into microservices, or if
// every microservice runs the context, as is the case for an external service.
shard_mask own_shards_of(const shard_reports& all, std::string_view context) {
  const auto* const c = all.system.find_context(context);
  return c == nullptr || c->microservice.count == 1 ? shard_mask() : mask_of(c->microservice.shards(count_parts(all)));
}

// Whether a report is missing from any shard of the microservice that runs this bounded context. Reports from other microservices cannot
// replace the missing report. They list the messages that wait for the context, but do not say whether the context is running.
bool is_context_unavailable(const shard_reports& all, std::string_view context) {
  return (own_shards_of(all, context) & all.missing).any();
}

// ISO 8601 texts in UTC sort in chronological order, so they need no parsing.
void sort_oldest_first(reports::rows& listed) {
  std::ranges::stable_sort(listed, {}, [](const json& row) { return row.value("since", ""); });
}

void sort_problems_first(reports::rows& listed) {
  std::ranges::stable_sort(listed, {}, [](const json& row) {
    const auto state = row.value("state", "");
    return std::ranges::find(reports::waiting_states, std::string_view(state));
  });
}

json merge_circuit_breakers(const shard_reports& all) {
  auto merged = merged_parts<reports::circuit_breakers>(all);
  for (auto& [context, breaker] : merged.by_context) {
    if (!is_context_unavailable(all, context)) continue;
    breaker.state = "OPEN";
    if (!breaker.unreachable)
      breaker.unreachable = describe_unavailable(all.system, own_shards_of(all, context) & all.missing, count_parts(all));
  }
  return reports::write(merged);
}

// Corrects the merged concurrency limit of a bulkhead. Shards that have the same leader share one limit, but each of them has reported it,
// so the sum is too high.
void count_slots_by_node(const shard_reports& all, reports::supervision_tree& context) {
  const auto answered = own_shards_of(all, context.name) & ~all.missing;
  if (answered.count() < 2 || !context.children) return;
  std::set<std::string_view> nodes;
  for (shard_id shard = 0; shard < count_parts(all); ++shard)
    if (answered[shard]) nodes.insert(all.leaders.at(shard));
  for (auto& child : *context.children)
    if (child.name == "bulkhead" && child.slots)
      child.slots->concurrent_max = child.slots->concurrent_max / static_cast<std::int64_t>(answered.count()) * std::ssize(nodes);
}

json merge_supervisors(const shard_reports& all) {
  auto root = merged_parts<reports::supervision_tree>(all);
  if (!root.children) return reports::write(root);
  std::ranges::sort(*root.children, {}, &reports::supervision_tree::name);
  for (auto& child : *root.children) {
    count_slots_by_node(all, child);
    if (!is_context_unavailable(all, child.name)) continue;
    child.state = "unavailable";
    child.running.reset();
  }
  return reports::write(root);
}

json merge_contexts(const shard_reports& all) {
  auto merged = merged_parts<std::vector<reports::context>>(all, reports::by_name());
  for (auto& context : merged)
    if (is_context_unavailable(all, context.name)) context.state = "unavailable";
  return reports::write(merged);
}

json merge_actors(const shard_reports& all) {
  auto merged = merged_parts<reports::active_actors>(all);
  std::ranges::stable_sort(merged.actors, std::greater(), [](const json& actor) { return actor.value("oldestAgeMs", std::int64_t{0}); });
  return reports::write(merged);
}

json merge_invariants(const shard_reports& all) {
  auto merged = merged_parts<reports::invariants>(all);
  for (auto& invariant : merged.all) sort_oldest_first(invariant.differences);
  return reports::write(merged);
}

json merge_locks(const shard_reports& all) {
  auto merged = merged_parts<reports::locks>(all);
  sort_oldest_first(merged.listed);
  return reports::write(merged);
}

template <class Report>
json merge_backlog(const shard_reports& all) {
  auto merged = merged_parts<Report>(all);
  sort_problems_first(merged.listed);
  return reports::write(merged);
}

json merge_dead_letters(const shard_reports& all) {
  const bool names_shard = has_several_shards(all.system, count_parts(all));
  auto merged = json::array();
  for (shard_id shard = 0; shard < count_parts(all); ++shard)
    for (const auto& letter : all.parts[shard]) {
      merged.push_back(letter);
      if (names_shard) merged.back()["shard"] = shard;
    }
  return merged;
}

// Concatenates the shards' lists of schedules. There are no duplicates, because each schedule is run and listed by only one shard.
json merge_schedules(const shard_reports& all) { return reports::write(merged_parts<reports::rows>(all, reports::appended)); }

json merge_losses(const shard_reports& all) {
  auto merged = reports::write(merged_parts<reports::losses>(all));
  join_open_items(merged);
  return merged;
}

json merge_import(const shard_reports& all) { return reports::write(merged_parts<reports::imported_lines>(all)); }

}  // namespace

report_merger merger_of(std::string_view path) {
  constexpr std::pair<std::string_view, report_merger> mergers[] = {{"/actuator/circuitbreakers", merge_circuit_breakers},
                                                                    {"/actuator/supervisors", merge_supervisors},
                                                                    {"/actuator/contexts", merge_contexts},
                                                                    {"/actuator/actors", merge_actors},
                                                                    {"/actuator/invariants", merge_invariants},
                                                                    {"/actuator/locks", merge_locks},
                                                                    {"/actuator/outbox", merge_backlog<reports::outbox>},
                                                                    {"/actuator/calls", merge_backlog<reports::calls>},
                                                                    {"/actuator/deadletters", merge_dead_letters},
                                                                    {"/actuator/schedules", merge_schedules},
                                                                    {"/actuator/losses", merge_losses},
                                                                    {"/actuator/imports/{name}", merge_import}};
  for (const auto& [known, merger] : mergers)
    if (known == path) return merger;
  return nullptr;
}

json merge_backlog_changes(const shard_reports& all, std::vector<json> failed) {
  auto merged = merged_parts<reports::backlog_change>(all);
  merged.failed_shards = std::move(failed);
  return reports::write(merged);
}

json merge_faults(const shard_reports& all) {
  auto merged = json::array();
  const auto add = [&](shard_id shard, const json& fault) {
    const bool is_shared = fault.at("id").get<std::uint64_t>() >= first_shared_fault_id;
    const auto same = std::find_if(merged.begin(), merged.end(), [&](const json& f) { return is_shared && f.at("id") == fault.at("id"); });
    if (same == merged.end()) {
      merged.push_back(fault);
      if (!is_shared && all.parts.size() > 1) merged.back()["shard"] = shard;
      return;
    }
    (*same)["fired"] = same->at("fired").get<std::uint64_t>() + fault.at("fired").get<std::uint64_t>();
    if (fault.at("state") == "on") (*same)["state"] = "on";
  };
  for (shard_id shard = 0; shard < count_parts(all); ++shard) {
    const auto& part = all.parts[shard];
    if (part.is_object())
      add(shard, part);
    else
      for (const auto& fault : part) add(shard, fault);
  }
  return merged;
}

// A fault that targets a route ("sender->receiver") takes effect in the receiver's shards. A fault that targets a view's projector also
// takes effect in the shards that build the view, which may belong to another microservice.
shard_mask shards_of_fault_target(const system_declaration& system, std::string_view target, shard_id total) {
  constexpr std::string_view arrow = "->";
  if (const auto at = target.find(arrow); at != std::string_view::npos) target.remove_prefix(at + arrow.size());
  const auto* const context = system.find_context(target.substr(0, target.find('/')));
  if (context == nullptr) return mask_of({0, total});
  auto shards = mask_of(context->microservice.shards(total));
  for (const auto& view : system.views)
    if (view.context == context->index && target.ends_with("/projector")) shards |= mask_of(view.microservice.shards(total));
  return shards;
}

}  // namespace crema::http
