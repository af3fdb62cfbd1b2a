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
  return {rejection_kind::stopped, "No node leads, as a majority of them cannot be reached. Nothing was done.", {}, 1000};
}

}  // namespace

command_desk::command_desk(const system_declaration& system, const actors::clock& time, std::uint64_t seed, sender send)
    : system_(system),
      types_(system.catalog()),
      time_(time),
      send_(std::move(send)),
      life_(actors::random_source(seed).next()),
      numbers_(seed) {}

leadership command_desk::leader() const {
  const std::lock_guard lock(mutex_);
  return leader_;
}

bool command_desk::has_just_lost_leader() const {
  const std::lock_guard lock(mutex_);
  return lost_leader_ms_ && time_.steady_ms() - *lost_leader_ms_ < next_leader_within_ms;
}

void command_desk::ask(command_request request, answer_handler on_answer) {
  std::uint64_t number = 0;
  {
    const std::lock_guard lock(mutex_);
    number = ++numbers_;
    const auto deadline_ms = time_.steady_ms() + request.time_limit.count();
    waiting_.emplace(number, waiting{std::move(request), std::move(on_answer), deadline_ms});
  }
  pass_on(number);
}

void command_desk::set_leader(leadership now) {
  std::vector<std::uint64_t> numbers;
  {
    const std::lock_guard lock(mutex_);
    if (now.node.empty() && !leader_.node.empty()) lost_leader_ms_ = time_.steady_ms();
    leader_ = std::move(now);
    for (const auto& [number, w] : waiting_)
      if (!w.is_here) numbers.push_back(number);
  }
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
  leadership to;
  command_request request;
  {
    const std::lock_guard lock(mutex_);
    const auto at = waiting_.find(number);
    if (at == waiting_.end() || at->second.is_here || leader_.node.empty()) return;
    auto& w = at->second;
    to = leader_;
    w.is_here = to.here != nullptr;
    if (!w.is_here) {
      w.left_process = true;
      w.sent_ms = time_.steady_ms();
      if (!w.request.idempotency) w.request.idempotency = key_of(number);
    }
    request = w.request;
    request.time_limit = std::chrono::milliseconds(std::max<std::int64_t>(1, w.deadline_ms - time_.steady_ms()));
  }
  if (!to.here) return send_(to.node, encode(forwarded_command{number, std::move(request)}));
  to.here->ask(std::move(request), [weak = weak_from_this(), number, term = to.term](command_answer a) {
    if (const auto self = weak.lock()) self->take_answer(number, term, std::move(a));
  });
}

void command_desk::take_answer(std::uint64_t number, std::uint64_t term, command_answer answer) {
  answer_handler tell;
  bool must_wait = false;
  {
    const std::lock_guard lock(mutex_);
    const auto at = waiting_.find(number);
    if (at == waiting_.end()) return;
    auto& w = at->second;
    w.is_here = false;
    const bool may_repeat = lost_its_leader(answer) && (answer.refused->kind == rejection_kind::stopped || w.request.idempotency);
    must_wait = leader_.leads_here_in(term);  // for the next leader, or the next tick
    if (!may_repeat || leader_.works_here_in(term)) {
      tell = std::move(w.on_answer);
      waiting_.erase(at);
    }
  }
  if (tell)
    tell(std::move(answer));
  else if (!must_wait)
    pass_on(number);
}

void command_desk::node_ended() {
  std::vector<std::uint64_t> numbers;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [number, w] : waiting_)
      if (w.is_here) numbers.push_back(number);
  }
  const rejection lost{rejection_kind::outcome_unknown, "The node lost its lead; whether this was carried out is not known.", {}, 1000};
  for (const auto number : numbers) take_answer(number, 0, {lost, {}, false});
}

void command_desk::take_answer(forwarded_answer a) {
  answer_handler tell;
  {
    const std::lock_guard lock(mutex_);
    const auto at = waiting_.find(a.number);
    if (at == waiting_.end()) return;  // it was sent twice
    if (a.not_leading) {
      at->second.sent_ms = 0;  // by the next tick, if not to the next leader before
      return;
    }
    tell = std::move(at->second.on_answer);
    waiting_.erase(at);
  }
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
  std::vector<std::pair<answer_handler, bool>> late;
  std::vector<std::uint64_t> again;
  {
    const std::lock_guard lock(mutex_);
    for (auto at = waiting_.begin(); at != waiting_.end();) {
      auto& w = at->second;
      if (!w.is_here && now_ms >= w.deadline_ms) {
        late.emplace_back(std::move(w.on_answer), w.left_process);
        at = waiting_.erase(at);
        continue;
      }
      if (!w.is_here && now_ms - w.sent_ms >= send_again_after_ms) again.push_back(at->first);
      ++at;
    }
  }
  for (const auto& [tell, may_be_done] : late) tell({too_late(may_be_done), {}, false});
  std::sort(again.begin(), again.end());
  for (const auto number : again) pass_on(number);
}

}  // namespace crema::cluster
