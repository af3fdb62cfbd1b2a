// Journal records and the durable messages they carry: the source of truth from which state rows, indexes, views, outbox, timers and
// idempotency keys can be derived again. Byte format: docs/formats/journal.md.
//
// Start here. A record is one step of one aggregate: the events, the messages these cause, and what the step consumed. Pure data.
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

namespace crema::storage {

/// An aggregate: by number, or by key until its number is known (id 0).
struct address {
  std::uint16_t context = 0;
  std::uint64_t id = 0;
  std::string key;
  friend bool operator==(const address&, const address&) = default;
};

/// The outbox queue of a durable message. Each receiving partition has one lane, which is read in order.
struct lane {
  std::uint16_t context = 0;
  std::uint16_t partition = 0;
  friend auto operator<=>(const lane&, const lane&) = default;
  friend std::size_t hash_value(lane l) noexcept { return std::size_t{l.context} << 16U | l.partition; }
};
/// The lane of a context's calls, which include its notifications; no partition has this number.
inline constexpr std::uint16_t call_partition = 0xFFFE;
/// A pseudo-partition that fences the writer of a context's views. It holds no messages.
inline constexpr std::uint16_t view_partition = 0xFFFD;
/// The lane of a context's sweeps: messages for all its aggregates that a finder finds.
inline constexpr std::uint16_t sweep_partition = 0xFFFC;
/// Messages for the same context in another shard use the lane with this number plus the shard number. FROZEN.
inline constexpr std::uint16_t first_relay_partition = 0xF000;
constexpr lane lane_to_shard(std::uint16_t context, shard_id shard) noexcept {
  return {context, static_cast<std::uint16_t>(first_relay_partition + shard)};
}
/// The destination shard of a lane's messages; nullopt if they stay in this shard.
constexpr std::optional<shard_id> destination_shard(lane l) noexcept {
  if (l.partition < first_relay_partition || l.partition >= sweep_partition) return std::nullopt;
  return l.partition - first_relay_partition;
}

/// The permanent id of a message: the record that created it, and its position in that record.
struct message_id {
  std::uint64_t sequence = 0;
  std::uint32_t index = 0;
  friend auto operator<=>(const message_id&, const message_id&) = default;
};

/// A record of any shard.
struct record_ref {
  shard_id shard = 0;
  std::uint64_t sequence = 0;
  friend auto operator<=>(const record_ref&, const record_ref&) = default;
  friend std::size_t hash_value(const record_ref& r) noexcept { return r.sequence ^ std::uint64_t{r.shard} << 56U; }
};

struct outbox_ref {
  lane where;
  message_id id;
  bool is_call() const noexcept { return where.partition == call_partition; }
  /// Whether it stands for a record itself (journal_record::is_open). The messages of a record count from 1.
  bool is_open_record() const noexcept { return id.index == 0; }
  friend auto operator<=>(const outbox_ref&, const outbox_ref&) = default;
  friend std::size_t hash_value(const outbox_ref& r) noexcept { return r.id.sequence ^ std::uint64_t{r.id.index} << 48U; }
};

/// The part of a call to an external service that is the same in every attempt, whichever record enqueues the call.
struct stored_call {
  std::string key;
  timestamp recorded_at;
  http_request request;  ///< no method: erased, because it had personal data
  friend bool operator==(const stored_call&, const stored_call&) = default;
};

/// A command or call that must arrive. A call goes `to` its service's context under the number of its sender.
struct stored_message {
  outbox_ref ref;  ///< set when the record is appended
  address to;
  address from;
  std::uint64_t causation = 0;  ///< sequence of the record whose event made it; 0 before that is appended
  address correlation;          ///< the aggregate with which the conversation began
  trace_context trace;
  bool is_external_fact = false;    ///< a call's result or a webhook
  bool is_due_at_instant = false;   ///< of a timer: a change of the clock does not move `due_ms`
  bool is_from_request = false;     ///< made of a customer's request alone, without stored data
  std::int64_t due_ms = 0;          ///< > 0: a timer, not deliverable before this wall-clock time
  message_id first_id;              ///< its earlier id, in the source shard or as a dead letter; else 0
  std::uint64_t first_history = 0;  ///< of a restored or relayed notification: the history to which `first_id` belongs; else 0
  value payload;                    ///< empty only in an intent: the step cancels the timer `timer_name`
  std::string timer_name{};         ///< of a timer with a name, also once it has fired
  /// Set for a sweep, whose `to` has no number. The position at which it resumes in the finder's index keys, after their common prefix.
  std::shared_ptr<const std::string> sweep_cursor{};
  std::shared_ptr<const stored_call> call{};  ///< set: `payload` is a call to an external service
  crema::principal principal{};

