// The node's log: writes batches of steps in one transaction each, and reads records back in log order.
//
// journal_reader belongs to the thread and snapshot that it was made with.
#pragma once

#include <cstdint>
#include <deque>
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

namespace crema::storage {

struct row_write {
  collection_ref where;
  std::uint64_t id = 0;
  std::string bytes;  ///< empty: the row goes
};

/// What one step changes on disk. A step without a record (a view's progress) is derived data.
struct commit_item {
  std::shared_ptr<const journal_record> record;  ///< with its sequence
  std::string body;                              ///< encode_body(*record)
  std::vector<row_write> rows;                   ///< the subject's own state row first
  std::vector<std::string> index_put, index_erase;
  std::vector<std::pair<std::string, std::uint64_t>> unique_put;         ///< unique_key → id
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

/// Steps on their way to disk are gathered into a batch, which is then written: two threads may share the work, one that gathers the
/// next batch while the other writes the one before.
class journal_writer {
 public:
  /// Reads where the log ends. Throws storage_error (corrupt) where the tail does not match its checksum.
  journal_writer(store& s, std::size_t contexts);

  std::uint64_t next_sequence() const noexcept { return next_sequence_; }

  /// What some steps change together; later changes of a key replace earlier ones.
  class batch {
   public:
    batch() = default;
    batch(batch&&) noexcept = default;
    batch& operator=(batch&&) noexcept = default;

    std::size_t size() const noexcept { return steps_.size(); }

   private:
    friend class journal_writer;
    // What these point to lives in steps_. An entry is either a message or a hold.
    struct outbox_entry {
      const stored_message* message = nullptr;
      const hold* held = nullptr;
    };
    struct change {
      table where;
      std::string key;
      std::optional<std::string> value;  // nothing: erased
    };
    struct row {
      collection_ref where;
      std::uint64_t id;
      std::string_view bytes;  // empty: the row goes
      auto place() const noexcept { return std::pair(where, id); }
    };
    struct index_change {
      std::string_view key;
      bool stays;        // false: erased
      std::uint64_t id;  // the value; 0: empty
      std::string_view place() const noexcept { return key; }
    };
    std::deque<commit_item> steps_;
    block_builder block_;
    std::vector<change> in_order_;
    std::vector<row> rows_;
    std::vector<index_change> index_;
    std::map<outbox_ref, outbox_entry> fresh_;
    std::map<std::uint16_t, std::uint64_t> counters_;  // by context
    std::map<collection_ref, std::uint64_t> row_counts_;
    std::map<std::string, std::string> meta_;                       // whatever else
    std::vector<std::pair<std::string, std::uint64_t>> forgotten_;  // idempotency keys, and the record that each answers for
    chain_end chain_;
    std::uint64_t next_sequence_ = 0;  // 0: no records
  };

  /// Steps come in the order of the log. One thread at a time.
  void gather(batch& into, commit_item step);
  /// One transaction. One thread at a time, batches in the order in which they were gathered. Throws storage_error; then nothing may be
  /// taken as done and the writer is not to be used again.
  void write(batch& gathered) const;
  /// The two in one; takes the steps out of their places.
  void write(std::span<commit_item> steps);

 private:
  void gather_record(batch& into, const commit_item& step);
  static void close_block(batch& into);
  void note_allocated(batch& into, const address& a);
  void count(batch& into, collection_ref c, int n);

  store& store_;
  chain_end chain_;
  std::vector<std::uint64_t> counters_;  ///< highest number allocated, by context
  std::map<collection_ref, std::uint64_t> row_counts_;
  std::uint64_t next_sequence_ = 1;
};

}  // namespace crema::storage
