#include <crema/object_ptr.hpp>

#include <catch2/catch.hpp>
#include <cstdint>
#include <new>
#include <stdexcept>

namespace crema::object_ptr_test {

namespace {

// The object is a pointer to the number of its destructions.
void count_destruction(void* object) { ++**static_cast<int**>(object); }

object_ptr counted_in(int& destructions) {
  return {sizeof(int*), [&](void* at) { new (at) int*(&destructions); }, count_destruction};
}

}  // namespace

TEST_CASE("object_ptr: the last owner destroys the object, once") {
  int destructions = 0;
  auto first = counted_in(destructions);
  CHECK(reinterpret_cast<std::uintptr_t>(first.get()) % alignof(std::max_align_t) == 0);
  auto copy = first;
  CHECK(copy.get() == first.get());
  first = {};
  auto moved = std::move(copy);
  copy = {};
  CHECK(destructions == 0);
  moved = {};
  CHECK(destructions == 1);
  CHECK_FALSE(moved);
}

TEST_CASE("object_ptr: an object whose constructor throws is not destroyed") {
  int destructions = 0;
  const auto fail = [&](void* at) {
    new (at) int*(&destructions);
    throw std::runtime_error("half made");
  };
  CHECK_THROWS_AS(object_ptr(sizeof(int*), fail, count_destruction), std::runtime_error);
  CHECK(destructions == 0);
}

}  // namespace crema::object_ptr_test
