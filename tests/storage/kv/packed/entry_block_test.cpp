#include "storage/kv/packed/packed_store.hpp"

#include <catch2/catch.hpp>
#include <limits>
#include <map>
#include <random>
#include <string>

#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"
#include "storage/store.hpp"

namespace crema::storage::entry_block_test {

namespace {

using model = std::map<std::string, std::string>;
constexpr auto no_limit = std::numeric_limits<std::size_t>::max();

std::string encoded(const entry_block& b) {
  std::size_t next = 0;
  auto bytes = b.encode(0, no_limit, next);
  CHECK(next == b.size());
  return bytes;
}

std::string encoded(const model& entries) {
  entry_block b;
  for (const auto& [k, v] : entries) b.put(k, v);
  return encoded(b);
}

model decoded(std::string_view bytes) {
  entry_block b;
  b.load(bytes);
  model all;
  for (std::size_t i = 0; i < b.size(); ++i) {
    if (i > 0) CHECK(b.key(i - 1) < b.key(i));
    all.emplace(b.key(i), b.value(i));
  }
  return all;
}

}  // namespace

TEST_CASE("entry block: any keys and values survive a round trip") {
  const std::string longest(max_key_bytes, 'k');
  const auto number = [](std::uint64_t n) { return "n" + number_key(n); };
  constexpr auto all_bits = std::numeric_limits<std::uint64_t>::max();
  const auto kept =
      GENERATE_COPY(model{}, model{{"a", ""}}, model{{"a", "1"}, {"ab", ""}, {"b", std::string(5000, 'v')}},
                    model{{std::string(1, '\0'), ""}, {std::string(3, '\0'), ""}, {std::string(12, '\0'), "zeros"}},
                    model{{longest, "x"}, {longest.substr(1) + "l", "y"}, {longest.substr(9), ""}},
                    model{{number_key(7), ""}, {number_key(8), ""}},  // a key that is a number and nothing else
                    model{{number(0), ""}, {number((1ULL << 49U) - 1), ""}, {number(1ULL << 49U), ""}, {number(all_bits), ""}},
                    model{{std::string(300, 'p') + "1", ""}, {std::string(300, 'p') + "2", ""}});  // a common prefix of over 255 bytes
  const auto bytes = encoded(kept);
  CHECK(decoded(bytes) == kept);
  CHECK(entries_in_block(bytes) == kept.size());
  for (const auto& [k, v] : kept) CHECK(find_in_block(bytes, k) == v);
  for (const auto* missing : {"", "aa", "zz"}) CHECK_FALSE(find_in_block(bytes, missing));
}

TEST_CASE("entry block: a customer's entries compress to a sixth of their keys, because they resemble the previous customer's") {
  entry_block b;
  std::size_t plain = 0;
  const auto put = [&](const std::string& key, const std::string& value) {
    plain += key.size() + value.size();
    b.put(key, value);
  };
  for (unsigned customer = 0; customer < 20; ++customer) {
    const auto text = "\1" + std::to_string(1'000'000'000 + customer * 7'919U);
    for (std::uint8_t finder = 0; finder < 5; ++finder)
      put(text + std::string(1, '\0') + "s" + std::string(2, '\0') + static_cast<char>(finder) + number_key(800'000 + customer), "");
    put(text + "|key" + std::string(1, '\0') + "k" + std::string(3, '\0'), number_key(800'000 + customer));
  }
  CHECK(encoded(b).size() * 6 < plain);
}

TEST_CASE("entry block: an entry is encoded relative to one of the previous fifteen") {
  const auto shapes = GENERATE(14U, 15U, 16U, 17U);
  CAPTURE(shapes);
  model kept, first;
  for (unsigned text = 0; text < 3; ++text)
    for (unsigned n = 0; n < shapes; ++n) kept.emplace(std::to_string(text) + "-" + static_cast<char>('a' + n) + "-", "");
  for (auto e = kept.begin(); first.size() < shapes; ++e) first.insert(*e);
  const auto bytes = encoded(kept);
  CHECK(decoded(bytes) == kept);
  const auto others = bytes.size() - encoded(first).size();  // one or four bytes per entry
  CHECK((others < std::size_t{2} * shapes * 2) == (shapes <= 15));
}

TEST_CASE("entry block: an entry that did not fit does not affect later entries") {
  const std::string first = "a" + number_key(7), too_long = "b" + number_key(1'000'000), second = "c" + number_key(8);
  entry_writer out;
  REQUIRE(out.add(first, "", no_limit));
  REQUIRE_FALSE(out.add(too_long, "", 8));
  REQUIRE(out.add(second, "", no_limit));
  CHECK(decoded(out.finish()) == model{{first, ""}, {second, ""}});
}

TEST_CASE("entry block: numbers in keys and values are delta-encoded, in either direction") {
  constexpr auto highest = (std::uint64_t{1} << 49U) - 1;
  model kept;
  char name = 'a';
  for (const auto n : {highest, std::uint64_t{0}, highest + 1, std::uint64_t{7}, highest, std::numeric_limits<std::uint64_t>::max()}) {
    kept.emplace(std::string(1, name) + number_key(n), number_key(n / 2));
    kept.emplace(std::string(1, name) + "k", number_key(n));
    ++name;
  }
  CHECK(decoded(encoded(kept)) == kept);
}

TEST_CASE("entry block: random puts and erases give the same result as a map") {
  std::mt19937 rng(7);
  entry_block b;
  model expected;
  for (int n = 0; n < 3000; ++n) {
    const auto key = std::to_string(rng() % 200);
    if (rng() % 3 == 0) {
      CHECK(b.erase(key) == (expected.erase(key) == 1));
    } else {
      const auto value = rng() % 2 == 0 ? "" : std::to_string(n);
      b.put(key, value);
      expected[key] = value;
    }
    if (n % 100 == 0) {
      const auto bytes = encoded(b);
      CHECK(decoded(bytes) == expected);
      b.load(bytes);
    }
  }
  CHECK(decoded(encoded(b)) == expected);
  const auto at = b.lower_bound("5");
  CHECK(b.key(at) == expected.lower_bound("5")->first);
}

TEST_CASE("entry block: a part has as many entries as fit, up to the last byte, and one at least") {
  entry_block b;
  for (const auto* key : {"a", "b", "c"}) b.put(key, "");
  std::size_t next = 0;
  const auto room = encoded(model{{"a", ""}, {"b", ""}}).size() - 1;  // without the number of entries
  CHECK(decoded(b.encode(0, room, next)) == model{{"a", ""}, {"b", ""}});
  CHECK(next == 2);
  CHECK(decoded(b.encode(0, room - 1, next)) == model{{"a", ""}});
  CHECK(next == 1);
  CHECK(decoded(b.encode(1, 0, next)) == model{{"b", ""}});
  CHECK(next == 2);
}

TEST_CASE("entry block: malformed blocks are rejected") {
  const auto whole = encoded(model{{"key 1", "value"}, {"key 2", ""}});
  for (std::size_t n = 0; n < whole.size(); ++n) CHECK_THROWS_AS(decoded(whole.substr(0, n)), crema::decode_error);
  const auto rejected = GENERATE(std::string("\1\2\0", 3),            // shares a byte with nothing
                                 std::string("\1\0\xF8\xFF\1", 5),    // a key of more than 500 bytes
                                 std::string("\1\3", 2),              // like the entry before the first
                                 std::string("\2\0\10k\1", 5),        // like itself
                                 std::string("\2\0\10k\5", 5),        // like the one before the first
                                 std::string("\2\0\10k\41\1", 6),     // a run after a key without a number
                                 std::string("\2\0\1\2\43\1\1", 7));  // a run beyond the last entry
  CHECK_THROWS_AS(decoded(rejected), crema::decode_error);
  CHECK_THROWS_AS(find_in_block(rejected, "z"), crema::decode_error);
}

TEST_CASE("entry block: the last entry before a key is found in the encoded block as it would be in the entries") {
  std::mt19937 rng(29);
  for (int round = 0; round < 50; ++round) {
    model kept;
    for (auto n = rng() % 40; n > 0; --n) kept.emplace("k" + std::to_string(rng() % 100) + number_key(rng() % 3), n % 2 == 0 ? "v" : "");
    const auto bytes = encoded(kept);
    for (int asked = 0; asked < 60; ++asked) {
      const auto key = asked == 0 ? std::string("a") : asked == 1 ? std::string("z") : "k" + std::to_string(rng() % 110);
      const auto found = last_before_in_block(bytes, key);
      const auto expected = kept.lower_bound(key);
      REQUIRE(found.has_value() == (expected != kept.begin()));
      if (found)
        CHECK(std::pair(found->key, std::string(found->value)) == std::pair(std::prev(expected)->first, std::prev(expected)->second));
    }
  }
}

TEST_CASE("entry block: the rows of one value take only the differences of their numbers, wherever the block is cut") {
  model kept{{"b" + number_key(3), "v"}, {"b" + number_key(4), ""}, {"c" + number_key(2), ""}};
  for (std::uint64_t n = 1; n <= 200; ++n) kept.emplace("a" + number_key(100 * n), "");
  CHECK(encoded(kept).size() < 230);
  entry_block b;
  b.load(encoded(kept));
  for (std::size_t room = 0; room < 230; ++room) {
    model parts;
    for (std::size_t next = 0; next < b.size();) parts.merge(decoded(b.encode(next, room, next)));
    REQUIRE(parts == kept);
  }
}

TEST_CASE("entry block: runs of keys that differ only in their number stay right when a loaded block is changed") {
  std::mt19937 random(1);
  model expected;
  for (int round = 0; round < 500; ++round) {
    entry_block b;
    b.load(encoded(expected));
    const auto key = std::string(1, "ab"[random() % 2]) + number_key(random() % 6) + (random() % 5 == 0 ? "x" : "");
    if (random() % 3 == 0)
      CHECK(b.erase(key) == (expected.erase(key) == 1));
    else
      b.put(key, expected[key] = random() % 5 == 0 ? "v" : "");
    REQUIRE(encoded(b) == encoded(expected));
  }
}

}  // namespace crema::storage::entry_block_test
