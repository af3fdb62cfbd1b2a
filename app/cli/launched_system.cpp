#include "app/cli/launched_system.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>
#include <sstream>
#include <thread>
#include <utility>

#include "app/cli/cli.hpp"
#include "app/cli/remote.hpp"
#include "core/base/text/program_name.hpp"
#include "core/encoding/json.hpp"
#include "core/reports/condition.hpp"

namespace crema::cli {

namespace {

// Converts the name of a context to the name of its node, by replacing underscores with hyphens.
std::string as_node_name(std::string name) {
  std::ranges::replace(name, '_', '-');
  return name;
}

// The node's entry in the status of the cluster. Null if no shard knows the node.
nlohmann::json cluster_member(const nlohmann::json& status, const std::string& name) {
  const auto entry_in = [&](const nlohmann::json& part) {
    for (const auto& node : array_at(part, "nodes"))
      if (text_at(node, "node") == name) return node;
    return nlohmann::json();
  };
  auto found = entry_in(status);
  for (const auto& shard : array_at(status, "shards"))
    if (const auto entry = entry_in(shard); found.is_null() || member_at(entry, "drained") == true) found = entry;
  return found;
}

// Sends a membership change. Returns an empty string on success, and otherwise the reason why the request must be sent again.
std::string try_member_change(const remote& cluster, outbound::request change) {
  const auto a = cluster.send(std::move(change));
  if (a.status == 401 || a.status == 403) cluster.fail(a);
  return a.status < 300 ? std::string()
                        : "HTTP " + std::to_string(a.status) + ": " + text_at(json_or_discarded(a.body), "detail", long_text);
}

// Returns the number of shards of the node's microservice, which is 0 for a gateway.
std::size_t shards_run_by(const nlohmann::json& status, const std::string& node) {
  for (const auto& microservice : array_at(status, "microservices"))
    if (std::ranges::count(array_at(microservice, "nodes"), nlohmann::json(node)) > 0) return array_at(microservice, "shards").size();
  return 0;
}

}  // namespace

launched_system::launched_system(std::string url, std::string timeout, std::ostream& out, std::ostream& progress)
    : url_(std::move(url)), timeout_(std::move(timeout)), time_limit_(duration_ms("--timeout", timeout_)), out_(out), progress_(progress) {}

std::vector<launched_node> launched_system::ask(const launcher_request& request) const {
  constexpr std::chrono::seconds answers_within{30};
  if (auto nodes = ask_launcher(url_, request, answers_within)) return std::move(*nodes);
  throw command_failed("No launcher of this user has a node at " + url_ +
                       with_program_name(". Start the system with 'crema launch', or give its first URL with --url."));
}

void launched_system::wait_for(const std::function<std::string()>& awaited) const {
  constexpr std::chrono::milliseconds poll_every{100}, report_after{1000};
  const auto began = std::chrono::steady_clock::now();
  for (std::string reported;; std::this_thread::sleep_for(poll_every)) {
    const auto what = awaited();
    if (what.empty()) return;
    const auto waited = std::chrono::steady_clock::now() - began;
    if (waited >= time_limit_)
      throw command_failed("--timeout " + timeout_ + " has passed while waiting for " + what + with_program_name(". See: crema ps"));
    if (waited >= report_after && std::exchange(reported, what) != what) progress_ << "Waiting for " << what << '.' << std::endl;
  }
}

launched_node launched_system::complete_change(const std::string& name) const {
  launched_node node;
  wait_for([&] {
    const auto all = ask();
    const auto found = std::ranges::find(all, name, &launched_node::name);
    if (found == all.end())
      throw command_failed("The node '" + name +
                           with_program_name("' was removed by 'crema scale' while this command was waiting for it. See: crema ps"));
    node = *found;
    return !node.is_changing ? std::string() : node.awaited.empty() ? name + " to start" : node.awaited;
  });
  if (!node.failure.empty()) throw command_failed(node.failure);
  return node;
}

int launched_system::list(bool as_json) const {
  auto rows = nlohmann::json::array();
  for (const auto& n : ask()) {
    auto& row = rows.emplace_back(nlohmann::json{{"node", n.name}, {"status", n.status}, {"restarts", n.restarts}, {"url", n.url}});
    if (n.process != 0) row["process"] = n.process;
    if (n.process != 0)
      row[as_json ? "upSeconds" : "up"] = as_json ? nlohmann::json(n.up_seconds) : nlohmann::json(std::to_string(n.up_seconds) + " s");
    if (!n.note.empty()) row["note"] = n.note;
    if (as_json && !n.microservice.empty()) row["microservice"] = n.microservice;
  }
  if (as_json)
    out_ << dump_json(rows, 2) << '\n';
  else
    print_table(out_, rows, {"node", "status", "restarts", "process", "up", "url", "note"}, {});
  return ok;
}

int launched_system::restart(const std::vector<std::string>& names) const {
  const auto all = ask();
  std::vector<std::string> chosen;
  std::string known;
  for (const auto& node : all) {
    known += " " + node.name;
    if (names.empty()) chosen.push_back(node.name);
  }
  for (const auto& name : names) {
    const auto is_meant = [wanted = as_node_name(name)](const launched_node& n) { return n.name == wanted || n.microservice == wanted; };
    if (std::ranges::none_of(all, is_meant)) throw usage_error("NAME: there is no node '" + name + "'; choose from:" + known);
    for (const auto& node : all)
      if (is_meant(node) && std::ranges::count(chosen, node.name) == 0) chosen.push_back(node.name);
  }
  for (const auto& name : chosen) {
    ask({launcher_request::kind::restart, name});
    const auto restarted = complete_change(name);
    out_ << name << " is ready again, as process " << restarted.process << '.'
         << (restarted.is_release_unchanged ? " Its program and settings file have not changed." : "") << std::endl;
  }
  return ok;
}

// Removes a node from the cluster. Its directory is deleted only after every shard has removed the node from its members, so that the only
// copy of some data is never deleted.
void launched_system::remove(const remote& cluster, const std::string& name) const {
  const auto all = ask();
  const auto node = std::ranges::find(all, name, &launched_node::name);
  if (node != all.end() && node->status != "stopped" && !cluster_member(cluster.fetch("/actuator/cluster"), name).is_null()) {
    progress_ << "Waiting for " << name << " to be drained." << std::endl;
    // The progress that drain_node() prints is discarded. If draining fails, the error message itself says what the node was waiting for.
    std::ostringstream of_each_shard;
    drain_node(cluster, name, timeout_, of_each_shard);
  }
  ask({launcher_request::kind::stop, name});
  complete_change(name);
  wait_for([&]() -> std::string {
    const auto status = cluster.fetch("/actuator/cluster");
    if (text_at(status, "status") != "UP") return "all microservices, which must agree to remove " + name;
    if (cluster_member(status, name).is_null()) return {};
    try_member_change(cluster,
                      // The cluster rejects this request until the node has been unreachable for a few seconds.
                      cluster.request("DELETE", "/actuator/cluster/" + percent_encoded(name)));
    return "the cluster to remove " + name;
  });
  ask({launcher_request::kind::forget, name});
  out_ << name << " is removed." << std::endl;
}

int launched_system::scale(const std::string& microservice, std::uint32_t count, const std::string& token) const {
  const auto name = as_node_name(microservice);
  auto own = ask();
  std::string known;
  for (const auto& node : own)
    if (node.name == node.microservice) known += " " + node.name;
  if (known.empty())
    throw usage_error(
        "only microservices can be scaled, but this system was launched with --cluster; see \"Add a node\" in docs/how-to/scale.md");
  std::erase_if(own, [&](const launched_node& n) { return n.microservice != name; });
  if (own.empty()) throw usage_error("MICROSERVICE: there is no microservice '" + microservice + "'; choose from:" + known);
  std::ostringstream unused;
  const remote cluster(url_, token, unused, false);
  const auto status = cluster.fetch("/actuator/cluster");

  for (std::uint32_t number = 2; number <= count; ++number) ask({launcher_request::kind::add, name, number});
  for (const auto& node : ask()) {
    if (node.microservice != name || node.number == 1 || node.number > count) continue;
    if (member_at(cluster_member(status, node.name), "drained") == true)  // an interrupted `scale` has left the node drained
      wait_for([&] {
        const auto why =
            try_member_change(cluster, cluster.request("POST", "/actuator/cluster/" + percent_encoded(node.name) + "/add", "{}"));
        return why.empty() ? why : node.name + " to return to service (" + why + ")";
      });
    if (!node.is_changing && node.status == "running") continue;
    complete_change(node.name);
    out_ << node.name << " is ready at " << node.url << '.' << std::endl;
  }
  std::ranges::sort(own, std::greater(), &launched_node::number);
  for (const auto& node : own)
    if (node.number > count) remove(cluster, node.name);

  out_ << name << " has " << count_of(count, "node") << ".\n";
  const auto shards = shards_run_by(status, name);
  if (shards != 0 && count == 2)
    out_ << "Two nodes tolerate no more failures than one node, so the second node gets no replica by default. Use three nodes.\n";
  if (shards != 0 && count > shards)
    out_ << name << " has " << count_of(shards, "shard") << ", and one node executes all commands of a shard. So nodes beyond " << shards
         << " add no throughput. To get more shards, launch new data with --set cluster.shards=" << count
         << with_program_name(", or convert the existing data with 'crema restore --shards'.\n");
  return ok;
}

}  // namespace crema::cli
