#include "app/commands/recover.hpp"

#include <fstream>
#include <iostream>
#include <set>

#include "app/backup/backup_location.hpp"
#include "app/commands/shard_sources.hpp"
#include "app/commands/stored_data.hpp"
#include "cluster/host/context/membership.hpp"
#include "cluster/node/hosted_shard.hpp"
#include "cluster/node/node_storage.hpp"
#include "config/settings.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/process/process.hpp"
#include "core/base/text/program_name.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "storage/backup/download.hpp"
#include "storage/backup/scratch_directory.hpp"
#include "storage/erasure/erasure.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/tables/epoch_history.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/stored_schema.hpp"
#include "storage/tables/timeline.hpp"

namespace crema::commands {

namespace {

namespace fs = std::filesystem;

// The new files of all shards are built in a work directory. They are in a folder that is renamed after each stage, so its name shows how
// far the recovery has come. Each stage can be repeated after a crash. FROZEN: docs/internals/formats/README.md.
constexpr auto recovery_work_name = ".recover", stage_making = "making", stage_ready = "ready", stage_placing = "placing";
constexpr storage::marker_file drops_log_marker{"drops-log"};

// The files that belong to one data file, and are therefore replaced together with that file.
constexpr const char* files_of_replica[] = {storage::data_file_name,
                                            "lock.mdb",
                                            storage::log_directory_name,
                                            storage::contents_file_name,
                                            storage::no_replica_marker.name,
                                            storage::damaged_marker.name,
                                            storage::purged_marker.name,
                                            storage::foreign_backup_marker.name,
                                            storage::refused_backup_marker.name,
                                            "last-batch",
                                            storage::replaced_directory_name};

bool is_replacing_files(const fs::path& directory) {
  return fs::exists(directory / recovery_work_name / stage_ready) || fs::exists(directory / recovery_work_name / stage_placing);
}

void move_if_present(const fs::path& from, const fs::path& to) {
  if (!fs::exists(from)) return;
  storage::make_private_directories(to.parent_path());
  storage::rename_durably(from, to);
  storage::sync_path(from.parent_path());
}

void replace_files(const fs::path& directory) {
  const storage::directory_lock lock(directory);
  const auto ready = directory / recovery_work_name / stage_ready, placing = directory / recovery_work_name / stage_placing;
  const auto target_of = [&](const fs::path& made) { return directory / made.filename(); };
  const auto shards_of_stage = [](const fs::path& stage) {
    std::set<fs::path> all(fs::directory_iterator(stage), fs::directory_iterator{});
    all.erase(stage / drops_log_marker.name);
    return all;
  };
  if (fs::exists(ready)) {
    const auto shards = shards_of_stage(ready);
    for (const auto& made : shards)
      for (const auto* const name : files_of_replica)
        move_if_present(target_of(made) / name, made / storage::replaced_directory_name / name);
    if (drops_log_marker.exists(ready) && !shards.empty()) {
      const auto kept = *shards.rbegin() / storage::replaced_directory_name / storage::log_directory_name;
      move_if_present(storage::log_directory_of(directory), fs::exists(kept) ? kept / "of-node" : kept);
    }
    storage::rename_durably(ready, placing);
  }
  for (const auto& made : shards_of_stage(placing)) {
    const auto target = target_of(made);
    storage::make_private_directories(target);
    storage::remove_file(made / "lock.mdb");
    for (const auto* const name : files_of_replica) move_if_present(made / name, target / name);
    if (const auto kept = target / storage::replaced_directory_name; fs::exists(kept))
      std::cout << "The former files are kept in " << kept.string() << '\n';
  }
  fs::remove_all(directory / recovery_work_name);
  storage::sync_path(directory);
}

bool is_cluster_source(const shard_source& s) { return s.data && has_peers(*s.data->read()); }

class recovery_plan {
 public:
  recovery_plan(const system_catalog& systems, const offline_environment& env, const cli::recover_options& options, fs::path work)
      : systems_(systems),
        env_(env),
        options_(options),
        settings_(config::settings_of(options.settings)),
        directory_(settings_.data_directory),
        work_(std::move(work)) {
    settings_.store.filter_bytes = settings_.store.state.preallocate_bytes = 0;
    settings_.store.log.log.ahead = false;
  }

