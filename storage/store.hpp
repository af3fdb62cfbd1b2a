// The storage port: the interface of a key-value store with ordered tables of bytes. A store has one writer and many readers, and each
// reader sees a committed state. Code above this interface does not depend on LMDB.
//
// The implementations are in kv/: logged/ (a write-ahead log in front of a state store; nodes use this), lmdb/ (on disk), memory/ (for the
// simulation) and faulty/ (injects failures). A "state store" is the store behind the log, normally LMDB. The layout of keys and values is
// in storage/layout/layout.hpp and docs/internals/formats/.
//
// Thread-safety: any thread may call read(), and one thread at a time may call write(). A snapshot belongs to the thread that took it. It
// must be short-lived, and an actor must not keep it from one message to the next. A string_view that a snapshot or cursor returns is valid
// until that snapshot or cursor is destroyed, or until the cursor moves.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace crema::storage {

/// The tables of a store. Their order and names are FROZEN, because they identify the LMDB databases on disk.
enum class table : std::uint8_t { journal, state, index, views, outbox, timers, idempotency, deadletters, meta, applied, schemas };
inline constexpr std::size_t table_count = 11;
inline std::string_view name_of(table t) noexcept {
  constexpr std::string_view names[table_count] = {"journal",     "state",       "index", "views",   "outbox", "timers",
                                                   "idempotency", "deadletters", "meta",  "applied", "schemas"};
  return static_cast<std::size_t>(t) < table_count ? names[static_cast<std::size_t>(t)] : "unknown";
}

enum class storage_errc : std::uint8_t {
  full,  ///< the disk has no space left, or the store has reached its size limit
  /// A write or sync failed. The contents of the disk are unknown, so the node must stop and recover.
  io,
  locked,       ///< another process has this directory open
  corrupt,      ///< the data are invalid
  format,       ///< written by another version, or not a crema directory
  unsupported,  ///< a key is too long, or the file system cannot do what LMDB needs
  stopped,      ///< cancelled by the caller
  expired,      ///< a snapshot was held too long; continue or retry with a new one
  outdated,     ///< the data are not current, or a copy cannot be brought up to date from this source
};

/// An operational failure of the store, such as a full disk. `what()` tells the operator what happened and what to do.
class storage_error : public std::runtime_error {
 public:
  storage_error(storage_errc code, const std::string& what) : std::runtime_error(what), code_(code) {}
  storage_errc code() const noexcept { return code_; }

 private:
  storage_errc code_;
};

/// Thrown when a commit is rejected because another writer, such as a new leader, has taken over. Nothing is wrong with the disk, and all
/// earlier commits are intact.
class superseded final : public storage_error {
 public:
  explicit superseded(const std::string& what) : storage_error(storage_errc::io, what) {}
};

/// Throws storage_error (format) for data that this program must not use. `text` says why, and what to do.
[[noreturn]] inline void throw_format_error(const std::string& text) { throw storage_error(storage_errc::format, text); }

inline constexpr std::size_t max_key_bytes = 500;  // LMDB's limit is 511
inline bool is_valid_key(std::string_view key) noexcept { return !key.empty() && key.size() <= max_key_bytes; }
[[noreturn]] inline void throw_invalid_key(std::string_view key) {
  throw storage_error(storage_errc::unsupported, "A key of " + std::to_string(key.size()) + " bytes cannot be stored; keys have 1 to " +
                                                     std::to_string(max_key_bytes) + " bytes.");
}

struct entry_view {
  std::string_view key, value;
};
/// Receives consecutive entries, which are valid only during the call. Returns false to end the scan.
using run_visitor = std::function<bool(std::span<const entry_view>)>;

/// Where a scan ends: before the first key ≥ `key`, or if it runs backwards, before the first key < `key`.
struct scan_bound {
  std::string_view key;
  bool is_backwards = false;

  bool admits(std::string_view other) const noexcept { return (other < key) != is_backwards; }
};

enum class scan_end : std::uint8_t {
  stopped,  ///< the visitor has returned false; the cursor must not be used again
  bound,    ///< the cursor is on the first entry beyond the bound
  table,    ///< the table has no further entry
};

