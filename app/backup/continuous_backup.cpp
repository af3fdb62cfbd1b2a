#include "app/backup/continuous_backup.hpp"

#include <condition_variable>
#include <limits>
#include <nlohmann/json.hpp>

#include "app/backup/s3_store.hpp"
#include "base/process/process.hpp"
#include "base/telemetry/log.hpp"
#include "core/json.hpp"
#include "storage/backup/directory_store.hpp"
#include "storage/backup/interruptible_store.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/kv/directory/data_directory.hpp"

namespace crema::offsite {

namespace {

using namespace std::chrono_literals;

constexpr std::chrono::milliseconds send_interval = 1s, late_after = 1min, expiry_interval = 1h, shutdown_wait = 5s;

void repeat_until(const std::stop_token& stop, std::chrono::milliseconds interval, const std::function<void()>& work) {
  std::mutex unshared;
  std::unique_lock lock(unshared);
  while (!stop.stop_requested()) {
    const auto next = std::chrono::steady_clock::now() + interval;
    work();
    std::condition_variable_any().wait_until(lock, stop, next, [] { return false; });
  }
}

std::int64_t retry_delay_ms(std::uint32_t failures) { return actors::backoff(failures, 5s, 15min, process::random_number()).count(); }

// Returns the error, or an empty text. Only the first of a series is logged.
std::string attempt(const std::string& last_error, const std::function<void()>& work) try {
  work();
  return {};
} catch (const std::exception& e) {
  if (last_error.empty()) telemetry::log(telemetry::level::warn, "the continuous backup was interrupted", {{"reason", e.what()}});
  return e.what();
}

}  // namespace

std::unique_ptr<storage::object_store> open_object_store(const backup_settings& settings, std::uint64_t reserve_bytes,
                                                         std::stop_token stop) {
  if (settings.url.starts_with(s3_store::scheme)) return std::make_unique<s3_store>(settings, std::move(stop));
  if (settings.url.find("://") != std::string::npos) throw std::invalid_argument("backup.url must be a directory, or s3://BUCKET/PREFIX");
  return std::make_unique<storage::interruptible_store>(std::make_shared<storage::directory_store>(settings.url, reserve_bytes),
                                                        std::move(stop));
}

// A directory may be on the node's own disk, so it leaves as much space as retained log segments do.
continuous_backup::continuous_backup(parts p)
    : parts_(std::move(p)),
      writer_id_(process::random_number()),
      free_bytes_min_(storage::log_options_of(parts_.store).log.retention_free_bytes_min),
      objects_(open_object_store(parts_.settings, free_bytes_min_, aborting_.get_token())),
      shards_(parts_.shards.size()),
      metrics_refresh_(parts_.metrics.add_refresh(
          [this, age = parts_.metrics.make_gauge("crema_backup_age_seconds", "Age of the newest moment that can be restored"),
           failing = parts_.metrics.make_gauge("crema_backup_failing", "1 if the last upload, base backup or expiry has failed")] {
            const auto known = age_ms();
            age.set(known ? static_cast<double>(*known) / 1000 : std::numeric_limits<double>::infinity());
            failing.set(errors().empty() ? 0 : 1);
          })) {}

void continuous_backup::start() {
  constexpr std::size_t threads_max = 3, intervals_kept = 30;
  const auto pool = std::make_shared<process::loop_pool>(
      process::loop_pool::options{.name = "backup", .threads = std::min(shards_.size(), threads_max), .step_time_max = send_interval / 4});
  for (std::size_t shard = 0; shard < shards_.size(); ++shard) {
    std::filesystem::remove_all(parts_.shards[shard].directory / storage::base_backup_directory_name);
    follow_leadership(shard);
    const auto ended = std::make_shared<std::promise<void>>();
    threads_.push_back(ended->get_future());
    const auto step = [this, shard, ended, ends = std::deque<std::uint64_t>(intervals_kept, 0)]() mutable {
      if (ends.empty()) return process::event_loop::when_woken;
      const auto next = follow_commits(shard, ends);
      if (ends.empty()) ended->set_value();
      return next;
    };
    senders_.emplace_back(pool->make_loop(step))->wake();
  }
  repeat_for_shards([this](std::size_t shard) {
    expire(shard);
    send_base(shard);
  });
  repeat_for_shards([this](std::size_t shard) { yield_disk_space(shard); });
}

void continuous_backup::repeat_for_shards(std::function<void(std::size_t)> work) {
  threads_.push_back(std::async(std::launch::async, [this, work = std::move(work)] {
    process::name_thread("backup");
    repeat_until(stopping_.get_token(), send_interval / 4, [&] {
      for (std::size_t shard = 0; shard < shards_.size(); ++shard) work(shard);
    });
  }));
}

void continuous_backup::stop() {
  if (stopping_.request_stop()) aborts_at_ = std::chrono::steady_clock::now() + shutdown_wait;
  for (const auto& sender : senders_) sender->wake();
}

continuous_backup::~continuous_backup() {
  parts_.metrics.remove_refresh(metrics_refresh_);
  stop();
  for (const auto& thread : threads_) thread.wait_until(aborts_at_);
  aborting_.request_stop();
}

continuous_backup::shard_state continuous_backup::state_of(std::size_t shard) const {
  const std::lock_guard lock(mutex_);
  return shards_[shard];
}

// A follower keeps recent commits, so that it can continue the leader's chain after a failover. `ends`: of those that it held at each of
// the last calls; emptied by the last one.
process::instant continuous_backup::follow_commits(std::size_t shard, std::deque<std::uint64_t>& ends) {
  if (stopping_.stop_requested()) {
    state_of(shard).leadership.request_stop();
    send_commits(shard);
    ends.clear();
    return process::event_loop::when_woken;
  }
  const auto next = std::chrono::steady_clock::now() + send_interval;
  auto& commits = parts_.shards[shard].commits;
  follow_leadership(shard);
  send_commits(shard);
  if (!state_of(shard).writer) commits.drop_before(ends.front());
  ends.pop_front();
  ends.push_back(commits.held().end);
  return next;
}

void continuous_backup::follow_leadership(std::size_t shard) {
  const auto& from = parts_.shards[shard];
  const auto history = from.leads() ? parts_.history() : std::string();
  if (history.empty() == !state_of(shard).writer) return;
  state_of(shard).leadership.request_stop();
  send_commits(shard);  // there may be no next leader
  shard_state next;
  if (!history.empty())
    next.writer = std::make_shared<storage::backup_writer>(storage::backup_writer::parts{*objects_, parts_.folder, history, shard,
                                                                                         from.data, from.commits, from.directory,
                                                                                         parts_.store, process::random_number, writer_id_});
  const std::lock_guard lock(mutex_);
  shards_[shard] = std::move(next);
}

void continuous_backup::send_commits(std::size_t shard) {
  const auto before = state_of(shard);
  if (!before.writer) return;
  moment sent{parts_.time.steady_ms()};
  std::uint64_t common = 0;
  bool is_restorable = false;
  auto error = attempt(before.commits_error, [&] {
    if (shards_.size() > 1) sent.next_sequence = storage::next_sequence(*parts_.shards[shard].data.read());
    is_restorable = before.writer->send_commits(wall_ms());
    if (shards_.size() > 1) common = parts_.common_sequence();
  });
  const std::lock_guard lock(mutex_);
  auto& s = shards_[shard];
  const bool has_new_chain = error.empty() && s.is_restorable && !is_restorable;  // the store may have lost objects
  const bool is_back = error.empty() && !s.commits_error.empty() && !s.expiry_error.empty();
  if (has_new_chain || is_back) s.expires_at_ms = 0;
  s.commits_error = std::move(error);
  s.has_tried = true;
  s.is_restorable = is_restorable;
  if (!is_restorable) return;
  if (s.ahead && s.ahead->next_sequence <= common) s.complete_at_ms = std::exchange(s.ahead, std::nullopt)->steady_ms;
  if (sent.next_sequence <= common)
    s.complete_at_ms = sent.steady_ms;
  else if (!s.ahead)
    s.ahead = sent;
}

// Also while commits fail: it may make room in a full store.
void continuous_backup::expire(std::size_t shard) {
  const auto before = state_of(shard);
  const auto now_ms = parts_.time.steady_ms();
  const auto now = wall_ms();
  if (!before.has_tried || now_ms < before.expires_at_ms) return;
  std::optional<std::int64_t> complete_at_ms;
  const auto error = attempt(before.expiry_error, [&] {
    if (const auto until = before.writer->expire(now, parts_.settings.retention); until && *until <= now)
      complete_at_ms = now_ms - static_cast<std::int64_t>(now - *until);
  });
  const std::lock_guard lock(mutex_);
  auto& s = shards_[shard];
  if (s.writer != before.writer) return;
  if (error.empty() && !s.is_restorable) s.complete_at_ms = complete_at_ms;
  s.expiry_error = error;
  s.expiry_failures = error.empty() ? 0 : s.expiry_failures + 1;
  s.expires_at_ms = parts_.time.steady_ms() + (error.empty() ? expiry_interval.count() : retry_delay_ms(s.expiry_failures));
}

void continuous_backup::send_base(std::size_t shard) {
  const auto before = state_of(shard);
  if (!before.writer || parts_.time.steady_ms() < before.retries_at_ms || !before.commits_error.empty() ||
      !before.writer->needs_base(wall_ms(), parts_.settings.base_interval))
    return;
  const auto error = attempt(before.base_error, [&] { before.writer->send_base(wall_ms(), before.leadership.get_token()); });
  const std::lock_guard lock(mutex_);
  auto& s = shards_[shard];
  if (s.writer != before.writer) return;
  s.base_error = error;
  s.base_failures = error.empty() ? 0 : s.base_failures + 1;
  if (error.empty()) return;
  s.expires_at_ms = 0;  // removes its parts
  s.retries_at_ms = parts_.time.steady_ms() + retry_delay_ms(s.base_failures);
}

// The threads that talk to the store may hang.
void continuous_backup::yield_disk_space(std::size_t shard) {
  const auto copy = parts_.shards[shard].directory / storage::base_backup_directory_name / storage::data_file_name;
  std::error_code absent;
  if (std::filesystem::space(copy, absent).available < free_bytes_min_) std::filesystem::remove(copy, absent);
}

// Nothing: no restorable moment is known.
std::optional<std::int64_t> continuous_backup::age_ms() const {
  std::int64_t age = 0;
  for (std::size_t shard = 0; shard < shards_.size(); ++shard) {
    const auto s = state_of(shard);
    if (!s.writer && !parts_.shards[shard].leads()) continue;
    if (!s.complete_at_ms) return std::nullopt;
    age = std::max(age, parts_.time.steady_ms() - *s.complete_at_ms);
  }
  return age;
}

std::set<std::string> continuous_backup::errors() const {
  std::set<std::string> all;
  const std::lock_guard lock(mutex_);
  for (const auto& s : shards_)
    for (const auto& error : {s.commits_error, s.base_error, s.expiry_error})
      if (!error.empty()) all.insert("Backup: " + error);
  return all;
}

std::string continuous_backup::health() const {
  auto problems = errors();
  const auto age = age_ms();
  if (!age) problems.insert("The backup is not known to be restorable yet.");
  if (age > late_after.count()) problems.insert("The backup is " + std::to_string(*age / 1000) + " s behind.");
  nlohmann::json component{{"status", problems.empty() ? "UP" : "DEGRADED"}, {"problems", problems}};
  if (age) component["ageMs"] = *age;
  return dump_json(component);
}

}  // namespace crema::offsite
