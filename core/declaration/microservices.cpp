#include "core/declaration/microservices.hpp"

#include <algorithm>
#include <stdexcept>

#include <crema/text.hpp>
#include "core/base/text/text.hpp"

namespace crema {

namespace {

using context_list = std::vector<std::uint16_t>;

const context_declaration& context_in_group(const system_declaration& system, std::string_view name) {
  std::string known;
  for (const auto& c : system.contexts) {
    if (c.service && c.name == name)
      throw std::invalid_argument(in_quotes(name) + " is an external service, which belongs to no microservice; remove it from the list");
    if (c.service) continue;
    if (c.name == name || c.stored_name == name) return c;
    known.append(known.empty() ? "" : ", ").append(c.name);
  }
  throw std::invalid_argument("there is no context " + in_quotes(name) + "; " + system.name + " has " + known);
}

std::string_view first_context_of(std::string_view group) { return group.substr(0, group.find('+')); }

std::vector<context_list> parse_groups(const system_declaration& system, const std::vector<std::string>& groups,
                                       std::vector<bool>& is_named) {
  std::vector<context_list> all;
  for (const std::string_view group : groups) {
    auto& own = all.emplace_back();
    for (std::size_t begin = 0; begin <= group.size();) {
      const auto end = std::min(group.find('+', begin), group.size());
      const auto& context = context_in_group(system, group.substr(begin, end - begin));
      if (is_named[context.index])
        throw std::invalid_argument(in_quotes(context.name) + " is named twice; a context can belong to only one microservice");
      is_named[context.index] = true;
      own.push_back(context.index);
      begin = end + 1;
    }
  }
  return all;
}

std::vector<context_list> parse_split(const system_declaration& system, const microservice_split& split) {
  std::vector<bool> is_named(system.contexts.size());
  auto all = parse_groups(system, split.groups, is_named);
  const auto added = parse_groups(system, split.added, is_named);
  for (const auto& c : system.contexts)
    if (!c.service && !is_named[c.index]) all.push_back({c.index});
  if (all.size() < 2) throw std::invalid_argument("all contexts would be in one microservice; leave some out, or do not split the system");
  std::ranges::sort(all, {}, [&](const context_list& own) -> const std::string& { return system.contexts[own.front()].stored_name; });
  all.insert(all.end(), added.begin(), added.end());
  return all;
}

}  // namespace

void split_into_microservices(system_declaration& system, const microservice_split& split) {
  if (split.added.size() > split.reserved)
    throw std::invalid_argument(
        "more microservices are added than there are reserved shard ranges; each entry of cluster.addedMicroservices needs one of the "
        "cluster.reservedShardRanges");
  system.microservices = parse_split(system, split);
  const auto count = static_cast<shard_id>(system.microservices.size() - split.added.size()) + split.reserved;
  for (shard_id index = 0; index < system.microservices.size(); ++index)
    for (const auto context : system.microservices[index]) system.contexts[context].microservice = {index, count};
  const auto is_foreign = [&](const record_type* event, microservice_position own) {
    const auto* const recorder = system.recorder_of(*event);
    return recorder != nullptr && recorder->microservice != own;
  };
  for (auto& view : system.views) {
    view.microservice = system.contexts[view.source.value_or(view.context)].microservice;
    if (!view.source && std::ranges::any_of(view.projections, [&](const auto& p) { return is_foreign(p.event, view.microservice); }))
      view.placement.reset();
  }
  for (auto& invariant : system.invariants)
    invariant.spans_microservices = std::ranges::any_of(
        invariant.entries, [&](const auto& e) { return is_foreign(e.event, system.contexts[invariant.context].microservice); });
}

std::vector<std::string> declared_microservices(const system_declaration& system, std::vector<std::string> added) {
  const auto is_declared = [&](const std::string& group) {
    const auto name = first_context_of(group);
    return std::ranges::any_of(system.contexts, [&](const auto& c) { return c.name == name || c.stored_name == name; });
  };
  added.erase(std::ranges::find_if_not(added, is_declared), added.end());
  return added;
}

// `groups` lists the original microservices sorted by name, followed by the microservices that were added later. So the added microservices
// begin at the first name that is out of order. If the name of an added microservice happens to be in order, that microservice is treated
// as original. This is harmless, because it gets the same shards either way.
microservice_split split_with(const std::vector<std::string>& groups, shard_id untaken) {
  const auto added = std::ranges::is_sorted_until(groups, {}, first_context_of);
  return {{groups.begin(), added}, untaken + static_cast<shard_id>(groups.end() - added), {added, groups.end()}};
}

shard_id count_ranges(const system_declaration& system) noexcept {
  return system.microservices.empty() ? 0 : system.contexts[system.microservices.front().front()].microservice.count;
}

std::vector<std::string> microservice_groups(const system_declaration& system) {
  std::vector<std::string> all;
  for (const auto& contexts : system.microservices) {
    std::vector<std::string> names;
    names.reserve(contexts.size());
    for (const auto context : contexts) names.push_back(system.contexts[context].stored_name);
    std::sort(names.begin() + 1, names.end());
    auto& group = all.emplace_back();
    for (const auto& name : names) group.append(group.empty() ? "" : "+").append(name);
  }
  return all;
}

std::string split_text(const system_declaration& system) {
  std::string text;
  for (const auto& group : microservice_groups(system)) text.append(text.empty() ? "" : ",").append(group);
  return text;
}

shard_id microservice_with(const system_declaration& system, const std::vector<std::string>& contexts) {
  context_list named;
  std::string group;
  for (const auto& name : contexts) {
    named.push_back(context_in_group(system, name).index);
    group.append(group.empty() ? "" : "+").append(name);
  }
  const auto index = system.contexts[named.at(0)].microservice.index;
  if (std::ranges::is_permutation(named, system.microservices[index])) return index;
  throw std::invalid_argument("no microservice has exactly these contexts; the microservices are " + split_text(system) +
                              ". Name one of them, or set cluster.microservices=" + group + " on all nodes");
}

const std::string& microservice_name(const system_declaration& system, shard_id index) {
  return system.contexts[system.microservices.at(index).front()].name;
}

std::optional<shard_id> microservice_of(const system_declaration& system, shard_position shard) noexcept {
  if (system.microservices.empty() || shard.shard == coordination_shard) return std::nullopt;
  const auto index = (shard.shard - 1) / shards_per_microservice(system, shard.shards);
  return index < system.microservices.size() ? std::optional(index) : std::nullopt;
}

shard_id total_shards(const system_declaration& system, shard_id each) noexcept {
  return system.microservices.empty() ? each : 1 + count_ranges(system) * each;
}

shard_id shards_per_microservice(const system_declaration& system, shard_id total) noexcept {
  return system.microservices.empty() ? total : (total - 1) / count_ranges(system);
}

shard_range shards_of(const system_declaration& system, collection_ref collection, shard_id total) noexcept {
  if (!collection.view) return system.contexts[collection.index].microservice.shards(total);
  const auto& view = system.views[collection.index];
  return view.is_global() ? shard_range{view.first_shard(total), 1} : view.microservice.shards(total);
}

shard_id shard_of_schedule(const system_declaration& system, const schedule_declaration& schedule, shard_id total) noexcept {
  return system.receiver_of(*schedule.command)->microservice.shards(total).first;
}

std::string describe_shard(const system_declaration& system, shard_position shard) {
  if (system.microservices.empty()) return "shard " + std::to_string(shard.shard);
  if (shard.shard == coordination_shard) return "the coordination shard";
  const auto owner = microservice_of(system, shard);
  return owner ? "the microservice " + in_quotes(microservice_name(system, *owner)) : "a reserved shard range";
}

std::string describe_single_shard(const system_declaration& system, shard_position shard) {
  if (is_coordination_shard(system, shard.shard)) return describe_shard(system, shard);
  auto numbered = "shard " + std::to_string(shard.shard);
  if (!microservice_of(system, shard)) return numbered;
  return (has_several_shards(system, shard.shards) ? numbered + " of " : "") + describe_shard(system, shard);
}

std::string describe_unavailable(const system_declaration& system, shard_mask missing, shard_id total) {
  if (system.microservices.empty())
    return missing.count() == 1 ? "Shard " + list_shards(missing) + " is unavailable."
                                : "Shards " + list_shards(missing) + " are unavailable.";
  std::string names, last;
  std::size_t count = 0;
  for (shard_id shard = 0; shard < total; ++shard) {
    auto name = describe_shard(system, {shard, total});
    if (!missing[shard] || name == last) continue;
    last = std::move(name);
    names.append(count++ == 0 ? "" : " and ").append(last);
  }
  return capitalized(std::move(names)) + (count == 1 ? " is" : " are") + " unavailable.";
}

}  // namespace crema
