#include "actors/supervision/bulkhead.hpp"

#include <algorithm>
#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <caf/send.hpp>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/entity/partition_supervisor.hpp"
#include "actors/messaging/circuit_breaker.hpp"
#include "actors/messaging/fair_queue.hpp"
#include "actors/supervision/bulkhead_slots.hpp"
#include "actors/supervision/supervisor.hpp"
#include "actors/transactions/transaction_manager.hpp"
#include "core/base/process/assertion.hpp"
#include "core/messages/admission_control.hpp"

namespace crema::actors {

namespace {

struct check_deadlines {
  std::int64_t due_ms = 0;
};
struct take_over {};
constexpr milliseconds take_over_every{1};
constexpr std::size_t idle_entities_max = 32;
constexpr std::int64_t never_ms = std::numeric_limits<std::int64_t>::max();

// The transactions that a bulkhead has admitted most recently, in a small hash table of their transaction_tag(). If a collision overwrites
// an entry, the only effect is that the further asks of that transaction must pass admission control again.
class admitted_transactions {
 public:
  void add(const delivery& ask) { tags_[transaction_tag(ask) % tags_.size()] = transaction_tag(ask); }
  bool contains(const delivery& ask) const {
    return ask.transaction() && tags_[transaction_tag(ask) % tags_.size()] == transaction_tag(ask);
  }

 private:
  std::array<std::uint64_t, 251> tags_{};
};

class bulkhead : public supervisor {
 public:
  bulkhead(caf::actor_config& cfg, services& shared, const context_declaration& context)
      : supervisor(cfg, shared, context.name + "/bulkhead/", context.name + "/"), context_(context) {
    ++shared_.contexts[context_.index].partitions_closed;
  }

  // A failed partition is restarted alone (one_for_one in OTP), because each partition reloads its own data from disk, and has its own
  // fencing token for the journal.
  caf::behavior make_behavior() override {
    start_partitions();
    return supervising([this](delivery_ptr& d) { receive(std::move(d)); }, [this](ask_reply_ptr& r) { on_reply(std::move(r)); },
                       [this](ask_waits m) { on_wait(m.ask); }, [this](check_deadlines m) { on_deadline(m.due_ms); },
                       [this](take_over) { start_partitions(); });
  }

  void on_exit() override {
    auto& context = shared_.contexts[context_.index];
    const auto restarted = "The bulkhead of '" + context_.name + "' was restarted.";
    const auto stopped = not_running(context_, context);
    for (auto& [number, c] : calls_) send_reply(c.asker, {c.ask, context.stopped ? stopped : rejection::failed(restarted)});
    for (auto& [number, c] : calls_)
      if (c.entity) idle_entities_.push_back(std::move(c.entity));
    for (const auto& e : std::exchange(idle_entities_, {})) caf::anon_send_exit(e, caf::exit_reason::kill);
    calls_.clear();
    slots_.clear();
    reject_all(context.stopped ? stopped : rejection::overloaded(restarted));
    if (!owns_partitions_) {
      --context.partitions_closed;
      return;
    }
    for (std::size_t p = 0; p < children().size(); ++p) {
      stop(p);
      // Change the partition's fencing token (its epoch), so that the journal rejects appends from the partition's actors that are still
      // running.
      shared_.journal.set_epoch(queue_of(p), shared_.random.next());
    }
    supervisor::on_exit();
    publish();
    status_.has_owner = false;
  }

  const char* name() const override { return "crema.bulkhead"; }

 private:
  struct call {
    caf::actor asker;       // the actor that made the ask; empty once it has been sent a timeout
    std::uint64_t ask = 0;  // the number by which the asking actor identifies the ask
    std::uint64_t aggregate = 0, origin = 0;
    std::int64_t began_us = 0;
    // The time at which the call is next checked for a timeout. At first, this is the deadline of the asking actor. After the asking actor
    // has been told of a timeout, the participant may still be working. This member is then the time at which the participant will have
    // used up its own time limit.
    std::int64_t deadline_ms = 0;
    std::shared_ptr<const std::atomic<std::int64_t>> own_time_since_us;
    process::sender_id sender;
    // Set if the call has timed out and has already been reported to the circuit breaker.
    std::optional<call_health> reported_health = {};
    bool has_slot = true;
    caf::actor entity = {};  // the entity that decides the call, if the call is a batch
  };
  struct queued_ask {
    delivery_ptr ask;
    std::int64_t since_us = 0;
    bool has_waited = false;
    bool came_alone = false;  // true if, when the ask arrived, its own transaction was the only user of the bulkhead
  };
  using ask_queue = fair_queue<queued_ask>;
  struct pending_restart {
    std::int64_t at_ms = 0;
    ask_queue waiting = {};
  };

