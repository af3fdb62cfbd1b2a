// Implements consumer groups for HTTP clients and for subscriptions (app/client/). A consumer takes a batch of events from one partition,
// and thereby claims that partition. Acknowledging the batch commits its end offset. If the claim expires first, the batch is delivered
// again.
//
// Call these functions on the feed's thread. Each `done` callback is called once, on any thread, unless the feed fails or stops.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "core/feed/event_feed.hpp"

namespace crema::feed {

/// Identifies a batch of events. The consumer sends the receipt back to acknowledge the batch. The receipt describes the batch completely,
/// so it stays valid when another node becomes the group coordinator. Acknowledging a receipt with no events only releases the consumer's
/// claim on the partition.
struct receipt {
  std::string timeline;
  const topic* of = nullptr;
  std::uint32_t partition = 0;
  std::uint64_t first = 0, next = 0, claim_number = 0;
};
std::string to_text(const receipt& r);
/// Returns nullopt for an invalid receipt. Thread-safe.
std::optional<receipt> parse_receipt(std::string_view text, const topic_list& topics);

struct batch_request {
  std::string group_name, reader;
  const topic* of = nullptr;
  std::uint64_t events_max = 100;
  std::int64_t wait_ms = 0;
  std::function<void(std::string& body, const stored_event&)> append;
};
struct batch {
  std::string body;
  std::string receipt_text;  ///< empty if there are no events
  std::string timeline;      ///< the id of the journal history of the events' shard; it changes with each restore or recovery
};
/// Claims a partition that has unread events, and returns its next batch. Waits up to `wait_ms` for events.
void take_batch(event_feed& from, const batch_request& wanted, const std::function<void(result<batch>)>& done);

/// Reads the events of the batch that a receipt describes. Any node may have issued the receipt.
void read_batch(event_feed& from, const receipt& r, const std::function<void(result<std::vector<partition_event>>)>& done);

using completion = std::function<void(std::optional<rejection>)>;
/// Calls `done` once the acknowledgement is durable. Idempotent.
void acknowledge(event_feed& at, const std::string& group_name, const receipt& r, const completion& done);

/// Reports the consumer groups that read a system's events, with their members and their lag.
void report_groups(event_feed& of, std::size_t system, const std::function<void(result<nlohmann::json>)>& done);
/// Deletes the group's committed offsets for this system.
void remove_group(event_feed& of, std::size_t system, const std::string& group_name, const completion& done);

}  // namespace crema::feed
