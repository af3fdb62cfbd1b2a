#include "actors/calls/call_dispatcher.hpp"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "actors/calls/call_attempt.hpp"
#include "actors/calls/call_inbox.hpp"
#include "actors/calls/call_interpreter.hpp"
#include "actors/calls/call_queue.hpp"
#include "actors/calls/repeat_policy.hpp"
#include "actors/calls/result_recorder.hpp"
#include "actors/calls/service_alerts.hpp"
#include "actors/calls/service_guard.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/process/backoff.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/text.hpp"
#include "storage/erasure/personal_data.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"
#include "storage/tables/timeline.hpp"

namespace crema::actors {

namespace {

using result_kind = call_result::kind;

constexpr milliseconds setting_check_interval{1000};

template <class Report>
struct request_ended {
  storage::outbox_ref ref;
  Report report;
};
struct read_further {};
struct try_again {
  std::int64_t due_ms = 0;
};
struct result_on_disk {
  storage::outbox_ref ref;
};

// Sends the results of attempts back to the dispatcher. An attempt may complete after the actor system is destroyed; its result is then
// dropped.
class return_address {
 public:
  explicit return_address(caf::actor to) : to_(std::move(to)) {}
  void close() {
    const lock_guard lock(mutex_);
    to_ = nullptr;
  }
  template <class Message>
  void deliver_result(Message m) {
    const lock_guard lock(mutex_);
    if (to_) send_to(to_, std::move(m));
  }

 private:
  mutex mutex_;
  caf::actor to_ GUARDED_BY(mutex_);
};

class call_dispatcher : public base_actor {
 public:
  call_dispatcher(caf::actor_config& cfg, const call_dispatcher_dependencies& shared, const context_declaration& context, fence guard)
      : base_actor(cfg), shared_(shared), context_(context), guard_(guard) {
    run_in_context(context.index);
  }

  caf::behavior make_behavior() override {
    // Register in the actor directory first, so that new calls can reach this actor. Older calls are read from the outbox once they are
    // durable.
    shared_.directory.calls(context_.index).set(caf::actor_cast<caf::actor>(this));
    reply_to_ = std::make_shared<return_address>(caf::actor_cast<caf::actor>(this));
    inbox_.open();
    return handle(
        [this](const stored_message_ptr& m) {
          if (inbox_.receive(m)) send_ready();
        },
        [this](call_inbox::barrier_passed m) {
          inbox_.on(m);
          dispatch();
        },
        [this](const request_ended<delivery_report>& m) { finish_request(m); },
        [this](const request_ended<exchange_report>& m) { finish_request(m); },
        [this](try_again m) {
          if (wakes_at_ms_ == m.due_ms) wakes_at_ms_.reset();
          dispatch();
        },
        [this](const result_recorder::notifications_consumed& m) {
          for (const auto& ref : m.refs) forget(ref);
          if (!results_.on_consumed()) quit();
        },
        [this](const result_on_disk& m) {
          calls_.release_successor(calls_[m.ref]);
          forget(m.ref);
          dispatch();
        },
        [this](read_further) { dispatch(); },
        [this](call_inbox::record_durable m) {
          inbox_.on(m);
          dispatch();
        },
        [this](calls_resumed) {
          calls_.release_paused();
          dispatch();
        },
        [this](const waiting_change& m) {
          change_waiting(m);
          dispatch();
        },
        [this](const resolve_call& m) {
          if (auto why = resolve(m)) m.done(std::move(why));
          dispatch();
        });
  }

  void on_exit() override {
    if (reply_to_) std::exchange(reply_to_, nullptr)->close();
    inbox_.clear();
    in_flight_.clear();
    ready_.clear();
    calls_ = {};
    alerts_.withdraw();
    publish_status();
  }

  const char* name() const override { return "crema.calls"; }

 private:
  // Sends as many calls as possible. Each call that is sent, or that begins a backoff, makes room to read another call from the outbox.
  void dispatch() {
    inbox_.resume_reading(calls_);
    send_ready();
    if (inbox_.needs_reading()) send_to(this, read_further{});
  }

  void send_ready() {
    service_.advance();
    while (in_flight_.size() < slots_ && (!ready_.empty() || take_one())) {
      if (ready_.empty()) continue;
      auto& next = ready_.front();
      if (next.state->is_resolved)
        end_resolved(next);
      else if (!try_call(next))
        break;
      ready_.pop_front();
    }
    const auto due = calls_.next_retry_ms();
    // A retry that is already due is waiting for a slot. It needs no timer, because freeing a slot runs this function again.
    if (due && *due > shared_.time.steady_ms()) wake_at(*due);
    publish_status();
  }