  // Supervision

  // After a restart of the context supervisor, the previous bulkhead still runs for a moment, and fences off its partitions when it exits.
  // The new partitions may start only after that, so this function retries until the previous bulkhead is gone.
  void start_partitions() {
    if (status_.has_owner.exchange(true)) return send_after(this, take_over_every, take_over{});
    owns_partitions_ = true;
    std::vector<child> all;
    for (std::size_t p = 0; context_.state != nullptr && p < shared_.settings.partitions; ++p)
      all.push_back({"partition-" + std::to_string(p), &shared_.directory.partition(queue_of(p))});
    supervise(std::move(all));
    for (std::size_t p = 0; p < children().size(); ++p) start(p);
    publish();
    --shared_.contexts[context_.index].partitions_closed;
  }

  storage::outbox_queue queue_of(std::size_t partition) const { return {context_.index, static_cast<std::uint16_t>(partition)}; }

  caf::actor spawn_child(std::size_t p) override {
    assert_that(owns_partitions_, "partitions start only after their predecessors are fenced off");
    auto& s = shared_;
    const fence guard{queue_of(p), s.random.next()};
    s.journal.set_epoch(guard.where, guard.epoch);
    return spawn_partition_supervisor(
        *this, {s, s.random, s.records, s.contexts, s.failed, s.active, s.dispatcher, s.directory, s.for_entities}, context_, guard);
  }

  void on_child_failed(std::size_t p, milliseconds backoff) override {
    ++shared_.contexts[context_.index].restarts;
    const auto now_us = shared_.time.steady_us();
    restarts_[p].at_ms = now_us / 1000 + backoff.count();
    last_error_ = "'" + context_.name + "/" + children()[p].name + "' has crashed.";
    breaker_.report(now_us / 1000, call_health::failure, 0);
    start_queued(now_us);
  }

  void on_child_restarted(std::size_t p) override {
    auto waiting = restarts_[p].waiting.pop_all();
    restarts_.erase(p);
    for (auto& q : waiting) admit(std::move(q), shared_.time.steady_us());
  }

  // Admission

  void receive(delivery_ptr d) {
    const auto now_us = shared_.time.steady_us();
    if (slots_.is_shared() && !(continued_.empty() && new_.empty())) start_queued(now_us);  // another shard may have freed a slot
    if (d->is_batch() && !takes_batches()) return shared_.dispatcher.reply(*d, {});
    d->deadline_ms = std::min(d->deadline_ms, now_us / 1000 + settings_.call_timeout.count());
    admit({std::move(d), now_us}, now_us);
  }

  // Whether a batch of asks can start at once. A batch is never queued: if it cannot start, it is returned to its sender without being run.
  // The asks of that batch are then queued or rejected one by one.
  bool takes_batches() const {
    return breaker_.state() == circuit_state::closed && slots_.has_free() && restarts_.empty() &&
           shared_.contexts[context_.index].partitions_closed == 0;
  }

  void admit(queued_ask q, std::int64_t now_us) {
    if (breaker_.open_for_ms(now_us / 1000) > 0) return reject(q, circuit_is_open(now_us));
    if (q.ask->is_batch() || slots_.has_free()) {
      // A slot is free, so the ask is rejected only if it has less time left than recent calls took on average. That average expires after
      // a while, so a participant that was slow is eventually tried again.
      if (q.ask->deadline_ms * 1000 - now_us < admission_.recent_mean_us(now_us)) return reject(q, too_little_time());
      admitted_.add(*q.ask);
      return start_call(std::move(q), now_us);
    }
    const auto wait_us = latest_start_us(q, now_us) - now_us;
    const bool continues_work = q.ask->as<delivery::ask>().continues_work;
    const auto room = continues_work || new_.is_new(q.ask->sender) ? admission_.room_within(now_us, wait_us, slots_.size())
                                                                   : admission_.room_for_new_work(now_us, wait_us, slots_.size());
    const bool has_room = continued_.size() + (continues_work ? 0 : new_.size()) < room;
    auto& queue = continues_work ? continued_ : new_;
    if (!admitted_.contains(*q.ask) && (!has_room || queued() >= settings_.queued_max)) {
      admission_.on_rejected(now_us, queued());
      auto displaced = (has_room && !new_.empty() ? new_ : queue).displace_for(q.ask->sender);
      if (displaced) displaced->came_alone = false;
      reject_for_lack_of_slots(displaced ? *displaced : q, now_us);
      if (!displaced) return;
    }
    q.came_alone = is_alone(*q.ask);
    admitted_.add(*q.ask);
    add_to_queue(queue, std::move(q), now_us);
  }

