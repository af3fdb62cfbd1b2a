// Sends what a context's aggregates in another shard are told: one lane of the outbox, a batch at a time, until its receipt comes. So the
// messages keep their order, and a receiver that stands still has no more than one batch.
//
// A batch or its receipt may be lost. It is sent again, to whoever leads that shard then, and arrivals.hpp knows it.
#pragma once

#include <optional>
#include <vector>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/message_batch.hpp"
#include "actors/runtime/services.hpp"

namespace crema::actors {

class relay : public base_actor {
 public:
  relay(caf::actor_config& cfg, services& shared, fence guard);

  caf::behavior make_behavior() override;
  const char* name() const override { return "crema.relay"; }

 private:
  struct sent {
    message_batch what;
    std::vector<storage::outbox_ref> refs;
  };

  void wait_for_disk();
  void send_next();
  void send_now();
  std::optional<sent> read_next() const;
  void take_receipt(const batch_receipt& r);

  services& shared_;
  const fence guard_;
  const shard_id to_;
  storage::message_id taken_;  // the last one that the other shard has
  std::optional<sent> under_way_;
  bool waits_for_disk_ = false, has_more_ = false;
};

}  // namespace crema::actors
