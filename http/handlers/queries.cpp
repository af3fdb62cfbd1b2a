// The handlers for reading collections: pages of rows, single rows, finders (declared queries), and totals.
#include <algorithm>

#include <crema/calendar.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/queries/row_order.hpp"
#include "core/reads/declared_sums.hpp"
#include "core/reads/row_lookup.hpp"
#include "http/handlers/handlers.hpp"
#include "http/message/representation.hpp"
#include "http/resources/csv_format.hpp"
#include "http/resources/expansion.hpp"
#include "http/resources/rows.hpp"
#include "http/resources/totals_body.hpp"
#include "http/resources/totals_request.hpp"

namespace crema::http {

namespace {

// Counting the matches of a filter means reading each of them. So a filtered list reports no total if it has more matches than the limit.
// The lower limit applies to a request with a cursor.
constexpr std::uint64_t counted_matches_max = 1000, counted_with_cursor_max = 100;
// If no index gives the order of a CSV export, the first chunk sorts up to this many rows, and the next chunks continue that sort. A chunk
// ends at page_bytes_max.
constexpr std::uint32_t csv_rows_per_sort = 1'000'000;

problem as_parameter(const rejection& why) { return {problem_code::bad_parameter, why.detail, why.field}; }

// Builds the error for a value that the finder (a declared query) does not index. Returning an empty page instead would wrongly suggest
// that no row has this value.
problem not_among(const field_spec& field, const finder_declaration& finder) {
  std::string those;
  for (const auto literal : finder.among)
    those.append(those.empty() ? "'" : ", '").append(field.literals[static_cast<std::size_t>(literal)]).append("'");
  const std::string name(field.name);
  return {problem_code::bad_parameter,
          "Field '" + name + "' must be one of " + those + ": " + finder.name + " does not index other values.", name};
}

// Returns the system's time zone. An aggregate may store it (context_builder::sets_time_zone); otherwise it comes from the settings. Throws
// query_rejected.
std::string time_zone_of(const site& s, const request& r) {
  // r.missing_shards lists an unavailable shard only if that shard stores requested rows. The time zone may be stored in a different shard,
  // so add all other unavailable shards. If the time zone's shard is among them, the read then uses a copy of the time zone in an available
  // shard.
  auto missing = r.missing_shards;
  for (std::size_t shard = 0; const auto* const facade : s.facade.shards()) {
    if (facade->others() != nullptr && facade->others()->is_unavailable()) missing.set(shard);
    ++shard;
  }
  return stored_time_zone(s.facade, missing).value_or(s.settings.time_zone);
}

// Chooses the CSV format for the request. An unknown time zone in the Prefer header is rejected, whereas other invalid preferences are
// ignored. The reason is that times in a CSV file do not show their zone, so the user would not notice the mistake.
result<csv_format> csv_format_of(const site& s, const request& r, const record_type& row) {
  const auto zone = preference_in(r.prefer, "timezone");
  if (zone && !is_time_zone(*zone))
    return rejection::invalid("Prefer", "The preference 'timezone' must be a time zone of the IANA database, such as \"Asia/Seoul\".");
  return csv_format::of(row, r.accept, zone ? std::string(*zone) : time_zone_of(s, r));
}

response show_item(const site& s, const request& r, const resource_entry& entry, const stored_row& row) {
  response answer{200, rows_media(r.accept)};
  // A view's row gets no version, because rebuilding the view changes its versions.
  if (entry.context != nullptr) answer.version = row.version;
  if (answer.version) answer.scope = s.scope_of(entry, row.id);
  append_resource(answer.body, entry, s.base(r), row);
  note_applied_wait(answer, wait_s_of(s, r, entry));
  return answer;
}

// A request for the rows of a collection, or for one of its finders (declared queries).
struct list_call {
  const site& s;
  call_ptr c;
  const resource_entry& entry;
  paging paged;
  const finder_declaration* finder = nullptr;
  std::vector<scalar> arguments{};  // text arguments point into the request
  std::vector<expandable> expanded{};

