#include "storage/backup/download.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <sstream>

#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "storage/backup/end_marker.hpp"
#include "storage/backup/for_each_key.hpp"
#include "storage/backup/stored_commits.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/kv/logged/purger.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"
#include "storage/maintenance/progress_meter.hpp"
#include "storage/tables/format.hpp"

namespace crema::storage {

namespace {

timestamp time_of_batch(const commit_batch& batch) { return {static_cast<std::int64_t>(batch.at_ms)}; }

std::filesystem::path cached_file(const download_options& options, const std::string& key) {
  return options.cache / to_hex(number_key(checksum(key, 0)));
}

std::string line_of_writer(const backup_catalog& stored, const commit_batch& from) {
  auto last = from;
  for (const auto& batch : stored.batches_with_commits())
    if (batch.writer == from.writer && batch.end > last.end) last = batch;
  const auto sent = from.is_sample() ? "was rejected at " : "sent " + std::to_string(last.end - from.start) + " commits up to ";
  return "\n  " + to_hex(number_key(from.writer)) + "  " + sent + to_iso_text(time_of_batch(last));
}

restore_chain chain_before_gap(const backup_catalog& stored, const std::string& folder, std::optional<timestamp> needed) {
  bool has_gap = false;
  for (const auto& tip : stored.tips()) {
    if (tip.base == 0) continue;
    auto chain = stored.chain_to(tip);
    if (chain && (!has_gap || (needed && needed->ms <= time_of_batch(tip).ms))) return std::move(*chain);
    if (chain)
      throw_format_error("the backup has a gap in " + folder + " after " + to_iso_text(time_of_batch(tip)) +
                         "; put the missing objects back, or give that time with --to");
    has_gap = true;
  }
  throw_format_error(folder + " has no complete base backup with its commits, so nothing can be restored; use another backup");
}

// Chooses the chain to restore. If two writers are in conflict, only the commits before their first difference can be restored.
restore_chain choose_chain(object_store& from, const backup_catalog& stored, const std::string& folder, std::optional<timestamp> needed) {
  const auto conflict = find_conflict(from, folder, stored);
  if (!conflict) return chain_before_gap(stored, folder, needed);
  auto agreed = stored.before(conflict->index);
  while (const auto earlier = find_conflict(from, folder, agreed)) agreed = agreed.before(earlier->index);
  auto chain = agreed.best_chain();
  if (chain && needed && *needed <= time_of_batch(chain->batches.back())) return std::move(*chain);
  throw_format_error("two writers have sent different commits to " + folder + ", because a data directory was copied or reverted; " +
                     (chain ? "restore what they agree on with --to " + to_iso_text(time_of_batch(chain->batches.back())) + ", or, " : "") +
                     "in all shards, move away the objects that have the wrong writer in their names:" +
                     line_of_writer(stored, conflict->first) + line_of_writer(stored, conflict->second));
}

class shard_download {
 public:
  shard_download(object_store& from, const stored_timeline& timeline, std::size_t shard, const download_options& options)
      : from_(from),
        options_(options),
        folder_(folder_of_shard(timeline.folder(), shard)),
        catalog_(timeline.shards()[shard]),
        chain_(choose_chain(from, catalog_, folder_, options.needed)) {}

  timestamp until() const { return time_of_batch(chain_.batches.back()); }
  bool is_single() const { return chain_.batches.back().writer == 0; }
  bool has_later_commits() const { return catalog_.tips().front().end > chain_.batches.back().end; }

  void add_keys(std::vector<std::string>& to) const {
    for (const auto& [part, key] : chain_.part_keys) to.push_back(folder_ + key);
    for (const auto& batch : chain_.batches)
      if (is_needed(batch)) to.push_back(folder_ + batch.key());
    for (const auto& [digest, key] : catalog_.erasure_lists()) to.push_back(folder_ + key);
  }

  /// Writes the shard's data file into `to`. Returns the number of shards that is stored in these data.
  std::size_t write(const std::filesystem::path& to, std::vector<std::string>& held_back, const std::function<void()>& on_object) const {
    make_private_directories(to);
    write_base(to / data_file_name, on_object);
    const auto copy = log_options_of(options_.store).open_copy(to);
    accept_copy(*copy, to);
    apply(*copy, held_back, on_object);
    std::string erasures;
    for (const auto& [digest, key] : catalog_.erasure_lists()) erasures += get(key);
    replace_file(to / erasure_list_file_name, erasures);
    return read_shard_position(*copy->read()).shards;
  }

 private:
  bool is_needed(const commit_batch& batch) const { return batch.end > std::max(batch.start, chain_.base.index); }

  // Reads an object from the cache, or else from the store. The cache is not synced, so a cached object may be incomplete after a crash.
  std::string get(const std::string& key) const {
    std::ostringstream cached;
    cached << std::ifstream(cached_file(options_, folder_ + key), std::ios::binary).rdbuf();
    if (auto content = unseal_object(key, cached.view())) return std::move(*content);
    if (auto content = unseal_object(key, from_.get(folder_ + key))) return std::move(*content);
    throw storage_error(storage_errc::corrupt,
                        "the object " + folder_ + key + " is damaged; move it away to see what can be restored without it");
  }

