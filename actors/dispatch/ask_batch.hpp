// The asks of one round to one context in the asker's own shard (docs/adr/0168). They travel as one delivery, and take one slot of the
// bulkhead. One entity decides them in order, so no actor is started for their aggregates.
//
// A batch may return with any of its entries undecided. The asker then sends each of those as an ordinary ask. So whatever needs the
// aggregate's own actor happens there: a wait for a lock, further asks, a failure of the rule, an injected fault.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "actors/dispatch/ask_reply.hpp"

namespace crema::actors {

/// Belongs to the actor that has its delivery or its reply.
struct ask_batch {
  /// A batch keeps its thread from other actors. Entries beyond this number stay undecided.
  static constexpr std::size_t decided_max = 1024;

  struct entry {
    std::uint64_t ask = 0;  ///< the asker's number
    storage::address to;
    value command;
    std::optional<ask_reply> reply = {};  ///< empty: undecided
    std::array<std::uint8_t, 8> span_id{};
  };

  std::vector<entry> entries;
  bool continues_work = false;      ///< see delivery::ask
  bool has_reached_entity = false;  ///< false: the batch was turned back, or its entity had terminated
};

}  // namespace crema::actors
