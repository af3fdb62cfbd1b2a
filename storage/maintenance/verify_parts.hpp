// The checks that `verify` is made of. Each reads one snapshot and adds what it finds to the report.
//
// chain_check       the chain of records
// aggregates_check  the rows, index entries and idempotency keys of the aggregates
// log_check         all records in log order: messages, timers and dead letters left over, counters
// view_check        the views, made again in memory
// books_check       what must agree by the declaration, counted again
// clock_check       whether the records' times go on as their numbers do
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "behaviors/core/book_sums.hpp"
#include "behaviors/core/declaration.hpp"
#include "storage/journal/journal.hpp"
#include "storage/journal/record.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/store.hpp"
#include "storage/tables/projection.hpp"

namespace crema::storage {

struct verify_scope {
  const snapshot& now;
  const system_declaration& system;
  const type_catalog& types;
  std::uint16_t partitions;
  verify_report& report;

  void fault(std::string text) const;
  /// What cannot be read is a fault, and the next thing is looked at.
  template <class Look>
  void guarded(Look look) const {
    try {
      look();
    } catch (const storage_error& e) {
      if (e.code() != storage_errc::corrupt) throw;
      fault(std::string(e.what()) + ".");
    } catch (const decode_error& e) { fault(std::string("an entry cannot be read: ") + e.what() + "."); }
  }
};

/// What the journal says that the derived tables hold, over all partitions.
struct derived_totals {
  std::uint64_t state_rows = 0, index_entries = 0, idempotency_keys = 0;
  std::map<std::uint16_t, std::uint64_t> collection_rows;  ///< by context
};

/// The chain of checksums.
class chain_check {
 public:
  explicit chain_check(const verify_scope& in);
  void take(const raw_record& r);
  void finish() const;

 private:
  const verify_scope& in_;
  chain_end end_;
};

/// Aggregates folded from their records, and compared with their rows, index entries and kept answers.
///
/// An aggregate is in memory from its first record to that which its row names as its last; then it is compared and let go. Where more
/// than `aggregates_max` are under way at once, half of them are left to another walk through the journal, by their hash.
class aggregates_check {
 public:
  aggregates_check(const verify_scope& in, derived_totals& totals, std::size_t aggregates_max);
  void take(const journal_record& r);
  /// Compares what is left of this walk. True: the journal is to be walked through again, for those that were put off.
  bool finish_walk();

 private:
  struct aggregate {
    std::shared_ptr<void> state;
    std::string key;
    std::uint64_t version = 0;
    std::uint64_t last = 0;       // sequence of the record that wrote its row
    std::uint64_t row_names = 0;  // the one that its row names as the last; 0: none that can be read
  };
  using name = std::pair<std::uint16_t, std::uint64_t>;  // context, number
  struct name_hash {
    std::size_t operator()(const name& n) const noexcept {
      const auto mixed = (n.second ^ (static_cast<std::uint64_t>(n.first) << 48U)) * 0x9E3779B97F4A7C15ULL;
      return static_cast<std::size_t>(mixed ^ mixed >> 32U);
    }
  };
  // Those whose hash ends with these bits. What was complete before `from` has been compared by an earlier walk.
  struct share {
    unsigned bits = 0;
    std::size_t ending = 0;
    std::uint64_t from = 0;
    static constexpr unsigned bits_max = 60;
    bool has(std::size_t hash) const noexcept { return (hash & ((std::size_t{1} << bits) - 1)) == ending; }
  };

  aggregate* find(const journal_record& r);
  void put_half_off(std::uint64_t at);
  void complete(const name& who, const aggregate& a);
  std::uint64_t last_in_row(const context_declaration& context, std::uint64_t id) const;
  void check_order(const aggregate& a, const journal_record& r) const;
  void check_idempotency(const aggregate& a, const journal_record& r);
  void compare(const name& who, const aggregate& a);
  void compare_row(const context_declaration& context, const name& who, const aggregate& a, const value& state,
                   std::string_view bytes) const;
  void compare_indexes(const context_declaration& context, const name& who, const aggregate& a, const value& state, bool in_collection);

