// The request layer's state for one shard on one node: the requests that this node sends to the shard, and the requests that this node
// serves for the shard. Only the shard's host calls the route directly, through the first group of methods. All other code uses a
// request_endpoint.
//
// A request consists of *attempts*, and an attempt is sent as one or more *copies*. All copies of an attempt go to the same node, and carry
// the same term. If the request changes state, that node executes the attempt once, and sends the same reply to further copies. A new
// attempt begins when the leader changes, or after the node has declined. For a change, only the response to the latest attempt is
// accepted, so a rejection is valid for all attempts (ADR 82).
//
// Thread-safe. The route runs no callback while it holds its mutex, except is_abandoned().
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/execution/clock.hpp"
#include "actors/network/requests/client_sessions.hpp"
#include "actors/network/requests/open_request.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::actors {

/// A shard's leader, as far as this node knows.
struct shard_leader {
  std::uint64_t term = 0;
  /// Empty if no leader is known. The leader may be this node, even before its actors have registered their handlers.
  std::string node;
  friend bool operator==(const shard_leader&, const shard_leader&) = default;
};

enum class availability : std::uint8_t {
  up,          ///< not known to be down; the shard may still lack a leader for a moment
  restarting,  ///< the shard's leader has stopped on purpose, and is expected back
  down         ///< too few nodes of the shard's microservice are up to elect a leader
};

/// The functions that the shard's host provides to the route.
struct shard_link {
  /// Sends an envelope to another node, which must pass it to the route of the shard `header.to`. Returns false if the envelope was
  /// certainly dropped.
  std::function<bool(const std::string& node, const request_envelope&)> send = [](const auto&, const auto&) { return false; };
  /// Whether this node has a replica of the shard, for destination::replica_of(). Null means that it has no replica.
  const std::atomic<bool>* has_replica = nullptr;
  /// Asks the shard's host to begin calling tick() periodically. The route calls this when a request is made while no ticks are needed: at
  /// the very first request, and after tick() has returned false.
  std::function<void()> start_ticks = {};
  /// The clock with which the host also times Raft and reads. The route uses it to decide when a message to another node counts as lost. If
  /// it is not set, the route uses the clock of the request layer.
  std::function<std::int64_t()> now_ms = {};
  /// Whether all processes of the node from which a message has ever arrived are proven to have ended (cluster::peer_transport::has_ended).
  std::function<bool(const std::string& node)> has_ended = [](const auto&) { return false; };
};

/// Describes a request that has no response yet, for reports.
struct request_wait {
  shard_id shard = 0;
  std::string node;  ///< empty if the request is addressed to the shard's leader
  message_kind kind{};
  std::string purpose;  ///< the purpose that the caller gave for the request
  std::int64_t waited_ms = 0;
};

class shard_route {
 public:
  /// How often the host should call tick(). Resends and deadlines are only as precise as this interval.
  static constexpr std::chrono::milliseconds tick_interval{100};
  /// The time after which a request without a reply is sent again. An idempotent request gets its second copy in half that time.
  static constexpr std::chrono::milliseconds resend_interval{500};

  /// `session` must be random and not 0. For `loops_back`, see request_layer::parts.
  shard_route(shard_id shard, std::string node, const clock& time, std::uint64_t session, bool loops_back)
      : shard_(shard), node_(std::move(node)), time_(time), session_(session), loops_back_(loops_back) {}

  /// Connects the route to the shard's host. Call this before any other thread uses the route.
  void connect(shard_link link) { link_ = std::move(link); }
  /// Sends the waiting requests to a new leader at once.
  void set_leader(shard_leader now);
  void set_availability(availability now) noexcept { availability_ = now; }
  /// For virtual nodes, whose test knows which shards run: makes request_endpoint::has_ended() true without any other proof.
  void set_ended(bool has_ended) noexcept { is_declared_ended_ = has_ended; }
  /// Call this when the connection to `node` has failed, so that requests to that node and its replies may be lost.
  void on_connection_lost(const std::string& node);
  /// Handles an envelope from another node. If its content cannot be decoded, the envelope is logged and dropped.
  void receive(const std::string& node, const request_envelope& envelope);
  /// Expires overdue requests, and resends those that may be lost. Returns false if no request is open.
  bool tick();

  shard_leader leader() const;
  /// The last time at which the known leader stopped being the leader, on the steady clock. Empty if that has never happened.
  std::optional<std::int64_t> leader_lost_ms() const;
  bool is_down() const noexcept { return availability_ == availability::down; }
  bool is_restarting() const noexcept { return availability_ == availability::restarting; }
  /// Whether a handler in this process is working on a request that changes state (repetition::keyed), but has not been given an
  /// idempotency key. If the leader changed now, that request could not safely be sent to the new leader.
  bool has_unrepeatable_request() const;

 private:
  friend class request_endpoint;
  friend class request_handle;
  friend class responder_base;

