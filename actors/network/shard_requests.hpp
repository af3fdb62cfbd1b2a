// How an actor makes requests to other shards. The request layer repeats each one until it is answered, and the response arrives in the
// actor's mailbox. Only that actor may use the object.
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

/// The message that the actor receives. It counts only if shard_requests::accept() says so.
template <class Request>
struct response_to {
  shard_id from = 0;
  std::uint64_t serial = 0;
  typename Request::response what;
};

/// An actor's open requests of one type, at most one for each shard. A new request to a shard cancels the open one.
///
/// An actor that has terminated is destroyed only with its last handle, so its on_exit() should call cancel_all().
template <class Request>
class shard_requests {
 public:
  /// `network` may be null if no request is ever made.
  shard_requests(const request_endpoint* network, caf::actor_addr owner) : network_(network), owner_(std::move(owner)) {}

  /// `purpose`: the name of the duty that cannot go on without the response, if there is one (silent_shards.hpp).
  void send(shard_id to, Request request, std::string_view purpose = {}) { open(to, std::move(request), purpose, false); }
  /// As send(), but after the layer's pause. For asking again when the shard had nothing new.
  void poll(shard_id to, Request request, std::string_view purpose = {}) { open(to, std::move(request), purpose, true); }
  void cancel(shard_id to) { open_.erase(to); }
  void cancel_all() { open_.clear(); }

  /// Ends the request that this responds to. Returns false if that was cancelled meanwhile, or was made through another object.
  bool accept(const response_to<Request>& response) {
    const auto found = open_.find(response.from);
    if (found == open_.end() || found->second.serial != response.serial) return false;
    open_.erase(found);
    return true;
  }

  bool is_open(shard_id to) const { return open_.contains(to); }
  bool is_poll(shard_id to) const { return is_open(to) && open_.at(to).is_poll; }
  /// How long the shard has left the open request unanswered; 0 if there is none.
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

  static inline std::atomic<std::uint64_t> last_serial_{0};  // of all objects, because an actor may have several

  const request_endpoint* network_;
  caf::actor_addr owner_;  // weak: an open request must not keep a stopped actor alive
  std::map<shard_id, entry> open_;
};

}  // namespace crema::actors
