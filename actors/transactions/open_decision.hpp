#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "actors/transactions/search/command_searches.hpp"
#include "actors/transactions/transaction_manager.hpp"

namespace crema::actors {

/// A decision of the kernel, with what its entity needs to continue it. If the aggregate is the transaction's coordinator, destroying this
/// object aborts the transaction, unless the transaction has committed. Only the aggregate's entity uses this object.
struct open_decision final : kernel::decision {
  /// What a participant's rule has decided on, and its reply. It is kept if the decision has used a tentative reply.
  struct basis {
    std::uint64_t token = 0;
    aggregate_state state = {};
    value command = {}, answer = {};
    storage::step_seed seed = {};
  };

  open_decision(transaction_ptr in, transaction_manager* if_coordinator, decision_path at)
      : decision(std::move(in), if_coordinator != nullptr, std::move(at)), coordinator_of(if_coordinator) {}
  open_decision(const open_decision&) = delete;
  open_decision& operator=(const open_decision&) = delete;
  ~open_decision() override { abort(); }

  static open_decision& of(kernel::decision& d) noexcept { return static_cast<open_decision&>(d); }  // NOLINT(*-static-cast-downcast)
  void abort() const {
    if (coordinator_of != nullptr) coordinator_of->abort(*transaction);
  }

  /// Aborts a coordinator's transaction, and returns a decision in a new one that records `if_rejected`, and then rejects the command.
  std::unique_ptr<open_decision> abort_to_record(rejection why, kernel::watcher_ptr entity) {
    abort();
    auto next = std::make_unique<open_decision>(coordinator_of->begin(transaction->coordinator, transaction->age, std::move(entity)),
                                                coordinator_of, *path);
    next->if_rejected = std::move(if_rejected);
    next->rejected = std::move(why);
    return next;
  }

  transaction_manager* const coordinator_of;
  delivery_ptr cause;
  std::unique_ptr<command_searches> searches;  ///< null until the command searches
  bool has_promised = false;                   ///< see kernel::announcement::kind::promise
  basis ended_on;
};
using decision_ptr = std::unique_ptr<open_decision>;

}  // namespace crema::actors
