// For any page corruption, the check terminates and reports it. Data that are reported as intact can be read completely.
#include "storage/kv/lmdb/page_check.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstring>
#include <fstream>

#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/kv/packed/packed_store.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "testkit/rng.hpp"
#include "tests/storage/kv/lmdb/data_file.hpp"
#include "tests/storage/small_system.hpp"

namespace crema::page_check_test {

using namespace small;
using crema::testing::rng;
using crema::tests::temporary_directory;
namespace fs = std::filesystem;

namespace {

const progress_handler quiet = [](const std::string&, std::uint64_t) {};

enum class found : int { clean = 10, in_pages, in_verify, rejected };

// Checks like `crema verify`, in a child process with a deadline.
int look_at(const fs::path& directory) {
  const auto child = fork();
  if (child == 0) {
    alarm(20);
    try {
      if (!check_pages(directory / "data.mdb").sound()) _exit(static_cast<int>(found::in_pages));
      lmdb_options to_read;
      to_read.read_only = true;
      const auto disk = make_packed_store(open_lmdb(directory, to_read));
      _exit(static_cast<int>(verify(*disk, the_system(), quiet).faults.empty() ? found::clean : found::in_verify));
    } catch (const storage_error&) { _exit(static_cast<int>(found::rejected)); }
  }
  int status = 0;
  waitpid(child, &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1000 + WTERMSIG(status);
}

page_report report_on(const std::string& bytes) { return check_pages(damaged_directory(bytes).file()); }

// Two values of the same size with pages of their own, and where they begin.
struct big_values {
  std::string bytes;
  std::size_t first = 0, second = 0;
};

big_values two_big_values() {
  temporary_directory d;
  {
    const auto disk = open_lmdb(d.path);
    for (const auto* key : {"a small key", "big a", "big b"}) {
      const auto tx = disk->write();
      tx->put(table::state, key, std::string(key[0] == 'b' ? 20000 : 10, key[4]));
      tx->commit();
    }
  }
  big_values f{bytes_of(d.path / "data.mdb")};
  for (std::size_t page = 2; page < f.bytes.size() / page_bytes; ++page) {
    if (kind_of_page(f.bytes, page) != 4 || number_of_page(f.bytes, page) != page) continue;
    (f.bytes[page * page_bytes + 16] == 'a' ? f.first : f.second) = page;
  }
  REQUIRE(f.first != 0);
  REQUIRE(f.second != 0);
  return f;
}

}  // namespace

TEST_CASE("page check: an intact file has no faults") {
  const auto report = check_pages(the_file().directory.path / "data.mdb");
  INFO((report.faults.empty() ? "" : report.faults.front()));
  CHECK(report.sound());
  CHECK(report.journal_intact_to > 2900);
  CHECK(look_at(the_file().directory.path) == static_cast<int>(found::clean));
}

TEST_CASE("page check: a heavily reused file has no faults") {
  temporary_directory d;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    rng random(seed);
    {
      const auto disk = open_lmdb(d.path);
      for (int commits = 0; commits < 10; ++commits) {
        const auto tx = disk->write();
        for (int i = 0; i < 200; ++i) {
          const auto t = static_cast<table>(random.below(table_count));
          const auto key = "key " + std::string(random.below(200), 'k') + std::to_string(random.below(500));
          if (random.one_in(3))
            (void)tx->erase(t, key);
          else
            tx->put(t, key, std::string(random.one_in(20) ? random.below(30000) : random.below(200), 'v'));
        }
        tx->commit();
      }
    }
    const auto report = check_pages(d.path / "data.mdb");
    INFO("seed " << seed << " " << (report.faults.empty() ? "" : report.faults.front()));
    CHECK(report.sound());
  }
}

TEST_CASE("page check: given any corruption, then the check terminates in time and reports it, or the corruption is harmless") {
  const std::uint64_t base = 20210225;
  int noticed = 0;
  constexpr int rounds = 100;
  for (int round = 0; round < rounds; ++round) {
    rng random(base + static_cast<std::uint64_t>(round));
    auto bytes = the_file().bytes;
    const auto what = damage(bytes, random);
    temporary_directory d;
    for (const auto& e : fs::directory_iterator(the_file().directory.path))
      if (e.path().filename() != "data.mdb" && e.is_regular_file()) fs::copy_file(e.path(), d.path / e.path().filename());
    std::ofstream(d.path / "data.mdb", std::ios::binary) << bytes;
    const auto end = look_at(d.path);
    INFO("seed " << base + static_cast<std::uint64_t>(round) << ": " << what << ", ended with " << end);
    CHECK(end >= static_cast<int>(found::clean));
    CHECK(end <= static_cast<int>(found::rejected));
    noticed += end != static_cast<int>(found::clean) ? 1 : 0;
  }
  CHECK(noticed > rounds / 4);  // the rest hit pages that are not in use
}

TEST_CASE("page check: given a page in use with another number in its head, then it is noticed") {
  const auto& whole = the_file().bytes;
  int in_use = 0;
  for (std::size_t page = 2; page < whole.size() / page_bytes; page += 7) {
    if (number_of_page(whole, page) != page || report_on(with_page_zeroed(whole, page)).sound()) continue;
    ++in_use;
    auto bytes = whole;
    bytes[page * page_bytes] = static_cast<char>(bytes[page * page_bytes] ^ 1);
    INFO("page " << page);
    const auto report = report_on(bytes);
    REQUIRE_FALSE(report.sound());
    CHECK_THAT(report.faults.front(),
               Catch::Contains("Page " + std::to_string(page)) && Catch::Contains("is not the page that the tree refers to"));
  }
  CHECK(in_use > 20);
}

TEST_CASE("page check: given two values that lead to the same page, then it is noticed") {
  auto f = two_big_values();
  const auto browser_redirect = [](const std::string& key, std::size_t page) {
    std::string bytes = key;
    bytes.append(reinterpret_cast<const char*>(&page), sizeof page);
    return bytes;
  };
  for (auto at = f.bytes.find(browser_redirect("big b", f.second)); at != std::string::npos;
       at = f.bytes.find(browser_redirect("big b", f.second)))
    f.bytes.replace(at, 5 + sizeof f.first, browser_redirect("big b", f.first));
  const auto report = report_on(f.bytes);
  REQUIRE(report.faults_total == 1);
  CHECK(report.faults.front() == "Page " + std::to_string(f.first) + " of table 'state' is in use twice.");
  CHECK(report.is_damaged(table::state));
}

TEST_CASE("page check: given a page that is in use and free, then it is noticed") {
  const auto f = two_big_values();
  const auto number_at = [&](std::size_t at) {
    std::uint64_t n = 0;
    std::memcpy(&n, f.bytes.data() + at, sizeof n);
    return n;
  };
  // The root of the free list, according to the newer meta page. It contains the numbers of free pages.
  constexpr std::size_t root_at = 80, transaction_at = 144;
  const bool second_is_newer = number_at(transaction_at) < number_at(page_bytes + transaction_at);
  const auto root = static_cast<std::size_t>(number_at((second_is_newer ? page_bytes : 0) + root_at));
  REQUIRE(kind_of_page(f.bytes, root) == 2);  // a leaf
  const auto fault =
      "Page " + std::to_string(f.first) + " of the list of free pages is listed as free, but is also in use or listed twice.";
  int noticed = 0;
  for (std::size_t at = root * page_bytes + 16; at + sizeof f.first <= (root + 1) * page_bytes; at += 2) {
    auto bytes = f.bytes;
    bytes.replace(at, sizeof f.first, std::string(reinterpret_cast<const char*>(&f.first), sizeof f.first));
    const auto report = report_on(bytes);
    noticed += !report.sound() && report.faults.front() == fault ? 1 : 0;
  }
  CHECK(noticed > 0);
}

TEST_CASE("page check: given a file that ends within a value, then the value's table is damaged") {
  const auto f = two_big_values();
  const auto report = report_on(f.bytes.substr(0, (f.second + 2) * page_bytes + 100));
  REQUIRE_FALSE(report.sound());
  CHECK(report.is_damaged(table::state));
  const auto has = [&](const std::string& text) {
    return std::any_of(report.faults.begin(), report.faults.end(), [&](const auto& fault) { return fault == text; });
  };
  CHECK(has("Page " + std::to_string(f.second + 2) + " of table 'state' is beyond the end of the file, which was truncated."));
}

TEST_CASE("page check: given an entry that reaches behind its page, then it is noticed") {
  auto f = two_big_values();
  int changed = 0;
  for (auto at = f.bytes.find("a small key"); at != std::string::npos; at = f.bytes.find("a small key", at + 1)) {
    f.bytes[at - 8 + 1] = '\x20';  // the size of its data, 8192 more
    ++changed;
  }
  REQUIRE(changed > 0);
  const auto report = report_on(f.bytes);
  REQUIRE_FALSE(report.sound());
  CHECK_THAT(report.faults.front(), Catch::Contains("of table 'state' has a damaged entry"));
}

}  // namespace crema::page_check_test
