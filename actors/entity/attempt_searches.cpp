// How an attempt performs the searches of its rule, and checks the constraints of its step (docs/reference/searches.md).
#include <utility>

#include "actors/entity/ask_rounds.hpp"
#include "actors/entity/attempt_runner.hpp"

namespace crema::actors {

// Later runs of the rule get the time and the tokens of this run.
void attempt_runner::keep_inputs() {
  if (searches_ == nullptr) searches_ = &transaction_.begin_searches(rule_time_);
  std::tie(searches_->tokens, searches_->tokens_round) = std::pair(references_.tokens(), decision_ ? decision_->replies.size() : 0);
}

// A coordinator's locks belong to its decision at once, so that the watchdog can release them if the rule does not return.
const command_searches::search* attempt_runner::advance(shard_search what) {
  if (may_search_ && !d_->is<delivery::ask>()) transaction_.ensure_decision();
  if (searches_ == nullptr) keep_inputs();
  const bool may_lock = may_search_ && !(decision_ && decision_->is_shrinking());
  return searches_->advance(std::move(what), decision_ ? decision_->replies.size() : 0, may_lock ? transaction_.get() : nullptr, *d_);
}

std::optional<std::span<const reference_row>> attempt_runner::find(const context_declaration& context, search_request request) {
  if (!context.is_searched) throw std::logic_error("a rule searches '" + context.name + "', but was loaded after the system was declared");
  request.is_for_update = request.is_for_update || d_->was_deadlocked;
  const auto* const found = is_suspended_ ? nullptr : advance({&context, std::move(request)});
  if (found != nullptr && !found->rejected) return found->rows;
  if (found != nullptr) search_rejection_ = found->rejected;
  is_suspended_ = true;
  return std::nullopt;
}

attempt_runner::next attempt_runner::await_searches() {
  auto& pending = searches_->pending;
  if (transaction_.get()->has_setback()) return progress::given_up;
  if (!pending.blockers.empty()) return attempt_.on_conflict(kernel::lock_reason::locked_range, std::move(pending.blockers));
  if (pending.asks.empty()) return progress::outdated;  // the transaction has ended
  ask_rounds(e_, *d_, transaction_.ensure_decision()).search();
  return progress::awaits_replies;
}

kernel::state_change attempt_runner::decided_change() {
  const auto& events = decided()->events;
  if (events.empty()) return {e_.state, e_.state};
  if (!next_) next_ = e_.steps().folded(e_.state.fields, events);
  return {e_.state, e_.steps().state_after(e_.state, events.size(), next_)};
}

step_checks attempt_runner::checks_of_decision() {
  if (d_->payload.as<crema::check_constraints>() != nullptr && e_.state.exists())
    return {std::nullopt, checks_of_values(shared_.system, e_.declaration(), {}, {e_.identity.id, e_.identity.key, e_.state.fields})};
  const bool has_promised = decision_ && decision_->has_promised && !decision_->rejected;
  if (decided()->events.empty() && !has_promised) return {};
  return step_checks::of(shared_.locations, e_.self(), decided_change(), has_promised);
}

// The checks go to other shards together. The first violation in their order is reported, so that the response is the same in any layout.
attempt_runner::next attempt_runner::check_constraints() {
  using verdict = kernel::attempt::verdict;
  const auto accepted = decided()->events.empty() && !decided()->has_effects() ? verdict::answers : verdict::steps;
  // The events that record a rejection are checked in a transaction of their own (see conclude_rejection).
  if (decision_ && decision_->rejected && !decision_->replies.empty()) return attempt_.on_checked(accepted);
  e_.note_stored_data(*d_);
  d_->has_looked_up = true;
  if (d_->is<delivery::ask>() || (decision_ && !decision_->is_shrinking()))
    transaction_.announce(kernel::announcement::kind::step, decided_change());

  std::optional<rejection> why;
  if (!checks_.stray_notice || advance(*checks_.stray_notice) != nullptr)
    for (const auto& check : checks_.constraints) {
      shard_search search{check.searched, check.search, search_purpose::check};
      search.request.is_for_update = check.is == constraint_check::kind::unique && accepted == verdict::steps;
      const auto* const found = advance(std::move(search));
      if (!is_searching() && (found->rejected || check.is_violated(!found->rows.empty())))
        why = found->rejected ? *found->rejected : check.violation(e_.declaration());
      if (why || !searches_->pending.blockers.empty()) break;
    }
  keep_inputs();
  if (is_searching()) return attempt_.on_searching();
  if (!why) return attempt_.on_checked(accepted);
  if (is_operational_error(why->kind)) return fail(*why);
  decided() = decision_ && decision_->rejected ? *decision_->rejected : std::move(*why);
  return attempt_.on_checked(verdict::rejects);
}

// The rule runs once more after the validation, and must then decide the step that was announced.
bool attempt_runner::lock_last_step() {
  if (!e_.declaration().is_searched || !decided() || decided()->events.empty()) return true;
  keep_inputs();
  return transaction_.announce(kernel::announcement::kind::last_step, decided_change());
}

}  // namespace crema::actors