/// Iterates over the entries of one table in key order. A new cursor is positioned before the first key, and returns there when prev()
/// fails; next() then moves to the first key. The cursor of a transaction stays valid after a put or erase: it continues from its current
/// key, even if that key was erased.
class cursor {
 public:
  virtual ~cursor() = default;
  /// Moves to the first key ≥ `key`. Returns false if there is no such key; the cursor is then at the end, and prev() moves to the last
  /// key.
  virtual bool seek(std::string_view key) = 0;
  virtual bool next() = 0;
  virtual bool prev() = 0;
  /// Moves to the last key < `key`. Returns false if there is no such key.
  virtual bool seek_before(std::string_view key) {
    (void)seek(key);
    return prev();
  }
  virtual std::string_view key() const = 0;
  virtual std::string_view value() const = 0;
  /// A hint that the caller reads only forward, and needs no key ≥ `end`. The cursor may then stop at `end`, which saves it from skipping
  /// over the erased keys that follow.
  virtual void stop_at(std::string_view /*end*/) {}
  /// Visits the current entry and those that follow it, up to the bound. The cursor must be on an entry. A run of entries passes each layer
  /// of the store in one call, so this is faster than next() and value(). It may read beyond the entry at which the visitor stops.
  virtual scan_end scan(scan_bound until, const run_visitor& visit) {
    while (until.admits(key())) {
      const entry_view current{key(), value()};
      if (!visit({&current, 1})) return scan_end::stopped;
      if (!(until.is_backwards ? prev() : next())) return scan_end::table;
    }
    return scan_end::bound;
  }
};

/// A consistent, read-only view of all tables as of one commit. If a store limits how much old data it retains for readers, a snapshot that
/// is too old throws storage_error (expired), and so do its cursors.
class snapshot {
 public:
  virtual ~snapshot() = default;
  virtual std::optional<std::string_view> get(table t, std::string_view key) const = 0;
  virtual std::unique_ptr<cursor> open(table t) const = 0;
  virtual std::uint64_t count(table t) const = 0;
  /// Counts the keys in [first, end). The count is exact up to `most`. If there are more keys, the result is some number above `most`.
  virtual std::uint64_t count_range(table t, std::string_view first, std::string_view end, std::uint64_t most) const {
    std::uint64_t keys = 0;
    const auto at = open(t);
    for (bool there = at->seek(first); there && at->key() < end && ++keys <= most;) there = at->next();
    return keys;
  }
};

/// A callback that notifies a polling caller that it should poll again. It may be called on any thread, so it must not block.
using waker = std::function<void()>;

/// A transaction on the key-value store. It reads its own writes, and is rolled back if it is destroyed without commit(). A result of get()
/// is valid until the next put or erase.
class write_transaction : public snapshot {
 public:
  virtual void put(table t, std::string_view key, std::string_view value) = 0;  ///< the key has 1 … max_key_bytes bytes
  virtual void erase(table t, std::string_view key) = 0;                        ///< ignores a missing key
  /// Returns once all changes are on disk. If it throws storage_error, the caller must not treat any change as committed.
  virtual void commit() = 0;
  /// A non-blocking commit(): returns false instead of waiting for other threads. In that case `wake` is called later, and the caller must
  /// then call try_commit() again with the same argument, on any thread.
  virtual bool try_commit(const waker& /*wake*/) {
    commit();
    return true;
  }
};

/// The resource that a store is running out of, if any.
enum class shortage : std::uint8_t {
  none,
  disk,   ///< free disk space
  limit,  ///< the store's size limit
};

struct store_usage {
  std::uint64_t bytes_used = 0;                ///< the size of the pages in use
  std::uint64_t bytes_limit = 0;               ///< the size to which the store can grow
  shortage limited_by = shortage::disk;        ///< which resource determines `bytes_limit`
  std::uint64_t memory_bytes = 0;              ///< the size of the changes that are committed but not yet flushed
  bool slows_commits = false;                  ///< commits are delayed because flushes fall behind
  std::chrono::nanoseconds commits_waited{0};  ///< the total delay of commits since the store was opened
  /// The number of the last completed purge (kv/logged/purger.hpp). The default, the highest number, suits a store that has no files to
  /// purge.
  std::uint64_t purged = ~std::uint64_t{0};
};

/// The table and key at which a scrub resumes. The default is the beginning of the store.
struct scrub_position {
  table where = table::journal;
  std::string key;
};

/// The result of one call of store::scrub().
struct scrub_result {
  std::uint64_t bytes = 0;           ///< how many bytes were checked
  std::vector<std::string> damaged;  ///< a message for each damaged place, with what to do about it
  bool ended = false;                ///< a full pass is complete; the position is back at the beginning
};