  // Whether the transaction of `ask` has filled the bulkhead by itself: it has taken all slots of the node, and no ask of another
  // transaction is queued.
  bool is_alone(const delivery& ask) const {
    const auto is_own = [own = transaction_tag(ask)](const queued_ask& q) { return transaction_tag(*q.ask) == own; };
    return ask.transaction() && slots_.size() >= settings_.concurrent_max && slots_.are_all_of(transaction_tag(ask)) &&
           continued_.all_of(is_own) && new_.all_of(is_own);
  }
  bool waits_for_own_transaction(const queued_ask& q) const { return q.came_alone && slots_.are_all_of(transaction_tag(*q.ask)); }

  void add_to_queue(ask_queue& queue, queued_ask q, std::int64_t now_us) {
    queue_deadline_ms_ = std::min(queue_deadline_ms_, latest_start_us(q, now_us) / 1000 + 1);
    q.has_waited = true;
    queue.push(q.ask->sender, std::move(q));
    publish();
    arm();
  }

  // Queues an ask whose partition has crashed, if the partition will restart in time for it. Otherwise rejects the ask.
  void await_restart(queued_ask q, std::size_t p, std::int64_t now_us) {
    auto& restart = restarts_[p];
    if (restart.at_ms * 1000 < latest_start_us(q, now_us) && queued() < settings_.queued_max)
      return add_to_queue(restart.waiting, std::move(q), now_us);
    reject(q, rejection::overloaded("'" + context_.name + "/" + children()[p].name + "' has crashed, and waits to be restarted.",
                                    std::max<std::int64_t>(1, restart.at_ms - now_us / 1000)));
  }

  void start_queued(std::int64_t now_us) {
    if (breaker_.open_for_ms(now_us / 1000) > 0) reject_all(circuit_is_open(now_us));
    while (slots_.has_free() && !(continued_.empty() && new_.empty())) {
      auto q = (continued_.empty() ? new_ : continued_).pop();
      if (latest_start_us(q, now_us) < now_us)
        reject(q, no_slot_for(q));
      else if (q.ask->is_abandoned())
        reject(q, caller_disconnected());
      else
        start_call(std::move(q), now_us);
    }
    publish();
  }

  std::int64_t latest_start_us(const queued_ask& q, std::int64_t now_us) const {
    return q.ask->deadline_ms * 1000 - admission_.needed_us(now_us);
  }

  template <class Visit>
  void for_each_queue(Visit visit) {
    visit(continued_);
    visit(new_);
    for (auto& [p, restart] : restarts_) visit(restart.waiting);
  }

  std::size_t queued() {
    std::size_t count = 0;
    for_each_queue([&](const ask_queue& queue) { count += queue.size(); });
    return count;
  }

  // Calls

  void start_call(queued_ask q, std::int64_t now_us) {
    auto& d = *q.ask;
    if (!restarts_.empty())
      if (const auto p = shared_.locations.queue_of(d.to).partition; restarts_.contains(p)) return await_restart(std::move(q), p, now_us);
    const bool continues_probe =
        breaker_.state() == circuit_state::half_open && d.transaction() && transaction_tag(d) == last_started_transaction_;
    if (!breaker_.admit(now_us / 1000) && !continues_probe) return reject(q, circuit_is_open(now_us));
    last_started_transaction_ = transaction_tag(d);
    if (q.has_waited) shared_.spans.record_queue(d, q.since_us, now_us, false);
    admission_.on_started(now_us);
    const auto number = ++numbers_;
    auto& ask = d.as<delivery::ask>();
    const auto aggregate = d.to.key.empty() ? d.to.id : std::hash<std::string>()(d.to.key);
    ask.own_time_since_us = std::make_shared<std::atomic<std::int64_t>>(now_us);
    calls_.emplace(number, call{std::exchange(ask.reply_to, this), std::exchange(ask.number, number), aggregate, ask.origin, now_us,
                                d.deadline_ms, ask.own_time_since_us, circuit_breaker::sender_of(d.principal, d.sender)});
    slots_.enter(aggregate, transaction_tag(d), now_us);
    deadlines_.emplace(d.deadline_ms, number);
    assert_that(slots_.size() <= settings_.concurrent_max && deadlines_.size() <= calls_.size(), "each open ask has a slot");
    publish();
    arm();
    if (d.is_batch()) return shared_.dispatcher.deliver_batch(calls_.at(number).entity = idle_entity(), std::move(q.ask));
    ++status_.passed;
    shared_.dispatcher.deliver(std::move(q.ask));
  }

