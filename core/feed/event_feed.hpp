// The events of a process as topics with partitions, and the groups that read them. Start here. Kafka's protocol (modules/kafka/) and GET
// /events?group= (batches.hpp) both use it.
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

/// How long the feed pauses between two counts of new events. Each answer costs the node and its reader some time, however few events it
/// has. So the pause is longer while orders need the cores. Pure: times are passed in.
class pace {
 public:
  /// `settings` must outlive this object.
  pace(const feed_settings& settings, std::int64_t cores) : settings_(settings), cores_(cores) {}

  /// `used_ms`: the processor time of the whole process so far. What it has used since the last call decides until the next one.
  void note(std::int64_t now_ms, std::int64_t used_ms) noexcept {
    is_busy_ = 2 * (used_ms - used_ms_) > cores_ * (now_ms - noted_ms_);
    noted_ms_ = now_ms;
    used_ms_ = used_ms;
  }
  /// `is_urgent`: a request cannot go on before the next count, whether that finds events for it or not.
  std::int64_t pause_ms(bool is_urgent) const noexcept {
    return std::max(settings_.linger_ms, is_busy_ && !is_urgent ? settings_.busy_linger_ms : 0);
  }

 private:
  const feed_settings& settings_;
  const std::int64_t cores_;
  std::int64_t noted_ms_ = 0, used_ms_ = 0;
  bool is_busy_ = false;
};

/// All of it outlives event_feed::stop().
struct system_source {
  system_facade* facade = nullptr;
  std::vector<feed_source*> shards;

  /// The shards that this node currently leads. Thread-safe.
  std::vector<std::uint32_t> led_shards() const;
};

class event_feed {
 public:
  using task = std::function<void()>;

  /// `steady_ms`: the clock. Without a thread, the caller runs it by run_due(). Throws std::invalid_argument, which names the setting.
  event_feed(feed_settings settings, std::vector<system_source> systems, telemetry::metrics& metrics,
             std::function<std::int64_t()> steady_ms, bool has_thread = true);
  ~event_feed() { stop(); }

  const feed_settings& settings() const noexcept { return settings_; }
  const topic_list& topics() const noexcept { return topics_; }
  const std::vector<system_source>& systems() const noexcept { return systems_; }
  std::int64_t now_ms() const { return steady_ms_(); }
  /// Runs `work` on the feed's thread. Call only after the systems have started. Exceptions are logged. After stop(), work is dropped.
  void post(task work);
  /// In virtual time: does the work that is due. Returns false if there was none.
  bool run_due();
  /// As post(), for callbacks that may outlive the feed.
  std::function<void(task)> poster() const;
  /// Where consumers reach this node other than by HTTP: "app.example:9092". Empty: nowhere.
  std::string listener_address() const;
  void set_listener_address(std::string address);
  /// For shutdown: requests no longer wait for events.
  void end_waits();
  /// Ends the thread. Not from that thread.
  void stop();

  coordinator& groups() noexcept { return groups_; }
  shard_index& index_of(const topic& t, std::uint32_t partition) {
    return t.is_merged() ? merged_.at(key_of_merged(t)).index : indexes_[t.system][t.shard_of(partition)];
  }
  std::uint64_t end_of(const topic& t, std::uint32_t partition) { return index_of(t, partition).end_of(t.select(partition)); }
  /// As of shard_index.
  std::uint64_t events_from(const topic& t, std::uint32_t partition, std::uint64_t offset) {
    return index_of(t, partition).events_from(t.select(partition), offset);
  }
  bool is_beyond(const topic& t, std::uint32_t partition, std::uint64_t offset) {
    return index_of(t, partition).is_beyond(t.select(partition), offset);
  }
  /// Of the partition's shard, which may have been recovered alone. That of a merged partition changes with that of any of its shards.
  /// Empty if it is not known yet. Thread-safe.
  std::string history_of(const topic& t, std::uint32_t partition) const;
  std::string_view history_of_shard(const topic& t, shard_id shard) const { return systems_[t.system].facade->shard(shard).history(); }
  /// Whether the partition has events of a microservice that is down. It cannot be read then, and end_of() may be behind.
  bool is_down(const topic& t, std::uint32_t partition) const;
  /// Events of the topic that the group has not committed. Nothing: it does not read the topic.
  std::optional<std::uint64_t> lag_of(const consumer_group& g, const topic& t);
  /// Whether the indexes have caught up since the last recovery of a shard. Until then end_of() may be far behind.
  bool is_indexed() const noexcept { return is_indexed_; }
  /// `done(true)` once the indexes have every event that any node acknowledged before this call, except in microservices that are down.
  /// False: no majority can be reached, or counting takes long; ask again.
  void await_linearizable(std::function<void(bool)> done);
  /// `done(true)` as soon as `ready`, which is asked after each piece of work; `done(false)` after `wait_ms`.
  void await(std::int64_t wait_ms, std::function<bool()> ready, std::function<void(bool)> done);
  void count_sent(std::uint64_t events) const noexcept { sent_.add(static_cast<double>(events)); }

 private:
  struct mailbox {
    crema::mutex mutex;
    std::condition_variable changed;
    std::vector<task> tasks GUARDED_BY(mutex);
    bool has_events GUARDED_BY(mutex) = true;  // that are not counted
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
  // The single partition of the topics that merge the same shards.
  struct merged_partition {
    merged_partition(const topic& t, const system_source& system);

    const topic& of;  // one of those topics
    merged_source source;
    shard_index index;
    bool is_loaded = false;  // the index has counted once in this history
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
  bool follow_histories();
  void count();
  void tick(std::int64_t at_ms);
  void wake_waiters(bool all);
  void await_counted(std::function<void(bool)> done);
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
  std::int64_t count_at_ms_ = 0, tick_at_ms_ = 0, measure_at_ms_ = 0, log_at_ms_ = 0;  // not before
  std::vector<std::unique_ptr<subscription>> subscriptions_;
  std::once_flag started_;
  std::thread thread_;
};

}  // namespace crema::feed
