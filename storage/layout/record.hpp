// Journal records and the durable messages that they carry. They are the source of truth: state rows, indexes, views, the outbox, timers
// and idempotency keys can all be derived from them again. Byte format: docs/internals/formats/journal.md.
//
// Start here. A record stores one step, which is the handling of one message by one aggregate. It holds the aggregate's new events, the
// messages that these events cause, and references to the messages that the step consumed. The types in this file are plain data.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/external/http_message.hpp>
#include <crema/placement.hpp>
#include <crema/record.hpp>
#include "core/encoding/codec.hpp"
#include "core/messages/owner_claim.hpp"
#include "core/ports/feed_source.hpp"
#include "core/queries/stored.hpp"
#include "core/values/merge_patch.hpp"
#include "storage/layout/step_seed.hpp"

namespace crema::storage {

/// Identifies an aggregate by its id, or by its key while the id is not known (`id` is then 0).
struct address {
  std::uint16_t context = 0;
  std::uint64_t id = 0;
  std::string key;
  friend bool operator==(const address&, const address&) = default;
};

/// The outbox queue of a durable message. Each receiving partition has one queue, which is read in order.
struct outbox_queue {
  std::uint16_t context = 0;
  std::uint16_t partition = 0;
  friend auto operator<=>(const outbox_queue&, const outbox_queue&) = default;
  friend std::size_t hash_value(outbox_queue l) noexcept { return std::size_t{l.context} << 16U | l.partition; }
};
/// The partition number of the outbox queue for what a context sends out of the system: calls to external services, and notifications to
/// people. No real partition has this number.
inline constexpr std::uint16_t call_partition = 0xFFFE;
/// A partition number that only identifies the writer of a context's views, so that a replaced writer can be fenced off. It has no
/// messages.
inline constexpr std::uint16_t view_partition = 0xFFFD;
/// The partition number of the outbox queue for a context's fan-outs, which are messages to every aggregate that a declared query finds.
inline constexpr std::uint16_t fan_out_partition = 0xFFFC;
/// A message for another shard waits in an outbox queue of the receiver's context. The partition number of that queue is this constant plus
/// the number of the destination shard. FROZEN.
inline constexpr std::uint16_t first_relay_partition = 0xF000;
constexpr outbox_queue queue_to_shard(std::uint16_t context, shard_id shard) noexcept {
  return {context, static_cast<std::uint16_t>(first_relay_partition + shard)};
}
/// The destination shard of an outbox queue's messages; nullopt if they stay in this shard.
constexpr std::optional<shard_id> destination_shard(outbox_queue l) noexcept {
  if (l.partition < first_relay_partition || l.partition >= fan_out_partition) return std::nullopt;
  return l.partition - first_relay_partition;
}

/// The permanent id of a message: the record that created it, and its position in that record.
struct message_id {
  std::uint64_t sequence = 0;
  std::uint32_t index = 0;
  friend auto operator<=>(const message_id&, const message_id&) = default;
};

/// Identifies a record in any shard.
struct record_ref {
  shard_id shard = 0;
  std::uint64_t sequence = 0;
  friend auto operator<=>(const record_ref&, const record_ref&) = default;
  friend std::size_t hash_value(const record_ref& r) noexcept { return r.sequence ^ std::uint64_t{r.shard} << 56U; }
};

/// Identifies an entry of the outbox: its queue and its message id.
struct outbox_ref {
  outbox_queue where;
  message_id id;
  bool is_call() const noexcept { return where.partition == call_partition; }
  /// Whether this entry stands for an unfinished intent or commit decision (journal_record::is_open) instead of a message. Index 0 marks
  /// that case, because the messages of a record are numbered from 1.
  bool is_open_record() const noexcept { return id.index == 0; }
  friend auto operator<=>(const outbox_ref&, const outbox_ref&) = default;
  friend std::size_t hash_value(const outbox_ref& r) noexcept { return r.id.sequence ^ std::uint64_t{r.id.index} << 48U; }
};

/// The part of a call to an external service that stays the same in every attempt, even if a later record enqueues the call again.
struct stored_call {
  std::string key;
  timestamp recorded_at;
  http_request request;  ///< an empty method means that the request was erased, because it had personal data
  friend bool operator==(const stored_call&, const stored_call&) = default;
};

/// A durable message that must be delivered: a command, a notification to a person, or a call to an external service. For a call, `to` has
/// the context of the external service and the id of the sender.
struct stored_message {
  outbox_ref ref;  ///< set when the record is appended
  address to;
  address from;
  std::uint64_t causation = 0;  ///< the sequence of the record whose event caused it; 0 until that record is appended
  address correlation;          ///< the aggregate at which this chain of messages began
  trace_context trace;
  bool is_external_fact = false;   ///< whether it is the result of a call, or a webhook
  bool is_due_at_instant = false;  ///< for a timer: whether `due_ms` stays fixed when the clock is changed
  bool is_from_request = false;    ///< whether it was built only from a customer's request, without stored data
  std::int64_t due_ms = 0;         ///< if > 0, the message is a timer that is due at this wall-clock time
  /// The id that the message had in its source shard, or before it became a dead letter; 0 if it had no other id.
  message_id first_id;
  /// For a notification to a person that was restored from a backup or relayed from another shard: the id of the journal history (timeline)
  /// in which `first_id` was assigned. Otherwise 0.
  std::uint64_t first_timeline = 0;
  value payload;             ///< empty only in an intent whose step cancels the timer `timer_name`
  std::string timer_name{};  ///< the name of a named timer, which it keeps after it has fired
  /// Set only for a fan-out, which is a message to every aggregate that a query finds; its `to` has no id. Holds the position in the
  /// query's index at which the fan-out resumes (fan_out_cursor.hpp).
  std::shared_ptr<const std::string> fan_out_cursor{};
  std::shared_ptr<const stored_call> call{};  ///< set if `payload` is a call to an external service
  crema::principal principal{};
  step_seed seed{};  ///< the seed of the step that handles the message

