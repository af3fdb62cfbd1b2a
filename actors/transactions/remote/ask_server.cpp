#include "actors/transactions/remote/ask_server.hpp"

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>

#include "actors/network/incoming.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/log.hpp"
#include "kernel/ask_receiver.hpp"

namespace crema::actors {

namespace {

using kernel::ask_id;
using kernel::ask_receiver;

struct await_commit {};

// The kernel's receiver, with a mutex. The journal's thread sends the responses that have waited for its commit, which saves a switch to
// the actor's thread. Thread-safe.
class waiting_replies {
 public:
  explicit waiting_replies(const ask_server_dependencies& shared)
      : shared_(shared), incarnation_(storage::checksum(shared.settings.random_token(), 0) | 1U) {}

  std::uint64_t incarnation() const noexcept { return incarnation_; }
  // Returns whether the ask must be executed. Adds a refusal to `at_once`.
  bool admit(shard_id from, const kernel::message& ask, std::vector<kernel::addressed_message>& at_once) {
    const lock_guard lock(mutex_);
    const auto admission = receiver_.admit(from, ask);
    if (admission == ask_receiver::admission::refuse) at_once.push_back({from, receiver_.refusal_of(from, ask)});
    return admission == ask_receiver::admission::execute;
  }
  void dismiss(shard_id from, ask_id ask) {
    const lock_guard lock(mutex_);
    receiver_.dismiss(from, ask);
  }
  // `span` ends when the response is sent.
  void hold(ask_receiver::held_response r, std::optional<ended_span> span) {
    const lock_guard lock(mutex_);
    if (span) spans_.emplace(std::pair(r.response.to, r.response.what.ask), std::move(*span));
    receiver_.hold(std::move(r));
  }

  void send_durable(std::uint64_t passed_barrier = 0) {
    const lock_guard lock(mutex_);
    auto ready = receiver_.release(shared_.journal.durable(), passed_barrier);
    for (const auto& [to, m] : ready)
      if (const auto span = spans_.extract({to, m.ask})) shared_.spans.record(span.mapped());
    send(std::move(ready));
  }

  void send(std::vector<kernel::addressed_message> messages) const {
    std::map<shard_id, ask_message> all;
    for (auto& [to, m] : messages) all[to].items.emplace_back(std::move(m)).server = incarnation_;
    for (auto& [to, m] : all) {
      m.next_sequence = shared_.journal.durable();
      shared_.network.send(to, to_ask_client{std::move(m)});
    }
  }

 private:
  const ask_server_dependencies shared_;
  const std::uint64_t incarnation_;
  mutex mutex_;
  ask_receiver receiver_ GUARDED_BY(mutex_){incarnation_};
  std::map<std::pair<shard_id, ask_id>, ended_span> spans_ GUARDED_BY(mutex_);
};

class ask_server : public base_actor {
 public:
  ask_server(caf::actor_config& cfg, const ask_server_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    return handle([this](const incoming<to_ask_server>& m) { receive(m.from, m.what.content); },
                  [this](const ask_reply_ptr& r) { on_reply(*r); },
                  [this](await_commit) {
                    is_barrier_due_ = false;
                    shared_.journal.append({.on_durable = {std::bind_front(&waiting_replies::send_durable, replies_, next_barrier_++)}});
                    replies_->send(std::exchange(early_replies_, {}));
                  },
                  [this](votes_complete) { replies_->send_durable(); },
                  [this](locks_changed) { waiting_.remove_if([this](lock_ask& a) { return try_to_answer(a); }); },
                  [this](const incoming<ask_server_probe>& probe) { probe.respond({replies_->incarnation()}); });
  }

  // The replies to these asks would go to this actor, so their transactions must not wait for them.
  void on_exit() override {
    for (const auto& [number, taken] : std::exchange(asked_, {})) {
      taken.transaction->note(kernel::setback::lost_work);
      shared_.transactions.with([&t = *taken.transaction](kernel::protocol& shard) { shard.participant.leave(t); });
    }
    waiting_.clear();
  }

  const char* name() const override { return "crema.ask_server"; }

 private:
  using kind = ask_message::kind;

  struct taken_ask {
    shard_id from = 0;
    ask_id id;
    transaction_ptr transaction;
    ended_span span;
  };
  // An ask that concerns locks instead of an aggregate, so that no entity handles it: an invalidation of a row, or a search.
  struct lock_ask {
    std::shared_ptr<kernel::lock_wait> wait;
    ask_reply reply;
    std::function<std::vector<transaction_ptr>(transaction&, ask_reply&)> attempt;  // returns the transactions that it must wait for
  };

  void receive(shard_id from, const ask_message& m) try {
    shared_.journal.advance_to(m.next_sequence);
    std::vector<kernel::addressed_message> at_once;
    for (const auto& item : m.items) {
      if (item.is == kind::ask) {
        if (replies_->admit(from, item, at_once)) handle_ask(from, item, at_once);
      } else if (item.is == kind::commit) {
        commit(item);
      } else {
        handle_notice(from, item);
      }
    }
    replies_->send(std::move(at_once));
  } catch (const decode_error& e) {
    telemetry::log(telemetry::level::error, "cannot read asks from another shard", {{"shard", std::to_string(from)}, {"why", e.what()}});
  }

