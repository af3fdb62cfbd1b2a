// The senders whose steps have crashed a process or lost a thread. Staff are never among them. Time is passed in, in ms of the wall clock.
// Thread-safe.
//
// A share of time cannot limit such a sender, because a lost thread may never come back. So its term grows with each thread that it holds,
// and with each crash.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/base/process/sender_id.hpp"

namespace crema::process {

class sender_quarantine {
 public:
  /// A term begins at the sender's last offense, and each further offense makes it four times as long.
  static constexpr std::int64_t first_term_ms = 60'000, term_ms_max = 86'400'000;
  /// An older offense makes no term longer.
  static constexpr std::int64_t remembered_ms = 2 * term_ms_max;
  /// Each further guest with an offense counts as an offense of their address.
  static constexpr std::size_t guests_per_address_max = 2;

  /// A step that has crashed or timed out.
  struct offense {
    sender_id sender;
    std::uint64_t names = 0, identity = 0;  ///< as in quarantine::entry
    std::int64_t at_ms = 0;
    bool has_returned = false;
  };
  struct term {
    std::uint64_t sender = 0;  ///< its bits, or its origin()
    std::int64_t left_ms = 0;
  };

  /// Never destroyed: a lost thread may still run while the process exits.
  static sender_quarantine& of_process();
  /// May be called in a signal handler.
  static std::int64_t wall_ms() noexcept;

  void add(const offense& o);
  /// The step has given its thread back. It then causes no more than a first term.
  void note_return(std::uint64_t names, std::uint64_t identity);

  /// For how many ms the sender's commands are refused, by the terms of all nodes; nullopt: they are not.
  std::optional<std::int64_t> refusal(sender_id sender, std::int64_t now_ms) const;
  /// Whether a step that is already on its way must not run: its sender serves a term here, and has offended twice in this rule.
  bool bars(sender_id sender, std::uint64_t names, std::int64_t now_ms) const;
  /// False until the first offense, at the cost of one load.
  static bool may_bar(sender_id sender) noexcept { return sender.has_budget() && has_offenses_.load(std::memory_order_relaxed); }

  /// Those that this process has imposed, for the other nodes.
  std::vector<term> own_terms(std::int64_t now_ms) const;
  /// Replaces what that node has told before.
  void set_terms_of(const std::string& node, const std::vector<term>& terms, std::int64_t now_ms);

 private:
  using ends = std::map<std::uint64_t, std::int64_t>;  // of terms, by term::sender

  static std::int64_t end_of_term(const ends& all, sender_id sender);
  void update_own_terms() REQUIRES(mutex_);

  static constinit inline std::atomic<bool> has_offenses_{false};

  mutable mutex mutex_;
  std::vector<offense> offenses_ GUARDED_BY(mutex_);
  ends own_ GUARDED_BY(mutex_);
  std::map<std::string, ends> of_nodes_ GUARDED_BY(mutex_);
};

}  // namespace crema::process
