// A node's heartbeat: the report on its health and its idle replicas that it sends to all other nodes. FROZEN:
// docs/internals/formats/peer-protocol.md.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/byte_layout.hpp"
#include "core/base/process/quarantine.hpp"

namespace crema::cluster {

/// The interval between health reports. A node sends them at multiples of this interval, together with all other periodic messages.
inline constexpr std::chrono::milliseconds heartbeat_interval{250};
/// A health report that is older than this is ignored. A local replica whose event loop is blocked for longer than this counts as stalled.
inline constexpr std::chrono::seconds report_age_max{3};

/// Why a node is degraded, from the mildest to the worst. The order decides which node serves if none is healthy.
enum class defect : std::uint8_t { none, slow_disk, wrong_clock, damaged, full_disk, stalled };
/// The name of each defect, as used in metric labels.
inline constexpr std::array<std::string_view, 6> defect_names{"none", "slow_disk", "wrong_clock", "damaged", "full_disk", "stalled"};

/// Bit k stands for shard k.
using shard_bits = std::uint64_t;
inline constexpr shard_bits every_shard = ~shard_bits{0};

/// A defect that a node has detected in itself.
struct finding {
  defect is = defect::none;
  shard_bits shards = every_shard;  ///< the shards that the node should not lead because of this defect
  std::string reason = {};          ///< the explanation for operators, shown after "n2 is degraded: "
};
void layout(auto& io, is<finding> auto& f) { io(f.is, f.shards, f.reason); }

/// One measurement of another node's clock: the timestamp in that node's report, minus the local time at which the report arrived. Network
/// delay can only lower the value, so the other node's clock is ahead by at least `ahead_ms`.
struct clock_reading {
  std::string node;
  std::int64_t ahead_ms = 0;
};
void layout(auto& io, is<clock_reading> auto& r) { io(r.node, r.ahead_ms); }

struct crash : process::quarantine::entry {};
void layout(auto& io, is<crash> auto& c) { io(c.build, c.names, c.identity, c.report); }

struct sender_term : process::sender_quarantine::rejection_period {};
void layout(auto& io, is<sender_term> auto& t) { io(t.sender, t.left_ms); }

/// Where the log of an idle replica ends. The replica knows its leader, and has applied its whole log.
struct idle_position {
  std::uint64_t term = 0;  ///< 0: the replica is not idle
  std::uint64_t index = 0;
};
void layout(auto& io, is<idle_position> auto& p) { io(p.term, p.index); }

struct node_health_report {
  /// The sender's wall clock time when it made the report.
  std::int64_t wall_ms = 0;
  /// The sender's measurements of the other nodes' clocks.
  std::vector<clock_reading> clocks = {};
  std::uint64_t sync_us = 0;  ///< the median duration of the sender's recent log syncs; 0 if there were too few
  std::vector<finding> findings = {};
  /// The shards that the sender leads.
  shard_bits leads = 0;
  bool is_ready = false;
  /// Sentences for the cluster status, about problems that do not make the node degraded.
  std::vector<std::string> warnings = {};
  /// Crashes of the sender's earlier processes. They are sent only in the first minute after a start.
  std::vector<crash> crashes = {};
  std::vector<idle_position> idle = {};  ///< indexed by shard
  std::vector<sender_term> rejected_senders = {};
};
void layout(auto& io, is<node_health_report> auto& r) {
  io(r.wall_ms, r.clocks, r.sync_us, r.findings, r.leads, r.is_ready, r.warnings, r.crashes, r.idle, r.rejected_senders);
}

}  // namespace crema::cluster
