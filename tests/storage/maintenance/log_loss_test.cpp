// Corruption in the middle of the log: the loss is reported first. Once it is accepted, all commits before the corruption are recovered.
#include "storage/maintenance/log_loss.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <fstream>
#include <functional>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "storage/kv/log/segment.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/layout/layout.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::storage::log_loss_test {

namespace fs = std::filesystem;

namespace {

// A store killed after twenty commits of one event each. `flush_at`: the number of commits flushed to the state store.
struct killed {
  static constexpr int commits = 20;
  crema::tests::temporary_directory above;
  fs::path log = above.path / "log", aside = above.path / "log.lost";
  std::shared_ptr<store> state = make_memory_store();

  static logged_options options() {
    logged_options o;
    o.log.segment_bytes = 1024;
    o.log.ahead = o.flush_in_background = false;
    o.new_log_id = 7;
    return o;
  }
  std::unique_ptr<store> open() const { return make_logged_store(state, log, options()); }

  explicit killed(int flush_at) {
    auto s = open();
    for (int n = 1; n <= commits; ++n) {
      const auto tx = s->write();
      tx->put(table::state, "key " + std::to_string(n), std::string(80, 'v'));
      tx->put(table::meta, next_sequence_key(), number_key(static_cast<std::uint64_t>(n) + 1));
      tx->commit();
      if (n == flush_at) s->trim();
    }
    // A killed process leaves the state store as it is now.
    auto copy = make_memory_store();
    {
      const auto tx = copy->write();
      const auto now = state->read();
      for (std::size_t t = 0; t < table_count; ++t)
        for (const auto at = now->open(static_cast<table>(t)); at->next();) tx->put(static_cast<table>(t), at->key(), at->value());
      tx->commit();
    }
    const auto kept = above.path / "kept";
    fs::copy(log, kept);
    s.reset();
    fs::remove_all(log);
    fs::rename(kept, log);
    state = std::move(copy);
  }
  std::vector<fs::path> segments() const {
    std::vector<fs::path> found;
    for (const auto& s : list_segments(log)) found.push_back(s.path);
    return found;
  }
  /// Returns the number of surviving commits, which must be a prefix.
  int there() const {
    const auto s = open();
    const auto now = s->read();
    int n = 0;
    while (now->get(table::state, "key " + std::to_string(n + 1))) ++n;
    CHECK(now->count(table::state) == static_cast<std::uint64_t>(n));
    return n;
  }
};

void spoil(const fs::path& file, std::uint64_t at) {
  std::fstream f(file, std::ios::in | std::ios::out | std::ios::binary);
  f.seekp(static_cast<std::streamoff>(at));
  f.put('#');
}

}  // namespace

TEST_CASE("log loss: given a sound log, or one that is not needed, then there is none") {
  killed k(0);
  CHECK_FALSE(find_loss(*k.state, k.log));
  CHECK(k.there() == killed::commits);
  fs::remove_all(k.log);  // it was closed
  CHECK_FALSE(find_loss(*k.state, k.log));
}

TEST_CASE("log loss: given damage in any segment, then it is told what is kept and lost, and accepting it leaves what was before") {
  const auto segments = killed(0).segments().size();
  REQUIRE(segments > 3);
  const std::vector<std::pair<std::string, std::function<void(const fs::path&)>>> damages{
      {"an entry", [](const fs::path& f) { spoil(f, 600); }},
      {"the head", [](const fs::path& f) { spoil(f, 3); }},
      {"the whole segment", [](const fs::path& f) { fs::remove(f); }},
  };
  for (const auto& [what, damage] : damages) {
    std::uint64_t kept_before = 0;
    for (std::size_t n = 0; n + 1 < segments; ++n) {
      CAPTURE(what, n);
      killed k(0);
      damage(k.segments()[n]);
      const auto loss = find_loss(*k.state, k.log);
      REQUIRE(loss);
      CHECK(loss->entries_lost > 0);
      CHECK(loss->last_event_lost == killed::commits);
      CHECK(loss->last_event_kept >= kept_before);
      kept_before = loss->last_event_kept;
      CHECK_THROWS_AS(k.open(), storage_error);  // the inspection discarded nothing
      accept_loss(*k.state, k.log, *loss, k.aside);
      CHECK(k.there() == static_cast<int>(loss->last_event_kept));
      CHECK_FALSE(fs::is_empty(k.aside));
      CHECK_FALSE(find_loss(*k.state, k.log));
    }
    CHECK(kept_before >= killed::commits / 2);
  }
}

