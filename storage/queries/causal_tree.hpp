// Reads causal trees from the journal: one tree of steps for each conversation in which an aggregate took part. A conversation is
// everything that one request or timer has caused.
//
// Start here. A step is one aggregate's record together with its cause. The edges come from the journal: a receiver's record consumes a
// message, and the coordinator and participants of a transaction refer to each other. From each of the aggregate's records, the search
// climbs to the start of the conversation and then descends.
//
// A timer ends its conversation, and starts a new one when it fires (ADR 16). Only the aggregate's own timers are followed.
//
// Finding the cause of a record is a lookup. Finding the record that consumed a message needs a scan of the receiving partition's journal,
// starting after the sender's record. A message to another shard is consumed by the actor that forwards it, and is then found in the other
// shard by its id. So the cost does not depend on the aggregate's age.
//
// `tree_limits` bounds the work, and the result reports truncation. The search runs on the snapshot's thread and may take seconds, so do
// not call it on an I/O thread.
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
  ask,           ///< an ask in a transaction; the journal does not keep the command
  message,       ///< a policy's command
  timer,         ///< a command that the aggregate set for itself
  notification,  ///< a notification to a person
  replay,        ///< a dead letter that was sent again
  call,          ///< a call to an external service; the step's record is the record that carries the result
  result,        ///< the result of a call, delivered as a command to the calling aggregate
  webhook,       ///< a command that was made from a request of an external service
};
std::string_view name_of(step_cause c) noexcept;

enum class step_state : std::uint8_t {
  recorded,
  waiting,    ///< not yet handled, delivered or due
  dead,       ///< a dead letter that awaits an operator
  dropped,    ///< a dead letter that an operator discarded, or an ask whose transaction did not commit
  unknown,    ///< handled, but its record was not found within the limits
  cancelled,  ///< a timer that was replaced or cancelled
  fired,      ///< a timer that has fired; its effects form a separate tree
  ended,      ///< a named timer that has fired or was cancelled; the search did not find out which
};
std::string_view name_of(step_state s) noexcept;

struct causal_step {
  step_cause cause = step_cause::request;
  step_state state = step_state::recorded;
  address subject;
  std::string_view message;                      ///< the command's type name; empty if the journal does not store it
  std::optional<timestamp> queued;               ///< when the message was sent, or when the timer fired
  std::optional<trace_context> sender;           ///< the span that sent it; the journal keeps it for durable messages
  std::optional<trace_context> previous_trace;   ///< for a timer that is the root of a tree: the span that set the timer
  std::optional<trace_context> next_trace;       ///< for a timer that has fired: the trace that it started
  std::int64_t due_ms = 0;                       ///< for a timer: its due time on the wall clock; otherwise 0
  std::shared_ptr<const journal_record> record;  ///< null if the step has no record, or it was not found
  shard_id shard = 0;                            ///< the shard of the record, or else the shard where the message waits
  std::optional<std::uint64_t> stored_at;        ///< the sequence at which the message was stored in `shard`; 0 if unknown
  std::string node;                              ///< the node that wrote the record; empty if unknown or with one shard
  std::shared_ptr<const stored_message> call;    ///< set if the step is a call, or the replay of a call
  std::vector<causal_step> steps;                ///< the steps that it caused: asks first, then messages in order
};

struct tree_limits {
  std::size_t own_records_max = 100;  ///< how many of the aggregate's newest records to start from
  /// The limit on the steps of all trees. Beyond it, a tree has only the steps that lead to the aggregate's own records.
  std::size_t steps_max = 2000;
  std::size_t causes_max = 100;            ///< how many causes are followed upward from one record
  std::size_t search_records_max = 50000;  ///< how many records are scanned to find one edge
  /// How many records are scanned in total. The searches for fired or cancelled timers have a separate budget of the same size.
  std::size_t records_max = 500000;
};

struct causal_forest {
  std::vector<causal_step> roots;  ///< one tree for each original request or timer, oldest first
  bool complete = true;            ///< false if a limit truncated the result; the newest trees are kept
};

/// Reads the causal trees of one aggregate. `shards` has a snapshot of each shard, or null for a shard that cannot be read. `home` is the
/// aggregate's shard, and `partitions` is the number of partitions of each context. Returns nullopt if the aggregate has never recorded
/// anything. Throws decode_error or storage_error for damaged data.
std::optional<causal_forest> read_causal_forest(std::span<const snapshot* const> shards, shard_id home, std::uint16_t partitions,
                                                const type_catalog& types, std::uint16_t context, std::uint64_t id,
                                                const tree_limits& limits = {});

}  // namespace crema::storage
