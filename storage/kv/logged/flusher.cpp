#include "storage/kv/logged/flusher.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

layers memtable_set::as_published() const {
  layers over{{active.get(), active->published()}};
  if (flushing) over.push_back({flushing.get(), flushing->published()});
  return over;
}

// Writes only the last version of each key, in key order, so that a page with several changed keys is written once.
void flush_to_store(store& into, const layer& what, const state_position& place) {
  const auto tx = into.write();
  for (std::size_t i = 0; i < table_count; ++i) {
    const auto t = static_cast<table>(i);
    memtable_walk at(what.changes->of(t), what.number);
    for (at.seek({}); at.there(); at.next()) apply_change(*tx, {t, at.key(), at.value()});
  }
  put_state_position(*tx, place);
  tx->commit();
}

flusher::flusher(std::shared_ptr<store> state, std::shared_ptr<write_ahead_log> log, stream_id stream, std::shared_ptr<memtable> active,
                 const logged_options& options)
    : state_(std::move(state)),
      log_(std::move(log)),
      stream_(stream),
      options_(options),
      now_(std::make_shared<const memtable_set>(memtable_set{std::move(active), nullptr})) {
  memory_bytes_ = now()->bytes();
  if (options_.log.read_only) return;
  poll_free_space();
  if (options_.flush_threads) loop_ = options_.flush_threads->make_loop([this] { return step(); });
}

void flusher::stop() {
  {
    const lock_guard guard(mutex_);
    stopping_ = true;
  }
  if (loop_) loop_->stop();
}

void flusher::wait_for_memory() {
  if (memory_bytes() <= free_bytes() && !failed_) return;
  maybe_flush();  // after a replay at startup, the memtable may already be full
  if (loop_) process::loop_pool::before_blocking();
  const auto began = std::chrono::steady_clock::now();
  unique_lock lock(mutex_);
  const auto no_flush_ends = [&]() REQUIRES(mutex_) { return !failure_.empty() || no_capacity_; };
  if (const auto delay = commit_delay(current_load())) {
    const auto flushed = flushed_bytes_.load();
    changed_.wait_for(lock, *delay, [&]() REQUIRES(mutex_) { return no_flush_ends() || flushed_bytes_ != flushed; });
  } else {
    changed_.wait(lock, [&]() REQUIRES(mutex_) { return no_flush_ends() || memory_bytes() < options_.memory_bytes_max; });
  }
  waited_ns_.fetch_add((std::chrono::steady_clock::now() - began).count(), std::memory_order_relaxed);
  if (!failure_.empty()) reject();
  if (no_capacity_ && memory_bytes() >= options_.memory_bytes_max)
    throw storage_error(
        storage_errc::full,
        "The disk has no space for the changes that wait in memory, and that memory is full, so no more can be written; free disk space.");
}

// The current flush is estimated to take as long as the last flush, or as long as it has already run if that is longer.
memory_load flusher::current_load() const {
  const auto present = now();
  memory_load m{free_bytes(), options_.memory_bytes_max, present->active->bytes()};
  if (!present->flushing) return m;
  m.active_commits = present->active->published() - present->flushing->published();
  m.flushing_bytes = present->flushing->bytes();
  m.flush_time = std::max<std::chrono::nanoseconds>(last_flush_, std::chrono::steady_clock::now() - flush_began_);
  return m;
}

void flusher::reject() const {
  throw storage_error(storage_errc::io, "The changes in memory could not be written to the data file (" + failure_ +
                                            with_program_name("); restart crema: every acknowledged change is in the log."));
}

void flusher::apply_commit(std::uint64_t number, std::string_view changes) {
  const lock_guard guard(changing_);
  const auto present = now();
  assert_that(number > present->active->published(), "commits are applied once, in the order of the log");
  present->active->insert_all(changes, number);
  present->active->publish(number);
  memory_bytes_.store(present->bytes(), std::memory_order_relaxed);
}

void flusher::maybe_flush(bool at_once) {
  const bool due = rotate_memtable(at_once);
  if (loop_) {
    if (due) loop_->wake();
    return;
  }
  const lock_guard guard(foreground_flush_);
  if (now()->flushing && !no_capacity_ && !failed_) flush();  // also retries a flush that ran out of space earlier
}

// The old memtables may be freed here. That happens after the mutex is released, so that readers do not wait for it.
void flusher::set_now(memtable_set next) {
  auto made = std::make_shared<const memtable_set>(std::move(next));
  const lock_guard guard(pointer_mutex_);
  now_.swap(made);
}

bool flusher::rotate_memtable(bool at_once) {
  const lock_guard no_inserts(changing_), guard(mutex_);
  const auto present = now();
  if (at_once) std::exchange(pool_, std::make_shared<chunk_pool>())->keep({});  // the old pool is freed with its last memtable
  if (present->flushing || present->active->empty() || stopping_) return false;
  if (!at_once && present->active->bytes() < flush_threshold_bytes()) return false;
  const auto fresh = std::make_shared<memtable>(present->active->published(), pool_);
  set_now({fresh, present->active});
  flush_began_ = std::chrono::steady_clock::now();
  return true;
}

