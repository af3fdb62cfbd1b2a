#include "testkit/sim/conflicts.hpp"

#include <algorithm>
#include <functional>
#include <span>
#include <utility>

#include <crema/testing/expect.hpp>

namespace crema::sim {

namespace {

// A read or an overlapping change is compared with at most this many changes on each side, which keeps the checks linear. Anomalies are
// between transactions that run at about the same time, and a simulation has only eight clients.
constexpr std::size_t neighbors_max = 16;

bool are_same_outcomes(const result<outcome>& a, const result<outcome>& b) {
  if (!a || !b) return !a && !b;
  return are_same_asks(a->asks, b->asks) && are_same_events(a->events, b->events) && a->has_effects() == b->has_effects() &&
         is_same_or_both_empty(a->answer, b->answer);
}

// One possible position of a read in the aggregate's history: the read saw `aggregate.states[at]`, plus the earlier steps (`own_steps`) of
// its own transaction.
struct placed_read {
  const committed_history& history;
  const aggregate_history& aggregate;
  transaction_index reader;
  const decision_rounds& rounds;
  std::size_t at;
  std::span<const committed_step* const> own_steps;

  // Decides the read again on this state. Returns the outcome of the first round that differs from the run, or else of the last round.
  result<outcome> outcome_on(const versioned_state& committed) const {
    const auto state = history.apply_again(own_steps, committed);
    if (!state) return state.why();
    for (const auto* const round : std::span(rounds).first(rounds.size() - 1))
      if (auto o = history.decide_again(*round, *state, round->replies); !are_same_outcomes(o, round->decided)) return o;
    return history.decide_again(*rounds.back(), *state, rounds.back()->replies);
  }
  bool holds_on(const versioned_state& committed) const { return are_same_outcomes(outcome_on(committed), rounds.back()->decided); }

  void add_earlier_changes(std::set<precedence>& to) const {
    bool has_differed = false;
    auto after = rounds.back()->decided;
    for (auto i = at; i > 0 && at - i < neighbors_max; --i) {
      const auto& change = aggregate.changes[i - 1];
      auto before = outcome_on(aggregate.states[i - 1]);
      const bool differs = !are_same_outcomes(before, after);
      if (differs) to.insert({change.transaction, reader, precedence::reason::read_saw, &change, rounds.back()});
      has_differed = has_differed || differs;
      // The changes are ordered among themselves, so earlier changes need no edge to the read.
      if (has_differed && !change.may_overlap) return;
      after = std::move(before);
    }
  }

  void add_later_changes(std::set<precedence>& to) const {
    const auto end = std::min(aggregate.changes.size(), at + neighbors_max);
    auto last = at;  // the last state on which the answer holds
    while (last < end && aggregate.changes[last].transaction != reader && holds_on(aggregate.states[last + 1])) ++last;
    const auto valid_states = std::span(aggregate.states).subspan(at, last - at + 1);
    for (auto i = last; i < end; ++i) {
      const auto& change = aggregate.changes[i];
      // Changes that run concurrently may be in the journal in another order than their serial order. So such a change is ordered after the
      // read only if it alone alters the read's answer, in every state that the read may have seen.
      const auto alters_answer = [&](const versioned_state& state) {
        const auto after = history.apply_again(change.steps, state);
        return after && !holds_on(*after);
      };
      if (change.transaction != reader && (!change.may_overlap || std::ranges::all_of(valid_states, alters_answer)))
        to.insert({reader, change.transaction, precedence::reason::read_missed, &change, rounds.back()});
      if (!change.may_overlap) return;
    }
  }
};

// Returns every position in the aggregate's history that explains the read. The decision's version includes the earlier steps of its own
// transaction, which were not committed yet.
std::vector<placed_read> places_of_read(const committed_history& history, const aggregate_history& aggregate, transaction_index reader,
                                        const decision_rounds& rounds) {
  const auto own = std::ranges::find(aggregate.changes, reader, &aggregate_change::transaction);
  const auto own_steps = own == aggregate.changes.end() ? std::span<const committed_step* const>() : std::span(own->steps);
  const auto states = std::span(aggregate.states).first(static_cast<std::size_t>(own - aggregate.changes.begin()) + 1);
  std::vector<placed_read> all;
  auto version = rounds.back()->version;
  for (std::size_t seen = 0;; version -= own_steps[seen++]->record.events.size()) {
    if (const auto state = std::ranges::lower_bound(states, version, {}, &versioned_state::version);
        state != states.end() && state->version == version) {
      const placed_read read{history, aggregate, reader, rounds, static_cast<std::size_t>(state - states.begin()), own_steps.first(seen)};
      if (read.holds_on(*state)) all.push_back(read);
    }
    if (seen == own_steps.size() || own_steps[seen]->record.events.size() > version) return all;
  }
}

class lookup_order {
 public:
  lookup_order(const committed_history& history, const system_declaration& system, const std::vector<decision_rounds>& rounds,
               precedence_graph& graph)
      : history_(history), system_(system), graph_(graph), locks_reference_data_(rounds.size()) {
    const auto reads_rows = [](const logged_decision* d) { return !d->looked_up.rows.empty() || !d->looked_up.single_rows.empty(); };
    const auto changes_rows = [&](const committed_step* s) {
      return system.contexts[s->record.subject.context].is_reference_data && !s->record.events.empty();
    };
    for (transaction_index t = 0; t < history.transactions().size(); ++t)
      locks_reference_data_[t] = std::ranges::any_of(rounds[t], reads_rows) && std::ranges::any_of(history.transactions()[t], changes_rows);
  }

