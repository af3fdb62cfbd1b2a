#include "actors/background/timers.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "actors/runtime/inbox.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {
constexpr std::int64_t look_again_ms = 1000;  // the longest time until a jump of the wall clock is noticed
constexpr std::size_t timers_loaded_per_step = 4096;
struct look {
  std::uint64_t number;
};
struct timers_on_disk {};

class timer_service : public base_actor {
 public:
  timer_service(caf::actor_config& cfg, const timers_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    // Timers are read after a barrier, when the disk reflects all that a predecessor fired or that was set. Register before the barrier, so
    // that later timers arrive as messages.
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
          add(m->ref.id, timer_of(*m, now_ms, shared_.time.pending_jump_ms()), now_ms);
          fire_due();
        },
        [this](const timer_cancelled& m) {
          due_.erase({m.due_ms, m.id});
        },
        [this](const suspension_changed& m) {
          is_suspended_ = m.now != nullptr;
          m.confirm();
          if (!is_suspended_) await_commit();
        },
        [this](look l) {
          if (l.number != looks_) return;  // an earlier one has replaced it
          armed_for_ms_ = 0;
          fire_due();
        });
  }

  const char* name() const override { return "crema.timers"; }

 private:
  // Keep it small: there is one for each timer. Its message stays on disk.
  struct timer {
    std::int64_t stored_due_ms, due_ms;
    std::int64_t set_at_ms = 0;        // 0: it is due at an instant
    std::int64_t pending_jump_ms = 0;  // when it was set
  };

  static timer timer_of(const storage::stored_message& m, std::int64_t set_at_ms, std::int64_t pending_jump_ms = 0) {
    return m.is_due_at_instant ? timer{m.due_ms, m.due_ms} : timer{m.due_ms, m.due_ms, set_at_ms, pending_jump_ms};
  }

  void add(storage::message_id id, const timer& t, std::int64_t now_ms) {
    const auto ahead_ms = t.set_at_ms - now_ms;
    due_[{t.due_ms - (ahead_ms > shared_.settings.clock_jump_min.count() ? ahead_ms : 0), id}] = t;
  }

  void await_commit() {
    ++barriers_;
    shared_.journal.after_durable(this, timers_on_disk{});
  }

  void load() {
    if (!read_up_to_) {
      read_up_to_ = shared_.journal.durable() - 1;
      std::erase_if(due_, [&](const auto& entry) { return entry.first.second.sequence <= *read_up_to_; });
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
      add(m.ref.id, timer_of(m, r != nullptr ? storage::decode_head(r->sequence, r->body, shared_.types).at.ms : now_ms), now_ms);
    }
    if (!there) return unread_.reset();
    unread_ = at->key();
    await_commit();
  }

  // After a jump, the due times are computed again from the original ones, so a jump and its correction cancel out.
  std::int64_t read_clock() {
    auto now_ms = shared_.time.wall().ms;
    if (const auto jumped_ms = shared_.time.jumped_ms(); jumped_ms != jumped_ms_) {
      const auto by_ms = jumped_ms - std::exchange(jumped_ms_, jumped_ms);
      now_ms = shared_.time.wall().ms;  // the first reading may precede the jump
      armed_for_ms_ = 0;
      for (auto& [key, t] : std::exchange(due_, {})) {
        const bool was_set_after_jump =
            t.pending_jump_ms > 0 && std::abs(t.pending_jump_ms - by_ms) <= shared_.settings.clock_jump_min.count();
        const auto moved_ms = was_set_after_jump ? by_ms : 0;
        add(key.second, {t.stored_due_ms, t.due_ms + moved_ms, t.set_at_ms + moved_ms}, now_ms);
      }
    }
    return now_ms;
  }

  // One batch for each commit, so that requests never queue behind many timers that are due together.
  void fire_due() {
    if (barriers_ > 0 || is_suspended_) return;
    const auto now = read_clock();
    for (auto left = shared_.settings.timer_batch_size; !due_.empty() && due_.begin()->first.first <= now; --left) {
      const auto id = due_.begin()->first.second;
      if (left == 0 || id.sequence >= shared_.journal.durable()) return await_commit();
      const auto key = storage::timer_key(due_.begin()->second.stored_due_ms, id);
      due_.erase(due_.begin());
      const auto stored = shared_.store.read();
      if (const auto entry = stored->get(storage::table::timers, key)) fire(decode_waiting(*entry, shared_.types));  // else: cancelled
    }
    arm();
  }

  void fire(const storage::stored_message& m) {
    const auto r = shared_.records.new_record(m.to);
    r->partition = m.ref.where.partition;
    copy_origin(*r, m);
    r->fired.emplace_back(m.due_ms, m.ref.id);
    r->messages.push_back(m);
    r->messages.back().due_ms = 0;
    r->messages.back().trace = shared_.spans.begin_trace(m);  // the record keeps the previous trace, which links the two
    r->messages.back().principal = r->principal = principal(principal_kind::timer, m.timer_name);
    const auto written =
        m.timer_name.empty() ? shared_.journal.append({.record = r}) : shared_.dispatcher.timer_names().fire(m, {.record = r});
    if (!written) return;  // it was cancelled, or the node stops
    --shared_.contexts[m.to.context].timers;
    shared_.dispatcher.dispatch(written->messages.front());
  }

  void arm() {
    if (due_.empty()) return;
    const auto next = due_.begin()->first.first;
    if (armed_for_ms_ != 0 && armed_for_ms_ <= next) return;
    const auto wait = std::clamp<std::int64_t>(next - shared_.time.wall().ms, 1, look_again_ms);
    armed_for_ms_ = shared_.time.wall().ms + wait;
    send_after(this, milliseconds(wait), look{++looks_});
  }

  const timers_dependencies shared_;
  std::map<std::pair<std::int64_t, storage::message_id>, timer> due_;  // by the current wall clock
  std::int64_t jumped_ms_ = 0;                                         // the clock jumps already applied to due_
  bool is_suspended_ = false;
  std::optional<std::string> unread_{std::in_place};  // the key at which loading continues; nullopt: it has ended
  std::optional<std::uint64_t> read_up_to_;           // timers up to this sequence are read from disk
  std::int64_t armed_for_ms_ = 0;                     // wall clock; 0: not armed
  std::uint64_t looks_ = 0;
  std::uint32_t barriers_ = 0;  // that it waits for
};

}  // namespace

caf::actor spawn_timers(base_actor& parent, const timers_dependencies& shared) {
  return parent.spawn<timer_service, caf::monitored>(shared);
}

}  // namespace crema::actors
