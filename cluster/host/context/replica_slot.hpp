// Holds a node's replica of a shard, or an empty replica and the leader's shard metadata.
//
// With fewer replicas than nodes, a node may never become a member, or its replica may move away. Its replica is then empty, and it relies
// on the metadata.
//
// Part of shard_machine.
#pragma once

#include <memory>
#include <optional>

#include "cluster/environment.hpp"
#include "cluster/host/context/host_settings.hpp"
#include "cluster/host/state/read_access.hpp"

namespace crema::cluster {

class replica_slot {
 public:
  /// Opens the replica, or creates it if the directory has none. Throws storage_error or std::invalid_argument.
  replica_slot(const host_settings& settings, replica_dependencies parts, read_access& readers);

  /// The current replica. The reference is valid until the next call that replaces the replica, such as initialize(), renew() or repair().
  replica& operator*() const noexcept { return *replica_; }
  replica* operator->() const noexcept { return replica_.get(); }

  /// The id of the shard's cluster, or 0 if this node knows of no cluster.
  std::uint64_t cluster_id() const noexcept { return replica_->cluster() != 0 ? replica_->cluster() : noted_cluster_; }
  /// The latest shard metadata from the leader. It is nullopt while this node has a replica that votes and has caught up.
  const std::optional<shard_metadata>& leader_metadata() const noexcept { return leader_metadata_; }
  bool has_fresh_metadata(instant now) const;
  /// Raft's status, taken from the leader's metadata if they are recent, and otherwise from the local replica.
  consensus_status status(instant now) const;
  /// The shard metadata that this replica sends as leader.
  shard_metadata make_metadata() const;

  /// Bootstraps a cluster from the empty replica. The cluster accepts requests once it has `voters` voters.
  /// `state` is the directory with the initial data, if there are any; see host_settings::first_state.
  void initialize(std::size_t voters, const std::filesystem::path& state = {});
  /// Makes the empty replica the only member of a cluster whose data are all lost.
  void replace_lost_replicas(std::uint64_t cluster);
  /// Replaces the damaged state by the copy that replica::repair_copy() has prepared; see replica::repair(). The damaged data are kept in
  /// `differing/` for diagnosis.
  bool repair(std::uint64_t index);
  /// Replaces the replica by an empty replica with a new id. The old data are kept for diagnosis, unless the replica has moved to another
  /// node.
  void renew(replica_reset::reason why);
  /// Stores shard metadata from the leader. Returns false, and ignores the metadata, if they are stale or not needed.
  bool apply_metadata(shard_metadata leader_metadata, instant now);
  /// Tells readers whether the replica may be read. Call it whenever the replica has advanced.
  void update_readers();
  /// Stores on disk whether the replica is damaged, so that a restart does not forget it. If the replica is damaged and
  /// `has_intact_leader`, reads go to the leader instead.
  void track_damage(bool has_intact_leader);
  /// After a purge (the removal of erased personal data from disk), deletes any snapshot that was received but not installed, because it
  /// may still contain such data. The purge runs on another thread, so it cannot delete the snapshot itself.
  void drop_unpurged_snapshot();

 private:
  void begin_without_replica();
  void require_only_member() const;
  bool was_standalone() const;
  void leave_standalone_cluster();
  void begin(const members& configuration, std::string_view first_changes = {});
  void prepare_to_keep(const std::filesystem::path& kept) const;
  void hide_replica();
  void mark_no_replica();

  const host_settings& settings_;
  replica_dependencies parts_;  // also holds the id for the next replica that is created
  read_access& readers_;
  std::unique_ptr<replica> replica_;
  std::optional<shard_metadata> leader_metadata_;
  instant metadata_received_at_;
  std::uint64_t applied_before_renewal_ = 0;
  // The cluster id in the marker file that says that the shard's replicas are on other nodes, or 0 if there is no such file.
  std::uint64_t noted_cluster_ = 0;
  std::uint64_t purged_ = 0;
  bool has_damage_file_ = false, is_bypassed_ = false;
};

}  // namespace crema::cluster
