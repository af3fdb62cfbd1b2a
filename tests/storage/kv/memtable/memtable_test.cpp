// The memtable: a reader sees the snapshot of one commit, regardless of concurrent writes.
#include "storage/kv/memtable/memtable.hpp"

#include <atomic>
#include <catch2/catch.hpp>
#include <map>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "storage/kv/memory/memory_store.hpp"

namespace crema::storage::memtable_test {

namespace {

using entries = std::map<std::string, std::optional<std::string>>;

entries forward(const memtable& m, std::uint64_t number) {
  entries all;
  memtable_walk at(m.of(table::state), number);
  for (at.seek({}); at.there(); at.next()) all.emplace(at.key(), at.value());
  return all;
}

entries backward(const memtable& m, std::uint64_t number) {
  entries all;
  memtable_walk at(m.of(table::state), number);
  for (at.to_last(); at.there(); at.prev()) all.emplace(at.key(), at.value());
  return all;
}

std::string key_of(std::uint64_t n) { return "key " + std::to_string(n); }

}  // namespace

TEST_CASE("memtable: a cursor that stops at a key does not walk over the erased keys behind it") {
  memtable m(0);
  m.insert(table::state, "a", "1", 1);
  m.insert(table::state, "b", std::nullopt, 1);
  m.insert(table::state, "c", "3", 1);
  const auto below = make_memory_store();
  const auto now = below->read();
  const auto at = open_merged(now->open(table::state), {{&m, 1}}, table::state, false);
  at->stop_at("b");
  CHECK(at->seek("a"));
  CHECK_FALSE(at->next());
}

TEST_CASE("memtable: a point read finds each key, before and after the list gets its filter, and the filter excludes most others") {
  memtable m(0);
  constexpr int keys = 3000;
  int found = 0, excluded = 0;
  for (int i = 0; i < keys; ++i) {
    m.insert(table::state, std::to_string(i), "value", 1);
    for (const auto earlier : {0, i / 2, i}) found += find_in({{&m, 1}}, table::state, std::to_string(earlier)) != nullptr ? 1 : 0;
  }
  for (int i = keys; i < 2 * keys; ++i) excluded += m.of(table::state).may_contain(std::to_string(i)) ? 0 : 1;
  CHECK(found == 3 * keys);
  CHECK(excluded > keys * 99 / 100);
}

TEST_CASE("memtable: a new memtable is empty, and a commit becomes visible atomically") {
  memtable m(41);
  CHECK(m.empty());
  m.insert(table::state, "a", "1", 42);
  CHECK(m.empty());
  CHECK(forward(m, m.published()).empty());
  m.publish(42);
  CHECK_FALSE(m.empty());
  CHECK(forward(m, m.published()) == entries{{"a", "1"}});
  CHECK(m.of(table::views).first() == nullptr);
}

TEST_CASE("memtable: each commit's snapshot is preserved, even for a key that always changes, and erased keys are marked") {
  memtable m(0);
  std::vector<entries> expected(1);
  std::mt19937 random(7);
  for (std::uint64_t commit = 1; commit <= 300; ++commit) {
    auto now = expected.back();
    for (int n = 0; n < 5; ++n) {
      const auto key = key_of(random() % 60);
      const auto value = random() % 4 == 0 ? std::nullopt : std::optional(std::to_string(commit) + "/" + std::to_string(n));
      m.insert(table::state, key, value, commit);
      now[key] = value;
    }
    m.publish(commit);
    expected.push_back(std::move(now));
  }
  for (std::uint64_t commit = 0; commit <= 300; commit += 7) {
    REQUIRE(forward(m, commit) == expected[commit]);
    REQUIRE(backward(m, commit) == expected[commit]);
  }
}

TEST_CASE("memtable: seeks go to the nearest key that the commit had") {
  memtable m(0);
  for (const char* key : {"b", "d", "f"}) m.insert(table::state, key, "old", 1);
  for (const char* key : {"a", "c", "e", "g"}) m.insert(table::state, key, "new", 2);
  m.publish(2);
  memtable_walk then(m.of(table::state), 1);
  const auto stands_at = [&] { return then.there() ? std::string(then.key()) : "nowhere"; };
  for (const auto& [asked, from, before] :
       {std::tuple{"a", "b", "nowhere"}, {"b", "b", "nowhere"}, {"c", "d", "b"}, {"f", "f", "d"}, {"g", "nowhere", "f"}}) {
    CAPTURE(asked);
    then.seek(asked);
    CHECK(stands_at() == from);
    then.seek_before(asked);
    CHECK(stands_at() == before);
  }
  then.to_last();
  CHECK(stands_at() == "f");
}

TEST_CASE("memtable: keys in any order come out in order, whichever way they went in") {
  std::mt19937 random(11);
  for (int round = 0; round < 20; ++round) {
    memtable m(0);
    entries expected;
    for (int n = 0; n < 500; ++n) {
      // Runs of adjacent keys with gaps between them, as in real commits.
      auto key = std::string(1 + random() % 3, static_cast<char>('a' + random() % 26));
      for (std::uint64_t i = 0, run = random() % 8; i <= run; ++i) {
        m.insert(table::state, key, key, 1);
        expected[key] = key;
        key.push_back(static_cast<char>('a' + random() % 26));
      }
    }
    m.publish(1);
    REQUIRE(forward(m, 1) == expected);
  }
}

TEST_CASE("memtable: values of any size are stored, including empty ones, and memory usage is reported") {
  memtable m(0);
  const auto before = m.bytes();
  const std::string large(3'000'000, 'x');
  m.insert(table::state, "large", large, 1);
  m.insert(table::state, "empty", "", 1);
  m.insert(table::state, std::string(max_key_bytes, '\xff'), "last", 1);
  m.publish(1);
  CHECK(forward(m, 1) == entries{{"large", large}, {"empty", ""}, {std::string(max_key_bytes, '\xff'), "last"}});
  CHECK(m.bytes() >= before + large.size());
}

TEST_CASE("memtable: concurrent readers see only whole commits") {
  memtable m(0);
  std::atomic<bool> over{false}, torn{false};
  // Each commit sets all of these to its number.
  constexpr std::uint64_t keys = 16;
  std::vector<std::thread> readers;
  for (int r = 0; r < 3; ++r)
    readers.emplace_back([&] {
      while (!over) {
        const auto number = m.published();
        if (number == 0) continue;
        const auto seen = forward(m, number);
        for (std::uint64_t n = 0; n < keys; ++n)
          if (const auto at = seen.find(key_of(n)); at == seen.end() || at->second != std::to_string(number)) torn = true;
        if (backward(m, number) != seen) torn = true;
      }
    });
  for (std::uint64_t commit = 1; commit <= 3000; ++commit) {
    for (std::uint64_t n = 0; n < keys; ++n) m.insert(table::state, key_of(n), std::to_string(commit), commit);
    m.insert(table::state, key_of(1000 + commit * 7919 % 5000), "other", commit);
    m.publish(commit);
  }
  over = true;
  for (auto& r : readers) r.join();
  CHECK_FALSE(torn);
}

TEST_CASE("memtable: whole commits of keys that end and differ around their prefix come out as in a map") {
  std::mt19937 random(1);
  memtable m(0);
  entries expected;
  for (std::uint64_t number = 1; number <= 100; ++number) {
    entries commit;
    for (int i = 0; i < 40; ++i) {
      std::string key(1 + random() % 20, '\0');
      for (int changed = 0; changed < 2; ++changed) key[random() % key.size()] = "\x00\x01\xFF"[random() % 3];
      expected[key] = commit[key] = std::to_string(number);
    }
    std::string changes;
    for (const auto& [key, value] : commit) append_change(changes, {table::state, key, value});
    m.insert_all(changes, number);
  }
  memtable_walk at(m.of(table::state), 100);
  at.seek({});
  for (const auto& [key, value] : expected) {
    REQUIRE((at.there() && at.key() == key && at.value() == value));
    at.next();
  }
  CHECK_FALSE(at.there());
}

TEST_CASE("arena: a new arena reuses the large chunks of a destroyed arena, but not those of a live one") {
  const auto pool = std::make_shared<chunk_pool>();
  const auto chunk_of = [](arena& a) { return a.allocate(chunk_pool::chunk_bytes); };
  auto first = std::make_unique<arena>(pool);
  arena second(pool);
  const auto* const of_first = chunk_of(*first);
  CHECK(chunk_of(second) != of_first);
  first.reset();
  const auto would_take_it = chunk_pool().take();  // would reuse the chunk if it had been freed
  CHECK(chunk_of(second) == of_first);
  CHECK(chunk_of(second) != of_first);
}

}  // namespace crema::storage::memtable_test
