#include "actors/messaging/notifier.hpp"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <deque>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/runtime/inbox.hpp"
#include "base/telemetry/log.hpp"
#include "base/text/program_name.hpp"
#include "base/text/text.hpp"
#include "storage/journal/record.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/history.hpp"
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

// Receivers that could not be told lately, and what waits for them. Pure: time is passed in.
//
// Problem: a receiver that takes nothing must hold up no other, however many notifications it has and for however long. Solution: it
// rests for a while that grows with each failure; one of its notifications is tried then, and the others wait behind it. What waits is
// known by its place in the outbox only, so that there is room for as many as the outbox may hold.
class failing_receivers {
 public:
  struct letter {
    storage::outbox_ref ref;
    std::size_t group = 0;  ///< message_groups::name
    std::uint32_t tries = 0;
    std::optional<std::int64_t> recorded_ms = {};  ///< steady; not looked up yet
  };

  bool rests(const std::string& to) const { return all_.contains(to); }
  /// Waits behind what waits already. `to` rests.
  void add(const std::string& to, letter l) {
    all_.at(to).waiting.push_back(l);
    ++waiting_;
  }
  /// A try to tell `to` failed: for how many rests in a row now. What was on its way together fails together, and counts once.
  std::uint32_t count_failure(const std::string& to) {
    auto& r = all_[to];
    if (!r.due_ms) ++r.failures;
    return r.failures;
  }
  /// `failed` is to be tried again; none where that was given up.
  void rest(const std::string& to, std::optional<letter> failed, std::int64_t until_ms) {
    auto& r = all_[to];
    if (failed) {
      const auto later = [&](const letter& l) { return failed->ref < l.ref; };
      r.waiting.insert(std::find_if(r.waiting.begin(), r.waiting.end(), later), *failed);
      ++waiting_;
    }
    if (r.waiting.empty()) return forget(to);
    if (r.due_ms) {
      until_ms = std::max(until_ms, *r.due_ms);
      due_.erase({*r.due_ms, to});
    }
    r.due_ms = until_ms;
    due_.emplace(until_ms, to);
  }
  /// The next receiver that has rested, and what to try; it rests until the outcome is known.
  std::optional<std::pair<std::string, letter>> take_due(std::int64_t now_ms) {
    if (due_.empty() || due_.begin()->first > now_ms) return std::nullopt;
    const auto to = due_.begin()->second;
    due_.erase(due_.begin());
    auto& r = all_.at(to);
    r.due_ms.reset();
    const auto next = r.waiting.front();
    r.waiting.pop_front();
    --waiting_;
    return std::pair(to, next);
  }
  /// It was told something, or said a final "no": it rests no more. What waited for it, in order.
  std::deque<letter> recovered(const std::string& to) {
    const auto at = all_.find(to);
    if (at == all_.end()) return {};
    auto waiting = std::move(at->second.waiting);
    waiting_ -= waiting.size();
    forget(to);
    return waiting;
  }
  /// When the next has rested; steady ms.
  std::optional<std::int64_t> next_due_ms() const { return due_.empty() ? std::nullopt : std::optional(due_.begin()->first); }
  std::size_t count() const noexcept { return all_.size(); }
  std::size_t waiting() const noexcept { return waiting_; }

 private:
  struct receiver {
    std::uint32_t failures = 0;
    std::optional<std::int64_t> due_ms;  // none: one of its own is being tried
    std::deque<letter> waiting;
  };
  void forget(const std::string& to) {
    const auto at = all_.find(to);
    if (at->second.due_ms) due_.erase({*at->second.due_ms, to});
    all_.erase(at);
  }

  std::map<std::string, receiver> all_;
  std::set<std::pair<std::int64_t, std::string>> due_;
  std::size_t waiting_ = 0;
};

// Keeps the order of what one person is told about one thing, which is one group. Pure.
//
// Only the first notification of a group is ever tried. The others wait here until it is delivered or given up, however many places
// are free.
class message_groups {
 public:
  /// A hash: two groups that share one only wait for each other.
  using name = std::size_t;

  /// A notification that does not say what it is about is about the aggregate that sent it.
  static name name_of(const storage::stored_message& m) {
    const auto& n = *m.payload.as<notification>();
    const std::hash<std::string> hash;
    const auto kind = n.about.empty() ? m.from.context : hash(n.about);
    const auto number = n.about.empty() ? m.from.id : static_cast<std::uint64_t>(n.number);
    constexpr std::uint64_t odd = 0x9E3779B97F4A7C15ULL;
    return (hash(n.to) * odd + kind) * odd + number;
  }

