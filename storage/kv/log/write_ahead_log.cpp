#include "storage/kv/log/write_ahead_log.hpp"

#include <sys/statvfs.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <deque>
#include <exception>
#include <numeric>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/process/assertion.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/log/log_recovery.hpp"
#include "storage/kv/log/segment.hpp"
#include "storage/store.hpp"

namespace crema::storage {

namespace {

namespace fs = std::filesystem;

constexpr auto unfinished_segment = "next";  // the file name of a segment while it is being prepared

std::uint64_t bytes_free(const fs::path& directory) noexcept {
  struct statvfs found {};
  if (statvfs(directory.c_str(), &found) != 0) return ~std::uint64_t{0};  // the next write reports the error
  return static_cast<std::uint64_t>(found.f_bavail) * found.f_frsize;
}

// Creates a complete, durable segment of `bytes` bytes. If `spent` is not empty, that released segment file is recycled. Throws
// storage_error (full, io).
std::unique_ptr<segment_file> make_segment(const fs::path& directory, const segment_head& head, std::uint64_t bytes,
                                           const fs::path& spent) {
  const auto unfinished = directory / unfinished_segment;
  if (!spent.empty()) rename_durably(spent, unfinished);
  {
    segment_file file(unfinished, spent.empty() ? segment_file::use::make : segment_file::use::write);
    const auto encoded = encode_segment_head(head);
    file.write(0, {{encoded.data(), encoded.size()}});
    file.write_zeros(std::max<std::uint64_t>(file.size(), encoded.size()), bytes);
    file.sync();
  }
  const auto path = directory / segment_name(head.number);
  rename_durably(unfinished, path);
  return std::make_unique<segment_file>(path, segment_file::use::write);
}

// Prepares segment files in advance: it writes the file's blocks, syncs its header, and makes its directory entry durable.
//
// That takes as long as many commits, so a background thread does it. The thread recycles a segment that the log no longer needs if there
// is one, and otherwise fills a new file with zeros. The directory entries become durable in the order of the segment numbers, so a crash
// leaves no gap in the numbers.
class segment_supply {
 public:
  /// `next` is the number of the first segment to create. `ready` is an existing empty segment with the number `next - 1`, or null.
  segment_supply(fs::path directory, std::uint64_t log_id, std::uint64_t next, std::unique_ptr<segment_file> ready,
                 const log_options& options)
      : directory_(std::move(directory)), log_id_(log_id), options_(options), ready_(std::move(ready)), next_(next) {
    if (options_.ahead) thread_ = std::thread([this] { work(); });
  }

  ~segment_supply() {
    {
      const lock_guard guard(mutex_);
      stopping_ = true;
    }
    changed_.notify_all();
    if (thread_.joinable()) thread_.join();
  }

  /// Returns the next segment, and waits if it is still being prepared. Throws storage_error (full, io).
  std::unique_ptr<segment_file> take() {
    unique_lock lock(mutex_);
    changed_.wait(lock, [this]() REQUIRES(mutex_) { return !working_; });
    if (!ready_) make_ready(lock);
    auto taken = std::move(ready_);
    try_again_ = true;
    lock.unlock();
    changed_.notify_all();
    return taken;
  }

  /// Takes over segments that the log no longer needs, oldest first, to recycle or delete them.
  void recycle(const std::vector<fs::path>& spent) {
    {
      unique_lock lock(mutex_);
      if (has_removal_failed_) return;
      try_again_ = true;  // a recycled segment needs no free disk space
      spent_.insert(spent_.end(), spent.begin(), spent.end());
      while (!options_.ahead && spent_.size() > spent_max()) remove_oldest_spent(lock);
    }
    changed_.notify_all();
  }

