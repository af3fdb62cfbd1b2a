#include "tests/kernel/rig/toy_shard.hpp"

#include <algorithm>
#include <utility>

#include "kernel/probes.hpp"
#include "tests/kernel/rig/toy_rules.hpp"
#include "tests/kernel/rig/toy_steps.hpp"

namespace crema::kernel::rig {

namespace {

using record = toy_record::kind;

storage::outbox_ref open_ref(std::uint64_t sequence) { return {{}, {sequence, 0}}; }

}  // namespace

toy_shard::toy_shard(world& in, shard_id shard, toy_journal& stored, std::uint64_t leader)
    : outside(in), id(shard), epoch(leader), journal(stored), kernel(shard, 1, 0, in.next_number() << 32U) {
  recover();
}

toy_shard::~toy_shard() {
  entities_.clear();
  kernel.transactions.clear();
}

void toy_shard::recover() {
  const auto& all = journal.records;
  for (std::uint64_t sequence = 1; sequence < all.size(); ++sequence) {
    const auto& r = all[sequence];
    if (std::ranges::count(all, sequence, &toy_record::consumes) > 0) continue;
    if (r.is == record::step) {
      auto& state = entity(r.aggregate).lock->committed;
      state = folded(state, r.label);
    } else if (r.is == record::intent) {
      auto step = std::make_unique<toy_intent>();
      step->lock = entity(r.aggregate).lock;
      step->label = r.label;
      step->stored = sequence;
      kernel.participant.add_recovered(r.transaction, {}, std::move(step), {}, outside.now_ms);
    } else if (r.is == record::commit_decision) {
      const auto t = std::make_shared<transaction>(r.transaction, transaction_age{}, storage::address{}, outside.now_ms);
      kernel.coordinator.add_recovered(t, open_ref(sequence), {}, r.shards);
    }
  }
}

bool toy_shard::is_idle() const {
  return kernel.transactions.distributed().empty() && remote.is_idle() && journal.durable == journal.records.size() &&
         std::ranges::all_of(entities_, [](const auto& e) { return e.second.is_idle(); });
}

void toy_shard::perform_effects() {
  if (kernel.out.empty()) return;
  const auto out = std::exchange(kernel.out, {});
  for (const auto& i : out.dropped) {
    if (i->stored == 0) continue;
    journal.append({.consumes = i->stored});
    sync();
  }
  for (const auto& w : out.woken) toy_entity::wake(*w);
  remote.perform(out);
}

void toy_shard::sync(schedule::event then) {
  outside.events.post({lane::kind::disk, id}, [this, end = journal.records.size(), then = std::move(then)] {
    journal.durable = end;
    then();
  });
}

transaction_ptr toy_shard::begin(toy_command& request, watcher_ptr coordinator) {
  if (request.age.number == 0) request.age = next_age();
  auto t = std::make_shared<transaction>(storage::transaction_id{id, epoch, outside.next_number()}, request.age,
                                         storage::address{0, request.aggregate, {}}, outside.now_ms);
  t->coordinator_entity = std::move(coordinator);
  return t;
}

std::uint64_t toy_shard::record_steps(const transaction& t) {
  std::uint64_t last = 0;
  for (const auto& i : t.intents) {
    auto& lock = *i->lock;
    lock.committed = i->after.fields ? i->after : folded(lock.committed, label_of(*i));
    last = journal.append({.is = record::step, .aggregate = lock.subject.id, .label = label_of(*i), .consumes = i->stored});
  }
  return last;
}

void toy_shard::commit(const toy_command& request, const outcome& decided, const transaction_ptr& t) {
  const toy_record response{.is = record::response, .label = request.label, .client = request.client, .response = text_of(decided.answer)};
  journal.append(response);
  if (!decided.events.empty()) {
    auto& lock = *entity(request.aggregate).lock;
    lock.committed = folded(lock.committed, request.label);
    lock.reset_pending();
    journal.append({.is = record::step, .aggregate = request.aggregate, .label = request.label});
  }
  if (t) {
    record_steps(*t);
    toy_record decision{.is = record::commit_decision, .transaction = t->id};
    for (const auto& stored : t->remote.intents) decision.shards |= bit_of(stored.intent.shard);
    kernel.coordinator.commit(t, open_ref(decision.shards != 0 ? journal.append(decision) : 0), {});
    if (outside.has(bug::decision_before_sync)) remote.send_decision(t->id, journal.records.size());
  }
  sync([this, t, response] {
    if (t) remote.send_decision(t->id, journal.durable);
    outside.respond(response);
  });
}

void toy_shard::store_intents(const transaction& t) {
  for (auto* const i : kernel.participant.intents_to_store(t)) {  // as in the real journal, a crash may keep only the first of them
    const auto sequence =
        journal.append({.is = record::intent, .aggregate = i->lock->subject.id, .label = label_of(*i), .transaction = t.id});
    kernel.participant.note_stored(*i, sequence, {});
    sync();
  }
}

std::optional<std::uint64_t> toy_shard::apply_commit_decision(const storage::transaction_id& of) {
  const auto t = kernel.participant.find(of);
  if (!t) return 0;
  if (lock_table::first_ahead_of(*t) != nullptr) {
    reach(probe::decision_out_of_order);
    return std::nullopt;
  }
  const auto last = record_steps(*t);
  last != 0 ? kernel.participant.commit(t) : kernel.transactions.abort(*t);
  return last;
}

}  // namespace crema::kernel::rig
