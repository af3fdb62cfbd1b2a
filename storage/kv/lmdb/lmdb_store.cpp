// Implements the storage port with LMDB's transactions and cursors. environment.hpp owns the LMDB handles.
#include "storage/kv/lmdb/lmdb_store.hpp"

#include <algorithm>
#include <array>
#include <mutex>
#include <stdexcept>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "storage/kv/lmdb/data_file.hpp"
#include "storage/kv/lmdb/environment.hpp"
#include "storage/kv/lmdb/page_check.hpp"
#include "storage/kv/lmdb/page_tail.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

std::uint64_t count_in(MDB_txn* txn, MDB_dbi dbi) {
  MDB_stat stat{};
  check(mdb_stat(txn, dbi, &stat), "count");
  return stat.ms_entries;
}

auto reporting_damage(const environment& env, const auto& read) try { return read(); } catch (const storage_error& e) {
  if (e.code() == storage_errc::corrupt) env.report_damage();
  throw;
}

// Runs an LMDB lookup, and returns whether it found an entry. A damaged page makes LMDB return an error or throw from an assertion; both
// are reported as damage.
bool finds(const environment& env, const char* doing, const auto& lookup) {
  return reporting_damage(env, [&] {
    const int rc = lookup();
    if (rc != 0 && rc != MDB_NOTFOUND) check(rc, doing);
    return rc == 0;
  });
}

std::string_view checked_in(const environment& env, table t, std::string_view key, std::string_view stored) {
  return reporting_damage(env, [&] { return checked_value(t, key, stored, env.name_entry()); });
}

class lmdb_cursor : public cursor {
 public:
  lmdb_cursor(MDB_txn* txn, const environment& env, table t) : table_(t), env_(env) {
    check(mdb_cursor_open(txn, env.dbi(t), &cursor_), "open a cursor");
  }
  ~lmdb_cursor() override { close(); }
  lmdb_cursor(const lmdb_cursor&) = delete;
  lmdb_cursor& operator=(const lmdb_cursor&) = delete;

  bool seek(std::string_view key) override {
    if (key.empty()) return arrive(MDB_FIRST, place::at_end);  // LMDB has no empty key
    key_ = to_val(key);
    return arrive(MDB_SET_RANGE, place::at_end);
  }
  bool next() override {
    if (place_ == place::at_end) return false;
    return arrive(place_ == place::before_first ? MDB_FIRST : MDB_NEXT, place::at_end);
  }
  bool prev() override {
    if (place_ == place::before_first) return false;
    return arrive(place_ == place::at_end ? MDB_LAST : MDB_PREV, place::before_first);
  }
  std::string_view key() const override { return to_view(key_); }
  std::string_view value() const override { return checked(key(), stored()); }
  // The values of a run are checked together, after the cursor has passed them. The processor can then overlap their cache misses.
  [[gnu::flatten]] scan_end scan(scan_bound until, const run_visitor& visit) override {
    std::array<entry_view, 64> room;
    const auto is_inside = [&, end = key_prefix::of(until.key)] {
      const auto own = key_prefix::of(to_view(key_));
      return own == end ? until.admits(to_view(key_)) : (own < end) != until.is_backwards;
    };
    for (bool there = true; there;) {
      std::size_t size = 0;
      for (; there && size < room.size() && is_inside(); there = until.is_backwards ? lmdb_cursor::prev() : lmdb_cursor::next())
        room[size++] = {to_view(key_), stored()};
      if (size == 0) return scan_end::bound;
      const auto run = std::span(room).first(size);
      reporting_damage(env_, [&] { check_values(table_, run, env_.name_entry()); });
      if (!visit(run)) return scan_end::stopped;
    }
    return scan_end::table;
  }
  bool is_of(table t) const noexcept { return t == table_; }

 protected:
  enum class place { before_first, on_entry, at_end };

