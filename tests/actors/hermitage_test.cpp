// Runs the interleavings of Kleppmann's Hermitage, compares each result with all serial orders, and generates the table in
// docs/explanation/transactions.md. If that table differs, the failure shows the right one.
#include <algorithm>
#include <crema/system_builder.hpp>
#include <fstream>
#include <numeric>
#include <sstream>

#include "tests/actors/stepped_shards.hpp"
#include "tests/support/source_directory.hpp"

namespace crema::hermitage_test {

using namespace std::chrono_literals;
using numbers = std::vector<std::int64_t>;

struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount")}; }
};
/// `verb`: "r" reads a row, "w" writes it, "i" writes the last value read plus 1, "p" counts the rows of at least 30 with a search,
/// "l" does so with a lookup, "a" rejects, "c" commits, and "-" lets one turn pass.
struct instruction {
  std::string verb;
  std::int64_t row = 0, amount = 0;
  static field_list fields() {
    return {field<&instruction::verb>("verb"), field<&instruction::row>("row"), field<&instruction::amount>("amount")};
  }
};
struct operation : facts<instruction> {};
struct script {
  std::vector<operation> operations;
  static field_list fields() { return {field<&script::operations>("operations").items(0, 32)}; }
};
struct results {
  numbers results;
  static field_list fields() { return {field<&results::results>("results").items(0, 32)}; }
};

struct cell : state<"cell", amount> {};
struct write_cell : command<"write_cell", amount> {};
struct read_cell : command<"read_cell"> {};
struct written : event<"Written", amount> {};
struct seen : named<"seen", amount> {};
result<outcome> decide(const cell&, const write_cell& c, const given&) { return record_event<written>(c); }
result<outcome> decide(const cell& s, const read_cell&, const given&) { return nothing().answering<seen>(s); }

/// Each of its commands takes one turn. `echo` carries the result of a lookup into the later rounds.
struct timekeeper : state<"timekeeper"> {};
struct pass_turn : command<"pass_turn"> {};
struct echo : command<"echo", amount> {};
result<outcome> decide(const timekeeper&, const pass_turn&, const given&) { return nothing(); }
result<outcome> decide(const timekeeper&, const echo& c, const given&) { return nothing().answering<seen>(c); }

struct session : state<"session", results> {};
struct run : command<"run", script> {};
struct ran : event<"Ran", results> {};
result<outcome> decide(const session&, const run& c, const given& g) {
  results seen_results;
  for (const auto& s : g.replies_of<seen>()) seen_results.results.push_back(s.amount);
  const auto& next = c.operations.at(g.replies.size());
  const auto is_large = [](const reference_row& r) { return r.state.as<cell>()->amount >= 30; };
  if (next.verb == "r") return ask(read_cell{}).at(next.row);
  if (next.verb == "w") return ask<write_cell>(amount{next.amount}).at(next.row);
  if (next.verb == "i") return ask<write_cell>(amount{seen_results.results.back() + 1}).at(next.row);
  // A repeated search would only return its first result, so each search has an upper bound of its own.
  const auto bound = 1000 + std::ssize(g.replies);
  if (next.verb == "p") return ask<echo>(amount{g.search<cell>().at_least(&cell::amount, 30).at_most(&cell::amount, bound).count()});
  if (next.verb == "l") return ask<echo>(amount{std::ranges::count_if(g.all<cell>(), is_large)});
  if (next.verb == "a") return rejection::conflict("Aborted.");
  if (next.verb == "c") return record_event<ran>(seen_results);
  return ask(pass_turn{});
}

system_declaration declare() {
  system_builder s("hermitage");
  s.context<cell>("cell", "cell", "cells").handles<write_cell, read_cell>().records<written>().is_reference_data().index(&cell::amount);
  s.context<timekeeper>("timekeeper", "timekeeper", "timekeepers").handles<pass_turn, echo>();
  s.context<session>("session", "session", "sessions")
      .handles<run>()
      .records<ran>()
      .asks<write_cell, read_cell, pass_turn, echo>()
      .on_create<run>();
  return std::move(s).build();
}

constexpr std::string_view row_names = "xyzu";
constexpr auto turn = 50ms;
using table_rows = std::map<std::int64_t, std::int64_t>;
const table_rows first_rows{{1, 10}, {2, 20}};

struct execution {
  std::vector<std::optional<numbers>> results;  ///< by transaction; nullopt: it has aborted
  table_rows rows = first_rows;
  friend bool operator==(const execution&, const execution&) = default;
};

/// Turns "w1(x=11) r2(x) c1 c2" into a script for each transaction, in which the operations of the others are turns to let pass.
std::vector<script> scripts_of(const std::string& history) {
  std::vector<script> all(history.find("c3") == std::string::npos ? 2 : 3);
  std::istringstream words(history);
  for (std::string word; words >> word;) {
    instruction own{word.find('+') != std::string::npos ? "i" : word.substr(0, 1)};
    if (word.size() > 2) own.row = static_cast<std::int64_t>(row_names.find(word[3])) + 1;
    if (own.verb == "w") own.amount = std::stoll(word.substr(5));
    for (char number = '1'; auto& s : all) {
      const bool is_own = word[1] == number++;
      if (is_own) s.operations.push_back({{own}});
      if (!is_own || (own.verb != "p" && own.verb != "l")) s.operations.push_back({{instruction{"-"}}});
    }
  }
  return all;
}

