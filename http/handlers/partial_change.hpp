// Reports an operator's change whose outcome differed between shards. Pure.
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
/// What a shard's answer proves about a change.
shard_result result_of_shard(const result<node_response>& answer);

/// "The microservice 'drink': " and the detail, unless that names it already.
std::string about_shard(const system_declaration& system, shard_position shard, const std::string& detail);

/// `answers`: by shard. `unaffected`: shards that have nothing to change, whose answers do not count.
/// Nothing if every other shard carried it out, or if none did for certain: then one answer speaks for all.
std::optional<problem> partial_change(const system_declaration& system, const std::vector<result<node_response>>& answers,
                                      shard_mask unaffected = {});

}  // namespace crema::http
