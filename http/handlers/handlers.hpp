// The request handlers, grouped by source file. paths.cpp maps the built-in paths to handlers, and router.cpp maps the paths of
// collections. The router authenticates the client before it calls a handler. A handler returns an `action`: either a response, or a plan
// that the session executes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "core/encoding/json.hpp"
#include "core/ports/system_facade.hpp"
#include "core/queries/backlog.hpp"
#include "http/handlers/router.hpp"
#include "http/message/problem.hpp"
#include "http/resources/routes.hpp"

namespace crema::http {

inline action on_route(route_id route, action todo) {
  todo.route = route;
  return todo;
}
inline response json_document(const nlohmann::json& document) { return json_response(200, dump_json(document)); }
inline response not_found(const request& r, std::string detail = "There is no such path.") {
  return render(problem{problem_code::not_found, std::move(detail)}, r);
}
inline problem no_such_resource() { return {problem_code::not_found, "There is no such resource."}; }
/// Returns how many seconds the response may be delayed until a row of this collection leaves its pending state (Prefer: wait). Returns 0
/// if the response must not be delayed.
inline std::uint32_t wait_s_of(const site& s, const request& r, const resource_entry& entry) {
  if (r.prefer.empty() || entry.context == nullptr || !entry.context->is_pending) return 0;
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(preferred_wait_s(r.prefer).value_or(0), s.settings.prefer_wait_max_s));
}
inline void note_applied_wait(response& answer, std::uint32_t wait_s) {
  if (wait_s > 0) answer.header("Preference-Applied", "wait=" + std::to_string(wait_s));
}

// Plans an asynchronous operation, which `start` begins. The client gets `answer` if the operation succeeds, and otherwise the reason why
// it was rejected.
template <typename Start>
operation_plan operate(Start start, response answer) {
  return {[start = std::move(start), answer = std::move(answer)](std::function<void(make_response)> done) {
    start([answer, done = std::move(done)](std::optional<rejection> rejected) {
      done([answer, rejected = std::move(rejected)](const request& r) { return rejected ? render(*rejected, r) : answer; });
    });
  }};
}

// permissions.cpp
/// Authenticates the client, and stores its principal in `c`. Returns a problem if the client may not access a path with these traits.
std::optional<problem> admit_request(const site& s, call& c, path_trait traits);
/// Returns the principal that is stored in the journal with this client's changes.
principal principal_of(const call& c);
/// Returns the reason to deny operator access, or nullopt to allow it.
std::optional<problem> authorize_operator(const site& s, const request& r);
/// Returns the row, if it exists and the client may see it.
std::optional<stored_row> visible_row(const site& s, const call& c, const resource_entry& entry, std::uint64_t id);
bool is_visible_to(const site& s, const call& c, const resource_entry& entry, const stored_row& row);
bool may_read_all(const call& c, const resource_entry& entry);
bool may_read(const site& s, const call& c, const resource_entry& entry, std::uint64_t id);
/// Checks whether the client may list the collection. `by` is the requested finder (a declared query), or nullptr if the whole collection
/// is requested.
std::optional<problem> authorize_read(const site& s, const call& c, const resource_entry& entry, const finder_declaration* by);
/// Checks whether the client may read all events of `context`, or of all contexts if `context` is nullopt.
std::optional<problem> authorize_events(const site& s, const call& c, std::optional<std::uint16_t> context);
/// Rejects an anonymous client. Used by endpoints that show more than single rows or keep state on the node, such as traces and consumer
/// groups.
std::optional<problem> reject_anonymous(const site& s, const call& c);
/// Checks whether the client may send this command. Also fills in the command's fields that the request's body cannot set: `sender` (the
/// client's roles), and the fields that modules supply.
std::optional<problem> authorize_command(const site& s, const call& c, const resource_entry& entry, const verb_declaration& chosen,
                                         command_request& command);
/// Sets the command's field `name`, if the command has such a field and it is hidden (not part of the API).
void fill_hidden(value& command, std::string_view name, const scalar& with);

// paths.cpp
std::vector<fixed_path> fixed_paths(const server_settings& settings);
/// Serves /problems/{slug}. If `slug` is nullptr, lists all kinds of problems.
response describe_problems(const request& r, const std::string* slug);

// health.cpp
action handle_health(const site& s, const call_ptr& c);
action handle_conditions(const site& s, const call_ptr& c);
action handle_time_series(const site& s, const call_ptr& c);
action handle_settings(const site& s, const call_ptr& c);
/// The worst status of the process's health components.
std::string health_status(const site& s, const request& r);
/// Updates the metric that exports this node's health conditions (current problems).
void publish_conditions(const site& s, timestamp now, std::int64_t ticks_ms);
/// Updates the metric that exports this node's health conditions (current problems). If this node has any condition, also fetches the
/// conditions of the other nodes, because one of those may be the cause.
void exchange_conditions(const site& s, timestamp now, std::int64_t ticks_ms);
/// Collects a report from every node, by sending the request to all nodes without its body. On each node, `own` builds that node's report,
/// and may block. `combine` builds the response from a map of node names to reports.
action gather_from_nodes(const site& s, const request& r, std::function<nlohmann::json()> own,
                         std::function<response(const std::map<std::string, nlohmann::json>&, const request&)> combine);

