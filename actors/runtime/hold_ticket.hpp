#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "core/base/process/assertion.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

class message_dispatcher;

/// To the ask client: this step of another shard will never be confirmed.
struct undo_remote_step {
  storage::record_ref step;
  storage::ask_id ask;
};

/// The asker's handle for a partner's pending step. Confirming it hands the step's messages to the asker. Destroying it unconfirmed undoes
/// the step.
class hold_ticket {
 public:
  struct remote_step {
    undo_remote_step undo;
    storage::stored_message verdict;
    std::vector<storage::stored_message> messages;  ///< see storage::hold::leaves_to_asker()
  };

  /// `step` is an appended record.
  hold_ticket(message_dispatcher& dispatcher, storage::record_ptr step) : dispatcher_(dispatcher), step_(std::move(step)) {
    assert_that(step_->held.has_value(), "the record of a ticket has a hold");
  }
  hold_ticket(message_dispatcher& dispatcher, remote_step step);
  hold_ticket(const hold_ticket&) = delete;
  hold_ticket& operator=(const hold_ticket&) = delete;
  ~hold_ticket();

  const std::vector<storage::stored_message>& messages() const noexcept { return remote_ ? remote_->messages : step_->held->messages; }
  /// Makes this the record that confirms the step. A verdict goes first, so that no message of the asker reaches the partner before it.
  void add_to(storage::journal_record& r) const {
    if (remote_)
      r.messages.insert(r.messages.begin(), remote_->verdict);
    else
      r.confirmed.push_back(step_->hold_ref());
    r.messages.insert(r.messages.end(), messages().begin(), messages().end());
  }
  /// Call it once that record is appended.
  void confirm();
  /// Leaves a step of this shard pending, for an asker in another one.
  storage::record_ptr release() noexcept {
    has_ended_ = true;
    return step_;
  }

 private:
  message_dispatcher& dispatcher_;
  storage::record_ptr step_;
  std::unique_ptr<remote_step> remote_;  // set instead
  bool has_ended_ = false;
};

}  // namespace crema::actors
