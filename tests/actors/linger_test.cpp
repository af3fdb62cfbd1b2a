// Deferrable and urgent appends, on the journal's real threads.
#include <catch2/catch.hpp>
#include <chrono>
#include <future>

#include "actors/journal/journal.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "tests/actors/test_system.hpp"

namespace crema::actors::linger_test {

using namespace std::chrono_literals;

namespace {

struct writer {
  explicit writer(milliseconds linger) : settings{with(linger)}, log(*store, system, settings, time, metrics) { log.start(threads); }

  static runtime_settings with(milliseconds linger) {
    runtime_settings s;
    s.linger = linger;
    return s;
  }
  std::future<void> append(const std::string& key, bool deferrable) {
    const auto done = std::make_shared<std::promise<void>>();
    append_request r;
    r.derived.meta.emplace_back(key, "x");
    r.on_durable.push_back([done] { done->set_value(); });
    r.deferrable = deferrable;
    const auto appended = log.append(std::move(r));
    REQUIRE(appended);
    return done->get_future();
  }
  bool committed_once() const { return metrics.text().find("crema_journal_commit_seconds_count 1\n") != std::string::npos; }
  bool is_on_disk(const std::string& key) const { return store->read()->get(storage::table::meta, key).has_value(); }

  std::shared_ptr<storage::store> store = storage::make_memory_store();
  const system_declaration system = testing::test_system();
  runtime_settings settings;
  system_clock time;
  telemetry::metrics metrics;
  actor_threads threads{system, 1};
  journal log;
};

bool comes(const std::future<void>& f) { return f.wait_for(10s) == std::future_status::ready; }

}  // namespace

TEST_CASE("deferrable appends: a deferrable append shares the commit of the next urgent append") {
  writer w(1h);
  const auto patient = w.append("patient", true);
  const auto urgent = w.append("urgent", false);
  CHECK(comes(urgent));
  CHECK(comes(patient));
  CHECK(w.is_on_disk("patient"));
  CHECK(w.committed_once());
}

TEST_CASE("deferrable appends: the on_durable callbacks of urgent appends run first") {
  writer w(1h);
  std::string ran;
  const auto append = [&](char name, bool deferrable) {
    append_request r;
    r.on_durable.push_back([&ran, name] { ran.push_back(name); });
    r.deferrable = deferrable;
    REQUIRE(w.log.append(std::move(r)));
  };
  append('a', true);
  append('b', true);
  append('c', false);
  w.log.stop();
  CHECK(ran == "cab");
}

TEST_CASE("deferrable appends: a single deferrable append is committed after its delay") {
  writer w(1ms);
  CHECK(comes(w.append("alone", true)));
  writer at_once(0ms);
  CHECK(comes(at_once.append("alone", true)));
}

TEST_CASE("deferrable appends: many deferrable appends are committed without waiting for more") {
  writer w(1h);
  std::future<void> last;
  for (int n = 0; n < 200; ++n) last = w.append(std::to_string(n), true);
  CHECK(comes(last));

  writer fewer(1h);
  for (int n = 0; n < 199; ++n) last = fewer.append(std::to_string(n), true);
  CHECK(comes(fewer.append("urgent", false)));
  CHECK(comes(last));
  CHECK(fewer.committed_once());
}

TEST_CASE("deferrable appends: a deferrable append is committed when the journal stops") {
  writer w(1h);
  const auto patient = w.append("patient", true);
  w.log.stop();
  CHECK(comes(patient));
  CHECK(w.is_on_disk("patient"));
}

}  // namespace crema::actors::linger_test
