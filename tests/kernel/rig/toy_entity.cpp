#include "tests/kernel/rig/toy_entity.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "tests/kernel/rig/toy_attempt.hpp"
#include "tests/kernel/rig/toy_rules.hpp"
#include "tests/kernel/rig/toy_shard.hpp"

namespace crema::kernel::rig {

namespace {

struct entity_watcher : watcher {
  toy_entity* entity = nullptr;
};

command_ptr command_of(const lock_waiter& w) { return std::static_pointer_cast<toy_command>(w.command); }

}  // namespace

toy_entity::toy_entity(toy_shard& in, std::uint64_t id)
    : shard(in),
      lock(std::unique_ptr<aggregate_lock>(new aggregate_lock{{0, id, {}}})),
      watcher(std::make_shared<entity_watcher>(entity_watcher{{}, this})),
      world_(in.outside) {
  lock->committed = empty_state();
  lock->latch.take(this);
}

// A transaction and its read locks refer to each other until it ends.
toy_entity::~toy_entity() {
  if (open_) shard.kernel.transactions.abort(*open_->transaction);
}

void toy_entity::post(std::function<void()> handler) {
  world_.events.post({lane::kind::mailbox, shard.id, lock->subject.id}, [this, handler = std::move(handler)] {
    handler();
    serve_waiting();
  });
}

void toy_entity::receive(const command_ptr& c) {
  if (c->is == attempt::command::kind::ask) world_.seen.note_ask(c->label);
  post([this, c] { decide(c, nullptr); });
}

void toy_entity::wake(const kernel::watcher& w) {
  auto& e = *static_cast<const entity_watcher&>(w).entity;
  e.post([&e] {
    if (e.open_ && !e.open_->transaction->is_open()) e.fail_decision(transaction_has_ended());
    e.must_serve_ = true;
  });
}

void toy_entity::give_up() {
  if (!open_) return;
  fail_decision(rejection::timed_out("the deadline has passed"));
  must_serve_ = true;
  serve_waiting();
}

void toy_entity::decide(const command_ptr& c, decision_ptr d) {
  blocked_attempt blocked;
  if (try_to_decide(c, d, blocked)) return;
  auto waiter = waiter_for(c);
  waiter.attempt = std::move(blocked);
  if (d) {
    waiter.is_decision = true;
    waiter.transaction = d->transaction;
    open_ = std::move(d);
  }
  assert_that(waiting_.add(waiter, world_.now_ms), "a command without a deadline may wait");
}

// Returns false if the command must wait.
bool toy_entity::try_to_decide(const command_ptr& c, decision_ptr& d, blocked_attempt& blocked) {
  using enum toy_attempt::progress;
  const auto t = d ? d->transaction : c->transaction;
  auto made = t && !t->is_open() ? given_up : outdated;
  while (made == outdated) {
    toy_attempt next(*this, *c, d, open_.get(), d || waiting_.empty() ? nullptr : &waiting_);
    made = next.run();
    if (made == must_wait) blocked = next.blocked();
  }
  world_.note([&] {
    constexpr std::array names{"is done", "waits", "", "asks", "gives up"};
    const auto of = d ? d->transaction : t;
    return "aggregate " + std::to_string(lock->subject.id) + ": " + (c->label.empty() ? "a preparation" : c->label) +
           (of ? " of " + name_of(of->id) : "") + " " + names.at(static_cast<std::size_t>(made));
  });
  if (made == given_up) abort_command(c, std::move(d), transaction_has_ended());
  if (made == awaits_replies) (open_ = std::move(d))->cause = c;
  return made != must_wait;
}

bool toy_entity::has_lock(const transaction& t) const {
  return (open_ && open_->transaction.get() == &t) || std::ranges::count(lock->intents, &t, &intent::owner) > 0 ||
         std::ranges::any_of(lock->readers, [&](const read_lock_ptr& read) { return read->owner.get() == &t; });
}

void toy_entity::ask(decision& d, const toy_command& cause, decision::round round,
                     const std::vector<std::pair<shard_id, toy_request>>& requests) {
  std::vector<std::uint64_t> numbers;
  while (numbers.size() < requests.size()) numbers.push_back(world_.next_number());
  d.begin_round(round, numbers.size(), numbers.front());
  for (const auto& [to, request] : requests) {
    const auto number = d.pending_asks.emplace_back(decision::pending_ask{.ask = numbers[d.pending_asks.size()]}).ask;
    const auto reply = [this, number](const toy_reply& r) { post([this, number, r] { on_reply(number, r); }); };
    const auto c = std::make_shared<toy_command>(toy_command{request, d.transaction, reply});
    c->age = d.transaction->age;
    c->asker = d.path;
    c->forbids_overlap = cause.forbids_overlap;
    to == shard.id ? shard.entity(c->aggregate).receive(c) : shard.remote.send_ask(to, c);
  }
}

void toy_entity::on_reply(std::uint64_t ask, toy_reply r) {
  if (auto* const q = open_ ? open_->find_pending(ask) : nullptr) {
    const auto c = open_->cause;
    if (r.rejected && is_operational_error(r.rejected->kind))
      fail_decision(*r.rejected);
    else if (r.rejected)
      open_->on_rejection(*q, *r.rejected, std::move(r.tentative));
    else
      open_->on_answer(*q, r.answer, std::move(r.tentative));
    if (open_ && open_->has_all_replies()) decide(c, std::move(open_));
  }
  if (!open_) must_serve_ = true;
}

void toy_entity::fail_decision(rejection why) {
  const auto c = open_->cause;
  abort_command(c, std::move(open_), std::move(why));
}

void toy_entity::abort_command(const command_ptr& c, decision_ptr d, rejection why) {
  if (!d) return c->reply({std::move(why)});
  waiting_.remove_decision();
  auto& t = *d->transaction;
  if (d->is_coordinator) shard.kernel.transactions.abort(t);
  if (d->is_coordinator && t.setback == setback::deadlock) world_.seen.note_victim(t);
  world_.note(
      [&] { return "the decision " + c->label + " of " + name_of(t.id) + " fails, setback " + std::to_string(int(t.setback.load())); });
  switch (ending_of({why.kind, t.setback, d->is_coordinator, !t.own_cycle.empty()})) {
    case ending::retry_without_overlap: c->forbids_overlap = true; [[fallthrough]];
    case ending::retry:
      c->label = world_.next_label(c->client);
      must_serve_ = true;
      return waiting_.requeue(waiter_for(c));
    case ending::leave_to_coordinator: return c->reply({transaction_has_ended()});
    case ending::reject: return d->is_coordinator ? world_.repeat_request(c->client) : c->reply({std::move(why)});
    default: fail_assertion("the rig has neither durable messages nor events for a failure");
  }
}

lock_waiter toy_entity::waiter_for(const command_ptr& c) {
  if (c->age.number == 0) c->age = shard.next_age();
  return {c, false, c->transaction, c->age};
}

bool toy_entity::retry_waiter(lock_waiter& w) {
  auto d = w.is_decision ? std::move(open_) : nullptr;
  if (try_to_decide(command_of(w), d, w.attempt)) return true;
  if (d) open_ = std::move(d);
  return false;
}

void toy_entity::serve_waiting() {
  const auto abort = [this](lock_waiter& w, lock_reason) {
    abort_command(command_of(w), w.is_decision ? std::move(open_) : nullptr, transaction_has_ended());
  };
  while (std::exchange(must_serve_, false))
    waiting_.serve({[] { return true; }, [this](lock_waiter& w) { return retry_waiter(w); }, abort}, world_.now_ms);
  publish_waits();
}

void toy_entity::publish_waits() {
  const auto changed = waiting_.take_changed_waits();
  for (const auto& [wait, blockers] : changed)
    for (const auto& blocker : *blockers)
      if (const auto& t = wait->waiter; t && (has_lock(*blocker) || std::ranges::count(t->predecessors, blocker) > 0))
        world_.seen.note_wait(*t, *blocker);
  shard.kernel.waits.add(watcher, changed);
  if (world_.has(bug::abort_without_cycle) && !changed.empty() && changed.front().wait->waiter)
    shard.kernel.waits.on_victim(changed.front().wait->waiter->id);
}

}  // namespace crema::kernel::rig
