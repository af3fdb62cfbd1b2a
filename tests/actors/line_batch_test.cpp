// The lines of an import are decided as one batch, and whatever a batch leaves undecided reaches the aggregate's own actor.
#include "actors/dispatch/line_batch.hpp"

#include <unistd.h>

#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>
#include <future>
#include <map>
#include <nlohmann/json.hpp>
#include <sstream>

#include <crema/system_builder.hpp>
#include "actors/supervision/services.hpp"
#include "core/base/process/watchdog.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "testkit/rng.hpp"
#include "testkit/seeds.hpp"
#include "tests/actors/running_node.hpp"
#include "tests/actors/stepped_node.hpp"

namespace crema::line_batch_test {

using testing::running_node, testing::stepped_node;

struct entry {
  std::int64_t page = 0;
  std::string word;
  static field_list fields() { return {field<&entry::page>("page"), field<&entry::word>("word").length(0, 100'000)}; }
};
struct diary : state<"diary", entry> {};
struct written : event<"Written", entry> {};
/// Appends its word to a page. A word that begins with "ask" asks the clerk first, and two words fail.
struct write : command<"write", entry> {};
struct slip : state<"slip", entry> {};
struct filed : event<"Filed", entry> {};
struct file : command<"file", entry> {};
struct clerk : state<"clerk"> {};
struct nod : command<"nod"> {};

result<outcome> decide(const clerk& /*unused*/, const nod& /*unused*/, const given& /*unused*/) { return nothing(); }
result<outcome> decide(const diary& s, const write& c, const given& g) {
  while (c.word == "hang") ::pause();
  if (c.word == "reject") return rejection::conflict("The page is full.");
  if (c.word.starts_with("ask") && g.replies.empty()) return ask(nod{});
  return record_event<written>(entry{c.page, s.word + c.word + " "});
}
result<outcome> decide(const slip& /*unused*/, const file& c, const given& g) {
  if (c.word == "ask" && g.replies.empty()) return ask(nod{});
  return record_event<filed>(c);
}

system_declaration declare_office() {
  system_builder s("office");
  s.context<diary>("diary", "diary", "diaries")
      .handles<write>()
      .records<written>()
      .asks<nod>()
      .on_create<write>()
      .keyed_by<write>([](const write& c) { return std::to_string(c.page); });
  s.context<slip>("slip", "slip", "slips").handles<file>().records<filed>().asks<nod>().on_create<file>();
  s.context<clerk>("clerk", "clerk", "clerks").handles<nod>();
  return std::move(s).build();
}

line_run run_of(const std::string& command, const std::vector<entry>& entries) {
  line_run run{1, {}, testing::patience};
  for (const auto& e : entries) {
    const nlohmann::json line{{"command", command}, {"fields", {{"page", e.page}, {"word", e.word}}}};
    run.lines.push_back({run.lines.size() + 1, line.dump()});
  }
  return run;
}

// The words "0", "1", … for the pages 1 to `pages` in turn.
std::vector<entry> numbered(int count, int pages) {
  std::vector<entry> all;
  all.reserve(static_cast<std::size_t>(count));
  for (int i = 0; i < count; ++i) all.push_back({1 + i % pages, std::to_string(i)});
  return all;
}

std::shared_ptr<std::optional<run_outcome>> start(actors::shard& node, line_run run) {
  auto outcome = std::make_shared<std::optional<run_outcome>>();
  node.import_lines(std::move(run), [outcome](run_outcome o) { *outcome = std::move(o); });
  return outcome;
}

run_outcome imported(stepped_node& n, line_run run) {
  const auto outcome = start(n.node(), std::move(run));
  n.run_until_idle();
  return outcome->value();
}

run_outcome imported(running_node& n, line_run run) {
  const auto done = std::make_shared<std::promise<run_outcome>>();
  n.node->import_lines(std::move(run), [done](run_outcome o) { done->set_value(std::move(o)); });
  return done->get_future().get();
}

std::vector<stored_row> rows_of(const actors::shard& node, std::string_view context) {
  return node.list({false, node.system().context_named(context).index}, {.limit = 1000, .sort = {}})->rows;
}

// Each page has one aggregate, which has the numbered words of `lines` in order, and each of `others`.
void check_diaries(const actors::shard& node, const std::vector<entry>& lines, const std::vector<entry>& others) {
  std::map<std::int64_t, std::string> words, expected, found;
  for (const auto& row : rows_of(node, "diary")) REQUIRE(words.emplace(row.row.as<diary>()->page, " " + row.row.as<diary>()->word).second);
  for (const auto& e : lines) expected[e.page] += e.word + " ";
  for (const auto& [page, all] : words) {
    std::istringstream each(all);
    for (std::string word; each >> word;)
      if (std::isdigit(word.front()) != 0) found[page] += word + " ";
  }
  CHECK(found == expected);
  for (const auto& e : others) CHECK_THAT(words[e.page], Catch::Contains(" " + e.word + " "));
}

TEST_CASE("line batch: given lines that ask nobody, then no actor is started, and the aggregates get their ids in the order of the file") {
  const std::string command = GENERATE("write", "file"), context = command == "write" ? "diary" : "slip";
  stepped_node n(declare_office());
  n.run_until_idle();
  CHECK(imported(n, run_of(command, numbered(200, 200))).imported == 200);
  CHECK(n.shared().contexts[n.system().context_named(context).index].active == 0);
  const auto rows = rows_of(n.node(), context);
  REQUIRE(rows.size() == 200);
  for (const auto& row : rows) CHECK(row.row.type().fields.front().get(row.row.data()) == scalar(static_cast<std::int64_t>(row.id)));
}

TEST_CASE("line batch: given a line that asks, then its own actor decides it, and no id is lost") {
  const std::string command = GENERATE("write", "file");
  stepped_node n(declare_office());
  n.run_until_idle();
  auto lines = numbered(20, 20);
  lines[GENERATE(0U, 7U, 19U)].word = "ask";
  CHECK(imported(n, run_of(command, lines)).imported == 20);
  const auto rows = rows_of(n.node(), command == "write" ? "diary" : "slip");
  CHECK((rows.size() == 20 && rows.back().id == 20));
}

TEST_CASE("line batch: given a rejected line, then the lines before it are done, and no later line") {
  stepped_node n(declare_office());
  n.run_until_idle();
  auto lines = numbered(100, 5);
  lines[70].word = "reject";
  const auto first = imported(n, run_of("write", lines));
  CHECK((first.imported == 70 && first.rejected.value().detail == "The page is full."));
  check_diaries(n.node(), numbered(70, 5), {});
  const auto second = imported(n, run_of("write", numbered(100, 5)));
  CHECK((second.skipped == 70 && second.imported == 30));
  check_diaries(n.node(), numbered(100, 5), {});
}

TEST_CASE(
    "line batch: given requests, a copy of the run and restarts in any order, then each line takes effect once, and no request is lost") {
  const auto [first, last] = testing::seeds(60);
  for (auto seed = first; seed <= last; ++seed) {
    CAPTURE(seed);
    testing::rng random(seed);
    stepped_node n(declare_office());
    n.run_until_idle();
    const auto pages = random.one_in(2) ? 12 : 150;
    const auto lines = numbered(300, pages);
    const auto one = start(n.node(), run_of("write", lines)), copy = start(n.node(), run_of("write", lines));
    std::vector<std::pair<entry, std::shared_ptr<stepped_node::pending>>> requests;
    for (int step = 0; step < 400; ++step) {
      if (step > 15 && random.one_in(4)) {
        const entry e{random.between(1, pages), (random.one_in(2) ? "ask" : "put") + std::to_string(step)};
        requests.emplace_back(e, n.send("diary", {}, compose<write>(e)));
      }
      if (seed % 3 == 0 && step == static_cast<int>(seed % 30))
        if (const auto victim = n.shared().directory.partition({0, static_cast<std::uint16_t>(random.below(2))}).get())
          caf::anon_send_exit(victim, caf::exit_reason::kill);
      auto& jobs = n.coordinator().jobs;
      if (jobs.empty() || random.one_in(10)) {
        n.commit();
      } else {
        std::swap(jobs.front(), jobs[random.below(jobs.size())]);
        n.coordinator().run_once();
      }
    }
    n.advance(std::chrono::seconds(10));
    REQUIRE((one->has_value() && copy->has_value()));
    const auto rest = imported(n, run_of("write", lines));
    CHECK(one->value().imported + copy->value().imported + rest.imported == lines.size());
    std::vector<entry> acknowledged;
    for (const auto& [e, sent] : requests)
      if (sent->ok()) acknowledged.push_back(e);
    CHECK(!acknowledged.empty());
    check_diaries(n.node(), lines, acknowledged);
  }
}

TEST_CASE("line batch: given threads that write to the same new keys, then no write is lost") {
  const tests::temporary_directory directory;
  actors::runtime_settings settings;
  settings.threads = 4;
  running_node n(directory.path, declare_office(), settings);
  std::vector<entry> lines, others;
  for (int round = 0; round < 40; ++round) {
    auto batch = numbered(100, 2);
    for (auto& e : batch) e.page += std::int64_t{2} * round;
    const entry other{batch.front().page, "ask" + std::to_string(round)};
    auto request = std::async(std::launch::async, [&] { return n.ask("diary", {}, compose<write>(other)); });
    auto run = run_of("write", batch);
    run.import_id = static_cast<std::uint64_t>(round) + 1;
    for (auto outcome = imported(n, run); outcome.imported + outcome.skipped < batch.size(); outcome = imported(n, run))
      REQUIRE_FALSE(outcome.rejected);
    REQUIRE_FALSE(request.get().rejected);
    lines.insert(lines.end(), batch.begin(), batch.end());
    others.push_back(other);
  }
  check_diaries(*n.node, lines, others);
}

TEST_CASE("line batch: given a rule that never returns, then the lines before it are done, and the next import goes on") {
  const tests::temporary_directory directory;
  process::watchdog::configure({std::chrono::milliseconds(100)});
  running_node n(directory.path, declare_office(), {});
  auto lines = numbered(20, 5);
  lines[10].word = "hang";
  auto outcome = imported(n, run_of("write", lines));
  if (!outcome.rejected) outcome = imported(n, run_of("write", lines));  // the first run has reached its time limit
  CHECK((outcome.imported + outcome.skipped == 10 && outcome.rejected));
  CHECK(n.node->show(operations::list_dead_letters{}).size() == 1);
  CHECK(imported(n, run_of("write", numbered(20, 5))).imported == 10);
  check_diaries(*n.node, numbered(20, 5), {});
  process::watchdog::configure({});
}

}  // namespace crema::line_batch_test
