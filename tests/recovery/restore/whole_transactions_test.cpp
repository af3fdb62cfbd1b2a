// A restore keeps a transaction whole or leaves it out: at any target, into any number of shards, and whichever shard has lost records.
#include <algorithm>
#include <catch2/catch.hpp>

#include "recovery/restore/restore.hpp"
#include "storage/maintenance/restore_cut.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::whole_transactions_test {

using namespace recovery;
using namespace small;

namespace {

using stores = std::vector<std::unique_ptr<store>>;
using cup_numbers = std::vector<std::uint64_t>;

const progress_handler quiet = [](const std::string&, std::uint64_t) {};

stores empty_stores(std::size_t n) {
  stores all(n);
  for (auto& s : all) s = make_memory_store();
  return all;
}

// How far the journal of each shard has followed the transaction.
enum class coordinator_shard { undecided, committed, confirmed };
enum class participant_shard { not_asked, pending, dropped, recorded };

// Cup 2 in shard 0 is the coordinator of a transaction that fills it, cup 4 in the same shard, and cup 1 in shard 1.
stores with_transaction(coordinator_shard at_coordinator, participant_shard at_participant) {
  auto all = empty_stores(2);
  hand first(*all[0], {0, 2}), second(*all[1], {1, 2});
  first.write(hand::step(cups, 2, {made("020", 1)}));
  first.write(hand::step(cups, 4, {made("040", 1)}));
  second.write(hand::step(cups, 1, {made("010", 1)}));
  if (at_participant != participant_shard::not_asked) {
    const auto pending = second.at(3).write(intent_of(1, {filled(1)}));
    if (at_participant == participant_shard::dropped) second.write(ending(*pending, std::nullopt));
    if (at_participant == participant_shard::recorded) second.at(7).write(ending(*pending, record_ref{0, 4}));
  }
  if (at_coordinator != coordinator_shard::undecided) {
    auto coordinator = hand::step(cups, 2, {filled(1)});
    coordinator.participant_steps = {{1, 3}};
    coordinator.commit_decision = transaction_id{0, 1, 1};
    const auto decided = first.at(4).write_transaction(std::move(coordinator), {hand::step(cups, 4, {filled(1)})});
    journal_record confirmation;
    confirmation.consumed = {decided->open_ref()};
    if (at_coordinator == coordinator_shard::confirmed) first.at(8).write(std::move(confirmation));
  }
  return all;
}

// The same, in shards that have reached the same sequence.
stores backup_with_transaction(coordinator_shard at_coordinator, participant_shard at_participant) {
  auto all = with_transaction(at_coordinator, at_participant);
  for (const auto& s : all) {
    commit_item filler;
    journal_record r;
    r.sequence = 9;
    encode_body(r, filler.body, the_types());
    filler.record = std::make_shared<journal_record>(std::move(r));
    journal_writer(*s, the_system()).write({&filler, 1});
  }
  return all;
}

stores restored(const data_source& from, std::size_t shards, const restore_target& target = {}) {
  auto to = empty_stores(shards);
  restore(from, data_target(to), the_system(), the_timeline, target, quiet);
  for (const auto& s : to) CHECK(verify(*s, the_system(), quiet).faults == std::vector<std::string>{});
  return to;
}

// The cups that are filled once the nodes have started: by a record, or by an intent whose transaction is known to have committed.
cup_numbers filled_cups(const stores& shards) {
  cup_numbers all;
  std::vector<record_ptr> open;
  for (const auto& s : shards) {
    const auto now = s->read();
    for (journal_reader log(*now, 0); const auto raw = log.next();) {
      const auto r = decode_body(raw->sequence, raw->partition, raw->body, the_types());
      for (const auto& e : r.events)
        if (e.as<cup_filled>() != nullptr) all.push_back(r.subject.id);
    }
    for (const auto& r : read_open_records(*now, the_types())) open.push_back(r);
  }
  for (const auto& r : open) {
    const auto commits_it = [&](const record_ptr& coordinator) { return coordinator->commit_decision == r->intent->transaction; };
    if (r->intent && (!r->intent->transaction || std::ranges::any_of(open, commits_it))) all.push_back(r->subject.id);
  }
  std::ranges::sort(all);
  return all;
}

std::size_t open_records(const stores& shards) {
  std::size_t count = 0;
  for (const auto& s : shards) count += read_open_records(*s->read(), the_types()).size();
  return count;
}

data_source cut_source(const stores& shards) {
  data_source source(shards);
  source.cut = choose_cut(std::vector<const store*>{shards[0].get(), shards[1].get()}, the_system());
  return source;
}

const cup_numbers whole_transaction{1, 2, 4};

}  // namespace

