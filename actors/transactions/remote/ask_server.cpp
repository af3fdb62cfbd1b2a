#include "actors/transactions/remote/ask_server.hpp"

#include <algorithm>
#include <limits>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "actors/network/incoming.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/log.hpp"

namespace crema::actors {

namespace {

struct await_commit {};
struct inquire_now {};

using items_by_shard = std::map<shard_id, ask_message>;

// The replies that wait for a commit of the journal. The journal's thread sends them directly, which saves a switch to the actor's thread.
// Thread-safe.
class waiting_replies {
 public:
  static constexpr auto no_barrier = std::numeric_limits<std::uint64_t>::max();

  struct reply {
    shard_id to = 0;
    ask_message::item item;
    transaction_ptr transaction = {};  // if set, the reply also waits for this transaction's outstanding votes
    // The sequence of the last record that stores the ask's intents. The reply may be sent once that record is durable. If the value is 0,
    // the reply depends on no such record, and waits for the journal barrier with the number `barrier`. A barrier is an empty append, whose
    // commit shows that this node is still the leader.
    std::uint64_t sequence = 0;
    std::optional<ended_span> span = {};  // the span that ends when the reply is sent
    std::uint64_t barrier = 0;
  };

  explicit waiting_replies(const ask_server_dependencies& shared)
      : shared_(shared), incarnation_(storage::checksum(shared.settings.random_token(), 0) | 1U) {}

  std::uint64_t incarnation() const noexcept { return incarnation_; }
  void begin(shard_id from, ask_id ask) {
    const lock_guard lock(mutex_);
    in_progress_.emplace(from, ask);
  }
  bool is_in_progress(shard_id from, ask_id ask) const {
    const lock_guard lock(mutex_);
    return in_progress_.contains({from, ask});
  }
  void add(reply r) {
    const lock_guard lock(mutex_);
    replies_.push_back(std::move(r));
  }

  // Sends the replies that no longer need to wait for the journal. A reply is ready once its journal barrier (an empty append that was made
  // after the reply was queued) has committed. A reply with intents is already ready once these intents are durable, which is often one
  // commit earlier.
  //
  // The replies are sent while the mutex is held. Otherwise a duplicate of the ask could be answered with `retry` before the real reply has
  // been sent.
  void send_durable(std::uint64_t passed_barrier = 0) {
    items_by_shard all;
    const lock_guard lock(mutex_);
    passed_barrier_ = std::max(passed_barrier_, passed_barrier);
    replies_.remove_if([&, durable = shared_.journal.durable()](reply& r) REQUIRES(mutex_) {
      if (r.barrier > passed_barrier_ && (r.sequence == 0 || r.sequence >= durable)) return false;
      assert_that(r.sequence < durable, "a vote leaves only after its intents are durable");
      if (r.transaction && r.transaction->awaited_votes > 0) return false;
      if (r.transaction && r.transaction->must_repeat) r.item = {ask_message::kind::retry, r.item.transaction, 0, r.item.ask};
      in_progress_.erase({r.to, r.item.ask});
      if (r.span) shared_.spans.record(*r.span);
      all[r.to].items.push_back(std::move(r.item));
      return true;
    });
    send(all);
  }

  void send(items_by_shard& all) const {
    for (auto& [to, m] : all) {
      m.next_sequence = shared_.journal.durable();
      for (auto& item : m.items) item.server = incarnation_;
      shared_.network.send(to, to_ask_client{std::move(m)});
    }
  }

