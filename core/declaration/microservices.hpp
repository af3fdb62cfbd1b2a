// Splits a system into microservices: sets of contexts that have their own shards and nodes (ADR 139). The split is a choice of the
// deployment. It changes where contexts run, but not how the system responds. All functions are pure.
//
// A "group" is the text that lists the contexts of one microservice, such as "order+payment+sale". The first context gives the microservice
// its name.
//
// The number of shards never changes. To allow for new microservices, a split has reserved shard ranges, which have no contexts and follow
// all other shards. A microservice that is added later takes the next reserved range (ADR 157).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"

namespace crema {

/// The shard that stores what all microservices need: the timeline (which changes with each restore or recovery), consumer groups, and
/// erasures of personal data. Each microservice has a replica of this shard.
inline constexpr shard_id coordination_shard = 0;

/// The split as it is configured in the settings.
struct microservice_split {
  std::vector<std::string> groups = {};
  /// The number of shard ranges that were reserved for future microservices, including the ranges that `added` now uses.
  shard_id reserved = 0;
  /// The microservices that were added later, each as a list of contexts, in the order of their shard ranges.
  std::vector<std::string> added = {};
};

/// Assigns each context to its microservice. A context that `split` does not list becomes a microservice by itself. A view that projects
/// events of another microservice is kept in one shard: its placement rule, which would distribute its rows over shards, is removed. Throws
/// std::invalid_argument, whose message says how to correct the split.
void split_into_microservices(system_declaration& system, const microservice_split& split);
/// `added` lists the microservices that were added to the split later. Returns the entries before the first microservice that this version
/// of the program does not declare. This version treats the shards of the omitted entries as reserved (unused).
std::vector<std::string> declared_microservices(const system_declaration& system, std::vector<std::string> added);
/// Returns a split that results in these microservices, in this order, followed by `untaken` reserved shard ranges.
microservice_split split_with(const std::vector<std::string>& groups, shard_id untaken);
/// The number of shard ranges: one for each microservice, plus the reserved ranges. Returns 0 if the system is not split.
shard_id count_ranges(const system_declaration& system) noexcept;
/// The number of reserved shard ranges that no microservice has taken yet.
inline shard_id untaken_microservices(const system_declaration& system) noexcept {
  return count_ranges(system) - static_cast<shard_id>(system.microservices.size());
}

/// For each microservice, the stored names of its contexts, joined like "order+payment". Empty if the system is not split.
std::vector<std::string> microservice_groups(const system_declaration& system);
/// The result of microservice_groups(), joined with commas as in the setting. This text is stored, so its format is FROZEN
/// (docs/internals/formats/tables.md).
std::string split_text(const system_declaration& system);

/// The index of the microservice that has exactly these contexts. If there is none, throws std::invalid_argument, whose message says how to
/// correct the list.
shard_id microservice_with(const system_declaration& system, const std::vector<std::string>& contexts);
const std::string& microservice_name(const system_declaration& system, shard_id index);
/// The index of the microservice that owns a shard. Returns nullopt for the coordination shard, for a reserved shard, and in a system that
/// is not split.
std::optional<shard_id> microservice_of(const system_declaration& system, shard_position shard) noexcept;
inline bool is_coordination_shard(const system_declaration& system, shard_id shard) noexcept {
  return !system.microservices.empty() && shard == coordination_shard;
}
/// Whether a shard belongs to no microservice: it is the coordination shard, or is reserved for a future microservice. Such a shard has no
/// aggregates, each microservice has a replica of it, and any version of the system can lead it.
inline bool is_shared_shard(const system_declaration& system, shard_position shard) noexcept {
  return !system.microservices.empty() && !microservice_of(system, shard);
}

/// The total number of shards of a system in which each microservice has `each` shards.
shard_id total_shards(const system_declaration& system, shard_id each) noexcept;
/// The number of shards of each microservice in a system with `total` shards. This is the inverse of total_shards().
shard_id shards_per_microservice(const system_declaration& system, shard_id total) noexcept;
/// The shards that have the rows of a collection.
shard_range shards_of(const system_declaration& system, collection_ref collection, shard_id total) noexcept;
/// The shard that fires a schedule, which is the first shard of the context that receives the schedule's command.
shard_id shard_of_schedule(const system_declaration& system, const schedule_declaration& schedule, shard_id total) noexcept;
inline bool fires_in(const system_declaration& system, const schedule_declaration& schedule, shard_position in) noexcept {
  return shard_of_schedule(system, schedule, in.shards) == in.shard;
}

/// Whether the operator has configured more than one shard for each microservice. If not, shards exist only to separate the microservices,
/// and reports omit shard numbers.
inline bool has_several_shards(const system_declaration& system, shard_id total) noexcept {
  return shards_per_microservice(system, total) > 1;
}
/// Names a shard in a message: "the microservice 'drink'", "a reserved shard range" or "the coordination shard". In a system that is not
/// split, the result is like "shard 3".
std::string describe_shard(const system_declaration& system, shard_position shard);
/// Like describe_shard(), for a command that handles one shard at a time. If a microservice has several shards, the result is like "shard 3
/// of the microservice 'drink'".
std::string describe_single_shard(const system_declaration& system, shard_position shard);
/// Describes the missing shards in a sentence, such as "Shards 0, 3 are unavailable." or "The microservice 'drink' is unavailable."
std::string describe_unavailable(const system_declaration& system, shard_mask missing, shard_id total);

}  // namespace crema
