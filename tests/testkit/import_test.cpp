// Imports: the lines of a batch, what a node remembers of them, commands for import only, and a simulation that starts from a file.
#include <catch2/catch.hpp>
#include <fstream>
#include <nlohmann/json.hpp>

#include <crema/system_builder.hpp>
#include <crema/testing/simulation.hpp>
#include <crema/testing/test_node.hpp>
#include "core/encoding/json.hpp"
#include "core/import/import_line.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::import_test {

struct sku {
  std::int64_t sku = 0;
  static field_list fields() { return {field<&sku::sku>("sku").mandatory().at_least(1)}; }
};
struct units {
  std::int64_t units = 0;
  static field_list fields() { return {field<&units::units>("units").mandatory().at_least(1).at_most(1000)}; }
};

// Only an import can fill a shelf, so no sale is accepted without one.
struct shelf : state<"shelf", sku, units> {};
struct fill_shelf : command<"fill_shelf", sku, units> {};
struct take_units : command<"take_units", sku, units> {};
struct shelf_changed : event<"ShelfChanged", sku, units> {};

struct sale : state<"sale", sku, units> {};
struct sell : command<"sell", sku, units> {};
struct import_sale : command<"import_sale", sku, units> {};
struct correct_sale : command<"correct_sale", units> {};
struct sold : event<"Sold", sku, units> {};
struct sale_imported : event<"SaleImported", sku, units> {};
struct sale_corrected : event<"SaleCorrected", units> {};

constexpr std::int64_t throwing_units = 666, ignored_units = 777;

inline result<outcome> decide(const shelf& s, const fill_shelf& c, const given&) {
  return record_event<shelf_changed>(c, units{s.units + c.units});
}
inline result<outcome> decide(const shelf& s, const take_units& c, const given&) {
  if (s.units < c.units) return rejection::invalid("units", "The shelf has too few.");
  return record_event<shelf_changed>(c, units{s.units - c.units});
}
inline result<outcome> decide(const sale&, const sell& c, const given& g) {
  if (g.replies.empty()) return ask<take_units>(c);
  return record_event<sold>(c);
}
inline result<outcome> decide(const sale&, const import_sale& c, const given& g) {
  if (g.exists) return rejection::already("sale", "imported");
  if (c.units == throwing_units) throw std::runtime_error("a planted bug");
  if (c.units == ignored_units) return nothing();
  return record_event<sale_imported>(c);
}
inline result<outcome> decide(const sale&, const correct_sale& c, const given&) { return record_event<sale_corrected>(c); }

inline system_declaration declare_with(const std::function<void(system_builder&, context_builder<sale>&)>& more) {
  system_builder s("depot");
  s.context<shelf>("shelf", "shelf", "shelves")
      .handles<fill_shelf, take_units>()
      .records<shelf_changed>()
      .keyed_by<fill_shelf, take_units>([](const auto& c) { return std::to_string(c.sku); })
      .for_import_only<fill_shelf>();
  auto sales = s.context<sale>("sale", "sale", "sales");
  sales.handles<sell, import_sale, correct_sale>()
      .records<sold, sale_imported, sale_corrected>()
      .asks<take_units>()
      .on_create<sell>()
      .on_action<correct_sale>("correct")
      .for_import_only<import_sale>();
  more(s, sales);
  return std::move(s).build();
}
inline system_declaration declare() {
  return declare_with([](auto&, auto&) {});
}

using namespace crema::testing;
using Catch::Contains;
using nlohmann::json;

inline std::string line(const std::string& command, std::int64_t of_sku, std::int64_t count, std::uint64_t id = 0) {
  json whole{{"command", command}, {"fields", {{"sku", of_sku}, {"units", count}}}};
  if (id != 0) whole["id"] = id;
  return dump_json(whole) + "\n";
}

inline http_response post_lines(test_node& node, const std::string& lines, const std::string& rest = "a/lines") {
  return node.request({"POST", "/actuator/imports/" + rest, {{"Content-Type", "application/octet-stream"}}, lines});
}
inline json imported(test_node& node, const std::string& lines, const std::string& rest = "a/lines") {
  const auto response = post_lines(node, lines, rest);
  INFO(response.body);
  REQUIRE(response.status == 200);
  return json_or_throw(response.body);
}
inline json counts(int now, int before) { return {{"imported", now}, {"skipped", before}}; }

