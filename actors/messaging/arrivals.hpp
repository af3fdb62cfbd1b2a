// Takes in what other shards tell the aggregates of this one, each message once: how far each of them has come stands in the same record
// as the messages. From there they go their way as all others do.
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/message_batch.hpp"
#include "actors/runtime/services.hpp"

namespace crema::actors {

/// `done`: once they are durable here, on any thread. Not called: they have to be sent again, later.
struct arriving {
  message_batch what;
  std::function<void(const batch_receipt&)> done;
};

class arrivals : public base_actor {
 public:
  arrivals(caf::actor_config& cfg, services& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override;
  const char* name() const override { return "crema.arrivals"; }

 private:
  void take(const arriving& a);
  storage::message_id& last_from(shard_id from, std::uint16_t context);

  services& shared_;
  bool is_ready_ = false;                                                   // what a predecessor took in is on disk
  std::map<std::pair<shard_id, std::uint16_t>, storage::message_id> last_;  // that was appended here
};

}  // namespace crema::actors
