// The event feed presents a process's events as topics with partitions, and manages the consumer groups that read them. Start here. The
// Kafka protocol (modules/kafka/) and GET /events?group= (batches.hpp) both use it.
//
// An event's offset in its partition is found by counting the earlier events (see shard_index). Consumers see a new event once the feed has
// counted it.
//
// One thread does all the work, in short tasks, and may block on the disk. So consumers use at most one core, and no locks are needed. The
// thread starts with the first task, so an unused feed costs nothing.
#pragma once

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <tuple>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/feed/group.hpp"
#include "core/feed/merged_source.hpp"
#include "core/feed/settings.hpp"
#include "core/feed/topics.hpp"
#include "core/ports/system_facade.hpp"

namespace crema::feed {

/// Decides how long the event feed waits before it picks up new events for its consumers. Each response has a fixed cost for the node and
/// the consumer. So while the process is busy, the feed waits longer and sends larger batches. This class reads no clock; the caller passes
/// in the times.
class pace {
 public:
  /// `settings` must outlive this object.
  pace(const feed_settings& settings, std::int64_t cores) : settings_(settings), cores_(cores) {}

  /// Records the CPU time (`used_ms`) that the whole process has used so far. The process counts as busy until the next call if it has used
  /// more than half of the cores since the previous call.
  void record_cpu_time(std::int64_t now_ms, std::int64_t used_ms) noexcept {
    is_busy_ = 2 * (used_ms - used_ms_) > cores_ * (now_ms - sampled_ms_);
    sampled_ms_ = now_ms;
    used_ms_ = used_ms;
  }
  /// The time to wait before the feed next indexes (counts) new events. Set `is_urgent` if a request is blocked until the index is up to
  /// date, whether or not there are new events for that request.
  std::int64_t pause_ms(bool is_urgent) const noexcept {
    return std::max(settings_.linger_ms, is_busy_ && !is_urgent ? settings_.busy_linger_ms : 0);
  }

 private:
  const feed_settings& settings_;
  const std::int64_t cores_;
  std::int64_t sampled_ms_ = 0, used_ms_ = 0;
  bool is_busy_ = false;
};

/// One system whose events the feed serves. The objects must stay alive until event_feed::stop() has returned.
struct system_source {
  system_facade* facade = nullptr;
  std::vector<feed_source*> shards;

  /// The shards that this node currently leads. Thread-safe.
  std::vector<std::uint32_t> led_shards() const;
};

class event_feed {
 public:
  using task = std::function<void()>;

  /// `steady_ms` is the clock. If `has_thread` is false, the caller drives the feed by calling run_due(). Throws std::invalid_argument for
  /// an invalid setting, and names the setting.
  event_feed(feed_settings settings, std::vector<system_source> systems, telemetry::metrics& metrics,
             std::function<std::int64_t()> steady_ms, bool has_thread = true);
  ~event_feed() { stop(); }

  const feed_settings& settings() const noexcept { return settings_; }
  const topic_list& topics() const noexcept { return topics_; }
  const std::vector<system_source>& systems() const noexcept { return systems_; }
  std::int64_t now_ms() const { return steady_ms_(); }
  /// Runs `work` on the feed's thread. Call only after the systems have started. Exceptions are logged. After stop(), work is dropped.
  void post(task work);
  /// Does the work that is due, for a feed without a thread that runs in virtual time. Returns false if there was no work.
  bool run_due();
  /// Returns a function that works like post(), and is safe to call after the feed has been destroyed.
  std::function<void(task)> poster() const;
  /// The address at which consumers reach this node with a protocol other than HTTP, such as "app.example:9092". Empty if there is none.
  std::string listener_address() const;
  void set_listener_address(std::string address);
  /// Makes waiting and future requests return without waiting for events. Called at shutdown.
  void end_waits();
  /// Stops the feed's thread. Must not be called on that thread.
  void stop();