  // Takes the next call to send, oldest first. While the circuit breaker is open or half open, first attempts come before retries. Only a
  // first attempt can test whether the service has recovered, because the circuit breaker ignores the failure of a retry.
  bool take_one() {
    if (service_.circuit().state() != circuit_state::closed && (take_released() || take_next())) return true;
    return take_retry() || take_released() || take_next();
  }

  // Retries a call whose backoff has ended. Concurrent retries are limited, so that they do not block other calls.
  bool take_retry() {
    if (retries_in_flight_ >= std::max(1U, slots_ / 2) || !calls_.next_retry_ms()) return false;
    return take(calls_.take_retry(shared_.time.steady_ms()), true);
  }

  // Starts a call that was held back, either behind an earlier call of its ordered group or while the service's calls were paused.
  bool take_released() { return take(calls_.take_released(), false); }

  bool take(pending_call* next, bool is_retry) {
    if (next == nullptr) return false;
    if (auto message = inbox_.read_again(next->ref))
      make_ready({next, std::move(message), is_retry});
    else
      drop_consumed(*next);
    return true;
  }

  // Returns false if no call is waiting, or the next one is not durable yet.
  bool take_next() {
    const auto m = inbox_.take();
    if (!m) return false;
    if (auto& next = calls_[m->ref]; next.phase() == call_phase::received && calls_.enter(next, message_groups::name_of(*m)))
      make_ready({&next, m});
    return true;
  }

  void make_ready(call_attempt c) {
    c.state->move_to(call_phase::ready);
    ready_.push_back(std::move(c));
  }

  // Removes a call that left the outbox while it was waiting, because an operator resolved it.
  void drop_consumed(pending_call& c) {
    c.move_to(call_phase::ending);
    calls_.release_successor(c);
    forget(c.ref);
  }

  void forget(storage::outbox_ref ref) {
    calls_.erase(ref);
    shared_.failed.forget(ref);
  }

  void wake_at(std::int64_t due_ms) {
    if (wakes_at_ms_ && *wakes_at_ms_ <= due_ms) return;
    wakes_at_ms_ = due_ms;
    send_after(this, milliseconds(std::max<std::int64_t>(1, due_ms - shared_.time.steady_ms())), try_again{due_ms});
  }

  // Marks the call as in flight. The returned reference is valid until the next request starts or finishes.
  const call_attempt& start_request(call_attempt c) {
    const auto ref = c.state->ref;
    assert_that(ref.id.sequence < shared_.journal.durable(), "only a durable call is sent");
    assert_that(!c.state->is_resolved, "a resolved call is not sent");
    assert_that(in_flight_.size() < slots_, "each open request has a slot");
    c.state->move_to(call_phase::in_flight);
    c.span = c.message->trace;
    c.span.span_id = new_span_id(shared_.random);
    c.began_us = shared_.time.steady_us();
    if (c.is_retry) ++retries_in_flight_;
    return in_flight_.emplace(ref, std::move(c)).first->second;
  }

  template <class Report>
  std::function<void(Report)> completion_of(const call_attempt& sent) const {
    return [to = reply_to_, ref = sent.state->ref](Report r) { to->deliver_result(request_ended<Report>{ref, std::move(r)}); };
  }

  template <class Report>
  void finish_request(const request_ended<Report>& ended) {
    const auto at = in_flight_.find(ended.ref);
    assert_that(at != in_flight_.end(), "a request finishes once");
    auto c = std::move(at->second);
    in_flight_.erase(at);
    if (c.is_retry) --retries_in_flight_;
    on_report(c, ended.report);
    dispatch();
    if (context_.service && !is_saturated()) service_.on_idle();
  }

  void record_span(const call_attempt& c, std::string_view kind, bool failed, std::string_view note,
                   const std::shared_ptr<const http_exchange>& http) {
    const auto& m = *c.message;
    shared_.spans.record({kind, m.payload.type().name, m.to.context, m.to.id, c.span, m.trace.span_id, c.began_us, 0, failed, note, http});
  }

