#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <vector>

#include "actors/dispatch/suspension.hpp"
#include "actors/execution/handle_slot.hpp"
#include "core/base/process/synchronized.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

/// The handles of a shard's current actors, such as the receiver of each outbox queue. A handle is empty while its actor is not running,
/// for example because its context is stopped. Thread-safe.
class directory {
 public:
  directory(std::size_t contexts, std::uint16_t partitions, shard_id shards, std::size_t views)
      : partitions_per_context_(partitions),
        shards_(shards),
        partitions_(contexts * partitions),
        bulkheads_(contexts),
        calls_(contexts),
        fan_out_senders_(contexts),
        projectors_(contexts),
        relays_(contexts * shards),
        global_projectors_(views) {}

  handle_slot& partition(storage::outbox_queue where) { return partitions_[where.context * partitions_per_context_ + where.partition]; }
  handle_slot& bulkhead(std::uint16_t context) { return bulkheads_[context]; }
  handle_slot& calls(std::uint16_t context) { return calls_[context]; }
  handle_slot& fan_out_sender(std::uint16_t context) { return fan_out_senders_[context]; }
  handle_slot& projector(std::uint16_t context) { return projectors_[context]; }
  handle_slot& relay(storage::outbox_queue where) { return relays_[where.context * shards_ + *storage::destination_shard(where)]; }
  handle_slot& global_projector(std::uint16_t view) { return global_projectors_[view]; }
  handle_slot admission, timers, housekeeper, invariant_checker, builder, constraint_checker, fault_injector;
  /// These actors exist only in a system with several shards.
  handle_slot arrivals, reference_copier, ask_client, ask_server, journal_server, recovery;
  synchronized<suspension_ptr> suspension;
  /// The personal data, such as names, that is being erased; null if no erasure is running. A request that contains one of these texts is
  /// rejected, because it would store the text again and keep the erasure from finishing.
  synchronized<std::shared_ptr<const std::set<std::string, std::less<>>>> names_being_erased;

  /// The actors that must be told, with suspension_changed, to stop using the data that an erasure is rewriting.
  std::vector<caf::actor> suspendable() const {
    std::vector<caf::actor> found{timers.get()};
    for (const auto* all : {&partitions_, &projectors_})
      for (const auto& slot : *all) found.push_back(slot.get());
    std::erase_if(found, [](const caf::actor& a) { return !a; });
    return found;
  }

  void clear() {
    for (auto* all : {&partitions_, &bulkheads_, &calls_, &fan_out_senders_, &projectors_, &relays_, &global_projectors_})
      for (auto& slot : *all) slot.set({});
    for (auto* slot : {&admission, &timers, &housekeeper, &invariant_checker, &builder, &constraint_checker, &fault_injector, &arrivals,
                       &reference_copier, &ask_client, &ask_server, &journal_server, &recovery})
      slot->set({});
  }

 private:
  const std::size_t partitions_per_context_, shards_;
  std::vector<handle_slot> partitions_, bulkheads_, calls_, fan_out_senders_, projectors_, relays_, global_projectors_;
};

}  // namespace crema::actors
