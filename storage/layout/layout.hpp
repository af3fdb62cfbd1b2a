// The layout of all tables other than the journal: their keys, rows, index entries and stored responses. Format: formats/tables.md.
//
// This file also computes the changes that one step (the handling of one message by an aggregate or view) makes to these tables. A running
// node (actors/entity) and the replay of a journal (recovery/restore/replay.cpp) both use it, so both produce the same bytes. Only the
// functions that take a snapshot do I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "core/encoding/codec.hpp"
#include "core/queries/stored.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"

namespace crema::storage {

std::string number_key(std::uint64_t n);
inline std::string journal_key(std::uint64_t sequence) { return number_key(sequence); }
std::string row_key(collection_id c, std::uint64_t id);
/// The collection id under which a context's archived aggregates are stored. Their rows are kept, so that a late message still finds them.
inline collection_id archive_of(stored_id context) noexcept { return {false, static_cast<stored_id>(to_number(context) | 0x8000U)}; }
std::string outbox_key(const outbox_ref& r, const type_catalog& types);
std::string timer_key(std::int64_t due_ms, message_id id);

std::string queue_prefix(outbox_queue l, const type_catalog& types);
/// Opens a cursor for reading forward within the outbox queue that has this prefix. The cursor may still return keys after the queue, but
/// it spends no time on skipping their erased entries.
std::unique_ptr<cursor> open_queue(const snapshot& s, const std::string& prefix);
std::string collection_prefix(collection_id c);
outbox_ref parse_outbox_key(std::string_view key, const type_catalog& types);
stored_id collection_of_row(std::string_view key);  ///< the context or view of a row key, also for an archived row
std::uint64_t tail_number(std::string_view key);    ///< the last 8 bytes of a key, as a big-endian number

/// Where the rows of a collection are kept.
inline table table_of(collection_id c) noexcept { return c.view ? table::views : table::state; }

struct row_header {
  std::uint64_t sequence = 0;  ///< the sequence of the last record that changed the row
  std::uint64_t version = 0;
  timestamp created{};                ///< 0 if creation times are not stored; see keeps_creation_times()
  std::uint32_t context_version = 1;  ///< for a state row: the version of the context whose `evolve` produced it
};
void encode_row(const row_header& header, const value& row, wire::writer& out);
std::string encode_row(const row_header& header, const value& row);
row_header decode_row_header(std::string_view bytes);
stored_row decode_row(const record_type& type, std::uint64_t id, std::string_view bytes, newer_data newer = newer_data::reject);
/// Decodes the header and only the `wanted` fields into `object`. See decode_some_fields().
row_header decode_part_of_row(const record_type& type, std::string_view bytes, std::span<const field_spec* const> wanted, void* object);
std::optional<stored_row> read_row(const snapshot& s, const record_type& type, collection_id from, std::uint64_t id);

/// In an index key, a text of this length or longer is truncated and followed by a hash, so that the key stays below max_key_bytes.
inline constexpr std::size_t index_text_max = 96;

/// The part of an index key before the row's id. `finder` selects the declared query whose index is meant. `arguments` are in the order of
/// that query's fields; trailing arguments may be omitted.
std::string index_prefix(const resource_declaration& resource, std::size_t finder, const std::vector<scalar>& arguments);
/// Identifies the index to which an index key belongs.
struct index_owner {
  char kind = 's';         ///< 's' a context's collection, 'v' a view, 'k' the key of an aggregate
  stored_id collection{};  ///< the id of the context or view
  stored_id finder{};
  friend bool operator==(const index_owner&, const index_owner&) = default;
};
/// Extracts the owner from an index key. Throws decode_error.
index_owner owner_of(std::string_view index_key);
/// Returns the "group" of an index key, which is what the Bloom filter stores. The group is the key's beginning: its leading text value,
/// followed by the id of its index (index_owner). The result is empty if the key, or key prefix, does not contain both. If a prefix has a
/// group, every key that begins with the prefix has the same group.
std::string_view index_group(std::string_view key) noexcept;
/// The prefix of all index keys that begin with a text value. Only these keys are in the Bloom filter; see index_group().
std::string_view index_groups_begin() noexcept;
/// The bytes that mark a value of this type as not null in an index key. Null sorts before these bytes, so a scan that starts at them skips
/// the nulls. A query with an upper bound (field <= x) needs that, because null must not match.
std::string present_mark(const scalar& s);
/// Whether the row has a key in the index of this finder (a declared query). It has none if the finder can never find the row. `row` may be
/// empty. For a finder that searches inside a nested record or a list, use inner_index_keys() instead.
bool has_index_key(const resource_declaration& resource, std::size_t finder, const value& row);
void put_index_key(wire::writer& out, const resource_declaration& resource, std::size_t finder, std::uint64_t id, const value& row);
/// The row's index keys for a finder (a declared query) that searches inside a nested record or a list: one key for each distinct item,
/// sorted. `row` may be empty.
std::vector<std::string> inner_index_keys(const resource_declaration& resource, std::size_t finder, std::uint64_t id, const value& row);
/// The row's stored keys in all indexes of its collection. Some entries need not be stored; see implicit_entry.hpp.
std::vector<std::string> index_keys(const resource_declaration& resource, std::uint64_t id, const value& row);
/// Returns the key in the table `index` under which an aggregate's id is stored, as a number_key(). `key` is the text by which the
/// aggregate can be addressed instead of by its id.
std::string unique_key(stored_id context, std::string_view key);

// The following functions return keys of the table `meta`. Each comment describes the value that is stored under the key.

/// The sequence that the next record will get, as a number_key().
std::string_view next_sequence_key() noexcept;
/// The end of the journal's checksum chain: the last record's sequence and checksum, each as a fixed64.
std::string_view chain_key() noexcept;
/// The highest id that the context has allocated, as a number_key().
std::string counter_key(stored_id context);
/// The highest id that was allocated while the data had a different number of shards, as a number_key().
std::string allocated_before_key(stored_id context);
/// The number of rows in the collection, as a number_key().
std::string row_count_key(collection_id c);
/// The highest row id that the view has allocated, as a number_key().
std::string view_counter_key(stored_id view);
/// The view's position in the journal.
std::string checkpoint_key(stored_id view);
/// The last message that arrived for this context from another shard, identified by its id in that shard.
std::string arrivals_key(shard_id from, stored_id context);
std::string arrivals_value(const message_id& last);
message_id read_arrivals(const snapshot& s, shard_id from, stored_id context);
/// The name of the node that has led this shard from this sequence on.
std::string leader_key(std::uint64_t first_sequence);
/// Returns the name of the node that wrote the record with this sequence, or an empty string if that is not known.
std::string read_leader_at(const snapshot& s, std::uint64_t sequence);
/// The checkpoint of the invariants, which are pairs of sums that must be equal (such as the amounts ordered and paid). It holds the sums,
/// and the journal position up to which they were counted.
std::string invariants_key();
/// The key of a list of samples, each of which pairs a journal position with the total uptime at that position. The samples tell how old an
/// idempotency key is.
std::string record_ages_key();
/// The sequence of the newest record whose idempotency key has expired and was removed, as a number_key().
std::string idempotency_horizon_key();
/// An entry that exists while an operator has stopped this context.
std::string stopped_key(const context_declaration& context);
/// The prefix of the event feed's keys in the table `meta`. FROZEN.
inline constexpr std::string_view feed_notes_prefix = "feed/";
/// Returns true if the record with this sequence is so old that its idempotency key may have expired and been removed.
bool key_may_have_expired(const snapshot& s, std::uint64_t sequence);

/// The smallest key beyond every key that begins with `prefix`.
std::string after_prefix(std::string prefix);

/// Describes an entry for operators: "the row of context 5310, id 11, in 'state'". Omits index key text, which may be customer data.
std::string describe_entry(table t, std::string_view key);

std::optional<std::uint64_t> read_number(const snapshot& s, table t, std::string_view key);

std::string idempotency_value(std::uint64_t fingerprint, timestamp at, stored_id context, std::uint64_t id, std::string_view row_bytes);
struct idempotency_entry {
  std::uint64_t fingerprint = 0;
  timestamp at;
  stored_id context{};
  std::uint64_t id = 0;
  std::string_view row_bytes;
};
idempotency_entry decode_idempotency(std::string_view bytes);

/// The new state row of the aggregate to which a record belongs. The row is encoded at commit, and only if no later step of that commit
/// replaces it.
struct subject_row {
  collection_id where{};
  row_header header{};  ///< its sequence is that of the record
  value state{};        ///< empty if the step writes no state row; otherwise the step must have a record
};

/// Replaces a state row, unless it has changed since it was read. A commit does this before all its other changes.
struct row_replacement {
  std::string key, expected;
  std::string changes;  ///< the changes to the row and its index entries, as a write set
  int rows_added = 0;   ///< the change in the row count of the row's collection: -1, 0 or 1
};

/// Everything that one step changes on disk. A step without a record, such as the progress of a view, changes only derived data.
struct commit_item {
  std::shared_ptr<const journal_record> record;  ///< its sequence is already assigned
  wire::writer body;                             ///< encode_body() of the record
  subject_row row;
  wire::writer changes;                                  ///< changes to other rows and the index, as a write set
  std::vector<std::pair<collection_id, int>> row_delta;  ///< changes in the row counts of collections
  /// Expired idempotency keys to erase, each with the sequence of the record that stored it.
  std::vector<std::pair<std::string, std::uint64_t>> idempotency_erase;
  /// Writes to the table `meta`. An empty value erases the key.
  std::vector<std::pair<std::string, std::string>> meta;
  std::vector<row_replacement> replacements;
  /// Runs inside the commit's transaction, after the changes of all steps in that commit. Use it for writes that depend on rows which
  /// another step in the same commit may change.
  std::function<void(write_transaction&)> before_commit;
  std::shared_ptr<const void> pinned;  ///< any object that must stay alive until the step is durable, such as a lock
};

/// An aggregate's state before a step.
struct aggregate_before {
  const context_declaration& context;
  std::uint64_t id = 0;
  std::string_view key;  ///< empty if the aggregate is addressed by id
  const value& state;
  std::uint64_t version = 0;  ///< 0 if the aggregate has recorded no event yet
  bool archived = false;
  timestamp created{};  ///< the creation time of its row, even if this step creates the row