  void send_to_sink(call_attempt c) {
    const auto& sent = start_request(std::move(c));
    const auto& m = *sent.message;
    const auto& id = m.external_id();
    std::string external_id;
    text_appender name(external_id);
    name.append(shared_.system.name).append("-");
    name.append(m.first_timeline != 0 ? to_hex(storage::number_key(m.first_timeline)) : timelines_.of(id.sequence)).append("-");
    name.append_number(id.sequence).append("-").append_number(id.index).flush();
    shared_.sink->deliver({*m.payload.as<notification>(), std::move(external_id), sent.span}, completion_of<delivery_report>(sent));
  }

  void on_report(call_attempt& c, const delivery_report& report) {
    record_span(c, "notify", report.is != result_kind::succeeded, report.reason, report.http);
    conclude(c, {report.is, {}, report.reason}, report.retry_after);
  }

  const call_declaration& declared(const call_attempt& c) const { return c.declared_in(context_); }

  call_interpreter interpreter_of(const call_attempt& c) const {
    const auto& call = *c.message->call;
    const bool may_have_executed = !repeats_.is_untried(c) || c.state->may_have_executed;
    return {shared_.system,
            context_,
            c,
            {call.key, call.recorded_at, shared_.time.wall(), &shared_.settings.system, c.is_repeatable, may_have_executed}};
  }

  // Returns false, leaving `c` unchanged, if the circuit or the rate limit blocks the call.
  bool try_call(call_attempt& c) {
    if (storage::has_forgotten_recipient(*c.message)) {
      end(c, {result_kind::succeeded, {}, {}});  // the recipient was erased, so nothing is sent
      return true;
    }
    if (!c.message->call) {
      send_to_sink(std::move(c));
      return true;
    }
    if (context_.service->call_of(c.message->payload.type()) == nullptr) {
      end(c, call_result::unknown("'" + context_.name + "' no longer declares this call"));
      return true;
    }
    if (c.message->call->request.method.empty()) {
      end(c, call_result::unknown("the call cannot be sent, because its request named a person whose data has been erased"));
      return true;
    }
    const bool is_new_notification = c.is_notification() && c.message->call->recorded_at > status_.service.restored_at;
    if (status_.service.paused && !declared(c).only_reads && !is_new_notification) {
      calls_.pause(*c.state);
      return true;
    }
    const auto missing = shared_.transport ? shared_.transport->missing_setting(context_) : "this node cannot call external services";
    if (!missing.empty()) {
      postpone(c, missing, setting_check_interval);
      return true;
    }
    const auto time_left = repeats_.time_to_send(c);
    if (!c.lookup) c.is_repeatable = time_left.count() > 0;
    if (!c.lookup && !c.is_repeatable && !begin_lookup(c)) return true;
    if (!admit()) return false;
    const auto timeout = repeats_.timeout_of(c), limit = c.lookup ? timeout : std::min(timeout, time_left);
    const bool may_repeat = repeats_.may_repeat(c);
    repeats_.mark_tried(c);
    const auto& sent = start_request(std::move(c));
    shared_.transport->send(context_, sent.lookup ? *sent.lookup : sent.message->call->request, may_repeat, sent.span, limit,
                            completion_of<exchange_report>(sent));
    return true;
  }

  // Starts a lookup, which asks the service whether it has executed the call. This is used when it is no longer safe to send the call
  // again. Returns false if the call has ended or must wait.
  bool begin_lookup(call_attempt& c) {
    const auto earlier_try_ends = repeats_.earlier_attempt_ends_in(c);
    if (!declared(c).make_lookup)
      end(c, call_result::unknown("it is no longer safe to send the call's request again, and the call declares no lookup to find out "
                                  "whether it was executed"));
    else if (earlier_try_ends.count() > 0)
      postpone(c, "an attempt from before the restart may still be in progress", earlier_try_ends);
    else if (auto first = interpreter_of(c).first_lookup(); first.is == result_kind::follow)
      c.lookup = std::move(first.next);
    else
      end(c, call_result::unknown(first.reason));
    return c.lookup.has_value();
  }

  bool admit() {
    const auto [is_admitted, due_ms] = service_.admit();
    if (due_ms) wake_at(*due_ms);
    return is_admitted;
  }

