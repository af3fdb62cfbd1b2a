// Erases personal data from records during a restore: docs/adr/0056.
#pragma once

#include <cstdint>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/journal/record.hpp"

namespace crema::storage {

class eraser {
 public:
  /// `whom`: aggregates ("CONTEXT/NUMBER") or personal values ("FIELD=TEXT"). `seed`: random. `shards`: the current and future shard
  /// counts; an aggregate placed by an erased value stays in its shard. Throws storage_error (format), listing the valid choices.
  eraser(const system_declaration& system, const std::vector<std::string>& whom, std::uint64_t seed,
         const std::vector<shard_id>& shards = {});

  bool has_work() const noexcept { return !persons_.empty(); }
  /// Collects the data to erase. Must see every record before the first erase().
  void look(const journal_record& r);
  /// Throws storage_error (format) if a subject has no data, or has a message in flight, which would become undeliverable.
  void require_found() const;
  std::size_t aggregates() const noexcept { return theirs_.size(); }
  /// False: nothing had to be changed.
  bool erase(journal_record& r) const;

 private:
  using aggregate = std::pair<std::uint16_t, std::uint64_t>;
  struct person {
    std::string asked;        ///< as it was given
    std::string field, text;  ///< the personal value to erase
    std::string instead;      ///< its replacement
    aggregate is{};           ///< set instead if an aggregate was named
    bool found = false;
  };

  static person found_by_text(const system_declaration& system, const std::string& asked);
  static person found_by_number(const system_declaration& system, const std::string& asked);
  void add_with_pseudonym(person p);
  void add_spelling(const field_spec& f, const scalar& s);
  const person* named_in(const field_spec& f, const scalar& s) const;
  bool look(const value& v);
  bool belongs_to_subject(const address& a) const { return theirs_.contains({a.context, a.id}); }
  bool erase(value& v, bool belongs_to_subject) const;

  text_formats formats_;
  std::vector<shard_id> shards_;
  std::mt19937_64 random_;
  std::vector<person> persons_;
  std::set<aggregate> theirs_;
  std::set<message_id> under_way_;  // in-flight messages about the subjects
};

}  // namespace crema::storage
