#include "tests/sim/isolation.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "actors/supervision/services.hpp"
#include "core/operations/operations.hpp"
#include "testkit/sim/decision_log.hpp"
#include "testkit/sim/request_record.hpp"
#include "testkit/sim/sites/site.hpp"

namespace crema::sim {

namespace {

bool has_looked_up(const logged_decision& d, const record_type* state) {
  return d.looked_up.rows.contains(state) ||
         std::ranges::any_of(d.looked_up.searches, [&](const auto& search) { return search.first.state == state; }) ||
         std::ranges::any_of(d.looked_up.single_rows, [&](const auto& row) { return row.first.first == state; });
}

class isolation_run {
 public:
  isolation_run(const workload& s, std::uint64_t seed, violations& found) : workload_(s), random_(seed), found_(found) {
    site_plan plan;
    plan.declare = s.declare;
    plan.actors.seed = plan.disk_seed = plan.transport_seed = seed;
    plan.actors.faults_enabled = true;
    for (const auto& setting : s.declare().settings) plan.actors.system[setting.name] = setting.default_value;
    plan.actors.run_rule = std::bind_front(&decision_log::run_rule, &decisions_);
    plan.commit_one_in = 8;
    plan.transport_of = [](testing::virtual_node&, shard_id) { return nullptr; };
    site_ = make_one_node(plan, false, 1, random_, found);
  }

  /// `fault`: a request for the fault registry, without its target.
  void go(nlohmann::json fault) {
    pass_ms(settle_ms);
    for (const auto& operation : workload_.opening) probe(operation);
    const auto commands = probe_commands();
    const auto hot = choose_hot(commands);
    std::vector<client_operation> others;
    for (const auto& c : commands)
      if (hot && common_to(c.needs, hot->needs).empty() && !may_lock(c, *hot) && !may_lock(*hot, c)) others.push_back(c.operation);
    if (!hot || others.empty()) return found_.add("the workload has no two commands that need different aggregates");

    const auto victim = hot->needs_each_time[random_.below(hot->needs_each_time.size())];
    const auto trouble = "while " + victim + " has the fault " + fault.at("kind").get<std::string>() + ", ";
    fault["target"] = victim;
    if (const auto added = node().node().try_read(operations::add_fault{fault}); !added)
      throw std::logic_error(fault.dump() + ": " + added.why().detail);
    check_others(offer_load(hot->operation, others), trouble);
    for (const auto& c : node().system().contexts)
      found_.expect(!node().shared().contexts[c.index].bulkhead.opening.get(), trouble, "the circuit of '", c.name, "' opens");
  }

 private:
  static constexpr int commands_probed = 40;
  static constexpr std::int64_t settle_ms = 50, load_ms = 6000, patience_ms = 6000;
  static constexpr std::int64_t hot_period_ms = 10, others_period_ms = 50;

  using aggregates = std::set<std::string>;  // "payment/17"
  struct probed_command {
    client_operation operation;
    aggregates needs;                          // also asynchronously
    std::vector<std::string> needs_each_time;  // of those; the others are created by the command
    std::set<std::string> looked_up;           // contexts
  };

  // A lookup is a shared lock, so it waits for a change of what it reads, and that change waits for it.
  static bool may_lock(const probed_command& reader, const probed_command& other) {
    return std::ranges::any_of(other.needs, [&](const std::string& a) { return reader.looked_up.contains(a.substr(0, a.find('/'))); });
  }

  static std::vector<std::string> common_to(const aggregates& a, const aggregates& b) {
    std::vector<std::string> both;
    std::ranges::set_intersection(a, b, std::back_inserter(both));
    return both;
  }

  testing::virtual_node& node() { return *site_->running_shards().at(0); }

  void pass_ms(std::int64_t ms) {
    for (const auto end_ms = site_->now_ms() + ms; site_->now_ms() < end_ms;) site_->take_step(std::chrono::milliseconds(1));
  }

  exchange_ptr send(const client_operation& operation) {
    request_record a;
    a.number = ++known_.asked;
    a.verb = operation.verb;
    a.path = operation.path;
    a.body = operation.body;
    return site_->facades().at(0)->send(a.bytes());
  }

