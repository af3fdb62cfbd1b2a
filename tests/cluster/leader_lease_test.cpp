#include "cluster/host/state/linearizable_reads.hpp"

#include <catch2/catch.hpp>
#include "cluster/host/reads/leader_lease.hpp"

namespace crema::cluster::leader_lease_test {

TEST_CASE("leader lease: given a majority's response, then the lease counts from the request, however often it was resent") {
  leader_lease l;
  l.asked(7, 3, 1000);
  CHECK(l.until_ms(3) == 0);
  l.asked(7, 3, 1200);
  l.answered(7);
  CHECK(l.until_ms(3) == 1000 + leader_lease::length_ms);
  l.asked(8, 3, 1300);
  l.answered(7);  // sent twice
  CHECK(l.until_ms(3) == 1000 + leader_lease::length_ms);
}

TEST_CASE("leader lease: a response to a request from an earlier term grants no lease") {
  leader_lease l;
  l.asked(7, 3, 1000);
  l.asked(7, 4, 1200);
  l.answered(7);
  CHECK(l.until_ms(4) == 0);
}

TEST_CASE("leader lease: given a hand-over, then its term has none any more, and the next one has") {
  leader_lease l;
  l.asked(7, 3, 1000);
  l.answered(7);
  l.handed_over(3);
  CHECK(l.until_ms(3) == 0);
  l.asked(8, 3, 1100);
  l.answered(8);
  CHECK(l.until_ms(3) == 0);
  l.asked(9, 5, 1200);
  l.answered(9);
  CHECK(l.until_ms(5) == 1200 + leader_lease::length_ms);
}

}  // namespace crema::cluster::leader_lease_test
