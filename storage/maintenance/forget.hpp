// Takes what is personal out of records, on their way into a new directory: docs/adr/0056.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/journal/record.hpp"

namespace crema::storage {

class eraser {
 public:
  /// `whom`: an aggregate ("CONTEXT/NUMBER"), or a personal text ("FIELD=TEXT"). `seed`: random. Throws storage_error (format), which says
  /// what can be meant. `shards`: the numbers of them in which the data are and will be; what a text had placed stays where it is.
  eraser(const system_declaration& system, const std::vector<std::string>& whom, std::uint64_t seed,
         const std::vector<shard_id>& shards = {});

  bool has_work() const noexcept { return !persons_.empty(); }
  /// Finds what is theirs. Every record has to be looked at before the first is changed.
  void look(const journal_record& r);
  /// Throws storage_error (format) where there is nothing of one of them, or a message about one is under way: it would not find its way.
  void require_found() const;
  std::size_t aggregates() const noexcept { return theirs_.size(); }
  /// False: nothing had to be changed.
  bool erase(journal_record& r) const;

 private:
  using aggregate = std::pair<std::uint16_t, std::uint64_t>;
  struct person {
    std::string asked;        ///< as it was given
    std::string field, text;  ///< whom a text names …
    std::string instead;      ///< … and what takes its place
    aggregate is{};           ///< else
    bool found = false;
  };

  static person found_by_text(const system_declaration& system, const std::string& asked);
  static person found_by_number(const system_declaration& system, const std::string& asked);
  const person* named_in(const field_spec& f, const scalar& s) const;
  bool look(const value& v);
  bool is_theirs(const address& a) const { return theirs_.contains({a.context, a.id}); }
  bool erase(value& v, bool is_theirs) const;

  std::vector<person> persons_;
  std::set<aggregate> theirs_;
  std::set<message_id> under_way_;  // messages that tell of them
};

}  // namespace crema::storage