  /// Turns recycling on or off. Returns the number of the first segment to which the new setting applies.
  std::uint64_t set_recycling(bool recycles) {
    const lock_guard guard(mutex_);
    recycles_ = recycles;
    if (recycles) replaceable_ = 0;
    changed_.notify_all();
    return next_ + (working_ ? 1 : 0);
  }
  /// Throws storage_error (io) if a removal has failed, after which no more segments are removed.
  void require_removals() {
    const lock_guard guard(mutex_);
    if (!has_removal_failed_) return;
    throw storage_error(storage_errc::io,
                        with_program_name("An old log segment could not be removed; check the disk, and restart crema. It is in ") +
                            directory_.string() + ".");
  }
  /// False while take() would have to wait for the background thread.
  bool is_ready() {
    const lock_guard guard(mutex_);
    return !options_.ahead || (ready_ && !working_);
  }

  bool has_capacity() const noexcept { return has_capacity_.load(std::memory_order_relaxed); }
  /// If the disk had no space for the next segment, checks again and retries.
  void reclaim_space() noexcept {
    if (has_capacity_) return;
    if (bytes_free(directory_) < options_.reserve_bytes + options_.segment_bytes) return;
    {
      const lock_guard guard(mutex_);
      try_again_ = true;
      if (!options_.ahead) has_capacity_ = true;
    }
    changed_.notify_all();
  }

 private:
  std::size_t spent_max() const noexcept REQUIRES(mutex_) { return recycles_ ? 3 : 0; }  // how many are kept for recycling

  void work() {
    process::name_thread("log segments");
    process::schedule_as_batch();
    unique_lock lock(mutex_);
    for (;;) {
      const auto is_due = [this]() REQUIRES(mutex_) { return (!ready_ && try_again_) || spent_.size() > spent_max(); };
      changed_.wait(lock, [&]() REQUIRES(mutex_) { return stopping_ || (!working_ && is_due()); });
      if (stopping_) return;
      try {
        if (!ready_ && try_again_)
          make_ready(lock);
        else
          remove_oldest_spent(lock);
      } catch (const storage_error&) { try_again_ = false; }  // take() tries again, and throws
      if (!recycles_) options_.on_purge();
    }
  }

  void make_ready(unique_lock& lock) REQUIRES(mutex_) {
    assert_that(!working_ && !ready_, "segments are made one at a time, in the order of use");
    fs::path spent;
    if (recycles_ && !spent_.empty()) {
      spent = std::move(spent_.front());
      spent_.pop_front();
    }
    const auto number = next_;
    const bool takes_space = spent.empty() && replaceable_ == 0;
    if (spent.empty() && !takes_space) --replaceable_;
    working_ = true;
    lock.unlock(mutex_);
    std::unique_ptr<segment_file> made;
    std::exception_ptr failure;
    try {
      if (takes_space) require_space();
      made = make_segment(directory_, {log_id_, number}, options_.segment_bytes, spent);
    } catch (const storage_error& e) {
      failure = std::current_exception();
      if (e.code() == storage_errc::full) has_capacity_ = false;
    }
    lock.lock(mutex_);
    working_ = false;
    if (failure && !spent.empty()) stop_removals();
    if (made) {
      ready_ = std::move(made);
      ++next_;
      has_capacity_ = true;
    }
    changed_.notify_all();
    if (failure) std::rethrow_exception(failure);
  }

  void remove_oldest_spent(unique_lock& lock) REQUIRES(mutex_) {
    const auto spent = std::move(spent_.front());
    spent_.pop_front();
    working_ = true;
    lock.unlock(mutex_);
    std::exception_ptr failure;
    try {
      remove_file(spent);
      sync_path(directory_);
    } catch (const storage_error&) { failure = std::current_exception(); }
    lock.lock(mutex_);
    working_ = false;
    if (failure) stop_removals();
    if (!failure && !recycles_) {
      ++replaceable_;
      try_again_ = true;
    }
    changed_.notify_all();
    if (failure) std::rethrow_exception(failure);
  }

  // Called when a segment could not be removed or recycled. Stops all further removals, because removing a later segment would leave a gap
  // in the log.
  void stop_removals() noexcept REQUIRES(mutex_) {
    spent_.clear();
    has_removal_failed_ = true;
  }

  void require_space() const {
    if (options_.reserve_bytes == 0 || bytes_free(directory_) >= options_.reserve_bytes + options_.segment_bytes) return;
    throw storage_error(storage_errc::full, "The disk of " + directory_.string() +
                                                " has no space for another log segment in addition to the reserve of " +
                                                std::to_string(options_.reserve_bytes >> 20U) + " MiB; free disk space.");
  }