  void handle_notice(shard_id from, const ask_message::item& item) {
    const auto probe = item.is == kind::search ? decode_probe(item.body) : deadlock_probe{};
    shared_.transactions.with([&](kernel::protocol& shard) {
      if (item.is == kind::abort) shard.participant.on_abort(item.transaction);
      if (item.is == kind::undecided) shard.participant.on_undecided(item.transaction);
      if (item.is == kind::search) shard.waits.on_search(item.transaction, probe, from);
      if (item.is == kind::victim) shard.waits.on_victim(item.transaction);
    });
  }

  void handle_ask(shard_id from, const ask_message::item& item, std::vector<kernel::addressed_message>& at_once) {
    const auto dismiss = [&](ask_message::item response) {
      replies_->dismiss(from, item.ask);
      at_once.push_back({from, std::move(response)});
    };
    const auto refuse = [&] { dismiss(ask_message::item::retry(item.transaction, item.ask, kernel::setback::lost_work)); };
    auto d = std::make_shared<delivery>(shared_.dispatcher, delivery::ask{this, ++last_number_});
    d->acknowledged = true;  // keeps the destructor from delivering an ask that is not passed on
    transaction_head head;
    try {
      head = decode_ask(item.body, shared_.types, *d);
    } catch (const decode_error& e) {
      const auto why = rejection::stopped(
          std::string("The participant's shard cannot read the request, because it runs another version of the program: ") + e.what() +
          ".");
      return dismiss({kind::reply, item.transaction, 0, item.ask, 0, encode_reply({.rejected = why}, {}, shared_.types)});
    }
    // The barrier before the confirmation proves that this node was still the shard's leader when it checked the locks.
    if (const auto* const reads = d->payload.as<validate_reads>()) {
      if (!shared_.transactions.with(
              [&](kernel::protocol& shard) { return shard.participant.validate(item.transaction, reads->participation); }))
        return refuse();
      return reply_when_durable({{from, {kind::reply, item.transaction, 0, item.ask, 0, encode_reply({}, {}, shared_.types)}}});
    }
    auto& ask = d->as<delivery::ask>();
    const auto now_ms = shared_.time.steady_ms();
    ask.transaction = shared_.transactions.with([&](kernel::protocol& shard) {
      return shard.participant.join({item.transaction, head.age, head.coordinator, {from, item.ask.epoch}},
                                    static_cast<std::int64_t>(replies_->incarnation() + ask.number), now_ms);
    });
    if (!ask.transaction) return refuse();
    const auto asking_span = std::exchange(d->trace.span_id, serving_span_of(d->trace.span_id));
    ended_span span{"serve", command_name(d->payload), d->to.context, d->to.id, d->trace, asking_span, shared_.time.steady_us()};
    asked_.emplace(ask.number, taken_ask{from, item.ask, ask.transaction, std::move(span)});
    const auto is_search = d->payload.as<search_shard>() != nullptr;
    if (is_search || d->payload.as<invalidate_row>() != nullptr) {
      lock_ask a{std::make_shared<kernel::lock_wait>(kernel::lock_wait{ask.transaction}),
                 {.ask = ask.number},
                 is_search ? search_attempt(*d) : invalidation_attempt(*d, from)};
      if (!try_to_answer(a)) waiting_.push_back(std::move(a));
      return;
    }
    d->deadline_ms = now_ms + static_cast<std::int64_t>(item.number);
    d->acknowledged = false;
    shared_.dispatcher.deliver_ask(std::move(d));
  }

  decltype(lock_ask::attempt) invalidation_attempt(const delivery& d, shard_id owner) const {
    const auto& row = *d.payload.as<invalidate_row>();
    const kernel::row_name name{static_cast<kernel::row_tag>(row.by_id), static_cast<kernel::row_tag>(row.by_key),
                                kernel::tag_of_all(shared_.types.contexts[d.to.context])};
    return [this, name, owner, context = d.to.context](transaction& t, ask_reply&) {
      return shared_.transactions.with([&](kernel::protocol& shard) { return shard.copies.invalidate(t, owner, context, name); });
    };
  }

  // If a search has neither a result nor blockers, its transaction cannot commit, and on_reply() reports that.
  decltype(lock_ask::attempt) search_attempt(const delivery& d) const {
    return [this, &context = shared_.system.contexts[d.to.context], asked = d.payload](transaction& t, ask_reply& reply) {
      shard_searcher::attempt made;
      try {
        if (const auto& status = shared_.contexts[context.index]; !status.running || status.partitions_closed > 0)
          reply.rejected = not_running(context, status);
        else if (made = shared_.searcher.search(t, decode_search(context, asked)); made.found)
          reply.answer = encode_result(*made.found);
      } catch (const decode_error& e) {
        reply.rejected = rejection::stopped("A shard of '" + context.name + "' cannot read what a search needs: " + e.what() + ".");
      } catch (const std::exception& e) {
        telemetry::log(telemetry::level::error, "a search has failed", {{"context", context.name}, {"error", e.what()}});
        reply.rejected = rejection::failed("A search of '" + context.name + "' has failed. Look for the cause in the node's log.");
      }
      if (made.follows != 0) reply.causes = {{shared_.settings.place.shard, made.follows}};
      return std::move(made.blockers);
    };
  }

