#include "core/operations/operations.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "core/declaration/microservices.hpp"
#include "core/queries/read_sources.hpp"

namespace crema::operations {

namespace {

shard_id count_parts(const shard_reports& all) { return static_cast<shard_id>(all.parts.size()); }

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

// Corrects the merged concurrency limit of a bulkhead. Shards that have the same leader share one limit, but each of them has reported it,
// so the sum is too high.
void count_slots_by_node(const shard_reports& all, reports::supervised& context) {
  const auto answered = own_shards_of(all, context.name) & ~all.missing;
  if (answered.count() < 2 || !context.children) return;
  std::set<std::string_view> nodes;
  for (shard_id shard = 0; shard < count_parts(all); ++shard)
    if (answered[shard]) nodes.insert(all.leaders.at(shard));
  for (auto& child : *context.children)
    if (child.name == "bulkhead" && child.slots)
      child.slots->concurrent_max = child.slots->concurrent_max / static_cast<std::int64_t>(answered.count()) * std::ssize(nodes);
}

void sort_problems_first(auto& listed) {
  std::ranges::stable_sort(listed, {}, [](const auto& row) { return std::ranges::find(reports::waiting_states, row.state); });
}

// Merges the shards' parts of each item. The time of a settlement does not identify an item, because each shard records its own time.
void join_parts(std::vector<reports::loss_item>& items) {
  std::vector<reports::loss_item> joined;
  std::map<std::vector<std::string>, std::size_t> places;
  for (auto& item : items) {
    const auto settled = item.settlement.value_or(reports::loss_item::settled());
    const auto [place, is_first] = places.try_emplace({item.id, settled.how, settled.by, settled.reason}, joined.size());
    is_first ? joined.push_back(std::move(item)) : reports::by_fields()(joined[place->second], item);
  }
  items = std::move(joined);
}

}  // namespace

void any_call::reject(rejection why) const {
  std::visit([&why](const auto& one) { one.done(std::move(why)); }, of);
}

void show_circuit_breakers::after_merge(response& merged, const shard_reports& all) {
  for (auto& [context, breaker] : merged.by_context) {
    if (!is_context_unavailable(all, context)) continue;
    breaker.state = "OPEN";
    if (!breaker.unreachable)
      breaker.unreachable = describe_unavailable(all.system, own_shards_of(all, context) & all.missing, count_parts(all));
  }
}

void show_supervisors::after_merge(response& merged, const shard_reports& all) {
  std::ranges::sort(merged.children, {}, &reports::supervised::name);
  for (auto& child : merged.children) {
    count_slots_by_node(all, child);
    if (!is_context_unavailable(all, child.name)) continue;
    child.state = "unavailable";
    child.running.reset();
  }
}

void list_contexts::after_merge(response& merged, const shard_reports& all) {
  for (auto& context : merged)
    if (is_context_unavailable(all, context.name)) context.state = "unavailable";
}

void list_actors::after_merge(response& merged, const shard_reports& /*all*/) {
  std::ranges::stable_sort(merged.actors, std::greater(), &reports::active_actor::oldest_age_ms);
}

// ISO 8601 texts in UTC sort in chronological order, so they need no parsing.
void show_invariants::after_merge(response& merged, const shard_reports& /*all*/) {
  for (auto& invariant : merged.all) std::ranges::stable_sort(invariant.differences, {}, &reports::invariant::difference::since);
}

void list_locks::after_merge(response& merged, const shard_reports& /*all*/) {
  std::ranges::stable_sort(merged.listed, {}, &reports::lock::since);
}

void list_outbox::after_merge(response& merged, const shard_reports& /*all*/) { sort_problems_first(merged.listed); }

void list_calls::after_merge(response& merged, const shard_reports& /*all*/) { sort_problems_first(merged.listed); }

void list_losses::after_merge(response& merged, const shard_reports& /*all*/) {
  join_parts(merged.open);
  join_parts(merged.settled);
}

}  // namespace crema::operations
