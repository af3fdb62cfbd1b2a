// The simulated disk of other tests: which writes it keeps, loses and rejects, and that it exposes missing syncs.
#include "testkit/disk/faulty_disk.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <cerrno>
#include <fstream>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "testkit/disk/scratch_disk.hpp"

namespace crema::faulty_disk_test {

using crema::testing::faulty_disk;
using crema::testing::scratch_disk;
using crema::testing::unsynced;
namespace fs = std::filesystem;

namespace {

constexpr std::uint64_t seeds = 200;

class file {
 public:
  explicit file(const fs::path& path, int flags = O_RDWR | O_CREAT) : fd_(open(path.c_str(), flags | O_CLOEXEC, 0600)) {}
  ~file() {
    if (fd_ >= 0) close(fd_);
  }
  file(const file&) = delete;
  file& operator=(const file&) = delete;
  int fd() const { return fd_; }
  bool put(std::string_view text, off_t at) const { return pwrite(fd_, text.data(), text.size(), at) == static_cast<ssize_t>(text.size()); }
  bool sync() const { return fdatasync(fd_) == 0; }

 private:
  const int fd_;
};

bool sync_directory(const fs::path& path) { return fsync(file(path, O_RDONLY | O_DIRECTORY).fd()) == 0; }

/// Writes and syncs the file and its directory entry.
void make(const fs::path& path, std::string_view text) {
  const file f(path);
  REQUIRE(f.put(text, 0));
  REQUIRE(f.sync());
  REQUIRE(sync_directory(path.parent_path()));
}

std::optional<std::string> text_of(const fs::path& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return std::nullopt;
  std::ostringstream all;
  all << in.rdbuf();
  return all.str();
}

/// The results of `inspect` after `write` and a power cut, each with its count.
std::map<std::string, int> after_cuts(const std::function<void(const fs::path&)>& prepare,
                                      const std::function<void(const fs::path&)>& write,
                                      const std::function<std::string(const fs::path&)>& inspect) {
  std::map<std::string, int> found;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    scratch_disk s;
    prepare(s.root);
    write(s.root);
    s.disk->restart(seed);
    ++found[inspect(s.root)];
  }
  return found;
}

void nothing(const fs::path& /*root*/) {}
std::function<std::string(const fs::path&)> text_at(const char* name) {
  return [name](const fs::path& root) { return text_of(root / name).value_or("(none)"); };
}

std::set<std::string> answers(const std::map<std::string, int>& found) {
  std::set<std::string> all;
  for (const auto& [answer, times] : found) all.insert(answer);
  return all;
}

using those = std::set<std::string>;

}  // namespace

TEST_CASE("disk: given an unsynced write, then a seed loses it, another keeps it, and another tears it") {
  const std::string before(2000, '.'), after(2000, 'x');
  const auto found = after_cuts([&](const fs::path& root) { make(root / "a", before); },
                                [&](const fs::path& root) { CHECK(file(root / "a").put(after, 0)); }, text_at("a"));
  CHECK(found.contains(before));
  CHECK(found.contains(after));
  bool beginning = false, sectors = false;
  for (const auto& [text, times] : found) {
    REQUIRE(text.size() == 2000);
    const auto lost = text.find('.'), kept = text.find('x');
    if (lost == std::string::npos || kept == std::string::npos) continue;
    beginning = beginning || (text.find('x', lost) == std::string::npos && lost % 512 != 0);
    sectors = sectors || (lost < kept && kept % 512 == 0);
  }
  CHECK(beginning);
  CHECK(sectors);
}

TEST_CASE("disk: given two unsynced writes, then each may survive without the other") {
  const auto found = after_cuts([](const fs::path& root) { make(root / "a", "12"); },
                                [](const fs::path& root) {
                                  const file f(root / "a");
                                  CHECK(f.put("A", 0));
                                  CHECK(f.put("B", 1));
                                },
                                text_at("a"));
  CHECK(answers(found) == those{"12", "A2", "1B", "AB"});
}

TEST_CASE("disk: given an unsynced write at the end, then the file may have grown without it") {
  const auto found = after_cuts([](const fs::path& root) { make(root / "a", "1"); },
                                [](const fs::path& root) { CHECK(file(root / "a").put("2", 1)); }, text_at("a"));
  CHECK(answers(found) == those{"1", "12", std::string("1\0", 2)});
}

