#include "app/cli/cli.hpp"

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <functional>
#include <nlohmann/json.hpp>
#include <regex>
#include <sstream>
#include <string>
#include <vector>

#include "app/cli/remote.hpp"
#include "app/commands/system_catalog.hpp"
#include "app/drill/drills.hpp"
#include "app/new/new_repository.hpp"
#include "core/base/text/program_name.hpp"
#include "tests/app/cli/canned_node.hpp"
#include "tests/support/environment_variable.hpp"
#include "tests/support/source_directory.hpp"

namespace crema::cli::cli_test {
namespace {

using Catch::Contains;

struct outcome_of_run {
  int code = 0;
  std::string out, err;
};

struct seen {
  std::optional<serve_options> serve;
  std::optional<verify_options> verify;
  std::optional<restore_options> restore;
  std::optional<recover_options> recover;
};

outcome_of_run crema(std::vector<std::string> words, seen* what = nullptr) {
  actions does;
  does.systems = {"cafeteria", "hotel"};
  does.declarations = [] { return std::vector<system_declaration>(); };
  does.version = "crema " CREMA_VERSION;
  if (program_name() == "crema") does.own_commands = {drill_command(), new_repository_command()};
  for (auto& own : does.own_commands) own.run = nullptr;  // no test starts nodes or writes a repository
  does.settings = [](const std::string&) { return config::runtime_settings(); };
  does.serve = [&](const serve_options& o) {
    if (what != nullptr) what->serve = o;
    return 0;
  };
  does.verify = [&](const verify_options& o) {
    if (what != nullptr) what->verify = o;
    return 1;
  };
  does.restore = [&](const restore_options& o) {
    if (what != nullptr) what->restore = o;
    return 0;
  };
  does.recover = [&](const recover_options& o) {
    if (what != nullptr) what->recover = o;
    return o.yes ? 0 : 1;
  };
  std::vector<const char*> argv{"crema"};
  for (const auto& w : words) argv.push_back(w.c_str());
  std::ostringstream out, err;
  const int code = run(static_cast<int>(argv.size()), argv.data(), does, out, err);
  return {code, out.str(), err.str()};
}

struct described_command {
  std::vector<std::string> words;  ///< with a value for each required argument
  std::string help;
};

/// Every command below this one, and itself, as the help lists them.
std::vector<described_command> commands_from(const std::vector<std::string>& path = {}) {
  static const std::regex required(R"(\n  (--\w+)?.* (\S+) REQUIRED)"), name(R"(\n  ([a-z]+) )");
  const auto each = [](const std::string& text, const std::regex& what, const auto& take) {
    std::for_each(std::sregex_iterator(text.begin(), text.end(), what), {}, take);
  };
  const auto with = [](auto words, const std::string& word) {
    words.push_back(word);
    return words;
  };
  std::vector<described_command> all{{path, crema(with(path, "--help")).out}};
  const auto help = all.front().help;
  each(help, required, [&](const std::smatch& found) {
    if (found[1].matched) all.front().words.push_back(found[1]);
    all.front().words.push_back(found[2] == "UINT" ? "1" : "order/1");
  });
  for (auto list = help.find("commands:\n"); list != std::string::npos; list = help.find("commands:\n", list + 1))
    each(help.substr(list, help.find("\n\n", list) - list), name, [&](const std::smatch& found) {
      const auto below = commands_from(with(path, found[1]));
      all.insert(all.end(), below.begin(), below.end());
    });
  return all;
}

TEST_CASE("cli: a flag overrides its environment variable in every command") {
  const environment_variable url("CREMA_URL", "http://127.0.0.1:1"), token("CREMA_TOKEN", "of-the-environment"),
      config("CREMA_CONFIG", "/of-the-environment.json");
  std::size_t asking = 0, reading = 0;
  for (auto [words, help] : commands_from()) {
    CAPTURE(words);
    if (help.find("URL of the launcher's first node") != std::string::npos) {
      if (words.front() == "scale") words.back() = "3";
      CHECK_THAT(crema(words).err, Contains("No launcher of this user has a node at http://127.0.0.1:1."));
      words.insert(words.end(), {"--url", "http://127.0.0.1:2"});
      CHECK_THAT(crema(words).err, Contains("No launcher of this user has a node at http://127.0.0.1:2."));
    } else if (help.find("Env:CREMA_URL") != std::string::npos) {
      ++asking;
      if (help.find("\n  --unknown") != std::string::npos) words.emplace_back("--unknown");  // calls resolve needs a result
      if (words.front() == "forget") words.emplace_back("--list");
      if (words.front() == "import") words.back() = "/proc/self/exe";  // any file that exists
      if (words.back() == "drop" || words.back() == "replay") words.emplace_back("--all");
      CHECK_THAT(crema(words).err, Contains("No crema node responds at http://127.0.0.1:1 "));
      canned_node node("400 Bad Request", "{}");
      words.insert(words.end(), {"--url", node.url(), "--token", "of-the-flag"});
      REQUIRE_THAT(crema(words).err, Contains(node.url() + " answered 400"));
      CHECK_THAT(node.request(), Contains("Bearer of-the-flag"));
    } else if (help.find("Env:CREMA_CONFIG") != std::string::npos) {
      ++reading;
      CHECK_THAT(crema(words).err, Contains("crema: /of-the-environment.json: "));
      words.insert(words.end(), {"--config", "/of-the-flag.json"});
      CHECK_THAT(crema(words).err, Contains("crema: /of-the-flag.json: "));
    }
  }
  CHECK(asking > 15);
  CHECK(reading > 5);
}

TEST_CASE("cli: help shows examples and exits successfully") {
  const auto r = crema({"--help"});
  CHECK(r.code == 0);
  for (const auto* command : {"serve", "context", "events", "verify", "backup", "restore", "deadletters", "fault", "config", "version"})
    CHECK_THAT(r.out, Contains(command));
  CHECK_THAT(r.out, Contains("Examples:"));
  CHECK_THAT(crema({"serve", "--help"}).out, Contains("--listen") && Contains("Examples:"));
  CHECK_THAT(crema({"context", "stop", "--help"}).out, Contains("NAME"));
  for (const auto& [words, help] : commands_from()) {
    CAPTURE(words);
    CHECK((help.find("crema COMMAND --help") != std::string::npos) == words.empty());  // the footer of the command list
  }
}

TEST_CASE("cli: given another program, then its help and errors have its name, and paths stay as they are") {
  set_program_name("tickets");
  const auto help = crema({"restore", "--help"}), wrong = crema({"srve"});
  set_program_name("crema");
  CHECK_THAT(help.out, Contains("\n  tickets restore /var/backups/crema-1 ") && !Contains("crema restore"));
  CHECK(wrong.err == "tickets: srve is not a command; did you mean: tickets serve\n");
}

TEST_CASE("cli: given a program without drills, then drill points to fault injection") {
  set_program_name("tickets");
  const auto r = crema({"drill", "breaker"});
  set_program_name("crema");
  CHECK(r.code == 2);
  CHECK_THAT(r.err, Contains("only for Crema's example systems") && Contains("tickets fault --help"));
}

TEST_CASE("cli: a program has at least one system, and no two of the same name") {
  const declare_system shop = [] {
    system_declaration declared;
    declared.name = "shop";
    return declared;
  };
  using list = std::vector<declare_system>;
  CHECK(commands::system_catalog(list{shop}).find("shop").name == "shop");
  CHECK_THROWS_WITH(commands::system_catalog(list{}), Contains("program.systems is empty"));
  CHECK_THROWS_WITH(commands::system_catalog(list{shop, shop}), Contains("two systems called 'shop'"));
}

TEST_CASE("cli: an invalid command line is a usage error that suggests the closest command") {
  CHECK(crema({}).code == 2);
  const auto r = crema({"srve"});
  CHECK(r.code == 2);
  CHECK(r.err == "crema: srve is not a command; did you mean: crema serve\n");
  CHECK(crema({"context"}).code == 2);
  CHECK(crema({"context", "stop"}).code == 2);
  CHECK(crema({"deadletters", "drop"}).code == 2);
  const auto option = crema({"serve", "--nonsense", "hotel"});
  CHECK(option.code == 2);
  CHECK(option.err == "crema: --nonsense is not an option of crema serve; see crema serve --help\n");
  CHECK(crema({"serve", "--listne=:80"}).err == "crema: --listne is not an option of crema serve; did you mean --listen\n");
  CHECK(crema({"serve", "--port", "80"}).err == "crema: --port is not an option of crema serve; see crema serve --help\n");
  CHECK(crema({"context", "stop", "sale", "--ulr", "x"}).err ==
        "crema: --ulr is not an option of crema context stop; did you mean --url\n");
  CHECK(crema({"serve", "bakery"}).code == 2);
}

/// Splits like a shell, up to the part that belongs to another program.
std::vector<std::string> words_of(const std::string& line) {
  static const std::regex word(R"('[^']*'|"[^"]*"|[^\s'"|>#&`)]+|[|>#&`)])");
  std::vector<std::string> words;
  for (std::sregex_iterator at(line.begin(), line.end(), word), end; at != end; ++at) {
    auto w = at->str();
    if (std::string("|>#&`)").find(w) != std::string::npos) break;
    if (w.front() == '\'' || w.front() == '"') w = w.substr(1, w.size() - 2);
    words.push_back(std::move(w));
  }
  return words;
}

TEST_CASE("cli: every command line in the documentation uses existing commands and options") {
  const environment_variable nowhere("CREMA_URL", "http://127.0.0.1:1");
  const std::regex command(R"((^|[`(]|\$ |-- |; |^ +)crema ([a-z].*))");
  std::size_t commands = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(source_directory() / "docs")) {
    if (entry.path().extension() != ".md" || entry.path().string().find("/adr/") != std::string::npos) continue;
    std::ifstream page(entry.path());
    for (std::string line; std::getline(page, line);)
      for (std::smatch found; std::regex_search(line, found, command); line = found[2]) {
        INFO(entry.path().string() << ": crema " << found[2]);
        try {
          const auto said = crema(words_of(found[2])).err;
          CHECK_THAT(said, !Contains("is not a command") && !Contains("is not an option"));
        } catch (const std::bad_function_call&) {}  // parsed successfully, but the test has no handler for it
        ++commands;
      }
  }
  CHECK(commands > 100);
}

TEST_CASE("cli: serve passes on the system and its settings") {
  seen s;
  CHECK(crema({"serve", "hotel", "--listen", "0.0.0.0:9000", "--data", "/tmp/x", "--set", "log.level=debug", "--set",
               "runtime.askTimeoutMs=100", "--set", "security.insecure=true"},
              &s)
            .code == 0);
  REQUIRE(s.serve);
  CHECK(s.serve->system == "hotel");
  CHECK(s.serve->settings.get_text("http.listen") == "0.0.0.0:9000");
  CHECK(s.serve->settings.origin("http.listen") == "--listen");
  CHECK(s.serve->settings.get_text("data.directory") == "/tmp/x");
  CHECK(s.serve->settings.get_int("runtime.askTimeoutMs") == 100);

  s = {};
  CHECK(crema({"serve", "--set", "log.level=debug", "hotel"}, &s).code == 0);
  REQUIRE(s.serve);
  CHECK(s.serve->system == "hotel");
  CHECK(crema({"serve"}, &s).code == 0);
  CHECK(s.serve->system == "cafeteria");
}

TEST_CASE("cli: an invalid setting gives a one-line error, and nothing starts") {
  seen s;
  const auto r = crema({"serve", "--set", "runtime.askTimeuotMs=1"}, &s);
  CHECK(r.code == 2);
  CHECK(r.err == "crema: --set: runtime.askTimeuotMs is not a setting; the nearest is runtime.askTimeoutMs\n");
  CHECK_FALSE(s.serve);
  CHECK(crema({"serve", "--set", "log.level"}).err == "crema: --set log.level: must be NAME=VALUE\n");
  CHECK_THAT(crema({"serve", "--config", "/nonexistent.json"}).err, Contains("/nonexistent.json: cannot be read"));
}

TEST_CASE("cli: verify, recover and restore pass on their options and return the exit code") {
  seen s;
  CHECK(crema({"verify", "--data", "/tmp/x", "--rebuild-views"}, &s).code == 1);
  REQUIRE(s.verify);
  CHECK(s.verify->rebuild_views);
  CHECK(s.verify->settings.get_text("data.directory") == "/tmp/x");

  CHECK(crema({"recover", "--data", "/tmp/x"}, &s).code == 1);
  REQUIRE(s.recover);
  CHECK((s.recover->shards.empty() && s.recover->from.empty()));
  CHECK(crema({"recover", "--from", "/backup", "--shard", "payment", "--shard", "0", "--earlier-timeline", "--yes"}, &s).code == 0);
  CHECK(s.recover->earlier_timeline);
  CHECK(s.recover->from == "/backup");
  CHECK(s.recover->shards == std::vector<std::string>{"payment", "0"});

  CHECK(crema({"restore", "/backup", "--to", "4711"}, &s).code == 0);
  CHECK(s.restore->to_sequence == 4711U);
  CHECK_FALSE(s.restore->to_time);
  CHECK(s.restore->system.empty());  // the backup names it
  CHECK(crema({"restore", "/backup", "--to", "1970-01-01T00:00:01.500Z", "--system", "hotel"}, &s).code == 0);
  CHECK(s.restore->to_time == timestamp{1500});
  CHECK(s.restore->system == "hotel");
  CHECK(s.restore->backup == "/backup");
  CHECK(crema({"restore", "/backup", "--to", "yesterday"}).code == 2);
  const auto unset = crema({"restore", "/backup", "--to", ""});  // --to "$TIME", and TIME is not set
  CHECK(unset.code == 2);
  CHECK_THAT(unset.err, Catch::Contains("--to is empty; give it a value, or leave it out"));
  CHECK(crema({"restore", "/backup", "--data", ""}).code == 2);
  CHECK(crema({"restore", "", "--to", "4711"}).code == 2);
  CHECK(crema({"verify", "--data="}).code == 2);
  CHECK_FALSE(s.restore->dry_run);
  CHECK(crema({"restore", "/backup", "--to", "4711", "--dry-run"}, &s).code == 0);
  CHECK(s.restore->dry_run);
  CHECK(s.restore->to_sequence == 4711U);
  CHECK_THAT(crema({"restore", "--help"}).out, Contains("--dry-run") && Contains("the last record up to that time"));
  CHECK_THAT(crema({"verify", "--help"}).out, Contains("Exit code 1"));
}

TEST_CASE("cli: config explain prints values with their origin") {
  CHECK_THAT(crema({"config", "explain", "--set", "runtime.askTimeoutMs=100"}).out, Contains("runtime.askTimeoutMs = 100 ms    (--set)"));
  CHECK(nlohmann::json::parse(crema({"config", "explain", "--json"}).out).size() > 50);
  CHECK_THAT(crema({"version"}).out, Contains("crema "));
}

TEST_CASE("cli: supervisors as a tree, in which the healthy ones of a kind are one line") {
  const std::string body = R"({"name":"root","strategy":"one_for_one","intensity":10,"periodMs":10000,"children":[
    {"name":"drink","state":"running","running":false,"active":0,"mailbox":0,"restarts":0,"entityAndChildRestarts":0,"children":[]},
    {"name":"payment","state":"running","running":true,"active":3,"mailbox":1,"restarts":0,"entityAndChildRestarts":2,"children":[
     {"name":"bulkhead","state":"running","restarts":0,"circuit":"OPEN","slots":{"inFlight":3,"maxConcurrent":20,"queued":1},"children":[
      {"name":"partition-0","state":"running","restarts":0},
      {"name":"partition-1","state":"running","restarts":0},
      {"name":"partition-2","state":"restarting","restarts":2,"lastFailure":"a bad\nday"},
      {"name":"partition-3","state":"running","restarts":0}]}]},
    {"name":"timers","state":"running","restarts":0}]})";
  canned_node node("200 OK", body);
  const auto tree = crema({"supervisors", "--url", node.url()});
  CHECK(tree.code == 0);
  CHECK_THAT(node.request(), Catch::Matchers::StartsWith("GET /actuator/supervisors "));
  CHECK(tree.out ==
        "root  one_for_one, escalates after more than 10 restarts in 10000 ms\n"
        "├─ drink  stopped, 0 active\n"
        "├─ payment  running, 3 active, 1 message waits, 2 restarts\n"
        "│  └─ bulkhead  running, circuit OPEN, 3/20 slots in use, 1 queued\n"
        "│     ├─ partition-…  2 running\n"
        "│     ├─ partition-2  restarting, 2 restarts, last failure: a bad day\n"
        "│     └─ partition-3  running\n"
        "└─ timers  running\n");
  const std::string troubled = R"({"name":"root","strategy":"one_for_one","intensity":10,"periodMs":10000,"restartsInPeriod":1,"children":[
    {"name":"payment","state":"running","lifetime":"permanent","running":true,"active":7,"mailbox":0,"restarts":0,"entityAndChildRestarts":2,
     "strategy":"one_for_one","intensity":10,"periodMs":10000,"restartsInPeriod":2,"children":[
      {"name":"partition-0","state":"running","lifetime":"permanent","restarts":0,"active":3},
      {"name":"partition-1","state":"running","lifetime":"permanent","restarts":0,"active":4},
      {"name":"partition-2","state":"restarting","lifetime":"permanent","restarts":2,"backoffMs":40,"active":0,"lastFailure":"killed"}]},
    {"name":"helper","state":"ended","lifetime":"temporary","restarts":0}]})";
  canned_node in_trouble("200 OK", troubled);
  CHECK(crema({"supervisors", "--url", in_trouble.url()}).out ==
        "root  one_for_one, escalates after more than 10 restarts in 10000 ms; restarts in the current period: 1\n"
        "├─ payment  running, 7 active, 2 restarts, 2 of 10 allowed restarts of its children in 10 s\n"
        "│  ├─ partition-…  2 running, 7 active\n"
        "│  └─ partition-2  restarting in 40 ms, 0 active, 2 restarts, last failure: killed\n"
        "└─ helper  ended, temporary\n");
  canned_node again("200 OK", body);
  CHECK_THAT(crema({"supervisors", "--all", "--url", again.url()}).out, Contains("├─ partition-0  running\n") && !Contains("…"));
  canned_node json("200 OK", body);
  CHECK(nlohmann::json::parse(crema({"supervisors", "--json", "--url", json.url()}).out)["children"].size() == 3);
  canned_node other("200 OK", "<html>");
  CHECK_THAT(crema({"supervisors", "--url", other.url()}).err, Contains("is it a Crema node?"));
}

