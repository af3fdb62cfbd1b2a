#pragma once

#include <memory>
#include <utility>

#include "actors/network/requests/shard_route.hpp"

namespace crema::actors {

/// The part of a responder that does not depend on the response's type.
class responder_base {
 public:
  responder_base(std::shared_ptr<endpoint_state> server, shard_route& route, request_origin&& origin)
      : server_(std::move(server)), route_(&route), origin_(std::move(origin)) {}

  const request_origin& origin() const noexcept { return origin_; }
  /// Tells the sender that this node will not respond, for example because it is no longer the leader. `progress` says whether the request
  /// may have been executed. If repeating the request is safe, the sender's request layer tries again soon.
  void decline(completion progress = completion::not_done) const {
    if (const auto inside = server_->gate.enter()) route_->decline(origin_, progress);
  }

 protected:
  void respond(void* response, shard_route::encode_function encode) const {
    if (const auto inside = server_->gate.enter()) route_->respond(*server_, origin_, response, encode);
  }

 private:
  std::shared_ptr<endpoint_state> server_;
  shard_route* route_;
  request_origin origin_;
};

/// Sends the response to one request. A responder may be copied, stored, and used later on any thread. It does nothing once its endpoint is
/// closed. The handler of an idempotent request need not respond. Any other handler must respond or decline exactly once.
template <class Response>
class responder : public responder_base {
 public:
  using responder_base::responder_base;

  void operator()(Response response) const {
    respond(&response, [](const void* r) { return static_cast<const Response*>(r)->encode(); });
  }
};

}  // namespace crema::actors