  /// Prints what the recovery would do. Throws if the recovery is not possible or not safe.
  void plan() {
    const auto found = static_cast<shard_id>(storage::shards_in(directory_));
    for (shard_id s = 0; s < found; ++s) own_[s] = read_own_shard(directory_ / storage::name_of_shard(s), settings_.store);
    open_backup();
    if (!read_layout()) return plan_without_data();
    for (const auto shard : wanted_shards()) choose_source(shard);
    for (const auto shard : cut_between_transactions(chosen_, system_.catalog(), settings_.store))
      std::cout << describe_single_shard(system_, {shard, count_}) << "\n  keeps only: " << describe_end(*chosen_[shard], shard)
                << ". Later commits are left out, because the next transaction has a step that is missing from another shard's backup\n";
    report_erasures();
    if (options_.earlier_timeline && !undoes_recovery_)
      throw config::config_error(
          "--earlier-timeline: neither the directory nor the backup has events that an earlier recovery discarded; omit this option");
    for (const auto& [shard, source] : chosen_)
      if (source != nullptr) require_no_running_voter(shard, *source);
    for (shard_id shard = 0; shard < count_; ++shard)
      if (!chosen_.contains(shard)) plan_other_shard(shard);
    advise_on_other_replicas();
  }

  /// Builds the new files in the work directory. Once this function has returned, replace_files() can complete the recovery, even after a
  /// crash.
  void prepare() {
    assert_that(options_.yes && (!chosen_.empty() || begins_empty_), "files are made only for a plan that the operator has confirmed");
    const auto making = work_ / stage_making;
    const auto folder_of = [&](shard_id s) { return making / storage::name_of_shard(s); };
    fs::remove_all(making);
    storage::make_private_directories(making);
    const auto now = env_.now();
    for (const auto& [shard, source] : chosen_)
      if (source != nullptr) make_shard(*source, source != &own_[shard], folder_of(shard), now);
    // Finds the new replicas that are still waiting for their data. Such a replica cannot be verified without its log. If the node's log is
    // dropped, the replica is therefore replaced by an empty folder.
    for (const auto& [shard, own] : own_) {
      const bool is_waiting = !own.is_used() && fs::exists(own.directory / storage::data_file_name);
      if (is_waiting && !is_log_needed_ && !storage::lacks_replica(own.directory)) storage::make_private_directories(folder_of(shard));
    }
    for (const auto& [shard, cluster] : set_aside_) {
      assert_that(is_cluster_ && !chosen_.contains(shard), "only a replica that other nodes can replace is set aside");
      storage::make_private_directories(folder_of(shard));
      if (cluster != 0) storage::no_replica_marker.write(folder_of(shard), cluster);
    }
    // Create a directory for every shard. If one were missing while others exist, the node would report that shard as lost.
    for (shard_id s = 0; is_new_directory_ && s < count_; ++s) storage::make_private_directories(directory_ / storage::name_of_shard(s));
    if (!is_log_needed_) drops_log_marker.write(making);
    begins_empty_ ? storage::begin_empty_marker.write(directory_) : storage::begin_empty_marker.remove(directory_);
    storage::rename_durably(making, work_ / stage_ready);
  }

 private:
  // Settings that the operator has given take precedence over the backup location that is stored in the data directory.
  void locate_backup() {
    auto& backup = settings_.backup;
    const auto is_set = [&](std::string_view name) { return options_.settings.origin(name) != "default"; };
    if (!options_.from.empty()) backup.url = options_.from;
    const auto remembered = offsite::remembered_backup(directory_);
    if (!remembered) return;
    if (options_.from.empty() && !is_set("backup.url")) backup.url = remembered->url;
    std::cout << "This node has a continuous backup at " << remembered->url;
    if (!(offsite::absolute_location(backup).url + "/").starts_with(remembered->url + "/")) {
      std::cout << ". It may have more changes than the chosen source, but was not compared. To compare it, give it with --from.\n";
      return;
    }
    std::cout << ". If that backup is permanently lost, add --set backup.url= to continue without it." << std::endl;
    for (const auto& [name, member] : offsite::location_settings)
      if ((backup.*member).empty() && !is_set(name)) backup.*member = (*remembered).*member;
  }