  void add(transaction_index reader, const logged_decision& d) const {
    if (d.looked_up.empty()) return;
    for (const auto& context : system_.contexts) {
      const auto any = d.looked_up.has_any.find(context.state);
      const auto rows = d.looked_up.rows.find(context.state);
      const bool found_none = any != d.looked_up.has_any.end() && !any->second;
      const bool has_locked = rows != d.looked_up.rows.end() && locks_reference_data_[reader];
      const auto& all = history_.aggregates();
      for (auto at = all.lower_bound({context.index, 0}); (found_none || has_locked) && at != all.end() && at->first.first == context.index;
           ++at) {
        if (found_none) add_absence(reader, d, context.index, at->second);
        if (!has_locked) continue;
        const auto row = std::ranges::find(rows->second, at->first.second, &reference_row::id);
        add_row(reader, d, context.index, at->second, row == rows->second.end() ? value() : row->state);
      }
      for (const auto& [name, row] : d.looked_up.single_rows)
        if (const auto at = all.find({context.index, row.id});
            name.first == context.state && locks_reference_data_[reader] && at != all.end())
          add_row(reader, d, context.index, at->second, row.state);
    }
  }

 private:
  // The indexes of the first and the last state for which a lookup would return `row`. An empty `row` stands for a missing aggregate.
  std::optional<std::pair<std::size_t, std::size_t>> states_showing(std::uint16_t context, const aggregate_history& aggregate,
                                                                    const value& row) const {
    std::optional<std::pair<std::size_t, std::size_t>> range;
    for (std::size_t i = 0; i < aggregate.states.size(); ++i)
      if (const auto& state = aggregate.states[i]; is_same_or_both_empty(row, history_.exists(context, state) ? state.fields : value()))
        range = std::pair(range ? range->first : i, i);
    return range;
  }

  void add_absence(transaction_index reader, const logged_decision& d, std::uint16_t context, const aggregate_history& aggregate) const {
    if (const auto range = states_showing(context, aggregate, {}); range && range->second < aggregate.changes.size()) {
      const auto& creation = aggregate.changes[range->second];
      graph_.add({reader, creation.transaction, precedence::reason::found_none, &creation, &d});
    }
  }

  // A rule's lookup may miss a concurrent change of reference data (aggregates that every rule may read). The exception is a change by a
  // transaction that has itself looked up reference data (docs/transactions.md).
  void add_row(transaction_index reader, const logged_decision& d, std::uint16_t context, const aggregate_history& aggregate,
               const value& row) const {
    const auto range = states_showing(context, aggregate, row);
    if (!range) return;
    if (range->first > 0) {
      const auto& seen = aggregate.changes[range->first - 1];
      graph_.add({seen.transaction, reader, precedence::reason::lookup_saw, &seen, &d});
    }
    const auto later = std::span(aggregate.changes).subspan(range->second);
    const auto missed = std::ranges::find_if(later, [&](const auto& change) { return locks_reference_data_[change.transaction]; });
    if (missed != later.end()) graph_.add({reader, missed->transaction, precedence::reason::lookup_missed, &*missed, &d});
  }

