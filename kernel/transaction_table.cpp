#include "kernel/transaction_table.hpp"

#include <utility>

#include "core/base/process/assertion.hpp"

namespace crema::kernel {

transaction* transaction_table::find(const storage::transaction_id& id) const {
  const auto at = distributed_.find(id);
  return at == distributed_.end() ? nullptr : at->second.get();
}

void transaction_table::end(transaction& t, transaction::phase as) {
  assert_that(t.is_open() && as != transaction::phase::open, "a transaction ends once");
  t.state = as;
  locks_.release(t, out_);
  if (t.reference_context) copies_.release(t, out_);
  for (auto& w : t.watchers) out_.woken.push_back(std::move(w));
  t.watchers.clear();
  t.provisional_decisions.clear();
  t.predecessors.clear();
  t.coordinator_entity = nullptr;
}

void transaction_table::commit(transaction& t) { end(t, transaction::phase::committed); }

// An abort need not be durable, because the transaction can never commit now, so the other shards are told at once. A shard that misses the
// notice learns of the abort from its next inquiry.
void transaction_table::abort(transaction& t, setback why) {
  if (!t.is_open()) return;
  const auto keeps_alive = t.shared_from_this();
  t.note(why);
  if (t.coordinator_entity && (t.has_setback() || !t.own_cycle.empty())) t.watchers.push_back(t.coordinator_entity);
  end(t, transaction::phase::aborted);
  // While this shard stops, the abort is sent to all shards. A participant may have sent an ask to a third shard, of which the coordinator
  // does not know. Once this shard has stopped, the third shard could no longer ask for the transaction's outcome.
  if (is_coordinated_here(t) && t.shards != 0)
    out_.notices.push_back({is_winding_down ? ~std::uint64_t{0} : t.shards, message::kind::abort, t.id});
  forget(t.id);
}

void transaction_table::clear() {
  for (const auto& [id, t] : std::exchange(distributed_, {}))
    if (t->is_open()) end(*t, transaction::phase::aborted);
  out_ = {};
}

}  // namespace crema::kernel
