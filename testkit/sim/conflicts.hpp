// Derives the order of transactions from what they have changed, read and looked up (docs/how-to/simulate.md#serializability).
//
// The journal and the decision log sometimes allow several explanations of a run. An ordering constraint is then added only if it follows
// from every explanation. A missing constraint can hide an anomaly in one run, but a wrong constraint would fail a correct system.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "testkit/sim/committed_history.hpp"
#include "testkit/sim/precedence_graph.hpp"

namespace crema::sim {

/// The successive decisions of a rule for one command, oldest first. Every round except the last one sends asks.
using decision_rounds = std::vector<const logged_decision*>;

/// Orders the changes of each aggregate as in the journal.
void order_changes(const committed_history& history, precedence_graph& graph);

/// Orders a read-only decision relative to the changes that would alter its answer. Returns nullopt if no committed state gives that
/// answer.
std::optional<std::set<precedence>> order_read(const committed_history& history, transaction_index reader, const decision_rounds& rounds);

/// Orders each lookup of a decision relative to the changes that would alter its result, including the rows that it has not found. Returns
/// the context of a lookup whose result no committed state gives, or null.
const context_declaration* order_lookups(const committed_history& history, const system_declaration& system, transaction_index reader,
                                         const logged_decision& d, precedence_graph& graph);

bool are_same_outcomes(const result<outcome>& a, const result<outcome>& b);
bool are_same_asks(const std::vector<ask_request>& a, const std::vector<ask_request>& b);

}  // namespace crema::sim
