// The tamper-evident audit log.
#include "http/identity/audit_log.hpp"

#include <catch2/catch.hpp>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <vector>

#include "testkit/disk/temporary_directory.hpp"

namespace crema::identity::audit_log_test {

namespace {

struct audited {
  const tests::temporary_directory directory;
  const std::filesystem::path file = directory.path / "audit.log";

  void note(int count, unsigned status = 200, std::int64_t at_ms = 1000) const {
    audit_log log(file, [](const audit_entry&) { return true; });
    for (int i = 0; i < count; ++i) REQUIRE(log.note({at_ms, "kim", "10.0.0.1", "POST", "/actuator/x", status, ""}));
  }
  std::vector<std::string> lines() const {
    std::ifstream in(file);
    std::vector<std::string> all;
    for (std::string line; std::getline(in, line);) all.push_back(line);
    return all;
  }
  void write(const std::vector<std::string>& lines) const {
    std::ofstream out(file);
    for (const auto& line : lines) out << line << '\n';
  }
  audit_report verify(const std::string& noted = {}) const { return verify_audit_log(file, noted); }
};

}  // namespace

TEST_CASE("audit: given several runs, then each line follows from the one before it") {
  const audited a;
  a.note(2);
  const auto noted = a.verify().last;
  a.note(3);
  const auto report = a.verify(noted);
  CHECK(report.lines == 5);
  CHECK(report.first_invalid_line == 0);
  CHECK(report.found);
  CHECK_FALSE(a.verify("another").found);
}

TEST_CASE("audit: given a line that was changed, removed, added or moved, then the next one shows it") {
  const audited a;
  a.note(4);
  const auto whole = a.lines();
  auto changed = whole;
  SECTION("changed") { changed[1].replace(changed[1].find("kim"), 3, "lee"); }
  SECTION("removed") { changed.erase(changed.begin() + 1); }
  SECTION("added") { changed.insert(changed.begin() + 2, changed[1]); }
  SECTION("moved") { std::swap(changed[1], changed[2]); }
  SECTION("no JSON") { changed[2] = "x"; }
  a.write(changed);
  CHECK(a.verify().first_invalid_line != 0);
}

TEST_CASE("audit: given lines that are missing at the end, then a digest that was noted shows it") {
  const audited a;
  a.note(4);
  const auto noted = a.verify().last;
  auto shorter = a.lines();
  shorter.pop_back();
  a.write(shorter);
  CHECK(a.verify(noted).first_invalid_line == 0);
  CHECK_FALSE(a.verify(noted).found);
}

TEST_CASE("audit: given a crash in the middle of a line, then the next run continues after the last complete line") {
  const audited a;
  a.note(2);
  std::ofstream(a.file, std::ios::app) << R"({"atMs": 1)";
  a.note(1);
  CHECK(a.verify().lines == 3);
  CHECK(a.verify().first_invalid_line == 0);
}

TEST_CASE("audit: given a flood of denials, then some are only counted, but changes to the node are always logged") {
  const audited a;
  audit_log log(a.file, [left = 60](const audit_entry& e) mutable { return left-- > 0 || e.at_ms > 60'000; });
  const auto note = [&](unsigned status, std::int64_t at_ms) { REQUIRE(log.note({at_ms, "", "10.0.0.1", "GET", "/orders", status, ""})); };
  for (int i = 0; i < 100; ++i) note(i % 2 == 0 ? 401 : 405, 1000);
  CHECK(a.lines().size() == 60);
  note(200, 1000);
  CHECK(nlohmann::json::parse(a.lines().back()).at("rejectionsOmitted") == 40);
  note(401, 61'000);
  CHECK(a.lines().size() == 62);
  CHECK(a.verify().first_invalid_line == 0);
}

}  // namespace crema::identity::audit_log_test
