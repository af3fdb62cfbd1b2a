#include "actors/messaging/timer_gate.hpp"

#include <algorithm>
#include <set>

#include "core/base/telemetry/log.hpp"
#include "core/declaration/microservices.hpp"

namespace crema::actors {

void timer_gate::request(const timer_clearance& wanted) {
  auto& r = rounds_[wanted.context];
  if (r.wanted) return;
  r = {++last_round_, wanted, {}};
  for (const auto sender : shared_.locations.senders_to(shared_.system.contexts[wanted.context])) r.awaited[sender];
  ask(wanted.context, r);
  proceed();
}

// A later answer can be lower, if an operator has dropped the message.
void timer_gate::take_answer(shard_id from, const outbox_inquiry& answer) {
  silence_.erase(from);
  for (auto& [context, r] : rounds_)
    if (const auto sender = r.awaited.find(from); sender != r.awaited.end() && answer.session == session_ && answer.round == r.number)
      sender->second = std::min(answer.last, sender->second.value_or(answer.last));
  proceed();
}

void timer_gate::proceed() {
  for (auto& [context, r] : rounds_) {
    std::erase_if(r.awaited, [this, id = shared_.types.contexts[context]](const auto& sender) {
      return sender.second && *sender.second <= arrived_(sender.first, id);
    });
    if (r.wanted && std::ranges::all_of(r.awaited, [this](const auto& sender) { return is_unreachable(sender.first); }))
      send_to(shared_.directory.timers.get(), *std::exchange(r.wanted, std::nullopt));
  }
  std::erase_if(rounds_, [](const auto& of_context) { return of_context.second.awaited.empty(); });
}

void timer_gate::ask_again() {
  std::set<shard_id> senders;
  for (const auto& [context, r] : rounds_) {
    for (const auto& sender : r.awaited) senders.insert(sender.first);
    ask(context, r);
  }
  for (const auto sender : senders)
    if ((silence_[sender] += ask_every) == patience)
      telemetry::log(telemetry::level::warn, "timers fire without waiting for the messages of a shard that does not answer",
                     {{"shard", describe_shard(shared_.system, {sender, shared_.settings.place.shards})}});
  proceed();
}

void timer_gate::answer(shard_id to, outbox_inquiry question) const {
  question.is_answer = true;
  const auto& contexts = shared_.system.contexts;
  // A context of a newer version has no messages here.
  if (const auto receiver = std::ranges::find(contexts, question.receiver, &context_declaration::id); receiver != contexts.end()) {
    const auto prefix = storage::lane_prefix(storage::lane_to_shard(receiver->index, to), shared_.types);
    const auto now = shared_.store.read();
    if (const auto at = now->open(storage::table::outbox); at->seek_before(storage::after_prefix(prefix)) && at->key().starts_with(prefix))
      question.last = storage::parse_outbox_key(at->key(), shared_.types).id;
  }
  shared_.send_to_shard({shared_.settings.place.shard, to, outbox_inquiry::context, {}, question.encode()});
}

void timer_gate::ask(std::uint16_t context, const round& r) const {
  const auto question = outbox_inquiry{false, session_, r.number, shared_.types.contexts[context]}.encode();
  for (const auto& sender : r.awaited)
    shared_.send_to_shard({shared_.settings.place.shard, sender.first, outbox_inquiry::context, {}, question});
}

// Right after the start, a shard that seems to be down may be starting, too.
bool timer_gate::is_unreachable(shard_id sender) const {
  const auto silent = silence_.find(sender);
  return (silent != silence_.end() && silent->second >= patience) ||
         (shared_.is_shard_down(sender) && shared_.time.steady_ms() - began_ms_ >= patience.count());
}

}  // namespace crema::actors
