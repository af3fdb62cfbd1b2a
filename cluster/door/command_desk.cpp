#include "cluster/door/command_desk.hpp"

#include <algorithm>
#include <utility>

namespace crema::cluster {

namespace {

constexpr std::int64_t send_again_after_ms = 500;
constexpr std::int64_t next_leader_within_ms = 1000;

// The node that was asked has ended, or lost its term. It says whether the command may have been carried out.
bool lost_its_leader(const command_answer& a) noexcept {
  return a.refused && (a.refused->kind == rejection_kind::stopped || a.refused->kind == rejection_kind::outcome_unknown);
}

rejection too_late(bool may_be_done) {
  if (may_be_done)
    return {rejection_kind::outcome_unknown,
            "The node that leads did not answer in time; whether this was carried out is not known.",
            {},
            1000};
  return rejection::stopped("No node leads, as a majority of them cannot be reached. Nothing was done.");
}

}  // namespace

command_desk::command_desk(const system_declaration& system, const actors::clock& time, std::uint64_t seed, sender send)
    : system_(system),
      types_(system.catalog()),
      time_(time),
      send_(std::move(send)),
      life_(actors::random_source(seed).next()),
      waiting_(seed) {}

leadership command_desk::leader() const {
  const std::lock_guard lock(mutex_);
  return leader_;
}

bool command_desk::has_just_lost_leader() const {
  const std::lock_guard lock(mutex_);
  return lost_leader_ms_ && time_.steady_ms() - *lost_leader_ms_ < next_leader_within_ms;
}

void command_desk::ask(command_request request, answer_handler on_answer) {
  std::unique_lock lock(mutex_);
  const auto deadline_ms = time_.steady_ms() + request.time_limit.count();
  const auto number = waiting_.add({std::move(request), std::move(on_answer), deadline_ms});
  lock.unlock();
  pass_on(number);
}

void command_desk::set_leader(leadership now) {
  std::unique_lock lock(mutex_);
  if (now.node.empty() && !leader_.node.empty()) lost_leader_ms_ = time_.steady_ms();
  leader_ = std::move(now);
  auto numbers = waiting_.numbers_if([](const waiting& w) { return !w.is_here; });
  lock.unlock();
  std::sort(numbers.begin(), numbers.end());  // as they came
  for (const auto number : numbers) pass_on(number);
}

// One after the other, so that they lie side by side on disk: random ones would each change a page of their own, on every replica.
idempotency_key command_desk::key_of(std::uint64_t number) const {
  idempotency_key k;
  for (std::size_t b = 0; b < 8; ++b) {
    k.key[b] = static_cast<std::uint8_t>(life_ >> (56 - 8 * b));
    k.key[8 + b] = static_cast<std::uint8_t>(number >> (56 - 8 * b));
  }
  return k;
}

void command_desk::pass_on(std::uint64_t number) {
  std::unique_lock lock(mutex_);
  auto* const w = waiting_.find(number);
  if (w == nullptr || w->is_here || leader_.node.empty()) return;
  const auto to = leader_;
  w->is_here = to.here != nullptr;
  if (!w->is_here) {
    w->left_process = true;
    w->sent_ms = time_.steady_ms();
    if (!w->request.idempotency) w->request.idempotency = key_of(number);
  }
  auto request = w->request;
  request.time_limit = std::chrono::milliseconds(std::max<std::int64_t>(1, w->deadline_ms - time_.steady_ms()));
  lock.unlock();
  if (!to.here) return send_(to.node, encode(forwarded_command{number, std::move(request)}));
  to.here->ask(std::move(request), [weak = weak_from_this(), number, term = to.term](command_answer a) {
    if (const auto self = weak.lock()) self->take_answer(number, term, std::move(a));
  });
}

void command_desk::take_answer(std::uint64_t number, std::uint64_t term, command_answer answer) {
  std::unique_lock lock(mutex_);
  auto* const w = waiting_.find(number);
  if (w == nullptr) return;
  w->is_here = false;
  const bool may_repeat = lost_its_leader(answer) && (answer.refused->kind == rejection_kind::stopped || w->request.idempotency);
  const bool must_wait = leader_.leads_here_in(term);  // for the next leader, or the next tick
  const auto tell = !may_repeat || leader_.works_here_in(term) ? waiting_.take(number).on_answer : nullptr;
  lock.unlock();
  if (tell)
    tell(std::move(answer));
  else if (!must_wait)
    pass_on(number);
}

void command_desk::node_ended() {
  std::unique_lock lock(mutex_);
  const auto numbers = waiting_.numbers_if([](const waiting& w) { return w.is_here; });
  lock.unlock();
  const rejection lost{rejection_kind::outcome_unknown, "The node lost its lead; whether this was carried out is not known.", {}, 1000};
  for (const auto number : numbers) take_answer(number, 0, {lost, {}, false});
}

void command_desk::take_answer(forwarded_answer a) {
  std::unique_lock lock(mutex_);
  auto* const w = waiting_.find(a.number);
  if (w == nullptr) return;  // it was sent twice
  if (a.not_leading) {
    w->sent_ms = 0;  // by the next tick, if not to the next leader before
    return;
  }
  const auto tell = waiting_.take(a.number).on_answer;
  lock.unlock();
  tell(std::move(a.answer));
}

void command_desk::receive(const std::string& node, std::string_view message) {
  auto received = decode_forwarded(message, types_);
  if (auto* answer = std::get_if<forwarded_answer>(&received)) return take_answer(std::move(*answer));
  auto& command = std::get<forwarded_command>(received);
  const auto& r = command.request;
  if (r.context >= system_.contexts.size() || system_.contexts[r.context].handler_of(r.command.type()) == nullptr || !r.idempotency)
    throw decode_error("a door sent a command that its context does not take");
  serve(node, std::move(command));
}

void command_desk::serve(const std::string& node, forwarded_command command) {
  const auto now = leader();
  const auto number = command.number;
  if (!now.here) return send_(node, encode(forwarded_answer{number, true}));
  now.here->ask(std::move(command.request), [weak = weak_from_this(), node, number, term = now.term](command_answer a) {
    const auto self = weak.lock();
    if (!self) return;
    const bool lost = lost_its_leader(a) && !self->leader().works_here_in(term);
    self->send_(node, encode(forwarded_answer{number, lost, std::move(a)}));
  });
}

void command_desk::tick() {
  const auto now_ms = time_.steady_ms();
  std::unique_lock lock(mutex_);
  auto again = waiting_.numbers_if(
      [&](const waiting& w) { return !w.is_here && (now_ms >= w.deadline_ms || now_ms - w.sent_ms >= send_again_after_ms); });
  if (again.empty()) return;
  const auto late = waiting_.take_if([&](const waiting& w) { return !w.is_here && now_ms >= w.deadline_ms; });
  lock.unlock();
  for (const auto& w : late) w.on_answer({too_late(w.left_process), {}, false});
  std::sort(again.begin(), again.end());
  for (const auto number : again) pass_on(number);
}

}  // namespace crema::cluster
