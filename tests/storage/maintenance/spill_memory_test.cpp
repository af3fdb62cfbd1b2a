#include "storage/maintenance/spill_memory.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <deque>
#include <fstream>
#include <string>

#include "testkit/disk/temporary_directory.hpp"

namespace crema::storage::spill_memory_test {

namespace {

constexpr std::size_t heap_chunk_bytes = 1U << 20U;

bool maps_a_file_in(const std::filesystem::path& directory) {
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);)
    if (line.find(directory.filename().string()) != std::string::npos) return true;
  return false;
}

}  // namespace

TEST_CASE("spill memory: given more than the heap may hold, then the rest is in unlinked files until it is destroyed") {
  const crema::tests::temporary_directory directory;
  {
    spill_memory memory(heap_chunk_bytes, directory.path);
    std::pmr::deque<std::pmr::string> texts(memory.resource());
    texts.emplace_back(10'000, 'x');
    CHECK_FALSE(maps_a_file_in(directory.path));
    while (texts.size() * 10'000 <= 3 * heap_chunk_bytes) texts.emplace_back(10'000, 'x');
    CHECK(maps_a_file_in(directory.path));
    CHECK(std::filesystem::is_empty(directory.path));
    CHECK(std::ranges::all_of(texts, [&](const auto& text) { return text == texts.front(); }));
  }
  CHECK_FALSE(maps_a_file_in(directory.path));
}

TEST_CASE("spill memory: given no directory for its files, then the error names TMPDIR") {
  const crema::tests::temporary_directory directory;
  spill_memory memory(heap_chunk_bytes, directory.path / "missing");
  CHECK_THROWS_WITH(memory.resource()->allocate(2 * heap_chunk_bytes), Catch::Contains("TMPDIR"));
}

}  // namespace crema::storage::spill_memory_test
