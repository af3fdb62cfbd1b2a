// The state of a request from the moment when it is made until it gets a response or fails, and the options that its caller can set.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "actors/network/requests/copy_holders.hpp"
#include "actors/network/requests/request_envelope.hpp"
#include "core/base/process/lifetime_guard.hpp"

namespace crema::actors {

/// The node that is to handle a request. A shard id converts implicitly to a destination, and then means the leader of that shard.
struct destination {
  enum class role : std::uint8_t { leader, replica, node };

  destination(shard_id of) : shard(of) {}  // NOLINT(google-explicit-constructor): the usual destination
  /// Addresses this node if it has a replica of the shard, and otherwise the shard's leader.
  static destination replica_of(shard_id shard) { return {shard, role::replica, {}}; }
  /// Addresses the named node's handler for the shard. A call to this destination fails as soon as the node cannot be reached.
  static destination on_node(shard_id shard, std::string name) { return {shard, role::node, std::move(name)}; }

  shard_id shard = 0;
  role as = role::leader;
  std::string node;

 private:
  destination(shard_id of, role r, std::string name) : shard(of), as(r), node(std::move(name)) {}
};

/// While a shard's leader restarts, the deadline of a call with the option `follows_availability` keeps being extended. When the wait for
/// the restart ends, the call has at least this much time left to get its response.
inline constexpr std::chrono::milliseconds answer_after_restart_within{1000};

struct call_options {
  /// The time after which the call fails. There is one exception: a request that changes state does not time out while a handler in this
  /// process is working on it, because that handler will certainly respond.
  std::chrono::milliseconds time_limit{0};
  /// An optional shorter limit, which applies while the request has not been sent to any node, for example because there is no leader.
  std::optional<std::chrono::milliseconds> leader_wait_max = {};
  /// If true, the call fails at once if the shard is known to be down. During a planned restart of the shard, the call waits, and does not
  /// time out (ADR 156).
  bool follows_availability = false;
  /// If true, calls are batched as in Nagle's algorithm: while one batched call to another node is unanswered, later calls wait for its
  /// response or for the next tick, and are then sent together.
  bool is_batched = false;
  /// Applies only to requests with repetition::keyed. True if the message already has an idempotency key, so that it can safely be sent
  /// again even after a handler in this process has attempted it.
  bool has_key = false;
};

/// Why a call got no response.
struct call_failure {
  enum class reason : std::uint8_t {
    timed_out,
    unavailable,  ///< the shard is down, or the caller's endpoint is closed
    /// The node cannot be reached or has declined the request, and the request must not be sent to another node.
    lost,
    abandoned  ///< the caller has stopped waiting
  };
  reason why = reason::unavailable;
  completion progress = completion::not_done;  ///< whether any attempt may have executed the request
  std::string node = {};                       ///< the node that had the request when the call failed; empty if no node had it
};

template <class Response>
struct request_result {
  /// Null if the call failed; `failure` then says why. The pointer is valid only during the callback, which may move from it.
  Response* response = nullptr;
  call_failure failure = {};
  completion earlier = completion::not_done;  ///< whether an earlier copy of the request may have been executed
};

/// Lets a shard attach a stamp (a few bytes, such as the shard's epoch) to each message that it sends, and check the stamp of each message
/// that it receives. This applies to requests and responses, even within one process. Both functions may run on any thread, and may use the
/// request layer.
struct stamp_guard {
  /// Returns the stamp (the bytes that the receiver checks) for an outgoing message. If it returns nullopt, the message is not sent now; a
  /// request stays open, and is tried again.
  std::function<std::optional<std::string>(shard_id to, message_kind)> stamp;
  /// Checks the stamp (the bytes that the sending shard has attached) of an incoming message. If it returns false, the message is dropped;
  /// a request stays open, and is tried again.
  std::function<bool(shard_id from, message_kind, std::string_view stamp)> admit;
};

/// The part of a request_endpoint that its requests, handlers and responders share. Each of them must enter `gate` before it does any work,
/// so that closing the endpoint can wait for them.
struct endpoint_state {
  endpoint_state(shard_id of, stamp_guard g) : shard(of), guard(std::move(g)) {}

  const shard_id shard;
  const stamp_guard guard;
  process::lifetime_guard gate;
  copy_holders holders;
};

/// The base class of the typed requests in request_endpoint. Once the request is open, the mutex of its shard_route protects its fields.
struct open_request {
  static constexpr auto never = std::numeric_limits<std::int64_t>::max();

  struct attempt {
    std::uint64_t number = 0;  ///< counts the attempts from 1; 0 before the first attempt
    bool is_open = false;      ///< true while the node may still reply
    bool is_local = false;
    std::string node = {};
    std::uint64_t term = 0;
    /// The session id of the receiving node, which changes at each start of that node. The value is 0 while this node does not know that
    /// id. If a request with repetition::at_most_once carries a 0, the receiving node declines the request, and reports its session id.
    std::uint64_t session = 0;
    std::uint64_t copies = 0;  ///< how many transmissions of this attempt may have reached the node
    std::int64_t sent_ms = 0;  ///< when the last copy was sent
    bool is_lost = false;      ///< true if the connection has failed, so that the next tick must send the request again
  };

  open_request(std::shared_ptr<endpoint_state> by, destination where, message_kind k, repetition r)
      : sender(std::move(by)), to(std::move(where)), kind(k), repeats(r) {}
  virtual ~open_request() = default;

  virtual const void* message() const noexcept = 0;
  virtual std::string encode() const = 0;
  virtual bool is_abandoned() const = 0;
  /// Throws decode_error.
  virtual std::shared_ptr<void> decode_response(std::string_view bytes) const = 0;

  // The code that removes the request from its route must call exactly one of the next three functions. Each of them destroys the callback.
  virtual void complete(void* response) = 0;
  virtual void fail(call_failure failure) = 0;
  virtual void drop() noexcept = 0;

  const std::shared_ptr<endpoint_state> sender;
  const destination to;
  const message_kind kind;
  const repetition repeats;
  /// Empty if the request has no time limit, and is repeated until it is answered.
  std::optional<call_options> call;
  bool is_poll = false;
  std::string purpose;

  std::uint64_t number = 0;
  /// When the request was made. A poll is sent only after a pause, so for a poll this is the time at which the pause ends.
  std::int64_t since_ms = 0;
  std::int64_t deadline_ms = never;
  completion progress = completion::not_done;  ///< whether an attempt that has ended may have executed the request
  bool needs_key = false;
  attempt latest;
};

}  // namespace crema::actors