TEST_CASE("disk: given a write, a sync and another write, then only the second is in doubt") {
  const auto found = after_cuts([](const fs::path& root) { make(root / "a", "1"); },
                                [](const fs::path& root) {
                                  const file f(root / "a");
                                  CHECK(f.put("2", 0));
                                  const int copy = dup(f.fd());
                                  CHECK(fdatasync(copy) == 0);
                                  close(copy);
                                  CHECK(f.put("3", 0));
                                },
                                text_at("a"));
  CHECK(answers(found) == those{"2", "3"});
}

TEST_CASE("disk: given a synchronous descriptor, then what it writes is durable, and what others wrote before is not") {
  for (const int flag : {O_DSYNC, O_SYNC}) {
    const auto found = after_cuts([](const fs::path& root) { make(root / "a", "12"); },
                                  [&](const fs::path& root) {
                                    CHECK(file(root / "a").put("A", 0));
                                    CHECK(file(root / "a", O_WRONLY | flag).put("B", 1));
                                  },
                                  text_at("a"));
    CHECK(answers(found) == those{"AB", "1B"});
  }
}

TEST_CASE("disk: given a file whose directory was not synced, then a seed loses the file, including its synced data") {
  const auto write = [](const fs::path& root) {
    const file f(root / "a");
    CHECK(f.put("hello", 0));
    CHECK(f.sync());
  };
  CHECK(answers(after_cuts(nothing, write, text_at("a"))) == those{"hello", "(none)"});
  const auto synced = [&](const fs::path& root) {
    write(root);
    CHECK(sync_directory(root));
  };
  CHECK(answers(after_cuts(nothing, synced, text_at("a"))) == those{"hello"});
}

TEST_CASE("disk: given a rename whose directory was not synced, then the old file may survive intact") {
  const auto prepare = [](const fs::path& root) {
    make(root / "a", "old");
    make(root / "a.new", "new");
  };
  const auto rename_it = [](const fs::path& root) { fs::rename(root / "a.new", root / "a"); };
  const auto inspect = [](const fs::path& root) {
    return text_of(root / "a").value_or("(none)") + "," + text_of(root / "a.new").value_or("(none)");
  };
  CHECK(answers(after_cuts(prepare, rename_it, inspect)) == those{"old,new", "new,(none)"});
  const auto synced = [&](const fs::path& root) {
    rename_it(root);
    CHECK(sync_directory(root));
  };
  CHECK(answers(after_cuts(prepare, synced, inspect)) == those{"new,(none)"});
}

TEST_CASE("disk: given a rename to another directory, when only the target was synced, then both names may survive") {
  const auto prepare = [](const fs::path& root) {
    make(root / "a", "x");
    fs::create_directory(root / "below");
    CHECK(sync_directory(root));
  };
  const auto move = [](const char* sync) {
    return [sync](const fs::path& root) {
      fs::rename(root / "a", root / "below" / "a");
      if (*sync != '\0') CHECK(sync_directory(root / sync));
    };
  };
  const auto inspect = [](const fs::path& root) {
    return text_of(root / "a").value_or("(none)") + "," + text_of(root / "below" / "a").value_or("(none)");
  };
  CHECK(answers(after_cuts(prepare, move(""), inspect)) == those{"x,(none)", "(none),x"});
  CHECK(answers(after_cuts(prepare, move("below"), inspect)) == those{"x,x", "(none),x"});
  CHECK(answers(after_cuts(prepare, move("."), inspect)) == those{"(none),x"});
}

TEST_CASE("disk: given an unsynced unlink, then the file may be there again, and is the same inode") {
  const auto prepare = [](const fs::path& root) { make(root / "a", "hello"); };
  const auto remove_it = [](const fs::path& root) { fs::remove(root / "a"); };
  CHECK(answers(after_cuts(prepare, remove_it, text_at("a"))) == those{"hello", "(none)"});
  scratch_disk s;
  prepare(s.root);
  struct stat before {
  }, after{};
  REQUIRE(stat((s.root / "a").c_str(), &before) == 0);
  remove_it(s.root);
  s.disk->restart(unsynced::lost);
  REQUIRE(stat((s.root / "a").c_str(), &after) == 0);
  CHECK(before.st_ino == after.st_ino);
}

