#pragma once

#include <map>
#include <set>
#include <string>

#include "storage/erasure/erasure.hpp"
#include "storage/erasure/journal_scan.hpp"

namespace crema::storage {

/// Finds a person's aggregates in one shard: those that the erasure names, and those whose conversation first brought one of its texts to
/// some aggregate. Texts match in any spelling of their format, and in any case of ASCII letters.
class person_search final : public journal_scan {
 public:
  person_search(const system_declaration& system, const erasure& asked) : system_(system), texts_(asked.texts), wanted_(asked.wanted) {}

  /// Each has the time of its first record, so that every backup with a part of it recognizes it.
  std::set<dated_aggregate> found() const;

 private:
  void take(const journal_record& r) override;
  bool names_person(const journal_record& r) const;
  bool is_wanted(const address& a, timestamp at) const;

  const system_declaration& system_;
  const std::set<std::string> texts_;
  const std::set<dated_aggregate> wanted_;
  std::set<aggregate_number> naming_;  // they may repeat the text in other people's conversations
  std::map<aggregate_number, timestamp> found_;
  std::set<dated_aggregate> dead_letters_;  // without an aggregate
};

}  // namespace crema::storage
