// After a power cut at any operation, files and directories have either their old or their new content.
#include "storage/kv/directory/durable_file.hpp"

#include <catch2/catch.hpp>
#include <cerrno>
#include <fstream>
#include <functional>
#include <iterator>
#include <set>
#include <string>

#include "storage/store.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "testkit/seeds.hpp"

namespace crema::storage::durable_file_test {

using crema::testing::scratch_disk;
using crema::testing::unsynced;
namespace fs = std::filesystem;

namespace {

std::string text_of(const fs::path& path) {
  std::ifstream in(path);
  return in ? std::string(std::istreambuf_iterator<char>(in), {}) : "(none)";
}

bool succeeds(const std::function<void()>& f) {
  try {
    f();
    return true;
  } catch (const storage_error& e) {
    CHECK(e.code() == storage_errc::io);
    return false;
  }
}

/// The possible contents of `name` after a power cut at each operation of `change`. An acknowledged change must survive.
std::set<std::string> after_cuts(const std::function<void(const fs::path&)>& prepare, const std::function<void(const fs::path&)>& change,
                                 const std::string& name, const std::string& acknowledged) {
  std::set<std::string> found;
  bool ended = false;
  for (std::uint64_t n = 1; !ended; ++n) {
    const auto [first, last] = crema::testing::seeds(20);
    for (auto seed = first; seed <= last; ++seed) {
      CAPTURE(n, seed);
      scratch_disk d;
      prepare(d.root);
      d.disk->cut_power_at(d.disk->operations() + n);
      const bool done = succeeds([&] { change(d.root); });
      ended = d.disk->has_power();
      CHECK(ended == done);
      d.disk->restart(seed);
      found.insert(text_of(d.root / name));
      if (done) CHECK(text_of(d.root / name) == acknowledged);
    }
  }
  return found;
}

using those = std::set<std::string>;

}  // namespace

TEST_CASE("durable file: given a power cut while a file is replaced, then it has the old text or the new one") {
  const auto old = [](const fs::path& root) { replace_file(root / "a", "old"); };
  CHECK(after_cuts(
            old, [](const fs::path& root) { replace_file(root / "a", "new"); }, "a", "new") == those{"old", "new"});
  CHECK(after_cuts([](const fs::path&) {}, old, "a", "old") == those{"(none)", "old"});
}

TEST_CASE("durable file: the final rename is atomic under a power cut") {
  const auto prepare = [](const fs::path& root) { replace_file(root / "a.part", "text"); };
  CHECK(after_cuts(
            prepare, [](const fs::path& root) { rename_durably(root / "a.part", root / "a"); }, "a", "text") == those{"(none)", "text"});
}

TEST_CASE("durable file: given directories whose making ended at any operation, when they are made after all, then they survive") {
  const fs::path deep = fs::path("a") / "b" / "c";
  const auto play = [&](scratch_disk& d) {
    make_private_directories(d.root / deep);
    replace_file(d.root / deep / "file", "text");
  };
  bool ended = false;
  for (std::uint64_t n = 1; !ended; ++n) {
    CAPTURE(n);
    scratch_disk d;
    d.disk->fail_operation(n, EIO);  // equivalent to killing the process at this operation
    ended = succeeds([&] { play(d); });
    if (!ended) play(d);
    d.disk->restart(unsynced::lost);
    CHECK(text_of(d.root / deep / "file") == "text");
  }
}

TEST_CASE("durable file: given an existing empty directory, then its name is durable once it is used") {
  scratch_disk d;
  fs::create_directory(d.root / "data");
  make_private_directories(d.root / "data");
  d.disk->restart(unsynced::lost);
  CHECK(fs::is_directory(d.root / "data"));
}

}  // namespace crema::storage::durable_file_test
