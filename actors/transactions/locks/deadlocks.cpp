#include "actors/transactions/locks/deadlocks.hpp"

#include <algorithm>

#include "actors/transactions/chain.hpp"

namespace crema::actors {

namespace {

// A transaction whose coordinator is down is probed for as long as that lasts. Forgetting a search only lets it pass once more.
constexpr std::size_t remembered_searches_max = 4096;

bool is_distributed(const chain& c, shard_id here) { return c.shards != 0 || c.id.shard != here; }

// Only a transaction with several shards can meet a search again after another one.
bool is_first_visit(chain& c, std::uint64_t search, shard_id here) {
  if (std::exchange(c.last_search, search) == search) return false;
  if (c.searches.size() == remembered_searches_max) c.searches.clear();
  return !is_distributed(c, here) || c.searches.insert(search).second;
}

// `path` ends with the decision to continue from. Returns true once it ends with a decision that it has passed before.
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

deadlock_search_result search_deadlock(chain& from, const deadlock_probe& probe, shard_id here) {
  struct visit {
    chain* at;
    chain* youngest;  // null: that of the probe
  };
  deadlock_search_result found;
  for (std::vector<visit> open{{&from, nullptr}}; !open.empty();) {
    auto [c, youngest] = open.back();
    open.pop_back();
    if (!is_first_visit(*c, probe.search, here)) continue;
    if (c->age >= (youngest != nullptr ? youngest->age : probe.youngest_age)) youngest = c;
    const auto so_far = youngest != nullptr ? deadlock_probe{probe.search, probe.origin, youngest->id, youngest->age} : probe;
    for (const auto& weak : c->waits) {
      const auto wait = weak.lock();
      if (!wait) continue;
      for (const auto& blocker : *wait->blockers) {
        if (blocker.get() == c || !blocker->is_open()) continue;
        if (blocker->id == probe.origin) return {so_far.youngest, youngest, {}};
        if (blocker->must_repeat) continue;         // it is about to abort
        open.push_back({blocker.get(), youngest});  // an open transaction is kept alive by its coordinator, or by the manager
      }
    }
    if (is_distributed(*c, here)) found.elsewhere.push_back({c, so_far});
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

}  // namespace crema::actors
