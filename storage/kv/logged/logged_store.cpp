#include "storage/kv/logged/logged_store.hpp"

#include <array>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "core/base/process/wake_batch.hpp"
#include "core/base/text/program_name.hpp"
#include "core/encoding/wire.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/kv/logged/commit_buffer.hpp"
#include "storage/kv/logged/flusher.hpp"
#include "storage/kv/memtable/memtable.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view place_key = "place";  // FROZEN

// Limits a snapshot's lifetime. A snapshot pins memtables and state store pages, so its age is measured in flushed bytes, not time.
struct snapshot_age {
  void check() const {
    if (memory.flushed_bytes() > expiry) expire();
  }
  [[noreturn]] static void expire() {
    throw storage_error(storage_errc::expired,
                        "This read took so long that its snapshot of the data expired, because too much was written meanwhile; try again, "
                        "or request less data.");
  }

  const flusher& memory;
  const std::uint64_t expiry = memory.expiry_from_now();
};

class ageing_cursor final : public cursor {
 public:
  ageing_cursor(std::unique_ptr<cursor> at, snapshot_age age) : at_(std::move(at)), age_(age) {}

  bool seek(std::string_view key) override {
    age_.check();
    return at_->seek(key);
  }
  bool next() override {
    age_.check();
    return at_->next();
  }
  bool prev() override {
    age_.check();
    return at_->prev();
  }
  bool seek_before(std::string_view key) override {
    age_.check();
    return at_->seek_before(key);
  }
  std::string_view key() const override { return at_->key(); }
  std::string_view value() const override { return at_->value(); }
  void stop_at(std::string_view end) override { at_->stop_at(end); }
  scan_end scan(scan_bound until, const run_visitor& visit) override {
    return at_->scan(until, [&](std::span<const entry_view> run) {
      age_.check();
      return visit(run);
    });
  }

 private:
  const std::unique_ptr<cursor> at_;
  const snapshot_age age_;
};

// A snapshot of the state store with the memtables merged over it, as of one commit.
class merged_snapshot final : public snapshot {
 public:
  merged_snapshot(const flusher& memory, const store& state)
      : age_{memory}, memory_(memory.now()), over_(memory_->as_published()), below_(state.read()) {
    // If a memtable was rotated and flushed between the two reads, the state store is newer than the memtables that were read. So read both
    // again until the memtables are unchanged.
    for (auto now = memory.now(); now != memory_; now = memory.now()) {
      memory_ = std::move(now);
      over_ = memory_->as_published();
      below_ = state.read();
    }
  }

  std::optional<std::string_view> get(table t, std::string_view key) const override {
    age_.check();
    if (const auto* const v = find_in(over_, t, key)) return v->value();
    return below_->get(t, key);
  }
  std::unique_ptr<cursor> open(table t) const override {
    return std::make_unique<ageing_cursor>(open_merged(below_->open(t), over_, t, false), age_);
  }
  std::uint64_t count(table t) const override {
    age_.check();
    return count_merged(*below_, over_, t);
  }
  // The state store counts faster than a merged cursor, so it counts the range up to the first key that a memtable changes.
  std::uint64_t count_range(table t, std::string_view first, std::string_view end, std::uint64_t most) const override {
    age_.check();
    auto unchanged_end = end;
    for (const auto& one : over_)
      if (const auto* const changed = one.changes->of(t).first_from(first)) unchanged_end = std::min(unchanged_end, changed->key());
    const auto keys = below_->count_range(t, first, unchanged_end, most);
    return keys > most || unchanged_end == end ? keys : keys + snapshot::count_range(t, unchanged_end, end, most - keys);
  }

 private:
  const snapshot_age age_;
  std::shared_ptr<const memtable_set> memory_;
  layers over_;
  std::unique_ptr<snapshot> below_;
};

