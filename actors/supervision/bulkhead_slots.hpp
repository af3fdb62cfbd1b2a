// The slots of one bulkhead. The open calls to one aggregate share one slot. The table owns this shard's slots, and keeps their number in
// the counter that the node's shards share.
//
// Only the bulkhead's actor uses it. It may outlive the shard's shared services.
#pragma once

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "actors/supervision/node_slots.hpp"

namespace crema::actors {

class bulkhead_slots {
 public:
  /// `of_node` is null if the node's shards do not share their slots.
  bulkhead_slots(std::uint32_t concurrent_max, std::shared_ptr<node_slots> of_node, std::uint16_t context)
      : concurrent_max_(concurrent_max), of_node_(std::move(of_node)), context_(context) {}
  bulkhead_slots(const bulkhead_slots&) = delete;
  bulkhead_slots& operator=(const bulkhead_slots&) = delete;
  ~bulkhead_slots() { clear(); }

  std::size_t size() const noexcept { return slots_.size(); }
  bool is_shared() const noexcept { return of_node_ != nullptr; }
  bool has_free() const noexcept { return slots_.size() < limit(); }
  /// Whether no slot is free, and each slot has a call that has timed out.
  bool are_all_overdue() const noexcept { return overdue_slots_ >= std::max(slots_.size(), limit()); }
  /// Whether all calls belong to the transaction with this transaction_tag().
  bool are_all_of(std::uint64_t transaction) const {
    return std::all_of(slots_.begin(), slots_.end(), [&](const auto& s) { return s.second.transaction == transaction; });
  }

  void enter(std::uint64_t aggregate, std::uint64_t transaction, std::int64_t now_us) {
    auto& taken = slots_.try_emplace(aggregate, slot{.since_us = now_us, .transaction = transaction}).first->second;
    ++taken.calls;
    if (taken.transaction != transaction) taken.transaction = 0;
  }
  /// Records that a call in the aggregate's slot has timed out.
  void mark_overdue(std::uint64_t aggregate) {
    if (slots_.at(aggregate).overdue++ == 0) ++overdue_slots_;
  }
  /// Removes one call from the aggregate's slot, and returns how long the slot has worked on that call. If `restarts_clock`, the next call
  /// in the slot is timed from now.
  std::int64_t leave(std::uint64_t aggregate, bool was_overdue, bool restarts_clock, std::int64_t now_us) {
    const auto at = slots_.find(aggregate);
    auto& s = at->second;
    const auto took_us = now_us - s.since_us;
    if (restarts_clock) s.since_us = now_us;
    if (was_overdue && --s.overdue == 0) --overdue_slots_;
    if (--s.calls == 0) slots_.erase(at);
    return took_us;
  }
  void clear() noexcept {
    slots_.clear();
    overdue_slots_ = 0;
    publish();
  }
  /// Tells the node's other shards how many slots are in use here.
  void publish() noexcept {
    const auto now = static_cast<std::uint32_t>(slots_.size());
    if (of_node_ && now != published_) (*of_node_)[context_].fetch_add(now - std::exchange(published_, now), std::memory_order_relaxed);
  }

 private:
  struct slot {
    std::uint32_t calls = 0, overdue = 0;
    std::int64_t since_us = 0;  // when the slot was taken, or when its last call ended
    // Identifies the transaction to which all calls in this slot belong (see transaction_tag()), or is 0 if they belong to different
    // transactions.
    std::uint64_t transaction = 0;
  };

  // How many slots this shard may use: the node's limit, minus the slots that the node's other shards are using. The result is at least 1,
  // so that the queue cannot stall. The bulkhead starts the next queued ask when one of its own calls gets a reply, so it must be able to
  // have one call in progress.
  std::size_t limit() const noexcept {
    const auto elsewhere = of_node_ ? (*of_node_)[context_].load(std::memory_order_relaxed) - published_ : 0;
    return concurrent_max_ - std::min(elsewhere, concurrent_max_ - 1);
  }

  const std::uint32_t concurrent_max_;
  const std::shared_ptr<node_slots> of_node_;
  const std::uint16_t context_;
  boost::unordered_flat_map<std::uint64_t, slot> slots_;  // the slots in use, by aggregate
  std::uint32_t overdue_slots_ = 0, published_ = 0;
};

}  // namespace crema::actors
