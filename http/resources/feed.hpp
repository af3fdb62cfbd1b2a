// Events, positions and notices as the feed shows them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/encoding/json.hpp"
#include "core/ports/query_port.hpp"

namespace crema::http {

/// `{"eventType":"Ordered","timestamp":"2021-01-19T13:01:59.000Z",…fields…,"id":…,"offset":…,"traceId":"…","context":"order"}`.
/// A field of the event's own called like one of these wins. In a Spring-compatible system, `timestamp` is "20210119130159".
void append_event(std::string& out, const system_declaration& system, const stored_event& e, bool shows_principal = false);

/// A line of NDJSON, or an SSE event whose id is the history and the offset. It has no "event:" line, so that one onmessage handler sees
/// every type.
void append_feed_entry(std::string& out, const query_port& facade, const stored_event& e, bool sse, bool shows_principal = false);
/// Likewise, in a partial stream. `next`, the position after the event, is the id in SSE, and the member `_next` in NDJSON.
void append_partial_entry(std::string& out, const query_port& facade, const stored_event& e, const event_position& next, bool sse,
                          bool shows_principal);
/// `{"missingShards":[3],"detail":"…"}`, as a line of NDJSON or as the SSE event "missing-shards".
void append_missing_shards(std::string& out, const system_declaration& system, shard_id shards, shard_mask missing, bool sse);

/// "0123456789abcdef-17,2:8": the history id, an offset, and each lagging shard with its first offset.
std::string place_of(const query_port& facade, const event_position& position);
/// The same for Last-Event-ID, which has the offset before `from`.
std::string event_id_before(const query_port& facade, event_position position);

struct place {
  std::string_view history;  ///< empty: whichever is served
  event_position position;
};
/// The inverse of place_of(). The history id may be absent.
std::optional<place> parse_place(std::string_view text, std::size_t shards);

/// Appends the SSE event "reset", with the reason why the subscriber's position is lost, and the current history. The browser's last id is
/// unchanged, so a page that ignores the event gets it again, and never mistakes old events for new ones.
void append_feed_reset(std::string& out, const query_port& facade, const std::string& why);

}  // namespace crema::http
