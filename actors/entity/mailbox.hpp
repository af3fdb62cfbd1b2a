// A partition supervisor's account of the deliveries that it has handed to one entity, which finishes them in order. It decides whether
// another one could still finish, and lists them for operators. So both work while the entity is stuck in a step.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>

#include "actors/dispatch/delivery.hpp"
#include "actors/transactions/chain.hpp"
#include "core/base/process/assertion.hpp"
#include "core/messages/admission_control.hpp"

namespace crema::actors {

class mailbox {
 public:
  struct entry {
    std::string_view message;
    std::size_t kind = 0;  ///< the index in delivery::any_kind
    std::int64_t sent_us = 0;
    static entry of(const delivery& d) { return {command_name(d.payload), d.kind.index(), d.sent_us}; }
  };
  /// What the entity has published.
  struct progress {
    std::uint64_t unfinished = 0;
    std::int64_t step_began_us = 0;  ///< 0: no step is under way
    std::int64_t last_step_us = -1;  ///< the duration of a step that has ended since the last look; -1: none has
  };

  /// `interval_us`: as for admission_control.
  void add(const delivery& d, std::uint64_t unfinished, std::int64_t interval_us) {
    if (unfinished > 0 && !queue_) queue_ = std::make_unique<queue>(queue{admission_control(interval_us), {newest_}, interval_us});
    newest_ = entry::of(d);
    newest_chain_ = chain_tag(d);
    if (!queue_) return;
    if (unfinished == 0) queue_->admission.on_idle();
    while (queue_->entries.size() > unfinished) queue_->entries.pop_front();
    queue_->entries.push_back(newest_);
  }

  /// Whether it is a further ask of the chain that came last. A chain is admitted as a whole, as by the bulkhead.
  bool continues_newest_chain(const delivery& d) const { return d.chain() && newest_chain_ == chain_tag(d); }

  /// Whether a delivery that arrives now could finish by its deadline.
  bool has_room(const progress& seen, std::int64_t now_us, std::int64_t deadline_us) {
    if (seen.unfinished == 0) return true;
    if (!queue_) return now_us - newest_.sent_us < deadline_us - now_us || seen.step_began_us == 0;
    auto& admission = queue_->admission;
    if (seen.last_step_us >= 0) admission.on_finished(now_us, seen.last_step_us);
    // A queue that moves this fast needs no prediction, which one preempted step would spoil.
    if (now_us - at(0, seen.unfinished).sent_us < queue_->interval_us / 20) return true;
    // A step that is overdue may take as long again.
    const auto needed_us = admission.needed_us(now_us);
    const auto overdue_us = seen.step_began_us == 0 ? 0 : std::max<std::int64_t>(0, now_us - seen.step_began_us - needed_us);
    const auto waiting = seen.unfinished - 1;
    if (waiting < admission.room_for_new_work(now_us, deadline_us - now_us - needed_us - overdue_us, 1)) return true;
    admission.on_refused(now_us, waiting);
    return false;
  }

  /// The oldest comes first.
  const entry& at(std::size_t i, std::uint64_t unfinished) const {
    assert_that(i < unfinished && (!queue_ || unfinished <= queue_->entries.size()), "only unfinished deliveries are listed");
    return queue_ ? queue_->entries[queue_->entries.size() - unfinished + i] : newest_;
  }

 private:
  struct queue {
    admission_control admission;
    std::deque<entry> entries;
    std::int64_t interval_us;
  };

  entry newest_;
  std::uint64_t newest_chain_ = 0;  // its tag
  std::unique_ptr<queue> queue_;    // most aggregates never have two deliveries at once
};

}  // namespace crema::actors
