#include "actors/transactions/remote/ask_client.hpp"

#include <algorithm>
#include <limits>
#include <list>
#include <map>

#include "actors/network/shard_requests.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "actors/transactions/remote/ask_server.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"

namespace crema::actors {

namespace {

constexpr milliseconds timeout_check_interval{10};
// How long an ask or a commit decision may stay unanswered before it is resent. This actor does the resending instead of the request layer,
// because many asks and decisions travel in one network message, must stay in order, and are answered separately.
constexpr milliseconds resend_after{250};
constexpr milliseconds probe_interval{250};  // how long a shard may be unresponsive before it is probed, and between probes
constexpr milliseconds repeat_during_restart_every{100};
// If another shard leaves more than this number of probes unanswered, which takes one second, the circuit breaker for that shard opens.
constexpr int unanswered_probes_max = 3;
constexpr std::uint64_t ids_reserved = 256;  // how many ids of a context one reservation covers

struct send_items {};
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
    send_commit_decisions({});
    return handle([this](outgoing_ask& ask) { receive(std::move(ask)); },
                  [this](const incoming<to_ask_client>& m) { receive(m.from, m.what.content); }, [this](send_items) { flush(); },
                  [this](const flush_notices& m) {
                    flush();
                    *m.is_done = true;
                  },
                  [this](const transaction_committed& m) { send_commit_decisions(m.id); },
                  [this](const transaction_notice& m) { queue_for_each(m.shards, m.item); },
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
    sent_.clear();
    while (!awaited_votes_.empty()) end_vote(awaited_votes_.begin()->first, false);
    unsent_.clear();
    rejected_for_now_.clear();
    shared_.open_circuits = 0;
  }

  const char* name() const override { return "crema.ask_client"; }

 private:
  using kind = ask_message::kind;
  static constexpr auto never_armed = std::numeric_limits<std::int64_t>::max();

  struct open_ask {
    outgoing_ask ask;
    std::string body;
    std::int64_t since_ms = 0, sent_ms = 0;
    // The incarnation of the ask server to which the ask was first sent. An incarnation is a number that changes at each start of that
    // server.
    std::uint64_t server = 0;
  };
  struct awaited_vote {
    transaction_ptr transaction;
    shard_id from = 0;
    std::uint64_t server = 0;
    std::int64_t sent_ms = 0, deadline_ms = 0;
  };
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

  void receive(outgoing_ask ask) {
    if (ask->payload.as<validate_reads>() == nullptr) ++shared_.contexts[ask->from.context].asks_to_other_shards[ask->to.context];
    if (is_unreachable(ask.to())) return reject_as_unreachable(ask);
    std::string body;
    try {
      body = encode_ask(*ask, shared_.types);
    } catch (const std::exception& e) { return fail(ask, e); }
    unsent_.push_back({std::move(ask), std::move(body), shared_.time.steady_ms()});
    send_unsent();
    arm();
  }

  void send_unsent() {
    for (auto at = unsent_.begin(); at != unsent_.end() && may_send(*at->ask);) {
      const auto to = at->ask.to();
      if ((at->server = shards_[to].server) == 0) {
        if (!shards_[to].probe_at_ms) probes_.send(to, {});
        expect_answer(to);
        ++at;
        continue;
      }
      if (const ask_id id{epoch_, ++last_number_}; shared_.transactions.enlist_shard(at->ask->transaction(), to))
        transmit(id, sent_.emplace(id, std::move(*at)).first->second);
      else if (at->ask->transaction()->is_open())
        // This shard is stopping, so the ask is not sent. The transaction aborts and is retried, until the next leader takes over the
        // client's request.
        rejected_for_now_.push_back(std::move(*at));
      at = unsent_.erase(at);
    }
  }

  void transmit(ask_id id, open_ask& a) {
    assert_that(id.epoch != 0, "an ask leaves its shard only after a reservation is durable");
    a.sent_ms = shared_.time.steady_ms();
    const auto left_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(0, a.ask->deadline_ms - a.sent_ms));
    queue(a.ask.to(), {kind::ask, a.ask->transaction()->id, left_ms, id, a.server, a.body});
    expect_answer(a.ask.to());
  }

  void expect_answer(shard_id of) {
    if (auto& probe_at_ms = shards_[of].probe_at_ms; !probe_at_ms) probe_at_ms = shared_.time.steady_ms() + probe_interval.count();
  }

