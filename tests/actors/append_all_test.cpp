// What shares a commit of the journal: the records of a transaction, which are linked with each other, and steps that nobody waits for.
#include <catch2/catch.hpp>

#include "actors/journal/journal.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::actors::append_all_test {

namespace {

using storage::record_ref;

append_request step_of(std::uint64_t cup, std::size_t events = 1) {
  return {.record = std::make_shared<storage::journal_record>(small::hand::step(small::cups, cup, std::vector(events, small::filled(1))))};
}

append_request asked_step_of(std::uint64_t cup) {
  auto request = step_of(cup);
  request.record->caller_span = 1;
  return request;
}

struct pumped_journal {
  template <class... Request>
  bool append_all(Request... requests) {
    return log.append_all(std::vector<append_request*>{&requests...});
  }
  storage::record_ptr stored(std::uint64_t sequence) {
    while (log.pump()) {}
    auto r = storage::read_record(*disk->read(), sequence, small::the_types());
    REQUIRE(r);
    return r;
  }

  std::unique_ptr<storage::store> disk = storage::make_memory_store();
  runtime_settings settings;
  system_clock time;
  telemetry::metrics metrics;
  journal log{*disk, small::the_system(), settings, time, metrics};
};

}  // namespace

TEST_CASE("append_all: the coordinator comes first, and it and its participants name each other") {
  pumped_journal j;
  auto coordinator = step_of(1, 2);
  coordinator.not_before = 10;
  coordinator.record->participant_steps = {{1, 9}};  // an intent in another shard
  REQUIRE(j.append_all(std::move(coordinator), asked_step_of(2), asked_step_of(3), asked_step_of(2)));
  CHECK(j.stored(10)->participant_steps == std::vector<record_ref>{{1, 9}, {0, 12}, {0, 13}, {0, 14}});
  CHECK_FALSE(j.stored(10)->coordinator.has_value());
  for (const std::uint64_t participant : {12U, 13U, 14U}) CHECK(j.stored(participant)->coordinator == record_ref{0, 10});
  CHECK(j.stored(13)->previous == 0);
  CHECK(j.stored(14)->previous == 12);
}

TEST_CASE("append_all: steps whose coordinator is in another shard keep that coordinator") {
  pumped_journal j;
  auto first = asked_step_of(2), second = asked_step_of(3);
  first.record->coordinator = second.record->coordinator = record_ref{1, 9};
  REQUIRE(j.append_all(std::move(first), std::move(second)));
  CHECK(j.stored(1)->participant_steps.empty());
  CHECK(j.stored(2)->coordinator == record_ref{1, 9});
}

TEST_CASE("append_all: if one record is rejected, then none is appended") {
  pumped_journal j;
  auto stale = asked_step_of(2);
  stale.guard = fence{{small::cups, 2}, 1};
  j.log.set_epoch(stale.guard->where, 2);
  CHECK_FALSE(j.append_all(step_of(1), std::move(stale)));
  CHECK(j.log.next_sequence() == 1);
  CHECK_FALSE(j.log.pump());
}

TEST_CASE("append_all: the limit of a commit never divides a transaction") {
  pumped_journal j;
  j.settings.batch_items_max = 2;
  REQUIRE(j.append_all(step_of(7)));
  REQUIRE(j.append_all(step_of(1), asked_step_of(2), asked_step_of(3)));
  REQUIRE(j.append_all(step_of(8)));
  REQUIRE(j.log.pump());
  CHECK(storage::next_sequence(*j.disk->read()) == 5);
}

TEST_CASE("journal: a control record waits longest for a commit, until something follows from a record") {
  pumped_journal j;
  CHECK(j.log.linger() == std::nullopt);
  auto receipt = step_of(1);
  receipt.deferrable = receipt.is_control_record = true;
  REQUIRE(j.log.append(std::move(receipt)));
  CHECK(j.log.linger() == journal::control_record_linger);

  int calls = 0;
  j.log.when_durable(1, [&] { ++calls; });
  CHECK(j.log.linger() == j.settings.linger);
  REQUIRE(j.log.append(step_of(2)));
  CHECK(j.log.linger() == milliseconds(0));
  CHECK(calls == 0);
  while (j.log.pump()) {}
  CHECK(calls == 1);

  j.log.when_durable(2, [&] { ++calls; });
  CHECK(calls == 2);
  CHECK(j.log.linger() == std::nullopt);
}

}  // namespace crema::actors::append_all_test
