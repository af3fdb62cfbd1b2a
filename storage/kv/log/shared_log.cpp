#include "storage/kv/log/shared_log.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/process/loop_pool.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::storage {

// The callback `run_sync` may delay a sync for a long time. The underlying log would call it with locks held, so this class removes the
// callback from `options` and calls it itself, outside the locks.
shared_log::shared_log(std::filesystem::path directory, log_options options, std::uint64_t new_id, const process::loop_factory& make_loop)
    : directory_(std::move(directory)),
      run_sync_(std::exchange(options.run_sync, log_options().run_sync)),
      options_(std::move(options)),
      id_(new_id),
      loop_(make_loop ? make_loop([this] { return step(); }) : nullptr) {
  if (loop_) options_.on_purge = [loop = loop_] { loop->wake(); };
}

shared_log::~shared_log() {
  if (loop_) loop_->stop();
}

std::shared_ptr<write_ahead_log> shared_log::segments() const {
  const lock_guard lock(writing_);
  assert_that(log_ != nullptr, "segments are used only after a stream was resumed or added");
  return log_;
}

// Opens the log unless it is open already. Returns false if the directory has no log.
bool shared_log::open() {
  if (log_) return true;
  const auto found = id_of_log(directory_);
  if (!found) return false;
  log_ = open_log(directory_, options_, [](const log_entry&) {});
  id_ = *found;
  return true;
}

std::optional<stream_contents> shared_log::resume(stream_id stream, std::uint64_t applied) {
  sync();
  const lock_guard lock(writing_);
  auto found = open() && stream.log == id_ ? log_->contents_of(stream.number, applied) : std::nullopt;
  if (found) claimed_.insert(stream.number);
  return found;
}

stream_id shared_log::add_stream(std::uint64_t applied, const stream_contents& first) {
  unique_lock lock(writing_);
  if (!open()) {
    make_log(directory_, id_, options_);
    open();
  }
  auto used = claimed_;
  for (const auto stream : log_->streams()) used.insert(stream);
  stream_id added{id_, used.empty() ? std::uint16_t{0} : *used.rbegin()};
  while (++added.number == 0 || used.contains(added.number)) {}
  claimed_.insert(added.number);
  lock.unlock();
  append({added.number, 0, applied + 1, first.note, entry_kind::note});
  for (const auto& e : first.entries) append({added.number, e.head.term, e.head.index, e.payload, e.head.kind});
  sync();
  return added;
}

void shared_log::purge_unclaimed() {
  unique_lock lock(writing_);
  auto left = log_ ? log_->streams() : std::vector<std::uint16_t>();
  std::erase_if(left, [this](std::uint16_t stream) REQUIRES(writing_) { return claimed_.contains(stream); });
  lock.unlock();
  for (const auto stream : left) purge_stream(stream);
}

void shared_log::discard(const std::filesystem::path& log_directory) {
  const lock_guard lock(writing_);
  if (!std::filesystem::exists(log_directory) || (log_ && std::filesystem::equivalent(log_directory, directory_))) return;
  std::error_code error;
  std::filesystem::remove_all(log_directory, error);
  if (error) throw_file_error("remove", log_directory, error.value());
  sync_path(log_directory.parent_path());
}

void shared_log::end_stream(std::uint16_t stream) {
  append({stream, 0, 1, {}, entry_kind::end});
  if (loop_) loop_->wake();
}

// The stream's note (the entry with its replica's local state) stays in the log until the purge is complete. So after a crash the stream is
// found again, and the purge is repeated.
void shared_log::purge_stream(std::uint16_t stream) {
  sync();
  segments()->release(stream, ~std::uint64_t{0});
  const lock_guard lock(mutex_);
  purges_[stream] = 0;
  if (loop_) loop_->wake();
}

shared_log::ticket shared_log::append(const log_entry& entry) {
  return append_owned({{entry.stream, entry.term, entry.index, {}, entry.kind}, std::string(entry.payload)});
}

shared_log::ticket shared_log::append_owned(owned_entry entry) {
  const lock_guard lock(mutex_);
  queued_.push_back(std::move(entry));
  return ++last_;
}

bool shared_log::is_durable(ticket upto, const waker& wake) {
  unique_lock lock(mutex_);
  assert_that(upto <= last_, "only a queued entry is awaited");
  if (upto <= durable_) return true;
  if (failure_) std::rethrow_exception(failure_);
  if (loop_) waiting_.emplace_back(upto, wake);
  lock.unlock();
  if (loop_) {
    loop_->wake();
    return false;
  }
  sync();
  while (write_queued() || finish_purges()) {}
  return true;
}

void shared_log::sync() {
  unique_lock lock(mutex_);
  if (failure_) std::rethrow_exception(failure_);
  if (durable_ == last_) return;
  lock.unlock();
  process::loop_pool::before_blocking();
  run_sync_([this] { write_queued(); });
}

// Writes and syncs the queued entries, and returns whether it also compacted the log. Compaction runs first, because a queued entry may
// replace the entries that compaction copies.
bool shared_log::write_queued() {
  unique_lock writing(writing_);
  unique_lock lock(mutex_);
  const auto entries = std::exchange(queued_, {});
  const auto upto = last_;
  auto failure = failure_;
  assert_that(failure || durable_ + entries.size() == upto, "each write continues from the last durable entry");
  lock.unlock();
  bool has_compacted = false;
  if (!failure) try {
      std::vector<log_entry> all;
      all.reserve(entries.size());
      for (const auto& e : entries) all.push_back(e.view());
      has_compacted = log_->compact();
      log_->append(all);
      log_->sync();
    } catch (const std::exception&) { failure = std::current_exception(); }
  lock.lock();
  assert_that(failure || !failure_, "no entry becomes durable after a failed write");
  failure_ = failure;
  if (!failure) durable_ = upto;
  const auto is_still_waiting = [&](const auto& w) { return !failure && w.first > upto; };
  const auto first_to_wake = std::stable_partition(waiting_.begin(), waiting_.end(), is_still_waiting);
  const std::vector to_wake(std::make_move_iterator(first_to_wake), std::make_move_iterator(waiting_.end()));
  waiting_.erase(first_to_wake, waiting_.end());
  lock.unlock();
  writing.unlock();
  for (const auto& [awaited, wake] : to_wake) wake();
  if (failure) std::rethrow_exception(failure);
  return has_compacted;
}

// Advances the first pending purge. Returns true if this call has begun or finished that purge. A purge that fails is retried after the
// next write.
bool shared_log::finish_purges() try {
  unique_lock lock(mutex_);
  if (purges_.empty()) return false;
  const auto [stream, purge] = *purges_.begin();
  lock.unlock();
  if (purge == 0) {
    const auto begun = segments()->begin_purge();
    lock.lock();
    purges_[stream] = begun;
    return true;
  }
  if (!segments()->finish_purge(purge)) return false;
  end_stream(stream);
  lock.lock();
  purges_.erase(stream);
  has_purge_failed_ = false;
  return true;
} catch (const std::exception& e) {
  if (!has_purge_failed_.exchange(true)) options_.on_purge_error(e.what());
  return false;
}

process::instant shared_log::step() try {
  unique_lock lock(mutex_);
  const bool has_entries = durable_ != last_;
  lock.unlock();
  bool has_more = false;
  const auto write = [&] { has_more = write_queued(); };
  has_entries ? run_sync_(write) : write();
  return has_more || finish_purges() ? process::event_loop::at_once : process::event_loop::when_woken;
} catch (const std::exception&) {  // write_queued() has stored the failure and woken the waiting callers
  return process::event_loop::when_woken;
}

}  // namespace crema::storage
