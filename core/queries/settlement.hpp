// An operator settles the open items of a loss (recovery/tables/open_items.hpp). Their numbers count in the books of other shards, so
// every shard takes three steps, each after all have taken the one before:
//
//   find:  it waits until the other shards have counted its amounts, and returns its open items.
//   books: it accepts the differences under the items' numbers. To resolve an item, it refuses if there is one.
//   close: it replaces its items by settlements.
//
// An item stays open until the last step, so the same request completes a settlement that has failed.
//
// Closing lifts the item's fences, and the messages that have waited may then change its differences. So an item that is named by its id
// can be written off again. Pure.
#pragma once

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include <crema/result.hpp>

namespace crema {

struct settlement_request {
  std::string id;           ///< of an item; empty: all that the shards list
  bool writes_off = false;  ///< false: resolves
  std::string reason = {}, by = {};
};

using settlement_handler = std::function<void(const result<nlohmann::json>&)>;
/// Has every shard take the step (shard_operations::take_settlement_step). `done` gets the array of their answers, or a rejection.
using settlement_step_runner = std::function<void(const nlohmann::json& step, settlement_handler done)>;

/// `done` gets {"settled": the ids, "complete": false if more items are open than the shards list}, on any thread.
void settle_open_items(const settlement_request& wanted, const settlement_step_runner& in_all_shards, const settlement_handler& done);

/// Several shards may have entries of one item. Joins them in a report whose lists `open` and `settled` are those of all shards.
void join_open_items(nlohmann::json& report);

}  // namespace crema
