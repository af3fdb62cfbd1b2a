#include "actors/network/requests/request_endpoint.hpp"

namespace crema::actors {

void request_endpoint::stop_handling() {
  if (std::exchange(has_stopped_handling_, true)) return;
  for (const auto kind : handled_) layer_.route(state_->shard).set_handler(kind, nullptr);
}

void request_endpoint::end(bool fails_calls) {
  stop_handling();
  state_->gate.close();
  for (shard_id shard = 0; shard < layer_.shards(); ++shard)
    for (auto& removed : layer_.route(shard).remove_requests_of(*state_))
      fails_calls ? removed.request->fail(std::move(*removed.failure)) : removed.request->drop();
  for (const auto kind : std::exchange(handled_, {})) layer_.route(state_->shard).decline_unanswered(kind);
}

std::vector<request_wait> request_endpoint::waits() const {
  std::vector<request_wait> all;
  for (shard_id shard = 0; shard < layer_.shards(); ++shard) layer_.route(shard).add_waits(*state_, all);
  return all;
}

}  // namespace crema::actors
