#include "actors/messaging/notifier.hpp"

#include <algorithm>
#include <mutex>

#include "actors/runtime/restart_policy.hpp"
#include "base/telemetry/log.hpp"
#include "behaviors/core/text.hpp"
#include "storage/journal/journal.hpp"
#include "storage/tables/layout.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t notifications_chunk = 1000;
constexpr std::size_t waiting_max = 10000;  // beyond it, notifications are let go from memory and read from disk later

struct lane_open {};
struct posted {
  std::uint64_t number = 0;
  delivery_report report;
};
struct read_further {};
struct try_again {
  std::int64_t due_ms = 0;
};
struct consumed {
  std::vector<storage::outbox_ref> refs;
  bool delivered = true;
};
struct on_disk_now {};

}  // namespace

// A try may end when the notifier, and all actors with it, are gone: then nobody is told.
class notifier::return_address {
 public:
  explicit return_address(caf::actor to) : to_(std::move(to)) {}
  void close() {
    const std::lock_guard lock(mutex_);
    to_ = nullptr;
  }
  void tell(posted outcome) {
    const std::lock_guard lock(mutex_);
    if (to_) send_to(to_, std::move(outcome));
  }

 private:
  std::mutex mutex_;
  caf::actor to_;
};

notifier::notifier(caf::actor_config& cfg, services& shared, const context_declaration& context, fence guard,
                   std::shared_ptr<notification_sink> sink)
    : base_actor(cfg),
      shared_(shared),
      context_(context),
      guard_(guard),
      sink_(std::move(sink)),
      inbox_(guard_.where, shared.first_sequence) {}

caf::behavior notifier::make_behavior() {
  // Before the barrier is queued: what comes behind it finds somebody.
  shared_.directory.notifier(context_.index).set(caf::actor_cast<caf::actor>(this));
  home_ = std::make_shared<return_address>(caf::actor_cast<caf::actor>(this));
  inbox_.open();
  pass_barrier();
  return handle([this](const stored_message_ptr& m) { receive(m); },
                [this](lane_open) {
                  inbox_.barrier_passed(shared_.journal.durable() - 1);
                  go_on();
                },
                [this](const posted& m) {
                  on_done(m.number, m.report);
                  go_on();
                },
                [this](read_further) { go_on(); },
                [this](try_again m) {
                  if (wakes_at_ms_ == m.due_ms) wakes_at_ms_.reset();
                  go_on();
                },
                [this](const consumed& m) {
                  for (const auto& ref : m.refs) {
                    in_hand_.erase(ref);
                    shared_.failed.forget(ref);
                  }
                  if (m.delivered) consuming_ = false;
                  consume_delivered();
                },
                [this](on_disk_now) {
                  waits_for_disk_ = false;
                  go_on();
                });
}

void notifier::on_exit() {
  if (home_) home_->close();
  sink_.reset();
  kept_.clear();
  waiting_.clear();
  in_flight_.clear();
  failing_ = {};
  show_figures();
}

void notifier::pass_barrier() { shared_.journal.after_durable(this, lane_open{}, guard_); }

void notifier::receive(const stored_message_ptr& m) {
  if (inbox_.state() == inbox::phase::live && waiting_.size() >= waiting_max) {  // too far behind: back to reading from disk
    waiting_.clear();
    inbox_.open_again();
    pass_barrier();
  }
  switch (inbox_.judge(m->ref)) {
    case inbox::verdict::now: waiting_.push_back({{m->ref}, m}); break;
    case inbox::verdict::never: return;
    case inbox::verdict::later:
      kept_.push_back(m);
      if (kept_.size() > waiting_max) {
        inbox_.overflow();
        kept_.clear();
      }
      return;
  }
  send_ready();
}

// What is sent, or waits for its receiver, makes room for more to be read.
void notifier::go_on() {
  read_on();
  send_ready();
  if (inbox_.state() == inbox::phase::reading && waiting_.empty()) send_to(this, read_further{});
}

