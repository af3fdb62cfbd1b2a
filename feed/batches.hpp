// A consumer group for readers without Kafka's protocol. A reader takes a batch of one partition, which is then leased to it. It
// acknowledges the batch, which commits its end. A batch whose lease ends first is given out again.
//
// Called on the feed's thread. Each `done` is called once, on any thread, unless the feed fails or stops.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "feed/event_feed.hpp"

namespace crema::feed {

/// Says all about its batch, so it also counts at the next coordinator. One without events only ends its lease.
struct receipt {
  std::string history;
  const topic* of = nullptr;
  std::uint32_t partition = 0;
  std::uint64_t first = 0, next = 0, lease_number = 0;
};
std::string to_text(const receipt& r);
/// Nothing: it is none. Any thread.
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
};
void take_batch(event_feed& from, const batch_request& wanted, const std::function<void(result<batch>)>& done);

using completion = std::function<void(std::optional<rejection>)>;
/// `done` once that is durable. It may be repeated.
void acknowledge(event_feed& at, const std::string& group_name, const receipt& r, const completion& done);

/// The groups that read a system, with their members and their lag.
void report_groups(event_feed& of, std::size_t system, const std::function<void(result<nlohmann::json>)>& done);
/// Forgets the group's offsets in this system.
void remove_group(event_feed& of, std::size_t system, const std::string& group_name, const completion& done);

}  // namespace crema::feed
