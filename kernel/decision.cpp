#include "kernel/decision.hpp"

#include <utility>

#include "core/base/process/assertion.hpp"

namespace crema::kernel {

void decision::begin_round(round kind, std::size_t count, std::uint64_t first_number) {
  assert_that(has_all_replies() && !is_shrinking(), "a round begins after the previous one, and none follows the validation");
  assert_that(kind != round::validation || (is_coordinator && unprepared.empty()), "a coordinator validates once it has all its locks");
  assert_that(kind != round::preparation || count == unprepared.size(), "a preparation has an ask for each tentative reply");
  present = kind;
  pending_asks.clear();
  pending_asks.reserve(count);
  first_ask_ = first_number;
  answered_ = 0;
  first_reply_ = replies.size();
  if (kind == round::rule) replies.resize(first_reply_ + count);
  if (kind == round::invalidation) has_invalidated_copies = true;
}

decision::pending_ask* decision::find_pending(std::uint64_t ask) noexcept {
  if (ask < first_ask_ || ask - first_ask_ >= pending_asks.size()) return nullptr;
  auto& q = pending_asks[ask - first_ask_];
  return q.ask == ask ? &q : nullptr;
}

std::size_t decision::position_of(pending_ask& q) const noexcept {
  assert_that(std::exchange(q.ask, 0) != 0, "an ask has one reply");
  return static_cast<std::size_t>(&q - pending_asks.data());
}

void decision::on_answer(pending_ask& q, value answer, tentative_reply&& tentative_one) {
  const auto position = position_of(q);
  if (present == round::rule && !rejected) {
    replies[first_reply_ + position] = std::move(answer);
    if (tentative_one.token != 0) unprepared.push_back({std::move(tentative_one), first_reply_ + position});
  } else if (present == round::rule) {
    if (tentative_one.is_of_decision()) unprepared.push_back({std::move(tentative_one)});
  } else if (present == round::preparation) {
    const auto index = unprepared[position].index;
    if (index == unprepared_reply::of_rejection || are_equal(replies[index], answer)) return;
    replies[index] = std::move(answer);
    has_revised_replies = true;
  }
}

// The rule never sees the other replies of this round, so a tentative step of this round needs no preparation. A decision that has used
// one does, because it may have left a step that the rejected ask has seen.
void decision::on_rejection(pending_ask& q, rejection why, tentative_reply&& tentative_one) {
  pending_asks.resize(position_of(q));
  rejected = std::move(why);
  if (present != round::rule) return;
  std::erase_if(unprepared, [this](const unprepared_reply& r) { return r.index >= first_reply_ && !r.reply.is_of_decision(); });
  for (auto& r : unprepared)
    if (r.index >= first_reply_) r.index = unprepared_reply::of_rejection;
  if (tentative_one.token != 0) unprepared.push_back({std::move(tentative_one)});
}

bool decision::has_all_replies() noexcept {
  while (answered_ < pending_asks.size() && pending_asks[answered_].ask == 0) ++answered_;
  if (answered_ < pending_asks.size()) return false;
  if (present == round::preparation) unprepared.clear();
  return true;
}

}  // namespace crema::kernel
