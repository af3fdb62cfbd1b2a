// Derives the order of transactions from what they have changed, read and looked up (docs/testing.md#serializability).
//
// Where the journal and the decision log allow several explanations, only what follows from all of them counts. A missing precedence can
// hide an anomaly in one run, but a wrong precedence would fail a correct system.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "testkit/sim/committed_history.hpp"
#include "testkit/sim/precedence_graph.hpp"

namespace crema::sim {

/// The calls of the rule for one command, oldest first. Each round but the last one asks.
using decision_rounds = std::vector<const logged_decision*>;

/// Orders the changes of each aggregate as in the journal. Changes that may overlap are not ordered among each other.
void order_changes(const committed_history& history, precedence_graph& graph);

/// Orders a decision that only reads against the changes that alter its answer. Returns nullopt if no committed state gives that answer.
std::optional<std::set<precedence>> order_read(const committed_history& history, transaction_index reader, const decision_rounds& rounds);

/// Orders each negative `g.any`, and the lookups of transactions that also change reference data. `rounds`: by transaction, of all its
/// decisions.
void order_lookups(const committed_history& history, const system_declaration& system, const std::vector<decision_rounds>& rounds,
                   precedence_graph& graph);

/// Reports changes that may overlap, and would leave another state in the opposite order.
void check_commutative(const committed_history& history, violations& found);

bool are_same_asks(const std::vector<ask_request>& a, const std::vector<ask_request>& b);

}  // namespace crema::sim
