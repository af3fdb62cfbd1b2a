// The offsets of a consumer group, before and after a restore.
#include "recovery/restore/group_offsets.hpp"

#include <catch2/catch.hpp>
#include <set>

#include "recovery/restore/restore.hpp"
#include "storage/tables/offset_jumps.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::group_offsets_test {

using namespace recovery;
using namespace small;

namespace {

using shards = std::vector<std::unique_ptr<store>>;
using names = std::set<std::string>;

const progress_handler quiet = [](const std::string&, std::uint64_t) {};
const std::string note = "feed/offsets/billing";

struct topic {
  std::string key;
  bool only_cups;
  std::uint32_t parts;
};
const topic of_cups{"small.cup", true, 8}, of_all{"small", false, 8}, alias{"orders=small.cup/1", true, 1};

// Forty cups with two events each, and a tally between them.
shards with_events() {
  shards one;
  hand h(*one.emplace_back(make_memory_store()));
  for (std::uint64_t id = 1; id <= 40; ++id) {
    h.add(cups, id, {made("010", 1), filled(1)});
    h.add(tallies, 1, {value::of(tallied{"may", 1})}, "may");
  }
  h.flush();
  return one;
}

shards restored(const auto& from, std::size_t count, const restore_target& upto = {}, restore_report* report = nullptr) {
  shards to(count);
  for (auto& s : to) s = make_memory_store();
  const auto planned = plan_restore(data_source(from), the_system(), upto, quiet, static_cast<shard_id>(count));
  const auto done = restore(data_source(from), data_target(to), the_system(), the_timeline, upto, quiet);
  CHECK(to_text(planned) == to_text(done));
  if (report != nullptr) *report = done;
  return to;
}

// The events of each partition, in order: "0/7 v2".
std::map<std::uint32_t, std::vector<std::string>> partitions_of(const shards& all, const topic& t) {
  std::map<std::uint32_t, std::vector<std::string>> found;
  const auto types = the_system().catalog();
  std::map<std::pair<std::uint64_t, std::uint32_t>, journal_record> in_order;  // by sequence and shard
  for (std::uint32_t s = 0; s < all.size(); ++s) {
    const auto now = all[s]->read();
    for (journal_reader log(*now, 0); const auto raw = log.next();)
      in_order.emplace(std::pair(raw->sequence, s), decode_body(raw->sequence, raw->partition, raw->body, types));
  }
  for (const auto& [place, r] : in_order) {
    const auto partition = t.parts == 1 ? 0 : place.second * t.parts + static_cast<std::uint32_t>(r.subject.id / all.size() % t.parts);
    for (auto left = r.events.size(); left > 0 && (!t.only_cups || r.subject.context == cups); --left)
      found[partition].push_back(std::to_string(r.subject.context) + "/" + std::to_string(r.subject.id) + " v" +
                                 std::to_string(r.version + 1 - left));
  }
  return found;
}

void put_note(store& s, const std::string& key, const std::string& bytes) {
  const auto tx = s.write();
  tx->put(table::meta, key, bytes);
  tx->commit();
}

feed::offset_map offsets_in(const shards& all) { return feed::decode_offsets(all.front()->read()->get(table::meta, note).value_or("")); }

// In each partition, all but the last `lag` events.
void commit(const shards& all, const topic& t, std::size_t lag, const std::string& metadata = {}) {
  feed::offset_map offsets;
  for (const auto& [p, events] : partitions_of(all, t)) offsets[{t.key, p}] = {events.size() - std::min(lag, events.size()), metadata};
  put_note(*all.front(), note, feed::encode_offsets(offsets));
}

names unread(const shards& all, const topic& t) {
  names left;
  const auto offsets = offsets_in(all);
  for (const auto& [p, events] : partitions_of(all, t)) {
    const auto next = offsets.at({t.key, p}).offset;
    REQUIRE(next <= events.size());
    left.insert(events.begin() + static_cast<std::ptrdiff_t>(next), events.end());
  }
  return left;
}

}  // namespace

TEST_CASE("group offsets: given events that move to other partitions, then a group misses none, and what it reads again is listed") {
  const auto& t = *GENERATE(&of_cups, &of_all, &alias);
  const auto lag = GENERATE(0U, 1U, 3U);
  auto data = with_events();
  for (const auto count : {3U, 2U, 1U}) {
    commit(data, t, lag);
    const auto before = unread(data, t);
    restore_report report;
    data = restored(data, count, {}, &report);
    const auto after = unread(data, t);
    CHECK(offsets_in(data).size() == feed::count_partitions(t.parts, count));
    REQUIRE(std::ranges::includes(after, before));
    if (lag == 0) CHECK(after.empty());
    if (after == before)
      CHECK_THAT(to_text(report), !Catch::Contains("billing"));
    else
      CHECK_THAT(to_text(report), Catch::Contains("the group will read " + std::to_string(after.size() - before.size()) + " events again"));
  }
}

