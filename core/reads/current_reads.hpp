// The waits after which a read shows one state that includes every acknowledged change (ADR 179). HTTP, the C++ client and the
// simulation all use them. No function blocks, and each calls its callback once, on any thread.
#pragma once

#include <functional>

#include "core/ports/system_facade.hpp"

namespace crema {

/// What a read may lack. A response must name these shards.
struct read_gaps {
  shard_mask missing{};  ///< unavailable shards, whose rows are omitted or read from a copy
  shard_mask pending{};  ///< shards that leave the outcome of a transaction unknown; the caller decides whether to read nevertheless
  shard_mask stale{};    ///< shards whose latest events a view may lack
};

struct read_tolerance {
  bool skips_unavailable_shards = false;  ///< whether the read continues without unavailable shards
  bool accepts_older_data = false;        ///< whether a view that cannot be brought up to date is read as it is
  bool awaits_steps = true;               ///< false for a reader that gets the steps of committed transactions later anyway
};

/// Waits until queries of the scope see every change that was acknowledged before this call.
void await_acknowledged(system_facade& facade, const query_scope& reads, read_tolerance tolerates,
                        std::function<void(result<read_gaps>)> go);

/// Opens one state of the wanted collections. The caller has called await_acknowledged() for the first `awaited` of them. This function
/// waits for the others, and is rejected if one of those may lack a change.
void open_current_state(system_facade& facade, state_request wanted, std::size_t awaited, state_handler done);

}  // namespace crema
