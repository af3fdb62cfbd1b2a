// One owner of reference data and two copies, under seeded lookups, changes, lost and late messages, and new leaders.
#include "kernel/copy_locks.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <catch2/catch.hpp>
#include <memory>
#include <vector>

#include "kernel/protocol.hpp"
#include "tests/kernel/rig/schedule.hpp"

namespace crema::kernel::copy_locks_test {

constexpr shard_id owner = 0, shards = 3;
constexpr std::size_t rows = 2;
using versions = std::array<std::uint64_t, rows>;

row_name name_of(std::size_t row) { return {tag_of_id({}, row + 1), tag_of_key({}, std::to_string(row)), tag_of_all({})}; }

struct leader {
  explicit leader(shard_id of) : kernel(of, 1, of == owner ? 0 : bit_of(owner), 0) {}

  protocol kernel;
  std::vector<transaction_ptr> transactions;  // keeps them alive, because the kernel refers to them
  bool is_deposed = false;
};
using leader_ptr = std::shared_ptr<leader>;

struct tally {
  std::uint64_t locked = 0, commits = 0;
  std::uint64_t stale = 0;     ///< lookups that got their lock for a row that had been replaced
  std::uint64_t overrun = 0;   ///< changes that committed while a lookup held the row
  std::uint64_t unusable = 0;  ///< rows that answered no lookup when all was over
};

class cluster {
 public:
  /// If `forgets_copy` is set, a change commits although one copy has not confirmed its invalidation.
  cluster(std::uint64_t seed, tally& counts, bool forgets_copy) : events_(seed), counts_(counts), confirmations_(forgets_copy ? 1 : 2) {
    for (shard_id s = 0; s < shards; ++s) leaders_.at(s) = std::make_shared<leader>(s);
  }

  void run() {
    for (int i = 0; i < 300; ++i) {
      const auto shard = static_cast<shard_id>(events_.below(shards));
      if (events_.one_in(8)) begin_reader(shard);
      if (events_.one_in(12)) begin_change(events_.below(rows));
      if (events_.one_in(6) && shard != owner) ask_owner(shard);
      if (events_.one_in(100)) fail_over(shard);
      for (int n = 0; n < 2; ++n) events_.run_one();
    }
    is_calm_ = true;
    while (events_.run_one()) {}
    for (shard_id s = 0; s < shards; ++s) {
      if (leaders_.at(s)->kernel.copies.owners_to_ask() != 0) ask_owner(s);
      while (events_.run_one()) {}
      auto& copies = leaders_.at(s)->kernel.copies;
      lookup_set all{{tag_of_all({})}, bit_of(owner), copies.refreshes()};
      if (!copies.lock(nullptr, all).is_locked() || visible_.at(s) != committed_) ++counts_.unusable;
    }
  }

 private:
  struct held_row {
    leader_ptr at;
    transaction_ptr reader;
    std::size_t row = 0;
  };
  struct change {
    leader_ptr at;
    transaction_ptr own;
    std::size_t row = 0;
    std::uint64_t confirmed = 0;  // one bit for each copy
  };
  using change_ptr = std::shared_ptr<change>;

  void later(const leader_ptr& at, const rig::schedule::event& e) {
    events_.post({}, [at, e] { at->is_deposed ? void() : e(); });
  }
  // A message for whichever leader the shard has when it arrives. It may be lost or repeated.
  void send(const rig::schedule::event& arrive) {
    for (auto copies = is_calm_ || !events_.one_in(4) ? 1 : 2 * events_.below(2); copies > 0; --copies) events_.post({}, arrive);
  }
  transaction_ptr begin(leader& at, storage::transaction_id id) {
    return at.transactions.emplace_back(std::make_shared<transaction>(id, transaction_age{0, id.number}, storage::address{}, 0));
  }

  // A reader makes three lookups in parallel. Each takes its snapshot, and locks the row some time later.
  void begin_reader(shard_id shard) {
    const auto at = leaders_.at(shard);
    const auto reader = begin(*at, {shard, 1, ++last_number_});
    const auto left = std::make_shared<int>(3);
    const auto end = [=, this] {
      if (--*left == 0) later(at, [=] { at->kernel.transactions.abort(*reader); });
    };
    for (int i = *left; i > 0; --i) later(at, [=, this] { look_up(shard, reader, end); });
  }