TEST_CASE("cli: actors as a table, with what waits for each context, and each stack once") {
  canned_node node("200 OK", R"json({"more": 412, "actors": [
    {"aggregate": "drink/17", "partition": 3, "node": "n1", "state": "stuck", "mailbox": 351, "oldestAgeMs": 12034, "restarts": 2,
     "step": {"message": "make_drink", "ageMs": 3050}},
    {"aggregate": "order/4", "partition": 0, "node": "n2", "state": "idle", "mailbox": 0, "oldestAgeMs": 0, "restarts": 0}],
    "contexts": [{"name": "order", "waiting": 0, "oldestAgeMs": 0}, {"name": "drink", "waiting": 351, "oldestAgeMs": 12034}],
    "stuck": [{"step": "make_drink of drink/17", "node": "n1", "ageMs": 3050, "abandoned": false, "stack": ["decide()", "run()"]},
              {"step": "make_drink of drink/9", "node": "n1", "ageMs": 15000, "abandoned": true, "stack": ["decide()", "run()"]}]})json");
  const auto all = crema({"actors", "--url", node.url()});
  CHECK(all.code == 0);
  CHECK_THAT(node.request(), Catch::Matchers::StartsWith("GET /actuator/actors "));
  CHECK(all.out ==
        "actor     node  state  mailbox  oldest  step                  restarts\n"
        "drink/17  n1    stuck  351      12.0 s  make_drink for 3.0 s  2\n"
        "order/4   n2    idle   0                                      0\n"
        "… and 412 more\n"
        "\n"
        "drink: 351 messages wait, the oldest for 12.0 s\n"
        "\n"
        "! make_drink of drink/17 on n1 has held a thread for 3.0 s\n"
        "! make_drink of drink/9 on n1 has held a thread for 15 s, and was abandoned\n"
        "    at decide()\n"
        "    at run()\n"
        "\n"
        "To see the first actor's mailbox: crema actors drink/17\n");
  canned_node none("200 OK", R"({"actors": [], "more": 0, "contexts": [], "stuck": []})");
  CHECK(crema({"actors", "drink", "--url", none.url()}).out == "No actor is active.\n");
  CHECK_THAT(none.request(), Catch::Matchers::StartsWith("GET /actuator/actors?context=drink "));
}

