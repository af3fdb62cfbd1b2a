#include "storage/journal/journal_follower.hpp"

#include <catch2/catch.hpp>

#include "storage/kv/memory/memory_store.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::journal_follower_test {

using namespace storage;

namespace {

committed_batch_ptr commit_of(std::uint64_t sequence) {
  auto r = std::make_shared<journal_record>();
  r->sequence = sequence;
  return std::make_shared<committed_batch>(committed_batch{sequence, sequence + 1, {r}});
}

struct at_end_of_empty_journal {
  const type_catalog types = small::the_system().catalog();
  journal_follower log{types};

  at_end_of_empty_journal() { REQUIRE(log.read(*make_memory_store()->read(), 1)->records.empty()); }
};

}  // namespace

TEST_CASE_METHOD(at_end_of_empty_journal, "journal follower: it takes each offered commit once, and reads again after a gap") {
  for (const std::uint64_t sequence : {1U, 1U, 2U, 4U}) log.offer(commit_of(sequence));
  CHECK(log.next_offered()->next == 2);
  CHECK(log.next_offered()->next == 3);
  CHECK_FALSE(log.is_behind());
  CHECK(log.next_offered() == nullptr);
  CHECK(log.is_behind());
  CHECK(log.position() == 3);
  CHECK(journal_follower::lag(log.position(), 5) == 2);
}

TEST_CASE_METHOD(at_end_of_empty_journal, "journal follower: it keeps 256 commits, and drops them for the next") {
  for (std::uint64_t sequence = 1; sequence <= 256; ++sequence) log.offer(commit_of(sequence));
  CHECK(log.offered() == 256);
  log.offer(commit_of(257));
  CHECK(log.offered() == 0);
  CHECK(log.is_behind());
}

}  // namespace crema::journal_follower_test
