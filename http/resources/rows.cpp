#include "http/resources/rows.hpp"

#include <algorithm>

#include "base/text/text.hpp"
#include "core/json.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

namespace {

rejection malformed(std::string name, std::string detail) { return {rejection_kind::malformed, std::move(detail), std::move(name), 0}; }

// The part before the next separator, taken off `rest`. Unlike a header field, a query knows no quotes.
std::string_view take_part(std::string_view& rest, char separator) {
  const auto part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

// The direction that the text ends with, which is taken off. Nothing: it names none.
std::optional<bool> take_direction(std::string_view& text) {
  const auto comma = text.rfind(',');
  if (comma == std::string_view::npos) return std::nullopt;
  const auto last = trimmed(text.substr(comma + 1));
  const bool descending = equal_ignoring_case(last, "desc");
  if (!descending && !equal_ignoring_case(last, "asc")) return std::nullopt;
  text = text.substr(0, comma);
  return descending;
}

rejection unknown_sort_field(std::string_view name, const record_type& row) {
  std::vector<std::string_view> known{"id", "created"};
  for (const auto& f : row.fields)
    if (!f.hidden && !f.has_parts()) known.push_back(f.name);
  return malformed("sort", "sort: there is no field '" + std::string(name) + "', and a direction is 'asc' or 'desc', as in sort=id,desc." +
                               did_you_mean(name, known));
}

// "phoneNumber,qty,desc" to the keys. A field that is sorted by already adds nothing, and so does nothing.
std::optional<rejection> add_sort_keys(std::string_view text, const record_type& row, std::vector<sort_key>& keys) {
  const bool descending = take_direction(text).value_or(false);
  while (!text.empty()) {
    const auto name = trimmed(take_part(text, ','));
    if (name.empty()) continue;
    sort_key key{{}, descending};
    if (name != "id") {
      const auto f = std::ranges::find_if(row.fields, [&](const auto& spec) { return !spec.hidden && spec.name == name; });
      if (f != row.fields.end() && f->has_parts())
        return malformed("sort", "sort: '" + std::string(name) + "' is " + (f->kind == field_kind::list ? "an array" : "an object") +
                                     ", which has no order; sort by a field that is a number, a text or a time.");
      if (f != row.fields.end())
        key.field = static_cast<std::size_t>(f - row.fields.begin());
      else if (name == "created")
        key.by_creation = true;
      else
        return unknown_sort_field(name, row);
    }
    if (std::none_of(keys.begin(), keys.end(), [&](const auto& k) { return k.field == key.field; })) keys.push_back(key);
  }
  return std::nullopt;
}

std::uint64_t last_page(const paging& p, std::uint64_t total) { return total == 0 ? 0 : (total - 1) / p.size; }

bool names_parameter(std::string_view query, std::string_view name) {
  while (!query.empty())
    if (auto part = take_part(query, '&'); take_part(part, '=') == name) return true;
  return false;
}

std::string collection_url(const resource_entry& entry, std::string_view base) {
  return std::string(base) + "/" + entry.declared->collection;
}

// One page of rows. `more`: links behind those to other pages.
std::string page_body(const resource_entry& entry, std::string_view base, std::string_view url, std::string_view query, const paging& p,
                      const page& found, time_form times, std::string_view self, const std::vector<page_link>& more = {}) {
  std::string out;
  out.reserve(512 + found.rows.size() * 320);
  out.append("{\"_embedded\":{\"").append(entry.declared->collection).append("\":[");
  for (const auto& row : found.rows) {
    if (&row != found.rows.data()) out += ',';
    append_resource(out, entry, base, row, times);
  }
  out.append("]},\"_links\":{");
  append_link(out, "self", self);
  auto links = page_links(url, query_without_page(query), p, found.total);
  links.insert(links.end(), more.begin(), more.end());
  for (const auto& l : links) {
    out += ',';
    append_link(out, l.name, l.href);
  }
  out.append("},");
  append_page_member(out, p, found.total);
  return out.append("}");
}

}  // namespace

result<paging> parse_paging(const uri& target, const record_type& row, std::uint32_t size_default, std::uint32_t size_max) {
  paging p;
  p.size = size_default;
  if (target.parameters.empty()) return p;
  if (const auto* text = target.parameter("size")) {
    const auto size = parse_number(*text);
    if (!size || *size == 0) return malformed("size", "size: a number from 1 to " + std::to_string(size_max) + " is expected.");
    p.size = static_cast<std::uint32_t>(std::min<std::uint64_t>(*size, size_max));
  }
  if (const auto* text = target.parameter("page")) {
    const auto number = parse_number(*text);
    constexpr std::uint64_t page_max = std::uint64_t{1} << 40;  // page × size stays far from an overflow
    if (!number || *number > page_max) return malformed("page", "page: a number from 0 is expected.");
    p.number = *number;
  }
  for (const auto& [name, text] : target.parameters)
    if (name == "sort")
      if (auto why = add_sort_keys(text, row, p.sort)) return std::move(*why);
  return p;
}

std::string safe_in_json(std::string_view query) {
  return percent_encoded(query, [](unsigned char c) {
    return c > 0x20 && c < 0x7f && std::string_view("\"\\<>{}").find(static_cast<char>(c)) == std::string_view::npos;
  });
}

std::string query_without_page(std::string_view query) {
  std::string out;
  while (!query.empty()) {
    const auto part = take_part(query, '&');
    if (!part.empty() && !part.starts_with("page=") && !part.starts_with("size=")) out.append(out.empty() ? "" : "&").append(part);
  }
  return safe_in_json(out);
}

void append_link(std::string& out, std::string_view name, std::string_view url) {
  out.append("\"").append(name).append("\":{\"href\":\"").append(url);
  out.append(url.ends_with('}') ? "\",\"templated\":true}" : "\"}");
}

std::vector<page_link> page_links(std::string_view url, std::string_view other_query, const paging& p, std::uint64_t total) {
  const auto last = last_page(p, total);
  if (last == 0 && p.number == 0) return {};
  std::vector<page_link> links;
  const auto to = [&](std::string_view name, std::uint64_t number) {
    std::string href(url);
    href.append("?page=").append(std::to_string(number)).append("&size=").append(std::to_string(p.size));
    if (!other_query.empty()) href.append("&").append(other_query);
    links.push_back({name, std::move(href)});
  };
  to("first", 0);
  if (p.number > 0) to("prev", std::min(p.number - 1, last));
  if (p.number < last) to("next", p.number + 1);
  to("last", last);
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
  std::string missing;
  for (const std::string_view name : {"page", "size", "sort"})
    if (!names_parameter(query, name)) missing.append(missing.empty() ? "" : ",").append(name);
  if (!missing.empty()) out.append(query.empty() ? "{?" : "{&").append(missing).append("}");
  return out;
}

void append_page_member(std::string& out, const paging& p, std::uint64_t total) {
  out.append("\"page\":{\"size\":").append(std::to_string(p.size)).append(",\"totalElements\":").append(std::to_string(total));
  out.append(",\"totalPages\":").append(std::to_string(total == 0 ? 0 : last_page(p, total) + 1));
  out.append(",\"number\":").append(std::to_string(p.number)).append("}");
}

void append_resource(std::string& out, const resource_entry& entry, std::string_view base, const stored_row& row, time_form times) {
  out += '{';
  const auto before = out.size();
  append_json_fields(out, row.row.type(), row.row.data(), times);
  if (out.size() > before) out += ',';
  text_appender links(out);
  const auto href = [&] {
    links.append("\":{\"href\":\"").append(base).append("/").append(entry.declared->collection).append("/").append_number(row.id);
  };
  links.append("\"_links\":{\"self");
  href();
  links.append("\"},\"").append(entry.declared->singular);
  href();
  for (const auto& a : entry.actions) {
    if (a.declared->is_possible && !a.declared->is_possible(row.row.data())) continue;
    links.append("\"},\"").append(a.declared->action);
    href();
    links.append("/").append(a.declared->action);
  }
  links.append("\"}}}").flush();
}

void append_plain_row(std::string& out, const record_type& type, const stored_row& row, time_form times) {
  out += '{';
  const bool has_id = std::any_of(type.fields.begin(), type.fields.end(), [](const auto& f) { return f.name == "id" && !f.hidden; });
  if (!has_id) out.append("\"id\":").append(std::to_string(row.id));
  const auto before = out.size();
  append_json_fields(out, type, row.row.data(), times);
  if (!has_id && out.size() > before) out.insert(before, 1, ',');
  out += '}';
}

std::string collection_body(const resource_entry& entry, std::string_view base, std::string_view query, const paging& p, const page& found,
                            time_form times) {
  const auto url = collection_url(entry, base);
  const auto profile = std::string(base) + "/profile/" + entry.declared->collection + (times == time_form::rfc3339 ? "?times=rfc3339" : "");
  return page_body(entry, base, url, query, p, found, times, collection_template(url, query),
                   {{"profile", profile}, {"search", url + "/search"}});
}

std::string finder_url(const resource_entry& entry, std::string_view base, const finder_declaration& finder) {
  return collection_url(entry, base).append("/search/").append(finder.name);
}

std::string finder_body(const resource_entry& entry, std::string_view base, const finder_declaration& finder, std::string_view query,
                        const paging& p, const page& found, time_form times) {
  const auto url = finder_url(entry, base, finder);
  const auto self = url + (query.empty() ? "" : "?" + safe_in_json(query));
  return page_body(entry, base, url, query, p, found, times, self);
}

std::string search_body(const resource_entry& entry, std::string_view base) {
  std::string out = "{\"_links\":{";
  for (const auto& f : entry.declared->finders) {
    auto url = finder_url(entry, base, f).append("{?");
    for (std::size_t i = 0; i < f.fields.size(); ++i) url.append(f.parameter(*entry.declared->row, i).name).append(",");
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

}  // namespace crema::http
