#include "actors/entity/attempt_transaction.hpp"

#include <bit>
#include <cstdint>
#include <utility>

namespace crema::actors {

void attempt_transaction::ensure_begun() {
  if (decision_ || d_->transaction() || begun_) return;
  if (d_->age.number == 0) d_->age = e_.shared.transactions.next_age();
  begun_ = e_.shared.transactions.begin(e_.self(), d_->age, e_.watcher());
}

open_decision& attempt_transaction::ensure_decision() {
  if (decision_) return *decision_;
  const kernel::decision_id id{std::bit_cast<std::uint64_t>(e_.own_span.span_id), e_.declaration().index, e_.identity.id};
  if (d_->is<delivery::ask>()) {
    auto& ask = d_->as<delivery::ask>();
    ask.has_asked = true;
    decision_ = std::make_unique<open_decision>(ask.transaction, nullptr, decision_path{id, ask.asker});
  } else {
    ensure_begun();
    decision_ = std::make_unique<open_decision>(std::move(begun_), &e_.shared.transactions, decision_path{id, nullptr});
  }
  decision_->searches = std::move(searches_);
  return *decision_;
}

command_searches& attempt_transaction::begin_searches(timestamp rule_time) {
  auto& owner = decision_ ? decision_->searches : searches_;
  owner = std::make_unique<command_searches>(e_.shared, e_.shared.searcher, rule_time);
  return *owner;
}

// An announcement lasts as long as its transaction, which must therefore outlive this attempt.
bool attempt_transaction::announce(kernel::announcement::kind is, const kernel::state_change& change) {
  if (!d_->is<delivery::ask>()) ensure_decision();
  kernel::announcement what{get(), std::bit_cast<std::uint64_t>(d_->span_id), is, kernel::row_change::of(e_.self(), change)};
  return e_.shared.transactions.with(
      [&](kernel::protocol& shard) { return shard.locks.ranges.announce(e_.declaration().index, std::move(what)); });
}

}  // namespace crema::actors