void notifier::read_on() {
  while (inbox_.state() == inbox::phase::reading && waiting_.size() < notifications_chunk) {
    auto messages = inbox_.read(*shared_.store.read(), shared_.types, notifications_chunk);
    for (auto& m : messages) {
      if (in_hand_.contains(m.ref)) continue;
      const auto ref = m.ref;
      waiting_.push_back({{ref}, std::make_shared<storage::stored_message>(std::move(m))});
    }
    if (!messages.empty()) return;
    if (inbox_.state() == inbox::phase::needs_barrier) {
      pass_barrier();
    } else {
      for (auto& m : kept_)
        if (!inbox_.was_read(m->ref)) waiting_.push_back({{m->ref}, m});
      kept_.clear();
    }
  }
}

void notifier::send_ready() {
  while (in_flight_.size() < shared_.settings.notify_concurrent_max)
    if (!send_again() && !send_next()) break;
  wake_for_retries();
  show_figures();
}

// A receiver that has rested is tried again; never with so many at a time that the others would wait for it.
bool notifier::send_again() {
  if (again_in_flight_ >= std::max(1U, shared_.settings.notify_concurrent_max / 2)) return false;
  if (!failing_.next_due_ms()) return false;
  auto due = failing_.take_due(shared_.time.steady_ms());
  if (!due) return false;
  if (auto message = read_again(due->second.ref))
    post({std::move(due->second), std::move(message), true});
  else
    on_recovered(due->first);
  return true;
}

// False: nothing waits, or the next is not on disk yet.
bool notifier::send_next() {
  if (waiting_.empty()) return false;
  auto& next = waiting_.front();
  if (next.what.ref.id.sequence >= shared_.journal.durable()) {
    wait_for_disk();
    return false;
  }
  if (!next.message) next.message = read_again(next.what.ref);
  if (next.message) {
    in_hand_.insert(next.what.ref);
    if (failing_.rests(next.to()))
      failing_.add(next.to(), std::move(next.what));
    else
      post(std::move(next));
  }
  waiting_.pop_front();
  return true;
}

// Nobody is told of what a crash could still undo.
void notifier::wait_for_disk() {
  if (waits_for_disk_) return;
  waits_for_disk_ = shared_.journal.append_and_tell({.guard = guard_, .deferrable = true}, this, on_disk_now{}) != nullptr;
}

void notifier::wake_for_retries() {
  const auto due = failing_.next_due_ms();
  if (!due || (wakes_at_ms_ && *wakes_at_ms_ <= *due)) return;
  const auto wait = std::max<std::int64_t>(0, *due - shared_.time.steady_ms());
  if (wait == 0) return;  // it waits for a place, and the try that frees one looks again
  wakes_at_ms_ = due;
  send_after(this, milliseconds(wait), try_again{*due});
}

stored_message_ptr notifier::read_again(const storage::outbox_ref& ref) {
  const auto now = shared_.store.read();
  const auto bytes = now->get(storage::table::outbox, storage::outbox_key(ref));
  if (!bytes) return nullptr;
  auto m = decode_waiting(*bytes, shared_.types);
  m.ref = ref;
  return std::make_shared<storage::stored_message>(std::move(m));
}

void notifier::post(letter l) {
  const auto number = ++numbers_;
  l.span = l.message->trace;
  l.span.span_id = new_span_id(shared_.random);
  l.began_us = shared_.time.steady_us();
  if (l.again) ++again_in_flight_;
  const auto& id = l.message->known_as();
  outgoing_notification out{*l.message->payload.as<notification>(), {}, l.span};
  text_appender name(out.id);
  name.append(shared_.system.name).append("-").append(shared_.history).append("-");
  name.append_number(id.sequence).append("-").append_number(id.index).flush();
  in_flight_.emplace(number, std::move(l));
  sink_->deliver(std::move(out), [to = home_, number](delivery_report r) { to->tell({number, std::move(r)}); });
}

void notifier::on_done(std::uint64_t number, const delivery_report& report) {
  const auto at = in_flight_.find(number);
  if (at == in_flight_.end()) return;
  auto l = std::move(at->second);
  in_flight_.erase(at);
  if (l.again) --again_in_flight_;
  const auto& m = *l.message;
  const bool delivered = report.is == delivery_report::verdict::delivered;
  shared_.record_span({"notify", m.payload.type().name, m.to.context, m.to.id, l.span, m.trace.span_id, l.began_us, 0, !delivered,
                       report.reason, report.http});
  if (!delivered) {
    failed_counter_.add();
    return on_failed(std::move(l), report);
  }
  delivered_counter_.add();
  delivered_.push_back(l.what.ref);
  on_recovered(l.to());
  consume_delivered();
}