TEST_CASE("cli: an actor that waits is shown with the transaction that has locked it") {
  canned_node node("200 OK", R"({"more": 0, "contexts": [], "stuck": [], "actors": [
    {"aggregate": "sale/7", "state": "waiting", "lockedBy": "order/12", "mailbox": 0, "oldestAgeMs": 0, "restarts": 0}]})");
  CHECK_THAT(crema({"actors", "--url", node.url()}).out, Contains("sale/7  waiting for order/12"));
}

TEST_CASE("cli: one actor is shown with its mailbox, and with the way to its state and trace") {
  canned_node node("200 OK", R"({"more": 0, "contexts": [], "stuck": [], "actors": [
    {"aggregate": "drink/17", "state": "queued", "mailbox": 3, "oldestAgeMs": 2000, "restarts": 0, "messages": [
      {"message": "make_drink", "kind": "message", "ageMs": 2000}, {"message": "cancel_drink", "kind": "request", "ageMs": 300}]}]})");
  const auto one = crema({"actors", "drink/17", "--url", node.url()});
  CHECK_THAT(node.request(), Catch::Matchers::StartsWith("GET /actuator/actors?aggregate=drink%2F17 "));
  CHECK_THAT(one.out, Contains("message       kind     age\n"
                               "make_drink    message  2 s\n"
                               "cancel_drink  request  0.3 s\n"
                               "… and 1 more\n"));
  CHECK_THAT(one.out, Contains("Its state: " + node.url() + "/ui/console?aggregate=drink/17\nIts trace: crema trace drink/17\n"));
  canned_node passive("200 OK", R"({"actors": [], "more": 0, "contexts": [], "stuck": []})");
  CHECK_THAT(crema({"actors", "drink/17", "--url", passive.url()}).out, Contains("drink/17 is not active.") && Contains("Its trace"));
}

