// Reads the journal back: records in their order, or one by its sequence.
//
// A journal_reader belongs to the thread and the snapshot that it was made with.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "behaviors/core/declaration.hpp"
#include "storage/journal/journal_block.hpp"
#include "storage/journal/record.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// The first sequence that no record has yet.
std::uint64_t next_sequence(const snapshot& s);

/// The record that begins with this sequence, or null. Throws storage_error (corrupt) or decode_error.
std::shared_ptr<journal_record> read_record(const snapshot& s, std::uint64_t sequence, const type_catalog& types);

/// Records in log order.
class journal_reader {
 public:
  /// Begins with the record that holds offset `from`, or the next one; an earlier record may come before it, as only decoding tells
  /// how many offsets a record takes up.
  journal_reader(const snapshot& s, std::uint64_t from);
  /// The next record, or nothing at the end; its body dies with the next call. Throws storage_error (corrupt) for a block that cannot
  /// be read on; the call after that begins with the next block.
  std::optional<raw_record> next();

 private:
  void to_next_block();

  std::unique_ptr<cursor> at_;
  bool there_;                         // the cursor stands at a block
  std::optional<block_reader> block_;  // that block; empty before its first record
};

}  // namespace crema::storage
