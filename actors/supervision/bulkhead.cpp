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
#include "actors/supervision/supervisor.hpp"
#include "actors/transactions/chain.hpp"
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

class bulkhead : public supervisor {
 public:
  bulkhead(caf::actor_config& cfg, services& shared, const context_declaration& context)
      : supervisor(cfg, shared, context.name + "/bulkhead/", context.name + "/"), context_(context) {
    ++shared_.contexts[context_.index].lanes_closed;
  }

  ~bulkhead() override { report_slots(0); }

  // one_for_one, because each partition has its own fence and reloads from disk.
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
    report_slots(0);
    refuse_all(context.stopped ? stopped : rejection::overloaded(restarted));
    if (!owns_partitions_) {
      --context.lanes_closed;
      return;
    }
    for (std::size_t p = 0; p < children().size(); ++p) {
      stop(p);
      shared_.journal.set_epoch(lane_of(p), shared_.random.next());  // its leftover actors can no longer write
    }
    supervisor::on_exit();
    publish();
    status_.has_owner = false;
  }

  const char* name() const override { return "crema.bulkhead"; }

 private:
  struct call {
    caf::actor asker;       // empty once it was told of the timeout
    std::uint64_t ask = 0;  // the asker's own number
    std::uint64_t aggregate = 0, origin = 0;
    std::int64_t began_us = 0;
    std::int64_t deadline_ms = 0;  // the asker's, and after that the partner's
    std::shared_ptr<const std::atomic<std::int64_t>> own_time_since_us;
    process::sender_id sender;
    std::optional<call_health> verdict = {};  // set when the partner's time has ended
    bool has_slot = true;
    caf::actor entity = {};  // that decides it, if it is a batch
  };
  struct slot {
    std::uint32_t calls = 0, overdue = 0;
    std::int64_t since_us = 0;  // when it was taken, or its last call ended
    std::uint64_t chain = 0;    // the tag of all its calls; 0: they differ
  };
  struct queued_ask {
    delivery_ptr ask;
    std::int64_t since_us = 0;
    bool has_waited = false;
    bool came_alone = false;  // see is_alone()
  };
  using ask_queue = fair_queue<queued_ask>;
  struct pending_restart {
    std::int64_t at_ms = 0;
    ask_queue waiting = {};
  };

  // Supervision

  // A predecessor outlives its own supervisor for a moment, and then fences off the partitions. Only after that may new ones start.
  void start_partitions() {
    if (status_.has_owner.exchange(true)) return send_after(this, take_over_every, take_over{});
    owns_partitions_ = true;
    std::vector<child> all;
    for (std::size_t p = 0; context_.state != nullptr && p < shared_.settings.partitions; ++p)
      all.push_back({"partition-" + std::to_string(p), &shared_.directory.partition(lane_of(p))});
    supervise(std::move(all));
    for (std::size_t p = 0; p < children().size(); ++p) start(p);
    publish();
    --shared_.contexts[context_.index].lanes_closed;
  }

  storage::lane lane_of(std::size_t partition) const { return {context_.index, static_cast<std::uint16_t>(partition)}; }

  caf::actor spawn_child(std::size_t p) override {
    assert_that(owns_partitions_, "partitions start only after their predecessors are fenced off");
    auto& s = shared_;
    const fence guard{lane_of(p), s.random.next()};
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

  // What the other shards of the node leave. One at least, because only the end of its own calls wakes this bulkhead.
  std::size_t slots_max() const {
    const auto elsewhere = busy_slots_ ? (*busy_slots_)[context_index_].load(std::memory_order_relaxed) - reported_slots_ : 0;
    return settings_.concurrent_max - std::min(elsewhere, settings_.concurrent_max - 1);
  }

  void report_slots(std::size_t count) {
    const auto now = static_cast<std::uint32_t>(count);
    if (busy_slots_ && now != reported_slots_)
      (*busy_slots_)[context_index_].fetch_add(now - std::exchange(reported_slots_, now), std::memory_order_relaxed);
  }

  void receive(delivery_ptr d) {
    const auto now_us = shared_.time.steady_us();
    if (busy_slots_ && !(continued_.empty() && new_.empty())) start_queued(now_us);  // another shard may have left a slot
    if (d->is_batch() && !takes_batches()) return shared_.dispatcher.reply(*d, {});
    d->deadline_ms = std::min(d->deadline_ms, now_us / 1000 + settings_.call_timeout.count());
    admit({std::move(d), now_us}, now_us);
  }

  // A batch never waits. If anything is amiss, it returns undecided, and its asks are queued or refused one by one.
  bool takes_batches() const {
    return breaker_.state() == circuit_state::closed && slots_.size() < slots_max() && restarts_.empty() &&
           shared_.contexts[context_.index].lanes_closed == 0;
  }

  void admit(queued_ask q, std::int64_t now_us) {
    if (breaker_.open_for_ms(now_us / 1000) > 0) return refuse(q, circuit_is_open(now_us));
    if (q.ask->is_batch() || slots_.size() < slots_max()) {
      // The mean, because an idle slot costs nothing. A partner that is not called for a while gets a new chance.
      if (q.ask->deadline_ms * 1000 - now_us < admission_.recent_mean_us(now_us)) return refuse(q, too_little_time());
      note_admitted(*q.ask);
      return start_call(std::move(q), now_us);
    }
    const auto wait_us = latest_start_us(q, now_us) - now_us;
    const bool continues_work = q.ask->as<delivery::ask>().continues_work;
    const auto room = continues_work || new_.is_new(q.ask->sender) ? admission_.room_within(now_us, wait_us, slots_.size())
                                                                   : admission_.room_for_new_work(now_us, wait_us, slots_.size());
    const bool has_room = continued_.size() + (continues_work ? 0 : new_.size()) < room;
    auto& queue = continues_work ? continued_ : new_;
    if (!was_admitted(*q.ask) && (!has_room || queued() >= settings_.queued_max)) {
      admission_.on_refused(now_us, queued());
      auto displaced = (has_room && !new_.empty() ? new_ : queue).displace_for(q.ask->sender);
      if (displaced) displaced->came_alone = false;
      refuse_for_lack_of_slots(displaced ? *displaced : q, now_us);
      if (!displaced) return;
    }
    q.came_alone = is_alone(*q.ask);
    note_admitted(*q.ask);
    add_to_queue(queue, std::move(q), now_us);
  }

  std::uint64_t& admitted_entry(std::uint64_t chain) { return admitted_[chain % admitted_.size()]; }
  void note_admitted(const delivery& ask) { admitted_entry(chain_tag(ask)) = chain_tag(ask); }
  bool was_admitted(const delivery& ask) { return ask.chain() && admitted_entry(chain_tag(ask)) == chain_tag(ask); }

  bool has_only_slots_of(const delivery& ask) const {
    return std::all_of(slots_.begin(), slots_.end(), [own = chain_tag(ask)](const auto& s) { return s.second.chain == own; });
  }
  // Whether only the asks of its own chain have slots or wait for one, also in the other shards of the node.
  bool is_alone(const delivery& ask) const {
    const auto is_own = [own = chain_tag(ask)](const queued_ask& q) { return chain_tag(*q.ask) == own; };
    return ask.chain() && slots_.size() >= settings_.concurrent_max && has_only_slots_of(ask) && continued_.all_of(is_own) &&
           new_.all_of(is_own);
  }
  bool waits_for_own_chain(const queued_ask& q) const { return q.came_alone && has_only_slots_of(*q.ask); }

  void add_to_queue(ask_queue& queue, queued_ask q, std::int64_t now_us) {
    queue_deadline_ms_ = std::min(queue_deadline_ms_, latest_start_us(q, now_us) / 1000 + 1);
    q.has_waited = true;
    queue.push(q.ask->sender, std::move(q));
    publish();
    arm();
  }

  // Holds the ask if the partition will be back in time.
  void await_restart(queued_ask q, std::size_t p, std::int64_t now_us) {
    auto& restart = restarts_[p];
    if (restart.at_ms * 1000 < latest_start_us(q, now_us) && queued() < settings_.queued_max)
      return add_to_queue(restart.waiting, std::move(q), now_us);
    refuse(q, rejection::overloaded("'" + context_.name + "/" + children()[p].name + "' has crashed, and waits to be restarted.",
                                    std::max<std::int64_t>(1, restart.at_ms - now_us / 1000)));
  }

  void start_queued(std::int64_t now_us) {
    if (breaker_.open_for_ms(now_us / 1000) > 0) refuse_all(circuit_is_open(now_us));
    while (slots_.size() < slots_max() && !(continued_.empty() && new_.empty())) {
      auto q = (continued_.empty() ? new_ : continued_).pop();
      if (latest_start_us(q, now_us) < now_us)
        refuse(q, no_slot_for(q));
      else if (q.ask->is_abandoned())
        refuse(q, caller_has_gone());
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
      if (const auto p = shared_.locations.lane_of(d.to).partition; restarts_.contains(p)) return await_restart(std::move(q), p, now_us);
    const bool continues_probe = breaker_.state() == circuit_state::half_open && d.chain() && chain_tag(d) == last_started_chain_;
    if (!breaker_.admit(now_us / 1000) && !continues_probe) return refuse(q, circuit_is_open(now_us));
    last_started_chain_ = chain_tag(d);
    if (q.has_waited) shared_.spans.record_queue(d, q.since_us, now_us, false);
    admission_.on_started(now_us);
    const auto number = ++numbers_;
    auto& ask = d.as<delivery::ask>();
    const auto aggregate = d.to.key.empty() ? d.to.id : std::hash<std::string>()(d.to.key);
    ask.own_time_since_us = std::make_shared<std::atomic<std::int64_t>>(now_us);
    calls_.emplace(number, call{std::exchange(ask.reply_to, this), std::exchange(ask.number, number), aggregate, ask.origin, now_us,
                                d.deadline_ms, ask.own_time_since_us, circuit_breaker::sender_of(d.principal, d.sender)});
    auto& taken = slots_.try_emplace(aggregate, slot{.since_us = now_us, .chain = chain_tag(d)}).first->second;
    ++taken.calls;
    if (taken.chain != chain_tag(d)) taken.chain = 0;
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

  // Each decided entry counts like a call of its own, so a batch does not change the circuit's failure rate.
  void on_batch_reply(call& c, ask_reply_ptr reply, std::int64_t now_us) {
    std::uint64_t decided = 0;
    for (const auto& e : reply->batch->entries) {
      if (!e.reply) continue;
      ++decided;
      if (!c.verdict) judge(c, result_of(*e.reply, c, now_us), now_us, {});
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
    if (at == calls_.end()) return;  // a predecessor's
    auto c = std::move(at->second);
    const auto now_us = shared_.time.steady_us();
    if (!c.verdict) deadlines_.erase({c.deadline_ms, at->first});
    calls_.erase(at);
    if (reply->batch) return on_batch_reply(c, std::move(reply), now_us);
    const auto result = c.verdict ? *c.verdict : result_of(*reply, c, now_us);
    const bool has_worked =
        result == call_health::success || (reply->refused && reply->refused->kind == rejection_kind::timed_out && own_time_ms(c, now_us));
    if (!c.verdict) judge(c, result, now_us, result == call_health::failure ? reply->refused->detail : std::string_view());
    if (c.asker) {
      if (result == call_health::failure) ++status_.failed;
      (result == call_health::failure ? failed_counter_ : answered_counter_).add();
      reply->ask = c.ask;
      send_to(c.asker, std::move(reply));
    }
    leave_slot(c, has_worked && result != call_health::failure, now_us);
    start_queued(now_us);
  }

  // The chain that it waits for may need its slot.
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

  // A partner does not handle an ask whose deadline has passed. That is no failure of its own unless it has had its whole time.
  call_health result_of(const ask_reply& r, const call& c, std::int64_t now_us) const {
    if (!r.refused || !is_operational_error(r.refused->kind)) return call_health::success;
    const auto own_ms = own_time_ms(c, now_us);
    const bool was_too_slow = r.refused->kind == rejection_kind::timed_out && own_ms >= partner_time_.count();
    return own_ms && (r.refused->kind == rejection_kind::failed || was_too_slow) ? call_health::failure : call_health::neutral;
  }

  void judge(const call& c, call_health result, std::int64_t now_us, std::string_view error) {
    if (result == call_health::failure) last_error_ = error;
    breaker_.report(now_us / 1000, result, own_time_ms(c, now_us).value_or(0), {{c.aggregate, c.began_us / 1000, c.origin, c.sender}});
  }

  void leave_slot(call& c, bool is_sample, std::int64_t now_us) {
    if (!std::exchange(c.has_slot, false)) return;
    const auto at = slots_.find(c.aggregate);
    auto& s = at->second;
    if (is_sample) admission_.on_finished(now_us, now_us - s.since_us);
    if (is_sample || c.verdict || own_time_ms(c, now_us)) s.since_us = now_us;  // unless the mailbox has refused it
    if (c.verdict == call_health::failure && --s.overdue == 0) --overdue_slots_;
    if (--s.calls == 0) slots_.erase(at);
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
    assert_that(!c.verdict, "an ask with a verdict has no deadline");
    const auto late = "'" + context_.name + "' did not answer in time.";
    if (const auto asker = std::exchange(c.asker, nullptr)) {
      ++status_.timed_out;
      timed_out_counter_.add();
      const auto& queue = continued_.empty() ? new_ : continued_;
      const bool blocks_own_chain = c.has_slot && !queue.empty() && waits_for_own_chain(queue.front());
      send_reply(asker, {c.ask, blocks_own_chain ? chain_does_not_fit() : rejection::timed_out(late)});
    }
    deadlines_.erase({c.deadline_ms, number});
    const auto own_ms = own_time_ms(c, now_us);
    if (own_ms && *own_ms < partner_time_.count()) {
      c.deadline_ms = now_us / 1000 + partner_time_.count() - *own_ms;
      deadlines_.emplace(c.deadline_ms, number);
      return;
    }
    c.verdict = own_ms ? call_health::failure : call_health::neutral;
    judge(c, *c.verdict, now_us, late);
    if (own_ms && c.has_slot && slots_.at(c.aggregate).overdue++ == 0) ++overdue_slots_;
  }

  void expire_queued(std::int64_t now_us) {
    queue_deadline_ms_ = never_ms;
    for_each_queue([&](ask_queue& queue) {
      for (auto& q : queue.pop_all()) {
        if (latest_start_us(q, now_us) < now_us) {
          refuse_for_lack_of_slots(q, now_us);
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

  // Refusals and status

  rejection no_slot_for(const queued_ask& q) const {
    return waits_for_own_chain(q) ? chain_does_not_fit() : rejection::overloaded("Too many requests wait for '" + context_.name + "'.");
  }
  rejection chain_does_not_fit() const {
    return rejection::timed_out("This chain alone asks more aggregates of '" + context_.name +
                                "' than its bulkhead can serve in time. Raise " + context_.bulkhead + ".bulkhead.maxConcurrent, which is " +
                                std::to_string(settings_.concurrent_max) + ".");
  }
  rejection too_little_time() const {
    return rejection::overloaded("The request has less time left than '" + context_.name + "' recently needed.");
  }
  rejection circuit_is_open(std::int64_t now_us) const {
    return rejection::overloaded("The circuit of '" + context_.name + "' is open: too many recent calls failed.",
                                 std::max<std::int64_t>(breaker_.open_for_ms(now_us / 1000), 1));
  }

  void refuse(const queued_ask& q, rejection why) {
    if (q.has_waited) shared_.spans.record_queue(*q.ask, q.since_us, shared_.time.steady_us(), true);
    ++status_.refused;
    refused_counter_.add();
    shared_.dispatcher.refuse(*q.ask, std::move(why));
  }

  // No call can reach a partner whose slots are all stuck, so none could fail and open the circuit.
  void refuse_for_lack_of_slots(const queued_ask& q, std::int64_t now_us) {
    refuse(q, no_slot_for(q));
    if (overdue_slots_ < std::max(slots_.size(), slots_max()) || !breaker_.admit(now_us / 1000)) return;
    breaker_.report(now_us / 1000, call_health::failure, 0,
                    {{0, now_us / 1000, 0, circuit_breaker::sender_of(q.ask->principal, q.ask->sender)}});
    publish();
  }

  void refuse_all(const rejection& why) {
    for_each_queue([&](ask_queue& queue) {
      for (const auto& q : queue.pop_all()) refuse(q, why);
    });
  }

  telemetry::counter counter_of(const char* result) const {
    return shared_.metrics.make_counter("crema_bulkhead_calls_total", "Asks, by result", {{"context", context_.name}, {"result", result}});
  }

  void publish() {
    report_slots(slots_.size());
    if (!owns_partitions_) return;
    if (breaker_.state() == circuit_state::open && !children().empty()) arm();
    publish_circuit(breaker_, status_, context_.name, shared_.time, last_error_);
    status_.in_flight.store(static_cast<std::uint32_t>(slots_.size()), std::memory_order_relaxed);
    status_.queued.store(static_cast<std::uint32_t>(queued()), std::memory_order_relaxed);
  }

  const context_declaration& context_;
  const bulkhead_settings settings_ = shared_.contexts[context_.index].settings.bulkhead;
  const milliseconds partner_time_ = std::min(settings_.call_timeout, shared_.settings.ask_time_limit);  // the most that an ask can have
  bulkhead_status& status_ = shared_.contexts[context_.index].bulkhead;
  const std::shared_ptr<node_slots> busy_slots_ = shared_.busy_slots;  // the destructor uses these three, and nothing that is shared
  const std::uint16_t context_index_ = context_.index;
  std::uint32_t reported_slots_ = 0;
  bool owns_partitions_ = false;
  std::map<std::size_t, pending_restart> restarts_;  // by partition

  circuit_breaker breaker_{settings_};
  std::string last_error_;  // of a call that failed
  admission_control admission_{partner_time_.count() * 1000, settings_.queued_max};
  ask_queue continued_, new_;  // asks that continue work are served first
  // The tags of the latest chains that got a slot or a place in a queue. One that is forgotten only competes again.
  std::array<std::uint64_t, 251> admitted_{};
  std::uint64_t last_started_chain_ = 0;  // its tag

  boost::unordered_flat_map<std::uint64_t, call> calls_;
  boost::unordered_flat_map<std::uint64_t, slot> slots_;  // by aggregate
  std::vector<caf::actor> idle_entities_;                 // for batches
  std::uint32_t overdue_slots_ = 0;
  std::uint64_t numbers_ = 0;
  std::set<std::pair<std::int64_t, std::uint64_t>> deadlines_;  // of the calls
  std::int64_t queue_deadline_ms_ = never_ms;                   // when the first queued ask can no longer finish
  std::int64_t armed_for_ms_ = never_ms;
  const telemetry::counter answered_counter_ = counter_of("answered"), refused_counter_ = counter_of("refused"),
                           timed_out_counter_ = counter_of("timed_out"), failed_counter_ = counter_of("failed");
};

}  // namespace

caf::actor spawn_bulkhead(base_actor& parent, services& shared, const context_declaration& context) {
  return parent.spawn<bulkhead, caf::monitored>(shared, context);
}

}  // namespace crema::actors
