#include "actors/messaging/bulkhead.hpp"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/telemetry/log.hpp"

namespace crema::actors {

namespace {

struct sweep_deadlines {};

call_result result_of(rejection_kind refused) noexcept {
  if (refused == rejection_kind::failed || refused == rejection_kind::timed_out) return call_result::failure;
  return is_operational_error(refused) ? call_result::neutral : call_result::success;
}

class bulkhead : public base_actor {
 public:
  bulkhead(caf::actor_config& cfg, const bulkhead_dependencies& shared, const context_declaration& context)
      : base_actor(cfg),
        shared_(shared),
        context_(context),
        settings_(shared.contexts[context.index].settings.bulkhead),
        breaker_(settings_),
        status_(shared.contexts[context.index].bulkhead) {}

  caf::behavior make_behavior() override {
    publish();  // resets the status that a predecessor published
    return handle([this](delivery_ptr& d) { receive(std::move(d)); }, [this](ask_reply_ptr& r) { on_reply(std::move(r)); },
                  [this](sweep_deadlines) {
                    armed_for_ms_.reset();
                    sweep();
                  });
  }

  void on_exit() override {
    const auto restarted = "The bulkhead of '" + context_.name + "' was restarted.";
    for (auto& [number, c] : calls_) send_reply(c.asker, {c.ask, rejection::failed(restarted)});
    calls_.clear();
    for (auto& d : waiting_) refuse(*d, restarted, 1000);
    waiting_.clear();
  }

  const char* name() const override { return "crema.bulkhead"; }

 private:
  struct call {
    caf::actor asker;
    std::uint64_t ask = 0;  // the asker's own number
    std::int64_t began_ms = 0, deadline_ms = 0;
  };

  void receive(delivery_ptr d) {
    if (d->kind != delivery_kind::ask) return shared_.dispatcher.deliver(std::move(d));
    const auto now = shared_.time.steady_ms();
    if (calls_.size() < settings_.concurrent_max) return pass(std::move(d), now);
    if (waiting_.size() >= settings_.queued_max) return refuse(*d, "Too many requests wait for '" + context_.name + "'.", 1000);
    d->deadline_ms = std::min(d->deadline_ms, now + settings_.call_timeout.count());
    deadlines_.emplace(d->deadline_ms, 0);
    waiting_.push_back(std::move(d));
    publish();
    arm();
  }

  void pass(delivery_ptr d, std::int64_t now) {
    if (!breaker_.admit(now))
      return refuse(*d, "The circuit of '" + context_.name + "' is open: too many recent calls failed.",
                    std::max<std::int64_t>(breaker_.open_for_ms(now), 1));
    const auto number = ++numbers_;
    call c{std::move(d->reply_to), d->ask, now, std::min(d->deadline_ms, now + settings_.call_timeout.count())};
    d->deadline_ms = c.deadline_ms;
    d->ask = number;
    d->reply_to = this;
    deadlines_.emplace(c.deadline_ms, number);
    calls_.emplace(number, std::move(c));
    ++status_.passed;
    publish();
    arm();
    shared_.dispatcher.deliver(std::move(d));
  }

  void on_reply(ask_reply_ptr reply) {
    auto& r = *reply;
    const auto at = calls_.find(r.ask);
    if (at == calls_.end()) return;  // timed out meanwhile; a success is undone by its ticket
    const auto result = r.refused ? result_of(r.refused->kind) : call_result::success;
    if (result == call_result::failure) {
      ++status_.failed;
      failed_counter_.add();
      last_error_ = r.refused->detail;
    } else {
      passed_counter_.add();
    }
    const auto c = std::move(at->second);
    r.ask = c.ask;
    send_to(c.asker, std::move(reply));
    finish(at->first, c, result);
  }

  void finish(std::uint64_t number, const call& c, call_result result) {
    const auto now = shared_.time.steady_ms();
    deadlines_.erase({c.deadline_ms, number});
    calls_.erase(number);
    breaker_.report(now, result, now - c.began_ms);
    publish();
    if (!waiting_.empty()) pass_waiting();
  }

  void pass_waiting() {
    const auto now = shared_.time.steady_ms();
    while (!waiting_.empty() && calls_.size() < settings_.concurrent_max) {
      auto d = std::move(waiting_.front());
      waiting_.pop_front();
      if (d->deadline_ms > now)
        pass(std::move(d), now);
      else
        refuse_as_late(*d);
    }
    publish();
  }