// Orders commits without Raft, by appending each commit directly to the shared log. It is used for a store that belongs to no replica, so a
// serving node never uses it.
class direct_order final : public commit_order {
 public:
  direct_order(std::uint16_t stream, flusher& memory, const logged_options& options)
      : stream_(stream), memory_(memory), options_(options), index_(memory.now()->active->published()) {}

  void commit(std::string_view changes) override {
    memory_.wait_for_memory();
    if (std::exchange(broken_, true))
      throw storage_error(
          storage_errc::io,
          with_program_name("An earlier commit failed, so the state on disk is unknown; restart crema: it recovers from disk."));
    if (!options_.skips_log) {
      options_.node_log->append({stream_, first_term, index_ + 1, changes});
      process::wake_batch::flush();
      options_.node_log->sync();
      if (!std::exchange(is_marked_open_, true)) memory_.mark_log_required();
    }
    memory_.apply_commit(++index_, changes);
    if (options_.recent_commits) options_.recent_commits->add(changes);
    broken_ = false;
    memory_.maybe_flush();
  }

 private:
  const std::uint16_t stream_;
  flusher& memory_;
  const logged_options& options_;
  std::uint64_t index_;          // the log index of the last commit
  bool is_marked_open_ = false;  // the state store has recorded that it needs the log
  bool broken_ = false;          // a commit failed before it was known to be durable
};

// The parts of the store that a write transaction uses.
struct commit_context {
  commit_order& order;
  const flusher& memory;
  bool open = false;      // whether a write transaction is open
  std::size_t bytes = 0;  // the size of the last transaction's changes, as an estimate for the next
};

class logged_transaction final : public write_transaction {
 public:
  logged_transaction(commit_context& into, const store& state) : into_(into), state_(state) {
    if (std::exchange(into_.open, true)) throw std::logic_error("a write transaction is open already");
    changes_.reserve(into_.bytes + into_.bytes / 2);
  }
  ~logged_transaction() override { end(); }
  logged_transaction(const logged_transaction&) = delete;
  logged_transaction& operator=(const logged_transaction&) = delete;

  std::optional<std::string_view> get(table t, std::string_view key) const override {
    index_own(t);
    if (const auto* const v = find_in(over(), t, key)) return v->value();
    return below().get(t, key);
  }
  std::unique_ptr<cursor> open(table t) const override {
    index_own(t);
    return open_merged(below().open(t), over(), t, true);
  }
  std::uint64_t count(table t) const override {
    index_own(t);
    return count_merged(below(), over(), t);
  }

  void put(table t, std::string_view key, std::string_view value) override {
    require_open();
    if (!is_valid_key(key)) throw_invalid_key(key);
    add({t, key, value});
  }
  void erase(table t, std::string_view key) override {
    require_open();
    if (is_valid_key(key)) add({t, key, std::nullopt});
  }

  void commit() override {
    require_open();
    into_.bytes = changes_.size();
    if (!changes_.empty()) into_.order.commit(changes_.view());
    end();
  }
  bool try_commit(const waker& wake) override {
    require_open();
    into_.bytes = changes_.size();
    below_.reset();  // the retry may run on another thread, and a snapshot belongs to one thread
    if (!changes_.empty() && !into_.order.try_commit(changes_.view(), wake)) return false;
    end();
    return true;
  }

 private:
  void add(const change& c) {
    if (own_ && indexed_[static_cast<std::size_t>(c.where)]) own_->insert(c.where, c.key, c.value, own_number);
    append_change(changes_, c);
  }
  // Indexes the transaction's own changes to table `t`. This happens on the first read of the table, because a transaction that only writes
  // needs no index.
  void index_own(table t) const {
    require_open();
    if (!own_) own_ = std::make_unique<memtable>(0);
    if (std::exchange(indexed_[static_cast<std::size_t>(t)], true)) return;
    visit_changes(changes_.view(), [&](const change& c) {
      if (c.where == t) own_->insert(t, c.key, c.value, own_number);
    });
  }
  layers over() const {
    (void)below();
    layers all{{own_.get(), own_number}};
    all.insert(all.end(), over_.begin(), over_.end());
    return all;
  }
  const snapshot& below() const {
    if (below_) return *below_;
    memory_ = into_.memory.now();
    over_ = memory_->as_published();
    below_ = state_.read();
    return *below_;
  }

