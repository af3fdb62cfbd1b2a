#include "storage/kv/directory/durable_file.hpp"

#include <unistd.h>

#include <catch2/catch.hpp>
#include <future>

namespace crema::storage::paced_sync_test {

TEST_CASE("paced sync: a failed write-back fails the sync of only this file and thread") {
  int ends[2];  // a pipe cannot be written back
  REQUIRE(pipe(ends) == 0);
  { const paced_sync over(ends[1], 4096); }
  CHECK(paced_sync::before_sync(ends[1]));
  const paced_sync paced(ends[1], 4096);
  CHECK(paced_sync::before_sync(ends[0]));
  CHECK(std::async(std::launch::async, paced_sync::before_sync, ends[1]).get());
  CHECK_FALSE(paced_sync::before_sync(ends[1]));
  for (const int end : ends) close(end);
}

}  // namespace crema::storage::paced_sync_test
