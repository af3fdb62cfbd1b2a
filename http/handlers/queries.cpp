// The handlers for reading collections: pages of rows, single rows, and finders (declared queries).
#include <algorithm>

#include <crema/calendar.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/queries/row_order.hpp"
#include "http/handlers/handlers.hpp"
#include "http/message/representation.hpp"
#include "http/resources/csv_format.hpp"
#include "http/resources/rows.hpp"

namespace crema::http {

namespace {

// Counting the matches of a filter means reading each of them. So a filtered list reports no total if it has more matches than the limit.
// The lower limit applies to a request with a cursor.
constexpr std::uint64_t counted_matches_max = 1000, counted_with_cursor_max = 100;
// If no index gives the requested order, each chunk of a CSV export reads and sorts all rows again. So such an export uses larger chunks.
constexpr std::uint32_t csv_rows_per_full_sort = 10'000;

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
  for (const auto& context : s.facade.system().contexts) {
    if (!context.time_zone_field) continue;
    const auto first = s.facade.list({false, context.index}, {.limit = 1, .sort = {}, .without_shards = missing});
    if (!first) throw query_rejected(first.why());
    if (first->rows.empty()) break;
    const auto zone = context.state->fields[*context.time_zone_field].get(first->rows.front().row.data());
    if (const auto* const name = std::get_if<std::string_view>(&zone); name != nullptr && !name->empty()) return std::string(*name);
  }
  return s.settings.time_zone;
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

  bool is_sum() const { return finder != nullptr && finder->sum_of; }
};

result<page> read_stored(const list_call& l, page_request wanted) {
  wanted.without_shards = l.c->r.missing_shards;
  if (l.arguments.empty()) return l.s.facade.list(l.entry.ref, wanted);
  return l.s.facade.find(l.entry.ref, l.is_sum() ? l.entry.declared->finders[*l.finder->sum_of] : *l.finder, l.arguments, wanted);
}

bool accepts_total(const row_filter& filter, const value& sum) {
  const auto& f = sum.type().fields[filter.field];
  const auto total = f.get(sum.data());
  return filter.accepts(f.is_money ? operand_field(f).get(std::get<nested>(total).object) : total);
}

// Computes sums by group, like SQL's GROUP BY. Rows are read and added up in batches, so there is a limit on the number of groups, but not
// on the number of rows. A filter on a summed field applies to the sums, like SQL's HAVING.
result<page> read_sums(const list_call& l, const page_request& wanted) {
  const auto most = l.s.settings.sum_rows_max;
  page_request piece{.limit = most, .sort = {}, .count_limit = 0, .may_be_short = true};
  std::vector<row_filter> on_totals;
  for (const auto& filter : wanted.filters)
    (is_summed(*l.entry.declared->row, *l.finder, filter.field) ? on_totals : piece.filters).push_back(filter);
  piece.sort = order_of_range(*l.entry.declared, piece.filters);
  piece.sort.push_back({});
  for (std::vector<stored_row> subtotals;;) {
    auto found = read_stored(l, piece);
    if (!found) return found;
    std::ranges::move(found->rows, std::back_inserter(subtotals));
    auto sums = sums_of(subtotals, *l.finder);
    if (!sums) return sums.why();
    if (sums->size() > most)
      return rejection::invalid(
          {}, "There are more than " + std::to_string(most) + " sums in the result (runtime.sortRowsMax); ask for a shorter range.");
    if (!found->has_more) {
      for (const auto& filter : on_totals) std::erase_if(*sums, [&](const stored_row& sum) { return !accepts_total(filter, sum.row); });
      return select_page(std::move(*sums), wanted);
    }
    subtotals = std::move(*sums);
    piece.after = std::move(found->end);
  }
}

result<page> read_rows(const list_call& l, const page_request& wanted) {
  auto found = l.is_sum() ? read_sums(l, wanted) : read_stored(l, wanted);
  if (found && l.paged.is_backwards() != l.paged.newest_page_first) std::ranges::reverse(found->rows);
  return found;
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
    if (std::exchange(l.paged.newest_page_first, false) || wanted.sort.empty()) wanted.sort = {{{}, false}};
  }
  response head{200, content::csv};
  head.header("Content-Disposition", "attachment; filename=\"" + l.entry.declared->collection + ".csv\"");
  return chunked_plan{std::move(head), [=, is_first = true](std::string& out) mutable -> result<bool> {
                        const auto found = read_rows(l, wanted);
                        if (!found) return found.why();
                        if (std::exchange(is_first, false)) format->append_names(out);
                        for (const auto& row : found->rows) format->append_row(out, row);
                        wanted.after = found->end;
                        if (found->needed_full_sort && !l.c->r.has_quota) wanted.limit = std::max(wanted.limit, csv_rows_per_full_sort);
                        return !one_page && found->has_more;
                      }};
}

