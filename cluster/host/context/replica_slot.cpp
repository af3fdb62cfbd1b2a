#include "cluster/host/context/replica_slot.hpp"

#include <algorithm>
#include <utility>

#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/node_store.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/timeline.hpp"

namespace crema::cluster {

namespace {

std::string first_changes_for(std::size_t voters) {
  return erase_node(standalone_node_name) + (voters > 1 ? put_first_voters(voters) : std::string());
}

// Wraps `open` so that the state in `directory` is reused while it is open, because opening and closing a state take several syncs.
auto sharing_open_state(decltype(replica_dependencies::open_state) open, std::filesystem::path directory) {
  return [open = std::move(open), directory = std::move(directory),
          last = std::make_shared<std::weak_ptr<storage::store>>()](const std::filesystem::path& at) {
    if (at != directory) return open(at);
    auto state = last->lock();
    if (!state) *last = state = open(at);
    return state;
  };
}

}  // namespace

replica_slot::replica_slot(const host_settings& settings, replica_dependencies parts, read_access& readers)
    : settings_(settings), parts_(std::move(parts)), readers_(readers) {
  parts_.consensus.id = parts_.storage.new_log_id = settings_.seed | 1U;
  parts_.storage = storage::with_node_log(std::move(parts_.storage), parts_.directory);
  readers_.state.follow([this]() -> storage::store& { return replica_->state(); });
  std::filesystem::remove_all(parts_.directory / "moved");  // left over if renew() was interrupted
  std::filesystem::remove_all(parts_.directory / "repaired");
  noted_cluster_ = storage::no_replica_marker.read(parts_.directory).value_or(0);
  *parts_.is_damaged = has_damage_file_ = storage::damaged_marker.exists(parts_.directory);
  parts_.open_state = sharing_open_state(std::move(parts_.open_state), parts_.directory);
  auto state = parts_.open_state(parts_.directory);  // keeps the store open, so that the code below does not open it several times
  try {
    replica_ = std::make_unique<replica>(parts_);
  } catch (const storage::storage_error& e) {
    if (e.code() != storage::storage_errc::format) throw;
    begin_without_replica();
  }
  state.reset();
  if (settings_.is_standalone) require_only_member();
  if (!settings_.is_standalone && was_standalone()) leave_standalone_cluster();
  update_readers();
}

void replica_slot::require_only_member() const {
  if (noted_cluster_ == 0 && replica_->is_alone()) return;
  throw storage::storage_error(
      storage::storage_errc::unsupported,
      with_program_name(
          "This data is a cluster replica; only a node of that cluster can open it. Start it with --node and its other "
          "settings. For a copy, run 'crema backup' while it runs. If most nodes are permanently lost, run 'crema recover'."));
}

bool replica_slot::was_standalone() const {
  const auto nodes = read_nodes(*replica_);
  const auto row = nodes.find(standalone_node_name);
  return row != nodes.end() && row->second.address.empty();
}

// Turns the data of a standalone node into the data of a cluster node. No other node has ever had these data, so they may bootstrap a new
// cluster, just as restored data may.
void replica_slot::leave_standalone_cluster() {
  const auto stream = replica_->leave_log();
  replica_.reset();
  begin_without_replica();
  parts_.storage.node_log->end_stream(stream);
}

// Creates the replica in a directory that has none. A cluster node bootstraps here only if it has data. An empty directory may belong to a
// member that has lost its disk, so it gets an empty replica that waits to join.
void replica_slot::begin_without_replica() {
  const bool may_found = noted_cluster_ == 0;
  if (may_found && settings_.is_standalone) return begin({{parts_.consensus.id}}, put_node(settings_.node, {parts_.consensus.id, {}}));
  bool has_data = false, is_restored = false;
  if (may_found) {
    const auto state = parts_.open_state(parts_.directory);
    const auto now = state->read();
    has_data = now->get(storage::table::meta, "format").has_value();
    is_restored = !storage::read_ancestors(*now).empty();
  }
  const auto& join = settings_.join;
  if (may_found && join.empty() && !has_data)
    throw std::invalid_argument(
        "cluster.join is not set, and this node has no data: list the peer addresses of all initial nodes, or of some nodes of an "
        "existing cluster. A single-node cluster lists its own address");
  if (!has_data || !(join.empty() || is_restored)) return begin({});
  // Bootstrap a new cluster from the local data. The new cluster accepts no requests until the other nodes have joined it. So it never
  // serves at the same time as an old cluster to which those nodes still belong.
  const auto replicas = settings_.placement.replicas;
  begin({{parts_.consensus.id}}, first_changes_for(replicas == 0 ? join.size() : std::min<std::size_t>(replicas, join.size())));
}

void replica_slot::begin(const members& configuration, std::string_view first_changes) {
  make_replica(parts_, configuration, first_changes);
  replica_ = std::make_unique<replica>(parts_);
}

void replica_slot::initialize(std::size_t voters, const std::filesystem::path& state) {
  const auto alone = readers_.state.replacing();
  parts_.consensus.id = replica_->id();
  const auto stream = replica_->leave_log();
  replica_.reset();
  auto made = parts_;
  if (!state.empty()) made.directory = state;
  make_replica(made, {{parts_.consensus.id}}, first_changes_for(voters));
  if (!state.empty()) storage::rename_durably(state / storage::data_file_name, parts_.directory / storage::data_file_name);
  replica_ = std::make_unique<replica>(parts_);
  parts_.storage.node_log->end_stream(stream);
}

void replica_slot::replace_lost_replicas(std::uint64_t cluster) {
  const auto alone = readers_.state.replacing();
  parts_.consensus.id = replica_->id();
  const auto stream = replica_->leave_log();
  replica_.reset();
  make_empty_successor(parts_, cluster, settings_.write_empty_state);
  replica_ = std::make_unique<replica>(parts_);
  parts_.storage.node_log->end_stream(stream);
}

void replica_slot::prepare_to_keep(const std::filesystem::path& kept) const {
  std::filesystem::remove_all(kept);
  storage::make_private_directories(kept);
  storage::write_contents(kept, storage::read_contents(parts_.directory).value_or(storage::directory_contents{}));
  if (const auto purged = storage::purged_marker.read(parts_.directory))
    // `kept` will hold the replica's old data, for diagnosis. A purge (the removal of erased personal data from disk) deletes such a
    // directory, unless the directory's marker shows that its data have already been through that purge. So copy the marker, which has the
    // number of the last completed purge. Only a later purge then deletes `kept`.
    storage::purged_marker.write(kept, *purged);
}

// Readers are excluded until the repaired state has caught up again.
bool replica_slot::repair(std::uint64_t index) {
  const auto kept = parts_.directory / "differing";
  const auto keep_damaged = [&] {
    prepare_to_keep(kept);
    std::error_code unsupported;  // if the link fails, the damaged data are simply not kept
    std::filesystem::create_hard_link(parts_.directory / storage::data_file_name, kept / storage::data_file_name, unsupported);
  };
  const auto alone = readers_.state.replacing();
  if (!replica_->repair(replica_->repaired_state(), index, keep_damaged)) {
    std::filesystem::remove_all(replica_->repaired_state());
    return false;
  }
  replica_.reset();
  replica_ = std::make_unique<replica>(parts_);
  replica_->advance();
  telemetry::log(telemetry::level::warn, "a damaged replica was replaced by a copy from the leader", {{"kept", kept.string()}});
  return true;
}

void replica_slot::renew(replica_reset::reason why) {
  const auto& directory = parts_.directory;
  if (replica_->is_damaged()) why = replica_reset::reason::differs;
  const bool removed = why == replica_reset::reason::removed, moved = why == replica_reset::reason::moved;
  const auto kept = directory / (moved ? "moved" : removed ? "removed" : "differing");
  if (moved)
    telemetry::log(telemetry::level::info, "a replica has moved to another node, and its local data is deleted",
                   {{"directory", directory.string()}});
  else if (removed)
    telemetry::log(telemetry::level::warn,
                   "this node was removed from the cluster; it rejoins with a copy from the other nodes, and its old data is moved aside",
                   {{"kept", kept.string()}});
  else
    telemetry::log(telemetry::level::error, "the local data differs from the other nodes; it is moved aside and replaced by a new copy",
                   {{"kept", kept.string()}});
  if (moved || leader_metadata_ || settings_.placement.replicas != 0) mark_no_replica();
  applied_before_renewal_ = std::max(applied_before_renewal_, replica_->applied());
  hide_replica();
  readers_.reads.forget_state();
  auto alone = readers_.state.replacing();
  const auto stream = replica_->leave_log();
  replica_.reset();
  prepare_to_keep(kept);
  storage::write_contents(directory, {});  // if the next steps are interrupted, the next start treats the directory as empty
  storage::rename_durably(directory / storage::data_file_name, kept / storage::data_file_name);
  storage::sync_path(directory);
  parts_.consensus.id = parts_.storage.new_log_id += 2;
  *parts_.is_damaged = false;
  begin({});
  alone.unlock();
  parts_.storage.node_log->purge_stream(stream);
  if (!moved) return;
  for (const auto& gone : {kept, directory / "offered", directory / "incoming", directory / storage::replaced_directory_name})
    std::filesystem::remove_all(gone);
}

void replica_slot::track_damage(bool has_intact_leader) try {
  const bool is_damaged = replica_->is_damaged();
  is_bypassed_ = is_damaged && has_intact_leader;
  if (std::exchange(has_damage_file_, is_damaged) == is_damaged) return;
  is_damaged ? storage::damaged_marker.write(parts_.directory) : storage::damaged_marker.remove(parts_.directory);
} catch (const storage::storage_error& e) {
  telemetry::log(telemetry::level::warn, "cannot store whether a replica is damaged; check the node's disk", {{"reason", e.what()}});
}

void replica_slot::drop_unpurged_snapshot() {
  if (const auto purged = replica_->state().usage().purged; std::exchange(purged_, purged) < purged)
    std::filesystem::remove_all(parts_.directory / "incoming");
}

bool replica_slot::has_fresh_metadata(instant now) const {
  constexpr std::chrono::seconds age_max{1};  // the leader sends shard metadata at least twice a second
  return leader_metadata_ && now - metadata_received_at_ < age_max && replica_->raft().status().current_role != role::leader;
}

consensus_status replica_slot::status(instant now) const {
  if (!has_fresh_metadata(now)) return replica_->raft().status();
  return {leader_metadata_->term, leader_metadata_->leader, role::follower, leader_metadata_->applied, leader_metadata_->applied};
}

shard_metadata replica_slot::make_metadata() const {
  const auto timeline = storage::find_timeline(replica_->state()).value_or("");
  const auto now = replica_->state().read();
  return {replica_->cluster(),
          replica_->raft().status().term,
          replica_->applied(),
          storage::next_sequence(*now),
          replica_->id(),
          timeline,
          replica_->configuration(),
          read_nodes(*now),
          read_drained(*now),
          settings_.placement.replicas};
}

bool replica_slot::apply_metadata(shard_metadata leader_metadata, instant now) {
  if (cluster_id() != 0 && cluster_id() != leader_metadata.cluster) return false;
  if (leader_metadata_ && (leader_metadata.term < leader_metadata_->term || leader_metadata.applied < leader_metadata_->applied))
    return false;  // the metadata come from a deposed leader
  if (readers_.has_replica && has(leader_metadata.configuration.voters, replica_->id())) return false;
  readers_.reported_next_sequence = std::max(readers_.reported_next_sequence.load(), leader_metadata.next_sequence);
  leader_metadata_ = std::move(leader_metadata);
  metadata_received_at_ = now;
  if (cluster_id() == 0) mark_no_replica();
  update_readers();
  return true;
}

// A new replica becomes readable only after it has applied the log up to both of these indexes:
// - the applied index in the latest shard metadata from the leader
// - the index that this node's previous replica had applied, if the node had a replica before
// A read that is waiting may already have been promised a state that includes these indexes.
void replica_slot::update_readers() {
  if (noted_cluster_ != 0 && replica_->cluster() != 0) {
    storage::no_replica_marker.remove(parts_.directory);
    noted_cluster_ = 0;
  }
  const bool votes = has(replica_->configuration().voters, replica_->id());
  if (leader_metadata_ && votes && replica_->applied() >= leader_metadata_->applied) leader_metadata_.reset();
  const bool has_caught_up = replica_->applied() >= applied_before_renewal_;
  if (leader_metadata_ || is_bypassed_ || !(votes || (settings_.placement.replicas == 0 && noted_cluster_ == 0 && has_caught_up)))
    return hide_replica();
  readers_.has_replica = true;
}

// Makes the local replica unreadable. From now on, reads go to the leader.
void replica_slot::hide_replica() {
  if (!readers_.has_replica) return;
  try {
    readers_.reported_next_sequence = std::max(readers_.reported_next_sequence.load(), storage::next_sequence(*replica_->state().read()));
  } catch (const storage::storage_error&) {}  // the replica is damaged, which is why it is being hidden
  readers_.has_replica = false;
}

// Writes a marker file that says that the shard's replicas are on other nodes. Without it, a restarted node with no data could mistake the
// shard for a new one, and bootstrap it again.
void replica_slot::mark_no_replica() {
  noted_cluster_ = cluster_id() != 0 || !leader_metadata_ ? cluster_id() : leader_metadata_->cluster;
  storage::no_replica_marker.write(parts_.directory, noted_cluster_);
  hide_replica();
}

}  // namespace crema::cluster
