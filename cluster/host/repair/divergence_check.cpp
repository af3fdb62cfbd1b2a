#include "cluster/host/repair/divergence_check.hpp"

#include <cstdint>
#include <map>
#include <string>

#include "core/base/telemetry/log.hpp"

namespace crema::cluster {

void divergence_check::on_applied(std::string_view changes) {
  // If a replica lags by more than this number of committed entries, it does not hash the chunk. Its digest would come too late to be
  // compared.
  constexpr std::uint64_t catches_up_from = 100;
  if (!asks_for_digest(changes) || shard_.raft().committed > shard_.replica->applied() + catches_up_from) return;
  if (!comparison_.hash(*shard_.replica->state().read())) shard_.replica->mark_damaged();
}

void divergence_check::compare(bool leads) {
  if (!leads) shard_.revise().view.has_diverged = false;
  if (shard_.replica->is_alone()) return;  // there is no replica to compare with, and each round would cost a commit
  if (!leads || !comparison_.begin_round(shard_.now, shard_.settings.shards_led)) return;
  std::map<std::string, std::uint64_t> digests;
  for (const auto& [name, r] : shard_.view().reports)
    if (r.chunk.number != 0 && r.chunk.number == comparison_.digest().number) digests[name] = r.chunk.digest;
  const auto found = compare_digests(digests, shard_.replica->configuration().voters.size());
  shard_.revise().view.has_diverged = found.is == digest_comparison::kind::diverged;
  if (shard_.view().has_diverged)
    telemetry::log(telemetry::level::error,
                   "nodes have different data, and no majority has the same data, so the correct data is unknown; restore a backup", {});
  else if (found.is == digest_comparison::kind::disputed)
    telemetry::log(telemetry::level::error, "nodes have different data; the unreachable nodes are needed to decide which is correct", {});
  for (const auto& name : found.outliers) {
    const auto row = shard_.view().nodes.find(name);
    if (row == shard_.view().nodes.end()) continue;
    telemetry::log(telemetry::level::error, "a node's data differs from the majority, and is replaced by a copy", {{"node", name}});
    if (name != shard_.settings.node)
      shard_.send(name, reset_channel, encode(replica_reset{row->second.replica}));
    else
      shard_.replica->mark_damaged();
  }
  const auto next = comparison_.next_chunk(*shard_.replica->state().read(), found);
  shard_.replica->propose(put_state_chunk(next), [](proposal_result) {});
}

}  // namespace crema::cluster
