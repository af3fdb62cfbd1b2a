// verify detects inconsistencies (with a canary for each kind), and restore reproduces the state of any point in time.
#include "recovery/restore/restore.hpp"

#include <algorithm>
#include <atomic>
#include <catch2/catch.hpp>

#include "core/base/text/time_left.hpp"
#include "storage/maintenance/pipeline_stage.hpp"
#include "storage/store.hpp"
#include "tests/storage/small_system.hpp"
#include "tests/support/observed_store.hpp"

namespace crema::maintenance_test {

using namespace recovery;
using namespace small;

namespace {

const progress_handler quiet = [](const std::string&, std::uint64_t) {};

// Writes each kind of data: made, filled and broken cups; a keyed tally; a consumed and a pending message; a timer; a committed and
// a pending intent; a dead letter; idempotency keys, one of them on a record without events.
void play(
    hand& h, const std::function<void()>& after_each = [] {}) {
  const auto write = [&](journal_record r) {
    auto written = h.write(std::move(r));
    after_each();
    return written;
  };
  auto first = hand::step(cups, 1, {made("010", 2), filled(3, 10)});
  first.messages = {message_to(2, 1), message_to(3, 1), message_to(1, 1, 99000)};
  first.idempotency = key_of(1);
  const auto put = write(std::move(first));

  auto second = hand::step(cups, 2, {made("020", 5)});
  second.consumed = {put->messages[0].ref};
  write(std::move(second));

  const auto asked = write(intent_of(3, {made("010", 7)}));

  auto told = hand::step(tallies, 7, {value::of(tallied{"may", 7})}, "may");
  told.messages = {message_to(1, 4)};
  write(std::move(told));

  write(ending(*asked, record_ref{0, asked->sequence + 1}));
  write(intent_of(5, {made("050", 1)}));

  auto again = hand::step(cups, 1, {});
  again.idempotency = key_of(2);
  write(std::move(again));

  write(hand::step(cups, 2, {broken()}));

  auto fired = hand::step(cups, 1, {});
  fired.fired = {{99000, put->messages[2].ref.id}};
  fired.messages = {message_to(1, 1)};
  write(std::move(fired));

  auto dead = hand::step(cups, 3, {});
  dead.consumed = {put->messages[1].ref};
  dead.dead_lettered = dead_letter{put->messages[1], "it fell", 5, {4711}};
  write(std::move(dead));

  auto timer = hand::step(tallies, 7, {value::of(tallied{"may", 1})}, "may");
  timer.messages = {message_to(4, 1, 88000)};
  write(std::move(timer));
}

struct played {
  std::unique_ptr<store> disk = make_memory_store();
  hand writer{*disk};
  played() {
    play(writer);
    writer.project();
  }
};

std::string all_of(const verify_report& r) {
  std::string text;
  for (const auto& f : r.faults) text += f + "\n";
  return text;
}

std::pair<std::string, std::string> first_of(const snapshot& now, table t) {
  const auto c = now.open(t);
  REQUIRE(c->seek({}));
  return {std::string(c->key()), std::string(c->value())};
}

void change(store& s, const std::function<void(write_transaction&)>& what) {
  const auto tx = s.write();
  what(*tx);
  tx->commit();
}

std::string flipped(std::string bytes, std::size_t from_end) {
  auto& b = bytes[bytes.size() - 1 - from_end];
  b = static_cast<char>(b ^ 1);
  return bytes;
}

struct corruption {
  std::string name;
  std::function<void(write_transaction&)> inject;
  std::string fault;  // a substring of the expected report
};

const std::vector<corruption> corruptions{
    {"a record's byte",
     [](write_transaction& tx) {
       const auto e = first_of(tx, table::journal);
       tx.put(table::journal, e.first, flipped(e.second, 3));
     },
     "does not match its checksum"},
    {"a record is lost in the middle", [](write_transaction& tx) { tx.erase(table::journal, journal_key(1)); },
     "does not follow the record before it"},
    {"the last record is lost",
     [](write_transaction& tx) {
       const auto c = tx.open(table::journal);
       std::string last;
       for (bool there = c->seek({}); there; there = c->next())
         if (last.empty() || tail_number(c->key()) > tail_number(last)) last = c->key();
       tx.erase(table::journal, last);
     },
     "The next sequence should be"},
    {"the end of the chain is noted down wrongly",
     [](write_transaction& tx) { tx.put(table::meta, chain_key(), flipped(std::string(tx.get(table::meta, chain_key()).value()), 0)); },
     "The journal should end with record"},
    {"a journal entry without its end",
     [](write_transaction& tx) {
       const auto e = first_of(tx, table::journal);
       tx.put(table::journal, e.first, e.second.substr(0, 20));
     },
     "the journal's entry at offset 1 cannot be read: the record ends too early"},
    {"a state row is lost", [](write_transaction& tx) { tx.erase(table::state, row_key(of_context(cups), 1)); }, "cup/1 has no state row"},
    {"a gone row is lost", [](write_transaction& tx) { tx.erase(table::state, row_key(archive_of(id_of(cups)), 2)); },
     "cup/2 has no state row in the archive"},
    {"a state row says something else",
     [](write_transaction& tx) {
       tx.put(table::state, row_key(of_context(cups), 3), encode_row({6, 1}, value::of(cup{"010", 8, {}, false})));
     },
     "has a value of 'qty'"},
    {"a state row's version",
     [](write_transaction& tx) {
       tx.put(table::state, row_key(of_context(cups), 3), encode_row({6, 2}, value::of(cup{"010", 7, {}, false})));
     },
     "has version 2"},
    {"a state row too many",
     [](write_transaction& tx) {
       tx.put(table::state, row_key(of_context(cups), 44), encode_row({99, 1}, value::of(cup{})));
     },
     "The state row of cup/44 has no record"},
    {"a gone aggregate is in its collection too",
     [](write_transaction& tx) {
       const auto row = std::string(*tx.get(table::state, row_key(archive_of(id_of(cups)), 2)));
       tx.put(table::state, row_key(of_context(cups), 2), row);
     },
     "cup/2 is stored twice"},
    {"an index entry is lost",
     [](write_transaction& tx) {
       tx.erase(table::index, index_keys(*the_system().contexts[cups].resource, 3, value::of(cup{"010", 7, {}, false})).front());
     },
     "cup/3 is missing from the index of 'findByPhone'"},
    {"an index entry too many",
     [](write_transaction& tx) {
       tx.put(table::index, index_keys(*the_system().contexts[cups].resource, 3, value::of(cup{"999", 7, {}, false})).front(), "");
     },
     "entry of cup/3 that does not match its row"},
    {"a key leads elsewhere", [](write_transaction& tx) { tx.put(table::index, unique_key(id_of(tallies), "may"), number_key(8)); },
     "tally/7 is not the aggregate that its key refers to"},
    {"a count of rows", [](write_transaction& tx) { tx.put(table::meta, row_count_key(of_context(cups)), number_key(9)); },
     "The count of 'cup' says 9 rows"},
    {"an outbox entry is lost", [](write_transaction& tx) { tx.erase(table::outbox, first_of(tx, table::outbox).first); },
     "The outbox lacks"},
    {"an outbox entry too many",
     [](write_transaction& tx) {
       tx.put(table::outbox, outbox_key({{cups, 0}, {77, 1}}, the_types()), first_of(tx, table::outbox).second);
     },
     "The outbox holds message 77-1"},
    {"an outbox entry is another",
     [](write_transaction& tx) {
       const auto e = first_of(tx, table::outbox);
       tx.put(table::outbox, e.first, flipped(e.second, 0));
     },
     "The outbox entry for"},
    {"a timer is lost", [](write_transaction& tx) { tx.erase(table::timers, first_of(tx, table::timers).first); },
     "The table of timers lacks"},
    {"a timer too many",
     [](write_transaction& tx) {
       tx.put(table::timers, timer_key(1, {2, 3}), first_of(tx, table::timers).second);
     },
     "The table of timers has a timer from record 2"},
    {"an idempotency key is lost", [](write_transaction& tx) { tx.erase(table::idempotency, first_of(tx, table::idempotency).first); },
     "is missing"},
    {"an idempotency key keeps another answer",
     [](write_transaction& tx) {
       const auto e = first_of(tx, table::idempotency);
       tx.put(table::idempotency, e.first, flipped(e.second, 0));
     },
     "has a response that differs"},
    {"an idempotency key too many",
     [](write_transaction& tx) { tx.put(table::idempotency, std::string(16, 'x'), first_of(tx, table::idempotency).second); },
     "There are 3 idempotency keys"},
    {"a dead letter is lost", [](write_transaction& tx) { tx.erase(table::deadletters, first_of(tx, table::deadletters).first); },
     "Dead letter"},
    {"a dead letter too many",
     [](write_transaction& tx) { tx.put(table::deadletters, number_key(999), first_of(tx, table::deadletters).second); },
     "Dead letter 999 is not in the journal"},
    {"a counter that would deal an id again", [](write_transaction& tx) { tx.put(table::meta, counter_key(id_of(cups)), number_key(2)); },
     "would be allocated again"},
    {"a view row is lost", [](write_transaction& tx) { tx.erase(table::views, first_of(tx, table::views).first); },
     "The view row line/1 is missing"},
    {"a view row says something else",
     [](write_transaction& tx) {
       tx.put(table::views, row_key(of_view(shelves), 1), encode_row({0, 1}, value::of(shelf{"xxx"})));
     },
     "The view row shelf/1 does not match the journal"},
    {"a view row too many",
     [](write_transaction& tx) {
       tx.put(table::views, row_key(of_view(shelves), 2), encode_row({0, 1}, value::of(shelf{"020"})));
     },
     "there should be none"},
    {"a view's index entry too many",
     [](write_transaction& tx) {
       tx.put(table::index, index_keys(the_system().views[shelves].resource, 1, value::of(shelf{"zzz"})).front(), "");
     },
     "entry of shelf/1 that does not match its row"},
    {"a view's index entry in place of another",
     [](write_transaction& tx) {
       tx.erase(table::index, index_keys(the_system().views[shelves].resource, 1, value::of(shelf{"010"})).front());
       tx.put(table::index, index_keys(the_system().views[shelves].resource, 1, value::of(shelf{"011"})).front(), "");
     },
     "shelf/1 is missing from the index of 'findByPhone'"},
    {"a key too many", [](write_transaction& tx) { tx.put(table::index, unique_key(id_of(tallies), "june"), number_key(7)); },
     "The index has 2 keys of aggregates"},
    {"a view's count", [](write_transaction& tx) { tx.put(table::meta, row_count_key(of_view(shelves)), number_key(9)); },
     "of view 'shelf'"},
};

// Writes a record verbatim, regardless of its reference to the previous record. This must be the last write to the journal.
void write_as_it_is(hand& h, journal_record r) {
  commit_item item;
  encode_body(r, item.body, the_types());
  r.sequence = h.log().next_sequence();
  item.record = std::make_shared<journal_record>(std::move(r));
  h.log().write({&item, 1});
}

void write_out_of_order(hand& h, std::uint64_t cup, std::uint64_t previous, std::uint64_t version) {
  auto r = hand::step(cups, cup, {filled(1)});
  r.previous = previous;
  r.version = version;
  write_as_it_is(h, std::move(r));
}

constexpr std::uint64_t half_way_from = 100, half_way_to = 140;

// Many cups in progress at the same time. Some break, some are made with a key, and a tally keeps growing. The views are not updated,
// because one missing record would change all their rows.
struct half_way {
  std::shared_ptr<store> disk = make_memory_store();
  hand writer{*disk};
  half_way() {
    for (auto id = half_way_from; id < half_way_to; ++id) {
      auto r = hand::step(cups, id, {made("0" + std::to_string(id % 5), 1)});
      if (id % 4 == 0) r.idempotency = key_of(static_cast<std::uint8_t>(id));
      writer.write(std::move(r));
    }
    for (int round = 0; round < 2; ++round)
      for (auto id = half_way_from; id < half_way_to; ++id) {
        writer.write(hand::step(cups, id, {filled(static_cast<std::int64_t>(id))}));
        if (id % 10 == 0)
          writer.write(
              hand::step(tallies, 7 + id % 3, {value::of(tallied{"may" + std::to_string(id % 3), 1})}, "may" + std::to_string(id % 3)));
      }
    for (auto id = half_way_from; id < half_way_to; id += 7) writer.write(hand::step(cups, id, {broken()}));
  }
};

const std::vector<std::pair<std::string, std::function<void(half_way&)>>> half_way_damages{
    {"none", [](half_way&) {}},
    {"rows are lost, in the collection and among those that are gone",
     [](half_way& h) {
       change(*h.disk, [](write_transaction& tx) {
         for (auto id = half_way_from; id < half_way_to; id += 3) {
           tx.erase(table::state, row_key(of_context(cups), id));
           tx.erase(table::state, row_key(archive_of(id_of(cups)), id));
         }
       });
     }},
    {"rows say something else, name another record, or have another version",
     [](half_way& h) {
       change(*h.disk, [](write_transaction& tx) {
         tx.put(table::state, row_key(of_context(cups), 101), encode_row({2, 3}, value::of(cup{"01", 203, {}, false})));
         tx.put(table::state, row_key(of_context(cups), 102), encode_row({2000, 3}, value::of(cup{"02", 205, {}, false})));
         tx.put(table::state, row_key(of_context(cups), 103), encode_row({80, 9}, value::of(cup{"03", 1, {}, false})));
         tx.put(table::state, row_key(of_context(cups), 104), "no row");
         tx.put(table::state, row_key(of_context(cups), 999), encode_row({80, 9}, value::of(cup{"03", 1, {}, false})));
       });
     }},
    {"a finder's entries, keys and counts",
     [](half_way& h) {
       change(*h.disk, [](write_transaction& tx) {
         const auto c = tx.open(table::index);
         std::vector<std::string> all;
         for (bool there = c->seek({}); there; there = c->next()) all.emplace_back(c->key());
         for (std::size_t i = 0; i < all.size(); i += 6) tx.erase(table::index, all[i]);
         tx.put(table::index, unique_key(id_of(tallies), "may1"), number_key(900));
         tx.put(table::meta, row_count_key(of_context(cups)), number_key(9));
       });
     }},
    {"answers that were kept",
     [](half_way& h) {
       const auto e = first_of(*h.disk->read(), table::idempotency);
       change(*h.disk, [&](write_transaction& tx) {
         tx.put(table::idempotency, e.first, flipped(e.second, 0));
         tx.erase(table::idempotency, std::string(16, static_cast<char>(112)));
         tx.put(table::idempotency, std::string(16, 'z'), e.second);
       });
     }},
    {"records are lost at the beginning, in the middle and at the end",
     [](half_way& h) {
       change(*h.disk, [](write_transaction& tx) {
         const auto c = tx.open(table::journal);
         std::vector<std::string> all;
         for (bool there = c->seek({}); there; there = c->next()) all.emplace_back(c->key());
         for (const auto i : {std::size_t{0}, std::size_t{1}, all.size() / 2, all.size() - 1}) tx.erase(table::journal, all[i]);
       });
     }},
    {"records cannot be read",
     [](half_way& h) {
       change(*h.disk, [](write_transaction& tx) {
         const auto c = tx.open(table::journal);
         std::vector<std::pair<std::string, std::string>> all;
         for (bool there = c->seek({}); there; there = c->next()) all.emplace_back(c->key(), c->value());
         for (std::size_t i = 5; i < all.size(); i += 25)
           tx.put(table::journal, all[i].first, flipped(all[i].second, i % 2 == 0 ? 3 : all[i].second.size() - 1));
       });
     }},
    {"records that do not follow their aggregate's last, and one of a context that has none",
     [](half_way& h) {
       write_out_of_order(h.writer, 101, 1, 4);
       write_out_of_order(h.writer, 102, 3, 12);
       write_out_of_order(h.writer, 103, 0, 1);
       write_as_it_is(h.writer, hand::step(desk, 5, {filled(1)}));
       write_out_of_order(h.writer, 700, 5, 2);
     }},
};

// A store whose journal scan always fails at one entry.
class stuck_store final : public wrapping_store {
 public:
  stuck_store(const store& below, int steps) : wrapping_store({std::shared_ptr<store>(), const_cast<store*>(&below)}), steps_(steps) {}
  std::unique_ptr<snapshot> read() const override { return std::make_unique<stuck_snapshot>(below_->read(), steps_); }

