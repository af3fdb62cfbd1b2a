// Reading collections: pages, single rows and finders.
#include <algorithm>

#include "base/text/text.hpp"
#include "core/json.hpp"
#include "core/stored.hpp"
#include "http/handlers/handlers.hpp"
#include "http/message/representation.hpp"
#include "http/resources/csv_format.hpp"
#include "http/resources/rows.hpp"

namespace crema::http {

namespace {

problem as_parameter(const rejection& why) { return {problem_code::bad_parameter, why.detail, why.field}; }

// An empty page would say that there is none.
problem not_among(const field_spec& field, const finder_declaration& finder) {
  std::string those;
  for (const auto literal : finder.among)
    those.append(those.empty() ? "'" : ", '").append(field.literals[static_cast<std::size_t>(literal)]).append("'");
  const std::string name(field.name);
  return {problem_code::bad_parameter, "Field '" + name + "' must be one of " + those + ": " + finder.name + " finds no others.", name};
}

page_request of_available_shards(page_request wanted, const request& r) {
  wanted.without_shards = r.missing_shards;
  return wanted;
}

// It may wait for other nodes.
result<csv_format> csv_format_of(const site& s, shard_mask missing, time_form times) {
  csv_format format{s.settings.currency, s.settings.time_zone, times};
  const auto& locale = s.door.system().locale;
  if (!locale) return format;
  const auto found = s.door.list({false, locale->context}, {.limit = 1, .sort = {}, .without_shards = missing});
  if (!found) return found.why();
  for (const auto& shop : found->rows)
    for (const auto& [at, setting] : {std::pair(locale->currency, &format.currency), {locale->time_zone, &format.time_zone}})
      if (auto text = to_text(shop.row.type().fields[at], shop.row.data(), times); !text.empty()) *setting = std::move(text);
  return format;
}

// As a file for a spreadsheet: the page that was asked for, or else all rows, in the order of their numbers.
pieces_plan rows_as_csv(const site& s, const call& c, const resource_entry& entry, const paging& p,
                        std::function<result<page>(const page_request&)> read) {
  const bool one_page = c.target.parameter("page") || c.target.parameter("size") || c.target.parameter("sort");
  auto wanted = p.to_request();
  if (!one_page) {
    wanted = {.limit = s.settings.page_size_max, .sort = {{{}, false}}};
    wanted.scan_limit = wanted.limit;
  }
  const auto& type = *entry.declared->row;
  response head{200, content::csv};
  head.header("Content-Disposition", "attachment; filename=\"" + entry.declared->collection + ".csv\"");
  const auto times = asked_times(c.r.accept);
  const auto missing = c.r.missing_shards;
  result<csv_format> format = csv_format();
  return {std::move(head), [=, &s, &type, read = std::move(read)](std::string& out) mutable -> result<bool> {
            if (wanted.after == 0) format = csv_format_of(s, missing, times);
            if (!format) return format.why();
            const auto found = read(wanted);
            if (!found) return found.why();
            if (wanted.after == 0) csv_format::append_names(out, type);
            for (const auto& row : found->rows) format->append_row(out, row);
            if (one_page || found->rows.size() < wanted.limit) return false;
            wanted.after = found->rows.back().id;
            return true;
          }};
}

response run_list(const site& s, const call& c, const resource_entry& entry, const paging& p) {
  const auto found = s.door.list(entry.ref, of_available_shards(p.to_request(), c.r));
  if (!found) return render(found.why(), c.r);
  return {200, rows_media(c.r.accept), collection_body(entry, s.base(c.r), c.target.query, p, *found, asked_times(c.r.accept))};
}

response show_item(const site& s, const request& r, const resource_entry& entry, const stored_row& row) {
  response answer{200, rows_media(r.accept)};
  if (entry.context != nullptr) answer.version = row.version;  // a view's row versions do not outlive a rebuild
  if (answer.version) answer.history = s.history_for(row.id);
  append_resource(answer.body, entry, s.base(r), row, asked_times(r.accept));
  note_applied_wait(answer, wait_s_of(s, r, entry));
  return answer;
}

struct finder_call {
  const site& s;
  call_ptr c;
  const resource_entry& entry;
  const finder_declaration& finder;
  paging paged;
};

response finder_answer(const finder_call& f, const page& found) {
  const auto base_here = f.s.base(f.c->r);
  const auto& query = f.c->target.query;
  const auto times = asked_times(f.c->r.accept);
  if (!f.finder.plain_array)
    return {200, rows_media(f.c->r.accept), finder_body(f.entry, base_here, f.finder, query, f.paged, found, times)};
  std::string body = "[";
  for (const auto& row : found.rows) {
    if (body.size() > 1) body += ',';
    append_plain_row(body, *f.entry.declared->row, row, times);
  }
  auto answer = json_response(200, body.append("]"));
  if (times == time_form::rfc3339) answer.content_type = content::json_rfc3339;
  const auto links = page_links(finder_url(f.entry, base_here, f.finder), query_without_page(query), f.paged, found.total);
  if (!links.empty()) answer.header("Link", link_header(links));
  return answer;
}

result<page> find_sums(const finder_call& f, const std::vector<scalar>& arguments, const page_request& wanted) {
  const auto most = f.s.settings.sum_rows_max;
  auto found = f.s.door.find(f.entry.ref, f.entry.declared->finders[*f.finder.sum_of], arguments,
                             of_available_shards({.limit = most, .sort = {}, .scan_limit = most}, f.c->r));
  if (!found) return found;
  if (found->total > most)
    return rejection::invalid({}, "More than " + std::to_string(most) + " rows of '" + f.entry.declared->collection +
                                      "' match; raise runtime.sortRowsMax to add up so many.");
  auto sums = sums_of(found->rows, f.finder);
  if (!sums) return sums.why();
  found->rows = std::move(*sums);
  found->total = found->rows.size();
  cut_page(found->rows, wanted);
  return found;
}

// Without `sort`, pages of a plain array count from the newest row, and each shows its oldest row first.
result<page> find_rows(const finder_call& f, const std::vector<scalar>& arguments, page_request wanted) {
  if (f.finder.sum_of) return find_sums(f, arguments, wanted);
  const bool from_newest = f.finder.plain_array && wanted.sort.empty();
  if (from_newest) wanted.sort = {{.field = {}, .descending = true, .by_creation = true}};
  auto found = f.s.door.find(f.entry.ref, f.finder, arguments, of_available_shards(wanted, f.c->r));
  if (found && from_newest) std::reverse(found->rows.begin(), found->rows.end());
  return found;
}

// First on this thread, which may look at so many matches; then, if that was not enough, where it may take its time.
action find_page(const finder_call& f) {
  const auto& type = *f.entry.declared->row;
  std::vector<scalar> arguments;
  for (std::size_t i = 0; i < f.finder.fields.size(); ++i) {
    const auto& field = f.finder.parameter(type, i);
    const auto argument = from_text(field, *f.c->target.parameter(field.name));
    if (!f.finder.among.empty() && !(argument && f.finder.finds(*argument))) return render(not_among(field, f.finder), f.c->r);
    if (!argument) return render(as_parameter(argument.why()), f.c->r);
    arguments.push_back(*argument);
  }
  if (prefers_csv(f.c->r.accept)) {
    // The arguments are views into the request, which `f` keeps.
    return rows_as_csv(f.s, *f.c, f.entry, f.paged, [f, arguments](const page_request& wanted) { return find_rows(f, arguments, wanted); });
  }
  const auto request = f.paged.to_request();
  const bool sorted = !request.sort.empty() && (request.sort.front().field || f.finder.up_to);
  if (!sorted && !f.finder.sum_of && request.offset <= f.s.settings.deep_offset) {
    auto bounded = request;
    bounded.scan_limit = f.s.settings.deep_offset + request.limit;
    const auto found = find_rows(f, arguments, bounded);
    if (!found) return render(found.why(), f.c->r);
    if (found->complete) return finder_answer(f, *found);
  }
  return background_plan{[f, arguments, request] {
    const auto found = find_rows(f, arguments, request);
    return found ? finder_answer(f, *found) : render(found.why(), f.c->r);
  }};
}

action read_finder(const site& s, const call_ptr& c, const resource_entry& entry, const finder_declaration& declared) {
  const auto size = declared.plain_array ? s.settings.plain_array_max : s.settings.page_size_max;
  const auto paged = parse_paging(c->target, *entry.declared->row, size, size);
  if (!paged) return render(as_parameter(paged.why()), c->r);
  for (std::size_t i = 0; i < declared.fields.size(); ++i) {
    const auto& name = declared.parameter(*entry.declared->row, i).name;
    if (c->target.parameter(name) == nullptr) return render(bad_parameter(name, "this parameter is required."), c->r);
  }
  if (const auto refused = refuse_reading(s, *c, entry, &declared)) return render(*refused, c->r);
  return find_page({s, c, entry, declared, *paged});
}

}  // namespace

action read_collection(const site& s, const call_ptr& c, const resource_entry& entry) {
  if (const auto refused = refuse_reading(s, *c, entry, nullptr)) return render(*refused, c->r);
  const auto paged = parse_paging(c->target, *entry.declared->row, s.settings.page_size_default, s.settings.page_size_max);
  if (!paged) return render(as_parameter(paged.why()), c->r);
  if (prefers_csv(c->r.accept))
    return rows_as_csv(s, *c, entry, *paged,
                       [&s, c, &entry](const page_request& wanted) { return s.door.list(entry.ref, of_available_shards(wanted, c->r)); });
  const bool sorted = !paged->sort.empty() && paged->sort.front().field;
  if (!sorted && paged->offset() <= s.settings.deep_offset) return run_list(s, *c, entry, *paged);
  return background_plan{[&s, c, &entry, p = *paged] { return run_list(s, *c, entry, p); }};
}

action read_item(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id) {
  auto row = visible_row(s, *c, entry, id);
  if (!row) return render(no_such_resource(), c->r);
  const auto wait_s = wait_s_of(s, c->r, entry);
  if (wait_s == 0 || !entry.context->is_pending(row->row.data())) return show_item(s, c->r, entry, *row);
  return wait_plan{entry.context, std::move(*row), wait_s, [&s, c, &entry](const std::optional<stored_row>& now) {
                     return now && is_visible_to(s, *c, entry, *now) ? show_item(s, c->r, entry, *now) : render(no_such_resource(), c->r);
                   }};
}

action read_search(const site& s, const call_ptr& c, const resource_entry& entry) {
  const auto& r = c->r;
  const auto in = [&](route_id route, const auto& answer) {
    auto refused = refuse_method(r, read_only);
    return on_route(route, refused ? action(std::move(*refused)) : action(answer()));
  };
  if (c->size() == 2) return in(entry.search_route, [&] { return response{200, rows_media(r.accept), search_body(entry, s.base(r))}; });
  const auto& finders = entry.declared->finders;
  const auto at = std::find_if(finders.begin(), finders.end(), [&](const auto& f) { return f.name == (*c)[2]; });
  if (c->size() == 3 && at != finders.end())
    return in(entry.finder_routes[static_cast<std::size_t>(at - finders.begin())], [&] { return read_finder(s, c, entry, *at); });
  std::vector<std::string_view> names;
  names.reserve(finders.size());
  for (const auto& f : finders) names.emplace_back(f.name);
  return not_found(r, "There is no such finder." + did_you_mean((*c)[2], names));
}

}  // namespace crema::http
