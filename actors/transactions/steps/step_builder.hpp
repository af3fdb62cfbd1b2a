// Turns the decisions of one aggregate into records. Every call of its author's code goes through here.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <crema/child_address.hpp>
#include "actors/transactions/steps/aggregate_state.hpp"
#include "actors/transactions/steps/step_dependencies.hpp"
#include "core/base/process/step.hpp"

namespace crema::actors {

/// A decision that is ready to be appended.
struct prepared_step {
  append_request request = {};
  aggregate_state before = {};  ///< on which it was decided
  aggregate_state after = {};   ///< `last_sequence` and `created` are set when it is appended
  std::size_t effects = 0;      ///< how many of the record's last messages are its own timers and calls
};

/// Those that the record's messages create.
std::vector<child_address> children_created_by(const storage::journal_record& r, const system_declaration& system);

/// Whether a lookup could notice the step between these states: for reference data any event, and otherwise that the aggregate enters or
/// leaves its collection. `committed` differs from `before` if the step follows intents, which may be dropped.
inline bool changes_collection(const context_declaration& context, const aggregate_state& committed, const aggregate_state& before,
                               const aggregate_state& after) noexcept {
  if (after.version == before.version) return false;
  return context.is_reference_data || after.exists() != before.exists() || after.exists() != committed.exists();
}

/// All arguments outlive it. Each method propagates what the author's code throws.
class step_builder {
 public:
  step_builder(const step_dependencies& shared, const context_declaration& context, const process::step_label& label)
      : shared_(shared), context_(context), label_(label) {}

  const context_declaration& context() const noexcept { return context_; }
  template <class Code>
  decltype(auto) run(const Code& code) const {
    return process::run_step(label_, code);
  }
  /// `inputs.local`, `inputs.exists` and `inputs.settings` are set here.
  result<outcome> decide(const aggregate_state& state, const value& command, given inputs, const trace_context& trace) const;
  /// Runs a rule on a state that the aggregate may never have, to compare the results. The simulation does not count that as a decision.
  /// Returns nullopt if the rule makes a lookup.
  std::optional<result<outcome>> decide_hypothetically(std::uint64_t id, const aggregate_state& state, const value& command, timestamp at,
                                                       const crema::principal& by) const;
  value folded(const value& state, const std::vector<value>& events) const;
  /// `next`: `before` with that many events folded in.
  aggregate_state state_after(const aggregate_state& before, std::size_t events, value next) const;
  bool satisfies(const state_predicate& predicate, const value& state) const;
  std::string key_of(const context_declaration& receiver, const value& command) const;

  /// The messages for the decision's timers and calls. `r` has only its head, here and below.
  std::vector<storage::stored_message> effects_of(const storage::journal_record& r, const outcome& o) const;
  /// `next`: `before` with the events folded in.
  prepared_step prepare(std::shared_ptr<storage::journal_record> r, const aggregate_state& before, std::vector<value> events, value next,
                        std::vector<storage::stored_message> effects) const;

 private:
  void add_consequences(storage::journal_record& r, const value& event) const;
  void add_commands(storage::journal_record& r, const policy_declaration& p, const value& event, const event_meta& meta) const;
  storage::stored_message call_of(const storage::journal_record& r, const call_request& c) const;
  std::uint64_t allocate_child(const storage::journal_record& of_parent, const context_declaration& child, const value& command) const;

  const step_dependencies& shared_;
  const context_declaration& context_;
  const process::step_label& label_;
};

}  // namespace crema::actors
