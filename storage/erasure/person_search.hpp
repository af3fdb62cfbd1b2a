#pragma once

#include <map>
#include <set>

#include "storage/erasure/erasure.hpp"
#include "storage/erasure/journal_scan.hpp"

namespace crema::storage {

/// Finds, in one shard, the aggregates of a person whose data are to be erased. These are:
/// - the aggregates that the request names,
/// - the aggregates at which one of the person's texts entered the system, such as an order that passed an address on to a delivery, and
/// - the aggregates that were created with a number that identifies the person, or by one of the person's user accounts as their owner.
///
/// The search also widens once. The request may name an aggregate directly, or by a value in one of the aggregate's identifying fields. The
/// search then collects the account that created the aggregate as its owner, and the aggregate's other identifying values. The next phase
/// searches for those too, but does not widen again. So a number that several people share cannot lead from one person to the next.
class person_search final : public journal_scan {
 public:
  person_search(const system_declaration& system, const erasure& asked);

  /// Adds the findings to the erasure. Each aggregate is dated with the time of its first record, so that it can be recognized in every
  /// backup that has any of its records.
  void add_to(erasure& e) const;

 private:
  enum class match : std::uint8_t { none, value, identity };

  void visit_record(const journal_record& r) override;
  match match_of(const journal_record& r, bool is_creation) const;
  bool is_wanted(const address& a, timestamp at) const;
  void record_creator(const journal_record& r, const address& origin, bool is_creation);

  const system_declaration& system_;
  const bool identifies_;
  std::set<std::uint64_t> sought_, related_, accounts_;
  const std::set<dated_aggregate> wanted_;
  // The aggregates that have already received one of the person's values. Their later records are not matched, because such an aggregate
  // may repeat the value while it serves other people.
  std::set<aggregate_ref> naming_;
  /// The aggregates whose creator and identifying values are searched for in the next phase.
  std::set<aggregate_ref> leading_;
  // The aggregates whose commands led to the creation of the aggregates that the request names, such as the order of a named payment. They
  // may be in other shards.
  std::set<aggregate_ref> named_origins_;
  std::uint64_t last_ = 0;  // the sequence of the last record that the search covers
  std::map<aggregate_ref, timestamp> found_;
  std::set<dated_aggregate> dead_letters_;  // the person's dead letters that have no aggregate
};

}  // namespace crema::storage
