// The write-ahead log: synced entries survive any crash, a torn write ends the log, and corruption is never skipped.
#include "storage/kv/log/write_ahead_log.hpp"

#include <algorithm>
#include <atomic>
#include <catch2/catch.hpp>
#include <cerrno>
#include <fstream>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "storage/kv/log/segment.hpp"
#include "storage/store.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::storage::write_ahead_log_test {

namespace fs = std::filesystem;

namespace {

struct read_entry {
  std::uint16_t stream;
  std::uint64_t term, index;
  std::string payload;
  friend bool operator==(const read_entry&, const read_entry&) = default;
};
using entry_list = std::vector<read_entry>;

log_options small_segments() {
  log_options o;
  o.segment_bytes = 1024;
  o.ahead = false;
  return o;
}

// A log in a directory of its own.
struct bed {
  crema::tests::temporary_directory above;
  fs::path directory = above.path / "log";
  log_options options = small_segments();

  bed() { make_log(directory, 99, options); }

  std::unique_ptr<write_ahead_log> open() const {
    return open_log(directory, options, [](const log_entry&) {});
  }
  entry_list all() const {
    entry_list found;
    auto reading = options;
    reading.read_only = true;
    (void)open_log(directory, reading, [&](const log_entry& e) { found.push_back({e.stream, e.term, e.index, std::string(e.payload)}); });
    return found;
  }
  std::vector<fs::path> files() const {
    std::vector<fs::path> found;
    for (const auto& s : list_segments(directory)) found.push_back(s.path);
    return found;
  }
};

std::string payload_of(std::uint64_t index) { return "entry " + std::to_string(index) + std::string(index * 37 % 200, 'p'); }

entry_list append_some(write_ahead_log& log, std::uint64_t from, std::uint64_t to) {
  entry_list expected;
  for (auto n = from; n <= to; ++n) {
    const auto payload = payload_of(n);
    log.append({0, 1, n, payload});
    log.sync();
    expected.push_back({0, 1, n, payload});
  }
  return expected;
}

void overwrite(const fs::path& file, std::uint64_t offset, std::string_view bytes) {
  std::fstream f(file, std::ios::in | std::ios::out | std::ios::binary);
  f.seekp(static_cast<std::streamoff>(offset));
  f.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
}

std::string content(const fs::path& file) {
  std::ifstream f(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(f), {}};
}

void flip(const fs::path& file, std::uint64_t bit) {
  auto byte = content(file).substr(bit / 8, 1);
  byte[0] = static_cast<char>(byte[0] ^ (1 << (bit % 8)));
  overwrite(file, bit / 8, byte);
}

// Returns the error message of open_log, and checks the error code.
std::string open_error(const bed& b, storage_errc expected = storage_errc::corrupt) {
  try {
    (void)b.all();
  } catch (const storage_error& e) {
    CHECK(e.code() == expected);
    return e.what();
  }
  return {};
}

}  // namespace

