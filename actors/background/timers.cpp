#include "actors/background/timers.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <utility>

#include "actors/runtime/inbox.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/layout.hpp"

namespace crema::actors {

namespace {
constexpr std::int64_t look_again_ms = 1000;  // the longest time until a jump of the wall clock is noticed
struct look {
  std::uint64_t number;
};
struct timers_on_disk {
  std::uint64_t barrier;
};

class timer_service : public base_actor {
 public:
  timer_service(caf::actor_config& cfg, const timers_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    // Timers are read after a barrier, when the disk reflects all that a predecessor fired or that was set. Register before the barrier, so
    // that later timers arrive as messages.
    shared_.directory.timers.set(caf::actor_cast<caf::actor>(this));
    is_suspended_ = shared_.directory.suspension.get() != nullptr;
    jumped_ms_ = shared_.time.jumped_ms();
    shared_.journal.after_durable(this, timers_on_disk{barriers_});
    return handle(
        [this](timers_on_disk m) {
          if (is_suspended_ || m.barrier != barriers_) return;
          loaded_ = true;
          read_up_to_ = shared_.journal.durable() - 1;
          std::erase_if(due_, [&](const auto& entry) { return entry.first.second.sequence <= read_up_to_; });
          std::erase_if(named_, [&](const auto& entry) { return entry.first.sequence <= read_up_to_; });
          load();
          fire_due();
        },
        [this](const stored_message_ptr& m) {
          if (loaded_ && m->ref.id.sequence <= read_up_to_) return;
          const auto now_ms = read_clock();
          add({m, now_ms, m->due_ms, shared_.time.pending_jump_ms()}, now_ms);
          if (loaded_) fire_due();
        },
        [this](const timer_cancelled& m) {
          if (const auto named = named_.extract(m.id)) due_.erase({named.mapped(), m.id});
        },
        [this](const suspension_changed& m) {
          is_suspended_ = m.now != nullptr;
          loaded_ = false;
          m.confirm();
          if (!is_suspended_) shared_.journal.after_durable(this, timers_on_disk{++barriers_});
        },
        [this](look l) {
          if (l.number != looks_) return;  // an earlier one has replaced it
          armed_for_ms_ = 0;
          if (loaded_) fire_due();
        });
  }

  const char* name() const override { return "crema.timers"; }

 private:
  struct timer {
    stored_message_ptr message;
    std::int64_t set_at_ms, due_ms;
    std::int64_t pending_jump_ms = 0;  // when it was set
  };

  void add(timer t, std::int64_t now_ms) {
    const auto ahead_ms = t.set_at_ms - now_ms;
    const auto due_ms = t.due_ms - (ahead_ms > shared_.settings.clock_jump_min.count() ? ahead_ms : 0);
    const auto id = t.message->ref.id;
    if (!t.message->timer_name.empty()) named_[id] = due_ms;
    due_[{due_ms, id}] = std::move(t);
  }

  void load() {
    const auto now_ms = read_clock();
    const auto stored = shared_.store.read();
    const auto at = stored->open(storage::table::timers);
    for (bool there = at->seek({}); there; there = at->next()) {
      const auto m = std::make_shared<storage::stored_message>(decode_waiting(at->value(), shared_.types));
      if (m->ref.id.sequence > read_up_to_) continue;
      const auto record = m->due_ms > now_ms ? storage::read_record(*stored, m->ref.id.sequence, shared_.types) : nullptr;
      add({m, record ? record->at.ms : now_ms, m->due_ms}, now_ms);
    }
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
        add({std::move(t.message), t.set_at_ms + moved_ms, t.due_ms + moved_ms}, now_ms);
      }
    }
    return now_ms;
  }

  void fire_due() {
    const auto now = read_clock();
    while (!due_.empty() && due_.begin()->first.first <= now) {
      const auto m = due_.begin()->second.message;
      due_.erase(due_.begin());
      const auto r = shared_.records.new_record(m->to);
      r->partition = m->ref.where.partition;
      copy_origin(*r, *m);
      r->compensating = m->compensating;
      r->fired.emplace_back(m->due_ms, m->ref.id);
      r->messages.push_back(*m);
      r->messages.back().due_ms = 0;
      r->messages.back().trace = shared_.spans.begin_trace(*m);  // the record keeps the previous trace, which links the two
      r->messages.back().principal = r->principal = principal(principal_kind::timer, m->timer_name);
      const bool has_name = named_.erase(m->ref.id) > 0;
      const auto written = has_name ? shared_.dispatcher.timer_names().fire(*m, {.record = r}) : shared_.journal.append({.record = r});
      if (!written) continue;                    // it was cancelled, or the node stops
      --shared_.contexts[m->to.context].outbox;  // dispatch counts it again, under its new name
      shared_.dispatcher.dispatch(written->messages.front());
    }
    arm();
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
  std::map<storage::message_id, std::int64_t> named_;                  // the due times of named timers
  std::int64_t jumped_ms_ = 0;                                         // the clock jumps already applied to due_
  bool loaded_ = false, is_suspended_ = false;
  std::uint64_t read_up_to_ = 0;   // timers up to this sequence were read from disk
  std::int64_t armed_for_ms_ = 0;  // wall clock; 0: not armed
  std::uint64_t looks_ = 0, barriers_ = 0;
};

}  // namespace

caf::actor spawn_timers(base_actor& parent, const timers_dependencies& shared) {
  return parent.spawn<timer_service, caf::monitored>(shared);
}

}  // namespace crema::actors
