// What lies in the tables beside the journal: keys, rows, index entries and kept answers, and what one step changes in them. Live steps
// (actors/entity) and a replayed journal (recovery/restore/replay.cpp) both derive it here, so they come to the same bytes.
// Format: docs/formats/tables.md. Pure, but for the functions that take a snapshot.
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
/// Rows of archived aggregates: out of their collection, kept so that a late message finds them.
inline collection_id archive_of(stored_id context) noexcept { return {false, static_cast<stored_id>(to_number(context) | 0x8000U)}; }
std::string outbox_key(const outbox_ref& r, const type_catalog& types);
std::string timer_key(std::int64_t due_ms, message_id id);

std::string lane_prefix(lane l, const type_catalog& types);
/// A cursor that reads forward within the lane with this prefix. It may still reach later keys, but never walks over their erased ones.
std::unique_ptr<cursor> open_lane(const snapshot& s, const std::string& prefix);
std::string collection_prefix(collection_id c);
outbox_ref parse_outbox_key(std::string_view key, const type_catalog& types);
stored_id collection_of_row(std::string_view key);  ///< also of an archived one
std::uint64_t tail_number(std::string_view key);    ///< the last 8 bytes of a key

/// Where the rows of a collection are kept.
inline table table_of(collection_id c) noexcept { return c.view ? table::views : table::state; }

struct row_header {
  std::uint64_t sequence = 0;  ///< of the last record that changed it
  std::uint64_t version = 0;
  timestamp created{};                ///< 0: not kept, see keeps_creation_times()
  std::uint32_t context_version = 1;  ///< of a state: the version whose `evolve` has produced it
};
void encode_row(const row_header& header, const value& row, wire::writer& out);
std::string encode_row(const row_header& header, const value& row);
row_header decode_row_header(std::string_view bytes);
stored_row decode_row(const record_type& type, std::uint64_t id, std::string_view bytes, newer_data newer = newer_data::refuse);
/// See decode_some_fields().
row_header decode_part_of_row(const record_type& type, std::string_view bytes, std::span<const field_spec* const> wanted, void* object);
std::optional<stored_row> read_row(const snapshot& s, const record_type& type, collection_id from, std::uint64_t id);

/// Texts from this length on are cut and told apart by a hash, so that a key stays below max_key_bytes.
inline constexpr std::size_t index_text_max = 96;

/// The part of an index key before the row's number. `arguments` in the order of the finder's fields, possibly fewer.
std::string index_prefix(const resource_declaration& resource, std::size_t finder, const std::vector<scalar>& arguments);
/// The owner of an index key.
struct index_owner {
  char kind = 's';         ///< 's' a context's collection, 'v' a view, 'k' the key of an aggregate
  stored_id collection{};  ///< of the context or view
  stored_id finder{};
  friend bool operator==(const index_owner&, const index_owner&) = default;
};
/// Throws decode_error.
index_owner owner_of(std::string_view index_key);
/// The prefix shared by all keys with the same text and owner. Empty if the key, or key prefix, does not determine one. If a prefix has a
/// group, every key that begins with it has the same group.
std::string_view index_group(std::string_view key) noexcept;
/// What all keys that have a group begin with.
std::string_view index_groups_begin() noexcept;
/// The bytes that follow the preceding fields if this value is not null. Null sorts before them, and never matches "at most".
std::string present_mark(const scalar& s);
/// Whether this finder can find the row, which may be empty. Only then does it have a key. Not for a finder that looks inside.
bool has_index_key(const resource_declaration& resource, std::size_t finder, const value& row);
void put_index_key(wire::writer& out, const resource_declaration& resource, std::size_t finder, std::uint64_t id, const value& row);
/// The row's keys for a finder that looks inside a record or a list, sorted: one for each distinct item. `row` may be empty.
std::vector<std::string> inner_index_keys(const resource_declaration& resource, std::size_t finder, std::uint64_t id, const value& row);
/// The row's stored index keys for all finders. See also implicit_entry.hpp.
std::vector<std::string> index_keys(const resource_declaration& resource, std::uint64_t id, const value& row);
/// The unique entry through which a keyed aggregate is found: → number_key(id).
std::string unique_key(stored_id context, std::string_view key);

