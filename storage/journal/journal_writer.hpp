// The node's log: writes batches of steps in one transaction each.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/journal/journal_block.hpp"
#include "storage/journal/record.hpp"
#include "storage/store.hpp"
#include "storage/tables/layout.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

/// What one step changes on disk. A step without a record (a view's progress) is derived data.
struct commit_item {
  std::shared_ptr<const journal_record> record;  ///< with its sequence
  std::string body;                              ///< encode_body(*record)
  wire::writer changes;  ///< of rows and index, as a write set; the subject's own row first, without its sequence yet
  std::vector<std::pair<collection_ref, int>> row_delta;                 ///< rows more or fewer in a collection
  std::vector<std::pair<std::string, std::uint64_t>> idempotency_erase;  ///< keys whose time is over, and the record each answers for
  std::vector<std::pair<std::string, std::string>> meta;                 ///< an empty value: the key goes
};

/// Where the chain of the journal's records ends.
struct chain_end {
  std::uint64_t sequence = 0;  ///< of the last record; 0: there is none
  std::uint64_t checksum = 0;
};
chain_end read_chain_end(const snapshot& s);

/// Of one thread at a time.
class journal_writer {
 public:
  /// Reads where the log ends. Throws storage_error (corrupt) where the tail does not match its checksum.
  journal_writer(store& s, std::size_t contexts);

  std::uint64_t next_sequence() const noexcept { return next_sequence_; }

  /// Steps in the order of the log, in one transaction; later changes of a key replace earlier ones. Throws storage_error; then nothing may
  /// be taken as done and the writer is not to be used again.
  void write(std::span<commit_item> steps);

 private:
  class batch;

  store& store_;
  chain_end chain_;
  std::vector<std::uint64_t> counters_;  ///< highest number allocated, by context
  std::map<collection_ref, std::uint64_t> row_counts_;
  std::uint64_t next_sequence_ = 1;
};

}  // namespace crema::storage
