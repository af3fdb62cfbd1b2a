// The Bloom filter has no false negatives, and few false positives.
#include "storage/filtered/filtered_store.hpp"

#include <atomic>
#include <catch2/catch.hpp>
#include <chrono>
#include <functional>
#include <future>
#include <mutex>
#include <random>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "storage/kv/faulty/faulty_store.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/layout/layout.hpp"
#include "storage/store.hpp"

namespace crema::storage::filtered_store_test {

namespace {

constexpr std::size_t bytes = 65536;

struct indexed_row : row<"indexed_row"> {
  std::string first, second;
  static field_list fields() { return {field<&indexed_row::first>("first"), field<&indexed_row::second>("second")}; }
};

std::string prefix_of(collection_ref c, std::uint16_t finder, const std::vector<scalar>& arguments, bool up_to = false) {
  resource_declaration r{.row = &type_of<indexed_row>(), .id = {c.view, stored_id{c.index}}};
  r.finders.push_back({.fields = {0, 1}, .up_to = up_to, .id = stored_id{finder}});
  return storage::index_prefix(r, 0, arguments);
}

std::string key_of(std::uint64_t n) { return unique_key(stored_id{2}, "customer " + std::to_string(n)); }

void put(store& s, const std::vector<std::string>& keys) {
  const auto tx = s.write();
  for (const auto& k : keys) tx->put(table::index, k, number_key(1));
  tx->commit();
}

bool denies(const store& s, std::string_view key) { return !s.may_contain(table::index, key); }

constexpr std::chrono::seconds patience{60};

template <class T>
T in_time(std::future<T> f) {
  if (f.wait_for(patience) != std::future_status::ready) throw std::runtime_error("waited too long");
  return f.get();
}

// Calls back before each commit is done.
class tells_of_commits final : public wrapping_store {
 public:
  using wrapping_store::wrapping_store;
  std::unique_ptr<write_transaction> write() override {
    class telling final : public wrapping_transaction {
     public:
      telling(std::unique_ptr<write_transaction> below, const std::function<void()>& told)
          : wrapping_transaction(std::move(below)), told_(told) {}
      void commit() override {
        told_();
        below_->commit();
      }

     private:
      const std::function<void()>& told_;
    };
    return std::make_unique<telling>(below_->write(), at_commit);
  }

  std::function<void()> at_commit;
};

// Its first read blocks until it is released.
class slow_to_read final : public wrapping_store {
 public:
  using wrapping_store::wrapping_store;
  std::unique_ptr<snapshot> read() const override {
    std::call_once(once_, [this] {
      reads.set_value();
      in_time(proceed.get_future());
    });
    return below_->read();
  }

  mutable std::promise<void> reads, proceed;

 private:
  mutable std::once_flag once_;
};

// Its index has no end.
class endless final : public wrapping_store {
 public:
  endless() : wrapping_store(make_memory_store()) {}
  std::unique_ptr<snapshot> read() const override { return std::make_unique<endless_snapshot>(); }
  void trim() noexcept override {
    if (++trims == 2) trimmed_twice.set_value();
  }

  std::promise<void> trimmed_twice;
  int trims = 0;

 private:
  class endless_cursor final : public cursor {
   public:
    bool seek(std::string_view) override { return true; }
    bool next() override { return true; }
    bool prev() override { return true; }
    std::string_view key() const override { return key_; }
    std::string_view value() const override { return {}; }

