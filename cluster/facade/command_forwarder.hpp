// The command forwarder: passes commands to the shard's leader through the request layer, and to the actors while they run here. Part of
// the clustered facade, which it outlives while a leader still handles a command.
//
// The layer may send a command to the leaders of several terms. Each of them first looks up the command's idempotency key, so its refusal
// covers all earlier terms (docs/adr/0082). A command that leaves its process without a key gets one that names its request.
//
// Thread-safe, except that one thread at a time tells it of the actors. Runs no callbacks under its lock.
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

/// The leader that takes commands, as far as this node knows.
struct leadership {
  std::string node;                    ///< its name; empty: none is known, or it is this node and its actors take no commands
  std::shared_ptr<shard_facade> here;  ///< set if it is this node
};

/// The answer to a command that no leader has answered. `progress`: of its attempts.
rejection without_leader(std::string_view cause, completion progress);
/// The completion before this node's first attempt. A request with an idempotency key may repeat one that was carried out.
inline completion progress_before(const command_request& r) noexcept { return r.idempotency ? completion::unknown : completion::not_done; }

class command_forwarder : public std::enable_shared_from_this<command_forwarder> {
 public:
  /// `time`: the clock of the layer.
  command_forwarder(const system_declaration& system, const actors::clock& time, actors::request_layer& layer, shard_id shard);

  /// As command_port::ask().
  void ask(command_request request, response_handler on_answer);

  /// The actors of this term take commands from now on.
  void serve(std::uint64_t term, std::shared_ptr<shard_facade> actors);
  /// The actors get no further commands. They may still answer those that they have.
  void stop_serving();
  /// The actors have stopped, and will not answer outstanding commands.
  void actors_ended();

  leadership leader() const;
  bool has_had_leader() const { return lost_leader_ms().has_value(); }
  /// Whether the leader was lost within the time that a transfer or an election takes.
  bool has_just_lost_leader() const;
  /// The actors in this process work on a command that has no key, and so cannot be sent to the next leader.
  bool has_commands_here() const { return route_.has_unrepeatable_request(); }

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
  std::uint64_t term_ GUARDED_BY(mutex_) = 0;  // of `here_`
  std::optional<std::int64_t> stopped_serving_ms_ GUARDED_BY(mutex_);
  actors::request_endpoint client_;
  std::optional<actors::request_endpoint> server_;  // of the actors
};

}  // namespace crema::cluster
