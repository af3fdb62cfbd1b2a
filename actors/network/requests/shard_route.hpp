// The request layer's work for one shard on one node: the requests that this node makes to the shard, and those that it serves for it.
// The shard's host drives it through the first group of methods. Everybody else uses a request_endpoint.
//
// A request has *attempts*, and an attempt has *copies*. All copies of an attempt go to one node and name one term. That node handles an
// attempt of a change once, and repeats its reply to further copies. A new attempt begins when the leader changes, or after the node has
// declined. Only the latest attempt's response to a change counts, so a refusal holds for all attempts (docs/adr/0082).
//
// Thread-safe. Runs no callbacks under its lock, except is_abandoned().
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
  std::string node;  ///< empty: none is known. It may be this node, also before its actors have registered their handlers
  friend bool operator==(const shard_leader&, const shard_leader&) = default;
};

enum class availability : std::uint8_t {
  up,          ///< as far as is known; it may lack a leader for a moment
  restarting,  ///< its leader has stopped on purpose, and is expected back
  down         ///< too few of its microservice's nodes are up to elect a leader
};

/// What a route needs of the shard's host.
struct shard_link {
  /// Returns false if the envelope was certainly dropped. Its receiver passes it to the route of `header.to`.
  std::function<bool(const std::string& node, const request_envelope&)> send = [](const auto&, const auto&) { return false; };
  const std::atomic<bool>* has_replica = nullptr;  ///< for destination::replica_of(); null: this node has none
  /// For a host that does not tick all the time: called for the first request after tick() has returned false, or ever.
  std::function<void()> start_ticks = {};
  /// The host's clock, by which it also times Raft and reads. It says when a message to another node is lost. Not set: the layer's clock.
  std::function<std::int64_t()> now_ms = {};
};

/// A request without a response so far.
struct request_wait {
  shard_id shard = 0;
  std::string node;  ///< empty: it is for the shard's leader
  message_kind kind{};
  std::string purpose;  ///< as the caller has given it
  std::int64_t waited_ms = 0;
};

class shard_route {
 public:
  /// Resends and deadlines are as punctual as the ticks.
  static constexpr std::chrono::milliseconds tick_interval{100};
  /// The time after which a request without a reply is sent again. An idempotent request gets its second copy in half that time.
  static constexpr std::chrono::milliseconds resend_interval{500};

  /// `session`: random, and never 0. `loops_back`: see request_layer::parts.
  shard_route(shard_id shard, std::string node, const clock& time, std::uint64_t session, bool loops_back)
      : shard_(shard), node_(std::move(node)), time_(time), session_(session), loops_back_(loops_back) {}

  /// Call it before any other thread uses the route.
  void connect(shard_link link) { link_ = std::move(link); }
  /// Sends the waiting requests to a new leader at once.
  void set_leader(shard_leader now);
  void set_availability(availability now) noexcept { availability_ = now; }
  /// The connection to `node` has failed, so its requests and replies may be lost.
  void lose(const std::string& node);
  /// Handles an envelope from another node. One that cannot be decoded is logged and dropped.
  void receive(const std::string& node, const request_envelope& envelope);
  /// Expires overdue requests, and resends those that may be lost. Returns false if no request is open.
  bool tick();

  shard_leader leader() const;
  /// When a known leader last ceased to be the leader, on the steady clock.
  std::optional<std::int64_t> leader_lost_ms() const;
  bool is_down() const noexcept { return availability_ == availability::down; }
  bool is_restarting() const noexcept { return availability_ == availability::restarting; }
  /// Whether a handler in this process works on a keyed request that has no key, and so cannot go on to the next leader.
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
  /// Keeps the handler's endpoint from closing.
  struct entered_handler {
    std::shared_ptr<void> inside;
    std::shared_ptr<const handler> what;  // null: there is none
  };
  using request_ptr = std::shared_ptr<open_request>;
  /// What belongs to one kind of message. Kinds differ in how long they take, so none may delay another.
  struct lane {
    std::map<std::uint64_t, request_ptr> open;  // by number
    std::int64_t last_reply_ms = 0;             // from another node
    std::int64_t replied_up_to_ms = 0;          // the latest sent_ms of a request that got a reply
    std::uint64_t batch_end = 0;                // the last batched request that was sent
    std::vector<std::uint64_t> batch;           // such requests, until that one is answered
    std::shared_ptr<const handler> served_by;
    client_sessions served;
    bool has_logged_undecodable = false;
  };
  /// A decision that was made under the lock, and is carried out after it: to transmit a copy of the request, or to fail it.
  struct action {
    std::shared_ptr<void> inside;  // the sender's gate
    request_ptr request;           // null: there is nothing to do
    request_origin origin;         // `node` is the receiver
    entered_handler local;
    std::optional<call_failure> failure;
  };
  using encode_function = std::string (*)(const void*);

  // For request_endpoint, from inside its gate
  std::uint64_t open(const request_ptr& r);
  void send(const endpoint_state& sender, const destination& to, message_kind kind, const void* message, encode_function encode);
  void cancel(message_kind kind, std::uint64_t number);
  std::int64_t waited_ms(message_kind kind, std::uint64_t number) const;
  void add_waits(const endpoint_state& sender, std::vector<request_wait>& all) const;
  void set_handler(message_kind kind, std::shared_ptr<const handler> h);
  void respond(const endpoint_state& server, const request_origin& to, void* response, encode_function encode);
  void decline(const request_origin& to, completion progress);
  // For request_endpoint, once its gate is closed
  void decline_unanswered(message_kind kind);
  std::vector<action> remove_requests_of(const endpoint_state& sender);

  // Asking
  lane& lane_of(message_kind kind) REQUIRES(mutex_) { return lanes_[static_cast<std::size_t>(kind)]; }
  const std::string& addressee(const destination& to) const REQUIRES(mutex_);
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
  void carry_out(action&& a);
  void take_unsent(const request_header& copy, bool is_unreachable);
  void take_response(const request_header& h, std::string_view stamp, void* response, std::string_view encoded);
  void take_decline(const request_header& h, completion progress);
  void note_reply(const open_request& r) REQUIRES(mutex_);
  void release_batch(message_kind kind);

  // Serving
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

  mutable mutex mutex_;
  shard_leader leader_ GUARDED_BY(mutex_);
  std::optional<std::int64_t> leader_lost_ms_ GUARDED_BY(mutex_);
  std::map<std::string, std::uint64_t> sessions_ GUARDED_BY(mutex_);  // of other nodes, as last heard
  std::uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  bool needs_ticks_ GUARDED_BY(mutex_) = false;
  std::array<lane, message_kind_count> lanes_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
