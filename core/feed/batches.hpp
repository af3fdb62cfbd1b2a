// Consumer groups over HTTP, and for subscriptions (app/client/). A consumer takes a batch from one partition, and so claims that
// partition. Acknowledging the batch commits its end offset. If the claim expires first, the batch is redelivered.
//
// Called on the feed's thread. Each `done` is called once, on any thread, unless the feed fails or stops.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "core/feed/event_feed.hpp"

namespace crema::feed {

/// Describes its batch completely, so it stays valid after a coordinator change. A receipt without events only releases the claim.
struct receipt {
  std::string history;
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
  std::string receipt_text;  ///< empty: there are no events
  std::string history;       ///< of their shard
};
void take_batch(event_feed& from, const batch_request& wanted, const std::function<void(result<batch>)>& done);

/// The events of a batch that any node has handed out.
void read_batch(event_feed& from, const receipt& r, const std::function<void(result<std::vector<partition_event>>)>& done);

using completion = std::function<void(std::optional<rejection>)>;
/// Calls `done` once the acknowledgement is durable. Idempotent.
void acknowledge(event_feed& at, const std::string& group_name, const receipt& r, const completion& done);

/// The groups that read a system, with their members and their lag.
void report_groups(event_feed& of, std::size_t system, const std::function<void(result<nlohmann::json>)>& done);
/// Forgets the group's offsets in this system.
void remove_group(event_feed& of, std::size_t system, const std::string& group_name, const completion& done);

}  // namespace crema::feed
