#include "cluster/facade/intent_resolver.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace crema::cluster {

result<std::vector<storage::open_entry>> open_entries_in(const storage::store& state, const storage::open_query& wanted) try {
  return storage::read_open_entries(*state.read(), wanted);
} catch (const std::exception& e) { return rejection::failed(e.what()); }

// Goes on when each of its shards has a result, or when its time is over.
class intent_resolver::waiting_read {
 public:
  waiting_read(storage::open_query wanted, shard_mask among, std::function<void(shard_mask)> go)
      : intents(std::move(wanted)), open_(among), pending_(among), go_(std::move(go)) {}

  void end_shard(shard_id shard, bool has_all_steps) {
    unique_lock lock(mutex_);
    pending_[shard] = !has_all_steps;
    if (open_.reset(shard).any()) return;
    lock.unlock();
    end();
  }
  void end() {
    unique_lock lock(mutex_);
    const auto go = std::exchange(go_, nullptr);
    const auto pending = pending_;
    lock.unlock();
    if (go) go(pending);
  }
  bool has_ended() const {
    const lock_guard lock(mutex_);
    return !go_;
  }

  const storage::open_query intents;

 private:
  mutable mutex mutex_;
  shard_mask open_ GUARDED_BY(mutex_), pending_ GUARDED_BY(mutex_);
  std::function<void(shard_mask)> go_ GUARDED_BY(mutex_);
};

// A shard in which a read has met intents.
struct intent_resolver::participant {
  participant(read_ptr r, shard_id of, std::vector<storage::open_entry> met) : read(std::move(r)), shard(of), intents(std::move(met)) {}

  const read_ptr read;
  const shard_id shard;
  const std::vector<storage::open_entry> intents;

  crema::mutex mutex;
  shard_mask awaited_coordinators GUARDED_BY(mutex);
  std::set<std::uint64_t> committed GUARDED_BY(mutex);  // sequences of intents
  bool knows_all_decisions GUARDED_BY(mutex) = true;
};

intent_resolver::intent_resolver(std::function<process::instant()> now, const process::loop_factory& make_loop)
    : now_(std::move(now)), loop_(make_loop([this] { return step(); })) {}

void intent_resolver::await_steps(storage::open_query intents, shard_mask among, std::function<void(shard_mask)> go) {
  if (among.none()) return go({});
  const auto read = std::make_shared<waiting_read>(std::move(intents), among, std::move(go));
  for (shard_id s = 0; s < shards_.size(); ++s)
    if (among[s])
      shards_[s].read(read->intents, true, [this, read, s](result<std::vector<storage::open_entry>> met) {
        met && !met->empty() ? read_verdicts(read, s, std::move(*met)) : read->end_shard(s, static_cast<bool>(met));
      });
  if (!read->has_ended()) run_after(wait_max, [read] { read->end(); });
}

void intent_resolver::read_verdicts(const read_ptr& read, shard_id of, std::vector<storage::open_entry> intents) {
  const auto p = std::make_shared<participant>(read, of, std::move(intents));
  shard_mask coordinators;
  {
    const lock_guard lock(p->mutex);
    for (const auto& i : p->intents) i.chain ? void(coordinators.set(i.chain->shard)) : void(p->committed.insert(i.sequence));
    p->awaited_coordinators = coordinators;
  }
  if (coordinators.none()) return await_recorded(p, std::chrono::milliseconds(1));
  // A coordinator's record has a higher sequence than the intents that it names.
  const storage::open_query verdicts{.verdicts_from = std::ranges::min(p->intents, {}, &storage::open_entry::sequence).sequence};
  for (shard_id c = 0; c < shards_.size(); ++c) {
    if (!coordinators[c]) continue;
    if (const auto* const others = shards_[c].facade.others(); others != nullptr && (others->is_down() || !others->has_leader()))
      take_verdicts(p, rejection::overloaded("The coordinator's shard has no leader."), c);
    else
      shards_[c].read(verdicts, false, [this, p, c](const auto& found) { take_verdicts(p, found, c); });
  }
}

void intent_resolver::take_verdicts(const participant_ptr& p, const result<std::vector<storage::open_entry>>& verdicts,
                                    shard_id coordinator) {
  std::set<std::optional<storage::chain_id>> chains;
  if (verdicts)
    for (const auto& v : *verdicts) chains.insert(v.chain);
  unique_lock lock(p->mutex);
  if (!verdicts) p->knows_all_decisions = false;
  for (const auto& i : p->intents)
    if (chains.contains(i.chain)) p->committed.insert(i.sequence);
  if (p->awaited_coordinators.reset(coordinator).any()) return;
  lock.unlock();
  await_recorded(p, std::chrono::milliseconds(1));
}

// It reads at least once, also if no verdict was found. The verdict may have been confirmed since the first read, and this linearizable
// read brings a replica up to that step.
void intent_resolver::await_recorded(const participant_ptr& p, std::chrono::milliseconds next_delay) {
  if (p->read->has_ended()) return;
  shards_[p->shard].read(p->read->intents, false, [this, p, next_delay](const result<std::vector<storage::open_entry>>& left) {
    if (!left) return p->read->end_shard(p->shard, false);
    unique_lock lock(p->mutex);
    bool lacks_step = false;
    for (const auto& i : *left) lacks_step = lacks_step || p->committed.contains(i.sequence);
    const bool is_certain = p->knows_all_decisions || left->empty();
    lock.unlock();
    if (!lacks_step) return p->read->end_shard(p->shard, is_certain);
    constexpr std::chrono::milliseconds delay_max{32};
    run_after(next_delay, [this, p, later = std::min(2 * next_delay, delay_max)] { await_recorded(p, later); });
  });
}

void intent_resolver::run_after(std::chrono::milliseconds delay, std::function<void()> work) {
  const auto at = now_() + delay;
  unique_lock lock(mutex_);
  const auto added = timers_.emplace(at, std::move(work));
  const bool is_first = added == timers_.begin();
  lock.unlock();
  if (is_first) loop_->wake();
}

process::instant intent_resolver::step() {
  unique_lock lock(mutex_);
  if (timers_.empty()) return process::event_loop::when_woken;
  if (timers_.begin()->first > now_()) return timers_.begin()->first;
  const auto due = timers_.extract(timers_.begin());
  lock.unlock();
  due.mapped()();
  return process::event_loop::at_once;
}

}  // namespace crema::cluster
