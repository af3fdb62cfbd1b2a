// Lets an actor make requests to other shards. The request layer repeats each request until it is answered, and the response arrives in the
// actor's mailbox. Not thread-safe: only the owning actor may use a shard_requests object.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "actors/execution/base_actor.hpp"
#include "actors/network/incoming.hpp"
#include "actors/network/requests/request_endpoint.hpp"

namespace crema::actors {

/// The message in which the actor receives a response. The actor must ignore it unless shard_requests::accept() returns true.
template <class Request>
struct response_to {
  shard_id from = 0;
  std::uint64_t serial = 0;
  typename Request::response what;
};

/// An actor's open requests of one type, at most one for each shard. A new request to a shard cancels the open request to that shard.
///
/// The actor's on_exit() should call cancel_all(), because a terminated actor is destroyed only when its last handle is dropped.
template <class Request>
class shard_requests {
 public:
  /// `network` may be null if no request is ever made.
  shard_requests(const request_endpoint* network, caf::actor_addr owner) : network_(network), owner_(std::move(owner)) {}

  /// Sends a request to a shard. If a background job cannot continue without the response, pass the job's name as `purpose`
  /// (unresponsive_shards.hpp).
  void send(shard_id to, Request request, std::string_view purpose = {}) { open(to, std::move(request), purpose, false); }
  /// Like send(), but the request is sent only after a pause. Use it to ask again after the shard has responded that it has nothing new.
  void poll(shard_id to, Request request, std::string_view purpose = {}) { open(to, std::move(request), purpose, true); }
  void cancel(shard_id to) { open_.erase(to); }
  void cancel_all() { open_.clear(); }

  /// Closes the request to which this response belongs. Returns false if that request has been cancelled, or was made through another
  /// object.
  bool accept(const response_to<Request>& response) {
    const auto found = open_.find(response.from);
    if (found == open_.end() || found->second.serial != response.serial) return false;
    open_.erase(found);
    return true;
  }

  bool is_open(shard_id to) const { return open_.contains(to); }
  bool is_poll(shard_id to) const { return is_open(to) && open_.at(to).is_poll; }
  /// How long the open request to this shard has been unanswered. Returns 0 if there is no open request.
  std::chrono::milliseconds waited(shard_id to) const {
    return std::chrono::milliseconds(is_open(to) ? open_.at(to).handle.waited_ms() : 0);
  }

 private:
  struct entry {
    std::uint64_t serial = 0;
    bool is_poll = false;
    request_handle handle;
  };

  void open(shard_id to, Request request, std::string_view purpose, bool waits) {
    const auto serial = ++last_serial_;
    const auto post = [owner = owner_, to, serial](typename Request::response response) {
      send_to(caf::actor_cast<caf::actor>(owner), response_to<Request>{to, serial, std::move(response)});
    };
    open_[to] = {serial, waits,
                 waits ? network_->poll(to, std::move(request), std::string(purpose), post)
                       : network_->request(to, std::move(request), std::string(purpose), post)};
  }

  // Numbers the requests. The counter is shared by all shard_requests objects, because one actor may have several of them, and each must
  // recognize its own responses.
  static inline std::atomic<std::uint64_t> last_serial_{0};

  const request_endpoint* network_;
  caf::actor_addr owner_;  // a weak reference, because an open request must not keep a stopped actor alive
  std::map<shard_id, entry> open_;
};

}  // namespace crema::actors
