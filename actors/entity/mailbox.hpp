// The partition supervisor's list of the deliveries that it has sent to one entity, which finishes them in order. The supervisor uses the
// list to predict whether a new delivery could finish by its deadline, and to show the deliveries to operators. The list belongs to the
// supervisor, so it can be read even while the entity is stuck in a step.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>

#include "actors/dispatch/delivery.hpp"
#include "actors/transactions/transaction_manager.hpp"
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
  /// The progress that the entity has published in its entity_gauge.
  struct progress {
    std::uint64_t unfinished = 0;
    std::int64_t step_began_us = 0;  ///< when the current step began; 0 if no step is running
    /// The duration of a step that has ended since the supervisor last read the gauge, or -1 if no step has ended.
    std::int64_t last_step_us = -1;
  };

  /// Adds a delivery. `unfinished` is the number of earlier deliveries that the entity has not finished. For `interval_us`, see the
  /// constructor of admission_control.
  void add(const delivery& d, std::uint64_t unfinished, std::int64_t interval_us) {
    if (unfinished > 0 && !queue_) queue_ = std::make_unique<queue>(queue{admission_control(interval_us), {newest_}, interval_us});
    newest_ = entry::of(d);
    newest_transaction_ = transaction_tag(d);
    if (!queue_) return;
    if (unfinished == 0) queue_->admission.on_idle();
    while (queue_->entries.size() > unfinished) queue_->entries.pop_front();
    queue_->entries.push_back(newest_);
  }

  /// Whether `d` is an ask of the same transaction as the previous delivery. If so, `d` is accepted even under overload, because rejecting
  /// one ask would waste the work of the whole transaction.
  bool continues_newest_transaction(const delivery& d) const { return d.transaction() && newest_transaction_ == transaction_tag(d); }

  /// Whether a delivery that arrives now could finish by its deadline.
  bool has_room(const progress& seen, std::int64_t now_us, std::int64_t deadline_us) {
    if (seen.unfinished == 0) return true;
    if (!queue_) return now_us - newest_.sent_us < deadline_us - now_us || seen.step_began_us == 0;
    auto& admission = queue_->admission;
    if (seen.last_step_us >= 0) admission.on_finished(now_us, seen.last_step_us);
    // If even the oldest delivery has hardly waited, the steps are very short, so accept the new delivery without predicting its wait. One
    // step that the operating system preempted would distort the prediction.
    if (now_us - at(0, seen.unfinished).sent_us < queue_->interval_us / 20) return true;
    // If the running step has already taken longer than predicted, assume that it will need that extra time once more.
    const auto needed_us = admission.needed_us(now_us);
    const auto overdue_us = seen.step_began_us == 0 ? 0 : std::max<std::int64_t>(0, now_us - seen.step_began_us - needed_us);
    const auto waiting = seen.unfinished - 1;
    if (waiting < admission.room_for_new_work(now_us, deadline_us - now_us - needed_us - overdue_us, 1)) return true;
    admission.on_rejected(now_us, waiting);
    return false;
  }

  /// Returns the unfinished delivery with index `i`, where index 0 is the oldest.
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
  std::uint64_t newest_transaction_ = 0;  // the transaction_tag() of the newest delivery
  std::unique_ptr<queue> queue_;          // allocated on demand, since most aggregates never have two deliveries at once
};

}  // namespace crema::actors
