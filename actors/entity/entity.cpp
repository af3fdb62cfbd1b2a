#include "actors/entity/entity.hpp"

#include <algorithm>
#include <bit>

#include "actors/messaging/ask_client.hpp"
#include "actors/runtime/actor_scheduler.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/messages/forgotten.hpp"

namespace crema::actors {

namespace {

// entity → itself
struct delay_ended {};
struct load_more {};  // the next step of a refold
struct look_at_deadlines {};
constexpr milliseconds hang_check_interval{100}, look_at_deadlines_every{50};

// A caller learns at once of a failure that follows the asks, so that its partners do not work for each further attempt.
handler_failed::cause cause_of(const std::exception& e, const delivery& d, bool has_asked) {
  const bool is_fatal = dynamic_cast<const process::quarantined*>(&e) != nullptr || (has_asked && !d.is_durable());
  return is_fatal ? handler_failed::cause::fatal : handler_failed::cause::error;
}

bool changes_nothing(const result<outcome>& o) noexcept { return o && o->events.empty() && o->asks.empty() && !o->has_effects(); }

// Whether a decision on the committed state holds, whichever way the pending steps end.
bool are_alike(const result<outcome>& on_committed, const result<outcome>& on_pending) noexcept {
  if (!on_committed) return !on_pending;
  if (changes_nothing(on_committed)) return !on_pending || changes_nothing(on_pending);
  return on_pending && on_committed->asks.empty() && on_pending->asks.empty() && on_committed->events.empty() == on_pending->events.empty();
}

}  // namespace

entity::entity(caf::actor_config& cfg, const entity_dependencies& shared, identity who, caf::actor supervisor)
    : base_actor(cfg), shared_(shared), who_(std::move(who)), supervisor_(std::move(supervisor)) {
  run_in_context(who_.guard.where.context);
}

caf::behavior entity::make_behavior() {
  return handle(
      [this](become_aggregate& m) {
        who_.id = m.id;
        who_.key = std::move(m.key);
        receive(std::move(m.first));
      },
      [this](delivery_ptr& d) { receive(std::move(d)); },
      [this](const ask_reply_ptr& r) {
        on_reply(*r);
        go_on();
      },
      [this](locks_changed) {
        expire_waiting();
        go_on();
      },
      [this](look_at_deadlines) {
        if (blocked_) blocked_->will_expire = false;
        expire_waiting();
        go_on();
      },
      [this](load_more) {
        busy_ = false;
        load_and_decide(std::exchange(blocked_->slowed, nullptr));
        go_on();
      },
      [this](delay_ended) { resume_delayed(); }, [this](const synced& s) { on_synced(s); },
      [this](retire) {
        ending_ = true;
        quit();
      });
}

// The deliveries go back to the supervisor, and an interrupted chain runs again.
void entity::on_exit() {
  for (auto* const d : {open_ ? open_->cause.get() : nullptr, blocked_ ? blocked_->slowed.get() : nullptr})
    if (d != nullptr) shared_.spans.mark(mark_kind::crash, *d, "its actor was terminated");
  if (open_) {
    enter(*open_->cause);
    record_handled(*open_->cause, true, "restarted");
    open_->abort();
  }
  if (blocked_ && blocked_->is_published) shared_.transactions.await_release(*lock_, lock_->released, nullptr, {});
  open_.reset();
  blocked_.reset();
  if (!ending_) send_to(supervisor_, entity_ended{who_.id, who_.incarnation});
}

// The delivery and the decision stay on the lost thread's stack, where the step may still read the command and the replies.
void entity::on_abandoned(const std::string& report) {
  auto d = std::make_shared<delivery>(std::move(*current_));
  current_->payload = d->payload;
  current_->acknowledged = true;
  thread_share_.release();
  if (deciding_ != nullptr) deciding_->abort();
  record_handled(*d, true, "the handler did not return");
  report_failure(std::move(d), report, handler_failed::cause::fatal);
}

void entity::receive(delivery_ptr d) {
  if (ending_) return;  // goes back to the supervisor
  ++taken_;
  if (busy_) return make_blocked_state().backlog.push_back(std::move(d));
  begin(std::move(d));
  go_on();
}

// Ends every message: handles what need no longer wait.
void entity::go_on() {
  if (blocked_) {
    serve_waiting();
    while (!busy_ && !ending_ && !blocked_->backlog.empty()) {
      show_progress();
      auto next = std::move(blocked_->backlog.front());
      blocked_->backlog.pop_front();
      if (next->is_abandoned())
        shared_.dispatcher.refuse(*next, caller_has_gone());
      else
        begin(std::move(next));
      serve_waiting();
    }
    if (!busy_ && !ending_ && !has_waiting()) blocked_.reset();
  }
  show_progress();
}

// An idle entity must not touch its aggregate, which its supervisor may then take away.
void entity::show_progress() {
  auto& gauge = *who_.gauge;
  if (ending_ || busy_) return;
  const auto waiting = blocked_ ? blocked_->backlog.size() + blocked_->waiting.size() : 0;
  if (open_)
    gauge.step_began_us.store(open_->cause->began_us, std::memory_order_relaxed);
  else if (gauge.step_began_us.exchange(0, std::memory_order_relaxed) != 0 && !was_late_ && gauge.is_timed.load(std::memory_order_relaxed))
    gauge.last_step_us.store(shared_.time.steady_us() - began_us_, std::memory_order_relaxed);
  gauge.finished.store(taken_ - waiting - (open_ ? 1 : 0), std::memory_order_release);
}

void entity::begin(delivery_ptr d) {
  assert_that(!busy_, "an aggregate delays one delivery at a time");
  assert_that(d->to.id == who_.id && d->epoch == who_.guard.epoch, "a delivery reaches its own aggregate, through its partition");
  if (shared_.dispatcher.is_closing()) {  // its step could not be recorded, and may be slow
    ending_ = true;
    return quit();
  }
  if (d->is<delivery::ask>() && d->as<delivery::ask>().has_asked) {  // its partners would take their steps twice
    d->chain()->must_repeat = true;
    return refuse(d, chain_has_ended());
  }
  d->span_id = new_span_id(random_);
  d->began_us = shared_.time.steady_us();
  enter(*d);
  who_.gauge->step_began_us.store(began_us_, std::memory_order_relaxed);
  was_late_ = d->deadline_ms != 0 && began_us_ / 1000 >= d->deadline_ms;
  if (!was_late_) d->start_own_time(began_us_);
  d->causes.clear();  // of an earlier attempt
  d->synced.reset();
  record_wait(*d);
  load_and_decide(std::move(d));
}

// Makes it the current delivery.
void entity::enter(delivery& d) {
  current_ = &d;
  deciding_ = nullptr;
  own_span_ = d.trace;
  own_span_.span_id = d.span_id;
  began_us_ = d.began_us;
  step_ = {command_name(d.payload), declaration().name, who_.id, d.identity(), d.sender};
}

// Returns false while an outdated state is being folded again. Each call takes one step of that.
bool entity::load() {
  auto outdated = blocked_ ? std::move(blocked_->outdated) : nullptr;
  if (!outdated && shared_.contexts[declaration().index].recorded.may_contain(who_.id)) lock_ = shared_.transactions.find_lock(self());
  if (lock_) {
    shared_.transactions.look(*lock_, nullptr, state_);
  } else {
    state_loader first(shared_, declaration(), who_.id);
    auto state = (outdated ? *outdated : first).advance(who_.guard);
    if (!state) {
      make_blocked_state().outdated = outdated ? std::move(outdated) : std::make_unique<state_loader>(std::move(first));
      return false;
    }
    state_ = std::move(*state);
  }
  who_.gauge->aggregate.was_reactivated = state_.version > 0;
  return true;
}

void entity::load_and_decide(delivery_ptr d) {
  if (!state_.fields) {
    try {
      if (!load()) {
        stash_delivery(std::move(d));
        return send_after(this, milliseconds(1), load_more{});  // a plain message would keep this thread from other actors
      }
    } catch (const std::exception& e) {
      record_handled(*d, true, "its state cannot be read");
      return report_failure(std::move(d), std::string("its state cannot be read: ") + e.what());
    }
  }
  if (was_late_) return decide_or_wait(std::move(d));
  if (shared_.faults.watching() && intercept_by_fault(d)) return;
  const auto& s = shared_.contexts[declaration().index].settings;
  if (d->is_durable() || s.slow_max.count() <= 0) return decide_or_wait(std::move(d));
  stash_delivery(std::move(d));
  send_after(this, milliseconds(shared_.random.between(s.slow_min.count(), s.slow_max.count())), delay_ended{});
}

void entity::stash_delivery(delivery_ptr d) {
  assert_that(!busy_, "an aggregate delays one delivery at a time");
  busy_ = true;
  make_blocked_state().slowed = std::move(d);
}

void entity::resume_delayed() {
  auto& h = *blocked_;
  if (h.hung_by != 0 && shared_.faults.lasts(h.hung_by, shared_.time.steady_ms()))
    return send_after(this, hang_check_interval, delay_ended{});
  h.hung_by = 0;
  busy_ = false;
  decide_or_wait(std::exchange(h.slowed, nullptr));
  go_on();
}

// Until on_synced(). Returns synced::decision.
std::uint64_t entity::suspend(delivery_ptr d, decision_ptr so_far) {
  const auto decision = so_far ? ++asks_ : 0;
  if (so_far)
    (open_ = std::move(so_far))->cause = std::move(d);
  else
    stash_delivery(std::move(d));
  return decision;
}

// Looks again after a quarter of the time that the delivery has taken so far.
void entity::await_thread(delivery_ptr d, decision_ptr so_far) {
  const auto pause = std::clamp(milliseconds((shared_.time.steady_us() - d->began_us) / 4000), milliseconds(1), hang_check_interval);
  auto result = d->synced;
  send_after(this, pause, synced{std::move(result), suspend(std::move(d), std::move(so_far))});
}

void entity::await_sync(sync_goal goal, delivery_ptr d, decision_ptr so_far) {
  const auto decision = suspend(std::move(d), std::move(so_far));
  shared_.references->sync(goal, [self = caf::actor_cast<caf::actor_addr>(this), decision](const sync_result& r) {
    send_to(caf::actor_cast<caf::actor>(self), synced{std::make_shared<const sync_result>(r), decision});
  });
}

void entity::on_synced(const synced& s) {
  if (s.decision == 0) {
    busy_ = false;
    auto d = std::exchange(blocked_->slowed, nullptr);
    d->synced = s.result;
    if (std::exchange(blocked_->slowed_has_waited, false))
      blocked_->waiting.put_back(std::move(d));
    else
      decide_or_wait(std::move(d));
  } else if (open_ && s.decision == asks_) {
    auto d = std::move(open_->cause);
    d->synced = s.result;
    decide(d, std::move(open_), true);
  }
  go_on();
}

// Returns true if an injected fault took over the delivery.
bool entity::intercept_by_fault(delivery_ptr& d) {
  const auto hit = shared_.faults.at_handler(declaration().index, who_.id, shared_.time.steady_ms());
  if (!hit) return false;
  shared_.spans.mark(hit->kind == fault_kind::crash ? mark_kind::crash : mark_kind::fault, *d, note_of(*hit));
  // Virtual time has no thread to hold and no process to crash, so there these faults are imitated.
  if (is_real_bug(hit->kind) && actor_scheduler::pool_of(home_system()) != nullptr) return misbehave_in_step(*hit, d);
  switch (hit->kind) {
    case fault_kind::throws: {
      const auto error = "the injected fault " + std::to_string(hit->fault) + " threw";
      record_handled(*d, true, error);
      report_failure(std::move(d), error);
      break;
    }
    case fault_kind::segfault:
    case fault_kind::crash:
      // The supervisor must learn of the termination before the delivery returns to it.
      ending_ = true;
      send_to(supervisor_, entity_ended{who_.id, who_.incarnation});
      quit(caf::exit_reason::kill);
      d.reset();
      break;
    default:
      stash_delivery(std::move(d));
      blocked_->hung_by = hit->kind == fault_kind::hang || hit->kind == fault_kind::loop ? hit->fault : 0;
      send_after(this, blocked_->hung_by != 0 ? hang_check_interval : milliseconds(hit->delay_ms), delay_ended{});
  }
  return true;
}

// Returns true if the delivery is quarantined.
bool entity::misbehave_in_step(const fired_fault& f, delivery_ptr& d) try {
  steps().run([&f, now_ms = shared_.time.steady_ms()] { misbehave(f, now_ms); });
  return false;
} catch (const process::quarantined& e) {
  report_failure(std::move(d), e.what(), handler_failed::cause::fatal);
  return true;
}

void entity::report_failure(delivery_ptr d, const std::string& error, handler_failed::cause is) {
  shared_.spans.mark(mark_kind::crash, *d,
                     is == handler_failed::cause::partner_unavailable ? "a partner was unavailable" : "its handler failed");
  ending_ = true;
  send_to(supervisor_, handler_failed{who_.id, who_.incarnation, std::move(d), error, is});
  quit(caf::sec::runtime_error);
}

// Waiting for other chains

// An ask that serve_waiting would let pass must not count as waiting, or its chain would be taken for a part of a deadlock.
void entity::decide_or_wait(delivery_ptr d) {
  const bool has_turn =
      !has_waiting() || (d->chain() && may_overlap(*d) && blocked_->waiting.lets_pass(*d, std::bind_front(&entity::may_overlap, this)));
  if (!decide(d, nullptr, has_turn)) wait(std::move(d));
}

void entity::wait(delivery_ptr d) {
  const auto& waiter = d->chain();
  shared_.transactions.note_wait(declaration().index, waiter, waiter ? caf::actor_cast<caf::actor>(this) : nullptr);
  shared_.spans.mark(mark_kind::conflict, *d);
  who_.gauge->step_began_us.store(0, std::memory_order_relaxed);
  if (waiter) {
    d->stop_own_time();
    if (const auto& ask = d->as<delivery::ask>(); ask.own_time_since_us) send_to(ask.reply_to, ask_waits{ask.number});
  } else if (d->age.number == 0) {
    d->age = shared_.transactions.next_age();
  }
  make_blocked_state().waiting.add(std::move(d));
}

void entity::serve_waiting() {
  if (busy_ || ending_ || !(has_waiting() || blocked_->is_published) || !has_lock()) return;
  const auto released = lock_->released.load();
  blocked_->waiting.serve({.is_ready = [this] { return !busy_ && !ending_; },
                           .may_overlap = [this](const delivery& ask) { return may_overlap(ask); },
                           .holds_aggregate = [this](const delivery& ask) { return holds_aggregate(*ask.chain()); },
                           .try_now = [this](delivery_ptr& d) { return try_again(d); }});
  if (!ending_) publish_waiting(released);
}

bool entity::holds_aggregate(const chain& c) {
  aggregate_state unused;
  return (open_ && open_->chain.get() == &c) || shared_.transactions.look(*lock_, &c, unused).has_own;
}

// Returns false if the delivery still waits.
bool entity::try_again(delivery_ptr& d) {
  if (d->is_abandoned()) {
    shared_.dispatcher.refuse(*d, caller_has_gone());
    return true;
  }
  d->began_us = shared_.time.steady_us();
  was_late_ = false;
  d->start_own_time(d->began_us);
  const bool is_taken = decide(d, nullptr, true);
  if (!is_taken) d->stop_own_time();
  blocked_->slowed_has_waited = busy_;
  return is_taken;
}

void entity::publish_waiting(std::uint64_t released) {
  auto& b = *blocked_;
  b.is_published = has_waiting();
  if (!b.is_published) return shared_.transactions.await_release(*lock_, released, nullptr, {});
  shared_.transactions.await_release(*lock_, released, caf::actor_cast<caf::actor>(this),
                                     {b.waiting.size(), b.waiting.oldest_chain(), open_ ? open_->chain : nullptr});
  if (!std::exchange(b.will_expire, true)) send_after(this, look_at_deadlines_every, look_at_deadlines{});
}

void entity::expire_waiting() {
  if (open_ && !open_->chain->is_open()) fail_decision(std::move(open_), chain_has_ended());
  if (!blocked_) return;
  const auto has_expired = [this](const delivery_ptr& d) {
    if (d->is_durable() || ((!d->chain() || d->chain()->is_open()) && shared_.time.steady_ms() < d->deadline_ms)) return false;
    enter(*d);
    return is_obsolete(d);
  };
  blocked_->waiting.remove_asks_if(has_expired);
  if (!blocked_->will_expire) blocked_->waiting.remove_commands_if(has_expired);  // not for each release, as there may be many
}

// Makes one if there is none. Returns false if this entity has been replaced, and terminates it.
bool entity::has_lock() {
  if (!lock_) lock_ = shared_.transactions.make_lock(self(), state_, who_.guard);
  if (lock_) return true;
  ending_ = true;
  quit();
  return false;
}

// Deciding

// Returns false, and leaves the delivery, if it must wait for another chain. `has_turn`: it overtakes none that wait.
bool entity::decide(delivery_ptr& d, decision_ptr so_far, bool has_turn) {
  enter(*d);
  deciding_ = so_far.get();
  try {
    auto made = progress::outdated;
    while (made == progress::outdated && (so_far || !is_obsolete(d))) {
      if (!thread_share_.acquire(d->sender, who_.guard.where.context)) {
        await_thread(std::move(d), std::move(so_far));
        return true;
      }
      made = try_to_decide(d, so_far, has_turn);
      thread_share_.release();
      if (made == progress::done || !so_far) continue;
      repeat(std::move(d), *so_far);
      return true;
    }
    if (made == progress::must_wait) d->synced.reset();
    return made != progress::must_wait;
  } catch (const std::exception& e) {
    thread_share_.release();
    record_handled(*d, true, "the handler threw an exception");
    const auto cause = cause_of(e, *d, so_far != nullptr);
    report_failure(std::move(d), e.what(), cause);
    return true;
  }
}

// Ends a delivery that must no longer be decided.
bool entity::is_obsolete(const delivery_ptr& d) {
  const bool is_late = d->deadline_ms != 0 && shared_.time.steady_ms() >= d->deadline_ms;
  if (!is_late && (!d->chain() || d->chain()->is_open())) return false;
  auto why = !is_late ? chain_has_ended()
                      : rejection::timed_out("The deadline passed before '" + declaration().name + "' could handle the request.");
  record_handled(*d, is_late, name_of(why.kind));
  refuse(d, std::move(why));
  return true;
}

// A named timer may be cancelled by a pending step.
bool entity::may_overlap(const delivery& d) const {
  return declaration().may_overlap(d.payload.type()) && !d.is_named_timer() && !d.has_looked_up;
}

// While another chain holds the aggregate, a command is decided on the committed state, and that counts only if it is an ask that changes
// nothing, or may overlap. The pending state must then give the same kind of decision: a pending step may have committed in another shard,
// and caused this command. An ask's intent continues from the pending state.
entity::progress entity::try_to_decide(delivery_ptr& d, decision_ptr& so_far, bool has_turn) {
  auto& transactions = shared_.transactions;
  const auto* const own = so_far ? so_far->chain.get() : d->chain().get();
  const auto seen = lock_ ? transactions.look(*lock_, own, state_) : lock_view{};
  const bool is_asked = d->is<delivery::ask>(), is_reentrant = open_ && open_->chain.get() == own;
  has_turn = has_turn || seen.has_own || is_reentrant;
  const bool is_free = has_turn && !seen.has_others && (!open_ || is_reentrant);
  const bool overlaps = !is_free && has_turn && !open_ && !seen.is_exclusive && may_overlap(*d);
  if (!is_free && (so_far || !(overlaps || (is_asked && !seen.has_own)))) return progress::must_wait;
  if (is_free && seen.has_own) state_ = transactions.pending_state(*lock_);

  if (d->is_named_timer() && shared_.dispatcher.timer_names().is_cancelled(d->ref())) {
    shared_.dispatcher.acknowledge(*d);
    return progress::done;
  }
  reference_data::reading references(*shared_.references, d->synced.get());
  const given inputs{shared_.records.now(), {},          who_.id, false, nullptr, so_far ? so_far->replies : std::span<const value>(),
                     &references,           d->principal};
  const auto run_rule = [&] { return so_far ? steps().decide(state_, d->payload, inputs, own_span_) : decide_first(*d, inputs); };
  auto decided = run_rule();
  const bool is_final = (changes_nothing(decided) && (is_asked || overlaps)) || (!decided && overlaps);
  if (!is_free && !references.needs()) {
    if (is_final ? seen.has_own : !overlaps) return progress::must_wait;
    if (seen.has_others) {
      auto committed = std::exchange(state_, transactions.pending_state(*lock_));
      auto on_pending = run_rule();
      if (!are_alike(decided, on_pending)) return progress::must_wait;
      if (is_asked && !is_final)
        decided = std::move(on_pending);
      else
        state_ = std::move(committed);
    }
  }
  if (references.was_used()) d->has_looked_up = true;
  if (overlaps && d->has_looked_up) return progress::outdated;
  if (is_reentrant && decided && !changes_nothing(decided)) {
    if (open_->root_of != nullptr)
      decided = rejection::conflict("This " + declaration().resource->singular + " cannot be changed by a request that it makes itself.");
    else if (!decided->asks.empty())
      return progress::must_wait;
  }

  if (const auto goal = references.needs()) {
    await_sync(*goal, std::move(d), std::move(so_far));
  } else if (const auto& failure = references.failure()) {
    record_handled(*d, true, name_of(failure->kind));
    if (d->is_durable())
      report_failure(std::move(d), failure->detail, handler_failed::cause::partner_unavailable);
    else
      refuse(d, *failure);
  } else {
    return act(d, so_far, decided, seen, inputs.now);
  }
  return progress::done;
}

// The decision before any ask, with the runtime's checks around it.
result<outcome> entity::decide_first(const delivery& d, const given& inputs) const {
  if (auto why = checks().precondition(d)) return std::move(*why);
  // A crash has kept the erasure from giving the aggregate this key.
  if (state_.version == 0 && d.payload.as<announce_erasure>() != nullptr) return nothing();
  auto decided = steps().decide(state_, d.payload, inputs, own_span_);
  if (auto why = decided ? checks().objection(d, *decided) : std::nullopt) return std::move(*why);
  return decided;
}

entity::progress entity::act(delivery_ptr& d, decision_ptr& so_far, result<outcome>& decided, const lock_view& seen, timestamp at) {
  if (decided && !decided->asks.empty()) {
    send_asks(d, std::move(*decided), so_far);
    return progress::done;
  }
  auto next = decided ? steps().folded(state_.fields, decided->events) : value();
  auto why = decided ? checks().postcondition(*d, *decided, next) : std::move(decided.why());
  if (!why) return record(d, so_far ? so_far->chain : d->chain(), *decided, std::move(next), seen, at);
  if (decided && d->is_durable()) throw std::length_error(why->detail);  // it has no caller to refuse, so it becomes a dead letter
  if (so_far) so_far->abort();
  record_handled(*d, false, name_of(why->kind));
  refuse(d, std::move(*why));
  return progress::done;
}

// Asking partners

// Nothing is sent unless all of it can be.
void entity::send_asks(delivery_ptr& d, outcome&& o, decision_ptr& so_far) {
  const auto& own = declaration();
  std::vector<storage::address> receivers;
  receivers.reserve(o.asks.size());
  for (const auto& request : o.asks) {
    const auto command = request.command.type().name;
    const auto* receiver = shared_.system.receiver_of(request.command.type());
    if (receiver == nullptr) throw std::logic_error("no context handles " + std::string(command));
    if (!own.may_ask(request.command.type()))
      throw std::logic_error("the declaration of '" + own.name + "' does not say that it asks for this: .asks<" + std::string(command) +
                             ">()");
    if (request.to && receiver->key_of)
      throw std::logic_error("'" + receiver->name + "' is found by a key, not by a number: ask for " + std::string(command) +
                             " without .at()");
    receivers.push_back({receiver->index, receiver->key_of ? 0 : request.to.value_or(who_.id), steps().key_of(*receiver, request.command)});
  }

  auto& transactions = shared_.transactions;
  if (d->is<delivery::ask>()) d->as<delivery::ask>().has_asked = true;
  if (!d->chain() && d->age.number == 0) d->age = transactions.next_age();
  if (!so_far)
    so_far = d->chain()
                 ? std::make_unique<open_decision>(d->chain(), nullptr)
                 : std::make_unique<open_decision>(transactions.begin(self(), d->age, caf::actor_cast<caf::actor>(this)), &transactions);
  auto& c = *so_far;
  const auto now_us = shared_.time.steady_us();
  const bool continues_work = !d->is<delivery::request>() || !c.replies.empty();
  c.replies.resize(c.replies.size() + o.asks.size());
  c.questions.clear();
  c.questions.reserve(o.asks.size());
  for (auto to = receivers.begin(); auto& request : o.asks) {
    const auto& receiver = shared_.system.contexts[to->context];
    auto a = std::make_shared<delivery>(
        shared_.dispatcher,
        delivery::ask{this, ++asks_, c.chain, std::bit_cast<std::uint64_t>(own_span_.span_id), continues_work, step_.identity});
    a->to = std::move(*to++);
    a->from = self();
    a->payload = std::move(request.command);
    a->causation = d->causation;
    a->correlation = d->correlation;
    a->principal = d->principal;
    a->sender = d->sender;
    a->trace = own_span_;
    a->trace.span_id = new_span_id(random_);
    a->deadline_ms = now_us / 1000 + shared_.settings.ask_time_limit.count();
    if (d->deadline_ms != 0) a->deadline_ms = std::min(a->deadline_ms, d->deadline_ms);
    if (!continues_work) a->client = d->client;
    c.questions.push_back({asks_, a->trace.span_id, command_name(a->payload), receiver.index, a->to.id, now_us});
    send_ask(std::move(a), !request.to);
  }
  d->stop_own_time();
  c.if_rejected = std::move(o.if_rejected);
  c.cause = std::move(d);
  open_ = std::move(so_far);
}

inline void entity::send_ask(delivery_ptr ask, bool keeps_number) {
  if (const auto shard = shared_.locations.shard_of(ask->to, ask->payload, keeps_number); shard != shared_.settings.place.shard)
    return send_to(shared_.directory.ask_client.get(), outgoing_ask(std::move(ask), shard));
  if (const auto bulkhead = shared_.directory.bulkhead(ask->to.context).get()) return send_to(bulkhead, std::move(ask));
  shared_.dispatcher.deliver(std::move(ask));
}

// The first ask that a rule rejects gives the response, in whichever order the replies arrive.
void entity::on_reply(ask_reply& r) {
  if (!open_) return;  // its chain has failed
  auto& c = *open_;
  const auto at = std::ranges::find(c.questions, r.ask, &question::ask);
  if (at == c.questions.end()) return;
  enter(*c.cause);
  record_answered(*c.cause, *at, r);
  at->ask = 0;
  c.cause->depends_on = std::max(c.cause->depends_on, r.depends_on);
  if (r.refused && is_operational_error(r.refused->kind)) return fail_decision(std::move(open_), *r.refused);
  if (r.refused) {
    c.rejected = std::move(r.refused);
    c.questions.erase(at, c.questions.end());
  } else if (!c.rejected) {
    for (const auto& cause : r.causes) c.cause->causes.push_back(cause);
    *(c.replies.end() - (c.questions.end() - at)) = std::move(r.answer);
  }
  if (std::ranges::any_of(c.questions, [](const question& q) { return q.ask != 0; })) return;
  if (c.rejected) return fail_decision(std::move(open_), rejection(*c.rejected));
  auto cause = std::move(c.cause);
  if (cause->is<delivery::ask>()) cause->start_own_time(shared_.time.steady_us());
  decide(cause, std::move(open_), true);
}

void entity::fail_decision(decision_ptr failed, const rejection& why) {
  auto d = std::move(failed->cause);
  enter(*d);
  failed->abort();
  if (failed->chain->must_repeat) return repeat(std::move(d), *failed);
  record_handled(*d, is_operational_error(why.kind), name_of(why.kind));
  // A partner's failure does not consume a durable message. It is redelivered, and eventually dead-lettered. A partner that is stopped,
  // overloaded or held by another chain does not count as a failed attempt.
  const bool has_waited = why.kind == rejection_kind::timed_out && (failed->chain->conflicts & chain::waits) != 0;
  const bool out_of_reach = why.kind == rejection_kind::stopped || why.kind == rejection_kind::overloaded || has_waited;
  if (d->is_durable() && is_operational_error(why.kind))
    return report_failure(std::move(d), why.detail,
                          out_of_reach ? handler_failed::cause::partner_unavailable : handler_failed::cause::error);
  if (failed->if_rejected.empty() || failed->root_of == nullptr) return refuse(d, why);
  try {
    record_rejected_chain(d, std::move(failed->if_rejected), why);
  } catch (const std::exception& e) {
    const auto cause = cause_of(e, *d, true);
    report_failure(std::move(d), e.what(), cause);
  }
}

// The root keeps its age, so that in the end it is the oldest.
void entity::repeat(delivery_ptr d, const open_decision& aborted) {
  aborted.abort();
  record_handled(*d, false, "its chain runs again");
  if (aborted.root_of == nullptr) {
    aborted.chain->must_repeat = true;
    return refuse(d, chain_has_ended());
  }
  shared_.transactions.note_repeat();
  shared_.spans.mark(mark_kind::repeat, *d);
  d->span_id = new_span_id(random_);
  d->causes.clear();
  d->synced.reset();
  make_blocked_state().waiting.put_back(std::move(d));
}

// Recording

std::shared_ptr<storage::journal_record> entity::make_record(const delivery& d, timestamp at) const {
  auto record = std::make_shared<storage::journal_record>();
  auto& r = *record;
  r.partition = who_.guard.where.partition;
  r.at = at;
  r.subject = self();
  r.version = state_.version;
  r.causation = d.causation;
  r.correlation = d.correlation;
  r.principal = d.principal;
  r.trace = own_span_;
  if (d.is<delivery::ask>())
    r.asker_span = d.as<delivery::ask>().asker_span;
  else if (!d.causes.empty())
    r.causes = d.causes;
  if (d.is_durable()) r.consumed.push_back(d.ref());
  if (d.is_replay()) r.dead_letters_removed.push_back(d.as<delivery::request>().replays);
  return record;
}

// Without events, a message is still consumed, an idempotency key is stored with the response, and the partners' steps are recorded.
entity::progress entity::record(const delivery_ptr& d, const chain_ptr& of, outcome& o, value next, const lock_view& seen, timestamp at) {
  const bool is_asked = d->is<delivery::ask>(), is_step = !o.events.empty() || o.has_effects();
  if (is_asked && !is_step) {
    if (const auto in = shared_.settings.place; in.shards > 1 && state_.last_sequence != 0)  // one journal orders itself
      d->causes.push_back({in.shard, state_.last_sequence});
    return reply(*d, std::move(o.answer));
  }
  const auto key = !o.events.empty() || state_.exists() ? d->idempotency() : std::nullopt;
  if (!is_step && !key && !d->is_durable() && !d->is_replay() && !(of && of->has_steps)) {
    append_request barrier{.guard = who_.guard};
    release_answer(barrier, d, state_);
    const auto written = shared_.journal.append(std::move(barrier));
    note_appended(*d, written, written ? written->sequence : 0);
    record_handled(*d, false);
    return progress::done;
  }

  auto answer = o.answer || o.events.empty() ? std::move(o.answer) : o.events.front();
  auto head = make_record(*d, at);
  head->idempotency = key;
  auto effects = steps().effects_of(*head, o);
  auto step = steps().prepare(std::move(head), state_, std::move(o.events), std::move(next), std::move(effects));
  if (auto why = checks().no_capacity(*d, step.request.record->messages)) {
    record_handled(*d, true, name_of(why->kind));
    refuse(d, std::move(*why));
    return progress::done;
  }
  if (is_asked) {
    if (!has_lock()) return progress::done;
    step.request.deferrable = true;
    intent pending{lock_, std::move(step), may_overlap(*d) && !d->as<delivery::ask>().has_asked ? d->payload : value()};
    return shared_.transactions.add(*of, std::move(pending), seen) ? reply(*d, std::move(answer)) : progress::outdated;
  }

  // A client may be waiting for a call's result, or for a pending aggregate.
  const bool may_be_awaited = d->is_external_fact() || (d->is_durable() && steps().satisfies(declaration().is_pending, state_.fields));
  step.request.guard = who_.guard;
  step.request.deferrable = d->is_durable() && (!may_be_awaited || wakes_pending_aggregate(*step.request.record));
  release_answer(step.request, d, step.after);
  const auto committed = shared_.transactions.commit(of, lock_, seen, step);
  if (committed.is_outdated) return progress::outdated;
  note_appended(*d, committed.root, committed.last_sequence);
  if (committed.root) state_ = std::move(step.after);
  record_handled(*d, false);
  return progress::done;
}

entity::progress entity::reply(delivery& d, value answer) {
  depend_on_own_records(d);
  shared_.dispatcher.reply(d, std::move(answer));
  record_handled(d, false);
  return progress::done;
}

// Captures the delivery, so that it is redelivered to a successor if the append is refused.
void entity::release_answer(append_request& request, const delivery_ptr& d, const aggregate_state& after) {
  if (!d->is<delivery::request>()) return;
  request.on_durable.push_back([this_node = &shared_, d, handling = own_span_, appended_us = shared_.time.steady_us(), r = request.record,
                                resource = stored_row{who_.id, after.version, after.fields}] {
    auto own = handling;
    own.span_id = {};
    this_node->spans.record({"commit", command_name(d->payload), d->to.context, d->to.id, own, handling.span_id, appended_us});
    this_node->dispatcher.acknowledge(*d);
    auto& on_answer = d->as<delivery::request>().on_answer;
    if (!on_answer) return;
    command_response response{std::nullopt, resource};
    if (r) response.children = children_created_by(*r, this_node->system);
    if (!r || !r->verdict) return on_answer(std::move(response));
    const milliseconds time_left(d->deadline_ms - this_node->time.steady_ms());
    this_node->transactions.answer_after_verdict(r->sequence, time_left, std::move(response), std::move(on_answer));
  });
}

// Whether the record sends a message to an aggregate with the same number that can be pending. That aggregate's record is then urgent, and
// both share a commit.
bool entity::wakes_pending_aggregate(const storage::journal_record& r) const {
  return std::ranges::any_of(r.messages, [&](const auto& m) {
    return m.to.id == who_.id && m.to.context != declaration().index && shared_.system.contexts[m.to.context].is_pending;
  });
}

// `written` is null if the append was refused; this actor then terminates. A request is answered later, by release_answer.
void entity::note_appended(delivery& d, const storage::record_ptr& written, std::uint64_t last_sequence) {
  if (!written) {
    ending_ = true;
    return quit();
  }
  if (d.is<delivery::request>()) d.as<delivery::request>().progress = completion::unknown;
  if (d.is_durable()) shared_.dispatcher.acknowledge(d);
  who_.gauge->last_appended.store(std::max(last_appended(), last_sequence), std::memory_order_relaxed);
}

// Appends a record that consumes a message without a step, and sends its messages. Returns null if the append was refused.
storage::record_ptr entity::consume(delivery& d, std::shared_ptr<storage::journal_record> r) {
  auto written =
      shared_.dispatcher.timer_names().append({.guard = who_.guard, .record = std::move(r), .deferrable = !d.is_external_fact()});
  note_appended(d, written, written ? written->sequence : 0);
  if (written) shared_.dispatcher.dispatch_all(*written);
  return written;
}

// Records the `if_rejected` events of a failed chain. The caller still gets the rejection.
void entity::record_rejected_chain(const delivery_ptr& d, std::vector<value> events, rejection why) {
  const auto seen = lock_ ? shared_.transactions.look(*lock_, nullptr, state_) : lock_view{};
  outcome o;
  o.events = std::move(events);
  auto next = steps().folded(state_.fields, o.events);
  if (state_.exists() && checks().check_next_owner(*d, next)) return refuse(d, std::move(why));
  auto history = d;
  if (!d->is_durable()) {
    history = std::make_shared<delivery>(shared_.dispatcher, delivery::request{});  // a placeholder; the real caller gets the rejection
    history->acknowledged = true;
    history->to = d->to;
    history->payload = d->payload;
    copy_origin(*history, *d);
  }
  if (record(history, nullptr, o, std::move(next), seen, shared_.records.now()) != progress::done || !d->is_durable())
    refuse(d, std::move(why));
}

// A durable message has no caller that could learn of its rejection, so it is kept for an operator.
void entity::store_dead_letter(delivery& d, const rejection& why) {
  assert_that(d.is_durable(), "a rejection is stored only if no caller can receive it");
  const auto r = make_record(d, shared_.records.now());
  r->dead_lettered = dead_letter_of(d, why.detail, 1, who_.guard.where, r->at);
  if (!consume(d, r)) return;
  ++shared_.contexts[declaration().index].dead_letters;
  telemetry::log(telemetry::level::error,
                 with_program_name("a message was rejected by its rule and went to the dead letters; see: crema deadletters list"),
                 {{"aggregate", declaration().name + "/" + std::to_string(who_.id)},
                  {"command", std::string(command_name(d.payload))},
                  {"reason", why.detail},
                  {"id", entry_id_of(shared_.settings.place, r->sequence).text()}});
}

// Consumes the message, and sends the answer in the same record. The sender is found by its number, as the answer need not have its key.
void entity::answer_sender(delivery& d, const rejection_handler& handler, const rejection& why) {
  storage::stored_message m;
  try {
    m.payload = steps().run([&] { return handler.make(d.payload.data(), why); });
  } catch (const std::exception& e) { return store_dead_letter(d, rejection::failed(why.detail + " on_rejected has failed: " + e.what())); }
  m.to = d.from;
  m.from = self();
  m.correlation = d.correlation;
  m.principal = d.principal;
  m.trace = own_span_;
  m.ref.where = shared_.locations.lane_to(m.to, shared_.locations.shard_of(m.to));
  const auto r = make_record(d, shared_.records.now());
  r->messages.push_back(std::move(m));
  consume(d, r);
}

void entity::refuse(const delivery_ptr& d, rejection why) {
  if (d->is<delivery::message>() && d->from.id != 0)
    if (const auto* const handler = shared_.system.contexts[d->from.context].rejection_handler_of(d->payload.type()))
      return answer_sender(*d, *handler, why);
  if (d->is_durable()) return store_dead_letter(*d, why);
  depend_on_own_records(*d);
  shared_.dispatcher.refuse(*d, std::move(why));
}

// A response may depend on state that is not durable yet.
void entity::depend_on_own_records(delivery& d) const noexcept {
  d.depends_on = std::max({d.depends_on, last_appended(), state_.last_sequence});
}

// A delivery returned by a failed predecessor already has its wait span.
void entity::record_wait(const delivery& d) {
  if (d.attempts > 0 || d.returns > 0) return;
  auto own = d.trace;
  own.span_id = {};
  shared_.spans.record({"wait", command_name(d.payload), declaration().index, who_.id, own, d.trace.span_id, d.sent_us, began_us_});
}

void entity::record_handled(const delivery& d, bool failed, std::string_view note) {
  shared_.spans.record({"handle",
                        command_name(d.payload),
                        declaration().index,
                        who_.id,
                        own_span_,
                        d.trace.span_id,
                        began_us_,
                        0,
                        failed,
                        note,
                        {},
                        d.marked});
}

void entity::record_answered(const delivery& asker, const question& q, const ask_reply& r) {
  auto own = asker.trace;
  own.span_id = q.span_id;
  const bool failed = r.refused && is_operational_error(r.refused->kind);
  if (failed) shared_.spans.mark(mark_kind::refusal, q.what, {q.context, q.id, {}}, own, r.refused->detail);
  const auto note = r.refused ? name_of(r.refused->kind) : std::string_view();
  shared_.spans.record({"ask", q.what, q.context, q.id, own, own_span_.span_id, q.began_us, 0, failed, note, {}, r.marked});
}

}  // namespace crema::actors