  // Rows that were appended in order lie in consecutive pages, and the processor does not prefetch across a page by itself. A wrong guess
  // is harmless, because a prefetch never faults.
  static void prefetch_from_next_page(const void* entry, bool backwards) noexcept {
    constexpr std::ptrdiff_t page_bytes = 4096, line_bytes = 64;
    const auto* const ahead = static_cast<const char*>(entry) + (backwards ? -page_bytes : page_bytes);
    __builtin_prefetch(ahead);
    __builtin_prefetch(ahead + line_bytes);
  }
  std::string_view stored() const noexcept { return to_view(value_); }
  std::string_view checked(std::string_view key, std::string_view stored) const { return checked_in(env_, table_, key, stored); }
  bool arrive(MDB_cursor_op op, place otherwise) {
    if (cursor_ == nullptr) throw std::logic_error("a cursor is used after its transaction has ended");
    place_ = otherwise;
    if (!finds(env_, "advance a cursor", [&] { return mdb_cursor_get(cursor_, &key_, &value_, op); })) return false;
    place_ = place::on_entry;
    if (op == MDB_NEXT || op == MDB_PREV) prefetch_from_next_page(key_.mv_data, op == MDB_PREV);
    return true;
  }
  void close() noexcept {
    if (cursor_ != nullptr) mdb_cursor_close(cursor_);
    cursor_ = nullptr;
  }

  place place_ = place::before_first;

 private:
  const table table_;
  const environment& env_;
  MDB_cursor* cursor_ = nullptr;
  MDB_val key_{}, value_{};
};

std::optional<std::string_view> get_from(MDB_txn* txn, const environment& env, table t, std::string_view key) {
  if (!is_valid_key(key)) return std::nullopt;  // no entry can be stored under an invalid key
  auto k = to_val(key);
  MDB_val v{};
  if (!finds(env, "read", [&] { return mdb_get(txn, env.dbi(t), &k, &v); })) {
    // The key was not found, but that may be because the entry's key is corrupt. A corrupt entry usually keeps its position, so the
    // checksums of the two neighbouring entries are verified before the key is reported as absent.
    lmdb_cursor near(txn, env, t);
    if (near.seek(key)) (void)near.value();
    if (near.prev()) (void)near.value();
    return std::nullopt;
  }
  return checked_in(env, t, key, to_view(v));
}

class writing_cursor;

// The state that a write transaction shares with its cursors. A cursor must know when the transaction ends, because LMDB then frees the
// cursor. It must also know about changes, because they can move or remove the entry that it points to.
struct open_cursors {
  std::uint64_t changes = 0;
  std::vector<writing_cursor*> all;
};

// The cursor of a write transaction. It copies its current entry and seeks that key again after a change, so that scans and changes can
// interleave. The checksum is verified only when the value is read, so that a damaged entry can still be erased.
class writing_cursor final : public lmdb_cursor {
 public:
  writing_cursor(MDB_txn* txn, const environment& env, table t, open_cursors& owner) : lmdb_cursor(txn, env, t), owner_(&owner) {
    owner.all.push_back(this);
  }
  ~writing_cursor() override {
    if (owner_ != nullptr) std::erase(owner_->all, this);
  }
  void detach() noexcept {
    close();
    owner_ = nullptr;
  }

  bool seek(std::string_view key) override {
    const std::string wanted(key);  // copied, because `key` may point into this cursor's own key
    return keep(lmdb_cursor::seek(wanted));
  }
  bool next() override {
    if (!moved_away()) return keep(lmdb_cursor::next());
    const auto from = saved_key_;
    return keep(lmdb_cursor::seek(from) && (lmdb_cursor::key() != from || lmdb_cursor::next()));
  }
  bool prev() override {
    if (moved_away()) {
      const auto from = saved_key_;
      lmdb_cursor::seek(from);
    }
    return keep(lmdb_cursor::prev());
  }
  std::string_view key() const override { return saved_key_; }
  std::string_view value() const override { return checked(saved_key_, saved_stored_); }
  // NOLINTNEXTLINE(bugprone-parent-virtual-call): the visitor may change entries, which only the general scan allows
  scan_end scan(scan_bound until, const run_visitor& visit) override { return cursor::scan(until, visit); }

