// A request from the moment it is made until its response or its failure, and the options that its caller has.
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

#include "actors/network/requests/request_envelope.hpp"
#include "core/base/process/lifetime_guard.hpp"

namespace crema::actors {

/// Who is to handle a request. A shard's number converts to its leader.
struct destination {
  enum class role : std::uint8_t { leader, replica, node };

  destination(shard_id of) : shard(of) {}  // NOLINT(google-explicit-constructor): the usual destination
  /// This node while it has a replica, and otherwise the leader.
  static destination replica_of(shard_id shard) { return {shard, role::replica, {}}; }
  /// That node's handler for the shard. A call fails as soon as the node cannot be reached.
  static destination on_node(shard_id shard, std::string name) { return {shard, role::node, std::move(name)}; }

  shard_id shard = 0;
  role as = role::leader;
  std::string node;

 private:
  destination(shard_id of, role r, std::string name) : shard(of), as(r), node(std::move(name)) {}
};

/// What a read has left at least, when the restart of its shard's leader ends or is no longer awaited.
inline constexpr std::chrono::milliseconds answer_after_restart_within{1000};

struct call_options {
  /// It does not end a change that a handler in this process has taken, because that handler will respond.
  std::chrono::milliseconds time_limit{0};
  /// A shorter limit that applies while no node has the request.
  std::optional<std::chrono::milliseconds> leader_wait_max = {};
  /// The call fails as soon as the shard is down, and does not expire while the shard restarts (docs/adr/0156).
  bool follows_availability = false;
  /// Nagle's algorithm: while another node has such a call, later ones wait for its response or the next tick, and then leave together.
  bool is_batched = false;
  /// Of a keyed request: the message has a key of its own, so it can be repeated after an attempt in this process, too.
  bool has_key = false;
};

/// Why a call has no response.
struct call_failure {
  enum class reason : std::uint8_t {
    timed_out,
    unavailable,  ///< the shard is down, or the caller's endpoint is closed
    lost,         ///< the node cannot be reached or has given the request up, and no other node may get it
    abandoned     ///< its caller has gone
  };
  reason why = reason::unavailable;
  completion progress = completion::not_done;  ///< of all attempts together
  std::string node = {};                       ///< that had the request at the end; empty: none had it
};

template <class Response>
struct call_result {
  Response* response = nullptr;  ///< valid during the callback, which may move from it; null: see `failure`
  call_failure failure = {};
  completion earlier = completion::not_done;  ///< of the copies of the request before the last one
};

/// Lets the actors of a shard mark each message that they transmit, and check the mark of each that they receive. That covers requests,
/// their copies and their responses, also within one process. Both functions run on any thread, and may use the layer.
struct stamp_guard {
  /// Nothing: the message is not transmitted now. A request stays open.
  std::function<std::optional<std::string>(shard_id to, message_kind)> stamp;
  /// False: the message is dropped. A request stays open.
  std::function<bool(shard_id from, message_kind, std::string_view stamp)> admit;
};

/// The part of a request_endpoint that its requests, handlers and responders share. They work only from inside `gate`.
struct endpoint_state {
  endpoint_state(shard_id of, stamp_guard g) : shard(of), guard(std::move(g)) {}

  const shard_id shard;
  const stamp_guard guard;
  process::lifetime_guard gate;
};

/// request_endpoint derives the typed request from it. Once it is open, the lock of its shard_route protects its fields.
struct open_request {
  static constexpr auto never = std::numeric_limits<std::int64_t>::max();

  struct attempt {
    std::uint64_t number = 0;  ///< 0: there has been none
    bool is_open = false;      ///< the node may still reply
    bool is_local = false;
    std::string node = {};
    std::uint64_t term = 0;
    std::uint64_t session = 0;  ///< of that node; 0: not known yet, and it declines an at_most_once request
    std::uint64_t copies = 0;   ///< that may have arrived
    std::int64_t sent_ms = 0;   ///< the last copy
    bool is_lost = false;       ///< the next tick sends another copy
  };

  open_request(std::shared_ptr<endpoint_state> by, destination where, message_kind k, repetition r)
      : sender(std::move(by)), to(std::move(where)), kind(k), repeats(r) {}
  virtual ~open_request() = default;

  virtual const void* message() const noexcept = 0;
  virtual std::string encode() const = 0;
  virtual bool is_abandoned() const = 0;
  /// Throws decode_error.
  virtual std::shared_ptr<void> decode_response(std::string_view bytes) const = 0;

  // Whoever removes the request from its route calls one of these three. Each destroys the callback.
  virtual void complete(void* response) = 0;
  virtual void fail(call_failure failure) = 0;
  virtual void drop() noexcept = 0;

  const std::shared_ptr<endpoint_state> sender;
  const destination to;
  const message_kind kind;
  const repetition repeats;
  std::optional<call_options> call;  ///< nothing: it is repeated until it is answered
  bool is_poll = false;
  std::string purpose;

  std::uint64_t number = 0;
  std::int64_t since_ms = 0;  ///< of a poll, in the future at first
  std::int64_t deadline_ms = never;
  completion progress = completion::not_done;  ///< of the attempts that have ended
  bool needs_key = false;
  attempt latest;
};

}  // namespace crema::actors