  bool in_collection() const noexcept { return version > 0 && !archived; }
};

/// Adds to `item` the row and index changes of a step that leads to the state `after` with `version`. Throws std::logic_error if that state
/// cannot be stored.
void derive_rows(commit_item& item, const aggregate_before& before, const value& after, std::uint64_t version);

/// For a record that has an idempotency key but no events: adds the aggregate's unchanged row to `item`. An aggregate at version 0 has no
/// state row. Its row is then stored only with the idempotency key, as the response to a retry.
void derive_same_row(commit_item& item, const aggregate_before& before);

/// Applies the events to the state, in place. Throws std::logic_error if the context has no `evolve` for one of the events.
void fold(const context_declaration& context, void* state, const std::vector<value>& events);

/// Adds the write of a row to `item`. If `row` is empty, the stored row is erased.
void put_row(commit_item& item, collection_id where, std::uint64_t id, std::uint64_t version, const value& row, timestamp created = {});
/// Whether both rows are non-empty and have the same values in the fields that this finder (a declared query) searches.
bool has_same_finder_values(const resource_declaration& resource, std::size_t finder, const value& a, const value& b);
/// Adds the index changes for a changed row. Either row may be empty.
void derive_index(commit_item& item, const resource_declaration& resource, std::uint64_t id, const value& before, const value& after);

}  // namespace crema::storage