TEST_CASE("cli: without a node, the operator is told how to start one") {
  const auto r = crema({"context", "list", "--url", "http://127.0.0.1:1"});
  CHECK(r.code == 1);
  CHECK_THAT(r.err, Contains("No crema node responds at http://127.0.0.1:1 (") && Contains("Start one with: crema serve"));
  CHECK(crema({"context", "list", "--url", "ftp://x"}).code == 2);
}

TEST_CASE("cli: given a change whose answer is lost, then the operator is told that it may have been executed") {
  canned_node changed("200 OK", "", 10), asked("200 OK", "", 10);
  CHECK_THAT(crema({"context", "stop", "drink", "--url", changed.url()}).err, Contains("may have been executed"));
  CHECK_THAT(crema({"context", "list", "--url", asked.url()}).err, !Contains("executed"));
  CHECK_THAT(crema({"context", "stop", "drink", "--url", "http://127.0.0.1:1"}).err, !Contains("executed"));
}

TEST_CASE("cli: contexts as a table, or as JSON") {
  const std::string body =
      R"([{"name":"order","state":"running","active":3,"outbox":0},{"name":"payment","state":"stopped","active":0,"outbox":12}])";
  {
    canned_node node("200 OK", body);
    const auto r = crema({"context", "list", "--url", node.url(), "--token", "t0ken"});
    CHECK(r.out == "name     state    active  outbox\norder    running  3       0\npayment  stopped  0       12\n");
    CHECK_THAT(node.request(), Contains("GET /actuator/contexts HTTP/1.1") && Contains("Authorization: Bearer t0ken"));
  }
  canned_node node("200 OK", body);
  CHECK(nlohmann::json::parse(crema({"context", "list", "--json", "--url", node.url()}).out).size() == 2);
}