TEST_CASE("disk: a file that is emptied, truncated or extended without a sync may keep its old content") {
  const auto prepare = [](const fs::path& root) { make(root / "a", "hello"); };
  CHECK(answers(after_cuts(
            prepare, [](const fs::path& root) { const file f(root / "a", O_WRONLY | O_TRUNC); }, text_at("a"))) == those{"hello", ""});
  CHECK(answers(after_cuts(
            prepare, [](const fs::path& root) { CHECK(truncate((root / "a").c_str(), 2) == 0); }, text_at("a"))) == those{"hello", "he"});
  CHECK(answers(after_cuts(
            prepare, [](const fs::path& root) { CHECK(ftruncate(file(root / "a").fd(), 6) == 0); }, text_at("a"))) ==
        those{"hello", std::string("hello\0", 6)});
  CHECK(answers(after_cuts(
            prepare, [](const fs::path& root) { CHECK(posix_fallocate(file(root / "a").fd(), 0, 6) == 0); }, text_at("a"))) ==
        those{"hello", std::string("hello\0", 6)});
  CHECK(answers(after_cuts(
            prepare, [](const fs::path& root) { CHECK(fallocate(file(root / "a").fd(), FALLOC_FL_KEEP_SIZE, 0, 99) == 0); },
            text_at("a"))) == those{"hello"});
}

TEST_CASE("disk: a new directory is lost with its contents unless its parent was synced") {
  const auto write = [](const fs::path& root) {
    fs::create_directory(root / "d");
    make(root / "d" / "a", "x");
  };
  CHECK(answers(after_cuts(nothing, write, text_at("d/a"))) == those{"x", "(none)"});
  const auto synced = [&](const fs::path& root) {
    write(root);
    CHECK(sync_directory(root));
  };
  CHECK(answers(after_cuts(nothing, synced, text_at("d/a"))) == those{"x"});
}

TEST_CASE("disk: a restart can lose or keep all unsynced data, and the result survives the next power cut") {
  for (const auto all : {unsynced::lost, unsynced::kept}) {
    scratch_disk s;
    make(s.root / "a", "1");
    CHECK(file(s.root / "a").put("2345", 0));
    CHECK(file(s.root / "b").put("b", 0));
    fs::create_directory(s.root / "d");
    s.disk->restart(all);
    const bool kept = all == unsynced::kept;
    const auto check = [&] {
      CHECK(text_of(s.root / "a") == (kept ? "2345" : "1"));
      CHECK(text_of(s.root / "b") == (kept ? std::optional<std::string>("b") : std::nullopt));
      CHECK(fs::exists(s.root / "d") == kept);
    };
    check();
    s.disk->restart(kept ? unsynced::lost : unsynced::kept);
    check();
  }
}

TEST_CASE("disk: given streams, vectors and copies, then they are on the disk as well") {
  scratch_disk s;
  auto operations = [&, before = std::uint64_t{0}]() mutable {
    const auto since = s.disk->operations() - before;
    before = s.disk->operations();
    return since;
  };
  { std::ofstream(s.root / "stream") << "text"; }
  CHECK(operations() == 2);
  {
    const file f(s.root / "vector");
    std::array<char, 2> bytes{'a', 'b'};
    const std::array<iovec, 2> parts{iovec{&bytes[0], 1}, iovec{&bytes[1], 1}};
    CHECK(writev(f.fd(), parts.data(), 2) == 2);
    CHECK(pwritev(f.fd(), parts.data(), 2, 2) == 2);
    CHECK(pwritev2(f.fd(), parts.data(), 2, 4, 0) == 2);
  }
  CHECK(operations() == 4);
  CHECK(text_of(s.root / "vector") == "ababab");
  fs::copy_file(s.root / "vector", s.root / "copy");
  CHECK(operations() >= 2);
  CHECK(text_of(s.root / "copy") == "ababab");
  fs::create_hard_link(s.root / "copy", s.root / "link");
  fs::remove_all(s.root / "copy");
  CHECK(operations() == 2);
  s.disk->restart(unsynced::kept);
  CHECK(text_of(s.root / "link") == "ababab");
  CHECK(text_of(s.root / "stream") == "text");
  CHECK_FALSE(fs::exists(s.root / "copy"));
  operations();
  std::ofstream(s.above.path / "elsewhere") << "text";
  CHECK(text_of(s.root / "none") == std::nullopt);
  CHECK(operations() == 0);
}

