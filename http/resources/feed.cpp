#include "http/resources/feed.hpp"

#include "behaviors/core/json.hpp"
#include "behaviors/core/text_appender.hpp"

namespace crema::http {

void append_event(std::string& out, const system_declaration& system, const stored_event& e, time_form times) {
  const auto& type = e.event.type();
  const auto shows = [&](std::string_view name) {
    for (const auto& f : type.fields)
      if (f.name == name && !f.hidden) return true;
    return false;
  };
  text_appender line(out);
  line.append("{\"eventType\":\"").append(type.name).append("\"");
  const auto at = [&] { return times == time_form::rfc3339 ? to_iso_text(e.at, times) : to_compact_text(e.at); };
  if (!shows("timestamp")) line.append(",\"timestamp\":\"").append(at()).append("\"");
  const auto before = line.append(",").flush().size();
  append_json_fields(out, type, e.event.data(), times);
  if (out.size() == before) out.pop_back();
  if (!shows("id")) line.append(",\"id\":").append_number(e.id);
  if (!shows("offset")) line.append(",\"offset\":").append_number(e.offset);
  if (!shows("traceId")) line.append(",\"traceId\":\"").append(trace_id_text(e.trace)).append("\"");
  if (!shows("context")) line.append(",\"context\":\"").append(system.contexts[e.context].name).append("\"");
  for (const auto& [member, is] : system.event_marks)
    if (!shows(member)) line.append(",\"").append(member).append(is ? "\":true" : "\":false");
  line.append("}").flush();
}

void append_feed_entry(std::string& out, const front_door& door, const stored_event& e, bool sse, time_form times) {
  if (sse) out.append("id: ").append(door.history()).append("-").append(std::to_string(e.offset)).append("\ndata: ");
  append_event(out, door.system(), e, times);
  out.append(sse ? "\n\n" : "\n");
}

std::string place_of(const front_door& door, std::uint64_t offset) { return std::string(door.history()) + "-" + std::to_string(offset); }

void append_feed_reset(std::string& out, const front_door& door, const std::string& why) {
  out.append("event: reset\ndata: {\"reason\":");
  append_json_text(out, why);
  out.append(",\"history\":\"").append(door.history()).append("\"}\n\n");
}

}  // namespace crema::http
