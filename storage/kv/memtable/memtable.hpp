// Committed changes that are not yet in the state store, each tagged with its commit number. Also merged reads of memtables over the state
// store, as of one commit. Used by storage/kv/logged.
//
// One thread inserts and publishes changes. A reader sees only what was published when it began. Memory is freed with the memtable's last
// owner.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/encoding/wire.hpp"
#include "storage/store.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

/// Keeps the memory chunks of destroyed arenas for reuse. Otherwise the allocator would return them to the operating system, and the next
/// arena would pay a page fault for each page. One page fault takes as long as inserting all changes of a typical transaction. Thread-safe.
class chunk_pool {
 public:
  static constexpr std::size_t chunk_bytes = std::size_t{256} << 10U;
  using chunk = std::unique_ptr<std::byte[]>;

  chunk take() {
    const lock_guard lock(mutex_);
    if (spare_.empty()) return std::make_unique_for_overwrite<std::byte[]>(chunk_bytes);
    auto taken = std::move(spare_.back());
    spare_.pop_back();
    return taken;
  }
  /// Replaces the pooled chunks, so the pool never exceeds the size of one arena.
  void keep(std::vector<chunk> chunks) noexcept {
    const lock_guard lock(mutex_);
    spare_.swap(chunks);
  }

 private:
  mutex mutex_;
  std::vector<chunk> spare_ GUARDED_BY(mutex_);
};

/// A bump allocator that frees everything at once. One thread allocates; others may read the allocated memory.
class arena {
 public:
  explicit arena(std::shared_ptr<chunk_pool> pool = std::make_shared<chunk_pool>()) : pool_(std::move(pool)) {}
  ~arena() { pool_->keep(std::move(pooled_)); }
  arena(const arena&) = delete;
  arena& operator=(const arena&) = delete;

  /// Returns `bytes` bytes of memory, aligned for any pointer or number.
  void* allocate(std::size_t bytes) {
    const auto rounded = (bytes + alignment - 1) / alignment * alignment;
    if (rounded > left_) return allocate_chunk(rounded);
    auto* const at = free_;
    __builtin_prefetch(at + std::min<std::size_t>(left_, 1024), 1);
    free_ += rounded;
    left_ -= rounded;
    return at;
  }

  /// The total size of the arena's chunks. Thread-safe.
  std::size_t bytes() const noexcept { return bytes_.load(std::memory_order_relaxed); }

 private:
  static constexpr std::size_t alignment = 8, first_chunk_bytes = std::size_t{16} << 10U;

  // A large allocation gets its own chunk, and the current chunk stays in use. Chunk sizes grow, so a small arena stays small.
  [[gnu::noinline]] void* allocate_chunk(std::size_t rounded) {
    const bool own = rounded > chunk_bytes_ / 4;
    const auto size = own ? rounded : chunk_bytes_;
    if (!own) chunk_bytes_ = std::min(2 * chunk_bytes_, chunk_pool::chunk_bytes);
    auto* const at = size == chunk_pool::chunk_bytes ? pooled_.emplace_back(pool_->take()).get()
                                                     : others_.emplace_back(std::make_unique_for_overwrite<std::byte[]>(size)).get();
    bytes_.fetch_add(size, std::memory_order_relaxed);
    if (!own) {
      free_ = at + rounded;
      left_ = size - rounded;
    }
    return at;
  }

  const std::shared_ptr<chunk_pool> pool_;
  std::vector<chunk_pool::chunk> pooled_, others_;
  std::size_t chunk_bytes_ = first_chunk_bytes;
  std::byte* free_ = nullptr;
  std::size_t left_ = 0;
  std::atomic<std::size_t> bytes_{0};
};

/// A multi-version skip list with one writer and readers that never block.
///
/// Readers need the state of one commit while the next is being written, so nothing is changed in place or freed. A new key becomes a node,
/// linked from the lowest level up. A new value is prepended to its key's versions. Readers follow pointers stored with release ordering,
/// and skip versions newer than their own.
/// Key prefixes are stored next to the pointers, so the writer rarely takes a cache miss on a node that it only passes.
/// Based on Pugh, "Skip lists: a probabilistic alternative to balanced trees" (1990), as used in LevelDB.
///
/// Threads: insert() from one thread at a time; the rest is thread-safe.
class skip_list {
 public:
  /// One version of a key: the value that the key had from a certain commit on.
  class version {
   public:
    /// Returns nullopt if this version erased the key.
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
    /// Returns the newest version whose commit number is at most `number`, or null.
    const version* at(std::uint64_t number) const noexcept {
      const auto* v = newest_.load(std::memory_order_acquire);
      while (v != nullptr && v->number_ > number) v = v->older_;
      return v;
    }
    const node* next() const noexcept { return link(0).load(std::memory_order_acquire); }

   private:
    friend class skip_list;
    struct level_pointer {
      std::atomic<node*> to{nullptr};
      key_prefix prefix;  // the prefix of the key that `to` points to; only the writer uses it
    };
    level_pointer* links() const noexcept { return reinterpret_cast<level_pointer*>(const_cast<node*>(this) + 1); }
    std::atomic<node*>& link(std::size_t level) const noexcept { return links()[level].to; }
    key_prefix& next_prefix(std::size_t level) noexcept { return links()[level].prefix; }

