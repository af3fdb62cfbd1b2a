#include "storage/maintenance/shard_set.hpp"

#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"

namespace crema::storage {

namespace {

constexpr const char* copy_again = "; copy all of it again, or use a backup";

}  // namespace

bool lacks_replica(const std::filesystem::path& shard) {
  const bool is_used = std::filesystem::exists(shard / data_file_name) || std::filesystem::exists(shard / contents_file_name);
  return no_replica_marker.exists(shard) || (std::filesystem::is_directory(shard) && !is_used);
}

void reject_shard_directory(const std::filesystem::path& directory) {
  if (std::filesystem::exists(directory / data_file_name))
    throw_format_error(directory.string() + " is the directory of a single shard; give the data directory, which has shard-0, shard-1, …");
}

shard_set::shard_set(const std::filesystem::path& directory) {
  require_one_system(directory);
  reject_shard_directory(directory);
  for (const auto count = shards_in(directory); directories_.size() < count;) {
    const auto& shard = directories_.emplace_back(directory / name_of_shard(directories_.size()));
    if (!std::filesystem::exists(shard / data_file_name) && !lacks_replica(shard))
      throw_format_error(directory.string() + " is not complete: " + shard.filename().string() + " is missing" + copy_again);
  }
  if (directories_.empty())
    throw_format_error("there is no crema data in " + directory.string() + "; give the right directory, or restore a backup");
}

void shard_set::check(std::size_t shard, const snapshot& data) const {
  require_shard_position(data, {static_cast<shard_id>(shard), static_cast<shard_id>(directories_.size())}, directories_[shard].string());
}

std::unique_ptr<store> shard_set::open_source(std::size_t shard, node_store_options options) const {
  options.state.read_only = true;
  options.filter_bytes = 0;
  auto data = open_node_store(directories_[shard], std::move(options));
  check(shard, *data->read());
  return data;
}

void require_shard_position(const snapshot& data, shard_position expected, const std::string& name) {
  // Data without a format version are skipped here, because check_format() reports them.
  if (!data.get(table::meta, "format")) return;
  const auto in = read_shard_position(data);
  const auto is = name + " is shard " + std::to_string(in.shard) + " of " + std::to_string(in.shards);
  if (in.shards > expected.shards) throw_format_error(is + ", and " + name_of_shard(expected.shards) + " is missing" + copy_again);
  if (in.shard != expected.shard || in.shards != expected.shards)
    throw_format_error(is + ", not " + std::to_string(expected.shard) + " of " + std::to_string(expected.shards) + copy_again);
}

}  // namespace crema::storage