  // A missing backup is an error, because the backup may merely not be mounted, and may be a better source than the directory.
  void open_backup() {
    locate_backup();
    const auto& url = settings_.backup.url;
    if (url.empty()) return;
    if (url.find("://") != std::string::npos || storage::has_backup(url)) backup_.emplace(settings_.backup, settings_.store, work_, env_);
    if (backup_ && backup_->timeline()) return;
    throw config::config_error("there is no backup at " + url + ", or it has no base backup yet; mount it, give another one with --from, " +
                               "or continue without a backup: --set backup.url=");
  }

  // Returns the source with the newest assignment of contexts to microservices: either `sample`, or a shard of the backup. A microservice
  // that was added later may be known only to its own shards, which are the highest-numbered shards in use.
  const shard_source* with_latest_split(const shard_source* sample) {
    if (!backup_ || storage::contexts_new_to_split(*sample->data->read(), system_).empty()) return sample;
    for (auto s = static_cast<shard_id>(backup_->timeline()->shards().size()); s-- > 0;) {
      const auto& stored = backup_->of(s);
      if (!stored.data || storage::stored_digest(*stored.data->read()) == 0) continue;
      const storage::store* const both[] = {stored.data.get(), sample->data.get()};
      return storage::shard_with_latest_declaration(both) == 0 ? &stored : sample;
    }
    return sample;
  }

  // Reads the system's name, its number of shards and its microservices, which every shard stores. Returns false if no shard is readable.
  bool read_layout() {
    const shard_source* sample = nullptr;
    for (const auto& [shard, own] : own_)
      if (own.data && (sample == nullptr || storage::stored_digest(*own.data->read()) != 0)) sample = &own;
    is_new_directory_ = std::ranges::none_of(own_, [](const auto& own) { return own.second.is_used(); });
    if (sample == nullptr && backup_) {
      // Only one shard needs to be downloaded. Prefer a shard that the operator has asked to recover. Otherwise use shard 0, which is the
      // smallest shard in a system with microservices.
      shard_id first = 0;
      for (shard_id s = 0; s < backup_->timeline()->shards().size(); ++s)
        if (std::ranges::count(options_.shards, std::to_string(s)) > 0) first = s;
      sample = &backup_->of(first);
    }
    if (sample == nullptr) return false;
    system_ = systems_.find(std::string(sample->data->read()->get(storage::table::meta, "system").value_or("")));
    storage::split_as_stored(system_, *with_latest_split(sample)->data->read());
    count_ = storage::read_shard_position(*sample->data->read()).shards;
    is_cluster_ = is_cluster_source(*sample);
    for (const auto& [shard, own] : own_)
      if (own.data) require_layout(own, shard);
    if (backup_) require_same_timeline();
    return true;
  }

  void require_layout(const shard_source& s, shard_id shard) const {
    const auto now = s.data->read();
    const bool is_backup = s.directory != directory_ / storage::name_of_shard(shard);
    const auto name = is_backup ? "the backup" : s.directory.string();
    // Since the backup was taken, a single node may have grown into a cluster, or a cluster may have shrunk to one node.
    const bool has_matching_members = is_cluster_ ? cluster::has_joined_cluster(*now) : is_backup || !has_peers(*now);
    storage::require_shard_position(*now, {shard, count_}, name);
    if (now->get(storage::table::meta, "system") != system_.name || !has_matching_members ||
        (storage::stored_digest(*now) != 0 && storage::has_split_changed(*now, system_)))
      storage::throw_format_error(name + " belongs to a different system, cluster or split into microservices than " + directory_.string());
  }

  // Checks that the backup and the directory share their history. One shard is enough for this check, because a restore replaces all
  // shards. A backup is stored under the timeline of shard 0, so comparing that folder's name usually avoids a download.
  void require_same_timeline() {
    const auto first = std::ranges::find_if(own_, [](const auto& own) { return own.second.data != nullptr; });
    if (first == own_.end()) return;
    const auto& [shard, own] = *first;
    if (shard == 0 && backup_->timeline()->folder().ends_with(storage::folder_of_timeline(own.ancestry().back()))) return;
    const auto& stored = backup_->of(shard);
    require_related(stored, own);
    is_backup_before_restore_ = !own.is_same_shard(stored) && !stored.descends_from(own);
  }