  /// The external id of a notification. It stays the same whichever record enqueues it.
  const message_id& external_id() const noexcept { return first_id.sequence != 0 ? first_id : ref.id; }
  /// Whether a call dispatcher takes it, wherever it is now.
  bool is_outbound() const noexcept { return call != nullptr || payload.as<notification>() != nullptr; }
};

/// A timer with a name, and where it waits.
struct cancelled_timer {
  std::int64_t due_ms = 0;  ///< > 0: in the timers; 0: it has fired, and is in the outbox
  outbox_ref ref;
  friend bool operator==(const cancelled_timer&, const cancelled_timer&) = default;
};

/// A due time of a schedule.
struct scheduled_time {
  std::string name;
  timestamp due;
};

/// Names one attempt of a chain.
struct chain_id {
  shard_id shard = 0;       ///< of its root, which decides whether it commits
  std::uint64_t epoch = 0;  ///< the sequence at which the run of that shard's leader began
  std::uint64_t number = 0;
  friend auto operator<=>(const chain_id&, const chain_id&) = default;
};

/// An aggregate that has a step in a transaction across shards. If a shard loses its steps, the other shards still know whose they were.
struct participant {
  record_ref intent;    ///< its stored intent; the sequence is 0 for a step in the root's shard, which stores no intent
  stored_id context{};  ///< not an index: during an upgrade, another shard may not declare this context yet
  std::uint64_t id = 0;
  friend auto operator<=>(const participant&, const participant&) = default;
};

/// A partner's step whose chain has its root in another shard, and has not ended (docs/adr/0001). It is no fact: no row shows it.
struct intent {
  std::optional<chain_id> chain;        ///< nullopt: a restore has found that it committed, and the next start records it
  address root;                         ///< of that chain, without its key
  record_ref reservation;               ///< the record that has reserved the number of its asker
  value command;                        ///< set if it may overlap: it is decided again when it commits
  std::vector<value> events;            ///< as they were decided
  std::vector<stored_message> effects;  ///< its timers and calls. The other messages follow from its events
};

/// How a dead letter was originally delivered. FROZEN: the numbers are on disk.
enum class dead_letter_kind : std::uint8_t {
  message = 0,  ///< durable: may be sent again
  request = 1,  ///< of a caller, which may have asked again: may be sent again under its key
  ask = 2,      ///< of another aggregate's chain, which has failed since: given up
};

struct dead_letter {
  stored_message message;
  std::string error;
  std::uint32_t attempts = 0;
  timestamp at;
  dead_letter_kind was = dead_letter_kind::message;
  // request
  bool creates = false;
  std::optional<std::uint64_t> expected_version = std::nullopt;
  std::optional<idempotency_key> idempotency = std::nullopt;
  owner_claims owners = {};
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

struct journal_record {
  std::uint64_t sequence = 0;  ///< unique in its shard, and growing; event i of the record has offset sequence + i
  std::uint16_t partition = 0;
  timestamp at;
  address subject;
  std::uint64_t previous = 0;  ///< sequence of the subject's record before this one, 0 for its first
  std::uint64_t version = 0;   ///< of the aggregate after it; a record without events leaves it as it was
  std::vector<value> events;
  std::vector<stored_message> messages;
  std::vector<outbox_ref> consumed;                        ///< messages and open records that this record completes
  std::vector<std::pair<std::int64_t, message_id>> fired;  ///< timers (due, id) that this record turned into messages
  std::vector<cancelled_timer> cancelled;                  ///< timers that this step replaces or cancels
  boxed<scheduled_time> scheduled;                         ///< set: its message is that schedule's command
  std::optional<idempotency_key> idempotency;
  /// With `idempotency`: what the rule has answered (encode_answer). It stays encoded, because no declaration lists its type, and the
  /// record must be readable without that type.
  std::string answer{};
  boxed<dead_letter> dead_lettered;
  std::vector<std::uint64_t> dead_letters_removed;  ///< dead letters taken away
  std::optional<shard_id> arrived_from;             ///< set: its messages came from that shard, in their order there
  std::uint64_t causation = 0;                      ///< sequence of the record that made the handled message; 0 for a caller's request
  /// With several shards: the records that it depends on and that no other member names, such as one that a partner has read.
  std::vector<record_ref> causes;
  shard_id shard = 0;  ///< not stored; set by readers of several shards
  address correlation;
  trace_context trace;
  crema::principal principal{};

