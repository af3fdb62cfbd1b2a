#include "storage/backup/stored_timeline.hpp"

#include <algorithm>
#include <limits>
#include <set>

#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/layout/layout.hpp"
#include "storage/store.hpp"

namespace crema::storage {

namespace {

std::string line_of_timeline(const stored_timeline& timeline) {
  const auto time = [](std::uint64_t ms) { return to_iso_text({static_cast<std::int64_t>(ms)}); };
  const auto since = timeline.restorable_since_ms();
  return "\n  /" + timeline.folder() +
         (since ? "  written from " + time(*since) + " to " + time(timeline.last_written_ms()) : "  has no complete base backup") +
         timeline.conflict_lines();
}

}  // namespace

std::string folder_of_timeline(std::uint64_t id) { return to_hex(number_key(id)) + "/"; }
std::string folder_of_shard(const std::string& timeline_folder, std::size_t shard) { return timeline_folder + name_of_shard(shard) + "/"; }

stored_timeline::stored_timeline(const std::vector<std::string>& keys, std::string folder) : folder_(std::move(folder)) {
  for (;;) {
    backup_catalog next(keys, folder_of_shard(folder_, shards_.size()));
    if (!shards_.empty() && next.last_written_ms() == 0) return;
    shards_.push_back(std::move(next));
  }
}

std::optional<std::uint64_t> stored_timeline::restorable_since_ms() const {
  if (const auto& marks = shards_.front().ancestors(); !marks.empty() && shards_.size() < marks.front().shards) return std::nullopt;
  std::uint64_t since = 0;
  for (const auto& shard : shards_) since = std::max(since, shard.restorable_since_ms());
  return since == std::numeric_limits<std::uint64_t>::max() ? std::nullopt : std::optional(since);
}

std::uint64_t stored_timeline::last_written_ms() const {
  std::uint64_t last = 0;
  for (const auto& shard : shards_) last = std::max(last, shard.last_written_ms());
  return last;
}

stored_timeline stored_timeline::before(std::uint64_t index) const {
  auto earlier = *this;
  for (auto& shard : earlier.shards_) shard = shard.before(index);
  return earlier;
}

bool stored_timeline::succeeds(const stored_timeline& other) const {
  return other.conflict_lines().empty() && std::ranges::any_of(shards_.front().ancestors(), [&](const ancestor_mark& mark) {
           return other.folder_.ends_with(folder_of_timeline(mark.ancestor)) && other.last_written_ms() < mark.at_ms;
         });
}

std::string stored_timeline::conflict_lines() const {
  std::string lines;
  for (std::size_t shard = 0; shard < shards_.size(); ++shard)
    for (const auto& key : shards_[shard].conflict_marks()) lines += "\n    " + folder_of_shard(folder_, shard) + key;
  return lines;
}

std::vector<stored_timeline> timelines_in(const std::vector<std::string>& keys) {
  std::set<std::string> folders;
  for (const auto& key : keys)
    if (const auto at = key.rfind(shard_directory_prefix); at != std::string::npos) folders.insert(key.substr(0, at));
  std::vector<stored_timeline> all;
  all.reserve(folders.size());
  for (const auto& folder : folders) all.emplace_back(keys, folder);
  const auto has_had_base = [](const backup_catalog& shard) {
    return shard.restorable_since_ms() != std::numeric_limits<std::uint64_t>::max();
  };
  std::erase_if(all, [&](const stored_timeline& timeline) { return std::ranges::none_of(timeline.shards(), has_had_base); });
  return all;
}

std::optional<stored_timeline> current_timeline(const std::vector<std::string>& keys) {
  const auto all = timelines_in(keys);
  if (all.empty()) return std::nullopt;
  std::string list;
  for (const auto& timeline : all) {
    const auto replaces = [&](const stored_timeline& other) {
      return &other == &timeline || (timeline.restorable_since_ms() && timeline.succeeds(other));
    };
    list += line_of_timeline(timeline);
    if (!std::ranges::all_of(all, replaces)) continue;
    if (timeline.folder().empty() || timeline.conflict_lines().empty()) return timeline;
    throw_format_error(
        "two nodes with different data have used this backup, because a data directory was copied or reverted. Each of these conflicts "
        "names "
        "the refused writer, and then the other one. To restore the data of that other one, run 'restore' with this folder appended to "
        "the path or URL:" +
        line_of_timeline(timeline));
  }
  throw_format_error(
      "this location has backups of several timelines. To choose one, run 'restore' with its folder appended to the path or URL, and leave "
      "backup.url as it is:" +
      list);
}

}  // namespace crema::storage
