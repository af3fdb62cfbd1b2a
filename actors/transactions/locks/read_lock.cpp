#include "actors/transactions/locks/read_lock.hpp"

#include "core/encoding/codec.hpp"

namespace crema::actors {

bool is_same_answer(const value& a, const value& b) {
  if (!a || !b) return !a && !b;
  if (&a.type() != &b.type()) return false;
  wire::writer first, second;
  encode_fields(a.type(), a.data(), first);
  encode_fields(b.type(), b.data(), second);
  return first.view() == second.view();
}

bool read_lock::holds_on(const aggregate_state& state, const step_builder& rules) const try {
  if (!command) return false;
  const auto decided = rules.decide_hypothetically(lock->subject.id, state, command, at, principal);
  if (decided && !*decided) return decided->why().kind == rejected;
  return decided && !rejected && changes_nothing(*decided) && is_same_answer((*decided)->answer, answer);
} catch (const std::exception&) { return false; }

}  // namespace crema::actors
