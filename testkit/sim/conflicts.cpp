#include "testkit/sim/conflicts.hpp"

#include <algorithm>
#include <boost/range/iterator_range_core.hpp>
#include <map>
#include <ranges>
#include <span>
#include <utility>

#include <crema/testing/expect.hpp>

namespace crema::sim {

namespace {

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

  // The changes are ordered among themselves, so only the nearest change on each side that alters the answer needs an edge.
  std::set<precedence> order() const {
    const auto& changes = aggregate.changes;
    auto first = at, last = at;
    while (first > 0 && holds_on(aggregate.states[first - 1])) --first;
    while (last < changes.size() && changes[last].transaction != reader && holds_on(aggregate.states[last + 1])) ++last;
    std::set<precedence> edges;
    if (first > 0) edges.insert({changes[first - 1].transaction, reader, precedence::reason::read_saw, &changes[first - 1], rounds.back()});
    if (last < changes.size() && changes[last].transaction != reader)
      edges.insert({reader, changes[last].transaction, precedence::reason::read_missed, &changes[last], rounds.back()});
    return edges;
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

// Orders the lookups of one decision. Each of the add_*() functions returns false if no committed state explains a lookup.
class lookup_order {
 public:
  lookup_order(const committed_history& history, transaction_index reader, const logged_decision& d, precedence_graph& graph)
      : history_(history), reader_(reader), d_(d), graph_(graph) {}

  bool add_lookups_of(const context_declaration& context) const {
    const auto& looked_up = d_.looked_up;
    bool is_explained = true;
    if (const auto rows = looked_up.rows.find(context.state); rows != looked_up.rows.end())
      is_explained &= add_all(context.index, rows->second, precedence::reason::lookup_missed);
    for (const auto& [request, found] : looked_up.searches)
      if (request.state == context.state) is_explained &= add_search(context.index, request, found);
    for (const auto& [name, row] : looked_up.single_rows) {
      if (name.first != context.state) continue;
      const auto* const key = std::get_if<std::string>(&name.second);
      for (const auto id : key != nullptr && !row.state ? history_.ids_with_key(context.index, *key) : std::vector{row.id})
        is_explained &= add_row(context.index, id, row.state, precedence::reason::lookup_missed);
    }
    return is_explained;
  }

 private:
  auto aggregates_of(std::uint16_t context) const {
    const auto& all = history_.aggregates();
    return boost::make_iterator_range(all.lower_bound({context, 0}), all.upper_bound({context, ~std::uint64_t{0}}));
  }

  bool add_all(std::uint16_t context, const std::vector<reference_row>& rows, precedence::reason if_missed) const {
    std::map<std::uint64_t, value> seen;
    for (const auto& [who, aggregate] : aggregates_of(context)) seen[who.second];
    for (const auto& row : rows) seen[row.id] = row.state;
    return std::ranges::all_of(seen, [&](const auto& row) { return add_row(context, row.first, row.second, if_missed); });
  }

  // A search has read every aggregate of its context: it has either found the aggregate, or found it to be outside the range. That orders
  // it against the steps that add rows, too, which would otherwise be phantoms.
  bool add_search(std::uint16_t context, const search_request& request, const std::vector<reference_row>& found) const {
    search_range range(request);
    if (range.ends_at(found)) range.end_at(found.back());
    const auto is_known = [&](const reference_row& row) { return history_.aggregates().contains({context, row.id}); };
    return std::ranges::all_of(found, is_known) && std::ranges::all_of(aggregates_of(context), [&](const auto& entry) {
             const auto& [who, aggregate] = entry;
             const auto row = std::ranges::find(found, who.second, &reference_row::id);
             const auto explains = [&, id = who.second](const versioned_state& state) {
               const bool is_inside = history_.exists(context, state) && range.contains({id, {}, state.fields});
               return row == found.end() ? !is_inside : is_inside && (!row->state || testing::same(row->state, state.fields));
             };
             return follows_own_step(context, aggregate, explains) ||
                    add_windows_of(aggregate, explains,
                                   row == found.end() ? precedence::reason::found_none : precedence::reason::lookup_missed);
           });
  }

  // Whether a step of the reader's own transaction leads to a state that explains the read. That step then orders the read.
  template <class Predicate>
  bool follows_own_step(std::uint16_t context, const aggregate_history& aggregate, const Predicate& explains) const {
    const auto own = std::ranges::find(aggregate.changes, reader_, &aggregate_change::transaction);
    return own != aggregate.changes.end() && std::ranges::any_of(own->steps, [&](const committed_step* s) {
             return s->record.is_asked() && explains(history_.folded(context, s->before, s->record.events));
           });
  }

  // An empty `row` stands for an aggregate that the lookup has not found.
  bool add_row(std::uint16_t context, std::uint64_t id, const value& row, precedence::reason if_missed) const {
    const auto aggregate = history_.aggregates().find({context, id});
    if (aggregate == history_.aggregates().end()) return !row;
    const auto shows_row = [&](const versioned_state& state) {
      return is_same_or_both_empty(row, history_.exists(context, state) ? state.fields : value());
    };
    return add_windows_of(aggregate->second, shows_row, if_missed);
  }

  template <class Predicate>
  bool add_windows_of(const aggregate_history& aggregate, const Predicate& matches, precedence::reason if_missed) const {
    std::vector<precedence_graph::window> windows;
    add_windows(aggregate, matches, if_missed, windows);
    // Whichever window the lookup was in, it follows the start of the first, and precedes the end of the last.
    if (windows.size() > 1) graph_.add_choice(reader_, {{windows.front().opened, windows.back().closed}});
    return add_choice(std::move(windows));
  }

  // Adds a window for each run of successive states that match. A lookup never sees a step of its own transaction.
  template <class Predicate>
  void add_windows(const aggregate_history& aggregate, const Predicate& matches, precedence::reason if_missed,
                   std::vector<precedence_graph::window>& to) const {
    const auto& changes = aggregate.changes;
    const auto own = static_cast<std::size_t>(std::ranges::find(changes, reader_, &aggregate_change::transaction) - changes.begin());
    for (std::size_t i = 0; i <= own; ++i) {
      if (!matches(aggregate.states[i])) continue;
      auto& window = to.emplace_back();
      if (i > 0) window.opened = {changes[i - 1].transaction, reader_, precedence::reason::lookup_saw, &changes[i - 1], &d_};
      while (i < own && matches(aggregate.states[i + 1])) ++i;
      if (i < own) window.closed = {reader_, changes[i].transaction, if_missed, &changes[i], &d_};
    }
  }

  bool add_choice(std::vector<precedence_graph::window> windows) const {
    if (windows.empty()) return false;
    graph_.add_choice(reader_, std::move(windows));
    return true;
  }

  const committed_history& history_;
  const transaction_index reader_;
  const logged_decision& d_;
  precedence_graph& graph_;
};

}  // namespace

bool are_same_outcomes(const result<outcome>& a, const result<outcome>& b) {
  if (!a || !b) return !a && !b;
  return are_same_asks(a->asks, b->asks) && are_same_events(a->events, b->events) && a->has_effects() == b->has_effects() &&
         is_same_or_both_empty(a->answer, b->answer);
}

bool are_same_asks(const std::vector<ask_request>& a, const std::vector<ask_request>& b) {
  return std::ranges::equal(
      a, b, [](const auto& one, const auto& other) { return one.to == other.to && testing::same(one.command, other.command); });
}

void order_changes(const committed_history& history, precedence_graph& graph) {
  for (const auto& [who, aggregate] : history.aggregates())
    for (std::size_t i = 1; i < aggregate.changes.size(); ++i) {
      const auto& first = aggregate.changes[i - 1];
      graph.add({first.transaction, aggregate.changes[i].transaction, precedence::reason::changed_first, &first});
    }
}

std::optional<std::set<precedence>> order_read(const committed_history& history, transaction_index reader, const decision_rounds& rounds) {
  std::optional<std::set<precedence>> certain;
  for (const auto* const aggregate : history.aggregates_of(*rounds.back()))
    for (const auto& read : places_of_read(history, *aggregate, reader, rounds)) {
      auto order = read.order();
      if (certain) std::erase_if(order, [&](const precedence& p) { return !certain->contains(p); });
      certain = std::move(order);
    }
  return certain;
}

const context_declaration* order_lookups(const committed_history& history, const system_declaration& system, transaction_index reader,
                                         const logged_decision& d, precedence_graph& graph) {
  if (d.looked_up.empty()) return nullptr;
  const lookup_order order(history, reader, d, graph);
  for (const auto& context : system.contexts)
    if (!order.add_lookups_of(context)) return &context;
  return nullptr;
}

}  // namespace crema::sim
