#include "actors/entity/attempt_runner.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "actors/entity/ask_rounds.hpp"
#include "actors/entity/step_recorder.hpp"
#include "actors/transactions/steps/outcomes.hpp"
#include "core/messages/forgotten.hpp"
#include "kernel/probes.hpp"

namespace crema::actors {

namespace {

using kernel::lock_reason;
using kernel::lock_table;
using verdict = kernel::attempt::verdict;

verdict verdict_of(const result<outcome>& o) {
  if (!o) return is_operational_error(o.why().kind) ? verdict::fails : verdict::rejects;
  return !o->asks.empty() ? verdict::asks : changes_nothing(o) ? verdict::answers : verdict::steps;
}

// An entity that decides a batch of asks never waits, and so cannot ask either.
bool needs_own_actor(kernel::attempt::effect what) {
  using enum kernel::attempt::effect;
  return what == wait || what == ask || what == check_constraints || what == invalidate_row || what == finalize_own_steps;
}

}  // namespace

attempt_runner::attempt_runner(entity_context& entity, delivery_ptr& d, decision_ptr& decision, const open_decision* open,
                               const kernel::wait_queue* queue)
    : e_(entity),
      shared_(entity.shared),
      d_(d),
      decision_(decision),
      attempt_(describe_command(), look_at_aggregate(open, queue)),
      references_(*shared_.references, &shared_.transactions.copies(), this),
      searches_(decision ? decision->searches.get() : nullptr),
      transaction_(entity, d, decision) {
  if (searches_ != nullptr) searches_->pending = {};
}

// A named timer may not overlap, because an intent may cancel it. A change of reference data locks its row in all shards anyway.
kernel::attempt::command attempt_runner::describe_command() const {
  using enum kernel::attempt::command::kind;
  const auto& d = *d_;
  const auto& context = e_.declaration();
  auto is = d.is<delivery::ask>() ? ask : direct;
  if (const auto* const step = is == ask ? d.payload.as<prepare_step>() : nullptr)
    is = step->will_commit ? prepare_for_commit : prepare_for_rejection;
  const bool may_overlap =
      context.may_overlap(d.payload.type()) && !d.is_named_timer() && !d.has_looked_up && !d.forbids_overlap && !is_looked_up(context);
  return {is, may_overlap, decision_ ? decision_->transaction.get() : d.transaction().get(), decision_.get(), d.age};
}

kernel::attempt::situation attempt_runner::look_at_aggregate(const open_decision* open, const kernel::wait_queue* queue) {
  e_.take_latch();
  const auto* const of = decision_ ? decision_->transaction.get() : d_->transaction().get();
  const auto seen = e_.lock ? shared_.transactions.snapshot(*e_.lock, of, e_.state) : kernel::lock_view{};
  if (seen.has_own_tentative && !seen.has_others) e_.state = tentative().pending_state();
  const auto& context = e_.declaration();
  return {e_.lock.get(),
          seen,
          open,
          queue,
          shared_.transactions.has_locked_ranges(context.index),
          is_looked_up(context) ? shared_.settings.place.shards : 0};
}

attempt_runner::progress attempt_runner::run() {
  if (decision_ && d_->payload.as<prepare_step>() != nullptr) return finish_preparation();
  for (next step = attempt_.begin();; step = perform(std::get<effect>(step))) {
    if (const auto* const end = std::get_if<progress>(&step)) return *end;
    if (e_.is_batching() && needs_own_actor(std::get<effect>(step))) return progress::must_wait;
  }
}

kernel::blocked_attempt attempt_runner::blocked() {
  const auto* const asker = d_->is<delivery::ask>() ? d_->as<delivery::ask>().asker.get() : nullptr;
  return shared_.transactions.with([&](kernel::protocol& shard) { return attempt_.blocked(shard, asker); });
}

attempt_runner::next attempt_runner::perform(effect what) {
  switch (what) {
    case effect::run_rule: return run_rule();
    case effect::run_rule_on_pending: return run_rule_on_pending();
    case effect::compare_with_intents: return compare_with_intents();
    case effect::check_readers: {
      if (!next_) next_ = e_.steps().folded(e_.state.fields, decided()->events);
      const auto conflict = conflict_with_readers(e_.state, *decided(), next_);
      return conflict ? *conflict : attempt_.on_done();
    }
    case effect::lock_lookups: return lock_lookups();
    case effect::check_result: return check_result();
    case effect::check_constraints: return check_constraints();
    case effect::lock_answer: return lock_answer();
    case effect::invalidate_row: return invalidate_row();
    case effect::check_predecessors: return check_predecessors();
    case effect::finalize_own_steps: {
      const auto failed = prepare_steps(lock_table::preparation::exclusively);
      return failed == next(progress::done) ? progress::outdated : failed;
    }
    case effect::prepare_own_steps: return prepare_own_steps();
    case effect::ask: return is_searching() ? await_searches() : ask();
    case effect::invalidate_copies:
      return ask_rounds(e_, *d_, transaction_.ensure_decision()).invalidate_copies(row_name_of(e_.declaration(), e_.self()))
                 ? progress::awaits_replies
                 : progress::outdated;
    case effect::prepare: ask_rounds(e_, *d_, *decision_).prepare(decided() && !decision_->rejected); return progress::awaits_replies;
    case effect::validate:
      if (!lock_last_step()) return progress::outdated;
      ask_rounds(e_, *d_, *decision_).validate();
      return progress::awaits_replies;
    case effect::conclude: return conclude();
    case effect::wait: return progress::must_wait;
    case effect::give_up: break;
  }
  return progress::given_up;
}

// The rule

given attempt_runner::inputs_at(timestamp at, std::size_t replies, const storage::step_seed& seed) {
  if (searches_ != nullptr) searches_->rewind();
  if (seed) references_.derive_tokens_from(seed.derive("tokens " + std::to_string(replies)));
  const auto seen = decision_ ? std::span<const value>(decision_->replies).first(replies) : std::span<const value>();
  return {at, {}, static_cast<std::int64_t>(e_.identity.id), false, nullptr, seen, &references_, d_->principal};
}

attempt_runner::next attempt_runner::run_rule() {
  auto& d = *d_;
  if (d.is_named_timer() && shared_.dispatcher.timer_names().is_cancelled(d.ref())) {
    shared_.dispatcher.acknowledge(d);
    return progress::done;
  }
  if (e_.declaration().is_reference_data) shared_.references->refresh_if_stale();
  if (e_.state.version > 0) e_.note_stored_data(d);
  if (d.is<delivery::request>() && !d.as<delivery::request>().kept.empty())
    d.payload = with_kept_fields(d.payload, d.as<delivery::request>().kept, e_.state.fields);
  if (decision_ && !past_runs_hold(e_.state, d.payload, d.seed)) return refute();
  now_ = shared_.records.now();
  rule_time_ = searches_ != nullptr ? searches_->now : now_;
  const auto round = decision_ ? decision_->replies.size() : 0;
  if (searches_ != nullptr) references_.repeat_tokens(searches_->tokens_round == round ? searches_->tokens : std::vector<std::string>());
  decided_.emplace(*this);
  if (references_.was_used()) d.has_looked_up = d.uses_stored_data = true;
  if (searches_ != nullptr) std::tie(searches_->tokens, searches_->tokens_round) = std::tie(references_.tokens(), round);
  if (const auto& why = search_rejection_ ? search_rejection_ : references_.failure(); why && !is_searching()) {
    if (is_operational_error(why->kind)) return fail(*why);
    decided() = *why;
  }
  const auto is = is_searching() ? verdict::asks : verdict_of(decided());
  if (e_.declaration().checks_steps() && (is == verdict::steps || is == verdict::answers)) checks_ = checks_of_decision();
  return attempt_.on_decided({is, is == verdict::steps && !decided()->events.empty(), !references_.reads().rows.empty(),
                              !references_.was_used(), !checks_.empty()});
}

// Ends the command, because data that it needs cannot be read at present.
attempt_runner::progress attempt_runner::fail(const rejection& why) {
  if (e_.is_batching()) return progress::must_wait;
  if (decision_) decision_->abort();
  e_.record_handled(*d_, true, name_of(why.kind));
  d_->is_durable() ? e_.report_failure(std::move(d_), why.detail, handler_failed::cause::participant_unavailable)
                   : step_recorder(e_).reject(d_, why);
  return progress::done;
}

// If a participant has rejected an ask, the rule is not run again: the result is that rejection, or the events that the rule has named with
// `recording_if_rejected`.
result<outcome> attempt_runner::run_or_overrule() {
  const auto& d = *d_;
  if (decision_ && decision_->rejected) {
    if (!decision_->is_coordinator || decision_->if_rejected.empty()) return *decision_->rejected;
    outcome failure;
    failure.events = decision_->if_rejected;
    return failure;
  }
  const auto inputs = inputs_at(rule_time_, decision_ ? decision_->replies.size() : 0, d.seed);
  if (inputs.replies.empty()) {
    if (auto why = e_.checks().precondition(d)) return std::move(*why);
    // An erasure gives an aggregate a new key, and sends `announce_erasure` to that new key. The message is stored before the key is
    // changed. If a crash came in between, no aggregate has the new key, and there is nothing to do.
    if (e_.state.version == 0 && d.payload.as<announce_erasure>() != nullptr) return nothing();
  }
  return e_.steps().decide(e_.state, d.payload, inputs, e_.own_span);
}

result<outcome> attempt_runner::decide() {
  auto o = run_or_overrule();
  const bool is_first_round = !decision_ || (decision_->replies.empty() && !decision_->rejected);
  if (auto why = o && is_first_round ? e_.checks().check_decision(*d_, *o) : std::nullopt) o = std::move(*why);
  return o;
}

// Whether the rule would have done the same if it had got the final replies at once.
bool attempt_runner::past_runs_hold(const aggregate_state& state, const value& command, const storage::step_seed& seed) try {
  if (!decision_->has_revised_replies) return true;
  may_search_ = false;
  const bool hold = std::ranges::all_of(decision_->past_runs, [&](const open_decision::past_run& past) {
    return are_same_outcomes(past.decided, e_.steps().check(state, command, inputs_at(past.at, past.replies, seed))) && !is_suspended_;
  });
  may_search_ = true;
  return hold;
} catch (const std::exception&) { return false; }  // an attempt without overlap reports the exception

attempt_runner::progress attempt_runner::refute() {
  kernel::reach(kernel::probe::overlap_refuted);
  transaction_.get()->note(kernel::setback::refuted_overlap);
  return progress::given_up;
}

// Conflicts

// A command that may overlap has been decided on the committed state, and is now decided on the state with the intents. If the two results
// agree, the command will probably hold however the other transactions end. An ask keeps the second decision, because its intent will
// follow the others. Any other command keeps the first, because it is recorded at once.
attempt_runner::next attempt_runner::run_rule_on_pending() {
  e_.note_stored_data(*d_);
  auto other_state = std::exchange(e_.state, tentative().pending_state());
  may_search_ = false;
  auto other = decide();
  if (references_.was_used()) d_->has_looked_up = true;
  if (references_.was_used() || !are_same_kind(decided(), other)) return attempt_.on_conflict(lock_reason::intents);
  if (d_->is<delivery::ask>()) {
    std::swap(decided(), other);
    next_ = {};
    if (e_.declaration().checks_steps() && decided() && !checks_of_decision().empty()) return attempt_.on_conflict(lock_reason::intents);
  } else {
    std::swap(e_.state, other_state);
  }
  // The other decision's state may be the one that the aggregate reaches. It is cheaper to wait for its readers now than to repeat later.
  if (!other || other->events.empty() || !attempt_.seen().has_readers) return attempt_.on_done();
  const auto conflict = conflict_with_readers(other_state, *other, e_.steps().folded(other_state.fields, other->events));
  return conflict ? *conflict : attempt_.on_done();
}

// A reader cannot simply ignore another transaction's intent, because that transaction may already have committed in another shard.
attempt_runner::next attempt_runner::compare_with_intents() {
  const auto read = read_of_result();
  for (const auto& [state, after] : tentative().possible_states()) {
    if (state.is_same(e_.state) || holds_on(read, state, e_.steps())) continue;
    // Wait only for the transaction that changes the answer. An edge to any other could make the deadlock search find a false cycle.
    if (!after) return progress::outdated;
    return attempt_.on_conflict(lock_reason::intents, {after});
  }
  return attempt_.on_done();
}

std::optional<attempt_runner::effect> attempt_runner::conflict_with_readers(const aggregate_state& before, const outcome& o,
                                                                            const value& after) {
  auto& transactions = shared_.transactions;
  const auto rules = e_.steps();
  const kernel::state_change change{before, rules.state_after(before, o.events.size(), after)};
  std::vector<transaction_ptr> blockers;
  if (attempt_.seen().has_readers)
    for (const auto& read : transactions.with([&](kernel::protocol&) { return lock_table::readers_of(*e_.lock, transaction_.get()); }))
      if (!holds_on(*read, change.after, rules)) blockers.push_back(read->owner);
  if (!blockers.empty()) return attempt_.on_conflict(lock_reason::readers, std::move(blockers));
  if (!transactions.has_locked_ranges(rules.context().index)) return std::nullopt;
  blockers = transactions.with(
      [&, subject = e_.self()](kernel::protocol& shard) { return shard.locks.ranges.searchers_of(subject, change, transaction_.get()); });
  if (blockers.empty()) return std::nullopt;
  if (!e_.is_batching() && !attempt_.seen().has_others) transaction_.announce(kernel::announcement::kind::step, change);
  return attempt_.on_conflict(lock_reason::locked_range, std::move(blockers));
}

// A command that needs no transaction takes no lock. Its commit checks the rows once more instead.
attempt_runner::next attempt_runner::lock_lookups() {
  const auto is = is_searching() ? verdict::asks : verdict_of(decided());
  const bool changes_row = is == verdict::steps && is_looked_up(e_.declaration()) && !decided()->events.empty();
  // Folded first, because the watchdog could not end the transaction if the application's code did not return.
  if (changes_row && !next_) next_ = e_.steps().folded(e_.state.fields, decided()->events);
  if (is == verdict::asks || changes_row || !checks_.empty()) transaction_.ensure_begun();
  const bool is_shrinking = decision_ && decision_->is_shrinking();
  auto found = shared_.transactions.with([&](kernel::protocol& shard) -> kernel::copy_locks::lookup_result {
    if (is_shrinking && !kernel::copy_locks::holds(*transaction_.get(), references_.reads())) return {false, {decision_->transaction}};
    return shard.copies.lock(transaction_.get(), references_.reads());
  });
  if (found.blockers.empty()) return found.is_outdated ? next(progress::outdated) : attempt_.on_done();
  const auto is_down = [&](const transaction_ptr& t) { return t->is_stand_in() && shared_.partners->network().is_down(t->id.shard); };
  const auto down =
      shared_.partners && !d_->is_durable() && !e_.is_batching() ? std::ranges::find_if(found.blockers, is_down) : found.blockers.end();
  if (down == found.blockers.end()) return attempt_.on_conflict(lock_reason::reference_row, std::move(found.blockers));
  e_.record_handled(*d_, true, name_of(rejection_kind::overloaded));
  step_recorder(e_).reject(d_, copy_is_not_current(shared_.system, {(*down)->id.shard, shared_.settings.place.shards}));
  return progress::done;
}

attempt_runner::next attempt_runner::check_result() {
  auto& d = *d_;
  // A fenced aggregate has an unreliable state after a loss of data. An ask that only reads it is allowed. If the rule has changed the
  // state or rejected the ask, that result is replaced with the error `fenced`.
  if (d.is<delivery::ask>() && !changes_nothing(decided()))
    if (auto ruling = shared_.open_items.rule_on(d, e_.identity.id); ruling.is == open_item_guard::ruling::action::reject)
      decided() = rejection{rejection_kind::fenced, std::move(ruling.why), {}};
  if (decided() && !next_) next_ = e_.steps().folded(e_.state.fields, decided()->events);
  const bool records_rejection = decision_ && decision_->rejected;
  if (auto why = decided() && !records_rejection ? e_.checks().postcondition(d, *decided(), next_) : std::nullopt) {
    // A durable message has no caller that could get the rejection, so the exception makes it a dead letter.
    if (d.is_durable()) throw std::length_error(why->detail);
    decided() = std::move(*why);
  }
  return attempt_.on_checked(verdict_of(decided()));
}

kernel::read_lock attempt_runner::read_of_result() {
  const auto& ask = d_->as<delivery::ask>();
  return {e_.lock,
          ask.transaction,
          ask.has_asked || d_->has_looked_up ? value() : d_->payload,
          decided() ? decided()->answer : value(),
          decided() ? std::nullopt : std::optional(decided().why().kind),
          now_,
          d_->principal};
}

attempt_runner::next attempt_runner::lock_answer() {
  if (!e_.ensure_lock()) return progress::done;
  // A rejection may rest on the step of a parallel ask whose reply is still tentative, and which the coordinator will no longer await.
  const auto is_here = [&](const auto& kept) {
    return kept->path->last.context == e_.lock->subject.context && kept->path->last.aggregate == e_.identity.id;
  };
  if (!decided() && attempt_.seen().has_own &&
      shared_.transactions.with([&](kernel::protocol&) { return std::ranges::any_of(transaction_.get()->provisional_decisions, is_here); }))
    return refute();
  auto read = std::make_shared<const kernel::read_lock>(read_of_result());
  if (!shared_.transactions.with(
          [&](kernel::protocol&) { return e_.lock->added == attempt_.seen().added && lock_table::add_read(std::move(read), &e_); }))
    return progress::outdated;
  return attempt_.on_done();
}

attempt_runner::next attempt_runner::invalidate_row() {
  // A coordinator keeps the row invalid while it waits, so its transaction must outlive this attempt.
  if (!d_->is<delivery::ask>()) transaction_.ensure_decision();
  const auto& context = e_.declaration();
  auto readers = shared_.transactions.with([&, row = row_name_of(context, e_.self())](kernel::protocol& shard) {
    return shard.copies.invalidate(*transaction_.get(), shard.transactions.here(), context.index, row);
  });
  return readers.empty() ? attempt_.on_done() : attempt_.on_conflict(lock_reason::reference_row, std::move(readers));
}

attempt_runner::next attempt_runner::check_predecessors() {
  auto open = shared_.transactions.with([&](kernel::protocol&) { return kernel::coordinator::open_predecessors(*transaction_.get()); });
  if (transaction_.get()->has_setback()) return progress::given_up;
  return open.empty() ? attempt_.on_done() : attempt_.on_conflict(lock_reason::predecessors, std::move(open));
}

// The runtime's own asks

attempt_runner::next attempt_runner::prepare_steps(lock_table::preparation how) {
  switch (tentative().prepare(*transaction_.get(), how, e_.steps())) {
    case tentative_steps::preparation_result::done: return progress::done;
    case tentative_steps::preparation_result::outdated: return progress::outdated;
    case tentative_steps::preparation_result::refuted: break;
  }
  return refute();
}

// The token names either a tentative step, or a decision that has used the tentative replies of its own participants. Such a decision is
// opened again, and passes the preparation on.
attempt_runner::next attempt_runner::prepare_own_steps() {
  const auto& asked = *d_->payload.as<prepare_step>();
  const auto token = static_cast<std::uint64_t>(asked.token);
  auto& t = *transaction_.get();
  std::optional<value> answer;
  const auto look_up_token = [&](kernel::protocol&) {
    const auto step = std::ranges::find(t.intents, token, [](const auto& i) { return i->token; });
    if (step != t.intents.end()) {
      if ((*step)->is != kernel::intent::stage::tentative) answer = (*step)->answer;
      return true;
    }
    auto& kept = t.provisional_decisions;
    const auto found = std::ranges::find(kept, token, [](const auto& k) { return open_decision::of(*k).ended_on.token; });
    if (found == kept.end()) return false;
    decision_.reset(&open_decision::of(*found->release()));
    kept.erase(found);
    return true;
  };
  if (!shared_.transactions.with(look_up_token)) {
    t.note(kernel::setback::lost_work);
    return progress::given_up;
  }
  if (decision_) {
    d_->as<delivery::ask>().has_asked = true;
    ask_rounds(e_, *d_, *decision_).prepare(asked.will_commit);
    return progress::awaits_replies;
  }
  if (!answer) {
    const auto prepared = prepare_steps(asked.will_commit ? lock_table::preparation::for_commit : lock_table::preparation::for_rejection);
    if (prepared != next(progress::done)) return prepared;
    shared_.transactions.with(look_up_token);
  }
  if (!answer) return progress::outdated;  // the transaction has ended
  step_recorder(e_).reply(*d_, std::move(*answer));
  return progress::done;
}

attempt_runner::progress attempt_runner::finish_preparation() {
  const auto& basis = decision_->ended_on;
  const auto lock_new_lookups = [&](kernel::protocol& shard) {
    return shard.copies.lock(transaction_.get(), references_.reads()).is_locked();
  };
  if (!past_runs_hold(basis.state, basis.command, basis.seed) || (references_.was_used() && !shared_.transactions.with(lock_new_lookups)))
    return refute();
  step_recorder(e_).reply(*d_, basis.answer);
  return progress::done;
}

// Asking and concluding

// All asks are validated before the first is sent, so either all of them are sent or none.
attempt_runner::next attempt_runner::ask() {
  auto receivers = ask_rounds::receivers_of(e_, *decided());
  auto& c = transaction_.ensure_decision();
  if (e_.declaration().is_referenced && !e_.state.exists() && !std::exchange(c.has_promised, true))
    transaction_.announce(kernel::announcement::kind::promise, {{}, {e_.state.fields, 1, 0, {}, false}});
  if (!c.unprepared.empty()) c.past_runs.push_back({rule_time_, c.replies.size(), decided()});
  ask_rounds(e_, *d_, c).ask_for_rule(std::move(receivers), std::move(*decided()));
  return progress::awaits_replies;
}

attempt_runner::next attempt_runner::conclude() {
  if (d_->is<delivery::ask>()) return conclude_ask();
  if (!decided() || (decision_ && decision_->rejected)) return conclude_rejection();
  const auto& of = transaction_.to_commit();
  auto* const unlocked = !of && !references_.reads().rows.empty() ? &references_.reads() : nullptr;
  const bool has_unprepared = decision_ && !decision_->unprepared.empty();
  if (const auto needed = has_unprepared ? rebase_tentative_steps() : std::nullopt) return *needed;
  const auto status = step_recorder(e_).commit(d_, {*decided(), std::move(next_), now_},
                                               {of, e_.lock, attempt_.seen(), has_unprepared, unlocked, e_.decides_lines ? &e_ : nullptr});
  return status == step_recorder::status::done ? progress::done : progress::outdated;
}

// Within one shard, the coordinator brings the tentative steps up to date itself, which is much cheaper than a round of prepare_step. That
// reserves nothing, so it may have to be repeated, but only because another transaction has committed. Returns nullopt if the steps are
// exact.
std::optional<attempt_runner::next> attempt_runner::rebase_tentative_steps() {
  auto& c = *decision_;
  auto& t = *c.transaction;
  std::vector<lock_ptr> locks;
  const bool are_exact = shared_.transactions.with([&](kernel::protocol&) {
    if (lock_table::are_exact(t)) return true;
    for (const auto& i : t.intents)
      if (!t.has_revised_steps && i->is == kernel::intent::stage::tentative && std::ranges::count(locks, i->lock) == 0)
        locks.push_back(i->lock);
    return false;
  });
  if (are_exact) return std::nullopt;
  std::vector<tentative_steps::revised_reply> revised;
  bool is_rebased = !locks.empty() && std::ranges::all_of(locks, [&](const lock_ptr& lock) {
    return tentative_steps(shared_, shared_.transactions, *lock).rebase(t, revised);
  });
  for (auto& [token, answer] : revised) {
    const auto own_ask = std::ranges::find(c.unprepared, token, [](const auto& r) { return r.reply.token; });
    if (own_ask != c.unprepared.end()) {
      c.replies[own_ask->index] = std::move(answer);
      c.has_revised_replies = true;
    } else {  // a participant has made that ask, and must check its decision
      shared_.transactions.with([&](kernel::protocol&) { t.has_revised_steps = true; });
      is_rebased = false;
    }
  }
  return is_rebased ? next(progress::outdated) : attempt_.on_inexact();
}

attempt_runner::next attempt_runner::conclude_ask() {
  step_recorder recorder(e_);
  auto& d = *d_;
  const bool is_provisional = decision_ && !decision_->unprepared.empty() && verdict_of(decided()) != verdict::fails;
  // The result is copied now, because its events move into the intent.
  if (is_provisional && !decision_->rejected) decision_->past_runs.push_back({rule_time_, decision_->replies.size(), decided()});
  auto answer = decided() ? reply_of(*decided()) : value();
  if (verdict_of(decided()) == verdict::steps) {
    if (!e_.ensure_lock()) return progress::done;
    const auto added = recorder.add_intent(d_, {*decided(), std::move(next_), now_}, attempt_.seen(), attempt_.is_tentative());
    if (added == step_recorder::status::done) return progress::done;
    if (added != step_recorder::status::added) {
      if (is_provisional) decision_->past_runs.pop_back();
      return progress::outdated;
    }
  } else if (const auto in = shared_.settings.place; decided() && in.shards > 1 && e_.state.last_sequence != 0) {
    // With several shards, store the aggregate's last record as a cause, so that this read is ordered after that record. With one shard,
    // the order of the journal already shows this.
    d.causes.push_back({in.shard, e_.state.last_sequence});
  }
  if (transaction_.get()->has_announced)
    shared_.transactions.with([&](kernel::protocol& shard) {
      shard.locks.ranges.withdraw(e_.declaration().index, *transaction_.get(), std::bit_cast<std::uint64_t>(d.span_id));
    });
  if (is_provisional) keep_provisional_decision(answer);
  if (!decided()) return conclude_rejection();
  recorder.reply(d, std::move(answer));
  return progress::done;
}

// The decision has used a tentative reply, so its own reply is tentative, too.
void attempt_runner::keep_provisional_decision(value answer) {
  auto& c = *decision_;
  auto& ask = d_->as<delivery::ask>();
  ask.token = kernel::tentative_reply::token_of_decision(std::bit_cast<std::uint64_t>(d_->span_id));
  c.ended_on = {ask.token, e_.state, d_->payload, std::move(answer), d_->seed};
  shared_.transactions.with([&](kernel::protocol&) {
    if (ask.transaction->is_open()) ask.transaction->provisional_decisions.push_back(std::move(decision_));
  });
}

attempt_runner::next attempt_runner::conclude_rejection() {
  const bool records_rejection = static_cast<bool>(decided());
  // A step is recorded only by a transaction that has invalidated its copies and checked its constraints, and this one must abort its other
  // steps.
  const bool needs_transaction = records_rejection && (is_looked_up(e_.declaration()) || !checks_.empty());
  if (needs_transaction && !decision_->replies.empty()) {
    decision_ = decision_->abort_to_record(*decision_->rejected, e_.watcher());
    return progress::outdated;
  }
  if (decision_ && !needs_transaction) decision_->abort();
  auto why = records_rejection ? *decision_->rejected : std::move(decided().why());
  e_.record_handled(*d_, records_rejection && is_operational_error(why.kind), name_of(why.kind));
  step_recorder recorder(e_);
  if (!records_rejection) {
    recorder.reject(d_, std::move(why));
  } else if (recorder.record_rejected_transaction(d_, {*decided(), std::move(next_), now_}, std::move(why),
                                                  needs_transaction ? decision_->transaction : nullptr) != step_recorder::status::done) {
    transaction_.get()->note(kernel::setback::late_lock);
    return progress::given_up;
  }
  return progress::done;
}

}  // namespace crema::actors