  bool is_sum() const { return finder != nullptr && finder->sum_of; }
};

// A page, and the member `_embedded` of each of its rows if the request has `expand`.
struct expanded_page {
  page found;
  std::vector<std::string> embedded{};
};

expansion_source expansion_from(const query_port& port, const site& s, const call& c) {
  return {port, s.table, s.base(c.r), c.r.missing_shards,
          [&s, &c](const resource_entry& target, const stored_row& row) { return is_visible_to(s, c, target, row); }};
}

result<std::vector<expandable>> expanded_in(const call& c, const resource_entry& entry) {
  const auto* const text = c.target.parameter("expand");
  return text != nullptr ? parse_expand(*text, entry) : std::vector<expandable>();
}

// Continues with one state of the entry's collection, and of the collections that `expanded` leads to.
state_plan in_one_state(const resource_entry& entry, std::span<const expandable> expanded, std::function<action(state_ptr)> then) {
  state_request wanted{{entry.ref}};
  for (const auto& link : expanded)
    if (const collection_ref target{false, link.context}; std::ranges::count(wanted.collections, target) == 0)
      wanted.collections.push_back(target);
  // For a single row, the session has waited for that row alone, whereas its references may lead to other rows of the same collection.
  const bool leads_to_itself = !entry.ref.view && std::ranges::count(expanded, entry.ref.index, &expandable::context) > 0;
  return {std::move(wanted), leads_to_itself ? 0U : 1U, std::move(then)};
}

// Returns the rows in the order of `wanted`.
result<page> read_in_order(const query_port& port, const list_call& l, page_request wanted) {
  wanted.without_shards = l.c->r.missing_shards;
  if (!l.is_sum()) return l.finder == nullptr ? port.list(l.entry.ref, wanted) : port.find(l.entry.ref, *l.finder, l.arguments, wanted);
  auto query = l.paged.sums;
  query.filters = wanted.filters;
  auto sums = read_sums(port, {l.entry.ref, l.s.settings.sum_rows_max, wanted.without_shards, l.finder, l.arguments}, query);
  if (!sums) return sums.why();
  return select_page(std::move(*sums), wanted);
}

// If the embedded resources make the page too large, it is read again with fewer rows. Its end cannot be computed from a row, because a
// cursor may have a position in each shard.
result<expanded_page> read_rows(const query_port& port, const list_call& l, page_request wanted) {
  for (bool is_shortened = false;; is_shortened = true) {
    auto found = read_in_order(port, l, wanted);
    if (!found) return found.why();
    expanded_page read{std::move(*found)};
    read.found.is_cut = read.found.is_cut || (is_shortened && read.found.has_more);
    if (!l.expanded.empty()) {
      auto embedded = read_embedded(expansion_from(port, l.s, *l.c), l.expanded, read.found.rows);
      if (!embedded) return embedded.why();
      read.embedded = std::move(*embedded);
      wanted.limit = static_cast<std::uint32_t>(read.embedded.size());
      if (wanted.limit < read.found.rows.size()) continue;
    }
    if (l.paged.is_backwards() != l.paged.newest_page_first) {
      std::ranges::reverse(read.found.rows);
      std::ranges::reverse(read.embedded);
    }
    return read;
  }
}

response csv_head(const std::string& name) {
  response head{200, content::csv};
  head.header("Content-Disposition", "attachment; filename=\"" + name + ".csv\"");
  return head;
}

// Exports the list as CSV: one page if the request has paging parameters, and otherwise all rows.
action rows_as_csv(list_call l) {
  auto format = csv_format_of(l.s, l.c->r, *l.entry.declared->row);
  if (!format) return render(as_parameter(format.why()), l.c->r);
  if (l.is_sum()) format->omit_unused(*l.entry.declared->row, *l.finder);
  const auto& target = l.c->target;
  const bool one_page = target.parameter("page") || target.parameter("size") || target.parameter("cursor");
  auto wanted = l.paged.to_request();
  wanted.count_limit = 0;
  if (!one_page) {
    wanted.may_be_short = true;
    wanted.limit = l.is_sum() ? l.s.settings.sum_rows_max : l.s.settings.page_size_max;
    if (l.is_sum()) wanted.bytes_max = groups_bytes_max;  // each further chunk would compute all sums again
    if (std::exchange(l.paged.newest_page_first, false) || wanted.sort.empty()) wanted.sort = {{{}, false}};
    if (!l.is_sum() && wanted.sort.front().field && !l.c->r.has_quota) wanted.limit = csv_rows_per_sort;
  }
  return in_one_state(l.entry, {}, [l, format, wanted, one_page](const state_ptr& state) -> action {
    auto next = [l, format, one_page, state, rest = wanted, is_first = true](std::string& out) mutable -> result<bool> {
      const auto read = read_rows(*state, l, rest);
      if (!read) return read.why();
      const auto& found = read->found;
      if (one_page && found.is_cut) return page_too_large();  // a file has no link to the rest
      if (std::exchange(is_first, false)) format->append_names(out);
      format->append_rows(out, found.rows);
      rest.after = found.end;
      return !one_page && found.has_more;
    };
    return chunked_plan{csv_head(l.entry.declared->collection), std::move(next)};
  });
}

response rejected_query(const rejection& why, const request& r) {
  return why.kind == rejection_kind::malformed ? render(as_parameter(why), r) : render(why, r);
}

// A page that is cut by its bytes needs a cursor for its `next` link. With page numbers, the next page would skip the rows that were cut.
bool can_continue(const paging& p, const page& found) {
  return p.has_cursors && (p.cursor || p.number == 0) && !p.encode({p.number + 1, false, found.end}).empty();
}

response list_answer(const list_call& l, const result<expanded_page>& read) {
  const auto& r = l.c->r;
  if (!read) return rejected_query(read.why(), r);
  const auto& [found, embedded] = *read;
  if (found.is_cut && !can_continue(l.paged, found)) return render(page_too_large(), r);
  const auto base_here = l.s.base(r);
  const auto& query = l.c->target.query;
  if (l.finder == nullptr) return {200, rows_media(r.accept), collection_body(l.entry, base_here, query, l.paged, found, embedded)};
  if (!l.finder->plain_array)
    return {200, rows_media(r.accept), finder_body(l.entry, base_here, *l.finder, query, l.paged, found, embedded)};
  std::string body = "[";
  for (std::size_t i = 0; i < found.rows.size(); ++i) {
    if (i > 0) body += ',';
    l.is_sum() ? append_sum(body, l.entry, *l.finder, found.rows[i]) : append_plain_row(body, l.entry, found.rows[i]);
    if (!embedded.empty()) append_embedded(body, embedded[i]);
  }
  auto answer = json_response(200, body.append("]"));
  const auto links = page_links(finder_url(l.entry, base_here, *l.finder), query_without_page(query), l.paged, found);
  if (!links.empty()) answer.header("Link", link_header(links));
  return answer;
}

// Reads a page. A cheap query runs on the I/O thread, and a query that needs a long scan runs in a pool. Queries of clients with a quota
// (all except staff) always run in the pool, because even a large page would delay the I/O thread's other connections.
action read_page(state_ptr rows, list_call l, const page_request& wanted) {
  if (!l.c->r.has_quota && !l.is_sum() && l.expanded.empty() && wanted.offset <= l.s.settings.deep_offset) {
    auto bounded = wanted;
    bounded.scan_limit = l.s.settings.deep_offset + wanted.limit;
    if (const auto read = read_rows(*rows, l, bounded); !read || read->found.complete) return list_answer(l, read);
  }
  return background_plan{[rows = std::move(rows), l = std::move(l), wanted] { return list_answer(l, read_rows(*rows, l, wanted)); }, true};
}

action read_list(list_call l) {
  auto expanded = l.is_sum() ? std::vector<expandable>() : expanded_in(*l.c, l.entry);
  if (!expanded) return rejected_query(expanded.why(), l.c->r);
  l.expanded = std::move(*expanded);
  if (prefers_csv(l.c->r.accept))
    return l.expanded.empty()
               ? rows_as_csv(std::move(l))
               : render(bad_parameter("expand", "a CSV file cannot embed resources; leave it out, or ask for JSON."), l.c->r);
  auto wanted = l.paged.to_request();
  // Allow a long scan to stop early and return a short page. That is not possible in two cases:
  // - The request has a page number, because page numbers work only with full pages.
  // - The request uses a finder (a declared query). The cursor would reveal the row at which the scan stopped, and the client may have no
  //   permission to see that row.
  wanted.may_be_short = l.finder == nullptr && l.c->target.parameter("page") == nullptr;
  if (l.paged.cursor) wanted.count_limit = l.s.settings.deep_offset;
  if (!wanted.filters.empty()) wanted.count_limit = l.paged.cursor ? counted_with_cursor_max : counted_matches_max;
  // One query of one shard sees one state by itself.
  if (!l.is_sum() && l.expanded.empty() && !l.s.facade.spans_shards({l.entry.ref})) {
    state_ptr latest(state_ptr(), &l.s.facade);
    return read_page(std::move(latest), std::move(l), wanted);
  }
  return in_one_state(l.entry, l.expanded, [l, wanted](state_ptr state) { return read_page(std::move(state), l, wanted); });
}

action read_finder(const site& s, const call_ptr& c, const resource_entry& entry, const finder_declaration& finder) {
  const auto& type = *entry.declared->row;
  for (auto i = first_parameter(finder); i < finder.fields.size(); ++i) {
    const auto& name = finder.parameter(type, i).name;
    if (c->target.parameter(name) == nullptr) return render(bad_parameter(name, "this parameter is required."), c->r);
  }
  if (const auto rejected = authorize_read(s, *c, entry, &finder)) return render(*rejected, c->r);
  const auto size = finder.plain_array ? s.settings.plain_array_max : s.settings.page_size_max;
  auto paged = parse_paging(c->target, *entry.declared, &finder, size, size, [&] { return time_zone_of(s, c->r); });
  if (!paged) return render(as_parameter(paged.why()), c->r);
  list_call l{s, c, entry, std::move(*paged), &finder};
  if (first_parameter(finder) > 0) l.arguments.emplace_back(finder.among.front());
  for (auto i = first_parameter(finder); i < finder.fields.size(); ++i) {
    const auto& field = finder.parameter(type, i);
    const auto argument = from_text(field, *c->target.parameter(field.name));
    if (i == 0 && !finder.among.empty() && !(argument && finder.finds(*argument))) return render(not_among(field, finder), c->r);
    if (!argument) return render(as_parameter(argument.why()), c->r);
    l.arguments.push_back(*argument);
  }
  return read_list(std::move(l));
}

// The response has no version, because the embedded resources can change while the row does not.
response show_expanded(const query_port& port, const site& s, const call& c, const resource_entry& entry, const stored_row& row,
                       const std::vector<expandable>& expanded) {
  const auto embedded = read_embedded(expansion_from(port, s, c), expanded, std::span(&row, 1));
  if (!embedded) return render(embedded.why(), c.r);
  response answer{200, rows_media(c.r.accept)};
  append_resource(answer.body, entry, s.base(c.r), row);
  append_embedded(answer.body, embedded->front());
  return answer;
}

// Reads a row that embeds other rows, or that depends on the steps of several shards.
action read_item_of_state(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id,
                          const std::vector<expandable>& expanded) {
  return in_one_state(entry, expanded, [&s, c, &entry, id, expanded](const state_ptr& state) -> action {
    auto answer = [&s, c, &entry, id, expanded, state] {
      const auto row = row_of(*state, entry.ref, id, c->r.missing_shards);
      if (!row || !is_visible_to(s, *c, entry, *row)) return render(no_such_resource(), c->r);
      return expanded.empty() ? show_item(s, c->r, entry, *row) : show_expanded(*state, s, *c, entry, *row, expanded);
    };
    return expanded.empty() ? action(answer()) : action(background_plan{std::move(answer)});
  });
}

// A client that may read only its own rows may ask for totals if it could list these rows with a finder. The parameter that names the owner
// must then be a filter of the totals, too.
std::optional<problem> authorize_totals(const site& s, const call& c, const resource_entry& entry) {
  const auto is_filter = [&](std::size_t at) {
    const auto name = entry.declared->row->fields[at].name;
    return std::ranges::count(totals_parameters, name) == 0 && !names_total(name);
  };
  for (const auto& f : entry.declared->finders)
    if (!f.is_index && std::ranges::all_of(f.fields, is_filter) && !authorize_read(s, c, entry, &f)) return std::nullopt;
  return authorize_read(s, c, entry, nullptr);
}

// A request for the totals of a collection.
struct totals_call {
  const site& s;
  call_ptr c;
  const resource_entry& entry;
  totals_request asked;