TEST_CASE("cli: stop, start, dead letters and backup call the actuator endpoints") {
  const auto request_of = [](std::vector<std::string> words) {
    canned_node node("200 OK", "{}");
    words.insert(words.end(), {"--url", node.url() + "/prefix/"});
    CHECK(crema(words).code == 0);
    return node.request();
  };
  CHECK_THAT(request_of({"context", "stop", "drink"}), Contains("POST /prefix/actuator/contexts/drink/stop HTTP/1.1"));
  CHECK_THAT(request_of({"context", "start", "a/b"}), Contains("POST /prefix/actuator/contexts/a%2Fb/start HTTP/1.1"));
  CHECK_THAT(request_of({"deadletters", "replay", "3"}), Contains("POST /prefix/actuator/deadletters/replay?id=3 HTTP/1.1"));
  CHECK_THAT(request_of({"outbox", "drop", "--older-than", "1d", "--dry-run"}),
             Contains("POST /prefix/actuator/outbox/drop?olderThanMs=86400000&dryRun=true HTTP/1.1"));
  CHECK_THAT(request_of({"backup", "/var/x"}), Contains("POST /prefix/actuator/backup HTTP/1.1") && Contains(R"({"directory":"/var/x"})"));
  canned_node copied("200 OK", "{}");
  CHECK(crema({"backup", "/var/x", "--url", copied.url()}).out ==
        "The backup is in /var/x. Restore it with: crema restore /var/x --data NEW_DIRECTORY\n");
  CHECK_THAT(request_of({"events", "--from", "5", "--follow", "--type", "A B"}),
             Contains("GET /prefix/events?from=5&follow=true&type=A%20B HTTP/1.1"));
}

TEST_CASE("cli: the options of a fault map to the node's fields") {
  canned_node node("201 Created", R"({"id": 3, "target": "payment", "kind": "slow"})");
  const auto r = crema({"fault", "add", "payment", "--kind", "slow", "--delay", "400-620", "--for", "30s", "--rate", "0.5", "--note",
                        "a drill", "--token", "t", "--url", node.url()});
  CHECK(r.code == 0);
  CHECK(r.out == "Fault 3 is active: slow at payment. Remove it with: crema fault clear 3\n");
  const auto sent = node.request();
  CHECK_THAT(sent, Contains("POST /actuator/faults ") && Contains("Authorization: Bearer t"));
  CHECK(nlohmann::json::parse(sent.substr(sent.find("\r\n\r\n"))) == nlohmann::json({{"target", "payment"},
                                                                                     {"kind", "slow"},
                                                                                     {"rate", 0.5},
                                                                                     {"durationMs", 30000},
                                                                                     {"delayMinMs", 400},
                                                                                     {"delayMaxMs", 620},
                                                                                     {"note", "a drill"}}));
  canned_node back("201 Created", R"({"id": 4})");
  CHECK(crema({"fault", "add", "node", "--kind", "jump", "--by=-90s", "--url", back.url()}).code == 0);
  CHECK_THAT(back.request(), Contains("\"byMs\":-90000"));
}