TEST_CASE("disk: an injected failure returns its error once, and changes nothing") {
  scratch_disk s;
  make(s.root / "a", "1");
  const auto next = [&](std::uint64_t more) { return s.disk->operations() + more; };
  const file f(s.root / "a");
  s.disk->fail_operation(next(1), EDQUOT);
  CHECK_FALSE(f.put("2", 0));
  CHECK(errno == EDQUOT);
  CHECK(text_of(s.root / "a") == "1");
  CHECK(f.put("2", 0));
  s.disk->fail_operation(next(1), EIO);
  CHECK(rename((s.root / "a").c_str(), (s.root / "b").c_str()) == -1);
  CHECK(errno == EIO);
  s.disk->fail_operation(next(1), EROFS);
  CHECK(file(s.root / "c").fd() == -1);
  CHECK(errno == EROFS);
  s.disk->fail_operation(next(2), EIO);
  CHECK(ftruncate(f.fd(), 0) == 0);
  CHECK(unlink((s.root / "a").c_str()) == -1);
  CHECK(unlink((s.root / "a").c_str()) == 0);
}

TEST_CASE("disk: given a sync that failed, then a later one does not make durable what it lost") {
  std::set<std::string> found;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    scratch_disk s;
    make(s.root / "a", "12");
    {
      const file f(s.root / "a");
      CHECK(f.put("A", 0));
      s.disk->fail_operation(s.disk->operations() + 1, EIO);
      CHECK_FALSE(f.sync());
      CHECK(f.put("B", 1));
      CHECK(f.sync());
    }
    s.disk->restart(seed);
    found.insert(text_of(s.root / "a").value_or("(none)"));
  }
  CHECK(found == those{"1B", "AB"});
}

TEST_CASE("disk: ignored syncs succeed, but make nothing durable") {
  scratch_disk s;
  make(s.root / "a", "1");
  s.disk->ignore_syncs();
  CHECK(file(s.root / "a", O_WRONLY | O_DSYNC).put("2", 0));
  make(s.root / "b", "b");
  s.disk->restart(unsynced::lost);
  CHECK(text_of(s.root / "a") == "1");
  CHECK_FALSE(fs::exists(s.root / "b"));
}

TEST_CASE("disk: given ignored directory syncs, then a new name is lost, and synced data in an old file survive") {
  scratch_disk s;
  make(s.root / "a", "1");
  s.disk->ignore_syncs_of_names();
  make(s.root / "a", "2");
  make(s.root / "b", "3");
  s.disk->restart(unsynced::lost);
  CHECK(text_of(s.root / "a") == "2");
  CHECK(text_of(s.root / "b") == std::nullopt);
}

TEST_CASE("disk: given a killed process, then the next process reads its unsynced data, and a power cut may still lose them") {
  scratch_disk s;
  make(s.root / "a", "1");
  CHECK(file(s.root / "a").put("2", 0));
  s.disk->cut_power();
  CHECK_FALSE(file(s.root / "a").put("3", 0));
  s.disk->resume_after_kill();
  CHECK(text_of(s.root / "a") == "2");
  make(s.root / "b", "4");
  s.disk->restart(unsynced::lost);
  CHECK(text_of(s.root / "a") == "1");
  CHECK(text_of(s.root / "b") == "4");
}

