#include "cluster/facade/command_forwarder.hpp"

#include <algorithm>
#include <utility>
#include "core/encoding/codec.hpp"

namespace crema::cluster {

namespace {

constexpr std::int64_t send_again_after_ms = 500;
constexpr std::int64_t next_leader_within_ms = 1000;

// The node that was asked has ended, or lost its term. It says whether the command may have been carried out.
bool lost_its_leader(const command_response& a) noexcept {
  return a.refused && (a.refused->kind == rejection_kind::stopped || a.refused->kind == rejection_kind::outcome_unknown);
}

}  // namespace

rejection without_leader(std::string_view cause, completion progress) {
  if (progress == completion::not_done) return rejection::stopped(std::string(cause).append(". Nothing was done."));
  return rejection::outcome_unknown(cause);
}

command_forwarder::command_forwarder(const system_declaration& system, const actors::clock& time, std::uint64_t seed, sender send)
    : system_(system),
      types_(system.catalog()),
      time_(time),
      send_(std::move(send)),
      life_(actors::random_source(seed).next()),
      waiting_(seed) {}

leadership command_forwarder::leader() const {
  const lock_guard lock(mutex_);
  return leader_;
}

bool command_forwarder::has_had_leader() const {
  const lock_guard lock(mutex_);
  return lost_leader_ms_.has_value();
}

bool command_forwarder::has_just_lost_leader() const {
  const lock_guard lock(mutex_);
  return lost_leader_ms_ && time_.steady_ms() - *lost_leader_ms_ < next_leader_within_ms;
}

bool command_forwarder::has_commands_here() const {
  const lock_guard lock(mutex_);
  return !waiting_.numbers_if([](const waiting& w) { return w.is_here && !w.request.idempotency; }).empty();
}

void command_forwarder::ask(command_request request, response_handler on_answer) {
  unique_lock lock(mutex_);
  const auto deadline_ms = time_.steady_ms() + request.time_limit.count();
  const auto progress = progress_before(request);
  const bool has_key = request.idempotency.has_value();
  const auto number = waiting_.add({std::move(request), std::move(on_answer), deadline_ms, progress, has_key});
  lock.unlock();
  pass_on(number);
}

void command_forwarder::set_leader(leadership now) {
  unique_lock lock(mutex_);
  if (now.node.empty() && !leader_.node.empty()) lost_leader_ms_ = time_.steady_ms();
  leader_ = std::move(now);
  const auto abandoned = waiting_.take_if([](const waiting& w) { return w.term == 0 && w.request.client && w.request.client->has_gone(); });
  auto numbers = waiting_.numbers_if([](const waiting& w) { return !w.is_here; });
  lock.unlock();
  for (const auto& w : abandoned)
    w.on_answer({without_leader("The client closed its connection before a leader was known", w.progress), {}, false});
  std::sort(numbers.begin(), numbers.end());  // as they came
  for (const auto number : numbers) pass_on(number);
}

// Sequential, so that keys are adjacent on disk. Random keys would each dirty a separate page on every replica.
idempotency_key command_forwarder::key_of(std::uint64_t number) const {
  idempotency_key k;
  for (std::size_t b = 0; b < 8; ++b) {
    k.key[b] = static_cast<std::uint8_t>(life_ >> (56 - 8 * b));
    k.key[8 + b] = static_cast<std::uint8_t>(number >> (56 - 8 * b));
  }
  return k;
}

void command_forwarder::pass_on(std::uint64_t number) {
  unique_lock lock(mutex_);
  auto* const w = waiting_.find(number);
  if (w == nullptr || w->is_here || leader_.node.empty() || leader_.term < w->term) return;
  if (w->term == 0 && time_.steady_ms() > w->deadline_ms) return;  // it has not begun and cannot finish, so tick() refuses it
  const auto to = leader_;
  w->term = to.term;
  w->is_here = to.here != nullptr;
  if (!w->is_here) {
    w->progress = completion::unknown;
    w->sent_ms = time_.steady_ms();
    if (!w->request.idempotency) w->request.idempotency = key_of(number);
  }
  auto request = w->request;
  request.time_limit = std::chrono::milliseconds(std::max<std::int64_t>(1, w->deadline_ms - time_.steady_ms()));
  const auto oldest_open = waiting_.oldest();
  lock.unlock();
  const auto context = types_.contexts[request.context];
  if (!to.here) return send_(to.node, encode(forwarded_command{{life_, number}, to.term, oldest_open, std::move(request), context}));
  to.here->ask(std::move(request), [weak = weak_from_this(), number, term = to.term](command_response a) {
    if (const auto self = weak.lock()) self->receive_response(number, term, std::move(a));
  });
}

void command_forwarder::receive_response(std::uint64_t number, std::uint64_t term, command_response answer) {
  unique_lock lock(mutex_);
  auto* const w = waiting_.find(number);
  if (w == nullptr) return;
  w->is_here = false;
  w->progress = either(w->progress, completion_of(answer.refused));
  const bool may_repeat = w->progress == completion::not_done || w->request.idempotency;
  if (!lost_its_leader(answer) || leader_.is_serving_in(term) || !may_repeat) return respond_to_caller(lock, number, std::move(answer));
  const bool must_wait = leader_.is_leader_in(term);  // for the next leader, or the next tick
  lock.unlock();
  if (!must_wait) pass_on(number);
}

void command_forwarder::node_ended() {
  unique_lock lock(mutex_);
  served_.drop_unanswered();
  const auto numbers = waiting_.numbers_if([](const waiting& w) { return w.is_here; });
  lock.unlock();
  for (const auto number : numbers) receive_response(number, 0, {rejection::outcome_unknown("The node lost its leadership"), {}, false});
}

void command_forwarder::receive_response(forwarded_response a) {
  unique_lock lock(mutex_);
  auto* const w = waiting_.find(a.number);
  if (w == nullptr) return;  // it was sent twice
  last_response_ms_ = time_.steady_ms();
  answered_up_to_ms_ = std::max(answered_up_to_ms_, w->sent_ms);
  const bool is_done = !a.not_leading && !a.answer.refused;
  if (!is_done && a.term != w->term) return;  // a later attempt may still be carried out
  if (!a.not_leading) return respond_to_caller(lock, a.number, std::move(a.answer));
  w->sent_ms = 0;  // by the next tick, if not to the next leader before
}

void command_forwarder::respond_to_caller(unique_lock& lock, std::uint64_t number, command_response answer) {
  const auto w = waiting_.take(number);
  lock.unlock(mutex_);
  answer.replayed = answer.replayed && w.has_callers_key;  // a caller without a key gets its first answer
  w.on_answer(std::move(answer));
}

void command_forwarder::receive(const std::string& node, std::string_view message) {
  auto received = decode_forwarded(message, types_);
  if (auto* answer = std::get_if<forwarded_response>(&received)) return receive_response(std::move(*answer));
  auto& command = std::get<forwarded_command>(received);
  if (command.unreadable.empty()) {
    auto& r = command.request;
    if (!r.idempotency) throw decode_error("a node sent a command without a key");
    if (const auto* const context = system_.receiver_of(r.command.type()); context != nullptr && context->id == command.context)
      r.context = context->index;
    else
      command.unreadable = "its context does not handle '" + std::string(r.command.type().name) + "'";
  }
  serve(node, std::move(command));
}

void command_forwarder::serve(const std::string& node, forwarded_command command) {
  const auto id = command.id;
  const auto term = command.term;
  unique_lock lock(mutex_);
  const auto here = leader_.is_leader_in(term) ? leader_.here : nullptr;
  auto seen = here ? served_.receive(term, id, command.oldest_open) : client_sessions::arrival();
  lock.unlock();
  if (!here) return send_(node, encode(forwarded_response{id.number, term, true}));
  if (seen.answer) return send_(node, std::move(*seen.answer));
  if (!command.unreadable.empty()) {
    const auto why = rejection::outcome_unknown("The leader runs another version, which cannot handle this request: " + command.unreadable +
                                                ". Send it again when all nodes are upgraded. Its key was not looked up");
    return send_(node, encode(forwarded_response{id.number, term, false, {why, {}, false}}));
  }
  if (!seen.is_new) return;
  here->ask(std::move(command.request), [weak = weak_from_this(), node, id, term](command_response a) {
    const auto self = weak.lock();
    if (!self) return;
    const bool lost = lost_its_leader(a) && !self->leader().is_serving_in(term);
    auto message = encode(forwarded_response{id.number, term, lost, std::move(a)});
    {
      const lock_guard completing(self->mutex_);
      self->served_.complete(term, id, lost ? std::nullopt : std::optional(message));
    }
    self->send_(node, std::move(message));
  });
}

// A leader that is still answering earlier commands has a queue, and sending this one again would only add to its load. So a command counts
// as lost only if a later one was answered or the leader is silent, as in RACK (RFC 8985).
bool command_forwarder::may_be_lost(const waiting& w, std::int64_t now_ms) const {
  return now_ms - w.sent_ms >= send_again_after_ms &&
         (w.sent_ms < answered_up_to_ms_ || w.sent_ms == 0 || now_ms - last_response_ms_ >= send_again_after_ms);
}

void command_forwarder::tick() {
  const auto now_ms = time_.steady_ms();
  unique_lock lock(mutex_);
  auto again = waiting_.numbers_if([&](const waiting& w) {
    mutex_.assume_held();
    return !w.is_here && (now_ms >= w.deadline_ms || may_be_lost(w, now_ms));
  });
  if (again.empty()) return;
  const auto late = waiting_.take_if([&](const waiting& w) { return !w.is_here && now_ms >= w.deadline_ms; });
  lock.unlock();
  for (const auto& w : late) w.on_answer({without_leader("No leader answered in time", w.progress), {}, false});
  std::sort(again.begin(), again.end());
  for (const auto number : again) pass_on(number);
}

}  // namespace crema::cluster
