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

// The replies that wait for a commit. The journal's thread sends them, which saves a hand-over. Thread-safe.
class waiting_replies {
 public:
  static constexpr auto no_barrier = std::numeric_limits<std::uint64_t>::max();

  struct reply {
    shard_id to = 0;
    ask_message::item item;
    chain_ptr chain = {};                 // it waits for the votes of that chain, too
    std::uint64_t sequence = 0;           // it may leave once this record is durable; 0: only after its barrier
    std::optional<ended_span> span = {};  // it ends when this leaves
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

  // An intent is often durable a commit earlier than the barrier behind its reply. It sends under the lock, so no `retry` to a repeated
  // ask overtakes the reply.
  void send_durable(std::uint64_t passed_barrier = 0) {
    items_by_shard all;
    const lock_guard lock(mutex_);
    passed_barrier_ = std::max(passed_barrier_, passed_barrier);
    replies_.remove_if([&, durable = shared_.journal.durable()](reply& r) REQUIRES(mutex_) {
      if (r.barrier > passed_barrier_ && (r.sequence == 0 || r.sequence >= durable)) return false;
      assert_that(r.sequence < durable, "a vote leaves only after its intents are durable");
      if (r.chain && r.chain->awaited_votes > 0) return false;
      if (r.chain && r.chain->must_repeat) r.item = {ask_message::kind::retry, r.item.chain, 0, r.item.ask};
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
  std::set<std::pair<shard_id, ask_id>> in_progress_ GUARDED_BY(mutex_);  // the asks that were taken, until their replies have left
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
        [this](votes_have_come) { replies_->send_durable(); }, [this](const chain_waits& m) { inquire({m.which}); },
        [this](const incoming<ask_server_probe>& probe) { probe.respond({replies_->incarnation()}); },
        [this](inquire_now) {
          will_inquire_ = false;
          auto all = shared_.transactions.joined_chains();
          if (!all.empty()) inquire_later();
          std::erase_if(all, [&](const chain_ptr& c) { return shared_.time.steady_ms() - c->since_ms < chain::inquire_every.count(); });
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
    chain_ptr chain;
    ended_span span;
  };

  void receive(shard_id from, const ask_message& m) try {
    shared_.journal.advance_to(m.next_sequence);
    items_by_shard at_once;
    for (const auto& item : m.items) {
      if (item.is == kind::ask) take_ask(from, item, at_once);
      if (item.is == kind::abort) shared_.transactions.carry_out(item.chain, std::nullopt);
      if (item.is == kind::commit) commit(item);
      if (item.is == kind::undecided) shared_.transactions.note_undecided(item.chain);
      if (item.is == kind::search) shared_.transactions.continue_search(item.chain, decode_probe(item.body), from);
      if (item.is == kind::victim) shared_.transactions.abort_victim(item.chain);
    }
    replies_->send(at_once);
  } catch (const decode_error& e) {
    telemetry::log(telemetry::level::error, "cannot read asks from another shard", {{"shard", std::to_string(from)}, {"why", e.what()}});
  }

  // An ask is carried out once at most. One at or below the mark, or for another incarnation, may have been taken before.
  void take_ask(shard_id from, const ask_message::item& item, items_by_shard& at_once) {
    if (replies_->is_in_progress(from, item.ask)) return;
    auto& mark = marks_[from];
    const auto answer = [&](kind is, std::string body = {}) {
      at_once[from].items.push_back({is, item.chain, mark.epoch, item.ask, 0, std::move(body)});
    };
    if (item.server != replies_->incarnation() || item.ask <= mark) return answer(kind::retry);
    mark = item.ask;

    auto d = std::make_shared<delivery>(shared_.dispatcher, delivery::ask{this, ++last_number_});
    d->acknowledged = true;  // until it is delivered
    auto& ask = d->as<delivery::ask>();
    try {
      const auto head = decode_ask(item.body, shared_.types, *d);
      if (const auto* const reads = d->payload.as<validate_reads>())
        return shared_.transactions.validate(item.chain, reads->participation) ? confirm_reads(from, item) : answer(kind::retry);
      ask.chain =
          shared_.transactions.join(item.chain, head.age, head.root, static_cast<std::int64_t>(replies_->incarnation() + ask.number));
    } catch (const decode_error& e) {
      const auto why = rejection::stopped(std::string("The partner's shard runs another version: ") + e.what() + ".");
      return answer(kind::reply, encode_reply({.refused = why}, {}, shared_.types));
    }
    if (!ask.chain) return answer(kind::retry);
    inquire_later();
    d->deadline_ms = shared_.time.steady_ms() + static_cast<std::int64_t>(item.number);
    d->acknowledged = false;
    replies_->begin(from, item.ask);
    const auto asking_span = std::exchange(d->trace.span_id, serving_span_of(d->trace.span_id));
    ended_span span{"serve", command_name(d->payload), d->to.context, d->to.id, d->trace, asking_span, shared_.time.steady_us()};
    asked_.emplace(ask.number, taken_ask{from, item.ask, ask.chain, std::move(span)});
    if (const auto bulkhead = shared_.directory.bulkhead(d->to.context).get()) return send_to(bulkhead, std::move(d));
    shared_.dispatcher.deliver(std::move(d));
  }

  // The barrier proves that this node still led the shard when it had the locks.
  void confirm_reads(shard_id from, const ask_message::item& ask) {
    replies_->begin(from, ask.ask);
    reply_when_durable({from, {kind::reply, ask.chain, 0, ask.ask, 0, encode_reply({}, {}, shared_.types)}});
  }

  // Also a refusal waits for a commit: it may depend on records that are not durable, and this node may no longer lead.
  void on_reply(ask_reply& reply) {
    const auto found = asked_.extract(reply.ask);
    if (!found) return;
    auto& [from, id, chain, span] = found.mapped();
    span.failed = reply.refused && is_operational_error(reply.refused->kind);
    span.note = reply.refused ? name_of(reply.refused->kind) : std::string_view();
    span.marked = reply.marked;
    const auto& status = shared_.contexts[span.context];
    const bool is_starting =
        reply.refused && reply.refused->kind == rejection_kind::stopped && !status.stopped && (!status.running || status.lanes_closed > 0);
    const bool must_repeat = is_starting || chain->must_repeat;
    const auto stored =
        shared_.transactions.leave(*chain, reply.refused ? std::nullopt : std::optional(storage::record_ref{from, id.epoch}));
    if (must_repeat || !stored) return reply_when_durable({from, {kind::retry, chain->id, 0, id}, nullptr, 0, span});
    auto body = encoded(reply, stored->work);
    // An asker that is not the root stores an intent of its own, so the two syncs can overlap. A vote that another shard awaits never waits
    // for a vote itself, or two shards could wait for each other.
    const bool is_early = stored->last_appended != 0 && from != chain->id.shard && chain->awaited_votes == 0 && !chain->must_repeat;
    if (is_early) {
      early_replies_[from].items.push_back({kind::early_reply, chain->id, 0, id, 0, body});
      shared_.spans.record(span);
    }
    reply_when_durable({from,
                        {kind::reply, chain->id, 0, id, 0, std::move(body)},
                        is_early ? nullptr : chain,
                        stored->last_appended,
                        is_early ? std::nullopt : std::optional(std::move(span))});
  }

  // Its root sends the verdict again until it is confirmed. No client waits for the confirmation, so it hastens no commit. Without a step
  // to commit, only a barrier proves that this node still leads the shard, and so knows all of the transaction's intents.
  void commit(const ask_message::item& item) try {
    const auto last_step =
        shared_.transactions.carry_out(item.chain, storage::record_ref{item.chain.shard, item.number}, decode_participants(item.body));
    if (!last_step) return;
    if (*last_step == 0) return reply_when_durable({item.chain.shard, {kind::committed, item.chain}});
    replies_->add({item.chain.shard, {kind::committed, item.chain}, nullptr, *last_step, {}, waiting_replies::no_barrier});
    shared_.journal.when_durable(*last_step, [replies = replies_] { replies->send_durable(); });
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "a step of a committed chain cannot be recorded, and is retried", {{"error", e.what()}});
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
    return encode_reply({.refused = rejection::failed("A partner failed to handle the request.")}, work, shared_.types);
  }

  void inquire(const std::vector<chain_ptr>& chains) const {
    items_by_shard all;
    for (const auto& c : chains)
      all[c->id.shard].items.push_back(
          {kind::inquiry, c->id, c->has_waited ? 1U : 0U, {}, 0, encode_waits(shared_.transactions.own_waits_of(*c), shared_.types)});
    replies_->send(all);
  }

  void inquire_later() {
    if (!std::exchange(will_inquire_, true)) send_after(this, chain::inquire_every, inquire_now{});
  }

  const ask_server_dependencies shared_;
  const std::shared_ptr<waiting_replies> replies_ = std::make_shared<waiting_replies>(shared_);
  std::map<shard_id, ask_id> marks_;  // the highest ask taken
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, taken_ask> asked_;
  items_by_shard early_replies_;  // they leave together, when the barrier is appended
  std::uint64_t next_barrier_ = 1;
  bool is_barrier_due_ = false, will_inquire_ = false;
};

}  // namespace

caf::actor spawn_ask_server(base_actor& parent, const ask_server_dependencies& shared) {
  return parent.spawn<ask_server, caf::monitored>(shared);
}

}  // namespace crema::actors
