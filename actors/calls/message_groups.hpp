// Keeps the order within a group: the calls of one aggregate, or the notifications to one person about one subject. Pure.
//
// Only the first call of a group is ever tried. The others wait here until it has ended, however many slots are free.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <utility>

#include <crema/declaration.hpp>
#include "core/base/process/assertion.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

class message_groups {
 public:
  /// A hash. A collision only makes two groups wait for each other.
  using name = std::size_t;

  /// Calls, and notifications without a subject, are grouped by the sending aggregate.
  static name name_of(const storage::stored_message& m) {
    static const notification no_recipient;
    const auto& n = m.payload.as<notification>() != nullptr ? *m.payload.as<notification>() : no_recipient;
    const std::hash<std::string> hash;
    const auto kind = n.about.empty() ? m.from.context : hash(n.about);
    const auto number = n.about.empty() ? m.from.id : static_cast<std::uint64_t>(n.number);
    constexpr std::uint64_t odd = 0x9E3779B97F4A7C15ULL;
    return (hash(n.to) * odd + kind) * odd + number;
  }

  /// Returns true if the call is first in its group. Otherwise queues it.
  bool enter(name of, const storage::outbox_ref& ref) {
    const auto [at, is_first] = all_.try_emplace(of);
    if (is_first) return true;
    auto& s = at->second;
    s.later.push_back(ref);
    if (s.has_failed) ++behind_failed_;
    return false;
  }
  /// Notes a failed attempt of the group's first call.
  void mark_failed(name of) {
    auto& s = all_.at(of);
    if (std::exchange(s.has_failed, true)) return;
    ++failed_;
    behind_failed_ += s.later.size();
  }
  /// Removes the group's first call after its delivery or abandonment, and returns the next.
  std::optional<storage::outbox_ref> advance(name of) {
    const auto at = all_.find(of);
    assert_that(at != all_.end(), "a group advances once for each of its calls");
    auto& s = at->second;
    if (std::exchange(s.has_failed, false)) {
      --failed_;
      behind_failed_ -= s.later.size();
    }
    if (s.later.empty()) {
      all_.erase(at);
      return std::nullopt;
    }
    const auto next = s.later.front();
    s.later.pop_front();
    return next;
  }
  bool empty() const noexcept { return all_.empty(); }
  /// The groups whose first call has failed.
  std::size_t failed() const noexcept { return failed_; }
  std::size_t behind_failed() const noexcept { return behind_failed_; }

 private:
  struct group {
    bool has_failed = false;
    std::list<storage::outbox_ref> later;  // the calls after the first
  };
  boost::unordered_flat_map<name, group> all_;
  std::size_t failed_ = 0, behind_failed_ = 0;
};

}  // namespace crema::actors
