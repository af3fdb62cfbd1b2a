#include "http/connection/query_pool.hpp"

#include <catch2/catch.hpp>
#include <future>
#include <string>

namespace crema::http::query_pool_test {

using namespace std::chrono_literals;

namespace {

/// Keeps the pool's only thread busy for its lifetime.
class occupied {
 public:
  explicit occupied(query_pool& pool) {
    std::promise<void> began;
    auto has_begun = began.get_future();
    pool.post([b = std::make_shared<std::promise<void>>(std::move(began)), until = released_.get_future().share()] {
      b->set_value();
      until.wait();
    });
    has_begun.wait();
  }
  ~occupied() { released_.set_value(); }

 private:
  std::promise<void> released_;
};

}  // namespace

TEST_CASE("query pool: work that continues a request takes turns with the new queries before it") {
  std::string order;
  query_pool pool(1, 1h);
  {
    const occupied busy(pool);
    for (const auto name : {'a', 'b', 'c'}) CHECK(pool.try_post([&order, name](bool has_waited) { order += has_waited ? name : '?'; }));
    for (const auto name : {'1', '2'}) pool.post([&order, name] { order += name; });
  }
  pool.join();
  CHECK(order == "a1b2c");
}

TEST_CASE("query pool: a query that would wait longer than the limit is rejected, but continued work is not") {
  bool has_continued = false;
  query_pool pool(1, 1ms);
  {
    const occupied busy(pool);
    for (const auto until = std::chrono::steady_clock::now() + 5ms; std::chrono::steady_clock::now() < until;) {}  // that query proves slow
    CHECK(pool.try_post([](bool) {}));
    CHECK_FALSE(pool.try_post([](bool) {}));
    pool.post([&] { has_continued = true; });
  }
  pool.join();
  CHECK(has_continued);
}

}  // namespace crema::http::query_pool_test