  void on_report(call_attempt& c, const exchange_report& report) {
    auto v = interpreter_of(c).interpret(report);
    const auto& call = declared(c);
    const bool has_answered = v.is == result_kind::succeeded || v.is == result_kind::failed || v.is == result_kind::follow;
    record_span(c, c.lookup ? "lookup" : "call", !has_answered, v.reason, report.http);
    service_.report(c, report, v);
    if (report.response) alerts_.check_credentials(v);
    alerts_.count_rejections(*call.type, v);
    if (!c.lookup && report.may_have_been_sent && v.is != result_kind::unauthorized) c.state->may_have_executed = true;
    if (v.is == result_kind::look_up && !c.lookup && call.make_lookup) v = interpreter_of(c).first_lookup();
    if (v.is == result_kind::follow && call.read_lookup && ++c.lookup_requests <= settings_.lookup_requests_max) {
      c.lookup = std::move(v.next);
      c.state->move_to(call_phase::ready);
      return ready_.push_front(std::move(c));
    }
    if (v.is == result_kind::follow) v = call_result::unknown("the lookup of the call needs too many requests");
    conclude(c, std::move(v), report.retry_after);
  }

  // Ends the call or schedules a retry. This runs after every attempt, of both calls and notifications.
  void conclude(call_attempt& c, call_result v, std::optional<milliseconds> requested_delay) {
    ++c.state->tries;
    if (v.is == result_kind::succeeded || v.is == result_kind::failed || v.is == result_kind::unknown) return end(c, std::move(v));
    retried_counter_.add();
    if (const auto limit = v.is == result_kind::unauthorized ? std::nullopt : repeats_.reached_limit(c))
      return end(c, call_result::unknown(*limit + "; last error: " + v.reason));
    const auto pause_max = repeats_.pause_max(c);
    const auto pause = process::backoff(c.state->tries, settings_.retry_min, settings_.retry_max, shared_.random.next());
    postpone(c, v.reason, std::min(std::max(pause, requested_delay.value_or(pause)), pause_max));
  }

  void postpone(const call_attempt& c, const std::string& reason, milliseconds pause) {
    const auto until_ms = shared_.time.steady_ms() + pause.count();
    shared_.failed.add(c.state->ref, reason, until_ms);
    calls_.back_off(*c.state, until_ms);
  }

  // Ends the call with this result. The group's next call is sent only once the result is durable. Otherwise, after a crash, this call
  // could be sent again after the next call.
  void end(const call_attempt& c, call_result v) {
    c.state->move_to(call_phase::ending);
    if (!c.message->call && v.is == result_kind::succeeded) return acknowledge(c);
    record_result(c, std::move(v), [to = reply_to_, m = result_on_disk{c.state->ref}] { to->deliver_result(m); });
  }

  // Ends a call whose result an operator has supplied. resolve() has already appended that result, so this only waits until it is durable.
  void end_resolved(const call_attempt& c) {
    c.state->move_to(call_phase::ending);
    shared_.journal.after_durable(this, result_on_disk{c.state->ref}, guard_);
  }

  void record_result(const call_attempt& c, call_result v, durable_callback when_durable) {
    const auto& m = *c.message;
    const auto* call = m.call ? context_.service->call_of(m.payload.type()) : nullptr;
    (v.is == result_kind::succeeded ? succeeded_counter_ : v.is == result_kind::failed ? failed_counter_ : unknown_counter_).add();
    if (v.is == result_kind::unknown && call != nullptr && call->make_unknown) {
      telemetry::log(
          telemetry::level::error, "the result of a call is unknown",
          {{"service", context_.name}, {"call", std::string(m.payload.type().name)}, {"key", m.call->key}, {"reason", v.reason}});
      if (!v.result) v.result = interpreter_of(c).unknown_command();
    }
    if (!results_.record(c, std::move(v), std::move(when_durable))) quit();
  }

  std::optional<rejection> rejection_to_end(const storage::outbox_ref& ref) {
    if (!inbox_.read_again(ref) || calls_[ref].phase() == call_phase::ending || calls_[ref].is_resolved)
      return rejection::not_found("There is no such call; it may have ended.");
    if (inbox_.awaits_barrier() || calls_[ref].phase() == call_phase::in_flight)
      return rejection::conflict("An attempt of this call is in progress; try again after the attempt ends.");
    return std::nullopt;
  }

  void change_waiting(const waiting_change& change) {
    for (const auto& [ref, e] : change.entries) {
      if (change.action == backlog_action::retry)
        e.done(calls_.is_backing_off(ref) ? std::nullopt : std::optional(not_backing_off()));
      else if (auto why = rejection_to_end(ref))
        e.done(std::move(why));
      else
        calls_[ref].is_resolved = shared_.dispatcher.drop(e, shared_.records.now(), guard_);
    }
    calls_.end_backoff([&](const auto& ref) { return change.entries.contains(ref); }, shared_.time.steady_ms());
    calls_.release_paused();
  }

