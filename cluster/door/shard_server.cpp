#include "cluster/door/shard_server.hpp"

#include <algorithm>
#include <fstream>
#include <utility>

#include "actors/runtime/reference_data.hpp"
#include "base/telemetry/log.hpp"
#include "cluster/door/forwarded.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/tables/homes.hpp"

namespace crema::cluster {

namespace {

constexpr std::size_t server_threads = 2;  // so that one long sort keeps nobody else waiting
constexpr std::uint64_t answer_bytes_max = 1U << 20U;
constexpr std::chrono::milliseconds await_copy_for{100};  // then other questions have their turn
constexpr std::int64_t copy_forgotten_ms = 30'000;

rejection has_no_replica() { return {rejection_kind::stopped, "This node has no replica of the shard any more; ask again.", {}, 1000}; }

storage::table read_table(wire::reader& in) {
  const auto number = in.byte();
  if (number >= storage::table_count) throw decode_error("a node asks for a table that there is not");
  return static_cast<storage::table>(number);
}

void put_entry(std::string& out, const storage::cursor& at) {
  wire::put_bytes(out, at.key());
  wire::put_bytes(out, at.value());
}

std::string entries_of(const storage::snapshot& now, wire::reader& in) {
  const auto at = now.open(read_table(in));
  const auto bytes_max = std::min(in.varint(), answer_bytes_max);
  const bool behind_key = in.byte() != 0;
  bool there = in.done() ? at->next() : at->seek(in.rest());
  if (there && behind_key && at->key() == in.rest()) there = at->next();
  std::string out(1, '\0');
  for (; there && (out.size() == 1 || out.size() < bytes_max); there = at->next()) put_entry(out, *at);
  out.front() = there ? '\1' : '\0';
  return out;
}

std::string last_entry_of(const storage::snapshot& now, wire::reader& in) {
  const auto at = now.open(read_table(in));
  std::string out(1, '\1');
  if (!in.done() && at->seek_before(in.rest())) put_entry(out, *at);
  return out;
}

std::string references_of(const system_declaration& system, const storage::snapshot& now) {
  auto all = actors::reference_data::read(system, now);
  std::string out;
  for (const auto& c : system.contexts) {
    if (!c.is_reference_data) continue;
    wire::put_varint(out, all[c.state].size());
    for (const auto& row : all[c.state]) put_stored_row(out, {row.id, 0, row.state});
  }
  return out;
}

}  // namespace

shard_server::shard_server(local_replica of, const actors::clock& time, std::uint64_t seed, std::uint64_t sort_rows_max,
                           std::filesystem::path directory)
    : replica_(std::move(of)),
      time_(time),
      name_(seed),
      queries_(replica_.system, replica_.state, sort_rows_max),
      directory_(std::move(directory)) {
  std::filesystem::remove_all(directory_);  // of an earlier life
}

void shard_server::serve(std::string_view asked, shard_calls::reply done) {
  const auto what = static_cast<question>(wire::reader(asked).byte());
  if (!replica_.is_there()) return done(has_no_replica());
  replica_.await_linearizable([this, what, asked = std::string(asked), done = std::move(done)](std::optional<rejection> why) {
    if (why)
      done(std::move(*why));
    else if (what == question::value || what == question::references)
      done(answer(asked));
    else
      post([this, asked, done, until_ms = time_.steady_ms() + shard_calls::again_after_ms] {
        if (time_.steady_ms() < until_ms) done(answer(asked));  // else it was asked again, or given up
      });
  });
}

result<std::string> shard_server::answer(std::string_view asked) try {
  wire::reader in(asked);
  if (!replica_.is_there()) return has_no_replica();
  auto made = answer(static_cast<question>(in.byte()), in);
  if (!replica_.is_there()) return has_no_replica();  // it may have read the empty state that takes a replica's place
  return made;
} catch (const query_refused& e) { return e.why(); } catch (const std::exception& e) {
  telemetry::log(telemetry::level::error, "what another node asked of a shard failed", {{"what", e.what()}});
  return rejection{rejection_kind::failed, e.what(), {}, 0};
}

result<std::string> shard_server::answer(question what, wire::reader& in) {
  switch (what) {
    case question::value:
      return queries_.query([&](const storage::snapshot& now) {
        const auto table = read_table(in);
        const auto found = now.get(table, in.rest());
        return found ? std::string(1, '\1').append(*found) : std::string();
      });
    case question::references: return queries_.query([&](const storage::snapshot& now) { return references_of(replica_.system, now); });
    case question::entries: return queries_.query([&](const storage::snapshot& now) { return entries_of(now, in); });
    case question::last_entry: return queries_.query([&](const storage::snapshot& now) { return last_entry_of(now, in); });
    case question::count: {
      std::string out;
      wire::put_varint(out, replica_.state.read()->count(read_table(in)));
      return out;
    }
    case question::page: return page_of(in);
    case question::old_numbers: return old_numbers();
    case question::copy: return copy_for(in.fixed64());
    case question::piece: return piece_of(in);
  }
  throw decode_error("a node asks a question that there is not");
}

result<std::string> shard_server::page_of(wire::reader& in) const {
  const auto wanted = read_page_query(in, replica_.system);
  const auto found = wanted.finder != nullptr ? queries_.find(wanted.from, *wanted.finder, wanted.arguments, wanted.request)
                                              : queries_.list(wanted.from, wanted.request);
  if (!found) return found.why();
  std::string out(1, found->complete ? '\1' : '\0');
  wire::put_varint(out, found->total);
  for (const auto& row : found->rows) put_stored_row(out, row);
  return out;
}

std::string shard_server::old_numbers() {
  const std::lock_guard lock(old_numbers_mutex_);
  if (!old_numbers_.empty()) return old_numbers_;
  auto listed = queries_.query([&](const auto& now) { return storage::homes::list_old(now, replica_.system.contexts.size()); });
  if (replica_.is_there()) old_numbers_ = listed;
  return listed;
}

// ---- copies

// Empty: it is still being made.
std::string shard_server::copy_for(std::uint64_t backup) {
  const auto directory = directory_ / std::to_string(backup);
  std::unique_lock lock(mutex_);
  auto& copy = copies_[backup];
  copy.asked_ms = time_.steady_ms();
  if (!copy.made.valid())
    copy.made = std::async(std::launch::async, [this, directory] {
      replica_.state.copy_to(directory, stop_.get_token());
      if (!replica_.is_there()) throw query_refused(has_no_replica());
    });
  const auto made = copy.made;
  lock.unlock();
  if (made.wait_for(await_copy_for) != std::future_status::ready) return {};
  made.get();
  std::string out;
  wire::put_fixed64(out, name_);
  wire::put_varint(out, std::filesystem::file_size(directory / storage::data_file_name));
  return out;
}

// Who asks for what is behind its end has all of it.
result<std::string> shard_server::piece_of(wire::reader& in) {
  const auto backup = in.fixed64(), made_by = in.fixed64(), offset = in.varint();
  std::ifstream file(directory_ / std::to_string(backup) / storage::data_file_name, std::ios::binary);
  {
    const std::lock_guard lock(mutex_);
    const auto copy = copies_.find(backup);
    if (copy == copies_.end() || made_by != name_ || !file)
      return rejection::conflict("The lead of a shard moved while it was copied; ask again.");
    copy->second.asked_ms = time_.steady_ms();
  }
  std::string piece(answer_bytes_max, '\0');
  file.seekg(static_cast<std::streamoff>(offset)).read(piece.data(), static_cast<std::streamsize>(piece.size()));
  piece.resize(static_cast<std::size_t>(file.gcount()));
  if (piece.empty()) remove_copy(backup);
  return piece;
}

void shard_server::remove_copy(std::uint64_t backup) {
  std::error_code ignored;  // then the next start does it
  std::filesystem::remove_all(directory_ / std::to_string(backup), ignored);
  const std::lock_guard lock(mutex_);
  copies_.erase(backup);
}

void shard_server::tick() {
  const std::lock_guard lock(mutex_);
  for (auto& [backup, copy] : copies_) {
    if (time_.steady_ms() - copy.asked_ms < copy_forgotten_ms || copy.made.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
      continue;
    copy.asked_ms = time_.steady_ms();
    work_.emplace_back([this, backup = backup] { remove_copy(backup); });
    changed_.notify_one();
  }
}

// ---- threads

void shard_server::post(std::function<void()> work) {
  const std::lock_guard lock(mutex_);
  if (stop_.stop_requested()) return;
  while (threads_.size() < server_threads) threads_.emplace_back([this] { this->work(); });
  work_.push_back(std::move(work));
  changed_.notify_one();
}

void shard_server::work() {
  for (;;) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return stop_.stop_requested() || !work_.empty(); });
    if (stop_.stop_requested()) return;
    const auto next = std::move(work_.front());
    work_.pop_front();
    lock.unlock();
    next();
  }
}

void shard_server::stop() {
  std::unique_lock lock(mutex_);
  stop_.request_stop();
  auto threads = std::move(threads_);
  lock.unlock();
  changed_.notify_all();
  for (auto& t : threads) t.join();
  lock.lock();
  copies_.clear();  // waits for those that are being made
}

}  // namespace crema::cluster
