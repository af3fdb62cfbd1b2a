// Reference data of any size is transferred and stored in pieces, and a copy is always a whole version (ADR 167).
#include "storage/tables/reference_piece.hpp"

#include <catch2/catch.hpp>
#include <set>

#include <crema/system_builder.hpp>
#include "actors/reference/reference_message.hpp"
#include "actors/supervision/services.hpp"
#include "storage/tables/reference_part.hpp"
#include "storage/write_set.hpp"
#include "testkit/rng.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::testing::reference_piece_test {

using namespace std::chrono_literals;
using storage::reference_part;
using storage::reference_piece_bytes;

struct page_text {
  std::string text;
  static field_list fields() { return {field<&page_text::text>("text").length(0, 100'000)}; }
};
struct letters {
  std::int64_t count = 0;
  static field_list fields() { return {field<&letters::count>("count")}; }
};
struct leaf : state<"leaf", page_text> {};
struct write_leaf : command<"write_leaf", page_text> {};
struct leaf_written : event<"LeafWritten", page_text> {};
struct tally : state<"tally", letters> {};
struct count_letters : command<"count_letters"> {};
struct letters_counted : event<"LettersCounted", letters> {};

result<outcome> decide(const leaf& /*state*/, const write_leaf& c, const given& /*g*/) { return record_event<leaf_written>(c); }
result<outcome> decide(const tally& /*state*/, const count_letters& /*command*/, const given& g) {
  letters all;
  for (const auto& row : g.all<leaf>()) all.count += std::ssize(row.state.as<leaf>()->text);
  return record_event<letters_counted>(all);
}

namespace {

constexpr stored_id some_context{7};

std::vector<storage::reference_delta::entry> rows_with(const std::string& text, std::uint64_t first, std::uint64_t end) {
  std::vector<storage::reference_delta::entry> rows;
  for (auto id = first; id < end; ++id) rows.push_back({some_context, id, 0, {}, text});
  return rows;
}

void commit_to(storage::store& disk, std::span<const std::string> write_sets) {
  for (const auto& changes : write_sets) {
    const auto tx = disk.write();
    storage::visit_changes(changes, [&](const storage::change& c) { storage::apply_change(*tx, c); });
    tx->commit();
  }
}

system_declaration declare_book() {
  system_builder s("book");
  s.context<leaf>("leaf", "leaf", "leaves").handles<write_leaf>().records<leaf_written>().on_create<write_leaf>().is_reference_data();
  s.context<tally>("tally", "tally", "tallies").handles<count_letters>().records<letters_counted>().on_create<count_letters>();
  return std::move(s).build();
}

// Shard 0 owns about five pieces of reference data, which the other shards have missed. Their messages wait in `held_`.
class large_book : public stepped_shards {
 public:
  static constexpr std::size_t leaf_bytes = 50'000, leaves = 200, book_bytes = leaf_bytes * leaves;

  explicit large_book(shard_id shards) : stepped_shards(declare_book(), {}, shards) {
    wait(1s);
    for (shard_id shard = 1; shard < shards; ++shard) kill(shard);
    for (std::size_t n = 0; n < leaves; ++n) write({}, 'a');
    wait(3s);
    for (shard_id shard = 1; shard < shards; ++shard) restart(shard);
    intercepts = [this](const shard_message& m) {
      if (!m.is_about<actors::reference_message>()) return false;
      CHECK(m.envelope.payload.size() < reference_piece_bytes + 2 * leaf_bytes);
      bytes_sent_ += m.envelope.payload.size();
      held_.push_back(m);
      return true;
    };
  }

  void write(std::optional<std::uint64_t> id, char letter) {
    (*this)[0].send("leaf", id, compose<write_leaf>(page_text{std::string(leaf_bytes, letter)}));
    (*this)[0].run_until_idle();
    owned_.insert(version_in(0));
  }
  storage::reference_version version_in(shard_id shard) { return reference_part::read(*(*this)[shard].disk()->read(), 0).version(); }
  bool has_whole_version(shard_id shard) { return owned_.contains(version_in(shard)); }
  std::size_t letters_seen_in(shard_id shard) {
    const auto counted = (*this)[shard].ask("tally", {}, count_letters{});
    REQUIRE_FALSE(counted.rejected);
    return static_cast<std::size_t>((*this)[shard].row<tally>("tally", counted.resource.id).value().count);
  }
  std::size_t bytes_sent() const { return bytes_sent_; }
  std::vector<shard_message>& held() { return held_; }
  /// Delivers messages without letting time pass, until there are no more.
  void exchange() {
    for (run_until_idle(); !held_.empty(); run_until_idle())
      for (const auto& m : std::exchange(held_, {})) deliver(m);
  }
  /// Runs until the shard has made one commit. Returns false if there is nothing left to do.
  bool run_until_commit_in(shard_id shard) {
    while (true) {
      (*this)[shard].run_actors();
      if ((*this)[shard].commit()) return true;
      if (step()) continue;
      if (held_.empty()) return false;
      for (const auto& m : std::exchange(held_, {})) deliver(m);
    }
  }

 private:
  std::vector<shard_message> held_;
  std::set<storage::reference_version> owned_{{}};
  std::size_t bytes_sent_ = 0;
};

}  // namespace

TEST_CASE("reference pieces: given rows that change during a transfer, then the joined pieces lead to the sender's latest version") {
  reference_part owner, copy;
  REQUIRE(copy.accept(owner.revise(rows_with("old", 1, 100), true).value()));
  owner.revise(rows_with("new", 1, 200), false);
  storage::reference_transfer transfer;
  std::uint64_t pieces = 0;
  do {
    ++pieces;
    owner.revise({{some_context, pieces, 0, {}, "newer"}, {some_context, 200 - pieces}}, false);
    const auto piece = owner.piece_since(1, transfer.next(), 500);
    REQUIRE(piece.delta.entries.size() <= 11);
    REQUIRE(transfer.add(piece));
    REQUIRE_FALSE(transfer.add(piece));
  } while (transfer.next() && pieces < 100);
  CHECK(pieces > 15);
  CHECK(pieces < 30);
  const auto joined = std::move(transfer).join();
  REQUIRE(copy.accept(joined));
  CHECK(copy.version() == owner.version());
}

TEST_CASE("reference pieces: given a crash after any commit of a large delta or its cleanup, then the stored part is a whole version") {
  constexpr std::size_t bytes_max = 200;
  reference_part owner;
  const auto before = owner.revise(rows_with("old", 1, 30), true).value();
  const auto after = owner.revise(rows_with("new", 10, 50), true).value();
  const auto write_sets = reference_part::write_sets(0, after, bytes_max);
  for (const auto& changes : write_sets) CHECK(changes.size() < bytes_max + 50);
  std::vector<storage::reference_version> found;
  for (std::size_t committed = 0; committed <= write_sets.size(); ++committed) {
    CAPTURE(committed);
    const auto disk = storage::make_memory_store();
    commit_to(*disk, reference_part::write_sets(0, before));
    commit_to(*disk, std::span(write_sets).first(committed));
    found.push_back(reference_part::read(*disk->read(), 0).version());
    while (true) {
      const auto cleanup = reference_part::cleanup_sets(*disk->read(), 0, bytes_max);
      if (cleanup.empty()) break;
      commit_to(*disk, std::span(cleanup).first(1));
      REQUIRE(reference_part::read(*disk->read(), 0).version() == found.back());
    }
    CHECK(disk->read()->count(storage::table::meta) == (found.back() == before.version ? 30U : 50U));
  }
  CHECK(std::ranges::is_sorted(found));
  CHECK(std::set(found.begin(), found.end()) == std::set{before.version, after.version});
}

TEST_CASE("reference pieces: a shard that was down gets a large delta without a pause, and also after a restore") {
  large_book all(2);
  all.exchange();
  CHECK(all.version_in(1) == all.version_in(0));
  CHECK(all.letters_seen_in(1) == large_book::book_bytes);
  CHECK(all.bytes_sent() < 2 * large_book::book_bytes);

  all.intercepts = nullptr;
  all.restore(2);
  CHECK(all.version_in(1) == all.version_in(0));
  all.wait(1s);
  CHECK(all.letters_seen_in(1) == large_book::book_bytes);
}

TEST_CASE("reference pieces: given a crash between two commits of a copy, then the copy is whole, and catches up") {
  large_book all(2);
  const auto rows_before = all[1].rows_in(storage::table::meta);
  while (all[1].rows_in(storage::table::meta) < rows_before + large_book::leaves / 10) REQUIRE(all.run_until_commit_in(1));
  REQUIRE(all.version_in(1).number == 0);
  const bool has_switched = GENERATE(false, true);
  while (has_switched && all.version_in(1).number == 0) REQUIRE(all.run_until_commit_in(1));
  REQUIRE_FALSE(reference_part::cleanup_sets(*all[1].disk()->read(), 0).empty());
  all[1].crash();
  while (all.run_until_commit_in(1)) REQUIRE(all.has_whole_version(1));
  CHECK(all.version_in(1) == all.version_in(0));
  CHECK(reference_part::cleanup_sets(*all[1].disk()->read(), 0).empty());
  CHECK(all.letters_seen_in(1) == large_book::book_bytes);
}

TEST_CASE("reference pieces: a copy that has diverged is replaced in full") {
  large_book all(2);
  const auto context = all[0].system().context_named("leaf").id;
  auto lost = reference_part::read(*all[0].disk()->read(), 0).piece_since(0, {}, 1).delta;
  lost.version.number = 1;
  lost.entries = {{context, 9000, 1, {}, lost.entries.at(0).row}};
  all[1].stop();
  commit_to(*all[1].disk(), reference_part::write_sets(0, lost));
  all[1].start();
  for (int round = 0; round < 5; ++round) {
    all.exchange();
    all.wait(600ms);
  }
  CHECK(all.version_in(1) == all.version_in(0));
  CHECK(all.letters_seen_in(1) == large_book::book_bytes);
}

TEST_CASE("reference pieces: given lost, repeated and reordered messages, then the copies advance while the owner keeps changing rows") {
  rng random(GENERATE(1U, 2U, 3U));
  large_book all(3);
  const auto missed = all.version_in(0);
  const auto first_id = all.rows<leaf>("leaf").begin()->first;
  auto& held = all.held();
  for (int round = 0; all.version_in(1) < missed || all.version_in(2) < missed; ++round) {
    REQUIRE(round < 200);
    all.write(first_id, static_cast<char>('b' + round % 20));
    all.wait(100ms);
    for (auto left = held.size(); left > 0; --left) {
      std::swap(held.back(), held[random.below(held.size())]);
      const auto next = held.back();
      if (!random.one_in(5)) held.pop_back();
      if (!random.one_in(5)) all.deliver(next);
    }
    REQUIRE((all.has_whole_version(1) && all.has_whole_version(2)));
  }
  CHECK(missed < all.version_in(0));
}

}  // namespace crema::testing::reference_piece_test
