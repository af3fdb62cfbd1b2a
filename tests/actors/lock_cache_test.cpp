// The cache of locks: its capacity, the lock that it replaces, and its end.
#include "actors/transactions/lock_cache.hpp"

#include <catch2/catch.hpp>

namespace crema::actors::lock_cache_test {

// Refers to the locks 0 to 9 without keeping them alive.
struct watched_cache {
  void use(std::size_t id, std::size_t bytes = 100) {
    auto lock = locks.at(id).lock();
    if (!lock) locks.at(id) = lock = lock_ptr(new aggregate_lock{{0, id, {}}});
    cache.keep(lock, bytes, 300);
  }
  std::string alive() const {
    std::string ids;
    for (std::size_t id = 0; id < locks.size(); ++id) ids += locks.at(id).expired() ? "" : std::to_string(id);
    return ids;
  }

  lock_cache cache;
  std::array<std::weak_ptr<aggregate_lock>, 10> locks;
};

TEST_CASE("lock cache: a full cache replaces the oldest lock that was not used again") {
  watched_cache c;
  for (const auto id : {1U, 2U, 3U, 1U}) c.use(id);
  CHECK(c.alive() == "123");
  c.use(4);
  CHECK(c.alive() == "134");
  for (const auto id : {1U, 3U, 4U, 5U}) c.use(id);
  CHECK(c.alive().size() == 3);
}

TEST_CASE("lock cache: a large state displaces several small ones, and a state that is larger than the cache is not kept") {
  watched_cache c;
  for (const auto id : {1U, 2U, 3U}) c.use(id);
  c.use(4, 301);
  CHECK(c.alive() == "123");
  c.use(4, 200);
  CHECK(c.alive() == "34");
}

TEST_CASE("lock cache: a cached state that grows is charged again") {
  watched_cache c;
  for (const auto id : {1U, 2U, 3U}) c.use(id);
  c.use(1, 200);
  CHECK(c.alive() == "13");
  c.use(1, 301);
  CHECK(c.alive().find('1') == std::string::npos);
  for (const auto id : {5U, 6U, 7U}) c.use(id);
  CHECK(c.alive() == "567");
}

TEST_CASE("lock cache: it is freed once it has been idle for the whole time") {
  watched_cache c;
  c.use(1);
  c.cache.drop_if_idle(1000, 500);
  c.cache.drop_if_idle(1499, 500);
  CHECK(c.alive() == "1");
  c.cache.drop_if_idle(1500, 500);
  CHECK(c.alive().empty());
}

}  // namespace crema::actors::lock_cache_test
