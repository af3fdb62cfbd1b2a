#include "kernel/participant.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "kernel/probes.hpp"

namespace crema::kernel {

namespace {

// Neither the age of a transaction nor its shared locks are stored. A recovered transaction therefore counts as the youngest, and join()
// accepts no further asks for it.
constexpr transaction_age recovered_age{std::numeric_limits<std::int64_t>::max()};

bool has_stored_intents(const transaction& t) {
  return std::ranges::any_of(t.intents, [](const intent_ptr& i) { return i->stored != 0; });
}

std::optional<std::uint16_t> context_of_a_read(const transaction& t) {
  if (!t.reads.empty()) return t.reads.front()->lock->subject.context;
  return t.ranges.empty() ? t.reference_context : t.ranges.front()->context;
}

}  // namespace

transaction_ptr participant::join(const introduction& of, std::int64_t participation, std::int64_t now_ms) {
  if (transactions_.find(of.id) == nullptr && of.id.shard != transactions_.here()) {
    transactions_.add(std::make_shared<transaction>(of.id, of.age, of.coordinator, now_ms, participation));
    if (!std::exchange(has_resend_timer_, true)) out_.starts_resend_timer = true;
  }
  auto* const t = transactions_.find(of.id);
  if (t == nullptr || t->age != of.age) return nullptr;
  ++t->open_asks;
  t->reservation = of.reservation;
  return t->shared_from_this();
}

// While the transaction has a tentative step here, its coordinator must come back with prepare_step, and would notice a loss. So the
// exclusive steps wait for that reply, and share its commit. A prepared step is stored at once, to keep the order of its chain.
std::vector<intent*> participant::intents_to_store(const transaction& t) const {
  std::vector<intent*> all;
  if (transactions_.is_coordinated_here(t)) return all;
  for (const auto& i : t.intents)
    if (i->stored == 0 && (t.tentative == 0 || i->is == intent::stage::prepared)) all.push_back(i.get());
  return all;
}

void participant::note_stored(intent& i, std::uint64_t sequence, stored_id context) {
  assert_that(i.stored == 0 && i.is != intent::stage::tentative, "only a final step is stored, and only once");
  i.owner->unreported_intent = i.stored = sequence;
  i.owner->remote.intents.insert({{transactions_.here(), sequence}, context, i.lock->subject.id});
}

std::optional<participant::vote> participant::leave(transaction& t) {
  assert_that(t.open_asks > 0, "each ask that has joined a transaction leaves it once");
  --t.open_asks;
  if (!t.is_open()) return std::nullopt;
  if (transactions_.is_coordinated_here(t)) return vote{};
  vote v{t.remote, std::exchange(t.unreported_intent, 0)};
  for (const auto& p : t.predecessors)
    if (p->state != transaction::phase::committed) v.work.predecessors.insert(p->id);
  if (const auto context = context_of_a_read(t)) {
    const remote_read own{transactions_.here(), t.participation, *context};
    if (std::ranges::none_of(v.work.reads, [&](const remote_read& r) { return r.is_same(own); })) v.work.reads.push_back(own);
  } else if (t.intents.empty() && t.provisional_decisions.empty() && t.open_asks == 0) {
    transactions_.abort(t);  // it holds nothing in this shard, so the shard can forget it
  }
  return v;
}

// The coordinator validates a transaction only after the transaction has acquired all its locks. So the shared locks in this shard are no
// longer needed. If the transaction also has intents here, they are kept until the commit decision, which will arrive soon.
bool participant::validate(const storage::transaction_id& id, std::int64_t participation) {
  const auto t = find(id);
  if (!t || t->participation != participation) {
    reach(probe::reads_lost);
    return false;
  }
  if (t->intents.empty() && t->open_asks == 0) transactions_.abort(*t);
  return true;
}

std::optional<std::vector<transaction_ptr>> participant::on_resend_timer(std::int64_t now_ms, std::uint64_t restarting) {
  auto all = joined();
  has_resend_timer_ = !all.empty();
  if (!has_resend_timer_) return std::nullopt;
  std::erase_if(all, [&](const transaction_ptr& t) { return now_ms - t->since_ms < resend_interval.count(); });
  for (const auto& t : all) t->is_victim = false;  // the message to its coordinator may have been lost
  for (const auto& t : all) {
    ++t->unanswered_inquiries;
    t->coordinator_restarts = (restarting & bit_of(t->id.shard)) != 0;
    if (t->is_in_doubt() && t->open_asks == 0 && !has_stored_intents(*t)) {
      reach(probe::silent_coordinator);
      transactions_.abort(*t);
    } else if (!t->watchers.empty()) {
      waits_.search_again(*t);  // an earlier probe may have been lost
    }
  }
  return all;
}

void participant::on_undecided(const storage::transaction_id& id) {
  if (const auto t = find(id)) t->unanswered_inquiries = 0;
}

void participant::on_abort(const storage::transaction_id& id) {
  const auto t = find(id);
  if (!t) return;
  if (t->age == recovered_age) reach(probe::abort_of_recovered_intent);
  transactions_.abort(*t);
}

transaction_ptr participant::find(const storage::transaction_id& id) const {
  auto* const t = transactions_.find(id);
  return t != nullptr && !transactions_.is_coordinated_here(*t) ? t->shared_from_this() : nullptr;
}

void participant::commit(const transaction_ptr& t) {
  assert_that(std::ranges::all_of(t->intents, [](const intent_ptr& i) { return i->stored != 0; }),
              "a transaction commits only after all of its intents in other shards are durable");
  assert_that(lock_table::first_ahead_of(*t) == nullptr, "the steps of an aggregate are recorded in the order of their chain");
  if (t->age == recovered_age) reach(probe::decision_after_failover);
  transactions_.commit(*t);
  transactions_.forget(t->id);
}

transaction_ptr participant::add_recovered(std::optional<storage::transaction_id> id, const storage::address& coordinator, intent_ptr step,
                                           stored_id context, std::int64_t now_ms) {
  auto* const known = id ? transactions_.find(*id) : nullptr;
  auto t = known != nullptr ? known->shared_from_this()
                            : std::make_shared<transaction>(id.value_or(storage::transaction_id{}), recovered_age, coordinator, now_ms);
  t->remote.intents.insert({{transactions_.here(), step->stored}, context, step->lock->subject.id});
  locks_.add_recovered(*t, std::move(step));
  if (id) transactions_.add(t);
  return t;
}

std::optional<std::uint64_t> participant::oldest_intent(std::uint16_t context) const {
  std::optional<std::uint64_t> first;
  for (const auto& [id, t] : transactions_.distributed())
    for (const auto& i : t->intents)
      if (i->stored != 0 && i->lock->subject.context == context) first = std::min(first.value_or(i->stored), i->stored);
  return first;
}

std::vector<transaction_ptr> participant::joined() const {
  std::vector<transaction_ptr> all;
  for (const auto& [id, t] : transactions_.distributed())
    if (!transactions_.is_coordinated_here(*t)) all.push_back(t);
  return all;
}

}  // namespace crema::kernel
