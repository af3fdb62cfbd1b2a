#include "recovery/commands/shard_sources.hpp"

#include "app/backup/continuous_backup.hpp"
#include "app/commands/offline.hpp"
#include "cluster/host/members/membership.hpp"
#include "cluster/replica.hpp"
#include "core/base/process/process.hpp"
#include "core/encoding/json.hpp"
#include "recovery/tables/history.hpp"
#include "storage/backup/download.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/lmdb/page_check.hpp"
#include "storage/maintenance/intact_log.hpp"
#include "storage/tables/format.hpp"

namespace crema::commands {

namespace {

std::unique_ptr<storage::store> open_state_to_read(const std::filesystem::path& shard, storage::node_store_options options) {
  options.state.read_only = true;
  return storage::open_state_store(shard, options);
}

std::uint64_t term_of_state(const storage::store& state) {
  return cluster::read_replica_row(*state.read()).value_or(cluster::replica_row{}).term;
}

shard_source unusable_source(const std::filesystem::path& shard, const std::string& damage) {
  return {shard, nullptr, damage.substr(0, damage.find(storage::recovery_advice()))};
}

std::string describe_log_loss(const storage::intact_log& log, shard_position in) {
  if (log.damage.empty()) return {};
  if (log.entries_lost == 0) return "any later commits that cannot be read from the log";
  return "the damaged commit, and " + std::to_string(log.entries_lost) + " later ones that depend on it" +
         (log.last_lost == 0 ? "" : " (up to offset " + std::to_string(log.last_lost * in.shards + in.shard) + ")");
}

}  // namespace

std::vector<std::uint64_t> shard_source::lineage() const {
  auto all = storage::read_ancestors(*data->read());
  all.push_back(std::stoull(storage::history_of(*data), nullptr, 16));
  return all;
}

bool has_peers(const storage::snapshot& shard) {
  const auto row = cluster::read_replica_row(shard);
  if (!row) return false;
  const bool is_alone = !row->who.voters.empty() && cluster::is_only_member(row->who, row->who.voters.front());
  return !is_alone || cluster::read_nodes(shard).size() > 1 || shard.get(storage::table::meta, "microservices");
}

shard_source read_own_shard(const std::filesystem::path& shard, const storage::node_store_options& options) try {
  const auto contents = storage::read_contents(shard);
  if (contents ? contents->state != storage::directory_state::whole : !std::filesystem::exists(shard / storage::data_file_name))
    return {shard};
  if (const auto pages = storage::inspect_pages(shard); pages && !pages->sound()) return unusable_source(shard, pages->faults.front());
  auto state = open_state_to_read(shard, options);
  if (const auto damage = storage::find_damage(*state, {}); !damage.empty()) return unusable_source(shard, damage);
  const auto place = storage::read_state_position(*state->read());
  if (!place) return {shard};

  const auto log = storage::read_intact_log(*place, shard);
  shard_source own{shard, nullptr, log.damage};
  own.term = term_of_state(*state);
  own.index = place->index + log.entries.size();
  std::vector<storage::log_entry> behind;
  for (const auto& e : log.entries) {
    own.has_older_members = own.has_older_members || e.head.kind == storage::entry_kind::members;
    if (own.term != 0) own.term = e.head.term;
    behind.push_back(e.view());
  }
  own.data = storage::make_store_to_read(std::move(state), *place, behind, storage::log_options_of(options));
  if (!storage::find_history(*own.data)) return unusable_source(shard, log.entries_lost > 0 ? log.damage : "");
  own.loss = describe_log_loss(log, storage::read_shard_position(*own.data->read()));
  return own;
} catch (const storage::storage_error& e) {
  if (e.code() != storage::storage_errc::corrupt && e.code() != storage::storage_errc::format) throw;
  return unusable_source(shard, e.what());
}

backup_shards::backup_shards(const offsite::backup_settings& from, storage::node_store_options options, std::filesystem::path work)
    : options_(std::move(options)),
      work_(std::move(work)),
      place_(offsite::open_object_store(from, 0, {})),
      objects_(*place_, patiently({})),
      history_(storage::find_backup(objects_)) {}

shard_source& backup_shards::of(shard_id shard) {
  if (const auto known = downloaded_.find(shard); known != downloaded_.end()) return known->second;
  const auto to = work_ / storage::name_of_shard(shard);
  if (shard >= history_.value().shards().size()) storage::throw_format_error("the backup has no " + storage::name_of_shard(shard));
  std::filesystem::remove_all(to);
  const auto download = storage::download_backup(
      objects_, *history_, work_,
      {options_, {}, work_ / "objects", {storage::progress_to_stderr, process::available_cores()}, offsite::parallel_requests, shard});
  auto& stored =
      downloaded_[shard] = {to, open_state_to_read(to, options_), {}, "the changes after " + to_iso_text(download.until()) + ", if any"};
  stored.term = term_of_state(*stored.data);
  stored.index = storage::read_state_position(*stored.data->read()).value().index;
  return stored;
}

}  // namespace crema::commands
