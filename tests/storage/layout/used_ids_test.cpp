#include "storage/layout/used_ids.hpp"

#include <catch2/catch.hpp>

namespace crema::storage::used_ids_test {

TEST_CASE("used numbers: a skipped number is still new, and an added number never is") {
  used_ids used;
  used.add_all_up_to(10);
  used.add(13);
  CHECK((used.may_contain(10) && used.may_contain(13)));
  CHECK_FALSE((used.may_contain(11) || used.may_contain(14)));
  for (std::uint64_t n = 2000; n > 10; --n) used.add(n);
  for (std::uint64_t n = 1; n <= 2001; ++n) REQUIRE(used.may_contain(n) == (n <= 2000));
}

}  // namespace crema::storage::used_ids_test