  /// Whether it is the first of its group. If not, it waits.
  bool enter(name of, const storage::outbox_ref& ref) {
    const auto [at, is_first] = all_.try_emplace(of);
    if (is_first) return true;
    auto& s = at->second;
    s.later.push_back(ref);
    if (s.has_failed) ++behind_failed_;
    return false;
  }
  /// A try of its first has failed.
  void mark_failed(name of) {
    auto& s = all_.at(of);
    if (!std::exchange(s.has_failed, true)) behind_failed_ += s.later.size();
  }
  /// Its first is delivered or given up. Returns the next, which is the first now.
  std::optional<storage::outbox_ref> advance(name of) {
    const auto at = all_.find(of);
    auto& s = at->second;
    if (std::exchange(s.has_failed, false)) behind_failed_ -= s.later.size();
    if (s.later.empty()) {
      all_.erase(at);
      return std::nullopt;
    }
    const auto next = s.later.front();
    s.later.pop_front();
    return next;
  }
  std::size_t behind_failed() const noexcept { return behind_failed_; }

 private:
  struct group {
    bool has_failed = false;
    std::list<storage::outbox_ref> later;  // than the first
  };
  boost::unordered_flat_map<name, group> all_;
  std::size_t behind_failed_ = 0;
};

// A try may end when the notifier, and all actors with it, are gone: then nobody is told.
class return_address {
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

class notifier : public base_actor {
 public:
  notifier(caf::actor_config& cfg, const notifier_dependencies& shared, const context_declaration& context, fence guard,
           std::shared_ptr<notification_sink> sink)
      : base_actor(cfg),
        shared_(shared),
        context_(context),
        guard_(guard),
        sink_(std::move(sink)),
        inbox_(guard_.where, shared.first_sequence) {}

  caf::behavior make_behavior() override {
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

  void on_exit() override {
    if (home_) home_->close();
    sink_.reset();
    stash_.clear();
    waiting_.clear();
    in_flight_.clear();
    released_.clear();
    failing_ = {};
    groups_ = {};
    show_status();
  }

  const char* name() const override { return "crema.notifier"; }

 private:
  struct letter {
    failing_receivers::letter what;
    stored_message_ptr message;
    bool again = false;         ///< its receiver has failed before
    trace_context span = {};    ///< of the present try …
    std::int64_t began_us = 0;  ///< … and since when
    const std::string& to() const { return message->payload.as<notification>()->to; }
  };

  void pass_barrier() { shared_.journal.after_durable(this, lane_open{}, guard_); }

  void receive(const stored_message_ptr& m) {
    if (inbox_.state() == inbox::phase::live && waiting_.size() >= waiting_max) {  // too far behind: back to reading from disk
      waiting_.clear();
      inbox_.open_again();
      pass_barrier();
    }
    switch (inbox_.judge(m->ref)) {
      case inbox::verdict::now: waiting_.push_back({{m->ref}, m}); break;
      case inbox::verdict::never: return;
      case inbox::verdict::later:
        stash_.push_back(m);
        if (stash_.size() > waiting_max) {
          inbox_.overflow();
          stash_.clear();
        }
        return;
    }
    send_ready();
  }

  // What is sent, or waits for its receiver, makes room for more to be read.
  void go_on() {
    read_on();
    send_ready();
    if (inbox_.state() == inbox::phase::reading && waiting_.empty()) send_to(this, read_further{});
  }

  void read_on() {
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
        for (auto& m : stash_)
          if (!inbox_.was_read(m->ref)) waiting_.push_back({{m->ref}, m});
        stash_.clear();
      }
    }
  }

  void send_ready() {
    while (in_flight_.size() < shared_.settings.notify_concurrent_max)
      if (!send_again() && !send_released() && !send_next()) break;
    wake_for_retries();
    show_status();
  }

  // A receiver that has rested is tried again; never with so many at a time that the others would wait for it.
  bool send_again() {
    if (again_in_flight_ >= std::max(1U, shared_.settings.notify_concurrent_max / 2)) return false;
    if (!failing_.next_due_ms()) return false;
    auto due = failing_.take_due(shared_.time.steady_ms());
    if (!due) return false;
    if (auto message = read_again(due->second.ref)) {
      post({due->second, std::move(message), true});
    } else {
      release_next(due->second);
      on_recovered(due->first);
    }
    return true;
  }

