// What answers the paths, by the file that it is in. Which path is whose: paths.cpp, and answer_resource() for the collections. Before one
// of them is called, the router has found that who asks may ask, by a method that the path takes.
#pragma once

#include "http/handlers/site.hpp"

namespace crema::http {

inline problem no_such_resource() { return {problem_code::not_found, "There is no such resource."}; }

// collections.cpp
action answer_resource(const site& s, const call_ptr& c, const resource_entry& entry);
/// What became of a command.
response answered(const site& s, const request& r, const ask_plan& plan, const command_answer& answer);

// events.cpp
action answer_events(const site& s, const call_ptr& c);
action answer_history_of(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id);
action answer_causal_tree(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id);
/// Sets the context that the parameter `context` names, if it is there. The problem if there is no such context.
std::optional<problem> read_context(const system_declaration& system, const uri& target, std::optional<std::uint16_t>& context);

// groups.cpp
action answer_batch(const site& s, const call_ptr& c);
action acknowledge_batch(const site& s, const call_ptr& c);
action answer_groups(const site& s, const call_ptr& c);
action delete_group(const site& s, const call_ptr& c);
action answer_kafka(const site& s, const call_ptr& c);

// documents.cpp
action answer_root(const site& s, const call_ptr& c);
action answer_profiles(const site& s, const call_ptr& c);
action answer_profile(const site& s, const call_ptr& c);
action answer_openapi(const site& s, const call_ptr& c);
action answer_problems(const site& s, const call_ptr& c);
/// `slug`: of one kind; nullptr: all of them.
response describe_problems(const request& r, const std::string* slug);
action answer_page(const site& s, const call_ptr& c);

// session.cpp, issuer_sign_in.cpp
action answer_session(const site& s, const call_ptr& c);
action begin_at_issuer(const site& s, const call_ptr& c);
action end_at_issuer(const site& s, const call_ptr& c);

// operations.cpp
action answer_health(const site& s, const call_ptr& c);
action answer_info(const site& s, const call_ptr& c);
action answer_metrics(const site& s, const call_ptr& c);
action answer_figures(const site& s, const call_ptr& c);
action answer_settings(const site& s, const call_ptr& c);
action answer_permissions(const site& s, const call_ptr& c);
/// front_door::inspect() with the end of the path.
action inspect(const site& s, const call_ptr& c);
action answer_cluster(const site& s, const call_ptr& c);
action answer_holds(const site& s, const call_ptr& c);
action answer_outbox(const site& s, const call_ptr& c);
action answer_traces(const site& s, const call_ptr& c);

// management.cpp
action change_node(const site& s, const call_ptr& c);
action switch_context(const site& s, const call_ptr& c);
action resolve_dead_letter(const site& s, const call_ptr& c);
action start_backup(const site& s, const call_ptr& c);
action answer_faults(const site& s, const call_ptr& c);
action answer_fault(const site& s, const call_ptr& c);
action answer_is_healthy(const site& s, const call_ptr& c);
action make_zombie(const site& s, const call_ptr& c);

}  // namespace crema::http