  const committed_history& history_;
  const system_declaration& system_;
  precedence_graph& graph_;
  std::vector<bool> locks_reference_data_;  // by transaction: whether it both reads and changes reference data
};

std::string commands_of(const aggregate_change& change) {
  std::vector<value> commands;
  commands.reserve(change.steps.size());
  for (const auto* const s : change.steps) commands.push_back(s->decision.command);
  return listed(commands);
}

// Applies the two changes in both orders, and describes how the results differ. Returns an empty string if the results are equal, or if the
// runtime would not let `second` overlap `first` in this state. Both changes get the same time, as if they had been pending together.
std::string difference_of_orders(const committed_history& history, const versioned_state& before, const aggregate_change& first,
                                 const aggregate_change& second) {
  const auto apply = [&](const aggregate_change& change, const result<versioned_state>& state) {
    return state ? history.apply_again(change.steps, *state, &first.steps.front()->decision) : state;
  };
  const auto only_first = apply(first, before), only_second = apply(second, before), in_order = apply(second, only_first);
  if (!in_order || !only_second || only_second->version == before.version || in_order->version == only_first->version) return {};
  const auto reversed = apply(first, only_second);
  if (!reversed)
    return "Both are accepted in this order, but in the opposite order the command that came first is rejected: " + reversed.why().detail;
  if (testing::same(in_order->fields, reversed->fields)) return {};
  return "This order leaves " + testing::to_string(in_order->fields) + ", and the opposite order leaves " +
         testing::to_string(reversed->fields) + ".";
}

}  // namespace

bool are_same_asks(const std::vector<ask_request>& a, const std::vector<ask_request>& b) {
  return std::ranges::equal(
      a, b, [](const auto& one, const auto& other) { return one.to == other.to && testing::same(one.command, other.command); });
}

void order_changes(const committed_history& history, precedence_graph& graph) {
  const auto order = [&](const aggregate_change* first, const aggregate_change& then) {
    if (first != nullptr) graph.add({first->transaction, then.transaction, precedence::reason::changed_first, first});
  };
  for (const auto& [who, aggregate] : history.aggregates()) {
    const aggregate_change* exclusive = nullptr;
    std::vector<const aggregate_change*> overlapping;  // since the exclusive change
    for (const auto& change : aggregate.changes) {
      order(exclusive, change);
      if (change.may_overlap) {
        overlapping.push_back(&change);
        continue;
      }
      for (const auto* const earlier : std::exchange(overlapping, {})) order(earlier, change);
      exclusive = &change;
    }
  }
}

std::optional<std::set<precedence>> order_read(const committed_history& history, transaction_index reader, const decision_rounds& rounds) {
  std::optional<std::set<precedence>> certain;
  for (const auto* const aggregate : history.aggregates_of(*rounds.back()))
    for (const auto& read : places_of_read(history, *aggregate, reader, rounds)) {
      std::set<precedence> order;
      read.add_earlier_changes(order);
      read.add_later_changes(order);
      if (certain) std::erase_if(order, [&](const precedence& p) { return !certain->contains(p); });
      certain = std::move(order);
    }
  return certain;
}

void order_lookups(const committed_history& history, const system_declaration& system, const std::vector<decision_rounds>& rounds,
                   precedence_graph& graph) {
  const lookup_order order(history, system, rounds, graph);
  for (transaction_index t = 0; t < rounds.size(); ++t)
    for (const auto* const d : rounds[t]) order.add(t, *d);
}

void check_commutative(const committed_history& history, violations& found) {
  for (const auto& [who, aggregate] : history.aggregates()) {
    const auto& changes = aggregate.changes;
    for (std::size_t i = 0; i < changes.size(); ++i)
      for (auto j = i + 1; changes[i].may_overlap && j < std::min(changes.size(), i + neighbors_max) && changes[j].may_overlap; ++j)
        if (const auto difference = difference_of_orders(history, aggregate.states[i], changes[i], changes[j]); !difference.empty())
          return found.add(changes[i].steps.front()->decision.command.type().name,
                           " is declared to overlap, but its steps do not commute. ", history.name_of(who.first, who.second), " is ",
                           testing::to_string(aggregate.states[i].fields), ", and handles ", commands_of(changes[i]), " and then ",
                           commands_of(changes[j]), ". ", difference, " Correct the rule, or remove the command from overlaps().");
  }
}

}  // namespace crema::sim
