// The command forwarder: holds commands until the leader responds, also across leader changes. Part of the clustered facade, which it
// outlives while a leader still handles a command.
//
// A command may be sent several times, and a refusal must hold for all of these attempts (docs/adr/0082). Each attempt names a term, and
// only that term's leader takes it. That leader handles it once (client_sessions.hpp), and first looks up its idempotency key. So its
// refusal covers all earlier terms. The caller gets a refusal only if it answers the latest attempt.
//
// Thread-safe. Runs no callbacks under its lock.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "actors/execution/clock.hpp"
#include "cluster/facade/client_sessions.hpp"
#include "cluster/facade/forwarded.hpp"
#include "core/base/process/mutex.hpp"
#include "core/encoding/codec.hpp"
#include "core/messages/completion.hpp"
#include "core/ports/system_facade.hpp"

namespace crema::cluster {

/// The leader, as far as this node knows.
struct leadership {
  std::uint64_t term = 0;
  std::string node;                    ///< its name; empty: none is known
  std::shared_ptr<shard_facade> here;  ///< set if this node leads and its actors run

  /// Also false if this node's leadership in that term is ending and no later term has begun.
  bool is_leader_in(std::uint64_t t) const noexcept { return here != nullptr && term == t; }
  /// The journal fails shortly before the loss of leadership is known here. Commands rejected in between go to the next leader.
  bool is_serving_in(std::uint64_t t) const noexcept { return is_leader_in(t) && here->live(); }
};

/// The answer to a command that no leader has answered. `progress`: of its attempts.
rejection without_leader(std::string_view cause, completion progress);
/// The completion before this node's first attempt. A request with an idempotency key may repeat one that was carried out.
inline completion progress_before(const command_request& r) noexcept { return r.idempotency ? completion::unknown : completion::not_done; }

class command_forwarder : public std::enable_shared_from_this<command_forwarder> {
 public:
  using sender = std::function<void(const std::string& node, std::string message)>;
  command_forwarder(const system_declaration& system, const actors::clock& time, std::uint64_t seed, sender send);

  void ask(command_request request, response_handler on_answer);
  /// Sends waiting commands to the new leader.
  void set_leader(leadership now);
  leadership leader() const;
  bool has_had_leader() const;
  /// Whether the leader was lost within the time that a transfer or an election takes.
  bool has_just_lost_leader() const;
  /// The node in this process works on a command that has no key, and so cannot be sent to the next leader.
  bool has_commands_here() const;
  /// The local leader's actors have stopped, and will not answer outstanding commands.
  void node_ended();
  /// Handles a message from another node's forwarder. Throws decode_error.
  void receive(const std::string& node, std::string_view message);
  /// Call periodically: expires overdue commands, and resends those that may be lost.
  void tick();

 private:
  struct waiting {
    command_request request;
    response_handler on_answer;
    std::int64_t deadline_ms = 0;
    completion progress = completion::unknown;  // of all attempts so far, also the caller's own
    bool has_callers_key = false;
    std::uint64_t term = 0;    // of the latest attempt
    std::int64_t sent_ms = 0;  // to another node; 0: it has to be sent
    bool is_here = false;      // the node in this process has it, and will answer
  };

  bool may_be_lost(const waiting& w, std::int64_t now_ms) const REQUIRES(mutex_);
  void pass_on(std::uint64_t number);
  void receive_response(std::uint64_t number, std::uint64_t term, command_response answer);
  void receive_response(forwarded_response answer);
  void respond_to_caller(unique_lock& lock, std::uint64_t number, command_response answer) RELEASE(mutex_);
  void serve(const std::string& node, forwarded_command command);
  idempotency_key key_of(std::uint64_t number) const;

  const system_declaration& system_;
  const type_catalog types_;
  const actors::clock& time_;
  const sender send_;
  const std::uint64_t life_;  // random session id of this forwarder
  mutable mutex mutex_;
  leadership leader_ GUARDED_BY(mutex_);
  std::optional<std::int64_t> lost_leader_ms_ GUARDED_BY(mutex_);  // the last time
  std::int64_t last_response_ms_ GUARDED_BY(mutex_) = 0;           // from another node
  std::int64_t answered_up_to_ms_ GUARDED_BY(mutex_) = 0;          // the latest sent_ms of a command that was answered
  open_requests<waiting> waiting_ GUARDED_BY(mutex_);
  client_sessions served_ GUARDED_BY(mutex_);
};

}  // namespace crema::cluster
