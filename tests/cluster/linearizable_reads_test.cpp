// Reads that wait until a replica has applied every write that was acknowledged before they began.
#include <catch2/catch.hpp>
#include <vector>

#include "cluster/host/state/linearizable_reads.hpp"

namespace crema::cluster::linearizable_reads_test {

using std::chrono::milliseconds;

namespace {

read_index_requester noting_in(std::vector<std::uint64_t>& asked) {
  return [&asked](std::uint64_t number) {
    asked.push_back(number);
    return actors::request_handle();
  };
}

struct reader {
  linearizable_reads::time now{};
  std::vector<std::uint64_t> asked;
  std::vector<std::optional<rejection>> ended;
  linearizable_reads reads{7, noting_in(asked)};

  void read() {
    reads.add([this](std::optional<rejection> why) { ended.push_back(std::move(why)); }, now);
  }
  void advance(std::uint64_t applied, milliseconds passed = {}) {
    now += passed;
    reads.advance(applied, now);
  }
};

}  // namespace

TEST_CASE("current reads: given a node that was started again, when an answer from before comes, then it is nobody's") {
  reader r;
  r.read();
  r.advance(5);
  reader again;
  again.reads = linearizable_reads(8, noting_in(again.asked));
  again.read();
  again.advance(5);
  again.reads.answer(r.asked.at(0), 5);
  again.advance(5);
  CHECK(again.ended.empty());
}

TEST_CASE("current reads: given several, when the leader says how far the state must be, then all of them wait for that") {
  reader r;
  r.read();
  r.read();
  r.advance(5);
  REQUIRE(r.asked.size() == 1);
  r.reads.answer(r.asked[0], 7);
  r.advance(6);
  CHECK(r.ended.empty());
  r.advance(7);
  REQUIRE(r.ended.size() == 2);
  CHECK(!r.ended[0]);
  CHECK(!r.reads.waiting());
}

TEST_CASE("current reads: a read outlasts its time limit while the leader restarts, and not for long afterwards") {
  reader r;
  r.read();
  r.advance(5);
  r.now += std::chrono::minutes(1);
  r.reads.postpone_expiry(r.now);
  r.advance(5, actors::answer_after_restart_within - milliseconds(1));
  CHECK(r.ended.empty());
  r.advance(5, milliseconds(1));
  REQUIRE(r.ended.size() == 1);
  CHECK(r.ended[0]);
}

TEST_CASE("current reads: a read that began after the request is not served by its response") {
  reader r;
  r.read();
  r.advance(5);
  r.read();
  r.reads.answer(r.asked[0], 5);
  r.advance(5);
  CHECK(r.ended.size() == 1);
  CHECK(r.asked.size() == 2);
}

TEST_CASE("current reads: a repeated response does not serve the next question") {
  reader r;
  for (int i = 0; i < 2; ++i) {
    r.read();
    r.advance(5);
    r.reads.answer(r.asked.at(0), 5);
    r.advance(5);
  }
  CHECK(r.ended.size() == 1);
  CHECK(r.asked.size() == 2);
}

TEST_CASE("current reads: given no response, then a read times out with the reason") {
  reader r;
  r.read();
  r.advance(5, milliseconds(2999));
  CHECK(r.ended.empty());
  r.advance(5, milliseconds(1));
  REQUIRE(r.ended.size() == 1);
  REQUIRE(r.ended[0]);
  CHECK(r.ended[0]->kind == rejection_kind::overloaded);
}

TEST_CASE("current reads: given a state that does not reach the read index, then a read times out with the reason") {
  reader r;
  r.read();
  r.advance(5);
  r.reads.answer(r.asked.at(0), 7);
  r.advance(6, milliseconds(2999));
  CHECK(r.ended.empty());
  r.advance(6, milliseconds(1));
  REQUIRE(r.ended.size() == 1);
  CHECK(r.ended[0]);
  CHECK(!r.reads.waiting());
}

namespace {

struct shared_reader {
  void read() {
    reads.gather([this](const std::optional<rejection>& why) { gone += why ? 0 : 1; });
  }
  void advance(std::optional<std::uint64_t> applied = {}) { reads.advance({}, applied); }

  std::vector<std::uint64_t> asked;
  shared_reads reads{7, noting_in(asked)};
  int gone = 0;
};

}  // namespace

TEST_CASE("shared reads: queued reads share one request, which does not serve later reads") {
  shared_reader r;
  r.read();
  r.read();
  r.advance(5);
  CHECK(r.asked.empty());
  r.reads.close({}, 100);
  r.advance();
  r.read();
  r.reads.close({}, 200);
  r.reads.answer(r.asked.at(0), 5);
  r.advance();
  CHECK(r.gone == 2);
  CHECK(r.reads.current_at_ms() == 100);
  CHECK(r.asked.size() == 2);
}

TEST_CASE("shared reads: a state that was forgotten lets no read go on, and its age is not known") {
  shared_reader r;
  for (const bool forgets : {false, true}) {
    r.read();
    r.reads.close({}, 100);
    r.advance(5);
    if (forgets) r.reads.forget_state();
    r.reads.answer(r.asked.back(), 5);
    r.advance();
  }
  CHECK(r.gone == 1);
  CHECK(r.reads.current_at_ms() == -1);
  r.advance(5);
  CHECK(r.gone == 2);
}

TEST_CASE("shared reads: a resumed read may start the next read") {
  shared_reader r;
  r.reads.gather([&r](const auto&) {
    r.read();
    r.reads.close({}, 0);
    r.advance();
  });
  r.reads.close({}, 0);
  r.advance(5);
  r.reads.answer(r.asked.at(0), 5);
  r.advance();
  CHECK(r.asked.size() == 2);
}

}  // namespace crema::cluster::linearizable_reads_test
