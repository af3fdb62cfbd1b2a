#include "tests/kernel/rig/toy_remote.hpp"

#include <limits>
#include <utility>

#include "tests/kernel/rig/toy_shard.hpp"

namespace crema::kernel::rig {

namespace {

using kind = message::kind;

struct toy_ask final : remote_ask {
  reply_handler reply;
};

void answer(const remote_ask& ask, toy_reply reply) { dynamic_cast<const toy_ask&>(ask).reply(std::move(reply)); }

}  // namespace

toy_remote::toy_remote(toy_shard& of) : shard_(of), world_(of.outside), kernel_(of.kernel), receiver_(of.epoch) { servers_.fill(1); }

void toy_remote::receive(shard_id from, message m) {
  if (m.is != kind::ask && m.server != 0) servers_[from] = m.server;
  if (m.is == kind::ask && world_.has(bug::no_incarnation)) m.server = shard_.epoch;
  switch (m.is) {
    case kind::ask: return on_ask(from, m);
    case kind::reply:
    case kind::early_reply:
    case kind::retry: return on_response(m);
    case kind::inquiry:
      return world_.send(shard_.id, from,
                         {kernel_.coordinator.on_inquiry(m.transaction, from, m.number != 0, world_.decode(m).waits), m.transaction});
    case kind::commit: return on_commit_decision(m.transaction);
    case kind::committed:
      for (const auto& ended : kernel_.coordinator.confirm(from, {&m.transaction, 1}))
        shard_.journal.append({.consumes = ended.id.sequence});
      return shard_.sync();
    case kind::abort: return kernel_.participant.on_abort(m.transaction);
    case kind::undecided: return kernel_.participant.on_undecided(m.transaction);
    case kind::search:
      if (!world_.has(bug::no_detection)) kernel_.waits.on_search(m.transaction, world_.decode(m).probe, from);
      return;
    case kind::victim: return kernel_.waits.on_victim(m.transaction);
  }
}

// The ask client

void toy_remote::send_ask(shard_id to, const command_ptr& c) {
  if (!kernel_.coordinator.enlist(c->transaction, to)) return c->reply({transaction_has_ended()});
  auto ask = std::make_unique<toy_ask>();
  ask->transaction = c->transaction;
  ask->to = to;
  ask->body = world_.encode({.ask = *c});
  ask->deadline_ms = std::numeric_limits<std::int64_t>::max();
  ask->reply = c->reply;
  world_.send(shard_.id, to, sender_.send(std::move(ask), servers_[to], shard_.epoch, world_.now_ms));
  has_resend_timer_ = true;
}

void toy_remote::send_decision(const storage::transaction_id& of, std::uint64_t durable) {
  const auto decision = kernel_.coordinator.decision_of(of, durable);
  if (!decision) return;
  send_to_each(decision->shards, {kind::commit, of});
  has_resend_timer_ = true;
}

void toy_remote::send_to_each(std::uint64_t shards, const message& m) {
  for (shard_id to = 0; to < scenario::shards; ++to)
    if (to != shard_.id && (shards & bit_of(to)) != 0) world_.send(shard_.id, to, m);
}

void toy_remote::perform(const effects& out) {
  for (const auto& n : out.notices)
    send_to_each(n.shards, {.is = n.is, .transaction = n.transaction, .body = world_.encode({.probe = n.probe})});
  inquire(out.inquiries);
  has_resend_timer_ = has_resend_timer_ || out.starts_resend_timer;
}

void toy_remote::inquire(const std::vector<transaction_ptr>& transactions) {
  if (world_.has(bug::no_inquiry)) return;
  for (const auto& t : transactions)
    world_.send(shard_.id, t->id.shard, {kind::inquiry, t->id, t->has_waited ? 1U : 0U, {}, 0, world_.encode({.waits = t->own_waits})});
}

void toy_remote::perform(const ask_sender::effects& out) {
  for (const auto& [to, m] : out.messages) world_.send(shard_.id, to, m);
  for (const auto& [ask, why] : out.failed) answer(*ask, {rejection::overloaded("the ask has failed")});
  if (out.has_complete_votes) release();
}

void toy_remote::check_timeouts() {
  perform(sender_.on_timeouts(world_.now_ms, [](shard_id) { return shard_health::up; }));
}

void toy_remote::on_resend_timer() {
  if (!has_resend_timer_) return;
  const auto inquiries = kernel_.participant.on_resend_timer(world_.now_ms, 0);
  check_timeouts();
  perform(sender_.on_resend_timer(world_.now_ms));
  for (const auto& d : kernel_.coordinator.decisions_before(shard_.journal.durable)) send_to_each(d.shards, {kind::commit, d.id});
  if (inquiries) inquire(*inquiries);
  has_resend_timer_ = inquiries || kernel_.coordinator.has_unconfirmed_decisions() || !sender_.is_idle();
  if (!world_.has(bug::abort_on_timeout)) return;
  for (const auto& t : kernel_.participant.joined())
    if (t->is_in_doubt()) kernel_.participant.on_abort(t->id);
}

void toy_remote::on_response(const message& m) {
  ask_sender::effects out;
  const auto ask = sender_.on_response(m, out);
  perform(out);
  if (m.is == kind::retry) world_.events.post({lane::kind::mailbox, shard_.id}, [this] { check_timeouts(); });
  if (!ask) return;
  const auto& body = world_.decode(m);
  if (body.reply.tentative.token != 0) ask->transaction->has_remote_tentative_steps = true;
  kernel_.coordinator.on_reply(*ask->transaction, body.work);
  answer(*ask, body.reply);
}

// The ask server

void toy_remote::send_response(shard_id to, message m) {
  m.server = shard_.epoch;
  world_.send(shard_.id, to, m);
}

void toy_remote::on_ask(shard_id from, const message& m) {
  const auto admission = receiver_.admit(from, m);
  if (admission == ask_receiver::admission::refuse) send_response(from, receiver_.refusal_of(from, m));
  if (admission != ask_receiver::admission::execute) return;
  const auto refuse = [&] {
    receiver_.dismiss(from, m.ask);
    send_response(from, message::retry(m.transaction, m.ask, setback::lost_work));
  };
  if (m.body.empty()) return refuse();  // only a bug admits the reminder of a vote
  const auto& request = world_.decode(m).ask;
  if (request.validates) {
    if (!kernel_.participant.validate(m.transaction, *request.validates) && !world_.has(bug::no_validation)) return refuse();
    return hold({{from, {kind::reply, m.transaction, 0, m.ask, 0, world_.encode({})}}});
  }
  const auto t = kernel_.participant.join({m.transaction, request.age}, static_cast<std::int64_t>(world_.next_number()), world_.now_ms);
  if (!t) return refuse();
  const auto reply = [this, from, ask = m.ask, t](const toy_reply& r) {
    world_.events.post({lane::kind::mailbox, shard_.id}, [this, from, ask, t, r] { on_reply(from, ask, t, r); });
  };
  shard_.entity(request.aggregate).receive(std::make_shared<toy_command>(toy_command{request, t, reply}));
}

void toy_remote::on_reply(shard_id from, ask_id ask, const transaction_ptr& t, toy_reply reply) {
  if (!reply.rejected && !t->has_setback()) shard_.store_intents(*t);
  const auto vote = kernel_.participant.leave(*t);
  if (!vote || t->has_setback()) return hold({{from, message::retry(t->id, ask, t->setback)}});
  const message response{kind::reply, t->id, 0, ask, 0, world_.encode({.reply = std::move(reply), .work = vote->work})};
  if (!ask_receiver::may_reply_early(*t, from, vote->last_intent))
    return hold({{from, response}, world_.has(bug::vote_on_early_reply) ? nullptr : t, vote->last_intent});
  auto early = response;
  early.is = kind::early_reply;
  send_response(from, early);
  hold({{from, response}, nullptr, vote->last_intent});
}

void toy_remote::on_commit_decision(const storage::transaction_id& of) {
  const auto last_step = shard_.apply_commit_decision(of);
  if (!last_step) return;
  if (world_.has(bug::confirm_before_sync)) send_response(of.shard, {kind::committed, of});
  hold({{of.shard, {kind::committed, of}}, nullptr, *last_step}, *last_step == 0);
}

void toy_remote::hold(ask_receiver::held_response r, bool needs_barrier) {
  if (world_.has(bug::reply_before_sync) && r.response.what.is == kind::reply) send_response(r.response.to, r.response.what);
  if (needs_barrier) r.barrier = shard_.journal.append({});
  shard_.sync([this, passed = needs_barrier ? r.barrier : 0] { release(passed); });
  receiver_.hold(std::move(r));
}

void toy_remote::release(std::uint64_t passed_barrier) {
  for (const auto& [to, m] : receiver_.release(shard_.journal.durable, passed_barrier)) send_response(to, m);
}

}  // namespace crema::kernel::rig
