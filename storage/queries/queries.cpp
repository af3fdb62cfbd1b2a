#include "storage/queries/queries.hpp"

#include <algorithm>
#include <vector>

#include "core/encoding/codec.hpp"
#include "core/ports/feed_source.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/journal/stored_journal.hpp"

namespace crema::storage {

namespace {

// The paging state for one aggregate's events.
struct aggregate_cursor final : event_cursor {
  explicit aggregate_cursor(std::uint64_t newest) : at(newest) {}

  std::uint64_t at;                  // the record that the way back comes to next; 0: it has come to its end
  std::uint32_t since_mark = 0;      // records passed since the last mark
  std::vector<std::uint64_t> marks;  // newest first: what lies before the last one has been read
};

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

// Adds the record's wanted events; `seen` counts those looked at. `next_event` returns them one after the other. False: the page is full
// before the record's end, and `next` says where to go on.
bool take_events(event_page& page, const event_query& q, const record_head& r, std::uint64_t& seen, auto next_event) {
  // Bookkeeping takes an offset too: it counts as looked at, and is not looked at again by the next page.
  if (r.events == 0 && r.sequence >= q.from) {
    page.next = r.sequence;
    if (seen >= q.scan_limit) return false;
    ++seen;
    page.next = r.sequence + 1;
  }
  const bool is_wanted = q.context.value_or(r.context) == r.context && q.id.value_or(r.id) == r.id;
  for (auto offset = r.sequence; offset < r.sequence + r.events; ++offset) {
    auto event = is_wanted ? next_event() : value();
    if (offset < q.from) continue;
    if (page.events.size() >= q.limit || seen >= q.scan_limit) {
      page.next = offset;
      return false;
    }
    ++seen;
    page.next = offset + 1;
    if (!is_wanted || !(q.type.empty() || q.type == event.type().name)) continue;
    require_declared(event);  // a reader must not miss an event because this node is older
    page.events.push_back({offset, r.context, r.id, r.at, r.trace, std::move(event), r.principal});
  }
  return true;
}

bool take_events(event_page& page, const event_query& q, const journal_record& r, std::uint64_t& seen) {
  const record_head head{r.sequence, static_cast<std::uint32_t>(r.events.size()), r.subject.context, r.subject.id, r.at, r.trace, 0, {},
                         r.principal};
  return take_events(page, q, head, seen, [next = r.events.begin()]() mutable { return *next++; });
}

// Follows one aggregate's records back to where the reading begins, and leaves marks. False: no records are `left` to read.
bool mark_history(const snapshot& s, const type_catalog& types, std::uint64_t from, aggregate_cursor& trail, std::uint32_t& left) {
  for (; trail.at != 0; --left) {
    if (left == 0) return false;
    const auto record = read_record(s, trail.at, types);
    if (!record || is_before(*record, from)) break;
    if (trail.since_mark == 0) trail.marks.push_back(trail.at);
    trail.since_mark = (trail.since_mark + 1) % aggregate_walk_stride;
    trail.at = record->previous;
  }
  trail.at = 0;
  return true;
}

// Fills the page from one aggregate's own records. False: the page is full, or the limit came first.
bool read_history(const snapshot& s, const type_catalog& types, const event_query& query, event_page& page) {
  page.trail = query.trail ? query.trail : std::make_shared<aggregate_cursor>(newest_record(s, types.contexts[*query.context], *query.id));
  auto& trail = dynamic_cast<aggregate_cursor&>(*page.trail);
  std::uint32_t left = query.scan_limit;
  if (!mark_history(s, types, query.from, trail, left)) return false;
  std::uint64_t seen = 0;
  for (auto& marks = trail.marks; !marks.empty(); marks.pop_back()) {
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

// Likewise, from all records.
bool read_stream(const snapshot& s, const type_catalog& types, const event_query& query, event_page& page) {
  std::uint64_t seen = 0;
  return journal_follower::containing(types, query.from).scan(s, [&](const raw_record& raw) {
    const auto head = decode_head(raw.sequence, raw.body, types);
    return take_events(page, query, head, seen, [&types, encoded = head.encoded]() mutable { return decode_next_event(encoded, types); });
  });
}

}  // namespace

bool walk_aggregate_events(const snapshot& s, const type_catalog& types, std::uint16_t context, std::uint64_t id,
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
