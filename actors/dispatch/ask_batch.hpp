// A batch of asks: all asks that a rule makes in one round to one context in its own shard (ADR 168). The batch travels as one
// delivery, and takes one slot of the bulkhead. A single entity decides the asks in order, so no actor has to be started for their
// aggregates.
//
// A batch may return with some or all of its entries undecided. The asking entity then sends each undecided entry as an ordinary ask. In
// this way, everything that needs the aggregate's own actor happens in that actor: waiting for a lock, making further asks, handling a
// failure of the rule, and applying an injected fault.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "actors/dispatch/ask_reply.hpp"

namespace crema::actors {

/// No mutex protects a batch. It may be accessed only by the actor that currently has the batch's delivery, or the reply to that delivery.
struct ask_batch {
  /// The maximum number of entries that are decided in one batch; further entries stay undecided. The limit exists because no other actor
  /// can use the thread while a batch is being decided.
  static constexpr std::size_t decided_max = 1024;

  struct entry {
    std::uint64_t ask = 0;  ///< the number by which the asking entity identifies this ask
    storage::address to;
    value command;
    std::optional<ask_reply> reply = {};  ///< the result of the ask; empty while the ask is undecided
    std::array<std::uint8_t, 8> span_id{};
    storage::step_seed seed{};
  };

  std::vector<entry> entries;
  /// True if the transaction has already done earlier work, so that its asks are served before new work.
  bool continues_work = false;
  /// False if the bulkhead returned the batch without starting it, or if the entity that was to decide it had terminated.
  bool has_reached_entity = false;
};

}  // namespace crema::actors