  caf::actor idle_entity() {
    if (idle_entities_.empty()) return home_system().spawn<entity, caf::lazy_init + caf::hidden>(shared_.for_entities, context_.index);
    auto last = std::move(idle_entities_.back());
    idle_entities_.pop_back();
    return last;
  }

  // Handles the reply to a batch of asks. Each decided ask is reported to the circuit breaker as a separate call, so that batching does not
  // change the failure rate.
  void on_batch_reply(call& c, ask_reply_ptr reply, std::int64_t now_us) {
    std::uint64_t decided = 0;
    for (const auto& e : reply->batch->entries) {
      if (!e.reply) continue;
      ++decided;
      if (!c.reported_health) report_health(c, result_of(*e.reply, c, now_us), now_us, {});
    }
    status_.passed += decided;
    if (reply->batch->has_reached_entity && idle_entities_.size() < idle_entities_max)
      idle_entities_.push_back(std::move(c.entity));
    else
      send_to(c.entity, retire{});
    if (c.asker) answered_counter_.add(static_cast<double>(decided));
    reply->ask = c.ask;
    send_to(c.asker, std::move(reply));
    leave_slot(c, false, now_us);
    start_queued(now_us);
  }

  void on_reply(ask_reply_ptr reply) {
    const auto at = calls_.find(reply->ask);
    if (at == calls_.end()) return;  // the reply to a call that the previous bulkhead made
    auto c = std::move(at->second);
    const auto now_us = shared_.time.steady_us();
    if (!c.reported_health) deadlines_.erase({c.deadline_ms, at->first});
    calls_.erase(at);
    if (reply->batch) return on_batch_reply(c, std::move(reply), now_us);
    const auto result = c.reported_health ? *c.reported_health : result_of(*reply, c, now_us);
    const bool has_worked =
        result == call_health::success || (reply->rejected && reply->rejected->kind == rejection_kind::timed_out && own_time_ms(c, now_us));
    if (!c.reported_health) report_health(c, result, now_us, result == call_health::failure ? reply->rejected->detail : std::string_view());
    if (c.asker) {
      if (result == call_health::failure) ++status_.failed;
      (result == call_health::failure ? failed_counter_ : answered_counter_).add();
      reply->ask = c.ask;
      send_to(c.asker, std::move(reply));
    }
    leave_slot(c, has_worked && result != call_health::failure, now_us);
    start_queued(now_us);
  }

  // Frees the slot of a call that waits for a lock, because the transaction that holds the lock may need that slot to finish.
  void on_wait(std::uint64_t number) {
    const auto at = calls_.find(number);
    if (at == calls_.end()) return;
    leave_slot(at->second, false, shared_.time.steady_us());
    start_queued(shared_.time.steady_us());
  }

  static std::optional<std::int64_t> own_time_ms(const call& c, std::int64_t now_us) {
    const auto since_us = c.own_time_since_us->load(std::memory_order_relaxed);
    return since_us == 0 ? std::nullopt : std::optional(now_us / 1000 - since_us / 1000);
  }

  // Classifies a reply for the circuit breaker. A timeout counts as a failure only if the participant itself has used its whole time limit.
  // An ask that has spent its time waiting elsewhere says nothing about the participant.
  call_health result_of(const ask_reply& r, const call& c, std::int64_t now_us) const {
    if (!r.rejected || !is_operational_error(r.rejected->kind)) return call_health::success;
    const auto own_ms = own_time_ms(c, now_us);
    const bool was_too_slow = r.rejected->kind == rejection_kind::timed_out && own_ms >= participant_time_.count();
    return own_ms && (r.rejected->kind == rejection_kind::failed || was_too_slow) ? call_health::failure : call_health::neutral;
  }