  void require_open() const {
    if (!open_) throw std::logic_error("a transaction is used after its end");
  }
  void end() noexcept {
    if (std::exchange(open_, false)) into_.open = false;
  }

  static constexpr std::uint64_t own_number = 1;

  commit_context& into_;
  const store& state_;
  bool open_ = true;
  wire::writer changes_;
  mutable std::unique_ptr<memtable> own_;
  mutable std::array<bool, table_count> indexed_{};
  mutable std::shared_ptr<const memtable_set> memory_;
  mutable layers over_;
  mutable std::unique_ptr<snapshot> below_;
};

// Returns the log position to store in a copy of the state store. The position names the original's log and index. It also says that the
// copy needs no log, so any log in the copy's directory is ignored. Once the copy gets commits of its own, this position is replaced by a
// normal position.
state_position place_of_copy(std::uint64_t log_id, std::uint64_t index) { return {0, index, true, log_id}; }

// Writes the memtables `over` into a copy of the state store. The memtables were captured before the copying began, so a flush may have
// written some of them to the state store in between; those memtables are skipped. A flush is one transaction, so the copy contains either
// all of a memtable or none of it.
void complete_copy(store& copy, const layers& over, std::uint64_t log_id) {
  const auto there = read_state_position(*copy.read());
  auto index = there ? there->index : 0;
  for (auto l = over.rbegin(); l != over.rend(); ++l) {
    if (l->number <= index) continue;
    index = l->number;
    flush_to_store(copy, *l, place_of_copy(log_id, index));
  }
  const auto tx = copy.write();
  put_state_position(*tx, place_of_copy(log_id, index));
  tx->commit();
}

class logged_store final : public replica_store {
 public:
  /// `order` is the replica that orders the commits. If it is null, the store appends to the log directly (direct_order).
  logged_store(std::shared_ptr<store> state, std::shared_ptr<write_ahead_log> log, stream_id stream, std::shared_ptr<memtable> active,
               const logged_options& options, commit_order* order)
      : state_(std::move(state)),
        log_(std::move(log)),
        stream_(stream),
        options_(with_threads(options)),
        memory_(state_, log_, stream, std::move(active), options_),
        direct_order_(stream.number, memory_, options_),
        closes_without_log_(order == nullptr),
        commit_context_{order == nullptr ? direct_order_ : *order, memory_},
        purger_({*this, *state_, *log_, stream.number, [this] { memory_.maybe_flush(true); }, options_.flush_threads.get()},
                options.log.read_only ? purge_options{} : options.purge) {}

  // If this flush fails, the next open replays the log. A store without a log loses its last changes, so the failure is reported.
  ~logged_store() override {
    purger_.stop();
    const auto memory = memory_.now();
    const bool has_changed = has_left_log_ || !memory->active->empty() || memory->flushing;
    if (options_.log.read_only || !state_->integrity_warning().empty()) return;
    try {
      const auto place = read_state_position(*state_->read());
      const bool was_left_open = closes_without_log_ && place && !place->closed;  // left open by a crash
      if (!has_changed && !was_left_open) return;
      memory_.close(closes_without_log_ || has_left_log_);
    } catch (const std::exception& e) {
      if (options_.skips_log && options_.on_failure) options_.on_failure(e.what());
    }
  }

  std::unique_ptr<snapshot> read() const override { return std::make_unique<merged_snapshot>(memory_, *state_); }
  std::unique_ptr<write_transaction> write() override {
    if (options_.log.read_only || !state_->integrity_warning().empty()) (void)state_->write();  // throws the error that says what to do
    return std::make_unique<logged_transaction>(commit_context_, *state_);
  }

