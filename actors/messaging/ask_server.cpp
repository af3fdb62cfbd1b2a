#include "actors/messaging/ask_server.hpp"

#include <list>
#include <map>
#include <set>
#include <utility>

#include "actors/messaging/ask_message.hpp"
#include "core/base/telemetry/log.hpp"

namespace crema::actors {

namespace {

constexpr milliseconds inquire_every{200};  // and about the chains that have been here for longer

struct await_commit {};
struct reply_barrier {
  std::uint64_t number = 0;
};
struct inquire_now {};

class ask_server : public base_actor {
 public:
  ask_server(caf::actor_config& cfg, const ask_server_dependencies& shared)
      : base_actor(cfg), shared_(shared), incarnation_(storage::checksum(shared.settings.random_token(), 0) | 1U) {}

  caf::behavior make_behavior() override {
    inquire_later();
    return handle([this](const message_batch& b) { receive(b); }, [this](const ask_reply_ptr& r) { on_reply(*r); },
                  [this](await_commit) { shared_.journal.after_durable(this, reply_barrier{next_barrier_++}); },
                  [this](reply_barrier m) { send_durable_replies(m.number); }, [this](const chain_has_conflict& m) { inquire({m.which}); },
                  [this](inquire_now) {
                    will_inquire_ = false;
                    auto all = shared_.transactions.joined_chains();
                    if (!all.empty()) inquire_later();
                    std::erase_if(all, [&](const chain_ptr& c) { return shared_.time.steady_ms() - c->since_ms < inquire_every.count(); });
                    inquire(all);
                  });
  }

  const char* name() const override { return "crema.ask_server"; }

 private:
  using kind = ask_message::kind;
  using items_by_shard = std::map<shard_id, ask_message>;

  struct taken_ask {
    shard_id from = 0;
    ask_id id;
    chain_ptr chain;
    std::uint16_t context = 0;
  };
  struct waiting_reply {
    shard_id to = 0;
    ask_message::item item;
    std::uint64_t sequence = 0;  // it may leave once this record is durable; 0: only after its barrier
    std::uint64_t barrier = 0;
  };

  void receive(const message_batch& b) try {
    const auto m = ask_message::decode(b.messages);
    shared_.journal.advance_to(m.next_sequence);
    items_by_shard at_once;
    for (const auto& item : m.items) {
      if (item.is == kind::ask) take_ask(b.from, item, at_once);
      if (item.is == kind::probe) at_once[b.from].items.push_back(item);
      if (item.is == kind::abort) shared_.transactions.carry_out(item.chain, std::nullopt);
      if (item.is == kind::commit) commit(item);
    }
    send(at_once);
  } catch (const decode_error& e) {
    telemetry::log(telemetry::level::error, "cannot read asks from another shard", {{"shard", std::to_string(b.from)}, {"why", e.what()}});
  }

  // An ask is carried out once at most. One at or below the mark, or for another incarnation, may have been taken before.
  void take_ask(shard_id from, const ask_message::item& item, items_by_shard& at_once) {
    if (in_progress_.contains({from, item.ask})) return;
    auto& mark = marks_[from];
    const auto answer = [&](kind is, std::string body = {}) {
      at_once[from].items.push_back({is, item.chain, mark.epoch, item.ask, 0, std::move(body)});
    };
    if (item.server != incarnation_ || item.ask <= mark) return answer(kind::retry);
    mark = item.ask;

    auto d = std::make_shared<delivery>(shared_.dispatcher, delivery::ask{this, ++last_number_});
    d->acknowledged = true;  // until it is delivered
    auto& ask = d->as<delivery::ask>();
    try {
      const auto head = decode_ask(item.body, shared_.types, *d);
      ask.chain = shared_.transactions.join(item.chain, head.age, head.root);
    } catch (const decode_error& e) {
      const auto why = rejection::stopped(std::string("The partner's shard runs another version: ") + e.what() + ".");
      return answer(kind::reply, encode_reply({.refused = why}, {}, shared_.types));
    }
    if (!ask.chain) return answer(kind::retry);
    inquire_later();
    d->deadline_ms = shared_.time.steady_ms() + static_cast<std::int64_t>(item.number);
    d->acknowledged = false;
    in_progress_.emplace(from, item.ask);
    asked_.emplace(ask.number, taken_ask{from, item.ask, ask.chain, d->to.context});
    if (const auto bulkhead = shared_.directory.bulkhead(d->to.context).get()) return send_to(bulkhead, std::move(d));
    shared_.dispatcher.deliver(std::move(d));
  }