    std::atomic<const version*> newest_{nullptr};
    std::uint32_t key_size_ = 0;
    std::uint32_t height_ = 0;
    // In memory, the node is followed by its links, from the lowest level up, and then by its key.
  };

  /// The list allocates its nodes in `memory`, and is valid as long as that arena.
  explicit skip_list(arena& memory, bool has_filter = false);

  /// Adds a version of the key. A `value` of nullopt erases the key. `number` is the commit number, and must not decrease. For ascending
  /// keys, the search resumes at the previous position.
  void insert(std::string_view key, std::optional<std::string_view> value, std::uint64_t number);

  // A reader may miss nodes that the writer adds concurrently. That is harmless, because their versions are newer than the reader's commit.
  const node* first() const noexcept { return head_->next(); }
  const node* first_from(std::string_view key) const noexcept;   ///< the first node with a key ≥ `key`, or null
  const node* last_before(std::string_view key) const noexcept;  ///< the last node with a key < `key`, or null
  const node* last() const noexcept;
  /// If this returns false, no change of this key was published. It lets a point read skip most searches, each of which causes many cache
  /// misses.
  bool may_contain(std::string_view key) const noexcept;

 private:
  static constexpr std::size_t height_max = 12;  // enough for 4^12 keys
  static constexpr std::size_t filter_from_keys = 1024, filter_words = std::size_t{1} << 14U;
  using filter_word = std::atomic<std::uint64_t>;
  using path = std::array<node*, height_max>;  // for each level, the last node before a key

  node* make_node(std::string_view key, std::size_t height);
  const version* make_version(std::optional<std::string_view> value, std::uint64_t number, const version* older);
  node* find(std::string_view key, key_prefix wanted);  // returns the key's node or null, and sets before_
  std::size_t random_height() noexcept;
  void add_to_filter(std::string_view key);
  const node* last_where(auto is_before) const noexcept;

  arena& memory_;
  node* const head_;
  path before_;      // the path to the most recently inserted key, where the next search starts
  key_prefix last_;  // the prefix of the most recently inserted key
  std::uint64_t random_ = 0x9E3779B97F4A7C15ULL;
  // The list has a Bloom filter (`filter_`), which sets two bits in one word for each key. The filter is created only when the list has
  // reached `filter_from_keys` keys. This member counts the keys that must still be added until then. It is 0 if the filter exists already,
  // or is disabled.
  std::size_t keys_until_filter_;
  std::atomic<filter_word*> filter_{nullptr};
};

/// The changes of consecutive commits, in one skip list for each table.
class memtable {
 public:
  /// `before` is the number of the last commit that precedes this memtable.
  explicit memtable(std::uint64_t before, std::shared_ptr<chunk_pool> pool = std::make_shared<chunk_pool>())
      : memtable(before, std::move(pool), std::make_index_sequence<table_count>{}) {}

  /// Adds a change of commit `number`; nullopt erases the key. Invisible to readers until published.
  void insert(table t, std::string_view key, std::optional<std::string_view> value, std::uint64_t number) {
    lists_[static_cast<std::size_t>(t)].insert(key, value, number);
  }
  /// Inserts all changes of a write set. Throws decode_error.
  void insert_all(std::string_view changes, std::uint64_t number);
  /// Makes all commits up to `number` visible.
  void publish(std::uint64_t number) noexcept { published_.store(number, std::memory_order_release); }
  std::uint64_t published() const noexcept { return published_.load(std::memory_order_acquire); }
  bool empty() const noexcept { return published() == before_; }

  const skip_list& of(table t) const noexcept { return lists_[static_cast<std::size_t>(t)]; }
  std::size_t bytes() const noexcept { return memory_.bytes(); }

 private:
  template <std::size_t... I>
  memtable(std::uint64_t before, std::shared_ptr<chunk_pool> pool, std::index_sequence<I...>)
      : before_(before),
        published_(before),
        memory_(std::move(pool)),
        lists_{skip_list(memory_, has_point_reads(static_cast<table>(I)))...} {}
  static constexpr bool has_point_reads(table t) noexcept { return t == table::state || t == table::index; }

  const std::uint64_t before_;
  std::atomic<std::uint64_t> published_;
  arena memory_;
  std::array<skip_list, table_count> lists_;
};

/// Iterates over one table of a memtable as of one commit, including erased keys.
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

/// A memtable as of one commit.
struct layer {
  const memtable* changes = nullptr;
  std::uint64_t number = 0;  ///< only commits up to this number are visible
};
using layers = std::vector<layer>;  ///< ordered from newest to oldest

/// The key's version in the newest layer that has it, or null.
const skip_list::version* find_in(const layers& over, table t, std::string_view key) noexcept;

/// Returns a cursor that merges the layers over `below`. Pass `changing` if keys may be added to the newest layer between two steps of the
/// cursor, as in a write transaction.
std::unique_ptr<cursor> open_merged(std::unique_ptr<cursor> below, const layers& over, table t, bool changing);

std::uint64_t count_merged(const snapshot& below, const layers& over, table t);

}  // namespace crema::storage