  // Returns true if the ask has got its reply.
  bool try_to_answer(lock_ask& a) {
    auto blockers = a.attempt(*a.wait->waiter, a.reply);
    if (blockers.empty()) {
      on_reply(a.reply);
      return true;
    }
    const kernel::changed_wait changed{a.wait, std::make_shared<const std::vector<transaction_ptr>>(std::move(blockers))};
    shared_.transactions.with([&](kernel::protocol& shard) { shard.waits.add(watcher_, {&changed, 1}); });
    return false;
  }

  void on_reply(ask_reply& reply) {
    const auto found = asked_.extract(reply.ask);
    if (!found) return;
    auto& [from, id, transaction, span] = found.mapped();
    span.failed = reply.rejected && is_operational_error(reply.rejected->kind);
    span.note = reply.rejected ? name_of(reply.rejected->kind) : std::string_view();
    span.marked = reply.marked;
    const auto& status = shared_.contexts[span.context];
    if (reply.rejected && reply.rejected->kind == rejection_kind::stopped && !status.stopped &&
        (!status.running || status.partitions_closed > 0))
      transaction->note(kernel::setback::restart);
    const auto vote = shared_.transactions.with([&, &t = *transaction](kernel::protocol& shard) {
      if (!reply.rejected && !t.has_setback() && !shared_.transactions.store_intents(shard, t)) t.note(kernel::setback::lost_work);
      return shard.participant.leave(t);
    });
    if (!vote || transaction->has_setback())
      return reply_when_durable({{from, ask_message::item::retry(transaction->id, id, transaction->setback)}}, std::move(span));
    ask_message::item response{kind::reply, transaction->id, 0, id, 0, encoded(reply, vote->work)};
    if (!ask_receiver::may_reply_early(*transaction, from, vote->last_intent))
      return reply_when_durable({{from, std::move(response)}, transaction, vote->last_intent}, std::move(span));
    early_replies_.emplace_back(kernel::addressed_message{from, response}).what.is = kind::early_reply;
    shared_.spans.record(span);
    reply_when_durable({{from, std::move(response)}, nullptr, vote->last_intent});
  }

  // Applies a commit decision, and confirms it once its steps are durable. The coordinator resends the decision until it is confirmed. No
  // client waits for the confirmation, so the journal need not hurry.
  //
  // If there is no step to record, the confirmation still waits for a commit of the journal. That commit proves that this node is still the
  // leader, and so has not missed an intent of the transaction.
  void commit(const ask_message::item& item) try {
    const auto last_step =
        shared_.transactions.apply_commit_decision(item.transaction, {item.transaction.shard, item.number}, decode_participants(item.body),
                                                   transaction_manager::predecessors::have_own_decisions);
    if (!last_step) return;
    ask_receiver::held_response confirmation{{item.transaction.shard, {kind::committed, item.transaction}}, nullptr, *last_step};
    if (*last_step == 0) return reply_when_durable(std::move(confirmation));
    replies_->hold(std::move(confirmation), std::nullopt);
    shared_.journal.when_durable(*last_step, [replies = replies_] { replies->send_durable(); });
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "a step of a committed transaction cannot be recorded, and is retried", {{"error", e.what()}});
  }

  void reply_when_durable(ask_receiver::held_response r, std::optional<ended_span> span = {}) {
    if (!std::exchange(is_barrier_due_, true)) send_to(this, await_commit{});
    r.barrier = next_barrier_;
    replies_->hold(std::move(r), std::move(span));
  }

  std::string encoded(const ask_reply& reply, const remote_work& work) const try {
    return encode_reply(reply, work, shared_.types);
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "a reply cannot be sent to another shard", {{"error", e.what()}});
    return encode_reply({.rejected = rejection::failed("A participant failed to handle the request.")}, work, shared_.types);
  }

  const ask_server_dependencies shared_;
  const std::shared_ptr<waiting_replies> replies_ = std::make_shared<waiting_replies>(shared_);
  const kernel::watcher_ptr watcher_ = watcher_for(*this);
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, taken_ask> asked_;
  std::list<lock_ask> waiting_;
  std::vector<kernel::addressed_message> early_replies_;  // sent together when the next barrier is appended
  std::uint64_t next_barrier_ = 1;
  bool is_barrier_due_ = false;
};

}  // namespace

caf::actor spawn_ask_server(base_actor& parent, const ask_server_dependencies& shared) {
  return parent.spawn<ask_server, caf::monitored>(shared);
}

}  // namespace crema::actors
