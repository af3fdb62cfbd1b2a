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

// One odd factor a word, each picks one of its 32 bits by the upper bits of the product (multiply-shift hashing).
constexpr std::array<std::uint32_t, 8> factors{0x47b6137bU, 0x44974d91U, 0x8824ad5bU, 0xa2b7289dU,
                                               0x705495c7U, 0x2df1424bU, 0x9efc4947U, 0x5c6bfb31U};

std::uint32_t bit_of(std::uint64_t hash, std::size_t word) noexcept {
  return std::uint32_t{1} << ((static_cast<std::uint32_t>(hash) * factors[word]) >> 27U);
}

std::uint64_t hash_of(std::string_view group) noexcept { return XXH3_64bits(group.data(), group.size()); }

// Adds keys to the filter before it commits, so a reader that sees the commit finds them. Adds them together, since each touches a
// different memory location.
class feeding_transaction final : public wrapping_transaction {
 public:
  feeding_transaction(std::unique_ptr<transaction> below, bloom_filter& groups) : wrapping_transaction(std::move(below)), groups_(groups) {}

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
  filtered_store(std::shared_ptr<store> below, std::size_t bytes, learning how, std::function<void(const std::string&)> told)
      : wrapping_store(std::move(below)), groups_(bytes) {
    if (how == learning::at_opening)
      learn_unless_damaged();
    else
      learns_ = std::jthread([this, told = std::move(told)](const std::stop_token& stop) { learn_beside(stop, told); });
  }

  std::unique_ptr<transaction> write() override { return std::make_unique<feeding_transaction>(below_->write(), groups_); }
  bool may_contain(table t, std::string_view prefix) const noexcept override {
    if (t != table::index || !knows_all_.load(std::memory_order_acquire)) return true;
    const auto group = index_group(prefix);
    return group.empty() || groups_.may_contain(hash_of(group));
  }

 private:
  void learn_unless_damaged() try { learn({}); } catch (const storage_error& e) {
    if (e.code() != storage_errc::corrupt) throw;  // else the result stays "maybe", as after learn_beside()
  }

  void learn_beside(const std::stop_token& stop, const std::function<void(const std::string&)>& told) noexcept {
    process::schedule_as_batch();
    std::string why;
    try {
      learn(stop);
      below_->trim();
    } catch (const std::exception& e) { why = e.what(); }
    if (told && !stop.stop_requested()) told(why);
  }

  // Uses one snapshot per chunk, because a long snapshot would prevent page reuse. Concurrent transactions add their own keys.
  void learn(const std::stop_token& stop) {
    constexpr int pieces_kept = 500;  // half a million entries, which only this looks at
    std::string from(index_groups_begin());
    for (int pieces = 1; learn_piece(from); ++pieces) {
      if (stop.stop_requested()) return;
      if (pieces % pieces_kept == 0) below_->trim();
    }
    knows_all_.store(true, std::memory_order_release);
  }
  // False: it was the last one.
  bool learn_piece(std::string& from) {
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
  std::atomic<bool> knows_all_{false};
  std::jthread learns_;  // last: it must stop before the members that it uses
};

}  // namespace

bloom_filter::bloom_filter(std::size_t bytes) : blocks_(std::max<std::size_t>(1, (bytes + sizeof(block) - 1) / sizeof(block))) {}

// By the hash's upper half, scaled; the bits come from the lower one.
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

std::unique_ptr<store> make_filtered_store(std::shared_ptr<store> below, std::size_t bytes, learning how,
                                           std::function<void(const std::string&)> told) {
  if (bytes == 0) return std::make_unique<wrapping_store>(std::move(below));
  return std::make_unique<filtered_store>(std::move(below), bytes, how, std::move(told));
}

}  // namespace crema::storage