std::string_view next_sequence_key() noexcept;  ///< the first sequence that no record has yet → number_key
std::string_view chain_key() noexcept;          ///< where the chain of the journal's records ends → fixed64 sequence, fixed64 checksum
std::string counter_key(stored_id context);     ///< highest number allocated → number_key
/// The highest number that was allocated when the data were in another number of shards → number_key.
std::string allocated_before_key(stored_id context);
std::string row_count_key(collection_id c);   ///< rows of a collection → number_key
std::string view_number_key(stored_id view);  ///< highest row number allocated in a view → number_key
std::string checkpoint_key(stored_id view);   ///< a view's position in the journal
/// The last message that arrived for a context from another shard → its name there.
std::string arrivals_key(shard_id from, stored_id context);
std::string arrivals_value(const message_id& last);
message_id read_arrivals(const snapshot& s, shard_id from, stored_id context);
/// The node that has led this shard from this sequence on → its name.
std::string leader_key(std::uint64_t first_sequence);
/// The node that wrote this record; empty if that is not known.
std::string read_leader_at(const snapshot& s, std::uint64_t sequence);
std::string books_key();                                      ///< the totals of the books, and their position
std::string record_ages_key();                                ///< where the journal stood after how much work
std::string forgotten_key();                                  ///< the newest record whose idempotency key was forgotten → number_key
std::string stopped_key(const context_declaration& context);  ///< present while an operator has stopped this context
/// What the keys of the event feed's notes begin with. FROZEN.
inline constexpr std::string_view feed_notes_prefix = "feed/";
/// Whether an idempotency key that a record brought may have been forgotten.
bool key_may_be_forgotten(const snapshot& s, std::uint64_t sequence);

/// The smallest key beyond every key that begins with `prefix`.
std::string after_prefix(std::string prefix);

/// Describes an entry for operators: "the row of context 5310, number 11, in 'state'". Omits index key text, which may be customer data.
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

/// The state row of a record's subject. The commit encodes it, and only if no later step of that commit replaces it.
struct subject_row {
  collection_id where{};
  row_header header{};  ///< its sequence is that of the record
  value state{};        ///< empty: the step writes no such row; else it has a record
};

/// Replaces a state row, unless it has changed since it was read. A commit does this before all its other changes.
struct row_replacement {
  std::string key, expected;
  std::string changes;  ///< of the row and its index entries, as a write set
  int rows_added = 0;   ///< to its collection
};

/// What one step changes on disk. A step without a record (a view's progress) is derived data.
struct commit_item {
  std::shared_ptr<const journal_record> record;  ///< with its sequence
  wire::writer body;                             ///< encode_body() of the record
  subject_row row;
  wire::writer changes;                                                  ///< of other rows and the index, as a write set
  std::vector<std::pair<collection_id, int>> row_delta;                  ///< rows more or fewer in a collection
  std::vector<std::pair<std::string, std::uint64_t>> idempotency_erase;  ///< keys whose time is over, and the record each answers for
  std::vector<std::pair<std::string, std::string>> meta;                 ///< an empty value erases the key
  std::vector<row_replacement> replacements;
  /// Runs in the commit's transaction, after the changes of all its steps. For writes that depend on rows that other steps may change.
  std::function<void(transaction&)> before_commit;
  std::shared_ptr<const void> pinned;  ///< lives until the step is durable
};

/// An aggregate's state before a step.
struct aggregate_before {
  const context_declaration& context;
  std::uint64_t id = 0;
  std::string_view key;  ///< empty: found by number
  const value& state;
  std::uint64_t version = 0;  ///< 0: it has recorded nothing yet
  bool archived = false;
  timestamp created{};  ///< of its row, also of one that this step makes

  bool in_collection() const noexcept { return version > 0 && !archived; }
};

/// Adds what a step to state `after` with `version` changes. Throws std::logic_error if that state cannot be stored.
void derive_rows(commit_item& item, const aggregate_before& before, const value& after, std::uint64_t version);

/// Adds the unchanged row of an aggregate whose record has no events but an idempotency key. At version 0, only the key stores that row.
void derive_same_row(commit_item& item, const aggregate_before& before);

/// Applies the events to the state, in place. Throws std::logic_error where the context cannot fold one.
void fold(const context_declaration& context, void* state, const std::vector<value>& events);

/// An empty `row` is erased.
void put_row(commit_item& item, collection_id where, std::uint64_t id, std::uint64_t version, const value& row, timestamp created = {});
/// Whether both rows are there, and have the same values in the fields of this finder.
bool has_same_finder_values(const resource_declaration& resource, std::size_t finder, const value& a, const value& b);
/// Adds the index changes for a changed row. Either row may be empty.
void derive_index(commit_item& item, const resource_declaration& resource, std::uint64_t id, const value& before, const value& after);

}  // namespace crema::storage
