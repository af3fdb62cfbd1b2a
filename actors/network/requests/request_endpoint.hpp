// The interface through which a component uses the request layer. The endpoint owns the component's handlers and open requests, and ends
// them when it is closed or destroyed.
//
// Handlers and callbacks may run on any thread: that of the caller, of the transport or of the shard's host. They must not block or throw.
// They may run before the call that causes them has returned, so a caller must not hold a lock that a handler or callback takes.
//
// Thread-safe, except that a single thread must register the handlers and close the endpoint. The request layer must outlive the endpoint.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "actors/network/requests/request_handle.hpp"
#include "actors/network/requests/request_layer.hpp"
#include "actors/network/requests/responder.hpp"

namespace crema::actors {

class request_endpoint {
 public:
  /// `shard` is the shard whose requests this endpoint handles. The receivers of this endpoint's requests see that shard as the sender.
  request_endpoint(request_layer& layer, shard_id shard, stamp_guard guard = {})
      : layer_(layer), state_(std::make_shared<endpoint_state>(shard, std::move(guard))) {}
  request_endpoint(const request_endpoint&) = delete;
  request_endpoint& operator=(const request_endpoint&) = delete;
  /// Like close(), but the callbacks of open calls are not called.
  ~request_endpoint() { end(false); }

  /// Sends a one-way message, once. The message is dropped if the shard has no leader or no handler. Messages from one thread to one shard
  /// may be lost, but those that arrive are in order.
  template <class Message>
  void send(const destination& to, const Message& message) const {
    static_assert(repetition_of<Message>() == repetition::idempotent);
    const auto encode = [](const void* m) { return static_cast<const Message*>(m)->encode(); };
    if (const auto inside = state_->gate.enter()) layer_.route(to.shard).send(*state_, to, Message::kind, &message, encode);
  }

  /// Repeats a request until it gets a response, however long the shard is unavailable, and then calls `on_response(Message::response)`
  /// once. `purpose` identifies the request in the result of waits().
  template <class Message, class OnResponse>
  request_handle request(destination to, Message message, std::string purpose, OnResponse on_response) const {
    return repeat(std::move(to), std::move(message), std::move(purpose), std::move(on_response), false);
  }
  /// Like request(), but the first copy is sent only after shard_route::resend_interval. Use it to ask again after the shard has responded
  /// that it has nothing new.
  template <class Message, class OnResponse>
  request_handle poll(destination to, Message message, std::string purpose, OnResponse on_response) const {
    return repeat(std::move(to), std::move(message), std::move(purpose), std::move(on_response), true);
  }

  /// Sends a request with a time limit, and repeats it as far as its `repetition` allows. When the request gets a response or fails, calls
  /// `done(request_result<Message::response>)` once.
  template <class Message, class Done>
  void call(destination to, Message message, const call_options& options, Done done) const {
    const auto inside = state_->gate.enter();
    if (!inside) return done(request_result<typename Message::response>{});
    auto& route = layer_.route(to.shard);
    const std::shared_ptr<open_request> r =
        std::make_shared<typed_request<Message, Done>>(state_, std::move(to), std::move(message), std::move(done));
    r->call = options;
    route.open(r);
  }

  /// Registers this shard's handler for one kind of message. The handler is called as `handler(shard_id from, const Message&,
  /// responder<Message::response>)`, without the responder if the response type is void. Requests from this node that were waiting for the
  /// handler are handled at once. `decode` must throw decode_error for malformed bytes.
  template <class Message, class Handler, class Decode>
  void handle(Handler handler, Decode decode) {
    auto& route = layer_.route(state_->shard);
    const auto make = [decode = std::move(decode)](std::string_view bytes) { return std::make_shared<Message>(decode(bytes)); };
    const auto run = [state = state_, &route, handler = std::move(handler)](const void* message, request_origin&& origin) {
      const auto from = origin.from;
      static_cast<void>(route);  // otherwise Clang reports an unused capture for a message that has no response
      if constexpr (std::is_void_v<typename Message::response>)
        handler(from, *static_cast<const Message*>(message));
      else
        handler(from, *static_cast<const Message*>(message), responder<typename Message::response>(state, route, std::move(origin)));
    };
    handled_.push_back(Message::kind);
    route.set_handler(Message::kind, std::make_shared<shard_route::handler>(shard_route::handler{state_, make, run}));
  }
  template <class Message, class Handler>
  void handle(Handler handler) {
    handle<Message>(std::move(handler), &Message::decode);
  }