// backlogs.cpp
/// Adds the query parameter `name` to the filter `f`. Returns an error message, or an empty string on success.
std::string read_backlog_condition(const system_declaration& system, const std::string& name, const std::string& text, backlog_filter& f);
std::optional<problem> read_backlog_request(const site& s, const call& c, backlog_change& wanted);
action list_backlog(const site& s, const call_ptr& c);
action change_backlog(const site& s, const call_ptr& c);

// barrier.cpp
action handle_barrier(const site& s, const call_ptr& c);

// calls.cpp
action resume_calls(const site& s, const call_ptr& c);
action resolve_call(const site& s, const call_ptr& c);

// losses.cpp
action list_losses(const site& s, const call_ptr& c);
action settle_losses(const site& s, const call_ptr& c);

// rejected_senders.cpp
action list_rejected_senders(const site& s, const call_ptr& c);
action lift_rejection(const site& s, const call_ptr& c);

// erasures.cpp
action handle_erasures(const site& s, const call_ptr& c);

// imports.cpp
action show_import(const site& s, const call_ptr& c);
action import_lines(const site& s, const call_ptr& c);

// commands.cpp
/// Turns a write request into a command. `id` is nullopt for a POST to the collection. `named` is the action that the path names; if it is
/// nullptr, the HTTP method selects the command. The response is 405 if the resource does not support that method.
action plan_command(const site& s, const call& c, const resource_entry& entry, std::optional<std::uint64_t> id,
                    const verb_declaration* named = nullptr);
/// Parses the body as a JSON object. Returns a problem if the content type, the nesting depth, the UTF-8 encoding or the syntax is invalid.
std::variant<parsed_json, problem> parse_object(const request& r, std::size_t depth_max);
/// Parses the body of an operator's request into a mutable JSON object, with the checks of parse_object(). Large numbers may be rounded to
/// doubles, so never use this function to read a command.
std::variant<nlohmann::json, problem> parse_body(const request& r, std::size_t depth_max);

// queries.cpp
action read_collection(const site& s, const call_ptr& c, const resource_entry& entry);
action read_item(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id);
action read_search(const site& s, const call_ptr& c, const resource_entry& entry);
action read_totals(const site& s, const call_ptr& c, const resource_entry& entry);

// events.cpp
action handle_events(const site& s, const call_ptr& c);
action handle_export(const site& s, const call_ptr& c);
action handle_aggregate_events(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id);
action handle_causal_tree(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id);
action acknowledge_batch(const site& s, const call_ptr& c);
action handle_groups(const site& s, const call_ptr& c);
action delete_group(const site& s, const call_ptr& c);
/// If the request has the parameter `context`, sets `context` to the index of the named context. Returns a problem if no context has that
/// name.
std::optional<problem> read_context(const system_declaration& system, const uri& target, std::optional<std::uint16_t>& context);

// sign_in.cpp
/// Returns the body of a response of /session. `requester` is null if the client has not signed in.
nlohmann::json session_document(const site& s, const identity::principal* requester);
action handle_session(const site& s, const call_ptr& c);
action begin_oidc_sign_in(const site& s, const call_ptr& c);
action complete_oidc_sign_in(const site& s, const call_ptr& c);

// other_nodes.cpp
/// Whether the request must be forwarded, because another node is the leader. A request that was already forwarded is never forwarded
/// again.
bool is_handled_remotely(const system_facade& facade, const request& r);
/// Forwards the request to the leader. `base` is the base URL for links in the response.
operation_plan ask_leader(system_facade& facade, const request& r, std::string base);
/// Sends the request to the leader of this shard, which may be this node. `done` is called once, on any thread.
void ask_leader_of_shard(const site& s, std::size_t shard, node_request asked, const node_responses& done);
using shard_answers = std::vector<result<node_response>>;  ///< indexed by shard
/// Sends the request to the leader of each shard. `done` is called once, on any thread.
void ask_all_leaders(const site& s, const node_request& asked, const std::function<void(const shard_answers&)>& done);
/// Serves a leader-only path: locally, through the leader, or by merging the responses of all shard leaders.
action forward_to_leaders(const site& s, const call_ptr& c, const fixed_path& path);
/// Serves /actuator/faults (fault injection) in a cluster. This node handles the faults that target a node or a connection between nodes.
/// It forwards all other faults to one shard or to all shards.
action handle_cluster_faults(const site& s, const call_ptr& c, const fixed_path& path);
/// Collects a trace's spans from all nodes. The request's span is on the node that received it, and each actor's spans are on the node that
/// runs the actor.
operation_plan ask_all_for_spans(system_facade& facade, const request& r, std::string trace_id);
/// Builds the response for the spans that node_operations::traces has returned. The response is 404 if `found` is empty.
response show_spans(const nlohmann::json& found, const request& r);
/// Serves a request from another node. Runs on a thread that may block.
void handle_node(const site& s, const node_request& asked, const std::function<void(node_response)>& done);

}  // namespace crema::http
