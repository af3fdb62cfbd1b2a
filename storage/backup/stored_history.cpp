#include "storage/backup/stored_history.hpp"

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

std::string line_of_history(const stored_history& history) {
  const auto time = [](std::uint64_t ms) { return to_iso_text({static_cast<std::int64_t>(ms)}); };
  const auto since = history.restorable_since_ms();
  return "\n  /" + history.folder() +
         (since ? "  written from " + time(*since) + " to " + time(history.last_written_ms()) : "  has no complete base backup");
}

}  // namespace

std::string folder_of_history(std::uint64_t id) { return to_hex(number_key(id)) + "/"; }
std::string folder_of_shard(const std::string& history_folder, std::size_t shard) { return history_folder + name_of_shard(shard) + "/"; }

stored_history::stored_history(const std::vector<std::string>& keys, std::string folder) : folder_(std::move(folder)) {
  for (;;) {
    backup_catalog next(keys, folder_of_shard(folder_, shards_.size()));
    if (!shards_.empty() && next.last_written_ms() == 0) return;
    shards_.push_back(std::move(next));
  }
}

std::optional<std::uint64_t> stored_history::restorable_since_ms() const {
  if (const auto& marks = shards_.front().ancestors(); !marks.empty() && shards_.size() < marks.front().shards) return std::nullopt;
  std::uint64_t since = 0;
  for (const auto& shard : shards_) since = std::max(since, shard.restorable_since_ms());
  return since == std::numeric_limits<std::uint64_t>::max() ? std::nullopt : std::optional(since);
}

std::uint64_t stored_history::last_written_ms() const {
  std::uint64_t last = 0;
  for (const auto& shard : shards_) last = std::max(last, shard.last_written_ms());
  return last;
}

stored_history stored_history::before(std::uint64_t index) const {
  auto earlier = *this;
  for (auto& shard : earlier.shards_) shard = shard.before(index);
  return earlier;
}

bool stored_history::succeeds(const stored_history& other) const {
  return std::ranges::any_of(shards_.front().ancestors(), [&](const ancestor_mark& mark) {
    return other.folder_.ends_with(folder_of_history(mark.ancestor)) && other.last_written_ms() < mark.at_ms;
  });
}

std::vector<stored_history> histories_in(const std::vector<std::string>& keys) {
  std::set<std::string> folders;
  for (const auto& key : keys)
    if (const auto at = key.rfind(shard_directory_prefix); at != std::string::npos) folders.insert(key.substr(0, at));
  std::vector<stored_history> all;
  all.reserve(folders.size());
  for (const auto& folder : folders) all.emplace_back(keys, folder);
  const auto has_had_base = [](const backup_catalog& shard) {
    return shard.restorable_since_ms() != std::numeric_limits<std::uint64_t>::max();
  };
  std::erase_if(all, [&](const stored_history& history) { return std::ranges::none_of(history.shards(), has_had_base); });
  return all;
}

std::optional<stored_history> current_history(const std::vector<std::string>& keys) {
  const auto all = histories_in(keys);
  if (all.empty()) return std::nullopt;
  std::string list;
  for (const auto& history : all) {
    const auto replaces = [&](const stored_history& other) {
      return &other == &history || (history.restorable_since_ms() && history.succeeds(other));
    };
    if (std::ranges::all_of(all, replaces)) return history;
    list += line_of_history(history);
  }
  throw_format_error("this place has backups of several histories; append one of these to it:" + list);
}

}  // namespace crema::storage