  const fs::path directory_;
  const std::uint64_t log_id_;
  const log_options options_;
  std::atomic<bool> has_capacity_{true};

  mutex mutex_;
  std::condition_variable changed_;
  std::unique_ptr<segment_file> ready_ GUARDED_BY(mutex_);
  std::uint64_t next_ GUARDED_BY(mutex_);               // the number of the segment that is created next
  std::deque<fs::path> spent_ GUARDED_BY(mutex_);       // released segments that await recycling or removal, oldest first
  bool has_removal_failed_ GUARDED_BY(mutex_) = false;  // if true, all segments stay until the log is reopened
  bool working_ GUARDED_BY(mutex_) = false;             // a thread is creating or removing a file, with the mutex released
  bool try_again_ GUARDED_BY(mutex_) = true;            // false after a failed attempt, until there is a reason to retry
  bool recycles_ GUARDED_BY(mutex_) = true;
  // The number of segments that were deleted instead of recycled. That many new segments may be created without a check for free disk
  // space, because they only replace the deleted files.
  std::uint64_t replaceable_ GUARDED_BY(mutex_) = 0;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

// The implementation of write_ahead_log. It rejects all writes after a failed write, and if it is read-only.
class segmented_log final : public write_ahead_log {
 public:
  segmented_log(fs::path directory, const log_options& options, recovered_log recovered)
      : directory_(std::move(directory)),
        options_(options),
        id_(recovered.id),
        notes_(std::move(recovered.notes)),
        segments_(std::move(recovered.segments)),
        end_(recovered.end),
        durable_(end_),
        live_(std::move(recovered.live)) {
    if (!options_.read_only) continue_from_end(recovered.known_durable, recovered.stale_after_end);
  }

  void append(std::span<const log_entry> entries) override {
    require_usable();
    for (const auto& e : entries)
      if (e.payload.size() > payload_bytes_max)
        throw storage_error(storage_errc::unsupported,
                            "A commit of " + std::to_string(e.payload.size()) +
                                " bytes is too large for the write-ahead log, whose limit is 2 GiB; write less data at once.");
    mark_broken_on_error([&] {
      while (!entries.empty()) {
        if (own_end().offset > segment_head_bytes && (count_fitting(entries.first(1)) == 0 || should_rotate_for_purge()))
          go_to_next_segment();
        const auto some = entries.first(std::max<std::size_t>(count_fitting(entries), 1));
        write(some);
        entries = entries.subspan(some.size());
      }
    });
  }

  void sync() override {
    require_usable();
    mark_broken_on_error([&] { make_durable(); });
  }

  bool compact() override {
    constexpr std::uint64_t copied_bytes_max = 1U << 20U;
    require_usable();
    assert_that(own_durable() == own_end(), "only durable entries are copied, since others may replace them");
    const lock_guard no_purge_begins(compacting_);
    if (own_notes().empty()) return false;
    if (own_end().segment < purged_below_) {
      if (!should_rotate_for_purge()) return false;
      mark_broken_on_error([&] { go_to_next_segment(); });
      return true;
    }
    unique_lock lock(mutex_);
    const auto oldest = live_.oldest_segment().value_or(end_.segment);
    const bool is_too_long = end_.segment - oldest >= spare_segments + live_times * live_.bytes() / options_.segment_bytes;
    const auto wanted = live_.before(std::max<std::uint64_t>(purged_below_, is_too_long ? oldest + 1 : 0), copied_bytes_max);
    lock.unlock();
    const auto found = read_entries(wanted);
    std::vector<log_entry> copies;
    for (const auto& e : found) copies.emplace_back(e.view()).is_copy = true;
    append(copies);
    return !wanted.empty();
  }

