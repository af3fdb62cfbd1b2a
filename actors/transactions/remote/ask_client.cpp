#include "actors/transactions/remote/ask_client.hpp"

#include <algorithm>
#include <limits>
#include <list>
#include <map>
#include <tuple>

#include "actors/network/shard_requests.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "actors/transactions/remote/ask_server.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"

namespace crema::actors {

namespace {

using kernel::ask_failure;
using kernel::ask_sender;

constexpr milliseconds probe_interval{250};  // how long a shard may be unresponsive before it is probed, and between probes
// If another shard leaves more than this number of probes unanswered, which takes one second, the circuit breaker for that shard opens.
constexpr int unanswered_probes_max = 3;
constexpr std::uint64_t ids_reserved = 256;  // how many ids of a context one reservation covers

struct send_items {};
// This actor does the resending instead of the request layer, because many asks and decisions travel in one network message, must stay in
// order, and are answered separately.
struct resend {};
struct check_timeouts {
  std::int64_t due_ms = 0;
};
struct reservation_written {
  storage::address up_to;
};

class ask_client : public base_actor {
 public:
  ask_client(caf::actor_config& cfg, const ask_client_dependencies& shared)
      : base_actor(cfg), shared_(shared), place_(shared.settings.place), shards_(place_.shards) {
    const auto now = shared.store.read();
    for (const auto id : shared.types.contexts) {
      const auto durable = storage::read_number(*now, storage::table::meta, storage::counter_key(id)).value_or(0);
      ids_.push_back({durable, durable, durable});
    }
  }

  caf::behavior make_behavior() override {
    resends_before_ = shared_.journal.durable();
    on_resend_timer();
    return handle([this](outgoing_ask_ptr& ask) { receive(std::move(ask)); }, [this](resend) { on_resend_timer(); },
                  [this](const incoming<to_ask_client>& m) { receive(m.from, m.what.content); }, [this](send_items) { flush(); },
                  [this](const flush_notices& m) {
                    flush();
                    *m.is_done = true;
                  },
                  [this](const transaction_committed& m) {
                    const auto durable = shared_.journal.durable();
                    if (const auto decision = shared_.transactions.with(
                            [&](kernel::protocol& shard) { return shard.coordinator.decision_of(m.id, durable); }))
                      send(*decision);
                  },
                  [this](const transaction_notices& m) { send(m); },
                  [this](const response_to<ask_server_probe>& reply) {
                    if (!probes_.accept(reply)) return;
                    note_answer(reply.from);
                    shards_[reply.from].server = reply.what.number;
                    send_unsent();
                  },
                  [this](const reservation_written& m) { on_reserved(m.up_to); },
                  [this](check_timeouts m) {
                    if (m.due_ms == armed_for_ms_) armed_for_ms_ = never_armed;
                    on_timer();
                  });
  }

  void on_exit() override {
    probes_.cancel_all();
    perform(asks_.stop());
    unsent_.clear();
    shared_.open_circuits = 0;
  }

  const char* name() const override { return "crema.ask_client"; }

 private:
  using kind = ask_message::kind;
  static constexpr auto never_armed = std::numeric_limits<std::int64_t>::max();

  struct participant_shard {
    ask_message queued;
    std::uint64_t server = 0;                 // the last known incarnation of the shard's ask server; 0 if it is not known yet
    std::optional<std::int64_t> probe_at_ms;  // when to probe the shard next; set while a response from it is outstanding
    int unanswered_probes = 0;

    bool is_open() const noexcept { return unanswered_probes > unanswered_probes_max; }
  };
  struct reserved_ids {
    std::uint64_t at_start = 0, requested = 0, durable = 0;
  };

  // Sending

