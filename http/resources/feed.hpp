// Formats the events, positions and notices of an event stream, as NDJSON or server-sent events (SSE). All functions are pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/encoding/json.hpp"
#include "core/ports/query_port.hpp"

namespace crema::http {

/// Appends an event as JSON:
/// `{"eventType":"Ordered","timestamp":"2021-01-19T13:01:59.000Z",…fields…,"id":…,"offset":…,"traceId":"…","context":"order"}`. If the
/// event has its own field with the name of an added member, the event's field is written instead. In a Spring-compatible system,
/// `timestamp` is "20210119130159".
void append_event(std::string& out, const system_declaration& system, const stored_event& e, bool shows_principal = false);

/// Appends an event as a line of NDJSON, or as an SSE event whose id is the timeline and the offset. The SSE event has no "event:" line, so
/// that one onmessage handler sees every type.
void append_feed_entry(std::string& out, const query_port& facade, const stored_event& e, bool sse, bool shows_principal = false);
/// Appends a line of a consumer group's batch. It also has the trace context, so that the consumer can continue the trace.
void append_batch_entry(std::string& out, const system_declaration& system, const stored_event& e, bool shows_principal);
/// Appends an event of a partial stream (a stream that skips unavailable shards), as NDJSON or SSE. `next` is the position at which to
/// resume after the event. It becomes the id in SSE, and the member `_next` in NDJSON.
void append_partial_entry(std::string& out, const query_port& facade, const stored_event& e, const event_position& next, bool sse,
                          bool shows_principal);
/// Appends the notice `{"missingShards":[3],"detail":"…"}`, as a line of NDJSON or as the SSE event "missing-shards".
void append_missing_shards(std::string& out, const system_declaration& system, shard_id shards, shard_mask missing, bool sse);

/// Formats the position at which a stream resumes, as in "0123456789abcdef-17,2:8". The text begins with the id of the timeline (the
/// history since the last restore) and the next offset to read, here 17. An entry follows for each shard that the stream skipped while the
/// shard was unavailable: "2:8" means that shard 2 resumes at offset 8.
std::string position_text(const query_port& facade, const event_position& position);
/// Formats a position as an SSE id. Last-Event-ID names the last event received, so the offset in the id is one less than `position.from`.
std::string event_id_before(const query_port& facade, event_position position);

struct resume_position {
  std::string_view timeline;  ///< if empty, the position refers to the current timeline
  event_position position;
};
/// The inverse of position_text(). The timeline id is optional. Returns nullopt if the text is malformed.
std::optional<resume_position> parse_position(std::string_view text, std::size_t shards);

/// Appends the SSE event "reset", with the reason why the subscriber's position is invalid, and the current timeline. The event has no id,
/// so the browser keeps its old position. A page that ignores the event therefore gets it again, and never mistakes old events for new
/// events.
void append_feed_reset(std::string& out, const query_port& facade, const std::string& why);

}  // namespace crema::http
