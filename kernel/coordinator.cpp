#include "kernel/coordinator.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "kernel/probes.hpp"

namespace crema::kernel {

namespace {

coordinator::decision_to_send to_send(const transaction& t) { return {t.id, t.commit_decision.id.sequence, t.shards, t.participants}; }

void note_aborted_predecessor(transaction& t) {
  reach(probe::predecessor_aborted);
  t.note(setback::aborted_predecessor);
}

}  // namespace

bool coordinator::enlist(const transaction_ptr& t, shard_id to) {
  assert_that(to != transactions_.here(), "only other shards are enlisted");
  if (!t->is_open() || (transactions_.is_winding_down && transactions_.find(t->id) == nullptr)) return false;
  t->shards |= bit_of(to);
  transactions_.add(t);
  return true;
}

void coordinator::on_reply(transaction& t, const remote_work& work) {
  if (!t.is_open()) return;
  auto& known = t.remote;
  known.intents.insert(work.intents.begin(), work.intents.end());
  for (const auto& stored : work.intents) t.shards |= bit_of(stored.intent.shard);
  if (!work.intents.empty()) t.has_steps = true;
  for (const auto& read : work.reads) {
    t.shards |= bit_of(read.shard);
    if (std::ranges::none_of(known.reads, [&](const remote_read& r) { return r.is_same(read); })) known.reads.push_back(read);
    t.has_remote_reads = true;
  }
  for (const auto& id : work.predecessors)
    if (t.is_open() && known.predecessors.insert(id).second && transactions_.is_coordinated_here(t)) add_predecessor(t, id);
}

// A predecessor that this shard does not know has aborted, or was confirmed so long ago that another attempt is the cheaper way to find
// out. The transaction aborts at once, because it could otherwise wait for further locks in vain.
void coordinator::add_predecessor(transaction& t, const storage::transaction_id& id) const {
  if (auto* const known = transactions_.find(id))
    t.predecessors.push_back(known->shared_from_this());
  else if (std::find(confirmed_.rbegin(), confirmed_.rend(), id) == confirmed_.rend())
    note_aborted_predecessor(t);
  t.has_predecessors = true;
  if (t.setback == setback::aborted_predecessor) transactions_.abort(t);
}

std::vector<transaction_ptr> coordinator::open_predecessors(transaction& t) {
  std::erase_if(t.predecessors, [](const transaction_ptr& p) { return p->state == transaction::phase::committed; });
  if (std::ranges::all_of(t.predecessors, &transaction::is_open)) return t.predecessors;
  note_aborted_predecessor(t);
  return {};
}

void coordinator::commit(const transaction_ptr& t, storage::outbox_ref record, std::vector<storage::participant> participants) {
  assert_that(transactions_.is_coordinated_here(*t) && t->is_open(), "only its coordinator commits a transaction, and only once");
  assert_that(t->predecessors.empty(), "a transaction commits after its predecessors");
  transactions_.commit(*t);
  std::uint64_t to_notify = 0;
  for (const auto& stored : t->remote.intents) to_notify |= bit_of(stored.intent.shard);
  if (std::exchange(t->shards, to_notify) != 0 && to_notify == 0) transactions_.forget(t->id);
  if (to_notify == 0) return;
  assert_that(transactions_.find(t->id) != nullptr, "a transaction with intents in other shards is known to inquiries");
  t->commit_decision = record;
  t->participants = std::move(participants);
  unconfirmed_[record.id.sequence] = t;
}

void coordinator::add_recovered(const transaction_ptr& t, storage::outbox_ref record, std::vector<storage::participant> participants,
                                std::uint64_t shards) {
  t->state = transaction::phase::committed;
  t->commit_decision = record;
  t->participants = std::move(participants);
  t->shards = shards & ~bit_of(transactions_.here());
  transactions_.add(t);
  unconfirmed_[record.id.sequence] = t;
}

std::optional<coordinator::decision_to_send> coordinator::decision_of(const storage::transaction_id& id, std::uint64_t durable) const {
  const auto* const t = transactions_.find(id);
  if (t == nullptr || t->state != transaction::phase::committed || t->commit_decision.id.sequence >= durable) return std::nullopt;
  return to_send(*t);
}

std::vector<coordinator::decision_to_send> coordinator::decisions_before(std::uint64_t sequence) const {
  std::vector<decision_to_send> all;
  for (auto at = unconfirmed_.begin(); at != unconfirmed_.end() && at->first < sequence; ++at) all.push_back(to_send(*at->second));
  return all;
}

std::vector<storage::outbox_ref> coordinator::confirm(shard_id by, std::span<const storage::transaction_id> ids) {
  std::vector<storage::outbox_ref> ended;
  for (const auto& id : ids) {
    auto* const t = transactions_.find(id);
    if (t == nullptr || t->state != transaction::phase::committed || (t->shards &= ~bit_of(by)) != 0) continue;
    const auto erased = unconfirmed_.erase(ended.emplace_back(t->commit_decision).id.sequence);
    assert_that(erased == 1, "a commit decision is kept until all shards have confirmed it");
    transactions_.forget(id);
    confirmed_.push_back(id);
    if (confirmed_.size() > remembered_commits) confirmed_.pop_front();
  }
  return ended;
}

message::kind coordinator::on_inquiry(const storage::transaction_id& id, shard_id from, bool has_waited, const decision_waits& own_waits) {
  auto* const t = transactions_.find(id);
  if (t == nullptr) return message::kind::abort;
  if (!t->is_open()) return message::kind::undecided;  // it has committed, and the decision is being resent
  t->shards |= bit_of(from);
  if (has_waited) t->has_waited = true;
  waits_.add_own_waits(*t, own_waits);
  return message::kind::undecided;
}

void coordinator::abort_distributed() {
  std::vector<transaction_ptr> own;
  for (const auto& [id, t] : transactions_.distributed())
    if (transactions_.is_coordinated_here(*t)) own.push_back(t);
  for (const auto& t : own) transactions_.abort(*t, setback::lost_work);
}

std::uint64_t coordinator::wind_down() {
  transactions_.is_winding_down = true;
  std::uint64_t shards = 0;
  for (const auto& [id, t] : transactions_.distributed())
    if (transactions_.is_coordinated_here(*t)) shards |= t->shards;
  return shards;
}

}  // namespace crema::kernel
