// Write requests: maps a request to its command and preconditions, and the outcome to a response. Rows are read only to check a
// precondition or permission, or to explain a failed precondition.
#include <algorithm>
#include <boost/container/static_vector.hpp>
#include <chrono>
#include <limits>
#include <nlohmann/json.hpp>

#include "core/base/text/text.hpp"
#include "core/messages/customer_principal.hpp"
#include "core/ports/idempotency.hpp"
#include "http/access/authenticator.hpp"
#include "http/access/scope.hpp"
#include "http/handlers/handlers.hpp"
#include "http/identity/principal.hpp"
#include "http/message/representation.hpp"
#include "http/resources/rows.hpp"

namespace crema::http {

namespace {

// No aggregate has this version, so a command that expects it is always rejected as stale. When the handler already knows that a request
// must fail, it still sends the command, with this version. The reason is that the request may be a retry of a completed request. The
// aggregate checks the idempotency key before the version, so such a retry gets its original response.
constexpr auto impossible_version = std::numeric_limits<std::uint64_t>::max();

constexpr std::size_t linked_children_max = 20;  // proxies reject a response whose headers exceed 4 KiB

std::string links_to(const std::vector<child_address>& children, const std::string& base) {
  std::vector<page_link> links;
  for (std::size_t i = 0; i < std::min(children.size(), linked_children_max); ++i)
    links.push_back({"related", base + "/" + children[i].collection + "/" + std::to_string(children[i].id)});
  return link_header(links);
}

// Rejects a body whose content type or encoding is not supported. The 415 response lists the accepted formats, as RFC 9110 (15.5.16) and
// RFC 5789 (2.2) specify.
std::optional<problem> reject_media(const request& r) {
  problem p{problem_code::unsupported_media_type, {}};
  if (!r.content_encoding.empty() && !equal_ignoring_case(r.content_encoding, "identity")) {
    p.detail = "Content-Encoding: a compressed body is not accepted.";
    p.headers = "Accept-Encoding: identity\r\n";
    return p;
  }
  if (is_json(r.content_type)) return std::nullopt;
  p.detail = "Content-Type: application/json in UTF-8 is expected.";
  if (is_json_patch(r.content_type))
    p.detail = "JSON Patch is not supported; send the fields that change, as application/merge-patch+json.";
  p.headers = r.verb == method::patch ? accept_patch : "Accept: application/json, application/hal+json\r\n";
  return p;
}

problem unknown_status(const resource_entry& entry, const std::string& status) {
  std::vector<std::string_view> allowed;
  for (const auto& v : entry.declared->verbs)
    if (v.on == verb::patch && !v.status.empty()) allowed.push_back(v.status);
  std::string listed;
  for (const auto name : allowed) listed.append(listed.empty() ? "'" : ", '").append(name).append("'");
  return invalid_field("status", "'" + status + "' cannot be requested; allowed: " + listed + "." + did_you_mean(status, allowed));
}

// Selects the command for a PATCH, by the `status` in its body.
std::variant<const verb_declaration*, problem> choose_patch(const resource_entry& entry, const json_node& body) {
  const auto* plain = entry.find(verb::patch);
  const bool has_transitions =
      std::ranges::any_of(entry.declared->verbs, [](const auto& v) { return v.on == verb::patch && !v.status.empty(); });
  const auto* const status = body.find("status");
  if (status != nullptr && !status->is(json_kind::null) && has_transitions) {
    if (!status->is(json_kind::string)) return problem{problem_code::malformed_body, "status: a string is expected.", "status"};
    const std::string wanted(status->text);
    if (const auto* found = wanted.empty() ? nullptr : entry.find(verb::patch, wanted)) return found;
    if (plain == nullptr) return unknown_status(entry, wanted);
  }
  if (plain != nullptr) return plain;
  return invalid_field("status", "this field is required, because a PATCH of this resource can only change its status.");
}

verb verb_of(method m) noexcept {
  switch (m) {
    case method::put: return verb::replace;
    case method::patch: return verb::patch;
    case method::remove: return verb::remove;
    default: return verb::create;
  }
}

std::optional<problem> read_idempotency_key(const request& r, const json_node& body, command_request& command) {
  if (!r.has_idempotency_key) return std::nullopt;
  if (r.idempotency_key_repeats) return bad_parameter("Idempotency-Key", "the request has this header several times; send it only once.");
  if (!is_usable_idempotency_key(r.idempotency_key))
    return bad_parameter("Idempotency-Key", std::string(usable_idempotency_key) + " are expected.");
  command.idempotency = idempotency_key_of(r.idempotency_key, command, body);
  return std::nullopt;
}

// Translates If-Match into the version that the command expects. A missing resource gets 404, as it would without If-Match.
std::optional<problem> apply_if_match(const site& s, const resource_entry& entry, const request& r, command_request& command) {
  const auto tags = parse_tags(r.if_match);
  if (!tags) return unreadable_tags("If-Match");
  if (tags->any) return std::nullopt;
  const auto versions = versions_in(*tags, false, s.scope_of(entry, *command.id));
  if (versions.size() == 1) {
    command.expected_version = versions.front();
    return std::nullopt;
  }
  const auto present = s.facade.get(entry.ref, *command.id);
  const bool is_one = present && std::ranges::count(versions, present->version) > 0;
  command.expected_version = is_one ? present->version : impossible_version;
  return std::nullopt;
}

// Applies If-None-Match. With "*", the resource must not exist. With a list of ETags, the resource must have none of those versions.
std::optional<problem> apply_if_none_match(const site& s, const resource_entry& entry, const request& r, command_request& command) {
  const auto tags = parse_tags(r.if_none_match);
  if (!tags) return unreadable_tags("If-None-Match");
  const auto present = s.facade.get(entry.ref, *command.id);
  if (!present) return std::nullopt;
  if (tags->any) return problem{problem_code::stale, "The resource exists, but If-None-Match requires that it does not."};
  const auto versions = versions_in(*tags, true, s.scope_of(entry, *command.id));
  if (std::ranges::count(versions, present->version) > 0) command.expected_version = impossible_version;
  if (!command.expected_version) command.expected_version = present->version;
  return std::nullopt;
}

// Checks the member "id" in a request's body. It is allowed only if it equals the id in the path, which happens when a client sends back a
// resource that it has read.
std::optional<problem> check_id(const record_type& command, const resource_entry& entry, const json_node& body,
                                std::optional<std::uint64_t> id) {
  const auto* const sent = body.find("id");
  if (sent == nullptr || sent->is(json_kind::null) || command.find("id") != nullptr || entry.declared->row->find("id") != nullptr)
    return std::nullopt;
  if (!id) return invalid_field("id", "the server assigns the id; leave it out, or send null.");
  if (parse_id(sent->text) == id) return std::nullopt;
  return invalid_field("id",
                       "the id in the body must match the id in the path, which is " + std::to_string(*id) + ". An id cannot be changed.");
}

std::optional<problem> read_command_body(const site& s, const resource_entry& entry, const verb_declaration*& chosen, const request& r,
                                         command_request& command) {
  // A POST that invokes a named action needs no body.
  const bool has_no_body = chosen != nullptr && r.body.empty();
  auto parsed = has_no_body ? parsed_json{{json_kind::object}} : parse_object(r, s.settings.json_depth_max);
  if (auto* p = std::get_if<problem>(&parsed)) return std::move(*p);
  const auto& body = std::get<parsed_json>(parsed).root;
  if (chosen == nullptr) chosen = entry.find(verb_of(r.verb));
  // Ignoring these members lets a client write back a resource exactly as it has read it.
  boost::container::static_vector<std::string_view, 4> ignored{"_links", "_embedded"};
  if (r.verb == method::patch) {
    auto choice = choose_patch(entry, body);
    if (auto* p = std::get_if<problem>(&choice)) return std::move(*p);
    chosen = std::get<const verb_declaration*>(choice);
    if (!chosen->status.empty()) ignored.emplace_back("status");
  }
  const auto& row = *entry.declared->row;
  if (auto p = check_id(*chosen->command, entry, body, command.id)) return p;
  if (chosen->command->find("id") == nullptr && row.find("id") == nullptr) ignored.emplace_back("id");
  auto made = read_record(*chosen->command, row, body, {ignored.data(), ignored.size()});
  if (!made) return to_problem(made.why());
  command.command = std::move(made->first);
  command.read_only = std::move(made->second);
  if (r.verb == method::patch && chosen->status.empty()) command.kept = fields_kept_by(*chosen->command, row, body);
  if (const auto& read_only_fields = command.read_only.fields; !command.id && !read_only_fields.empty())
    return invalid_field(row.fields[read_only_fields.front()].name,
                         "this field is read-only, and the server assigns it; leave it out, or send null.");
  if (auto p = read_idempotency_key(r, body, command)) return p;
  // Convert the command's fields to their canonical format only after the request's idempotency fingerprint is computed. The canonical
  // format may change with a setting or a new program version, and a retry must keep its fingerprint.
  auto canonical = s.facade.system().formats.canonical(std::move(command.command));
  if (!canonical) return to_problem(canonical.why());
  command.command = std::move(*canonical);
  return std::nullopt;
}

// Fills in `command` from the request; the caller has set its id. `chosen` is the action that the path names. If `chosen` is null, this
// function sets it to the declaration that matches the request's method.
std::optional<problem> build_command(const site& s, const resource_entry& entry, const verb_declaration*& chosen, const request& r,
                                     command_request& command) {
  const auto wanted = chosen != nullptr ? verb::action : verb_of(r.verb);
  if (entry.context == nullptr || !entry.offers_verb(wanted))
    return method_not_allowed(r, command.id ? entry.item_allow : entry.collection_allow);
  if (s.settings.require_idempotency_key && !r.has_idempotency_key) return problem{problem_code::idempotency_key_missing, {}};
  command.context = entry.ref.index;
  command.trace = r.trace;
  command.time_limit = std::chrono::milliseconds(s.settings.request_time_limit_ms);
  if (wanted == verb::remove) {
    chosen = entry.find(verb::remove);
    const auto& type = *chosen->command;
    command.command = value(type, type.make_request());
    if (auto rejected = read_idempotency_key(r, {}, command)) return rejected;
  } else if (auto p = read_command_body(s, entry, chosen, r, command)) {
    return p;
  }
  if (!command.id) return std::nullopt;
  if (!r.if_match.empty())
    if (auto p = apply_if_match(s, entry, r, command)) return p;
  return r.if_none_match.empty() ? std::nullopt : apply_if_none_match(s, entry, r, command);
}

// Explains why a precondition of `r` failed, if the cause is in the header, such as a weak ETag. Returns an empty string if the resource
// has simply changed. `present` is the resource's current version.
std::string why_unmet(const request& r, std::uint64_t present, version_scope scope) {
  const auto names_present = [&](const std::optional<tag_list>& sent, bool weak) {
    return sent && std::ranges::count(versions_in(*sent, weak, scope), present) > 0;
  };
  const auto version = "\"" + std::to_string(present) + "\"";
  const auto match = parse_tags(r.if_match);
  if (match && !match->any && !names_present(match, false)) {
    if (names_present(match, true))
      return "If-Match: the resource has not changed, but this ETag is weak (W/), and a weak ETag never matches. A proxy that compresses "
             "responses makes their ETags weak. Send the version alone: " +
             version + ".";
    if (versions_in(*match, true, scope).empty())
      return "If-Match: no ETag matches this resource, whose version is " + version + ". Read the resource, and send its ETag.";
    return {};
  }
  return names_present(parse_tags(r.if_none_match), true) ? "If-None-Match excludes the current version, " + version + "." : "";
}

problem why_rejected(const site& s, const request& r, const ask_plan& plan, const rejection& why) {
  const bool by_condition = why.kind == rejection_kind::stale || why.kind == rejection_kind::not_found;
  if (plan.rejected && by_condition) return *plan.rejected;
  auto p = to_problem(why);
  if (why.kind != rejection_kind::stale || !plan.command.id) return p;
  const auto present = s.facade.get(plan.entry->ref, *plan.command.id);
  if (auto detail = present ? why_unmet(r, present->version, s.scope_of(*plan.entry, present->id)) : std::string(); !detail.empty())
    p.detail = std::move(detail);
  return p;
}

// Whether the response to a successful command can show a resource. After a POST to a collection, this requires that an aggregate was
// stored and is not archived.
bool has_resource(const request& r, const ask_plan& plan, const command_response& answer) {
  if (r.verb == method::remove || !answer.resource.row) return false;
  if (plan.command.id) return true;
  const auto& context = *plan.entry->context;
  return answer.resource.version > 0 && !(context.archived && satisfies(answer.resource, context, "archived", context.archived));
}

void add_location(response& to, std::string_view url_base, const resource_entry& entry, std::uint64_t id) {
  text_appender line(to.headers);
  line.append("Location: ").append(url_base).append("/").append(entry.declared->collection).append("/");
  line.append_number(id).append("\r\n").flush();
}

process::sender_id sender_of(const site& s, const call& c) {
  using process::sender_id;
  const auto name = identity::stable_name_of(*c.requester);
  if (s.is_anonymous(c.r)) return sender_id::guest(c.r.network.groups.back(), name);
  return is_staff(*c.requester, s.staff_roles) ? sender_id::staff(name) : sender_id::user(name);
}

}  // namespace

std::variant<parsed_json, problem> parse_object(const request& r, std::size_t depth_max) {
  if (r.body.empty()) return problem{problem_code::malformed_body, "The body is empty; a JSON object is expected."};
  if (auto p = reject_media(r)) return std::move(*p);
  auto body = parse_json(r.body, depth_max);
  if (!body) return to_problem(body.why());
  if (!body->root.is(json_kind::object)) return problem{problem_code::malformed_body, "The body is JSON, but not an object."};
  return std::move(*body);
}

std::variant<nlohmann::json, problem> parse_body(const request& r, std::size_t depth_max) {
  auto checked = parse_object(r, depth_max);
  if (auto* const p = std::get_if<problem>(&checked)) return std::move(*p);
  return json_or_throw(r.body);
}

// Turns a write request into a command, and authorizes it. A retry with the same idempotency key gets the original response, even if the
// original request deleted the resource, or the client has since lost its permission.
action plan_command(const site& s, const call& c, const resource_entry& entry, std::optional<std::uint64_t> id,
                    const verb_declaration* named) {
  std::optional<problem> rejected;
  if (id && !may_read(s, c, entry, *id)) rejected = no_such_resource();
  if (rejected && !c.r.has_idempotency_key) return render(*rejected, c.r);
  command_request command;
  command.id = id;
  command.principal = principal_of(c);
  if (c.requester) command.sender = sender_of(s, c);
  if (command.principal.kind() == principal_kind::user && command.sender.has_quota())
    command.principal = customer_principal(command.principal.id());
  const auto* chosen = named;
  if (const auto p = build_command(s, entry, chosen, c.r, command)) return render(rejected ? *rejected : *p, c.r);
  if (!rejected) rejected = authorize_command(s, c, entry, *chosen, command);
  if (rejected && (!id || !command.idempotency)) return render(*rejected, c.r);
  if (rejected) command.expected_version = impossible_version;
  if (c.requester && command.idempotency) bind_to_principal(*command.idempotency, identity::stable_name_of(*c.requester));
  // Prefer: wait shows later states of the resource, so it applies only if the client may read the resource.
  auto wait_s = rejected ? 0 : wait_s_of(s, c.r, entry);
  if (wait_s > 0 && !id && !is_visible_to(s, c, entry, {0, 0, command.command})) wait_s = 0;
  return ask_plan{std::move(command), &entry, std::move(rejected), wait_s};
}

response render_command_response(const site& s, const request& r, const ask_plan& plan, const command_response& answer) {
  if (plan.respond) return plan.respond(r, answer);
  response result{200, rows_media(r.accept)};
  if (answer.rejected) {
    auto why = why_rejected(s, r, plan, *answer.rejected);
    // Tell the client that its idempotency key was checked, so that the client knows that no earlier attempt succeeded. Do not say so if
    // the aggregate is fenced (blocked after a loss of data): the aggregate may have executed an earlier attempt and then lost the key.
    // If the lookup of the key has failed, the flag is still set. That is harmless, because such a rejection already says that the outcome
    // is unknown.
    why.has_checked_key = answer.rejected->kind != rejection_kind::fenced;
    result = render(why, r);
  } else if (answer.answer) {
    result = {200, content::json, "{"};
    append_json_fields(result.body, answer.answer.type(), answer.answer.data(), time_format_of(s.facade.system()));
    result.body += '}';
    if (!plan.command.id && has_resource(r, plan, answer)) add_location(result, s.base(r), *plan.entry, answer.resource.id);
  } else if (!has_resource(r, plan, answer)) {
    result = {204};
  } else {
    const auto url_base = s.base(r);
    result.version = answer.resource.version;
    result.scope = s.scope_of(*plan.entry, answer.resource.id);
    if (!plan.command.id) {
      result.status = 201;
      add_location(result, url_base, *plan.entry, answer.resource.id);
    }
    result.body.reserve(500);
    append_resource(result.body, *plan.entry, url_base, answer.resource);
    note_applied_wait(result, plan.wait_s);
  }
  if (answer.replayed) result.header("Idempotency-Replayed", "true");
  if (!answer.children.empty()) result.header("Link", links_to(answer.children, std::string(s.base(r))));
  if (!answer.pending_shards.empty()) {
    std::string shards;
    for (const auto shard : answer.pending_shards) shards.append(shards.empty() ? "" : ", ").append(std::to_string(shard));
    result.header("Crema-Pending-Shards", shards);
  }
  return result;
}

std::optional<wait_plan> wait_after(const site& s, const request& r, const ask_plan& plan, const command_response& answer) {
  if (plan.wait_s == 0 || answer.rejected || answer.answer || !has_resource(r, plan, answer)) return std::nullopt;
  if (!satisfies(answer.resource, *plan.entry->context, "pending", plan.entry->context->is_pending)) return std::nullopt;
  return wait_plan{plan.entry->context, answer.resource, plan.wait_s, [&s, &r, &plan, answer](const std::optional<stored_row>& now) {
                     auto latest = answer;
                     if (now) latest.resource = *now;
                     return render_command_response(s, r, plan, latest);
                   }};
}

}  // namespace crema::http