  void require_related(const shard_source& stored, const shard_source& own) const {
    if (!stored.is_same_shard(own) && !stored.descends_from(own) && !own.descends_from(stored)) reject_other_timeline();
  }

  [[noreturn]] void reject_other_timeline() const {
    storage::throw_format_error("the backup in " + settings_.backup.url + " is of another timeline than the data in " +
                                directory_.string() + "; give the backup of these data with --from");
  }

  [[noreturn]] static void reject_damaged(const shard_source& own) {
    throw storage::storage_error(storage::storage_errc::corrupt,
                                 "The data in " + own.directory.string() + " cannot be used (" + own.damage +
                                     "). Give a backup with --from. If another node has a " +
                                     with_program_name("replica, move this directory away, and start the node. Otherwise, 'crema restore "
                                                       "--replay' restores the readable part of the journals of all shards."));
  }

  std::vector<std::string> own_contexts() const {
    auto names = settings_.cluster.contexts;
    std::erase(names, "none");
    return names;
  }

  void plan_without_data() {
    for (const auto& [shard, own] : own_)
      if (own.is_used()) reject_damaged(own);
    const auto names = options_.shards.empty() ? own_contexts() : options_.shards;
    const auto has_context = [&](const system_declaration& system) {
      return !names.empty() && std::ranges::count(system.contexts, names.front(), &context_declaration::name) > 0;
    };
    if (std::ranges::none_of(systems_.select({}), has_context))
      throw config::config_error("there are no data in " + directory_.string() +
                                 "; give a backup with --from. To begin a microservice without its data, name it with --shard");
    std::cout << "the microservice '" << names.front() << "'\n";
    plan_empty_start();
  }

  void plan_empty_start() {
    std::cout << "  keeps: nothing, because this directory has no data and no backup was given (--from)\n  loses: everything. The "
                 "microservice will start empty\n";
    begins_empty_ = true;
  }

  std::string choices() const {
    auto known = count_ == 1 ? std::string("0") : "0 to " + std::to_string(count_ - 1);
    for (shard_id index = 0; index < system_.microservices.size(); ++index) known += ", " + microservice_name(system_, index);
    return known + (system_.microservices.empty() ? "" : ", coordination");
  }

  bool is_shared(shard_id shard) const { return is_shared_shard(system_, {shard, count_}); }

  shard_range shards_named(const std::string& name) const {
    for (shard_id s = 0; s < count_; ++s)
      if (name == std::to_string(s) || (name == "coordination" && is_coordination_shard(system_, s))) return {s, 1};
    for (const auto& contexts : system_.microservices)
      for (const auto context : contexts)
        if (system_.contexts[context].name == name) return system_.contexts[context].microservice.shards(count_);
    throw config::config_error("--shard " + name + ": there is no such shard or microservice; choose among " + choices());
  }

  std::set<shard_id> wanted_shards() {
    std::set<shard_id> wanted;
    for (shard_id s = 0; options_.shards.empty() && s < count_; ++s) {
      const bool is_missing = system_.microservices.empty() && !fs::exists(directory_ / storage::name_of_shard(s));
      const bool is_lost = !is_new_directory_ && (!is_cluster_ || is_missing);
      if (!is_shared(s) && (count_ == 1 || own_[s].is_used() || is_lost)) wanted.insert(s);
    }
    for (const auto& name : options_.shards.empty() && wanted.empty() ? own_contexts() : options_.shards)
      for (auto s = shards_named(name).first; s < shards_named(name).end(); ++s) wanted.insert(s);
    // Shards that are reserved for future microservices have the same replicas as the coordination shard, so they are lost together with
    // it.
    for (shard_id s = 0; s < count_ && std::ranges::count(options_.shards, "coordination") > 0; ++s)
      if (is_shared(s) && (own_[s].data || backup_)) wanted.insert(s);
    if (wanted.empty()) throw config::config_error("--shard is needed: name the lost shard or microservice. The choices are " + choices());
    return wanted;
  }