  result<std::vector<totals_line>> read(const query_port& port) const {
    return crema::read_totals(port, {entry.ref, s.settings.sum_rows_max, c->r.missing_shards}, asked.query);
  }
  std::vector<totals_column> columns() const { return columns_of(*entry.declared->row, asked.query.by); }
};

response totals_answer(const query_port& port, const totals_call& t) {
  const auto& r = t.c->r;
  const auto lines = t.read(port);
  if (!lines) return rejected_query(lines.why(), r);
  const auto url = t.s.base(r) + "/" + t.entry.declared->collection + "/totals";
  auto body = totals_body(t.columns(), *lines, t.asked.paged, url, t.c->target.query, time_format_of(*t.entry.system));
  if (!body) return render(body.why(), r);
  return {200, rows_media(r.accept), std::move(*body)};
}

// Exports one page if the request has paging parameters, and otherwise all groups. Their memory is limited, so they are one chunk.
action totals_as_csv(const totals_call& t) {
  const auto format = csv_format_of(t.s, t.c->r, *t.entry.declared->row);
  if (!format) return render(as_parameter(format.why()), t.c->r);
  return in_one_state(t.entry, {}, [t, format](const state_ptr& state) -> action {
    auto whole = [t, format, state](std::string& out) -> result<bool> {
      const auto lines = t.read(*state);
      if (!lines) return lines.why();
      const auto columns = t.columns();
      const bool one_page = t.c->target.parameter("page") || t.c->target.parameter("size");
      format->append_names(out, columns);
      format->append_totals(out, columns, one_page ? page_of_lines(*lines, t.asked.paged) : std::span(*lines));
      return false;
    };
    return chunked_plan{csv_head(t.entry.declared->collection + "-totals"), std::move(whole)};
  });
}

}  // namespace

action read_collection(const site& s, const call_ptr& c, const resource_entry& entry) {
  if (const auto rejected = authorize_read(s, *c, entry, nullptr)) return render(*rejected, c->r);
  const auto size_max = s.settings.page_size_max;
  auto paged = parse_paging(c->target, *entry.declared, nullptr, std::min(s.settings.page_size_default, size_max), size_max,
                            [&] { return time_zone_of(s, c->r); });
  if (!paged) return render(as_parameter(paged.why()), c->r);
  return read_list({s, c, entry, std::move(*paged)});
}

action read_item(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id) {
  const auto expanded = expanded_in(*c, entry);
  if (expanded && (!expanded->empty() || (entry.ref.view && s.facade.spans_shards({entry.ref, id}))))
    return read_item_of_state(s, c, entry, id, *expanded);
  auto row = visible_row(s, *c, entry, id);
  if (!row) return render(no_such_resource(), c->r);
  if (!expanded) return rejected_query(expanded.why(), c->r);
  const auto wait_s = wait_s_of(s, c->r, entry);
  if (wait_s == 0 || !satisfies(*row, *entry.context, "pending", entry.context->is_pending)) return show_item(s, c->r, entry, *row);
  return wait_plan{entry.context, std::move(*row), wait_s, [&s, c, &entry](const std::optional<stored_row>& now) {
                     return now && is_visible_to(s, *c, entry, *now) ? show_item(s, c->r, entry, *now) : render(no_such_resource(), c->r);
                   }};
}

action read_totals(const site& s, const call_ptr& c, const resource_entry& entry) {
  if (auto rejected = reject_method(c->r, read_only)) return std::move(*rejected);
  if (const auto rejected = authorize_totals(s, *c, entry)) return render(*rejected, c->r);
  auto asked = parse_totals(c->target, *entry.declared, s.settings.page_size_max, [&] { return time_zone_of(s, c->r); });
  if (!asked) return render(as_parameter(asked.why()), c->r);
  totals_call t{s, c, entry, std::move(*asked)};
  if (prefers_csv(c->r.accept)) return totals_as_csv(t);
  return in_one_state(entry, {}, [t = std::move(t)](const state_ptr& state) -> action {
    return background_plan{[t, state] { return totals_answer(*state, t); }, true};
  });
}

action read_search(const site& s, const call_ptr& c, const resource_entry& entry) {
  const auto& r = c->r;
  const auto in = [&](route_id route, const auto& answer) {
    auto rejected = reject_method(r, read_only);
    return on_route(route, rejected ? action(std::move(*rejected)) : action(answer()));
  };
  if (c->size() == 2) return in(entry.search_route, [&] { return response{200, rows_media(r.accept), search_body(entry, s.base(r))}; });
  const auto& finders = entry.declared->finders;
  const auto at = std::find_if(finders.begin(), finders.end(), [&](const auto& f) { return !f.is_index && f.name == (*c)[2]; });
  if (c->size() == 3 && at != finders.end())
    return in(entry.finder_routes[static_cast<std::size_t>(at - finders.begin())], [&] { return read_finder(s, c, entry, *at); });
  std::vector<std::string_view> names;
  names.reserve(finders.size());
  for (const auto& f : finders)
    if (!f.is_index) names.emplace_back(f.name);
  return not_found(r, "There is no such finder." + did_you_mean((*c)[2], names));
}

}  // namespace crema::http
