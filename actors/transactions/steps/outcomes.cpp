#include "actors/transactions/steps/outcomes.hpp"

#include <algorithm>

namespace crema::actors {

using kernel::are_equal;

bool are_same_outcomes(const result<outcome>& a, const result<outcome>& b) {
  if (!a || !b) return !a && !b && a.why().kind == b.why().kind && a.why().detail == b.why().detail && a.why().field == b.why().field;
  const auto is_same_ask = [](const ask_request& x, const ask_request& y) { return x.to == y.to && are_equal(x.command, y.command); };
  const auto is_same_call = [](const call_request& x, const call_request& y) {
    return x.service == y.service && are_equal(x.call, y.call);
  };
  const auto is_same_timer = [](const timer_request& x, const timer_request& y) {
    return x.after == y.after && x.at == y.at && x.name == y.name && are_equal(x.command, y.command);
  };
  using std::ranges::equal;
  return equal(a->events, b->events, are_equal) && equal(a->asks, b->asks, is_same_ask) &&
         equal(a->if_rejected, b->if_rejected, are_equal) && equal(a->timers, b->timers, is_same_timer) &&
         equal(a->calls, b->calls, is_same_call) && are_equal(a->answer, b->answer);
}

bool are_same_kind(const result<outcome>& a, const result<outcome>& b) {
  if (!a || !b) return !a && !b;
  if (changes_nothing(a)) return changes_nothing(b) && are_equal(a->answer, b->answer);
  return b->asks.empty() && !changes_nothing(b) && a->events.empty() == b->events.empty();
}

bool holds_on(const kernel::read_lock& read, const aggregate_state& state, const step_builder& rules) try {
  if (!read.command) return false;
  const auto decided = rules.decide_hypothetically(read.lock->subject.id, state, read.command, read.at, read.principal);
  if (decided && !*decided) return decided->why().kind == read.rejected;
  return decided && !read.rejected && changes_nothing(*decided) && are_equal((*decided)->answer, read.answer);
} catch (const std::exception&) { return false; }

}  // namespace crema::actors
