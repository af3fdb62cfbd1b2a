// Implements the public class `simulation`. It generates a workload from the declaration, runs the workload with each seed
// (sim/simulation.hpp), and shrinks the first run that fails.
#include <crema/testing/simulation.hpp>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <iterator>
#include <numeric>
#include <set>
#include <utility>

#include "config/text_formats.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/json.hpp"
#include "core/import/import_line.hpp"
#include "testkit/checked_settings.hpp"
#include "testkit/replay.hpp"
#include "testkit/seeds.hpp"
#include "testkit/sim/data_at_end.hpp"
#include "testkit/sim/layout_comparison.hpp"
#include "testkit/sim/operation_generator.hpp"
#include "testkit/sim/shrink.hpp"
#include "testkit/sim/simulation.hpp"

namespace crema::testing {

namespace {

constexpr std::uint64_t twice_one_in = 10;  // one in this many seeds runs twice, to check that runs are deterministic
constexpr int shrinking_runs_max = 200;     // a count and not a time limit, so that every machine prints the same report

// Any four consecutive seeds cover all combinations of one or three shards, with and without tokens.
shard_id shards_of_seed(std::uint64_t seed) { return seed % 2 == 0 ? 3 : 1; }
bool uses_tokens(std::uint64_t seed) { return seed % 4 >= 2; }

struct simulation_options {
  std::function<system_declaration()> declare;
  std::uint64_t seeds = 50;
  std::size_t nodes = 1;
  bool splits = false;
  std::string replay, currency, imported;
  std::map<std::string, std::vector<setting_value>> settings;
  sim::chosen_values values;
  std::chrono::milliseconds timers_run_for = std::chrono::days(400);
  std::vector<std::pair<std::string, std::function<void(const system_data&)>>> final_checks;
  std::set<std::string, std::less<>> exempt;
  fake_services::factories services;
};

// Mutes the log within a scope, because injected faults cause thousands of warnings.
class muted_log {
 public:
  explicit muted_log(bool muted) : before_(telemetry::mute_log(muted)) {}
  ~muted_log() { telemetry::mute_log(before_); }
  muted_log(const muted_log&) = delete;
  muted_log& operator=(const muted_log&) = delete;

 private:
  bool before_;
};

bool has_field_named(const field_list& fields, std::string_view name) {
  return std::ranges::any_of(fields, [&](const auto& f) { return !f.hidden && (f.name == name || has_field_named(f.parts, name)); });
}

void check_node_count(std::size_t nodes) {
  if (nodes != 1 && nodes != 3 && nodes != 5) throw failure("A simulation has 1, 3 or 5 nodes, not " + std::to_string(nodes) + ".");
}

std::string request_line(const sim::request_record& a) {
  auto line = std::string(http::name_of(a.verb)) + " " + a.path + (a.body.is_null() ? "" : " " + dump_json(a.body));
  if (!a.role.empty()) line += " as " + a.role;
  line += a.sent > 1 ? " (sent " + std::to_string(a.sent) + " times) -> " : " -> ";
  if (a.granted) return line + std::to_string(a.granted->status) + (a.granted->location.empty() ? "" : " " + a.granted->location);
  return line + (a.last_status == 0 ? "no answer" : std::to_string(a.last_status) + " " + a.last_problem);
}

// Whether the context is in use with the default settings, or with any one of the values that the test has given for a setting.
bool is_ever_used(const context_declaration& c, const system_declaration& system, const simulation_options& options) {
  std::vector<system_settings> variants(1);
  for (const auto& setting : system.settings) variants.front()[setting.name] = setting.default_value;
  for (const auto& [name, one_of] : options.settings)
    for (const auto& is : one_of) variants.emplace_back(variants.front())[name] = is;
  return std::ranges::any_of(variants, [&](const auto& settings) { return c.is_used(settings); });
}

// Returns the declaration without the HTTP verbs of unused contexts, because their commands could never be accepted.
system_declaration system_in_use(const simulation_options& options) {
  auto system = options.declare();
  for (const auto& [name, one_of] : options.settings)
    for (const auto& is : one_of) check_setting(system, name, is);
  for (auto& c : system.contexts)
    if (c.resource && !is_ever_used(c, system, options)) c.resource->verbs.clear();
  return system;
}

class generated_campaign {
 public:
  explicit generated_campaign(const simulation_options& options) : options_(options), system_(system_in_use(options)) {
    std::vector<const record_type*> commands;
    for (const auto& c : system_.contexts)
      if (c.resource)
        for (const auto& v : c.resource->verbs) commands.push_back(v.command);
    for (const auto* command : commands) report_.commands[std::string(command->name)];
    for (const auto& [name, one_of] : options.values)
      if (std::ranges::none_of(commands, [&name = name](const auto* c) { return has_field_named(c->fields, name); }))
        throw failure("values(): no command that a client can send has a field '" + name + "'. Use the name that it has in JSON.");
  }