  // What has waited for its receiver or its group goes before all others: it is older.
  bool send_released() {
    if (released_.empty()) return false;
    const auto next = released_.front();
    released_.pop_front();
    if (auto message = read_again(next.ref))
      post_unless_resting({next, std::move(message)});
    else
      release_next(next);
    return true;
  }

  // False: nothing waits, or the next is not on disk yet.
  bool send_next() {
    if (waiting_.empty()) return false;
    auto& next = waiting_.front();
    if (next.what.ref.id.sequence >= shared_.journal.durable()) {
      wait_for_disk();
      return false;
    }
    next.what.group = message_groups::name_of(*next.message);
    if (in_hand_.insert(next.what.ref).second && groups_.enter(next.what.group, next.what.ref)) post_unless_resting(std::move(next));
    waiting_.pop_front();
    return true;
  }

  void post_unless_resting(letter l) {
    if (failing_.rests(l.to()))
      failing_.add(l.to(), l.what);
    else
      post(std::move(l));
  }

  // `ended` is delivered or given up.
  void release_next(const failing_receivers::letter& ended) {
    if (const auto next = groups_.advance(ended.group)) released_.push_back({*next, ended.group});
  }

  // Nobody is told of what a crash could still undo.
  void wait_for_disk() {
    if (waits_for_disk_) return;
    waits_for_disk_ = shared_.journal.append_and_tell({.guard = guard_, .deferrable = true}, this, on_disk_now{}) != nullptr;
  }

  void wake_for_retries() {
    const auto due = failing_.next_due_ms();
    if (!due || (wakes_at_ms_ && *wakes_at_ms_ <= *due)) return;
    const auto wait = std::max<std::int64_t>(0, *due - shared_.time.steady_ms());
    if (wait == 0) return;  // it waits for a place, and the try that frees one looks again
    wakes_at_ms_ = due;
    send_after(this, milliseconds(wait), try_again{*due});
  }

  stored_message_ptr read_again(const storage::outbox_ref& ref) {
    const auto now = shared_.store.read();
    const auto bytes = now->get(storage::table::outbox, storage::outbox_key(ref, shared_.types));
    if (!bytes) return nullptr;
    auto m = decode_waiting(*bytes, shared_.types);
    m.ref = ref;
    return std::make_shared<storage::stored_message>(std::move(m));
  }

  void post(letter l) {
    const auto number = ++numbers_;
    l.span = l.message->trace;
    l.span.span_id = new_span_id(shared_.random);
    l.began_us = shared_.time.steady_us();
    if (l.again) ++again_in_flight_;
    const auto& id = l.message->known_as();
    outgoing_notification out{*l.message->payload.as<notification>(), {}, l.span};
    text_appender name(out.id);
    const auto restored_from = l.message->first_history;
    name.append(shared_.system.name).append("-");
    name.append(restored_from != 0 ? to_hex(storage::number_key(restored_from)) : histories_.of(id.sequence)).append("-");
    name.append_number(id.sequence).append("-").append_number(id.index).flush();
    in_flight_.emplace(number, std::move(l));
    sink_->deliver(std::move(out), [to = home_, number](delivery_report r) { to->tell({number, std::move(r)}); });
  }

  void on_done(std::uint64_t number, const delivery_report& report) {
    const auto at = in_flight_.find(number);
    if (at == in_flight_.end()) return;
    auto l = std::move(at->second);
    in_flight_.erase(at);
    if (l.again) --again_in_flight_;
    const auto& m = *l.message;
    const bool delivered = report.is == delivery_report::verdict::delivered;
    shared_.spans.record({"notify", m.payload.type().name, m.to.context, m.to.id, l.span, m.trace.span_id, l.began_us, 0, !delivered,
                          report.reason, report.http});
    if (!delivered) {
      failed_counter_.add();
      return on_failed(std::move(l), report);
    }
    delivered_counter_.add();
    delivered_.push_back(l.what.ref);
    release_next(l.what);
    on_recovered(l.to());
    consume_delivered();
  }

