// Remote reads of a shard: shard_reader issues requests, shard_calls passes them to the request layer, and shard_server answers them from a
// replica.
#include "cluster/facade/shard_reader.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <deque>
#include <fstream>
#include <future>
#include <map>
#include <stop_token>
#include <utility>
#include <vector>

#include "actors/network/requests/request_endpoint.hpp"
#include "actors/stored_queries.hpp"
#include "cluster/facade/long_reads.hpp"
#include "cluster/facade/pin_table.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/codec.hpp"
#include "core/encoding/reply_codec.hpp"
#include "core/ports/abandonable_read.hpp"
#include "core/queries/row_order.hpp"
#include "core/queries/virtual_view.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/shard_map.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/tables/timeline.hpp"

namespace crema::cluster {

namespace {

constexpr std::size_t server_threads = 2;  // so that one long sort does not block other requests
constexpr std::uint64_t answer_bytes_max = 1U << 20U;
constexpr std::chrono::milliseconds await_copy_for{100};  // how long a worker thread waits for a backup copy before it serves other queries
constexpr std::chrono::milliseconds abandonment_check_interval{100};
constexpr std::int64_t copy_expiry_ms = 30'000;

rejection has_no_replica() { return rejection::stopped("This node has no replica of the shard any more; try again."); }

rejection no_replica_answers() { return rejection::overloaded("No replica of the shard responded to the read; try again."); }

storage::table read_table(wire::reader& in) {
  const auto number = in.byte();
  if (number >= storage::table_count) throw decode_error("a node requested an unknown table");
  return static_cast<storage::table>(number);
}

std::string entries_of(const storage::snapshot& now, wire::reader& in) {
  const auto at = now.open(read_table(in));
  const auto bytes_max = std::min(in.varint(), answer_bytes_max);
  const bool after_key = in.byte() != 0;
  bool there = in.done() ? at->next() : at->seek(in.rest());
  if (there && after_key && at->key() == in.rest()) there = at->next();
  std::string out(1, '\0');
  for (; there && (out.size() == 1 || out.size() < bytes_max); there = at->next()) encoder{out}(at->key(), at->value());
  out.front() = there ? '\1' : '\0';
  return out;
}

std::string last_entry_of(const storage::snapshot& now, wire::reader& in) {
  const auto at = now.open(read_table(in));
  std::string out(1, '\1');
  if (!in.done() && at->seek_before(in.rest())) encoder{out}(at->key(), at->value());
  return out;
}

std::string open_entries_of(const storage::snapshot& now, wire::reader& in) {
  storage::open_query wanted;
  if (const auto context = in.varint(); context != 0) wanted.context = static_cast<stored_id>(context - 1);
  decoder{in}(wanted.id, wanted.commit_decisions_from, wanted.all_intents);
  wanted.key = in.rest();
  std::string out;
  for (const auto& [sequence, transaction] : storage::read_open_entries(now, wanted)) {
    encoder{out}(sequence, transaction.has_value());
    if (transaction) encoder{out}(std::uint64_t{transaction->shard}, transaction->epoch, transaction->number);
  }
  return out;
}

// The reader needs the records between two starting points of an aggregate's history (storage/queries/queries.hpp), and one more.
std::string history_of(const storage::snapshot& now, const type_catalog& types, std::uint64_t sequence) {
  std::string out;
  storage::record_finder records(now);
  for (auto left = storage::aggregate_walk_stride + 1; sequence != 0 && left > 0 && out.size() < answer_bytes_max; --left) {
    const auto* const raw = records.find(sequence);
    if (raw == nullptr) break;
    encoder{out}(sequence, raw->partition, raw->body);
    sequence = storage::decode_body(sequence, raw->partition, raw->body, types).previous;
  }
  return out;
}

std::string on_pin(std::uint64_t pin, std::string asked) { return pin == 0 ? std::move(asked) : encode(query_kind::pinned, pin) + asked; }

std::vector<storage::open_entry> open_entries_from(std::string_view answer) {
  std::vector<storage::open_entry> all;
  for (wire::reader in(answer); !in.done();) {
    auto& entry = all.emplace_back();
    entry.sequence = in.varint();
    if (in.byte() != 0) entry.transaction = storage::transaction_id{static_cast<shard_id>(in.varint()), in.varint(), in.varint()};
  }
  return all;
}

}  // namespace

// Serves remote reads from the local replica, after the replica has applied all previously acknowledged changes.
//
// Thread-safe. Requests that are as cheap as reading one row are served inline. All other requests run on two worker threads, which start
// on first use.
class shard_server {
 public:
  explicit shard_server(const shard_reader::parts& p)
      : replica_(p.replica),
        time_(p.time),
        env_(*p.env),
        name_(p.seed),
        queries_(replica_.system, replica_.state, p.runtime),
        directory_(p.directory),
        has_other_shards_(p.runtime.place.shards > 1),
        pins_(queries_, p.runtime.place, replica_.pin, time_),
        scans_(time_, p.seed) {
    std::filesystem::remove_all(directory_);  // removes the copies that an earlier process left behind
    for (auto& worker : workers_) worker = env_.make_loop(loop_kind::waiting, [this] { return work(); });
  }

