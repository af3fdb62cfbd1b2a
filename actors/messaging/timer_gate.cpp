#include "actors/messaging/timer_gate.hpp"

#include <algorithm>
#include <set>

#include "core/base/telemetry/log.hpp"
#include "core/declaration/microservices.hpp"

namespace crema::actors {

void timer_gate::request(const timer_clearance& wanted) {
  if (const auto earlier = rounds_.find(wanted.context); earlier != rounds_.end() && earlier->second.wanted) return;
  rounds_.erase(wanted.context);
  auto& r = rounds_.emplace(wanted.context, round{{&shared_.network, owner_}, wanted}).first->second;
  for (const auto sender : shared_.locations.senders_to(shared_.system.contexts[wanted.context])) {
    r.awaited[sender];
    r.inquiries.send(sender, {shared_.types.contexts[wanted.context]});
  }
  proceed();
}

// A sending shard is polled until the last message in its outbox has arrived here, for two reasons. First, its responses show that it is
// still available. Second, an operator may drop the awaited message, and the next response then names an earlier message to wait for.
void timer_gate::handle_response(const response_to<outbox_inquiry>& answer) {
  unresponsive_for_.erase(answer.from);
  for (auto& [context, r] : rounds_) {
    if (!r.inquiries.accept(answer)) continue;
    auto& last = r.awaited.at(answer.from);
    last = std::min(answer.what.last, last.value_or(answer.what.last));
    if (const auto id = shared_.types.contexts[context]; arrived_(answer.from, id) < *last) r.inquiries.poll(answer.from, {id});
  }
  proceed();
}

void timer_gate::proceed() {
  for (auto& [context, r] : rounds_) {
    std::erase_if(r.awaited, [this, &inquiries = r.inquiries, id = shared_.types.contexts[context]](const auto& sender) {
      const bool has_arrived = sender.second && *sender.second <= arrived_(sender.first, id);
      if (has_arrived) inquiries.cancel(sender.first);
      return has_arrived;
    });
    if (r.wanted && std::ranges::all_of(r.awaited, [this](const auto& sender) { return is_unreachable(sender.first); }))
      send_to(shared_.directory.timers.get(), *std::exchange(r.wanted, std::nullopt));
  }
  std::erase_if(rounds_, [](const auto& of_context) { return of_context.second.awaited.empty(); });
}

void timer_gate::check_timeouts() {
  std::set<shard_id> senders;
  for (const auto& [context, r] : rounds_)
    for (const auto& sender : r.awaited) senders.insert(sender.first);
  for (const auto sender : senders)
    if ((unresponsive_for_[sender] += check_interval) == sender_timeout)
      telemetry::log(telemetry::level::warn,
                     "a shard does not answer, so timers now fire without waiting for earlier messages from that shard",
                     {{"shard", describe_shard(shared_.system, {sender, shared_.settings.place.shards})}});
  proceed();
}

outbox_end timer_gate::answer(shard_id requester, const outbox_inquiry& question) const {
  const auto& contexts = shared_.system.contexts;
  // A context that only a newer version declares has no messages in this shard.
  if (const auto receiver = std::ranges::find(contexts, question.receiver, &context_declaration::id); receiver != contexts.end()) {
    const auto prefix = storage::queue_prefix(storage::queue_to_shard(receiver->index, requester), shared_.types);
    const auto now = shared_.store.read();
    if (const auto at = now->open(storage::table::outbox); at->seek_before(storage::after_prefix(prefix)) && at->key().starts_with(prefix))
      return {storage::parse_outbox_key(at->key(), shared_.types).id};
  }
  return {};
}

// Whether timers should stop waiting for the shard `sender`. They stop if `sender` has not responded for `sender_timeout`, or is known to
// be down. Being down does not count during the first `sender_timeout` after this shard's start, because the whole cluster may be starting.
bool timer_gate::is_unreachable(shard_id sender) const {
  const auto silent = unresponsive_for_.find(sender);
  return (silent != unresponsive_for_.end() && silent->second >= sender_timeout) ||
         (shared_.network.is_down(sender) && shared_.time.steady_ms() - began_ms_ >= sender_timeout.count());
}

}  // namespace crema::actors