  void on_failed(letter l, const delivery_report& report) {
    const auto to = l.to();
    if (report.is == delivery_report::verdict::refused) {
      dead_letter(l, report.reason);
      release_next(l.what);
      return on_recovered(to);
    }
    const auto& s = shared_.settings;
    const auto failures = failing_.count_failure(to);
    ++l.what.tries;
    const auto now_ms = shared_.time.steady_ms();
    auto wait = backoff(failures, s.notify_retry_min, s.notify_retry_max, shared_.random.next());
    if (report.retry_after) wait = std::max(wait, *report.retry_after);
    if (const auto why = given_up(l.what)) {
      dead_letter(l, *why + "; at last: " + report.reason);
      if (const auto next = groups_.advance(l.what.group)) failing_.add(to, {*next, l.what.group});
      return failing_.rest(to, std::nullopt, now_ms + wait.count());
    }
    // One more try before it is too old, whatever the receiver wishes.
    wait = std::min(wait, milliseconds(std::max<std::int64_t>(1, *l.what.recorded_ms + s.notify_age_max.count() - now_ms)));
    shared_.failed.add(l.what.ref, report.reason, now_ms + wait.count());
    groups_.mark_failed(l.what.group);
    failing_.rest(to, l.what, now_ms + wait.count());
  }

  // Why it is not tried again, if so. A notification is as old as the record that put it, on disk: a restart does not make it younger.
  std::optional<std::string> given_up(failing_receivers::letter& l) const {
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

  void on_recovered(const std::string& receiver) {
    const auto waited = failing_.recovered(receiver);
    released_.insert(released_.end(), waited.begin(), waited.end());
  }

  void dead_letter(const letter& l, const std::string& reason) {
    const auto r = shared_.records.new_record({context_.index, 0, {}});
    copy_origin(*r, *l.message);
    r->consumed = {l.what.ref};
    r->dead_lettered = storage::dead_letter{*l.message, reason, std::max(1U, l.what.tries), r->at};
    const auto written = shared_.journal.append_and_tell({.guard = guard_, .record = r}, this, consumed{{l.what.ref}, false});
    if (!written) return quit();
    ++shared_.contexts[context_.index].dead_letters;
    dead_counter_.add();
    telemetry::log(telemetry::level::error,
                   with_program_name("a notification could not be delivered and went to the dead letters; see: crema deadletters list"),
                   {{"context", context_.name}, {"reason", reason}, {"id", std::to_string(written->sequence)}});
  }

  // One record consumes all that were delivered since the last.
  void consume_delivered() {
    if (consuming_ || delivered_.empty()) return;
    const auto r = shared_.records.new_record({context_.index, 0, {}});
    r->consumed = delivered_;
    consuming_ = true;
    if (!shared_.journal.append_and_tell({.guard = guard_, .record = r, .deferrable = true}, this, consumed{std::exchange(delivered_, {})}))
      quit();
  }

  telemetry::counter counter_of(const char* result) const {
    return shared_.metrics.make_counter("crema_notifications_total", "Notifications by how a try ended",
                                        {{"context", context_.name}, {"result", result}});
  }

  void show_status() {
    auto& shown = shared_.contexts[context_.index];
    shown.failing_receivers.store(failing_.count(), std::memory_order_relaxed);
    shown.waiting_for_receivers.store(failing_.waiting() + groups_.behind_failed(), std::memory_order_relaxed);
  }

  const notifier_dependencies shared_;
  const storage::history_list histories_{shared_.store};
  const context_declaration& context_;
  const fence guard_;
  std::shared_ptr<notification_sink> sink_;
  std::shared_ptr<return_address> home_;  // of the tries' outcomes
  inbox inbox_;
  std::deque<stored_message_ptr> stash_;  // until the reading from disk is done
  std::deque<letter> waiting_;
  std::deque<failing_receivers::letter> released_;  // each is the first of its group
  failing_receivers failing_;
  message_groups groups_;
  std::unordered_map<std::uint64_t, letter> in_flight_;
  std::size_t again_in_flight_ = 0;
  std::vector<storage::outbox_ref> delivered_;              // not yet consumed in the journal
  boost::unordered_flat_set<storage::outbox_ref> in_hand_;  // taken from waiting_, and not consumed on disk yet
  std::uint64_t numbers_ = 0;
  std::optional<std::int64_t> wakes_at_ms_;
  bool waits_for_disk_ = false, consuming_ = false;
  const telemetry::counter delivered_counter_ = counter_of("delivered"), failed_counter_ = counter_of("failed"),
                           dead_counter_ = counter_of("dead_lettered");
};

}  // namespace

caf::actor spawn_notifier(base_actor& parent, const notifier_dependencies& shared, const context_declaration& context, fence guard,
                          std::shared_ptr<notification_sink> sink) {
  return parent.spawn<notifier, caf::monitored>(shared, context, guard, std::move(sink));
}

}  // namespace crema::actors
