// Invariants of every run, for any system. Each check is a read-only function that reports violations.
#pragma once

#include <vector>

#include "testkit/sim/final_state.hpp"
#include "testkit/sim/transport.hpp"
#include "testkit/sim/violations.hpp"

namespace crema::sim {

/// Every record, in log order.
std::vector<storage::journal_record> read_journal(const storage::store& store, const system_declaration& system);

/// Every request got exactly one response. If its connection broke with the node, it got at most one, and no success.
void check_exchanges(const std::vector<exchange_ptr>& all, violations& found);
/// Every 2xx response matches a record in the journal.
void check_acknowledged(const final_state& end, violations& found);
/// A read missed an acknowledged aggregate only if it was archived, or changed in a field of the finder.
void check_reads(const final_state& end, violations& found);
/// Each aggregate in the response to a read has a state that a committed step has left.
void check_shown_rows(const final_state& end, const std::vector<exchange_ptr>& all, violations& found);
/// Each event in a response of the feed, which subscribers follow too, is in the journal at its offset.
void check_shown_feed(const final_state& end, const std::vector<exchange_ptr>& all, violations& found);
/// An idempotency key has one record, and a request without retries has at most one effect.
void check_effects_once(const final_state& end, violations& found);
/// A request whose attempts were all definitely rejected has left no step.
void check_refusals(const final_state& end, violations& found);
/// All events that a request causes have its principal, unless a timer or an operator took over.
void check_principals(const final_state& end, violations& found);
/// Every durable message was consumed exactly once, after it was sent.
void check_messages_once(const final_state& end, violations& found);
/// Between each sender and receiver, messages were consumed in the order in which they were sent.
void check_order(const final_state& end, violations& found);
/// Each aggregate's state is the fold of its events, and archived aggregates are not shown.
void check_folds(const final_state& end, violations& found);
/// Exactly the notifications in the journal were delivered, each under its message's id.
void check_delivered_notifications(const final_state& end, violations& found);
/// Each request to a service, except a GET, is the stored request of a call that was durable and released before the request left. No
/// two calls have one key.
void check_calls(const final_state& end, violations& found);
/// The record that takes a call out of the outbox has at most one result, which goes to the caller.
void check_results(const final_state& end, violations& found);
void check_no_dead_letters(const final_state& end, violations& found);
/// All books balance.
void check_books(const final_state& end, violations& found);
/// The shards' own sums of the books add up to those of the journals.
void check_reported_books(const final_state& end, violations& found);
/// Runs the checks of `crema verify`: checksums, rows, index entries, outbox, rebuilt views …
void verify_shards(const std::vector<testing::virtual_node*>& shards, violations& found);
void check_verify(const final_state& end, violations& found);

/// Runs the checks that span all shards.
void check_system(const final_state& end, violations& found);
/// Runs the checks of one shard.
void check_shard(const final_state& end, violations& found);

}  // namespace crema::sim
