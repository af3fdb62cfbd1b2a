#include "app/backup/continuous_backup.hpp"

#include <condition_variable>
#include <nlohmann/json.hpp>

#include "app/backup/encrypted_store.hpp"
#include "app/backup/s3_store.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"
#include "core/encoding/json.hpp"
#include "core/reports/health_report.hpp"
#include "storage/backup/directory_store.hpp"
#include "storage/backup/interruptible_store.hpp"
#include "storage/kv/directory/data_directory.hpp"

namespace crema::offsite {

namespace {

using namespace std::chrono_literals;

constexpr auto send_interval = storage::backup_scheduler::send_interval;
constexpr std::chrono::milliseconds late_after = 1min, shutdown_wait = 5s;

std::unique_ptr<storage::object_store> open_plain_store(const backup_settings& settings, std::uint64_t reserve_bytes,
                                                        const std::stop_token& stop) {
  if (settings.url.starts_with(s3_store::scheme)) return std::make_unique<s3_store>(settings, stop);
  if (settings.url.find("://") != std::string::npos) throw std::invalid_argument("backup.url must be a directory, or s3://BUCKET/PREFIX");
  return std::make_unique<storage::interruptible_store>(std::make_shared<storage::directory_store>(settings.url, reserve_bytes), stop);
}

}  // namespace

std::unique_ptr<storage::object_store> open_object_store(const backup_settings& settings, std::uint64_t reserve_bytes,
                                                         const std::stop_token& stop) {
  return std::make_unique<encrypted_store>(open_plain_store(settings, reserve_bytes, stop), settings.key_file);
}

void pause(std::chrono::milliseconds time, const std::stop_token& stop) {
  mutex unshared;
  unique_lock lock(unshared);
  std::condition_variable_any().wait_for(lock, stop, time, [] { return false; });
}

// Every system has a shard 0, so it is enough to claim that lease.
bool has_live_writer(storage::object_store& objects, const std::string& folder, const std::stop_token& stop) {
  using status = storage::writer_lease::status;
  storage::writer_lease lease(objects, folder, 0, process::random_number(), 0ms);
  for (const auto began = std::chrono::steady_clock::now(); !stop.stop_requested(); pause(send_interval / 4, stop)) {
    const auto passed = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
    const auto result = lease.hold(static_cast<std::uint64_t>(passed.count()));
    lease.release();
    if (result == status::acquired || result == status::refused) return result == status::refused;
  }
  throw storage::storage_error(storage::storage_errc::stopped, "the restore was stopped; it resumes at the next start");
}

// A backup directory may be on the node's own disk, and must not fill that disk. The backup therefore leaves `free_bytes_min_` of space
// free. This is the same amount of free space below which the write-ahead log stops retaining its old segments.
continuous_backup::continuous_backup(parts p)
    : parts_(std::move(p)),
      free_bytes_min_(storage::log_options_of(parts_.store).log.retention_free_bytes_min),
      objects_(open_object_store(parts_.settings, free_bytes_min_, aborting_.get_token())),
      scheduler_(scheduler_parts()),
      metrics_refresh_(parts_.metrics.add_refresh(
          [this, monitor = telemetry::job_monitor(parts_.metrics)]() mutable { monitor.update(jobs(scheduler_.covered().age_ms)); })) {}

storage::backup_scheduler::parts continuous_backup::scheduler_parts() {
  constexpr std::uint32_t attempts_for_each_part = 5;
  return {
      .objects = *objects_,
      .base_interval = parts_.settings.base_interval,
      .retention = parts_.settings.retention,
      .store = parts_.store,
      .folder = parts_.folder,
      .timeline = parts_.timeline,
      .shards = parts_.shards,
      .wall_ms = [this] { return parts_.time.wall().ms; },
      .steady_ms = [this] { return parts_.time.steady_ms(); },
      .retries = {attempts_for_each_part, process::random_number, [this](auto time, const auto&) { pause(time, stopping_.get_token()); }},
      .parallel_requests = parallel_requests,
      .system_end = parts_.system_end,
      .patience = parts_.patience};
}

void continuous_backup::start() {
  constexpr std::size_t threads_max = 3;
  const auto shards = parts_.shards.size();
  const auto pool = std::make_shared<process::loop_pool>(
      process::loop_pool::options{.name = "backup", .threads = std::min(shards, threads_max), .step_time_max = send_interval / 4});
  for (std::size_t shard = 0; shard < shards; ++shard) {
    std::filesystem::remove_all(parts_.shards[shard].directory / storage::base_backup_directory_name);
    scheduler_.follow_leadership(shard);
    auto ended = std::make_shared<std::promise<void>>();
    threads_.push_back(ended->get_future());
    const auto step = [this, shard, ended]() mutable {
      if (!ended) return process::event_loop::when_woken;
      const auto next = std::chrono::steady_clock::now() + send_interval;
      if (!stopping_.stop_requested()) {
        scheduler_.follow_commits(shard);
        return next;
      }
      // A node that ran only briefly may have become leader since the previous step, or may not have the lease yet.
      scheduler_.follow_commits(shard);
      if (scheduler_.awaits_lease(shard)) return std::chrono::steady_clock::now() + send_interval / 4;
      scheduler_.finish(shard);
      std::exchange(ended, nullptr)->set_value();
      return process::event_loop::when_woken;
    };
    senders_.emplace_back(pool->make_loop(step))->wake();
  }
  repeat_for_shards([this](std::size_t shard) { scheduler_.maintain(shard); });
  repeat_for_shards([this](std::size_t shard) { yield_disk_space(shard); });
}

void continuous_backup::repeat_for_shards(std::function<void(std::size_t)> work) {
  threads_.push_back(std::async(std::launch::async, [this, work = std::move(work)] {
    process::name_thread("backup");
    for (; !stopping_.stop_requested(); pause(send_interval / 4, stopping_.get_token()))
      for (std::size_t shard = 0; shard < parts_.shards.size(); ++shard) work(shard);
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

// A base backup works from a temporary copy of the shard's data file. This function deletes that copy if the disk is nearly full. It runs
// on a separate thread, because the threads that call the object store may hang.
void continuous_backup::yield_disk_space(std::size_t shard) {
  const auto copy = parts_.shards[shard].directory / storage::base_backup_directory_name / storage::data_file_name;
  std::error_code absent;
  if (std::filesystem::space(copy, absent).available < free_bytes_min_) std::filesystem::remove(copy, absent);
}

// Returns the backup's background jobs for health reports. If a base backup or the removal of expired objects has failed, the maintenance
// job is reported as overdue at once, because the next retry may be minutes away.
std::vector<telemetry::background_job> continuous_backup::jobs(std::optional<std::int64_t> age_ms) const {
  const auto errors = scheduler_.errors();
  telemetry::background_job commits{"backup", {}, -1ms, errors.commits};
  if (age_ms) commits = telemetry::job_with_age(commits.name, std::chrono::milliseconds(*age_ms), late_after, errors.commits);
  telemetry::background_job maintenance{"backup/maintenance", {}, {}, errors.maintenance};
  if (!errors.maintenance.empty()) maintenance.make_overdue();
  return {commits, maintenance};
}

void continuous_backup::add_health(health_report& to) const {
  const auto covered = scheduler_.covered();
  const auto all = jobs(covered.age_ms);
  for (const auto& d : all) to.add_job(d, parts_.time.wall());
  reports::backup_health shown{.shards = {covered.shards.begin(), covered.shards.end()}};
  if (const auto age = all.front().age) shown.age_ms = age->count();
  if (scheduler_.is_append_only()) shown.is_append_only = true;
  to.set(shown);
  if (const auto first = scheduler_.incomplete_erasure())
    to.conditions.push_back({condition_type::erasure_incomplete,
                             {},
                             "The store refuses to delete expired objects or their old versions. They may have the personal data of the "
                             "erasures since " +
                                 to_iso_text(*first) + "."});
}

}  // namespace crema::offsite
