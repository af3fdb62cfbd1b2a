#pragma once

#include <cstdint>
#include <memory>

#include "actors/entity/entity_context.hpp"

namespace crema::actors {

/// Ends a delivery: with a record or an intent and a response, or with a rejection to the caller, a message back to the sending aggregate,
/// or a dead letter. It has no state of its own.
class step_recorder {
 public:
  enum class status : std::uint8_t {
    done,
    added,     ///< the intent is added, and the ask needs its reply()
    outdated,  ///< nothing was done, and another attempt of this decision may succeed
  };
  /// A decision that no longer conflicts with any lock. Its outcome is consumed.
  struct accepted {
    outcome& decided;
    value next;  ///< the aggregate's fields with the events applied
    timestamp at;
  };

  explicit step_recorder(entity_context& entity) : e_(entity), shared_(entity.shared) {}

  /// Commits a request or a durable message, with its transaction if it has one.
  status commit(const delivery_ptr& d, accepted step, const transaction_manager::commit_request& with);
  /// Adds the step of an ask to its transaction. The status is `done` if the ask had to be rejected.
  status add_intent(const delivery_ptr& d, accepted step, const kernel::lock_view& seen, bool is_tentative);
  /// Records the events that the rule has named for the case that its transaction fails. The caller still gets the rejection.
  status record_rejected_transaction(const delivery_ptr& d, accepted step, rejection why, const transaction_ptr& in);
  void reply(delivery& d, value answer);
  void reject(const delivery_ptr& d, rejection why);

 private:
  std::shared_ptr<storage::journal_record> make_record(const delivery& d, timestamp at) const;
  built_step build(const delivery& d, accepted& step) const;
  bool admit(const delivery_ptr& d, const built_step& step, std::optional<rejection> why);
  void respond_when_durable(append_request& request, const delivery_ptr& d, const aggregate_state& after, value answer) const;
  bool wakes_pending_aggregate(const storage::journal_record& r) const;
  void note_appended(delivery& d, const storage::record_ptr& written, std::uint64_t last_sequence);
  storage::record_ptr consume_without_step(delivery& d, std::shared_ptr<storage::journal_record> r);
  void depend_on_own_records(delivery& d) const noexcept;
  void store_dead_letter(delivery& d, const rejection& why);
  void send_rejection_to_sender(delivery& d, const rejection_handler& handler, const rejection& why);

  entity_context& e_;
  const entity_dependencies& shared_;
};

}  // namespace crema::actors
