#include "kernel/wait_graph.hpp"

#include <algorithm>
#include <utility>

#include "kernel/probes.hpp"

namespace crema::kernel {

namespace {

bool waits_for_lock(const transaction& t) {
  return t.is_open() && std::ranges::any_of(t.waits, [](const auto& weak) {
           const auto wait = weak.lock();
           return wait && !wait->is_for_predecessors;
         });
}

// Arranges for `who` to be woken when the transaction ends. Returns false if the transaction has already ended.
bool watch(transaction& t, const watcher_ptr& who) {
  if (t.is_open() && std::ranges::find(t.watchers, who) == t.watchers.end()) t.watchers.push_back(who);
  return t.is_open();
}

}  // namespace

// A new deadlock must contain a new edge of the wait-for graph. The search for deadlocks therefore starts only at each new waiter, and at
// each list of blocking transactions that has changed.
void wait_graph::add(const watcher_ptr& who, std::span<const changed_wait> waits) {
  std::vector<const lock_wait*> new_waits;
  std::vector<blocker_list> new_blockers;
  bool are_all_open = true;
  for (const void* watched = nullptr; const auto& [wait, blockers] : waits) {
    const bool is_new = !std::exchange(wait->blockers, blockers);
    are_all_open = are_all_open && !blockers->empty();  // an empty list means that the blockers have ended since the attempt
    if (std::exchange(watched, blockers.get()) != blockers.get())
      for (const auto& blocker : *blockers) are_all_open = watch(*blocker, who) && are_all_open;
    auto* const waiter = wait->waiter.get();
    if (waiter == nullptr) continue;
    if (!is_new) {
      if (new_blockers.empty() || new_blockers.back() != blockers) new_blockers.push_back(blockers);
      continue;
    }
    are_all_open = watch(*waiter, who) && are_all_open;
    std::erase_if(waiter->waits, [](const auto& earlier) { return earlier.expired(); });
    waiter->waits.push_back(wait);
    new_waits.push_back(wait.get());
    const auto is_waiting = [waiter](const transaction_ptr& b) { return b.get() != waiter && waits_for_lock(*b); };
    if (!wait->is_for_predecessors && std::ranges::any_of(*blockers, is_waiting)) ++out_.indirect_waits;
    if (!waiter->has_waited.exchange(true) && !transactions_.is_coordinated_here(*waiter)) out_.inquiries.push_back(wait->waiter);
  }
  if (!are_all_open) out_.woken.push_back(who);
  // Probes for each link of a chain would cost more than the chain saves. If a predecessor waits in another shard, that shard's inquiries
  // repeat the search.
  for (const auto* const wait : new_waits)
    search_from(*wait->waiter, ~std::uint64_t{0}, wait->is_for_predecessors ? scope::this_shard : scope::all_shards);
  for (const auto& blockers : new_blockers)
    for (const auto& blocker : *blockers) search_from(*blocker, 0);
}

// The search is repeated until it finds no cycle, because `origin` may be on several cycles, and aborting one victim may not break all of
// them.
void wait_graph::search_from(transaction& origin, std::uint64_t searched_shards, scope within) {
  while (origin.is_open() && !origin.is_stand_in() &&
         search(origin, {++last_search_, origin.id, origin.id, origin.age}, searched_shards, within)) {}
}

// Runs one search for a deadlock. If the search finds a cycle, this function aborts the victim, or asks the victim's coordinator to abort
// it. Returns true if the caller should search again: the next search will skip this victim, and may find another cycle. The search also
// continues in the other shards of the transaction `from`, except in the shards whose bits are set in `searched_shards`.
bool wait_graph::search(transaction& from, const deadlock_probe& probe, std::uint64_t searched_shards, scope within) {
  const auto here = transactions_.here();
  const auto found = search_deadlock(from, probe, here);
  for (const auto& [t, extended_probe] : found.elsewhere)
    if (const auto shards = (t->shards | bit_of(t->id.shard)) & ~bit_of(here) & ~(t == &from ? searched_shards : 0);
        shards != 0 && within == scope::all_shards)
      out_.notices.push_back({shards, message::kind::search, t->id, extended_probe});
  if (!found.victim) return false;
  if (found.victim->shard != here) {
    reach(probe::deadlock_across_shards);
    out_.notices.push_back({bit_of(found.victim->shard), message::kind::victim, *found.victim});
    if (found.local_victim == nullptr) return false;
    found.local_victim->note(setback::deadlock);
    found.local_victim->is_victim = true;
    return found.local_victim != &from;
  }
  auto* const victim = found.local_victim != nullptr ? found.local_victim : transactions_.find(*found.victim);
  if (victim != nullptr) abort_victim(*victim);
  return victim != nullptr;
}

void wait_graph::on_search(const storage::transaction_id& at, const deadlock_probe& probe, shard_id from) {
  if (auto* const t = transactions_.find(at); t != nullptr && t->is_open()) search(*t, probe, bit_of(from), scope::all_shards);
}

void wait_graph::on_victim(const storage::transaction_id& id) {
  if (auto* const t = transactions_.find(id); t != nullptr && transactions_.is_coordinated_here(*t)) abort_victim(*t);
}

void wait_graph::abort_victim(transaction& t) {
  if (!t.is_open()) return;
  ++out_.deadlocks;
  transactions_.abort(t, setback::deadlock);
}

void wait_graph::add_own_waits(transaction& t, const decision_waits& waits) {
  const auto known = t.own_waits.size();
  t.own_waits.insert(waits.begin(), waits.end());
  if (!t.is_open() || t.own_waits.size() == known) return;
  if (!transactions_.is_coordinated_here(t)) return out_.inquiries.push_back(t.shared_from_this());
  auto cycle = find_cycle(t.own_waits);
  if (cycle.empty()) return;
  t.own_cycle = std::move(cycle);
  transactions_.abort(t);
}

}  // namespace crema::kernel