  void send_commit_decisions(std::optional<storage::transaction_id> only) {
    const auto all = shared_.transactions.unconfirmed_commit_decisions(only);
    for (const auto& v : all)
      if (only || v.sequence < resends_before_) queue_for_each(v.shards, {kind::commit, v.id, v.sequence, {}, 0, v.participants});
    if (!only) resends_before_ = shared_.journal.durable();
    if (all.empty() || resend_commit_decisions_at_ms_ != never_armed) return;
    resend_commit_decisions_at_ms_ = shared_.time.steady_ms() + resend_after.count();
    arm();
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
      shards_[from].server = item.server;
      if (item.is == kind::reply || item.is == kind::retry) end_vote(item.ask, item.is == kind::reply);
      if (item.is == kind::reply || item.is == kind::early_reply) on_reply(item);
      if (item.is == kind::retry) on_retry(item);
      if (item.is == kind::inquiry) on_inquiry(from, item);
      if (item.is == kind::committed) confirmed.push_back(item.transaction);
    }
    if (!confirmed.empty()) shared_.transactions.confirm(from, confirmed);
    send_unsent();
  } catch (const decode_error& e) {
    telemetry::log(telemetry::level::error, "cannot decode another shard's replies to asks",
                   {{"shard", std::to_string(from)}, {"why", e.what()}});
  }

  void on_reply(const ask_message::item& item) {
    auto open = sent_.extract(item.ask);
    if (!open) return;
    auto& ask = open.mapped().ask;
    remote_work work;
    ask_reply reply;
    try {
      reply = decode_reply(item.body, shared_.types, work);
    } catch (const decode_error& e) {
      reply = {.rejected = rejection::stopped("The reply of '" + participant_of(ask) +
                                              "' cannot be read, because it runs another version of the program: " + e.what() + ".")};
    }
    if (item.is == kind::early_reply) {
      ++ask->transaction()->awaited_votes;
      awaited_votes_.emplace(item.ask,
                             awaited_vote{ask->transaction(), ask.to(), open.mapped().server, open.mapped().sent_ms, ask->deadline_ms});
      expect_answer(ask.to());
    }
    shared_.transactions.add_remote_work(*ask->transaction(), work);
    ask.answer(std::move(reply));
  }

  // Ends the wait for a participant's vote to commit. The participant has replied early, before its intents were durable, and its vote
  // confirms that the intents are now durable. `has_come` is false if the wait ends without the vote. The intents may then be lost, so the
  // transaction must run again.
  void end_vote(ask_id of, bool has_come) {
    const auto ended = awaited_votes_.extract(of);
    if (!ended) return;
    auto& c = *ended.mapped().transaction;
    assert_that(c.awaited_votes > 0, "each awaited vote ends once");
    if (!has_come) c.must_repeat = true;
    if (--c.awaited_votes == 0) send_to(shared_.directory.ask_server.get(), votes_complete{});
  }

  // Handles a participant's reply that the transaction must run again. The ask is rejected only in the next on_timer(), so that a
  // participant that is still starting is not flooded with retries.
  void on_retry(const ask_message::item& item) {
    auto open = sent_.extract(item.ask);
    if (!open) return;
    advance_epoch_past(item.number);
    rejected_for_now_.push_back(std::move(open.mapped()));
  }

  // Answers a participant's shard that asks whether a transaction must abort. If the transaction's epoch is newer than this leader's epoch,
  // a newer leader may exist, and may have committed the transaction without this leader's knowledge. In that case this leader does not
  // answer. It first commits a record, which proves that it is still the leader.
  void on_inquiry(shard_id from, const ask_message::item& item) {
    if (item.transaction.epoch > epoch_) return advance_epoch_past(item.transaction.epoch);
    const bool is_known = shared_.transactions.may_commit(item.transaction, from, item.number != 0, decode_waits(item.body, shared_.types));
    queue(from, {is_known ? kind::undecided : kind::abort, item.transaction});
  }

  // Timeouts and resends

  void on_timer() {
    const auto now_ms = shared_.time.steady_ms();
    for (shard_id to = 0; to < shards_.size(); ++to) probe_if_due(to, now_ms);
    for (auto& a : std::exchange(rejected_for_now_, {})) {
      a.ask->transaction()->must_repeat = true;
      a.ask.answer({.rejected = rejection::overloaded(
                        "'" + participant_of(a.ask) +
                        "' cannot accept the request at the moment, for example because a shard is starting or stopping. Try again.")});
    }
    unsent_.remove_if([&](open_ask& a) { return reject_if_unanswerable(a, now_ms); });
    for (auto at = sent_.begin(); at != sent_.end();) {
      if (reject_if_unanswerable(at->second, now_ms)) {
        at = sent_.erase(at);
        continue;
      }
      if (now_ms - at->second.sent_ms >= resend_after.count()) transmit(at->first, at->second);
      ++at;
    }
    check_votes(now_ms);
    if (now_ms >= resend_commit_decisions_at_ms_) {
      resend_commit_decisions_at_ms_ = never_armed;
      send_commit_decisions({});
    }
    send_unsent();
    arm();
  }

  // Resends each ask that has got an early reply, but whose vote to commit is overdue. The ask server has already received the ask, so it
  // is resent without its body. If the vote was lost, the server answers with `retry`.
  void check_votes(std::int64_t now_ms) {
    for (auto at = awaited_votes_.begin(); at != awaited_votes_.end();) {
      auto& [id, vote] = *at++;
      if (is_unreachable(vote.from) || shared_.network.is_restarting(vote.from) || now_ms >= vote.deadline_ms) {
        end_vote(id, false);
      } else if (now_ms - vote.sent_ms >= resend_after.count()) {
        vote.sent_ms = now_ms;
        queue(vote.from, {kind::ask, vote.transaction->id, 0, id, vote.server});
        expect_answer(vote.from);
      }
    }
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

  bool reject_if_unanswerable(open_ask& a, std::int64_t now_ms) const {
    auto& ask = a.ask;
    if (!ask->transaction()->is_open())
      ask.answer({.rejected = transaction_has_ended()});
    else if (is_unreachable(ask.to()))
      reject_as_unreachable(ask);
    else if (shared_.network.is_restarting(ask.to()))
      return repeats_for_restart(a, now_ms);
    else if (now_ms >= ask->deadline_ms)
      ask.answer({.rejected = rejection::timed_out("'" + participant_of(ask) + "' did not answer in time.")});
    else
      return false;
    return true;
  }

  // While a participant's shard restarts, the transaction waits by aborting and running again. In this way it does not hold locks or
  // bulkhead slots for long, and only the coordinator's deadline limits the wait.
  bool repeats_for_restart(open_ask& a, std::int64_t now_ms) const {
    const auto time_ms = a.ask->deadline_ms - a.since_ms;
    if (now_ms - a.since_ms < std::min(repeat_during_restart_every.count(), time_ms / 2)) return false;
    if (time_ms > 2 * timeout_check_interval.count()) a.ask->transaction()->must_repeat = true;
    const auto shard = capitalized(describe_shard(shared_.system, {a.ask.to(), place_.shards}));
    a.ask.answer({.rejected = rejection::overloaded(shard + " is restarting, and was not back in time. Try again soon.")});
    return true;
  }

  // Obsolete timers are not cancelled, since firing them is harmless.
  void arm() {
    const auto now_ms = shared_.time.steady_ms();
    const bool is_idle = sent_.empty() && unsent_.empty() && rejected_for_now_.empty() && awaited_votes_.empty();
    auto next_ms = std::min(resend_commit_decisions_at_ms_, is_idle ? never_armed : now_ms + timeout_check_interval.count());
    for (const auto& shard : shards_) next_ms = std::min(next_ms, shard.probe_at_ms.value_or(never_armed));
    if (armed_for_ms_ <= next_ms) return;
    armed_for_ms_ = next_ms;
    send_after(this, milliseconds(std::max<std::int64_t>(next_ms - now_ms, 1)), check_timeouts{next_ms});
  }

  // Rejections

  bool is_unreachable(shard_id to) const { return shards_[to].is_open() || shared_.network.is_down(to); }

  void set_circuit(shard_id to, bool is_open) const {
    const auto bit = std::uint64_t{1} << to;
    is_open ? shared_.open_circuits |= bit : shared_.open_circuits &= ~bit;
    telemetry::log(
        telemetry::level::warn,
        is_open ? "another shard does not answer; transactions that need it are rejected until it answers" : "another shard answers again",
        {{"shard", std::to_string(place_.shard)}, {"to", std::to_string(to)}});
  }

  const std::string& participant_of(const outgoing_ask& ask) const { return shared_.system.contexts[ask->to.context].name; }

  void reject_as_unreachable(outgoing_ask& ask) const {
    const auto shard = capitalized(describe_shard(shared_.system, {ask.to(), place_.shards}));
    ask.answer({.rejected = rejection::overloaded(shard + " does not answer, so the circuit of '" + participant_of(ask) + "' is open.")});
  }

  void fail(outgoing_ask& ask, const std::exception& why) const {
    telemetry::log(telemetry::level::error, "an ask to another shard cannot be encoded, so its transaction fails",
                   {{"message", std::string(command_name(ask->payload))}, {"error", why.what()}});
    ask.answer({.rejected = rejection::failed("The context '" + participant_of(ask) + "' failed to handle the request.")});
  }

  const ask_client_dependencies shared_;
  const shard_position place_;
  std::vector<participant_shard> shards_;
  std::vector<reserved_ids> ids_;       // the reserved ids of each context
  std::list<std::uint64_t> reserving_;  // the sequences of the records that reserve aggregate ids, and are not durable yet
  std::uint64_t epoch_ = 0, last_number_ = 0;
  std::list<open_ask> unsent_, rejected_for_now_;
  std::map<ask_id, open_ask> sent_;
  std::map<ask_id, awaited_vote> awaited_votes_;
  std::int64_t armed_for_ms_ = never_armed, resend_commit_decisions_at_ms_ = never_armed;
  shard_requests<ask_server_probe> probes_{&shared_.network, address()};
  // Commit decisions with this sequence or a later one were sent only recently, and are not resent yet.
  std::uint64_t resends_before_ = shared_.journal.durable();
  bool will_flush_ = false;
};

}  // namespace

caf::actor spawn_ask_client(base_actor& parent, const ask_client_dependencies& shared) {
  return parent.spawn<ask_client, caf::monitored>(shared);
}

}  // namespace crema::actors
