// Lets an operator settle open items. An open item is an inconsistency that a loss of journal records has left
// (storage/tables/open_items.hpp). The operator either resolves the item, which requires that its invariants hold again, or writes it off,
// which accepts the remaining differences between the two sides of those invariants.
//
// An item names aggregate ids, and other shards may keep the invariant sums for those ids. So a settlement has three steps, and all shards
// finish one step before the next begins:
//
// - find: each shard waits until the other shards have added its amounts to their invariant sums, and then returns its open items.
// - invariants: for a write-off, each shard accepts the differences of the items' aggregate ids. For a request to resolve, the shard
//   rejects the request if any of these ids has a difference.
// - close: each shard replaces its open items with records of their settlement.
//
// An item stays open until the last step, so repeating the request completes a settlement that has failed.
//
// An open item may fence aggregates, which blocks changes to them. Closing the item unblocks these aggregates, and the messages that were
// waiting for them may then change the differences. Therefore, an item can be written off again if the request names the item's id.
//
// This code does no I/O; the caller runs the steps.
#pragma once

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include <crema/result.hpp>

namespace crema {

struct settlement_request {
  std::string id;           ///< an item's id, or empty for all items that the shards list
  bool writes_off = false;  ///< true to write off the items, false to resolve them
  std::string reason = {}, by = {};
};

using settlement_handler = std::function<void(const result<nlohmann::json>&)>;
/// Runs one step in every shard (operations::run_settlement_step). `done` receives an array of the shards' responses, or a rejection.
using settlement_step_runner = std::function<void(const nlohmann::json& step, settlement_handler done)>;

/// `done` is called on any thread, with the JSON of a reports::settlement_outcome.
void settle_open_items(const settlement_request& wanted, const settlement_step_runner& in_all_shards, const settlement_handler& done);

}  // namespace crema