  const verify_scope& in_;
  derived_totals& totals_;
  const std::size_t aggregates_max_;
  bool first_walk_ = true;
  share now_;
  std::vector<share> put_off_;
  std::unordered_map<name, aggregate, name_hash> aggregates_;
};

/// Rows, index entries and keys that no record accounts for, and the counts of rows. After all aggregates.
void check_totals(const verify_scope& in, const derived_totals& totals, std::uint64_t view_index_entries);

class log_check {
 public:
  explicit log_check(const verify_scope& in);
  void take(const journal_record& r);
  void finish();

 private:
  using due_name = std::pair<std::int64_t, message_id>;

  void put(const journal_record& r);
  void settle(const journal_record& r);
  void note_numbers(const address& a);
  void check_end() const;
  void compare_outbox() const;
  void compare_timers() const;
  void compare_dead_letters() const;
  void check_counters() const;
  void check_arrivals() const;

  const verify_scope& in_;
  const bool is_one_of_several_;  // shards: others may have what lies between two records
  // What is outstanding.
  std::set<outbox_ref> outbox_;
  std::set<due_name> timers_;
  std::set<std::uint64_t> dead_letters_;
  std::map<std::uint16_t, std::uint64_t> highest_;                    // number seen, by context
  std::map<std::pair<shard_id, std::uint16_t>, message_id> arrived_;  // the last from a shard for a context
  std::uint64_t next_ = 1;
};

class view_check {
 public:
  explicit view_check(const verify_scope& in);
  ~view_check();
  void take(const std::shared_ptr<const journal_record>& r);
  /// Compares, and returns how many index entries the views have.
  std::uint64_t finish();

 private:
  struct one_context;
  void write_down();
  void compare(const view_declaration& view);
  std::uint64_t compare_index();
  bool is_compared(const view_declaration& view) const;

  const verify_scope& in_;
  std::unique_ptr<store> scratch_;
  std::unique_ptr<journal_writer> writer_;
  std::vector<one_context> contexts_;
  std::size_t unwritten_ = 0;
};

/// What the declaration says must agree does, unless something is still under way or was given up; and the node has counted the same.
class books_check {
 public:
  explicit books_check(const verify_scope& in);
  void take(const journal_record& r);
  /// After all others: where they found damage, a difference proves nothing.
  void finish();

 private:
  void compare_stored();
  bool nothing_is_open() const;
  void judge() const;

  const verify_scope& in_;
  book_sums sums_;
  std::string stored_;              // as the node has written it; empty: it has not
  std::uint64_t stored_up_to_ = 0;  // (exclusive); 0: compared
  bool given_up_ = false;           // some message
};

/// Records are dated by a clock. Where that was set back, those before it were dated too late, or those behind it too early.
class clock_check {
 public:
  explicit clock_check(const verify_scope& in) : in_(in) {}
  void take(const journal_record& r);

 private:
  struct rise {
    std::uint64_t sequence = 0;
    std::int64_t ms = 0;
  };
  const verify_scope& in_;
  std::vector<rise> rises_;  // first records of each minute that are later than all before them, and than none behind them
  std::uint64_t last_ = 0;
};

/// "order/12", for a fault's place.
std::string place_of(const system_declaration& system, std::uint16_t context, std::uint64_t id);
/// "record 4711 (partition 3)".
std::string place_of(std::uint64_t sequence, std::uint16_t partition);
/// The next record that can be read. Where blocks cannot be read, that is a fault, or passed over in silence.
std::optional<raw_record> next_readable(journal_reader& log, const std::function<void(std::string)>& fault);
/// The record, or a reason why it cannot be read.
std::optional<journal_record> try_decode(const verify_scope& in, const raw_record& raw, std::string& why);

}  // namespace crema::storage
