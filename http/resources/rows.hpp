// Formats rows and pages for clients, as HAL or as plain JSON arrays. The JSON is appended directly to a string, without building a
// document. All functions are pure.
//
// `base` is a result of base_url(). It needs no JSON escaping, and neither do the names in the declaration.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <crema/result.hpp>
#include "core/encoding/json.hpp"
#include "core/ports/query_port.hpp"
#include "core/queries/stored.hpp"
#include "http/resources/paging.hpp"
#include "http/resources/routes.hpp"

namespace crema::http {

struct page_link {
  std::string_view name;  ///< first, prev, next, last
  std::string href;
};
/// Returns the links to the other pages, or no links if the list has a single page. `url` has no query. `other_query` has the
/// percent-encoded parameters that each link must keep, such as "customerId=11", and may be empty.
std::vector<page_link> page_links(std::string_view url, std::string_view other_query, const paging& p, const page& found);
/// The value of a Link header (RFC 8288).
std::string link_header(const std::vector<page_link>& links);
/// The URI template of the requested collection. Page, size and sort are variables unless the query sets them.
std::string collection_template(std::string_view url, std::string_view query);
/// Appends `"page":{…}`.
void append_page_member(std::string& out, const paging& p, const page& found);

/// Returns the query without the parameters page, size and cursor. The other parameters keep their spelling.
std::string query_without_page(std::string_view query);
/// Appends `"name":{"href":"url"}`, with `"templated":true` if the URL ends with an expression in braces. `url` must not need JSON
/// escaping: see safe_in_json().
void append_link(std::string& out, std::string_view name, std::string_view url);
/// Percent-encodes what is valid in a target but would break a JSON text or a URI (a quote, a backslash, non-ASCII bytes).
std::string safe_in_json(std::string_view query);

/// Appends a HAL resource, `{"id":1,fields…,"_links":{"self":…,"<singular>":…}}`, with a link for each action that its state allows, and
/// the links of its references. A Spring-compatible system omits `id`.
void append_resource(std::string& out, const resource_entry& entry, std::string_view base, const stored_row& row);
/// Appends an element of a plain array: `{"id":1,fields…}`.
void append_plain_row(std::string& out, const resource_entry& entry, const stored_row& row);
/// Appends one result of `sum`, a query that sums rows by group, as an element of a plain JSON array. A field that is neither summed nor
/// grouped by is null.
void append_sum(std::string& out, const resource_entry& entry, const finder_declaration& sum, const stored_row& row);

/// Returns the HAL body for one page of a collection. `embedded` is empty, or has the member `_embedded` of each row.
std::string collection_body(const resource_entry& entry, std::string_view base, std::string_view query, const paging& p, const page& found,
                            std::span<const std::string> embedded = {});
/// Returns the HAL body for one page of the results of a finder (a declared query).
std::string finder_body(const resource_entry& entry, std::string_view base, const finder_declaration& finder, std::string_view query,
                        const paging& p, const page& found, std::span<const std::string> embedded = {});
/// Returns the URL of a finder (a declared query), without a query string.
std::string finder_url(const resource_entry& entry, std::string_view base, const finder_declaration& finder);
/// Returns the body of GET /{collection}/search, which has a link for each finder.
std::string search_body(const resource_entry& entry, std::string_view base);
/// Returns the body of GET / or GET /profile, which has a link for each collection. `path` is "" or "/profile".
std::string links_body(const route_table& table, std::string_view base, std::string_view path);

/// Evaluates an application-defined predicate on the row. It runs under the watchdog for application code (core/base/process/step.hpp), so
/// that a crash or a hang is attributed to the predicate. `name` is the name of the predicate or of its action.
bool satisfies(const stored_row& row, const context_declaration& context, std::string_view name, const state_predicate& predicate);

}  // namespace crema::http
