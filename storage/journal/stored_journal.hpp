// The stored journal: blocks of records, chained by checksums. journal_writer commits a batch of steps and all data derived from them;
// journal_reader reads the records. Format: docs/formats/journal.md.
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

/// One record as it stands on disk.
struct raw_record {
  std::uint16_t partition = 0;
  std::uint64_t sequence = 0;
  std::uint64_t previous_checksum = 0;  ///< of the record before it in the journal
  std::uint64_t checksum = 0;
  std::string_view body;  ///< valid as long as its block

  bool intact() const noexcept;
};

/// The checksum covers the record's position, so a moved or duplicated record is detected. It depends on the body of the record before it,
/// but on no earlier one, so that no checksum of a redacted body remains.
std::uint64_t seal(std::string_view body, std::uint64_t previous, std::uint16_t partition, std::uint64_t sequence);

/// Builds a block: consecutive records of one commit in one value, compressed if that saves space. The size is limited, because a larger
/// block would make reading a single record expensive.
class block_builder {
 public:
  bool empty() const noexcept { return records_.empty(); }
  bool full() const noexcept;
  void add(const raw_record& r);
  /// Sequence of the first record: the block's key.
  std::uint64_t first() const noexcept { return first_; }
  /// The block's value. The builder is empty after it.
  std::string finish();

 private:
  wire::writer records_;
  std::uint64_t first_ = 0, last_ = 0;
};

/// The records of one block, in log order.
class block_reader {
 public:
  /// Holds on to `value` where that is not compressed. Throws storage_error (corrupt).
  block_reader(std::uint64_t first, std::string_view value);
  block_reader(const block_reader&) = delete;
  block_reader& operator=(const block_reader&) = delete;
  /// Nothing at the end. Throws storage_error (corrupt) for bytes that are no record.
  std::optional<raw_record> next();
  /// next() goes on with the last record that begins at `offset` or before it. Throws as next().
  void seek(std::uint64_t offset);

 private:
  const std::uint64_t first_;
  std::uint64_t sequence_, checksum_ = 0;  // of the record before the next one
  wire::writer unpacked_;
  wire::reader rest_;
};

/// The first sequence that no record has yet.
std::uint64_t next_sequence(const snapshot& s);

/// The record that begins with this sequence, or null. Throws storage_error (corrupt) or decode_error.
std::shared_ptr<journal_record> read_record(const snapshot& s, std::uint64_t sequence, const type_catalog& types);

/// The intents and verdicts that are still in the outbox (journal_record::is_open), oldest first. Throws as read_record().
std::vector<std::shared_ptr<journal_record>> read_open_records(const snapshot& s, const type_catalog& types);

/// The address of a keyed aggregate. Its key chooses the partition, and only its records have it. The number is 0 if the aggregate is not
/// in its collection. Throws as read_record().
address read_address(const snapshot& s, const context_declaration& context, std::uint64_t id, const type_catalog& types);

/// Records in log order. Belongs to the thread and the snapshot that it was made with.
class journal_reader {
 public:
  /// Begins with the record that holds offset `from`, or the next one; an earlier record may come before it, as only decoding tells
  /// how many offsets a record takes up.
  journal_reader(const snapshot& s, std::uint64_t from);
  /// Returns the next record, or nullopt at the end. Its body is valid until the next call. Throws storage_error (corrupt) for an
  /// unreadable block; the next call then continues with the following block.
  std::optional<raw_record> next();

 private:
  void to_next_block();

  std::unique_ptr<cursor> at_;
  bool there_;                         // the cursor stands at a block
  std::optional<block_reader> block_;  // that block; empty before its first record
};

/// Reads single records, and keeps the last block unpacked. Belongs to the thread and the snapshot that it was made with.
class record_finder {
 public:
  explicit record_finder(const snapshot& s) : at_(s.open(table::journal)) {}
  /// The record that begins with this sequence, or null. It is valid until the next call. Throws storage_error (corrupt).
  const raw_record* find(std::uint64_t sequence);
  /// The stored size of all blocks that were read.
  std::uint64_t bytes_read() const noexcept { return bytes_read_; }

 private:
  std::unique_ptr<cursor> at_;
  std::optional<block_reader> block_;
  std::vector<raw_record> records_;  // of that block
  std::uint64_t bytes_read_ = 0;
};

/// Where the chain of the journal's records ends.
struct chain_end {
  std::uint64_t sequence = 0;  ///< of the last record; 0: there is none
  std::uint64_t checksum = 0;
};
chain_end read_chain_end(const snapshot& s);

/// Adds the changes that give the records with these sequences the bodies from `edit`, which is called in log order. Returns whether the
/// journal's last checksum changes; no journal_writer may continue then. Throws storage_error (corrupt).
bool rewrite_records(const snapshot& s, const std::set<std::uint64_t>& sequences, const std::function<std::string(const raw_record&)>& edit,
                     wire::writer& changes);

/// Appends records, and writes the rows, messages, timers and counters that follow from them. Not thread-safe.
class journal_writer {
 public:
  /// Reads where the log ends. Throws storage_error (corrupt) where the tail does not match its checksum.
  journal_writer(store& s, const system_declaration& system);

  /// Any thread may use it.
  const type_catalog& types() const noexcept { return types_; }
  std::uint64_t next_sequence() const noexcept { return next_sequence_; }

  /// Writes the steps in log order, in one transaction; the last change to a key wins. Throws storage_error; then no step may be treated as
  /// committed, and the writer must not be used again.
  void write(std::span<const commit_item> steps) { prepare(steps)->commit(); }
  /// Likewise, but the caller must commit.
  [[nodiscard]] std::unique_ptr<transaction> prepare(std::span<const commit_item> steps);

 private:
  class batch;

  store& store_;
  const type_catalog types_;
  chain_end chain_;
  block_builder block_;                          ///< empty between commits
  std::vector<std::uint64_t> counters_;          ///< highest number allocated, by context
  std::set<const record_type*> child_commands_;  ///< their messages allocate a number
  std::map<collection_id, std::uint64_t> row_counts_;
  std::uint64_t next_sequence_ = 1;
};

}  // namespace crema::storage
