// Paging through one aggregate's events: the results, and the number of journal reads.
#include <catch2/catch.hpp>

#include "storage/journal/stored_journal.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/queries/queries.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::storage::history_test {

using namespace small;

namespace {

struct whole_history {
  std::vector<std::uint64_t> offsets;
  std::size_t looks = 0, looks_a_page_max = 0;
};

whole_history read_all(const store& disk, std::uint64_t id, std::uint64_t from = 0, std::uint32_t scan_limit = 10'000) {
  const auto types = the_system().catalog();
  event_query q;
  q.context = cups;
  q.id = id;
  q.from = from;
  q.scan_limit = scan_limit;
  whole_history all;
  for (bool at_end = false; !at_end;) {
    std::size_t looks = 0;  // one per record read
    // A new snapshot for each page, as in a real reader.
    const auto now = disk.read();
    const auto page = read_events(*now, types, q, [&](std::uint64_t sequence) {
      ++looks;
      return std::optional(*read_record(*now, sequence, types));
    });
    for (const auto& e : page.events) all.offsets.push_back(e.offset);
    REQUIRE(page.events.size() <= q.limit);
    all.looks += looks;
    all.looks_a_page_max = std::max(all.looks_a_page_max, looks);
    q.from = page.next;
    q.trail = page.trail;
    at_end = page.at_end;
  }
  return all;
}

/// Cup 1 is filled `times` times, with others in between, now and then twice at once.
std::vector<std::uint64_t> fill_often(hand& h, int times) {
  std::vector<std::uint64_t> offsets;
  h.add(cups, 2, {made("020", 1)});
  for (int n = 0; n < times; ++n) {
    if (n % 3 == 0) h.add(cups, 2, {filled(1)});
    std::vector<value> events{n == 0 ? made("010", 1) : filled(1)};
    if (n % 5 == 4) events.push_back(filled(2));
    const auto r = h.add(cups, 1, events);
    for (std::uint64_t i = 0; i < r->width(); ++i) offsets.push_back(r->sequence + i);
    if (n % 50 == 49) h.flush();
  }
  h.flush();
  return offsets;
}

}  // namespace

TEST_CASE("history: given many events, then each is returned once, in order, from any starting point") {
  auto disk = make_memory_store();
  hand h(*disk);
  const auto offsets = fill_often(h, 1000);
  CHECK(read_all(*disk, 1).offsets == offsets);
  for (const std::size_t skipped : {1UL, 63UL, 64UL, 65UL, 500UL, offsets.size() - 1, offsets.size()}) {
    const auto from = skipped < offsets.size() ? offsets[skipped] : offsets.back() + 1;
    CHECK(read_all(*disk, 1, from).offsets ==
          std::vector<std::uint64_t>(offsets.begin() + static_cast<std::ptrdiff_t>(skipped), offsets.end()));
  }
}

TEST_CASE("history: given a long one, then all its pages together look at each record some three times, and none at all of them") {
  auto disk = make_memory_store();
  hand h(*disk);
  fill_often(h, 2000);
  const auto all = read_all(*disk, 1, 0, 200);
  CHECK(all.looks <= 3 * 2000 + 100);
  CHECK(all.looks_a_page_max <= 200 + 2 * aggregate_walk_stride);
}

TEST_CASE("history: given a small scan limit, then reading still reaches the end") {
  auto disk = make_memory_store();
  hand h(*disk);
  const auto offsets = fill_often(h, 300);
  for (const std::uint32_t limit : {1U, 2U, 7U, 65U}) CHECK(read_all(*disk, 1, 0, limit).offsets == offsets);
}

TEST_CASE("history: events that are recorded during a read appear in the next read") {
  auto disk = make_memory_store();
  hand h(*disk);
  const auto offsets = fill_often(h, 200);
  const auto types = the_system().catalog();
  event_query q;
  q.context = cups;
  q.id = 1;
  const auto first = read_events(*disk->read(), types, q);
  CHECK(first.events.size() == q.limit);
  const auto later = h.write(hand::step(cups, 1, {filled(1)}))->sequence;
  q.from = first.next;
  q.trail = first.trail;
  std::size_t found = first.events.size();
  for (bool at_end = false; !at_end;) {
    const auto page = read_events(*disk->read(), types, q);
    found += page.events.size();
    q.from = page.next;
    q.trail = page.trail;
    at_end = page.at_end;
  }
  CHECK(found == offsets.size());
  CHECK(read_all(*disk, 1, q.from).offsets == std::vector{later});
}

TEST_CASE("history: an aggregate without records has no events, and causes no reads") {
  auto disk = make_memory_store();
  hand h(*disk);
  fill_often(h, 10);
  const auto none = read_all(*disk, 99);
  CHECK(none.offsets.empty());
  CHECK(none.looks == 0);
}

}  // namespace crema::storage::history_test