  simulation_report go() && {
    if (report_.commands.empty()) {
      report_.violations.emplace_back(
          "no command has an HTTP verb or an action, so there is nothing to send; declare a verb, for example with on_create");
      return std::move(report_);
    }
    const char* const asked = std::getenv("CREMA_REPLAY");  // NOLINT(concurrency-mt-unsafe): one thread
    if (const std::string text = asked != nullptr ? asked : options_.replay; !text.empty())
      repeat(text);
    else
      run_seeds();
    return std::move(report_);
  }

 private:
  void repeat(const std::string& text) {
    sim::replay r;
    try {
      r = sim::parse_replay(text);
    } catch (const std::invalid_argument& e) { throw failure("The run '" + text + "' cannot be repeated: " + e.what() + "."); }
    check_node_count(r.nodes);
    const muted_log quiet(std::getenv("CREMA_LOG") == nullptr);  // NOLINT(concurrency-mt-unsafe)
    if (!run_and_count(r).found.none()) describe(r);
  }

  void run_seeds() {
    const muted_log quiet(true);
    const auto [first, last] = seeds(options_.seeds);
    for (auto seed = first; seed <= last; ++seed) {
      sim::replay r{
          seed, options_.nodes, {}, sim::with_skips_to_timers(sim::faults_of(seed, sim::place_of_seed(seed, options_.nodes)), seed)};
      if (!options_.services.empty()) r.faults = sim::with_service_faults(std::move(r.faults), seed);
      const auto result = run_and_count(r);
      if (!result.found.none()) {
        describe(smallest(r));
        if (report_.passed()) report_.violations = result.found.all();  // the failure did not recur
        return;
      }
      if ((seed - first) % twice_one_in == 0 && run(r).hash != result.hash) {
        report_.seed = seed;
        report_.violations.emplace_back(
            "the same run gave different events or responses when it was repeated: a rule is not deterministic, because it reads a clock, "
            "a random number or a variable that persists between calls");
        return;
      }
    }
    for (const auto& c : system_.contexts)
      for (const auto& e : c.events)
        if (!recorded_.contains(e.type) && is_ever_used(c, system_, options_)) report_.events_never_recorded.emplace_back(e.type->name);
    require_accepted_commands();
  }

  void require_accepted_commands() {
    for (const auto& [name, count] : report_.commands)
      if (count.accepted == 0 && !options_.exempt.contains(name))
        report_.violations.push_back(name +
                                     " was never accepted, so its rule is untested. Give its fields examples with with_example(), choose "
                                     "their values with values(), run more seeds, or exempt the command with may_never_accept().");
    if (report_.passed() && std::ranges::none_of(report_.commands, [](const auto& c) { return c.second.accepted > 0; }))
      report_.violations.emplace_back("no command was accepted, so nothing was tested");
  }

