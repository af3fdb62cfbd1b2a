#include "actors/background/timers.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/dispatch/inbox.hpp"
#include "actors/messaging/timer_gate.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {
constexpr std::int64_t timer_clock_poll_ms = 1000;  // the longest time until a jump of the wall clock is noticed
constexpr std::size_t timers_loaded_per_step = 4096;
struct timer_wakeup {
  std::uint64_t number;
};
struct timers_on_disk {};

class timer_service : public base_actor {
 public:
  timer_service(caf::actor_config& cfg, const timers_dependencies& shared) : base_actor(cfg), shared_(shared) {
    for (const auto& c : shared.system.contexts) queues_.push_back({c.index, !shared.locations.senders_to(c).empty()});
  }

  caf::behavior make_behavior() override {
    // Register in the actor directory first, so that new timers arrive as messages. Then wait until all earlier appends are durable before
    // reading the stored timers. The store then shows exactly the timers that were set and have not fired.
    shared_.directory.timers.set(caf::actor_cast<caf::actor>(this));
    is_suspended_ = shared_.directory.suspension.get() != nullptr;
    jumped_ms_ = shared_.time.jumped_ms();
    await_commit();
    return handle(
        [this](timers_on_disk) {
          if (--barriers_ == 0 && unread_) load();
          fire_due();
        },
        [this](const stored_message_ptr& m) {
          if (m->ref.id.sequence <= read_up_to_.value_or(0)) return;
          const auto now_ms = read_clock();
          add(queues_[m->to.context], m->ref.id, timer_of(*m, now_ms, shared_.time.pending_jump_ms()), now_ms);
          fire_due();
        },
        [this](const timer_cancelled& m) {
          for (auto& q : queues_) q.due.erase({m.due_ms, m.id});
        },
        [this](const timer_clearance& m) {
          auto& q = queues_[m.context];
          q.next_request_ms = 0;
          if (m.jumped_ms == jumped_ms_) q.cleared_until_ms = m.due_by_ms;
          fire_due();
        },
        [this](const suspension_changed& m) {
          is_suspended_ = m.now != nullptr;
          m.confirm();
          if (!is_suspended_) await_commit();
        },
        [this](timer_wakeup l) {
          if (l.number != last_wakeup_) return;  // this wakeup was replaced by a wakeup for an earlier time
          armed_for_ms_ = 0;
          fire_due();
        });
  }

  const char* name() const override { return "crema.timers"; }

 private:
  // Keep this struct small, because every pending timer has one in memory. The timer's message stays on disk.
  struct timer {
    std::int64_t stored_due_ms, due_ms;
    std::int64_t set_at_ms = 0;        // when the timer was set; 0 if it is due at an absolute time
    std::int64_t pending_jump_ms = 0;  // the size of a wall clock jump that the node had seen, but not yet applied, when the timer was set
  };

  // The timers of one context.
  struct queue {
    std::uint16_t context = 0;
    bool has_senders = false;  // other shards can send messages to this context
    // Ordered by due time, on the current wall clock.
    std::map<std::pair<std::int64_t, storage::message_id>, timer> due{};
    // Timers that are due by this wall clock time may fire, because all messages that other shards had stored by then have arrived.
    std::int64_t cleared_until_ms = 0;
    // The earliest time at which to ask again whether the due timers may fire, on the steady clock.
    std::int64_t next_request_ms = 0;

    std::int64_t next_ms() const { return due.empty() ? std::numeric_limits<std::int64_t>::max() : due.begin()->first.first; }
    bool needs_clearance(std::int64_t now_ms) const { return has_senders && next_ms() <= now_ms && next_ms() > cleared_until_ms; }
  };

  static timer timer_of(const storage::stored_message& m, std::int64_t set_at_ms, std::int64_t pending_jump_ms = 0) {
    return m.is_due_at_instant ? timer{m.due_ms, m.due_ms} : timer{m.due_ms, m.due_ms, set_at_ms, pending_jump_ms};
  }

