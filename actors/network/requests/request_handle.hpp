#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "actors/network/requests/shard_route.hpp"

namespace crema::actors {

/// Keeps a request open. Destroying or replacing the handle cancels the request: the request is not sent again, and a later response is
/// dropped. Cancelling does not wait for a callback that is already running on another thread. The handle may outlive its endpoint.
class [[nodiscard]] request_handle {
 public:
  request_handle() = default;
  request_handle(std::shared_ptr<endpoint_state> sender, shard_route& route, message_kind kind, std::uint64_t number)
      : sender_(std::move(sender)), route_(&route), kind_(kind), number_(number) {}
  request_handle(request_handle&& other) noexcept = default;
  request_handle& operator=(request_handle other) noexcept {
    std::swap(sender_, other.sender_);
    std::swap(route_, other.route_);
    std::swap(kind_, other.kind_);
    std::swap(number_, other.number_);
    return *this;
  }
  ~request_handle() {
    if (const auto inside = enter()) route_->cancel(kind_, number_);
  }

  /// Whether the handle refers to a request. That request may already have its response.
  explicit operator bool() const noexcept { return sender_ != nullptr; }
  /// How long the request has been waiting for a response. Returns 0 once the response has arrived, and for a poll that is not due yet.
  std::int64_t waited_ms() const {
    const auto inside = enter();
    return inside ? route_->waited_ms(kind_, number_) : 0;
  }

 private:
  std::shared_ptr<void> enter() const noexcept { return sender_ ? sender_->gate.enter() : nullptr; }

  std::shared_ptr<endpoint_state> sender_;
  shard_route* route_ = nullptr;
  message_kind kind_{};
  std::uint64_t number_ = 0;
};

}  // namespace crema::actors