  std::string describe_end(const shard_source& s, shard_id shard) const {
    if (!s.data) return s.damage.empty() ? "no data" : "cannot be used. " + s.damage;
    const auto now = s.data->read();
    const auto types = system_.catalog();
    const auto last = storage::next_sequence(*now) - 1;
    std::string text = "no events";
    storage::journal_follower::containing(types, last).scan(*now, [&](const storage::raw_record& r) {
      text = "up to offset " + std::to_string(last * count_ + shard) + ", of " +
             to_iso_text(storage::decode_head(r.sequence, r.body, types).at);
      return true;
    });
    if (is_cluster_) text += ", in term " + std::to_string(s.term);
    return text + (s.damage.empty() ? "" : ". " + s.damage);
  }

  // Whether the backup (`stored`) has more recent data than the node's directory (`own`).
  //
  // If they are on different timelines, the later timeline wins. If neither timeline descends from the other, the higher log index wins.
  //
  // Within one timeline, the longer log does not always win. A backup contains only acknowledged commits. The directory's log may be longer
  // and still lack some of those commits: the log may end with entries of a deposed leader, or the disk may have been reverted to an
  // earlier state.
  bool is_ahead(const shard_source& stored, const shard_source& own) const {
    require_related(stored, own);
    if (stored.descends_from(own) != own.descends_from(stored)) return stored.descends_from(own);
    if (!stored.descends_from(own)) return stored.index > own.index;
    // Terms are compared only in a cluster, because a node without peers may restart the numbering of terms.
    return (is_cluster_ && stored.term > own.term) || stored.index > own.index ||
           !storage::read_epoch_history(*own.data->read()).contains(storage::read_epoch_history(*stored.data->read()).last());
  }

  void choose_source(shard_id shard) {
    auto& own = own_[shard];
    auto* const stored = backup_ ? &backup_->of(shard) : nullptr;
    if (stored != nullptr) require_layout(*stored, shard);
    auto* const latest = stored != nullptr && (!own.data || is_ahead(*stored, own)) ? stored : own.data ? &own : nullptr;
    if (latest == nullptr && own.is_used()) reject_damaged(own);
    if (latest == nullptr && !microservice_of(system_, {shard, count_}))
      throw config::config_error(directory_.string() + " has no data of shard " + std::to_string(shard) +
                                 "; give a backup with --from, or run this on a node that has a replica of it");
    if (latest == stored && is_backup_before_restore_)
      storage::throw_format_error(
          "the backup in " + settings_.backup.url + " is of another timeline: the data in " + directory_.string() +
          " have been restored since, and the other shards would not accept it. Give a later backup with --from, or "
          "restore all shards");
    chosen_[shard] = latest;
    std::cout << describe_single_shard(system_, {shard, count_}) << "\n  this directory: " << describe_end(own, shard) << '\n';
    if (latest == nullptr) return plan_empty_start();
    if (stored != nullptr) std::cout << "  the backup: " << describe_end(*stored, shard) << '\n';
    auto* const best = chosen_[shard] = &reconsider_recoveries(shard, *latest);
    const bool is_later = stored != nullptr && own.data && own.ancestry() != stored->ancestry();
    std::cout << "  keeps: what " << (best == &own ? "this directory" : "the backup") << " has"
              << (best != latest ? " from before that recovery"
                  : is_later     ? ", whose timeline is the later one"
                                 : "")
              << "\n  loses: " << (best->loss.empty() ? "any changes that were acknowledged after that point" : best->loss) << '\n';
    for (const auto* const other : {&own, stored})
      if (other != nullptr && other->data && other->is_same_shard(*best))
        std::ranges::copy(other->ancestry(), std::back_inserter(best->replaces));
  }

