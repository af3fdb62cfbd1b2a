#include "actors/calls/call_dispatcher.hpp"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <deque>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/calls/call_queue.hpp"
#include "actors/calls/rate_limiter.hpp"
#include "actors/dispatch/inbox.hpp"
#include "actors/messaging/circuit_breaker.hpp"
#include "core/base/process/backoff.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/step.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/messages/admission_control.hpp"
#include "storage/erasure/personal_data.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"
#include "storage/tables/timeline.hpp"

namespace crema::actors {

namespace {

using result_kind = call_result::kind;

constexpr std::size_t calls_chunk = 1000;
// If more calls than this are waiting, they are dropped from memory and read from the outbox later.
constexpr std::size_t waiting_max = 10000;
// The dispatcher gives up on a call, with the result "unknown", only if the call is past its time limit and has had at least this many
// attempts. Without this minimum, a call that had spent all of its time waiting in the queue would be given up at its first failure.
constexpr std::uint32_t tries_before_unknown = 5;
constexpr milliseconds setting_check_interval{1000};

struct queue_open {};
template <class Report>
struct request_ended {
  storage::outbox_ref ref;
  Report report;
};
struct read_further {};
struct try_again {
  std::int64_t due_ms = 0;
};
struct notifications_consumed {
  std::vector<storage::outbox_ref> refs;
};
struct result_on_disk {
  storage::outbox_ref ref;
};
struct on_disk_now {};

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

// One attempt of a call that is ready or in flight.
struct call_attempt {
  pending_call* state;
  stored_message_ptr message;
  bool is_retry = false;  // an earlier attempt of the call has failed
  // If set, the next request is this query for the outcome of an earlier attempt, not the call itself.
  std::optional<http_request> lookup = {};
  std::uint32_t lookup_requests = 0;  // how many lookup requests this attempt has made
  bool is_repeatable = true;          // whether the call could still be repeated when this attempt began
  trace_context span = {};            // the span of the current request
  std::int64_t began_us = 0;          // when the current request began

  bool is_notification() const { return message->payload.as<notification>() != nullptr; }
};

class call_dispatcher : public base_actor {
 public:
  call_dispatcher(caf::actor_config& cfg, const call_dispatcher_dependencies& shared, const context_declaration& context, fence guard)
      : base_actor(cfg), shared_(shared), context_(context), guard_(guard), inbox_(guard_.where) {
    run_in_context(context.index);
  }