  void add(queue& q, storage::message_id id, const timer& t, std::int64_t now_ms) {
    const auto ahead_ms = t.set_at_ms - now_ms;
    q.due[{t.due_ms - (ahead_ms > shared_.settings.clock_jump_min.count() ? ahead_ms : 0), id}] = t;
  }

  void await_commit() {
    ++barriers_;
    shared_.journal.after_durable(this, timers_on_disk{});
  }

  void load() {
    if (!read_up_to_) {
      read_up_to_ = shared_.journal.durable() - 1;
      for (auto& q : queues_) std::erase_if(q.due, [&](const auto& entry) { return entry.first.second.sequence <= *read_up_to_; });
    }
    const auto now_ms = read_clock();
    const auto stored = shared_.store.read();
    const auto at = stored->open(storage::table::timers);
    storage::record_finder records(*stored);
    bool there = at->seek(*unread_);
    for (auto left = timers_loaded_per_step; there && left > 0; there = at->next(), --left) {
      const auto m = decode_waiting(at->value(), shared_.types);
      if (m.ref.id.sequence > *read_up_to_) continue;
      const auto* const r = m.due_ms > now_ms && !m.is_due_at_instant ? records.find(m.ref.id.sequence) : nullptr;
      add(queues_[m.to.context], m.ref.id,
          timer_of(m, r != nullptr ? storage::decode_head(r->sequence, r->body, shared_.types).at.ms : now_ms), now_ms);
    }
    if (!there) return unread_.reset();
    unread_ = at->key();
    await_commit();
  }

  // Returns the wall clock time, and adjusts the timers if the clock has jumped. The due times are computed again from the original due
  // times, so a jump and its later correction cancel out.
  std::int64_t read_clock() {
    auto now_ms = shared_.time.wall().ms;
    if (const auto jumped_ms = shared_.time.jumped_ms(); jumped_ms != jumped_ms_) {
      const auto by_ms = jumped_ms - std::exchange(jumped_ms_, jumped_ms);
      now_ms = shared_.time.wall().ms;  // read again, because the first reading may be from before the jump
      armed_for_ms_ = 0;
      for (auto& q : queues_) move_timers(q, by_ms, now_ms);
    }
    return now_ms;
  }

  void move_timers(queue& q, std::int64_t by_ms, std::int64_t now_ms) {
    q.cleared_until_ms = 0;
    for (auto& [key, t] : std::exchange(q.due, {})) {
      const bool was_set_after_jump =
          t.pending_jump_ms > 0 && std::abs(t.pending_jump_ms - by_ms) <= shared_.settings.clock_jump_min.count();
      const auto moved_ms = was_set_after_jump ? by_ms : 0;
      add(q, key.second, {t.stored_due_ms, t.due_ms + moved_ms, t.set_at_ms + moved_ms}, now_ms);
    }
  }

  // Returns the queue with the earliest timer, or null if there is none. Skips a queue whose timers must first wait for messages from other
  // shards.
  queue* first_queue(std::int64_t now_ms) {
    queue* first = nullptr;
    for (auto& q : queues_)
      if (!q.due.empty() && !q.needs_clearance(now_ms) && (first == nullptr || q.due.begin()->first < first->due.begin()->first))
        first = &q;
    return first;
  }

  // Fires at most one batch of timers per commit, so that requests never queue behind many timers that are due at the same time.
  void fire_due() {
    if (barriers_ > 0 || is_suspended_) return;
    const auto now = read_clock();
    auto* q = first_queue(now);
    for (auto left = shared_.settings.timer_batch_size; q != nullptr && q->next_ms() <= now; --left, q = first_queue(now)) {
      const auto id = q->due.begin()->first.second;
      if (left == 0 || id.sequence >= shared_.journal.durable()) return await_commit();
      const auto key = storage::timer_key(q->due.begin()->second.stored_due_ms, id);
      q->due.erase(q->due.begin());
      const auto stored = shared_.store.read();
      // A timer that is no longer stored has been cancelled.
      if (const auto entry = stored->get(storage::table::timers, key)) fire(decode_waiting(*entry, shared_.types));
    }
    if (q != nullptr) arm(q->next_ms());
    for (auto& held : queues_)
      if (held.needs_clearance(now)) request_clearance(held, now);
  }

