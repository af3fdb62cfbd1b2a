#include "app/commands/shard_sources.hpp"

#include <set>

#include "app/backup/continuous_backup.hpp"
#include "app/commands/local_backup.hpp"
#include "cluster/replica.hpp"
#include "core/encoding/json.hpp"
#include "storage/backup/download.hpp"
#include "storage/backup/end_marker.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/lmdb/page_check.hpp"
#include "storage/maintenance/intact_log.hpp"
#include "storage/maintenance/restore_cut.hpp"
#include "storage/tables/epoch_history.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/offset_jumps.hpp"
#include "storage/tables/timeline.hpp"

namespace crema::commands {

namespace {

std::unique_ptr<storage::store> open_state_to_read(const std::filesystem::path& shard, storage::node_store_options options) {
  options.state.read_only = true;
  return storage::open_state_store(shard, options);
}

std::uint64_t term_of_state(const storage::store& state) {
  return cluster::read_replica_row(*state.read()).value_or(cluster::replica_row{}).term;
}

void open_download(shard_source& stored, const storage::node_store_options& options) {
  // LMDB allows a process to open a file only once.
  stored.data.reset();
  auto state = open_state_to_read(stored.directory, options);
  const auto place = storage::read_state_position(*state->read()).value();
  stored.first_held_back = storage::next_sequence(*state->read());
  stored.index = place.index;
  std::vector<storage::log_entry> behind;
  behind.reserve(stored.held_back.size());
  for (const auto& commit : stored.held_back) behind.push_back({.index = ++stored.index, .payload = commit});
  stored.data = storage::make_store_to_read(std::move(state), place, behind, storage::log_options_of(options));
  stored.term = term_of_state(*stored.data);
}

// Returns the sequence of the first record in `data` whose transaction is incomplete, because one of its steps is missing from another
// shard. `ends` has, for each shard, the first sequence that is not kept.
//
// The search can start at the lowest sequence in `ends`. No record before that sequence is missing, and a record always has a higher
// sequence than the records on which it depends.
std::optional<std::uint64_t> first_incomplete_step(const storage::snapshot& data, shard_id own,
                                                   const std::map<shard_id, std::uint64_t>& ends, const type_catalog& types) {
  const auto is_lost = [&](const storage::record_ref& r) {
    return r.shard != own && ends.contains(r.shard) && r.sequence >= ends.at(r.shard);
  };
  const auto common = std::ranges::min_element(ends, {}, [](const auto& end) { return end.second; })->second;
  std::optional<std::uint64_t> found;
  storage::journal_follower(types, common).scan(data, [&](const storage::raw_record& raw) {
    if (raw.sequence >= ends.at(own)) return false;
    const auto r = storage::decode_body(raw.sequence, raw.partition, raw.body, types);
    const auto loss = r.intent ? std::nullopt : storage::find_loss(r, is_lost);
    if (loss && loss->part >= storage::lost_part::step) found = r.sequence;
    return !found;
  });
  return found;
}

shard_source unusable_source(const std::filesystem::path& shard, const std::string& damage) {
  return {shard, nullptr, damage.substr(0, damage.find(storage::recovery_advice()))};
}

std::string describe_log_loss(const storage::intact_log& log, shard_position in) {
  if (log.damage.empty()) return {};
  if (log.entries_lost == 0) return "any later commits that cannot be read from the log";
  return "the damaged commit, and " + std::to_string(log.entries_lost) + " later commits that depend on it" +
         (log.last_lost == 0 ? "" : " (up to offset " + std::to_string(log.last_lost * in.shards + in.shard) + ")");
}

}  // namespace

std::vector<std::uint64_t> shard_source::ancestry() const {
  auto all = storage::read_ancestors(*data->read());
  all.push_back(std::stoull(storage::timeline_of(*data), nullptr, 16));
  return all;
}

bool shard_source::descends_from(const shard_source& other) const { return std::ranges::count(ancestry(), other.ancestry().back()) > 0; }

bool shard_source::is_same_shard(const shard_source& other) const {
  const auto own = cluster::read_replica_row(*data->read()), others = cluster::read_replica_row(*other.data->read());
  return own && others && own->cluster != 0 && own->cluster == others->cluster;
}

std::uint64_t shard_source::events_beyond(const shard_source& other, const type_catalog& types) const {
  const auto own = data->read(), others = other.data->read();
  // Two journals diverge at the first recovery that only one of them has gone through. They diverge earlier if a node wrote new records
  // after its directory had been reverted to an earlier state.
  auto diverges_at = storage::read_epoch_history(*own).common_end(storage::read_epoch_history(*others)).value_or(1);
  const auto own_jumps = storage::read_offset_jumps(*own), other_jumps = storage::read_offset_jumps(*others);
  const auto [a, b] = std::ranges::mismatch(own_jumps, other_jumps, {}, &feed::offset_jump::offset, &feed::offset_jump::offset);
  if (a != own_jumps.end()) diverges_at = std::min(diverges_at, a->sequence);
  if (b != other_jumps.end()) diverges_at = std::min(diverges_at, b->sequence);
  std::uint64_t events = 0;
  storage::journal_follower(types, diverges_at).scan(*own, [&](const storage::raw_record& r) {
    events += storage::decode_head(r.sequence, r.body, types).events;
    return true;
  });
  return events;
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
  if (!storage::find_timeline(*own.data)) return unusable_source(shard, log.entries_lost > 0 ? log.damage : "");
  own.loss = describe_log_loss(log, storage::read_shard_position(*own.data->read()));
  return own;
} catch (const storage::storage_error& e) {
  if (e.code() != storage::storage_errc::corrupt && e.code() != storage::storage_errc::format) throw;
  return unusable_source(shard, e.what());
}

std::set<shard_id> cut_between_transactions(const std::map<shard_id, shard_source*>& sources, const type_catalog& types,
                                            const storage::node_store_options& options) {
  std::map<shard_id, std::uint64_t> ends;
  for (const auto& [shard, source] : sources)
    if (source != nullptr) ends[shard] = storage::next_sequence(*source->data->read());
  // For each shard that is shortened: how many of the commits in `held_back` are kept. `held_back` has the shard's last commits, which are
  // not yet in its data file.
  std::map<shard_id, std::size_t> kept;
  for (bool has_shortened = true; std::exchange(has_shortened, false);)
    for (auto& [shard, end] : ends) {
      const auto& source = *sources.at(shard);
      const auto step = first_incomplete_step(*source.data->read(), shard, ends, types);
      if (!step) continue;
      if (*step < source.first_held_back) return {};
      end = source.first_held_back;
      for (kept[shard] = 0; storage::last_sequence_in(source.held_back.at(kept[shard])) < *step; ++kept[shard])
        end = std::max(end, storage::last_sequence_in(source.held_back[kept[shard]]) + 1);
      has_shortened = true;
    }
  std::set<shard_id> shortened;
  for (const auto& [shard, count] : kept) {
    sources.at(shard)->held_back.resize(count);
    open_download(*sources.at(shard), options);
    shortened.insert(shard);
  }
  return shortened;
}

backup_shards::backup_shards(const offsite::backup_settings& from, storage::node_store_options options, std::filesystem::path work,
                             const offline_environment& env)
    : env_(env),
      options_(std::move(options)),
      work_(std::move(work)),
      place_(offsite::open_object_store(from, 0, {})),
      objects_(*place_, backup_retry_policy({})),
      keys_(storage::list_to_end(objects_, {})),
      timeline_(storage::current_timeline(keys_)) {}

shard_source& backup_shards::of(shard_id shard) {
  if (shard >= timeline_.value().shards().size())
    storage::throw_format_error("the backup has no " + storage::name_of_shard(shard) + "; give this system's backup with --from");
  return download(*timeline_, shard);
}

shard_source& backup_shards::download(const storage::stored_timeline& from, shard_id shard) {
  const auto tips = from.shards()[shard].tips();
  const std::pair key(shard, tips.empty() ? 0 : tips.front().id);
  if (const auto known = downloaded_.find(key); known != downloaded_.end()) return known->second;
  const auto folder = work_ / ("download-" + std::to_string(downloaded_.size())), to = folder / storage::name_of_shard(shard);
  std::filesystem::remove_all(folder);
  auto download = storage::download_backup(objects_, from, folder,
                                           {.store = options_,
                                            .cache = work_ / "objects",
                                            .job = {storage::progress_to_stderr, env_.cores},
                                            .parallel_requests = env_.parallel_requests,
                                            .only_shard = shard,
                                            .held_back = storage::restore_cut::omitted_max});
  auto& stored = downloaded_[key] = {.directory = to,
                                     .loss = "the changes after " + to_iso_text(download.until()) + ", if any",
                                     .held_back = std::move(download.held_back)};
  open_download(stored, options_);
  return stored;
}

// Searches all timelines of the backup. A backup has one folder for each timeline, and a recovery of shard 0 starts a new timeline. The
// objects that were written before that recovery stay in the folder of the old timeline.
std::optional<storage::stored_timeline> backup_shards::last_timeline_before(shard_id shard, std::uint64_t index) const {
  std::optional<storage::stored_timeline> last;
  for (const auto& whole : storage::timelines_in(keys_)) {
    auto earlier = whole.before(index);
    if (shard >= earlier.shards().size() || !earlier.shards()[shard].best_chain()) continue;
    if (!last || earlier.shards()[shard].last_written_ms() > last->shards()[shard].last_written_ms()) last = std::move(earlier);
  }
  return last;
}

// Each recovery makes the event offsets and the log index jump forward, to the current time in microseconds. So the backup objects whose
// log index is below a jump were written before that recovery. The data in those objects may record further jumps, from recoveries that are
// no longer in the history of `latest`. Those jumps are followed as well.
std::vector<shard_source*> backup_shards::before_recoveries(shard_id shard, const shard_source& latest, std::vector<std::string>& errors) {
  std::vector<shard_source*> found;
  std::set<std::uint64_t> followed;
  for (auto jumps = storage::read_offset_jumps(*latest.data->read()); !jumps.empty();) try {
      const auto index = jumps.back().offset;
      jumps.pop_back();
      const auto earlier = followed.insert(index).second ? last_timeline_before(shard, index) : std::nullopt;
      if (!earlier) continue;
      found.push_back(&download(*earlier, shard));
      std::ranges::copy(storage::read_offset_jumps(*found.back()->data->read()), std::back_inserter(jumps));
    } catch (const std::runtime_error& e) { errors.emplace_back(e.what()); }
  return found;
}

}  // namespace crema::commands
