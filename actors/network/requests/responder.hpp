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
  /// This node has no response, for example because it no longer leads. The sender's layer tries again soon, if `progress` allows that.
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

/// Replies to one request. It may be copied, kept, and used later on any thread. It does nothing once its endpoint is closed.
/// The handler of an idempotent request need not reply. Any other handler must respond or decline, once.
template <class Response>
class responder : public responder_base {
 public:
  using responder_base::responder_base;

  void operator()(Response response) const {
    respond(&response, [](const void* r) { return static_cast<const Response*>(r)->encode(); });
  }
};

}  // namespace crema::actors
