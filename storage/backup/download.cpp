#include "storage/backup/download.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>

#include "base/text/text.hpp"
#include "core/json.hpp"
#include "storage/backup/stored_history.hpp"
#include "storage/backup/writer_conflict.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/tables/layout.hpp"

namespace crema::storage {

namespace {

timestamp time_of_batch(const commit_batch& batch) { return {static_cast<std::int64_t>(batch.at_ms)}; }

class shard_download {
 public:
  shard_download(object_store& from, const stored_history& history, std::size_t shard)
      : from_(from), folder_(folder_of_shard(history.folder(), shard)), catalog_(history.shards()[shard]), tips_(catalog_.tips()) {}

  std::uint64_t end() const { return tips_.front().end; }

  restore_chain choose_chain(std::optional<timestamp> needed) const {
    if (const auto conflict = find_conflict(from_, folder_, catalog_))
      throw_format_error("two writers have sent different commits to " + folder_ +
                         ", because a data directory was copied or reverted; in all shards, move away the objects that have the wrong "
                         "writer in their names:" +
                         line_of_writer(conflict->first) + line_of_writer(conflict->second));
    bool has_gap = false;
    for (const auto& tip : tips_) {
      if (tip.base == 0) continue;
      auto chain = catalog_.chain_to(tip);
      if (chain && (!has_gap || (needed && needed->ms <= time_of_batch(tip).ms))) return std::move(*chain);
      if (chain)
        throw_format_error("the backup has a gap in " + folder_ + " after " + to_iso_text(time_of_batch(tip)) +
                           "; put the missing objects back, or give that time with --to");
      has_gap = true;
    }
    throw_format_error(folder_ + " has no complete base backup with its commits, so nothing can be restored");
  }

  void write(const restore_chain& chain, const std::filesystem::path& to, const node_store_options& options) const {
    make_private_directories(to);
    write_base(chain, to / data_file_name);
    const auto copy = log_options_of(options).open_copy(to);
    accept_copy(*copy, to);
    apply(chain, *copy, options.log.flush_bytes);
    std::string erasures;
    for (const auto& [digest, key] : catalog_.erasure_lists()) erasures += get(key);
    replace_file(to / erasure_list_file_name, erasures);
  }

 private:
  std::string line_of_writer(const commit_batch& from) const {
    auto last = from;
    for (const auto& batch : catalog_.batches_with_commits())
      if (batch.writer == from.writer) last = batch;
    const auto sent = from.is_sample() ? "was refused at " : "sent " + std::to_string(last.end - from.start) + " commits up to ";
    return "\n  " + to_hex(number_key(from.writer)) + "  " + sent + to_iso_text(time_of_batch(last));
  }

  std::string get(const std::string& key) const {
    if (auto content = unseal_object(key, from_.get(folder_ + key))) return std::move(*content);
    throw storage_error(storage_errc::corrupt,
                        "the object " + folder_ + key + " is damaged; move it away to see what can be restored without it");
  }

  void write_base(const restore_chain& chain, const std::filesystem::path& path) const {
    const file_descriptor file(open_private(path, O_WRONLY | O_CREAT | O_EXCL));
    for (const auto& [part, key] : chain.part_keys)
      if (file.get() < 0 || !write_all(file.get(), get(key))) throw_file_error("write", path, errno);
  }

  void apply(const restore_chain& chain, store& copy, std::uint64_t step_bytes) const {
    std::vector<std::string> commits;
    std::uint64_t bytes = 0;
    for (const auto& batch : chain.batches) {
      const auto content = get(batch.key());
      wire::reader in(content);
      for (auto index = batch.start + 1; index <= batch.end; ++index)
        if (const auto changes = in.bytes(); index > chain.base.index) bytes += commits.emplace_back(changes).size();
      if (bytes < step_bytes) continue;
      apply_commits(copy, std::exchange(commits, {}));
      bytes = 0;
    }
    apply_commits(copy, commits);
  }

  object_store& from_;
  const std::string folder_;
  const backup_catalog& catalog_;
  const std::vector<commit_batch> tips_;
};

bool has_history_within(const std::filesystem::path& directory, int levels) {
  std::error_code unreadable;
  if (std::filesystem::exists(directory / name_of_shard(0) / batches_folder, unreadable)) return true;
  return levels > 0 && std::any_of(std::filesystem::directory_iterator(directory, unreadable), {},
                                   [&](const auto& below) { return has_history_within(below.path(), levels - 1); });
}

}  // namespace

bool is_continuous_backup(const std::filesystem::path& directory) {
  constexpr int system_and_history = 2;
  std::error_code unreadable;
  const auto has_data = [&](const std::filesystem::path& p) { return std::filesystem::exists(p / data_file_name, unreadable); };
  return !has_data(directory) && !has_data(directory / name_of_shard(0)) && has_history_within(directory, system_and_history);
}

downloaded_backup download_backup(object_store& from, const std::filesystem::path& to, const node_store_options& options,
                                  std::optional<timestamp> needed) {
  const auto history = current_history(from.list({}, {}));
  std::vector<std::pair<shard_download, restore_chain>> shards;
  while (shards.size() < history.shards().size()) {
    const shard_download next(from, history, shards.size());
    shards.emplace_back(next, next.choose_chain(needed));
  }
  downloaded_backup result{time_of_batch(shards.front().second.batches.back())};
  for (std::size_t s = 0; const auto& [shard, chain] : shards) {
    shard.write(chain, shards.size() > 1 ? to / name_of_shard(s++) : to, options);
    result.until = std::min(result.until, time_of_batch(chain.batches.back()));
    result.has_later_commits = result.has_later_commits || shard.end() > chain.batches.back().end;
  }
  if (shards.size() > 1) write_manifest(to, options);
  return result;
}

}  // namespace crema::storage
