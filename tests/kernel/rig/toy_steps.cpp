#include "tests/kernel/rig/toy_steps.hpp"

#include "kernel/probes.hpp"
#include "tests/kernel/rig/toy_rules.hpp"

namespace crema::kernel::rig {

const std::string& label_of(const intent& i) { return dynamic_cast<const toy_intent&>(i).label; }

aggregate_state pending_state(aggregate_lock& lock) {
  if (lock.intents.empty()) lock.pending = lock.committed;
  if (lock.pending.fields) return lock.pending;
  auto state = lock.committed;
  for (auto* const i : lock.intents) {
    const bool stands = i->before.fields && (i->is != intent::stage::tentative || i->before.equals(state));
    state = i->pending = stands ? i->after : folded(state, label_of(*i));
  }
  return lock.pending = state;
}

bool holds_on(const scenario& s, const read_lock& read, const aggregate_state& state) {
  if (!read.command) return false;
  const auto decided = decide(s, text_of(read.command), state, {});
  if (!decided) return decided.why().kind == read.rejected;
  return !read.rejected && !has_step(decided) && are_equal(decided->answer, read.answer);
}

std::vector<transaction_ptr> disturbed_readers(const scenario& s, const aggregate_lock& lock, const transaction* own,
                                               const aggregate_state& state) {
  std::vector<transaction_ptr> all;
  for (const auto& read : lock_table::readers_of(lock, own))
    if (!holds_on(s, *read, state)) all.push_back(read->owner);
  return all;
}

bool prepare_steps(const scenario& s, transaction& t, aggregate_lock& lock, lock_table::preparation how) {
  auto state = lock_table::final_state(lock);
  for (const auto& i : t.intents) {
    if (i->lock.get() != &lock || i->is != intent::stage::tentative) continue;
    if (!i->before.equals(state)) {
      reach(probe::step_revised);
      const auto decided = decide(s, label_of(*i), state, {});
      const auto after = folded(state, label_of(*i));
      if (!has_step(decided) || !disturbed_readers(s, lock, &t, after).empty()) return false;
      t.has_revised_steps = t.has_revised_steps || !are_equal(i->answer, decided->answer);
      i->answer = decided->answer;
      i->before = state;
      i->after = after;
    }
    state = i->after;
  }
  lock_table::prepare(t, lock, how);
  return true;
}

}  // namespace crema::kernel::rig
