// Counts committed events in the books, and stores checkpoints. At startup it reads the journal from the last checkpoint. With several
// shards, it also fetches the amounts that they have for this one. Runs under the root supervisor, and can be restarted without loss.
#pragma once

#include <functional>

#include "actors/books/counted_books.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/requests/request_endpoint.hpp"
#include "actors/network/unreadable_input.hpp"
#include "core/base/telemetry/duty.hpp"

namespace crema::actors {

struct bookkeeper_dependencies : shard_dependencies {
  record_clock& records;
  counted_books& books;
  const request_endpoint* network;  ///< null with one shard
  unreadable_input& unreadable;
  telemetry::duty_progress& duties;
};

/// A step of a settlement (core/queries/settlement.hpp). It waits for a limited time until the books are up to date.
struct settle_numbers {
  std::vector<book_sums::number_difference> numbers;  ///< their amounts are ignored
  bool writes_off = false;                            ///< false: refuses if one of them does not balance
  std::function<void(std::optional<rejection>)> done;
};

/// `parent` monitors it.
caf::actor spawn_bookkeeper(base_actor& parent, const bookkeeper_dependencies& shared);

}  // namespace crema::actors
