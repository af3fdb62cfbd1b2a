#include "actors/entity/partition_supervisor.hpp"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <caf/send.hpp>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/dispatch/inbox.hpp"
#include "actors/dispatch/line_batch.hpp"
#include "actors/entity/actor_survey.hpp"
#include "actors/entity/entity.hpp"
#include "actors/entity/mailbox.hpp"
#include "actors/execution/actor_scheduler.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/process/backoff.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t read_chunk = 256;   // how many messages are read from disk before the mailbox is served again
constexpr std::size_t stash_max = 10000;  // messages kept in memory while the outbox queue is read from disk
constexpr milliseconds passivation_interval{500}, idle_passivation_interval{60'000};
constexpr std::size_t pooled_max = 32;
constexpr milliseconds unused_under_pressure{500};
// Limits for a context whose rules are so slow that its actors queue for threads. If `waiting_actors_max` actors are queued, further
// durable messages are held back. If an actor has waited for `wait_for_thread_max`, requests and asks are rejected.
constexpr std::size_t waiting_actors_max = 256;
constexpr std::chrono::seconds wait_for_thread_max{1};
constexpr milliseconds backlog_check_interval{5};

struct barrier_passed {};
struct check_backlog {};
struct read_more {};
struct passivation_tick {
  std::uint64_t timer = 0;  // numbers the ticks; all but the most recently scheduled tick are ignored
};
struct restart_now {
  std::uint64_t id = 0, number = 0;
};
struct evict_suspended {
  suspension_changed of;
};

// A bounded set of recent messages, to detect the duplicates that an injected fault causes.
class duplicate_filter {
 public:
  using name = std::pair<std::uint64_t, std::uint64_t>;
  bool first_time(name n) {
    if (!names_.insert(n).second) return false;
    order_.push_back(n);
    if (order_.size() > names_max) {
      names_.erase(order_.front());
      order_.pop_front();
    }
    return true;
  }

 private:
  static constexpr std::size_t names_max = 10000;
  std::set<name> names_;
  std::deque<name> order_;
};

// The active aggregates of one partition: their actors, their LRU order, and the deliveries that wait for a restart. The actors of
// passivated aggregates are pooled for reuse.
class active_entities {
 public:
  active_entities(base_actor& owner, const partition_supervisor_dependencies& shared, const context_declaration& context, fence guard)
      : owner_(owner), shared_(shared), context_(context), guard_(guard) {}

  /// Resolves `to` to an aggregate id, and allocates one for a new key. Throws if the index cannot be read.
  std::uint64_t id_of(const storage::address& to) {
    if (to.key.empty()) return to.id;
    if (const auto known = ids_by_key_.find(to.key); known != ids_by_key_.end()) return known->second;
    // Look for the key among the locks first, and in the index second. A new aggregate keeps its lock until the index contains its key, or
    // until its transaction aborts. In the opposite order, the key could move from the locks to the index between the two checks, and be
    // missed.
    if (const auto lock = shared_.entities.transactions.locks.find(to)) return ids_by_key_[to.key] = lock->subject.id;
    if (const auto stored = stored_id_of_key(shared_.store, context_, to.key)) return *stored;
    return ids_by_key_[to.key] = shared_.contexts[context_.index].allocate_id(context_, shared_.settings, to.key);
  }

  bool contains(std::uint64_t id) const { return slots_.contains(id); }

  /// Delivers to aggregate `d->to.id`, activating it if necessary.
  void deliver(delivery_ptr d) {
    const auto at = activate(d->to.id, d->to.key);
    touch(at);
    auto& s = *at;
    if (auto why = d->is_durable() || d->returns > 0 ? std::nullopt : overload_rejection(s, *d))
      return shared_.dispatcher.reject(*d, std::move(*why));
    if (s.state == slot_state::restarting) d->stop_own_time();
    if (s.state == slot_state::active) return hand_over(s, std::move(d));
    // Keep the waiting messages sorted by their position in the journal, so that redelivered and new messages of one sender stay in order.
    const auto comes_after_it = [&](const delivery_ptr& other) {
      return d->is<delivery::message>() && other->is<delivery::message>() && d->ref().id < other->ref().id;
    };
    auto& waiting = s.waiting_list();
    waiting.insert(std::find_if(waiting.begin(), waiting.end(), comes_after_it), std::move(d));
  }

  /// Whether the actor with this incarnation still serves the aggregate `id`.
  bool is_current(std::uint64_t id, std::uint64_t incarnation) const {
    const auto at = slots_.find(id);
    return at != slots_.end() && at->second->by.incarnation == incarnation;
  }

  /// Queues the failed delivery so that the restarted actor gets it before all other deliveries.
  void deliver_first_after_restart(std::uint64_t id, delivery_ptr d) { slots_.at(id)->waiting_list().push_front(std::move(d)); }

  /// Visits the deliveries that wait for a restart, and removes those for which `visit` returns true.
  template <class Visit>
  void remove_waiting_if(const Visit& visit) {
    for (auto& s : by_use_)
      if (s.waiting) s.waiting->remove_if(visit);
  }

  /// Notes that the aggregate's actor has terminated; restart() starts a new actor. Returns how many times in succession the aggregate's
  /// actor has failed without finishing a delivery, which determines the backoff. That count is reset to 0 if the failed message has become
  /// a dead letter.
  std::uint32_t mark_failed(std::uint64_t id, bool is_dead_lettered) {
    const auto p = slots_.at(id);
    if (p->by.gauge && p->by.gauge->finished.load() > p->finished_at_start) p->failures = 0;
    p->state = slot_state::restarting;
    p->by = {};
    p->deliveries = {};
    ++p->restarts;
    move_to_back(p);
    return p->failures = is_dead_lettered ? 0 : p->failures + 1;
  }

  actor_survey::part survey(std::uint64_t only) const {
    actor_survey::part found{context_.index};
    for (const auto& s : by_use_) {
      if (only != 0 && s.id != only) continue;
      const auto& a = found.worst.emplace_back(describe(s, only != 0 ? actor_survey::listed_max : 1));
      if (!a.messages.empty()) found.oldest_sent_us = std::min(found.oldest_sent_us, a.messages.front().sent_us);
    }
    found.active = found.worst.size();
    actor_survey::keep_worst(found.worst);
    return found;
  }

  void restart(std::uint64_t id) {
    const auto at = slots_.find(id);
    if (at != slots_.end() && at->second->state == slot_state::restarting) start(*at->second);
  }

  /// Returns the id of the aggregate that a terminated actor was serving, or nullopt if the actor served no active aggregate.
  std::optional<std::uint64_t> ended(const entity_ended& m) {
    if (is_current(m.id, m.incarnation)) return m.id;
    const auto is_it = [&](const worker& w) { return w.incarnation == m.incarnation; };
    if (std::erase_if(pooled_, is_it) > 0) return std::nullopt;
    // The actor was reused for another aggregate, but terminated before it learned that aggregate's id. Find the aggregate by the actor.
    const auto at = std::find_if(slots_.begin(), slots_.end(), [&](const auto& entry) { return is_it(entry.second->by); });
    return at == slots_.end() ? std::nullopt : std::optional(at->first);
  }

  /// Drops from memory all data of the aggregates that an erasure is about to rewrite. Returns false if one of these aggregates is still
  /// busy.
  bool evict(const suspension& suspended) {
    for (const auto& [context, id] : suspended.aggregates) {
      if (context != context_.index) continue;
      if (const auto at = slots_.find(id); at != slots_.end()) passivate_or_requeue(at->second);
      if (contains(id)) return false;
    }
    return shared_.entities.transactions.locks.evict(suspended.aggregates, guard_.where);
  }
  bool empty() const noexcept { return by_use_.empty(); }
  void clear_cached_keys() {
    erase_if(ids_by_key_, [this](const auto& known) { return !contains(known.second); });
  }

  void kill_all() {
    for (auto& s : by_use_)
      if (s.by.handle) caf::anon_send_exit(s.by.handle, caf::exit_reason::kill);
    for (auto& p : pooled_) caf::anon_send_exit(p.handle, caf::exit_reason::kill);
    pooled_.clear();
    slots_.clear();
    count_active();
    by_use_.clear();
  }

  /// Passivates all aggregates. Returns false if one of them is busy.
  bool passivate_all() {
    for (auto left = by_use_.size(); left > 0; --left) passivate_or_requeue(by_use_.begin());
    count_active();
    clear_cached_keys();
    return empty();
  }

  /// Passivates the aggregates that have not been used for a long time. A busy aggregate moves to the back of the LRU list instead, so the
  /// loop visits each aggregate at most once.
  void passivate_idle() {
    const auto now = shared_.time.steady_ms();
    while (!by_use_.empty()) {
      const auto longest_unused = by_use_.begin();
      const auto may_stay = too_many_active() ? unused_under_pressure : shared_.settings.idle;
      if (longest_unused->state != slot_state::active || longest_unused->used_ms > now - may_stay.count()) break;
      passivate_or_requeue(longest_unused);
    }
    count_active();
    if (guard_.where.partition == 0) shared_.entities.transactions.locks.drop_idle_cache();
  }

 private:
  enum class slot_state : std::uint8_t { active, restarting };
  struct worker {
    caf::actor handle;
    std::uint64_t incarnation = 0;
    std::shared_ptr<entity_gauge> gauge;
    std::uint64_t sent = 0;        // the number of deliveries sent over the actor's lifetime
    bool knows_aggregate = false;  // false for a reused actor, until its first delivery assigns the aggregate
  };
  // The supervisor's data for one active aggregate. Keep it small, because there may be very many active aggregates.
  struct slot {
    std::uint64_t id = 0;
    worker by;
    slot_state state = slot_state::active;
    std::uint32_t failures = 0;  // the number of consecutive failures of the same message
    std::uint32_t restarts = 0;
    // How many deliveries the actor had finished for earlier aggregates when it was assigned this aggregate.
    std::uint64_t finished_at_start = 0;
    mailbox deliveries;
    std::string key;
    std::int64_t used_ms = 0;
    std::unique_ptr<std::list<delivery_ptr>> waiting;  // the deliveries that wait for the actor's restart

    std::uint64_t unfinished() const {
      if (state == slot_state::restarting) return waiting ? waiting->size() : 0;
      return by.sent - by.gauge->finished.load(std::memory_order_acquire);
    }
    std::list<delivery_ptr>& waiting_list() {
      if (!waiting) waiting = std::make_unique<std::list<delivery_ptr>>();
      return *waiting;
    }
  };
  using place = std::list<slot>::iterator;
  using id_map = boost::unordered_flat_map<std::string, std::uint64_t, std::hash<std::string>>;

  void move_to_back(place p) { by_use_.splice(by_use_.end(), by_use_, p); }

  place activate(std::uint64_t id, const std::string& key) {
    const auto [at, fresh] = slots_.try_emplace(id);
    if (!fresh) return at->second;
    const auto p = at->second = by_use_.emplace(by_use_.end());
    p->id = id;
    p->key = key;
    if (!key.empty()) ids_by_key_.try_emplace(key, id);
    // Try to passivate two aggregates for each activation, so that the number of active aggregates falls even if some of them are busy.
    for (int looked = 0; looked < 2 && too_many_active() && by_use_.size() > 1; ++looked) passivate_or_requeue(by_use_.begin());
    count_active();
    start(*p);
    return p;
  }

  void start(slot& s) {
    assert_that(!s.by.handle, "an aggregate has at most one actor");
    s.state = slot_state::active;
    if (pooled_.empty()) {
      s.by = {nullptr, ++incarnations_, std::make_shared<entity_gauge>(), 0, true};
      s.by.handle = owner_.home_system().spawn<entity, caf::lazy_init + caf::hidden>(
          shared_.entities, entity_identity{s.id, s.key, s.by.incarnation, guard_, s.by.gauge}, caf::actor_cast<caf::actor>(&owner_));
    } else {
      s.by = std::move(pooled_.back());
      pooled_.pop_back();
      s.by.knows_aggregate = false;
    }
    s.finished_at_start = s.by.sent;
    if (const auto waiting = std::exchange(s.waiting, nullptr))
      for (auto& d : *waiting) {
        shared_.entities.spans.mark(mark_kind::restart, *d);
        hand_over(s, std::move(d));
      }
  }

  [[gnu::flatten]] void hand_over(slot& s, delivery_ptr d) {
    assert_that(s.state == slot_state::active && !s.waiting, "no delivery overtakes those that wait for a restart");
    const auto unfinished = s.unfinished();
    s.deliveries.add(*d, unfinished, shared_.settings.ask_time_limit.count() * 1000);
    s.by.gauge->is_timed.store(unfinished > 0, std::memory_order_relaxed);
    if (unfinished > 0) d->stop_own_time();
    ++s.by.sent;
    if (std::exchange(s.by.knows_aggregate, true))
      send_to(s.by.handle, std::move(d));
    else
      send_to(s.by.handle, become_aggregate{s.id, s.key, std::move(d)});
  }

  std::optional<rejection> overload_rejection(slot& s, const delivery& d) const {
    const auto unfinished = s.unfinished();
    if (unfinished == 0 || s.deliveries.continues_newest_transaction(d)) return std::nullopt;
    const auto too_many = [&] {
      return rejection::overloaded("Too many requests wait for " + context_.name + " " + std::to_string(s.id) + ". Try again later.");
    };
    if (unfinished > shared_.settings.mailbox_max) return too_many();
    if (s.state == slot_state::restarting || d.deadline_ms == 0) return std::nullopt;
    auto& gauge = *s.by.gauge;
    const mailbox::progress seen{unfinished, gauge.step_began_us.load(), gauge.last_step_us.exchange(-1)};
    return s.deliveries.has_room(seen, shared_.time.steady_us(), d.deadline_ms * 1000) ? std::nullopt : std::optional(too_many());
  }

  actor_survey::actor describe(const slot& s, std::size_t messages_max) const {
    actor_survey::actor a{guard_.where, s.id, "restarting", s.unfinished(), s.restarts, 0, {}};
    const auto listed = std::min<std::size_t>(a.unfinished, messages_max);
    if (s.state == slot_state::restarting) {
      for (auto at = listed > 0 ? s.waiting->begin() : std::list<delivery_ptr>::iterator(); a.messages.size() < listed; ++at)
        a.messages.push_back(mailbox::entry::of(**at));
      return a;
    }
    while (a.messages.size() < listed) a.messages.push_back(s.deliveries.at(a.messages.size(), a.unfinished));
    a.step_began_us = s.by.gauge->step_began_us.load(std::memory_order_relaxed);
    a.state = a.unfinished == 0 ? "idle" : a.step_began_us == 0 ? "queued" : "running";
    return a;
  }

  void touch(place p) {
    p->used_ms = shared_.time.steady_ms();
    move_to_back(p);
  }

  void count_active() {
    const auto more = std::ssize(slots_) - std::exchange(counted_, std::ssize(slots_));
    if (more == 0) return;
    shared_.active += more;
    shared_.contexts[context_.index].active += more;
    shared_.contexts[context_.index].active_in[guard_.where.partition] += more;
  }

  bool too_many_active() const {
    return shared_.active.load() + std::ssize(slots_) - counted_ >
           static_cast<std::int64_t>(std::min(shared_.settings.passivate_above, shared_.settings.active_max));
  }

  // An aggregate is idle if it has no unfinished delivery and all its records are durable. Durability is required because a reactivation
  // reads the state from the store.
  bool is_idle(const slot& s) const {
    if (s.state != slot_state::active || !s.by.handle || s.by.gauge->finished.load(std::memory_order_acquire) != s.by.sent) return false;
    const auto last = s.by.gauge->last_appended.load(std::memory_order_relaxed);
    return last == 0 || last < shared_.journal.durable();
  }

  void passivate_or_requeue(place p) {
    if (!is_idle(*p)) return touch(p);
    // Most aggregates are never needed again, so their states are not cached. An aggregate that has already been reactivated once will
    // probably be needed again, so its state is cached with its lock.
    if (auto [state, lock, was_reactivated] = std::exchange(p->by.gauge->aggregate, {}); was_reactivated) {
      auto& transactions = shared_.entities.transactions;
      if (!lock) lock = transactions.locks.make({context_.index, p->id, p->key}, state, guard_);
      if (lock) transactions.locks.keep(lock, state);
    }
    p->by.gauge->last_step_us.store(-1, std::memory_order_relaxed);
    if (pooled_.size() < pooled_max)
      pooled_.push_back(std::move(p->by));
    else
      send_to(p->by.handle, retire{});
    if (!ids_by_key_.empty()) ids_by_key_.erase(p->key);
    slots_.erase(p->id);
    by_use_.erase(p);
  }

  base_actor& owner_;
  const partition_supervisor_dependencies& shared_;
  const context_declaration& context_;
  const fence guard_;
  std::list<slot> by_use_;                                 // least recently used first
  boost::unordered_flat_map<std::uint64_t, place> slots_;  // by id
  id_map ids_by_key_;                                      // the ids of active aggregates, and of keys that are not stored yet
  // The number of active aggregates that this partition has last added to the shared counters.
  std::int64_t counted_ = 0;
  std::vector<worker> pooled_;
  std::uint64_t incarnations_ = 0;
};

class partition_supervisor : public base_actor {
 public:
  partition_supervisor(caf::actor_config& cfg, const partition_supervisor_dependencies& shared, const context_declaration& context,
                       fence guard)
      : base_actor(cfg), shared_(shared), context_(context), guard_(guard), inbox_(guard.where), entities_(*this, shared_, context, guard) {
    ++shared_.contexts[context_.index].partitions_closed;
  }

  caf::behavior make_behavior() override {
    // Register in the directory before open_queue() appends its barrier to the journal. Only messages before the barrier are read from
    // disk, so a later message that found no receiver would not be delivered until the next start.
    shared_.directory.partition(guard_.where).set(caf::actor_cast<caf::actor>(this));
    suspension_ = shared_.directory.suspension.get();
    // An erasure may have changed the cached aggregates while the partition had no supervisor that could evict them.
    shared_.entities.transactions.locks.evict_all(guard_.where);
    open_queue();
    schedule_passivation(passivation_interval);
    return handle(
        [this](delivery_ptr& d) { receive(std::move(d)); }, [this](handler_failed& m) { on_handler_failed(m); },
        [this](const entity_ended& m) {
          if (const auto id = entities_.ended(m)) restart_later(*id, false);
        },
        [this](barrier_passed) {
          inbox_.barrier_passed(shared_.journal.durable() - 1);
          admit_requests();
          read_queue();
        },
        [this](read_more) { read_queue(); }, [this](restart_now m) { restart(m); }, [this](waiting_change& m) { change_waiting(m); },
        [this](check_backlog) { release_held_back(); }, [this](const std::shared_ptr<actor_survey>& s) { add_to(*s); },
        [this](lease_request& m) { grant_lease(*std::exchange(m.of, nullptr)); }, [this](const suspension_changed& m) { on_suspension(m); },
        [this](const evict_suspended& m) { evict(m.of); },
        [this](passivation_tick m) {
          if (m.timer != passivation_timers_) return;
          if (inbox_.state() == inbox::phase::live) receive_parked();
          release_fenced();
          const bool was_empty = entities_.empty() && fenced_.empty();
          entities_.passivate_idle();
          schedule_passivation(was_empty && inbox_.state() == inbox::phase::live ? idle_passivation_interval : passivation_interval);
        });
  }

  void on_exit() override {
    if (!admits_requests_) --shared_.contexts[context_.index].partitions_closed;
    revoke_lease();
    if (entity_of_lines_) caf::anon_send_exit(std::exchange(entity_of_lines_, nullptr), caf::exit_reason::kill);
    entities_.kill_all();
    stash_.clear();
    held_back_.clear();
    suspended_.clear();
    fenced_.clear();
  }

  const char* name() const override { return "crema.partition"; }

 private:
  void add_to(actor_survey& survey) const {
    auto part = entities_.survey(survey.only());
    if (survey.only() == 0 && !held_back_.empty()) part.oldest_sent_us = std::min(part.oldest_sent_us, held_back_.front()->sent_us);
    survey.add(std::move(part));
  }

  void grant_lease(line_batch& to) {
    revoke_lease();
    if (!admits_requests_ || suspension_ || !entities_.passivate_all()) return;
    if (!entity_of_lines_ || entity_of_lines_->getf(caf::abstract_actor::is_terminated_flag))
      entity_of_lines_ = home_system().spawn<entity, caf::lazy_init + caf::hidden>(shared_.entities, context_.index);
    to.leases[guard_.where.partition] = lease_ = std::make_shared<partition_lease>(guard_, entity_of_lines_);
  }
  void revoke_lease() {
    if (lease_) std::exchange(lease_, nullptr)->revoke();
  }

  void on_suspension(const suspension_changed& m) {
    revoke_lease();
    suspension_ = m.now;
    entities_.clear_cached_keys();
    for (auto& d : std::exchange(suspended_, {})) forward(std::move(d));
    if (m.now) evict(m);
  }

  void evict(const suspension_changed& m) {
    if (m.now == suspension_) entities_.evict(*m.now) ? m.confirm() : send_after(this, milliseconds(2), evict_suspended{m});
  }

  void open_queue() {
    inbox_.open();
    shared_.journal.after_durable(this, barrier_passed{}, guard_);
  }

  void read_queue() {
    if (inbox_.state() != inbox::phase::reading) return;
    if (!held_back_.empty()) return send_after(this, backlog_check_interval, read_more{});
    std::vector<storage::stored_message> messages;
    try {
      messages = inbox_.read(*shared_.store.read(), shared_.types, read_chunk);
    } catch (const std::exception& e) { return cannot_read(e.what()); }
    for (const auto& m : messages) forward_from_disk(shared_.dispatcher.delivery_of(m));
    if (!messages.empty()) {
      // Wait for one commit of the journal between two chunks, so that the aggregates keep up and memory use stays bounded.
      shared_.journal.after_durable(this, read_more{});
    } else if (inbox_.state() == inbox::phase::needs_barrier) {
      open_queue();
    } else {
      go_live();
    }
  }

  void cannot_read(const std::string& why) {
    telemetry::log(telemetry::level::error, "an outbox queue could not be read", {{"context", context_.name}, {"error", why}});
    quit(caf::sec::runtime_error);
  }

  void forward_from_disk(delivery_ptr d) {
    shared_.entities.spans.mark(mark_kind::restart, *d, "the message was read from the outbox when its partition started");
    d->sent_us = shared_.time.steady_us();
    ++shared_.contexts[context_.index].mailbox;
    admit(std::move(d));
  }

  void go_live() {
    for (auto& d : std::exchange(stash_, {})) {
      if (d->is<delivery::message>() && inbox_.was_read(d->ref()))
        shared_.dispatcher.acknowledge(*d);
      else
        admit(std::move(d));
    }
    receive_parked();
  }

  // Starts to accept requests and asks. Called once all records of the previous supervisor's actors are durable, so that aggregates load
  // their latest state from the store.
  void admit_requests() {
    if (std::exchange(admits_requests_, true)) return;
    receive_parked();
    for (auto& d : std::exchange(stash_, {})) d->is_durable() ? stash_.push_back(std::move(d)) : forward(std::move(d));
    --shared_.contexts[context_.index].partitions_closed;
  }

  void schedule_passivation(milliseconds pause) {
    is_idle_ = pause > passivation_interval;
    send_after(this, pause, passivation_tick{++passivation_timers_});
  }

  void receive_parked() {
    for (auto& d : shared_.dispatcher.unpark(guard_.where)) receive(std::move(d));
  }

  bool is_duplicate(const delivery& d) {
    if (d.is<delivery::ask>()) return d.as<delivery::ask>().has_arrived->exchange(true);
    return !seen_messages_.first_time({d.ref().id.sequence, d.ref().id.index});
  }

  void receive(delivery_ptr d) {
    if (d->may_be_duplicate && d->epoch == 0 && is_duplicate(*d)) return shared_.dispatcher.acknowledge(*d);
    const bool returned_from_here = d->epoch == guard_.epoch;
    if (!d->is<delivery::message>() && !admits_requests_) {
      stash_.push_back(std::move(d));
    } else if (!d->is<delivery::message>() || returned_from_here) {
      admit(std::move(d));
    } else {
      switch (inbox_.classify(d->ref())) {
        case inbox::timing::now: admit(std::move(d)); break;
        case inbox::timing::never: shared_.dispatcher.acknowledge(*d); break;
        case inbox::timing::later:
          stash_.push_back(std::move(d));
          if (stash_.size() <= stash_max) break;
          inbox_.overflow();
          std::erase_if(stash_, [&](const delivery_ptr& k) {
            if (!k->is<delivery::message>()) return false;
            shared_.dispatcher.acknowledge(*k);
            return true;
          });
      }
    }
  }

  process::worker_pool::backlog backlog() const {
    return workers_ != nullptr ? workers_->backlog_of(actor_scheduler::group_of(context_.index)) : process::worker_pool::backlog{};
  }

  // Forwards a delivery to its aggregate, unless the context's rules are too slow to keep up. The delivery is then rejected or held back,
  // so that one slow context does not use up the limits that all contexts share (runtime.activeMax, runtime.inFlightMax).
  void admit(delivery_ptr&& d) {
    if (d->epoch == guard_.epoch) return forward(std::move(d));
    const auto behind = backlog();
    if (!d->is_durable() && behind.longest_wait >= wait_for_thread_max)
      return shared_.dispatcher.reject(*d,
                                       rejection::overloaded("The rules of '" + context_.name +
                                                             "' are running too slowly to keep up with its requests. Try again later."));
    if (!d->is_durable() || (held_back_.empty() && behind.jobs < waiting_actors_max)) return forward(std::move(d));
    if (held_back_.empty()) send_after(this, backlog_check_interval, check_backlog{});
    held_back_.push_back(std::move(d));
  }

  void release_held_back() {
    const auto room = waiting_actors_max - std::min(waiting_actors_max, backlog().jobs);
    for (auto left = std::min(held_back_.size(), room / 2); left > 0; --left, held_back_.pop_front())
      forward(std::move(held_back_.front()));
    if (!held_back_.empty()) send_after(this, backlog_check_interval, check_backlog{});
  }

  void forward(delivery_ptr d) {
    assert_that(admits_requests_ || d->is_durable(), "requests and asks wait until the first barrier");
    revoke_lease();
    if (is_idle_) schedule_passivation(passivation_interval);
    if (d->returns > 0 || d->attempts > 0) shared_.entities.spans.mark(mark_kind::redelivery, *d);
    std::uint64_t id = 0;
    try {
      id = entities_.id_of(d->to);
    } catch (const std::exception& e) {
      // The lookup of the aggregate's key has failed. Treating that error as "not found" could create a second aggregate for the key. A
      // retry would fail in the same way, so the delivery becomes a dead letter at once.
      ++d->attempts;
      return dead_letter(*d, std::string("cannot look up the aggregate by its key: ") + e.what());
    }
    if (suspension_ && suspension_->aggregates.contains({context_.index, id})) return suspended_.push_back(std::move(d));
    if (intercept_by_open_item(d, id)) return;
    const auto limit = static_cast<std::int64_t>(shared_.settings.active_max);
    if (d->is<delivery::request>() && shared_.active.load() > limit + limit / 2 && !entities_.contains(id))
      return shared_.dispatcher.reject(*d, rejection::overloaded("Too many aggregates are active. Try again later."));
    d->to.id = id;
    d->epoch = guard_.epoch;
    // `returns` counts how often the delivery has come back unhandled, and the dispatcher sets the delivery aside if the count gets too
    // high. Later messages would then overtake it. So the count is kept low for a durable message that has reached its partition.
    if (d->is_durable()) d->returns = std::min<std::uint8_t>(d->returns, 1);
    entities_.deliver(std::move(d));
  }

  // After a loss of data, an aggregate may be fenced until an operator has settled its inconsistency (an open item). This function rejects,
  // dead-letters or holds back a delivery to a fenced aggregate. A durable message is also held back if earlier messages to its aggregate
  // are. Returns false, and leaves `d` with the caller, if the aggregate may handle the delivery.
  bool intercept_by_open_item(delivery_ptr& d, std::uint64_t id) {
    using enum open_item_guard::ruling::action;
    // An ask to a fenced aggregate is allowed if it only reads. That is known only after the rule has run, so the entity makes the check.
    if (d->is<delivery::ask>()) return false;
    const auto ruling = shared_.entities.open_items.rule_on(*d, id);
    if (ruling.is == reject)
      shared_.dispatcher.reject(*d, {rejection_kind::fenced, ruling.why, {}});
    else if (ruling.is == dead_letter)
      this->dead_letter(*d, ruling.why);
    else if (ruling.is == wait || (d->is_durable() && !fenced_.empty() && fenced_.contains(id)))
      fenced_[id].push_back(std::move(d));
    else
      return false;
    return true;
  }

  void release_fenced() {
    for (auto at = fenced_.begin(); at != fenced_.end();) {
      const auto next = std::next(at);
      if (shared_.entities.open_items.rule_on(*at->second.front(), at->first).is != open_item_guard::ruling::action::wait)
        for (auto released = fenced_.extract(at); auto& d : released.mapped()) forward(std::move(d));
      at = next;
    }
  }

  void on_handler_failed(handler_failed& m) {
    auto& d = *m.with;
    if (m.incarnation != 0 && !entities_.is_current(m.id, m.incarnation)) return;
    telemetry::log(telemetry::level::warn, "a handler failed",
                   {{"aggregate", context_.name + "/" + std::to_string(m.id)},
                    {"message", std::string(command_name(d.payload))},
                    {"error", m.error},
                    {"attempt", std::to_string(d.attempts + 1)}});
    if (m.is != handler_failed::cause::participant_unavailable) ++d.attempts;
    const bool is_dead_lettered = m.is == handler_failed::cause::fatal || d.attempts >= shared_.settings.poison_attempts;
    if (!is_dead_lettered) {
      if (d.is_durable()) shared_.failed.add(d.ref(), m.error);
      shared_.entities.spans.mark(mark_kind::redelivery, d);
      entities_.deliver_first_after_restart(m.id, std::move(m.with));
    } else {
      dead_letter(d, m.error);
    }
    if (m.incarnation != 0) restart_later(m.id, is_dead_lettered);
  }

  void restart_later(std::uint64_t id, bool is_dead_lettered) {
    ++shared_.contexts[context_.index].restarts;
    const auto& s = shared_.settings;
    restart_after(id, process::backoff(std::max(1U, entities_.mark_failed(id, is_dead_lettered)), s.backoff_min, s.backoff_max,
                                       shared_.random.next()));
  }

  // Restarts the aggregate's actor after the delay `wait`. The delay begins once all earlier records are durable, because the new actor
  // loads the aggregate's state from the store.
  void restart_after(std::uint64_t id, milliseconds wait) {
    const restart_now m{id, restarts_[id] = ++restarts_scheduled_};
    const auto self = caf::actor_cast<caf::actor>(this);
    shared_.journal.append({.on_durable = {[self, wait, m] { send_after(self, wait, m); }}});
  }

  // Restarts an aggregate's actor, unless a newer restart has been scheduled since `m`. An operator can force an early restart, which
  // leaves an old timer pending. After a further failure, that timer could otherwise restart the actor before the aggregate's records are
  // durable.
  void restart(restart_now m) {
    const auto at = restarts_.find(m.id);
    if (at == restarts_.end() || at->second != m.number) return;
    restarts_.erase(at);
    entities_.restart(m.id);
  }

  // Retries or drops messages for an operator. Only messages that wait for a restart can be changed, because no entity is handling them.
  void change_waiting(waiting_change& change) {
    const bool drops = change.action == backlog_action::drop;
    std::set<std::uint64_t> aggregates;
    entities_.remove_waiting_if([&](const delivery_ptr& d) {
      if (!d->is<delivery::message>()) return false;
      const auto found = change.entries.extract(d->ref());
      if (!found) return false;
      aggregates.insert(d->to.id);
      if (!drops)
        found.mapped().done(std::nullopt);
      else if (shared_.dispatcher.drop(found.mapped(), shared_.records.now(), guard_))
        shared_.dispatcher.acknowledge(*d);
      return d->acknowledged;
    });
    for (const auto id : aggregates) restart_after(id, milliseconds(0));
    change.skip_all(drops ? rejection::conflict("This message cannot be dropped, because its aggregate has already received it. If it "
                                                "keeps waiting, stop its context, and then drop it.")
                          : not_backing_off());
  }

  // Stores the delivery as a dead letter for operators. If a caller is waiting, the caller gets an error.
  void dead_letter(delivery& d, const std::string& error) {
    auto& names = shared_.dispatcher.timer_names();
    if (d.is_named_timer() && names.is_cancelled(d.ref())) return shared_.dispatcher.acknowledge(d);
    ++shared_.contexts[context_.index].dead_letters;
    const auto r = shared_.records.new_record(d.to);
    r->partition = guard_.where.partition;
    copy_origin(*r, d);
    r->dead_lettered = dead_letter_of(d, error, d.attempts, guard_.where, r->at);
    if (d.is_replay()) r->dead_letters_removed.push_back(d.as<delivery::request>().replays);
    if (d.is<delivery::message>()) r->consumed.push_back(d.ref());
    const auto written = names.append({.guard = guard_, .record = r});
    telemetry::log(telemetry::level::error,
                   with_program_name("a message failed too often and went to the dead letters; see: crema deadletters list"),
                   {{"aggregate", context_.name + "/" + std::to_string(d.to.id)},
                    {"error", error},
                    {"id", written ? entry_id_of(shared_.settings.place, written->sequence).text() : "0"}});
    if (!written) return;
    if (d.is<delivery::message>()) return shared_.dispatcher.acknowledge(d);
    d.depends_on = std::max(d.depends_on, written->sequence);
    const auto failure = "The context '" + context_.name + "' failed to handle the request.";
    if (!d.idempotency()) return shared_.dispatcher.reject(d, rejection::failed(failure));
    shared_.dispatcher.reject(d, rejection::internal(failure + " It is kept as a dead letter, which an operator may still replay."));
  }

  const partition_supervisor_dependencies shared_;
  const context_declaration& context_;
  const fence guard_;
  inbox inbox_;
  std::deque<delivery_ptr> stash_;  // the deliveries that wait until the outbox queue has been read from disk
  std::uint64_t passivation_timers_ = 0;
  bool is_idle_ = false;  // true if the partition has had no active aggregate for a while
  const process::worker_pool* const workers_ = actor_scheduler::pool_of(home_system());
  std::deque<delivery_ptr> held_back_;  // the durable messages that wait until the context's threads have caught up
  suspension_ptr suspension_;
  std::vector<delivery_ptr> suspended_;  // the deliveries that wait until an erasure has finished rewriting their aggregates
  // For each aggregate that is fenced after a loss of data, the messages that wait until an operator has settled the inconsistency.
  std::map<std::uint64_t, std::vector<delivery_ptr>> fenced_;
  active_entities entities_;
  std::shared_ptr<partition_lease> lease_;
  caf::actor entity_of_lines_;
  // For each aggregate, the number of its most recently scheduled restart.
  std::map<std::uint64_t, std::uint64_t> restarts_;
  std::uint64_t restarts_scheduled_ = 0;
  duplicate_filter seen_messages_;
  bool admits_requests_ = false;  // false until the records of the previous supervisor's actors are durable
};

}  // namespace

caf::actor spawn_partition_supervisor(base_actor& parent, const partition_supervisor_dependencies& shared,
                                      const context_declaration& context, fence guard) {
  return parent.spawn<partition_supervisor, caf::monitored>(shared, context, guard);
}

}  // namespace crema::actors
