#include "actors/runtime/journal.hpp"

#include <algorithm>
#include <utility>

#include "base/process/assertion.hpp"
#include "base/process/wake_batch.hpp"
#include "base/process/watched_thread.hpp"
#include "base/telemetry/log.hpp"
#include "storage/store.hpp"

namespace crema::actors {

namespace {

// From this many steps, a batch takes only half of the queue. If all callers shared one commit, they would stay in lockstep, leaving the
// CPU idle during the commit and the disk idle after it.
constexpr std::size_t undivided = 200;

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
          metrics.make_histogram("crema_journal_commit_seconds", "Commit duration, including the sync", telemetry::latency_bounds())) {}

journal::~journal() { stop(); }

std::shared_ptr<const storage::journal_record> journal::append(append_request&& request) {
  const bool has_record = request.record != nullptr;
  auto record = has_record ? std::move(request.record) : std::make_shared<storage::journal_record>();
  if (has_record) storage::encode_body(*record, request.derived.body, log_.types());
  bool wake = false;
  {
    const std::lock_guard lock(mutex_);
    if (stopping_ || failed_) return nullptr;
    if (request.guard) {
      const auto at = epochs_.find(request.guard->where);
      if (at != epochs_.end() && at->second != request.guard->epoch) return nullptr;
    }
    if (has_record) next_sequence_ = std::max(next_sequence_, std::max(floor_, request.not_before));
    record->sequence = has_record ? next_sequence_ : next_sequence_ - 1;
    if (has_record) {
      next_sequence_ += record->width();
      std::uint32_t index = 0;
      for (auto& m : record->messages) {
        m.ref.id = {record->sequence, ++index};
        if (m.causation == 0) m.causation = record->sequence;
      }
      if (record->held)
        for (auto& m : record->held->messages)
          if (m.causation == 0) m.causation = record->sequence;
      request.derived.record = record;
    }
    for (auto& tell : request.on_durable) queue_.waiters.push_back({queue_.steps.size(), std::move(tell), request.deferrable});
    queue_.steps.push_back(std::move(request.derived));
    depth_.store(queue_.steps.size(), std::memory_order_relaxed);
    const bool first = !std::exchange(waits_, true), was_urgent = urgent_;
    urgent_ = urgent_ || !request.deferrable || queue_.steps.size() >= undivided;
    if (first) defer_until_ = std::chrono::steady_clock::now() + settings_.linger;
    wake = (first || urgent_ != was_urgent) && std::exchange(sleeps_, false);
  }
  if (wake) changed_.notify_one();
  return record;
}

void journal::advance_to(std::uint64_t sequence) {
  const std::lock_guard lock(mutex_);
  floor_ = std::max(floor_, sequence);
}

std::uint64_t journal::next_sequence() {
  const std::lock_guard lock(mutex_);
  return next_sequence_;
}

void journal::set_epoch(storage::lane where, std::uint64_t epoch) {
  const std::lock_guard lock(mutex_);
  epochs_[where] = epoch;
}

int journal::add_listener(listener l) {
  const std::lock_guard lock(listeners_mutex_);
  listeners_.emplace(++next_listener_, std::move(l));
  return next_listener_;
}

void journal::remove_listener(int id) {
  const std::lock_guard lock(listeners_mutex_);
  listeners_.erase(id);
}

void journal::start() {
  thread_ = std::thread([this] {
    const process::watched_thread watched("journal");  // it counts the books
    work();
  });
}

void journal::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
}

// Urgent steps are committed immediately. Deferrable steps wait for an urgent one or for their time limit.
void journal::work() {
  std::unique_lock lock(mutex_);
  for (;;) {
    sleeps_ = true;
    changed_.wait(lock, [this] { return failed_ || stopping_ || !queue_.steps.empty(); });
    sleeps_ = true;
    changed_.wait_until(lock, defer_until_, [this] { return failed_ || stopping_ || urgent_; });
    sleeps_ = false;
    if (failed_ || queue_.steps.empty()) return;
    if (settings_.batch_wait.count() > 0) changed_.wait_for(lock, settings_.batch_wait, [this] { return stopping_; });
    auto taken = take_queue();
    lock.unlock();
    write(std::move(taken));
    lock.lock();
  }
}

journal::batch journal::take_queue() {
  const auto room = std::min(settings_.batch_items_max, std::max(undivided, queue_.steps.size() / 2));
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
  waits_ = urgent_ = !queue_.steps.empty();
  return taken;
}

bool journal::pump() {
  std::unique_lock lock(mutex_);
  if (failed_ || queue_.steps.empty()) return false;
  auto taken = take_queue();
  lock.unlock();
  write(std::move(taken));
  return true;
}

std::chrono::microseconds journal::commit_age() const noexcept {
  const auto now_us = time_.steady_us();
  return std::chrono::microseconds(failed_ ? 0 : now_us - std::min(now_us, commit_began_us_.load(std::memory_order_relaxed)));
}

void journal::write(batch b) {
  const auto began_us = time_.steady_us();
  commit_began_us_.store(began_us, std::memory_order_relaxed);
  const auto changing = std::count_if(b.steps.begin(), b.steps.end(), [](const auto& s) {
    return s.record || !s.changes.empty() || !s.meta.empty() || !s.replacements.empty();
  });
  try {
    if (changing > 0)
      log_.write(b.steps);
    else if (confirm_ && std::any_of(b.waiters.begin(), b.waiters.end(), [](const auto& w) { return !w.deferrable; }))
      confirm_();
  } catch (const std::exception& e) { return fail(e); }
  commit_began_us_.store(no_commit, std::memory_order_relaxed);
  if (changing > 0) {
    commit_seconds_.observe(static_cast<double>(time_.steady_us() - began_us) / 1e6);
    batch_records_.observe(static_cast<double>(changing));
  }
  publish(b);
}

void journal::drop_queue() {
  batch dropped;  // declared before the lock, so destroyed after it: their destructors may want to append
  const std::lock_guard lock(mutex_);
  std::swap(dropped, queue_);
  depth_.store(0, std::memory_order_relaxed);
}

void journal::fail(const std::exception& why) {
  if (failed_.exchange(true)) return;
  if (dynamic_cast<const storage::superseded*>(&why) != nullptr)
    telemetry::log(telemetry::level::info,
                   "leadership lost: the actors on this node stop, and the next leader continues from the last commit");
  else
    telemetry::log(telemetry::level::error, "the journal could not be written; the node stops and recovers from disk",
                   {{"reason", why.what()}});
  drop_queue();
  changed_.notify_one();
  if (on_failure_) on_failure_(why.what());
}

void journal::publish(batch& b) {
  const auto done = std::make_shared<committed_batch>();
  done->previous = durable_.load();
  done->records.reserve(b.steps.size());
  for (auto& s : b.steps)
    if (s.record) done->records.push_back(std::move(s.record));
  done->next = done->records.empty() ? done->previous : done->records.back()->sequence + done->records.back()->width();
  assert_that(done->records.empty() || done->records.front()->sequence >= done->previous, "records become durable in order");
  durable_.store(done->next, std::memory_order_release);

  for (const bool deferrable : {false, true}) {
    const process::wake_batch answers;
    for (const auto& w : b.waiters)
      if (w.deferrable == deferrable) w.tell();
  }
  if (done->records.empty()) return;
  const std::lock_guard lock(listeners_mutex_);
  for (const auto& [id, tell] : listeners_) tell(done);
}

}  // namespace crema::actors
