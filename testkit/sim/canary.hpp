// Deliberate bugs that prove that the simulation's checks can fail. They exist only in the simulator, not in production code.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/store.hpp"
#include "testkit/sim/decision_log.hpp"
#include "testkit/sim/transport.hpp"

namespace crema::sim {

enum class canary : std::uint8_t {
  acknowledge_before_commit,  ///< a commit returns before it is durable, so a crash loses the last commit
  consume_twice,              ///< consumed messages stay in the outbox, and are redelivered after a crash
  decide_on_intent,           ///< a rule sees another transaction's intent, which is pending or was dropped
  show_intent,                ///< a list shows the state after an uncommitted intent
  read_old_state,             ///< a read-only command is decided on the previous state of its aggregate
  deny_what_is_there,         ///< the store reports some existing index keys as absent
  call_before_commit,         ///< a call to a service is also sent before its record has committed
  change_key,                 ///< a retried call has a new idempotency key
  change_request,             ///< a retried call has an extra header with the time of the attempt
  outlive_key,                ///< a call is retried even after its idempotency key has expired
  answer_before_sync,         ///< a file sync returns before anything is durable
  forget_names,               ///< a directory sync has no effect
  cut_damaged_log,            ///< a log that is corrupt in the middle is silently truncated there
  read_without_asking,        ///< a cluster node serves a read without confirming that its data is current
  vote_after_amnesia,         ///< a cluster node keeps its Raft identity after its disk was replaced
};

/// The name of the canary (a deliberate bug) on the command line, such as "acknowledge-before-commit".
std::string_view name_of(canary c) noexcept;
std::optional<canary> find_canary(std::string_view name) noexcept;
std::vector<std::string> canary_names();
/// Whether the canary (a deliberate bug) needs a file-based disk.
bool needs_files(canary c) noexcept;
bool needs_cluster(canary c) noexcept;
bool needs_services(canary c) noexcept;
bool leaks_intents(canary c) noexcept;
/// Whether the system uses the feature that the canary (a deliberate bug) breaks. If it does not, no check can detect the bug.
bool concerns(canary c, const system_declaration& system);

/// A store with a deliberate bug (a canary).
class canary_disk : public storage::wrapping_store {
 public:
  using wrapping_store::wrapping_store;
  using damage = std::function<void(storage::store&)>;
  /// Returns what a crash at this moment does to the data.
  virtual damage crash() {
    return [](storage::store&) {};
  }
};
std::shared_ptr<canary_disk> make_canary_disk(std::shared_ptr<storage::store> below, canary c);

/// Implements the canaries decide_on_intent and show_intent, which expose a participant's step before its transaction has committed. The
/// constructor's arguments must outlive this object.
class leaking_intents {
 public:
  leaking_intents(canary c, const system_declaration& system, decision_log& log) : canary_(c), system_(system), log_(log) {}
  /// Runs a rule. Install this function as runtime_settings::run_rule.
  result<outcome> run_rule(const actors::rule_call& call);
  /// For show_intent: adds the participants' latest steps to each list response that has arrived since the last call.
  void show_in(const std::vector<exchange_ptr>& all);

 private:
  struct asked_step {
    std::uint64_t version = 0;  // the aggregate's version before the step
    trace_context trace;
    value after;
  };

  const canary canary_;
  const system_declaration& system_;
  decision_log& log_;
  std::size_t shown_in_ = 0;                                                  // how many exchanges show_in() has processed
  std::map<std::pair<std::uint16_t, std::uint64_t>, asked_step> last_steps_;  // by context and id
};

/// Implements the deliberate bug read_old_state, which decides a read-only command on an outdated state. The decision log must outlive this
/// object.
class stale_reads {
 public:
  explicit stale_reads(decision_log& log) : log_(log) {}
  /// Runs a rule. Install this function as runtime_settings::run_rule.
  result<outcome> run_rule(const actors::rule_call& call);

 private:
  decision_log& log_;
  std::map<std::pair<std::uint16_t, std::uint64_t>, std::map<std::uint64_t, value>> states_;  // by context and id, then by version
};

/// Plants the canary (a deliberate bug) by changing the system's declaration. Does nothing for a canary that is implemented elsewhere.
void break_rules(system_declaration& system, canary c);

}  // namespace crema::sim
