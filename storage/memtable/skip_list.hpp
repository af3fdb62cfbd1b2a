// Keys in order, each with its versions: one writer, and readers that never wait.
//
// Problem: a reader wants the state of one commit while the next one is being written. Solution: nothing is changed in place or freed. A
// key that is new becomes a node, linked from the lowest level to its highest; a value that is new becomes a version in front of those
// of its key. A reader follows pointers that were stored with release, and passes over versions that are newer than its own.
// The writer compares prefixes of keys, which lie beside the links to them: so it rarely looks at a node that it only passes, and that is
// in no cache.
// After Pugh, "Skip lists: a probabilistic alternative to balanced trees" (1990), as LevelDB and others use it.
//
// Threads: insert() from one at a time; everything else from any.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "storage/memtable/arena.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

class skip_list {
 public:
  /// A value that a key had from this version on.
  class version {
   public:
    std::uint64_t number() const noexcept { return number_; }
    /// Nothing: the key was erased.
    std::optional<std::string_view> value() const noexcept {
      if (erased_) return std::nullopt;
      return std::string_view(reinterpret_cast<const char*>(this + 1), size_);
    }

   private:
    friend class skip_list;
    std::uint64_t number_ = 0;
    const version* older_ = nullptr;
    std::uint32_t size_ = 0;
    bool erased_ = false;
  };

  class node {
   public:
    std::string_view key() const noexcept { return {reinterpret_cast<const char*>(links() + height_), key_size_}; }
    /// The newest that is at most `number`, or null.
    const version* at(std::uint64_t number) const noexcept {
      const auto* v = newest_.load(std::memory_order_acquire);
      while (v != nullptr && v->number_ > number) v = v->older_;
      return v;
    }
    const node* next() const noexcept { return link(0).load(std::memory_order_acquire); }

   private:
    friend class skip_list;
    struct level_link {
      std::atomic<node*> to{nullptr};
      key_prefix prefix;  // of the key there; for the writer alone
    };
    level_link* links() const noexcept { return reinterpret_cast<level_link*>(const_cast<node*>(this) + 1); }
    std::atomic<node*>& link(std::size_t level) const noexcept { return links()[level].to; }
    key_prefix& prefix_behind(std::size_t level) noexcept { return links()[level].prefix; }

    std::atomic<const version*> newest_{nullptr};
    std::uint32_t key_size_ = 0;
    std::uint32_t height_ = 0;
    // Behind it: the links, from the lowest level up, and its key.
  };

  /// The list lives as long as its memory.
  explicit skip_list(arena& memory);

  /// `value`: nothing where the key is erased. Numbers never fall. Keys that come in order are found from where the last one was.
  void insert(std::string_view key, std::optional<std::string_view> value, std::uint64_t number);
  /// For the writer: brings the ways to these keys into the processor's cache, if they are many and in order. Changes nothing.
  void prefetch(std::span<const key_prefix> keys) const;

  // What the writer adds meanwhile may be missed: its versions are newer than any that were there when the reader began.
  const node* first() const noexcept { return head_->next(); }
  const node* first_from(std::string_view key) const noexcept;   ///< the first ≥ key, or null
  const node* last_before(std::string_view key) const noexcept;  ///< the last < key, or null
  const node* last() const noexcept;

 private:
  static constexpr std::size_t height_max = 12;  // 4^12 keys
  using path = std::array<node*, height_max>;    // of each level, the last node before a key

  node* make_node(std::string_view key, std::size_t height);
  const version* make_version(std::optional<std::string_view> value, std::uint64_t number, const version* older);
  node* find(std::string_view key, key_prefix wanted);  // sets before_; the node of the key, or null
  std::size_t random_height() noexcept;

  arena& memory_;
  node* const head_;
  path before_;      // of what would follow the last key inserted, or of that key itself
  key_prefix last_;  // of that key
  std::uint64_t random_ = 0x9E3779B97F4A7C15ULL;
};

}  // namespace crema::storage