  /// Serves one query. If the query finds no replica here, or is still queued at `until_ms`, it gets a rejection of the kind `stopped`.
  /// `is_own` marks a query of this node, whose reader has already waited for this replica if it wants to.
  void serve(const shard_query& query, std::int64_t until_ms, const answer_handler& respond, bool is_own = false) {
    if (!replica_.is_present()) return respond({has_no_replica()});
    // A pinned snapshot does not change by itself.
    const bool reads_replica =
        query.what() < query_kind::resume || query.what() == query_kind::advance || (query.what() == query_kind::pin && !is_own);
    if (!reads_replica) return start(query, until_ms, respond);
    replica_.await_linearizable([this, query, respond, until_ms](std::optional<rejection> why) {
      why ? respond({std::move(*why)}) : start(query, until_ms, respond);
    });
  }

  const storage::derived_catalog& derived() const noexcept { return queries_.derived(); }
  const type_catalog& types() const noexcept { return queries_.types(); }
  pin_table& pins() noexcept { return pins_; }

  /// Also removes the finished copies that no node has asked for within `copy_expiry_ms`.
  void tick() {
    pins_.tick();
    scans_.tick();
    const lock_guard lock(mutex_);
    for (auto& [backup, copy] : copies_) {
      if (time_.steady_ms() - copy.asked_ms < copy_expiry_ms || copy.made.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
        continue;
      copy.asked_ms = time_.steady_ms();
      work_.emplace_back([this, backup = backup] { remove_copy(backup); });
      workers_.front()->wake();
    }
  }

  /// Stops the worker threads, and waits for the copies that are being made. Queries that are still queued get no response.
  void stop() {
    stop_.request_stop();
    for (const auto& worker : workers_) worker->stop();
    pins_.stop();
    unique_lock lock(mutex_);
    const auto copies = std::exchange(copies_, {});
    lock.unlock();
    for (const auto& [backup, copy] : copies) env_.wait(copy.made, environment::no_limit);
  }

 private:
  enum class cost : std::uint8_t { one_row, bounded, scan };

  cost cost_of(std::string_view asked) try {
    using enum query_kind;
    wire::reader in(asked);
    auto what = static_cast<query_kind>(in.byte());
    const auto id = what >= pin ? in.varint() : 0;
    if (what == pinned) what = static_cast<query_kind>(in.byte());
    if (what == advance) {
      const auto has_followed = [&](const storage::cut_snapshot& cut, const auto&) { return cut.has_followed(*replica_.state.read()); };
      return pins_.with(id, has_followed) ? cost::one_row : cost::bounded;
    }
    constexpr std::array cheap{value, row, open_entries, pin, renew, release};
    return what == page ? cost::scan : std::ranges::count(cheap, what) > 0 ? cost::one_row : cost::bounded;
  } catch (const std::exception&) { return cost::one_row; }  // answer() reports the error

  void start(const shard_query& query, std::int64_t until_ms, const answer_handler& respond) {
    if (query.what() == query_kind::resume) {
      const auto number =
          decoded<std::uint64_t>(query.asked.substr(1), [](std::string_view bytes) { return decode<std::uint64_t>(bytes); });
      return number ? scans_.resume(*number, respond) : respond({number.why()});
    }
    const auto costs = cost_of(query.asked);
    if (costs == cost::one_row) return respond({answer(query.asked)});
    post([this, query, respond, until_ms, costs] {
      if (time_.steady_ms() >= until_ms) return respond({rejection::stopped("The read has waited too long for a thread; try again.")});
      if (costs == cost::bounded) return respond({answer(query.asked)});
      const auto number = scans_.begin(respond);
      const abandonable_read scope([&] { return stop_.stop_requested() || scans_.is_abandoned(number); });
      scans_.finish(number, answer(query.asked));
    });
  }

  result<std::string> answer(std::string_view asked) try {
    wire::reader in(asked);
    if (!replica_.is_present()) return has_no_replica();
    auto made = answer(static_cast<query_kind>(in.byte()), in);
    // The replica was removed during the read, so the result may come from the empty state that replaces it.
    if (!replica_.is_present()) return has_no_replica();
    return made;
  } catch (const query_rejected& e) { return e.why(); } catch (const std::exception& e) {
    if (const auto* const of_store = dynamic_cast<const storage::storage_error*>(&e);
        of_store != nullptr && of_store->code() == storage::storage_errc::expired)
      return rejection::overloaded(e.what());
    telemetry::log(telemetry::level::error, "a shard query from another node failed", {{"what", e.what()}});
    return rejection::failed(e.what());
  }

  result<std::string> answer(query_kind what, wire::reader& in) {
    switch (what) {
      case query_kind::value:
        return queries_.query([&](const storage::snapshot& now) {
          const auto table = read_table(in);
          const auto found = now.get(table, in.rest());
          return found ? std::string(1, '\1').append(*found) : std::string();
        });
      case query_kind::row: return row_of(queries_, in);
      case query_kind::open_entries: return queries_.query([&](const storage::snapshot& now) { return open_entries_of(now, in); });
      case query_kind::entries: return queries_.query([&](const storage::snapshot& now) { return entries_of(now, in); });
      case query_kind::last_entry: return queries_.query([&](const storage::snapshot& now) { return last_entry_of(now, in); });
      case query_kind::count: return encode(replica_.state.read()->count(read_table(in)));
      case query_kind::page: return page_of(queries_, in);
      case query_kind::old_ids: return queries_.query([&](const auto& now) { return storage::shard_map::list_old(now, replica_.system); });
      case query_kind::copy: return copy_for(in.fixed64());
      case query_kind::piece: return piece_of(in);
      case query_kind::history: return queries_.query([&](const auto& now) { return history_of(now, queries_.types(), in.varint()); });
      case query_kind::pin: {
        const auto id = in.varint();
        const bool has_lease = in.byte() != 0;
        return encode(pins_.add(id, decode<storage::cut_scope>(in), has_lease));
      }
      case query_kind::advance:
      case query_kind::records:
      case query_kind::project:
      case query_kind::pinned:
        return pins_.with(in.varint(), [&](auto& cut, const auto& state) { return answer_of_pin(what, cut, state, in); });
      case query_kind::renew: pins_.renew(in.varint()); return std::string();
      case query_kind::release: pins_.release(in.varint()); return std::string();
      case query_kind::resume: break;  // start() handles it
    }
    throw decode_error("a node sent an unknown kind of query");
  }

  result<std::string> answer_of_pin(query_kind what, storage::cut_snapshot& cut, const actors::stored_queries& state, wire::reader& in) {
    if (what == query_kind::advance) return encode(cut.advance(*replica_.state.read(), in.varint()));
    if (what == query_kind::records) return cut.records_from(in.varint());
    if (what == query_kind::pinned) return static_cast<query_kind>(in.byte()) == query_kind::row ? row_of(state, in) : page_of(state, in);
    cut.project(in.rest());
    return std::string();
  }

  // Reads the fingerprint of the queried view or finder (declared query) from `in`, and returns whether this node has a definition with the
  // same fingerprint. The id alone is not enough, because the sender may run another version of the program.
  bool has_same_declaration(wire::reader& in) const { return queries_.derived().has(in.varint()); }

  result<std::string> row_of(const actors::stored_queries& state, wire::reader& in) const {
    if (!has_same_declaration(in)) return storage::declaration_mismatch();
    const collection_id from{in.varint() != 0, static_cast<stored_id>(in.varint())};
    const auto id = in.varint();
    return state.query([&](const storage::snapshot& now) -> result<std::string> {
      const auto found = state.read_row(now, from, id);
      if (!found) return found.why();
      const bool has_intent = has_other_shards_ && !from.view && !storage::read_open_entries(now, {from.id, id}).empty();
      auto out = encode(has_intent);
      if (*found) out.append(**found);
      return out;
    });
  }

  result<std::string> page_of(const actors::stored_queries& state, wire::reader& in) const {
    if (!has_same_declaration(in)) return storage::declaration_mismatch();
    const auto wanted = read_page_query(in, replica_.system);
    const auto found = wanted.finder != nullptr ? state.find(wanted.from, *wanted.finder, wanted.arguments, wanted.request)
                                                : state.list(wanted.from, wanted.request);
    if (!found) return found.why();
    std::string out;
    put_page(out, *found);
    return out;
  }

  // Starts copying the shard's data for another node's backup, unless that copy has already been started. Returns this server's id and the
  // size of the copy, or an empty string while the copy is still being made.
  std::string copy_for(std::uint64_t backup) {
    const auto directory = directory_ / std::to_string(backup);
    unique_lock lock(mutex_);
    auto& copy = copies_[backup];
    copy.asked_ms = time_.steady_ms();
    if (!copy.made.valid())
      copy.made = env_.spawn([this, directory] {
        replica_.state.copy_to(directory, stop_.get_token());
        if (!replica_.is_present()) throw query_rejected(has_no_replica());
      });
    const auto made = copy.made;
    lock.unlock();
    if (!env_.wait(made, await_copy_for)) return {};
    made.get();
    std::string out;
    wire::put_fixed64(out, name_);
    wire::put_varint(out, std::filesystem::file_size(directory / storage::data_file_name));
    return out;
  }

  // Returns one chunk of the copy that was made for another node's backup. A read past the end means that the download is complete, so the
  // copy is then removed.
  result<std::string> piece_of(wire::reader& in) {
    const auto backup = in.fixed64(), made_by = in.fixed64(), offset = in.varint();
    std::ifstream file(directory_ / std::to_string(backup) / storage::data_file_name, std::ios::binary);
    {
      const lock_guard lock(mutex_);
      const auto copy = copies_.find(backup);
      if (copy == copies_.end() || made_by != name_ || !file)
        return rejection::conflict(
            "The node that provided a shard's data for the backup has changed, or no longer has its copy. Start the backup again.");
      copy->second.asked_ms = time_.steady_ms();
    }
    std::string piece(answer_bytes_max, '\0');
    file.seekg(static_cast<std::streamoff>(offset)).read(piece.data(), static_cast<std::streamsize>(piece.size()));
    piece.resize(static_cast<std::size_t>(file.gcount()));
    if (piece.empty()) remove_copy(backup);
    return piece;
  }

  void remove_copy(std::uint64_t backup) {
    std::error_code ignored;  // if the removal fails, the next start removes the directory
    std::filesystem::remove_all(directory_ / std::to_string(backup), ignored);
    const lock_guard lock(mutex_);
    copies_.erase(backup);
  }

  void post(std::function<void()> work) {
    const lock_guard lock(mutex_);
    if (stop_.stop_requested()) return;
    work_.push_back(std::move(work));
    for (const auto& worker : workers_) worker->wake();
  }

  instant work() {
    unique_lock lock(mutex_);
    if (work_.empty()) return event_loop::when_woken;
    const auto next = std::move(work_.front());
    work_.pop_front();
    lock.unlock();
    next();
    return env_.now();
  }

  const local_replica& replica_;
  const actors::clock& time_;
  environment& env_;
  // A random id of this server. A node that downloads a backup sends it with each request, so that chunks from two different servers are
  // never mixed.
  const std::uint64_t name_;
  const actors::stored_queries queries_;
  const std::filesystem::path directory_;
  const bool has_other_shards_;  // a system with one shard stores no intents
  pin_table pins_;
  long_reads scans_;

  struct served_copy {
    std::shared_future<void> made;
    std::int64_t asked_ms = 0;
  };
  mutex mutex_;
  std::stop_source stop_;
  std::map<std::uint64_t, served_copy> copies_ GUARDED_BY(mutex_);  // by the id of the backup
  std::deque<std::function<void()>> work_ GUARDED_BY(mutex_);
  std::array<std::unique_ptr<event_loop>, server_threads> workers_;
};

// Connects a reader and its server to the request layer. Thread-safe.
class shard_calls {
 public:
  shard_calls(const shard_reader::parts& p, shard_server& server) : parts_(p), endpoint_(p.requests, p.runtime.place.shard) {
    endpoint_.handle<shard_query>([&server, &time = p.time](shard_id, const shard_query& query, const auto& respond) {
      // After a decline, the request layer sends the query to a node that has a replica.
      server.serve(query, time.steady_ms() + respond.origin().time_left_ms, [respond](shard_answer made) {
        const bool declines = !made.is && made.is.why().kind == rejection_kind::stopped;
        declines ? respond.decline() : respond(std::move(made));
      });
    });
  }

