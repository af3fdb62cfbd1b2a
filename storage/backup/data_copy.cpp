#include "storage/backup/data_copy.hpp"

#include <fcntl.h>

#include <cerrno>

#include "storage/backup/end_marker.hpp"
#include "storage/backup/stored_timeline.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/layout/record.hpp"
#include "storage/maintenance/shard_set.hpp"

namespace crema::storage {

base_backup check_copy(const std::filesystem::path& directory, node_store_options options, std::uint64_t at_ms, std::uint64_t id,
                       const std::stop_token& stop) {
  options.state.read_only = true;
  const auto copy = open_state_store(directory, options);
  if (const auto damage = find_damage(*copy, stop); !damage.empty()) throw storage_error(storage_errc::corrupt, damage);
  const auto parts = (std::filesystem::file_size(directory / data_file_name) + object_bytes - 1) / object_bytes;
  return {read_state_position(*copy->read()).value().index, at_ms, id, parts};
}

std::string read_part(const std::filesystem::path& file, std::uint64_t part) {
  std::string content;
  const file_descriptor from(open_private(file, O_RDONLY));
  if (from.get() >= 0 && read_at(from.get(), part * object_bytes, object_bytes, content)) return content;
  if (errno != ENOENT) throw_file_error("read", file, errno);
  throw storage_error(storage_errc::full,
                      "The base backup was cancelled, because its temporary copy was deleted for an erasure or to free disk space; check "
                      "the node's free space.");
}

// For each shard, an empty batch that refers to the base backup is written last. A restore needs that batch, so an interrupted backup is
// never mistaken for a complete one.
void store_copies(const std::filesystem::path& directory, object_store& to, const node_store_options& options, std::uint64_t at_ms,
                  std::uint64_t id, const std::string& erasure_list, const std::stop_token& stop) {
  const shard_set copies(directory);
  const auto timeline = std::string(copies.open_source(0, options)->read()->get(table::meta, "timeline").value()) + "/";
  for (std::size_t shard = 0; const auto& copy : copies.directories()) {
    const auto folder = folder_of_shard(timeline, shard++);
    const auto put = [&](const std::string& key, std::string_view content) {
      if (stop.stop_requested()) throw storage_error(storage_errc::stopped, "The backup was stopped, because the node is stopping.");
      to.put(folder + key, seal_object(key, content));
    };
    const auto base = check_copy(copy, options, at_ms, id, stop);
    for (std::uint64_t part = 0; part < base.parts; ++part) put(base.key_of(part, 1), read_part(copy / data_file_name, part));
    std::filesystem::remove_all(copy);
    if (!erasure_list.empty()) put(key_of_erasure_list(checksum(erasure_list, 0), id), erasure_list);
    mark_ends(to, folder);
    put(commit_batch{.end = base.index, .start = base.index, .at_ms = at_ms, .id = id, .base = id, .base_at_ms = at_ms}.key(), {});
  }
}

}  // namespace crema::storage
