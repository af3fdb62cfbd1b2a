// The storage port: ordered tables of bytes with one writer and many readers at a committed state. Nothing above it knows LMDB.
//
// Implementations are in kv/: logged/ (a log in front of a state store, as nodes use), lmdb/ (on disk), memory/ (for simulation), faulty/
// (injects failures). Layout of keys and values: storage/layout/layout.hpp and docs/formats/.
//
// Thread-safety: read() from any thread; write() from one thread at a time. A snapshot belongs to the thread that took it, is short, and is
// never held across messages. Views returned by a snapshot or cursor are valid until it is destroyed or the cursor moves.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace crema::storage {

/// Order and names are FROZEN: they are the databases on disk.
enum class table : std::uint8_t { journal, state, index, views, outbox, timers, idempotency, deadletters, meta, applied, schemas };
inline constexpr std::size_t table_count = 11;
inline std::string_view name_of(table t) noexcept {
  constexpr std::string_view names[table_count] = {"journal",     "state",       "index", "views",   "outbox", "timers",
                                                   "idempotency", "deadletters", "meta",  "applied", "schemas"};
  return static_cast<std::size_t>(t) < table_count ? names[static_cast<std::size_t>(t)] : "unknown";
}

enum class storage_errc : std::uint8_t {
  full,         ///< no space left on the disk, or the map's limit is reached
  io,           ///< a write or a sync failed: what is on disk is not known, the node must stop and recover
  locked,       ///< another process has this directory open
  corrupt,      ///< the data are invalid
  format,       ///< written by another version, or not a crema directory
  unsupported,  ///< a key is too long, or the file system cannot do what LMDB needs
  stopped,      ///< cancelled by the caller
  expired,      ///< a snapshot was held too long; continue or retry with a new one
  outdated,     ///< a copy cannot be brought up to date from here
};

/// Operational failure of the store. `what()` is one sentence for the operator, with what to do.
class storage_error : public std::runtime_error {
 public:
  storage_error(storage_errc code, const std::string& what) : std::runtime_error(what), code_(code) {}
  storage_errc code() const noexcept { return code_; }

 private:
  storage_errc code_;
};

/// A commit that is refused because another writer has taken over. Nothing is wrong with the disk, and what was committed before is there.
class superseded final : public storage_error {
 public:
  explicit superseded(const std::string& what) : storage_error(storage_errc::io, what) {}
};

/// For data that this program must not work on: `text` says why, and what to do.
[[noreturn]] inline void throw_format_error(const std::string& text) { throw storage_error(storage_errc::format, text); }

inline constexpr std::size_t max_key_bytes = 500;  // LMDB's limit is 511
inline bool is_valid_key(std::string_view key) noexcept { return !key.empty() && key.size() <= max_key_bytes; }
[[noreturn]] inline void throw_invalid_key(std::string_view key) {
  throw storage_error(storage_errc::unsupported, "A key of " + std::to_string(key.size()) + " bytes cannot be stored; keys have 1 to " +
                                                     std::to_string(max_key_bytes) + " bytes.");
}

/// Starts before the first key, and returns there when prev() fails; next() then moves to the first key. A transaction's cursor stays valid
/// after a put or erase: it continues from its key, even if that key was erased.
class cursor {
 public:
  virtual ~cursor() = default;
  /// To the first key ≥ `key`. False: there is none (the cursor is then at the end, and prev() goes to the last key).
  virtual bool seek(std::string_view key) = 0;
  virtual bool next() = 0;
  virtual bool prev() = 0;
  /// To the last key < `key`.
  virtual bool seek_before(std::string_view key) {
    (void)seek(key);
    return prev();
  }
  virtual std::string_view key() const = 0;
  virtual std::string_view value() const = 0;
  /// Says that the caller reads forward only, and no key ≥ `end`. The cursor may end there, and so skips no erased keys behind it.
  virtual void stop_at(std::string_view /*end*/) {}
};

/// If a store limits the data that it retains for readers, an old snapshot and its cursors throw storage_error (expired).
class snapshot {
 public:
  virtual ~snapshot() = default;
  virtual std::optional<std::string_view> get(table t, std::string_view key) const = 0;
  virtual std::unique_ptr<cursor> open(table t) const = 0;
  virtual std::uint64_t count(table t) const = 0;
  /// The number of keys in [first, end). Exact up to `most`; if there are more, any larger number.
  virtual std::uint64_t count_range(table t, std::string_view first, std::string_view end, std::uint64_t most) const {
    std::uint64_t keys = 0;
    const auto at = open(t);
    for (bool there = at->seek(first); there && at->key() < end && ++keys <= most;) there = at->next();
    return keys;
  }
};

/// Tells whoever polls that polling again is worthwhile. Called on any thread, so it must not block.
using waker = std::function<void()>;

/// Reads its own writes, and is rolled back without commit(). A result of get() is valid until the next put or erase.
class transaction : public snapshot {
 public:
  virtual void put(table t, std::string_view key, std::string_view value) = 0;  ///< the key has 1 … max_key_bytes bytes
  virtual void erase(table t, std::string_view key) = 0;                        ///< ignores a missing key
  /// Returns once everything is on disk. Throws storage_error; then no change may be treated as committed.
  virtual void commit() = 0;
  /// As commit(), but where that would wait for other threads, this returns false. It then calls `wake` later, and must be called again
  /// with the same argument, on any thread.
  virtual bool try_commit(const waker& /*wake*/) {
    commit();
    return true;
  }
};

