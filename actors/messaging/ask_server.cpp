#include "actors/messaging/ask_server.hpp"

#include <list>
#include <map>
#include <set>
#include <utility>

#include "actors/messaging/ask_message.hpp"
#include "core/base/process/step_label.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/layout/lost_records.hpp"

namespace crema::actors {

namespace {

constexpr milliseconds inquire_every{200};  // and of the holds that are older than this

struct await_commit {};
struct reply_barrier {
  std::uint64_t number = 0;
};
struct inquire_now {};

class ask_server : public base_actor {
 public:
  ask_server(caf::actor_config& cfg, const ask_server_dependencies& shared)
      : base_actor(cfg), shared_(shared), holds_(shared.dispatcher.remote_holds()) {}

  caf::behavior make_behavior() override {
    inquire_later();
    return handle([this](const message_batch& b) { receive(b); }, [this](const ask_reply_ptr& r) { on_reply(*r); },
                  [this](await_commit) { shared_.journal.after_durable(this, reply_barrier{next_barrier_++}); },
                  [this](reply_barrier m) { send_durable_replies(m.number); },
                  [this](inquire_now) {
                    will_inquire_ = false;
                    items_by_shard all;
                    for (const auto& held : holds_.held_before(shared_.time.steady_ms() - inquire_every.count() + 1))
                      add_inquiry(all, held);
                    send(all);
                    inquire_later();
                  });
  }

  const char* name() const override { return "crema.ask_server"; }

 private:
  using kind = ask_message::kind;
  using items_by_shard = std::map<shard_id, ask_message>;

  struct waiting_reply {
    shard_id to = 0;
    ask_message::item item;
    std::uint64_t barrier = 0;
  };

  void receive(const message_batch& b) try {
    const auto m = ask_message::decode(b.messages);
    shared_.journal.advance_to(m.next_sequence);
    items_by_shard at_once;
    for (const auto& item : m.items) {
      if (item.is == kind::ask) take_ask(b.from, item, at_once);
      if (item.is == kind::probe) at_once[b.from].items.push_back(item);
      if (const auto held = item.is == kind::undo && !awaits_lost_verdicts() ? holds_.take(item.number, b.from, item.ask) : std::nullopt)
        shared_.dispatcher.undo(held->where, *held->step);
    }
    send(at_once);
  } catch (const decode_error& e) {
    telemetry::log(telemetry::level::error, "cannot read asks from another shard", {{"shard", std::to_string(b.from)}, {"why", e.what()}});
  }

  // An asker forgets a verdict once it is delivered, and then answers an inquiry by an undo.
  bool awaits_lost_verdicts() { return awaits_lost_verdicts_ = awaits_lost_verdicts_ && storage::has_lost_arrivals(*shared_.store.read()); }

  // An ask at or below the mark has been taken before, or was overtaken. Its asker tries again under a new id, if it still waits.
  void take_ask(shard_id from, const ask_message::item& item, items_by_shard& at_once) {
    if (in_progress_.contains({from, item.ask})) return;
    const auto mark = holds_.raise_mark(from, item.ask);
    const auto ask_to_retry = [&] { at_once[from].items.push_back({kind::retry, item.ask, mark.epoch}); };
    if (item.ask <= mark) return ask_to_retry();

    auto d = std::make_shared<delivery>(shared_.dispatcher, delivery::ask{this, ++last_number_});
    d->acknowledged = true;  // until it is delivered
    try {
      decode_ask(item.body, shared_.types, *d);
    } catch (const decode_error& e) {
      const ask_reply refusal{.refused = rejection::stopped(std::string("The partner's shard runs another version: ") + e.what() + ".")};
      return at_once[from].items.push_back({kind::reply, item.ask, 0, encode_reply(refusal, nullptr, shared_.types)});
    }
    auto& ask = d->as<delivery::ask>();
    const auto path = process::mix(ask.path, d->to.key.empty() ? d->to.id : storage::checksum(d->to.key, 0));
    const auto earlier = holds_.with_path(path);
    if (earlier) add_inquiry(at_once, *earlier);
    if (earlier || !paths_.insert(path).second) return ask_to_retry();  // it must not overtake the undo of an earlier attempt

    ask.remote = std::make_shared<const storage::remote_asker>(storage::remote_asker{from, item.ask, path, d->from.context, d->from.id});
    d->deadline_ms = shared_.time.steady_ms() + static_cast<std::int64_t>(item.number);
    d->acknowledged = false;
    in_progress_.emplace(from, item.ask);
    asked_.emplace(ask.number, std::pair(ask.remote, d->to.context));
    if (const auto bulkhead = shared_.directory.bulkhead(d->to.context).get()) return send_to(bulkhead, std::move(d));
    shared_.dispatcher.deliver(std::move(d));
  }