  /// Stops passing requests to this endpoint's handlers. The handlers may still respond to the requests that they have already received.
  void stop_handling();
  /// Removes the handlers, and declines their unanswered requests with an unknown outcome. Cancels the open requests, and fails the open
  /// calls. This function waits for running handlers and callbacks, so it must not be called from a handler or callback. Afterwards, all
  /// handlers and callbacks have been destroyed.
  void close() { end(true); }

  /// The requests of this endpoint that have no response yet.
  std::vector<request_wait> waits() const;
  bool is_down(shard_id shard) const { return layer_.route(shard).is_down(); }
  bool is_restarting(shard_id shard) const { return layer_.route(shard).is_restarting(); }
  /// Whether it is proven that no process of `shard` can still answer lookups from its copy of this shard's reference data. A shard that is
  /// only unreachable, paused or slow has not ended. Ask again whenever the answer matters: it is computed at each call, without blocking.
  ///
  /// The endpoint must belong to one leadership of this shard. The proof relies on the rule that a new leader of `shard` answers no lookup
  /// until a leader of this shard has responded to it (grants_lookups()). The proof has three steps:
  ///
  /// 1. `shard` has responded to this endpoint. The responder has confirmed its leadership after this leadership began. So the earlier
  ///    leaders of `shard` can commit nothing more, and its later leaders are too late for a response from an earlier leader of this shard.
  ///    Without such a response there is no proof, because an earlier leader may have responded to a process that this node has never seen.
  /// 2. So only the responder, and the processes that have sent their requests to this endpoint, can answer lookups. The endpoint records
  ///    their nodes before it passes on their messages. Other replicas do not matter until they lead.
  /// 3. The peer transport proves that every known process of these nodes, and of the known leader's node, has ended. The transport knows a
  ///    restarted process before it passes on any message of that process (cluster/transport/peer_processes.hpp).
  bool has_ended(shard_id shard) const { return layer_.route(shard).has_ended(*state_); }

 private:
  template <class Message, class Done>
  class typed_request final : public open_request {
   public:
    using response = typename Message::response;

    typed_request(const std::shared_ptr<endpoint_state>& by, destination&& where, Message&& m, Done&& done)
        : open_request(by, std::move(where), Message::kind, repetition_of<Message>()), message_(std::move(m)), done_(std::move(done)) {}

    const void* message() const noexcept override { return &message_; }
    std::string encode() const override { return message_.encode(); }
    bool is_abandoned() const override {
      if constexpr (requires(const Message& m) { m.is_abandoned(); })
        return message_.is_abandoned();
      else
        return false;
    }
    std::shared_ptr<void> decode_response(std::string_view bytes) const override {
      if constexpr (requires(const Message& m) { m.decode_response(bytes); })
        return std::make_shared<response>(message_.decode_response(bytes));
      else
        return std::make_shared<response>(response::decode(bytes));
    }
    void complete(void* r) override {
      finish({static_cast<response*>(r), {}, latest.number > 1 || latest.copies > 1 ? progress : completion::not_done});
    }
    void fail(call_failure failure) override { finish({nullptr, std::move(failure)}); }
    void drop() noexcept override { done_.reset(); }

   private:
    void finish(request_result<response>&& outcome) {
      (*done_)(std::move(outcome));
      drop();
    }

    const Message message_;
    std::optional<Done> done_;
  };

  template <class Message, class OnResponse>
  request_handle repeat(destination to, Message message, std::string purpose, OnResponse on_response, bool is_poll) const {
    static_assert(!changes_state(repetition_of<Message>()), "a change can fail, so it needs call()");
    const auto inside = state_->gate.enter();
    if (!inside) return {};
    auto done = [on_response = std::move(on_response)](request_result<typename Message::response> outcome) mutable {
      if (outcome.response != nullptr) on_response(std::move(*outcome.response));
    };
    auto& route = layer_.route(to.shard);
    const std::shared_ptr<open_request> r =
        std::make_shared<typed_request<Message, decltype(done)>>(state_, std::move(to), std::move(message), std::move(done));
    r->purpose = std::move(purpose);
    r->is_poll = is_poll;
    return {state_, route, Message::kind, route.open(r)};
  }
  void end(bool fails_calls);

  request_layer& layer_;
  const std::shared_ptr<endpoint_state> state_;
  std::vector<message_kind> handled_;
  bool has_stopped_handling_ = false;
};

}  // namespace crema::actors