  void look_up(shard_id shard, const transaction_ptr& reader, const rig::schedule::event& then) {
    const auto at = leaders_.at(shard);
    const auto row = events_.below(rows);
    const auto name = name_of(row);
    const lookup_set wanted{
        {std::array{name.by_id, name.by_key, name.among_all}.at(events_.below(3))}, bit_of(owner), at->kernel.copies.refreshes()};
    later(at, [=, this, seen = visible_.at(shard).at(row), is_in_transaction = !events_.one_in(4)] {
      if (auto reads = wanted; at->kernel.copies.lock(is_in_transaction ? reader.get() : nullptr, reads).is_locked()) {
        ++counts_.locked;
        if (seen != committed_.at(row)) ++counts_.stale;
        if (is_in_transaction) held_.push_back({at, reader, row});
      }
      then();
    });
  }

  // The lock of the row's aggregate admits one change at a time.
  void begin_change(std::size_t row) {
    auto& c = changes_.at(row);
    if (c && !c->at->is_deposed && c->own->is_open()) return;
    c = std::make_shared<change>(change{leaders_[owner], begin(*leaders_[owner], {owner, 1, ++last_number_}), row});
    continue_change(c);
  }

  void continue_change(const change_ptr& c) {  // NOLINT(*-recursion)
    auto& kernel = c->at->kernel;
    if (is_calm_ || events_.one_in(16)) return kernel.transactions.abort(*c->own);
    if (kernel.copies.invalidate(*c->own, owner, 0, name_of(c->row)).empty()) {
      if (std::popcount(c->confirmed) >= confirmations_) return commit(*c);
      for (shard_id to = owner + 1; to < shards; ++to)
        if ((c->confirmed & bit_of(to)) == 0) send([=, this] { invalidate_copy(c, to); });
    }
    later(c->at, [=, this] { continue_change(c); });
  }

  // The copy's shard may end its part of the transaction at any time.
  void invalidate_copy(const change_ptr& c, shard_id shard) {
    const auto at = leaders_.at(shard);
    const auto t = at->kernel.participant.join({c->own->id, c->own->age}, 1, 0);
    if (at->kernel.copies.invalidate(*t, owner, 0, name_of(c->row)).empty()) send([=] { c->confirmed |= bit_of(shard); });
    later(at, [=] { at->kernel.transactions.abort(*t); });
  }

  void commit(const change& c) {
    ++counts_.commits;
    const auto holds_row = [&](const held_row& h) { return h.row == c.row && !h.at->is_deposed && h.reader->is_open(); };
    if (std::ranges::any_of(held_, holds_row)) ++counts_.overrun;
    committed_.at(c.row) = ++last_number_;
    c.at->kernel.transactions.commit(*c.own);
    events_.post({rig::lane::kind::disk, owner}, [this, id = c.own->id, durable = committed_] {
      visible_[owner] = durable;
      leaders_[owner]->kernel.copies.note_durable(id, leaders_[owner]->kernel.out);
    });
  }

  void ask_owner(shard_id shard) {
    const auto at = leaders_.at(shard);
    send([=, this, asked = at->kernel.copies.mark()] {
      send([=, this, in_flight = leaders_[owner]->kernel.copies.changes_in_flight(), answer = visible_[owner]] {
        if (at->is_deposed) return;
        auto& copy = visible_.at(shard);
        std::ranges::transform(copy, answer, copy.begin(), std::ranges::max);
        at->kernel.copies.note_answer(owner, asked, in_flight, at->kernel.out);
      });
    });
  }

  // A new leader may have an old copy. The owner loses the changes that are not durable.
  void fail_over(shard_id shard) {
    std::exchange(leaders_.at(shard), std::make_shared<leader>(shard))->is_deposed = true;
    events_.drop_work_of(shard);
    if (shard == owner)
      committed_ = visible_[owner];
    else
      visible_.at(shard) = {};
  }

  rig::schedule events_;
  tally& counts_;
  const int confirmations_;
  std::array<leader_ptr, shards> leaders_;
  versions committed_{};
  std::array<versions, shards> visible_{};  // what a snapshot shows in each shard
  std::array<change_ptr, rows> changes_;
  std::vector<held_row> held_;
  std::uint64_t last_number_ = 0;
  bool is_calm_ = false;
};

TEST_CASE("copy locks: no lookup that gets its lock sees a row that a committed change has replaced") {
  tally counts;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    INFO("seed " << seed);
    cluster(seed, counts, false).run();
    REQUIRE(counts.stale == 0);
    REQUIRE(counts.overrun == 0);
    REQUIRE(counts.unusable == 0);
  }
  CHECK(counts.locked > 1000);
  CHECK(counts.commits > 300);
}

TEST_CASE("copy locks: a change that does not wait for one copy makes that test fail") {
  tally counts;
  for (std::uint64_t seed = 0; seed < 50; ++seed) cluster(seed, counts, true).run();
  CHECK(counts.stale > 0);
  CHECK(counts.overrun > 0);
}

}  // namespace crema::kernel::copy_locks_test
