#include "core/import/import_line.hpp"

#include <algorithm>
#include <bit>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <crema/text.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"

namespace crema {

namespace {

// Adapts a message of the JSON parser, which is worded for HTTP requests, to an import line.
rejection about_line(rejection why) {
  if (constexpr std::string_view body = "The body"; why.detail.starts_with(body)) why.detail.replace(0, body.size(), "The line");
  return why;
}

bool has_verb(const context_declaration& c, const record_type& command, bool creates) {
  return std::ranges::any_of(c.resource->verbs, [&](const auto& v) { return v.command == &command && (v.on == verb::create) == creates; });
}

// Only import commands and commands that clients may send can be imported. Any other command is a step of a transaction or a saga, and
// would break the system's invariants if it ran alone.
bool is_importable(const context_declaration& c, const record_type& command) {
  return c.is_import_only(command) || has_verb(c, command, true) || has_verb(c, command, false);
}

result<std::optional<std::uint64_t>> receiver_in(const json_node& line, const context_declaration& c, const record_type& command) {
  const auto* const sent = line.find("id");
  if (sent == nullptr || sent->is(json_kind::null)) {
    if (needs_no_id(c, command)) return std::optional<std::uint64_t>();
    return rejection::invalid("id", "id: " + in_quotes(command.name) + " needs the id of its " + c.resource->singular + ".");
  }
  const auto id = sent->is(json_kind::integer) ? number_from<std::uint64_t>(sent->text) : std::nullopt;
  if (!id || *id == 0 || *id > import_number_max)
    return rejection::invalid("id", "id: a number from 1 to " + std::to_string(import_number_max) + " is expected.");
  if (c.is_import_only(command) || has_verb(c, command, false)) return id;
  return rejection::invalid(
      "id", "id: the node assigns the id for " + in_quotes(command.name) + "; leave it out, or use a command that is for import only.");
}

}  // namespace

std::vector<std::string_view> importable_commands(const system_declaration& system) {
  std::vector<std::string_view> names;
  for (const auto& c : system.contexts)
    for (const auto& handler : c.commands)
      if (is_importable(c, *handler.type)) names.push_back(handler.type->name);
  return names;
}

result<std::pair<const context_declaration*, const record_type*>> importable_named(const system_declaration& system,
                                                                                   std::string_view name) {
  for (const auto& c : system.contexts)
    for (const auto& handler : c.commands) {
      if (handler.type->name != name) continue;
      if (is_importable(c, *handler.type)) return std::pair(&c, handler.type);
      return rejection::invalid("command", "command: no client can send " + in_quotes(name) +
                                               ", so it cannot be imported; declare a command with for_import_only<…>().");
    }
  auto why = "command: " + in_quotes(system.name) + " has no command " + in_quotes(name) + ".";
  if (const auto meant = nearest(name, importable_commands(system)); !meant.empty()) why += " Did you mean " + in_quotes(meant) + "?";
  return rejection::invalid("command", std::move(why));
}

bool needs_no_id(const context_declaration& c, const record_type& command) {
  if (c.key_of) return std::ranges::count(c.keyed_commands, &command) > 0;
  if (!c.is_import_only(command)) return has_verb(c, command, true);
  if (c.placement_hash && !c.parent) return std::ranges::count(c.placed_commands, &command) > 0;
  // A line may omit the aggregate's id only if the context allocates its own ids. Any other context receives its ids in messages, so an id
  // that is allocated for the line could collide with an id in a message.
  return c.allocates_ids();
}

std::string_view take_import_line(std::string_view& text) noexcept {
  auto line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(text.size(), line.size() + 1));
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF"; line.starts_with(byte_order_mark))
    line.remove_prefix(byte_order_mark.size());
  return trimmed(line);
}

result<command_request> read_import_line(const system_declaration& system, std::string_view text) {
  const auto parsed = parse_json(text);
  if (!parsed) return about_line(parsed.why());
  const auto& line = parsed->root;
  const auto* const name = line.is(json_kind::object) ? line.find("command") : nullptr;
  if (name == nullptr || !name->is(json_kind::string))
    return rejection::invalid("command", R"(command: a line must be an object such as {"command": "NAME", "fields": {…}}.)");
  for (const auto& member : line.items)
    if (member.name != "command" && member.name != "id" && member.name != "fields")
      return rejection::invalid(std::string(member.name),
                                in_quotes(member.name) + ": a line has only command, id and fields; move it into fields.");
  const auto named = importable_named(system, name->text);
  if (!named) return named.why();
  const auto [context, type] = *named;
  const auto id = receiver_in(line, *context, *type);
  if (!id) return id.why();

  const json_node no_fields{json_kind::object};
  const auto* const fields = line.find("fields");
  if (fields != nullptr && !fields->is(json_kind::object)) return rejection::invalid("fields", "fields: an object is expected.");
  auto made = read_record(*type, *type, fields != nullptr ? *fields : no_fields, {});
  if (!made) return made.why();
  auto canonical = system.formats.canonical(std::move(made->first));
  if (!canonical) return canonical.why();

  command_request request;
  request.context = context->index;
  request.id = *id;
  request.command = std::move(*canonical);
  return request;
}

result<command_request> request_of_line(const system_declaration& system, line_id id, std::string_view text) {
  auto request = read_import_line(system, text);
  if (!request) return request;
  const auto& key = request->idempotency.emplace(id.to_key(text));
  // Each imported line starts its own trace. Its trace id is a copy of its idempotency key, which saves space: the journal compresses a
  // repeated value, but not a random id.
  request->trace.trace_id = key.key;
  request->trace.span_id = std::bit_cast<decltype(trace_context::span_id)>(id.number);
  request->trace.sampled = false;  // an import's spans would push all other spans out of the ring buffer
  request->principal = principal(principal_kind::node_operator);
  return request;
}

std::optional<rejection> difference_from_imported(std::uint64_t imported_checksum, std::uint64_t checksum) {
  if (imported_checksum == checksum) return std::nullopt;
  if (imported_checksum == 0)
    return rejection::conflict(
        "The line that was imported under this name and line number has been erased, so it cannot be compared with this line. If this is "
        "that line, make it empty. If these are other data, import them under another name.");
  return rejection::conflict(
      "Another line was imported under this name and line number. If these are other data, import them under another name.");
}

std::string reason_of(const rejection& why) {
  return why.detail.find(why.field) == std::string::npos ? why.field + ": " + why.detail : why.detail;
}

}  // namespace crema