  void apply(std::uint64_t index, std::string_view changes) override {
    memory_.wait_for_memory();
    memory_.apply_commit(index, changes);
    if (options_.recent_commits) options_.recent_commits->add(changes);
    memory_.maybe_flush();
  }

  void leave_log() noexcept override { has_left_log_ = true; }

  // Copies the state store, then the memtables. The copy gets its final name only when it is complete.
  void copy_to(const fs::path& directory, const std::stop_token& stop) const override {
    make_empty_directory(directory);
    const auto purged = purger_.purged();
    std::error_code error;
    const auto unfinished = directory / unfinished_copy_name;
    try {
      const auto memory = memory_.now();
      const auto over = memory->as_published();
      state_->copy_to(unfinished, stop);
      complete_copy(*options_.open_copy(unfinished), over, stream_.log);
      rename_durably(unfinished / data_file_name, directory / data_file_name);
      fs::remove_all(unfinished, error);
      if (error)
        throw storage_error(storage_errc::io, "The copy is complete, but " + unfinished.string() +
                                                  " cannot be removed: " + error.message() + "; remove it by hand.");
      sync_path(directory);
    } catch (...) {
      fs::remove_all(unfinished, error);
      throw;
    }
    if (purged > 0) purged_marker.write(directory, purged);
  }

  // Retained log segments count as available space, because they are deleted when the state store needs the space.
  store_usage usage() const override {
    auto all = state_->usage();
    const auto log = log_->usage(stream_.number);
    all.bytes_used += log.bytes;
    all.bytes_limit += log.bytes + (all.limited_by == shortage::disk ? log.kept_bytes : 0);
    all.memory_bytes = memory_.memory_bytes();
    all.slows_commits = memory_.slows_commits();
    all.commits_waited = memory_.commits_waited();
    all.purged = purger_.purged();
    return all;
  }
  shortage current_shortage() const noexcept override { return log_->has_capacity() ? memory_.current_shortage() : shortage::disk; }
  void reclaim_space() noexcept override {
    log_->reclaim_space();  // first: retained segments may hold the space that the state needs
    state_->reclaim_space();
    memory_.retry_flush();
    purger_.poll();
  }
  std::string integrity_warning() const override { return state_->integrity_warning(); }
  void accept() override { state_->accept(); }
  // The log is not scrubbed: its entries are also in memory and are flushed soon. Only startup replays them, and verifies them.
  scrub_result scrub(scrub_position& from, std::uint64_t bytes) const override { return state_->scrub(from, bytes); }
  // The store is idle, so flush the memtables to free their memory.
  void trim() noexcept override {
    if (!options_.log.read_only && state_->integrity_warning().empty() && !awaits_backup()) memory_.maybe_flush(true);
    state_->trim();
  }

 private:
  // Whether a flush must wait for the continuous backup. That is the case if the memtable holds only Raft's own entries, such as the entry
  // of an election. The backup sends such entries only together with the next change of data. If they were flushed now and the node
  // crashed, the restart would not replay them, so the backup would never get them. The backup would then have a gap, and would need a new
  // full copy.
  bool awaits_backup() const {
    const auto held = options_.recent_commits ? options_.recent_commits->held() : commit_buffer::range{};
    return held.last_change == held.start && held.end > held.start;
  }

  static logged_options with_threads(logged_options o) {
    if (!o.flush_in_background || o.log.read_only)
      o.flush_threads = nullptr;
    else if (!o.flush_threads)
      o.flush_threads = make_flush_threads(1);
    return o;
  }

  const std::shared_ptr<store> state_;
  const std::shared_ptr<write_ahead_log> log_;
  const stream_id stream_;
  const logged_options options_;
  flusher memory_;
  direct_order direct_order_;
  const bool closes_without_log_;
  bool has_left_log_ = false;
  commit_context commit_context_;
  purger purger_;
};

void require_nothing(const snapshot& state) {
  for (std::size_t t = 0; t < table_count; ++t)
    if (state.count(static_cast<table>(t)) > 0)
      throw_format_error(
          "The data file contains data, but does not say which write-ahead log belongs to it. Restore a backup, or use another --data "
          "directory.");
}

