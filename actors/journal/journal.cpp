#include "actors/journal/journal.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/store.hpp"

namespace crema::actors {

namespace {

// If more than this number of appends are queued, one commit takes only half of the queue, but at least this number. The queue is split
// because callers that all share one commit stay in lockstep: the CPU is idle during the commit, and the disk is idle after it.
constexpr std::size_t batch_split_min = 200;

}  // namespace

journal::journal(storage::store& store, const system_declaration& system, const runtime_settings& settings, const clock& time,
                 telemetry::metrics& metrics)
    : settings_(settings),
      time_(time),
      log_(store, system),
      next_sequence_(log_.next_sequence()),
      durable_(log_.next_sequence()),
      batch_records_(metrics.make_histogram("crema_journal_batch_records", "Steps written by one commit",
                                            {1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000})),
      commit_seconds_(
          metrics.make_histogram("crema_journal_commit_seconds", "Commit duration, including the sync", telemetry::latency_bounds())),
      events_(metrics.make_counter("crema_journal_events_total", "Events committed")) {}

journal::~journal() { stop(); }

std::shared_ptr<const storage::journal_record> journal::append(append_request&& request) {
  if (request.record) storage::encode_body(*request.record, request.derived.body, log_.types());
  auto record = request.record ? request.record : std::make_shared<storage::journal_record>();
  bool wake = false;
  {
    const lock_guard lock(mutex_);
    if (is_rejected(request.guard)) return nullptr;
    record->sequence = request.record ? std::max({next_sequence_, floor_, request.not_before}) : next_sequence_ - 1;
    wake = enqueue(request);
  }
  if (wake) wake_();
  return record;
}

// The records refer to each other's sequences, so they can be encoded only under the lock that assigns those sequences.
bool journal::append_all(std::span<append_request* const> requests) {
  if (requests.size() == 1) return append(std::move(*requests.front())) != nullptr;
  bool wake = false;
  {
    const lock_guard lock(mutex_);
    if (std::ranges::any_of(requests, [this](const auto* request) REQUIRES(mutex_) { return is_rejected(request->guard); })) return false;
    link(requests);
    for (auto* const request : requests) {
      request->derived.body.clear();
      storage::encode_body(*request->record, request->derived.body, log_.types());
    }
    for (auto* const request : requests) wake = enqueue(*request) || wake;
  }
  if (wake) wake_();
  return true;
}

bool journal::is_rejected(const std::optional<fence>& guard) const {
  const auto at = guard ? epochs_.find(guard->where) : epochs_.end();
  return stopping_ || failed_ || (at != epochs_.end() && at->second != guard->epoch);
}

void journal::link(std::span<append_request* const> requests) const {
  auto& coordinator = *requests.front()->record;
  auto sequence = std::max({next_sequence_, floor_, requests.front()->not_before});
  coordinator.participant_steps.reserve(coordinator.participant_steps.size() + requests.size() - 1);
  for (std::size_t i = 0; i < requests.size(); ++i) {
    auto& r = *requests[i]->record;
    r.sequence = std::exchange(sequence, sequence + r.width());
    for (const auto* const earlier : requests.first(i))
      if (r.writes_row() && earlier->record->writes_row() && earlier->record->subject == r.subject) r.previous = earlier->record->sequence;
    if (coordinator.is_asked() || !r.is_asked()) continue;
    r.coordinator = {settings_.place.shard, coordinator.sequence};
    coordinator.participant_steps.push_back({settings_.place.shard, r.sequence});
  }
}

bool journal::enqueue(append_request& request) {
  if (const auto& r = request.record) {
    next_sequence_ = r->sequence + r->width();
    for (std::uint32_t index = 0; auto& m : r->messages) {
      m.ref.id = {r->sequence, ++index};
      if (m.causation == 0) m.causation = r->sequence;
    }
    request.derived.record = r;
  }
  for (auto& callback : request.on_durable) queue_.waiters.push_back({queue_.steps.size(), std::move(callback), request.deferrable});
  queue_.steps.push_back(std::move(request.derived));
  depth_.store(queue_.steps.size(), std::memory_order_relaxed);
  if (!request.deferrable || queue_.steps.size() >= batch_split_min) return raise_urgency(urgency::urgent);
  return raise_urgency(request.is_control_record ? urgency::control_record : urgency::deferrable);
}

milliseconds journal::linger_of(urgency u) const noexcept {
  return u == urgency::urgent ? milliseconds(0) : u == urgency::deferrable ? settings_.linger : control_record_linger;
}

bool journal::raise_urgency(urgency u) {
  if (u <= urgency_) return false;
  if (u != urgency::urgent) {
    const auto until = std::chrono::steady_clock::now() + linger_of(u);
    defer_until_ = urgency_ == urgency::none ? until : std::min(defer_until_, until);
  }
  urgency_ = u;
  return std::exchange(sleeps_, false);
}

std::optional<milliseconds> journal::linger() {
  const lock_guard lock(mutex_);
  return queue_.steps.empty() ? std::nullopt : std::optional(linger_of(urgency_));
}

void journal::when_durable(std::uint64_t sequence, durable_callback callback) {
  unique_lock lock(mutex_);
  if (sequence < durable()) {
    lock.unlock();
    return callback();
  }
  if (is_rejected({})) return;
  durable_waiters_.push_back({sequence, std::move(callback)});
  const bool wake = sequence >= first_queued_ && raise_urgency(urgency::deferrable);
  lock.unlock();
  if (wake) wake_();
}

void journal::advance_to(std::uint64_t sequence) {
  const lock_guard lock(mutex_);
  floor_ = std::max(floor_, sequence);
}

std::uint64_t journal::next_sequence() {
  const lock_guard lock(mutex_);
  return next_sequence_;
}

void journal::set_epoch(storage::outbox_queue where, std::uint64_t epoch) {
  const lock_guard lock(mutex_);
  epochs_[where] = epoch;
}

bool journal::accepts(const fence& guard) {
  const lock_guard lock(mutex_);
  return !is_rejected(guard);
}

int journal::add_listener(listener l) {
  const lock_guard lock(listeners_mutex_);
  listeners_.emplace(++next_listener_, std::move(l));
  return next_listener_;
}

void journal::remove_listener(int id) {
  const lock_guard lock(listeners_mutex_);
  listeners_.erase(id);
}

void journal::start(actor_threads& threads) {
  loop_ = threads.journals->make_loop([this] { return step(); });
  wake_ = [loop = loop_] { loop->wake(); };
  if (threads.rounds) {
    rounds_ = &*threads.rounds;
    member_ = rounds_->add({[this] { return depth() > 0; }, wake_});
  }
  wake_();
}

void journal::stop() {
  unique_lock lock(mutex_);
  if (std::exchange(stopping_, true) || !loop_) return;
  wake_();
  process::loop_pool::before_blocking();
  drained_.wait(lock, [this]() REQUIRES(mutex_) { return is_drained_; });
  lock.unlock();
  loop_->stop();
  if (rounds_ != nullptr) rounds_->remove(member_);
}

// One iteration of the journal's loop. A commit's listeners and non-urgent callbacks run only in the next iteration, so that the responses
// to clients are sent first.
process::instant journal::step() {
  publish();
  if (!commit_)
    if (const auto again = take_batch(); !commit_) return again;
  if (!advance_commit(wake_)) return process::event_loop::when_woken;
  if (rounds_ != nullptr) rounds_->leave(member_, std::chrono::steady_clock::now());
  return process::event_loop::at_once;
}

// Takes the next batch from the queue, if it is time to commit. An urgent append is committed immediately. Other appends wait for an urgent
// append, or for their time limit. Returns the time at which to try again.
process::instant journal::take_batch() {
  const auto now = std::chrono::steady_clock::now();
  const lock_guard lock(mutex_);
  sleeps_ = true;
  if (failed_ || queue_.steps.empty()) {
    if (rounds_ != nullptr) rounds_->leave(member_, now);
    is_drained_ = stopping_;
    if (is_drained_) drained_.notify_one();
    return process::event_loop::when_woken;
  }
  if (urgency_ != urgency::urgent && !stopping_ && now < defer_until_ && (rounds_ == nullptr || !rounds_->includes(member_)))
    return defer_until_;
  sleeps_ = false;
  if (!gathers_until_) gathers_until_ = now + settings_.batch_wait;
  if (!stopping_ && now < *gathers_until_) return *gathers_until_;
  if (const auto turn = rounds_ != nullptr ? rounds_->enter(member_, now) : now; now < turn) return turn;
  gathers_until_.reset();
  commit_.emplace(commit{take_queue()});
  return now;
}

journal::batch journal::take_queue() {
  assert_that(!commit_, "the journal commits one batch at a time");
  auto room = std::min(settings_.batch_items_max, std::max(batch_split_min, queue_.steps.size() / 2));
  const auto continues_transaction = [](const storage::commit_item& s) { return s.record && s.record->is_asked() && !s.record->intent; };
  while (room < queue_.steps.size() && continues_transaction(queue_.steps[room])) ++room;
  auto taken = std::exchange(queue_, {});
  const auto leave_rest = [](auto& all, auto first, auto& left) {
    left.reserve(all.size() + all.size() / 2);
    left.assign(std::make_move_iterator(first), std::make_move_iterator(all.end()));
    all.erase(first, all.end());
  };
  leave_rest(taken.steps, taken.steps.begin() + static_cast<std::ptrdiff_t>(std::min(room, taken.steps.size())), queue_.steps);
  leave_rest(taken.waiters, std::partition_point(taken.waiters.begin(), taken.waiters.end(), [&](const auto& w) { return w.step < room; }),
             queue_.waiters);
  for (auto& w : queue_.waiters) w.step -= room;
  depth_.store(queue_.steps.size(), std::memory_order_relaxed);
  urgency_ = queue_.steps.empty() ? urgency::none : urgency::urgent;
  first_queued_ = next_sequence_;
  return taken;
}

bool journal::pump(const storage::waker& wake) {
  if (!commit_) {
    const lock_guard lock(mutex_);
    if (failed_ || queue_.steps.empty()) return false;
    commit_.emplace(commit{take_queue()});
  }
  if (advance_commit(wake)) publish();
  return true;
}

std::chrono::microseconds journal::commit_age() const noexcept {
  const auto now_us = time_.steady_us();
  return std::chrono::microseconds(failed_ ? 0 : now_us - std::min(now_us, commit_began_us_.load(std::memory_order_relaxed)));
}

// Returns whether the commit has ended, in success or failure.
bool journal::advance_commit(const storage::waker& wake) {
  auto& c = *commit_;
  try {
    if (!std::exchange(c.has_begun, true)) {
      commit_began_us_.store(time_.steady_us(), std::memory_order_relaxed);
      c.changing = std::count_if(c.of.steps.begin(), c.of.steps.end(), [](const auto& s) {
        return s.record || !s.changes.empty() || !s.meta.empty() || !s.replacements.empty() || s.before_commit;
      });
      if (c.changing > 0) c.tx = log_.prepare(c.of.steps);
      if (c.tx && extend_) extend_(*c.tx);
    }
    const auto is_awaited = [](const auto& w) { return !w.deferrable; };
    if (c.tx ? !c.tx->try_commit(wake) : confirm_ && std::ranges::any_of(c.of.waiters, is_awaited) && !confirm_(wake)) return false;
  } catch (const std::exception& e) {
    fail(e);
    return true;
  }
  const auto began_us = commit_began_us_.exchange(no_commit, std::memory_order_relaxed);
  if (c.changing > 0) {
    commit_seconds_.observe(static_cast<double>(time_.steady_us() - began_us) / 1e6);
    batch_records_.observe(static_cast<double>(c.changing));
  }
  auto committed = std::move(c.of);
  commit_.reset();
  acknowledge(std::move(committed));
  return true;
}

void journal::drop_queue() {
  commit_.reset();
  // Declared before the lock, so that it is destroyed after the lock is released: the destructors of callbacks may append.
  batch dropped;
  std::vector<durable_waiter> waiters;
  const lock_guard lock(mutex_);
  std::swap(dropped, queue_);
  waiters.swap(durable_waiters_);
  depth_.store(0, std::memory_order_relaxed);
}

void journal::fail(const std::exception& why) {
  failed_ = true;
  if (dynamic_cast<const storage::superseded*>(&why) != nullptr)
    telemetry::log(telemetry::level::info,
                   "this node is no longer the shard's leader, so its actors stop; the next leader continues from the last commit");
  else
    telemetry::log(telemetry::level::error, "the journal could not be written; the node stops and recovers from disk",
                   {{"reason", why.what()}});
  commit_->tx.reset();
  // Destroying the failed batch tells its callers that the outcome is unknown. Keep the batch in a local variable, so that the callers are
  // told only after on_failure_ has run. If on_failure_ ends the process, they get no response.
  const auto unknown = std::move(commit_->of);
  drop_queue();
  if (on_failure_) on_failure_(why.what());
}

void journal::acknowledge(batch b) {
  assert_that(!failed_, "nothing is acknowledged after a failed commit");
  auto done = std::make_shared<committed_batch>();
  done->previous = durable_.load();
  done->records.reserve(b.steps.size());
  std::size_t events = 0;
  for (auto& s : b.steps)
    if (s.record) events += done->records.emplace_back(std::move(s.record))->events.size();
  events_.add(static_cast<double>(events));
  done->next = done->records.empty() ? done->previous : done->records.back()->sequence + done->records.back()->width();
  assert_that(done->records.empty() || done->records.front()->sequence >= done->previous, "records become durable in order");
  durable_.store(done->next, std::memory_order_release);
  for (const auto& w : b.waiters)
    if (!w.deferrable) w.callback();
  deferred_waiters_ = std::move(b.waiters);
  unpublished_ = std::move(done);
}

std::vector<journal::durable_waiter> journal::take_durable_waiters() {
  const lock_guard lock(mutex_);
  const auto due = std::stable_partition(durable_waiters_.begin(), durable_waiters_.end(),
                                         [end = durable()](const auto& w) { return w.sequence >= end; });
  std::vector taken(std::make_move_iterator(due), std::make_move_iterator(durable_waiters_.end()));
  durable_waiters_.erase(due, durable_waiters_.end());
  return taken;
}

void journal::publish() {
  const committed_batch_ptr done = std::exchange(unpublished_, nullptr);
  if (!done) return;
  for (const auto& w : std::exchange(deferred_waiters_, {}))
    if (w.deferrable) w.callback();
  if (done->records.empty()) return;
  for (const auto& w : take_durable_waiters()) w.callback();
  const lock_guard lock(listeners_mutex_);
  for (const auto& [id, callback] : listeners_) callback(done);
}

}  // namespace crema::actors
