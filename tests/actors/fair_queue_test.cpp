#include "actors/messaging/fair_queue.hpp"

#include <catch2/catch.hpp>

namespace crema::actors::fair_queue_test {

using process::sender_id;

TEST_CASE("fair queue: staff go first, the others take turns, and the sender with most makes room") {
  const auto eve = sender_id::user("eve"), kim = sender_id::user("kim"), till = sender_id::staff("till");
  fair_queue<int> queue;
  for (int n = 10; n <= 14; ++n) queue.push(eve, int{n});
  for (int n = 20; n <= 21; ++n) queue.push(kim, int{n});
  queue.push(till, 1);
  queue.push({}, 2);
  CHECK_FALSE(queue.displace_for(eve));
  CHECK((queue.displace_for(kim) == 14 && queue.displace_for(kim) == 13));
  CHECK_FALSE(queue.displace_for(kim));
  CHECK((queue.displace_for(till) == 12 && queue.size() == 6 && queue.front() == 1));
  queue.push(eve, 99);
  CHECK(queue.take_if([](int n) { return n == 99; }) == std::vector{99});
  const auto served = queue.pop_all();
  CHECK((served == std::vector{1, 2, 10, 20, 11, 21} || served == std::vector{1, 2, 20, 10, 21, 11}));

  queue.push(till, 1);
  CHECK_FALSE(queue.displace_for(sender_id::staff("manager")));
}

}  // namespace crema::actors::fair_queue_test
