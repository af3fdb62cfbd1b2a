// Rows as clients get them: HAL and plain arrays, page by page. Text is written straight into a string. Pure.
//
// `base` is what base_url() gives: everything in it is safe inside a JSON text, and so are the declaration's names.
#pragma once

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
/// The paging links; none for a single page. `url` has no query; `other_query` are the parameters, encoded, that each link has to carry
/// ("customerId=11", may be empty).
std::vector<page_link> page_links(std::string_view url, std::string_view other_query, const paging& p, const page& found);
/// The value of a Link header (RFC 8288).
std::string link_header(const std::vector<page_link>& links);
/// The URI template of the requested collection. Page, size and sort are variables unless the query sets them.
std::string collection_template(std::string_view url, std::string_view query);
/// Appends `"page":{…}`.
void append_page_member(std::string& out, const paging& p, const page& found);

/// The query without page, size and cursor, as sent.
std::string query_without_page(std::string_view query);
/// Appends `"name":{"href":"url"}`, with `"templated":true` where it ends with an expression in braces. The url needs no JSON escape:
/// see safe_in_json.
void append_link(std::string& out, std::string_view name, std::string_view url);
/// Percent-encodes what is valid in a target but would break a JSON text or a URI (a quote, a backslash, non-ASCII bytes).
std::string safe_in_json(std::string_view query);

/// `{"id":1,fields…,"_links":{"self":…,"<singular>":…}}`, with a link for each action that is possible. Spring has no `id`.
void append_resource(std::string& out, const resource_entry& entry, std::string_view base, const stored_row& row);
/// `{"id":1,fields…}`: an element of a plain array.
void append_plain_row(std::string& out, const resource_entry& entry, const stored_row& row);
/// The same for a result of `sum`. A field that the sum has no value for is null.
void append_sum(std::string& out, const resource_entry& entry, const finder_declaration& sum, const stored_row& row);

/// One page of a collection.
std::string collection_body(const resource_entry& entry, std::string_view base, std::string_view query, const paging& p, const page& found);
/// One page of what a finder found.
std::string finder_body(const resource_entry& entry, std::string_view base, const finder_declaration& finder, std::string_view query,
                        const paging& p, const page& found);
/// Where a finder is, without query.
std::string finder_url(const resource_entry& entry, std::string_view base, const finder_declaration& finder);
/// GET /{collection}/search
std::string search_body(const resource_entry& entry, std::string_view base);
/// GET / and GET /profile; `path` is "" or "/profile".
std::string links_body(const route_table& table, std::string_view base, std::string_view path);

/// Evaluates an author's predicate on the row, in a step (core/base/process/step.hpp). `name`: of the predicate or its action.
bool satisfies(const stored_row& row, const context_declaration& context, std::string_view name, const state_predicate& predicate);

}  // namespace crema::http
