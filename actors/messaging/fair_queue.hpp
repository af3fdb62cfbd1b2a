// A queue that senders share, in the order of the front door (http/access/fair_shares.hpp). It has no limit of its own. Not thread-safe.
//
// Staff and unknown senders go first, in the order of their arrival. The other senders take turns, and a full queue takes from the one that
// has most.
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
  /// Whether others wait, and this sender does not. As in FQ-CoDel (RFC 8290), it must not suffer from the limit that their load has
  /// caused.
  bool is_new(process::sender_id sender) const {
    return !empty() && (sender.has_budget() ? !of_others_.contains(sender.bits) : of_staff_.empty());
  }
  bool all_of(const auto& holds) const {
    return std::ranges::all_of(of_staff_, holds) &&
           std::ranges::all_of(of_others_, [&](const auto& own) { return std::ranges::all_of(own.second, holds); });
  }

  void push(process::sender_id sender, Item&& item) {
    ++size_;
    if (!sender.has_budget()) return of_staff_.push_back(std::move(item));
    auto& own = of_others_[sender.bits];
    lengths_.erase({own.size(), sender.bits});
    own.push_back(std::move(item));
    lengths_.emplace(own.size(), sender.bits);
  }

  /// The item that pop() returns. The queue must not be empty.
  const Item& front() const { return of_staff_.empty() ? of_others_.at(next_sender()).front() : of_staff_.front(); }
  Item pop() {
    if (of_staff_.empty()) return take_from(served_last_ = next_sender(), false);
    --size_;
    return take_end(of_staff_, false);
  }
  std::vector<Item> pop_all() {
    std::vector<Item> all;
    while (!empty()) all.push_back(pop());
    return all;
  }

  /// The other items keep their order.
  std::vector<Item> take_if(const auto& holds) {
    std::vector<Item> taken;
    auto before = std::exchange(*this, {});
    served_last_ = before.served_last_;
    const auto sort_out = [&](process::sender_id sender, std::deque<Item>& line) {
      for (auto& item : line) holds(item) ? taken.push_back(std::move(item)) : push(sender, std::move(item));
    };
    sort_out({}, before.of_staff_);
    for (auto& [sender, line] : before.of_others_) sort_out({sender}, line);
    return taken;
  }

  /// Makes room for an item of this sender: removes the newest item of whoever has most. Returns nullopt if that would not be fair.
  std::optional<Item> displace_for(process::sender_id sender) {
    if (lengths_.empty()) return std::nullopt;
    const auto [most, heaviest] = *lengths_.rbegin();
    const auto own = of_others_.find(sender.bits);
    if (sender.has_budget() && most <= (own == of_others_.end() ? 0 : own->second.size()) + 1) return std::nullopt;
    return take_from(heaviest, true);
  }

 private:
  std::uint64_t next_sender() const {
    const auto next = of_others_.upper_bound(served_last_);
    return (next != of_others_.end() ? next : of_others_.begin())->first;
  }

  static Item take_end(std::deque<Item>& line, bool is_newest) {
    auto item = std::move(is_newest ? line.back() : line.front());
    is_newest ? line.pop_back() : line.pop_front();
    return item;
  }

  Item take_from(std::uint64_t sender, bool is_newest) {
    --size_;
    auto& own = of_others_.at(sender);
    lengths_.erase({own.size(), sender});
    auto item = take_end(own, is_newest);
    if (own.empty())
      of_others_.erase(sender);
    else
      lengths_.emplace(own.size(), sender);
    return item;
  }

  std::deque<Item> of_staff_;
  std::map<std::uint64_t, std::deque<Item>> of_others_;      // by sender; none is empty
  std::set<std::pair<std::size_t, std::uint64_t>> lengths_;  // of those, each with its sender
  std::uint64_t served_last_ = 0;
  std::size_t size_ = 0;
};

}  // namespace crema::actors
