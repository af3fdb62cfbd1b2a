#include "http/handlers/pending_rows.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/telemetry/log.hpp"
#include "http/resources/rows.hpp"

namespace crema::http {

class pending_rows::shard_follower : public std::enable_shared_from_this<shard_follower> {
 public:
  using aggregate = std::pair<std::uint16_t, std::uint64_t>;  // context and id

  struct entry final : waiter {
    std::shared_ptr<shard_follower> owner;
    // The owner's mutex guards this member and the members below it.
    std::optional<std::multimap<aggregate, entry*>::iterator> place;
    stored_row row;
    bool was_read = false;  // the row has been seen, so a missing row now means that it was removed
    result_handler done;

    ~entry() override {
      const lock_guard lock(owner->mutex_);
      if (place) owner->waiters_.erase(*place);
    }
    stored_row latest() const override {
      const lock_guard lock(owner->mutex_);
      return row;
    }
  };

  shard_follower(shard_facade& shard, executor run) : shard_(shard), run_(std::move(run)) {}

  // Registers a waiter, and then reads its row. In this order, no commit can be missed.
  std::unique_ptr<waiter> add(aggregate of, stored_row known, bool is_readable, result_handler done) {
    auto added = std::make_unique<entry>();
    added->owner = shared_from_this();
    added->row = std::move(known);
    added->was_read = is_readable;
    added->done = std::move(done);
    {
      const lock_guard lock(mutex_);
      added->place = waiters_.emplace(of, added.get());
    }
    read_row(of);
    return added;
  }

  // Called after a commit. Schedules a pass that reads the changed rows for which requests are waiting, unless a pass is already running or
  // queued.
  void wake() {
    {
      const lock_guard lock(mutex_);
      if (waiters_.empty()) return;
      has_updates_ = true;
      if (std::exchange(is_running_, true)) return;
    }
    schedule();
  }

 private:
  static constexpr std::uint32_t events_per_pass = 1000;
  // The assumed cost of reading one row from another node, in units of reading one event. It is used to choose between reading all awaited
  // rows and reading the new events.
  static constexpr std::uint64_t events_per_remote_row = 16;

  void schedule() {
    run_([self = shared_from_this()] { self->run_pass(); }, shard_.queries_wait({}));
  }

  void run_pass() {
    try {
      for (const auto& changed : collect_changed()) read_row(changed);
    } catch (const std::exception& e) { note_failure(e.what()); }
    {
      const lock_guard lock(mutex_);
      if (is_running_ = has_updates_; !is_running_) return;
    }
    schedule();
  }

  // Returns the aggregates that have waiters and may have changed since the last pass.
  std::vector<aggregate> collect_changed() {
    unique_lock lock(mutex_);
    has_updates_ = false;
    const auto from = next_offset_;
    const bool has_failed = std::exchange(has_failed_, false);
    lock.unlock();
    const auto end = shard_.next_offset();
    const auto row_cost = shard_.queries_wait({}) ? events_per_remote_row : 1;
    std::vector<aggregate> changed;
    lock.lock();
    if (has_failed || from + waiters_.size() * row_cost <= end) {
      for (const auto& [of, ignored] : waiters_) changed.push_back(of);
      next_offset_ = end;
    } else {
      lock.unlock();
      event_query query;
      query.from = from;
      query.limit = query.scan_limit = events_per_pass;
      const auto page = shard_.events(query);
      lock.lock();
      for (const auto& e : page.events)
        if (waiters_.contains({e.context, e.id})) changed.emplace_back(e.context, e.id);
      has_updates_ = has_updates_ || (!page.at_end && page.next > from);
      next_offset_ = page.next;
    }
    lock.unlock();
    std::ranges::sort(changed);
    changed.erase(std::unique(changed.begin(), changed.end()), changed.end());
    return changed;
  }

  void read_row(aggregate of) try {
    const collection_ref rows{false, of.first};
    if (!shard_.queries_wait({})) return on_row_read(of, shard_.get(rows, of.second));
    shard_.fetch(rows, of.second, [weak = weak_from_this(), of](const result<std::optional<stored_row>>& row, shard_mask) {
      if (const auto self = weak.lock()) row ? self->on_row_read(of, *row) : self->note_failure(row.why().detail);
    });
  } catch (const std::exception& e) { note_failure(e.what()); }

  // Notes that a row could not be read, so that all awaited rows are read again after the next commit. Until then, each waiter keeps its
  // last known state.
  void note_failure(const std::string& why) {
    telemetry::log(telemetry::level::debug, "a row that a request waits for could not be read", {{"reason", why}});
    const lock_guard lock(mutex_);
    has_failed_ = true;
  }

  void on_row_read(aggregate of, const std::optional<stored_row>& row) {
    const auto& context = shard_.system().contexts[of.first];
    const bool is_pending = row && satisfies(*row, context, "pending", context.is_pending);
    std::vector<result_handler> to_notify;
    {
      const lock_guard lock(mutex_);
      for (auto [at, end] = waiters_.equal_range(of); at != end;) {
        auto& w = *(at++)->second;
        if (row ? row->version < w.row.version : !w.was_read) continue;  // ignore a read that is older than what the waiter already knows
        w.was_read = true;
        if (row) w.row = *row;
        if (is_pending) continue;
        to_notify.push_back(std::move(w.done));
        waiters_.erase(*std::exchange(w.place, std::nullopt));
      }
    }
    for (const auto& done : to_notify) done(row);
  }

  shard_facade& shard_;
  const executor run_;
  mutex mutex_;
  std::multimap<aggregate, entry*> waiters_ GUARDED_BY(mutex_);
  std::uint64_t next_offset_ GUARDED_BY(mutex_) = 0;  // the events before this offset have been checked for all waiters
  bool is_running_ GUARDED_BY(mutex_) = false, has_updates_ GUARDED_BY(mutex_) = false, has_failed_ GUARDED_BY(mutex_) = false;
};

std::unique_ptr<pending_rows::waiter> pending_rows::wait(system_facade& facade, const context_declaration& context, stored_row known,
                                                         bool is_readable, const executor& run, result_handler done) {
  const shard_follower::aggregate of{context.index, known.id};
  auto& shard = facade.owning_shard(of.first, of.second);
  unique_lock lock(mutex_);
  auto& followed = shards_[&shard];
  if (!followed.follower) followed.follower = std::make_shared<shard_follower>(shard, run);
  const auto follower = followed.follower;
  if (!followed.wakes && !is_stopped_) followed.wakes = shard.subscribe([follower] { follower->wake(); });
  lock.unlock();
  return follower->add(of, std::move(known), is_readable || !facade.may_lag(), std::move(done));
}

void pending_rows::stop() {
  const lock_guard lock(mutex_);
  is_stopped_ = true;
  for (auto& [shard, followed] : shards_) followed.wakes.reset();
}

}  // namespace crema::http
