// A queue that is shared fairly among senders, in the same order that the HTTP API uses (http/access/fair_shares.hpp). The queue has no
// size limit of its own. Not thread-safe.
//
// Items of staff and of unknown senders have priority, in the order of their arrival. The other senders are served round robin. When the
// caller considers the queue full, displace_for() removes an item of the sender that has the most items.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/process/sender_id.hpp"

namespace crema::actors {

template <class Item>
class fair_queue {
 public:
  std::size_t size() const noexcept { return size_; }
  bool empty() const noexcept { return size_ == 0; }
  /// Whether the queue has items of other senders, but none of this sender. As in FQ-CoDel (RFC 8290), such a sender must not be rejected
  /// because of the load that the other senders have caused.
  bool is_new(process::sender_id sender) const {
    return !empty() && (sender.has_quota() ? !by_sender_.contains(sender.bits) : priority_.empty());
  }
  bool all_of(const auto& predicate) const {
    return std::ranges::all_of(priority_, predicate) &&
           std::ranges::all_of(by_sender_, [&](const auto& own) { return std::ranges::all_of(own.second, predicate); });
  }

  void push(process::sender_id sender, Item&& item) {
    ++size_;
    if (!sender.has_quota()) return priority_.push_back(std::move(item));
    auto& own = by_sender_[sender.bits];
    lengths_.erase({own.size(), sender.bits});
    own.push_back(std::move(item));
    lengths_.emplace(own.size(), sender.bits);
  }

  /// The item that pop() returns. The queue must not be empty.
  const Item& front() const { return priority_.empty() ? by_sender_.at(next_sender()).front() : priority_.front(); }
  Item pop() {
    if (priority_.empty()) return take_from(served_last_ = next_sender(), false);
    --size_;
    return take_end(priority_, false);
  }
  std::vector<Item> pop_all() {
    std::vector<Item> all;
    while (!empty()) all.push_back(pop());
    return all;
  }

  /// Removes and returns the items that satisfy `predicate`. The remaining items keep their order.
  std::vector<Item> take_if(const auto& predicate) {
    std::vector<Item> taken;
    auto before = std::exchange(*this, {});
    served_last_ = before.served_last_;
    const auto sort_out = [&](process::sender_id sender, std::deque<Item>& line) {
      for (auto& item : line) predicate(item) ? taken.push_back(std::move(item)) : push(sender, std::move(item));
    };
    sort_out({}, before.priority_);
    for (auto& [sender, line] : before.by_sender_) sort_out({sender}, line);
    return taken;
  }

  /// Makes room for an item of `sender`, by removing and returning the newest item of the sender that has the most items. Returns nullopt
  /// if that would not be fair, because `sender` already has about as many items.
  std::optional<Item> displace_for(process::sender_id sender) {
    if (lengths_.empty()) return std::nullopt;
    const auto [most, heaviest] = *lengths_.rbegin();
    const auto own = by_sender_.find(sender.bits);
    if (sender.has_quota() && most <= (own == by_sender_.end() ? 0 : own->second.size()) + 1) return std::nullopt;
    return take_from(heaviest, true);
  }

 private:
  std::uint64_t next_sender() const {
    const auto next = by_sender_.upper_bound(served_last_);
    return (next != by_sender_.end() ? next : by_sender_.begin())->first;
  }

  static Item take_end(std::deque<Item>& line, bool is_newest) {
    auto item = std::move(is_newest ? line.back() : line.front());
    is_newest ? line.pop_back() : line.pop_front();
    return item;
  }

  Item take_from(std::uint64_t sender, bool is_newest) {
    --size_;
    auto& own = by_sender_.at(sender);
    lengths_.erase({own.size(), sender});
    auto item = take_end(own, is_newest);
    if (own.empty())
      by_sender_.erase(sender);
    else
      lengths_.emplace(own.size(), sender);
    return item;
  }

  /// The items of staff and of unknown senders, which are served before all other items.
  std::deque<Item> priority_;
  std::map<std::uint64_t, std::deque<Item>> by_sender_;      // the other senders' items; no deque is empty
  std::set<std::pair<std::size_t, std::uint64_t>> lengths_;  // the length of each deque in `by_sender_`, with its sender
  std::uint64_t served_last_ = 0;
  std::size_t size_ = 0;
};

}  // namespace crema::actors
