#include "kernel/deadlocks.hpp"

#include <algorithm>

#include "kernel/transaction.hpp"

namespace crema::kernel {

namespace {

// The maximum number of deadlock searches that a transaction remembers. The limit is needed because searches repeat for as long as the
// transaction's coordinator is down. Forgetting a search is harmless: that search can then visit the transaction once more.
constexpr std::size_t remembered_searches_max = 4096;

bool is_distributed(const transaction& c, shard_id here) { return c.shards != 0 || c.id.shard != here; }

// Returns true if this deadlock search has not visited the transaction yet. For a transaction within one shard, remembering the last search
// is enough, because local searches do not interleave. A transaction that spans shards needs a set of searches, because a search can return
// from another shard after other searches have run.
bool is_first_visit(transaction& c, std::uint64_t search, shard_id here) {
  if (std::exchange(c.last_search, search) == search) return false;
  if (c.searches.size() == remembered_searches_max) c.searches.clear();
  return !is_distributed(c, here) || c.searches.insert(search).second;
}

// A depth-first search for a cycle in `waits`. It continues from the last element of `path`, and appends the elements that it visits.
// Returns true as soon as the last element of `path` also occurs earlier in `path`, which closes a cycle.
bool extend_to_cycle(const decision_waits& waits, std::vector<decision_id>& path, std::set<decision_id>& visited) {
  const auto from = path.back();
  if (std::ranges::count(path, from) > 1) return true;
  if (!visited.insert(from).second) return false;
  for (auto at = waits.lower_bound({from, {}}); at != waits.end() && at->first == from; ++at) {
    path.push_back(at->second);
    if (extend_to_cycle(waits, path, visited)) return true;
    path.pop_back();
  }
  return false;
}

}  // namespace

deadlock_search_result search_deadlock(transaction& from, const deadlock_probe& probe, shard_id here) {
  struct visit {
    transaction* at;
    transaction* youngest;  // null if the youngest transaction is still the one that the probe names
  };
  deadlock_search_result found;
  for (std::vector<visit> open{{&from, nullptr}}; !open.empty();) {
    auto [c, youngest] = open.back();
    open.pop_back();
    if (!is_first_visit(*c, probe.search, here)) continue;
    if (c->age >= (youngest != nullptr ? youngest->age : probe.youngest_age)) youngest = c;
    const auto extended_probe = youngest != nullptr ? deadlock_probe{probe.search, probe.origin, youngest->id, youngest->age} : probe;
    for (const auto& weak : c->waits) {
      const auto wait = weak.lock();
      if (!wait) continue;
      for (const auto& blocker : *wait->blockers) {
        if (blocker.get() == c || !blocker->is_open() || blocker->is_stand_in()) continue;
        if (blocker->id == probe.origin) return {extended_probe.youngest, youngest, {}};
        if (blocker->is_victim) continue;  // the blocker is about to abort, which will release its locks
        // The raw pointer is safe, because an open transaction is kept alive by its coordinator or by the transaction_table.
        open.push_back({blocker.get(), youngest});
      }
    }
    if (is_distributed(*c, here)) found.elsewhere.push_back({c, extended_probe});
  }
  return found;
}

decision_waits waits_of(const decision_path& asker, const decision_id& holder) {
  decision_waits all{{asker.last, holder}};
  for (const auto* at = &asker; at->asker; at = at->asker.get()) all.emplace(at->asker->last, at->last);
  return all;
}

std::vector<decision_id> find_cycle(const decision_waits& waits) {
  std::set<decision_id> visited;
  for (const auto& wait : waits)
    if (std::vector path{wait.first}; extend_to_cycle(waits, path, visited)) return {std::ranges::find(path, path.back()), path.end() - 1};
  return {};
}

}  // namespace crema::kernel