  /// How often the other node has reported that a scan is still running. The scan is abandoned once this counter has been destroyed.
  using scan_reports = std::atomic<std::uint64_t>;

  void call(std::string asked, reply done, const std::weak_ptr<scan_reports>& reports = {}) {
    shard_query query{std::move(asked)};
    const bool is_for_row = query.what() == query_kind::value || query.what() == query_kind::row;
    endpoint_.call(actors::destination::replica_of(parts_.runtime.place.shard), std::move(query),
                   {.time_limit = parts_.time_limit, .follows_availability = true, .is_batched = is_for_row},
                   [this, reports, done = std::move(done)](const actors::request_result<shard_answer>& r) {
                     if (r.response != nullptr && r.response->running == 0) return done(std::move(r.response->is));
                     const auto awaited = r.response != nullptr ? reports.lock() : nullptr;
                     if (!awaited) return done(no_replica_answers());
                     ++*awaited;
                     call(encode(query_kind::resume, r.response->running), done, reports);
                   });
  }

  /// Sends a query, and returns a function that waits for the response. That function throws query_rejected if its read is abandoned.
  std::function<result<std::string>()> start(std::string asked) {
    abandonable_read::check();
    const awaited_value<result<std::string>> answer;
    const auto reports = std::make_shared<scan_reports>(0);
    call(std::move(asked), answer.handler(), reports);
    return [this, answer, reports, silence_max = parts_.silence_max()]() -> result<std::string> {
      const auto slice = abandonable_read::is_open() ? abandonment_check_interval : silence_max;
      std::uint64_t seen = 0;
      for (auto left = silence_max; left.count() > 0;) {
        if (auto found = answer.wait(*parts_.env, slice)) return std::move(*found);
        abandonable_read::check();
        const auto before = std::exchange(seen, reports->load());
        left = seen != before ? silence_max : left - slice;
      }
      return no_replica_answers();
    };
  }

