// What a node has of a shard: a replica, or an empty one and the leader's news.
//
// With fewer replicas than nodes, a node may never be let in, or its replica may move away. Then its own is empty, and the leader tells
// it what it would know by one.
//
// Part of shard_machine.
#pragma once

#include <memory>
#include <optional>

#include "cluster/environment.hpp"
#include "cluster/host/host_settings.hpp"
#include "cluster/host/read_access.hpp"

namespace crema::cluster {

class replica_slot {
 public:
  /// Opens the replica, or makes it. Throws storage_error, std::invalid_argument.
  replica_slot(const host_settings& settings, replica_parts parts, read_access& readers);

  /// Until the next found() or renew().
  replica& operator*() const noexcept { return *replica_; }
  replica* operator->() const noexcept { return replica_.get(); }

  /// 0: this node knows of no cluster.
  std::uint64_t cluster_id() const noexcept { return replica_->cluster() != 0 ? replica_->cluster() : noted_cluster_; }
  /// The latest; none while this node has a replica.
  const std::optional<shard_news>& news() const noexcept { return news_; }
  bool has_fresh_news(instant now) const;
  /// By fresh news, or else by the replica.
  consensus_status status(instant now) const;
  /// What this replica tells others while it leads.
  shard_news make_news() const;

  /// Makes the empty replica the first of a cluster, which takes requests once it has so many voters.
  void found(std::size_t voters);
  /// Puts an empty replica with a new id in its place. Unless it has moved, its data are kept aside for a diagnosis.
  void renew(renewal::reason why);
  /// False: they are old, or not needed.
  bool take_news(shard_news news, instant now);
  /// Tells readers whether the replica may be read. Call it whenever that has advanced.
  void update_readers();

 private:
  void begin(const members& who, std::string_view first_changes = {});
  void hide_replica();
  void note_no_replica();

  const host_settings& settings_;
  replica_parts parts_;  // with the id of the next replica to be made
  read_access& readers_;
  std::unique_ptr<replica> replica_;
  std::optional<shard_news> news_;
  instant news_came_at_;
  std::uint64_t applied_before_renewal_ = 0;
  std::uint64_t noted_cluster_ = 0;  // on the disk, as one whose replicas are elsewhere; 0: there is no such note
};

}  // namespace crema::cluster