class store {
 public:
  virtual ~store() = default;
  virtual std::unique_ptr<snapshot> read() const = 0;
  virtual std::unique_ptr<write_transaction> write() = 0;
  /// A cheap test that needs no snapshot. If it returns false, no committed key begins with `prefix`. Thread-safe.
  virtual bool may_contain(table /*t*/, std::string_view /*prefix*/) const noexcept { return true; }
  /// Writes a consistent copy of all committed data to `directory`, while the store stays in use. `directory` must be new or empty. Blocks
  /// until the copy is complete, or until shortly after a stop is requested. Throws storage_error: full (the copy would use disk space that
  /// the store reserves), stopped, unsupported, io.
  virtual void copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const = 0;
  virtual store_usage usage() const = 0;
  /// Returns the resource of which only enough is left to finish the work in progress, if any. No new work should start during a shortage.
  /// Thread-safe and cheap.
  virtual shortage current_shortage() const noexcept = 0;
  bool has_capacity() const noexcept { return current_shortage() == shortage::none; }
  /// Checks the free disk space again, as each commit does, and starts a purge if one was requested. Call it periodically: while new work
  /// is rejected there are no commits, so nothing else would notice that space was freed.
  virtual void reclaim_space() noexcept = 0;
  /// Returns the reason why the data may be inconsistent, for example that the file was copied while in use, or was truncated. The result
  /// is empty if there is no such sign. Otherwise the store rejects writes until accept() is called.
  virtual std::string integrity_warning() const { return {}; }
  /// Clears the integrity warning and allows writes. Call it after a full verification (check_integrity in storage/maintenance).
  virtual void accept() {}
  /// Verifies about `bytes` of stored data, beginning at `from`, and advances that position. Corrupt data are reported and skipped.
  /// Thread-safe, and fast apart from disk I/O. The default implementation suits a store without a disk.
  virtual scrub_result scrub(scrub_position& /*from*/, std::uint64_t /*bytes*/) const { return {0, {}, true}; }
  /// Returns the memory of cached pages to the operating system. Call it when the node is idle.
  virtual void trim() noexcept {}
  /// Replaces the file of a state store with a new file that has only the current entries, so that no deleted data remain on disk. Reads
  /// and writes continue meanwhile. Blocks until all snapshots of the old file have ended. Only one call may run at a time. Throws
  /// storage_error: full, stopped, corrupt, io.
  virtual void rewrite(const std::stop_token& /*stop*/) {}
};

/// Base class for store decorators: forwards every call that is not overridden.
class wrapping_store : public store {
 public:
  explicit wrapping_store(std::shared_ptr<store> below) : below_(std::move(below)) {}

  std::unique_ptr<snapshot> read() const override { return below_->read(); }
  std::unique_ptr<write_transaction> write() override { return below_->write(); }
  bool may_contain(table t, std::string_view prefix) const noexcept override { return below_->may_contain(t, prefix); }
  void copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const override { below_->copy_to(directory, stop); }
  store_usage usage() const override { return below_->usage(); }
  shortage current_shortage() const noexcept override { return below_->current_shortage(); }
  void reclaim_space() noexcept override { below_->reclaim_space(); }
  std::string integrity_warning() const override { return below_->integrity_warning(); }
  void accept() override { below_->accept(); }
  scrub_result scrub(scrub_position& from, std::uint64_t bytes) const override { return below_->scrub(from, bytes); }
  void trim() noexcept override { below_->trim(); }
  void rewrite(const std::stop_token& stop) override { below_->rewrite(stop); }

 protected:
  const std::shared_ptr<store> below_;
};

/// Base class for transaction decorators: forwards every call that is not overridden. The inherited try_commit() calls commit(), so a
/// decorator needs to override only commit().
class wrapping_transaction : public write_transaction {
 public:
  explicit wrapping_transaction(std::unique_ptr<write_transaction> below) : below_(std::move(below)) {}

  std::optional<std::string_view> get(table t, std::string_view key) const override { return below_->get(t, key); }
  std::unique_ptr<cursor> open(table t) const override { return below_->open(t); }
  std::uint64_t count(table t) const override { return below_->count(t); }
  void put(table t, std::string_view key, std::string_view value) override { below_->put(t, key, value); }
  void erase(table t, std::string_view key) override { below_->erase(t, key); }
  void commit() override { below_->commit(); }

 protected:
  const std::unique_ptr<write_transaction> below_;
};

}  // namespace crema::storage