TEST_CASE("log loss: what it says names the place, what is kept and what is lost") {
  killed k(0);
  spoil(k.segments()[1], 600);
  const auto loss = find_loss(*k.state, k.log);
  REQUIRE(loss);
  const auto text = to_text(*loss);
  CHECK(text.find("segment " + k.segments()[1].string() + " at offset ") != std::string::npos);
  CHECK(text.find("A repair keeps everything up to event " + std::to_string(loss->last_event_kept) + ".") != std::string::npos);
  CHECK(text.find(std::to_string(loss->entries_lost) + " later commits, which can be read but not applied") != std::string::npos);
  CHECK(text.find("(events up to 20).") != std::string::npos);
}

TEST_CASE("log loss: given damage in a segment that the state store has entirely, then nothing is lost, else what comes behind it") {
  int no_loss = 0, state_ahead = 0;
  for (const int flush_at : {13, 14, 15, 16})
    for (std::size_t n = 0; n < killed(flush_at).segments().size(); ++n) {
      CAPTURE(flush_at, n);
      killed k(flush_at);
      spoil(k.segments()[n], 110);  // in its first entry
      const auto loss = find_loss(*k.state, k.log);
      if (!loss) {
        ++no_loss;
        CHECK(k.there() == killed::commits);
        continue;
      }
      if (loss->state_is_ahead) {
        ++state_ahead;
        CHECK(loss->last_event_kept == killed::commits);
      }
      CHECK(loss->last_event_kept >= static_cast<std::uint64_t>(flush_at));
      CHECK(loss->last_event_lost == killed::commits);
      accept_loss(*k.state, k.log, *loss, k.aside);
      CHECK(k.there() == static_cast<int>(loss->last_event_kept));
    }
  CHECK(no_loss > 4);
  CHECK(state_ahead > 2);
}

TEST_CASE("log loss: given what an earlier repair put aside, then nothing is cut until it is moved away") {
  killed k(0);
  spoil(k.segments()[1], 600);
  const auto loss = find_loss(*k.state, k.log);
  REQUIRE(loss);
  fs::create_directory(k.aside);
  std::ofstream(k.aside / "earlier") << "1";
  CHECK_THROWS_WITH(accept_loss(*k.state, k.log, *loss, k.aside), Catch::Contains("move it away"));
  CHECK(find_loss(*k.state, k.log));
  fs::remove(k.aside / "earlier");
  accept_loss(*k.state, k.log, *loss, k.aside);
  CHECK(k.there() == static_cast<int>(loss->last_event_kept));
}

TEST_CASE("log loss: given a log whose end is damaged, where the state store has everything, then a repair loses nothing") {
  killed k(killed::commits);
  const auto last = k.segments().back();
  std::string bytes;
  {
    std::ifstream in(last, std::ios::binary);
    bytes.assign(std::istreambuf_iterator<char>(in), {});
  }
  const auto value = bytes.rfind("vvvv");
  REQUIRE(value != std::string::npos);
  spoil(last, value);
  CHECK_THROWS_AS(k.open(), storage_error);
  const auto loss = find_loss(*k.state, k.log);
  REQUIRE(loss);
  CHECK(loss->last_event_kept == killed::commits);
  CHECK(to_text(*loss).find("loses nothing") != std::string::npos);
  accept_loss(*k.state, k.log, *loss, k.aside);
  CHECK(k.there() == killed::commits);
}

}  // namespace crema::storage::log_loss_test