// Returns a memtable with the log entries that the state store lacks. A membership entry changes no data.
std::shared_ptr<memtable> replay(std::uint64_t applied, const std::vector<log_entry>& behind, commit_buffer* recent) {
  auto missing = std::make_shared<memtable>(applied);
  if (recent != nullptr) recent->restart(applied);
  for (const auto& entry : behind) {
    const auto changes = entry.kind == entry_kind::changes ? entry.payload : std::string_view();
    try {
      visit_changes(changes, [&](const change& c) { missing->insert(c.where, c.key, c.value, entry.index); });
    } catch (const decode_error& e) {
      throw storage_error(storage_errc::corrupt,
                          "Entry " + std::to_string(entry.index) + " of the log cannot be read: " + e.what() + recovery_advice());
    }
    missing->publish(entry.index);
    if (recent != nullptr) recent->add(changes);
  }
  return missing;
}

[[noreturn]] void reject_log(const fs::path& directory) {
  if (!id_of_log(directory))
    throw storage_error(storage_errc::corrupt,
                        "This data is incomplete: its log is missing, because " + directory.string() +
                            " has no segment. The log holds the latest acknowledged changes, so put it back if you can" +
                            recovery_advice());
  throw storage_error(storage_errc::corrupt,
                      "The log in " + directory.string() +
                          " belongs to other data, not to this data file. Put the original log back if you can. If the shard was moved "
                          "from another node, copy that node's `log` directory into the shard's directory" +
                          recovery_advice());
}

// Finds the state store's stream in the log. A state store that was closed cleanly needs no log, so for that store a missing or damaged
// stream is not an error.
std::optional<stream_contents> find_stream(store& state, state_position& place, const fs::path& data, const logged_options& options) try {
  auto found = place.stream != no_stream ? resume_stream(state, place, data, options) : std::nullopt;
  if (!found && !place.closed) reject_log(options.node_log->directory());
  return found;
} catch (const storage_error& e) {
  if (e.code() != storage_errc::corrupt || !place.closed) throw;
  return std::nullopt;
}

}  // namespace

fs::path log_directory_of(const fs::path& data) { return data / log_directory_name; }

fs::path find_log_directory(const fs::path& data) {
  const auto own = log_directory_of(data), named = fs::weakly_canonical(data);
  return fs::exists(own) || !named.filename().string().starts_with(shard_directory_prefix) ? own : log_directory_of(named.parent_path());
}

logged_options with_node_log(logged_options options, const fs::path& data) {
  if (!options.node_log) options.node_log = std::make_shared<shared_log>(find_log_directory(data), options.log, options.new_log_id);
  return options;
}

std::optional<stream_contents> resume_stream(store& state, state_position& place, const fs::path& data, const logged_options& options) {
  auto& log = *options.node_log;
  const auto own = log_directory_of(data);
  const stream_id stream{place.log_id, place.stream};
  auto found = own != log.directory() ? shared_log(own, {.read_only = true}, 0).resume(stream, place.index) : std::nullopt;
  if (found) {
    place = state_position::in(log.add_stream(place.index, *found), place.index);
    const auto tx = state.write();
    put_state_position(*tx, place);
    tx->commit();
  } else {
    found = log.resume(stream, place.index);
  }
  if (found) log.discard(own);
  return found;
}

std::shared_ptr<process::loop_pool> make_flush_threads(std::size_t count) {
  constexpr std::chrono::seconds flush_time_max{1};
  return std::make_shared<process::loop_pool>(
      process::loop_pool::options{.name = "flusher", .threads = count, .step_time_max = flush_time_max, .is_background = true});
}

