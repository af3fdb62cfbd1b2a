#include "storage/filtered/filtered_store.hpp"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <exception>
#include <stop_token>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/process/process.hpp"
#include "storage/layout/layout.hpp"
#include "storage/store.hpp"

namespace crema::storage {

namespace {

// One odd factor for each word of a block. The upper bits of hash × factor select one of the word's 32 bits (multiply-shift hashing).
constexpr std::array<std::uint32_t, 8> factors{0x47b6137bU, 0x44974d91U, 0x8824ad5bU, 0xa2b7289dU,
                                               0x705495c7U, 0x2df1424bU, 0x9efc4947U, 0x5c6bfb31U};

std::uint32_t bit_of(std::uint64_t hash, std::size_t word) noexcept {
  return std::uint32_t{1} << ((static_cast<std::uint32_t>(hash) * factors[word]) >> 27U);
}

std::uint64_t hash_of(std::string_view group) noexcept { return XXH3_64bits(group.data(), group.size()); }

// Adds the transaction's index keys to the filter before it commits, so that a reader that sees the commit also finds them in the filter.
// The keys are added in one batch, which allows prefetching: each key touches a different memory location.
class feeding_transaction final : public wrapping_transaction {
 public:
  feeding_transaction(std::unique_ptr<write_transaction> below, bloom_filter& groups)
      : wrapping_transaction(std::move(below)), groups_(groups) {}

  void put(table t, std::string_view key, std::string_view value) override {
    if (t == table::index)
      if (const auto group = index_group(key); !group.empty()) added_.push_back(hash_of(group));
    below_->put(t, key, value);
  }
  void commit() override {
    groups_.add(added_);
    below_->commit();
  }
  bool try_commit(const waker& wake) override {
    groups_.add(std::exchange(added_, {}));
    return below_->try_commit(wake);
  }

 private:
  bloom_filter& groups_;
  std::vector<std::uint64_t> added_;
};

class filtered_store final : public wrapping_store {
 public:
  filtered_store(std::shared_ptr<store> below, std::size_t bytes, filter_loading how, std::function<void(const std::string&)> on_loaded)
      : wrapping_store(std::move(below)), groups_(bytes) {
    if (how == filter_loading::at_opening)
      load_unless_damaged();
    else
      loader_ =
          std::jthread([this, on_loaded = std::move(on_loaded)](const std::stop_token& stop) { load_in_background(stop, on_loaded); });
  }

  std::unique_ptr<write_transaction> write() override { return std::make_unique<feeding_transaction>(below_->write(), groups_); }
  bool may_contain(table t, std::string_view prefix) const noexcept override {
    if (t != table::index || !is_loaded_.load(std::memory_order_acquire)) return true;
    const auto group = index_group(prefix);
    return group.empty() || groups_.may_contain(hash_of(group));
  }

 private:
  void load_unless_damaged() try { load_existing_keys({}); } catch (const storage_error& e) {
    // Corruption is tolerated here: the filter stays unloaded, so may_contain() always returns true and every lookup reads the table.
    if (e.code() != storage_errc::corrupt) throw;
  }

  void load_in_background(const std::stop_token& stop, const std::function<void(const std::string&)>& on_loaded) noexcept {
    process::schedule_as_batch();
    std::string why;
    try {
      load_existing_keys(stop);
      below_->trim();
    } catch (const std::exception& e) { why = e.what(); }
    if (on_loaded && !stop.stop_requested()) on_loaded(why);
  }

  // Takes a new snapshot for each chunk, because a long-lived snapshot would prevent LMDB from reusing pages. No key is missed, because
  // concurrent transactions add their own keys.
  void load_existing_keys(const std::stop_token& stop) {
    // The store's cached pages are released after every 500 chunks (half a million entries), because only this scan needs those pages.
    constexpr int pieces_kept = 500;
    std::string from(index_groups_begin());
    for (int pieces = 1; load_chunk(from); ++pieces) {
      if (stop.stop_requested()) return;
      if (pieces % pieces_kept == 0) below_->trim();
    }
    is_loaded_.store(true, std::memory_order_release);
  }
  // Loads the next chunk of keys, and advances `from`. Returns false after the last chunk.
  bool load_chunk(std::string& from) {
    constexpr int entries = 1000;
    const auto now = below_->read();
    const auto at = now->open(table::index);
    std::uint64_t last = 0;
    bool there = at->seek(from);
    for (int n = 0; there && n < entries; ++n, there = at->next()) {
      const auto key = at->key();
      if (!key.starts_with(index_groups_begin())) return false;
      if (const auto group = index_group(key); !group.empty())
        if (const auto hash = hash_of(group); std::exchange(last, hash) != hash) groups_.add(hash);
      from.assign(key).push_back('\0');
    }
    return there;
  }

  bloom_filter groups_;
  std::atomic<bool> is_loaded_{false};
  std::jthread loader_;  // declared last, so that the thread stops before the members that it uses are destroyed
};

}  // namespace

bloom_filter::bloom_filter(std::size_t bytes) : blocks_(std::max<std::size_t>(1, (bytes + sizeof(block) - 1) / sizeof(block))) {}

// The upper half of the hash selects the block. The lower half selects the bits within the block.
std::size_t bloom_filter::block_of(std::uint64_t hash) const noexcept {
  return static_cast<std::size_t>(((hash >> 32U) * blocks_.size()) >> 32U);
}

void bloom_filter::add(std::uint64_t hash) noexcept {
  auto& b = blocks_[block_of(hash)];
  for (std::size_t i = 0; i < words; ++i) {
    const auto bit = bit_of(hash, i);
    if ((b.word[i].load(std::memory_order_relaxed) & bit) == 0) b.word[i].fetch_or(bit, std::memory_order_release);
  }
}

void bloom_filter::add(std::span<const std::uint64_t> hashes) noexcept {
  constexpr std::size_t ahead = 8;
  for (std::size_t i = 0; i < hashes.size() + ahead; ++i) {
    if (i < hashes.size()) __builtin_prefetch(&blocks_[block_of(hashes[i])], 1);
    if (i >= ahead) add(hashes[i - ahead]);
  }
}

bool bloom_filter::may_contain(std::uint64_t hash) const noexcept {
  const auto& b = blocks_[block_of(hash)];
  for (std::size_t i = 0; i < words; ++i)
    if ((b.word[i].load(std::memory_order_acquire) & bit_of(hash, i)) == 0) return false;
  return true;
}

std::unique_ptr<store> make_filtered_store(std::shared_ptr<store> below, std::size_t bytes, filter_loading how,
                                           std::function<void(const std::string&)> on_loaded) {
  if (bytes == 0) return std::make_unique<wrapping_store>(std::move(below));
  return std::make_unique<filtered_store>(std::move(below), bytes, how, std::move(on_loaded));
}

}  // namespace crema::storage
