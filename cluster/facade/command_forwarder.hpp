// The command forwarder sends commands to the shard's leader through the request layer. While this node is the leader, the forwarder also
// receives these commands and passes them to the local actors. cluster_facade creates the forwarder. The forwarder can outlive the facade
// while a command is still being handled.
//
// The request layer may send one command to the leaders of several terms in turn. Each leader first looks up the command's idempotency key.
// So if a leader rejects the command, no leader of an earlier term has executed it either (ADR 82). A command that has no key when
// it is sent to another process gets a key that is derived from the id of its request.
//
// Thread-safe, except that serve(), stop_serving() and actors_ended() must not be called concurrently. No callback runs under the
// forwarder's lock.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "actors/network/requests/request_endpoint.hpp"
#include "cluster/facade/forwarded.hpp"
#include "core/base/process/mutex.hpp"
#include "core/encoding/codec.hpp"
#include "core/messages/completion.hpp"
#include "core/ports/system_facade.hpp"

namespace crema::cluster {

/// The leader that currently accepts commands, as far as this node knows.
struct leadership {
  /// The leader's name. Empty if no leader is known, or if this node is the leader but its actors do not accept commands.
  std::string node;
  std::shared_ptr<shard_facade> here;  ///< the facade of the local actors; null unless this node is the leader
};

/// Returns the rejection for a command to which no leader has responded. `cause` is a sentence without its final period. `progress` says
/// whether an attempt may have been executed, and so decides whether the client is told "nothing was done" or "outcome unknown".
rejection without_leader(std::string_view cause, completion progress);
/// Returns what is known about a request's outcome before this node has sent it anywhere. If the request has an idempotency key, the
/// outcome is unknown, because the request may be a retry of a request that was executed.
inline completion progress_before(const command_request& r) noexcept { return r.idempotency ? completion::unknown : completion::not_done; }

class command_forwarder : public std::enable_shared_from_this<command_forwarder> {
 public:
  /// `time` must be the clock that `layer` uses.
  command_forwarder(const system_declaration& system, const actors::clock& time, actors::request_layer& layer, shard_id shard);

  /// Sends a command to the leader, and passes the response to `on_answer`. See command_port::ask() for the guarantees.
  void ask(command_request request, response_handler on_answer);

  /// Starts passing commands to `actors`, which run on this node in the given term.
  void serve(std::uint64_t term, std::shared_ptr<shard_facade> actors);
  /// Stops passing commands to the actors. The actors may still respond to the commands that they have already received.
  void stop_serving();
  /// Call this when the actors have stopped, and so will not respond to any outstanding command.
  void actors_ended();

  leadership leader() const;
  bool has_had_leader() const { return lost_leader_ms().has_value(); }
  /// Whether the shard lost its leader so recently that a leadership transfer or an election may still be in progress.
  bool has_just_lost_leader() const;
  /// Whether the local actors are handling a command that has no idempotency key. Such a command cannot be sent again to the next leader.
  bool has_unrepeatable_command() const { return route_.has_unrepeatable_request(); }

 private:
  forwarded_command read_command(std::string_view bytes) const;
  void execute(shard_facade& actors, const forwarded_command& command, actors::responder<forwarded_response> respond);
  bool is_serving_in(std::uint64_t term) const;
  std::optional<std::int64_t> lost_leader_ms() const;

  const system_declaration& system_;
  const type_catalog types_;
  const actors::clock& time_;
  actors::request_layer& layer_;
  const shard_id shard_;
  const actors::shard_route& route_;
  mutable mutex mutex_;
  std::shared_ptr<shard_facade> here_ GUARDED_BY(mutex_);
  std::uint64_t term_ GUARDED_BY(mutex_) = 0;  // the term in which the actors of `here_` run
  std::optional<std::int64_t> stopped_serving_ms_ GUARDED_BY(mutex_);
  actors::request_endpoint client_;
  std::optional<actors::request_endpoint> server_;  // receives commands for the local actors
};

}  // namespace crema::cluster