TEST_CASE("cli: faults are listed as a table, and cleared one by one or all") {
  canned_node listing("200 OK", R"([{"id":1,"target":"order->payment","kind":"drop","fired":7,"rate":0.1,"state":"on","seed":5}])");
  const auto r = crema({"fault", "list", "--url", listing.url()});
  CHECK_THAT(r.out, Contains("id") && Contains("order->payment") && Contains("fired"));
  canned_node none("200 OK", "[]");
  CHECK(crema({"fault", "list", "--url", none.url()}).out == "There are no faults.\n");
  canned_node one("204 No Content", "");
  CHECK(crema({"fault", "clear", "3", "--url", one.url()}).out == "Fault 3 is removed.\n");
  CHECK_THAT(one.request(), Contains("DELETE /actuator/faults/3 "));
  canned_node all("200 OK", R"({"removed":2})");
  CHECK(crema({"fault", "clear", "--url", all.url()}).out == "No faults are left.\n");
  CHECK_THAT(all.request(), Contains("DELETE /actuator/faults "));
}

TEST_CASE("cli: invalid fault options are a usage error that shows the fix") {
  CHECK(crema({"fault", "add", "payment"}).code == usage);
  const auto unit = crema({"fault", "add", "payment", "--kind", "hang", "--for", "30"});
  CHECK(unit.code == usage);
  CHECK_THAT(unit.err, Contains("--for 30") && Contains("30s"));
  const auto range = crema({"fault", "add", "payment", "--kind", "slow", "--delay", "4oo"});
  CHECK(range.code == usage);
  CHECK_THAT(range.err, Contains("--delay 4oo") && Contains("400-620"));
  CHECK_THAT(crema({"fault", "add", "--help"}).out, Contains("SENDER->RECEIVER") && Contains("Examples:") && !Contains("{other}"));
  canned_node disabled("404 Not Found", R"({"detail":"Faults are not enabled on this node."})");
  CHECK_THAT(crema({"fault", "list", "--url", disabled.url()}).err, Contains("not enabled"));
}

TEST_CASE("cli: given a redirect with a body, then only the final response is used") {
  const auto redirected = [](std::vector<std::string> words, const std::string& status, const std::string& body) {
    const canned_node node(status, body);
    const canned_node proxy("307 Temporary Redirect\r\nLocation: " + node.url() + "/", "<html>Moved</html>");
    words.insert(words.end(), {"--url", proxy.url()});
    return crema(words);
  };
  CHECK(redirected({"context", "list"}, "200 OK", R"([{"name":"order"}])").out == "name\norder\n");
  CHECK(redirected({"context", "stop", "order", "--json"}, "200 OK", "").out == "{}\n");
  CHECK_THAT(redirected({"context", "stop", "coffee"}, "404 Not Found", R"({"detail":"There is no context coffee."})").err,
             Contains("answered 404: There is no context coffee."));
}

TEST_CASE("cli: a rejection is printed with the node's message") {
  canned_node node("404 Not Found", R"({"title":"Not Found","status":404,"detail":"There is no context coffee."})");
  const auto r = crema({"context", "stop", "coffee", "--url", node.url()});
  CHECK(r.code == 1);
  CHECK(r.err == "crema: " + node.url() + " answered 404: There is no context coffee.\n");
}

TEST_CASE("cli: events are printed one per line, without terminal control characters") {
  const std::string body =
      "{\"eventType\":\"Ordered\",\"timestamp\":\"20210119130159\",\"offset\":7,\"context\":\"order\",\"traceId\":\"x\",\"productName\":"
      "\"a\\u001b[2Jb\",\"qty\":2}\n\n"
      "{\"eventType\":\"Made\",\"timestamp\":\"20210119130200\",\"offset\":8,\"context\":\"drink\"}";
  {
    canned_node node("200 OK", body);
    CHECK(crema({"events", "--url", node.url()}).out ==
          "7  2021-01-19 13:01:59  order  Ordered  productName=a\\u001b[2Jb  qty=2\n8  2021-01-19 13:02:00  drink  Made\n");
  }
  canned_node cut("200 OK", body.substr(0, body.find('\n') + 1), 1000);
  const auto r = crema({"events", "--url", cut.url()});
  CHECK(r.code == 1);
  CHECK_THAT(r.err, Contains("closed before the response was complete") && Contains("Continue with --from 8"));
  canned_node known("200 OK\r\ncrema-timeline: 00000000000feed1", body.substr(0, body.find('\n') + 1), 1000);
  CHECK_THAT(crema({"events", "--url", known.url()}).err, Contains("Continue with --from 00000000000feed1-8"));
  canned_node asked("410 Gone", R"({"detail": "It is of another timeline."})");
  const auto gone = crema({"events", "--from", "00000000000feed1-8", "--url", asked.url()});
  CHECK(gone.code == 1);
  CHECK_THAT(gone.err, Contains("answered 410: It is of another timeline."));
  CHECK_THAT(asked.request(), Contains("GET /events?from=00000000000feed1-8 HTTP/1.1"));
}

TEST_CASE("cli: events go on without a missing shard and say so, but JSON keeps its order") {
  const std::string body =
      "{\"missingShards\":[1],\"detail\":\"Shard 1 is unavailable.\"}\n"
      "{\"eventType\":\"Made\",\"timestamp\":\"20210119130200\",\"offset\":8,\"context\":\"drink\",\"_next\":\"9,1:4\"}\n";
  canned_node node("200 OK", body);
  const auto r = crema({"events", "--url", node.url()});
  CHECK(r.code == 1);
  CHECK(r.out == "8  2021-01-19 13:02:00  drink  Made\n");
  CHECK_THAT(r.err, Contains("Shard 1 is unavailable.") &&
                        Contains("The result is incomplete, because some shards are unavailable. Continue with --from 9,1:4"));
  CHECK_THAT(node.request(), Contains("Prefer: partial"));
  for (const std::string from : {"9", "9,1:4"}) {
    canned_node asked("200 OK", "");
    CHECK(crema({"events", "--json", "--from", from, "--url", asked.url()}).code == 0);
    CHECK((asked.request().find("Prefer: partial") != std::string::npos) == (from != "9"));
  }
}

