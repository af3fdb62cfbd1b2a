#include "cluster/facade/command_forwarder.hpp"

#include <algorithm>
#include <utility>
#include "core/encoding/codec.hpp"

namespace crema::cluster {

namespace {

constexpr std::int64_t next_leader_within_ms = 1000;

bool is_rejected_as(const command_response& a, rejection_kind kind) noexcept { return a.rejected && a.rejected->kind == kind; }

// Whether the response is a rejection that a shard's actors give when they stop or lose their leadership: `stopped` (the command was not
// executed) or `outcome_unknown` (it may have been executed).
bool lost_its_leader(const command_response& a) noexcept {
  return is_rejected_as(a, rejection_kind::stopped) || is_rejected_as(a, rejection_kind::outcome_unknown);
}

void mark_outcome_unknown(command_response& a) {
  a.rejected = rejection::outcome_unknown(a.rejected->detail + " An earlier attempt of this request may have reached the shard");
}

std::string_view cause_of(const actors::call_failure& failure) noexcept {
  switch (failure.why) {
    case actors::call_failure::reason::abandoned: return "The client closed its connection before the shard had a leader";
    case actors::call_failure::reason::lost: return "The node lost its leadership";
    default: return "The shard's leader did not respond in time, or the shard has no leader";
  }
}

// Derives an idempotency key from the id of a request. The keys are sequential, so that they are adjacent on disk. Random keys would each
// dirty a separate page on every replica.
idempotency_key key_of(const actors::request_origin& request) {
  idempotency_key k;
  for (std::size_t b = 0; b < 8; ++b) {
    k.key[b] = static_cast<std::uint8_t>(request.session >> (56 - 8 * b));
    k.key[8 + b] = static_cast<std::uint8_t>(request.number >> (56 - 8 * b));
  }
  return k;
}

}  // namespace

rejection without_leader(std::string_view cause, completion progress) {
  if (progress == completion::not_done) return rejection::stopped(std::string(cause).append(". Nothing was done."));
  return rejection::outcome_unknown(cause);
}

command_forwarder::command_forwarder(const system_declaration& system, const actors::clock& time, actors::request_layer& layer,
                                     shard_id shard)
    : system_(system),
      types_(system.catalog()),
      time_(time),
      layer_(layer),
      shard_(shard),
      route_(layer.route(shard)),
      client_(layer, shard) {}

void command_forwarder::ask(command_request request, response_handler on_answer) {
  const actors::call_options options{.time_limit = request.time_limit, .has_key = request.idempotency.has_value()};
  auto done = [callback = std::move(on_answer), before = progress_before(request),
               has_key = options.has_key](const actors::request_result<forwarded_response>& r) {
    if (r.response == nullptr) return callback({without_leader(cause_of(r.failure), either(before, r.failure.progress)), {}, false});
    auto& answer = r.response->answer;
    // The command may have been sent more than once. A rejection normally proves that no earlier attempt was executed, because the leader
    // would otherwise have found the command's idempotency key. But a shard that has lost data may have lost the key too, so the outcome is
    // then unknown. Such a shard rejects commands as `stopped` during its recovery, and as `fenced` afterwards.
    const bool may_have_lost_key =
        is_rejected_as(answer, rejection_kind::stopped) || (!has_key && is_rejected_as(answer, rejection_kind::fenced));
    if (may_have_lost_key && r.earlier != completion::not_done) mark_outcome_unknown(answer);
    // Do not report a replay to a caller that sent no idempotency key. This is the first response that the caller sees, even if the command
    // was resent internally.
    answer.replayed = answer.replayed && has_key;
    callback(std::move(answer));
  };
  const auto context = types_.contexts[request.context];
  client_.call(shard_, forwarded_command{std::move(request), context, &types_}, options, std::move(done));
}

void command_forwarder::serve(std::uint64_t term, std::shared_ptr<shard_facade> actors) {
  unique_lock lock(mutex_);
  here_ = actors;
  term_ = term;
  lock.unlock();
  server_.emplace(layer_, shard_)
      .handle<forwarded_command>(
          [this, term, actors = std::move(actors)](shard_id, const forwarded_command& command, auto respond) {
            // Decline a command that is addressed to the leader of another Raft term. Such a command can arrive here, because the request
            // layer learns of a new term before the old term's actors are stopped.
            respond.origin().term == term ? execute(*actors, command, std::move(respond)) : respond.decline();
          },
          std::bind_front(&command_forwarder::read_command, this));
}

void command_forwarder::stop_serving() {
  if (server_) server_->stop_handling();
  std::shared_ptr<shard_facade> former;
  const lock_guard lock(mutex_);
  std::swap(former, here_);
  if (former) stopped_serving_ms_ = time_.steady_ms();
}

void command_forwarder::actors_ended() {
  stop_serving();
  server_.reset();
}

forwarded_command command_forwarder::read_command(std::string_view bytes) const {
  auto command = forwarded_command::decode(bytes, types_);
  if (!command.unreadable.empty()) return command;
  auto& r = command.request;
  if (const auto* const context = system_.receiver_of(r.command.type()); context != nullptr && context->id == command.context)
    r.context = context->index;
  else
    command.unreadable = "the receiving context does not handle the command '" + std::string(r.command.type().name) + "'";
  return command;
}

void command_forwarder::execute(shard_facade& actors, const forwarded_command& command, actors::responder<forwarded_response> respond) {
  if (!command.unreadable.empty()) {
    const auto why = rejection::outcome_unknown(
        "The shard's leader runs another version of the program, and cannot read this request: " + command.unreadable +
        ". Send the request again when all nodes are upgraded. The leader could not look up its idempotency key");
    return respond({{why, {}, false}});
  }
  auto request = command.request;  // copied, because the request layer keeps the original for the next leader
  const auto& origin = respond.origin();
  request.time_limit = std::chrono::milliseconds(origin.time_left_ms);
  if (origin.needs_key && !request.idempotency) request.idempotency = key_of(origin);
  // A shard that is recovering from a loss of data may have lost the idempotency key.
  const bool may_lack_key = command.request.idempotency && !actors.ready();
  actors.ask(std::move(request), [weak = weak_from_this(), may_lack_key, respond = std::move(respond)](command_response a) {
    if (const auto self = lost_its_leader(a) ? weak.lock() : nullptr; self && !self->is_serving_in(respond.origin().term))
      return respond.decline(completion_of(a.rejected));
    if (may_lack_key && is_rejected_as(a, rejection_kind::stopped)) mark_outcome_unknown(a);
    respond({std::move(a)});
  });
}

// Whether the local actors of `term` still work. When this node loses the leadership, the actors' journal fails shortly before the node
// learns of the loss. If the actors reject a command in that interval, the forwarder does not pass the rejection on. It declines the
// request instead, which makes the request layer send the command to the next leader.
bool command_forwarder::is_serving_in(std::uint64_t term) const {
  unique_lock lock(mutex_);
  const auto here = term_ == term ? here_ : nullptr;
  lock.unlock();
  return here && here->live();
}

leadership command_forwarder::leader() const {
  unique_lock lock(mutex_);
  if (here_) return {layer_.node(), here_};
  lock.unlock();
  auto node = route_.leader().node;
  return {node == layer_.node() ? std::string() : std::move(node), nullptr};
}

std::optional<std::int64_t> command_forwarder::lost_leader_ms() const {
  const auto of_any_node = route_.leader_lost_ms();
  const lock_guard lock(mutex_);
  return std::max(of_any_node, stopped_serving_ms_);
}

bool command_forwarder::has_just_lost_leader() const {
  const auto lost_ms = lost_leader_ms();
  return lost_ms && time_.steady_ms() - *lost_ms < next_leader_within_ms;
}

}  // namespace crema::cluster