  void report_health(const call& c, call_health result, std::int64_t now_us, std::string_view error) {
    if (result == call_health::failure) last_error_ = error;
    breaker_.report(now_us / 1000, result, own_time_ms(c, now_us).value_or(0), {{c.aggregate, c.began_us / 1000, c.origin, c.sender}});
  }

  void leave_slot(call& c, bool is_sample, std::int64_t now_us) {
    if (!std::exchange(c.has_slot, false)) return;
    // The next call in this slot is timed from now, unless this call was rejected before the aggregate worked on it.
    const bool restarts_clock = is_sample || c.reported_health || own_time_ms(c, now_us);
    const auto took_us = slots_.leave(c.aggregate, c.reported_health == call_health::failure, restarts_clock, now_us);
    if (is_sample) admission_.on_finished(now_us, took_us);
    if (continued_.empty() && new_.empty()) admission_.on_idle();
  }

  void on_deadline(std::int64_t due_ms) {
    const auto now_us = shared_.time.steady_us(), now_ms = now_us / 1000;
    if (armed_for_ms_ == due_ms) armed_for_ms_ = never_ms;
    breaker_.advance(now_ms);
    while (!deadlines_.empty() && deadlines_.begin()->first <= now_ms) time_out(deadlines_.begin()->second, now_us);
    if (queue_deadline_ms_ <= now_ms) expire_queued(now_us);
    start_queued(now_us);
    arm();
  }

  void time_out(std::uint64_t number, std::int64_t now_us) {
    auto& c = calls_.at(number);
    assert_that(!c.reported_health, "an ask that has been judged has no deadline");
    const auto late = "'" + context_.name + "' did not answer in time.";
    if (const auto asker = std::exchange(c.asker, nullptr)) {
      ++status_.timed_out;
      timed_out_counter_.add();
      const auto& queue = continued_.empty() ? new_ : continued_;
      const bool blocks_own_transaction = c.has_slot && !queue.empty() && waits_for_own_transaction(queue.front());
      send_reply(asker, {c.ask, blocks_own_transaction ? transaction_does_not_fit() : rejection::timed_out(late)});
    }
    deadlines_.erase({c.deadline_ms, number});
    const auto own_ms = own_time_ms(c, now_us);
    if (own_ms && *own_ms < participant_time_.count()) {
      c.deadline_ms = now_us / 1000 + participant_time_.count() - *own_ms;
      deadlines_.emplace(c.deadline_ms, number);
      return;
    }
    c.reported_health = own_ms ? call_health::failure : call_health::neutral;
    report_health(c, *c.reported_health, now_us, late);
    if (own_ms && c.has_slot) slots_.mark_overdue(c.aggregate);
  }

  void expire_queued(std::int64_t now_us) {
    queue_deadline_ms_ = never_ms;
    for_each_queue([&](ask_queue& queue) {
      for (auto& q : queue.pop_all()) {
        if (latest_start_us(q, now_us) < now_us) {
          reject_for_lack_of_slots(q, now_us);
        } else {
          queue_deadline_ms_ = std::min(queue_deadline_ms_, latest_start_us(q, now_us) / 1000 + 1);
          queue.push(q.ask->sender, std::move(q));
        }
      }
    });
  }

  // Keeps one timer, for the earliest deadline. Obsolete timers are not cancelled, since firing them is harmless.
  void arm() {
    auto next = std::min(queue_deadline_ms_, deadlines_.empty() ? never_ms : deadlines_.begin()->first);
    if (breaker_.state() == circuit_state::open) next = std::min(next, breaker_.open_until_ms());
    if (armed_for_ms_ <= next) return;
    armed_for_ms_ = next;
    send_after(this, milliseconds(std::max<std::int64_t>(next - shared_.time.steady_ms(), 1)), check_deadlines{next});
  }

  // Rejections and status