  void sweep() {
    const auto now = shared_.time.steady_ms();
    bool a_waiting_one_is_late = false;
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
      const auto number = deadlines_.begin()->second;
      deadlines_.erase(deadlines_.begin());
      if (number == 0) a_waiting_one_is_late = true;
      const auto at = calls_.find(number);
      if (at == calls_.end()) continue;
      const auto c = std::move(at->second);
      ++status_.timed_out;
      timed_out_counter_.add();
      last_error_ = "'" + context_.name + "' did not answer in time.";
      send_reply(c.asker, {c.ask, rejection::timed_out(last_error_)});
      finish(number, c, call_result::failure);
    }
    if (a_waiting_one_is_late) {
      std::erase_if(waiting_, [&](const delivery_ptr& d) {
        if (d->deadline_ms > now) return false;
        refuse_as_late(*d);
        return true;
      });
      publish();
    }
    arm();
  }

  // Keeps one timer, for the earliest deadline. Obsolete timers are not cancelled, since firing them is harmless.
  void arm() {
    if (deadlines_.empty()) return;
    const auto next = deadlines_.begin()->first;
    if (armed_for_ms_ && *armed_for_ms_ <= next) return;
    armed_for_ms_ = next;
    send_after(this, milliseconds(std::max<std::int64_t>(next - shared_.time.steady_ms(), 1)), sweep_deadlines{});
  }

  void refuse(delivery& d, const std::string& why, std::int64_t retry_after_ms) {
    ++status_.refused;
    refused_counter_.add();
    shared_.dispatcher.refuse(d, rejection::overloaded(why, retry_after_ms));
  }

  void refuse_as_late(delivery& d) {
    shared_.dispatcher.refuse(d, rejection::timed_out("'" + context_.name + "' had no free bulkhead slot in time."));
  }

  telemetry::counter counter_of(const char* result) const {
    return shared_.metrics.make_counter("crema_bulkhead_calls_total", "Asks, by result", {{"context", context_.name}, {"result", result}});
  }

  void publish() {
    publish_circuit(breaker_, status_, context_, shared_.time, last_error_);
    status_.in_flight.store(static_cast<std::uint32_t>(calls_.size()), std::memory_order_relaxed);
    status_.queued.store(static_cast<std::uint32_t>(waiting_.size()), std::memory_order_relaxed);
  }

  const bulkhead_dependencies shared_;
  const context_declaration& context_;
  const bulkhead_settings settings_;
  circuit_breaker breaker_;
  std::string last_error_;  // of a call that failed
  boost::unordered_flat_map<std::uint64_t, call> calls_;
  std::set<std::pair<std::int64_t, std::uint64_t>> deadlines_;
  std::deque<delivery_ptr> waiting_;
  std::uint64_t numbers_ = 0;
  std::optional<std::int64_t> armed_for_ms_;
  bulkhead_status& status_;
  const telemetry::counter passed_counter_ = counter_of("answered"), refused_counter_ = counter_of("refused"),
                           timed_out_counter_ = counter_of("timed_out"), failed_counter_ = counter_of("failed");
};

}  // namespace

void publish_circuit(const circuit_breaker& breaker, bulkhead_status& status, const context_declaration& context, const clock& time,
                     const std::string& last_error) {
  const auto window = breaker.window();
  status.calls.store(window.calls, std::memory_order_relaxed);
  status.window_failed.store(window.failed, std::memory_order_relaxed);
  status.window_slow.store(window.slow, std::memory_order_relaxed);
  const auto state = breaker.state();
  if (status.state.load(std::memory_order_relaxed) == state) return;
  status.state.store(state, std::memory_order_relaxed);
  if (const auto at_opening = breaker.at_opening(); state == circuit_state::open)
    status.opening.set(circuit_opening{time.wall(), at_opening, at_opening.failed > 0 ? last_error : std::string()});
  telemetry::log(telemetry::level::warn, "a circuit changed its state",
                 {{"context", context.name}, {"state", std::string(name_of(state))}});
}

caf::actor spawn_bulkhead(base_actor& parent, const bulkhead_dependencies& shared, const context_declaration& context) {
  return parent.spawn<bulkhead, caf::monitored>(shared, context);
}

}  // namespace crema::actors
