#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "storage/journal/record.hpp"

namespace crema::actors {

class message_dispatcher;

/// A partner's step that waits for its asker's record. Confirmed, its messages become the asker's to send; destroyed without,
/// it is undone.
class hold_ticket {
 public:
  /// `step` was appended, and holds.
  hold_ticket(message_dispatcher& dispatcher, std::shared_ptr<const storage::journal_record> step)
      : dispatcher_(dispatcher), step_(std::move(step)) {}
  hold_ticket(const hold_ticket&) = delete;
  hold_ticket& operator=(const hold_ticket&) = delete;
  ~hold_ticket();

  storage::outbox_ref ref() const noexcept { return step_->hold_ref(); }
  const std::vector<storage::stored_message>& messages() const noexcept { return step_->held->messages; }
  /// The asker's record is appended.
  void confirm();

 private:
  message_dispatcher& dispatcher_;
  std::shared_ptr<const storage::journal_record> step_;
  bool confirmed_ = false;
};

}  // namespace crema::actors