  // Also a refusal waits for a commit: it may depend on records that are not durable, and this node may no longer lead.
  void on_reply(ask_reply& reply) {
    const auto asked = asked_.extract(reply.ask);
    if (!asked) return;
    const auto& [asker, context] = asked.mapped();
    paths_.erase(asker->path);
    ask_message::item item{kind::retry, asker->ask};
    const bool is_starting = reply.refused && reply.refused->kind == rejection_kind::stopped && !shared_.contexts[context].stopped &&
                             (!shared_.contexts[context].running || shared_.contexts[context].lanes_closed > 0);
    if (!is_starting) {
      const auto step = reply.ticket ? reply.ticket->release() : nullptr;
      if (step) {
        holds_.add({step->hold_ref(), {step, &*step->held}, shared_.time.steady_ms()});
        inquire_later();
      }
      item = {kind::reply, asker->ask, step ? step->sequence : 0, encoded(reply, step)};
    }
    if (replies_.empty() || replies_.back().barrier != next_barrier_) send_to(this, await_commit{});
    replies_.push_back({asker->shard, std::move(item), next_barrier_});
  }

  // A step is often durable a commit earlier than the barrier behind its reply.
  void send_durable_replies(std::uint64_t barrier) {
    const auto durable = shared_.journal.durable();
    items_by_shard all;
    replies_.remove_if([&](waiting_reply& r) {
      if (r.barrier > barrier && (r.item.number == 0 || r.item.number >= durable)) return false;
      in_progress_.erase({r.to, r.item.ask});
      all[r.to].items.push_back(std::move(r.item));
      return true;
    });
    send(all);
  }

  std::string encoded(const ask_reply& reply, const storage::record_ptr& step) const try {
    return encode_reply(reply, step ? &*step->held : nullptr, shared_.types);
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error, "a reply cannot be sent to another shard", {{"error", e.what()}});
    return encode_reply({.refused = rejection::failed("A partner failed to handle the request.")}, nullptr, shared_.types);
  }

  static void add_inquiry(items_by_shard& to, const remote_holds::entry& held) {
    to[held.step->asker->shard].items.push_back({kind::inquiry, held.step->asker->ask, held.where.id.sequence});
  }

  void inquire_later() {
    if (will_inquire_ || !holds_.holds_any()) return;
    will_inquire_ = true;
    send_after(this, inquire_every, inquire_now{});
  }

  void send(items_by_shard& all) const {
    for (auto& [to, m] : all) {
      m.next_sequence = shared_.journal.durable();
      shared_.send_to_shard({shared_.settings.place.shard, to, ask_message::to_client, {}, m.encode()});
    }
  }

  const ask_server_dependencies shared_;
  remote_holds& holds_;
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, std::pair<std::shared_ptr<const storage::remote_asker>, std::uint16_t>> asked_;  // with the partner's context
  std::set<std::uint64_t> paths_;                                                                          // of those
  std::set<std::pair<shard_id, storage::ask_id>> in_progress_;  // likewise, and until their replies have left
  std::list<waiting_reply> replies_;
  std::uint64_t next_barrier_ = 0;
  bool will_inquire_ = false, awaits_lost_verdicts_ = true;
};

}  // namespace

caf::actor spawn_ask_server(base_actor& parent, const ask_server_dependencies& shared) {
  return parent.spawn<ask_server, caf::monitored>(shared);
}

}  // namespace crema::actors
