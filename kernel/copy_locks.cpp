#include "kernel/copy_locks.hpp"

#include <algorithm>
#include <bit>
#include <iterator>

#include "core/base/process/assertion.hpp"
#include "kernel/probes.hpp"

namespace crema::kernel {

namespace {

bool concerns(const row_name& row, const std::vector<row_tag>& sorted) {
  return std::ranges::any_of(std::array{row.by_id, row.by_key, row.among_all},
                             [&](row_tag t) { return std::ranges::binary_search(sorted, t); });
}

void add_once(std::vector<transaction_ptr>& all, transaction& t) {
  if (all.empty() || all.back().get() != &t) all.push_back(t.shared_from_this());
}

}  // namespace

row_tag tag_of_id(stored_id context, std::uint64_t id) noexcept { return id * 0x9E3779B97F4A7C15ULL + to_number(context); }

row_tag tag_of_key(stored_id context, std::string_view key) noexcept { return storage::checksum(key, to_number(context)); }

bool copy_locks::holds(const transaction& t, const lookup_set& reads) {
  return std::ranges::all_of(reads.rows, [&](row_tag tag) { return std::ranges::binary_search(t.lookups, tag); });
}

copy_locks::lookup_result copy_locks::lock(transaction* t, lookup_set& reads) {
  std::ranges::sort(reads.rows);
  // Another ask of the transaction may have locked a row after this snapshot was taken, so this check includes the rows that it holds.
  lookup_result found{was_refreshed(reads) || (t != nullptr && !t->is_open())};
  // A row that the transaction has locked does not change, even if it is invalid by now: its change waits for this transaction.
  if (t != nullptr && !t->lookups.empty())
    std::erase_if(reads.rows, [&](row_tag tag) { return std::ranges::binary_search(t->lookups, tag); });
  if (reads.rows.empty()) return found;
  for (auto left = reads.owners & unheard_; left != 0; left &= left - 1)
    found.blockers.push_back(stand_in(static_cast<shard_id>(std::countr_zero(left))));
  for (const auto& [name, i] : invalid_)
    if (concerns(i.row, reads.rows) && (t == nullptr || (name.first != t->id && !concerns(i.row, t->lookups))))
      add_once(found.blockers, i.holder != nullptr ? *i.holder : *stand_in(i.owner));
  if (!found.blockers.empty()) reach(probe::lookup_waits);
  if (t == nullptr || !found.is_locked()) return found;

  if (t->lookups.empty()) {
    t->place_among_readers = readers_.size();
    readers_.push_back(t);
  }
  t->reference_context = reads.context;
  std::ranges::inplace_merge(t->lookups, t->lookups.insert(t->lookups.end(), reads.rows.begin(), reads.rows.end()));
  return found;
}

bool copy_locks::was_refreshed(const lookup_set& reads) const {
  const auto since = refreshes_ - reads.refreshes;
  return since > refreshed_.size() || std::any_of(refreshed_.end() - static_cast<std::ptrdiff_t>(since), refreshed_.end(),
                                                  [&](const row_name& row) { return concerns(row, reads.rows); });
}

// The row becomes invalid at once, although it still has readers. Otherwise a stream of new readers could starve the change.
std::vector<transaction_ptr> copy_locks::invalidate(transaction& t, shard_id owner, std::uint16_t context, const row_name& row) {
  if (!t.is_open()) return {};
  // A new leader may have learned of this change from the owner. The new mark is still needed: see note_answer().
  invalid_.insert_or_assign({t.id, row.by_id}, invalidation{row, owner, ++last_mark_, &t});
  t.reference_context = context;
  t.changes_own_rows = t.changes_own_rows || owner == here_;
  std::vector<transaction_ptr> readers;
  for (auto* const reader : readers_)
    if (reader != &t && concerns(row, reader->lookups)) readers.push_back(reader->shared_from_this());
  if (!readers.empty()) reach(probe::change_waits);
  return readers;
}

template <class Predicate>
void copy_locks::refresh_if(invalidations::iterator from, invalidations::iterator to, const Predicate& is_over, effects& out) {
  while (from != to) {
    if (!is_over(from->first.first, from->second)) {
      ++from;
      continue;
    }
    refreshed_.push_back(from->second.row);
    if (refreshed_.size() > remembered_refreshes) refreshed_.pop_front();
    ++refreshes_;
    wake(from->second.owner, out);
    from = invalid_.erase(from);
  }
}

void copy_locks::note_durable(const storage::transaction_id& id, effects& out) {
  refresh_if(
      begin_of(id), end_of(id), [this](const auto&, const invalidation& i) { return i.owner == here_; }, out);
}

std::vector<change_in_flight> copy_locks::changes_in_flight() const {
  std::vector<change_in_flight> all;
  for (const auto& [name, i] : invalid_)
    if (i.owner == here_) all.push_back({name.first, i.row});
  return all;
}

std::uint64_t copy_locks::owners_to_ask() const {
  auto owners = unheard_;
  for (const auto& [name, i] : invalid_) owners |= bit_of(i.owner);
  return owners & ~bit_of(here_);
}

// An owner invalidates a row in its own shard first, and in the other shards afterwards. So if the question followed the invalidation here,
// and the answer does not list the change, the change has ended. A change that began before the first answer may have invalidated the row
// only at an earlier leader, or not at all while this shard was down.
void copy_locks::note_answer(shard_id owner, std::uint64_t asked, std::span<const change_in_flight> in_flight, effects& out) {
  assert_that(owner != here_ && asked <= last_mark_, "only another shard answers a question that was asked");
  std::set<invalidations::key_type> listed;
  for (const auto& change : in_flight) listed.insert({change.transaction, change.row.by_id});
  refresh_if(
      invalid_.begin(), invalid_.end(),
      [&](const auto& id, const invalidation& i) {
        return i.owner == owner && i.mark <= asked && !listed.contains({id, i.row.by_id});
      },
      out);
  if ((unheard_ & bit_of(owner)) == 0) return;
  for (const auto& change : in_flight)
    if (invalid_.try_emplace({change.transaction, change.row.by_id}, invalidation{change.row, owner, ++last_mark_}).second)
      reach(probe::change_found_by_new_leader);
  unheard_ &= ~bit_of(owner);
  // Any row may have changed, so no earlier snapshot may be used.
  refreshed_.clear();
  ++refreshes_;
  wake(owner, out);
}

void copy_locks::release(transaction& t, effects& out) {
  assert_that(!t.is_open(), "locks are held until their transaction has ended");
  if (!t.lookups.empty()) {
    assert_that(readers_.at(t.place_among_readers) == &t, "a transaction with lookups is listed as a reader");
    (readers_[t.place_among_readers] = readers_.back())->place_among_readers = t.place_among_readers;
    readers_.pop_back();
    t.lookups.clear();
  }
  if (invalid_.empty()) return;
  for (auto at = begin_of(t.id); at != invalid_.end() && at->first.first == t.id; ++at) {
    at->second.holder = nullptr;
    out.refreshes_copies = out.refreshes_copies || at->second.owner != here_;
  }
  // This shard's own rows are unchanged. For the rows of other shards, an abort here proves nothing: this shard may only have been
  // released.
  if (t.state == transaction::phase::aborted) note_durable(t.id, out);
}

const transaction_ptr& copy_locks::stand_in(shard_id owner) {
  auto& t = stand_ins_[owner];
  if (!t) t = std::make_shared<transaction>(storage::transaction_id{owner, 0, 0}, transaction_age{}, storage::address{}, 0);
  return t;
}

void copy_locks::wake(shard_id owner, effects& out) {
  const auto ended = stand_ins_.extract(owner);
  if (!ended) return;
  ended.mapped()->state = transaction::phase::committed;
  std::ranges::move(std::exchange(ended.mapped()->watchers, {}), std::back_inserter(out.woken));
}

}  // namespace crema::kernel