  // Asks whether all earlier messages from other shards have arrived, so that the context's due timers may fire. The request is repeated,
  // because it is lost if the receiving actor restarts.
  void request_clearance(queue& q, std::int64_t now_ms) {
    arm(now_ms + timer_clock_poll_ms);
    if (shared_.time.steady_ms() < q.next_request_ms) return;
    q.next_request_ms = shared_.time.steady_ms() + timer_clock_poll_ms;
    send_to(shared_.directory.arrivals.get(), timer_clearance{q.context, now_ms, jumped_ms_});
  }

  // A timer has no seed if it was set in format 11, or while no external service was in use. The random ids of the step that set it are
  // stored with it, so they serve as its seed.
  static storage::step_seed seed_from_identity(const storage::stored_message& timer) {
    const auto step = std::string(storage::as_bytes(timer.trace.trace_id)).append(storage::as_bytes(timer.trace.span_id));
    return storage::step_seed::of(step + storage::timer_key(timer.due_ms, {0, timer.ref.id.index}), {timer.due_ms});
  }

  void fire(const storage::stored_message& m) {
    const auto r = shared_.records.new_record(m.to);
    r->partition = m.ref.where.partition;
    copy_origin(*r, m);
    r->fired.emplace_back(m.due_ms, m.ref.id);
    r->messages.push_back(m);
    r->messages.back().due_ms = 0;
    if (!m.seed && shared_.dispatcher.uses_seeds()) r->messages.back().seed = seed_from_identity(m);
    // The timer's message starts a new trace. The record stays in the trace that set the timer, so the record links the two traces.
    r->messages.back().trace = shared_.spans.begin_trace(m);
    r->messages.back().principal = r->principal = principal(principal_kind::timer, m.timer_name);
    const auto written =
        m.timer_name.empty() ? shared_.journal.append({.record = r}) : shared_.dispatcher.timer_names().fire(m, {.record = r});
    if (!written) return;  // the timer was cancelled, or the node is stopping
    --shared_.contexts[m.to.context].timers;
    shared_.dispatcher.dispatch(written->messages.front());
  }

  void arm(std::int64_t next) {
    if (armed_for_ms_ != 0 && armed_for_ms_ <= next) return;
    const auto wait = std::clamp<std::int64_t>(next - shared_.time.wall().ms, 1, timer_clock_poll_ms);
    armed_for_ms_ = shared_.time.wall().ms + wait;
    send_after(this, milliseconds(wait), timer_wakeup{++last_wakeup_});
  }

  const timers_dependencies shared_;
  std::vector<queue> queues_;   // by context
  std::int64_t jumped_ms_ = 0;  // the sum of the clock jumps that have been applied to the queues
  bool is_suspended_ = false;
  std::optional<std::string> unread_{std::in_place};  // the key at which loading continues; nullopt once all are loaded
  std::optional<std::uint64_t> read_up_to_;           // timers up to this sequence are read from disk
  std::int64_t armed_for_ms_ = 0;                     // the wall clock time of the next wakeup; 0 if none is scheduled
  std::uint64_t last_wakeup_ = 0;
  std::uint32_t barriers_ = 0;  // how many times this actor is currently waiting for earlier appends to become durable
};

}  // namespace

caf::actor spawn_timers(base_actor& parent, const timers_dependencies& shared) {
  return parent.spawn<timer_service, caf::monitored>(shared);
}

}  // namespace crema::actors