  // Returns the source to recover from, which is usually `latest`.
  //
  // Another source may still have events that an earlier recovery discarded. Choosing that source brings those events back, but loses all
  // events that were written since the earlier recovery. So that source is chosen only if no events were written since, or if the operator
  // has passed --earlier-timeline. Events that a restore left out on purpose are not considered.
  shard_source& reconsider_recoveries(shard_id shard, shard_source& latest) {
    std::vector<std::string> errors;
    auto sources = backup_ ? backup_->before_recoveries(shard, latest, errors) : std::vector<shard_source*>();
    for (const auto& error : errors) std::cout << "  the backup from before an earlier recovery cannot be used: " << error << '\n';
    sources.push_back(&own_[shard]);
    if (backup_) sources.push_back(&backup_->of(shard));
    const auto types = system_.catalog();
    auto* earlier = &latest;
    std::uint64_t abandoned = 0;
    for (auto* const s : sources) {
      if (!s->data || !s->is_same_shard(latest) || s->ancestry().back() == latest.ancestry().back()) continue;
      if (const auto events = s->events_beyond(latest, types); events > abandoned) std::tie(earlier, abandoned) = std::pair(s, events);
    }
    if (abandoned == 0) return latest;
    const auto since = latest.events_beyond(*earlier, types);
    std::cout << "  " << (earlier == &own_[shard] ? "this directory" : "the backup")
              << " has events that an earlier recovery discarded: " << abandoned << ", " << describe_end(*earlier, shard)
              << "\n  events since that recovery: " << since;
    const bool takes_earlier = since == 0 || options_.earlier_timeline;
    std::cout << (since == 0      ? ""
                  : takes_earlier ? ", which are lost"
                                  : ". To discard these events and recover the earlier events instead, add --earlier-timeline")
              << '\n';
    undoes_recovery_ = undoes_recovery_ || takes_earlier;
    return takes_earlier ? *earlier : latest;
  }

  void report_erasures() {
    storage::erasures_by_id known;
    const auto add_list = [&](const fs::path& directory) {
      std::ifstream in(directory / storage::erasure_list_file_name);
      storage::add_erasure_list(known, {std::istreambuf_iterator<char>(in), {}});
    };
    for (const auto& [number, own] : own_)
      if (!own.directory.empty()) add_list(own.directory);
    for (const auto& [shard, source] : chosen_)
      if (backup_) add_list(backup_->of(shard).directory);
    if (backup_) add_list(settings_.backup.url);
    std::set<std::string> lost;
    for (const auto& [shard, source] : chosen_) {
      if (source == nullptr) continue;
      const auto has = storage::read_erasures(*source->data->read());
      for (const auto& [id, erasure] : known)
        if (const auto found = has.find(id); found == has.end() || found->second.shards.at(shard).phase < storage::erasure_phase::purging)
          lost.insert(id);
    }
    for (const auto& id : lost)
      std::cout << "The erasure " << id << " of " << to_iso_text(known.at(id).requested_at) << " is lost; request it again.\n";
  }

  // Returns the nodes that vote in the shard, by node name. If the membership has changed since the data file was written, the result
  // includes every node that may have a replica.
  cluster::node_rows voters_of(shard_id shard, const shard_source& s) const {
    if (!is_cluster_source(s)) return {};
    const auto now = s.data->read();
    const auto voters = cluster::read_replica_row(*now).value().configuration.voters;
    auto nodes = cluster::read_nodes(*now);
    std::erase_if(nodes, [&](const auto& node) {
      return s.has_older_members ? !cluster::placement_of(system_, {shard, count_}, 0).admits(node.second)
                                 : std::ranges::count(voters, node.second.replica) == 0;
    });
    return nodes;
  }

  // Throws if another voter of the shard is running. The recovered replica and the old voters could form two majorities, which would both
  // accept changes.
  void require_no_running_voter(shard_id shard, const shard_source& source) {
    const auto voters = voters_of(shard, source);
    if (voters.size() == 1 && &source == &own_[shard]) return;
    for (const auto& [name, node] : voters)
      if (name != settings_.cluster.node && env_.accepts_connections(node.address))
        throw storage::storage_error(
            storage::storage_errc::unsupported,
            "The node " + name + " votes in " + describe_single_shard(system_, {shard, count_}) + ", and runs at " + node.address +
                ". If a majority of that shard's replicas is running with its data, the shard needs no recovery: use --shard to name only "
                "the lost shards. If that is true of all shards on this node, this node needs only an empty directory. Otherwise stop " +
                name + " first, and recover the node that has the most recent data.");
  }