  struct probe_result {
    bool is_accepted = false;
    aggregates reached;
    std::set<std::string> looked_up;
  };
  probe_result probe(const client_operation& operation) {
    const auto x = send(operation);
    pass_ms(settle_ms);
    probe_result result{x->answer && x->answer->status < 300, {}, {}};
    const auto is_its_step = [&](const telemetry::span& s) {
      // The id 0 stands for the lock on a collection, which is no aggregate.
      return s.kind == "handle" && s.id != 0 && request_record::number_of(s.context.trace_id) == known_.asked;
    };
    for (const auto& s : node().shared().traces.find(is_its_step)) result.reached.insert(std::string(s.where) + "/" + std::to_string(s.id));
    request_record a;
    a.number = known_.asked;
    for (const auto& d : decisions_.of_trace(a.trace()))
      for (const auto& c : node().system().contexts)
        if (has_looked_up(d, c.state)) result.looked_up.insert(c.name);
    if (result.is_accepted && x->answer->status == 201) {
      const std::string url = nlohmann::json::parse(x->answer->body).at("_links").at("self").at("href");
      known_.made[collection_of(operation.path)].push_back(id_at_end(url));
    }
    return result;
  }

  // A rejected command is left out, because it may have stopped short of an aggregate that it needs later.
  std::vector<probed_command> probe_commands() {
    std::vector<probed_command> all;
    for (int i = 0; i < commands_probed; ++i) {
      const auto operation = workload_.next(random_, known_);
      auto first = probe(operation);
      if (!first.is_accepted || first.reached.empty()) continue;
      auto second = probe(operation);
      auto each_time = common_to(first.reached, second.reached);
      first.reached.merge(second.reached);
      first.looked_up.merge(second.looked_up);
      all.push_back({operation, std::move(first.reached), std::move(each_time), std::move(first.looked_up)});
    }
    return all;
  }

  // Mostly a command that creates an aggregate. What it needs each time is then behind a bulkhead, as a popular dish is.
  std::optional<probed_command> choose_hot(const std::vector<probed_command>& commands) {
    std::vector<probed_command> fitting;
    std::ranges::copy_if(commands, std::back_inserter(fitting), [](const auto& c) { return !c.needs_each_time.empty(); });
    const auto creates = [](const probed_command& c) { return c.operation.verb == http::method::post; };
    if (std::ranges::any_of(fitting, creates) && !random_.one_in(4)) std::erase_if(fitting, std::not_fn(creates));
    return fitting.empty() ? std::nullopt : std::optional(fitting[random_.below(fitting.size())]);
  }

  // Requests arrive whatever the responses are. Returns those of the others.
  std::vector<exchange_ptr> offer_load(const client_operation& hot, const std::vector<client_operation>& others) {
    std::vector<exchange_ptr> sent;
    for (std::int64_t at_ms = 0; at_ms < load_ms; at_ms += hot_period_ms) {
      send(hot);
      if (at_ms % others_period_ms == 0) sent.push_back(send(others[random_.below(others.size())]));
      pass_ms(hot_period_ms);
    }
    const auto is_answered = [](const exchange_ptr& x) { return x->answer.has_value(); };
    for (std::int64_t ms = 0; ms < patience_ms && !std::ranges::all_of(sent, is_answered); ms += settle_ms) pass_ms(settle_ms);
    return sent;
  }

  void check_others(const std::vector<exchange_ptr>& sent, const std::string& trouble) {
    const auto has_failed = [](const exchange_ptr& x) { return !x->answer || x->answer->status >= 500; };
    const auto first = std::ranges::find_if(sent, has_failed);
    if (first == sent.end()) return;
    const auto& answer = (*first)->answer;
    found_.add(trouble, std::ranges::count_if(sent, has_failed), " of ", sent.size(), " requests fail that do not need it; the first gets ",
               answer ? answer->body : "no response");
  }

  const workload& workload_;
  testing::rng random_;
  violations& found_;
  client_knowledge known_;
  decision_log decisions_;
  std::unique_ptr<site> site_;
};

}  // namespace

violations run_isolation(const workload& s, std::uint64_t seed) {
  violations found;
  isolation_run(s, seed, found).go({{"kind", "slow"}, {"delayMinMs", 40}, {"delayMaxMs", 60}, {"seed", seed}});
  for (const auto* const kind : {"throw", "hang"}) isolation_run(s, seed, found).go({{"kind", kind}, {"seed", seed}});
  return found;
}

}  // namespace crema::sim
