// How a restore divides a system into microservices: which contexts and how many shards each microservice gets, and its data directory.
#pragma once

#include <filesystem>
#include <vector>

#include <crema/declaration.hpp>
#include "app/cli/cli.hpp"
#include "app/commands/offline_environment.hpp"
#include "storage/store.hpp"

namespace crema::commands {

/// Splits the system into microservices as the restore options ask.
///
/// A split system reserves ranges of shards for microservices that are added later. The setting cluster.addedMicroservices says which of
/// these ranges are in use. If the options ask for a split, there are two cases:
/// - A manual restore ignores the setting, so all reserved ranges are free again.
/// - An automatic restore, which a node runs when it starts, applies the setting. The restored data must match that node's settings.
void split_for_restore(system_declaration& system, const cli::restore_options& options, bool is_automatic, const storage::snapshot& from);

/// Returns the number of shards after the restore. If the system is split, this is the number per microservice.
shard_id shards_after_restore(const cli::restore_options& options, const system_declaration& system, const system_declaration& as_stored,
                              shard_id before, bool is_automatic);

/// Moves the restored shards into one data directory per microservice. The node that starts on a directory becomes the only member of that
/// microservice's shards. The first microservice also gets shard 0 (the coordination shard), and the shards that are reserved for later
/// microservices.
///
/// For each shard of another microservice, a directory gets a marker with the id of that shard's Raft cluster. The marker shows that the
/// shard already exists, so that a node without the shard's data cannot bootstrap the shard a second time.
void distribute_to_microservices(const std::vector<std::filesystem::path>& shards, const system_declaration& system,
                                 const config::values& v, const offline_environment& env);

}  // namespace crema::commands
