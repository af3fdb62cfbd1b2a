#include "actors/background/fault_injector.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

namespace crema::actors {

namespace {
struct timer_tick {};
struct deferred_due {
  std::uint64_t number = 0;
};
constexpr std::int64_t send_again_after_ms = 200;
constexpr milliseconds tick_busy{5}, tick_idle{100};

delivery_ptr copy_of(const delivery& d) {
  auto c = std::make_shared<delivery>(*d.dispatcher, d.kind);
  copy_message(*c, d);
  c->deadline_ms = d.deadline_ms;
  c->sent_us = d.sent_us;
  return c;
}

class fault_injector : public base_actor {
 public:
  fault_injector(caf::actor_config& cfg, const fault_injector_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    tick();
    return handle([this](intercepted_delivery& d) { receive(std::move(d)); }, [this](faults_changed) { release_due(); },
                  [this](deferred& d) {
                    send_after(this, milliseconds(std::max<std::int64_t>(1, d.due_ms - shared_.time.steady_ms())),
                               deferred_due{++numbers_});
                    deferred_.emplace(numbers_, std::move(d.run));
                  },
                  [this](deferred_due m) { deferred_.extract(m.number).mapped()(); },
                  [this](timer_tick) {
                    ticking_ = false;
                    release_due();
                  });
  }

  // Stops routing messages through this actor, and drops the delayed deliveries. The destructor of a delivery sends the delivery again. To
  // keep the order between each sender and receiver, their deliveries are destroyed oldest first.
  void on_exit() override {
    shared_.directory.fault_injector.set({});
    for (auto& [key, at] : lines_) {
      at.first = {};
      while (!at.behind.empty()) at.behind.pop_front();
    }
    lines_.clear();
    lost_.clear();
    deferred_.clear();
  }

  const char* name() const override { return "crema.faults"; }

 private:
  // Order is preserved for each pair of sender and receiver.
  using pair_key = std::tuple<std::uint16_t, std::uint64_t, std::string, std::uint16_t, std::uint64_t, std::string>;
  using message_route = std::pair<std::uint16_t, std::uint16_t>;
  struct line {
    intercepted_delivery first;  // the delayed delivery
    std::uint64_t fault = 0;     // the id of the fault that delays `first`
    std::int64_t due_ms = 0;
    bool dropped = false;  // `first` was dropped: it is sent again when due, and may be dropped again
    std::deque<intercepted_delivery> behind;
  };
  using lines = std::map<pair_key, line>;

  static pair_key key_of(const delivery& d) { return {d.from.context, d.from.id, d.from.key, d.to.context, d.to.id, d.to.key}; }
  static message_route message_route_of(const delivery& d) { return {d.from.context, d.to.context}; }

  void receive(intercepted_delivery d) {
    const auto key = key_of(*d.what);
    if (const auto at = lines_.find(key); at != lines_.end()) {
      at->second.behind.push_back(std::move(d));
      return;
    }
    if (const auto delayed = to_be_overtaken_.find(message_route_of(*d.what)); delayed != to_be_overtaken_.end()) {
      const auto overtaken = lines_.find(delayed->second);
      to_be_overtaken_.erase(delayed);
      pass(std::move(d));
      if (overtaken != lines_.end()) release_queue(overtaken);
      return;
    }
    line at;
    if (!apply_fault(d, at)) return;
    at.first = std::move(d);
    lines_.emplace(key, std::move(at));
    tick();
  }