enum class shortage : std::uint8_t {
  none,
  disk,   ///< free disk space
  limit,  ///< the store's size limit
};

struct store_usage {
  std::uint64_t bytes_used = 0;                ///< pages in use
  std::uint64_t bytes_limit = 0;               ///< the size to which the store can grow
  shortage limited_by = shortage::disk;        ///< the cause of that limit
  std::uint64_t memory_bytes = 0;              ///< committed but not yet flushed
  bool slows_commits = false;                  ///< commits are delayed because flushes fall behind
  std::chrono::nanoseconds commits_waited{0};  ///< total delay since the store was opened
  std::uint64_t purged = ~std::uint64_t{0};    ///< the last completed purge (kv/logged/purger.hpp); the default is for stores without files
};

/// The key at which a scrub resumes. The default is the beginning.
struct scrub_position {
  table where = table::journal;
  std::string key;
};

struct scrubbed {
  std::uint64_t bytes = 0;           ///< looked at
  std::vector<std::string> damaged;  ///< one sentence each: the place, and what to do
  bool ended = false;                ///< a full pass is complete; the position is back at the beginning
};

class store {
 public:
  virtual ~store() = default;
  virtual std::unique_ptr<snapshot> read() const = 0;
  virtual std::unique_ptr<transaction> write() = 0;
  /// A cheap test without a snapshot. False guarantees that no committed key begins with `prefix`. Thread-safe.
  virtual bool may_contain(table /*t*/, std::string_view /*prefix*/) const noexcept { return true; }
  /// A hot, consistent copy of everything committed. `directory` is new or empty. Blocks; ends soon after `stop` is asked for.
  /// Throws storage_error: full (the copy would take room that the store wants free), stopped, unsupported, io.
  virtual void copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const = 0;
  virtual store_usage usage() const = 0;
  /// The resource that suffices only for work in progress, if any. No new work should start then. Thread-safe and cheap.
  virtual shortage current_shortage() const noexcept = 0;
  bool has_capacity() const noexcept { return current_shortage() == shortage::none; }
  /// Rechecks free space, as each commit does, and starts a requested purge. Call it periodically, since there are no commits while new
  /// work is refused.
  virtual void reclaim_space() noexcept = 0;
  /// Why the data may be inconsistent (a copy of a file in use, or a truncated file); empty if there is no such sign. Writes are then
  /// refused until accept(), which follows a full verification (storage/maintenance: check_integrity).
  virtual std::string integrity_warning() const { return {}; }
  virtual void accept() {}
  /// Verifies about `bytes` of stored data and advances the position. Reports and skips corrupt data. Thread-safe; fast apart from disk
  /// I/O. The default is for stores without a disk.
  virtual scrubbed scrub(scrub_position& /*from*/, std::uint64_t /*bytes*/) const { return {0, {}, true}; }
  /// Gives memory of cached pages back to the system. Call when idle.
  virtual void trim() noexcept {}
  /// For a state store: replaces its file by one that has only the current entries, while reads and writes continue. Blocks until the
  /// snapshots of the old file have ended. One call at a time. Throws storage_error: full, stopped, corrupt, io.
  virtual void rewrite(const std::stop_token& /*stop*/) {}
};

/// Base class for store decorators: forwards every call that is not overridden.
class wrapping_store : public store {
 public:
  explicit wrapping_store(std::shared_ptr<store> below) : below_(std::move(below)) {}

  std::unique_ptr<snapshot> read() const override { return below_->read(); }
  std::unique_ptr<transaction> write() override { return below_->write(); }
  bool may_contain(table t, std::string_view prefix) const noexcept override { return below_->may_contain(t, prefix); }
  void copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const override { below_->copy_to(directory, stop); }
  store_usage usage() const override { return below_->usage(); }
  shortage current_shortage() const noexcept override { return below_->current_shortage(); }
  void reclaim_space() noexcept override { below_->reclaim_space(); }
  std::string integrity_warning() const override { return below_->integrity_warning(); }
  void accept() override { below_->accept(); }
  scrubbed scrub(scrub_position& from, std::uint64_t bytes) const override { return below_->scrub(from, bytes); }
  void trim() noexcept override { below_->trim(); }
  void rewrite(const std::stop_token& stop) override { below_->rewrite(stop); }

 protected:
  const std::shared_ptr<store> below_;
};

/// The same for a transaction. Its try_commit() is commit(), so that overriding that is enough.
class wrapping_transaction : public transaction {
 public:
  explicit wrapping_transaction(std::unique_ptr<transaction> below) : below_(std::move(below)) {}

  std::optional<std::string_view> get(table t, std::string_view key) const override { return below_->get(t, key); }
  std::unique_ptr<cursor> open(table t) const override { return below_->open(t); }
  std::uint64_t count(table t) const override { return below_->count(t); }
  void put(table t, std::string_view key, std::string_view value) override { below_->put(t, key, value); }
  void erase(table t, std::string_view key) override { below_->erase(t, key); }
  void commit() override { below_->commit(); }

 protected:
  const std::unique_ptr<transaction> below_;
};

}  // namespace crema::storage
