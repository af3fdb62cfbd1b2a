#include "tests/kernel/rig/toy_attempt.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "kernel/probes.hpp"
#include "tests/kernel/rig/toy_rules.hpp"
#include "tests/kernel/rig/toy_shard.hpp"
#include "tests/kernel/rig/toy_steps.hpp"

namespace crema::kernel::rig {

namespace {

using command_kind = attempt::command::kind;
using preparation = lock_table::preparation;

attempt::verdict verdict_of(const result<outcome>& o) {
  using enum attempt::verdict;
  if (!o) return rejects;
  return !o->asks.empty() ? asks : has_step(o) ? steps : answers;
}

}  // namespace

toy_attempt::toy_attempt(toy_entity& at, toy_command& c, decision_ptr& own, const decision* open, const wait_queue* queue)
    : entity_(at),
      world_(at.shard.outside),
      kernel_(at.shard.kernel),
      lock_(*at.lock),
      command_(c),
      decision_(own),
      attempt_(describe_command(), look_at_aggregate(open, queue)) {}

attempt::command toy_attempt::describe_command() const {
  const bool may_overlap = world_.of.appends_overlap && !command_.forbids_overlap && !command_.label.empty() &&
                           step_of(world_.of, command_.label).follows == rule::append;
  return {command_.is, may_overlap, own().get(), decision_.get(), command_.age};
}

attempt::situation toy_attempt::look_at_aggregate(const decision* open, const wait_queue* queue) {
  const auto seen = lock_table::view(lock_, own().get());
  state_ = lock_.committed;
  if (seen.has_own && !seen.has_others) state_ = seen.has_own_tentative ? pending_state(lock_) : lock_table::final_state(lock_);
  if (seen.has_others && world_.has(bug::read_from_intents)) state_ = pending_state(lock_);
  return {&lock_, seen, open, queue};
}

toy_attempt::progress toy_attempt::run() {
  if (decision_ && command_.token != 0) {  // the participants of a provisional decision have prepared their steps
    if (!past_runs_hold(decision_->ended_on.label, decision_->ended_on.state)) return refute();
    command_.reply({.answer = decision_->ended_on.answer});
    return progress::done;
  }
  next step = attempt_.begin();
  while (const auto* const what = std::get_if<effect>(&step)) step = perform(*what);
  return std::get<progress>(step);
}

toy_attempt::next toy_attempt::perform(effect what) {
  switch (what) {
    case effect::run_rule: return run_rule();
    case effect::check_result: return attempt_.on_checked(verdict_of(decided_));
    case effect::run_rule_on_pending: return run_rule_on_pending();
    case effect::compare_with_intents: return compare_with_intents();
    case effect::check_readers: return check_readers(state_);
    case effect::lock_answer:
      if (!world_.has(bug::no_shared_lock))
        assert_that(lock_table::add_read(std::make_shared<const read_lock>(read_of_result()), &entity_), "no other thread interferes");
      return attempt_.on_done();
    case effect::check_predecessors: return check_predecessors();
    case effect::finalize_own_steps:
      return prepare_steps(world_.of, *own(), lock_, preparation::exclusively) ? progress::outdated : refute();
    case effect::prepare_own_steps: return prepare_own_steps();
    case effect::ask: return ask();
    case effect::prepare: return prepare(decided_ && !decision_->rejected);
    case effect::validate: return validate();
    case effect::conclude: return is_ask() ? conclude_ask() : conclude_request();
    case effect::wait: return progress::must_wait;
    case effect::give_up: return progress::given_up;
    default: fail_assertion("the toy rules use neither reference data nor searches");
  }
}

result<outcome> toy_attempt::decide_on(const aggregate_state& state) const {
  if (!decision_) return decide(world_.of, command_.label, state, {});
  if (!decision_->rejected) return decide(world_.of, command_.label, state, decision_->replies);
  if (is_ask()) return *decision_->rejected;
  return decide_on_rejection(world_.of, command_.label, state, decision_->replies, *decision_->rejected);
}

bool toy_attempt::past_runs_hold(const std::string& label, const aggregate_state& state) const {
  return !decision_->has_revised_replies || std::ranges::all_of(decision_->past_runs, [&](const decision::past_run& past) {
    return are_same_outcomes(past.decided, decide(world_.of, label, state, std::span(decision_->replies).first(past.replies)));
  });
}

toy_attempt::progress toy_attempt::refute() const {
  reach(probe::overlap_refuted);
  own()->note(setback::refuted_overlap);
  return progress::given_up;
}

toy_attempt::next toy_attempt::run_rule() {
  if (decision_ && !past_runs_hold(command_.label, state_)) return refute();
  decided_ = decide_on(state_);
  return attempt_.on_decided({verdict_of(decided_), has_step(decided_)});
}

// Only an append overlaps, and it has a step on any state.
toy_attempt::next toy_attempt::run_rule_on_pending() {
  auto other_state = pending_state(lock_);
  if (is_ask()) {
    std::swap(state_, other_state);
    decided_ = decide_on(state_);
  }
  return check_readers(other_state);
}

toy_attempt::next toy_attempt::compare_with_intents() {
  if (world_.has(bug::read_past_intents)) return attempt_.on_done();
  const auto read = read_of_result();
  pending_state(lock_);
  for (const auto* const i : lock_.intents)
    if ((i->after.fields && !holds_on(world_.of, read, i->after)) || !holds_on(world_.of, read, i->pending))
      return attempt_.on_conflict(lock_reason::intents, {i->owner->shared_from_this()});
  return attempt_.on_done();
}

toy_attempt::next toy_attempt::check_readers(const aggregate_state& before) {
  auto readers = disturbed_readers(world_.of, lock_, own().get(), folded(before, command_.label));
  if (readers.empty() || world_.has(bug::upgrade_past_readers)) return attempt_.on_done();
  return attempt_.on_conflict(lock_reason::readers, std::move(readers));
}

read_lock toy_attempt::read_of_result() const {
  return {entity_.lock, own(), decision_ ? value() : to_value(command_.label), decided_ ? decided_->answer : value(),
          decided_ ? std::nullopt : std::optional(decided_.why().kind)};
}

toy_attempt::next toy_attempt::check_predecessors() {
  if (world_.has(bug::no_predecessors)) std::erase_if(own()->predecessors, [](const transaction_ptr& p) { return !p->is_open(); });
  auto open = coordinator::open_predecessors(*own());
  if (own()->has_setback()) return progress::given_up;
  return open.empty() ? attempt_.on_done() : attempt_.on_conflict(lock_reason::predecessors, std::move(open));
}

toy_attempt::next toy_attempt::prepare_own_steps() {
  auto& t = *own();
  const bool will_commit = command_.is == command_kind::prepare_for_commit;
  if (const auto step = std::ranges::find(t.intents, command_.token, &intent::token); step != t.intents.end()) {
    const auto guess = (*step)->answer;
    if ((*step)->is == intent::stage::tentative) {
      if (!prepare_steps(world_.of, t, lock_, will_commit ? preparation::for_commit : preparation::for_rejection)) return refute();
      entity_.shard.store_intents(t);
    }
    command_.reply({.answer = world_.has(bug::no_revised_reply) ? guess : (*step)->answer});
    return progress::done;
  }
  auto& kept = t.provisional_decisions;
  const auto found = std::ranges::find(kept, command_.token, [](const auto& d) { return dynamic_cast<toy_decision&>(*d).ended_on.token; });
  if (found == kept.end()) {
    t.note(setback::lost_work);
    return progress::given_up;
  }
  decision_.reset(dynamic_cast<toy_decision*>(found->release()));
  kept.erase(found);
  return prepare(will_commit);
}

toy_attempt::progress toy_attempt::ask() {
  if (!decision_) {
    auto t = is_ask() ? command_.transaction : entity_.shard.begin(command_, entity_.watcher);
    decision_ =
        std::make_unique<toy_decision>(std::move(t), !is_ask(), decision_path{{world_.next_number(), 0, lock_.subject.id}, command_.asker});
  }
  if (!decision_->unprepared.empty()) decision_->past_runs.push_back({{}, decision_->replies.size(), decided_});
  std::vector<std::pair<shard_id, toy_request>> requests;
  for (const auto& [label, to] : decided_->asks) requests.push_back({world_.of.shard_of[*to], {command_kind::ask, *to, text_of(label)}});
  entity_.ask(*decision_, command_, decision::round::rule, requests);
  return progress::awaits_replies;
}

toy_attempt::progress toy_attempt::prepare(bool will_commit) {
  std::vector<std::pair<shard_id, toy_request>> requests;
  for (const auto& [reply, index] : decision_->unprepared)
    requests.push_back(
        {reply.shard,
         {will_commit ? command_kind::prepare_for_commit : command_kind::prepare_for_rejection, reply.from.id, {}, reply.token}});
  entity_.ask(*decision_, command_, decision::round::preparation, requests);
  return progress::awaits_replies;
}

toy_attempt::progress toy_attempt::validate() {
  std::vector<std::pair<shard_id, toy_request>> requests;
  for (const auto& read : own()->remote.reads) requests.push_back({read.shard, {.validates = read.participation}});
  entity_.ask(*decision_, command_, decision::round::validation, requests);
  return progress::awaits_replies;
}

toy_attempt::progress toy_attempt::conclude_ask() {
  auto reply = decided_ ? toy_reply{.answer = decided_->answer} : toy_reply{.rejected = decided_.why()};
  const bool is_provisional = decision_ && !decision_->unprepared.empty();
  const bool is_tentative = has_step(decided_) && attempt_.is_tentative();
  const auto unique = world_.next_number() << 2U;  // a token replaces the last two bits
  if (is_provisional) reply.tentative = {tentative_reply::token_of_decision(unique), entity_.shard.id, lock_.subject};
  if (is_tentative) reply.tentative = {tentative_reply::token_of_step(unique), entity_.shard.id, lock_.subject};
  if (has_step(decided_)) {
    auto step = std::make_unique<toy_intent>();
    step->lock = entity_.lock;
    step->label = command_.label;
    step->before = state_;
    step->after = folded(state_, command_.label);
    if (is_tentative) {
      step->is = intent::stage::tentative;
      step->command = to_value(command_.label);
      step->token = reply.tentative.token;
      step->answer = reply.answer;
    }
    assert_that(kernel_.locks.add(*own(), std::move(step), attempt_.seen(), &entity_), "no other thread interferes");
  }
  if (is_provisional) {
    if (!decision_->rejected) decision_->past_runs.push_back({{}, decision_->replies.size(), decided_});
    decision_->ended_on = {reply.tentative.token, state_, command_.label, reply.answer};
    decision_->cause = nullptr;
    command_.transaction->provisional_decisions.push_back(std::move(decision_));
  }
  command_.reply(std::move(reply));
  return progress::done;
}

toy_attempt::next toy_attempt::conclude_request() {
  auto t = own();
  const bool commits = t && !decision_->rejected && (t->has_steps || has_step(decided_));
  if (commits && !decision_->unprepared.empty() && !lock_table::are_exact(*t)) return attempt_.on_inexact();
  assert_that(!commits || !decision_->unprepared.empty() || t->tentative == 0, "a coordinator knows of each tentative step");
  if (t && !commits) kernel_.transactions.abort(*std::exchange(t, nullptr));
  entity_.shard.commit(command_, *decided_, t);
  return progress::done;
}

}  // namespace crema::kernel::rig