  // A chain's records in one shard follow each other in one commit. The root's comes first.
  std::vector<record_ref> partners;  ///< of a root: the other steps of its chain. Of a step in another shard: its intent
  std::optional<chain_id> verdict;   ///< of a root: other shards must learn that this chain has committed
  std::optional<record_ref> root;    ///< of a partner's step
  std::uint64_t asker_span = 0;      ///< of a partner's step or intent: the span id of the step that has asked it
  boxed<storage::intent> intent;     ///< set: it has no events or messages of its own
  /// In the first record that each shard has of a transaction across shards: all steps of that transaction, beginning with the root.
  std::vector<participant> participants{};

  bool is_asked() const noexcept { return asker_span != 0; }
  /// Whether it has an entry in the outbox until a later record consumes it: an intent until its chain ends, and a verdict until all
  /// shards have carried it out.
  bool is_open() const noexcept { return intent || verdict; }
  /// The place of that entry.
  outbox_ref open_ref() const noexcept { return {{subject.context, partition}, {sequence, 0}}; }
  /// Its events, or those of its intent.
  const std::vector<value>& decided_events() const noexcept { return intent ? intent->events : events; }
  /// Whether it writes the state row of its subject, and is linked by `previous`.
  bool writes_row() const noexcept { return !events.empty() || (idempotency && version > 0); }
  /// Whether it stores an idempotency key although its subject has never recorded an event, and so has no row.
  bool has_key_without_row() const noexcept { return idempotency && !writes_row(); }
  /// True for a filler record, which belongs to no aggregate. Sequences before it may have been skipped to catch up with other shards.
  bool skips() const noexcept { return events.empty() && subject.id == 0 && subject.key.empty(); }
  /// Whether the subject's number counts as allocated. A message that recorded nothing may have named any number.
  bool proves_number() const noexcept { return version > 0 || !subject.key.empty(); }
  /// Sequence numbers the record takes up.
  std::uint64_t width() const noexcept { return events.empty() ? 1 : events.size(); }
};

using record_ptr = std::shared_ptr<const journal_record>;

/// The records, in any shard, without which this one would not exist.
std::vector<record_ref> dependencies_of(const journal_record& r);

/// A key or an id, as it is stored.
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
/// Throws decode_error. Sets the refs of the messages.
journal_record decode_body(std::uint64_t sequence, std::uint16_t partition, std::string_view body, const type_catalog& types);
/// Decodes a record's events but not its messages, which take most of the time. Throws decode_error.
record_head decode_head(std::uint64_t sequence, std::string_view body, const type_catalog& types);
/// Takes the first event off record_head::encoded. Throws decode_error.
value decode_next_event(std::string_view& encoded, const type_catalog& types);

/// A whole record with its shard and sequence, for a reader that keeps it outside its journal.
void put_foreign_record(wire::writer& out, const journal_record& r, const type_catalog& types);
/// Throws decode_error.
record_ptr read_foreign_record(wire::reader& in, const type_catalog& types);

void put_chain_id(wire::writer& out, const chain_id& id);
chain_id read_chain_id(wire::reader& in);
void put_participants(wire::writer& out, const std::vector<participant>& all);
/// Throws decode_error.
std::vector<participant> read_participants(wire::reader& in);

void encode_message(const stored_message& m, wire::writer& out, const type_catalog& types);
void encode_message(const stored_message& m, std::string& out, const type_catalog& types);
stored_message decode_message(wire::reader& in, const type_catalog& types);

std::string encode_dead_letter(const dead_letter& d, const type_catalog& types);
dead_letter decode_dead_letter(std::string_view bytes, const type_catalog& types);

/// Which lane a message goes to. Stable for ever: it is part of keys on disk.
std::uint16_t partition_of(const address& a, std::uint16_t partitions, shard_id shards = 1) noexcept;

std::uint64_t checksum(std::string_view bytes, std::uint64_t seed) noexcept;

}  // namespace crema::storage