  coordinator& groups() noexcept { return groups_; }
  shard_index& index_of(const topic& t, std::uint32_t partition) {
    return t.is_merged() ? merged_.at(key_of_merged(t)).index : indexes_[t.system][t.shard_of(partition)];
  }
  std::uint64_t end_of(const topic& t, std::uint32_t partition) { return index_of(t, partition).end_of(t.select(partition)); }
  /// How many events of the partition have this offset or a later offset.
  std::uint64_t events_from(const topic& t, std::uint32_t partition, std::uint64_t offset) {
    return index_of(t, partition).events_from(t.select(partition), offset);
  }
  bool is_beyond(const topic& t, std::uint32_t partition, std::uint64_t offset) {
    return index_of(t, partition).is_beyond(t.select(partition), offset);
  }
  /// The timeline of the partition's shard: an id that changes with each restore or recovery of that shard. For a partition that merges
  /// several shards, the result changes whenever the timeline of any of them changes. Empty if the timeline is not known yet. Thread-safe.
  std::string timeline_of(const topic& t, std::uint32_t partition) const;
  std::string_view timeline_of_shard(const topic& t, shard_id shard) const { return systems_[t.system].facade->shard(shard).timeline(); }
  /// Whether the partition has events of a microservice that is down. Such a partition cannot be read, and its end_of() may be out of date.
  bool is_down(const topic& t, std::uint32_t partition) const;
  /// The number of the topic's events that the group has not committed yet. Returns nullopt if the group does not read the topic.
  std::optional<std::uint64_t> lag_of(const consumer_group& g, const topic& t);
  /// Whether the indexes have caught up since the last recovery of a shard. Until then end_of() may be far behind.
  bool is_indexed() const noexcept { return is_indexed_; }
  /// Calls `done(true)` once the indexes have every event that any node acknowledged before this call, except the events of microservices
  /// that are down. Calls `done(false)` if no majority can be reached or counting takes too long; the caller may then try again.
  /// If `is_enough` returns true, the wait ends before all events are counted.
  void await_linearizable(std::function<void(bool)> done, const std::function<bool()>& is_enough = {});
  /// Calls `done(true)` as soon as `ready` returns true, or `done(false)` after `wait_ms`. `ready` is checked after each iteration of the
  /// feed's loop.
  void await(std::int64_t wait_ms, std::function<bool()> ready, std::function<void(bool)> done);
  void count_sent(std::uint64_t events) const noexcept { sent_.add(static_cast<double>(events)); }

 private:
  struct mailbox {
    crema::mutex mutex;
    std::condition_variable changed;
    std::vector<task> tasks GUARDED_BY(mutex);
    bool has_events GUARDED_BY(mutex) = true;  // whether there may be new events that the feed has not indexed yet
    bool ends_waits GUARDED_BY(mutex) = false, stops GUARDED_BY(mutex) = false;
    std::string listener_address GUARDED_BY(mutex);

    void add(task work);
    void notify_of_events();
  };
  struct waiter {
    std::int64_t until_ms;
    std::function<bool()> ready;
    std::function<void(bool)> done;
  };
  struct turn {
    std::vector<task> tasks;
    bool counts, ends_waits;
  };
  // A partition that merges the events of several shards. All topics that merge the same shards share this object.
  struct merged_partition {
    merged_partition(const topic& t, const system_source& system);

    const topic& of;  // any one of the topics
    merged_source source;
    shard_index index;
    bool is_loaded = false;  // whether `index` has been updated at least once since the last restore or recovery
    const std::shared_ptr<std::atomic<bool>> raises_watermarks = std::make_shared<std::atomic<bool>>(false);
  };
  using merged_key = std::tuple<std::size_t, shard_id, shard_id>;  // the system, its first shard, and the number of shards
  static merged_key key_of_merged(const topic& t) noexcept { return {t.system, t.shards_of(0).first, t.shards_of(0).count}; }

  bool is_down(std::size_t system, std::size_t shard) const;
  bool is_readable(std::size_t system, std::size_t shard) const;
  bool is_readable(const merged_partition& merged) const;
  std::uint64_t events_to_merge(const merged_partition& merged) const;
  bool count_merged(merged_partition& merged);
  void start();
  void run(turn next);
  std::optional<turn> next_turn();
  bool follow_timelines();
  void count();
  void tick(std::int64_t at_ms);
  void wake_waiters(bool all);
  void await_counted(std::function<void(bool)> done, const std::function<bool()>& is_enough);
  void guarded(const task& work);

  const feed_settings settings_;
  const std::vector<system_source> systems_;
  const std::function<std::int64_t()> steady_ms_;
  const bool has_thread_;
  const topic_list topics_;
  const telemetry::counter sent_;
  const telemetry::gauge lag_;
  const std::shared_ptr<mailbox> mailbox_ = std::make_shared<mailbox>();
  coordinator groups_;
  std::vector<std::vector<shard_index>> indexes_;  // by system and shard
  std::map<merged_key, merged_partition> merged_;
  std::list<waiter> waiters_;
  pace pace_{settings_, process::available_cores()};
  bool is_indexed_ = false;
  std::int64_t counted_ms_ = 0;
  std::int64_t count_at_ms_ = 0, tick_at_ms_ = 0, measure_at_ms_ = 0, log_at_ms_ = 0;  // the earliest time for each activity
  std::vector<std::unique_ptr<subscription>> subscriptions_;
  std::once_flag started_;
  std::thread thread_;
};

}  // namespace crema::feed
