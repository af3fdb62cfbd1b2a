#include "http/resources/rows.hpp"

#include <algorithm>

#include "core/base/process/step.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/reads/declared_sums.hpp"
#include "http/resources/expansion.hpp"

namespace crema::http {

namespace {

// If the last page begins at this row or later, its link has a cursor instead of a page number, so that following the link does not scan
// all earlier rows.
constexpr std::uint64_t last_by_cursor_from = 1000;

std::uint64_t last_page(const paging& p, std::uint64_t total) { return total == 0 ? 0 : (total - 1) / p.size; }

bool names_parameter(std::string_view query, std::string_view name) {
  while (!query.empty())
    if (auto part = take_part(query, '&'); take_part(part, '=') == name) return true;
  return false;
}

std::string collection_url(const resource_entry& entry, std::string_view base) {
  return std::string(base) + "/" + entry.declared->collection;
}

void append_members(std::string& out, const resource_entry& entry, const stored_row& row, bool with_id) {
  text_appender members(out);
  if (with_id) members.append("\"id\":").append_number(row.id);
  append_json_fields(members, row.row.type(), row.row.data(), time_format_of(*entry.system), !with_id);
  members.flush();
}

// Returns the HAL body for one page of rows. The links in `more` are added after the paging links.
std::string page_body(const resource_entry& entry, std::string_view base, std::string_view url, std::string_view query, const paging& p,
                      const page& found, std::span<const std::string> embedded, std::string_view self,
                      const std::vector<page_link>& more = {}) {
  std::string out;
  out.reserve(512 + found.rows.size() * 320);
  out.append("{\"_embedded\":{\"").append(entry.declared->collection).append("\":[");
  for (std::size_t i = 0; i < found.rows.size(); ++i) {
    if (i > 0) out += ',';
    append_resource(out, entry, base, found.rows[i]);
    if (!embedded.empty()) append_embedded(out, embedded[i]);
  }
  out.append("]},\"_links\":{");
  append_link(out, "self", self);
  auto links = page_links(url, query_without_page(query), p, found);
  links.insert(links.end(), more.begin(), more.end());
  for (const auto& l : links) {
    out += ',';
    append_link(out, l.name, l.href);
  }
  out.append("},");
  append_page_member(out, p, found);
  return out.append("}");
}

}  // namespace

std::string safe_in_json(std::string_view query) {
  return percent_encoded(query, [](unsigned char c) {
    return c > 0x20 && c < 0x7f && std::string_view("\"\\<>{}").find(static_cast<char>(c)) == std::string_view::npos;
  });
}

std::string query_without_page(std::string_view query) {
  std::string out;
  while (!query.empty()) {
    const auto part = take_part(query, '&');
    if (part.empty() || part.starts_with("page=") || part.starts_with("size=") || part.starts_with("cursor=")) continue;
    out.append(out.empty() ? "" : "&").append(part);
  }
  return safe_in_json(out);
}

void append_link(std::string& out, std::string_view name, std::string_view url) {
  out.append("\"").append(name).append("\":{\"href\":\"").append(url);
  out.append(url.ends_with('}') ? "\",\"templated\":true}" : "\"}");
}

std::vector<page_link> page_links(std::string_view url, std::string_view other_query, const paging& p, const page& found) {
  const bool backwards = p.is_backwards();
  // Whether this page is not the first page in the direction in which the client is paging. If the client pages forwards, a previous page
  // then exists. If the client pages backwards, a next page exists.
  const bool has_rows_behind = p.cursor ? !p.cursor->from.empty() : p.number > 0;
  const bool has_prev = backwards ? found.has_more : has_rows_behind, has_next = backwards ? has_rows_behind : found.has_more;
  if (!has_prev && !has_next) return {};
  std::vector<page_link> links;
  const auto to = [&](std::string_view name, const page_cursor& place, bool by_cursor) {
    const auto cursor = by_cursor && p.has_cursors ? p.encode(place) : std::string();
    std::string href(url);
    href.append(cursor.empty() ? "?page=" + std::to_string(place.number) : "?cursor=" + cursor);
    href.append("&size=").append(std::to_string(p.size));
    if (!other_query.empty()) href.append("&").append(other_query);
    links.push_back({name, std::move(href)});
  };
  const auto last = found.is_counted ? last_page(p, found.total) : p.number;
  const auto previous = std::min(std::max<std::uint64_t>(p.number, 1) - 1, last);
  to("first", {}, false);
  if (has_prev) to("prev", {previous, true, backwards ? found.end : found.begin}, p.cursor || !found.rows.empty());
  if (has_next) to("next", {p.number + 1, false, backwards ? found.begin : found.end}, true);
  if (found.is_counted && !found.is_cut)
    to("last", {last, true, {}, static_cast<std::uint32_t>(found.total - last * p.size)}, last * p.size >= last_by_cursor_from);
  return links;
}

std::string link_header(const std::vector<page_link>& links) {
  std::string out;
  for (const auto& l : links) out.append(out.empty() ? "<" : ", <").append(l.href).append(">; rel=\"").append(l.name).append("\"");
  return out;
}

std::string collection_template(std::string_view url, std::string_view query) {
  std::string out(url);
  if (!query.empty()) out.append("?").append(safe_in_json(query));
  if (names_parameter(query, "cursor")) return out;
  std::string missing;
  for (const std::string_view name : {"page", "size", "sort"})
    if (!names_parameter(query, name)) missing.append(missing.empty() ? "" : ",").append(name);
  if (!missing.empty()) out.append(query.empty() ? "{?" : "{&").append(missing).append("}");
  return out;
}

void append_page_member(std::string& out, const paging& p, const page& found) {
  out.append("\"page\":{\"size\":").append(std::to_string(p.size));
  if (found.is_counted) out.append(",\"totalElements\":").append(std::to_string(found.total));
  // If pages are limited by their bytes, their number is unknown.
  if (found.is_counted && !found.is_cut)
    out.append(",\"totalPages\":").append(std::to_string(found.total == 0 ? 0 : last_page(p, found.total) + 1));
  out.append(",\"number\":").append(std::to_string(p.number)).append("}");
}

void append_resource(std::string& out, const resource_entry& entry, std::string_view base, const stored_row& row) {
  out += '{';
  const auto before = out.size();
  append_members(out, entry, row, !entry.system->is_spring_compatible);
  if (out.size() > before) out += ',';
  text_appender links(out);
  const auto href = [&] {
    links.append("\":{\"href\":\"").append(base).append("/").append(entry.declared->collection).append("/").append_number(row.id);
  };
  links.append("\"_links\":{\"self");
  href();
  links.append("\"},\"").append(entry.declared->singular);
  href();
  if (const auto parent = entry.parent != nullptr ? entry.context->placement_hash(row.row).value() : 0; parent != 0) {
    links.append("\"},\"").append(entry.parent->singular).append("\":{\"href\":\"").append(base).append("/");
    links.append(entry.parent->collection).append("/").append_number(parent);
  }
  for (const auto& a : entry.actions) {
    if (a.declared->is_possible && !satisfies(row, *entry.context, a.declared->action, a.declared->is_possible)) continue;
    links.append("\"},\"").append(a.declared->action);
    href();
    links.append("/").append(a.declared->action);
  }
  if (entry.references.empty()) {
    links.append("\"}}}").flush();
    return;
  }
  links.append("\"}").flush();
  append_reference_links(out, entry.references, base, row.row);
  out.append("}}");
}

void append_plain_row(std::string& out, const resource_entry& entry, const stored_row& row) {
  out += '{';
  append_members(out, entry, row, true);
  out += '}';
}

void append_sum(std::string& out, const resource_entry& entry, const finder_declaration& sum, const stored_row& row) {
  const auto& type = row.row.type();
  out.append("{\"id\":").append(std::to_string(row.id));
  for (std::size_t at = 0; at < type.fields.size(); ++at) {
    const auto& f = type.fields[at];
    const auto shown = is_in_sum(type, sum, at) ? f.get(row.row.data()) : scalar();
    if (f.hidden || (f.sparse && shown == scalar())) continue;
    out.append(",\"").append(f.name).append("\":").append(to_json_text(f, shown, time_format_of(*entry.system)));
  }
  out += '}';
}

std::string collection_body(const resource_entry& entry, std::string_view base, std::string_view query, const paging& p, const page& found,
                            std::span<const std::string> embedded) {
  const auto url = collection_url(entry, base);
  const auto profile = std::string(base) + "/profile/" + entry.declared->collection;
  return page_body(entry, base, url, query, p, found, embedded, collection_template(url, query),
                   {{"profile", profile}, {"search", url + "/search"}});
}

std::string finder_url(const resource_entry& entry, std::string_view base, const finder_declaration& finder) {
  return collection_url(entry, base).append("/search/").append(finder.name);
}

std::string finder_body(const resource_entry& entry, std::string_view base, const finder_declaration& finder, std::string_view query,
                        const paging& p, const page& found, std::span<const std::string> embedded) {
  const auto url = finder_url(entry, base, finder);
  const auto self = url + (query.empty() ? "" : "?" + safe_in_json(query));
  return page_body(entry, base, url, query, p, found, embedded, self);
}

std::string search_body(const resource_entry& entry, std::string_view base) {
  std::string out = "{\"_links\":{";
  for (const auto& f : entry.declared->finders) {
    if (f.is_index) continue;
    auto url = finder_url(entry, base, f).append("{?");
    for (auto i = first_parameter(f); i < f.fields.size(); ++i) url.append(f.parameter(*entry.declared->row, i).name).append(",");
    append_link(out, f.name, url.append("page,size,sort}"));
    out += ',';
  }
  append_link(out, "self", collection_url(entry, base) + "/search");
  return out.append("}}");
}

std::string links_body(const route_table& table, std::string_view base, std::string_view path) {
  const auto url = std::string(base).append(path);
  std::string out = "{\"_links\":{";
  for (const auto& entry : table.resources()) {
    const auto to = url + "/" + entry.declared->collection;
    append_link(out, entry.declared->collection, path.empty() ? collection_template(to, {}) : to);
    out += ',';
  }
  if (path.empty()) {
    append_link(out, "profile", url + "/profile");
    out += ',';
  }
  append_link(out, "self", path.empty() ? url + "/" : url);
  return out.append("}}");
}

bool satisfies(const stored_row& row, const context_declaration& context, std::string_view name, const state_predicate& predicate) {
  return process::run_step({name, context.name, row.id, process::mix(row.id, row.version)}, [&] { return predicate(row.row.data()); });
}

}  // namespace crema::http
