// Reports of verify and restore on corrupt pages: the location, and which data are recoverable.
#include "storage/integrity/page_damage.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <vector>

#include "recovery/restore/restore.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "tests/storage/kv/lmdb/data_file.hpp"

namespace crema::page_damage_test {

using namespace recovery;
using namespace small;
using crema::tests::temporary_directory;

namespace {

const progress_handler quiet = [](const std::string&, std::uint64_t) {};

struct page_zeroed {
  std::size_t page = 0;
  page_report report;

  std::size_t tables_damaged() const { return static_cast<std::size_t>(std::count(report.damaged.begin(), report.damaged.end(), true)); }
  bool only(table t) const { return report.is_damaged(t) && tables_damaged() == 1; }
};

// The file with one page zeroed, for each page that is in use.
const std::vector<page_zeroed>& all_zeroed() {
  static const auto all = [] {
    std::vector<page_zeroed> found;
    const auto& whole = the_file().bytes;
    for (std::size_t page = 2; page < whole.size() / page_bytes; ++page) {
      if (number_of_page(whole, page) != page) continue;
      const damaged_directory d(with_page_zeroed(whole, page));
      auto report = check_pages(d.file());
      if (!report.sound()) found.push_back({page, std::move(report)});
    }
    return found;
  }();
  return all;
}

// The first case that satisfies `wanted`.
template <class Wanted>
const page_zeroed& some_zeroed(Wanted wanted) {
  const auto at = std::find_if(all_zeroed().begin(), all_zeroed().end(), wanted);
  REQUIRE(at != all_zeroed().end());
  return *at;
}

damaged_directory directory_with(const page_zeroed& z) { return damaged_directory(with_page_zeroed(the_file().bytes, z.page)); }

restore_report restored_from(const damaged_directory& d, const restore_target& target, store& to) {
  lmdb_options to_read;
  to_read.read_only = true;
  const auto from = open_lmdb(d.directory.path, to_read);
  const auto upto = resolve_target(*from, the_system(), target, timestamp{1'000'000'000'000});
  return restore(*from, to, the_system(), the_timeline, upto, quiet);
}

}  // namespace

TEST_CASE("page damage: given a damaged journal, then what lies before the damage can be restored, and anything else is rejected with it") {
  const auto& z = some_zeroed([](const page_zeroed& p) { return p.only(table::journal) && p.report.journal_intact_to > 100; });
  const auto d = directory_with(z);
  const auto& path = d.directory.path;
  const auto last = z.report.journal_intact_to - 1;

  CHECK_NOTHROW(require_readable(path, last));
  const auto to = make_memory_store();
  CHECK(restored_from(d, {last, {}}, *to).last_offset == last);
  CHECK(verify(*to, the_system(), quiet).clean());

  for (const restore_target& target : {restore_target{}, restore_target{last + 1, {}}, restore_target{{}, timestamp{10'000}}})
    CHECK_THROWS_WITH(require_readable(path, target.sequence), Catch::Contains("Page " + std::to_string(z.page) + " of table 'journal'") &&
                                                                   Catch::Contains("--to " + std::to_string(last) + ","));
  CHECK_THAT(report_of(z.report).advice, Catch::Contains("--to " + std::to_string(last)));
}

TEST_CASE("page damage: given a journal or its description that is damaged from the beginning, then another backup is asked for") {
  const auto& begin = some_zeroed([](const page_zeroed& p) { return p.only(table::journal) && p.report.journal_intact_to == 0; });
  const auto& meta = some_zeroed([](const page_zeroed& p) { return p.only(table::meta); });
  const auto& everything = some_zeroed([](const page_zeroed& p) { return p.tables_damaged() == table_count; });
  for (const auto* z : {&begin, &meta, &everything}) {
    const auto d = directory_with(*z);
    INFO("page " << z->page);
    for (const restore_target& target :
         {restore_target{}, restore_target{0, {}}, restore_target{1, {}}, restore_target{{}, timestamp{10'000}}})
      CHECK_THROWS_WITH(require_readable(d.directory.path, target.sequence), Catch::Contains("Restore another backup."));
    CHECK_THAT(report_of(z->report).advice, Catch::Contains("crema recover") && !Catch::Contains("--to"));
  }
}

TEST_CASE("page damage: given any other table that is damaged, then a restore rebuilds it from the journal") {
  for (const auto t : {table::views, table::state, table::index}) {
    const auto& z = some_zeroed([&](const page_zeroed& p) { return p.only(t); });
    const auto d = directory_with(z);
    INFO("page " << z.page);
    CHECK_NOTHROW(require_readable(d.directory.path, {}));
    const auto to = make_memory_store();
    CHECK(restored_from(d, {}, *to).records == cups_in_file + 1);
    CHECK(verify(*to, the_system(), quiet).clean());
    CHECK_THAT(report_of(z.report).advice, Catch::Contains("'crema restore' from this directory rebuilds everything else"));
  }
}

TEST_CASE("page damage: given any page in use that is lost, then the report of verify is not clean and names the page") {
  CHECK(all_zeroed().size() > 100);
  for (const auto& z : all_zeroed()) {
    const auto report = report_of(z.report);
    INFO("page " << z.page);
    CHECK_FALSE(report.clean());
    CHECK_FALSE(report.readable);
    REQUIRE_FALSE(report.faults.empty());
    const auto text = to_text(report), json = to_json(report);
    CHECK(text.find("FAULT: Page " + std::to_string(z.page) + " of ") == 0);  // no statistics: nothing was counted
    CHECK(text.find("clean") == std::string::npos);
    CHECK(text.find("nothing else was checked") != std::string::npos);
    CHECK(json.find("{\"clean\":false,\"readable\":false,") == 0);
    CHECK(json.find("\"faultsTotal\":0") == std::string::npos);
  }
}

TEST_CASE("page damage: a suspect file is rejected with its first fault, unless its pages are intact") {
  CHECK_NOTHROW(require_intact_pages(the_file().directory.path, "It was copied"));
  for (const auto t : {table::journal, table::views}) {
    const auto& z = some_zeroed([&](const page_zeroed& p) { return p.only(t); });
    const auto d = directory_with(z);
    CHECK_THROWS_WITH(require_intact_pages(d.directory.path, "It was copied"),
                      Catch::Contains("It was copied, and it is incomplete. The first of " + std::to_string(z.report.faults_total) +
                                      " faults: Page " + std::to_string(z.page) + " of table"));
  }
}

TEST_CASE("page damage: an intact or missing file passes, and the check is skipped while another process writes") {
  CHECK(inspect_pages(the_file().directory.path)->sound());
  CHECK_NOTHROW(require_readable(the_file().directory.path, {}));
  CHECK_FALSE(inspect_pages("/nonexistent"));
  const damaged_directory empty("");
  CHECK_FALSE(inspect_pages(empty.directory.path));
  CHECK_NOTHROW(require_readable(empty.directory.path, {}));  // the error is reported on opening

  const damaged_directory held(the_file().bytes);
  const directory_lock writer(held.directory.path);
  CHECK_THROWS_AS(inspect_pages(held.directory.path), storage_error);
}

}  // namespace crema::page_damage_test