  sim::workload workload_for(const sim::replay& r) const {
    sim::workload s;
    s.system = system_.name;
    s.declare = [this] {
      auto system = options_.declare();
      system.formats = config::built_in_formats();
      return system;
    };
    s.configure_system = [this](system_settings& settings, rng& random) {
      for (const auto& [name, one_of] : options_.settings) settings[name] = one_of[random.below(one_of.size())];
    };
    s.next = sim::operation_generator(system_, options_.values, options_.currency, r.seed, r.commands);
    s.check = [this](const sim::final_state& end, sim::violations& found) {
      for (const auto& [name, check] : options_.final_checks) {
        try {
          check(sim::data_at_end(end));
        } catch (const std::exception& e) { found.add("the final check '", name, "' fails: ", e.what()); }
      }
    };
    s.timers_run_for = options_.timers_run_for;
    s.rejection_may_be_one_event = true;
    s.services = options_.services;
    s.follows_links = true;
    s.imported = options_.imported;
    s.uses_tokens = uses_tokens(r.seed);
    return s;
  }

  sim::run_result run(const sim::replay& r, std::function<void(const sim::final_state&)> show = {}) const {
    sim::run_plan plan{r.seed, r.faults, {}, sim::place_of_seed(r.seed, r.nodes) == sim::place::on_files, r.nodes};
    plan.shards = shards_of_seed(r.seed);
    plan.show = std::move(show);
    plan.splits = options_.splits;
    auto compared = compare(r);
    if (compared.found.none()) return sim::run(workload_for(r), plan);
    sim::run_result result;
    result.found = std::move(compared.found);
    result.requests = compared.operations;
    return result;
  }

  sim::layout_comparison compare(const sim::replay& r) const {
    return options_.splits ? sim::compare_layouts(workload_for(r), r.seed) : sim::layout_comparison();
  }

  sim::run_result run_and_count(const sim::replay& r) {
    auto result = run(r, [this](const sim::final_state& end) {
      for (const auto& a : end.requests)
        if (a.command != nullptr) count(a);
      for (const auto& record : end.journal)
        for (const auto& e : record.events) recorded_.insert(&e.type());
    });
    ++report_.runs;
    ++report_.runs_by_shards[shards_of_seed(r.seed)];
    report_.nodes = r.nodes;
    report_.is_split = options_.splits;
    for (const auto& [between, asks] : result.cross_shard_asks) report_.cross_shard_asks[between] += asks;
    for (const auto& [ask, times] : result.conflicts) report_.conflicts[ask] += times;
    report_.faults += result.fired_faults.size();
    for (const auto& [what, times] : result.cases) report_.cases[what] += times;
    return result;
  }

  void count(const sim::request_record& a) {
    const std::string name(a.command->name);
    auto& c = report_.commands[name];
    ++c.sent;
    if (a.granted) ++c.accepted;
    if (a.granted || a.last_status / 100 != 4) return;
    ++c.rejected;
    const bool is_routine = a.last_status == 404 || a.last_status == 412;  // any other status says more about the rule
    if (is_routine && !c.most_common_rejection.empty()) return;
    auto& times = rejections_[name];
    if (const auto often = times[a.last_problem] += is_routine ? 0 : 1;
        c.most_common_rejection.empty() || often > times[c.most_common_rejection])
      c.most_common_rejection = a.last_problem;
  }

  // Shrinks a failing run. The faults are shrunk first: many bugs need no fault, and the commands can then be shrunk without faults.
  sim::replay smallest(sim::replay r) const {
    int runs_left = shrinking_runs_max;
    const auto fails = [&](const sim::replay& other) { return runs_left-- > 0 && !run(other).found.none(); };
    const auto shrink_faults = [&] {
      r.faults = sim::shrink(r.faults, [&](const sim::fault_list& some) { return fails({r.seed, r.nodes, r.commands, some}); });
    };
    shrink_faults();
    // The last commands are removed first, because whether a late command is sent at all depends on everything that came before it.
    std::vector<std::size_t> last_first(run(r).requests);  // an upper bound on the number of commands
    std::iota(last_first.rbegin(), last_first.rend(), 1);
    const auto only = [&](const std::vector<std::size_t>& some) {
      return sim::replay{r.seed, r.nodes, std::vector(some.rbegin(), some.rend()), r.faults};
    };
    const auto fewer = sim::shrink(last_first, [&](const std::vector<std::size_t>& some) { return fails(only(some)); });
    if (fewer.size() < last_first.size()) r = only(fewer);
    shrink_faults();
    return r;
  }