 private:
  bool moved_away() const { return place_ == place::on_entry && owner_ != nullptr && owner_->changes != seen_; }
  bool keep(bool found) {
    if (found) {
      saved_key_ = lmdb_cursor::key();
      saved_stored_ = stored();
    }
    if (owner_ != nullptr) seen_ = owner_->changes;
    return found;
  }

  open_cursors* owner_;
  std::uint64_t seen_ = 0;
  std::string saved_key_, saved_stored_;
};

class lmdb_snapshot final : public snapshot {
 public:
  explicit lmdb_snapshot(std::shared_ptr<environment> env) : env_(std::move(env)), txn_(env_->acquire_reader()) {}
  ~lmdb_snapshot() override { env_->release_reader(txn_); }
  lmdb_snapshot(const lmdb_snapshot&) = delete;
  lmdb_snapshot& operator=(const lmdb_snapshot&) = delete;

  std::optional<std::string_view> get(table t, std::string_view key) const override { return get_from(txn_, *env_, t, key); }
  std::unique_ptr<cursor> open(table t) const override { return std::make_unique<lmdb_cursor>(txn_, *env_, t); }
  std::uint64_t count(table t) const override { return count_in(txn_, env_->dbi(t)); }
  std::optional<std::string_view> tree_of(table t) const { return env_->main_database_entry(txn_, name_of(t)); }

 private:
  const std::shared_ptr<environment> env_;
  MDB_txn* txn_;
};

class lmdb_transaction final : public write_transaction {
 public:
  /// If `committed` is not null, the changes are appended to it when the transaction commits. The lock `turn` is held until the transaction
  /// ends.
  explicit lmdb_transaction(std::shared_ptr<environment> env, std::string* committed = nullptr,
                            std::unique_lock<std::recursive_mutex> turn = {})
      : turn_(std::move(turn)), env_(std::move(env)), txn_(env_->begin_write()), committed_(committed) {}
  ~lmdb_transaction() override {
    close_cursors();
    if (txn_ != nullptr) env_->abort(txn_);
  }
  lmdb_transaction(const lmdb_transaction&) = delete;
  lmdb_transaction& operator=(const lmdb_transaction&) = delete;

  std::optional<std::string_view> get(table t, std::string_view key) const override { return get_from(whole(), *env_, t, key); }
  std::unique_ptr<cursor> open(table t) const override { return std::make_unique<writing_cursor>(whole(), *env_, t, cursors_); }
  std::uint64_t count(table t) const override { return count_in(whole(), env_->dbi(t)); }

  void put(table t, std::string_view key, std::string_view value) override { put(t, key, value, t == table::journal); }
  /// With `is_probably_last`, tries to append the entry, which fills pages instead of splitting them in half.
  void put(table t, std::string_view key, std::string_view value, bool is_probably_last) {
    if (!is_valid_key(key)) throw_invalid_key(key);
    if (committed_ != nullptr) append_change(changes_, {t, key, value});
    append_check(t, key, value, written_);
    auto* const writer = writer_of(t);
    tail_.before_put(t, key, written_.size());
    auto k = to_val(key);
    auto v = to_val(written_);
    const int appended = is_probably_last ? mdb_cursor_put(writer, &k, &v, MDB_APPEND) : MDB_KEYEXIST;
    done(appended == MDB_KEYEXIST ? mdb_cursor_put(writer, &k, &v, 0) : appended, "write");
    const auto reads_table = [t](const writing_cursor* c) { return c->is_of(t); };
    if (!is_probably_last && std::ranges::none_of(cursors_.all, reads_table)) tail_.remove_tail(*env_, writer);
  }
  void erase(table t, std::string_view key) override {
    if (!is_valid_key(key)) return;
    if (committed_ != nullptr) append_change(changes_, {t, key, std::nullopt});
    auto k = to_val(key);
    auto* const at = writer_of(t);
    tail_.restore_tail();
    const int rc = mdb_cursor_get(at, &k, nullptr, MDB_SET);
    if (rc == MDB_NOTFOUND) return;
    check(rc, "erase");
    done(mdb_cursor_del(at, 0), "erase");
  }
  void commit() override {
    auto* txn = live();
    if (failed_ != 0) check(failed_, "commit after a failed write");
    tail_.restore_tail();
    close_cursors();
    txn_ = nullptr;
    const auto turn = std::move(turn_);
    env_->commit(txn, cursors_.changes > 0);
    if (committed_ != nullptr) committed_->append(changes_.view());
  }