  // Prints what to do with the other replicas. Their nodes must keep their data directories, which may hold the only copies of other
  // shards.
  void advise_on_other_replicas() const {
    std::string folders;
    bool has_shared = false;
    for (const auto& [shard, source] : chosen_) {
      if (source == nullptr || voters_of(shard, *source).size() < 2) continue;
      has_shared = has_shared || is_shared(shard);
      if (!is_shared(shard)) folders.append(folders.empty() ? "" : ", ").append(storage::name_of_shard(shard));
    }
    if (!folders.empty())
      std::cout << "Before you start another node that had a replica, move all files out of " << folders
                << " in that node's data directory, and keep the other folders. With their old files, the former replicas could elect a "
                   "second leader.\n";
    if (has_shared) std::cout << "Start this node first. The other microservices and the gateways keep their data directories.\n";
    if (!system_.microservices.empty() && is_cluster_ && !chosen_.contains(0) &&
        (set_aside_.contains(0) || !own_.contains(0) || !own_.at(0).data))
      std::cout << with_program_name(
          "This node must copy the coordination shard from the others, and serves nothing until then. If half of that shard's voters or "
          "more have lost their data, one more step is needed: stop all nodes, run 'crema recover --shard coordination' on one that has "
          "kept its data, and start that node first. 'crema health' says whether this is the case.\n");
  }

  // Whether the shard can be opened in the way in which the node opens it, including its log.
  bool can_open(const shard_source& own) const try {
    auto options = settings_.store;
    options.state.read_only = true;
    return own.data && storage::open_node_store(own.directory, options);
  } catch (const storage::storage_error& e) {
    if (e.code() != storage::storage_errc::corrupt) throw;
    return false;
  }

  // Decides what happens to this node's replica of a shard that is not being recovered. The replica either keeps its files, or is set aside
  // and copied again from other nodes.
  //
  // The whole directory may have been reverted to an earlier state, so the replica may have forgotten Raft votes and log entries. Together
  // with a lagging voter, the replica could then form a majority that lacks committed entries. So if other nodes also have the shard, the
  // replica is kept only if both of these conditions hold:
  // - The shard has fewer than three voters. Every majority then includes all voters.
  // - No majority of the voters is running, so the replica cannot be copied from them.
  void plan_other_shard(shard_id shard) {
    const auto& own = own_[shard];
    if (is_cluster_ && !own.is_used()) return;
    const auto voters = voters_of(shard, own);
    const auto has_running_majority = [&] {
      return 2 * std::ranges::count_if(voters, [this](const auto& node) { return env_.accepts_connections(node.second.address); }) >
             std::ssize(voters);
    };
    const bool is_intact = can_open(own);
    if (is_intact && (!is_shared(shard) || (voters.size() < 3 && !has_running_majority()))) {
      // In a cluster, even a replica that was closed cleanly needs its log, because the log stores the replica's vote.
      is_log_needed_ = is_log_needed_ || is_cluster_ || !storage::read_state_position(*own.data->read()).value().closed;
      return;
    }
    const auto name = describe_single_shard(system_, {shard, count_});
    if (is_cluster_ && !own.data && !is_shared(shard))
      throw config::config_error(name + " cannot be read either. If other nodes have it, move " + own.directory.string() +
                                 " away; otherwise add --shard " + std::to_string(shard));
    if (!is_cluster_ || (own.data && !is_intact && !has_running_majority()))
      throw config::config_error(name +
                                 " is also damaged or missing, and no majority of its replicas is running; start those replicas, or "
                                 "recover this shard too with --shard " +
                                 std::to_string(shard));
    set_aside_[shard] = own.data ? cluster::read_replica_row(*own.data->read()).value().cluster : 0;
    std::cout << name << "\n  is set aside; the node will copy it from the other replicas\n";
  }