void notifier::on_failed(letter l, const delivery_report& report) {
  const auto to = l.to();
  if (report.is == delivery_report::verdict::refused) {
    dead_letter(l, report.reason);
    return on_recovered(to);
  }
  const auto& s = shared_.settings;
  const auto failures = failing_.count_failure(to);
  ++l.what.tries;
  const auto now_ms = shared_.time.steady_ms();
  auto wait = restart_policy::backoff(failures, s.notify_retry_min, s.notify_retry_max, shared_.random.next());
  if (report.retry_after) wait = std::max(wait, *report.retry_after);
  if (const auto why = given_up(l.what)) {
    dead_letter(l, *why + "; at last: " + report.reason);
    return failing_.rest(to, std::nullopt, now_ms + wait.count());
  }
  // One more try before it is too old, whatever the receiver wishes.
  wait = std::min(wait, milliseconds(std::max<std::int64_t>(1, *l.what.recorded_ms + s.notify_age_max.count() - now_ms)));
  shared_.failed.add(l.what.ref, report.reason, now_ms + wait.count());
  failing_.rest(to, std::move(l.what), now_ms + wait.count());
}

// Why it is not tried again, if so. A notification is as old as the record that put it, on disk: a restart does not make it younger.
std::optional<std::string> notifier::given_up(failing_receivers::letter& l) const {
  const auto now_ms = shared_.time.steady_ms();
  if (!l.recorded_ms) {
    const auto record = storage::read_record(*shared_.store.read(), l.ref.id.sequence, shared_.types);
    const auto age = record ? std::max<std::int64_t>(0, shared_.time.wall().ms - record->at.ms) : 0;
    l.recorded_ms = now_ms - age;
  }
  const auto& s = shared_.settings;
  if (l.tries >= s.notify_tries_max) return "tried " + std::to_string(l.tries) + " times (notify.triesMax)";
  if (now_ms - *l.recorded_ms >= s.notify_age_max.count()) return std::string("older than notify.ageMaxMs");
  return std::nullopt;
}

// What waited for it goes before all others: it is older.
void notifier::on_recovered(const std::string& receiver) {
  auto waited = failing_.recovered(receiver);
  for (auto at = waited.rbegin(); at != waited.rend(); ++at) {
    in_hand_.erase(at->ref);  // may be let go of and read again, as all that waits
    waiting_.push_front({std::move(*at)});
  }
}

void notifier::dead_letter(const letter& l, const std::string& reason) {
  const auto r = shared_.new_record({context_.index, 0, {}});
  copy_origin(*r, *l.message);
  r->consumed = {l.what.ref};
  r->dead_lettered = storage::dead_letter{*l.message, reason, std::max(1U, l.what.tries), r->at};
  const auto written = shared_.journal.append_and_tell({.guard = guard_, .record = r}, this, consumed{{l.what.ref}, false});
  if (!written) return quit();
  ++shared_.contexts[context_.index].dead_letters;
  dead_counter_.add();
  telemetry::log(telemetry::level::error, "a notification could not be delivered and went to the dead letters; see: crema deadletters list",
                 {{"context", context_.name}, {"reason", reason}, {"id", std::to_string(written->sequence)}});
}

// One record consumes all that were delivered since the last.
void notifier::consume_delivered() {
  if (consuming_ || delivered_.empty()) return;
  const auto r = shared_.new_record({context_.index, 0, {}});
  r->consumed = delivered_;
  consuming_ = true;
  if (!shared_.journal.append_and_tell({.guard = guard_, .record = r, .deferrable = true}, this, consumed{std::exchange(delivered_, {})}))
    quit();
}

telemetry::counter notifier::counter_of(const char* result) const {
  return shared_.metrics.make_counter("crema_notifications_total", "Notifications by how a try ended",
                                      {{"context", context_.name}, {"result", result}});
}

void notifier::show_figures() {
  auto& shown = shared_.contexts[context_.index];
  shown.failing_receivers.store(failing_.count(), std::memory_order_relaxed);
  shown.waiting_for_receivers.store(failing_.waiting(), std::memory_order_relaxed);
}

}  // namespace crema::actors
