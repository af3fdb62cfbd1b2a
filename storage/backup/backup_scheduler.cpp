#include "storage/backup/backup_scheduler.hpp"

namespace crema::storage {

namespace {

constexpr std::size_t intervals_kept_by_followers = 30;

// Runs `work`. Returns the text of its exception, or an empty string if it succeeds.
std::string attempt(const std::function<void()>& work) try {
  work();
  return {};
} catch (const std::exception& e) { return e.what(); }

}  // namespace

backup_scheduler::backup_scheduler(parts p)
    : parts_(std::move(p)),
      last_changes_(parts_.shards.size(), std::deque<std::uint64_t>(intervals_kept_by_followers, 0)),
      shards_(parts_.shards.size()) {}

backup_scheduler::shard_state backup_scheduler::state_of(std::size_t shard) const {
  const lock_guard lock(mutex_);
  return shards_[shard];
}

std::int64_t backup_scheduler::retry_delay_ms(std::uint32_t failures) const {
  return process::backoff(failures, std::chrono::seconds(5), std::chrono::minutes(15), parts_.retries.random()).count();
}

// A follower uploads nothing, but keeps its recent commits, because the leader may not have uploaded them yet. After a failover, the new
// leader can then continue the backup without a new base backup.
void backup_scheduler::follow_commits(std::size_t shard) {
  follow_leadership(shard);
  send_commits(shard, false);
  auto& commits = parts_.shards[shard].commits;
  auto& last_changes = last_changes_[shard];
  const auto held = commits.held();
  const auto before_housekeeping = held.end - std::min(held.end, 2 * backup_writer::housekeeping_max);
  if (!state_of(shard).writer) commits.drop_before(last_changes.front());
  last_changes.pop_front();
  last_changes.push_back(std::max(held.last_change, before_housekeeping));
}

void backup_scheduler::finish(std::size_t shard) {
  state_of(shard).leadership.request_stop();
  send_commits(shard, true);
  // A failure only makes the next writer wait.
  if (const auto writer = state_of(shard).writer) attempt([&] { writer->release(); });
}

bool backup_scheduler::awaits_lease(std::size_t shard) const {
  const auto writer = state_of(shard).writer;
  return writer && writer->awaits_lease();
}

void backup_scheduler::maintain(std::size_t shard) {
  expire(shard);
  send_base(shard);
}

void backup_scheduler::follow_leadership(std::size_t shard) {
  const auto& from = parts_.shards[shard];
  const auto timeline = from.leads() ? parts_.timeline() : std::string();
  if (const auto writer = state_of(shard).writer; timeline == (writer ? writer->timeline() : std::string())) return;
  // The current writer, if there is one, must end. Upload its last commits now, because there may be no next leader to upload them.
  finish(shard);
  shard_state next;
  if (!timeline.empty())
    next.writer = std::make_shared<backup_writer>(
        backup_writer::parts{parts_.objects, parts_.folder, timeline, shard, from.data, from.commits, from.directory, parts_.store,
                             parts_.retries.random, writer_id_, parts_.retries, parts_.parallel_requests, parts_.patience});
  const lock_guard lock(mutex_);
  shards_[shard] = std::move(next);
}

void backup_scheduler::send_commits(std::size_t shard, bool is_last) {
  const auto before = state_of(shard);
  if (!before.writer) return;
  const auto began_ms = parts_.steady_ms();
  bool is_restorable = false;
  auto error = attempt([&] {
    // `system_end` is the offset after the last record of any shard. Read it before reading the clock, so that every record before that
    // offset is older than the time that the batch gets.
    const auto system_end = parts_.shards.size() > 1 && parts_.system_end ? parts_.system_end() : 0;
    is_restorable = before.writer->send_commits(wall_ms(), is_last, system_end);
  });
  const lock_guard lock(mutex_);
  auto& s = shards_[shard];
  // If the backup was restorable and no longer is, the writer has started over, perhaps because the object store has lost objects. In that
  // case make expire() due at once, because expire() also finds out what can still be restored.
  const bool has_new_chain = error.empty() && s.is_restorable && !is_restorable;
  const bool is_back = error.empty() && !s.commits_error.empty() && !s.expiry_error.empty();
  // Only after the writer's first upload can expire() tell whether a restore would choose this timeline.
  const bool has_begun = is_restorable && !s.is_restorable && shard == 0;
  if (has_new_chain || is_back || has_begun) s.expires_at_ms = 0;
  if (s.is_restorable && before.writer->has_lost_objects()) s.complete_at_ms.reset();
  s.commits_error = std::move(error);
  s.has_tried = true;
  s.has_rival = before.writer->has_rival();
  s.is_restorable = is_restorable;
  if (is_restorable) s.complete_at_ms = began_ms;
}

// Removes the shard's expired backup objects, if that is due. It runs even while uploads fail, because removing objects may make room in a
// full store.
void backup_scheduler::expire(std::size_t shard) {
  const auto before = state_of(shard);
  const auto now_ms = parts_.steady_ms();
  const auto now = wall_ms();
  if (!before.has_tried || now_ms < before.expires_at_ms) return;
  std::optional<std::int64_t> complete_at_ms;
  const auto error = attempt([&] {
    if (const auto until = before.writer->expire(now, parts_.retention); until && *until <= now)
      complete_at_ms = now_ms - static_cast<std::int64_t>(now - *until);
  });
  const lock_guard lock(mutex_);
  auto& s = shards_[shard];
  if (s.writer != before.writer) return;
  if (error.empty() && !s.is_restorable) s.complete_at_ms = complete_at_ms;
  s.expiry_error = error;
  s.expiry_failures = error.empty() ? 0 : s.expiry_failures + 1;
  s.expires_at_ms = parts_.steady_ms() + (error.empty() ? expiry_interval.count() : retry_delay_ms(s.expiry_failures));
}

void backup_scheduler::send_base(std::size_t shard) {
  const auto before = state_of(shard);
  if (!before.writer || parts_.steady_ms() < before.retries_at_ms || !before.commits_error.empty() ||
      !before.writer->needs_base(wall_ms(), parts_.base_interval))
    return;
  const auto error = attempt([&] { before.writer->send_base(wall_ms(), before.leadership.get_token()); });
  const lock_guard lock(mutex_);
  auto& s = shards_[shard];
  if (s.writer != before.writer) return;
  s.base_error = error;
  s.base_failures = error.empty() ? 0 : s.base_failures + 1;
  if (error.empty()) return;
  // Make expire() due at once, so that it removes the parts of the failed base backup.
  s.expires_at_ms = 0;
  s.retries_at_ms = parts_.steady_ms() + retry_delay_ms(s.base_failures);
}

backup_scheduler::coverage backup_scheduler::covered() const {
  coverage all{.shards = {}, .age_ms = 0};
  for (std::size_t shard = 0; shard < parts_.shards.size(); ++shard) {
    const auto s = state_of(shard);
    if (!s.writer && !parts_.shards[shard].leads()) continue;
    all.shards.push_back(shard);
    if (!s.complete_at_ms || s.has_rival)
      all.age_ms.reset();
    else if (all.age_ms)
      all.age_ms = std::max(*all.age_ms, parts_.steady_ms() - *s.complete_at_ms);
  }
  return all;
}

backup_scheduler::last_errors backup_scheduler::errors() const {
  last_errors all;
  const lock_guard lock(mutex_);
  for (const auto& s : shards_) {
    if (s.writer && s.writer->has_lost_objects())
      all.commits =
          "The store does not list objects that it accepted earlier, so they may be lost. A new base backup will replace them; check the "
          "backup store.";
    if (s.has_rival) all.commits = "The backup's previous writer has not stopped cleanly. This node waits a few seconds for its answer.";
    if (!s.commits_error.empty()) all.commits = s.commits_error;
    for (const auto* const error : {&s.expiry_error, &s.base_error})
      if (!error->empty()) all.maintenance = *error;
  }
  return all;
}

std::optional<timestamp> backup_scheduler::incomplete_erasure() const {
  std::optional<timestamp> first;
  const lock_guard lock(mutex_);
  for (const auto& s : shards_)
    if (const auto at = s.writer ? s.writer->incomplete_erasure() : std::nullopt; at && (!first || *at < *first)) first = at;
  return first;
}

bool backup_scheduler::is_append_only() const {
  const lock_guard lock(mutex_);
  return std::ranges::any_of(shards_, [](const shard_state& s) { return s.writer && s.writer->is_append_only(); });
}

}  // namespace crema::storage