   private:
    const std::string key_ = key_of(1);
  };
  class endless_snapshot final : public snapshot {
   public:
    std::optional<std::string_view> get(table, std::string_view) const override { return std::nullopt; }
    std::unique_ptr<cursor> open(table) const override { return std::make_unique<endless_cursor>(); }
    std::uint64_t count(table) const override { return 0; }
  };
};

struct promised {
  std::promise<std::string> ended;
  std::function<void(const std::string&)> told = [this](const std::string& why) { ended.set_value(why); };
};

}  // namespace

TEST_CASE("filter: there are no false negatives and few false positives") {
  bloom_filter f(16384);
  std::mt19937_64 random(5);
  std::vector<std::uint64_t> added(16384 * std::size_t{8} / 12);  // 12 bits each
  for (auto& h : added) f.add(h = random());
  for (const auto h : added) REQUIRE(f.may_contain(h));
  int in_vain = 0;
  constexpr int asked = 100'000;
  for (int n = 0; n < asked; ++n) in_vain += f.may_contain(random()) ? 1 : 0;
  CHECK(in_vain < asked / 100);
}

TEST_CASE("filter: the smallest filter has one block, and reports all keys as absent while it is empty") {
  bloom_filter f(1);
  std::mt19937_64 random(6);
  for (int n = 0; n < 1000; ++n) REQUIRE_FALSE(f.may_contain(random()));
  const auto h = random();
  f.add(h);
  CHECK(f.may_contain(h));
}

TEST_CASE("filter: concurrent additions are all present") {
  constexpr std::uint64_t each = 20'000, threads = 4;
  constexpr std::uint64_t odd = 0x9E3779B97F4A7C15ULL;
  bloom_filter f(4096);  // small, so that the threads share words
  std::vector<std::thread> all;
  for (std::uint64_t t = 0; t < threads; ++t)
    all.emplace_back([&f, t] {
      for (std::uint64_t n = 0; n < each; ++n) {
        f.add((t * each + n) * odd);
        if (!f.may_contain((t * each + n) * odd)) std::abort();
      }
    });
  for (auto& t : all) t.join();
  for (std::uint64_t n = 0; n < threads * each; ++n) REQUIRE(f.may_contain(n * odd));
}

TEST_CASE("index group: if a prefix has a group, then every key with that prefix has the same group") {
  std::mt19937 random(9);
  int with_group = 0;
  for (int n = 0; n < 20'000; ++n) {
    std::string key(1, static_cast<char>(random() % 4 == 0 ? random() % 6 : 1));
    const auto text = random() % 3 == 0 ? 90 + random() % 12 : random() % 8;
    for (std::size_t i = 0; i < text; ++i) key.push_back(static_cast<char>(random() % 3 == 0 ? random() : 'a'));
    if (random() % 8 != 0) key.push_back('\0');
    for (auto i = random() % 30; i > 0; --i) key.push_back(static_cast<char>(random()));
    const auto group = index_group(key);
    REQUIRE(key.starts_with(group));
    if (!group.empty()) ++with_group;
    for (std::size_t length = 0; length <= key.size(); ++length)
      if (const auto of_prefix = index_group(std::string_view(key).substr(0, length)); !of_prefix.empty()) REQUIRE(of_prefix == group);
  }
  CHECK(with_group > 5000);
}

TEST_CASE(
    "index group: keys with the same text and owner share a group, other texts, collections, finders and kinds differ, and numbers have "
    "none") {
  const auto prefix = [](collection_ref c, std::uint16_t finder, std::string_view text) { return prefix_of(c, finder, {text}, false); };
  const auto mine = prefix({true, 1}, 2, "010-1234");
  CHECK(index_group(mine) == mine);
  CHECK(index_group(mine + number_key(7)) == mine);
  CHECK(index_group(prefix({true, 1}, 2, "010-12345")) != mine);
  CHECK(index_group(prefix({true, 2}, 2, "010-1234")) != mine);
  CHECK(index_group(prefix({true, 1}, 3, "010-1234")) != mine);
  CHECK(index_group(prefix({false, 1}, 2, "010-1234")) != mine);
  CHECK(index_group(prefix_of({true, 1}, 2, {std::int64_t{5}}, false)).empty());
  CHECK(index_group(prefix_of({true, 1}, 2, {std::string_view("x")}, true)).empty());
  CHECK(index_group("").empty());
  CHECK(index_group(std::string_view(mine).substr(0, mine.size() - 1)).empty());
  for (const std::size_t length : {0U, 1U, 95U, 96U, 97U, 300U}) {  // bytes beyond 96 are replaced by a hash
    const std::string text(length, 'x');
    CHECK(index_group(unique_key(stored_id{3}, text)) == unique_key(stored_id{3}, text));
    CHECK(index_group(unique_key(stored_id{3}, text)) != index_group(unique_key(stored_id{3}, text + "y")));
  }
}

TEST_CASE("filtered: in an empty store, every key is absent until it is committed") {
  const auto s = make_filtered_store(make_memory_store(), bytes, filter_loading::at_opening);
  CHECK(denies(*s, key_of(1)));
  s->write()->put(table::index, key_of(1), number_key(1));  // aborted
  CHECK(denies(*s, key_of(1)));
  put(*s, {key_of(1), key_of(2)});
  CHECK_FALSE(denies(*s, key_of(1)));
  CHECK_FALSE(denies(*s, key_of(2)));
  CHECK(denies(*s, key_of(3)));
  CHECK_FALSE(denies(*s, ""));
  CHECK_FALSE(denies(*s, key_of(3).substr(0, 5)));                                                           // a prefix of many
  CHECK_FALSE(denies(*s, prefix_of({true, 1}, 0, {std::int64_t{5}}, false)));                                // by id
  CHECK(s->may_contain(table::views, key_of(3)));                                                            // another table
  CHECK_FALSE(denies(*make_filtered_store(make_memory_store(), 0, filter_loading::at_opening), key_of(1)));  // no filter
}

TEST_CASE("filtered: a key that a reader can see is never reported as absent") {
  const auto told = std::make_shared<tells_of_commits>(make_memory_store());
  const auto s = make_filtered_store(told, bytes, filter_loading::at_opening);
  int denied = -1;
  told->at_commit = [&] { denied = denies(*s, key_of(1)) ? 1 : 0; };
  put(*s, {key_of(1)});
  CHECK(denied == 0);
}

TEST_CASE("filtered: adding hashes in bulk is equivalent to adding them one by one") {
  const auto count = GENERATE(as<std::size_t>(), 0, 1, 7, 8, 9, 500);
  std::mt19937_64 rng(3);
  std::vector<std::uint64_t> hashes(count);
  for (auto& h : hashes) h = rng();
  bloom_filter at_once(bytes), one_by_one(bytes);
  at_once.add(hashes);
  for (const auto h : hashes) one_by_one.add(h);
  for (const auto h : hashes) REQUIRE(at_once.may_contain(h));
  for (int n = 0; n < 2000; ++n)
    if (const auto h = rng(); at_once.may_contain(h) != one_by_one.may_contain(h)) FAIL("another answer");
}

TEST_CASE("filtered: existing keys are present after opening, across chunk boundaries") {
  const std::size_t entries = GENERATE(as<std::size_t>(), 0, 1, 999, 1000, 1001, 2000, 4321);
  CAPTURE(entries);
  const std::shared_ptr<store> disk = make_memory_store();
  std::vector<std::string> keys;
  for (std::size_t n = 0; n < entries; ++n) keys.push_back(key_of(n));
  put(*disk, keys);
  put(*disk, {key_of(90'000), std::string("\2other"), prefix_of({true, 1}, 0, {std::int64_t{5}}, false)});
  const auto s = make_filtered_store(disk, bytes, filter_loading::at_opening);
  for (const auto& k : keys) REQUIRE_FALSE(denies(*s, k));
  CHECK_FALSE(denies(*s, key_of(90'000)));
  int denied = 0;
  for (std::uint64_t n = 0; n < 1000; ++n) denied += denies(*s, key_of(100'000 + n)) ? 1 : 0;
  CHECK(denied > 980);
}

TEST_CASE("filtered: no key is reported as absent during loading, and keys written meanwhile are present afterwards") {
  const auto slow = std::make_shared<slow_to_read>(make_memory_store());
  put(*slow, {key_of(1)});
  promised end;
  const auto s = make_filtered_store(slow, bytes, filter_loading::in_background, end.told);
  in_time(slow->reads.get_future());
  CHECK_FALSE(denies(*s, key_of(1)));
  CHECK_FALSE(denies(*s, key_of(3)));
  put(*s, {key_of(2)});
  slow->proceed.set_value();
  CHECK(in_time(end.ended.get_future()).empty());
  CHECK_FALSE(denies(*s, key_of(1)));
  CHECK_FALSE(denies(*s, key_of(2)));
  CHECK(denies(*s, key_of(3)));
}

TEST_CASE("filtered: an unreadable store is reported, and no key is reported as absent") {
  class unreadable final : public wrapping_store {
   public:
    using wrapping_store::wrapping_store;
    std::unique_ptr<snapshot> read() const override { throw storage_error(storage_errc::io, "The disk is gone."); }
  };
  promised end;
  const auto s = make_filtered_store(std::make_shared<unreadable>(make_memory_store()), bytes, filter_loading::in_background, end.told);
  CHECK(in_time(end.ended.get_future()) == "The disk is gone.");
  CHECK_FALSE(denies(*s, key_of(1)));
}

TEST_CASE("filtered: loading releases pages periodically, and closing stops it without an error") {
  const auto disk = std::make_shared<endless>();
  bool told = false;
  auto s = make_filtered_store(disk, bytes, filter_loading::in_background, [&](const std::string&) { told = true; });
  in_time(disk->trimmed_twice.get_future());
  CHECK_FALSE(denies(*s, key_of(2)));
  s.reset();
  CHECK_FALSE(told);
}

TEST_CASE("filtered: given loading during writes and many restarts, then a committed key is never reported as absent") {
  const std::shared_ptr<store> disk = make_memory_store();
  const auto plan = std::make_shared<fault_plan>(3);
  std::mt19937 random(21);
  std::vector<std::string> committed;
  for (int life = 0; life < 12; ++life) {
    const std::shared_ptr<store> below = make_faulty_store(disk, plan);
    const auto s = make_filtered_store(below, bytes * 4, filter_loading::in_background);
    std::atomic<bool> over = false;
    std::atomic<std::size_t> safe = committed.size();
    committed.reserve(committed.size() + std::size_t{40} * 60);  // readers access only the elements before `safe`
    std::thread reader([&] {
      for (std::size_t n = 0; !over; n = n * 31 + 7)
        if (const auto upto = safe.load(); upto > 0 && denies(*s, committed[n % upto])) std::abort();
    });
    for (int commit = 0; commit < 40; ++commit) {
      std::vector<std::string> keys;
      for (auto n = 1 + random() % 60; n > 0; --n) keys.push_back(key_of(random()));
      if (random() % 10 == 0) plan->fail_nth(1 + random() % 5, storage_errc::full);
      try {
        put(*s, keys);
        committed.insert(committed.end(), keys.begin(), keys.end());
        safe = committed.size();
      } catch (const storage_error&) {}
      plan->clear();
      for (const auto& k : keys) REQUIRE(denies(*s, k) <= !s->read()->get(table::index, k).has_value());
    }
    over = true;
    reader.join();
    for (const auto& k : committed) REQUIRE_FALSE(denies(*s, k));
  }
}

}  // namespace crema::storage::filtered_store_test
