#include "cluster/host/replication/metadata_publisher.hpp"

#include <utility>

namespace crema::cluster {

// Nodes whose clients wait for events receive the shard's metadata after each commit. The other nodes receive the metadata at the heartbeat
// interval, or at once if the term or the members have changed.
void metadata_publisher::broadcast() {
  if (shard_.settings.placement.replicas == 0 || !shard_.replica->is_ready_to_lead()) return pacing_.drop_metadata();
  const auto beat_of = [](instant t) { return t.time_since_epoch() / heartbeat_interval; };
  const bool has_advanced = !broadcast_ || broadcast_->applied != shard_.replica->applied();
  const bool is_time_for_all = beat_of(shard_.now) >= beat_of(broadcast_at_) + (has_advanced ? 1 : 2);
  std::erase_if(watched_until_, [this](const auto& w) { return w.second <= shard_.now; });
  const bool is_new_term =
      !broadcast_ || broadcast_->term != shard_.raft().term || broadcast_->configuration != shard_.replica->configuration();
  if (watched_until_.empty()) pacing_.drop_metadata();
  const bool is_time_for_watchers = !watched_until_.empty() && pacing_.claim_metadata_send(shard_.replica->applied(), shard_.now);
  if (!is_time_for_all && !is_new_term && !is_time_for_watchers) return;
  auto metadata = shard_.replica.make_metadata();
  const auto message = encode(metadata);
  for (const auto& [name, row] : metadata.nodes)
    if (!has(metadata.configuration.voters, row.replica) && (is_time_for_all || is_new_term || watched_until_.contains(name)))
      shard_.send(name, metadata_channel, message);
  if (!is_time_for_all && !is_new_term) return;
  broadcast_ = std::move(metadata);
  broadcast_at_ = shard_.now;
}

void metadata_publisher::send_to(const std::string& node) {
  if (shard_.settings.placement.replicas != 0 && shard_.replica->is_ready_to_lead())
    shard_.send(node, metadata_channel, encode(shard_.replica.make_metadata()));
}

bool metadata_publisher::watch(const std::string& node) {
  constexpr auto watch_lasts = 5 * heartbeat_interval;  // a watching node renews its watch twice within this time
  return std::exchange(watched_until_[node], shard_.now + watch_lasts) <= shard_.now;
}

}  // namespace crema::cluster
