#include "kernel/ask_sender.hpp"

#include <algorithm>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "kernel/probes.hpp"

namespace crema::kernel {

message ask_sender::send(remote_ask_ptr ask, std::uint64_t server, std::uint64_t epoch, std::int64_t now_ms) {
  assert_that(epoch != 0 && server != 0, "an ask leaves only after its leader has committed a record, and for a known server");
  const ask_id id{epoch, ++last_number_};
  return transmit(id, sent_.emplace(id, sent_ask{std::move(ask), server}).first->second, now_ms);
}

message ask_sender::transmit(ask_id id, sent_ask& sent, std::int64_t now_ms) {
  sent.sent_ms = now_ms;
  const auto left_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(0, sent.ask->deadline_ms - now_ms));
  return {message::kind::ask, sent.ask->transaction->id, left_ms, id, sent.server, sent.ask->body};
}

void ask_sender::decline(remote_ask_ptr ask, setback why) { declined_.emplace_back(std::move(ask), why); }

remote_ask_ptr ask_sender::on_response(const message& m, effects& out) {
  using enum message::kind;
  assert_that(m.is == reply || m.is == early_reply || m.is == retry, "only a response ends an ask");
  if (m.is != early_reply) end_vote(m.ask, m.is == reply ? setback::none : m.setback(), out);
  auto found = sent_.extract(m.ask);
  if (!found) return nullptr;
  auto& sent = found.mapped();
  if (m.is == retry) {
    decline(std::move(sent.ask), m.setback());
  } else if (m.is == early_reply) {
    ++sent.ask->transaction->awaited_votes;
    votes_.emplace(m.ask, awaited_vote{sent.ask->transaction, sent.ask->to, sent.server, sent.sent_ms, sent.ask->deadline_ms});
  }
  return std::move(sent.ask);
}

// Without the vote, the participant's intents may be lost.
void ask_sender::end_vote(ask_id of, setback if_missing, effects& out) {
  const auto ended = votes_.extract(of);
  if (!ended) return;
  auto& t = *ended.mapped().transaction;
  assert_that(t.awaited_votes > 0, "each awaited vote ends once");
  if (if_missing != setback::none) reach(probe::vote_lost);
  t.note(if_missing);
  if (--t.awaited_votes == 0) out.has_complete_votes = true;
}

// The ask server has already received an ask whose vote is overdue, so that ask is resent without its body. If the vote was lost, the
// server answers with `retry`.
ask_sender::effects ask_sender::on_resend_timer(std::int64_t now_ms) {
  effects out;
  const auto is_due = [&](std::int64_t sent_ms) { return now_ms - sent_ms >= resend_interval.count(); };
  for (auto& [id, sent] : sent_)
    if (is_due(sent.sent_ms)) out.messages.push_back({sent.ask->to, transmit(id, sent, now_ms)});
  for (auto& [id, vote] : votes_) {
    if (!is_due(vote.sent_ms)) continue;
    vote.sent_ms = now_ms;
    out.messages.push_back({vote.from, {message::kind::ask, vote.transaction->id, 0, id, vote.server}});
  }
  return out;
}

// While a participant's shard restarts, the transaction waits by aborting and running again. In this way it does not hold locks or bulkhead
// slots for long, and only the coordinator's deadline limits the wait.
ask_failure ask_sender::failure_of(const remote_ask& ask, std::int64_t now_ms, shard_health health) {
  constexpr std::int64_t wait_for_restart_ms = 100;
  if (!ask.transaction->is_open()) return ask_failure::transaction_ended;
  if (health == shard_health::unreachable) return ask_failure::unreachable;
  if (health == shard_health::up) return now_ms >= ask.deadline_ms ? ask_failure::timed_out : ask_failure::none;
  const auto time_ms = ask.deadline_ms - ask.since_ms;
  if (now_ms - ask.since_ms < std::min(wait_for_restart_ms, time_ms / 2)) return ask_failure::none;
  if (time_ms > 2 * timeout_interval.count()) ask.transaction->note(setback::restart);
  return ask_failure::restarting;
}

ask_sender::effects ask_sender::on_timeouts(std::int64_t now_ms, const health_of& health) {
  effects out;
  for (auto& [ask, why] : std::exchange(declined_, {})) {
    ask->transaction->note(why);
    out.failed.emplace_back(std::move(ask), ask_failure::declined);
  }
  for (auto at = sent_.begin(); at != sent_.end();) {
    auto& ask = at->second.ask;
    const auto failure = failure_of(*ask, now_ms, health(ask->to));
    if (failure != ask_failure::none) out.failed.emplace_back(std::move(ask), failure);
    at = failure != ask_failure::none ? sent_.erase(at) : std::next(at);
  }
  for (auto at = votes_.begin(); at != votes_.end();) {
    const auto& [id, vote] = *at++;
    if (health(vote.from) != shard_health::up || now_ms >= vote.deadline_ms) end_vote(id, setback::lost_work, out);
  }
  return out;
}

ask_sender::effects ask_sender::stop() {
  effects out;
  sent_.clear();
  declined_.clear();
  while (!votes_.empty()) end_vote(votes_.begin()->first, setback::lost_work, out);
  return out;
}

}  // namespace crema::kernel
