// Keeps a second process from connecting under the name of a running node.
//
// Each process has a random incarnation number. A node name, such as "n2", belongs to the incarnation at the other end of this node's
// outgoing connection to n2. Any other incarnation that connects as n2 is rejected. If n2 has only restarted, the connection to its old
// process ends within the peer timeout, and the new process is then accepted. So a process that is still rejected after twice the peer
// timeout must be a duplicate.
//
// This class does no I/O and is not thread-safe. The transport's listener calls it under a mutex.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace crema::cluster {

class name_guard {
 public:
  using time = std::chrono::steady_clock::time_point;
  /// The reason with which a duplicate is rejected. FROZEN: the duplicate recognizes this text, and stops.
  static constexpr std::string_view name_is_taken = "a running node has the same name";
  static constexpr std::chrono::minutes remembered_for{5};

  explicit name_guard(std::chrono::milliseconds peer_timeout) : grace_period_(2 * peer_timeout) {}

  /// Returns the reason to reject a connecting process, or an empty string to accept it. `holder` is the incarnation that currently has the
  /// name, if any.
  std::string_view rejection_reason(const std::string& name, std::uint64_t incarnation, std::optional<std::uint64_t> holder, time now) {
    if (holder.value_or(incarnation) == incarnation) return {};
    auto& c = claims_.try_emplace(name, claim{incarnation, now}).first->second;
    if (c.incarnation != incarnation) c = {incarnation, now};
    if (now - c.since < grace_period_) return "another process is still connected under this name";
    proven_at_[name] = now;
    return name_is_taken;
  }

  /// The names under which a duplicate was rejected recently.
  std::vector<std::string> duplicates(time now) const {
    std::vector<std::string> all;
    for (const auto& [name, at] : proven_at_)
      if (now - at < remembered_for) all.push_back(name);
    return all;
  }

 private:
  struct claim {
    std::uint64_t incarnation = 0;
    time since;
  };

  const std::chrono::milliseconds grace_period_;
  std::map<std::string, claim> claims_;
  std::map<std::string, time> proven_at_;
};

}  // namespace crema::cluster