 private:
  const ask_server_dependencies shared_;
  const std::uint64_t incarnation_;
  mutable mutex mutex_;
  // The asks that were accepted, and whose replies have not been sent yet.
  std::set<std::pair<shard_id, ask_id>> in_progress_ GUARDED_BY(mutex_);
  std::list<reply> replies_ GUARDED_BY(mutex_);
  std::uint64_t passed_barrier_ GUARDED_BY(mutex_) = 0;
};

class ask_server : public base_actor {
 public:
  ask_server(caf::actor_config& cfg, const ask_server_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    inquire_later();
    return handle(
        [this](const incoming<to_ask_server>& m) { receive(m.from, m.what.content); }, [this](const ask_reply_ptr& r) { on_reply(*r); },
        [this](await_commit) {
          is_barrier_due_ = false;
          shared_.journal.append({.on_durable = {std::bind_front(&waiting_replies::send_durable, replies_, next_barrier_++)}});
          replies_->send(early_replies_);
          early_replies_.clear();
        },
        [this](votes_complete) { replies_->send_durable(); }, [this](const transaction_waits& m) { inquire({m.which}); },
        [this](const incoming<ask_server_probe>& probe) { probe.respond({replies_->incarnation()}); },
        [this](inquire_now) {
          will_inquire_ = false;
          auto all = shared_.transactions.joined_transactions();
          if (!all.empty()) inquire_later();
          std::erase_if(
              all, [&](const transaction_ptr& c) { return shared_.time.steady_ms() - c->since_ms < transaction::inquire_every.count(); });
          for (const auto& c : all) shared_.transactions.note_inquiry(*c, shared_.network.is_restarting(c->id.shard));
          inquire(all);
        });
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

  void receive(shard_id from, const ask_message& m) try {
    shared_.journal.advance_to(m.next_sequence);
    items_by_shard at_once;
    for (const auto& item : m.items) {
      if (item.is == kind::ask) handle_ask(from, item, at_once);
      if (item.is == kind::abort) shared_.transactions.apply_commit_decision(item.transaction, std::nullopt);
      if (item.is == kind::commit) commit(item);
      if (item.is == kind::undecided) shared_.transactions.note_undecided(item.transaction);
      if (item.is == kind::search) shared_.transactions.continue_search(item.transaction, decode_probe(item.body), from);
      if (item.is == kind::victim) shared_.transactions.abort_victim(item.transaction);
    }
    replies_->send(at_once);
  } catch (const decode_error& e) {
    telemetry::log(telemetry::level::error, "cannot read asks from another shard", {{"shard", std::to_string(from)}, {"why", e.what()}});
  }

  // Handles an ask from another shard, which must be executed at most once. The ask may have been executed before if its id is not above
  // the highest id accepted so far (`mark`), or if it was addressed to this server before a restart. It is then answered with `retry`.
  void handle_ask(shard_id from, const ask_message::item& item, items_by_shard& at_once) {
    if (replies_->is_in_progress(from, item.ask)) return;
    auto& mark = marks_[from];
    const auto answer = [&](kind is, std::string body = {}) {
      at_once[from].items.push_back({is, item.transaction, mark.epoch, item.ask, 0, std::move(body)});
    };
    if (item.server != replies_->incarnation() || item.ask <= mark) return answer(kind::retry);
    mark = item.ask;

    auto d = std::make_shared<delivery>(shared_.dispatcher, delivery::ask{this, ++last_number_});
    d->acknowledged = true;  // keeps the destructor from delivering an ask that is rejected below
    auto& ask = d->as<delivery::ask>();
    try {
      const auto head = decode_ask(item.body, shared_.types, *d);
      if (const auto* const reads = d->payload.as<validate_reads>())
        return shared_.transactions.validate(item.transaction, reads->participation) ? confirm_reads(from, item) : answer(kind::retry);
      ask.transaction = shared_.transactions.join(item.transaction, head.age, head.coordinator,
                                                  static_cast<std::int64_t>(replies_->incarnation() + ask.number));
    } catch (const decode_error& e) {
      const auto why = rejection::stopped(
          std::string("The participant's shard cannot read the request, because it runs another version of the program: ") + e.what() +
          ".");
      return answer(kind::reply, encode_reply({.rejected = why}, {}, shared_.types));
    }
    if (!ask.transaction) return answer(kind::retry);
    inquire_later();
    d->deadline_ms = shared_.time.steady_ms() + static_cast<std::int64_t>(item.number);
    d->acknowledged = false;
    replies_->begin(from, item.ask);
    const auto asking_span = std::exchange(d->trace.span_id, serving_span_of(d->trace.span_id));
    ended_span span{"serve", command_name(d->payload), d->to.context, d->to.id, d->trace, asking_span, shared_.time.steady_us()};
    asked_.emplace(ask.number, taken_ask{from, item.ask, ask.transaction, std::move(span)});
    if (const auto bulkhead = shared_.directory.bulkhead(d->to.context).get()) return send_to(bulkhead, std::move(d));
    shared_.dispatcher.deliver(std::move(d));
  }

  // Confirms to the asking shard that the transaction still held its shared locks here. The reply waits for a barrier (an empty append to
  // the journal), whose commit proves that this node was still the shard's leader when it checked the locks.
  void confirm_reads(shard_id from, const ask_message::item& ask) {
    replies_->begin(from, ask.ask);
    reply_when_durable({from, {kind::reply, ask.transaction, 0, ask.ask, 0, encode_reply({}, {}, shared_.types)}});
  }

  // Passes a participant's reply on to the asking shard after the next commit of the journal. Even a rejection must wait, because it may
  // depend on records that are not durable yet, and because this node may no longer be the leader.
  void on_reply(ask_reply& reply) {
    const auto found = asked_.extract(reply.ask);
    if (!found) return;
    auto& [from, id, transaction, span] = found.mapped();
    span.failed = reply.rejected && is_operational_error(reply.rejected->kind);
    span.note = reply.rejected ? name_of(reply.rejected->kind) : std::string_view();
    span.marked = reply.marked;
    const auto& status = shared_.contexts[span.context];
    const bool is_starting = reply.rejected && reply.rejected->kind == rejection_kind::stopped && !status.stopped &&
                             (!status.running || status.partitions_closed > 0);
    const bool must_repeat = is_starting || transaction->must_repeat;
    const auto stored =
        shared_.transactions.leave(*transaction, reply.rejected ? std::nullopt : std::optional(storage::record_ref{from, id.epoch}));
    if (must_repeat || !stored) return reply_when_durable({from, {kind::retry, transaction->id, 0, id}, nullptr, 0, span});
    auto body = encoded(reply, stored->work);
    // If the asking shard is itself a participant, both shards must write intents to disk. Replying early, before this shard's intents are
    // durable, lets the two writes run in parallel. This shard's vote to commit then follows once the intents are durable. A shard that is
    // still waiting for another shard's vote does not reply early, because two shards could then wait for each other's votes.
    const bool is_early =
        stored->last_appended != 0 && from != transaction->id.shard && transaction->awaited_votes == 0 && !transaction->must_repeat;
    if (is_early) {
      early_replies_[from].items.push_back({kind::early_reply, transaction->id, 0, id, 0, body});
      shared_.spans.record(span);
    }
    reply_when_durable({from,
                        {kind::reply, transaction->id, 0, id, 0, std::move(body)},
                        is_early ? nullptr : transaction,
                        stored->last_appended,
                        is_early ? std::nullopt : std::optional(std::move(span))});
  }

  // Applies a commit decision, and confirms it once its steps are durable. The coordinator resends the decision until it is confirmed. No
  // client waits for the confirmation, so the journal need not hurry.
  //
  // If there is no step to record, the confirmation still waits for a commit of the journal. That commit proves that this node is still the
  // leader, and so has not missed an intent of the transaction.
  void commit(const ask_message::item& item) try {
    const auto last_step = shared_.transactions.apply_commit_decision(
        item.transaction, storage::record_ref{item.transaction.shard, item.number}, decode_participants(item.body));
    if (!last_step) return;
    if (*last_step == 0) return reply_when_durable({item.transaction.shard, {kind::committed, item.transaction}});
    replies_->add({item.transaction.shard, {kind::committed, item.transaction}, nullptr, *last_step, {}, waiting_replies::no_barrier});
    shared_.journal.when_durable(*last_step, [replies = replies_] { replies->send_durable(); });
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "a step of a committed transaction cannot be recorded, and is retried", {{"error", e.what()}});
  }

