// The checks that run at the end of every simulation, for any system. Each check only reads, and adds the violations that it finds to
// `found`. The comment on a check states the property that must hold.
#pragma once

#include <vector>

#include "testkit/sim/final_state.hpp"
#include "testkit/sim/transport.hpp"
#include "testkit/sim/violations.hpp"

namespace crema::sim {

/// Reads all records of one shard's journal, in order.
std::vector<storage::journal_record> read_journal(const storage::store& store, const system_declaration& system);

/// Checks that every request got exactly one response. A request during which the node died may have no response, and the node must not
/// report its success after dying.
void check_exchanges(const std::vector<exchange_ptr>& all, violations& found);
/// Every 2xx response matches a record in the journal.
void check_acknowledged(const final_state& end, violations& found);
/// Checks each read that did not return an aggregate whose creation was acknowledged. Such a read is correct only if the aggregate was
/// archived, or has changed in a field that the query searches.
void check_reads(const final_state& end, violations& found);
/// Each aggregate that a read returned has a state that resulted from a committed step.
void check_shown_rows(const final_state& end, const std::vector<exchange_ptr>& all, violations& found);
/// Each event that the event feed returned is in the journal at the reported offset. Subscribers read the same feed.
void check_shown_feed(const final_state& end, const std::vector<exchange_ptr>& all, violations& found);
/// An idempotency key belongs to at most one record, and a request that was sent only once has at most one effect.
void check_effects_once(const final_state& end, violations& found);
/// A request has no committed step if all its attempts were rejected with the outcome "not-done".
void check_rejections(const final_state& end, violations& found);
/// All events that a request causes name the request's principal, except for events that a timer or an operator caused.
void check_principals(const final_state& end, violations& found);
/// Every durable message was consumed exactly once, after it was sent.
void check_messages_once(const final_state& end, violations& found);
/// Between each sender and receiver, messages were consumed in the order in which they were sent.
void check_order(const final_state& end, violations& found);
/// Each aggregate's stored state equals the result of applying its events in order, and queries do not return archived aggregates.
void check_folds(const final_state& end, violations& found);
/// Checks that the delivered notifications (messages to people) are exactly those in the journal, and that each has its message's id.
void check_delivered_notifications(const final_state& end, violations& found);
/// Each request to an external service, except a GET, equals the stored request of a call whose record was durable before the request was
/// sent. No two calls have the same idempotency key.
void check_calls(const final_state& end, violations& found);
/// The record that removes a call from the outbox contains at most one result, and that result is addressed to the caller.
void check_results(const final_state& end, violations& found);
void check_no_dead_letters(const final_state& end, violations& found);
/// All invariants hold.
void check_invariants(const final_state& end, violations& found);
/// The invariant sums that the shards report equal the sums that are computed from the journals.
void check_reported_invariants(const final_state& end, violations& found);
/// Runs the checks of `crema verify`: checksums, rows, index entries, outbox, rebuilt views …
void verify_shards(const std::vector<testing::virtual_node*>& shards, violations& found);
void check_verify(const final_state& end, violations& found);

/// Runs the checks that span all shards.
void check_system(const final_state& end, violations& found);
/// Runs the checks of one shard.
void check_shard(const final_state& end, violations& found);

}  // namespace crema::sim