inline std::int64_t on_shelves(const system_data& data) {
  std::int64_t sum = 0;
  for (const auto& [id, s] : data.rows<shelf>()) sum += s.units;
  return sum;
}

TEST_CASE("import: given lines that are done, when they come again after a crash and the expiry of keys, then none takes effect twice") {
  test_node node(declare(), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  std::string lines;
  for (int i = 0; i < 300; ++i) lines += line("fill_shelf", 1 + i % 100, 2);
  lines += "\r\n";
  for (int i = 0; i < 20; ++i) lines += line("sell", 1 + i, 6);
  lines += line("import_sale", 1, 1) + line("import_sale", 1, 1) + line("import_sale", 1, ignored_units);
  const std::string across_two_blocks = "a/lines?firstLine=1000";
  CHECK(imported(node, lines, across_two_blocks) == counts(323, 0));
  node.crash_and_restart();
  node.advance(std::chrono::hours(30));
  CHECK(imported(node, lines + line("fill_shelf", 1, 1), across_two_blocks) == counts(1, 323));
  CHECK(on_shelves(node) == 600 - 120 + 1);
  CHECK(node.rows<sale>().size() == 22);
  CHECK(imported(node, line("fill_shelf", 1, 1), "b/lines?firstLine=1000") == counts(1, 0));
  node.verify();
}

TEST_CASE("import: given many lines for one aggregate, then they take effect in the order of the file") {
  test_node node(declare(), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  auto lines = line("import_sale", 1, 1, 7) + line("import_sale", 1, 1, 8);
  for (int i = 1; i <= 20; ++i)
    lines += R"({"command":"correct_sale","id":)" + std::to_string(7 + i % 2) + R"(,"fields":{"units":)" + std::to_string(i) + "}}\n";
  CHECK(imported(node, lines) == counts(22, 0));
  std::map<std::uint64_t, std::int64_t> last;
  for (const auto& e : node.events<sale_corrected>()) CHECK(std::exchange(last[e.id], e.event.units) < e.event.units);
}

TEST_CASE("import: given lines that ask one aggregate, then they reach it in the order of the file, and get their ids in that order") {
  test_node node(declare(), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  auto lines = line("fill_shelf", 1, 1000);
  for (int count = 1; count <= 40; ++count) lines += line("sell", 1, count);
  CHECK(imported(node, lines, "a/lines?firstLine=240") == counts(41, 0));  // the sales go to two shards
  std::int64_t left = 1000, count = 0;
  for (const auto& e : node.events<shelf_changed>()) CHECK(e.event.units == (left -= count++));
  if (node.rows<sale>().rbegin()->first == 40)
    for (const auto& [id, s] : node.rows<sale>()) CHECK(std::cmp_equal(id, s.units));
}

TEST_CASE("import: given another line under an imported number, then it is neither skipped nor imported, whichever shard it belongs to") {
  test_node node(declare(), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  imported(node, line("fill_shelf", 1, 1) + line("fill_shelf", 2, 1));
  for (std::int64_t other = 2; other <= 9; ++other) {
    const auto outcome = imported(node, line("fill_shelf", 1, 1) + line("fill_shelf", other, 5) + line("fill_shelf", 1, 5));
    CHECK((outcome["skipped"] == 1 && outcome["stopped"]["line"] == 2 && outcome["stopped"]["retryable"] == false));
    CHECK_THAT(outcome["stopped"]["detail"].get<std::string>(), Contains("Another line was imported under this name"));
  }
  CHECK(on_shelves(node) == 2);
}

TEST_CASE("import: given a line that a rule rejects, then all earlier lines are done, and the corrected batch completes the rest") {
  test_node node(declare(), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  const auto with = [](std::int64_t count) {
    return line("fill_shelf", 1, 10) + line("sell", 1, 1) + line("sell", 1, count) + line("sell", 1, 2) + line("fill_shelf", 2, 100);
  };
  const auto first = imported(node, with(11));
  CHECK(first["stopped"] == json{{"line", 3}, {"detail", "units: The shelf has too few."}, {"retryable", false}});
  CHECK(on_shelves(node) == 9);
  CHECK(imported(node, with(3)) == counts(3, 2));
  CHECK(on_shelves(node) == 104);
  node.verify();
}

TEST_CASE("import: given a rejected line, when an earlier line still waits for its aggregate, then that line is imported") {
  test_node node(declare());
  imported(node, line("import_sale", 1, 1, 1), "before/lines");
  const auto correct = [](int id, int count) {
    return R"({"command":"correct_sale","id":)" + std::to_string(id) + R"(,"fields":{"units":)" + std::to_string(count) + "}}\n";
  };
  CHECK(imported(node, correct(1, 2) + correct(1, 3) + correct(9, 1) + correct(1, 4))["stopped"]["line"] == 3);
  CHECK(node.row<sale>(1).units == 3);
}

TEST_CASE("import: given a line that cannot be read, then the reason names the field and the fix") {
  const auto [text, reason] = GENERATE(Catch::Generators::table<std::string, std::string>({
      {"{", "The line is not JSON"},
      {"[]", "a line must be an object"},
      {R"({"command":"sel"})", "'sell'"},
      {R"({"command":"take_units"})", "for_import_only"},
      {R"({"command":"sell","sku":1})", "move it into fields"},
      {R"({"command":"sell","fields":[]})", "fields: an object"},
      {R"({"command":"sell","fields":{"sku":1,"units":1001}})", "units"},
      {R"({"command":"sell","id":1})", "id: the node assigns"},
      {R"({"command":"correct_sale"})", "needs the id of its sale"},
      {R"({"command":"import_sale","id":0})", "id: a number from 1"},
      {R"({"command":"import_sale","id":1000000000000000})", "id: a number from 1"},
  }));
  test_node node(declare());
  const auto outcome = imported(node, line("fill_shelf", 1, 1) + text + "\n" + line("fill_shelf", 1, 1));
  CHECK(outcome["stopped"]["line"] == 2);
  CHECK_THAT(outcome["stopped"]["detail"].get<std::string>(), Contains(reason));
  CHECK(on_shelves(node) == 1);
}

TEST_CASE("import: given lines that choose their ids, then new aggregates get higher ids, also after a crash") {
  test_node node(declare(), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  const auto highest = GENERATE(std::uint64_t{502}, std::uint64_t{import_number_max});
  auto lines = line("fill_shelf", 1, 10);
  for (auto id = highest - 2; id <= highest; ++id) lines += line("import_sale", 1, 5, id);
  CHECK(imported(node, lines) == counts(4, 0));
  CHECK(node.row<sale>(highest).units == 5);
  const auto one = compose<sell>(sku{1}, units{1});
  CHECK(node.create(one) > highest);
  node.crash_and_restart();
  CHECK(node.create(one) > highest);
  CHECK_THAT(dump_json(imported(node, line("import_sale", 1, 5, highest), "b/lines")), Contains("has been imported already"));
  CHECK(imported(node, line("fill_shelf", 9, 5, 77), "c/lines")["stopped"]["line"] == 1);  // a key chooses its own id
  node.verify();
}

TEST_CASE("import: given a stopped context, then its line can be sent again") {
  test_node node(declare());
  const auto lines = line("fill_shelf", 1, 1) + line("import_sale", 1, 1);
  node.stop_context("sale");
  const auto stopped = imported(node, lines)["stopped"];
  CHECK(stopped["line"] == 2);
  CHECK(stopped["retryable"] == true);
  node.start_context("sale");
  CHECK(imported(node, lines) == counts(1, 1));
}

TEST_CASE("import: given a line whose rule throws, then only the import can send it again") {
  test_node node(declare());
  CHECK(imported(node, line("import_sale", 1, throwing_units))["stopped"]["retryable"] == false);
  REQUIRE(node.dead_letters().size() == 1);
  CHECK_THAT(node.request("GET", "/actuator/deadletters").body, Contains("may already have retried it"));
  CHECK(imported(node, line("import_sale", 1, 1)) == counts(1, 0));
}

TEST_CASE("import: a batch has a limit, a content type, and needs an operator") {
  test_node node(declare());
  auto longest = line("fill_shelf", 1, 1);
  longest.insert(0, import_batch_bytes_max - longest.size(), ' ');
  CHECK(post_lines(node, " " + longest).status >= 400);
  CHECK(imported(node, longest) == counts(1, 0));
  CHECK(node.request("POST", "/actuator/imports/a/lines", "{}").status == 415);
  for (const std::string query : {"firstLine=0", "firstLine=1000000000000000", "first=1"})
    CHECK(post_lines(node, "\n", "a/lines?" + query).status == 400);
  CHECK(node.request_with(token({"manager"}), "POST", "/actuator/imports/a/lines", "{}").status == 403);
}

TEST_CASE("import: a command for import only is rejected on every other path") {
  test_node node(declare());
  const auto old = compose<import_sale>(sku{1}, units{1});
  CHECK(node.try_create(old).why().kind == rejection_kind::forbidden);
  CHECK(node.try_create(compose<fill_shelf>(sku{1}, units{1})).why().kind == rejection_kind::forbidden);
  imported(node, line("import_sale", 1, 1, 1));
  CHECK_THAT(node.try_send(1, old).why().detail, Contains("'import_sale' is for import only"));

  const auto rejected = Contains("only an import can send");
  CHECK_THROWS_WITH(declare_with([](auto&, context_builder<sale>& c) { c.on_replace<import_sale>(); }), rejected);
  CHECK_THROWS_WITH(declare_with([](auto&, context_builder<sale>& c) { c.asks<fill_shelf>(); }), rejected);
  CHECK_THROWS_WITH(declare_with([](auto&, context_builder<sale>& c) { c.for_import_only<sell>(); }), rejected);
  CHECK_THROWS_WITH(declare_with([](system_builder& s, auto&) { s.whenever<sold>().tell<fill_shelf>(); }), rejected);
  CHECK_THROWS_WITH(declare_with([](auto&, context_builder<sale>& c) { c.for_import_only<fill_shelf>(); }), Contains("does not handle it"));
}

struct lines_file {
  explicit lines_file(const std::string& lines) { std::ofstream(path) << lines; }
  const tests::temporary_directory directory;
  const std::string path = directory.path / "start.jsonl";
};

TEST_CASE("import: given a simulation that starts from a file, then its commands meet those data, and no crash repeats a line") {
  std::string lines;
  for (int i = 0; i < 12; ++i) lines += line("fill_shelf", 1 + i % 4, 100);
  for (int i = 0; i < 6; ++i) lines += line("import_sale", 1, 1, 50 + i);
  for (int i = 0; i < 6; ++i) lines += line("import_sale", 2, 1);
  for (int i = 0; i < 6; ++i) lines += line("sell", 1 + i % 4, 1);
  // Each of these sales empties a shelf that the line before it has filled, so another order would be rejected.
  for (int i = 0; i < 4; ++i) lines += line("fill_shelf", 1000, 10 + i) + line("sell", 1000, 3) + line("sell", 1000, 7 + i);
  const lines_file file(lines);
  simulation run(declare);
  run.starts_from(file.path).values("units", {"1", "2"}).final_check("no unit is lost or made", [](const system_data& end) {
    auto all = on_shelves(end);
    for (const auto& e : end.events<sold>()) all += e.event.units;
    expect_equal(all, 1246);
    std::vector<std::int64_t> history;
    for (const auto& e : end.events<shelf_changed>())
      if (e.event.sku == 1000) history.push_back(e.event.units);
    expect_equal(history == std::vector<std::int64_t>{10, 7, 0, 11, 8, 0, 12, 9, 0, 13, 10, 0}, true);
    expect_equal(end.events<sale_imported>().size(), 12U);
  });
  SECTION("one node") { run.seeds(8); }
  SECTION("three nodes") { run.nodes(3).seeds(4); }
  SECTION("microservices") { run.microservices().seeds(4); }
  const auto report = run.try_run();
  INFO(to_string(report));
  CHECK(report.passed());
}

TEST_CASE("import: given a simulation whose file has a bad line, then it names that line") {
  CHECK_THROWS_WITH(simulation(declare).starts_from(lines_file("\n{}").path), Contains("start.jsonl:2: command"));
  CHECK_THROWS_WITH(simulation(declare).starts_from("/nowhere"), Contains("cannot be opened"));
  const lines_file file(line("sell", 1, 1));
  CHECK_THAT(to_string(simulation(declare).starts_from(file.path).seeds(1).try_run()), Contains("line 1 of the import is rejected"));
}

}  // namespace crema::import_test
