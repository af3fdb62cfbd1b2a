// Keeps a second process from connecting under the name of a running node.
//
// Each process has a random incarnation number. A name belongs to the incarnation that answers on this node's own connection to it. After a
// restart, that connection ends within the peer timeout. So a process that is refused for twice as long is a duplicate. Pure.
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
  /// The refusal that a duplicate gets. FROZEN: it recognizes the text.
  static constexpr std::string_view name_is_taken = "a running node has the same name";
  static constexpr std::chrono::minutes remembered_for{5};

  explicit name_guard(std::chrono::milliseconds peer_timeout) : patience_(2 * peer_timeout) {}

  /// The reason to refuse the process; empty to accept it. `holder`: the incarnation that has the name, if any.
  std::string_view objection_to(const std::string& name, std::uint64_t incarnation, std::optional<std::uint64_t> holder, time now) {
    if (holder.value_or(incarnation) == incarnation) return {};
    auto& c = claims_.try_emplace(name, claim{incarnation, now}).first->second;
    if (c.incarnation != incarnation) c = {incarnation, now};
    if (now - c.since < patience_) return "another process is still connected under this name";
    proven_at_[name] = now;
    return name_is_taken;
  }

  /// The names under which a duplicate was refused recently.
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

  const std::chrono::milliseconds patience_;
  std::map<std::string, claim> claims_;
  std::map<std::string, time> proven_at_;
};

}  // namespace crema::cluster