  // Records the result that an operator has supplied. The call stays in its queue, and is skipped when it reaches the front.
  std::optional<rejection> resolve(const resolve_call& wanted) {
    const storage::outbox_ref ref{guard_.where, wanted.id};
    if (auto why = rejection_to_end(ref)) return why;
    const call_attempt c{&calls_[ref], inbox_.read_again(ref)};
    auto v = call_result::unknown("an operator ended the call without a response from the service");
    if (wanted.response && context_.service->call_of(c.message->payload.type()) != nullptr) {
      v = interpreter_of(c).interpret({wanted.response});
      if (v.is != result_kind::succeeded && v.is != result_kind::failed)
        return rejection::invalid("response", "Field 'response' does not show whether the call succeeded or failed: " + v.reason);
    }
    c.state->is_resolved = true;
    record_result(c, std::move(v), [done = wanted.done, &failed = shared_.failed, ref] {
      failed.forget(ref);
      done(std::nullopt);
    });
    calls_.end_backoff([&](const auto& other) { return other == ref; }, shared_.time.steady_ms());
    calls_.release_paused();
    return std::nullopt;
  }

  void acknowledge(const call_attempt& c) {
    succeeded_counter_.add();
    calls_.release_successor(*c.state);
    if (!results_.acknowledge(c.state->ref)) quit();
  }

  telemetry::counter counter_of(const char* result) const {
    return shared_.metrics.make_counter("crema_calls_total", "Attempts of calls and notifications, by result",
                                        {{"context", context_.name}, {"result", result}});
  }

  void publish_status() {
    status_.failing_receivers.store(calls_.failing_groups(), std::memory_order_relaxed);
    status_.waiting_for_receivers.store(calls_.waiting_for_retries(), std::memory_order_relaxed);
    if (!context_.service) return;
    if (const auto& circuit = service_.circuit(); circuit.state() == circuit_state::open && reply_to_) wake_at(circuit.open_until_ms());
    service_.publish({.slots = slots_,
                      .in_flight = in_flight_.size(),
                      .queued = ready_.size() + calls_.released() + inbox_.size(),
                      .is_saturated = is_saturated(),
                      .has_probe_ready = !ready_.empty() && !(ready_.front().is_retry && inbox_.size() == 0)});
  }

  // Whether a new call would wait, for a slot or for the rate limit.
  bool is_saturated() const { return in_flight_.size() >= slots_ || !ready_.empty(); }

  const call_dispatcher_dependencies shared_;
  const storage::timeline_list timelines_{shared_.store};
  const context_declaration& context_;
  const fence guard_;
  context_status& status_ = shared_.contexts[context_.index];
  const service_settings settings_ = context_.service
                                         ? status_.settings.service
                                         : service_settings{0, shared_.settings.notify_retry_min, shared_.settings.notify_retry_max};
  const std::uint32_t slots_ = context_.service ? status_.settings.bulkhead.concurrent_max : shared_.settings.notify_concurrent_max;
  repeat_policy repeats_{shared_, context_, settings_, status_, shared_.first_sequence};
  service_guard service_{context_, settings_, status_, shared_.time, shared_.settings.place.shards};
  service_alerts alerts_{context_.name, status_.service, settings_.rejection_threshold};
  result_recorder results_{{shared_, shared_.records, shared_.locations, shared_.dispatcher, status_}, context_, guard_, this};
  std::shared_ptr<return_address> reply_to_;  // receives the results of attempts
  call_inbox inbox_{shared_, guard_, this, static_cast<bool>(context_.service)};

  call_queue calls_;
  // The attempts of the calls, grouped by the call's phase.
  std::deque<call_attempt> ready_;
  boost::unordered_flat_map<storage::outbox_ref, call_attempt> in_flight_;

  std::size_t retries_in_flight_ = 0;
  std::optional<std::int64_t> wakes_at_ms_;
  const telemetry::counter succeeded_counter_ = counter_of("succeeded"), retried_counter_ = counter_of("retried"),
                           failed_counter_ = counter_of("failed"), unknown_counter_ = counter_of("unknown");
};

}  // namespace

caf::actor spawn_call_dispatcher(base_actor& parent, const call_dispatcher_dependencies& shared, const context_declaration& context,
                                 fence guard) {
  return parent.spawn<call_dispatcher, caf::monitored>(shared, context, guard);
}

}  // namespace crema::actors
