#include "kernel/ask_receiver.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "kernel/probes.hpp"

namespace crema::kernel {

ask_receiver::admission ask_receiver::admit(shard_id from, const message& ask) {
  if (in_progress_.contains({from, ask.ask})) return admission::ignore;
  auto& mark = marks_[from];
  if (ask.server != incarnation_ || ask.ask <= mark) {
    reach(probe::ask_repeated);
    return admission::refuse;
  }
  mark = ask.ask;
  in_progress_.emplace(from, ask.ask);
  return admission::execute;
}

message ask_receiver::refusal_of(shard_id from, const message& ask) const {
  return message::retry(ask.transaction, ask.ask, setback::lost_work, marks_.at(from).epoch);
}

void ask_receiver::dismiss(shard_id from, ask_id ask) {
  const auto erased = in_progress_.erase({from, ask});
  assert_that(erased == 1, "only an admitted ask is dismissed");
}

void ask_receiver::hold(held_response r) {
  assert_that(r.response.what.is == message::kind::committed || in_progress_.contains({r.response.to, r.response.what.ask}),
              "only an admitted ask gets a response");
  assert_that(r.sequence != 0 || r.barrier != no_barrier, "a response waits for a commit");
  held_.push_back(std::move(r));
}

std::vector<addressed_message> ask_receiver::release(std::uint64_t durable, std::uint64_t passed_barrier) {
  std::vector<addressed_message> ready;
  passed_barrier_ = std::max(passed_barrier_, passed_barrier);
  held_.remove_if([&](held_response& r) {
    if (r.barrier > passed_barrier_ && (r.sequence == 0 || r.sequence >= durable)) return false;
    assert_that(r.sequence < durable, "a vote leaves only after its intents are durable");
    if (r.transaction && r.transaction->awaited_votes > 0) return false;
    auto& m = r.response.what;
    if (r.transaction && r.transaction->has_setback()) m = message::retry(m.transaction, m.ask, r.transaction->setback);
    in_progress_.erase({r.response.to, m.ask});
    ready.push_back(std::move(r.response));
    return true;
  });
  return ready;
}

}  // namespace crema::kernel