  void write_base(const std::filesystem::path& path, const std::function<void()>& on_object) const {
    const file_descriptor file(open_private(path, O_WRONLY | O_CREAT | O_EXCL));
    for (const auto& [part, key] : chain_.part_keys) {
      if (file.get() < 0 || !write_all(file.get(), get(key))) throw_file_error("write", path, errno);
      on_object();
    }
  }

  void apply(store& copy, std::vector<std::string>& held_back, const std::function<void()>& on_object) const {
    std::vector<std::string> commits;
    std::uint64_t bytes = 0, last = chain_.base.index;
    for (const auto& batch : chain_.batches) {
      if (!is_needed(batch)) continue;
      if (batch.start > last)
        throw storage_error(
            storage_errc::corrupt,
            "the object " + folder_ + batch.key() +
                " is damaged or misnamed: its commits do not directly follow those of the previous object; use another backup");
      const auto content = get(batch.key());
      const bool is_late = options_.held_back.count() > 0 && until().ms - time_of_batch(batch).ms < options_.held_back.count();
      auto& to = is_late || !held_back.empty() ? held_back : commits;
      wire::reader in(content);
      for (auto index = batch.start + 1; index <= batch.end; ++index)
        if (const auto changes = in.bytes(); index > last) bytes += to.emplace_back(changes).size();
      last = std::max(last, batch.end);
      on_object();
      if (bytes < options_.store.log.flush_bytes) continue;
      apply_commits(copy, std::exchange(commits, {}));
      bytes = 0;
    }
    apply_commits(copy, commits);
    if (read_state_position(*copy.read()).value().index + held_back.size() != last)
      throw storage_error(storage_errc::corrupt, "the base backup in " + folder_ +
                                                     " contains a different log index than its object names state; use another backup");
  }

  object_store& from_;
  const download_options& options_;
  const std::string folder_;
  const backup_catalog& catalog_;
  const restore_chain chain_;
};

void fetch(object_store& from, const std::vector<std::string>& keys, const download_options& options) {
  make_private_directories(options.cache);
  progress_meter progress(options.job, "downloading the backup", keys.size());
  const auto fetch_one = [&](const std::string& key) {
    const auto path = cached_file(options, key);
    if (std::filesystem::exists(path)) return;
    const auto bytes = from.get(key);
    const file_descriptor file(open_private(path, O_WRONLY | O_CREAT | O_TRUNC));
    if (file.get() < 0 || !write_all(file.get(), bytes)) throw_file_error("write", path, errno);
  };
  for_each_key(keys, options.parallel_requests, fetch_one, [&](std::size_t done) { progress.reach(done); });
}

bool has_timeline_within(const std::filesystem::path& directory, int levels) {
  std::error_code unreadable;
  if (std::filesystem::exists(directory / name_of_shard(0) / batches_folder, unreadable)) return true;
  return levels > 0 && std::any_of(std::filesystem::directory_iterator(directory, unreadable), {},
                                   [&](const auto& below) { return has_timeline_within(below.path(), levels - 1); });
}

}  // namespace

bool has_backup(const std::filesystem::path& directory, int levels) {
  std::error_code unreadable;
  if (std::filesystem::exists(directory / unfinished_backup_name, unreadable))
    throw_format_error("the backup in " + directory.string() + " was not finished; make another one, or use an older one");
  return !std::filesystem::exists(directory / name_of_shard(0) / data_file_name, unreadable) && has_timeline_within(directory, levels);
}

std::optional<stored_timeline> find_backup(object_store& in, const std::string& folder) {
  return current_timeline(list_to_end(in, folder));
}

downloaded_backup download_backup(object_store& from, const stored_timeline& timeline, const std::filesystem::path& to,
                                  const download_options& options) {
  std::vector<shard_download> shards;
  std::vector<std::string> keys;
  for (std::size_t s = 0; s < timeline.shards().size(); ++s)
    if (options.only_shard.value_or(s) == s) shards.emplace_back(from, timeline, s, options).add_keys(keys);
  fetch(from, keys, options);
  progress_meter progress(options.job, "applying the commits", keys.size());
  downloaded_backup result;
  for (std::size_t s = options.only_shard.value_or(0), objects = 0; const auto& shard : shards) {
    if (shard.write(to / name_of_shard(s++), result.held_back, [&] { progress.reach(objects++); }) > shards.size() && !options.only_shard)
      throw_format_error("the backup is not complete: " + name_of_shard(shards.size()) +
                         " is missing; copy all of it again, or use another");
    result.is_single = result.is_single || shard.is_single();
    result.until_by_shard.push_back(shard.until());
    result.has_later_commits = result.has_later_commits || shard.has_later_commits();
  }
  std::filesystem::remove_all(options.cache);
  return result;
}

}  // namespace crema::storage