  void reply_when_durable(waiting_replies::reply r) {
    if (!std::exchange(is_barrier_due_, true)) send_to(this, await_commit{});
    r.barrier = next_barrier_;
    replies_->add(std::move(r));
  }

  std::string encoded(const ask_reply& reply, const remote_work& work) const try {
    return encode_reply(reply, work, shared_.types);
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "a reply cannot be sent to another shard", {{"error", e.what()}});
    return encode_reply({.rejected = rejection::failed("A participant failed to handle the request.")}, work, shared_.types);
  }

  void inquire(const std::vector<transaction_ptr>& transactions) const {
    items_by_shard all;
    for (const auto& c : transactions)
      all[c->id.shard].items.push_back(
          {kind::inquiry, c->id, c->has_waited ? 1U : 0U, {}, 0, encode_waits(shared_.transactions.own_waits_of(*c), shared_.types)});
    replies_->send(all);
  }

  void inquire_later() {
    if (!std::exchange(will_inquire_, true)) send_after(this, transaction::inquire_every, inquire_now{});
  }

  const ask_server_dependencies shared_;
  const std::shared_ptr<waiting_replies> replies_ = std::make_shared<waiting_replies>(shared_);
  std::map<shard_id, ask_id> marks_;  // the highest ask id that was accepted from each shard
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, taken_ask> asked_;
  items_by_shard early_replies_;  // sent together when the next barrier is appended
  std::uint64_t next_barrier_ = 1;
  bool is_barrier_due_ = false, will_inquire_ = false;
};

}  // namespace

caf::actor spawn_ask_server(base_actor& parent, const ask_server_dependencies& shared) {
  return parent.spawn<ask_server, caf::monitored>(shared);
}

}  // namespace crema::actors
