// The stored journal: blocks of records, chained by checksums. journal_writer commits a batch of steps and all data derived from them;
// journal_reader reads the records. Format: docs/internals/formats/journal.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// One record in its stored form, with its body still encoded.
struct raw_record {
  std::uint16_t partition = 0;
  std::uint64_t sequence = 0;
  std::uint64_t previous_checksum = 0;  ///< the checksum of the preceding record in the journal
  std::uint64_t checksum = 0;
  std::string_view body;  ///< points into the record's block, and is valid as long as that block

  bool intact() const noexcept;
};

/// Computes a record's checksum. It covers the record's position, so that a moved or duplicated record is detected. It also depends on the
/// body of the preceding record, but not on any earlier body. So after an erasure has redacted a body, only two checksums must be
/// recomputed to leave no trace of the old body.
std::uint64_t seal(std::string_view body, std::uint64_t previous, std::uint16_t partition, std::uint64_t sequence);

/// Builds a block: consecutive records of one commit in one value, compressed if that saves space. The size is limited, because a larger
/// block would make reading a single record expensive.
class block_builder {
 public:
  bool empty() const noexcept { return records_.empty(); }
  bool full() const noexcept;
  void add(const raw_record& r);
  /// The sequence of the block's first record, which is the block's key.
  std::uint64_t first() const noexcept { return first_; }
  /// Returns the encoded block, and leaves the builder empty.
  std::string finish();

 private:
  wire::writer records_;
  std::uint64_t first_ = 0, last_ = 0;
  bool has_text_ = false;  // whether the last large block needed entropy coding
};

/// The records of one block, in log order.
class block_reader {
 public:
  /// If `value` is not compressed, the reader refers to it without a copy, so it must outlive the reader. Throws storage_error (corrupt).
  block_reader(std::uint64_t first, std::string_view value);
  block_reader(const block_reader&) = delete;
  block_reader& operator=(const block_reader&) = delete;
  /// Returns the next record, or nullopt at the end of the block. Throws storage_error (corrupt) if the bytes are not a valid record.
  std::optional<raw_record> next();
  /// Positions the reader so that next() returns the last record that begins at or before `offset`. Throws as next() does.
  void seek(std::uint64_t offset);

 private:
  const std::uint64_t first_;
  std::uint64_t sequence_, checksum_ = 0;  // the sequence and checksum of the record that was read last
  wire::writer unpacked_;
  wire::reader rest_;
};

/// The sequence that the next record will get.
std::uint64_t next_sequence(const snapshot& s);

/// Returns the record that begins at this sequence, or null if there is none. Throws storage_error (corrupt) or decode_error.
std::shared_ptr<journal_record> read_record(const snapshot& s, std::uint64_t sequence, const type_catalog& types);

/// The intents and commit decisions that are still in the outbox (journal_record::is_open), oldest first. Throws as read_record().
std::vector<std::shared_ptr<journal_record>> read_open_records(const snapshot& s, const type_catalog& types);

/// Returns the full address of an aggregate that has a key. The address includes the partition, which depends on the key. Only the
/// aggregate's records store the key, so this function reads the last record. The returned id is 0 if the aggregate has no stored row.
/// Throws as read_record() does.
address read_address(const snapshot& s, const context_declaration& context, std::uint64_t id, const type_catalog& types);

/// Reads records in journal order. A reader must be used only on the thread of its snapshot, and must not outlive the snapshot.
class journal_reader {
 public:
  /// Begins with the record that contains offset `from`, or with the next record. One earlier record may be returned first, because the
  /// number of offsets that a record occupies is known only after decoding it.
  journal_reader(const snapshot& s, std::uint64_t from);
  /// Returns the next record, or nullopt at the end. Its body is valid until the next call. Throws storage_error (corrupt) for an
  /// unreadable block; the next call then continues with the following block.
  std::optional<raw_record> next();

 private:
  void to_next_block();

  std::unique_ptr<cursor> at_;
  bool there_;                         // whether the cursor is positioned on a block
  std::optional<block_reader> block_;  // the reader of the current block; empty until its first record is read
};

/// Looks up single records by sequence, and caches the last decompressed block. A record_finder must be used only on the thread of its
/// snapshot, and must not outlive the snapshot.
class record_finder {
 public:
  explicit record_finder(const snapshot& s) : at_(s.open(table::journal)) {}
  /// Returns the record that begins at this sequence, or null. The result is valid until the next call. Throws storage_error (corrupt).
  const raw_record* find(std::uint64_t sequence);
  /// The stored size of all blocks that were read.
  std::uint64_t bytes_read() const noexcept { return bytes_read_; }

 private:
  std::unique_ptr<cursor> at_;
  std::optional<block_reader> block_;
  std::vector<raw_record> records_;  // the records of the cached block
  std::uint64_t bytes_read_ = 0;
};

/// The end of the journal's checksum chain: the sequence and checksum of the last record.
struct chain_end {
  std::uint64_t sequence = 0;  ///< 0 if the journal is empty
  std::uint64_t checksum = 0;
};
chain_end read_chain_end(const snapshot& s);

/// Replaces the bodies of the records with these sequences, for an erasure. `edit` is called for each record in journal order, and returns
/// the new body. The necessary writes are appended to the write set `changes`. Returns true if the checksum of the journal's last record
/// changes; an existing journal_writer must then not be used any more. Throws storage_error (corrupt).
bool rewrite_records(const snapshot& s, const std::set<std::uint64_t>& sequences, const std::function<std::string(const raw_record&)>& edit,
                     wire::writer& changes);

/// Appends records, and writes the rows, messages, timers and counters that follow from them. Not thread-safe.
class journal_writer {
 public:
  /// Reads the end of the journal. Throws storage_error (corrupt) if the last record does not match its checksum.
  journal_writer(store& s, const system_declaration& system);

  /// The system's type catalog. Any thread may use it.
  const type_catalog& types() const noexcept { return types_; }
  std::uint64_t next_sequence() const noexcept { return next_sequence_; }

  /// Writes the steps in log order, in one transaction; the last change to a key wins. Throws storage_error; then no step may be treated as
  /// committed, and the writer must not be used again.
  void write(std::span<const commit_item> steps) { prepare(steps)->commit(); }
  /// Like write(), but returns the open transaction, which the caller must commit.
  [[nodiscard]] std::unique_ptr<write_transaction> prepare(std::span<const commit_item> steps);

 private:
  class batch;

  store& store_;
  const type_catalog types_;
  chain_end chain_;
  block_builder block_;                          ///< empty between commits
  std::vector<std::uint64_t> counters_;          ///< the highest allocated id of each context
  std::set<const record_type*> child_commands_;  ///< commands that create a child; a message with such a command allocates an id
  std::map<collection_id, std::uint64_t> row_counts_;
  std::uint64_t next_sequence_ = 1;
};

}  // namespace crema::storage