TEST_CASE("disk: given a power cut at an operation, then it may have happened or not, and nothing works until the restart") {
  std::set<std::string> found;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    scratch_disk s;
    make(s.root / "a", "1");
    {
      const file f(s.root / "a", O_RDWR | O_DSYNC);
      s.disk->cut_power_at(s.disk->operations() + 1);
      CHECK_FALSE(f.put("2", 0));
      CHECK(errno == EIO);
      CHECK_FALSE(s.disk->has_power());
      const auto at_the_cut = s.disk->operations();
      CHECK_FALSE(f.put("3", 0));
      CHECK_FALSE(f.sync());
      CHECK(file(s.root / "a", O_RDONLY).fd() == -1);
      CHECK(errno == EIO);
      CHECK(mkdir((s.root / "d").c_str(), 0700) == -1);
      CHECK(s.disk->operations() == at_the_cut);
    }
    s.disk->restart(seed);
    found.insert(text_of(s.root / "a").value_or("(none)"));
    make(s.root / "a", "4");
  }
  CHECK(found == those{"1", "2"});
  scratch_disk s;
  s.disk->cut_power();
  CHECK(file(s.root / "a").fd() == -1);
  s.disk->restart(unsynced::kept);
  CHECK(fs::is_empty(s.root));
}

TEST_CASE("disk: given a full disk, then a write is short, the next one fails, and preallocated space stays usable") {
  scratch_disk s;
  const file f(s.root / "a");
  REQUIRE(posix_fallocate(f.fd(), 0, 10) == 0);
  s.disk->fill_up(3);
  CHECK(f.put("0123456789", 0));
  CHECK(pwrite(f.fd(), "0123456789", 10, 5) == 8);
  CHECK(pwrite(f.fd(), "x", 1, 13) == -1);
  CHECK(errno == ENOSPC);
  CHECK(posix_fallocate(f.fd(), 0, 14) == ENOSPC);
  s.disk->fill_up(1);
  CHECK(f.put("x", 13));
  CHECK(text_of(s.root / "a") == "0123401234567x");
  CHECK_FALSE(f.put("y", 14));
  s.disk->forget_faults();
  CHECK(f.put("y", 14));
}

TEST_CASE("disk: a short write stores part of the data and returns its length") {
  scratch_disk s;
  const file f(s.root / "a");
  s.disk->short_write(s.disk->operations() + 1, 2);
  CHECK(write(f.fd(), "hello", 5) == 2);
  CHECK(write(f.fd(), "llo", 3) == 3);
  CHECK(text_of(s.root / "a") == "hello");
}

TEST_CASE("disk: a restart is rejected while a file is open") {
  scratch_disk s;
  {
    const file f(s.root / "a");
    CHECK_THROWS_WITH(s.disk->restart(1), Catch::Contains("is still open"));
  }
  s.disk->restart(1);
}

TEST_CASE("disk: an injected bit flip changes the stored data") {
  scratch_disk s;
  make(s.root / "a", "hello");
  faulty_disk::flip_bit(s.root / "a", 1, 0);
  CHECK(text_of(s.root / "a") == "hdllo");
}

TEST_CASE("disk: slow syncs are delayed without blocking writers") {
  scratch_disk s;
  s.disk->slow_down(std::chrono::milliseconds(20));
  const file f(s.root / "a");
  const auto begin = std::chrono::steady_clock::now();
  CHECK(f.sync());
  CHECK(std::chrono::steady_clock::now() - begin >= std::chrono::milliseconds(20));
}

TEST_CASE("disk: given many threads, then everything that each synced is there") {
  scratch_disk s;
  constexpr int threads = 4, writes = 50;
  std::vector<std::thread> all;
  for (int t = 0; t < threads; ++t)
    all.emplace_back([&, t] {
      const file f(s.root / std::to_string(t));
      for (int i = 0; i < writes; ++i) (void)(f.put("x", i) && f.sync());
      sync_directory(s.root);
    });
  for (auto& t : all) t.join();
  CHECK(s.disk->operations() == threads * (2 * writes + 2));
  s.disk->restart(unsynced::lost);
  for (int t = 0; t < threads; ++t) CHECK(text_of(s.root / std::to_string(t)) == std::string(writes, 'x'));
}

TEST_CASE("disk: given an unsynced file that is renamed, then a sync of its directory does not make its bytes durable") {
  const auto found = after_cuts(
      nothing,
      [](const fs::path& root) {
        CHECK(file(root / "a.new").put("acknowledged", 0));
        fs::rename(root / "a.new", root / "a");
        CHECK(sync_directory(root));
      },
      text_at("a"));
  CHECK(answers(found) != those{"acknowledged"});
}

}  // namespace crema::faulty_disk_test