  void receive(outgoing_ask_ptr ask) {
    const auto& d = ask->asked();
    if (d.payload.as<validate_reads>() == nullptr && d.payload.as<prepare_step>() == nullptr && d.payload.as<invalidate_row>() == nullptr)
      ++shared_.contexts[d.from.context].asks_to_other_shards[d.to.context];
    if (health_of(ask->to) == kernel::shard_health::unreachable) return fail(*ask, ask_failure::unreachable);
    try {
      ask->body = encode_ask(d, shared_.types);
    } catch (const std::exception& e) { return fail(*ask, e); }
    ask->since_ms = shared_.time.steady_ms();
    unsent_.push_back(std::move(ask));
    send_unsent();
    arm();
  }

  void send_unsent() {
    for (auto at = unsent_.begin(); at != unsent_.end() && may_send((*at)->asked());) {
      auto& ask = *at;
      const auto to = ask->to;
      if (shards_[to].server == 0) {
        if (!shards_[to].probe_at_ms) probes_.send(to, {});
        expect_answer(to);
        ++at;
        continue;
      }
      if (shared_.transactions.with([&](kernel::protocol& shard) { return shard.coordinator.enlist(ask->transaction, to); })) {
        queue(to, asks_.send(std::move(ask), shards_[to].server, epoch_, shared_.time.steady_ms()));
        expect_answer(to);
        start_resend_timer();
      } else if (ask->transaction->is_open()) {
        // This shard is stopping. The transaction runs again until the next leader takes over the client's request.
        asks_.decline(std::move(ask), kernel::setback::restart);
      }
      at = unsent_.erase(at);
    }
  }

  void perform(ask_sender::effects&& effects) {
    for (auto& [to, m] : effects.messages) {
      queue(to, std::move(m));
      expect_answer(to);
    }
    for (auto& [ask, why] : effects.failed) fail(outgoing_ask::of(*ask), why);
    if (effects.has_complete_votes) send_to(shared_.directory.ask_server.get(), votes_complete{});
  }

  void expect_answer(shard_id of) {
    if (auto& probe_at_ms = shards_[of].probe_at_ms; !probe_at_ms) probe_at_ms = shared_.time.steady_ms() + probe_interval.count();
  }

  void send(const kernel::coordinator::decision_to_send& d) {
    queue_for_each(d.shards, {kind::commit, d.id, d.sequence, {}, 0, encode_participants(d.participants)});
    start_resend_timer();
  }

  void send(const transaction_notices& m) {
    for (const auto& n : m.notices)
      queue_for_each(n.shards, {n.is, n.transaction, 0, {}, 0, n.is == kind::search ? encode_probe(n.probe) : std::string()});
    inquire(m.inquiries);
    if (m.starts_resend_timer) start_resend_timer();
  }

  void inquire(const std::vector<transaction_ptr>& transactions) const {
    std::map<shard_id, ask_message> all;
    for (const auto& t : transactions) {
      const auto waits = shared_.transactions.with([&](kernel::protocol&) { return t->own_waits; });
      all[t->id.shard].items.push_back({kind::inquiry, t->id, t->has_waited ? 1U : 0U, {}, 0, encode_waits(waits, shared_.types)});
    }
    for (auto& [to, m] : all) {
      m.next_sequence = shared_.journal.durable();
      shared_.network.send(to, to_ask_client{std::move(m)});
    }
  }

  void queue_for_each(std::uint64_t shards, const ask_message::item& item) {
    for (shard_id to = 0; to < shards_.size(); ++to)
      if ((shards >> to & 1U) != 0 && to != place_.shard) queue(to, item);
  }

  void queue(shard_id to, ask_message::item item) {
    shards_[to].queued.items.push_back(std::move(item));
    if (!std::exchange(will_flush_, true)) send_to(this, send_items{});
  }

  void flush() {
    will_flush_ = false;
    for (shard_id to = 0; to < shards_.size(); ++to) {
      if (shards_[to].queued.items.empty()) continue;
      auto m = std::exchange(shards_[to].queued, {});
      m.next_sequence = shared_.journal.next_sequence();
      shared_.network.send(to, to_ask_server{std::move(m)});
    }
  }

