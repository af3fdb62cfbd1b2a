// Splits a system into microservices: sets of contexts with shards and nodes of their own (docs/adr/0139). The split belongs to the
// deployment, so it changes where a system runs, and no answer. Pure.
//
// A group names the contexts of one microservice, as in "order+payment+sale". The first one names the microservice.
//
// The number of shards never changes. So a split has *spare microservices*: ranges of shards without contexts, after all others. A
// microservice that is added later takes the next of them (docs/adr/0157).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"

namespace crema {

/// Holds what all microservices need: the history, consumer groups and erasures. Each microservice has a replica of it.
inline constexpr shard_id coordination_shard = 0;

/// As the settings have it.
struct microservice_split {
  std::vector<std::string> groups = {};
  shard_id spare = 0;                   ///< including those that are taken
  std::vector<std::string> added = {};  ///< the groups that have taken them, in that order
};

/// Each context that no group names becomes a microservice by itself. A view loses its placement if it projects the events of another
/// microservice. Throws std::invalid_argument, which says how to correct the groups.
void split_into_microservices(system_declaration& system, const microservice_split& split);
/// Returns `added` up to the first microservice that this version of the system does not declare. For this version, the others are spare.
std::vector<std::string> declared_microservices(const system_declaration& system, std::vector<std::string> added);
/// A split that gives these microservices in this order, and leaves `untaken` spare ones.
microservice_split split_with(const std::vector<std::string>& groups, shard_id untaken);
/// The ranges of shards: one for each microservice, also the spare ones. 0: the system is not split.
shard_id count_ranges(const system_declaration& system) noexcept;
inline shard_id untaken_microservices(const system_declaration& system) noexcept {
  return count_ranges(system) - static_cast<shard_id>(system.microservices.size());
}

/// One for each microservice, with stored names; empty: the system is not split.
std::vector<std::string> microservice_groups(const system_declaration& system);
/// The same, separated by commas, as the setting has them. FROZEN: docs/formats/tables.md.
std::string split_text(const system_declaration& system);

/// The index of the microservice that has exactly these contexts. Throws std::invalid_argument, which says how to correct them.
shard_id microservice_with(const system_declaration& system, const std::vector<std::string>& contexts);
const std::string& microservice_name(const system_declaration& system, shard_id index);
/// Of a shard; nothing for the coordination shard, for a spare one, and in a system that is not split.
std::optional<shard_id> microservice_of(const system_declaration& system, shard_position shard) noexcept;
inline bool is_coordination_shard(const system_declaration& system, shard_id shard) noexcept {
  return !system.microservices.empty() && shard == coordination_shard;
}
/// The coordination shard, or a spare one. It has no aggregates, a replica in each microservice, and any version of the system can lead it.
inline bool is_shared_shard(const system_declaration& system, shard_position shard) noexcept {
  return !system.microservices.empty() && !microservice_of(system, shard);
}

/// The shards of a system whose microservices have `each`.
shard_id total_shards(const system_declaration& system, shard_id each) noexcept;
/// The inverse.
shard_id shards_per_microservice(const system_declaration& system, shard_id total) noexcept;
/// The shards that have the rows of a collection.
shard_range shards_of(const system_declaration& system, collection_ref collection, shard_id total) noexcept;
/// The shard that fires a schedule: the first of its receiver.
shard_id shard_of_schedule(const system_declaration& system, const schedule_declaration& schedule, shard_id total) noexcept;
inline bool fires_in(const system_declaration& system, const schedule_declaration& schedule, shard_position in) noexcept {
  return shard_of_schedule(system, schedule, in.shards) == in.shard;
}

/// Whether the operator has asked for shards. Otherwise they only carry the microservices, and reports leave their numbers out.
inline bool has_several_shards(const system_declaration& system, shard_id total) noexcept {
  return shards_per_microservice(system, total) > 1;
}
/// "the microservice 'drink'", "a spare microservice" or "the coordination shard". In a system that is not split: "shard 3".
std::string describe_shard(const system_declaration& system, shard_position shard);
/// For a command that takes shards one by one: also "shard 3 of the microservice 'drink'", if that has several.
std::string describe_single_shard(const system_declaration& system, shard_position shard);
/// "Shards 0, 3 are unavailable.", or "The microservice 'drink' is unavailable."
std::string describe_unavailable(const system_declaration& system, shard_mask missing, shard_id total);

}  // namespace crema