  // Applies a fault to the delivery, if one fires. Returns true if the delivery must wait in `at`, and false if it was passed on or lost.
  bool apply_fault(intercepted_delivery& d, line& at) {
    const auto now = shared_.time.steady_ms();
    const auto hit = shared_.faults.at_route(d.what->from.context, d.what->to.context, now);
    if (!hit) {
      pass(std::move(d));
      return false;
    }
    shared_.spans.mark(mark_kind::fault, *d.what, note_of(*hit));
    at.fault = hit->fault;
    at.dropped = false;
    at.due_ms = now + hit->delay_ms;
    switch (hit->kind) {
      case fault_kind::repeat: pass_twice(std::move(d)); return false;
      case fault_kind::drop:
        if (d.what->is<delivery::ask>()) {
          const auto deadline = d.what->deadline_ms;
          lost_.emplace(deadline, std::move(d));
          tick();
          return false;
        }
        at.dropped = true;
        at.due_ms = now + send_again_after_ms;
        return true;
      case fault_kind::reorder: to_be_overtaken_[message_route_of(*d.what)] = key_of(*d.what); return true;
      default: return true;
    }
  }

  // Releases the first delivery of a queue, and then the following deliveries, until a fault delays another delivery.
  void release_queue(lines::iterator at) {
    auto& l = at->second;
    if (l.dropped) shared_.spans.mark(mark_kind::redelivery, *l.first.what);
    bool is_checked = !l.dropped;
    for (;;) {
      auto d = std::move(l.first);
      if (is_checked) {
        pass(std::move(d));
      } else if (apply_fault(d, l)) {
        l.first = std::move(d);
        return;
      }
      is_checked = false;
      if (l.behind.empty()) break;
      l.first = std::move(l.behind.front());
      l.behind.pop_front();
    }
    lines_.erase(at);
  }

  // Passes a message on to its receiver. As long as `d` exists, later messages are also routed through this actor. `d` is destroyed only
  // after the message is in the receiver's mailbox, so no later message can overtake it.
  void pass(intercepted_delivery d) { shared_.dispatcher.hand_over(std::move(d.what)); }

  void pass_twice(intercepted_delivery d) {
    if (d.what->is<delivery::ask>()) d.what->as<delivery::ask>().has_arrived = std::make_shared<std::atomic<bool>>(false);
    auto again = copy_of(*d.what);
    ++shared_.contexts[again->to.context].mailbox;
    d.what->may_be_duplicate = again->may_be_duplicate = true;
    shared_.dispatcher.hand_over(std::move(d.what));
    shared_.dispatcher.hand_over(std::move(again));
  }

  void release_due() {
    const auto now = shared_.time.steady_ms();
    shared_.faults.expire(now);
    for (auto at = lines_.begin(); at != lines_.end();) {
      const auto next = std::next(at);
      const auto& l = at->second;
      if (l.due_ms <= now || !shared_.faults.lasts(l.fault, now)) {
        const auto overtaken = to_be_overtaken_.find(message_route_of(*l.first.what));
        if (overtaken != to_be_overtaken_.end() && overtaken->second == at->first) to_be_overtaken_.erase(overtaken);
        release_queue(at);
      }
      at = next;
    }
    while (!lost_.empty() && lost_.begin()->first <= now) {
      auto d = std::move(lost_.begin()->second);
      lost_.erase(lost_.begin());
      shared_.dispatcher.reject(*d.what, rejection::timed_out("The request to '" + shared_.system.contexts[d.what->to.context].name +
                                                              "' was dropped by an injected fault."));
    }
    tick();
  }

  void tick() {
    const bool busy = !lines_.empty() || !lost_.empty();
    if (ticking_ || (!busy && !shared_.faults.next_end_ms())) return;
    ticking_ = true;
    send_after(this, busy ? tick_busy : tick_idle, timer_tick{});
  }

  const fault_injector_dependencies shared_;
  lines lines_;
  std::map<message_route, pair_key> to_be_overtaken_;
  std::multimap<std::int64_t, intercepted_delivery> lost_;  // dropped asks, by their deadline
  std::map<std::uint64_t, std::function<void()>> deferred_;
  std::uint64_t numbers_ = 0;
  bool ticking_ = false;
};

}  // namespace

caf::actor spawn_fault_injector(base_actor& parent, const fault_injector_dependencies& shared) {
  return parent.spawn<fault_injector, caf::monitored>(shared);
}

}  // namespace crema::actors