  caf::behavior make_behavior() override {
    // Register in the actor directory first, so that new calls can reach this actor. Older calls are read from the outbox once they are
    // durable.
    shared_.directory.calls(context_.index).set(caf::actor_cast<caf::actor>(this));
    reply_to_ = std::make_shared<return_address>(caf::actor_cast<caf::actor>(this));
    inbox_.open();
    pass_barrier();
    return handle([this](const stored_message_ptr& m) { receive(m); },
                  [this](queue_open) {
                    inbox_.barrier_passed(shared_.journal.durable() - 1);
                    dispatch();
                  },
                  [this](const request_ended<delivery_report>& m) { finish_request(m); },
                  [this](const request_ended<exchange_report>& m) { finish_request(m); },
                  [this](try_again m) {
                    if (wakes_at_ms_ == m.due_ms) wakes_at_ms_.reset();
                    dispatch();
                  },
                  [this](const notifications_consumed& m) {
                    for (const auto& ref : m.refs) forget(ref);
                    consuming_ = false;
                    consume_delivered();
                  },
                  [this](const result_on_disk& m) {
                    calls_.release_successor(calls_[m.ref]);
                    forget(m.ref);
                    dispatch();
                  },
                  [this](read_further) { dispatch(); },
                  [this](on_disk_now) {
                    waits_for_disk_ = false;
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
    stash_.clear();
    waiting_.clear();
    in_flight_.clear();
    ready_.clear();
    calls_ = {};
    status_.service.rejection_reason.set({});
    publish_status();
  }

  const char* name() const override { return "crema.calls"; }

 private:
  void pass_barrier() { shared_.journal.after_durable(this, queue_open{}, guard_); }

  void receive(const stored_message_ptr& m) {
    if (inbox_.state() == inbox::phase::live && waiting_.size() >= waiting_max) {  // too far behind: read from the outbox again
      waiting_.clear();
      inbox_.open_again();
      pass_barrier();
    }
    switch (inbox_.classify(m->ref)) {
      case inbox::timing::now: waiting_.push_back(m); break;
      case inbox::timing::never: return;
      case inbox::timing::later:
        stash_.push_back(m);
        if (stash_.size() > waiting_max) {
          inbox_.overflow();
          stash_.clear();
        }
        return;
    }
    send_ready();
  }

  // Sends as many calls as possible. Each call that is sent, or that begins a backoff, makes room to read another call from the outbox.
  void dispatch() {
    resume_reading();
    send_ready();
    if (inbox_.state() == inbox::phase::reading && waiting_.empty()) send_to(this, read_further{});
  }

  void resume_reading() {
    while (inbox_.state() == inbox::phase::reading && waiting_.size() < calls_chunk) {
      auto messages = inbox_.read(*shared_.store.read(), shared_.types, calls_chunk);
      for (auto& m : messages)
        if (!calls_.has_entered(m.ref)) waiting_.push_back(std::make_shared<storage::stored_message>(std::move(m)));
      if (!messages.empty()) return;
      if (inbox_.state() == inbox::phase::needs_barrier) {
        pass_barrier();
      } else {
        for (auto& m : stash_)
          if (!inbox_.was_read(m->ref)) waiting_.push_back(m);
        stash_.clear();
      }
    }
  }

  void send_ready() {
    if (breaker_.state() == circuit_state::open) breaker_.advance(shared_.time.steady_ms());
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
    if (breaker_.state() != circuit_state::closed && (take_released() || take_next())) return true;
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
    if (auto message = read_again(next->ref))
      make_ready({next, std::move(message), is_retry});
    else
      drop_consumed(*next);
    return true;
  }

  // Returns false if no call is waiting, or the next one is not durable yet.
  bool take_next() {
    if (waiting_.empty()) return false;
    const auto& m = waiting_.front();
    if (m->ref.id.sequence >= shared_.journal.durable()) {
      wait_for_disk(m->ref.id.sequence);
      return false;
    }
    if (auto& next = calls_[m->ref]; next.phase() == call_phase::received && calls_.enter(next, message_groups::name_of(*m)))
      make_ready({&next, m});
    waiting_.pop_front();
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

  // Waits until the record with this sequence is durable, because a call is sent only after its record is durable. For a call to an
  // external service, the journal is asked to commit at once, since a customer may be waiting. For a notification, the commit may be
  // deferred.
  void wait_for_disk(std::uint64_t sequence) {
    if (std::exchange(waits_for_disk_, true)) return;
    if (context_.service) return shared_.journal.after_durable(this, on_disk_now{}, guard_);
    shared_.journal.when_durable(sequence, [self = caf::actor_cast<caf::actor>(this)] { send_to(self, on_disk_now{}); });
  }

  void wake_at(std::int64_t due_ms) {
    if (wakes_at_ms_ && *wakes_at_ms_ <= due_ms) return;
    wakes_at_ms_ = due_ms;
    send_after(this, milliseconds(std::max<std::int64_t>(1, due_ms - shared_.time.steady_ms())), try_again{due_ms});
  }

  stored_message_ptr read_again(const storage::outbox_ref& ref) {
    const auto now = shared_.store.read();
    const auto bytes = now->get(storage::table::outbox, storage::outbox_key(ref, shared_.types));
    if (!bytes) return nullptr;
    auto m = decode_waiting(*bytes, shared_.types);
    m.ref = ref;
    return std::make_shared<storage::stored_message>(std::move(m));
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
    if (context_.service && !is_saturated()) admission_.on_idle();
  }

  void record_span(const call_attempt& c, std::string_view kind, bool failed, std::string_view note,
                   const std::shared_ptr<const http_exchange>& http) {
    const auto& m = *c.message;
    shared_.spans.record({kind, m.payload.type().name, m.to.context, m.to.id, c.span, m.trace.span_id, c.began_us, 0, failed, note, http});
  }

  // Returns the age of the call's record, including the time before any restart. The age does not decrease if the wall clock is set back.
  milliseconds age_of(call_attempt& c) const {
    const auto now_ms = shared_.time.steady_ms(), wall_ms = shared_.time.wall().ms;
    const auto& call = c.message->call;
    if (!c.state->recorded_ms) {
      const auto record = call ? nullptr : storage::read_record(*shared_.store.read(), c.state->ref.id.sequence, shared_.types);
      auto age = call ? wall_ms - call->recorded_at.ms : record ? wall_ms - record->at.ms : 0;
      // If the call was recorded in the future, either the old or the current clock is wrong. The service may then already have forgotten
      // the call's idempotency key, so treat the call as too old to repeat.
      if (call && -age > shared_.settings.clock_jump_min.count() && !is_untried(c)) age = declared(c).repeatable_for.count();
      c.state->recorded_ms = now_ms - std::max<std::int64_t>(0, age);
    }
    return milliseconds(std::max(now_ms - *c.state->recorded_ms, call ? wall_ms - call->recorded_at.ms : 0));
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

  const call_declaration& declared(const call_attempt& c) const { return *context_.service->call_of(c.message->payload.type()); }

  call_context context_of(const call_attempt& c) const {
    return {c.message->call->key, c.message->call->recorded_at,
            shared_.time.wall(),  &shared_.settings.system,
            c.is_repeatable,      !is_untried(c) || c.state->may_have_executed};
  }

  // Whether the call was certainly never attempted before this dispatcher got it. That is not certain if an earlier process, leader or
  // dispatcher may have had the call, if the call is a replay of an earlier record, or if it may repeat a call that a restore has lost.
  bool is_untried(const call_attempt& c) const {
    const auto& m = *c.message;
    const bool may_be_repeated = m.call && m.call->recorded_at < status_.service.restored_at;
    return c.state->ref.id.sequence >= untried_from_ && m.first_id.sequence == 0 && !may_be_repeated;
  }

  milliseconds repeatable_for(const call_attempt& c) const {
    const auto limit = settings_.repeatable_for_max;
    return limit.count() > 0 ? std::min(limit, declared(c).repeatable_for) : declared(c).repeatable_for;
  }

  // Returns how much longer the call's request may be in flight. If the result is zero or negative, the request is never sent again.
  milliseconds time_to_send(call_attempt& c) const {
    const auto& call = declared(c);
    if (call.only_reads) return milliseconds::max();
    const auto left = repeatable_for(c) - age_of(c);
    if (left.count() > 0) return left;
    // The time in which the call may be repeated has passed. A call that was never sent may still be sent once, unless it declares a lookup
    // (a query that asks the service for the call's outcome). Business rules rely on the lookup's answer, and a late attempt could make
    // that answer wrong.
    const bool is_current_notification = c.is_notification() && age_of(c) < shared_.settings.notify_age_max;
    const bool may_send_once = call.repeatable_for.count() == 0 || !call.make_lookup || is_current_notification;
    return may_send_once && is_untried(c) && !c.state->may_have_executed ? milliseconds::max() : left;
  }

  milliseconds timeout_of(const call_attempt& c) const { return std::max(limits_.call_timeout, declared(c).takes_up_to); }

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
    const auto time_left = time_to_send(c);
    if (!c.lookup) c.is_repeatable = time_left.count() > 0;
    if (!c.lookup && !c.is_repeatable && !begin_lookup(c)) return true;
    if (!admit()) return false;
    const auto limit = c.lookup ? timeout_of(c) : std::min(timeout_of(c), time_left);
    const bool may_repeat = c.lookup || declared(c).only_reads || age_of(c) < repeatable_for(c);
    if (c.state->ref.id.sequence >= status_.service.untried_from) status_.service.untried_from = c.state->ref.id.sequence + 1;
    const auto& sent = start_request(std::move(c));
    shared_.transport->send(context_, sent.lookup ? *sent.lookup : sent.message->call->request, may_repeat, sent.span, limit,
                            completion_of<exchange_report>(sent));
    return true;
  }

  // Starts a lookup, which asks the service whether it has executed the call. This is used when it is no longer safe to send the call
  // again. Returns false if the call has ended or must wait.
  bool begin_lookup(call_attempt& c) {
    const auto earlier_try_ends = milliseconds(started_ms_ - shared_.time.steady_ms()) + timeout_of(c);
    if (!declared(c).make_lookup)
      end(c, call_result::unknown("it is no longer safe to send the call's request again, and the call declares no lookup to find out "
                                  "whether it was executed"));
    else if (!is_untried(c) && earlier_try_ends.count() > 0)
      postpone(c, "an attempt from before the restart may still be in progress", earlier_try_ends);
    else if (auto first = first_lookup(c); first.is == result_kind::follow)
      c.lookup = std::move(first.next);
    else
      end(c, call_result::unknown(first.reason));
    return c.lookup.has_value();
  }

  // Runs `read`, an application function that interprets the service's response. If `read` throws, the outcome is still unknown, so the
  // call is retried.
  //
  // If `read` crashes or hangs, the node remembers the input, so as not to run `read` on it again. The HTTP `status` is part of what is
  // remembered, so a later response with another status is still passed to `read`.
  template <class Read>
  call_result result_or_retry(const call_attempt& c, unsigned status, const Read& read) const try {
    const auto m = c.message;  // a copy, because `c` may be in a queue that on_exit() clears
    const auto given = context_of(c);
    const auto identity = process::mix(std::hash<std::string>()(m->call->key), 2 * status + (c.lookup ? 1 : 0));
    return process::run_step({m->payload.type().name, shared_.system.contexts[m->from.context].name, m->from.id, identity},
                             [&] { return read(m->payload.data(), given); });
  } catch (const std::exception& e) { return call_result::retry(std::string("the response cannot be read: ") + e.what()); }

  call_result first_lookup(const call_attempt& c) const {
    const auto& make = declared(c).make_lookup;
    return result_or_retry(c, 0, [&](const void* call, const call_context& given) { return call_result::follow(make(call, given)); });
  }

  bool admit() {
    const auto now_us = shared_.time.steady_us(), now_ms = now_us / 1000;
    if (const auto wait_us = rate_.wait_us(now_us); wait_us > 0) {
      wake_at(now_ms + (wait_us + 999) / 1000);
      return false;
    }
    if (!breaker_.admit(now_ms)) return false;
    rate_.take(now_us);
    admission_.on_started(now_us);
    ++status_.bulkhead.passed;
    return true;
  }

  call_result interpret_response(const call_attempt& c, const exchange_report& report) const {
    if (!report.response)
      return report.is_misconfigured ? call_result::unauthorized(report.failure_reason) : call_result::retry(report.failure_reason);
    const auto& read = c.lookup ? declared(c).read_lookup : declared(c).read_response;
    return result_or_retry(c, static_cast<unsigned>(report.response->status),
                           [&](const void* call, const call_context& given) { return read(call, *report.response, given); });
  }

  // Reports the outcome of a request to the circuit breaker. Only a call's first failure counts against the service, because repeated
  // failures may be caused by the call itself.
  void report_health(const call_attempt& c, const exchange_report& report, const call_result& v) {
    const bool failed = !report.response || report.response->status >= 500 || (v.is == result_kind::retry && !c.lookup);
    auto health = failed ? call_health::failure : call_health::success;
    if (v.is == result_kind::unauthorized || (failed && (c.state->tries > 0 || c.lookup))) health = call_health::neutral;
    if (failed) ++(report.http && report.http->error == "timeout" ? status_.bulkhead.timed_out : status_.bulkhead.failed);
    if (health == call_health::failure) last_error_ = v.reason;
    const auto now_us = shared_.time.steady_us();
    const bool may_be_slow = declared(c).takes_up_to.count() > 0;
    breaker_.report(now_us / 1000, health, may_be_slow ? 0 : now_us / 1000 - c.began_us / 1000);
    if (!failed && !may_be_slow) admission_.on_finished(now_us, now_us - c.began_us);
    const bool rejected = v.is == result_kind::unauthorized;
    if (!report.response || (!rejected && !is_unauthorized_)) return;
    status_.service.unauthorized.set(rejected ? v.reason : std::string());
    if (!std::exchange(is_unauthorized_, rejected))
      telemetry::log(
          telemetry::level::error,
          "an external service rejected the configured credentials; calls to the service are delayed until the credentials are corrected",
          {{"service", context_.name}, {"reason", v.reason}});
  }

  // Counts consecutive rejections for each type of call. A success resets only the count of its own type, because a service that rejects
  // every new order may still answer queries.
  void count_rejections(const record_type& call, const call_result& v) {
    if (v.is_rejection) {
      telemetry::log(telemetry::level::warn, "an external service rejected a call",
                     {{"service", context_.name}, {"call", std::string(call.name)}, {"reason", v.reason}});
      if (++rejections_[&call] >= settings_.rejection_threshold)
        status_.service.rejection_reason.set(std::string(call.name) + ": " + v.reason);
    } else if (v.is == result_kind::succeeded && rejections_.erase(&call) > 0) {
      const auto is_repeated = [this](const auto& of_call) { return of_call.second >= settings_.rejection_threshold; };
      if (std::ranges::none_of(rejections_, is_repeated)) status_.service.rejection_reason.set({});
    }
  }

  void on_report(call_attempt& c, const exchange_report& report) {
    auto v = interpret_response(c, report);
    const auto& call = declared(c);
    const bool has_answered = v.is == result_kind::succeeded || v.is == result_kind::failed || v.is == result_kind::follow;
    record_span(c, c.lookup ? "lookup" : "call", !has_answered, v.reason, report.http);
    report_health(c, report, v);
    count_rejections(*call.type, v);
    if (!c.lookup && report.may_have_been_sent && v.is != result_kind::unauthorized) c.state->may_have_executed = true;
    if (v.is == result_kind::look_up && !c.lookup && call.make_lookup) v = first_lookup(c);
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
    if (const auto limit = v.is == result_kind::unauthorized ? std::nullopt : reached_limit(c))
      return end(c, call_result::unknown(*limit + "; last error: " + v.reason));
    const auto pause_max = c.message->call ? settings_.unknown_after : shared_.settings.notify_age_max - age_of(c);
    const auto pause = process::backoff(c.state->tries, settings_.retry_min, settings_.retry_max, shared_.random.next());
    postpone(c, v.reason, std::min(std::max(pause, requested_delay.value_or(pause)), pause_max));
  }

  std::optional<std::string> reached_limit(call_attempt& c) const {
    const auto tries = c.state->tries;
    if (c.message->call) {
      if (tries < tries_before_unknown || age_of(c) < repeatable_for(c) + settings_.unknown_after) return std::nullopt;
      return "the call had no result within the time set by " + context_.name + ".unknownAfterMs";
    }
    if (tries >= shared_.settings.notify_tries_max) return "tried " + std::to_string(tries) + " times";
    if (age_of(c) >= shared_.settings.notify_age_max) return "older than notify.ageMaxMs";
    return std::nullopt;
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

  // Appends one record that removes the call from the outbox and stores its result. The result is a command to the aggregate that sent the
  // call. If there is no such command and the call did not succeed, the call becomes a dead letter.
  void record_result(const call_attempt& c, call_result v, std::function<void()> when_durable) {
    const auto& m = *c.message;
    const auto* call = m.call ? context_.service->call_of(m.payload.type()) : nullptr;
    (v.is == result_kind::succeeded ? succeeded_counter_ : v.is == result_kind::failed ? failed_counter_ : unknown_counter_).add();
    if (v.is == result_kind::unknown && call != nullptr && call->make_unknown) {
      telemetry::log(
          telemetry::level::error, "the result of a call is unknown",
          {{"service", context_.name}, {"call", std::string(m.payload.type().name)}, {"key", m.call->key}, {"reason", v.reason}});
      if (!v.result)
        v.result = result_or_retry(c, 1, [&](const void* sent, const call_context&) {
                     return call_result{v.is, call->make_unknown(sent)};
                   }).result;
    }
    const auto& sender = shared_.system.contexts[m.from.context];
    if (v.result && sender.handler_of(v.result.type()) == nullptr)
      v = call_result::unknown("its result is '" + std::string(v.result.type().name) + "', which '" + sender.name + "' does not handle");
    const auto r = shared_.records.new_record({context_.index, 0, {}});
    copy_origin(*r, m);
    if (c.state->is_resolved) r->principal = principal(principal_kind::node_operator);
    r->consumed = {c.state->ref};
    if (v.result) {
      auto& result = r->messages.emplace_back();
      result.ref.where = shared_.locations.queue_of(m.from);
      result.to = m.from;
      result.from = m.to;
      result.correlation = m.correlation;
      result.trace = m.trace;
      result.principal = r->principal;
      result.is_external_fact = true;
      result.seed = storage::seed_sequence(m.seed).next("result", v.result.type().stored_name);
      result.payload = std::move(v.result);
    } else if (v.is != result_kind::succeeded) {
      r->dead_lettered = storage::dead_letter{m, v.reason, std::max(1U, c.state->tries), r->at};
    }
    const auto written =
        shared_.journal.append({.guard = guard_, .record = r, .on_durable = {std::move(when_durable)}, .deferrable = true});
    if (!written) return quit();
    for (const auto& result : written->messages) shared_.dispatcher.dispatch(result);
    if (!written->dead_lettered) return;
    ++status_.dead_letters;
    telemetry::log(
        telemetry::level::error,
        (m.call ? "a call did not succeed" : "a notification could not be delivered") +
            with_program_name(" and went to the dead letters; see: crema deadletters list"),
        {{"context", context_.name}, {"reason", v.reason}, {"id", entry_id_of(shared_.settings.place, written->sequence).text()}});
  }

  std::optional<rejection> rejection_to_end(const storage::outbox_ref& ref) {
    if (!read_again(ref) || calls_[ref].phase() == call_phase::ending || calls_[ref].is_resolved)
      return rejection::not_found("There is no such call; it may have ended.");
    if (inbox_.state() == inbox::phase::needs_barrier || calls_[ref].phase() == call_phase::in_flight)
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
    const call_attempt c{&calls_[ref], read_again(ref)};
    auto v = call_result::unknown("an operator ended the call without a response from the service");
    if (wanted.response && context_.service->call_of(c.message->payload.type()) != nullptr) {
      v = interpret_response(c, {wanted.response});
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

  // Completes a notification (a message to a person) that has been delivered. No journal record is written for it alone, because no
  // aggregate waits for its result. If a crash causes a second delivery, the receiver recognizes the duplicate by its id.
  void acknowledge(const call_attempt& c) {
    succeeded_counter_.add();
    delivered_.push_back(c.state->ref);
    calls_.release_successor(*c.state);
    consume_delivered();
  }

  // Appends one record that removes from the outbox all notifications that were delivered since the previous such record.
  void consume_delivered() {
    if (consuming_ || delivered_.empty()) return;
    const auto r = shared_.records.new_record({context_.index, 0, {}});
    r->consumed = delivered_;
    consuming_ = true;
    if (!shared_.journal.append_and_notify({.guard = guard_, .record = r, .deferrable = true}, this,
                                           notifications_consumed{std::exchange(delivered_, {})}))
      quit();
  }

  telemetry::counter counter_of(const char* result) const {
    return shared_.metrics.make_counter("crema_calls_total", "Attempts of calls and notifications, by result",
                                        {{"context", context_.name}, {"result", result}});
  }

  void publish_status() {
    status_.failing_receivers.store(calls_.failing_groups(), std::memory_order_relaxed);
    status_.waiting_for_receivers.store(calls_.waiting_for_retries(), std::memory_order_relaxed);
    if (!context_.service) return;
    if (breaker_.state() == circuit_state::open && reply_to_) wake_at(breaker_.open_until_ms());
    publish_circuit(breaker_, status_.bulkhead, context_.name, shared_.time, last_error_);
    status_.bulkhead.in_flight.store(static_cast<std::uint32_t>(in_flight_.size()), std::memory_order_relaxed);
    status_.bulkhead.queued.store(static_cast<std::uint32_t>(ready_.size() + calls_.released() + waiting_.size()),
                                  std::memory_order_relaxed);
    const auto now_ms = shared_.time.steady_ms();
    const bool all_probes_taken =
        breaker_.state() == circuit_state::half_open && !ready_.empty() && !(ready_.front().is_retry && waiting_.empty());
    const auto open_for = breaker_.open_for_ms(now_ms);
    status_.service.rejects_until_ms = all_probes_taken ? std::numeric_limits<std::int64_t>::max() : open_for > 0 ? now_ms + open_for : 0;
    limit_queue();
  }

  // Whether a new call would wait, for a slot or for the rate limit.
  bool is_saturated() const { return in_flight_.size() >= slots_ || !ready_.empty(); }

  // Computes how many calls to the service may be pending. A call that is already in the journal is never dropped, so the limit is enforced
  // before a call is recorded. At the limit, a client's request is rejected if it would make a call that is declared with fails_fast().
  // Other calls are still accepted.
  void limit_queue() {
    const auto now_us = shared_.time.steady_us();
    if (const auto rejected = status_.bulkhead.rejected.load(); std::exchange(rejected_before_, rejected) != rejected && is_saturated())
      admission_.on_rejected(now_us, status_.bulkhead.queued);
    const auto room = std::min(admission_.room_for_new_work(now_us, queue_wait_max_us_, slots_), rate_.requests_within(queue_wait_max_us_));
    status_.service.calls_max = static_cast<std::int64_t>((is_saturated() ? in_flight_.size() : slots_) + room);
  }

  const call_dispatcher_dependencies shared_;
  const storage::timeline_list timelines_{shared_.store};
  const context_declaration& context_;
  const fence guard_;
  context_status& status_ = shared_.contexts[context_.index];
  const bulkhead_settings& limits_ = status_.settings.bulkhead;
  const service_settings settings_ = context_.service
                                         ? status_.settings.service
                                         : service_settings{0, shared_.settings.notify_retry_min, shared_.settings.notify_retry_max};
  const std::uint32_t slots_ = context_.service ? limits_.concurrent_max : shared_.settings.notify_concurrent_max;
  const std::int64_t started_ms_ = shared_.time.steady_ms();
  // Calls with this sequence or a higher sequence have not been attempted by any earlier dispatcher.
  const std::uint64_t untried_from_ = std::max(shared_.first_sequence, status_.service.untried_from.load());
  circuit_breaker breaker_{limits_};
  rate_limiter rate_{settings_.rate_per_second, shared_.settings.place.shards};
  const std::int64_t queue_wait_max_us_ = settings_.queue_wait_max.count() * 1000;
  admission_control admission_{queue_wait_max_us_, limits_.queued_max};
  std::uint64_t rejected_before_ = status_.bulkhead.rejected;
  std::string last_error_;  // the error of the last attempt that counted against the service
  bool is_unauthorized_ = !status_.service.unauthorized.get().empty();
  // Rejections since the last success, by type of call.
  boost::unordered_flat_map<const record_type*, std::uint64_t> rejections_;
  std::shared_ptr<return_address> reply_to_;  // receives the results of attempts
  inbox inbox_;

  call_queue calls_;
  // The messages and attempts of the calls, grouped by the call's phase.
  std::deque<stored_message_ptr> stash_;    // received, and set aside until the outbox has been read
  std::deque<stored_message_ptr> waiting_;  // received, and next in line
  std::deque<call_attempt> ready_;
  boost::unordered_flat_map<storage::outbox_ref, call_attempt> in_flight_;
  std::vector<storage::outbox_ref> delivered_;  // delivered notifications that no record has removed from the outbox yet

  std::size_t retries_in_flight_ = 0;
  std::optional<std::int64_t> wakes_at_ms_;
  bool waits_for_disk_ = false, consuming_ = false;
  const telemetry::counter succeeded_counter_ = counter_of("succeeded"), retried_counter_ = counter_of("retried"),
                           failed_counter_ = counter_of("failed"), unknown_counter_ = counter_of("unknown");
};

}  // namespace

caf::actor spawn_call_dispatcher(base_actor& parent, const call_dispatcher_dependencies& shared, const context_declaration& context,
                                 fence guard) {
  return parent.spawn<call_dispatcher, caf::monitored>(shared, context, guard);
}

}  // namespace crema::actors