  void describe(const sim::replay& r) {
    report_.seed = r.seed;
    report_.replay = to_text(r);
    const auto show = [this](const sim::final_state& end) {
      report_.services = end.of_services;
      for (const auto& a : end.requests)
        if (a.command != nullptr) report_.requests.push_back(request_line(a));
      for (const auto& record : end.journal)
        for (const auto& e : record.events)
          report_.events.push_back(end.system.contexts[record.subject.context].name + "/" + std::to_string(record.subject.id) + " " +
                                   to_string(e) + (record.is_asked() ? " (asked)" : ""));
    };
    auto result = run(r, show);
    report_.violations = result.found.all();
    report_.limits = std::move(result.limits);
    if (auto compared = compare(r); !compared.found.none()) report_.requests = std::move(compared.steps);
  }

  const simulation_options& options_;
  const system_declaration system_;
  simulation_report report_;
  std::set<const record_type*> recorded_;
  std::map<std::string, std::map<std::string, std::uint64_t>> rejections_;  // by command and detail
};

void append_section(std::string& out, std::string_view title, const std::vector<std::string>& lines) {
  constexpr std::size_t shown_max = 30;
  if (!lines.empty()) out.append(title).append(":\n");
  for (std::size_t i = 0; i < std::min(lines.size(), shown_max); ++i) out.append("  ").append(lines[i]).append("\n");
  if (lines.size() > shown_max) out += "  and " + std::to_string(lines.size() - shown_max) + " more\n";
}

std::string counted(std::uint64_t count, const std::string& noun) { return std::to_string(count) + " " + noun + (count == 1 ? "" : "s"); }

std::string summary_of(const simulation_report& report) {
  auto out = std::string("The simulation ") + (report.passed() ? "passed: " : "failed: ") + counted(report.runs, "run") + ", " +
             counted(report.faults, "fault") + ".\n";
  for (const auto& [shards, runs] : report.runs_by_shards)
    out += "  " + counted(runs, "run") + " with " + counted(report.nodes, "node") + " and " + counted(shards, "shard") +
           (report.is_split ? " in each microservice, and compared with one process\n" : "\n");
  return out;
}

}  // namespace

std::string to_string(const simulation_report& report) {
  const auto layout = report.is_split ? "as microservices"
                                      : "with " + counted(report.nodes, "node") + " and " + counted(shards_of_seed(report.seed), "shard");
  std::string out = report.seed != 0 ? "Seed " + std::to_string(report.seed) + " fails, " + layout + ".\n" : summary_of(report);
  append_section(out, "Violations", report.violations);
  append_section(out, "Limits and settings of this seed", report.limits);
  append_section(out, "Requests", report.requests);
  append_section(out, "Events", report.events);
  append_section(out, "External services", report.services);
  if (!report.replay.empty()) out += "To repeat it, run the test with\n  CREMA_REPLAY='" + report.replay + "'\n";
  if (report.seed != 0) return out;
  out += "Commands:\n";
  for (const auto& [name, c] : report.commands)
    out += "  " + name + ": " + std::to_string(c.sent) + " sent, " + std::to_string(c.accepted) + " accepted, " +
           std::to_string(c.rejected) + " rejected" + (c.rejected > 0 ? ", most often: " + c.most_common_rejection : "") + "\n";
  if (!report.cross_shard_asks.empty()) out += "Asks to another shard (a placement would save two commits for each ask):\n";
  for (const auto& [between, asks] : report.cross_shard_asks) out += "  " + between + ": " + std::to_string(asks) + "\n";
  if (!report.conflicts.empty())
    out += "Asks that waited for another transaction (if their steps commute, declare them with overlaps()):\n";
  for (const auto& [ask, times] : report.conflicts) out += "  " + ask + ": " + std::to_string(times) + "\n";
  if (!report.cases.empty()) out += "External services:\n";
  for (const auto& [what, times] : report.cases) out += "  " + what + ": " + std::to_string(times) + "\n";
  append_section(out, "Events that no run recorded", report.events_never_recorded);
  return out;
}

struct simulation::plan : simulation_options {};

simulation::simulation(std::function<system_declaration()> declare) : plan_(std::make_unique<plan>()) {
  plan_->declare = std::move(declare);
}

simulation::~simulation() = default;

simulation& simulation::seeds(std::uint64_t count) {
  if (count == 0) throw failure("A simulation needs at least one seed.");
  plan_->seeds = count;
  return *this;
}

simulation& simulation::nodes(std::size_t count) {
  check_node_count(count);
  plan_->nodes = count;
  return *this;
}

simulation& simulation::microservices() {
  plan_->splits = true;
  return *this;
}

simulation& simulation::replay(std::string run) {
  plan_->replay = std::move(run);
  return *this;
}

simulation& simulation::starts_from(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  if (!in) throw failure("starts_from(): " + file + " cannot be opened. A relative path is resolved against the test's working directory.");
  std::string lines(std::istreambuf_iterator<char>(in), {});
  auto system = plan_->declare();
  system.formats = config::built_in_formats();
  std::string_view rest = lines;
  for (std::uint64_t number = 1; !rest.empty(); ++number) {
    const auto line = take_import_line(rest);
    const auto place = "starts_from(): " + file + ":" + std::to_string(number) + ": ";
    if (line.size() >= import_batch_bytes_max) throw failure(place + "The line is too long; split it into several commands.");
    if (line.empty()) continue;
    if (const auto read = read_import_line(system, line); !read) throw failure(place + reason_of(read.why()));
  }
  plan_->imported = std::move(lines);
  return *this;
}

simulation& simulation::setting(std::string name, std::initializer_list<setting_value> one_of) {
  if (one_of.size() == 0) throw failure("setting(): '" + name + "' needs at least one value.");
  plan_->settings[std::move(name)] = one_of;
  return *this;
}

simulation& simulation::currency(std::string code) {
  check_currency(code);
  plan_->currency = std::move(code);
  return *this;
}

simulation& simulation::values(std::string field_name, std::initializer_list<std::string_view> json_values) {
  if (json_values.size() == 0) throw failure("values(): '" + field_name + "' needs at least one value.");
  std::vector<nlohmann::json> parsed;
  for (const auto text : json_values)
    if (parsed.emplace_back(json_or_discarded(text)).is_discarded())
      throw failure("values(): " + std::string(text) + " of '" + field_name + "' is not JSON. A string must be enclosed in double quotes.");
  plan_->values[std::move(field_name)] = std::move(parsed);
  return *this;
}

simulation& simulation::runs_timers_for(crema::detail::bounded_duration limit) {
  plan_->timers_run_for = limit.ms();
  return *this;
}

simulation& simulation::service(std::string name, std::function<std::unique_ptr<fake_service>(service_environment&)> make) {
  plan_->services[std::move(name)] = std::move(make);
  return *this;
}

simulation& simulation::services(fake_services of_module) {
  plan_->services.merge(of_module.fakes);
  plan_->settings.merge(of_module.settings);
  if (plan_->currency.empty()) plan_->currency = std::move(of_module.currency);
  for (const auto system = plan_->declare(); const auto& name : of_module.contexts)
    for (const auto& handler : system.context_named(name).commands) may_never_accept(*handler.type);
  return *this;
}

simulation& simulation::final_check(std::string name, std::function<void(const system_data&)> check) {
  plan_->final_checks.emplace_back(std::move(name), std::move(check));
  return *this;
}

simulation& simulation::may_never_accept(const record_type& command) {
  plan_->exempt.emplace(command.name);
  return *this;
}

simulation_report simulation::try_run() const { return generated_campaign(*plan_).go(); }

simulation_report simulation::run(call_site where) const {
  auto report = try_run();
  if (!report.passed()) throw failure(to_string(report), where);
  std::cout << to_string(report) << std::flush;
  return report;
}

}  // namespace crema::testing
