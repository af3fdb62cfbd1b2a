#include "http/resources/feed.hpp"

#include <algorithm>
#include <utility>

#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/encoding/principal_codec.hpp"
#include "http/message/message.hpp"

namespace crema::http {

namespace {

// Formats a timestamp to the second. The last result is cached, because consecutive events are usually in the same second.
std::string_view compact_text_of(timestamp t) {
  thread_local std::int64_t second = 0;
  thread_local std::string text;
  if (std::exchange(second, t.ms / 1000) != t.ms / 1000 || t.ms < 1000) text = to_compact_text(t);
  return text;
}

// Which JSON members the feed adds to an event. A member is not added if the event has its own field of that name.
struct added_members {
  bool timestamp = true, id = true, offset = true, trace_id = true, context = true, principal = true;

  explicit added_members(const record_type& event) {
    for (const auto& f : event.fields) {
      if (f.hidden) continue;
      if (f.name == "timestamp") timestamp = false;
      if (f.name == "id") id = false;
      if (f.name == "offset") offset = false;
      if (f.name == "traceId") trace_id = false;
      if (f.name == "context") context = false;
      if (f.name == "principal") principal = false;
    }
  }
};

}  // namespace

[[gnu::flatten]] void append_event(std::string& out, const system_declaration& system, const stored_event& e, bool shows_principal) {
  const auto& type = e.event.type();
  const added_members adds(type);
  const auto times = time_format_of(system);
  text_appender line(out);
  line.append("{\"eventType\":\"").append(type.name).append("\"");
  if (adds.timestamp) {
    line.append(",\"timestamp\":\"");
    times == time_format::rfc3339 ? line.append(to_iso_text(e.at)) : line.append(compact_text_of(e.at));
    line.append("\"");
  }
  append_json_fields(line, type, e.event.data(), times, false);
  if (adds.id) line.append(",\"id\":").append_number(e.id);
  if (adds.offset) line.append(",\"offset\":").append_number(e.offset);
  if (adds.trace_id) line.append(",\"traceId\":\"").append(traceparent_text(e.trace).trace_id()).append("\"");
  if (adds.context) line.append(",\"context\":\"").append(system.contexts[e.context].name).append("\"");
  for (const auto& mark : system.event_attributes)
    if (std::none_of(type.fields.begin(), type.fields.end(), [&](const auto& f) { return f.name == mark.first && !f.hidden; }))
      line.append(",\"").append(mark.first).append(mark.second ? "\":true" : "\":false");
  line.flush();
  if (shows_principal && adds.principal && e.principal.is_known()) append_principal_json(out.append(",\"principal\":"), e.principal);
  out += '}';
}

void append_feed_entry(std::string& out, const query_port& facade, const stored_event& e, bool sse, bool shows_principal) {
  if (sse) out.append("id: ").append(position_text(facade, {e.offset})).append("\ndata: ");
  append_event(out, facade.system(), e, shows_principal);
  out.append(sse ? "\n\n" : "\n");
}

void append_batch_entry(std::string& out, const system_declaration& system, const stored_event& e, bool shows_principal) {
  append_event(out, system, e, shows_principal);
  out.back() = ',';
  out.append("\"_traceparent\":\"").append(traceparent_text(e.trace).whole()).append("\"}\n");
}

void append_partial_entry(std::string& out, const query_port& facade, const stored_event& e, const event_position& next, bool sse,
                          bool shows_principal) {
  if (sse) out.append("id: ").append(event_id_before(facade, next)).append("\ndata: ");
  append_event(out, facade.system(), e, shows_principal);
  if (sse) {
    out.append("\n\n");
    return;
  }
  out.back() = ',';
  out.append("\"_next\":\"").append(position_text(facade, next)).append("\"}\n");
}

void append_missing_shards(std::string& out, const system_declaration& system, shard_id shards, shard_mask missing, bool sse) {
  if (sse) out.append("event: missing-shards\ndata: ");
  out.append("{\"missingShards\":[").append(list_shards(missing)).append("],\"detail\":");
  append_json_text(out, missing.any() ? describe_unavailable(system, missing, shards) : "No shard is missing.");
  out.append(sse ? "}\n\n" : "}\n");
}

std::string position_text(const query_port& facade, const event_position& position) {
  std::string text(facade.timeline());
  text.append(text.empty() ? "" : "-").append(std::to_string(position.from));
  for (const auto& [shard, from] : position.lagging)
    text.append(",").append(std::to_string(shard)).append(":").append(std::to_string(from));
  return text;
}

std::string event_id_before(const query_port& facade, event_position position) {
  --position.from;
  return position_text(facade, position);
}

std::optional<resume_position> parse_position(std::string_view text, std::size_t shards) {
  resume_position p;
  if (const auto dash = text.find('-'); dash != std::string_view::npos) {
    p.timeline = text.substr(0, dash);
    if (p.timeline.size() != 16 || p.timeline.find_first_not_of("0123456789abcdef") != std::string_view::npos) return std::nullopt;
    text.remove_prefix(dash + 1);
  }
  const auto from = parse_number(text.substr(0, text.find(',')));
  if (!from) return std::nullopt;
  p.position.from = *from;
  for (auto comma = text.find(','); comma != std::string_view::npos; comma = text.find(',')) {
    text.remove_prefix(comma + 1);
    const auto entry = text.substr(0, text.find(','));
    const auto colon = entry.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    const auto shard = parse_number(entry.substr(0, colon)), own = parse_number(entry.substr(colon + 1));
    if (!shard || !own || *shard >= shards || *own > *from || !p.position.lagging.emplace(*shard, *own).second) return std::nullopt;
  }
  return p;
}

void append_feed_reset(std::string& out, const query_port& facade, const std::string& why) {
  out.append("event: reset\ndata: {\"reason\":");
  append_json_text(out, why);
  out.append(",\"timeline\":\"").append(facade.timeline()).append("\"}\n\n");
}

}  // namespace crema::http