bool has_serial_order(const std::vector<script>& scripts, const execution& actual) {
  std::vector<std::size_t> order(scripts.size());
  std::iota(order.begin(), order.end(), 0);
  do {
    execution serial{std::vector<std::optional<numbers>>(scripts.size())};
    for (const auto t : order) {
      auto rows = serial.rows;
      numbers read;
      for (const auto& o : scripts[t].operations) {
        if (o.verb == "r") read.push_back(rows.at(o.row));
        if (o.verb == "w" || o.verb == "i") rows[o.row] = o.verb == "w" ? o.amount : read.back() + 1;
        if (o.verb == "p" || o.verb == "l") read.push_back(std::ranges::count_if(rows, [](const auto& r) { return r.second >= 30; }));
        if (o.verb == "c") std::tie(serial.results[t], serial.rows) = std::pair(read, rows);
      }
    }
    if (serial == actual) return true;
  } while (std::ranges::next_permutation(order).found);
  return false;
}

std::string joined(const std::vector<std::string>& parts, const std::string& separator) {
  std::string text;
  for (const auto& part : parts) text += (text.empty() ? "" : separator) + part;
  return text;
}

/// The last two columns of the table.
std::string run_history(const std::string& history, shard_id shards) {
  actors::runtime_settings settings;
  settings.contexts["timekeeper"].slow_min = settings.contexts["timekeeper"].slow_max = turn;
  testing::stepped_shards system(declare(), settings, shards);
  script setup;
  for (const auto& [row, first] : first_rows) setup.operations.push_back({{instruction{"w", row, first}}});
  setup.operations.push_back({{instruction{"c"}}});
  const auto is_set_up = system[0].send("session", {}, compose<run>(setup));
  system.wait(1s);
  REQUIRE(is_set_up->ok());

  const auto scripts = scripts_of(history);
  std::vector<std::shared_ptr<testing::stepped_node::pending>> sent;
  for (const auto& s : scripts) {
    sent.push_back(system[static_cast<shard_id>(sent.size() % shards)].send("session", {}, compose<run>(s)));
    system.wait(1ms, 1ms);
  }
  system.wait(2s, 5ms);

  execution actual;
  std::vector<std::string> observed, rows;
  for (const auto& one : sent) {
    REQUIRE(one->done());
    const auto name = "T" + std::to_string(actual.results.size() + 1);
    if (!one->ok()) CHECK(one->answer->rejected->detail == "Aborted.");
    const auto& read =
        actual.results.emplace_back(one->ok() ? std::optional(one->answer->resource.row.as<session>()->results) : std::nullopt);
    std::vector<std::string> values;
    for (const auto n : read.value_or(numbers())) values.push_back(std::to_string(n));
    if (!values.empty()) observed.push_back(name + " reads " + joined(values, ", "));
  }
  for (const auto& [id, c] : system.rows<cell>("cell")) actual.rows[static_cast<std::int64_t>(id)] = c.amount;
  for (const auto& [row, last] : actual.rows) rows.push_back(row_names[static_cast<std::size_t>(row - 1)] + ("=" + std::to_string(last)));
  observed.push_back(joined(rows, ", "));
  const bool is_serial = has_serial_order(scripts, actual);
  CHECK(is_serial);
  return joined(observed, "; ") + (is_serial ? " | prevented" : " | **occurs**");
}

TEST_CASE("hermitage: no anomaly occurs, and docs/explanation/transactions.md has the results") {
  const auto shards = GENERATE(shard_id{1}, shard_id{3});
  const std::pair<std::string, std::string> anomalies[] = {
      {"G0, write cycle", "w1(x=11) w2(x=12) w1(y=21) c1 w2(y=22) c2"},
      {"G1a, aborted read", "w1(x=101) r2(x) a1 r2(x) c2"},
      {"G1b, intermediate read", "w1(x=101) r2(x) w1(x=11) c1 r2(x) c2"},
      {"G1c, circular information flow", "w1(x=11) w2(y=22) r1(y) r2(x) c1 c2"},
      {"OTV, observed transaction vanishes", "w1(x=11) w1(y=19) w2(x=12) c1 r3(x) w2(y=18) r3(y) c2 r3(y) r3(x) c3"},
      {"PMP, predicate-many-preceders", "p1 w2(z=30) c2 p1 c1"},
      {"PMP, with a lookup", "l1 w2(z=30) c2 l1 c1"},
      {"G-single, with a predicate", "p1 w2(x=31) w2(y=19) c2 r1(y) p1 c1"},
      {"P4, lost update", "r1(x) r2(x) w1(x+1) w2(x+1) c1 c2"},
      {"G-single, read skew", "r1(x) r2(x) r2(y) w2(x=12) w2(y=18) c2 r1(y) c1"},
      {"G2-item, write skew", "r1(x) r1(y) r2(x) r2(y) w1(x=11) w2(y=21) c1 c2"},
      {"G2, anti-dependency cycle", "p1 p2 w1(z=30) w2(u=42) c1 c2"},
      {"G2, with a lookup", "l1 l2 w1(z=30) w2(u=42) c1 c2"}};
  std::string table = "| anomaly | attempted order | result | |\n| --- | --- | --- | --- |\n";
  for (const auto& [name, history] : anomalies) {
    CAPTURE(shards, name, history);
    table += "| " + name + " | `" + history + "` | " + run_history(history, shards) + " |\n";
  }
  std::ostringstream page;
  page << std::ifstream(source_directory() / "docs/explanation/transactions.md").rdbuf();
  INFO(table);
  CHECK(page.str().find(table + "\n") != std::string::npos);
}

}  // namespace crema::hermitage_test
