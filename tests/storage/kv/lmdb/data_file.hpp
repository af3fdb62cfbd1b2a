// A data file as a node leaves it, for tests that damage its pages.
#pragma once

#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/kv/packed/packed_store.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "testkit/rng.hpp"
#include "tests/storage/small_system.hpp"

namespace small {

inline constexpr std::size_t page_bytes = 4096;

inline std::string bytes_of(const std::filesystem::path& file) {
  std::ifstream in(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

/// A directory of its own with these bytes as its data file.
struct damaged_directory {
  explicit damaged_directory(const std::string& bytes) { std::ofstream(file(), std::ios::binary) << bytes; }
  std::filesystem::path file() const { return directory.path / "data.mdb"; }
  crema::tests::temporary_directory directory;
};

inline constexpr std::uint64_t cups_in_file = 3000;

/// Trees of several levels, values with pages of their own, free pages.
inline void fill(const std::filesystem::path& directory) {
  const auto disk = make_packed_store(open_lmdb(directory));
  hand h(*disk);
  for (std::uint64_t id = 1; id <= cups_in_file; ++id) {
    h.add(cups, id, {made("010" + std::to_string(id * 7919 % 100000), static_cast<std::int64_t>(id))});
    if (id % 20 == 0) h.flush();
  }
  auto large = hand::step(cups, 1, {made(std::string(20000, 'x'), 1)});
  h.add(std::move(large));
  h.flush();
  h.project();
}

struct whole_file {
  crema::tests::temporary_directory directory;
  std::string bytes;
  whole_file() {
    fill(directory.path);
    bytes = bytes_of(directory.path / "data.mdb");
  }
};

inline const whole_file& the_file() {
  static const whole_file f;
  return f;
}

inline std::string with_page_zeroed(std::string bytes, std::size_t page) {
  return bytes.replace(page * page_bytes, page_bytes, page_bytes, '\0');
}

/// Corrupts the file, and returns a description of the corruption.
inline std::string damage(std::string& file, crema::testing::rng& random) {
  const auto some_page = [&] { return static_cast<std::size_t>(random.below(file.size() / page_bytes)); };
  switch (random.below(5)) {
    case 0: {
      const auto part = random.between(1, 999);
      file.resize(file.size() * static_cast<std::size_t>(part) / 1000);
      return "cut to " + std::to_string(part) + " of a thousand";
    }
    case 1: {
      const auto n = some_page();
      file.replace(n * page_bytes, page_bytes, page_bytes, '\0');
      return "page " + std::to_string(n) + " zeroed";
    }
    case 2: {
      const auto n = some_page();
      for (std::size_t i = 0; i < page_bytes; ++i) file[n * page_bytes + i] = static_cast<char>(random.below(256));
      return "page " + std::to_string(n) + " spoilt";
    }
    case 3: {
      const auto from = some_page(), to = some_page();
      file.replace(to * page_bytes, page_bytes, file.substr(from * page_bytes, page_bytes));
      return "page " + std::to_string(to) + " is a copy of " + std::to_string(from);
    }
    default: {
      const auto n = some_page();
      const auto at = n * page_bytes + random.below(random.one_in(2) ? 64 : page_bytes);  // biased toward page headers
      file[at] = static_cast<char>(file[at] ^ (1 << random.below(8)));
      return "a bit of byte " + std::to_string(at) + " flipped";
    }
  }
}

/// Fields of an LMDB page header.
inline std::uint64_t number_of_page(const std::string& bytes, std::size_t page) {
  std::uint64_t n = 0;
  std::memcpy(&n, bytes.data() + page * page_bytes, sizeof n);
  return n;
}
inline std::uint16_t kind_of_page(const std::string& bytes, std::size_t page) {
  std::uint16_t kind = 0;
  std::memcpy(&kind, bytes.data() + page * page_bytes + 10, sizeof kind);
  return kind;
}

}  // namespace small
