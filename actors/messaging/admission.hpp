// The admission actor queues new requests while the node is busy. Finishing a request that has started takes priority over starting another
// request (ADR 115).
//
// Up to `queue_above` requests run at once, or fewer if they mostly wait for each other's locks (see request_counts). More requests would
// only compete for the CPU, its cache and the locks, so further requests wait here, in a fair_queue. If the node is idle because the
// running requests are waiting for something else, such as a slow participant, more requests are started.
#pragma once

#include <cstdint>
#include <utility>

#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/dispatch/request_counts.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"

namespace crema::actors {

/// Asks the admission actor to queue a request. The request counts as queued for as long as this object exists. If this object is destroyed
/// while it still owns the request, for example because the actor has terminated, the request starts.
class queued_request {
 public:
  queued_request(delivery_ptr d, std::int64_t now_us, request_counts& counts) : request(std::move(d)), since_us(now_us), counts_(&counts) {
    ++counts_->queued;
  }
  queued_request(queued_request&& other) noexcept
      : request(std::move(other.request)), since_us(other.since_us), counts_(std::exchange(other.counts_, nullptr)) {}
  queued_request& operator=(queued_request&&) = delete;
  ~queued_request() {
    if (counts_ != nullptr) --counts_->queued;
  }

  delivery_ptr request;
  std::int64_t since_us;

 private:
  request_counts* counts_;
};
/// Tells the admission actor that a commit has completed requests, so that queued requests may start.
struct requests_answered {};

struct admission_dependencies : shard_dependencies {
  span_recorder& spans;
  request_counts& requests;
  message_dispatcher& dispatcher;
};

/// Spawns the admission actor. `parent` monitors the new actor.
caf::actor spawn_admission(base_actor& parent, const admission_dependencies& shared);

}  // namespace crema::actors