  /// The id under which a notification to a person is known outside the system. It stays the same if the message is enqueued again.
  const message_id& external_id() const noexcept { return first_id.sequence != 0 ? first_id : ref.id; }
  /// Whether the message leaves the system: it is a call to an external service, or a notification to a person.
  bool is_outbound() const noexcept { return call != nullptr || payload.as<notification>() != nullptr; }
};

/// Locates a named timer that a step cancels or replaces.
struct cancelled_timer {
  std::int64_t due_ms = 0;  ///< if > 0, the timer is in the table `timers`; if 0, it has fired and is in the outbox
  outbox_ref ref;
  friend bool operator==(const cancelled_timer&, const cancelled_timer&) = default;
};

/// A due time of a schedule.
struct scheduled_time {
  std::string name;
  timestamp due;
};

/// Identifies one attempt of a transaction.
struct transaction_id {
  shard_id shard = 0;       ///< the shard of the coordinator, which decides whether the transaction commits
  std::uint64_t epoch = 0;  ///< the sequence at which that shard's leader started its actors
  std::uint64_t number = 0;
  friend auto operator<=>(const transaction_id&, const transaction_id&) = default;
};

/// An aggregate that takes part in a transaction across shards. Every shard involved stores the list, so if one shard loses its steps, the
/// other shards still know which aggregates were affected.
struct participant {
  record_ref intent;    ///< its stored intent; the sequence is 0 for a step in the coordinator's shard, which stores no intent
  stored_id context{};  ///< a stored id, not an index, because during an upgrade another shard may not declare this context yet
  std::uint64_t id = 0;
  friend auto operator<=>(const participant&, const participant&) = default;
};

/// A participant's step that is stored but not committed, because its coordinator is in another shard and has not decided yet
/// (ADR 1). Its events have not taken effect, so no row reflects them.
struct intent {
  /// The transaction of this step. Nullopt if a restore has already found that the transaction committed; the node then applies the step
  /// when it starts.
  std::optional<transaction_id> transaction;
  address coordinator;     ///< the coordinator's address, without its key
  record_ref reservation;  ///< the record that reserved the id of the calling aggregate
  /// The step's command. It is stored only if the step may run concurrently with other transactions at this aggregate. In that case the
  /// aggregate must compute its events from the command again when the transaction commits.
  value command;
  std::vector<value> events;            ///< the events that the participant decided
  std::vector<stored_message> effects;  ///< the step's timers and calls; its other messages are derived from the events
};

/// How a dead letter was originally delivered. FROZEN: the numbers are on disk.
enum class dead_letter_kind : std::uint8_t {
  message = 0,  ///< a durable message; it can be replayed
  request = 1,  ///< a client's request; the client may have retried, so a replay uses its idempotency key
  ask = 2,      ///< an ask within a transaction; it cannot be replayed, because the transaction has failed
};

struct dead_letter {
  stored_message message;
  std::string error;
  std::uint32_t attempts = 0;
  timestamp at;
  dead_letter_kind was = dead_letter_kind::message;
  // The remaining members are used only for dead_letter_kind::request.
  bool creates = false;
  std::optional<std::uint64_t> expected_version = std::nullopt;
  std::optional<idempotency_key> idempotency = std::nullopt;
  owner_claims owners = {};
  kept_fields kept = {};
};

/// Like std::optional, for large values that are usually absent.
template <class T>
class boxed {
 public:
  boxed& operator=(T v) {
    one_ = {std::move(v)};
    return *this;
  }
  void reset() noexcept { one_.clear(); }
  explicit operator bool() const noexcept { return !one_.empty(); }
  const T& operator*() const noexcept { return one_.front(); }
  T& operator*() noexcept { return one_.front(); }
  const T* operator->() const noexcept { return one_.data(); }
  T* operator->() noexcept { return one_.data(); }