  // Reserving aggregate ids. An ask may carry an aggregate id that this shard has allocated, but that is not in any journal record yet.
  // After a crash, this shard must not give that id to another aggregate. So the shard reserves ranges of ids in advance, by writing a
  // record to the journal for each range.
  //
  // These records have a second use: the sequence of the latest durable reservation record is the epoch in each new ask_id.

  bool may_send(const delivery& d) {
    const bool is_asker_reserved = is_reserved(d.from), is_origin_reserved = is_reserved(d.correlation);
    if (epoch_ == 0 && reserving_.empty()) reserve({});
    return is_asker_reserved && is_origin_reserved && epoch_ != 0;
  }

  bool is_reserved(const storage::address& a) {
    auto& n = ids_[a.context];
    const auto last = shared_.contexts[a.context].last_id.load();
    if (a.id <= n.at_start || a.id > last) return true;
    if (const auto ahead = ids_reserved * shards_per_microservice(shared_.system, place_.shards); a.id + ahead / 2 > n.requested)
      reserve({a.context, n.requested = last + ahead, {}});
    return a.id <= n.durable;
  }

  void reserve(const storage::address& up_to, std::uint64_t not_before = 0) {
    append_request request{.record = shared_.records.new_record({}), .not_before = not_before};
    request.record->correlation = up_to;
    const auto written = shared_.journal.append_and_notify(std::move(request), this, reservation_written{up_to});
    if (written) reserving_.push_back(written->sequence);
  }

  void on_reserved(const storage::address& up_to) {
    assert_that(!reserving_.empty() && reserving_.front() > epoch_, "the epoch of a shard's asks only increases");
    epoch_ = reserving_.front();
    reserving_.pop_front();
    auto& n = ids_[up_to.context];
    n.durable = std::max(n.durable, up_to.id);
    send_unsent();
  }

  // Each ask_id contains an epoch, which is the sequence of a record that this shard's leader has committed. `other` is the epoch that
  // another shard has seen in asks from this shard. If `other` is higher than the current epoch, this function commits a new record to get
  // a still higher epoch. That commit also proves that no earlier leader of this shard still uses `other`.
  void advance_epoch_past(std::uint64_t other) {
    if (other > epoch_ && reserving_.empty()) reserve({}, other + 1);
  }

  // Receiving

  void note_answer(shard_id from) {
    if (shards_.at(from).is_open()) set_circuit(from, false);
    stop_probing(from);
  }

  void stop_probing(shard_id shard) {
    probes_.cancel(shard);
    shards_[shard].probe_at_ms.reset();
    shards_[shard].unanswered_probes = 0;
  }

  void receive(shard_id from, const ask_message& m) try {
    shared_.journal.advance_to(m.next_sequence);
    note_answer(from);
    std::vector<storage::transaction_id> confirmed;
    for (const auto& item : m.items) {
      if (item.server != 0) shards_[from].server = item.server;
      if (item.is == kind::reply || item.is == kind::early_reply || item.is == kind::retry) on_response(from, item);
      if (item.is == kind::inquiry) on_inquiry(from, item);
      if (item.is == kind::committed) confirmed.push_back(item.transaction);
    }
    if (!confirmed.empty()) shared_.transactions.confirm(from, confirmed);
    send_unsent();
  } catch (const decode_error& e) {
    telemetry::log(telemetry::level::error, "cannot decode another shard's replies to asks",
                   {{"shard", std::to_string(from)}, {"why", e.what()}});
  }

  void on_response(shard_id from, const ask_message::item& item) {
    ask_sender::effects effects;
    const auto answered = asks_.on_response(item, effects);
    perform(std::move(effects));
    if (item.is == kind::retry) advance_epoch_past(item.number);
    if (!answered) return;
    if (item.is == kind::early_reply) expect_answer(from);
    auto& ask = outgoing_ask::of(*answered);
    remote_work work;
    ask_reply reply;
    try {
      reply = decode_reply(item.body, shared_.types, work);
    } catch (const decode_error& e) {
      reply = {.rejected = rejection::stopped("The reply of '" + participant_of(ask) +
                                              "' cannot be read, because it runs another version of the program: " + e.what() + ".")};
    }
    if (reply.tentative.token != 0) {
      reply.tentative.shard = from;
      reply.tentative.from.context = ask.asked().to.context;
      ask.transaction->has_remote_tentative_steps = true;
    }
    shared_.transactions.with([&](kernel::protocol& shard) { shard.coordinator.on_reply(*ask.transaction, work); });
    ask.answer(std::move(reply));
  }