 private:
  struct stuck_cursor final : cursor {
    stuck_cursor(std::unique_ptr<cursor> c, int n) : below(std::move(c)), steps(n) {}
    bool seek(std::string_view key) override { return below->seek(key); }
    bool next() override {
      if (steps-- > 0) return below->next();
      throw storage_error(steps > -tries_max ? storage_errc::corrupt : storage_errc::io, "The data file is damaged");
    }
    bool prev() override { return below->prev(); }
    std::string_view key() const override { return below->key(); }
    std::string_view value() const override { return below->value(); }
    std::unique_ptr<cursor> below;
    int steps;
    static constexpr int tries_max = 100;  // ends the test if verify loops forever
  };
  struct stuck_snapshot final : snapshot {
    stuck_snapshot(std::unique_ptr<snapshot> s, int n) : below(std::move(s)), steps(n) {}
    std::optional<std::string_view> get(table t, std::string_view key) const override { return below->get(t, key); }
    std::unique_ptr<cursor> open(table t) const override {
      auto at = below->open(t);
      if (t == table::journal) at = std::make_unique<stuck_cursor>(std::move(at), steps);
      return at;
    }
    std::uint64_t count(table t) const override { return below->count(t); }
    std::unique_ptr<snapshot> below;
    int steps;
  };
  const int steps_;
};

// Many batches and several commits. Rows are created, removed and re-created, and lines depend on much older lines.
std::unique_ptr<store> long_journal() {
  auto disk = make_memory_store();
  hand h(*disk);
  for (std::uint64_t n = 0; n < 6000; ++n)
    h.add(cups, 1 + n % 701, {n < 701 || n % 3 == 0 ? made("010", 1) : n % 3 == 1 ? filled(2) : broken()});
  h.flush();
  h.project(5000);
  return disk;
}

// The content of a report, without its duration and order.
std::string without_order(const verify_report& r) {
  auto faults = r.faults;
  std::sort(faults.begin(), faults.end());
  auto said = r;
  said.faults.clear();
  said.elapsed = {};
  auto text = to_json(said);
  for (const auto& f : faults) text += f + "\n";
  return text;
}

}  // namespace

TEST_CASE("verify: a consistent journal and its derived data pass, are counted, and are not modified") {
  played p;
  const auto before = contents(*p.disk);
  const auto report = verify(*p.disk, the_system(), quiet);
  INFO(all_of(report));
  CHECK(report.faults.empty());
  CHECK(report.records == 11);
  CHECK(report.events == 7);
  CHECK(report.aggregates == 4);
  CHECK(report.rows == 4);
  CHECK(report.outbox_entries == 3);
  CHECK(report.timers == 1);
  CHECK(report.idempotency_keys == 2);
  CHECK(report.dead_letters == 1);
  CHECK(report.view_rows == 6);
  CHECK(report.last_offset == p.writer.next_sequence() - 1);
  CHECK(report.view_records_behind == 0);
  CHECK(contents(*p.disk) == before);
  CHECK(to_text(report).find("clean") != std::string::npos);
  CHECK(to_json(report).find("\"clean\":true") != std::string::npos);
}

TEST_CASE("verify: given any one kind of damage, then it is found and said where") {
  for (const auto& c : corruptions) {
    played p;
    change(*p.disk, c.inject);
    const auto report = verify(*p.disk, the_system(), quiet);
    INFO(c.name << "\n" << all_of(report));
    CHECK(all_of(report).find(c.fault) != std::string::npos);
    CHECK(report.faults_total >= 1);
  }
}

TEST_CASE("verify: given any kind of damage, when aggregates are put off to another walk or core, then the report is the same") {
  const auto same = [](const store& disk, const std::string& damage) {
    const auto all_at_once = verify(disk, the_system(), quiet);
    CHECK(all_at_once.faults_total == all_at_once.faults.size());
    for (const std::size_t aggregates_max : {0U, 1U, 2U, 3U, 7U, 20U}) {
      INFO(damage << ", " << aggregates_max << " at once");
      CHECK(without_order(verify(disk, the_system(), quiet, aggregates_max)) == without_order(all_at_once));
    }
    INFO(damage);
    CHECK(without_order(verify(disk, the_system(), {quiet, 5}, 20)) == without_order(all_at_once));
    return all_at_once;
  };
  for (const auto& c : corruptions) {
    played p;
    change(*p.disk, c.inject);
    (void)same(*p.disk, c.name);
  }
  for (const auto& [name, inject] : half_way_damages) {
    half_way h;
    inject(h);
    CHECK(same(*h.disk, name).clean() == (name == "none"));
  }
}

TEST_CASE("verify: the journal is read once, or again if more aggregates are in progress than fit in memory") {
  half_way h;
  const auto walks = [&](std::size_t aggregates_max) {
    std::size_t cursors = 0;
    const testing::observed_store counted(h.disk, testing::count_cursors(table::journal, cursors));
    CHECK(verify(counted, the_system(), quiet, aggregates_max).clean());
    return cursors;
  };
  const auto once = walks(verify_aggregates_max);
  CHECK(once == 1);
  CHECK(walks(half_way_to - half_way_from + 3) == once);
  CHECK(walks(20) > once);
  CHECK(walks(20) <= once + 8);
}

TEST_CASE("verify: given a journal that cannot be read on from some entry, then verify ends with that as a fault") {
  half_way h;
  const auto report = verify(stuck_store(*h.disk, 50), the_system(), quiet, 20);
  CHECK(report.records == 51);
  CHECK_THAT(all_of(report), Catch::Contains("The data file is damaged"));
}

TEST_CASE("verify: given a record that does not follow its aggregate's last one, then that is a fault") {
  half_way h;
  write_out_of_order(h.writer, 700, 5, 2);
  const auto text = all_of(verify(*h.disk, the_system(), quiet));
  CHECK_THAT(text, Catch::Contains("says that cup/700 wrote record 5 before it, but that was record 0."));
  CHECK_THAT(text, Catch::Contains("brings cup/700 from version 0 to 2 with 1 events."));
}

TEST_CASE("verify: a message that was consumed twice, or never sent, is a fault") {
  played p;
  auto twice = hand::step(cups, 2, {});
  twice.consumed = {outbox_ref{{cups, 2}, {1, 1}}};
  p.writer.write(std::move(twice));
  CHECK(all_of(verify(*p.disk, the_system(), quiet)).find("completes message 1-1, which was not outstanding") != std::string::npos);
}

TEST_CASE("verify: a coordinator without the step of its participant is a fault") {
  played p;
  p.writer.write_transaction(hand::step(cups, 1, {filled(1)}), {hand::step(cups, 3, {filled(1)})});
  CHECK(all_of(verify(*p.disk, the_system(), quiet)).empty());
  auto coordinator = hand::step(cups, 1, {filled(1)});
  coordinator.participant_steps = {{0, 16}};
  REQUIRE(p.writer.write(std::move(coordinator))->sequence == 15);
  CHECK_THAT(all_of(verify(*p.disk, the_system(), quiet)), Catch::Contains("The transaction of record 15 lacks its step at offset 16."));
}

TEST_CASE("verify: views that lag behind the journal are compared up to their position") {
  played p;
  p.writer.write(hand::step(cups, 9, {made("090", 1)}));
  const auto report = verify(*p.disk, the_system(), quiet);
  INFO(all_of(report));
  CHECK(report.faults.empty());
  CHECK(report.view_records_behind == 1);
}

TEST_CASE("verify: given a spilled view row, then the projection still reads it") {
  const auto disk = make_memory_store();
  hand h(*disk);
  h.add(cups, 5, {made("010", 1)});
  h.add(cups, 5, {filled(2)});
  h.flush();
  h.project(5000);
  // A missing row stays unmatched. The second row's total depends on it.
  change(*disk, [](write_transaction& tx) { tx.erase(table::views, row_key(the_system().views.front().resource.id, 1)); });
  const auto faults = all_of(verify(*disk, the_system(), quiet, 1));
  CHECK_THAT(faults, Catch::Contains("/1 is missing"));
  CHECK(faults == all_of(verify(*disk, the_system(), quiet)));
}

TEST_CASE("verify: given damaged views, when they are rebuilt, then it is clean") {
  played p;
  change(*p.disk, [](write_transaction& tx) {
    tx.erase(table::views, row_key(of_view(lines), 1));
    tx.put(table::views, row_key(of_view(lines), 77), encode_row({0, 1}, value::of(line{})));
  });
  REQUIRE_FALSE(verify(*p.disk, the_system(), quiet).faults.empty());
  const auto report = rebuild_and_verify(*p.disk, the_system(), quiet);
  INFO(all_of(report));
  CHECK(report.faults.empty());
}

TEST_CASE("verify: given many faults, then the first are listed and all are counted") {
  auto disk = make_memory_store();
  hand h(*disk);
  for (std::uint64_t id = 1; id <= 300; ++id) h.add(cups, id, {made("010", 1)});
  h.flush();
  h.project();
  change(*disk, [](write_transaction& tx) {
    for (std::uint64_t id = 1; id <= 300; ++id) tx.erase(table::state, row_key(of_context(cups), id));
  });
  const auto report = verify(*disk, the_system(), quiet);
  CHECK(report.faults.size() == verify_report::faults_max);
  CHECK(report.faults_total >= 300);
  CHECK(to_text(report).find("more faults") != std::string::npos);
}

TEST_CASE("verify: missing data and data of another system are reported as such") {
  auto disk = make_memory_store();
  CHECK_THROWS_AS(verify(*disk, the_system(), quiet), storage_error);
  auto other = make_system();
  other.name = "other";
  prepare(*disk, other, partitions, the_timeline);
  CHECK_THROWS_AS(verify(*disk, the_system(), quiet), storage_error);
}

TEST_CASE("verify: an unreadable journal entry is reported once, and later entries are still checked") {
  played p;
  const auto e = first_of(*p.disk->read(), table::journal);
  change(*p.disk, [&](write_transaction& tx) {
    tx.put(table::journal, e.first, e.second.substr(0, 20));
    tx.put(table::deadletters, number_key(12345), "");
  });
  const auto report = verify(*p.disk, the_system(), quiet);
  const auto text = all_of(report);
  CHECK(text.find("cannot be read") != std::string::npos);
  CHECK(text.find("cannot be read") == text.rfind("cannot be read"));
  CHECK(text.find("Dead letter 12345 is not in the journal.") != std::string::npos);
  CHECK(report.records == 10);
}

TEST_CASE("restore: given any last offset, then the result is what was there at that moment") {
  // The disk's contents after each record, with up-to-date views.
  std::vector<std::map<std::pair<table, std::string>, std::string>> moments;
  std::vector<std::uint64_t> ends;
  auto disk = make_memory_store();
  hand h(*disk);
  play(h, [&] {
    auto copy = make_memory_store();
    change(*copy, [&](write_transaction& tx) {
      for (const auto& [k, v] : contents(*disk)) tx.put(k.first, k.second, v);
    });
    rebuild_views(*copy, the_system(), quiet);
    moments.push_back(by_record(*copy));
    moments.back()[{table::meta, "timeline.ancestors"}] = timeline_of(*disk);
    ends.push_back(h.next_sequence() - 1);
  });

  for (std::uint64_t n = 1; n < h.next_sequence(); ++n) {
    auto to = make_memory_store();
    const auto report = restore(*disk, *to, the_system(), the_timeline, {n, {}}, quiet);
    const auto moment = static_cast<std::size_t>(std::lower_bound(ends.begin(), ends.end(), n) - ends.begin());
    INFO("to offset " << n);
    CHECK(report.last_offset == ends[moment]);
    CHECK(report.records == moment + 1);
    CHECK(by_record(*to) == moments[moment]);
    CHECK(all_of(verify(*to, the_system(), quiet)).empty());
  }
}

TEST_CASE("restore: given a backup, then what is restored begins another timeline, and goes on with it") {
  played p;
  CHECK(timeline_of(*p.disk) == "0123456789abcdef");
  auto to = make_memory_store();
  (void)restore(*p.disk, *to, the_system(), 0xb, {}, quiet);
  CHECK(timeline_of(*to) == "000000000000000b");
  prepare(*to, the_system(), partitions, 0xc);
  CHECK(timeline_of(*to) == "000000000000000b");
  CHECK_THROWS_WITH(timeline_of(*make_memory_store()), Catch::Contains("has no timeline"));
}

TEST_CASE("restore: given a directory with something in it, no data, or a damaged record, then it is rejected") {
  played p;
  auto full = make_memory_store();
  change(*full, [](write_transaction& tx) { tx.put(table::meta, "format", number_key(1)); });
  CHECK_THROWS_WITH(restore(*p.disk, *full, the_system(), the_timeline, {}, quiet),
                    Catch::Contains("choose a new or empty one with --data"));

  auto nothing = make_memory_store(), to = make_memory_store();
  CHECK_THROWS_WITH(restore(*nothing, *to, the_system(), the_timeline, {}, quiet), Catch::Contains("no crema data"));

  const auto e = first_of(*p.disk->read(), table::journal);
  change(*p.disk, [&](write_transaction& tx) { tx.put(table::journal, e.first, flipped(e.second, 2)); });
  CHECK_THROWS_WITH(restore(*p.disk, *to, the_system(), the_timeline, {}, quiet), Catch::Contains("is damaged"));
}

TEST_CASE("verify: given a clock that was temporarily ahead, then the affected records are reported, but not as faults") {
  const auto disk = make_memory_store();
  hand h(*disk);
  constexpr std::int64_t day_ms = 86'400'000;
  const auto write_at = [&](std::int64_t ms) {
    auto r = hand::step(cups, 1, {filled(1)});
    r.at.ms = ms;
    h.write(std::move(r));
  };
  h.write(hand::step(cups, 1, {made("010", 1)}));
  for (const auto ms : {day_ms, day_ms + 59'000, day_ms, 40 * day_ms, 41 * day_ms, day_ms + 60'000, day_ms}) write_at(ms);
  const auto report = verify(*disk, the_system(), quiet);
  CHECK(all_of(report).empty());
  REQUIRE(report.notes.size() == 1);
  CHECK(report.notes[0] ==
        "The clock was set back from 1970-02-11T00:00:00.000Z to 1970-01-02T00:01:00.000Z: the events from 5 to 6 are dated too "
        "late, or those from 7 on too early.");
  CHECK_THAT(to_text(report), Catch::Contains("note: The clock was set back") && Catch::Contains("clean:"));
  CHECK_THAT(to_json(report), Catch::Contains("\"notes\":[\"The clock was set back"));
}

TEST_CASE("cores: replay, rebuild and verify give the same results on any number of cores") {
  const auto disk = long_journal(), to = make_memory_store();
  const job_options job{quiet, GENERATE(1U, 2U, 7U)};
  CHECK(restore(*disk, *to, the_system(), the_timeline, {}, job).records == 6000);
  auto expected = by_record(*disk);
  expected[{table::meta, "timeline.ancestors"}] = timeline_of(*disk);
  CHECK((by_record(*to) == expected));
  CHECK(all_of(rebuild_and_verify(*to, the_system(), job)).empty());
  CHECK((by_record(*to) == expected));
}

TEST_CASE("cores: given a failure on another thread, then the caller gets it") {
  const auto disk = long_journal(), small_disk = make_memory_store({20'000}), to = make_memory_store();
  CHECK_THROWS_WITH(restore(*disk, *small_disk, the_system(), the_timeline, {}, {quiet, 3}), Catch::Contains("reached its limit"));
  CHECK(being_created(*small_disk->read()) == initialization::restored);

  auto faulty = make_system();
  faulty.views[shelves].projections.back().apply = [](row_store&, const void*, const event_meta&) { throw std::runtime_error("a bug"); };
  CHECK_THROWS_WITH(restore(*disk, *to, faulty, the_timeline, {}, {quiet, 3}), Catch::Contains("cannot apply record 702 (a bug)"));
  const auto report = verify(*to, the_system(), quiet);
  CHECK(report.records == 6000);
  CHECK_THAT(to_text(report), Catch::Contains("/shelves is incomplete") && !Catch::Contains("/lines") && Catch::Contains("1 fault "));
}

TEST_CASE("cores: a stage bounds the tasks that wait, and with one core it runs them on the caller's thread") {
  const unsigned cores = GENERATE(1U, 2U);
  std::atomic<std::size_t> done = 0;
  std::thread::id ran_on;
  pipeline_stage stage({quiet, cores});
  for (std::size_t posted = 1; posted <= 1000; ++posted) {
    stage.post([&] {
      ran_on = std::this_thread::get_id();
      ++done;
    });
    REQUIRE(posted - done <= pipeline_stage::tasks_max);
  }
  stage.wait();
  CHECK(done == 1000);
  CHECK((ran_on == std::this_thread::get_id()) == (cores == 1));
}

TEST_CASE("progress: it rises from zero to completion, and the remaining time follows from the speed so far") {
  const auto disk = long_journal();
  std::map<std::string, std::vector<std::uint64_t>> told;
  const job_options job{[&](const std::string& what, std::uint64_t per_mille) { told[what].push_back(per_mille); }, 2};
  (void)restore(*disk, *make_memory_store(), the_system(), the_timeline, {3000, {}}, job);
  (void)rebuild_and_verify(*disk, the_system(), job);
  for (const auto* const pass : {"replaying", "building the views", "verifying"}) {
    CHECK(told[pass].size() == 1001);
    CHECK(std::ranges::is_sorted(told[pass]));
  }
  const std::chrono::seconds elapsed(10);
  CHECK(time_left(elapsed, 0, 100) == "unknown");
  CHECK(time_left(elapsed, 25, 100) == "about 30 s");
  CHECK(time_left(elapsed, 4, 100) == "about 4 min");
  CHECK(time_left(elapsed, 101, 100) == "about 0 s");
}

TEST_CASE("verify: given a view that searches rows whose ids are out of order, then it finds those of that moment") {
  auto system = make_system();
  system.views[lines].projections.front().apply = [](row_store& all, const void*, const event_meta& m) {
    const auto before = all.last("findByCupId", {std::int64_t{m.id % 2 == 0}});
    const auto id = static_cast<std::uint64_t>(m.id < 600 ? 5000 - m.id : m.id == 600 ? 9000 : 5000 + m.id);
    all.put(id, value::of(line{m.id == 600 ? 2 : m.id % 2 == 0, before.state ? before.state.as<line>()->total + 1 : 0}));
  };
  const auto disk = make_memory_store();
  hand h(*disk);
  for (std::uint64_t id = 1; id <= 3000; ++id) h.add(cups, id, {made("010", 1)});
  h.flush();
  CHECK(all_of(rebuild_and_verify(*disk, system, quiet)).empty());
}

}  // namespace crema::maintenance_test