 private:
  std::vector<T> one_;
};

/// One step of one aggregate, as it is stored in the journal.
struct journal_record {
  std::uint64_t sequence = 0;  ///< unique and increasing within a shard; event i of the record has offset sequence + i
  std::uint16_t partition = 0;
  timestamp at;
  address subject;
  std::uint64_t previous = 0;  ///< the sequence of the subject's previous record; 0 for its first record
  std::uint64_t version = 0;   ///< the subject's version after this record; unchanged if there are no events
  std::vector<value> events;
  std::vector<stored_message> messages;
  std::vector<outbox_ref> consumed;                        ///< messages and open records that this record completes
  std::vector<std::pair<std::int64_t, message_id>> fired;  ///< timers (due, id) that this record turned into messages
  std::vector<cancelled_timer> cancelled;                  ///< timers that this step replaces or cancels
  boxed<scheduled_time> scheduled;                         ///< set if the record's message is a schedule's command
  std::optional<idempotency_key> idempotency;
  /// The encoded answer (encode_answer) that the client got, kept for a retry. It is set only together with `idempotency`. It stays
  /// encoded, because the type catalog does not list the answer's type, and the record must be readable without that type.
  std::string answer{};
  boxed<dead_letter> dead_lettered;
  std::vector<std::uint64_t> dead_letters_removed;  ///< the ids of the dead letters that this record removes
  /// Set if the record's messages arrived from this other shard. They keep the order that they had there.
  std::optional<shard_id> arrived_from;
  /// The sequence of the record that caused this step, by sending the message that the step handled. 0 if the step handled a client's
  /// request.
  std::uint64_t causation = 0;
  /// Further records that this record depends on, beyond those that the other members name. An example is a record that a participant has
  /// read. Used only with several shards.
  std::vector<record_ref> causes;
  shard_id shard = 0;  ///< not stored; set by readers of several shards
  address correlation;
  trace_context trace;
  crema::principal principal{};
  /// Whether the principal has sent the request as the aggregate's owner, and not under a grant for every row.
  bool is_by_owner = false;
  /// Whether the events are those of `recording_if_rejected` for a request. `idempotency` is then a failure key (key_of_failure).
  bool is_failure = false;
  step_seed seed{};  ///< the seed of this step; stored only with an intent, whose messages are derived when it commits

  // The remaining members describe transactions. The records that a transaction has in one shard are adjacent and in one commit, and the
  // coordinator's record comes first.
  /// In a coordinator's record: the other steps of its transaction. A step in another shard is represented by its intent.
  std::vector<record_ref> participant_steps;
  /// In a coordinator's record: set if other shards must learn that this transaction has committed.
  std::optional<transaction_id> commit_decision;
  /// In a participant's step: the coordinator's record, which committed the transaction.
  std::optional<record_ref> coordinator;
  /// In a participant's step or intent: the trace span id of the caller, which is the step that sent the command to this participant.
  std::uint64_t caller_span = 0;
  /// Set if this record is an intent. The record then has no events or messages of its own.
  boxed<storage::intent> intent;
  /// All steps of a transaction across shards, beginning with the coordinator. It is set in the first record that each shard stores for the
  /// transaction.
  std::vector<participant> participants{};