 private:
  MDB_txn* live() const {
    if (txn_ == nullptr) throw std::logic_error("a transaction is used after its end");
    return txn_;
  }
  // Returns the transaction for a read. A bulk insert takes some old entries out of their page, so that LMDB fills the pages completely
  // (see page_tail). This function first puts those entries back, because a read must see them.
  MDB_txn* whole() const {
    auto* const txn = live();
    tail_.restore_tail();
    return txn;
  }
  void done(int rc, const char* doing) {
    ++cursors_.changes;
    if (rc != 0 && failed_ == 0) failed_ = rc;
    check(rc, doing);
  }
  // One cursor per table. Changes arrive sorted, so the next one is usually near the cursor and needs no search from the root.
  MDB_cursor* writer_of(table t) {
    auto& at = writers_[static_cast<std::size_t>(t)];
    if (at == nullptr) check(mdb_cursor_open(live(), env_->dbi(t), &at), "open a cursor");
    return at;
  }
  void close_cursors() noexcept {
    for (auto*& at : writers_)
      if (at != nullptr) mdb_cursor_close(std::exchange(at, nullptr));
    for (auto* c : cursors_.all) c->detach();
    cursors_.all.clear();
  }

  std::unique_lock<std::recursive_mutex> turn_;
  std::shared_ptr<environment> env_;
  MDB_txn* txn_;
  std::string* const committed_;
  wire::writer changes_;  // the changes so far, to be appended to committed_
  std::array<MDB_cursor*, table_count> writers_{};
  mutable open_cursors cursors_;  // mutable, because const reads register their cursors here
  mutable page_tail tail_;        // mutable, because reads restore the tail, which callers cannot observe
  std::string written_;           // the last value that was put, with its checksum; a member so that its memory is reused
  int failed_ = 0;                // LMDB's first error in this transaction; after an error it cannot be committed
};

// Copies a store entry by entry, while the store is being written. It is used for a purge, which removes deleted data from the disk. LMDB's
// own copy would not do that: it copies whole pages, whose gaps and branch keys still contain deleted data.
class entry_copier {
 public:
  explicit entry_copier(std::shared_ptr<environment> to) : to_(std::move(to)) {}

  /// `changes` are the changes that the source store has committed since the last step, and `from` is a snapshot that includes them.
  /// Applies the changes to the entries that are already copied, and then copies further entries from the snapshot. Returns true once all
  /// entries are copied.
  bool step(std::string_view changes, const snapshot& from) {
    constexpr std::size_t step_bytes = 4U << 20U;
    lmdb_transaction tx(to_);
    visit_changes(changes, [&](const change& c) {
      if (const auto t = static_cast<std::size_t>(c.where); t < table_ || (t == table_ && c.key < key_)) apply_change(tx, c);
    });
    for (std::size_t bytes = 0; table_ < table_count && bytes < step_bytes;) {
      const auto at = from.open(static_cast<table>(table_));
      bool there = at->seek(key_);
      for (; there && bytes < step_bytes; there = at->next()) {
        const auto stored = at->value();
        tx.put(static_cast<table>(table_), at->key(), stored, true);
        bytes += at->key().size() + stored.size();
      }
      key_ = there ? at->key() : std::string_view();
      if (!there) ++table_;
    }
    tx.commit();
    return table_ == table_count;
  }

 private:
  const std::shared_ptr<environment> to_;
  std::size_t table_ = 0;  // table_ and key_ identify the first entry that is not copied yet
  std::string key_;
};

