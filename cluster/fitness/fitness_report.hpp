// A node's heartbeat: what it tells all others about its fitness and its idle replicas. FROZEN: docs/formats/peer-protocol.md.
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

/// Reports leave at the multiples of this, together with all other periodic messages.
inline constexpr std::chrono::milliseconds heartbeat_interval{250};
/// No report is trusted for longer: neither another node's, nor the status that a replica here has published.
inline constexpr std::chrono::seconds report_age_max{3};

/// Why a node is unfit, from the mildest to the worst. The order decides which node serves if none is fit.
enum class defect : std::uint8_t { none, slow_disk, wrong_clock, damaged, full_disk, stalled };
/// As metric labels.
inline constexpr std::array<std::string_view, 6> defect_names{"none", "slow_disk", "wrong_clock", "damaged", "full_disk", "stalled"};

/// Bit k stands for shard k.
using shard_bits = std::uint64_t;
inline constexpr shard_bits every_shard = ~shard_bits{0};

struct finding {
  defect is = defect::none;
  shard_bits shards = every_shard;  ///< that the node should not lead
  std::string reason = {};          ///< completes "n2 is unfit: "
};
void layout(auto& io, is<finding> auto& f) { io(f.is, f.shards, f.reason); }

/// The time in a node's report, minus the time of its arrival. Delays only lower it, so that node's clock is ahead by at least this much.
struct clock_reading {
  std::string node;
  std::int64_t ahead_ms = 0;
};
void layout(auto& io, is<clock_reading> auto& r) { io(r.node, r.ahead_ms); }

struct crash : process::quarantine::entry {};
void layout(auto& io, is<crash> auto& c) { io(c.build, c.names, c.identity, c.report); }

struct sender_term : process::sender_quarantine::term {};
void layout(auto& io, is<sender_term> auto& t) { io(t.sender, t.left_ms); }

/// Where the log of an idle replica ends. The replica knows its leader, and has applied its whole log.
struct idle_position {
  std::uint64_t term = 0;  ///< 0: the replica is not idle
  std::uint64_t index = 0;
};
void layout(auto& io, is<idle_position> auto& p) { io(p.term, p.index); }

struct fitness_report {
  std::int64_t wall_ms = 0;
  std::vector<clock_reading> clocks = {};
  std::uint64_t sync_us = 0;  ///< the median of its recent log syncs; 0: too few
  std::vector<finding> findings = {};
  shard_bits leads = 0;
  bool is_ready = false;
  std::vector<std::string> warnings = {};  ///< sentences for the status, about problems that leave the node fit
  std::vector<crash> crashes = {};         ///< of its earlier runs; only in the first minute of this one
  std::vector<idle_position> idle = {};    ///< by shard
  std::vector<sender_term> refused_senders = {};
};
void layout(auto& io, is<fitness_report> auto& r) {
  io(r.wall_ms, r.clocks, r.sync_us, r.findings, r.leads, r.is_ready, r.warnings, r.crashes, r.idle, r.refused_senders);
}

}  // namespace crema::cluster
