#pragma once

#include <map>
#include <set>

#include "storage/erasure/erasure.hpp"
#include "storage/erasure/journal_scan.hpp"

namespace crema::storage {

/// Finds a person's aggregates in one shard: those that the erasure names, those whose conversation first brought one of its texts to some
/// aggregate, and those that were created with one of its numbers or by one of its accounts.
///
/// An aggregate that is named, or that has a named value in an identifying field, leads to the account that has created it and to its other
/// identifying values. The next phase searches for those. They lead no further, so one shared number cannot erase a chain of people.
class person_search final : public journal_scan {
 public:
  person_search(const system_declaration& system, const erasure& asked);

  /// Adds what it has found. Each aggregate has the time of its first record, so that every backup with a part of it recognizes it.
  void add_to(erasure& e) const;

 private:
  enum class match : std::uint8_t { none, value, identity };

  void take(const journal_record& r) override;
  match match_of(const journal_record& r, bool is_creation) const;
  bool is_wanted(const address& a, timestamp at) const;
  void note_creator(const journal_record& r, const address& origin, bool is_creation);

  const system_declaration& system_;
  const bool identifies_;
  std::set<std::uint64_t> sought_, related_, accounts_;
  const std::set<dated_aggregate> wanted_;
  std::set<aggregate_number> naming_;  // they may repeat the text in other people's conversations
  std::set<aggregate_number> leading_;
  std::set<aggregate_number> named_origins_;  // they may live in other shards
  std::uint64_t last_ = 0;                    // of the records that it searches
  std::map<aggregate_number, timestamp> found_;
  std::set<dated_aggregate> dead_letters_;  // without an aggregate
};

}  // namespace crema::storage
