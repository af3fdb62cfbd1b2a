// Names for the protocol's rare branches. Each branch counts how often it is taken in this process, and a campaign of simulations fails if
// it has not reached them all. No decision depends on a count.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace crema::kernel {

enum class probe : std::uint8_t {
  decision_after_failover,
  decision_out_of_order,
  abort_of_recovered_intent,
  ask_repeated,
  vote_lost,
  reads_lost,
  silent_coordinator,
  deadlock_across_shards,
  step_revised,
  chain_joined,
  predecessor_aborted,
  overlap_refuted,
  lookup_waits,
  change_waits,
  change_found_by_new_leader,
  search_waits,
  step_waits_for_search,
};

inline constexpr auto probe_names = std::to_array<std::string_view>({
    "a commit decision arrives after a failover",
    "a commit decision arrives before that of a predecessor",
    "a recovered intent is aborted",
    "an ask that may have been executed arrives again",
    "the vote after an early reply is lost",
    "a validation finds that shared locks were lost",
    "the locks of a silent coordinator are dropped",
    "the victim of a deadlock is in another shard",
    "a tentative step is decided again",
    "a step is prepared behind another transaction's",
    "a predecessor aborts",
    "a tentative step does not hold",
    "a lookup waits for a change",
    "a change waits for a lookup",
    "a new leader learns of a change in flight",
    "a search waits for a step",
    "a step waits for a search",
});
static_assert(probe_names.size() == static_cast<std::size_t>(probe::step_waits_for_search) + 1);

inline std::array<std::atomic<std::uint64_t>, probe_names.size()> probe_counts{};

inline void reach(probe p) noexcept { probe_counts[static_cast<std::size_t>(p)].fetch_add(1, std::memory_order_relaxed); }

}  // namespace crema::kernel
