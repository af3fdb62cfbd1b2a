// Reads causal trees from the journal: one tree of steps for each conversation in which an aggregate took part.
//
// Start here. A step is one aggregate's record and its cause. The edges come from the journal: the receiver's record consumes a message,
// and the root of a chain and its partners name each other. From each of the aggregate's records, the search climbs to the start of the
// conversation and then descends.
//
// A timer ends its conversation, and starts a new one when it fires (docs/adr/0016). Only the aggregate's own timers are followed.
//
// A backward edge is a lookup. A forward edge needs a scan of the receiving partition's journal, starting after the sender's record. A
// message to another shard is consumed by its relay, and found in that shard by its id. So the cost does not depend on the aggregate's age.
// `tree_limits` bounds the work, and the result reports truncation. Runs on the snapshot's thread and may take seconds, so do not call it
// on an I/O thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/encoding/codec.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"

namespace crema::storage {

enum class step_cause : std::uint8_t {
  request,       ///< from a client; the journal does not keep the command
  ask,           ///< a partner's chain; the journal does not keep the command
  message,       ///< a policy's command
  timer,         ///< a command that the aggregate set for itself
  notification,  ///< to a person
  replay,        ///< a dead letter that was sent again
  call,          ///< to an external service; its record is the one that carries its result
  result,        ///< of a call: a command to the aggregate that called
  webhook,       ///< the command that a request of an external service has become
};
std::string_view name_of(step_cause c) noexcept;

enum class step_state : std::uint8_t {
  recorded,
  waiting,    ///< on its way: not handled, delivered or due yet
  dead,       ///< a dead letter that awaits an operator
  dropped,    ///< a dead letter that an operator discarded, or an ask whose chain did not commit
  unknown,    ///< handled, but its record was not found within the limits
  cancelled,  ///< a timer that was replaced or cancelled
  fired,      ///< a timer that has started a new conversation
  ended,      ///< a named timer that has fired or was cancelled; the search did not find out which
};
std::string_view name_of(step_state s) noexcept;

struct causal_step {
  step_cause cause = step_cause::request;
  step_state state = step_state::recorded;
  address subject;
  std::string_view message;                      ///< type name of the command; empty where the journal does not say
  std::optional<timestamp> queued;               ///< when it was sent: its cause's record, or the timer's end
  std::optional<trace_context> sender;           ///< the span that sent it; the journal keeps it for durable messages
  std::optional<trace_context> previous_trace;   ///< of a timer that starts a conversation: the span that set it
  std::optional<trace_context> next_trace;       ///< of a timer that has fired: the trace that it started
  std::int64_t due_ms = 0;                       ///< wall clock; > 0: of a timer
  std::shared_ptr<const journal_record> record;  ///< null where nothing is recorded or found
  shard_id shard = 0;                            ///< where the record is, and its sequence counts; without one, where the message waits
  std::optional<std::uint64_t> stored_at;        ///< the sequence from which its message has waited in `shard`; 0: that is not known
  std::string node;                              ///< that wrote the record; empty with one shard, and where that is not known
  std::shared_ptr<const stored_message> call;    ///< set: the step is this call, or its replay
  std::vector<causal_step> steps;                ///< what it caused: asks first, then messages in their order
};

struct tree_limits {
  std::size_t own_records_max = 100;       ///< how many of the aggregate's newest records to start from
  std::size_t steps_max = 2000;            ///< of all trees; beyond it, a tree has only the steps that lead to the aggregate's own
  std::size_t causes_max = 100;            ///< climbed from one record
  std::size_t search_records_max = 50000;  ///< scanned for one edge
  std::size_t records_max = 500000;        ///< scanned in total, and as many for the ends of timers
};

struct causal_forest {
  std::vector<causal_step> roots;  ///< one a conversation, oldest first
  bool complete = true;            ///< false: truncated by a limit, which keeps the newest
};

/// Of the aggregate's shard among all of them, with `partitions` of each context. Nothing where it never recorded anything. Throws
/// decode_error or storage_error for damaged data.
std::optional<causal_forest> read_causal_forest(std::span<const snapshot* const> shards, shard_id home, std::uint16_t partitions,
                                                const type_catalog& types, std::uint16_t context, std::uint64_t id,
                                                const tree_limits& limits = {});

}  // namespace crema::storage
