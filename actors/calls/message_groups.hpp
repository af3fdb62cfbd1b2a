// Preserves the order of calls within a group. A group consists of the calls of one aggregate, or of the notifications to one person about
// one subject. This class does no I/O.
//
// Only the first call of a group is attempted. The group's other calls wait here until the first call has ended, even if slots are free.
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
  /// A hash that identifies a group. A collision is harmless: it only makes two groups wait for each other.
  using name = std::size_t;

  /// Returns the group within which the message is sent in order. A call to a service is grouped by the aggregate that sent it, as is a
  /// notification (a message to a person) that has no subject.
  static name name_of(const storage::stored_message& m) {
    static const notification no_recipient;
    const auto& n = m.payload.as<notification>() != nullptr ? *m.payload.as<notification>() : no_recipient;
    const std::hash<std::string> hash;
    const auto kind = n.about.empty() ? m.from.context : hash(n.about);
    const auto about_id = n.about.empty() ? m.from.id : static_cast<std::uint64_t>(n.about_id);
    constexpr std::uint64_t odd = 0x9E3779B97F4A7C15ULL;
    return (hash(n.to) * odd + kind) * odd + about_id;
  }

  /// Adds a call to its group. Returns true if the call is first in the group. Otherwise queues the call and returns false.
  bool enter(name of, const storage::outbox_ref& ref) {
    const auto [at, is_first] = all_.try_emplace(of);
    if (is_first) return true;
    auto& s = at->second;
    s.later.push_back(ref);
    if (s.has_failed) ++behind_failed_;
    return false;
  }
  /// Records that an attempt of the group's first call has failed.
  void mark_failed(name of) {
    auto& s = all_.at(of);
    if (std::exchange(s.has_failed, true)) return;
    ++failed_;
    behind_failed_ += s.later.size();
  }
  /// Removes the group's first call after that call has ended, and returns the group's next call, if any.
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
  /// The number of groups whose first call has failed.
  std::size_t failed() const noexcept { return failed_; }
  /// The number of calls that are queued behind a failed call.
  std::size_t behind_failed() const noexcept { return behind_failed_; }

 private:
  struct group {
    bool has_failed = false;
    std::list<storage::outbox_ref> later;  // the calls that are queued behind the first call
  };
  boost::unordered_flat_map<name, group> all_;
  std::size_t failed_ = 0, behind_failed_ = 0;
};

}  // namespace crema::actors