TEST_CASE("cli: events that may lack a transaction are reported as incomplete") {
  canned_node node("200 OK\r\nCrema-Pending-Shards: 2", "");
  const auto r = crema({"events", "--url", node.url()});
  CHECK(r.code == 1);
  CHECK_THAT(r.err, Contains("may be left out until these shards answer: 2") && Contains("The result is incomplete"));
}

TEST_CASE("cli: pending messages are grouped by reason, with advice for the first") {
  canned_node node("200 OK", R"({"more": 11900, "messages": [
    {"id": "1-1", "from": "payment/1", "to": "drink/1", "message": "make_drink",
     "state": "failing", "tries": 3, "nextTryInMs": 3200,
     "since": "2021-01-19T13:01:59.000Z", "lastError": "it threw, and what it said about that is too long for the lines of a terminal"},
    {"id": "2-1", "from": "payment/2", "to": "drink/2", "message": "make_drink",
     "state": "context stopped", "since": "2021-01-19T13:02:00.000Z"},
    {"id": "3-1", "from": "payment/3", "to": "drink/3", "message": "make_drink",
     "state": "context stopped", "since": "2021-01-19T13:02:01.000Z"}]})");
  const auto r = crema({"outbox", "--context", "drink", "--url", node.url()});
  CHECK_THAT(node.request(), Contains("GET /actuator/outbox?context=drink HTTP/1.1"));
  CHECK(r.out ==
        "failed 3 times, next try in 3.2 s: it threw, and what it said about that is too long for the lines …\n"
        "  2021-01-19 13:01:59  payment/1 -> drink/1  make_drink  1-1\n"
        "drink is stopped; start it: crema context start drink\n"
        "  2021-01-19 13:02:00  payment/2 -> drink/2  make_drink  2-1\n"
        "  2021-01-19 13:02:01  payment/3 -> drink/3  make_drink  3-1\n"
        "… and 11900 more\n"
        "\n"
        "Fix the cause, and the next attempt succeeds. Trace the first entry: crema trace payment/1\n");
  canned_node none("200 OK", R"({"more": 0, "messages": []})");
  CHECK(crema({"outbox", "--url", none.url()}).out == "No messages are waiting. Failed messages: crema deadletters list\n");
}

TEST_CASE("cli: locks are grouped by reason, with their transactions and waiters") {
  const std::string body = R"({"more": 0, "locks": [
    {"aggregate": "payment/11", "coordinator": "order/11", "coordinatorShard": 2, "state": "waiting for another shard", "waiting": 3,
     "oldestWaiter": "order/14", "since": "2021-01-19T13:01:59.000Z"},
    {"aggregate": "sale/7", "coordinator": "order/12", "state": "transaction in progress", "waiting": 0, "since": "2021-01-19T13:02:00.000Z"}]})";
  canned_node node("200 OK", body);
  const auto r = crema({"locks", "--url", node.url()});
  CHECK_THAT(node.request(), Contains("GET /actuator/locks HTTP/1.1"));
  CHECK(r.out ==
        "waits for the commit decision of its transaction's coordinator in shard 2\n"
        "  2021-01-19 13:01:59  payment/11 locked by order/11; 3 messages wait, the oldest from the transaction of order/14\n"
        "locked by a transaction that is still in progress\n"
        "  2021-01-19 13:02:00  sale/7 locked by order/12\n"
        "\n"
        "Check again in a minute: entries that remain are stuck. Trace the first entry: crema trace payment/11\n");
  canned_node json("200 OK", body);
  CHECK(nlohmann::json::parse(crema({"locks", "--json", "--url", json.url()}).out)["locks"].size() == 2);
  canned_node other("200 OK", "[]");
  CHECK(crema({"locks", "--url", other.url()}).out == "No aggregate is locked. Waiting messages: crema outbox\n");
}

TEST_CASE("cli: invariants are listed with both sides and their differences, and a violated invariant fails the command") {
  const std::string body = R"({"status": "violated", "behind": 3, "invariants": [
    {"name": "payments", "says": "Each order has its payment.", "status": "satisfied", "left": {"name": "orders", "sum": 12},
     "right": {"name": "payments", "sum": 12}, "open": 0, "violated": 0, "differences": []},
    {"name": "drinks", "says": "Each order has its drink.", "status": "violated", "left": {"name": "orders", "sum": 12},
     "right": {"name": "drinks", "sum": 10}, "open": 3, "violated": 1, "groups": 2, "differences": [
       {"of": "order/7", "left": 1, "right": 0, "since": "2021-01-19T13:01:59.000Z", "status": "violated"}]}]})";
  canned_node node("200 OK", body);
  const auto r = crema({"invariants", "--url", node.url()});
  CHECK_THAT(node.request(), Contains("GET /actuator/invariants HTTP/1.1"));
  CHECK(r.code == 1);
  CHECK(r.out ==
        "invariant  status     left       right\n"
        "payments   satisfied  orders 12  payments 12\n"
        "drinks     violated   orders 12  drinks 10\n"
        "\n"
        "Each order has its drink.\n"
        "  2021-01-19 13:01:59  violated  order/7: orders 1 above drinks\n"
        "  … and 2 more\n"
        "  … and more in 2 groups of 1,024 ids\n"
        "\n"
        "Not counted yet: 3 events\n"
        "\n"
        "Trace the first entry: crema trace order/7. Waiting messages: crema outbox\n");
  canned_node json("200 OK", body);
  CHECK(crema({"invariants", "--json", "--url", json.url()}).code == 1);
  canned_node none("200 OK", R"({"status": "satisfied", "invariants": []})");
  const auto nothing = crema({"invariants", "--url", none.url()});
  CHECK(nothing.code == 0);
  CHECK(nothing.out == "This system has no invariants.\n");
  canned_node odd("200 OK", R"([{"invariants": 7}])");
  CHECK(crema({"invariants", "--url", odd.url()}).code == 0);
}