TEST_CASE("log: entries come back in their order with stream, term and index, from many segments, also after reopening") {
  bed b;
  entry_list expected;
  for (int life = 0; life < 3; ++life) {
    const auto log = b.open();
    for (std::uint64_t n = 1; n <= 20; ++n) {
      const auto index = static_cast<std::uint64_t>(life) * 20 + n;
      for (const std::uint16_t stream : {std::uint16_t{0}, std::uint16_t{5}}) {
        log->append({stream, index / 7, index, payload_of(index + stream)});
        expected.push_back({stream, index / 7, index, payload_of(index + stream)});
      }
      log->sync();
    }
  }
  CHECK(b.all() == expected);
  CHECK(b.files().size() > 3);
  CHECK(b.open()->usage().bytes > 20'00);
}

TEST_CASE("log: payloads of any size are kept") {
  bed b;
  entry_list expected;
  {
    const auto log = b.open();
    std::uint64_t index = 0;
    for (const auto& payload : {std::string(), std::string("x"), std::string(100'000, 'b'), std::string("y")}) {
      log->append({0, 1, ++index, payload});
      log->sync();
      expected.push_back({0, 1, index, payload});
    }
  }
  CHECK(b.all() == expected);
}

TEST_CASE("log: given an entry cut off at any byte, then the log ends before it, and continues from there") {
  bed b;
  const auto before = append_some(*b.open(), 1, 3);
  const auto file = b.files().front();
  const auto whole_without = content(file);
  auto expected = append_some(*b.open(), 4, 4);
  const auto whole = content(file);
  const auto first = static_cast<std::uint64_t>(std::mismatch(whole.begin(), whole.end(), whole_without.begin()).first - whole.begin());
  const auto bytes = entry_bytes(payload_of(4).size());
  for (std::uint64_t kept = 0; kept < bytes - 7; ++kept) {
    CAPTURE(kept);
    const auto end = first + kept;
    overwrite(file, first, whole_without.substr(first));
    overwrite(file, first, std::string_view(whole).substr(first, kept));
    const auto cut = end - first < entry_head_bytes + payload_of(4).size();
    REQUIRE((b.all() == before) == cut);
    if (!cut) continue;
    auto again = before;
    const auto more = append_some(*b.open(), 4, 6);
    again.insert(again.end(), more.begin(), more.end());
    REQUIRE(b.all() == again);
    for (const auto& f : b.files())
      if (f != file) fs::remove(f);
    overwrite(file, first, whole_without.substr(first));
  }
}

TEST_CASE("log: given any bit flipped in an entry that others follow, then it does not open, and says where") {
  bed b;
  (void)append_some(*b.open(), 1, 8);
  const auto found = b.files();
  REQUIRE(found.size() >= 2);
  const auto last = content(found.back());
  for (std::size_t f = 0; f + 1 < found.size(); ++f) {
    const auto bytes = content(found[f]);
    const auto used = bytes.find_last_not_of('\0') + 1;
    for (std::uint64_t bit = 0; bit < 8 * used; bit += 3) {
      CAPTURE(found[f], bit);
      flip(found[f], bit);
      const auto said = open_error(b);
      // Padding bytes before the next entry are ignored.
      if (said.empty()) REQUIRE(b.all().size() == 8);
      if (!said.empty() && bit / 8 >= segment_head_bytes)
        REQUIRE(said.find(found[f].filename().string() + " at offset ") != std::string::npos);
      flip(found[f], bit);
    }
  }
}

TEST_CASE("log: a flipped bit in the last entry is treated as a torn write") {
  bed b;
  const auto all = append_some(*b.open(), 1, 2);
  const auto file = b.files().front();
  const auto used = content(file).find_last_not_of('\0');
  flip(file, 8 * used);
  CHECK(b.all() == entry_list{all.front()});
}

TEST_CASE("log: given a segment that is missing, of another log, or renamed, then it does not open") {
  bed b;
  (void)append_some(*b.open(), 1, 40);
  const auto found = b.files();
  REQUIRE(found.size() > 4);
  const auto kept = content(found[2]);
  SECTION("one in the middle is gone") {
    fs::remove(found[2]);
    CHECK(open_error(b).find(found[2].filename().string() + " at offset 0, which is missing") != std::string::npos);
  }
  SECTION("one has another's content") {
    fs::copy_file(found[1], found[2], fs::copy_options::overwrite_existing);
    CHECK(open_error(b).find(found[2].filename().string()) != std::string::npos);
  }
  SECTION("one is of another log") {
    bed other;
    other.options.segment_bytes = 1024;
    make_log(other.directory, 100, other.options);
    (void)append_some(*other.open(), 1, 40);
    fs::copy_file(other.files()[2], found[2], fs::copy_options::overwrite_existing);
    CHECK(open_error(b).find("belongs to a different log") != std::string::npos);
  }
  SECTION("all that have entries are gone") {
    const auto next = segment_name(found.size() + 1);
    const auto head = encode_segment_head({99, found.size() + 1});
    for (const auto& f : found) fs::remove(f);
    std::ofstream(b.directory / next, std::ios::binary) << std::string_view(head.data(), head.size()) << std::string(1000, '\0');
    CHECK(open_error(b).find(next + " at offset 0, which has no entry") != std::string::npos);
  }
  SECTION("all are gone") {
    for (const auto& f : found) fs::remove(f);
    CHECK(open_error(b).find("no segment") != std::string::npos);
    CHECK_FALSE(id_of_log(b.directory));
  }
}

TEST_CASE("log: unneeded segments are deleted or reused, but never those that a stream still needs") {
  bed b;
  entry_list expected;
  {
    const auto log = b.open();
    for (std::uint64_t n = 1; n <= 200; ++n) {
      for (const std::uint16_t stream : {std::uint16_t{0}, std::uint16_t{1}}) {
        log->append({stream, 1, n, payload_of(n)});
        expected.push_back({stream, 1, n, payload_of(n)});
      }
      log->sync();
      log->release(0, n);
      if (n > 30) log->release(1, n - 30);
    }
    CHECK(log->usage().segments < 20);
  }
  const auto found = b.all();
  REQUIRE(found.size() >= 31);
  CHECK(std::equal(found.begin(), found.end(), expected.end() - static_cast<std::ptrdiff_t>(found.size())));
  CHECK(b.files().size() < 20);
}

TEST_CASE("log: given that nobody needs any entry, then the last durable one stays until there is a later one") {
  bed b;
  const auto log = b.open();
  std::uint64_t last = 0;
  while (log->usage().segments == 1 && last < 100) {
    if (last > 0) log->sync();
    log->release(0, last);
    ++last;
    log->append({0, 1, last, payload_of(last)});
  }
  log->release(0, last);
  CHECK(log->usage().segments == 2);
  log->sync();
  log->release(0, last);
  CHECK(log->usage().segments == 1);
}

TEST_CASE("log: what was written and never synced does not come back behind a later entry") {
  bed b;
  const auto before = append_some(*b.open(), 1, 2);
  {
    const auto log = b.open();  // crashes with three unacknowledged entries
    for (std::uint64_t n = 3; n <= 5; ++n) log->append({0, 1, n, "lost, and as long as the next"});
  }
  const auto file = b.files().front();
  const auto at = content(file).find("lost");
  overwrite(file, at, "torn");
  CHECK(b.all() == before);
  auto expected = before;
  {
    const auto log = b.open();
    log->append({0, 2, 3, "here, and as long as the lost"});
    log->sync();
    expected.push_back({0, 2, 3, "here, and as long as the lost"});
  }
  CHECK(b.all() == expected);
}

TEST_CASE("log: given entries in a new segment that were never synced, when the first is torn, then the log ends before it for good") {
  bed b;
  const auto entry = [](std::uint64_t n) { return read_entry{0, 1, n, std::string(90, static_cast<char>('a' + n))}; };
  const auto append = [](write_ahead_log& log, const read_entry& e) { log.append({e.stream, e.term, e.index, e.payload}); };
  entry_list expected;
  {
    const auto log = b.open();
    for (std::uint64_t n = 1; log->usage().segments == 1; ++n) {
      if (n > 1) {
        log->sync();
        expected.push_back(entry(n - 1));
      }
      append(*log, entry(n));
    }
    append(*log, entry(expected.size() + 2));
  }
  overwrite(b.files().back(), segment_head_bytes + entry_head_bytes, "torn");
  CHECK(b.all() == expected);
  const auto log = b.open();
  expected.push_back(entry(expected.size() + 1));
  append(*log, expected.back());
  log->sync();
  CHECK(b.all() == expected);
}

TEST_CASE("log: a read-only log changes nothing and accepts no writes") {
  bed b;
  (void)append_some(*b.open(), 1, 3);
  const auto before = content(b.files().front());
  b.options.read_only = true;
  const auto log = b.open();
  try {
    log->append({0, 1, 4, "x"});
    FAIL("it took an entry");
  } catch (const storage_error& e) { CHECK(e.code() == storage_errc::unsupported); }
  CHECK(content(b.files().front()) == before);
}

TEST_CASE("log: segments that a background thread prepares produce the same log") {
  bed b;
  b.options.ahead = true;
  entry_list expected;
  for (int life = 0; life < 5; ++life) {
    const auto log = b.open();
    const auto more = append_some(*log, static_cast<std::uint64_t>(life) * 50 + 1, static_cast<std::uint64_t>(life) * 50 + 50);
    expected.insert(expected.end(), more.begin(), more.end());
    if (life > 2) log->release(0, static_cast<std::uint64_t>(life) * 50);
  }
  const auto found = b.all();
  REQUIRE(found.size() >= 50);
  CHECK(std::equal(found.begin(), found.end(), expected.end() - static_cast<std::ptrdiff_t>(found.size())));
}

TEST_CASE("log: given a segment that could not be let go of, then the others stay, too, and the log opens") {
  // Each operation in a release of many segments fails once. Another release follows.
  std::uint64_t failed = 0;
  for (std::uint64_t n = 1; failed + 1 >= n; ++n) {
    CAPTURE(n);
    crema::testing::scratch_disk d;
    make_log(d.root / "log", 99, small_segments());
    {
      const auto log = open_log(d.root / "log", small_segments(), [](const log_entry&) {});
      (void)append_some(*log, 1, 60);
      d.disk->fail_operation(d.disk->operations() + n, EIO);
      for (const std::uint64_t upto : {30U, 59U}) try {
          log->release(0, upto);
        } catch (const storage_error&) { ++failed; }
      d.disk->forget_faults();
      (void)append_some(*log, 61, 61);
    }
    std::uint64_t last = 0;
    REQUIRE_NOTHROW(open_log(d.root / "log", small_segments(), [&](const log_entry& e) { last = e.index; }));
    CHECK(last == 61);
  }
  CHECK(failed > 10);
}

// The entries that read() returns for a stream, and whether they are complete.
std::pair<std::vector<std::string>, bool> read_from(const write_ahead_log& log, std::uint64_t from, std::uint16_t stream = 0) {
  std::vector<std::string> found;
  const bool all = log.read(stream, from, [&](const log_entry& e) {
    CHECK(e.stream == stream);
    CHECK(e.index == from + found.size());
    found.emplace_back(e.payload);
  });
  return {found, all};
}

TEST_CASE("log: it can be read from any entry on, by stream, up to what is durable") {
  bed b;
  const auto log = b.open();
  constexpr std::uint64_t entries = 40;
  for (std::uint64_t n = 1; n <= entries; ++n) {
    log->append({0, 1, n, payload_of(n)});
    if (n % 3 == 0) log->append({4, 1, n / 3, payload_of(n)});
    log->sync();
  }
  log->append({0, 1, entries + 1, "not synced"});
  REQUIRE(b.files().size() > 4);
  for (std::uint64_t from = 1; from <= entries + 1; ++from) {
    const auto [found, all] = read_from(*log, from);
    REQUIRE(all);
    REQUIRE(found.size() == entries + 1 - from);
    for (std::size_t n = 0; n < found.size(); ++n) REQUIRE(found[n] == payload_of(from + n));
  }
  CHECK(read_from(*log, 5, 4).first.size() == entries / 3 - 4);
  CHECK_FALSE(read_from(*log, 0).second);
  CHECK_THROWS_WITH(log->read(0, 1, [](const log_entry&) { throw std::runtime_error("enough"); }), "enough");
}

TEST_CASE("log: what is released is kept up to a limit, goes first where the disk is short, and can be read until then") {
  bed b;
  b.options.kept_bytes = 5 * b.options.segment_bytes + 1;
  const auto fill = [&](std::uint64_t from, std::uint64_t to) {
    const auto log = b.open();
    for (auto n = from; n <= to; ++n) {
      (void)append_some(*log, n, n);
      log->release(0, n);
      CHECK(log->usage().kept_bytes <= b.options.kept_bytes);
    }
    return log->usage();
  };
  const auto usage = fill(1, 100);
  CHECK(usage.segments == 6);  // including the active segment
  CHECK(usage.bytes <= b.options.segment_bytes);
  const auto log = b.open();
  CHECK(log->usage().segments >= 6);
  CHECK(read_from(*log, 100).first.size() == 1);
  CHECK(read_from(*log, 85).first.size() == 16);
  const auto [found, all] = read_from(*log, 1);
  CHECK((found.empty() && !all));

  SECTION("lowered") {
    b.options.kept_bytes = 0;
    CHECK(fill(101, 102).segments == 1);
  }
  SECTION("on a disk that has not as much free as there should be") {
    b.options.retention_free_bytes_min = ~std::uint64_t{0};
    const auto opened = b.open();
    opened->reclaim_space();
    opened->release(0, 100);
    CHECK(opened->usage().segments == 1);
    CHECK(opened->usage().kept_bytes == 0);
  }
}

TEST_CASE("log: given somebody who gets a copy of the state, then what is behind it stays, until it is too much or the disk is short") {
  bed b;
  const auto log = b.open();
  (void)append_some(*log, 1, 20);
  log->release(0, 20);
  constexpr std::uint64_t segments = 8;
  log->retain_after(0, 20, segments * b.options.segment_bytes);
  log->retain_after(0, 30, segments * b.options.segment_bytes);  // a second copy does not reduce the retention for the first
  std::uint64_t n = 20;
  const auto proceed = [&] {
    (void)append_some(*log, n + 1, n + 1);
    log->release(0, ++n);
  };
  while (log->usage().segments < segments) proceed();
  const auto [found, all] = read_from(*log, 21);
  CHECK(all);
  CHECK(found.size() == n - 20);
  for (int i = 0; i < 20; ++i) proceed();
  CHECK(log->usage().segments <= 2);
  CHECK_FALSE(read_from(*log, 21).second);
}

TEST_CASE("log: given a disk below its reserve, then a purge replaces the segments that it deletes") {
  bed b;
  (void)append_some(*b.open(), 1, 40);
  b.options.reserve_bytes = 1ULL << 60U;
  const auto log = b.open();
  const auto purge = log->begin_purge();
  for (std::uint64_t n = 41; n < 100; ++n) {
    log->release(0, n - 1);
    (void)append_some(*log, n, n);
  }
  CHECK(log->finish_purge(purge));
}

TEST_CASE("log: opening it reads nothing of what is kept, whatever has become of that, and all that is behind") {
  bed b;
  const auto all = append_some(*b.open(), 1, 40);
  const auto files = b.files();
  REQUIRE(files.size() > 4);
  const auto open_behind = [&](std::uint64_t applied) {
    std::vector<std::uint64_t> visited;
    auto log = open_log(b.directory, b.options, [&](const log_entry& e) { visited.push_back(e.index); }, {{0, applied}});
    CHECK(visited.back() == 40);
    CHECK(visited.front() <= applied + 1);
    return std::pair(std::move(log), visited.front());
  };
  for (std::uint64_t applied = 0; applied <= 40; ++applied) CHECK(applied + 1 - open_behind(applied).second <= 12);
  overwrite(files[1], 200, "damaged");
  const auto log = open_behind(39).first;
  CHECK(read_from(*log, 35).first.size() == 6);
  CHECK_THROWS_WITH(read_from(*log, 1), Catch::Contains(files[1].filename().string() + " at offset "));
  CHECK(open_error(b).find(files[1].filename().string()) != std::string::npos);  // a reader of the whole log gets an error
  fs::remove(files[0]);
  CHECK_THROWS_WITH(open_log(b.directory, b.options, [](const log_entry&) {}, {{0, 0}}), Catch::Contains("begins with entry"));
}

TEST_CASE("log: a reader during commits and releases gets unchanged entries without gaps, or learns that they were released") {
  bed b;
  b.options.ahead = true;
  b.options.kept_bytes = 6 * b.options.segment_bytes;
  const auto log = b.open();
  (void)append_some(*log, 1, 1);
  std::atomic<std::uint64_t> durable{1};
  std::atomic<bool> over{false};
  std::uint64_t complete = 0, archived = 0;
  std::string fault;
  std::thread reader([&] {
    for (bool last = false; !last;) {
      last = over;
      for (const std::uint64_t back : {3U, 30U, 300U}) {
        const auto upto = durable.load();
        auto next = upto - std::min<std::uint64_t>(back, upto - 1);
        const bool all = log->read(0, next, [&](const log_entry& e) {
          if (e.index != next || e.payload != payload_of(next)) fault = "entry " + std::to_string(next) + " is another one";
          ++next;
        });
        if (all && next <= upto) fault = "entry " + std::to_string(next) + " was durable and is not told";
        ++(all ? complete : archived);
      }
    }
  });
  for (std::uint64_t n = 2; n <= 3000; ++n) {
    (void)append_some(*log, n, n);
    log->release(0, n);
    durable = n;
  }
  over = true;
  reader.join();
  CHECK(fault.empty());
  CHECK(complete > 0);
  CHECK(archived > 0);
}

TEST_CASE("log: the bytes of a segment and an entry are frozen") {
  const auto head = encode_segment_head({0x0102030405060708, 2});
  CHECK(std::string_view(head.data(), 32) == std::string_view("CREMALOG\2\0\0\0\0\0\0\0\x8\7\6\5\4\3\2\1\2\0\0\0\0\0\0\0", 32));
  CHECK(decode_segment_head({head.data(), head.size()})->number == 2);
  const entry_head e{3, 4, 5, 6, {7, 8}, payload_check_of("abc"), entry_kind::members};
  const auto bytes = encode_entry_head(e, {1, 2}, 40);
  CHECK(std::string_view(bytes.data(), 40) ==
        std::string_view("\3\0\0\0\4\0\1\0\5\0\0\0\0\0\0\0\6\0\0\0\0\0\0\0\7\0\0\0\0\0\0\0\x8\0\0\0\0\0\0\0", 40));
  const auto back = decode_entry_head({bytes.data(), bytes.size()}, {1, 2}, 40);
  REQUIRE(back);
  CHECK(back->synced == e.synced);
  CHECK_FALSE(decode_entry_head({bytes.data(), bytes.size()}, {1, 2}, 48));
  CHECK_FALSE(decode_entry_head({bytes.data(), bytes.size()}, {1, 3}, 40));
  CHECK_FALSE(decode_entry_head({bytes.data(), bytes.size()}, {2, 2}, 40));
}

TEST_CASE("log: given a stream that has a note, when the segment with it is long gone, then the latest one is still there") {
  bed b;
  std::uint64_t n = 0;
  for (const auto* const text : {"first note", "second note"}) {
    const auto log = b.open();
    log->append({0, 0, n + 1, text, entry_kind::note});
    log->append({3, 0, 1, "of another stream", entry_kind::note});
    for (const auto end = n + 40; n < end;) {
      (void)append_some(*log, n + 1, n + 1);
      log->release(0, ++n);
    }
  }
  REQUIRE(b.files().size() < 8);
  std::map<std::uint16_t, std::string> notes;
  const auto log = open_log(b.directory, b.options, [&](const log_entry& e) {
    if (e.kind == entry_kind::note) notes[e.stream] = e.payload;
  });
  CHECK(notes == std::map<std::uint16_t, std::string>{{0, "second note"}, {3, "of another stream"}});
  CHECK(read_from(*log, n).first == std::vector<std::string>{payload_of(n)});  // a note is not an entry of the stream
}

TEST_CASE("log: given a stream that has a note, then an entry may take the place of another, and a note may leave some out") {
  bed b;
  const auto indexes = [&] {
    std::vector<std::uint64_t> found;
    for (const auto& e : b.all()) found.push_back(e.index);
    return found;
  };
  {
    const auto log = b.open();
    log->append({0, 0, 1, "note", entry_kind::note});
    for (const std::uint64_t index : {1U, 2U, 3U, 2U}) log->append({0, index, index, "x"});
    log->append({0, 0, 9, "note", entry_kind::note});
    log->append({0, 5, 9, "x"});
    log->sync();
    std::vector<std::uint64_t> found;
    CHECK_FALSE(log->read(0, 2, [&](const log_entry& e) { found.push_back(e.index); }));
    CHECK(found == std::vector<std::uint64_t>{2, 3, 2});
  }
  CHECK(indexes() == std::vector<std::uint64_t>{1, 1, 2, 3, 2, 9, 9});
  b.open()->append({0, 5, 11, "x"});
  CHECK(open_error(b).find("where entry 11 follows entry 9") != std::string::npos);
}

TEST_CASE("log: given a stream without a note, when an entry takes the place of another, then the log is damaged") {
  bed b;
  (void)append_some(*b.open(), 1, 3);
  b.open()->append({0, 1, 2, "x"});
  CHECK(open_error(b).find("where entry 2 follows entry 3") != std::string::npos);
}

}  // namespace crema::storage::write_ahead_log_test
