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
#include "cluster/host/host_settings.hpp"
#include "cluster/host/reads/read_access.hpp"

namespace crema::cluster {

class replica_slot {
 public:
  /// Opens the replica, or makes it. Throws storage_error, std::invalid_argument.
  replica_slot(const host_settings& settings, replica_dependencies parts, read_access& readers);

  /// Valid until the next found(), renew() or repair().
  replica& operator*() const noexcept { return *replica_; }
  replica* operator->() const noexcept { return replica_.get(); }

  /// 0: this node knows of no cluster.
  std::uint64_t cluster_id() const noexcept { return replica_->cluster() != 0 ? replica_->cluster() : noted_cluster_; }
  /// The latest; none while this node has a replica.
  const std::optional<shard_metadata>& leader_metadata() const noexcept { return leader_metadata_; }
  bool has_fresh_metadata(instant now) const;
  /// Taken from recent shard metadata, or else from the replica.
  consensus_status status(instant now) const;
  /// The shard metadata that this replica sends as leader.
  shard_metadata make_metadata() const;

  /// Bootstraps a cluster from the empty replica. The cluster accepts requests once it has `voters` voters.
  /// `state`: see host_settings::first_state.
  void found(std::size_t voters, const std::filesystem::path& state = {});
  /// Makes the empty replica the only member of a cluster whose data are all lost.
  void succeed_lost_replicas(std::uint64_t cluster);
  /// As replica::repair(), with the copy that replica::mend() has made. The damaged data are kept aside for a diagnosis.
  bool repair(std::uint64_t index);
  /// Puts an empty replica with a new id in its place. Unless it has moved, its data are kept aside for a diagnosis.
  void renew(replica_reset::reason why);
  /// Returns false if the metadata are stale or not needed.
  bool apply_metadata(shard_metadata leader_metadata, instant now);
  /// Tells readers whether the replica may be read. Call it whenever that has advanced.
  void update_readers();
  /// Keeps the replica's damage mark across restarts. While an intact replica leads, reads go there.
  void track_damage(bool has_intact_leader);
  /// After a purge, deletes a snapshot that was received and not installed. The purge itself cannot, because it runs on another thread.
  void drop_unpurged_snapshot();

 private:
  void begin_without_replica();
  void require_only_member() const;
  bool was_standalone() const;
  void leave_standalone_cluster();
  void begin(const members& who, std::string_view first_changes = {});
  void prepare_to_keep(const std::filesystem::path& kept) const;
  void hide_replica();
  void mark_no_replica();

  const host_settings& settings_;
  replica_dependencies parts_;  // with the id of the next replica to be made
  read_access& readers_;
  std::unique_ptr<replica> replica_;
  std::optional<shard_metadata> leader_metadata_;
  instant metadata_received_at_;
  std::uint64_t applied_before_renewal_ = 0;
  std::uint64_t noted_cluster_ = 0;  // on the disk, as one whose replicas are elsewhere; 0: there is no such note
  std::uint64_t purged_ = 0;
  bool has_damage_file_ = false, is_bypassed_ = false;
};

}  // namespace crema::cluster