TEST_CASE("cli: a pending entry of an invariant shows its difference, and may wait for a person") {
  canned_node node("200 OK", R"({"status": "pending", "invariants": [{"left": {"name": "takings"}, "right": {"name": "provider"},
    "differences": [{"of": "checkout/7", "left": 200, "right": 1200, "status": "pending"}]}]})");
  CHECK_THAT(crema({"invariants", "--url", node.url()}).out,
             Contains("checkout/7: provider 1000 above takings\n") && Contains("a person must resolve"));
}

TEST_CASE("cli: a 401 names the credential that the command needs") {
  canned_node actuator("401 Unauthorized", "{}");
  CHECK_THAT(crema({"invariants", "--url", actuator.url()}).err, Contains("http.managementToken"));

  canned_node resource("401 Unauthorized", "{}");
  module_command command{};
  command.run = [](const module_command::context& x) {
    x.ask_node({"GET", "/paymentAccounts"});
    return 0;
  };
  std::ostringstream out;
  const remote node(resource.url(), "wrong", out, false);
  CHECK_THROWS_WITH(run_module_command(node, command, {}), Contains("a manager's token") && !Contains("managementToken"));
}

TEST_CASE("cli: cluster status shows the leader, and why a node is unreachable") {
  const std::string body = R"({"status": "UP", "cluster": "crema", "node": "n2", "leader": "n1", "term": 3, "nodes": [
    {"node": "n1", "address": "10.0.0.1:7000", "role": "leader", "connection": "UP", "connectionSinceMs": 12000},
    {"node": "n2", "address": "10.0.0.2:7000", "role": "follower"},
    {"node": "n3", "address": "10.0.0.3:7000", "role": "follower", "connection": "DOWN", "connectionSinceMs": 500, "lastError": "Connection refused"}]})";
  canned_node node("200 OK", body);
  const auto out = crema({"cluster", "status", "--url", node.url()}).out;
  CHECK_THAT(node.request(), Contains("GET /actuator/cluster HTTP/1.1"));
  CHECK_THAT(out, Contains("Cluster crema, led by n1 in term 3\n") && Contains("up for 12 s") && Contains("(asked)") &&
                      Contains("DOWN for 0.5 s: Connection refused"));
  canned_node alone("200 OK", R"({"node": "n2", "leader": "", "problems": ["There is no leader: wait."], "nodes": []})");
  CHECK_THAT(crema({"cluster", "status", "--url", alone.url()}).out, Catch::Matchers::StartsWith("There is no leader: wait.\n"));
}

TEST_CASE("cli: the flags of a cluster node become its settings") {
  seen s;
  CHECK(crema({"serve", "--node", "n2", "--cluster-listen", "10.0.0.2:7000", "--join", "10.0.0.1:7000", "--join", "10.0.0.3:7000"}, &s)
            .code == 0);
  REQUIRE(s.serve);
  CHECK(s.serve->settings.get_text("cluster.node") == "n2");
  CHECK_THAT(crema({"certs", "dir", "../n2"}).err, Contains("../n2 is neither a host name nor an address"));
  CHECK(s.serve->settings.get_text("cluster.listen") == "10.0.0.2:7000");
  CHECK(s.serve->settings.get_list("cluster.join") == std::vector<std::string>{"10.0.0.1:7000", "10.0.0.3:7000"});
}

TEST_CASE("cli: the dead letter list shows which can be replayed, and why others cannot") {
  canned_node node("200 OK", R"([{"id": 3, "context": "payment", "aggregate": 11, "kind": "ask", "message": "approve_payment",
    "state": "given up", "error": "it threw", "attempts": 5, "at": "2021-01-19T13:01:59Z", "reason": "it is an ask."}])");
  CHECK_THAT(crema({"deadletters", "list", "--url", node.url()}).out,
             Contains("approve_payment") && Contains("given up") && Contains("it threw") && Contains("it is an ask."));
}

TEST_CASE("cli: the dead letter list has the first line of a crash report, and all of it for a letter that is chosen by id") {
  const std::string body =
      R"json([{"id": 3, "error": "The process died.\n  at decide()\n  at run()"}, {"id": 4, "error": "it threw"}])json";
  canned_node node("200 OK", body);
  const std::string table = "id  error\n3   The process died.\n4   it threw\n\n";
  CHECK(crema({"deadletters", "list", "--url", node.url()}).out ==
        table + "Some errors are shortened. To see a whole error: crema deadletters list 3\n");
  canned_node again("200 OK", body);
  CHECK(crema({"deadletters", "list", "3", "4", "--url", again.url()}).out ==
        table + "Dead letter 3: The process died.\n  at decide()\n  at run()\n");
}

TEST_CASE("cli: a server that is not Crema is detected") {
  canned_node node("200 OK", "<html>");
  CHECK_THAT(crema({"deadletters", "list", "--url", node.url()}).err, Contains("is it a Crema node?"));
}

TEST_CASE("cli: an empty dead letter list is reported as empty") {
  canned_node node("200 OK", R"({"deadLetters": []})");
  CHECK(crema({"deadletters", "list", "--url", node.url()}).out == "There are no dead letters.\n");
}

}  // namespace
}  // namespace crema::cli::cli_test
