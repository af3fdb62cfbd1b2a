#pragma once

#include <cstdint>
#include <vector>

#include "kernel/messages.hpp"
#include "kernel/transaction.hpp"

namespace crema::kernel {

/// What the runtime must do after an input to the shard's `protocol`.
struct effects {
  /// A message for each other shard whose bit is set in `shards`. It is sent once.
  struct notice {
    std::uint64_t shards = 0;
    message::kind is = message::kind::abort;
    storage::transaction_id transaction;
    deadlock_probe probe = {};  ///< for the kind `search`
  };

  std::vector<intent_ptr> dropped;  ///< the intents of aborted transactions. Append a record that removes each stored one
  std::vector<watcher_ptr> woken;   ///< tell each one to try its waiting commands again
  std::vector<notice> notices;
  std::vector<transaction_ptr> inquiries;  ///< send an inquiry about each one now, because it has begun to wait
  std::uint32_t deadlocks = 0;             ///< how many victims were aborted
  std::uint32_t indirect_waits = 0;        ///< how many transactions have begun to wait for one that waits itself
  bool starts_resend_timer = false;
  bool refreshes_copies = false;  ///< ask the owners of reference data whether their changes have ended

  bool empty() const noexcept {
    return dropped.empty() && woken.empty() && notices.empty() && inquiries.empty() && deadlocks == 0 && indirect_waits == 0 &&
           !starts_resend_timer && !refreshes_copies;
  }
};

}  // namespace crema::kernel
