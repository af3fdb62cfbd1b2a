// Who may do what. Nobody learns whether something is there that he may not read: it is 404 for him.
#pragma once

#include "http/access/scope.hpp"
#include "http/handlers/site.hpp"

namespace crema::http {

/// Why nothing at a path with these traits is for who asks. Finds out who it is, and takes the request from what he may send.
std::optional<problem> let_in(const site& s, call& c, path_trait traits);
/// The same of what is for operators.
std::optional<problem> let_operate(const site& s, const request& r);

/// The row, if it is there for who asks.
std::optional<stored_row> visible_row(const site& s, const call& c, const resource_entry& entry, std::uint64_t id);
bool may_read(const site& s, const call& c, const resource_entry& entry, std::uint64_t id);
bool may_read_all(const call& c, const resource_entry& entry);
/// `by`: the finder that is asked; nullptr: all rows are.
std::optional<problem> refuse_reading(const site& s, const call& c, const resource_entry& entry, const finder_declaration* by);
std::optional<problem> refuse_events(const site& s, const call& c, const event_query& query);
std::optional<problem> refuse_command(const site& s, const call& c, const resource_entry& entry, const command_request& command);

}  // namespace crema::http