  /// Sends a query, and waits for the response. Throws query_rejected if the query fails.
  std::string call(std::string asked) {
    auto answer = start(std::move(asked))();
    if (!answer) throw query_rejected(answer.why());
    return std::move(*answer);
  }

  /// Rejects all pending and future calls.
  void stop() { endpoint_.close(); }

 private:
  const shard_reader::parts& parts_;
  actors::request_endpoint endpoint_;
};

namespace {

// A cursor over a table on another node. While it moves forward, it fetches larger and larger batches of entries, to save round trips.
class remote_cursor final : public storage::cursor {
 public:
  remote_cursor(shard_calls& calls, storage::table t) : calls_(calls), table_(t) {}

  bool seek(std::string_view key) override {
    bytes_wanted_ = first_bytes;
    return ask_from(std::string(key), false);
  }
  bool next() override {
    if (!rest_.done()) return step();
    if (!has_more_) return move_past_end();
    bytes_wanted_ = std::min(4 * bytes_wanted_, most_bytes);
    return ask_from(position_, true);
  }
  bool prev() override { return seek_before(position_); }
  bool seek_before(std::string_view key) override {
    take(calls_.call(encode(query_kind::last_entry, table_).append(key)));
    if (!rest_.done()) return step();
    position_.clear();
    return is_positioned_ = false;
  }
  std::string_view key() const override { return position_; }
  std::string_view value() const override { return value_; }

