#include "cluster/facade/command_forwarder.hpp"

#include <algorithm>
#include <utility>
#include "core/encoding/codec.hpp"

namespace crema::cluster {

namespace {

constexpr std::int64_t next_leader_within_ms = 1000;

bool is_refused_as(const command_response& a, rejection_kind kind) noexcept { return a.refused && a.refused->kind == kind; }

// The node that was asked has ended, or lost its term. It says whether the command may have been carried out.
bool lost_its_leader(const command_response& a) noexcept {
  return is_refused_as(a, rejection_kind::stopped) || is_refused_as(a, rejection_kind::outcome_unknown);
}

void doubt_outcome(command_response& a) {
  a.refused = rejection::outcome_unknown(a.refused->detail + " An earlier attempt may have arrived");
}

std::string_view cause_of(const actors::call_failure& failure) noexcept {
  switch (failure.why) {
    case actors::call_failure::reason::abandoned: return "The client closed its connection before a leader was known";
    case actors::call_failure::reason::lost: return "The node lost its leadership";
    default: return "No leader answered in time";
  }
}

// Sequential, so that keys are adjacent on disk. Random keys would each dirty a separate page on every replica.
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
  auto done = [tell = std::move(on_answer), before = progress_before(request),
               has_key = options.has_key](const actors::call_result<forwarded_response>& r) {
    if (r.response == nullptr) return tell({without_leader(cause_of(r.failure), either(before, r.failure.progress)), {}, false});
    auto& answer = r.response->answer;
    // A recovery may have lost the key of an earlier attempt. The shard is then stopped, and afterwards that transaction is fenced.
    const bool may_have_lost_key =
        is_refused_as(answer, rejection_kind::stopped) || (!has_key && is_refused_as(answer, rejection_kind::fenced));
    if (may_have_lost_key && r.earlier != completion::not_done) doubt_outcome(answer);
    answer.replayed = answer.replayed && has_key;  // a caller without a key gets its first answer
    tell(std::move(answer));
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
            // The layer learns of a new term before these actors are told to end.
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
    command.unreadable = "its context does not handle '" + std::string(r.command.type().name) + "'";
  return command;
}

void command_forwarder::execute(shard_facade& actors, const forwarded_command& command, actors::responder<forwarded_response> respond) {
  if (!command.unreadable.empty()) {
    const auto why = rejection::outcome_unknown("The leader runs another version, which cannot handle this request: " + command.unreadable +
                                                ". Send it again when all nodes are upgraded. Its key was not looked up");
    return respond({{why, {}, false}});
  }
  auto request = command.request;  // the layer keeps the original for the next leader
  const auto& origin = respond.origin();
  request.time_limit = std::chrono::milliseconds(origin.time_left_ms);
  if (origin.needs_key && !request.idempotency) request.idempotency = key_of(origin);
  const bool may_lack_key = command.request.idempotency && !actors.ready();  // a shard that is recovering may have lost the key
  actors.ask(std::move(request), [weak = weak_from_this(), may_lack_key, respond = std::move(respond)](command_response a) {
    if (const auto self = lost_its_leader(a) ? weak.lock() : nullptr; self && !self->is_serving_in(respond.origin().term))
      return respond.decline(completion_of(a.refused));
    if (may_lack_key && is_refused_as(a, rejection_kind::stopped)) doubt_outcome(a);
    respond({std::move(a)});
  });
}

// The journal fails shortly before the loss of leadership is known here. Commands that are rejected in between go to the next leader.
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
