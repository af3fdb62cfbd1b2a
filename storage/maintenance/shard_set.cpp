#include "storage/maintenance/shard_set.hpp"

#include <algorithm>
#include <fstream>
#include <tuple>
#include <utility>

#include "base/text/program_name.hpp"
#include "base/text/text.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/maintenance/journal_tail.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/layout.hpp"
#include "storage/tables/queries.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::storage {

namespace {

namespace fs = std::filesystem;

constexpr const char* copy_again = "; copy all of it again, or use another backup";

// FROZEN.
std::string manifest_line_of(const snapshot& data, const chain_end& end) {
  const auto in = read_shard_position(data);
  return name_of_shard(in.shard) + " of " + std::to_string(in.shards) + " history " +
         std::string(data.get(table::meta, "history").value_or("")) + " record " + std::to_string(end.sequence) + " checksum " +
         to_hex(number_key(end.checksum));
}

std::string manifest_line_of(const snapshot& data) { return manifest_line_of(data, read_chain_end(data)); }

constexpr const char* tail_label = " tail ";  // FROZEN

// What follows the manifest line.
std::string tail_entry_of(const fs::path& shard, const snapshot& data) {
  const auto tail = journal_tail::read(shard, data);
  return tail ? tail_label + to_hex(number_key(tail->file_checksum())) : std::string();
}

std::unique_ptr<store> open_to_read(const fs::path& shard, node_store_options options) {
  options.state.read_only = true;
  options.filter_bytes = 0;
  return open_node_store(shard, std::move(options));
}

// A node makes a log wherever it writes; a backup has none.
bool has_log(const fs::path& shard) { return fs::exists(find_log_directory(shard)) || fs::exists(shard / no_replica_file_name); }

// Of at least `count` shards.
std::vector<fs::path> require_shards(const fs::path& directory, std::size_t count) {
  std::vector<fs::path> all;
  for (count = std::max(count, shards_in(directory)); all.size() < count;) {
    const auto& shard = all.emplace_back(directory / name_of_shard(all.size()));
    if (!fs::exists(shard / data_file_name) && !fs::exists(shard / no_replica_file_name))
      throw_format_error(directory.string() + " is not complete: " + shard.filename().string() + " is missing" + copy_again);
  }
  return all;
}

}  // namespace

shard_set::shard_set(const fs::path& directory) {
  std::ifstream in(directory / manifest_file_name);
  for (std::string line; std::getline(in, line);) {
    manifest_.push_back(line.substr(0, line.find(tail_label)));
    tails_.push_back(line.substr(manifest_.back().size()));
  }
  directories_ = require_shards(directory, manifest_.size());
  if (lacks_manifest(directory))
    throw_format_error(
        directory.string() + " is not complete: its manifest is missing" + copy_again +
        with_program_name(". If you are sure that its shards are from one backup, 'crema verify --repair --yes' writes a new manifest"));
  if (!manifest_.empty() && manifest_.size() < directories_.size())
    throw_format_error(directories_.back().string() + " is not in the manifest of this backup" + copy_again);
  has_shard_directories_ = !directories_.empty();
  if (!has_shard_directories_) directories_ = {directory};
}

void shard_set::check(std::size_t shard, const snapshot& data) const {
  const auto name = directories_[shard].string();
  require_shard_position(data, {static_cast<shard_id>(shard), static_cast<shard_id>(directories_.size())}, name);
  if (manifest_.empty()) return;
  if (const auto found = manifest_line_of(data); found != manifest_[shard])
    throw_format_error(name + " is from another backup: it has '" + found + "', and the manifest has '" + manifest_[shard] + "'" +
                       copy_again);
  const auto tail = tail_entry_of(directories_[shard], data);
  if (tail.empty() && !tails_[shard].empty()) throw_bad_tail(directories_[shard], "is missing");
  if (tail != tails_[shard]) throw_bad_tail(directories_[shard], "is from another backup");
}

std::unique_ptr<store> shard_set::open_source(std::size_t shard, const node_store_options& options) const {
  auto data = open_to_read(directories_[shard], options);
  check(shard, *data->read());
  auto tail = manifest_.empty() ? std::nullopt : journal_tail::read(directories_[shard], *data->read());
  return tail ? std::move(*tail).appended_to(std::move(data)) : std::move(data);
}

bool lacks_manifest(const fs::path& directory) {
  std::ifstream in(directory / manifest_file_name);
  const auto shards = require_shards(directory, 0);
  return in.peek() == std::ifstream::traits_type::eof() && !shards.empty() && std::ranges::none_of(shards, has_log);
}

void write_tails(const fs::path& backup, const node_store_options& options, const live_shard_reader& read_live) {
  // A restore reads a tail by what the copy says of these.
  const auto origin_of = [](const snapshot& s) { return std::tuple(manifest_line_of(s, {}), stored_digest(s), read_fixed_settings(s)); };
  const auto shards = require_shards(backup, 0);
  std::uint64_t end = 0;
  for (shard_id s = 0; s < shards.size(); ++s) {
    const auto copy = open_to_read(shards[s], options);
    require_shard_position(*copy->read(), {s, static_cast<shard_id>(shards.size())}, shards[s].string());
    end = std::max(end, next_sequence(*copy->read()));
  }
  for (shard_id s = 0; s < shards.size(); ++s) {
    const auto copy = open_to_read(shards[s], options);
    const auto after = read_chain_end(*copy->read());
    const auto origin = origin_of(*copy->read());
    auto live = read_live(s, end);
    const journal_tail tail(*live, after, end);
    if (origin_of(*live) != origin)
      throw storage_error(storage_errc::outdated, "The system's version, settings or history changed during the backup; try again.");
    live.reset();
    tail.write(shards[s]);
  }
}

void write_manifest(const fs::path& backup, const node_store_options& options) {
  const auto shards = require_shards(backup, 0);
  std::string text;
  for (shard_id s = 0; s < shards.size(); ++s) {
    const auto copy = open_to_read(shards[s], options);
    const auto data = copy->read();
    require_shard_position(*data, {s, static_cast<shard_id>(shards.size())}, shards[s].string());
    text.append(manifest_line_of(*data)).append(tail_entry_of(shards[s], *data)).append("\n");
  }
  replace_file(backup / manifest_file_name, text);
}

void require_shard_position(const snapshot& data, shard_position expected, const std::string& name) {
  if (!data.get(table::meta, "format")) return;  // check_format says so
  const auto in = read_shard_position(data);
  const auto is = name + " is shard " + std::to_string(in.shard) + " of " + std::to_string(in.shards);
  if (expected.shards == 1 && in.shards > 1) throw_format_error(is + "; give a directory that has all of them");
  if (in.shards > expected.shards) throw_format_error(is + ", and " + name_of_shard(expected.shards) + " is missing" + copy_again);
  if (in.shard != expected.shard || in.shards != expected.shards)
    throw_format_error(is + ", not " + std::to_string(expected.shard) + " of " + std::to_string(expected.shards) + copy_again);
}

}  // namespace crema::storage
