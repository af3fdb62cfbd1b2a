// The senders that are refused because their steps have failed (docs/faults.md#senders). Staff are never among them. Time is passed in, in
// ms of steady_ms(). Thread-safe.
//
// There is one rule: a sender is forgotten `term_ms` after its last failure. Until then, it is refused if one of its steps has crashed or
// lost its thread, or if more than `exceptions_max` have thrown.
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
  static constexpr std::int64_t term_ms = 60'000;
  static constexpr std::size_t exceptions_max = 5;
  /// While so many senders are remembered, the exceptions of further senders are not counted.
  static constexpr std::size_t senders_max = 10'000;

  /// A step that fails again counts once.
  struct failure {
    std::uint64_t names = 0, identity = 0;  ///< as in quarantine::entry
    bool is_fatal = false;                  ///< it has crashed or timed out; false: it has thrown

    bool operator==(const failure&) const = default;
  };
  struct term {
    std::uint64_t sender = 0;  ///< its bits
    std::int64_t left_ms = 0;
  };
  struct refusal : term {
    std::string name;    ///< empty until set_name()
    std::string reason;  ///< empty if the failure was on another node
  };

  /// Never destroyed: a lost thread may still run while the process exits.
  static sender_quarantine& of_process();
  static std::int64_t steady_ms() noexcept;

  /// `reason`: one sentence for an operator, without customer data.
  void add(sender_id sender, const failure& f, std::string reason, std::int64_t at_ms);

  /// For how many ms the sender's commands are refused, by the terms of all nodes; nullopt: they are not.
  std::optional<std::int64_t> refused_for_ms(sender_id sender, std::int64_t now_ms) const;
  /// Whether a step that is already on its way must not run, because its sender has had two fatal failures in this rule.
  bool bars(sender_id sender, std::uint64_t names, std::int64_t now_ms) const;
  /// False until the first fatal failure, at the cost of one load.
  static bool may_bar(sender_id sender) noexcept { return sender.has_budget() && has_fatal_failures_.load(std::memory_order_relaxed); }

  /// A step knows only the hash of its sender, so the name comes from a refused request. Ignores a sender that is not remembered.
  void set_name(sender_id sender, std::string name);
  /// By the terms of all nodes.
  std::vector<refusal> refusals(std::int64_t now_ms) const;
  /// Forgets the sender's failures so far, including those of which other nodes tell. Returns whether it was refused.
  bool lift(sender_id sender, std::int64_t now_ms);

  /// The terms for failures in this process, for the other nodes.
  std::vector<term> own_terms(std::int64_t now_ms) const;
  /// Replaces what that node has told before.
  void set_terms_of(const std::string& node, const std::vector<term>& terms, std::int64_t now_ms);

 private:
  static constexpr std::int64_t long_ago_ms = INT64_MIN / 2;

  struct record {
    std::vector<failure> failures;
    std::int64_t failed_at_ms = long_ago_ms, lifted_at_ms = long_ago_ms;
    std::map<std::string, std::int64_t> told_until_ms;  // by node
    std::string name, reason;

    std::int64_t own_until_ms() const;
    std::int64_t until_ms() const;
  };

  void forget_old(std::int64_t now_ms) REQUIRES(mutex_);

  static constinit inline std::atomic<bool> has_fatal_failures_{false};

  mutable mutex mutex_;
  std::map<std::uint64_t, record> senders_ GUARDED_BY(mutex_);
  std::int64_t swept_at_ms_ GUARDED_BY(mutex_) = long_ago_ms;
};

}  // namespace crema::process
