#include "storage/kv/logged/purger.hpp"

#include <algorithm>
#include <fstream>
#include <set>
#include <sstream>
#include <utility>

#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view purge_key = "purge", erasure_list_key = "purge.erasures";  // FROZEN
constexpr auto backup_list_file_name = "known-backups";

std::set<std::string> read_lines(std::istream&& in) {
  std::set<std::string> lines;
  for (std::string line; std::getline(in, line);) lines.insert(line);
  return lines;
}

void add_lines(const fs::path& file, std::set<std::string> lines) {
  static mutex one_writer;
  const lock_guard lock(one_writer);
  lines.merge(read_lines(std::ifstream(file)));
  std::string text;
  for (const auto& line : lines) text.append(line).append("\n");
  replace_file(file, text);
}

std::string put_purge_number(std::uint64_t number) {
  std::string changes, bytes;
  wire::put_varint(bytes, number);
  append_change(changes, {table::applied, purge_key, bytes});
  return changes;
}

}  // namespace

std::string purge_request(std::uint64_t number, std::string_view erasure_list) {
  auto changes = put_purge_number(number);
  append_change(changes, {table::applied, erasure_list_key, erasure_list});
  return changes;
}

std::string repeated_purge_request(const snapshot& now) { return put_purge_number(requested_purge(now)); }

std::uint64_t requested_purge(const snapshot& now) {
  const auto bytes = now.get(table::applied, purge_key);
  return bytes ? wire::reader(*bytes).varint() : 0;
}

std::string stored_erasure_list(const snapshot& now) { return std::string(now.get(table::applied, erasure_list_key).value_or("")); }

void register_backup(const fs::path& directory, const fs::path& backup) {
  add_lines(directory / backup_list_file_name, {fs::absolute(backup).string()});
}

purger::purger(parts of, purge_options options) : of_(std::move(of)), options_(std::move(options)) {
  if (!options_.directory.empty()) purged_ = purged_marker.read(options_.directory).value_or(0);
  if (of_.threads != nullptr) loop_ = of_.threads->make_loop([this] { return step(); });
}

void purger::stop() {
  stop_.request_stop();
  if (loop_) loop_->stop();
}

void purger::poll() noexcept try {
  const lock_guard lock(mutex_);
  if (options_.directory.empty() || is_working_ || requested_purge(*of_.whole.read()) <= purged_) return;
  if (!loop_) return void(advance({}));
  is_working_ = true;
  loop_->wake();
} catch (const std::exception& e) {
  is_working_ = false;
  options_.on_error(e.what());
}

process::instant purger::step() {
  constexpr std::chrono::milliseconds poll_every{100}, retry_after{30'000};
  const auto reached = advance(stop_.get_token());
  if (reached != progress::complete) return std::chrono::steady_clock::now() + (reached == progress::failed ? retry_after : poll_every);
  is_working_ = false;
  return process::event_loop::when_woken;
}

// The log's purge begins only after all removals are flushed to the state store and the log has released their entries. Otherwise
// compaction might copy the old values into a new segment.
purger::progress purger::advance(const std::stop_token& stop) try {
  if (begun_ == 0) begun_ = requested_purge(*of_.whole.read());
  if (log_purge_ == 0) {
    if (requested_purge(*of_.state.read()) < begun_) of_.flush();
    const auto flushed = of_.state.read();
    if (requested_purge(*flushed) < begun_) return progress::waiting;
    of_.log.release(of_.stream, read_state_position(*flushed).value().index);
    log_purge_ = of_.log.begin_purge();
  }
  is_log_purged_ = is_log_purged_ || of_.log.finish_purge(log_purge_);
  if (!is_log_purged_) {
    of_.flush();
    return progress::waiting;
  }
  // Only one shard of this process rewrites its data file at a time. All shards get their purge requests at once, and each rewrite needs
  // disk space for a second data file.
  static mutex one_rewrite;
  if (!one_rewrite.try_lock()) return progress::waiting;
  const lock_guard turn(one_rewrite, std::adopt_lock);
  if (loop_) process::loop_pool::before_blocking();
  of_.state.rewrite(stop);
  for (const auto& leftover : options_.leftovers)
    if (purged_marker.read(leftover).value_or(0) < begun_) fs::remove_all(leftover);
  if (options_.on_purge) options_.on_purge(of_.whole);
  write_erasure_lists();
  purged_marker.write(options_.directory, begun_);
  log_purge_ = 0;
  is_log_purged_ = false;
  purged_ = std::exchange(begun_, 0);
  return progress::complete;
} catch (const std::exception& e) {
  if (!stop.stop_requested()) options_.on_error(e.what());
  return progress::failed;
}

// Adds the stored list of erased aggregates to the file `erasures`, in the store's directory and in each known backup. An error in a backup
// is only reported, because a read-only backup must not keep the purge from completing.
void purger::write_erasure_lists() const {
  const auto lines = read_lines(std::istringstream(stored_erasure_list(*of_.whole.read())));
  add_lines(options_.directory / erasure_list_file_name, lines);
  for (const auto& backup : read_lines(std::ifstream(options_.directory / backup_list_file_name))) try {
      if (fs::is_directory(backup) && !fs::is_empty(backup)) add_lines(fs::path(backup) / erasure_list_file_name, lines);
    } catch (const std::exception& e) { options_.on_error(e.what()); }
}

}  // namespace crema::storage
