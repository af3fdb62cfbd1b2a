// The request handlers, grouped by source file. paths.cpp maps paths to them; router.cpp does so for collections. The router admits the
// sender before it calls a handler.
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
/// For how many seconds this request waits while a row of `entry` is pending. 0: not at all.
inline std::uint32_t wait_s_of(const site& s, const request& r, const resource_entry& entry) {
  if (r.prefer.empty() || entry.context == nullptr || !entry.context->is_pending) return 0;
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(preferred_wait_s(r.prefer).value_or(0), s.settings.prefer_wait_max_s));
}
inline void note_applied_wait(response& answer, std::uint32_t wait_s) {
  if (wait_s > 0) answer.header("Preference-Applied", "wait=" + std::to_string(wait_s));
}

// Runs an operation of the system facade, which may be rejected. `answer`: the response on success.
template <typename Start>
operation_plan operate(Start start, response answer) {
  return {[start = std::move(start), answer = std::move(answer)](std::function<void(make_response)> done) {
    start([answer, done = std::move(done)](std::optional<rejection> refused) {
      done([answer, refused = std::move(refused)](const request& r) { return refused ? render(*refused, r) : answer; });
    });
  }};
}

// permissions.cpp
/// Authenticates the sender and applies its rate limit. Returns the problem if the sender may not access a path with these traits.
std::optional<problem> admit_request(const site& s, call& c, path_trait traits);
/// What is recorded of the sender.
principal principal_of(const call& c);
/// The reason to deny operator access, or nullopt to allow it.
std::optional<problem> authorize_operator(const site& s, const request& r);
/// The row, if it exists and the sender may see it.
std::optional<stored_row> visible_row(const site& s, const call& c, const resource_entry& entry, std::uint64_t id);
bool is_visible_to(const site& s, const call& c, const resource_entry& entry, const stored_row& row);
bool may_read_all(const call& c, const resource_entry& entry);
bool may_read(const site& s, const call& c, const resource_entry& entry, std::uint64_t id);
/// `by`: the finder that is asked; nullptr: all rows are.
std::optional<problem> authorize_read(const site& s, const call& c, const resource_entry& entry, const finder_declaration* by);
/// `context`: whose events are asked for; nothing: those of all.
std::optional<problem> authorize_events(const site& s, const call& c, std::optional<std::uint16_t> context);
/// For endpoints that show more than single rows or keep state on the node: traces and consumer groups.
std::optional<problem> refuse_anonymous(const site& s, const call& c);
/// Refuses the command, or fills in the fields that the body cannot set: `sender`, and those of modules.
std::optional<problem> authorize_command(const site& s, const call& c, const resource_entry& entry, const verb_declaration& chosen,
                                         command_request& command);
/// Sets the hidden field of this name, if the command has one.
void fill_hidden(value& command, std::string_view name, const scalar& with);

// paths.cpp
std::vector<fixed_path> fixed_paths(const server_settings& settings);
/// `slug`: of one kind; nullptr: all of them.
response describe_problems(const request& r, const std::string* slug);

// health.cpp
action handle_health(const site& s, const call_ptr& c);
action handle_conditions(const site& s, const call_ptr& c);
action handle_time_series(const site& s, const call_ptr& c);
/// The worst status of the process's health components.
std::string health_status(const site& s, const request& r);
/// Brings the metric of conditions up to date.
void publish_conditions(const site& s, timestamp now, std::int64_t ticks_ms);
/// The same. If this node has a condition, it also asks the others for theirs, since one of them may be its cause.
void exchange_conditions(const site& s, timestamp now, std::int64_t ticks_ms);
/// Sends the request, without its body, to all nodes. `own` makes a node's answer, off the I/O threads. `combine` gets the answers by the
/// names of their nodes.
action gather_from_nodes(const site& s, const request& r, std::function<nlohmann::json()> own,
                         std::function<response(const std::map<std::string, nlohmann::json>&, const request&)> combine);

// backlogs.cpp
/// Adds the parameter's condition to `f`. Returns what is wrong with it, or nothing.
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

// refused_senders.cpp
action list_refused_senders(const site& s, const call_ptr& c);
action lift_refusal(const site& s, const call_ptr& c);

// erasures.cpp
action handle_erasures(const site& s, const call_ptr& c);

// imports.cpp
action show_import(const site& s, const call_ptr& c);
action import_lines(const site& s, const call_ptr& c);

// commands.cpp
/// `id` is absent for a POST to the collection. The method decides on the verb; 405 where the resource does not offer it.
action plan_command(const site& s, const call& c, const resource_entry& entry, std::optional<std::uint64_t> id,
                    const verb_declaration* named = nullptr);
/// The body as a JSON object: content type, depth, UTF-8 and form are checked. `discarded` JSON is never returned.
std::variant<parsed_json, problem> parse_object(const request& r, std::size_t depth_max);
/// The same as a document that can be changed, for operators' requests. Its numbers are doubles, so no command is read from it.
std::variant<nlohmann::json, problem> parse_body(const request& r, std::size_t depth_max);

// queries.cpp
action read_collection(const site& s, const call_ptr& c, const resource_entry& entry);
action read_item(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id);
action read_search(const site& s, const call_ptr& c, const resource_entry& entry);

// events.cpp
action handle_events(const site& s, const call_ptr& c);
action handle_aggregate_events(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id);
action handle_causal_tree(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id);
action acknowledge_batch(const site& s, const call_ptr& c);
action handle_groups(const site& s, const call_ptr& c);
action delete_group(const site& s, const call_ptr& c);
/// Sets the context that the parameter `context` names, if it is there. The problem if there is no such context.
std::optional<problem> read_context(const system_declaration& system, const uri& target, std::optional<std::uint16_t>& context);

// sign_in.cpp
/// The body of a response of /session. `requester` is null if nobody has signed in.
nlohmann::json session_document(const site& s, const identity::principal* requester);
action handle_session(const site& s, const call_ptr& c);
action begin_oidc_sign_in(const site& s, const call_ptr& c);
action complete_oidc_sign_in(const site& s, const call_ptr& c);

// other_nodes.cpp
/// Whether another node has to answer; a request that came from one is answered here, or refused.
bool is_handled_remotely(const system_facade& facade, const request& r);
/// Forwards the request to the leader. `base`: the base URL of links in the response.
operation_plan ask_leader(system_facade& facade, const request& r, std::string base);
/// Sends the request to the leader of this shard, which may be this node. `done` is called once, on any thread.
void ask_leader_of_shard(const site& s, std::size_t shard, node_request asked, const node_responses& done);
using shard_answers = std::vector<result<node_response>>;  ///< by shard
/// Sends the request to the leader of each shard. `done` is called once, on any thread.
void ask_all_leaders(const site& s, const node_request& asked, const std::function<void(const shard_answers&)>& done);
/// Serves a leader-only path: locally, through the leader, or by merging the responses of all shard leaders.
action forward_to_leaders(const site& s, const call_ptr& c, const fixed_path& path);
/// /actuator/faults in a cluster: node and peer connection faults are handled here, the others by one shard or by all.
action handle_cluster_faults(const site& s, const call_ptr& c, const fixed_path& path);
/// Collects spans from all nodes: the request's span is on the receiving node, and the actors' spans are where they run.
operation_plan ask_all_for_spans(system_facade& facade, const request& r, std::string trace_id);
/// `found`: as node_operations::traces has it.
response show_spans(const nlohmann::json& found, const request& r);
/// Serves a request from another node. Runs on a thread that may block.
void handle_node(const site& s, const node_request& asked, const std::function<void(node_response)>& done);

}  // namespace crema::http