TEST_CASE("group offsets: given a single partition and a shard that has lost events, then a group misses none of the others") {
  const auto data = restored(with_events(), 2);
  commit(data, alias, 10);
  const auto before = unread(data, alias);
  data_source cut(data);
  cut.cut.ends = {next_sequence(*data[0]->read()), 61};
  shards one;
  one.push_back(make_memory_store());
  restore(cut, data_target(one), the_system(), the_timeline, {}, quiet);
  const auto kept = partitions_of(one, alias).at(0);
  const auto after = unread(one, alias);
  CHECK(std::ranges::any_of(kept, [&](const auto& event) { return before.contains(event); }));
  for (const auto& event : kept) CHECK((after.contains(event) || !before.contains(event)));
}

TEST_CASE("group offsets: given a shard that was recovered, then a restore keeps a group's place, also among the lost events") {
  const auto data = with_events();
  constexpr std::uint64_t cup_39 = 115, jumped_to = 1'800'000'000'000'000;  // its sequence
  const auto tx = data.front()->write();
  put_offset_jump(*tx, cup_39, {jumped_to / 1000});
  tx->commit();
  const auto unread_from = [&](std::uint64_t offset) {
    put_note(*data.front(), note, feed::encode_offsets({{{alias.key, 0}, {offset, {}}}}));
    return unread(restored(data, 1), alias);
  };
  CHECK(unread_from(75) == names{"0/38 v2", "0/39 v1", "0/39 v2", "0/40 v1", "0/40 v2"});
  CHECK(unread_from(79) == names{"0/39 v1", "0/39 v2", "0/40 v1", "0/40 v2"});
  CHECK(unread_from(jumped_to + 3) == names{"0/40 v2"});
}

TEST_CASE("group offsets: given a restore up to an event, then a group resumes at its offset, or at the end of the restored events") {
  const auto data = with_events();
  commit(data, of_cups, 4, "mine");  // it has read the cups 1 to 24
  restore_report report;
  CHECK(unread(restored(data, 1, {75, {}}), of_cups) == names{"0/25 v1", "0/25 v2"});
  CHECK(offsets_in(restored(data, 1, {75, {}})).begin()->second.metadata == "mine");
  CHECK(unread(restored(data, 1, {30, {}}, &report), of_cups).empty());
  CHECK_THAT(to_text(report),
             Catch::Contains("not kept: the events after offset 30") && Catch::Contains("not kept: the metadata of group"));
}

TEST_CASE("group offsets: given a backup with shards at different positions, then a group keeps its offset, and the rest is listed") {
  const auto three = restored(with_events(), 3);
  commit(three, of_cups, 0);
  data_source backup(three);
  backup.cut.ends.assign(3, 118);  // before the last cup, which is in shard 1
  restore_report report;
  CHECK(unread(restored(backup, 3, {}, &report), of_cups).empty());
  CHECK_THAT(to_text(report),
             Catch::Contains(" events that were recorded after the last moment at which the shards' copies are consistent"));
}

TEST_CASE("restore: what is not kept is listed") {
  const auto data = with_events();
  put_note(*data.front(), idempotency_horizon_key(), number_key(1));
  put_note(*data.front(), view_counter_key(of_view(lines).id), number_key(80));
  put_note(*data.front(), note, feed::encode_offsets({{{"small.saucer", 0}, {1, {}}}}));
  restore_report report;
  const auto two = restored(data, 2, {}, &report);
  CHECK(report.not_kept ==
        std::vector<std::string>{"the timeline: members of groups join again, and a reader that keeps its own position must start over",
                                 "the offsets of group 'billing' in small.saucer: this system has no such topic or partition",
                                 "the ids of the rows of /lines",
                                 "the age of idempotency keys: expired ones are valid again for runtime.idempotencyHours"});
  restored(two, 1, {}, &report);
  CHECK_THAT(to_text(report), Catch::Contains("not kept: the order of existing rows"));
}

TEST_CASE("restore: given a stopped context, then it is stopped in every shard, and the report says so") {
  auto data = with_events();
  put_note(*data.front(), stopped_key(the_system().context_named("cup")), "1");
  for (const auto count : {1U, 3U, 2U}) {
    restore_report report;
    data = restored(data, count, {}, &report);
    CHECK_THAT(to_text(report), Catch::Contains("stays stopped: cup;"));
    for (const auto& s : data) {
      CHECK(s->read()->get(table::meta, stopped_key(the_system().context_named("cup"))));
      CHECK_FALSE(s->read()->get(table::meta, stopped_key(the_system().context_named("tally"))));
    }
  }
}

}  // namespace crema::group_offsets_test
