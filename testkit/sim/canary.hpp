// Deliberate bugs that prove that the simulation's checks can fail. They exist only in the simulator, not in production code.
#pragma once

#include <cstdint>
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
  acknowledge_before_commit,  ///< a commit returns before it is on the disk: a crash loses the last one
  consume_twice,              ///< consumed messages stay in the outbox, and are redelivered after a crash
  decide_on_intent,           ///< a rule gets the state after another chain's step, which is pending or was dropped
  show_intent,                ///< a list shows that state
  read_old_state,             ///< a command that neither asks nor records is answered from the previous state of its aggregate
  deny_what_is_there,         ///< the store reports some existing index keys as absent
  call_before_commit,         ///< of services: a call is also sent when it is decided
  change_key,                 ///< of services: a repeated request has a new key
  change_request,             ///< of services: a repeated request has the time of its try in a header
  outlive_key,                ///< of services: a call is repeated however old it is
  answer_before_sync,         ///< of files: a sync returns before anything is durable
  forget_names,               ///< of files: a directory sync has no effect
  cut_damaged_log,            ///< a log that is corrupt in the middle is silently truncated there
  read_without_asking,        ///< of clusters: a node reads its local state without confirming that it is current
  vote_after_amnesia,         ///< of clusters: a node keeps its identity after its disk was replaced
};

/// "acknowledge-before-commit".
std::string_view name_of(canary c) noexcept;
std::optional<canary> find_canary(std::string_view name) noexcept;
std::vector<std::string> canary_names();
/// Whether the canary needs a file-based disk.
bool is_of_files(canary c) noexcept;
bool is_of_clusters(canary c) noexcept;
bool is_of_services(canary c) noexcept;
bool is_of_intents(canary c) noexcept;
/// Whether the system has what the canary breaks.
bool concerns(canary c, const system_declaration& system);

/// A store with the canary's bug. `crash` applies the effect of a process crash.
class canary_disk : public storage::wrapping_store {
 public:
  using wrapping_store::wrapping_store;
  virtual void crash() {}
};
std::shared_ptr<canary_disk> make_canary_disk(std::shared_ptr<storage::store> below, canary c);

/// A store whose may_contain() has false negatives.
std::shared_ptr<storage::store> make_denying_store(std::shared_ptr<storage::store> below);

/// Lets the steps of asks be seen before their chains have committed. All arguments outlive it.
class leaking_intents {
 public:
  leaking_intents(canary c, const system_declaration& system, decision_log& log) : canary_(c), system_(system), log_(log) {}
  /// For runtime_settings::run_rule.
  result<outcome> run_rule(const actors::rule_call& call);
  /// Adds the steps to each list that has been answered since the last call.
  void show_in(const std::vector<exchange_ptr>& all);

 private:
  struct asked_step {
    std::uint64_t version = 0;  // before it
    trace_context trace;
    value after;
  };

  const canary canary_;
  const system_declaration& system_;
  decision_log& log_;
  std::size_t shown_in_ = 0;                                                  // exchanges
  std::map<std::pair<std::uint16_t, std::uint64_t>, asked_step> last_steps_;  // by context and number
};

/// The canary read_old_state. The log outlives it.
class stale_reads {
 public:
  explicit stale_reads(decision_log& log) : log_(log) {}
  /// For runtime_settings::run_rule.
  result<outcome> run_rule(const actors::rule_call& call);

 private:
  decision_log& log_;
  std::map<std::pair<std::uint16_t, std::uint64_t>, std::map<std::uint64_t, value>> states_;  // by context and number, then by version
};

/// Breaks the system's own rules, where the canary is one of those.
void break_rules(system_declaration& system, canary c);

}  // namespace crema::sim