TEST_CASE("whole transactions: given a target within a transaction of one shard, then the restore goes on to the end of that transaction") {
  const auto one = empty_stores(1);
  hand h(*one.front());
  h.write(hand::step(cups, 9, {made("090", 1)}));
  h.write_transaction(hand::step(cups, 2, {made("020", 1), filled(1)}),
                      {hand::step(cups, 4, {made("040", 1), filled(1)}), hand::step(cups, 1, {made("010", 1), filled(1)})});
  h.write(hand::step(cups, 9, {filled(1)}));
  const std::uint64_t target = GENERATE(range(1U, 8U));
  const std::size_t shards = GENERATE(1U, 3U);
  CAPTURE(target, shards);
  CHECK(filled_cups(restored(data_source(one), shards, {target, {}})) == (target == 1 ? cup_numbers{} : whole_transaction));
}

TEST_CASE("whole transactions: given any target, then a transaction of two shards is restored if and only if its coordinator is") {
  constexpr std::uint64_t offset_of_coordinator = 8;
  const auto backup = backup_with_transaction(coordinator_shard::confirmed, participant_shard::recorded);
  const std::uint64_t target = GENERATE(range(2U, 20U));
  const std::size_t shards = GENERATE(1U, 2U, 3U);
  CAPTURE(target, shards);
  CHECK(filled_cups(restored(data_source(backup), shards, {target, {}})) ==
        (target < offset_of_coordinator ? cup_numbers{} : whole_transaction));
}

TEST_CASE("whole transactions: given that one shard ends within a transaction of another, then that transaction is restored whole") {
  const auto backup = empty_stores(2);
  hand first(*backup[0], {0, 2}), second(*backup[1], {1, 2});
  first.write_transaction(hand::step(cups, 2, {made("020", 1), filled(1)}), {hand::step(cups, 4, {made("040", 1), filled(1)})});
  second.write(hand::step(cups, 1, {made("010", 1), filled(1)}));
  CHECK(filled_cups(restored(data_source(backup), GENERATE(1U, 2U, 3U))) == whole_transaction);
}

TEST_CASE(
    "whole transactions: given an intent that no coordinator has committed, when the data are redistributed, then nothing of it is left") {
  const auto backup =
      backup_with_transaction(coordinator_shard::undecided, GENERATE(participant_shard::pending, participant_shard::dropped));
  const auto moved = restored(data_source(backup), GENERATE(1U, 3U));
  CHECK(filled_cups(moved).empty());
  CHECK(open_records(moved) == 0);
}

TEST_CASE(
    "whole transactions: given a committed transaction, when the data are redistributed, then only a step that is not recorded yet stays "
    "open") {
  const auto at_participant = GENERATE(participant_shard::pending, participant_shard::recorded);
  auto all = backup_with_transaction(coordinator_shard::committed, at_participant);
  for (const std::size_t shards : {3U, 1U, 2U, 5U}) {
    CAPTURE(at_participant, shards);
    all = restored(data_source(all), shards);
    CHECK(filled_cups(all) == whole_transaction);
    CHECK(open_records(all) == (at_participant == participant_shard::pending ? 1U : 0U));
  }
}

TEST_CASE(
    "whole transactions: given a shard has lost the coordinator or an intent, then the other shard's part of the transaction is left out") {
  const bool has_lost_coordinator = GENERATE(false, true);
  const auto backup = has_lost_coordinator ? with_transaction(coordinator_shard::undecided, participant_shard::recorded)
                                           : with_transaction(coordinator_shard::confirmed, participant_shard::not_asked);
  const std::size_t shards = GENERATE(1U, 2U);
  CAPTURE(has_lost_coordinator, shards);
  CHECK(filled_cups(restored(cut_source(backup), shards)).empty());
}

TEST_CASE("whole transactions: given a shard has lost the step that it has confirmed, then its intent is committed again") {
  const auto backup = with_transaction(coordinator_shard::confirmed, participant_shard::pending);
  CHECK(filled_cups(restored(cut_source(backup), GENERATE(1U, 2U))) == whole_transaction);
}

}  // namespace crema::whole_transactions_test
