// The handlers of /actuator/deadletters, /actuator/calls and /actuator/outbox. They list, retry or drop the entries that match a filter.
// Each invocation of a handler works on a single shard.
#include <nlohmann/json.hpp>
#include <set>

#include "http/handlers/handlers.hpp"
#include "http/handlers/operation_paths.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

// Parses a comma-separated list of entry ids. Returns an error message, or an empty string on success.

std::string read_entry_ids(std::string_view text, std::set<entry_id>& ids) {
  for (std::size_t begin = 0, end = 0; end != std::string_view::npos; begin = end + 1) {
    end = text.find(',', begin);
    const auto id = entry_id::parse(text.substr(begin, end - begin));
    if (!id) return "ids from the list are expected, such as 4711 or 4711-1, separated by commas.";
    ids.insert(*id);
  }
  return {};
}

}  // namespace

std::string read_backlog_condition(const system_declaration& system, const std::string& name, const std::string& text, backlog_filter& f) {
  if (name == "id") return read_entry_ids(text, f.ids);
  if (name == "context") {
    const auto* const context = system.find_context(text);
    if (context == nullptr) return "there is no context '" + text + "'; /actuator/contexts lists them.";
    f.context = context->index;
  } else if (name == "aggregate") {
    const auto slash = text.find('/');
    const auto* const context = system.find_context(text.substr(0, slash));
    const auto id = parse_id(text.substr(slash + 1));
    if (context == nullptr || !id) return "a context and an id are expected, such as " + system.contexts.front().name + "/11.";
    f.aggregate = {context->index, *id};
  } else if (name == "kind") {
    std::string known;
    for (const auto kind : backlog_kinds) known.append(known.empty() ? "" : ", ").append(kind);
    if (std::ranges::count(backlog_kinds, text) == 0)
      return "one of these is expected: " + known + ". For a command's name, use 'message'.";
    f.kind = text;
  } else if (name == "olderThanMs" || name == "newerThanMs") {
    const auto ms = parse_number(text);
    if (!ms) return "a number of milliseconds is expected.";
    (name == "olderThanMs" ? f.older_than_ms : f.newer_than_ms) = static_cast<std::int64_t>(*ms);
  } else if (name == "message" || name == "error") {
    (name == "message" ? f.message : f.error) = text;
  } else {
    return "this parameter is unknown. Filter by id, context, aggregate, kind, message, error, olderThanMs or newerThanMs; a retry, replay "
           "or drop also accepts dryRun.";
  }
  return {};
}

// Parses the filter and the action of a request for dead letters, calls or outbox messages. Rejects every parameter that is misspelled,
// empty or misplaced, because ignoring it would select more entries than the operator meant.
std::optional<problem> read_backlog_request(const site& s, const call& c, backlog_change& wanted) {
  const bool changes = c.size() > 2;
  wanted.of = c[1] == "calls" ? backlog::calls : c[1] == "outbox" ? backlog::outbox : backlog::dead_letters;
  wanted.action = changes && c[2] == "drop" ? backlog_action::drop : backlog_action::retry;
  std::set<std::string_view> seen;
  for (const auto& [name, text] : c.target.parameters) {
    if (!seen.insert(name).second) return bad_parameter(name, "this parameter may be given only once.");
    if (text.empty()) return bad_parameter(name, "this parameter is empty; give it a value, or leave it out.");
    if (name == "shard") continue;
    if (changes && name == "dryRun") {
      if (text != "true" && text != "false") return bad_parameter(name, "true or false is expected.");
      wanted.is_dry_run = text == "true";
    } else if (const auto wrong = read_backlog_condition(s.facade.system(), name, text, wanted.filter); !wrong.empty()) {
      return bad_parameter(name, wrong);
    }
  }
  if (!changes || c.r.body.empty()) return std::nullopt;
  const auto parsed = parse_body(c.r, s.settings.json_depth_max);
  if (const auto* p = std::get_if<problem>(&parsed)) return *p;
  const auto& body = std::get<json>(parsed);
  if (body.empty()) return std::nullopt;
  return invalid_field(body.begin().key(), "the filter and dryRun are query parameters; send {} as the body.");
}

action list_backlog(const site& s, const call_ptr& c) {
  backlog_change wanted;
  if (const auto p = read_backlog_request(s, *c, wanted)) return render(*p, c->r);
  const bool is_slow = wanted.filter != backlog_filter{};
  if (wanted.of == backlog::calls) return read_report(s.shard(), operations::list_calls{wanted.filter}, is_slow);
  if (wanted.of == backlog::outbox) return read_report(s.shard(), operations::list_outbox{wanted.filter}, is_slow);
  return read_report(s.shard(), operations::list_dead_letters{wanted.filter}, is_slow);
}

action change_backlog(const site& s, const call_ptr& c) {
  backlog_change wanted;
  if (const auto p = read_backlog_request(s, *c, wanted)) return render(*p, c->r);
  auto plan = run_operation(s.shard(), operations::change_backlog{wanted});
  plan.start_may_block = true;
  return plan;
}

}  // namespace crema::http
