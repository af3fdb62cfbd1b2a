#include "core/feed/event_feed.hpp"

#include <algorithm>
#include <chrono>
#include <ctime>

#include "core/base/process/process.hpp"
#include "core/base/telemetry/log.hpp"

namespace crema::feed {

namespace {

constexpr std::int64_t tick_every_ms = 100, measure_every_ms = 1000, log_every_ms = 10'000;
constexpr std::int64_t counting_wait_ms = 5000;  // shorter than the clients' request timeouts

std::vector<topic_list::of_system> declarations_of(const std::vector<system_source>& systems) {
  std::vector<topic_list::of_system> all;
  all.reserve(systems.size());
  for (const auto& s : systems) all.push_back({&s.facade->system(), static_cast<std::uint32_t>(s.shards.size())});
  return all;
}

std::vector<feed_source*> first_shards_of(const std::vector<system_source>& systems) {
  std::vector<feed_source*> all;
  all.reserve(systems.size());
  for (const auto& s : systems) all.push_back(s.shards.front());
  return all;
}

}  // namespace

std::vector<std::uint32_t> system_source::led_shards() const {
  std::vector<std::uint32_t> led;
  for (std::uint32_t i = 0; i < shards.size(); ++i)
    if (shards[i]->term() != 0) led.push_back(i);
  return led;
}

event_feed::event_feed(feed_settings settings, std::vector<system_source> systems, telemetry::metrics& metrics,
                       std::function<std::int64_t()> steady_ms, bool has_thread)
    : settings_(std::move(settings)),
      systems_(std::move(systems)),
      steady_ms_(std::move(steady_ms)),
      has_thread_(has_thread),
      topics_(declarations_of(systems_), settings_.aliases),
      sent_(metrics.make_counter("crema_feed_events_total", "Events sent to Kafka clients, to groups by HTTP, and to subscriptions")),
      lag_(metrics.make_gauge("crema_feed_lag_events", "Largest lag of any consumer group, in events")),
      groups_(settings_, first_shards_of(systems_)) {
  for (const auto& s : systems_) {
    auto& of_system = indexes_.emplace_back();
    const auto shards = static_cast<std::uint32_t>(s.shards.size());
    for (std::uint32_t i = 0; i < shards; ++i) of_system.emplace_back(*s.shards[i], s.facade->system().catalog().contexts, i, shards);
  }
  for (const auto& t : topics_.all())
    if (t.is_merged()) merged_.try_emplace(key_of_merged(t), t, systems_[t.system]);
}

event_feed::merged_partition::merged_partition(const topic& t, const system_source& system)
    : of(t),
      source(system.shards, t.shards_of(0)),
      index(source, t.declared->catalog().contexts, 0, 1, shard_index::default_stride, t.shards) {}

void event_feed::mailbox::add(task work) {
  if (const lock_guard lock(mutex); !stops) tasks.push_back(std::move(work));
  changed.notify_one();
}

void event_feed::mailbox::notify_of_events() {
  if (const lock_guard lock(mutex); std::exchange(has_events, true)) return;
  changed.notify_one();
}

void event_feed::post(task work) {
  std::call_once(started_, [this] { start(); });
  mailbox_->add(std::move(work));
}

std::function<void(event_feed::task)> event_feed::poster() const { return std::bind_front(&mailbox::add, mailbox_); }

std::string event_feed::listener_address() const {
  const lock_guard lock(mailbox_->mutex);
  return mailbox_->listener_address;
}

void event_feed::set_listener_address(std::string address) {
  const lock_guard lock(mailbox_->mutex);
  mailbox_->listener_address = std::move(address);
}

void event_feed::end_waits() {
  const lock_guard lock(mailbox_->mutex);
  mailbox_->ends_waits = true;  // the feed's thread notices this at its next tick
}

void event_feed::stop() {
  std::call_once(started_, [] {});
  std::vector<task> dropped;
  {
    const lock_guard lock(mailbox_->mutex);
    mailbox_->stops = true;
    dropped.swap(mailbox_->tasks);
  }
  mailbox_->changed.notify_one();
  if (thread_.joinable()) thread_.join();
  subscriptions_.clear();
  waiters_.clear();
}

bool event_feed::is_down(std::size_t system, std::size_t shard) const {
  const auto* const others = systems_[system].facade->shard(shard).others();
  return others != nullptr && others->is_down();
}

bool event_feed::is_down(const topic& t, std::uint32_t partition) const {
  const auto shards = t.shards_of(partition);
  for (auto shard = shards.first; shard < shards.end(); ++shard)
    if (is_down(t.system, shard)) return true;
  return false;
}

// Whether the feed can read a shard now. It cannot if this node has no data of the shard yet (the timeline id is empty), or if the shard's
// microservice is down. A shard on another node is readable only while it has a leader, because waiting for a leader would block all
// consumers.
bool event_feed::is_readable(std::size_t system, std::size_t shard) const {
  const auto& facade = systems_[system].facade->shard(shard);
  return !facade.timeline().empty() && !is_down(system, shard) && (!facade.queries_wait({}) || facade.others()->has_leader());
}

bool event_feed::is_readable(const merged_partition& merged) const {
  const auto shards = merged.of.shards_of(0);
  for (auto shard = shards.first; shard < shards.end(); ++shard)
    if (!is_readable(merged.of.system, shard)) return false;
  return true;
}

// The result is part of the keys of stored checkpoints, so its computation is FROZEN (must never change).
std::string event_feed::timeline_of(const topic& t, std::uint32_t partition) const {
  const auto shards = t.shards_of(partition);
  std::string all;
  for (auto shard = shards.first; shard < shards.end(); ++shard) {
    const auto own = timeline_of_shard(t, shard);
    if (own.empty()) return {};
    all += own;
  }
  return shards.count == 1 ? all : std::to_string(placement_hash(std::string_view(all)));
}

void event_feed::start() {
  const auto subscribe = [this] {
    for (const auto& s : systems_) subscriptions_.push_back(s.facade->subscribe([to = mailbox_] { to->notify_of_events(); }));
  };
  if (!has_thread_) return subscribe();
  thread_ = std::thread([this, subscribe] {
    process::name_thread("event feed");
    subscribe();
    while (auto next = next_turn()) run(std::move(*next));
  });
}

bool event_feed::run_due() {
  auto next = next_turn();
  if (next) run(std::move(*next));
  return next.has_value();
}

void event_feed::run(turn next) {
  // Read the clock before running the tasks, and check the consumers' session timeouts against that time. With a later time, slow tasks
  // could expire the session of a consumer whose heartbeat is still waiting in the queue.
  const auto began_ms = now_ms();
  if (follow_timelines() || next.counts) guarded([this] { count(); });
  for (auto& work : next.tasks) guarded(std::exchange(work, nullptr));
  if (began_ms >= tick_at_ms_) guarded([&] { tick(began_ms); });
  wake_waiters(next.ends_waits);
}

std::optional<event_feed::turn> event_feed::next_turn() {
  auto until_ms = tick_at_ms_;
  for (const auto& w : waiters_) until_ms = std::min(until_ms, w.until_ms);
  auto& m = *mailbox_;
  for (unique_lock lock(m.mutex); !m.stops;) {
    const auto now = now_ms(), due_ms = m.has_events ? std::min(until_ms, count_at_ms_) : until_ms;
    if (now >= due_ms || !m.tasks.empty())
      return turn{std::exchange(m.tasks, {}), now >= count_at_ms_ && std::exchange(m.has_events, false), m.ends_waits};
    if (!has_thread_) break;
    m.changed.wait_for(lock, std::chrono::milliseconds(due_ms - now));
  }
  return std::nullopt;
}

// Returns true if a shard has been restored or recovered (its timeline has changed), so that its events must be indexed again.
bool event_feed::follow_timelines() {
  bool has_changed = false;
  for (std::size_t s = 0; s < systems_.size(); ++s)
    for (std::size_t shard = 0; shard < indexes_[s].size(); ++shard)
      has_changed = indexes_[s][shard].follow(systems_[s].facade->shard(shard).timeline()) || has_changed;
  for (auto& [key, merged] : merged_) {
    const auto timeline = timeline_of(merged.of, 0);
    if (timeline.empty()) continue;
    merged.source.follow(timeline);
    if (merged.index.follow(timeline)) {
      merged.is_loaded = false;
      has_changed = true;
    }
  }
  is_indexed_ = is_indexed_ && !has_changed;
  return has_changed;
}

// Indexes (counts) new events, which makes them visible to consumers. The pause between two calls makes batches larger under load. The
// first event after a quiet period is indexed immediately.
void event_feed::count() {
  counted_ms_ = now_ms();
  count_at_ms_ = counted_ms_ + pace_.pause_ms(false);
  bool is_whole = true;
  for (std::size_t s = 0; s < systems_.size(); ++s)
    for (std::size_t shard = 0; shard < indexes_[s].size(); ++shard) {
      const auto& facade = systems_[s].facade->shard(shard);
      auto& index = indexes_[s][shard];
      // Read a remote shard only if its leader has announced new events.
      if (!is_readable(s, shard) || (facade.queries_wait({}) && facade.next_offset() <= index.counted())) continue;
      guarded([&] { is_whole = index.count() && is_whole; });
    }
  for (auto& entry : merged_) guarded([&] { is_whole = count_merged(entry.second) && is_whole; });
  if (is_whole) return;
  count_at_ms_ = 0;
  mailbox_->notify_of_events();
}

// The total number of events that the indexes of the partition's shards have counted.
std::uint64_t event_feed::events_to_merge(const merged_partition& merged) const {
  const auto shards = merged.of.shards_of(0);
  std::uint64_t events = 0;
  for (auto shard = shards.first; shard < shards.end(); ++shard) events += indexes_[merged.of.system][shard].events_from({}, 0);
  return events;
}

// Indexes the events of a partition that merges several shards. An event gets its offset only when no shard can still record an earlier
// event. An idle shard would delay this, so it is asked to advance its watermark, which is the lowest sequence at which the shard may still
// append a record. Returns false if more events can be indexed immediately.
bool event_feed::count_merged(merged_partition& merged) {
  const auto is_behind = [&] { return merged.index.events_from({}, 0) < events_to_merge(merged); };
  if (!is_readable(merged) || (merged.is_loaded && !is_behind())) return true;
  auto& facade = *systems_[merged.of.system].facade;
  const auto& context = merged.of.context;
  const auto horizon = facade.stream_end({.context = context}).from;
  const auto shards = merged.of.shards_of(0);
  std::vector<std::uint64_t> ends;
  for (auto shard = shards.first; shard < shards.end(); ++shard) ends.push_back(facade.shard(shard).next_offset());
  merged.source.extend(horizon, ends);
  const bool is_whole = merged.index.count();
  merged.is_loaded = true;
  if (!is_whole || !is_behind() || merged.raises_watermarks->exchange(true)) return is_whole;
  query_scope stream{.is_stream = true};
  if (context) stream.collection = collection_ref{false, *context};
  facade.await_linearizable_of(stream, [to = mailbox_, raises = merged.raises_watermarks](const std::optional<rejection>& rejected) {
    *raises = false;
    if (!rejected) to->notify_of_events();  // on failure, do nothing: a new leader or the next reader restarts the indexing
  });
  return true;
}

void event_feed::tick(std::int64_t at_ms) {
  tick_at_ms_ = at_ms + tick_every_ms;
  pace_.record_cpu_time(at_ms, std::clock() / (CLOCKS_PER_SEC / 1000));
  groups_.tick(at_ms);
  if (at_ms < measure_at_ms_) return;
  measure_at_ms_ = at_ms + measure_every_ms;
  std::uint64_t most = 0;
  for (const auto& [name, g] : groups_.all()) {
    std::uint64_t lag = 0;
    for (const auto& t : topics_.all()) lag += lag_of(g, t).value_or(0);
    most = std::max(most, lag);
  }
  lag_.set(static_cast<double>(most));
}

std::optional<std::uint64_t> event_feed::lag_of(const consumer_group& g, const topic& t) {
  if (!g.has_committed(t) && !g.is_reading(t)) return std::nullopt;
  std::uint64_t lag = 0;
  for (std::uint32_t p = 0; p < t.partitions(); ++p) lag += events_from(t, p, g.next_of(t, p));
  return lag;
}

void event_feed::await(std::int64_t wait_ms, std::function<bool()> ready, std::function<void(bool)> done) {
  if (ready()) return done(true);
  waiters_.push_back({now_ms() + wait_ms, std::move(ready), std::move(done)});
}

void event_feed::wake_waiters(bool all) {
  const auto now = now_ms();
  for (auto w = waiters_.begin(); w != waiters_.end();) {
    bool is_ready = false;
    guarded([&] { is_ready = w->ready(); });
    const bool ends = is_ready || all || now >= w->until_ms;
    if (ends) guarded([&] { w->done(is_ready); });
    w = ends ? waiters_.erase(w) : std::next(w);
  }
}

// Only a cluster node can lag behind acknowledged changes, and a cluster serves only one system. So it is enough to check the first system.
void event_feed::await_linearizable(std::function<void(bool)> done, const std::function<bool()>& is_enough) {
  auto& facade = *systems_.front().facade;
  if (!facade.may_lag()) return await_counted(std::move(done), is_enough);
  facade.await_available_shards({}, [this, to = mailbox_, done = std::move(done), is_enough](const result<shard_mask>& missing) {
    to->add([this, done, missing, is_enough] {
      bool failed = !missing;
      for (std::size_t shard = 0; !failed && shard < indexes_.front().size(); ++shard) failed = (*missing)[shard] && !is_down(0, shard);
      failed ? done(false) : await_counted(done, is_enough);
    });
  });
}

void event_feed::await_counted(std::function<void(bool)> done, const std::function<bool()>& is_enough) {
  std::vector<std::pair<const shard_index*, std::uint64_t>> goals;
  for (std::size_t s = 0; s < systems_.size(); ++s)
    for (std::size_t shard = 0; shard < indexes_[s].size(); ++shard)
      if (!is_down(s, shard)) goals.emplace_back(&indexes_[s][shard], systems_[s].facade->shard(shard).next_offset());
  // A partition that merges several shards is up to date when it has as many events as those shards together. That total is known only
  // after the shards' own indexes are up to date.
  const auto is_merged = [this, events = std::make_shared<std::map<merged_key, std::uint64_t>>()](const auto& entry) {
    const auto& merged = entry.second;
    if (is_down(merged.of, 0)) return true;
    return merged.is_loaded && merged.index.events_from({}, 0) >= events->try_emplace(entry.first, events_to_merge(merged)).first->second;
  };
  const auto is_reached = [this, goals, is_merged] {
    const bool all = std::all_of(goals.begin(), goals.end(), [](const auto& g) { return g.first->counted() >= g.second; }) &&
                     std::all_of(merged_.begin(), merged_.end(), is_merged);
    is_indexed_ = is_indexed_ || all;
    return all;
  };
  if (!is_reached()) {
    count_at_ms_ = std::min(count_at_ms_, counted_ms_ + pace_.pause_ms(true));
    mailbox_->notify_of_events();  // restarts the indexing, even if the previous attempt failed
  }
  await(
      counting_wait_ms, [is_reached, is_enough] { return is_reached() || (is_enough && is_enough()); }, std::move(done));
}

void event_feed::guarded(const task& work) {
  try {
    work();
  } catch (const std::exception& e) {
    if (now_ms() < log_at_ms_) return;
    log_at_ms_ = now_ms() + log_every_ms;
    telemetry::log(telemetry::level::error, "a task of the event feed failed; consumers will retry", {{"reason", e.what()}});
  }
}

}  // namespace crema::feed
