#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "storage/journal/record.hpp"

namespace crema::actors {

class message_dispatcher;

/// The asker's handle for a partner's pending step. Confirming it hands the step's messages to the asker. Destroying it unconfirmed undoes
/// the step.
class hold_ticket {
 public:
  /// `step` is an appended record with a hold.
  hold_ticket(message_dispatcher& dispatcher, std::shared_ptr<const storage::journal_record> step)
      : dispatcher_(dispatcher), step_(std::move(step)) {}
  hold_ticket(const hold_ticket&) = delete;
  hold_ticket& operator=(const hold_ticket&) = delete;
  ~hold_ticket();

  storage::outbox_ref ref() const noexcept { return step_->hold_ref(); }
  const std::vector<storage::stored_message>& messages() const noexcept { return step_->held->messages; }
  /// Call it once the asker's record is appended.
  void confirm();

 private:
  message_dispatcher& dispatcher_;
  std::shared_ptr<const storage::journal_record> step_;
  bool confirmed_ = false;
};

}  // namespace crema::actors
