#include "cluster/facade/intent_resolver.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/process/assertion.hpp"

namespace crema::cluster {

result<std::vector<storage::open_entry>> open_entries_in(const storage::store& state, const storage::open_query& wanted) try {
  return storage::read_open_entries(*state.read(), wanted);
} catch (const std::exception& e) { return rejection::failed(e.what()); }

// One call of await_steps(). It calls its callback when every shard has a result, or when `wait_max` has passed.
class intent_resolver::waiting_read {
 public:
  waiting_read(storage::open_query wanted, shard_mask among, shard_mask without, std::function<void(shard_mask)> resume)
      : intents(std::move(wanted)), skipped(without), resume_(std::move(resume)) {
    for (shard_id s = 0; s < among.size(); ++s)
      if (among[s]) awaited_[s].set(s);
  }

  // Notes which shards the participant's shard `of` waits for now. They are the ones to name if the time runs out.
  void set_awaited(shard_id of, shard_mask shards) {
    const lock_guard lock(mutex_);
    assert_that(awaited_.contains(of), "a shard that has its result waits for no other shard");
    awaited_[of] = shards;
  }
  void end_shard(shard_id shard, shard_mask silent) {
    unique_lock lock(mutex_);
    assert_that(awaited_.contains(shard), "each shard of a read has one result");
    silent_ |= silent;
    awaited_.erase(shard);
    if (!awaited_.empty()) return;
    lock.unlock();
    end();
  }
  void end() {
    unique_lock lock(mutex_);
    const auto resume = std::exchange(resume_, nullptr);
    auto silent = silent_;
    for (const auto& [participant, shards] : awaited_) silent |= shards;
    lock.unlock();
    if (resume) resume(silent);
  }
  bool has_ended() const {
    const lock_guard lock(mutex_);
    return !resume_;
  }

  const storage::open_query intents;
  const shard_mask skipped;

 private:
  mutable mutex mutex_;
  std::map<shard_id, shard_mask> awaited_ GUARDED_BY(mutex_);  // by the shards that have no result yet
  shard_mask silent_ GUARDED_BY(mutex_);
  std::function<void(shard_mask)> resume_ GUARDED_BY(mutex_);
};

// A shard in which a read has found intents.
struct intent_resolver::participant {
  participant(read_ptr r, shard_id of, std::vector<storage::open_entry> found_intents)
      : read(std::move(r)), shard(of), intents(std::move(found_intents)) {}

  const read_ptr read;
  const shard_id shard;
  const std::vector<storage::open_entry> intents;

  crema::mutex mutex;
  shard_mask awaited_coordinators GUARDED_BY(mutex);
  std::set<std::uint64_t> committed GUARDED_BY(mutex);  // the sequences of the intents that are known to have committed
  shard_mask silent_coordinators GUARDED_BY(mutex);
};

intent_resolver::intent_resolver(std::function<process::instant()> now, const process::loop_factory& make_loop)
    : now_(std::move(now)), loop_(make_loop([this] { return step(); })) {}

void intent_resolver::await_steps(storage::open_query intents, shard_mask among, shard_mask skipped,
                                  std::function<void(shard_mask)> resume) {
  if (among.none()) return resume({});
  const auto read = std::make_shared<waiting_read>(std::move(intents), among, skipped, std::move(resume));
  for (shard_id s = 0; s < shards_.size(); ++s)
    if (among[s])
      shards_[s].read(read->intents, true, [this, read, s](result<std::vector<storage::open_entry>> found_intents) {
        found_intents && !found_intents->empty() ? read_commit_decisions(read, s, std::move(*found_intents))
                                                 : read->end_shard(s, shard_mask().set(s, !found_intents));
      });
  if (!read->has_ended()) run_after(wait_max, [read] { read->end(); });
}

void intent_resolver::read_commit_decisions(const read_ptr& read, shard_id of, std::vector<storage::open_entry> intents) {
  assert_that(!intents.empty(), "commit decisions are read only for a shard that has intents");
  const auto p = std::make_shared<participant>(read, of, std::move(intents));
  shard_mask coordinators;
  {
    const lock_guard lock(p->mutex);
    for (const auto& i : p->intents) i.transaction ? void(coordinators.set(i.transaction->shard)) : void(p->committed.insert(i.sequence));
    p->awaited_coordinators = coordinators;
  }
  if (coordinators.none()) return await_recorded(p, std::chrono::milliseconds(1));
  read->set_awaited(of, coordinators);
  // A transaction's commit decision has a higher sequence than the transaction's intents. So the search for commit decisions can begin at
  // the lowest sequence among the intents.
  const storage::open_query commit_decisions{.commit_decisions_from =
                                                 std::ranges::min(p->intents, {}, &storage::open_entry::sequence).sequence};
  for (shard_id c = 0; c < shards_.size(); ++c) {
    if (!coordinators[c]) continue;
    // A shard that merely has no leader is asked, because an election usually ends before `wait_max`.
    if (const auto* const others = shards_[c].facade.others(); read->skipped[c] || (others != nullptr && others->is_unavailable()))
      on_commit_decisions(p, rejection::overloaded("The coordinator's shard is unavailable."), c);
    else
      shards_[c].read(commit_decisions, false, [this, p, c](const auto& found) { on_commit_decisions(p, found, c); });
  }
}

void intent_resolver::on_commit_decisions(const participant_ptr& p, const result<std::vector<storage::open_entry>>& commit_decisions,
                                          shard_id coordinator) {
  std::set<std::optional<storage::transaction_id>> transactions;
  if (commit_decisions)
    for (const auto& v : *commit_decisions) transactions.insert(v.transaction);
  unique_lock lock(p->mutex);
  assert_that(p->awaited_coordinators[coordinator], "each coordinator's shard is asked once, and answers once");
  if (!commit_decisions) p->silent_coordinators.set(coordinator);
  for (const auto& i : p->intents)
    if (transactions.contains(i.transaction)) p->committed.insert(i.sequence);
  const auto awaited = p->awaited_coordinators.reset(coordinator);
  p->read->set_awaited(p->shard, p->silent_coordinators | (awaited.any() ? awaited : shard_mask().set(p->shard)));
  if (awaited.any()) return;
  lock.unlock();
  await_recorded(p, std::chrono::milliseconds(1));
}

// Polls the participant's shard, with a growing delay, until that shard has applied the intents of the committed transactions.
//
// The shard is read at least once, even if the coordinator had no commit decision. The decision may have been deleted because the
// participant has applied its intent in the meantime. The read is linearizable, so afterwards the local replica has the applied change too.
void intent_resolver::await_recorded(const participant_ptr& p, std::chrono::milliseconds next_delay) {
  if (p->read->has_ended()) return;
  shards_[p->shard].read(p->read->intents, false, [this, p, next_delay](const result<std::vector<storage::open_entry>>& left) {
    if (!left) return p->read->end_shard(p->shard, shard_mask().set(p->shard));
    unique_lock lock(p->mutex);
    assert_that(p->awaited_coordinators.none(), "a participant's shard is polled only after all of its coordinators have a result");
    bool lacks_step = false;
    shard_mask silent;  // a silent coordinator does not matter once its intents are gone
    for (const auto& i : *left) {
      lacks_step = lacks_step || p->committed.contains(i.sequence);
      if (i.transaction && p->silent_coordinators[i.transaction->shard]) silent.set(i.transaction->shard);
    }
    lock.unlock();
    if (!lacks_step) return p->read->end_shard(p->shard, silent);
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