std::unique_ptr<store> make_logged_store(std::shared_ptr<store> state, const fs::path& directory, const logged_options& given) {
  const auto stored = read_state_position(*state->read());
  if (!stored) require_nothing(*state->read());
  auto place = stored.value_or(state_position{.closed = true});
  const auto data = directory.parent_path();
  const bool appends = !given.log.read_only && !given.skips_log;

  auto options = given;
  const auto use_log_in = [&](const fs::path& log_directory) {
    auto of_log = given.log;
    of_log.read_only = !appends;
    if (!given.node_log) options.node_log = std::make_shared<shared_log>(log_directory, of_log, given.new_log_id);
  };
  use_log_in(appends && place.closed ? directory : find_log_directory(data));
  const auto found = find_stream(*state, place, data, options);
  if (appends && found && !found->note.empty())
    throw storage_error(storage_errc::unsupported,
                        "The data in " + data.string() + " belongs to a replica, so only the node that serves it may append to its log.");
  // Add a new log stream if none was found. The state store does not record the new stream until the first commit. So a directory whose
  // creation is unfinished stays marked as unfinished until then.
  if (appends && !found) {
    use_log_in(directory);  // closes the old log, which is not needed
    options.node_log->discard(directory);
    place = state_position::in(options.node_log->add_stream(place.index, {}), place.index);
  }

  std::vector<log_entry> behind;
  for (std::size_t i = 0; found && i < found->entries.size(); ++i) behind.push_back(found->entries[i].view());
  auto missing = replay(place.index, behind, options.recent_commits.get());
  const auto stream = appends ? stream_id{place.log_id, place.stream} : stream_id{given.new_log_id, no_stream};
  auto segments = appends ? options.node_log->segments() : std::shared_ptr(no_log());
  return std::make_unique<logged_store>(std::move(state), std::move(segments), stream, std::move(missing), options, nullptr);
}

void apply_commits(store& copy, const std::vector<std::string>& commits) {
  const auto place = read_state_position(*copy.read()).value();
  memtable step(place.index);
  for (const auto& changes : commits) {
    step.insert_all(changes, step.published() + 1);
    step.publish(step.published() + 1);
  }
  flush_to_store(copy, {&step, step.published()}, place_of_copy(place.copy_of, step.published()));
}

std::unique_ptr<replica_store> make_replica_store(std::shared_ptr<store> state, const state_position& place, const logged_options& options,
                                                  commit_order& order) {
  if (options.recent_commits) options.recent_commits->restart(place.index);
  return std::make_unique<logged_store>(std::move(state), options.node_log->segments(), stream_id{place.log_id, place.stream},
                                        std::make_shared<memtable>(place.index), options, &order);
}

std::unique_ptr<store> make_store_to_read(std::shared_ptr<store> state, const state_position& place, const std::vector<log_entry>& behind,
                                          logged_options options) {
  options.log.read_only = true;
  auto missing = replay(place.index, behind, nullptr);
  return std::make_unique<logged_store>(std::move(state), no_log(), stream_id{place.log_id, place.stream}, std::move(missing), options,
                                        nullptr);
}

std::optional<state_position> read_state_position(const snapshot& state) try {
  const auto bytes = state.get(table::applied, place_key);
  if (!bytes) return std::nullopt;
  wire::reader in(*bytes);
  state_position place;
  place.log_id = in.fixed64();
  place.index = in.fixed64();
  place.closed = in.byte() != 0;
  place.copy_of = in.fixed64();
  place.stream = static_cast<std::uint16_t>(in.varint());
  return place;
} catch (const decode_error& e) {
  throw storage_error(storage_errc::corrupt,
                      std::string("The log position in the data file cannot be read (") + e.what() + ")" + recovery_advice());
}

void put_state_position(write_transaction& state, const state_position& place) {
  std::string bytes;
  wire::put_fixed64(bytes, place.log_id);
  wire::put_fixed64(bytes, place.index);
  bytes.push_back(place.closed ? '\1' : '\0');
  wire::put_fixed64(bytes, place.copy_of);
  wire::put_varint(bytes, place.stream);
  state.put(table::applied, place_key, bytes);
}

}  // namespace crema::storage