  // Answers a participant's shard that asks whether a transaction must abort. If the transaction's epoch is newer than this leader's epoch,
  // a newer leader may exist, and may have committed the transaction without this leader's knowledge. In that case this leader does not
  // answer. It first commits a record, which proves that it is still the leader.
  void on_inquiry(shard_id from, const ask_message::item& item) {
    if (item.transaction.epoch > epoch_) return advance_epoch_past(item.transaction.epoch);
    const auto waits = decode_waits(item.body, shared_.types);
    const auto answer = [&](kernel::protocol& shard) {
      return shard.coordinator.on_inquiry(item.transaction, from, item.number != 0, waits);
    };
    queue(from, {shared_.transactions.with(answer), item.transaction});
  }

  // Timeouts and resends

  void start_resend_timer() {
    if (!std::exchange(has_resend_timer_, true)) send_after(this, kernel::resend_interval, resend{});
  }

  // Repeats each message of the two-phase commit that has had no answer for a whole interval.
  void on_resend_timer() {
    has_resend_timer_ = false;
    const auto now_ms = shared_.time.steady_ms();
    std::uint64_t restarting = 0;
    for (shard_id other = 0; other < shards_.size(); ++other)
      if (other != place_.shard && shared_.network.is_restarting(other)) restarting |= kernel::bit_of(other);
    const auto before = std::exchange(resends_before_, shared_.journal.durable());
    const auto [decisions, has_decisions, inquiries] = shared_.transactions.with([&](kernel::protocol& shard) {
      return std::tuple(shard.coordinator.decisions_before(before), shard.coordinator.has_unconfirmed_decisions(),
                        shard.participant.on_resend_timer(now_ms, restarting));
    });
    perform(asks_.on_resend_timer(now_ms));
    for (const auto& d : decisions) send(d);
    if (inquiries) inquire(*inquiries);
    if (has_decisions || inquiries || !asks_.is_idle()) start_resend_timer();
    arm();
  }

  void on_timer() {
    const auto now_ms = shared_.time.steady_ms();
    for (shard_id to = 0; to < shards_.size(); ++to) probe_if_due(to, now_ms);
    unsent_.remove_if([&](const outgoing_ask_ptr& ask) {
      const auto failure = ask_sender::failure_of(*ask, now_ms, health_of(ask->to));
      if (failure != ask_failure::none) fail(*ask, failure);
      return failure != ask_failure::none;
    });
    perform(asks_.on_timeouts(now_ms, std::bind_front(&ask_client::health_of, this)));
    send_unsent();
    arm();
  }

  void probe_if_due(shard_id to, std::int64_t now_ms) {
    auto& shard = shards_[to];
    if (!shard.probe_at_ms || now_ms < *shard.probe_at_ms) return;
    // The shard is known to be down or restarting. It need not be probed, because the request layer learns sooner when the shard is back.
    if (shared_.network.is_down(to) || shared_.network.is_restarting(to)) {
      shared_.open_circuits &= ~(std::uint64_t{1} << to);
      return stop_probing(to);
    }
    shard.probe_at_ms = now_ms + probe_interval.count();
    if (!probes_.is_open(to)) probes_.send(to, {});
    if (shard.is_open()) return;
    ++shard.unanswered_probes;
    if (shard.is_open()) set_circuit(to, true);
  }