 private:
  // The batch sizes are small, because the part of the last batch that the caller does not read is wasted.
  static constexpr std::uint64_t first_bytes = 4U << 10U, most_bytes = 64U << 10U;

  bool ask_from(std::string key, bool is_exclusive) {
    take(calls_.call(encode(query_kind::entries, table_, bytes_wanted_, is_exclusive).append(key)));
    if (!rest_.done()) return step();
    if (is_exclusive) return move_past_end();
    position_ = std::move(key);
    return is_positioned_ = false;
  }
  void take(std::string answer) {
    answer_ = std::move(answer);
    rest_ = wire::reader(answer_);
    has_more_ = rest_.byte() != 0;
  }
  bool step() {
    position_ = rest_.bytes();
    value_ = rest_.bytes();
    return is_positioned_ = true;
  }
  // Moves to the smallest possible key after the last entry, so that prev() returns to the last entry. Always returns false.
  bool move_past_end() {
    if (std::exchange(is_positioned_, false) && position_.size() < storage::max_key_bytes) position_.push_back('\0');
    return false;
  }

  shard_calls& calls_;
  const storage::table table_;
  std::string answer_;
  wire::reader rest_{{}};  // the unread part of `answer_`
  std::string position_;   // the current key; empty before the first key
  std::string_view value_;
  bool is_positioned_ = false, has_more_ = true;
  std::uint64_t bytes_wanted_ = first_bytes;
};

class remote_snapshot final : public storage::snapshot {
 public:
  explicit remote_snapshot(shard_calls& calls) : calls_(calls) {}

