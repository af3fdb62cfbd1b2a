#include "actors/background/timers.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "actors/runtime/inbox.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/layout.hpp"

namespace crema::actors {

namespace {
constexpr std::int64_t look_again_ms = 60000;  // the longest time until a jump of the wall clock is noticed
struct look {};
struct timers_on_disk {};

class timer_service : public base_actor {
 public:
  timer_service(caf::actor_config& cfg, const timers_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    // Timers are read after a barrier, when the disk reflects all that a predecessor fired or that was set. Register before the barrier, so
    // that later timers arrive as messages.
    shared_.directory.timers.set(caf::actor_cast<caf::actor>(this));
    jumped_ms_ = shared_.time.jumped_ms();
    shared_.journal.after_durable(this, timers_on_disk{});
    return handle(
        [this](timers_on_disk) {
          loaded_ = true;
          read_up_to_ = shared_.journal.durable() - 1;
          std::erase_if(due_, [&](const auto& entry) { return entry.first.second.sequence <= read_up_to_; });
          std::erase_if(named_, [&](const auto& entry) { return entry.first.sequence <= read_up_to_; });
          load();
          fire_due();
        },
        [this](const stored_message_ptr& m) {
          if (loaded_ && m->ref.id.sequence <= read_up_to_) return;
          move_with_clock();
          add(m->due_ms, m);
          if (loaded_) fire_due();
        },
        [this](const timer_cancelled& m) {
          if (const auto named = named_.extract(m.id)) due_.erase({named.mapped() + jumped_ms_, m.id});
        },
        [this](look) {
          armed_for_ms_ = 0;
          fire_due();
        });
  }

  const char* name() const override { return "crema.timers"; }

 private:
  void add(std::int64_t due_ms, const stored_message_ptr& m) {
    due_[{due_ms, m->ref.id}] = m;
    if (!m->timer_name.empty()) named_[m->ref.id] = due_ms - jumped_ms_;
  }

  void load() {
    const auto now = shared_.store.read();
    const auto at = now->open(storage::table::timers);
    for (bool there = at->seek({}); there; there = at->next()) {
      const auto m = std::make_shared<storage::stored_message>(decode_waiting(at->value(), shared_.types));
      if (m->ref.id.sequence <= read_up_to_) add(due_of(*now, *m), m);
    }
  }

  // A timer is a duration. If it was set by a clock that was far ahead, its delay restarts now.
  std::int64_t due_of(const storage::snapshot& now, const storage::stored_message& m) const {
    const auto now_ms = shared_.time.wall().ms;
    if (m.due_ms - now_ms <= shared_.settings.clock_jump_min.count()) return m.due_ms;
    const auto record = storage::read_record(now, m.ref.id.sequence, shared_.types);
    const auto ahead = record ? record->at.ms - now_ms : 0;
    return ahead > shared_.settings.clock_jump_min.count() ? m.due_ms - ahead : m.due_ms;
  }

  // Keeps the remaining delays unchanged when the clock jumps.
  void move_with_clock() {
    const auto jumped = shared_.time.jumped_ms() - jumped_ms_;
    if (jumped == 0) return;
    jumped_ms_ += jumped;
    armed_for_ms_ = 0;
    decltype(due_) moved;
    for (auto& [key, m] : due_) moved.emplace(std::pair(key.first + jumped, key.second), std::move(m));
    due_ = std::move(moved);
  }

  void fire_due() {
    const auto now = shared_.time.wall().ms;
    move_with_clock();
    while (!due_.empty() && due_.begin()->first.first <= now) {
      const auto m = due_.begin()->second;
      due_.erase(due_.begin());
      const auto r = shared_.records.new_record(m->to);
      r->partition = m->ref.where.partition;
      copy_origin(*r, *m);
      r->compensating = m->compensating;
      r->fired.emplace_back(m->due_ms, m->ref.id);
      r->messages.push_back(*m);
      r->messages.back().due_ms = 0;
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
    send_after(this, milliseconds(wait), look{});
  }

  const timers_dependencies shared_;
  std::map<std::pair<std::int64_t, storage::message_id>, stored_message_ptr> due_;  // by the current wall clock
  std::map<storage::message_id, std::int64_t> named_;                               // the due times of named timers, minus jumped_ms_
  std::int64_t jumped_ms_ = 0;                                                      // the clock jumps already applied to due_
  bool loaded_ = false;
  std::uint64_t read_up_to_ = 0;   // timers up to this sequence were read from disk
  std::int64_t armed_for_ms_ = 0;  // wall clock; 0: not armed
};

}  // namespace

caf::actor spawn_timers(base_actor& parent, const timers_dependencies& shared) {
  return parent.spawn<timer_service, caf::monitored>(shared);
}

}  // namespace crema::actors
