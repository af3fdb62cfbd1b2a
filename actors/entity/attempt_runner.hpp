#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "actors/entity/attempt_transaction.hpp"
#include "actors/entity/entity_context.hpp"
#include "actors/transactions/open_decision.hpp"
#include "actors/transactions/search/step_checks.hpp"
#include "actors/transactions/tentative_steps.hpp"
#include "kernel/attempt.hpp"

namespace crema::actors {

/// Performs the effects of one kernel::attempt: runs the rule, takes the locks, sends the asks, and records the step. The constructor's
/// arguments must outlive this object. Each method passes on any exception from the application's code.
// NOLINTNEXTLINE(cppcoreguidelines-virtual-class-destructor): the class is final, and its base is private
class attempt_runner final : rule_searches {
 public:
  enum class progress : std::uint8_t {
    done,
    must_wait,       ///< see blocked(). For an entry of a batch: the ask needs its aggregate's own actor
    outdated,        ///< nothing was done, and another attempt may succeed
    awaits_replies,  ///< the decision has begun a round of asks
    given_up,        ///< this attempt of the transaction cannot commit; its setback is noted
  };

  /// `decision` is that of the command `d`, and is created if the command needs one. `open` is the decision of another command, which waits
  /// for replies, and `queue` has the waiting commands. Both may be null.
  attempt_runner(entity_context& entity, delivery_ptr& d, decision_ptr& decision, const open_decision* open,
                 const kernel::wait_queue* queue);

  progress run();
  kernel::blocked_attempt blocked();

 private:
  using effect = kernel::attempt::effect;
  using next = std::variant<effect, progress>;
  // Lets the rule construct its result in place. A move would cost as much as a short rule.
  struct rule_result {
    explicit rule_result(attempt_runner& of) : decided(of.decide()) {}
    result<outcome> decided;
  };

  kernel::attempt::command describe_command() const;
  kernel::attempt::situation look_at_aggregate(const open_decision* open, const kernel::wait_queue* queue);
  next perform(effect what);
  next run_rule();
  result<outcome> run_or_overrule();
  result<outcome> decide();
  bool past_runs_hold(const aggregate_state& state, const value& command, const storage::step_seed& seed);
  next run_rule_on_pending();
  next compare_with_intents();
  std::optional<effect> conflict_with_readers(const aggregate_state& before, const outcome& o, const value& after);
  next lock_lookups();
  next check_result();
  next lock_answer();
  next invalidate_row();
  next check_predecessors();
  next prepare_steps(kernel::lock_table::preparation how);
  next prepare_own_steps();
  progress finish_preparation();
  next ask();
  next conclude();
  std::optional<next> rebase_tentative_steps();
  next conclude_ask();
  next conclude_rejection();
  void keep_provisional_decision(value answer);
  progress refute();
  progress fail(const rejection& why);

  // attempt_searches.cpp
  std::optional<std::span<const reference_row>> find(const context_declaration& context, search_request request) override;
  const command_searches::search* advance(shard_search what);
  bool is_searching() const noexcept { return searches_ != nullptr && searches_->pending.exist; }
  next await_searches();
  kernel::state_change decided_change();
  step_checks checks_of_decision();
  next check_constraints();
  bool lock_last_step();
  void keep_inputs();

  result<outcome>& decided() noexcept { return decided_->decided; }  // NOLINT(*-unchecked-optional-access): the attempt runs the rule first
  given inputs_at(timestamp at, std::size_t replies, const storage::step_seed& seed);
  kernel::read_lock read_of_result();
  tentative_steps tentative() const { return {shared_, shared_.transactions, *e_.lock}; }

  entity_context& e_;
  const entity_dependencies& shared_;
  delivery_ptr& d_;
  decision_ptr& decision_;
  kernel::attempt attempt_;
  reference_data::reading references_;
  timestamp now_;
  timestamp rule_time_;  // earlier than now_ if the command has searched in an earlier attempt
  command_searches* searches_ = nullptr;
  bool may_search_ = true;                     // false while the rule runs on a state or with replies that are not the present ones
  bool is_suspended_ = false;                  // whether a search has ended a run of the rule
  std::optional<rejection> search_rejection_;  // why the rule's last search has no result
  step_checks checks_;
  std::optional<rule_result> decided_;
  value next_;  // the aggregate's fields after the decided events; empty until they are needed
  // Last, so that an unfinished transaction is aborted before anything else of the attempt is destroyed.
  attempt_transaction transaction_;
};

}  // namespace crema::actors
