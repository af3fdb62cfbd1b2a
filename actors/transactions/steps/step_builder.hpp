// Runs the rules of one aggregate, and turns their decisions into records. Entities and the transaction_manager make every call of the
// application's code through this class, so that the watchdog and the crash handler know which step is running.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <crema/child_address.hpp>
#include "actors/transactions/steps/step_dependencies.hpp"
#include "core/base/process/step.hpp"
#include "kernel/aggregate_state.hpp"

namespace crema::actors {

using kernel::aggregate_state;

/// A decision that is ready to be appended.
struct built_step : kernel::state_change {
  append_request request = {};
  /// How many messages at the end of the record are the timers and calls that the rule itself requested.
  std::size_t effects = 0;
};

/// The addresses of the child aggregates that the record's messages create.
std::vector<child_address> children_created_by(const storage::journal_record& r, const system_declaration& system);

/// All constructor arguments must outlive the builder. Each method passes on any exception from the application's code.
class step_builder {
 public:
  step_builder(const step_dependencies& shared, const context_declaration& context, const process::step_label& label)
      : shared_(shared), context_(context), label_(label) {}

  const context_declaration& context() const noexcept { return context_; }
  template <class Code>
  decltype(auto) run(const Code& code) const {
    return process::run_step(label_, code);
  }
  /// Runs the command's rule on `state`. This function sets `inputs.local`, `inputs.exists` and `inputs.settings` itself.
  result<outcome> decide(const aggregate_state& state, const value& command, given inputs, const trace_context& trace) const;
  /// Like decide(), to see whether a result would change. This bypasses the hook `run_rule`, so simulation tests do not see it as a real
  /// decision.
  result<outcome> check(const aggregate_state& state, const value& command, given inputs) const;
  /// Like check(), for a rule that has had no replies. Returns nullopt if the rule looks up reference data.
  std::optional<result<outcome>> decide_hypothetically(std::uint64_t id, const aggregate_state& state, const value& command, timestamp at,
                                                       const crema::principal& by) const;
  value folded(const value& state, const std::vector<value>& events) const;
  /// Builds the aggregate_state that follows `before`. `events` is the number of new events, and `next` has the fields with these events
  /// applied.
  aggregate_state state_after(const aggregate_state& before, std::size_t events, value next) const;
  bool satisfies(const state_predicate& predicate, const value& state) const;
  std::string key_of(const context_declaration& receiver, const value& command) const;

  /// Builds the messages for the decision's timers and calls. Only the header of `r`, such as its subject and time, needs to be set.
  std::vector<storage::stored_message> effects_of(const storage::journal_record& r, const outcome& o) const;
  /// Completes the record `r`, of which only the header is set, with the events, their messages and the new state row. `next` has the
  /// fields of `before` with the events applied.
  built_step build(std::shared_ptr<storage::journal_record> r, const aggregate_state& before, std::vector<value> events, value next,
                   std::vector<storage::stored_message> effects) const;

 private:
  void add_consequences(storage::journal_record& r, const value& event, storage::seed_sequence& seeds) const;
  void add_commands(storage::journal_record& r, const policy_declaration& p, const value& event, const event_meta& meta,
                    storage::seed_sequence& seeds) const;
  storage::stored_message call_of(const storage::journal_record& r, const call_request& c, const storage::step_seed& seed) const;
  std::uint64_t allocate_child(const storage::journal_record& of_parent, const context_declaration& child, const value& command) const;

  const step_dependencies& shared_;
  const context_declaration& context_;
  const process::step_label& label_;
};

}  // namespace crema::actors