  struct handler {
    std::shared_ptr<endpoint_state> owner;
    std::function<std::shared_ptr<void>(std::string_view)> decode;
    std::function<void(const void* message, request_origin&&)> handle;
  };
  /// A handler that is in use. Closing the handler's endpoint blocks until this object is destroyed.
  struct entered_handler {
    std::shared_ptr<void> inside;
    std::shared_ptr<const handler> what;  // null if no handler is registered
  };
  using request_ptr = std::shared_ptr<open_request>;
  /// The state for one kind of message. Kinds are kept apart because some take much longer than others, and one kind must not delay
  /// another.
  struct kind_state {
    std::map<std::uint64_t, request_ptr> open;  // the open requests, by their number
    std::int64_t last_reply_ms = 0;             // when another node last replied
    std::int64_t replied_up_to_ms = 0;          // the latest time at which a request was sent that has since got a reply
    std::uint64_t batch_end = 0;                // the number of the last batched request that was sent
    std::vector<std::uint64_t> batch;           // the batched requests that wait until the request batch_end is answered
    std::shared_ptr<const handler> served_by;
    client_sessions served;
    bool has_logged_undecodable = false;
  };
  /// An action that is chosen while the mutex is held, and executed after the mutex is released: to send a copy of a request, or to fail
  /// the request.
  struct action {
    std::shared_ptr<void> inside;  // keeps the sender's endpoint from closing
    request_ptr request;           // null if there is nothing to do
    request_origin origin;         // the request's header; `origin.node` names the receiving node, not the sender
    entered_handler local;
    std::optional<call_failure> failure;
  };
  using encode_function = std::string (*)(const void*);

  // request_endpoint calls the following functions only while it is open. Closing the endpoint waits for them to return.
  std::uint64_t open(const request_ptr& r);
  void send(const endpoint_state& sender, const destination& to, message_kind kind, const void* message, encode_function encode);
  void cancel(message_kind kind, std::uint64_t number);
  std::int64_t waited_ms(message_kind kind, std::uint64_t number) const;
  void add_waits(const endpoint_state& sender, std::vector<request_wait>& all) const;
  bool has_ended(const endpoint_state& asker) const;
  void set_handler(message_kind kind, std::shared_ptr<const handler> h);
  void respond(const endpoint_state& server, const request_origin& to, void* response, encode_function encode);
  void decline(const request_origin& to, completion progress);
  // request_endpoint calls the following functions after it has closed.
  void decline_unanswered(message_kind kind);
  std::vector<action> remove_requests_of(const endpoint_state& sender);

  // Sending requests
  kind_state& kind_state_of(message_kind kind) REQUIRES(mutex_) { return kind_states_[static_cast<std::size_t>(kind)]; }
  const std::string& target_node(const destination& to) const REQUIRES(mutex_);
  std::uint64_t term_for(const destination& to) const REQUIRES(mutex_) { return to.as == destination::role::leader ? leader_.term : 0; }
  bool is_local(const std::string& node) const noexcept { return !loops_back_ && node == node_; }
  std::int64_t link_ms() const { return link_.now_ms ? link_.now_ms() : time_.steady_ms(); }
  bool has_moved(const open_request& r) const REQUIRES(mutex_);
  bool may_be_lost(const open_request& r, std::int64_t now_ms) REQUIRES(mutex_);
  std::optional<call_failure::reason> reason_to_fail(open_request& r, std::int64_t now_ms) const REQUIRES(mutex_);
  action plan_copy(const request_ptr& r, std::int64_t now_ms) REQUIRES(mutex_);
  action plan_failure(request_ptr r, call_failure::reason why) REQUIRES(mutex_);
  std::vector<request_ptr> open_requests() const REQUIRES(mutex_);
  request_ptr find(const request_header& replied_to) REQUIRES(mutex_);
  void execute(action&& a);
  void handle_unsent(const request_header& copy, bool is_unreachable);
  void handle_response(const std::string& node, const request_header& h, std::string_view stamp, void* response, std::string_view encoded);
  void handle_decline(const request_header& h, completion progress);
  void note_reply(const open_request& r) REQUIRES(mutex_);
  void release_batch(message_kind kind);

  // Serving requests
  entered_handler enter_handler(message_kind kind) REQUIRES(mutex_);
  void serve(const std::string& node, const request_envelope& request);
  void reply(const std::string& node, request_envelope envelope);

  const shard_id shard_;
  const std::string node_;
  const clock& time_;
  const std::uint64_t session_;
  const bool loops_back_;
  shard_link link_;
  std::atomic<availability> availability_{availability::up};
  std::atomic<bool> is_declared_ended_{false};

  mutable mutex mutex_;
  shard_leader leader_ GUARDED_BY(mutex_);
  std::optional<std::int64_t> leader_lost_ms_ GUARDED_BY(mutex_);
  // The last known session id of each other node; a node gets a new id at each start.
  std::map<std::string, std::uint64_t> sessions_ GUARDED_BY(mutex_);
  std::uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  bool needs_ticks_ GUARDED_BY(mutex_) = false;
  std::array<kind_state, message_kind_count> kind_states_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
