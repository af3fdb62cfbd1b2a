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

  std::uint64_t at;                  // the next record of the backward walk; 0 once that walk has ended
  std::uint32_t since_mark = 0;      // records passed since the last entry was added to `marks`
  std::vector<std::uint64_t> marks;  // the sequence of every `aggregate_walk_stride`th record, newest first; pages start from these records
};

// The sequence of the aggregate's newest record, or 0 if the aggregate has never recorded anything.
std::uint64_t newest_record(const snapshot& s, stored_id context, std::uint64_t id) {
  auto row = s.get(table::state, row_key({false, context}, id));
  if (!row) row = s.get(table::state, row_key(archive_of(context), id));
  return row ? decode_row_header(*row).sequence : 0;
}

record_source records_in(const snapshot& s, const type_catalog& types) {
  return [finder = std::make_shared<record_finder>(s), &types](std::uint64_t sequence) -> std::optional<journal_record> {
    const auto* const raw = finder->find(sequence);
    if (raw == nullptr) return std::nullopt;
    return decode_body(sequence, raw->partition, raw->body, types);
  };
}

// Visits the record with sequence `at` and then the earlier records of the same aggregate, until `visit` returns false.
template <class Visit>
void walk_back(const record_source& records, std::uint64_t at, const Visit& visit) {
  while (at != 0) {
    auto record = records(at);
    if (!record) return;
    at = record->previous;
    if (!visit(std::move(*record))) return;
  }
}

bool is_before(const journal_record& r, std::uint64_t offset) { return r.sequence + r.width() <= offset; }

// Adds the record's matching events to the page. `next_event` returns the record's events one by one, and `seen` counts the examined
// events. Returns false if a limit is reached before the end of the record; `page.next` is then the offset at which to continue.
bool append_events(event_page& page, const event_query& q, const record_head& r, std::uint64_t& seen, auto next_event) {
  // A record without events also occupies an offset. It counts as examined, and the next page starts after it.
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
    require_declared(event);  // fails rather than skip an event whose type only a newer version declares
    page.events.push_back({offset, r.context, r.id, r.at, r.trace, std::move(event), r.principal});
  }
  return true;
}

bool append_events(event_page& page, const event_query& q, const journal_record& r, std::uint64_t& seen) {
  const record_head head{r.sequence, static_cast<std::uint32_t>(r.events.size()), r.subject.context, r.subject.id, r.at, r.trace, 0, {},
                         r.principal};
  return append_events(page, q, head, seen, [next = r.events.begin()]() mutable { return *next++; });
}

// Follows one aggregate's records back to offset `from`, and remembers every `aggregate_walk_stride`th record as a starting point for a
// page. Returns false if the budget `left` runs out first.
bool mark_history(const record_source& records, std::uint64_t from, aggregate_cursor& trail, std::uint32_t& left) {
  for (; trail.at != 0; --left) {
    if (left == 0) return false;
    const auto record = records(trail.at);
    if (!record || is_before(*record, from)) break;
    if (trail.since_mark == 0) trail.marks.push_back(trail.at);
    trail.since_mark = (trail.since_mark + 1) % aggregate_walk_stride;
    trail.at = record->previous;
  }
  trail.at = 0;
  return true;
}

// Fills the page from one aggregate's own records. Returns false if the page is full or the scan limit is reached before the last record.
bool read_history(const snapshot& s, const type_catalog& types, const record_source& records, const event_query& query, event_page& page) {
  page.trail = query.trail ? query.trail : std::make_shared<aggregate_cursor>(newest_record(s, types.contexts[*query.context], *query.id));
  auto& trail = dynamic_cast<aggregate_cursor&>(*page.trail);
  std::uint32_t left = query.scan_limit;
  if (!mark_history(records, query.from, trail, left)) return false;
  std::uint64_t seen = 0;
  for (auto& marks = trail.marks; !marks.empty(); marks.pop_back()) {
    if (left == 0) return false;
    // The records between two remembered starting points, newest first. They are all read at once, so that every page makes progress under
    // any limit.
    std::vector<journal_record> stride;
    walk_back(records, marks.back(), [&](journal_record&& r) {
      if (is_before(r, std::max(query.from, page.next))) return false;
      stride.push_back(std::move(r));
      return true;
    });
    left -= std::min(left, static_cast<std::uint32_t>(stride.size()));
    for (auto r = stride.rbegin(); r != stride.rend(); ++r)
      if (!append_events(page, query, *r, seen)) return false;
  }
  page.trail.reset();
  return true;
}

// Fills the page from all records of the journal. Returns false if the page is full or the scan limit is reached before the end.
bool read_stream(const snapshot& s, const type_catalog& types, const event_query& query, event_page& page) {
  std::uint64_t seen = 0;
  return journal_follower::containing(types, query.from).scan(s, [&](const raw_record& raw) {
    const auto head = decode_head(raw.sequence, raw.body, types);
    return append_events(page, query, head, seen, [&types, encoded = head.encoded]() mutable { return decode_next_event(encoded, types); });
  });
}

}  // namespace

bool walk_aggregate_events(const snapshot& s, const type_catalog& types, std::uint16_t context, std::uint64_t id,
                           const std::function<bool(journal_record)>& visit) {
  const auto newest = newest_record(s, types.contexts[context], id);
  walk_back(records_in(s, types), newest, visit);
  return newest != 0;
}

event_page read_events(const snapshot& s, const type_catalog& types, const event_query& query, const record_source& history) {
  event_page page;
  page.next = query.from;
  page.at_end = query.context && query.id ? read_history(s, types, history ? history : records_in(s, types), query, page)
                                          : read_stream(s, types, query, page);
  return page;
}

}  // namespace crema::storage