// The size at which a memtable is flushed. It is at most a quarter of the memory limit, so two full memtables use at most half. If the
// state store is nearly full, the threshold shrinks, so that the memtables always fit into the remaining space.
std::uint64_t flusher::flush_threshold_bytes() const noexcept {
  constexpr std::uint64_t least = 64ULL << 10U;
  const auto wanted = std::min(options_.flush_bytes, options_.memory_bytes_max / 4);
  return std::min(wanted, std::max(state_room_.load(std::memory_order_relaxed) / 8, least));
}

// Reports a shortage unless the state store has room for twice the memtables' size, because data can take that much in its pages.
shortage flusher::current_shortage() const noexcept {
  if (const auto missing = state_->current_shortage(); missing != shortage::none) return missing;
  if (no_capacity_.load(std::memory_order_relaxed) || 2 * memory_bytes() > state_room_.load(std::memory_order_relaxed))
    return limited_by_.load(std::memory_order_relaxed);
  return shortage::none;
}

void flusher::poll_free_space() noexcept try {
  const auto usage = state_->usage();
  state_room_ = usage.bytes_limit > usage.bytes_used ? usage.bytes_limit - usage.bytes_used : 0;
  limited_by_ = usage.limited_by;
} catch (const std::exception&) {  // the next flush reports the error
}

void flusher::mark_log_required() {
  const auto tx = state_->write();
  const auto before = read_state_position(*tx);
  put_state_position(*tx, state_position::in(stream_, before ? before->index : 0));
  tx->commit();
}

void flusher::retry_flush() noexcept {
  poll_free_space();
  if (!no_capacity_ || !state_->has_capacity()) return;
  {
    const lock_guard guard(mutex_);
    no_capacity_ = false;
    flush_began_ = std::chrono::steady_clock::now();
  }
  if (loop_) loop_->wake();
}

process::instant flusher::step() {
  if (!now()->flushing || no_capacity_ || failed_) return process::event_loop::when_woken;
  flush();
  // The active memtable may have filled up during the flush.
  return rotate_memtable(false) ? process::event_loop::at_once : process::event_loop::when_woken;
}

void flusher::flush() {
  const auto present = now();
  try {
    write_state(*present->flushing, false);
  } catch (const std::exception& e) {
    record_failure(e);
    return;
  }
  poll_free_space();
  {
    const lock_guard no_inserts(changing_), guard(mutex_);
    flushed_bytes_.fetch_add(present->flushing->bytes(), std::memory_order_relaxed);
    last_flush_ = std::chrono::steady_clock::now() - flush_began_;
    assert_that(now()->active == present->active, "the active memtable is not replaced during a flush");
    set_now({present->active, nullptr});
    memory_bytes_.store(present->active->bytes(), std::memory_order_relaxed);
  }
  changed_.notify_all();
  log_->release(stream_.number, present->flushing->published());
}

void flusher::record_failure(const std::exception& e) {
  const auto* const of_store = dynamic_cast<const storage_error*>(&e);
  const bool no_capacity = of_store != nullptr && of_store->code() == storage_errc::full;
  {
    const lock_guard guard(mutex_);
    if (no_capacity) {
      no_capacity_ = true;
    } else {
      failure_ = e.what();
      failed_ = true;
    }
  }
  changed_.notify_all();
  if (const auto& tell = no_capacity ? options_.on_disk_full : options_.on_failure) tell(e.what());
}

void flusher::write_state(const memtable& what, bool closed) const {
  flush_to_store(*state_, {&what, what.published()}, {stream_.log, what.published(), closed || options_.skips_log, 0, stream_.number});
}

void flusher::close(bool without_log) {
  stop();
  if (const lock_guard guard(mutex_); !failure_.empty()) reject();
  const auto present = now();
  if (present->flushing) write_state(*present->flushing, false);
  write_state(*present->active, without_log);
  set_now({std::make_shared<memtable>(present->active->published()), nullptr});
  log_->release(stream_.number, present->active->published());
}

// The delay is the time that flushing one commit takes, multiplied by a factor. With a factor of 1, commits would arrive exactly as fast as
// they are flushed. The factor grows with memory usage, from 0 to `times_at_limit`, so memory usage settles at the level where the two
// rates match. The flush time is computed for a commit of average size, so that large commits do not wait longer.
//
// The exact value of `times_at_limit` matters little: 8 and 24 work equally well, but with 6, uneven flushes fill the memory
// (throttle_test).
std::optional<std::chrono::nanoseconds> commit_delay(const memory_load& m) noexcept {
  constexpr double times_at_limit = 16;
  const auto bytes = m.active_bytes + m.flushing_bytes;
  if (bytes >= m.bytes_max) return std::nullopt;
  if (bytes <= m.free_bytes || m.active_commits == 0 || m.flushing_bytes == 0) return std::chrono::nanoseconds(0);
  const auto pressure = static_cast<double>(bytes - m.free_bytes) / static_cast<double>(m.bytes_max - m.free_bytes);
  const auto bytes_of_one = static_cast<double>(m.active_bytes) / static_cast<double>(m.active_commits);
  const auto time_of_one = static_cast<double>(m.flush_time.count()) * bytes_of_one / static_cast<double>(m.flushing_bytes);
  return std::chrono::nanoseconds(static_cast<std::int64_t>(times_at_limit * pressure * time_of_one));
}

}  // namespace crema::storage