  // Obsolete timers are not cancelled, since firing them is harmless.
  void arm() {
    const auto now_ms = shared_.time.steady_ms();
    auto next_ms = asks_.is_idle() && unsent_.empty() ? never_armed : now_ms + ask_sender::timeout_interval.count();
    for (const auto& shard : shards_) next_ms = std::min(next_ms, shard.probe_at_ms.value_or(never_armed));
    if (armed_for_ms_ <= next_ms) return;
    armed_for_ms_ = next_ms;
    send_after(this, milliseconds(std::max<std::int64_t>(next_ms - now_ms, 1)), check_timeouts{next_ms});
  }

  // Rejections

  kernel::shard_health health_of(shard_id shard) const {
    using enum kernel::shard_health;
    return shards_[shard].is_open() || shared_.network.is_down(shard) ? unreachable
           : shared_.network.is_restarting(shard)                     ? restarting
                                                                      : up;
  }

  void set_circuit(shard_id to, bool is_open) const {
    const auto bit = std::uint64_t{1} << to;
    is_open ? shared_.open_circuits |= bit : shared_.open_circuits &= ~bit;
    telemetry::log(
        telemetry::level::warn,
        is_open ? "another shard does not answer; transactions that need it are rejected until it answers" : "another shard answers again",
        {{"shard", std::to_string(place_.shard)}, {"to", std::to_string(to)}});
  }

  const std::string& participant_of(const outgoing_ask& ask) const { return shared_.system.contexts[ask.asked().to.context].name; }

  void fail(outgoing_ask& ask, ask_failure why) const { ask.answer({.rejected = rejection_for(ask, why)}); }

  rejection rejection_for(const outgoing_ask& ask, ask_failure why) const {
    if (why == ask_failure::transaction_ended) return transaction_has_ended();
    const auto shard = capitalized(describe_shard(shared_.system, {ask.to, place_.shards}));
    const auto participant = "'" + participant_of(ask) + "'";
    if (why == ask_failure::restarting) return rejection::overloaded(shard + " is restarting, and was not back in time. Try again soon.");
    if (ask.asked().payload.as<invalidate_row>() != nullptr)
      return rejection::overloaded(shard + " does not answer, and may still use its copy of " + participant +
                                   ". Nothing was changed; try again when it answers.");
    if (ask.asked().payload.as<validate_reads>() != nullptr && why == ask_failure::unreachable)
      return rejection::overloaded(shard + " does not answer, and holds locks of this transaction. Nothing was changed; try again.");
    if (why == ask_failure::timed_out) return rejection::timed_out(participant + " did not answer in time.");
    if (why == ask_failure::unreachable)
      return rejection::overloaded(shard + " does not answer, so the circuit of " + participant + " is open.");
    return rejection::overloaded(
        participant + " cannot accept the request at the moment, for example because a shard is starting or stopping. Try again.");
  }

  void fail(outgoing_ask& ask, const std::exception& why) const {
    telemetry::log(telemetry::level::error, "an ask to another shard cannot be encoded, so its transaction fails",
                   {{"message", std::string(command_name(ask.asked().payload))}, {"error", why.what()}});
    ask.answer({.rejected = rejection::failed("The context '" + participant_of(ask) + "' failed to handle the request.")});
  }

  const ask_client_dependencies shared_;
  const shard_position place_;
  std::vector<participant_shard> shards_;
  std::vector<reserved_ids> ids_;       // the reserved ids of each context
  std::list<std::uint64_t> reserving_;  // the sequences of the records that reserve aggregate ids, and are not durable yet
  std::uint64_t epoch_ = 0;
  std::list<outgoing_ask_ptr> unsent_;  // the asks that wait for a reservation, or for the incarnation of their server
  ask_sender asks_;
  std::int64_t armed_for_ms_ = never_armed;
  shard_requests<ask_server_probe> probes_{&shared_.network, address()};
  // Commit decisions with this sequence or a later one were sent only recently, and are not resent yet.
  std::uint64_t resends_before_ = 0;
  bool will_flush_ = false, has_resend_timer_ = false;
};

}  // namespace

caf::actor spawn_ask_client(base_actor& parent, const ask_client_dependencies& shared) {
  return parent.spawn<ask_client, caf::monitored>(shared);
}

}  // namespace crema::actors
