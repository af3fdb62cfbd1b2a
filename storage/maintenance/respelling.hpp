// Gives every phone number its canonical spelling, in records on their way into a new directory. Aggregates whose keys were two spellings
// of one number become one, under the number of the older (ADR 75). For `restore`. Memory: the keys of all aggregates that have one.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "behaviors/core/declaration.hpp"
#include "storage/journal/record.hpp"

namespace crema::storage {

class respelling {
 public:
  explicit respelling(const system_declaration& system) : system_(system) {}

  /// Every record has to be looked at before the first is changed.
  void look(const journal_record& r);
  std::size_t spellings() const noexcept { return canonical_.size(); }

  /// Texts, keys and numbers. Keys say where an aggregate lives, so the records have to be redistributed then.
  void respell(journal_record& r) const;
  /// Lets the record of a merged aggregate follow the one before it. Once for each, in order, with its final sequence.
  void merge(journal_record& r);

 private:
  using key = std::pair<std::uint16_t, std::string>;  // in a context
  struct merged {
    std::shared_ptr<void> state;
    std::uint64_t version = 0, last = 0;
  };
  void look(const value& v, const address& of);
  void respell(value& v) const;
  void respell(address& a) const;

  const system_declaration& system_;
  std::map<std::string, std::string, std::less<>> canonical_;  // by another spelling
  std::map<key, std::string> new_keys_;
  std::map<key, std::uint64_t> numbers_;  // by new key
  std::map<std::pair<std::uint16_t, std::uint64_t>, merged> merged_;
};

}  // namespace crema::storage