  std::optional<stream_contents> contents_of(std::uint16_t stream, std::uint64_t applied) override {
    const auto note = own_notes().find(stream);
    if (note == own_notes().end()) return std::nullopt;
    unique_lock lock(mutex_);
    auto wanted = live_.of(stream);
    lock.unlock();
    std::erase_if(wanted, [&](const auto& e) { return e.index <= applied; });
    const auto last = note->second.next_index - 1;
    if (last != applied + wanted.size() || (!wanted.empty() && wanted.back().index != last))
      throw storage_error(storage_errc::corrupt, "The log in " + directory_.string() + " does not continue from entry " +
                                                     std::to_string(applied) + " of the data file: the log ends with entry " +
                                                     std::to_string(last) + ", and has " + std::to_string(wanted.size()) +
                                                     " entries that the data file lacks" + recovery_advice());
    release(stream, applied);
    return stream_contents{note->second.payload, read_entries(wanted)};
  }

  void release(std::uint16_t stream, std::uint64_t index) override {
    {
      const lock_guard guard(mutex_);
      live_.release(stream, index);
    }
    drop_released_segments();
  }

  void retain_after(std::uint16_t stream, std::uint64_t index, std::uint64_t bytes_max) override {
    const lock_guard guard(mutex_);
    auto& wanted = wanted_.try_emplace(stream, wanted_entries{index}).first->second;
    wanted = {std::min(wanted.behind, index), bytes_max};
  }

  void end_retention(std::uint16_t stream) override {
    unique_lock lock(mutex_);
    wanted_.erase(stream);
    lock.unlock();
    options_.on_purge();
  }

  bool read(std::uint16_t stream, std::uint64_t from, const log_visitor& visit, std::uint64_t segments_max) const override {
    unique_lock lock(mutex_);
    std::vector<found_segment> segments;
    for (const auto& s : segments_) segments.push_back({s.number, path_of(s.number)});
    const auto end = durable_;
    const auto released = live_.released(stream);
    lock.unlock();
    const auto is_there = [this](std::uint64_t segment) { return has_segment(segment); };
    const auto last = read_stream(std::move(segments), end, stream, from, segments_max, is_there, visit);
    return last && *last >= released;
  }

  std::uint64_t begin_purge() override {
    if (directory_.empty()) return 1;  // no_log() has nothing to remove
    unique_lock lock(compacting_);
    const auto purge = purged_below_ = supply_.value().set_recycling(false);
    lock.unlock();
    options_.on_purge();
    return purge;
  }

  bool finish_purge(std::uint64_t purge) override {
    if (directory_.empty()) return true;
    drop_released_segments();
    unique_lock in_use(mutex_);
    if (segments_.front().number < purge) return false;
    in_use.unlock();
    if (list_segments(directory_).front().number < purge) {
      supply_->require_removals();
      return false;
    }
    sync_path(directory_);
    const lock_guard lock(compacting_);
    if (purge == purged_below_) supply_->set_recycling(true);
    return true;
  }

  std::vector<std::uint16_t> streams() const override {
    const lock_guard guard(mutex_);
    auto all = live_.streams();
    for (const auto& [stream, note] : notes_)
      if (std::ranges::count(all, stream) == 0) all.push_back(stream);
    return all;
  }

  log_usage usage(std::uint16_t stream) const override {
    const lock_guard guard(mutex_);
    const auto spent = spent_segments();
    log_usage all{segments_.size(), 0, file_bytes_of(spent)};
    for (auto s = segments_.begin() + spent; s != segments_.end(); ++s) all.bytes += s->end;
    if (notes_.contains(stream)) all.bytes = live_.bytes(stream);
    return all;
  }
  bool has_capacity() const noexcept override { return !supply_ || supply_->has_capacity(); }
  void reclaim_space() noexcept override try {
    if (!supply_) return;
    drop_released_segments();
    supply_->reclaim_space();
  } catch (const std::exception&) {  // the error is reported when the next segment is needed
  }

 private:
  static constexpr std::uint64_t payload_bytes_max = 1ULL << 31U;
  // Compaction starts when the segments from the oldest unreleased entry onward are larger than `live_times` × the size of all unreleased
  // entries, plus `spare_segments` segments. So at most a third of all written bytes are copies made by compaction.
  static constexpr std::uint64_t live_times = 3, spare_segments = 4;
  static constexpr std::string_view fill{"\0\0\0\0\0\0\0", entry_alignment - 1};