  // Also a refusal waits for a commit: it may depend on records that are not durable, and this node may no longer lead.
  void on_reply(ask_reply& reply) {
    const auto found = asked_.extract(reply.ask);
    if (!found) return;
    const auto& [from, id, chain, context] = found.mapped();
    const auto& status = shared_.contexts[context];
    const bool is_starting =
        reply.refused && reply.refused->kind == rejection_kind::stopped && !status.stopped && (!status.running || status.lanes_closed > 0);
    const bool must_repeat = is_starting || chain->must_repeat;
    const auto stored =
        shared_.transactions.leave(*chain, reply.refused ? std::nullopt : std::optional(storage::record_ref{from, id.epoch}));
    if (must_repeat || !stored) return reply_when_durable(from, {kind::retry, chain->id, 0, id});
    reply_when_durable(from, {kind::reply, chain->id, 0, id, 0, encoded(reply, stored->all)}, stored->last_appended);
  }

  // Its root sends the verdict again until it is confirmed.
  void commit(const ask_message::item& item) try {
    if (shared_.transactions.carry_out(item.chain, storage::record_ref{item.chain.shard, item.number}))
      reply_when_durable(item.chain.shard, {kind::committed, item.chain});
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "a step of a committed chain cannot be recorded, and is retried", {{"error", e.what()}});
  }

  void reply_when_durable(shard_id to, ask_message::item item, std::uint64_t sequence = 0) {
    if (replies_.empty() || replies_.back().barrier != next_barrier_) send_to(this, await_commit{});
    replies_.push_back({to, std::move(item), sequence, next_barrier_});
  }

  // An intent is often durable a commit earlier than the barrier behind its reply.
  void send_durable_replies(std::uint64_t barrier) {
    const auto durable = shared_.journal.durable();
    items_by_shard all;
    replies_.remove_if([&](waiting_reply& r) {
      if (r.barrier > barrier && (r.sequence == 0 || r.sequence >= durable)) return false;
      in_progress_.erase({r.to, r.item.ask});
      all[r.to].items.push_back(std::move(r.item));
      return true;
    });
    send(all);
  }

  std::string encoded(const ask_reply& reply, const std::set<storage::record_ref>& intents) const try {
    return encode_reply(reply, intents, shared_.types);
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "a reply cannot be sent to another shard", {{"error", e.what()}});
    return encode_reply({.refused = rejection::failed("A partner failed to handle the request.")}, intents, shared_.types);
  }

  void inquire(const std::vector<chain_ptr>& chains) const {
    items_by_shard all;
    for (const auto& c : chains) all[c->id.shard].items.push_back({kind::inquiry, c->id, c->conflicts});
    send(all);
  }

  void inquire_later() {
    if (!std::exchange(will_inquire_, true)) send_after(this, inquire_every, inquire_now{});
  }

  void send(items_by_shard& all) const {
    for (auto& [to, m] : all) {
      m.next_sequence = shared_.journal.durable();
      for (auto& item : m.items) item.server = incarnation_;
      shared_.send_to_shard({shared_.settings.place.shard, to, ask_message::to_client, {}, m.encode()});
    }
  }

  const ask_server_dependencies shared_;
  const std::uint64_t incarnation_;
  std::map<shard_id, ask_id> marks_;  // the highest ask taken
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, taken_ask> asked_;
  std::set<std::pair<shard_id, ask_id>> in_progress_;  // likewise, and until their replies have left
  std::list<waiting_reply> replies_;
  std::uint64_t next_barrier_ = 0;
  bool will_inquire_ = false;
};

}  // namespace

caf::actor spawn_ask_server(base_actor& parent, const ask_server_dependencies& shared) {
  return parent.spawn<ask_server, caf::monitored>(shared);
}

}  // namespace crema::actors
