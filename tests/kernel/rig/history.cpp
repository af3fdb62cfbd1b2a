#include "tests/kernel/rig/history.hpp"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "tests/kernel/rig/toy_rules.hpp"

namespace crema::kernel::rig {

namespace {

// Runs transactions one after the other, without the kernel.
struct serial_run {
  const scenario& of;
  all_states states;
  bool asks_backwards = false;  // parallel asks may run in either order

  std::string transact(const std::string& label) {
    const auto before = states;
    std::vector<value> replies;
    const auto answer = run(label, replies);
    if (answer) return text_of(*answer);
    states = before;
    return text_of(apply(label, decide_on_rejection(of, label, state_of(label), replies, answer.why())));
  }

 private:
  aggregate_state& state_of(const std::string& label) { return states.at(step_of(of, label).aggregate); }

  value apply(const std::string& label, const outcome& o) {
    if (!o.events.empty()) state_of(label) = folded(state_of(label), label);
    return o.answer;
  }

  result<value> run(const std::string& label, std::vector<value>& replies) {  // NOLINT(*-recursion)
    for (;;) {
      const auto o = decide(of, label, state_of(label), replies);
      if (!o) return o.why();
      if (o->asks.empty()) return apply(label, *o);
      std::vector<std::optional<result<value>>> round(o->asks.size());
      for (std::size_t i = 0; i < round.size(); ++i) {
        const auto at = asks_backwards ? round.size() - 1 - i : i;
        std::vector<value> nested;
        round[at] = run(text_of(o->asks[at].command), nested);
      }
      for (const auto& reply : round) {
        if (!*reply) return reply->why();
        replies.push_back(**reply);
      }
    }
  }
};

// The labels in the text that follow the character `mark`.
void collect_labels(const std::string& text, char mark, std::multiset<std::string>& into) {
  for (auto at = text.find(mark); at != std::string::npos; at = text.find(mark, at + 1)) {
    const auto end = std::min(text.find_first_not_of("0123456789", at + 2), text.size());
    if (end > at + 2) into.insert(text.substr(at + 1, end - at - 1));
  }
}

}  // namespace

void history::note_response(std::size_t client, std::string label, std::string response) {
  check(!has_response(client), "is_applied_once");
  clients_[client] = {clients_[client].began, ++clock_, std::move(label), std::move(response)};
}

bool history::has_all_responses() const {
  return std::ranges::all_of(clients_, [](const client_log& c) { return c.ended != 0; });
}

void history::note_ask(const std::string& label) { check(asks_.insert(label).second, "is_applied_once"); }

void history::note_wait(const transaction& waiter, const transaction& holder) { waits_.push_back({waiter.id, holder.id, holder.age}); }

// The victim must be the youngest transaction of a cycle. Only after a failover may it be any, because a recovered transaction has lost
// its age in that shard.
void history::note_victim(const transaction& t) {
  const bool has_lost_age = std::ranges::any_of(waits_, [](const past_wait& w) { return w.age_of_holder.number == 0; });
  std::set<storage::transaction_id> reached;
  for (std::vector open{t.id}; !open.empty();) {
    const auto from = open.back();
    open.pop_back();
    for (const auto& w : waits_)
      if (w.waiter == from && (has_lost_age || w.age_of_holder <= t.age) && reached.insert(w.holder).second) open.push_back(w.holder);
  }
  check(reached.contains(t.id), "aborts_only_in_deadlock");
}

void history::check_outcome(const all_states& durable) {
  std::multiset<std::string> recorded;
  std::multiset<std::string> promised;
  std::multiset<std::string> seen;
  for (const auto& [id, state] : durable) collect_labels(text_of(state.fields), ' ', recorded);
  for (const auto& c : clients_) {
    collect_labels(c.response, '+', promised);
    collect_labels(c.response, ' ', seen);
  }
  check(std::ranges::adjacent_find(recorded) == recorded.end(), "is_applied_once");
  check(recorded == promised, "is_atomic");
  check(std::ranges::all_of(seen, [&](const std::string& label) { return recorded.contains(label); }), "ignores_dropped_steps");

  std::vector<std::size_t> order(clients_.size());
  std::iota(order.begin(), order.end(), 0);
  bool is_serializable = false;
  do {
    if (!explains(order, durable)) continue;
    if (agrees_with_real_time(order)) return;
    is_serializable = true;
  } while (std::ranges::next_permutation(order).found);
  check(false, is_serializable ? "agrees_with_real_time" : "is_serializable");
}

bool history::explains(const std::vector<std::size_t>& order, const all_states& durable) const {
  auto states = durable;
  for (auto& [id, state] : states) state = empty_state();
  for (const auto client : order) {
    const auto gives_response = [&](bool asks_backwards) {
      serial_run run{scenario_, states, asks_backwards};
      if (run.transact(clients_[client].label) != clients_[client].response) return false;
      states = std::move(run.states);
      return true;
    };
    if (!gives_response(false) && !gives_response(true)) return false;
  }
  return std::ranges::all_of(states, [&](const auto& s) { return s.second.equals(durable.at(s.first)); });
}

bool history::agrees_with_real_time(const std::vector<std::size_t>& order) const {
  for (auto first = order.begin(); first != order.end(); ++first)
    if (std::any_of(first, order.end(), [&](std::size_t later) { return clients_[later].ended < clients_[*first].began; })) return false;
  return true;
}

}  // namespace crema::kernel::rig