  // Only the writing thread changes these three members, so that thread may read them without the lock.
  const latest_notes& own_notes() const NO_THREAD_SAFETY_ANALYSIS { return notes_; }
  const log_position& own_end() const NO_THREAD_SAFETY_ANALYSIS { return end_; }
  const log_position& own_durable() const NO_THREAD_SAFETY_ANALYSIS { return durable_; }

  // Called only by the constructor, so no other thread can use this log yet and no lock is needed.
  void continue_from_end(const log_position& known_durable, bool stale_after_end) NO_THREAD_SAFETY_ANALYSIS {
    remove_file(directory_ / unfinished_segment);
    const auto current = std::find_if(segments_.begin(), segments_.end(), [&](const auto& s) { return s.number == own_end().segment; });
    file_ = open_segment(current->number);
    // Zeroes the remains of writes that a crash interrupted, so that they cannot be read later as the successors of a new entry.
    if (stale_after_end) file_->write_zeros(end_.offset, file_->size());
    write_again(known_durable.segment == end_.segment ? known_durable.offset : segment_head_bytes);
    std::unique_ptr<segment_file> ready;
    for (auto empty = segments_.end(); --empty != current;) {
      if (std::prev(empty) == current && !stale_after_end)
        ready = open_segment(empty->number);
      else
        remove_file(path_of(empty->number));
    }
    segments_.erase(std::next(current), segments_.end());
    sync_path(directory_);
    if (!notes_.empty()) {  // rewrites the replicas' notes, which a crash may have left incomplete
      write_notes();
      make_durable();
    }
    supply_.emplace(directory_, id_, end_.segment + (ready ? 2 : 1), std::move(ready), options_);
  }

  // Writes the recovered entries again, and syncs them. If the previous process was killed between a write and its sync, these entries may
  // be only in the page cache. A sync alone would not be enough: after a failed sync, the kernel may consider the pages clean and never
  // write them.
  void write_again(std::uint64_t from) {
    const auto bytes = file_->read(from, own_end().offset - from);
    file_->write(from, {bytes});
    file_->sync();
  }

  fs::path path_of(std::uint64_t segment) const { return directory_ / segment_name(segment); }
  std::unique_ptr<segment_file> open_segment(std::uint64_t number) const {
    return std::make_unique<segment_file>(path_of(number), segment_file::use::write);
  }

  void require_usable() const {
    if (options_.read_only)
      throw storage_error(storage_errc::unsupported, "The write-ahead log was opened read-only, so it cannot be changed.");
    if (broken_)
      throw storage_error(
          storage_errc::io,
          with_program_name("An earlier write to the log failed, so the state on disk is unknown; restart crema: it recovers from disk."));
  }
  void mark_broken_on_error(auto work) {
    try {
      work();
    } catch (...) {
      broken_ = true;
      throw;
    }
  }

  bool has_segment(std::uint64_t number) const {
    const lock_guard guard(mutex_);
    return std::any_of(segments_.begin(), segments_.end(), [&](const auto& s) { return s.number == number; });
  }

  void make_durable() {
    assert_that(!broken_, "a failed sync is never retried");
    if (own_durable() == own_end()) return;
    options_.run_sync([this] { file_->sync(); });
    const lock_guard guard(mutex_);
    durable_ = end_;
    for (const auto& [head, at] : unsynced_) live_.add(head, at);
    unsynced_.clear();
  }

  // Counts how many entries at the front of `entries` fit into the current segment.
  std::size_t count_fitting(std::span<const log_entry> entries) const {
    std::size_t count = 0;
    for (auto end = own_end().offset; count < entries.size(); ++count)
      if ((end += entry_bytes(entries[count].payload.size())) > options_.segment_bytes) break;
    return count;
  }
  bool should_rotate_for_purge() { return own_end().segment < purged_below_ && supply_->is_ready(); }

