// Builds the error for an operator's change that succeeded in some shards but not in others. All functions are pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "core/messages/completion.hpp"
#include "core/ports/system_facade.hpp"
#include "core/queries/stored.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

struct shard_result {
  completion outcome = completion::unknown;
  std::string detail = {};
};
/// Classifies a shard's answer to a change as done, certainly not done, or unknown.
shard_result result_of_shard(const result<node_response>& answer);

/// Prefixes `detail` with the shard's name, such as "The microservice 'drink': ", unless `detail` already begins with that name.
std::string about_shard(const system_declaration& system, shard_position shard, const std::string& detail);

/// Returns a problem if the change was executed in only some shards, or if its outcome is unknown in any shard. Returns nullopt if all
/// shards executed it, or if certainly no shard did; any one answer then represents all of them. `answers` is indexed by shard. The shards
/// in `unaffected` had nothing to change, and their answers are ignored.
std::optional<problem> partial_change(const system_declaration& system, const std::vector<result<node_response>>& answers,
                                      shard_mask unaffected = {});

}  // namespace crema::http