  void make_shard(shard_source& source, bool is_download, const fs::path& to, timestamp now) const {
    if (!is_download) source.data->copy_to(to, {});
    source.data.reset();
    if (is_download) move_if_present(source.directory / storage::data_file_name, to / storage::data_file_name);
    storage::write_contents(to, {false, storage::directory_state::whole, {}});
    {
      const auto state = storage::open_state_store(to, settings_.store);
      storage::accept_copy(*state, to);
      if (!source.held_back.empty()) storage::apply_commits(*state, source.held_back);
      const auto tx = state->write();
      storage::add_ancestors(*tx, source.replaces);
      storage::begin_recovery(*tx, env_.random(), now);
      // On a standalone node, advance the log index to the current time in microseconds. The continuous backup may contain commits that the
      // recovered data lacks, and would reject new commits that reuse their indexes. No log makes one commit per microsecond, so the
      // indexes from the current time on are unused.
      const auto index = storage::read_state_position(*tx).value().index;
      const auto ahead = std::max(index, static_cast<std::uint64_t>(now.ms) * 1000);
      storage::put_state_position(*tx, {.index = is_cluster_ ? index : ahead, .closed = true});
      tx->commit();
    }
    if (!is_cluster_) return;
    // The shard gets a log of its own here. At its next start, the node moves the entries into the log that all its shards share.
    storage::make_private_directories(storage::log_directory_of(to));
    auto parts = cluster::replica_dependencies_of(to, settings_.store);
    parts.consensus.id = parts.storage.new_log_id = env_.random() | 1U;
    parts.started_at = now;
    cluster::make_successor(parts);
  }

  const system_catalog& systems_;
  const offline_environment& env_;
  const cli::recover_options& options_;
  config::node_settings settings_;
  const fs::path directory_, work_;
  std::map<shard_id, shard_source> own_;
  std::optional<backup_shards> backup_;

  system_declaration system_;
  shard_id count_ = 0;
  bool is_cluster_ = false;  // the node has peers
  bool is_new_directory_ = false;
  bool is_backup_before_restore_ = false;  // the directory's data were restored after the backup was written

  // The source of each shard to recover. A null source means that the shard starts empty.
  std::map<shard_id, shard_source*> chosen_;
  // The replicas to set aside, each with its cluster id, or 0 if that id is unknown.
  std::map<shard_id, std::uint64_t> set_aside_;
  bool begins_empty_ = false, is_log_needed_ = false, undoes_recovery_ = false;
};

}  // namespace

int recover(const system_catalog& systems, const offline_environment& env, const cli::recover_options& options) {
  const fs::path directory = options.settings.get_text("data.directory");
  storage::require_one_system(directory);
  storage::reject_shard_directory(directory);
  if (storage::has_backup(directory, 1))
    throw config::config_error("--data " + directory.string() + " is a backup; give it with --from, and the node's directory with --data");
  if (options.yes) storage::make_private_directories(directory);
  if (is_replacing_files(directory)) {
    std::cout << "An earlier recovery was interrupted, and only its last step remains.\n";
  } else {
    std::optional<storage::directory_lock> no_node_runs, no_other_recovery;
    if (fs::exists(directory)) no_node_runs.emplace(directory, storage::directory_use::read);
    std::optional<storage::scratch_directory> temporary;
    if (!options.yes) temporary.emplace(fs::temp_directory_path() / ("crema-recover-" + process::random_token()));
    const auto work = temporary ? temporary->path : directory / recovery_work_name;
    storage::make_private_directories(work);
    no_other_recovery.emplace(work);
    try {
      recovery_plan recovery(systems, env, options, work);
      recovery.plan();
      if (options.yes) recovery.prepare();
    } catch (const std::exception&) {
      std::error_code ignored;
      // Delete the temporary copies, because a later erasure of a person's data would not reach them. If the replacement of the files has
      // already begun, the copies are still needed to finish it.
      if (!is_replacing_files(directory)) fs::remove_all(work, ignored);
      throw;
    }
  }
  if (!options.yes) {
    std::cout << "Nothing was changed. Add --yes to proceed." << std::endl;
    return cli::failed;
  }
  replace_files(directory);
  std::cout << with_program_name(
                   "Recovered. Start the node with its usual settings.\n"
                   "Then run 'crema losses list', which shows any records in other shards that depend on lost records.")
            << std::endl;
  return cli::ok;
}

void discard_recovery_files(const fs::path& directory) { fs::remove_all(directory / recovery_work_name); }

void require_finished_recovery(const fs::path& directory) {
  if (is_replacing_files(directory))
    storage::throw_format_error("the recovery of " + directory.string() +
                                with_program_name(" was interrupted; run 'crema recover --yes' again"));
}

}  // namespace crema::commands