  void write(std::span<const log_entry> entries) {
    std::vector<std::array<char, entry_head_bytes>> heads;
    std::vector<std::string_view> pieces;
    heads.reserve(entries.size());
    pieces.reserve(3 * entries.size());
    auto at = own_end();
    for (const auto& e : entries) {
      const auto size = e.payload.size(), bytes = entry_bytes(size);
      const auto term = e.kind == entry_kind::note ? oldest_segment_of(e.stream) : e.term;
      const entry_head head{static_cast<std::uint32_t>(size), e.stream, term,     e.index, own_durable(),
                            payload_check_of(e.payload),      e.kind,   e.is_copy};
      const auto& encoded = heads.emplace_back(encode_entry_head(head, {id_, at.segment}, at.offset));
      pieces.insert(pieces.end(), {{encoded.data(), encoded.size()}, e.payload, fill.substr(0, bytes - entry_head_bytes - size)});
      unsynced_.emplace_back(head, at);
      at.offset += bytes;
    }
    file_->write(own_end().offset, std::move(pieces));
    const lock_guard guard(mutex_);
    assert_that(segments_.back().number == end_.segment, "entries are appended only to the last segment");
    segments_.back().end = end_.offset = at.offset;
    for (const auto& e : entries) {
      if (e.is_original()) segments_.back().last[e.stream] = e.index;
      remember(notes_, e);
    }
  }

  std::uint64_t oldest_segment_of(std::uint16_t stream) const {
    const lock_guard guard(mutex_);
    return live_.oldest_segment(stream).value_or(end_.segment);
  }

  void write_notes() {
    const auto latest = own_notes();
    std::vector<log_entry> all;
    for (const auto& [stream, n] : latest) all.push_back({stream, 0, n.next_index, n.payload, entry_kind::note});
    if (!all.empty()) write(all);
  }

  // Reads these entries from their segments. An entry that was released meanwhile may be omitted, because its segment may be gone.
  std::vector<owned_entry> read_entries(const std::vector<live_entries::location>& wanted) const {
    std::vector<owned_entry> found;
    std::optional<segment_file> file;
    for (std::uint64_t open = 0; const auto& w : wanted) try {
        if (std::exchange(open, w.at.segment) != w.at.segment || !file) file.emplace(path_of(open), segment_file::use::read);
        const auto bytes = file->read(w.at.offset, w.bytes);
        const auto head = decode_entry_head(bytes, {id_, open}, w.at.offset);
        auto payload = head ? bytes.substr(entry_head_bytes, head->payload_bytes) : std::string();
        if (!head || payload_check_of(payload) != head->payload_check)
          throw storage_error(storage_errc::corrupt, "The log is damaged: segment " + file->path().string() + " at offset " +
                                                         std::to_string(w.at.offset) +
                                                         " has changed since it was written; check the disk.");
        found.push_back({{w.stream, head->term, w.index, {}, head->kind}, std::move(payload)});
      } catch (const storage_error&) {
        const lock_guard guard(mutex_);
        if (live_.contains(w)) throw;
      }
    return found;
  }

  void go_to_next_segment() {
    make_durable();
    drop_released_segments();  // on a full disk, this frees an old segment for reuse as the next segment
    file_ = supply_->take();
    {
      const lock_guard guard(mutex_);
      segments_.push_back({end_.segment + 1, segment_head_bytes, {}});
      end_ = {end_.segment + 1, segment_head_bytes};
    }
    drop_released_segments();
    write_notes();
  }

  // Drops released segments, oldest first, except the retained ones.
  void drop_released_segments() {
    if (!supply_) return;
    const auto missing = options_.retention_free_bytes_min - std::min(options_.retention_free_bytes_min, bytes_free(directory_));
    const lock_guard in_order(dropping_);
    std::vector<fs::path> spent;
    {
      const lock_guard guard(mutex_);
      auto kept = file_bytes_of(spent_segments());
      const auto most = std::min(options_.kept_bytes, kept - std::min(kept, missing));
      std::erase_if(wanted_, [&](const auto& w) { return missing > 0 || kept > options_.kept_bytes + w.second.bytes_max; });
      auto first = segments_.begin();
      for (; kept > 0 && (kept > most || first->number < purged_below_) && !is_wanted(*first); ++first) {
        kept -= file_bytes(*first);
        spent.push_back(path_of(first->number));
      }
      segments_.erase(segments_.begin(), first);
      assert_that(!segments_.empty() && segments_.front().number <= durable_.segment, "the segment with the last durable entry stays");
      assert_that(segments_.front().number <= live_.oldest_segment().value_or(end_.segment), "a segment with an unreleased entry stays");
    }
    if (!spent.empty()) supply_->recycle(spent);
  }

