// A leader's responses to the commands that other nodes forwarded in its term, or to their operators' requests. Used to deduplicate them.
//
// An idempotency key covers only what was carried out. Without this table, the second copy of a refused command could be carried out after
// its refusal. Source: Ongaro, "Consensus: Bridging Theory and Practice", section 6.3. Pure; the owner locks.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace crema::cluster {

/// Names a forwarded command.
struct command_id {
  std::uint64_t session = 0;  ///< random: one run of one node
  std::uint64_t number = 0;   ///< grows within its session
};

class client_sessions {
 public:
  struct arrival {
    bool is_new = false;
    std::optional<std::string> answer;  ///< of a duplicate; none: it is being handled, or its sender no longer waits for it
  };

  /// `oldest_open`: the sender waits for no command with a lower number. Their answers are dropped, and their duplicates ignored.
  arrival receive(std::uint64_t term, command_id id, std::uint64_t oldest_open) {
    if (std::exchange(term_, term) != term) sessions_.clear();
    auto& s = sessions_[id.session];
    s.oldest_open = std::max(s.oldest_open, oldest_open);
    s.answers.erase(s.answers.begin(), s.answers.lower_bound(s.oldest_open));
    if (id.number < s.oldest_open) return {};
    const auto [at, is_new] = s.answers.try_emplace(id.number);
    return {is_new, at->second};
  }

  /// Without an answer, the command is new again when it next arrives.
  void complete(std::uint64_t term, command_id id, std::optional<std::string> answer) {
    const auto s = sessions_.find(id.session);
    if (term != term_ || s == sessions_.end()) return;
    auto& answers = s->second.answers;
    if (!answer)
      answers.erase(id.number);
    else if (const auto at = answers.find(id.number); at != answers.end())
      at->second = std::move(answer);
  }

  /// The actors have ended, and will answer nothing more. Others may start in the same term.
  void drop_unanswered() {
    for (auto& [id, s] : sessions_) std::erase_if(s.answers, [](const auto& a) { return !a.second; });
  }

 private:
  struct session {
    std::uint64_t oldest_open = 0;
    std::map<std::uint64_t, std::optional<std::string>> answers;  // by number
  };
  std::uint64_t term_ = 0;
  std::map<std::uint64_t, session> sessions_;
};

}  // namespace crema::cluster
