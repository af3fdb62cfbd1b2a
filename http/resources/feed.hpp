// One event as the feed shows it. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/encoding/json.hpp"
#include "core/ports/query_port.hpp"

namespace crema::http {

/// `{"eventType":"Ordered","timestamp":"2021-01-19T13:01:59.000Z",…fields…,"id":…,"offset":…,"traceId":"…","context":"order"}`.
/// A field of the event's own called like one of these wins. In a Spring-compatible system, `timestamp` is "20210119130159".
void append_event(std::string& out, const system_declaration& system, const stored_event& e, bool shows_principal = false);

/// A line of NDJSON, or an SSE event whose id is the history and the offset. It has no "event:" line, so that one onmessage handler sees
/// every type.
void append_feed_entry(std::string& out, const query_port& facade, const stored_event& e, bool sse, bool shows_principal = false);

/// "0123456789abcdef-17": the history id and an offset.
std::string place_of(const query_port& facade, std::uint64_t offset);

/// Appends the SSE event "reset", with the reason why the subscriber's position is lost, and the current history. The browser's last id is
/// unchanged, so a page that ignores the event gets it again, and never mistakes old events for new ones.
void append_feed_reset(std::string& out, const query_port& facade, const std::string& why);

}  // namespace crema::http
