#include "storage/tables/queries.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <set>
#include <vector>

#include "core/codec.hpp"
#include "core/nested.hpp"
#include "storage/journal/stored_journal.hpp"

// How far the pages of one history have come. Only this file looks into it.
class crema::history_trail {
 public:
  std::uint64_t at = 0;                // the record that the way back comes to next; 0: it has come to its end
  std::uint32_t since_mark = 0;        // records passed since the last mark
  std::vector<std::uint64_t> marks{};  // newest first: what lies before the last one has been read
};

namespace crema::storage {

namespace {

// A range of keys whose last 8 bytes are the number of a row.
struct key_range {
  table where;
  std::string first, end;  // `end` is not in it
  bool in_number_order;    // of rows
};

// Calls visit(cursor) for each key of the range, in either direction, until it says no.
template <class Visit>
void walk(const snapshot& s, const key_range& range, bool backwards, Visit visit) {
  const auto c = s.open(range.where);
  const auto inside = [&] { return backwards ? c->key() >= range.first : c->key() < range.end; };
  bool there = backwards ? c->seek_before(range.end) : c->seek(range.first);
  while (there && inside() && visit(*c)) there = backwards ? c->prev() : c->next();
}

// The direction in which a walk meets the rows as they are wanted. Nothing: they have to be sorted.
std::optional<bool> backwards_for(const page_request& request, const key_range& range) {
  if (request.sort.empty()) return false;
  if (range.in_number_order && !request.sort.front().field) return request.sort.front().descending;
  return std::nullopt;
}

// Appends what sorts as the value does, and ends in itself: what follows it in a key never counts before it.
void append_sort_bytes(std::string& key, const scalar& s, bool descending) {
  const auto from = key.size();
  key += std::holds_alternative<std::monostate>(s) ? '\0' : '\1';  // null is less than any value
  for (const char c : ordered_key(s)) {
    key += c;
    if (c == '\0' && std::holds_alternative<std::string_view>(s)) key += '\xff';
  }
  if (std::holds_alternative<std::string_view>(s)) key.append(2, '\0');
  if (!descending) return;
  for (auto at = from; at < key.size(); ++at) key[at] = static_cast<char>(~key[at]);
}

std::string sort_bytes(const std::vector<sort_key>& sort, const record_type& type, const stored_row& row) {
  std::string key;
  const auto append_creation = [&](bool descending) {
    append_sort_bytes(key, row.created.ms, descending);
    append_sort_bytes(key, static_cast<std::int64_t>(row.id), descending);
  };
  for (const auto& by : sort) {
    if (by.by_creation)
      append_creation(by.descending);
    else
      append_sort_bytes(key, by.field ? type.fields[*by.field].get(row.row.data()) : scalar(static_cast<std::int64_t>(row.id)),
                        by.descending);
  }
  if (row.created.ms != 0) append_creation(false);
  return key;
}

rejection too_many_to_sort(const std::string& what, std::uint64_t sort_rows_max) {
  return rejection::invalid("sort", what + ", more than can be sorted (runtime.sortRowsMax " + std::to_string(sort_rows_max) +
                                        "); leave sort out, or sort by id or created");
}

// The page of rows that have to be sorted. Nothing: there are more than `sort_rows_max`.
std::optional<page> sorted_rows(const snapshot& s, const record_type& type, collection_id from, const key_range& range,
                                const page_request& request, std::uint64_t sort_rows_max) {
  std::vector<std::pair<std::string, std::uint64_t>> all;  // what sorts as the row does, and its number
  walk(s, range, false, [&](const cursor& at) {
    const auto id = tail_number(at.key());
    if (id <= request.after) return true;
    const auto row = range.where == table_of(from) ? std::optional(decode_row(type, id, at.value())) : read_row(s, type, from, id);
    if (row) all.push_back({sort_bytes(request.sort, type, *row), id});
    return all.size() <= sort_rows_max;
  });
  if (all.size() > sort_rows_max) return std::nullopt;
  page p;
  p.total = all.size();
  const auto end = std::min<std::uint64_t>(all.size(), request.offset + request.limit);
  std::partial_sort(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(end), all.end());
  for (auto i = request.offset; i < end; ++i)
    if (auto row = read_row(s, type, from, all[i].second)) p.rows.push_back(std::move(*row));
  return p;
}

// Within a shard, numbers are in the order of time, so a walk finds the oldest and the newest of any number of rows. But a restore into
// another number of shards brings numbers together that were counted apart. So up to this many rows are sorted by their times.
constexpr std::uint64_t sorted_by_creation_max = 1000;

// `walked`: the page in the order of the numbers.
bool is_to_sort_by_creation(const page& walked, const page_request& request, const key_range& range) {
  const bool by_creation = request.sort.empty() ? range.in_number_order : request.sort.front().by_creation;
  return by_creation && walked.complete && walked.total <= sorted_by_creation_max && !walked.rows.empty() &&
         walked.rows.front().created.ms != 0;
}

// FROZEN.
constexpr std::string_view country_key = "country";
std::string spellings_prefix(std::string_view country, std::string_view canonical) {
  return std::string("spelling/").append(country).append("/").append(canonical).append("/");
}

constexpr std::uint32_t spellings_chunk = 5000;  // rows of one snapshot, notes of one transaction

// Views have only what aggregates had.
void gather_spellings(const store& s, const context_declaration& c, const text_formats& formats, std::set<std::string>& keys) {
  for (page_request next{.limit = spellings_chunk, .sort = {{{}, false}}};;) {
    const auto found = list_rows(*s.read(), *c.resource, next, 0);
    if (found->rows.empty()) return;
    next.after = found->rows.back().id;
    for (const auto& r : found->rows)
      for_each_value(r.row, [&](const field_place& at, const scalar& text) {
        if (const auto canonical = formats.respelled(at.field, text))
          keys.insert(spellings_prefix(formats.country, *canonical).append(std::get<std::string_view>(text)));
      });
  }
}

std::set<std::string> spellings_of(const snapshot& s, const text_formats& formats, const field_spec& f, std::string_view sent) {
  const auto canonical = formats.respelled(f, sent).value_or(std::string(sent));
  std::set<std::string> all{canonical, std::string(sent)};
  const auto prefix = spellings_prefix(formats.country, canonical);
  const auto at = s.open(table::meta);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
    if (const auto noted = at->key().substr(prefix.size()); formats.same(f, noted, sent)) all.emplace(noted);
  return all;
}

// 0: the aggregate never recorded anything.
std::uint64_t newest_record(const snapshot& s, stored_id context, std::uint64_t id) {
  auto row = s.get(table::state, row_key({false, context}, id));
  if (!row) row = s.get(table::state, row_key(archive_of(context), id));
  return row ? decode_row_header(*row).sequence : 0;
}

// Visits the record `at` and those of its aggregate before it, until `visit` returns false.
template <class Visit>
void walk_back(const snapshot& s, const type_catalog& types, std::uint64_t at, const Visit& visit) {
  while (at != 0) {
    const auto record = read_record(s, at, types);
    if (!record) return;
    at = record->previous;
    if (!visit(std::move(*record))) return;
  }
}

bool is_before(const journal_record& r, std::uint64_t offset) { return r.sequence + r.width() <= offset; }

bool wanted(const event_query& q, const journal_record& r, const value& event) {
  if (q.context && *q.context != r.subject.context) return false;
  if (q.id && *q.id != r.subject.id) return false;
  return q.type.empty() || q.type == event.type().name;
}

// Adds the record's wanted events; `seen` counts those looked at. False: the page is full before the record's end, and `next` says where
// to go on.
bool take_events(event_page& page, const event_query& q, const journal_record& r, std::uint64_t& seen) {
  // Bookkeeping takes an offset too: it counts as looked at, and is not looked at again by the next page.
  if (r.events.empty() && r.sequence >= q.from) {
    page.next = r.sequence;
    if (seen >= q.scan_limit) return false;
    ++seen;
    page.next = r.sequence + 1;
  }
  for (std::size_t i = 0; i < r.events.size(); ++i) {
    const auto offset = r.sequence + i;
    if (offset < q.from) continue;
    if (page.events.size() >= q.limit || seen >= q.scan_limit) {
      page.next = offset;
      return false;
    }
    ++seen;
    page.next = offset + 1;
    if (wanted(q, r, r.events[i])) page.events.push_back({offset, r.subject.context, r.subject.id, r.at, r.trace, r.events[i]});
  }
  return true;
}

// Follows one aggregate's records back to where the reading begins, and leaves marks. False: no records are `left` to read.
bool mark_history(const snapshot& s, const type_catalog& types, std::uint64_t from, history_trail& trail, std::uint32_t& left) {
  for (; trail.at != 0; --left) {
    if (left == 0) return false;
    const auto record = read_record(s, trail.at, types);
    if (!record || is_before(*record, from)) break;
    if (trail.since_mark == 0) trail.marks.push_back(trail.at);
    trail.since_mark = (trail.since_mark + 1) % history_stride;
    trail.at = record->previous;
  }
  trail.at = 0;
  return true;
}

// Fills the page from one aggregate's own records. False: the page is full, or the limit came first.
bool read_history(const snapshot& s, const type_catalog& types, const event_query& query, event_page& page) {
  page.trail = query.trail ? query.trail
                           : std::make_shared<history_trail>(history_trail{newest_record(s, types.contexts[*query.context], *query.id)});
  std::uint32_t left = query.scan_limit;
  if (!mark_history(s, types, query.from, *page.trail, left)) return false;
  std::uint64_t seen = 0;
  for (auto& marks = page.trail->marks; !marks.empty(); marks.pop_back()) {
    if (left == 0) return false;
    std::vector<journal_record> stride;  // newest first; a whole one at a time, so that there is progress under any limit
    walk_back(s, types, marks.back(), [&](journal_record&& r) {
      if (is_before(r, std::max(query.from, page.next))) return false;
      stride.push_back(std::move(r));
      return true;
    });
    left -= std::min(left, static_cast<std::uint32_t>(stride.size()));
    for (auto r = stride.rbegin(); r != stride.rend(); ++r)
      if (!take_events(page, query, *r, seen)) return false;
  }
  page.trail.reset();
  return true;
}

// The same of all records.
bool read_stream(const snapshot& s, const type_catalog& types, const event_query& query, event_page& page) {
  std::uint64_t seen = 0;
  for (journal_reader log(s, query.from); const auto raw = log.next();)
    if (!take_events(page, query, decode_body(raw->sequence, raw->partition, raw->body, types), seen)) return false;
  return true;
}

}  // namespace

result<page> list_rows(const snapshot& s, const resource_declaration& resource, const page_request& request, std::uint64_t sort_rows_max) {
  const auto from = resource.id;
  const key_range range{table_of(from), row_key(from, request.after + 1), after_prefix(collection_prefix(from)), true};
  page p;
  p.total = read_number(s, table::meta, row_count_key(from)).value_or(0);
  const auto backwards = backwards_for(request, range);
  if (!backwards) {
    // Asked first: to decode so many rows only to refuse them would be a waste.
    auto sorted = p.total > sort_rows_max ? std::nullopt : sorted_rows(s, *resource.row, from, range, request, sort_rows_max);
    if (sorted) return std::move(*sorted);
    return too_many_to_sort("'" + resource.collection + "' has " + std::to_string(p.total) + " rows", sort_rows_max);
  }
  std::uint64_t n = 0;
  walk(s, range, *backwards, [&](const cursor& at) {
    if (n >= request.offset + request.limit) return false;
    if (n++ >= request.offset) p.rows.push_back(decode_row(*resource.row, tail_number(at.key()), at.value()));
    return true;
  });
  if (is_to_sort_by_creation(p, request, range)) return sorted_rows(s, *resource.row, from, range, request, p.total).value_or(p);
  return p;
}

result<page> find_rows(const snapshot& s, const resource_declaration& resource, const finder_declaration& finder,
                       const std::vector<scalar>& arguments, const page_request& request, std::uint64_t sort_rows_max) {
  const auto from = resource.id;
  const auto which = static_cast<std::size_t>(&finder - resource.finders.data());
  const auto bound = index_prefix(resource, which, arguments);
  key_range range{table::index, bound, after_prefix(bound), !finder.up_to};
  if (finder.up_to) {
    range.first = index_prefix(resource, which, {arguments.begin(), arguments.end() - 1});
    range.first += present_mark(arguments.back());
  } else if (request.after > 0) {
    range.first += number_key(request.after + 1);
  }
  page p;
  if (const auto backwards = backwards_for(request, range)) {
    walk(s, range, *backwards, [&](const cursor& at) {
      const auto n = p.total++;
      if (n >= request.offset && n < request.offset + request.limit)
        if (auto row = read_row(s, *resource.row, from, tail_number(at.key()))) p.rows.push_back(std::move(*row));
      p.complete = p.total <= request.scan_limit;
      return p.complete;
    });
    if (is_to_sort_by_creation(p, request, range)) p = sorted_rows(s, *resource.row, from, range, request, p.total).value_or(p);
  } else if (auto sorted = sorted_rows(s, *resource.row, from, range, request, sort_rows_max)) {
    p = std::move(*sorted);
  } else {
    return too_many_to_sort("More than " + std::to_string(sort_rows_max) + " rows of '" + resource.collection + "' match", sort_rows_max);
  }
  return p;
}

std::optional<std::string> country_of(const snapshot& s) { return std::optional<std::string>(s.get(table::meta, country_key)); }

std::size_t note_spellings(store& s, const system_declaration& system) {
  if (!system.formats.parse || country_of(*s.read()) == system.formats.country) return 0;
  std::set<std::string> keys;
  for (const auto& c : system.contexts)
    if (c.state != nullptr && has_format(*c.state, text_format::phone_number)) gather_spellings(s, c, system.formats, keys);
  auto next = keys.begin();
  do {
    const auto tx = s.write();
    for (std::uint32_t n = 0; n < spellings_chunk && next != keys.end(); ++n) tx->put(table::meta, *next++, {});
    if (next == keys.end()) tx->put(table::meta, country_key, system.formats.country);
    tx->commit();
  } while (next != keys.end());
  return keys.size();
}

result<page> find_in_any_spelling(const snapshot& s, const text_formats& formats, const resource_declaration& resource,
                                  const finder_declaration& finder, std::vector<scalar> arguments, const page_request& request,
                                  std::uint64_t sort_rows_max) {
  const auto find = [&](const page_request& wanted) { return find_rows(s, resource, finder, arguments, wanted, sort_rows_max); };
  std::size_t at = 0;
  while (at < finder.fields.size() && finder.parameter(*resource.row, at).format != text_format::phone_number) ++at;
  if (at == finder.fields.size() || finder.up_to || formats.country.empty()) return find(request);

  auto& number = arguments[at];
  const auto spellings = spellings_of(s, formats, finder.parameter(*resource.row, at), std::get<std::string_view>(number));
  if (spellings.size() == 1) return find(request);

  auto up_to_page = request;
  up_to_page.offset = 0;
  // A list may have the number in two spellings. To count such a row once, it has to be read, also beyond the page.
  const auto rows_max = std::max(request.offset + request.limit, finder.looks_inside(*resource.row) ? sort_rows_max : 0);
  up_to_page.limit = static_cast<std::uint32_t>(std::min<std::uint64_t>(rows_max, std::numeric_limits<std::uint32_t>::max()));
  page all;
  std::set<std::uint64_t> seen;
  for (const auto& spelling : spellings) {
    number = spelling;
    auto part = find(up_to_page);
    if (!part) return part;
    all.total += part->total - std::erase_if(part->rows, [&](const stored_row& r) { return !seen.insert(r.id).second; });
    all.complete = all.complete && part->complete;
    std::move(part->rows.begin(), part->rows.end(), std::back_inserter(all.rows));
  }
  cut_page(all.rows, request);
  return all;
}

bool walk_history(const snapshot& s, const type_catalog& types, std::uint16_t context, std::uint64_t id,
                  const std::function<bool(journal_record)>& visit) {
  const auto newest = newest_record(s, types.contexts[context], id);
  walk_back(s, types, newest, visit);
  return newest != 0;
}

event_page read_events(const snapshot& s, const type_catalog& types, const event_query& query) {
  event_page page;
  page.next = query.from;
  page.at_end = query.context && query.id ? read_history(s, types, query, page) : read_stream(s, types, query, page);
  return page;
}

}  // namespace crema::storage