  // Counts the oldest segments whose entries are all released. The segment with the last durable entry never counts, because a log without
  // it would look like a new log.
  std::ptrdiff_t spent_segments() const REQUIRES(mutex_) {
    const auto needed = std::min(durable_.segment, live_.oldest_segment().value_or(durable_.segment));
    const auto stays = [needed](const auto& s) { return s.number >= needed; };
    return std::find_if(segments_.begin(), segments_.end(), stays) - segments_.begin();
  }
  std::uint64_t file_bytes(const recovered_segment& s) const { return std::max(s.end, options_.segment_bytes); }
  std::uint64_t file_bytes_of(std::ptrdiff_t segments) const REQUIRES(mutex_) {
    return std::accumulate(segments_.begin(), segments_.begin() + segments, std::uint64_t{0},
                           [this](std::uint64_t sum, const auto& s) { return sum + file_bytes(s); });
  }

  bool is_wanted(const recovered_segment& s) const REQUIRES(mutex_) {
    return std::ranges::any_of(wanted_, [&s](const auto& w) {
      const auto last = s.last.find(w.first);
      return last != s.last.end() && last->second > w.second.behind;
    });
  }

  struct wanted_entries {
    std::uint64_t behind = 0, bytes_max = 0;
  };

  const fs::path directory_;
  const log_options options_;
  const std::uint64_t id_;
  std::optional<segment_supply> supply_;  // absent if the log is read-only
  std::unique_ptr<segment_file> file_;    // the segment to which entries are appended
  bool broken_ = false;
  std::vector<std::pair<entry_head, log_position>> unsynced_;
  mutex compacting_;                            // ensures that a purge never begins during compact()
  mutex dropping_;                              // ensures that the supply receives released segments in order
  std::atomic<std::uint64_t> purged_below_{0};  // segments with a lower number are to be purged

  mutable mutex mutex_;
  latest_notes notes_ GUARDED_BY(mutex_);
  std::vector<recovered_segment> segments_ GUARDED_BY(mutex_);
  log_position end_ GUARDED_BY(mutex_), durable_ GUARDED_BY(mutex_);
  live_entries live_ GUARDED_BY(mutex_);
  std::map<std::uint16_t, wanted_entries> wanted_ GUARDED_BY(mutex_);  // for each stream, the entries that retain_after() retains
};

}  // namespace

std::optional<std::uint64_t> id_of_log(const fs::path& directory) {
  std::error_code none;
  if (!fs::is_directory(directory, none)) return std::nullopt;
  const auto segments = list_segments(directory);
  if (segments.empty()) return std::nullopt;
  // Reads the id from the newest segment. Older segments may be kept only for lagging followers, and damage in them must not prevent a
  // start.
  return head_of(segment_file(segments.back().path, segment_file::use::read), segments.back().number).log_id;
}

void make_log(const fs::path& directory, std::uint64_t log_id, const log_options& options) {
  make_private_directories(directory);
  for (const auto& left : list_segments(directory)) remove_file(left.path);
  (void)make_segment(directory, {log_id, 1}, options.segment_bytes, {});
}

std::unique_ptr<write_ahead_log> no_log() {
  return std::make_unique<segmented_log>(fs::path(), log_options{.read_only = true}, recovered_log{});
}

std::unique_ptr<write_ahead_log> open_log(const fs::path& directory, const log_options& options, const log_visitor& visit,
                                          const last_indexes& applied) {
  return std::make_unique<segmented_log>(directory, options, recover_log(directory, applied, visit));
}

}  // namespace crema::storage