  std::optional<std::string_view> get(storage::table t, std::string_view key) const override {
    const std::string_view answer = values_.emplace_back(calls_.call(encode(query_kind::value, t).append(key)));
    return answer.empty() ? std::nullopt : std::optional(answer.substr(1));
  }
  std::unique_ptr<storage::cursor> open(storage::table t) const override { return std::make_unique<remote_cursor>(calls_, t); }
  std::uint64_t count(storage::table t) const override { return wire::reader(calls_.call(encode(query_kind::count, t))).varint(); }

 private:
  shard_calls& calls_;
  mutable std::deque<std::string> values_;  // keeps alive the values of which get() has returned views
};

std::optional<stored_row> row_in(std::string_view answer, const record_type& type, std::uint64_t id) {
  return answer.size() <= 1 ? std::nullopt : std::optional(storage::decode_row(type, id, answer.substr(1), newer_data::skip_fields));
}

}  // namespace

shard_reader::shard_reader(parts p)
    : parts_(std::move(p)),
      server_(std::make_unique<shard_server>(parts_)),
      calls_(std::make_unique<shard_calls>(parts_, *server_)),
      random_(parts_.seed) {}

shard_reader::~shard_reader() { server_->stop(); }  // stops the server before calls_ is destroyed, because the server's threads use calls_

std::string shard_reader::row_request(collection_ref from, std::uint64_t id) const {
  const auto stored = resource_of(parts_.replica.system, from).id;
  return encode(query_kind::row, server_->derived().fingerprint_of(stored), stored.view, stored.id, id);
}

void shard_reader::fetch(collection_ref from, std::uint64_t id, row_handler done) {
  if (const auto view = virtual_view::of(parts_.replica.system, from))
    return fetch(view->source(), id, [view, done = std::move(done)](result<std::optional<stored_row>> found, shard_mask) {
      if (found) *found = view->select(std::move(*found));
      done(std::move(found), {});
    });
  const auto& type = *resource_of(parts_.replica.system, from).row;
  calls_->call(row_request(from, id),
               [&type, id, shard = parts_.runtime.place.shard, done = std::move(done)](const result<std::string>& answer) {
                 done(decoded<std::optional<stored_row>>(answer, [&](std::string_view bytes) { return row_in(bytes, type, id); }),
                      shard_mask().set(shard, answer && answer->starts_with('\1')));
               });
}

void shard_reader::fetch_open_entries(const storage::open_query& wanted, bool is_current, open_entries_handler done) {
  if (is_current && is_here())  // is_here() is checked again after the read, because the replica may be removed meanwhile
    if (auto found = open_entries_in(parts_.replica.state, wanted); is_here()) return done(std::move(found));
  const std::uint64_t context = wanted.context ? to_number(*wanted.context) + 1U : 0U;
  calls_->call(encode(query_kind::open_entries, context, wanted.id, wanted.commit_decisions_from, wanted.all_intents).append(wanted.key),
               [done = std::move(done)](const result<std::string>& answer) {
                 done(decoded<std::vector<storage::open_entry>>(answer, open_entries_from));
               });
}

void shard_reader::fetch_end(std::function<void(result<std::uint64_t>)> done) {
  const auto read_here = [this](std::string_view) { return storage::next_sequence(*parts_.replica.state.read()); };
  if (is_here())
    if (const auto end = decoded<std::uint64_t>(std::string(), read_here); is_here()) return done(end);
  calls_->call(
      encode(query_kind::value, storage::table::meta).append(storage::next_sequence_key()),
      [done = std::move(done)](const result<std::string>& answer) {
        done(decoded<std::uint64_t>(answer, [](std::string_view bytes) { return bytes.empty() ? 1 : storage::tail_number(bytes); }));
      });
}

storage::record_source shard_reader::history() const {
  struct fetched_record {
    std::uint16_t partition = 0;
    std::string body;
  };
  return [this, fetched = std::map<std::uint64_t, fetched_record>()](std::uint64_t sequence) mutable {
    if (!fetched.contains(sequence)) {
      fetched.clear();
      const auto answer = calls_->call(encode(query_kind::history, sequence));
      for (wire::reader in(answer); !in.done();) {
        auto& r = fetched[in.varint()];
        decoder{in}(r.partition, r.body);
      }
    }
    const auto r = fetched.find(sequence);
    return r == fetched.end() ? std::nullopt
                              : std::optional(storage::decode_body(sequence, r->second.partition, r->second.body, server_->types()));
  };
}

pin_ref shard_reader::new_pin() {
  const pin_ref pin{random_.next() | 1U, is_here()};
  const lock_guard lock(leases_mutex_);
  if (!pin.is_here) leases_.emplace(pin.id, parts_.time.steady_ms());
  return pin;
}

std::function<void()> shard_reader::releaser_of(pin_ref pin) {
  return running_.guard([this, pin] {
    if (pin.is_here) return pins().release(pin.id);
    ask_pin(pin, query_kind::release, {}, [](const auto&) {});  // if it is lost, the lease ends
    const lock_guard lock(leases_mutex_);
    leases_.erase(pin.id);
  });
}

void shard_reader::ask_pin(pin_ref pin, query_kind what, std::string_view arguments, reply done) {
  auto asked = encode(what, pin.id).append(arguments);
  if (!pin.is_here) return calls_->call(std::move(asked), std::move(done));
  server_->serve(
      {std::move(asked)}, parts_.time.steady_ms() + parts_.time_limit.count(),
      [done = std::move(done)](shard_answer made) { done(std::move(made.is)); }, true);
}

pin_table& shard_reader::pins() const noexcept { return server_->pins(); }

std::optional<stored_row> shard_reader::get(collection_ref from, std::uint64_t id, std::uint64_t pin) const {
  if (const auto view = virtual_view::of(parts_.replica.system, from)) return view->select(get(view->source(), id, pin));
  return row_in(calls_->call(on_pin(pin, row_request(from, id))), *resource_of(parts_.replica.system, from).row, id);
}

pending_page shard_reader::request_page(const page_query& wanted, std::uint64_t pin) const {
  if (const auto view = virtual_view::of(parts_.replica.system, wanted.from)) {
    auto of_source = wanted;
    of_source.from = view->source();
    of_source.request = view->in_source(wanted.request);
    if (wanted.finder != nullptr) of_source.finder = &view->in_source(*wanted.finder);
    return [view, source = request_page(of_source, pin)] { return view->select(source()); };
  }
  auto asked =
      encode(query_kind::page, server_->derived().fingerprint_of(resource_of(parts_.replica.system, wanted.from).id, wanted.finder));
  put_page_query(asked, wanted, parts_.replica.system);
  asked = on_pin(pin, std::move(asked));
  return [answer = calls_->start(std::move(asked)), &row = *resource_of(parts_.replica.system, wanted.from).row]() -> result<page> {
    const auto bytes = answer();
    if (!bytes && is_lost_snapshot(bytes.why())) throw query_rejected(bytes.why());  // unlike a rejection, it says nothing about the shard
    if (!bytes) return bytes.why();
    wire::reader in(*bytes);
    return crema::cluster::read_page(in, row);
  };
}

std::string shard_reader::old_ids() const { return calls_->call(encode(query_kind::old_ids)); }

// is_here() is checked before and after the snapshot is taken, because the replica may be added or removed in between. Once the snapshot
// exists, the replica stays until the snapshot is destroyed.
std::unique_ptr<storage::snapshot> shard_reader::read() const {
  if (is_here())
    if (auto now = parts_.replica.state.read(); is_here()) return now;
  return std::make_unique<remote_snapshot>(*calls_);
}

void shard_reader::copy_to(const std::filesystem::path& directory, const std::stop_token& stop) const {
  const auto file = directory / storage::data_file_name, unfinished = directory / storage::unfinished_copy_name;
  if (is_here()) {
    parts_.replica.state.copy_to(directory, stop);
    if (is_here()) return;
    // The replica was removed during the copy, so the file may be a copy of the empty state that replaces it.
    storage::remove_file(file);
  }
  storage::make_private_directories(directory);
  if (!std::filesystem::is_empty(directory))
    throw storage::storage_error(
        storage::storage_errc::unsupported,
        "The directory " + directory.string() + " is not empty; a copy of the data needs a new or empty directory.");
  try {
    fetch_copy(unfinished, stop);
    storage::rename_durably(unfinished, file);
  } catch (...) {
    storage::remove_file(unfinished);
    throw;
  }
}

void shard_reader::fetch_copy(const std::filesystem::path& file, const std::stop_token& stop) const {
  using storage::storage_errc;
  std::string backup;
  wire::put_fixed64(backup, random_.next());
  const auto call = [&](query_kind what, std::string_view more) {
    if (stop.stop_requested()) throw storage::storage_error(storage_errc::stopped, "The copy was stopped; the partial copy was removed.");
    return calls_->call(encode(what).append(backup).append(more));
  };
  std::string made;
  while (made.empty()) made = call(query_kind::copy, {});  // not a busy loop: the other node waits before it responds
  wire::reader in(made);
  const auto made_by = in.take(8);
  const auto bytes = in.varint();
  const auto piece_at = [&](std::uint64_t offset) { return call(query_kind::piece, std::string(made_by) + encode(offset)); };
  storage::replace_file(file, {});  // creates the file with private permissions
  std::ofstream out(file, std::ios::binary);
  constexpr std::uint64_t sync_each_bytes = 32U << 20U;  // small syncs limit how long concurrent commits are delayed
  for (std::uint64_t have = 0, synced = 0; have < bytes;) {
    const auto piece = piece_at(have);
    if (piece.empty())
      throw storage::storage_error(storage_errc::stopped,
                                   "Another node could not send all of a shard's data for the backup. Start the backup again.");
    if (!out.write(piece.data(), static_cast<std::streamsize>(piece.size())).flush())
      throw storage::storage_error(storage_errc::full, file.string() + " cannot be written; free disk space, or choose another disk.");
    have += piece.size();
    if (have != bytes && have - synced < sync_each_bytes) continue;
    storage::sync_path(file);
    synced = have;
  }
  try {
    (void)piece_at(bytes);
  } catch (const query_rejected&) {}  // harmless: this last read only lets the other node delete its copy early
}

void shard_reader::tick() {
  server_->tick();
  std::vector<std::uint64_t> due;
  {
    const auto now_ms = parts_.time.steady_ms();
    const lock_guard lock(leases_mutex_);
    for (auto& [id, renewed_ms] : leases_) {
      if (now_ms - renewed_ms < pin_table::lease_ms / 4) continue;
      renewed_ms = now_ms;
      due.push_back(id);
    }
  }
  for (const auto id : due) ask_pin({id}, query_kind::renew, {}, [](const auto&) {});
}

void shard_reader::stop() {
  running_.close();
  server_->stop();
  calls_->stop();
}

}  // namespace crema::cluster