class lmdb_store final : public store {
 public:
  lmdb_store(const std::filesystem::path& directory, const lmdb_options& options)
      : successor_(directory / "rewriting"), env_(std::make_shared<environment>(directory, options)) {
    if (!options.read_only) discard_successor();
  }

  std::unique_ptr<snapshot> read() const override { return std::make_unique<lmdb_snapshot>(env()); }
  std::unique_ptr<write_transaction> write() override {
    std::unique_lock turn(writing_);
    return std::make_unique<lmdb_transaction>(env(), uncopied_ ? &*uncopied_ : nullptr, std::move(turn));
  }
  void copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const override { env()->copy_to(directory, stop); }
  store_usage usage() const override { return env()->usage(); }
  shortage current_shortage() const noexcept override { return env()->current_shortage(); }
  void reclaim_space() noexcept override { env()->reclaim_space(); }
  std::string integrity_warning() const override { return env()->integrity_warning(); }
  void accept() override { env()->accept(); }
  scrub_result scrub(scrub_position& from, std::uint64_t bytes) const override {
    const auto of = env();
    const lmdb_snapshot now(of);  // keeps LMDB from reusing the pages while they are checked
    auto found = reporting_damage(*of, [&] {
      return scrub_pages({of->file(), of->page_bytes(), [&](table t) { return now.tree_of(t); }, of->name_entry()}, from, bytes);
    });
    if (!found.damaged.empty()) of->report_damage();
    return found;
  }
  void trim() noexcept override { env()->trim(); }

  void rewrite(const std::stop_token& stop) override try {
    const auto old = env();
    switch_to_copy(*old, stop);
    discard_successor();
    // Waits until all readers have released the old file, so that this thread closes it. Closing frees the file's blocks, which would take
    // too long on a reader's thread.
    for (; old.use_count() > 1; std::this_thread::sleep_for(std::chrono::milliseconds(10))) throw_if_stopped(stop);
  } catch (...) {
    discard_successor();
    throw;
  }

 private:
  std::shared_ptr<environment> env() const {
    const lock_guard lock(env_mutex_);
    return env_;
  }

  static void throw_if_stopped(const std::stop_token& stop) {
    if (stop.stop_requested()) throw storage_error(storage_errc::stopped, "Rewriting the data file was stopped.");
  }

  void switch_to_copy(environment& old, const std::stop_token& stop) {
    std::optional<entry_copier> copier(old.make_successor(successor_));
    while (!copy_some(*copier)) throw_if_stopped(stop);
    const std::lock_guard no_commits(writing_);
    copy_some(*copier);
    copier.reset();
    auto next = old.replace_by(successor_);
    const lock_guard lock(env_mutex_);
    env_ = std::move(next);
  }

  bool copy_some(entry_copier& copier) {
    std::unique_lock turn(writing_);
    const auto changes = std::exchange(uncopied_, std::string()).value_or("");
    const lmdb_snapshot now(env());
    turn.unlock();
    return copier.step(changes, now);
  }

  void discard_successor() {
    std::error_code ignored;  // if files remain, make_successor() reports an error later
    if (std::filesystem::exists(successor_, ignored)) std::filesystem::remove_all(successor_, ignored);
    const std::lock_guard turn(writing_);
    uncopied_.reset();
  }

  const std::filesystem::path successor_;
  mutable mutex env_mutex_;  // held only to copy the pointer
  std::shared_ptr<environment> env_ GUARDED_BY(env_mutex_);
  // Held by the open write transaction; recursive, so that a second transaction on the same thread throws instead of deadlocking.
  std::recursive_mutex writing_;
  // During a rewrite, the changes that were committed since the last copy step. Guarded by writing_.
  std::optional<std::string> uncopied_;
};

}  // namespace

std::unique_ptr<store> open_lmdb(const std::filesystem::path& directory, const lmdb_options& options) {
  return std::make_unique<lmdb_store>(directory, options);
}

}  // namespace crema::storage