  bool is_asked() const noexcept { return caller_span != 0; }
  /// Whether the record is an intent or has a commit decision. Such a record is called "open": it has an entry in the outbox until a later
  /// record lists that entry in `consumed`. An intent stays in the outbox until its transaction ends, and a commit decision stays until all
  /// shards have applied it.
  bool is_open() const noexcept { return intent || commit_decision; }
  /// Identifies the outbox entry of this record's intent or commit decision.
  outbox_ref open_ref() const noexcept { return {{subject.context, partition}, {sequence, 0}}; }
  /// The record's events, or the events of its intent if it is an intent.
  const std::vector<value>& decided_events() const noexcept { return intent ? intent->events : events; }
  /// Whether the record writes the state row of its aggregate (`subject`). Only such records are linked by `previous`.
  bool writes_row() const noexcept { return !events.empty() || (idempotency && version > 0); }
  /// Whether the record stores an idempotency key for an aggregate that has never recorded an event, and so has no row.
  bool has_key_without_row() const noexcept { return idempotency && !writes_row(); }
  /// Whether the record has no events and belongs to no aggregate. Such a record may follow a gap in the sequences: a shard writes it as a
  /// filler when it skips sequences to catch up with other shards.
  bool skips() const noexcept { return events.empty() && subject.id == 0 && subject.key.empty(); }
  /// Whether the record proves that `subject.id` has been allocated to an aggregate. A record without a version or a key proves nothing,
  /// because a message may be addressed to any id, including an id that no aggregate has.
  bool proves_id() const noexcept { return version > 0 || !subject.key.empty(); }
  /// How many sequences the record occupies: one for each event, but at least one.
  std::uint64_t width() const noexcept { return events.empty() ? 1 : events.size(); }
};

using record_ptr = std::shared_ptr<const journal_record>;

/// Returns the records, in any shard, that `r` depends on. If one of them is lost, `r` refers to something that never happened.
std::vector<record_ref> dependencies_of(const journal_record& r);

/// Views the bytes of an idempotency key or a trace id, in the form in which they are stored.
template <std::size_t N>
std::string_view as_bytes(const std::array<std::uint8_t, N>& id) noexcept {
  return {reinterpret_cast<const char*>(id.data()), N};
}

/// Visits the record's messages, including those in its intent and its dead letter.
template <class Record, class Visit>
void for_each_message(Record& r, Visit visit) {
  for (auto& m : r.messages) visit(m);
  if (r.intent)
    for (auto& m : r.intent->effects) visit(m);
  if (r.dead_lettered) visit(r.dead_lettered->message);
}

/// Visits every aggregate address in the record.
template <class Visit>
void for_each_address(journal_record& r, Visit visit) {
  for (auto* const a : {&r.subject, &r.correlation}) visit(*a);
  for_each_message(r, [&](stored_message& m) {
    for (auto* const a : {&m.to, &m.from, &m.correlation}) visit(*a);
  });
}

/// Encodes a record without its sequence, partition and checksums, which the enclosing block supplies.
void encode_body(const journal_record& r, wire::writer& out, const type_catalog& types);
std::string encode_body(const journal_record& r, const type_catalog& types);
/// Decodes the output of encode_body(), and sets the `ref` of each message. Throws decode_error.
journal_record decode_body(std::uint64_t sequence, std::uint16_t partition, std::string_view body, const type_catalog& types);
/// Decodes a record's events but not its messages, which take most of the time. Throws decode_error.
record_head decode_head(std::uint64_t sequence, std::string_view body, const type_catalog& types);
/// Decodes the first event in `encoded` (record_head::encoded), and removes it from the view. Throws decode_error.
value decode_next_event(std::string_view& encoded, const type_catalog& types);

/// Encodes a whole record with its shard and sequence, for a reader that stores the record outside its journal.
void put_foreign_record(wire::writer& out, const journal_record& r, const type_catalog& types);
/// Decodes the output of put_foreign_record(). Throws decode_error.
record_ptr read_foreign_record(wire::reader& in, const type_catalog& types);

void put_transaction_id(wire::writer& out, const transaction_id& id);
transaction_id read_transaction_id(wire::reader& in);
void put_participants(wire::writer& out, const std::vector<participant>& all);
/// Throws decode_error.
std::vector<participant> read_participants(wire::reader& in);

void encode_message(const stored_message& m, wire::writer& out, const type_catalog& types);
void encode_message(const stored_message& m, std::string& out, const type_catalog& types);
stored_message decode_message(wire::reader& in, const type_catalog& types);

std::string encode_dead_letter(const dead_letter& d, const type_catalog& types);
dead_letter decode_dead_letter(std::string_view bytes, const type_catalog& types);

/// The partition of an aggregate, and thus the outbox queue of messages to it. The formula must never change, because its result is part of
/// keys on disk.
std::uint16_t partition_of(const address& a, std::uint16_t partitions, shard_id shards = 1) noexcept;

std::uint64_t checksum(std::string_view bytes, std::uint64_t seed) noexcept;

}  // namespace crema::storage
