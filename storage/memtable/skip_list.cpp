#include "storage/memtable/skip_list.hpp"

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>

namespace crema::storage {

skip_list::skip_list(arena& memory) : memory_(memory), head_(make_node({}, height_max)) { before_.fill(head_); }

skip_list::node* skip_list::make_node(std::string_view key, std::size_t height) {
  auto* const at = static_cast<std::byte*>(memory_.allocate(sizeof(node) + height * sizeof(node::level_link) + key.size()));
  auto* const made = new (at) node;
  made->key_size_ = static_cast<std::uint32_t>(key.size());
  made->height_ = static_cast<std::uint32_t>(height);
  std::uninitialized_default_construct_n(made->links(), height);
  if (!key.empty()) std::memcpy(static_cast<void*>(made->links() + height), key.data(), key.size());
  return made;
}

const skip_list::version* skip_list::make_version(std::optional<std::string_view> value, std::uint64_t number, const version* older) {
  const auto size = value ? value->size() : 0;
  auto* const at = static_cast<std::byte*>(memory_.allocate(sizeof(version) + size));
  auto* const made = new (at) version;
  made->number_ = number;
  made->older_ = older;
  made->size_ = static_cast<std::uint32_t>(size);
  made->erased_ = !value;
  if (size > 0) std::memcpy(at + sizeof(version), value->data(), size);
  return made;
}

[[gnu::flatten]] void skip_list::insert(std::string_view key, std::optional<std::string_view> value, std::uint64_t number) {
  const auto own = key_prefix::of(key);
  if (auto* const there = find(key, own)) {
    const auto* const newest = there->newest_.load(std::memory_order_relaxed);
    there->newest_.store(make_version(value, number, newest), std::memory_order_release);
    return;
  }
  const auto height = random_height();
  auto* const made = make_node(key, height);
  made->newest_.store(make_version(value, number, nullptr), std::memory_order_relaxed);
  for (std::size_t level = 0; level < height; ++level) {
    auto& before = before_[level]->link(level);
    made->link(level).store(before.load(std::memory_order_relaxed), std::memory_order_relaxed);
    made->prefix_behind(level) = std::exchange(before_[level]->prefix_behind(level), own);
    before.store(made, std::memory_order_release);
    before_[level] = made;
  }
}

// From where the last key was, as far up as it takes to pass what lies between: neighbours are found without a search from the top.
skip_list::node* skip_list::find(std::string_view key, key_prefix wanted) {
  // The next node on this level, where its key is smaller.
  const auto next_before = [&](node* at, std::size_t level) -> node* {
    auto* const next = at->link(level).load(std::memory_order_relaxed);
    if (next == nullptr) return nullptr;
    const auto& its = at->prefix_behind(level);
    return its < wanted || (its == wanted && next->key() < key) ? next : nullptr;
  };
  std::size_t level = 0;
  if (!(std::exchange(last_, wanted) < wanted) && before_[0] != head_ && before_[0]->key() >= key) {
    before_.fill(head_);
    level = height_max - 1;
  } else {
    while (level + 1 < height_max && next_before(before_[level], level) != nullptr) ++level;
  }
  // Once one was passed, it lies behind whatever the levels below know.
  auto* at = before_[level];
  bool passed = false;
  for (;; --level) {
    if (!passed) at = before_[level];
    while (auto* const next = next_before(at, level)) {
      at = next;
      passed = true;
    }
    before_[level] = at;
    if (level == 0) break;
  }
  auto* const found = before_[0]->link(0).load(std::memory_order_relaxed);
  return found != nullptr && before_[0]->prefix_behind(0) == wanted && found->key() == key ? found : nullptr;
}

// A search waits for memory at each node. Here all keys go down together, breadth first, so their waits overlap.
void skip_list::prefetch(std::span<const key_prefix> keys) const {
  if (keys.size() < 16 || !std::is_sorted(keys.begin(), keys.end())) return;
  struct search {
    node* at;
    std::size_t levels;
    std::span<const key_prefix> keys;
  };
  std::vector<search> all{{head_, height_max, keys}};
  all.reserve(2 * keys.size());
  for (std::size_t i = 0; i < all.size(); ++i)
    for (auto s = all[i]; s.levels > 0 && !s.keys.empty(); --s.levels) {
      auto* const next = s.at->link(s.levels - 1).load(std::memory_order_relaxed);
      if (next == nullptr) continue;
      const auto beyond = std::upper_bound(s.keys.begin(), s.keys.end(), s.at->prefix_behind(s.levels - 1));
      if (beyond == s.keys.end() && s.levels > 1) continue;
      __builtin_prefetch(next);
      __builtin_prefetch(next->links() + s.levels);
      if (beyond != s.keys.end()) all.push_back({next, s.levels, {beyond, s.keys.end()}});
      s.keys = {s.keys.begin(), beyond};
    }
}

// One in four is a level higher than the others.
std::size_t skip_list::random_height() noexcept {
  random_ ^= random_ << 13U;
  random_ ^= random_ >> 7U;
  random_ ^= random_ << 17U;
  std::size_t height = 1;
  for (auto bits = random_; height < height_max && (bits & 3U) == 0; bits >>= 2U) ++height;
  return height;
}

const skip_list::node* skip_list::last_before(std::string_view key) const noexcept {
  const auto* at = head_;
  for (auto level = height_max; level-- > 0;)
    for (const auto* next = at->link(level).load(std::memory_order_acquire); next != nullptr && next->key() < key;
         next = at->link(level).load(std::memory_order_acquire))
      at = next;
  return at == head_ ? nullptr : at;
}

const skip_list::node* skip_list::first_from(std::string_view key) const noexcept {
  const auto* const before = last_before(key);
  const auto* at = before == nullptr ? first() : before->next();
  while (at != nullptr && at->key() < key) at = at->next();  // they came meanwhile
  return at;
}

const skip_list::node* skip_list::last() const noexcept {
  const auto* at = head_;
  for (auto level = height_max; level-- > 0;)
    for (const auto* next = at->link(level).load(std::memory_order_acquire); next != nullptr;
         next = at->link(level).load(std::memory_order_acquire))
      at = next;
  return at == head_ ? nullptr : at;
}

}  // namespace crema::storage
