#include "testkit/sim/committed_history.hpp"

#include <algorithm>

#include <crema/testing/expect.hpp>
#include "core/messages/addressing.hpp"
#include "storage/layout/layout.hpp"

namespace crema::sim {

namespace {

// Whether the runtime wrote the record without running a rule, for example for a fired timer, a call's result or a dropped intent. Such a
// record may carry the span of a step, but must not be matched with that step's decision.
bool is_of_runtime(const storage::journal_record& r) {
  const auto is_no_command = [](const storage::outbox_ref& ref) { return ref.is_call() || ref.is_open_record(); };
  return r.intent || r.dead_lettered || !r.fired.empty() || (!r.is_asked() && std::ranges::any_of(r.consumed, is_no_command));
}

// Finds the last logged decision that matches the record. A command is decided several times if it waits for a lock, or runs concurrently
// with another transaction's step.
const logged_decision* recorded_decision(const storage::journal_record& r, const decision_log& log, bool must_be_step) {
  const logged_decision* last = nullptr;
  for (const auto& d : log.of_trace(r.trace)) {
    if (d.span != r.trace.span_id || d.context != r.subject.context || d.aggregate_id() != r.subject.id || !d.decided) continue;
    if (!must_be_step && d.version != r.version) continue;  // the command has waited since, and may have been rejected
    if (d.decided->asks.empty() ? are_same_events(d.decided->events, r.events)
                                : !r.events.empty() && are_same_events(d.decided->if_rejected, r.events))
      last = &d;
  }
  return last;
}

}  // namespace

bool is_same_or_both_empty(const value& a, const value& b) { return a ? testing::same(a, b) : !b; }

bool are_same_events(const std::vector<value>& a, const std::vector<value>& b) { return std::ranges::equal(a, b, is_same_or_both_empty); }

std::string listed(const std::vector<value>& all) {
  std::string text;
  for (const auto& v : all) text += (text.empty() ? "" : ", ") + (v ? testing::to_string(v) : "nothing");
  return text.empty() ? "nothing" : text;
}

committed_history::committed_history(const final_state& end, const decision_log& log, violations& found) : end_(end) {
  for (const auto& c : end.system.contexts) never_changed_.push_back({{{c.state != nullptr ? value::defaults_of(*c.state) : value()}}, {}});
  for (const auto& r : end.journal) {
    records_[{r.shard, r.sequence}] = &r;
    add(r, log, found);
  }
}

void committed_history::add(const storage::journal_record& r, const decision_log& log, violations& found) {
  const bool must_be_step = !r.intent && (!r.events.empty() || r.is_asked() || !r.participant_steps.empty());
  const auto* const decision = must_be_step || !is_of_runtime(r) ? recorded_decision(r, log, must_be_step) : nullptr;
  const auto context = r.subject.context;
  if (decision == nullptr) {
    if (!must_be_step) return;
    is_complete_ = false;
    return found.add("no logged decision of a rule matches the events of ", name_of(context, r.subject.id), " in record ", r.sequence);
  }
  const storage::record_ref own{r.shard, r.sequence};
  const auto [coordinator, is_new] = transaction_of_.try_emplace(r.coordinator.value_or(own), transactions_.size());
  if (is_new) transactions_.emplace_back();
  const auto transaction = transaction_of_[own] = coordinator->second;

  auto& h = aggregates_.try_emplace({context, r.subject.id}, never_changed_[context]).first->second;
  const auto& step = steps_.emplace_back(committed_step{r, *decision, h.states.back()});
  transactions_[transaction].push_back(&step);
  if (step.only_reads()) return;
  if (h.changes.empty() && !r.subject.key.empty()) ids_by_key_[{context, r.subject.key}].push_back(r.subject.id);
  if (h.changes.empty() || h.changes.back().transaction != transaction) {
    h.changes.push_back({transaction, {}});
    h.states.emplace_back();
  }
  h.changes.back().steps.push_back(&step);
  h.states.back() = folded(context, step.before, r.events);
}

// Until an aggregate with a key has its first record, it may get a different id at each activation. So it is found by its key.
std::vector<const aggregate_history*> committed_history::aggregates_of(const logged_decision& d) const {
  const auto& context = end_.system.contexts[d.context];
  std::vector<const aggregate_history*> all;
  if (d.version == 0 && std::ranges::count(context.keyed_commands, &d.command.type()) > 0) {
    for (const auto id : ids_with_key(d.context, address_key(context, d.command))) all.push_back(&aggregates_.at({d.context, id}));
  } else if (const auto at = aggregates_.find({d.context, d.aggregate_id()}); at != aggregates_.end()) {
    all.push_back(&at->second);
  }
  if (all.empty()) all.push_back(&never_changed_[d.context]);
  return all;
}

std::vector<std::uint64_t> committed_history::ids_with_key(std::uint16_t context, const std::string& key) const {
  const auto ids = ids_by_key_.find({context, key});
  return ids != ids_by_key_.end() ? ids->second : std::vector<std::uint64_t>();
}

std::optional<transaction_index> committed_history::cause_of(const storage::journal_record& r) const {
  return r.consumed.size() == 1 && !r.consumed.front().is_open_record() ? sender_of(r.shard, r.consumed.front().id) : std::nullopt;
}

// Finds the transaction that originally sent a message, by following the message back through the records that only forwarded it.
std::optional<transaction_index> committed_history::sender_of(shard_id shard, storage::message_id message) const {
  const auto at = records_.find({shard, message.sequence});
  if (at == records_.end()) return std::nullopt;
  if (const auto step = transaction_of_.find(at->first); step != transaction_of_.end()) return step->second;
  const auto& r = *at->second;
  if (r.fired.size() == 1) return sender_of(shard, r.fired.front().second);
  if (!r.arrived_from) return cause_of(r);
  const auto arrived = std::ranges::find(r.messages, message, [](const storage::stored_message& m) { return m.ref.id; });
  return arrived == r.messages.end() ? std::nullopt : sender_of(*r.arrived_from, arrived->first_id);
}

bool committed_history::exists(std::uint16_t context, const versioned_state& state) const {
  const auto& archived = end_.system.contexts[context].archived;
  return state.version > 0 && !(archived && archived(state.fields.data()));
}

versioned_state committed_history::folded(std::uint16_t context, const versioned_state& state, const std::vector<value>& events) const {
  const auto& c = end_.system.contexts[context];
  auto next = c.state->copy(state.fields.data());
  storage::fold(c, next.get(), events);
  return {{*c.state, std::move(next)}, state.version + events.size()};
}

result<outcome> committed_history::decide_again(const logged_decision& d, const versioned_state& state,
                                                const std::vector<value>& replies) const try {
  return d.repeat(end_.system, end_.settings, state.fields, exists(d.context, state), replies);
} catch (const std::exception& e) { return rejection::failed(e.what()); }

result<versioned_state> committed_history::apply_again(std::span<const committed_step* const> steps, versioned_state state) const {
  for (const auto* const s : steps) {
    const auto& d = s->decision;
    const auto o = decide_again(d, state, d.replies);
    if (!o) return o.why();
    if (!o->asks.empty()) return rejection::conflict("It asks other aggregates.");
    state = folded(d.context, state, o->events);
  }
  return state;
}

std::string committed_history::name_of(std::uint16_t context, std::uint64_t id) const {
  return end_.system.contexts[context].name + "/" + std::to_string(id);
}

}  // namespace crema::sim
