// The node's queue of new requests. Finishing a request that has begun comes before starting another one (docs/adr/0115).
//
// Up to queue_above requests run at once, and fewer if their locks thrash (request_counts). More would only compete for the processor, its
// cache and the locks, so further ones wait here, in a fair_queue. If the running requests wait for something else, such as a slow partner,
// the node is idle, and more are started.
#pragma once

#include <cstdint>
#include <utility>

#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/dispatch/request_counts.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"

namespace crema::actors {

/// To the admission actor. It counts as queued for its lifetime. If it is destroyed with its request, the request starts.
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
/// To the admission actor: a commit has answered requests.
struct requests_answered {};

struct admission_dependencies : shard_dependencies {
  span_recorder& spans;
  request_counts& requests;
  message_dispatcher& dispatcher;
};

/// `parent` monitors it.
caf::actor spawn_admission(base_actor& parent, const admission_dependencies& shared);

}  // namespace crema::actors