response list_answer(const list_call& l, const result<page>& found) {
  const auto& r = l.c->r;
  if (!found) return found.why().kind == rejection_kind::malformed ? render(as_parameter(found.why()), r) : render(found.why(), r);
  const auto base_here = l.s.base(r);
  const auto& query = l.c->target.query;
  if (l.finder == nullptr) return {200, rows_media(r.accept), collection_body(l.entry, base_here, query, l.paged, *found)};
  if (!l.finder->plain_array) return {200, rows_media(r.accept), finder_body(l.entry, base_here, *l.finder, query, l.paged, *found)};
  std::string body = "[";
  for (const auto& row : found->rows) {
    if (body.size() > 1) body += ',';
    l.is_sum() ? append_sum(body, l.entry, *l.finder, row) : append_plain_row(body, l.entry, row);
  }
  auto answer = json_response(200, body.append("]"));
  const auto links = page_links(finder_url(l.entry, base_here, *l.finder), query_without_page(query), l.paged, *found);
  if (!links.empty()) answer.header("Link", link_header(links));
  return answer;
}

// Reads a list of rows. A cheap query runs on the I/O thread, and a query that needs a long scan runs in a pool. Queries of clients with a
// quota (all except staff) always run in the pool, because even a large page would delay the I/O thread's other connections.
action read_list(list_call l) {
  if (prefers_csv(l.c->r.accept)) return rows_as_csv(std::move(l));
  auto wanted = l.paged.to_request();
  // Allow a long scan to stop early and return a short page. That is not possible in two cases:
  // - The request has a page number, because page numbers work only with full pages.
  // - The request uses a finder (a declared query). The cursor would reveal the row at which the scan stopped, and the client may have no
  //   permission to see that row.
  wanted.may_be_short = l.finder == nullptr && l.c->target.parameter("page") == nullptr;
  if (l.paged.cursor) wanted.count_limit = l.s.settings.deep_offset;
  if (!wanted.filters.empty()) wanted.count_limit = l.paged.cursor ? counted_with_cursor_max : counted_matches_max;
  if (!l.c->r.has_quota && !l.is_sum() && wanted.offset <= l.s.settings.deep_offset) {
    auto bounded = wanted;
    bounded.scan_limit = l.s.settings.deep_offset + wanted.limit;
    if (const auto found = read_rows(l, bounded); !found || found->complete) return list_answer(l, found);
  }
  return background_plan{[l = std::move(l), wanted] { return list_answer(l, read_rows(l, wanted)); }, true};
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
  auto row = visible_row(s, *c, entry, id);
  if (!row) return render(no_such_resource(), c->r);
  const auto wait_s = wait_s_of(s, c->r, entry);
  if (wait_s == 0 || !satisfies(*row, *entry.context, "pending", entry.context->is_pending)) return show_item(s, c->r, entry, *row);
  return wait_plan{entry.context, std::move(*row), wait_s, [&s, c, &entry](const std::optional<stored_row>& now) {
                     return now && is_visible_to(s, *c, entry, *now) ? show_item(s, c->r, entry, *now) : render(no_such_resource(), c->r);
                   }};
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
