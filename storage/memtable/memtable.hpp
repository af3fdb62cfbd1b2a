// What was committed and is not in the state store yet: the tables' changes, each with the number of its commit.
//
// One thread puts changes in and publishes them; a reader sees what was published when it asked, whatever comes meanwhile. Memory goes
// when the last who holds the memtable lets go of it.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "storage/memtable/arena.hpp"
#include "storage/memtable/skip_list.hpp"
#include "storage/store.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

class memtable {
 public:
  /// `before`: the number of the last commit that is not in it.
  explicit memtable(std::uint64_t before) : memtable(before, std::make_index_sequence<table_count>{}) {}
  memtable(const memtable&) = delete;
  memtable& operator=(const memtable&) = delete;

  /// A change of the commit `number`; nothing where the key is erased. Nobody sees it before it is published.
  void insert(table t, std::string_view key, std::optional<std::string_view> value, std::uint64_t number) {
    lists_[static_cast<std::size_t>(t)].insert(key, value, number);
  }
  /// Those of a write set. Throws decode_error.
  void insert_all(std::string_view changes, std::uint64_t number) {
    std::vector<change> of_one_table;
    std::vector<key_prefix> prefixes;
    of_one_table.reserve(changes.size() / 128);
    prefixes.reserve(of_one_table.capacity());
    const auto insert_these = [&] {
      if (of_one_table.empty()) return;
      of(of_one_table.front().where).prefetch(prefixes);
      for (const auto& c : of_one_table) insert(c.where, c.key, c.value, number);
      of_one_table.clear();
      prefixes.clear();
    };
    visit_changes(changes, [&](const change& c) {
      if (!of_one_table.empty() && of_one_table.front().where != c.where) insert_these();
      of_one_table.push_back(c);
      prefixes.push_back(key_prefix::of(c.key));
    });
    insert_these();
  }
  /// All commits up to this one are there.
  void publish(std::uint64_t number) noexcept { published_.store(number, std::memory_order_release); }
  std::uint64_t published() const noexcept { return published_.load(std::memory_order_acquire); }
  bool empty() const noexcept { return published() == before_; }

  const skip_list& of(table t) const noexcept { return lists_[static_cast<std::size_t>(t)]; }
  std::size_t bytes() const noexcept { return memory_.bytes(); }

 private:
  template <std::size_t... I>
  memtable(std::uint64_t before, std::index_sequence<I...>)
      : before_(before), published_(before), lists_{((void)I, skip_list(memory_))...} {}

  const std::uint64_t before_;
  std::atomic<std::uint64_t> published_;
  arena memory_;
  std::array<skip_list, table_count> lists_;
};

/// A walk over one table of a memtable as a commit left it: keys that it changed, also those that it erased.
class memtable_walk {
 public:
  memtable_walk(const skip_list& list, std::uint64_t number) : list_(&list), number_(number) {}

  void seek(std::string_view key) noexcept { up_to_visible(key.empty() ? list_->first() : list_->first_from(key)); }
  void seek_before(std::string_view key) noexcept { down_to_visible(list_->last_before(key)); }
  void to_last() noexcept { down_to_visible(list_->last()); }
  void next() noexcept { up_to_visible(at_->next()); }
  void prev() noexcept { down_to_visible(list_->last_before(at_->key())); }

  bool there() const noexcept { return at_ != nullptr; }
  std::string_view key() const noexcept { return at_->key(); }
  std::optional<std::string_view> value() const noexcept { return seen_->value(); }

 private:
  void up_to_visible(const skip_list::node* n) noexcept {
    while (n != nullptr && (seen_ = n->at(number_)) == nullptr) n = n->next();
    at_ = n;
  }
  void down_to_visible(const skip_list::node* n) noexcept {
    while (n != nullptr && (seen_ = n->at(number_)) == nullptr) n = list_->last_before(n->key());
    at_ = n;
  }

  const skip_list* list_;
  std::uint64_t number_;
  const skip_list::node* at_ = nullptr;
  const skip_list::version* seen_ = nullptr;
};

}  // namespace crema::storage