  rejection no_slot_for(const queued_ask& q) const {
    return waits_for_own_transaction(q) ? transaction_does_not_fit()
                                        : rejection::overloaded("Too many requests wait for '" + context_.name + "'. Try again later.");
  }
  rejection transaction_does_not_fit() const {
    return rejection::timed_out("This transaction by itself sends more asks to the context '" + context_.name +
                                "' than the context's bulkhead can serve in time. Raise " + context_.bulkhead +
                                ".bulkhead.maxConcurrent, which is " + std::to_string(settings_.concurrent_max) + ".");
  }
  rejection too_little_time() const {
    return rejection::overloaded("The request could not finish in time: recent asks to '" + context_.name +
                                 "' took longer than the time that this request has left. Try again later.");
  }
  rejection circuit_is_open(std::int64_t now_us) const {
    return rejection::overloaded("The circuit of '" + context_.name + "' is open: too many recent calls failed. Try again later.",
                                 std::max<std::int64_t>(breaker_.open_for_ms(now_us / 1000), 1));
  }

  void reject(const queued_ask& q, rejection why) {
    if (q.has_waited) shared_.spans.record_queue(*q.ask, q.since_us, shared_.time.steady_us(), true);
    ++status_.rejected;
    rejected_counter_.add();
    shared_.dispatcher.reject(*q.ask, std::move(why));
  }

  // If every slot is taken by a call that has timed out, no new call reaches the participant, so no call could fail and open the circuit.
  // In that case, the rejection itself is reported as a failed call.
  void reject_for_lack_of_slots(const queued_ask& q, std::int64_t now_us) {
    reject(q, no_slot_for(q));
    if (!slots_.are_all_overdue() || !breaker_.admit(now_us / 1000)) return;
    breaker_.report(now_us / 1000, call_health::failure, 0,
                    {{0, now_us / 1000, 0, circuit_breaker::sender_of(q.ask->principal, q.ask->sender)}});
    publish();
  }

  void reject_all(const rejection& why) {
    for_each_queue([&](ask_queue& queue) {
      for (const auto& q : queue.pop_all()) reject(q, why);
    });
  }

  telemetry::counter counter_of(const char* result) const {
    return shared_.metrics.make_counter("crema_bulkhead_calls_total",
                                        "Asks to the context, by result: answered, rejected, timed_out or failed",
                                        {{"context", context_.name}, {"result", result}});
  }

  void publish() {
    slots_.publish();
    if (!owns_partitions_) return;
    if (breaker_.state() == circuit_state::open && !children().empty()) arm();
    publish_circuit(breaker_, status_, context_.name, shared_.time, last_error_);
    status_.in_flight.store(static_cast<std::uint32_t>(slots_.size()), std::memory_order_relaxed);
    status_.queued.store(static_cast<std::uint32_t>(queued()), std::memory_order_relaxed);
  }

  const context_declaration& context_;
  const bulkhead_settings settings_ = shared_.contexts[context_.index].settings.bulkhead;
  // The longest time that a participant may take for one ask.
  const milliseconds participant_time_ = std::min(settings_.call_timeout, shared_.settings.ask_time_limit);
  bulkhead_status& status_ = shared_.contexts[context_.index].bulkhead;
  bool owns_partitions_ = false;
  std::map<std::size_t, pending_restart> restarts_;  // the partitions that wait for a restart

  circuit_breaker breaker_{settings_};
  std::string last_error_;  // the error of the last failed call
  admission_control admission_{participant_time_.count() * 1000, settings_.queued_max};
  // The asks that continue earlier work of their transaction, which are served first, and the asks that begin new work.
  ask_queue continued_, new_;
  admitted_transactions admitted_;
  std::uint64_t last_started_transaction_ = 0;  // the transaction_tag() of the last call that was started

  boost::unordered_flat_map<std::uint64_t, call> calls_;
  bulkhead_slots slots_{settings_.concurrent_max, shared_.busy_slots, context_.index};
  std::vector<caf::actor> idle_entities_;  // the pool of entities that decide batches
  std::uint64_t numbers_ = 0;
  std::set<std::pair<std::int64_t, std::uint64_t>> deadlines_;  // the deadline and the number of each call
  // The earliest time at which a queued ask becomes unable to finish by its deadline.
  std::int64_t queue_deadline_ms_ = never_ms;
  std::int64_t armed_for_ms_ = never_ms;
  const telemetry::counter answered_counter_ = counter_of("answered"), rejected_counter_ = counter_of("rejected"),
                           timed_out_counter_ = counter_of("timed_out"), failed_counter_ = counter_of("failed");
};

}  // namespace

caf::actor spawn_bulkhead(base_actor& parent, services& shared, const context_declaration& context) {
  return parent.spawn<bulkhead, caf::monitored>(shared, context);
}

}  // namespace crema::actors
