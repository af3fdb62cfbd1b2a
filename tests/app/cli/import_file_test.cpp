// The retries and the progress of `crema import`, in virtual time. tests/contract/test_import.py has the command with a real node.
#include "app/cli/import_file.hpp"

#include <catch2/catch.hpp>
#include <fstream>
#include <sstream>

#include <crema/system_builder.hpp>
#include "testkit/disk/temporary_directory.hpp"
#include "tests/app/cli/canned_node.hpp"

namespace crema::cli::import_file_test {

using namespace std::chrono_literals;
using Catch::Matchers::Contains;

struct units {
  std::int64_t units = 0;
  static field_list fields() { return {field<&units::units>("units")}; }
};
struct shelf : state<"shelf", units> {};
struct fill : command<"fill", units> {};
struct filled : event<"Filled", units> {};
result<outcome> decide(const shelf&, const fill& c, const given&) { return record_event<filled>(c); }

namespace {

std::string ok(const std::string& body) { return canned_node::response("200 OK", body); }
std::string stopped(int imported, int line, bool is_retryable) {
  return ok(R"({"imported":)" + std::to_string(imported) + R"(,"stopped":{"line":)" + std::to_string(line) +
            R"(,"detail":"The reason.","retryable":)" + (is_retryable ? "true" : "false") + "}}");
}
std::string busy(const std::string& status = "503 Service Unavailable") { return canned_node::response(status, R"({"detail":"Busy."})"); }

// An import of a file with so many lines, whose batches get these responses.
struct scripted_import {
  static std::vector<std::string> after_greeting(std::vector<std::string> responses) {
    responses.insert(responses.begin(), {ok(R"({"system":"depot"})"), ok(R"({"blocks":[]})")});
    return responses;
  }
  scripted_import(int lines, std::vector<std::string> responses) : node(after_greeting(std::move(responses))) {
    std::ofstream to(file);
    for (int i = 0; i < lines; ++i) to << R"({"command":"fill"})" << '\n';
  }

  int run() {
    system_builder s("depot");
    s.context<shelf>("shelf", "shelf", "shelves").handles<fill>().records<filled>().on_create<fill>();
    std::vector<system_declaration> systems;
    systems.push_back(std::move(s).build());
    const auto sleep = [this](std::chrono::milliseconds pause) {
      pauses.push_back(pause.count());
      passed += pause;
    };
    const auto now = [this] { return std::chrono::steady_clock::time_point(passed += each_look); };
    return import_file(remote(node.url(), "", out, false), systems, {file}, progress, {now, sleep});
  }

  const crema::tests::temporary_directory directory;
  const std::filesystem::path file = directory.path / "old.jsonl";
  canned_node node;
  std::ostringstream out, progress;
  std::chrono::milliseconds passed{}, each_look{};  // each_look: the time that passes whenever the clock is read
  std::vector<std::int64_t> pauses;
};

}  // namespace

TEST_CASE("import file: given a busy node, then the same batch is repeated after pauses that grow, and shrink again with progress") {
  scripted_import all(3, {busy(), busy("429 Too Many Requests"), stopped(0, 1, true), stopped(1, 2, true), busy(), ok("{}")});
  CHECK(all.run() == 0);
  CHECK(all.pauses == std::vector<std::int64_t>{20, 40, 80, 20, 40});
  CHECK(all.out.str() == "The import 'old.jsonl' is complete. Lines imported: 3.\n");
  const auto requests = all.node.requests();
  CHECK_THAT(requests.at(2), Contains("POST /actuator/imports/old.jsonl/lines?firstLine=1 "));
  CHECK(std::ranges::count(requests, requests.at(2)) == 6);
}

TEST_CASE("import file: given a copy of the import that was faster, then its lines are not counted again") {
  scripted_import all(3, {ok(R"({"imported":1,"skipped":2})")});
  CHECK(all.run() == 0);
  CHECK(all.out.str() == "The import 'old.jsonl' is complete. Lines imported: 1. Lines that were imported before: 2.\n");
}

TEST_CASE("import file: given a lost response, then the only advice is to repeat the command") {
  scripted_import all(3, {""});
  CHECK_THROWS_WITH(all.run(), Contains("Repeat the command to resume") && !Contains("check its effect"));
}

TEST_CASE("import file: given no progress for a minute, then it gives up, and says how to resume") {
  std::vector responses(80, busy());
  const bool has_progress = GENERATE(false, true);
  if (has_progress) responses[30] = stopped(1, 2, true);  // after 48.54 s
  scripted_import all(3, responses);
  CHECK_THROWS_WITH(all.run(), Contains("old.jsonl:1: Busy.\nRepeat the command to resume"));
  CHECK(all.passed == (has_progress ? 48'540ms : 0ms) + 60'540ms);
  CHECK(std::ranges::max(all.pauses) == 2000);
  CHECK_THAT(all.progress.str(), Contains("Trying again: " + all.file.string() + ":1: Busy.\n"));
}

TEST_CASE("import file: given a line that a rule rejects, then it is not repeated") {
  scripted_import all(3, {stopped(1, 2, false)});
  CHECK_THROWS_WITH(all.run(), Contains("old.jsonl:2: The reason.\nAll earlier lines are imported"));
  CHECK(all.pauses.empty());
}

TEST_CASE("import file: given more lines than a batch has, then progress is reported, but only if a second has passed") {
  scripted_import all(4097, {ok("{}"), ok("{}")});
  all.each_look = GENERATE(0ms, 1000ms);
  CHECK(all.run() == 0);
  CHECK_THAT(all.node.requests().at(3), Contains("firstLine=4097 "));
  if (all.each_look == 0ms)
    CHECK(all.progress.str().empty());
  else
    CHECK_THAT(all.progress.str(),
               Contains("Checking: 25 %, about 3 s left.\n") && Contains("Importing: 4096 of 4097 lines, about 0 s left.\n"));
}

}  // namespace crema::cli::import_file_test
