#include "core/values/memory_bytes.hpp"

#include <catch2/catch.hpp>

namespace crema::memory_bytes_test {

struct pages {
  std::vector<std::string> pages;
  static field_list fields() { return {field<&pages::pages>("pages").items(0, 1000).length(0, 1000)}; }
};
struct book : state<"book", pages> {};

TEST_CASE("memory bytes: the estimate includes the texts in a list") {
  book thick;
  CHECK(memory_bytes_of(value()) == 0);
  CHECK(memory_bytes_of(value::of(thick)) < 100);
  thick.pages.assign(1000, std::string(1000, 'x'));
  CHECK(memory_bytes_of(value::of(thick)) == Approx(1'000'000).epsilon(0.05));
}

}  // namespace crema::memory_bytes_test
