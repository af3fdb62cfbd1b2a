#include "app/launch/launch_plan.hpp"

#include <algorithm>
#include <set>
#include <sstream>
#include <stdexcept>
#include <utility>

#include "app/cli/launched_node.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"

namespace crema::launch {

namespace {

constexpr std::size_t port_max = 65535;
constexpr std::size_t replicas_max = 3;  // by default, a shard has at most this many replicas, however many nodes there are
constexpr auto gateway_name = "gateway";

std::string node_name_of(std::string name) {
  std::ranges::replace(name, '_', '-');
  return name;
}

// The gateway comes first, and the microservices follow in the order of their declaration. So a context that is added at the end changes
// the port of no existing node.
std::vector<planned_node> microservice_nodes(system_declaration& system, const config::values& v) try {
  split_into_microservices(system, {v.get_list("cluster.microservices"), static_cast<shard_id>(v.get_int("cluster.reservedShardRanges")),
                                    declared_microservices(system, v.get_list("cluster.addedMicroservices"))});
  auto groups = system.microservices;
  std::ranges::sort(groups);
  std::vector<planned_node> nodes{{.name = gateway_name, .directory = gateway_name, .settings = {{"cluster.contexts", "none"}}}};
  for (const auto& group : groups) {
    const auto& name = system.contexts[group.front()].name;
    if (name == gateway_name)
      throw std::invalid_argument(
          "the context 'gateway' would get the same node name as the gateway; list it in a group after another context");
    std::string contexts;
    for (const auto context : group) contexts.append(contexts.empty() ? "" : ",").append(system.contexts[context].name);
    nodes.push_back({.name = node_name_of(name), .directory = name, .settings = {{"cluster.contexts", contexts}}});
  }
  for (auto& node : nodes) node.microservice = node.name;
  return nodes;
} catch (const std::invalid_argument& e) { throw config::config_error(std::string("cluster.microservices: ") + e.what()); }

// Plans the nodes of a cluster. By default, there are as many shards as nodes, so that each node leads one shard.
std::vector<planned_node> cluster_nodes(std::size_t count, const config::values& v) {
  const auto shards = v.origin("cluster.shards") == "default" ? count : static_cast<std::size_t>(v.get_int("cluster.shards"));
  std::map<std::string, std::string> settings{{"cluster.shards", std::to_string(shards)}};
  if (count > replicas_max && shards > 1 && v.origin("cluster.replicas") == "default")
    settings["cluster.replicas"] = std::to_string(replicas_max);
  std::vector<planned_node> nodes;
  while (nodes.size() < count) {
    const auto name = "n" + std::to_string(nodes.size() + 1);
    nodes.push_back({.name = name, .directory = name, .settings = settings});
  }
  return nodes;
}

// Returns the parent of the nodes' data directories, such as data/cafeteria/cluster-3. If the user gave --data, returns that directory
// unchanged.
std::filesystem::path layout_directory(const cli::launch_options& o) {
  auto directory = (std::filesystem::path(o.settings.get_text("data.directory")) / "").lexically_normal().parent_path();
  if (o.settings.origin("data.directory") == "--data") return directory;
  if (directory.filename() != o.system) directory /= o.system;
  return directory / (o.nodes == 0 ? "services" : "cluster-" + std::to_string(o.nodes));
}

// Gives the nodes consecutive ports for each listener, starting at the listener's configured port. This includes the listeners of modules.
void assign_addresses(std::vector<planned_node>& nodes, const config::values& v) {
  std::set<std::string> taken;
  for (const auto& d : v.declared().all()) {
    if (!d.name.ends_with(".listen") || d.form != "HOST:PORT" || v.get_text(d.name).empty()) continue;
    const auto& first = v.get_text(d.name);
    const auto host = first.substr(0, first.rfind(':') + 1);
    auto port = std::stoul(first.substr(host.size()));
    const auto port_range_error =
        d.name + " is " + first + ", but " + std::to_string(nodes.size()) + " nodes need consecutive ports from there on";
    if (port == 0 || port + nodes.size() - 1 > port_max) throw config::config_error(port_range_error + "; choose another port");
    for (auto& node : nodes) {
      const auto address = host + std::to_string(port++);
      if (!taken.insert(address).second)
        throw config::config_error(port_range_error + ", and another listener already uses " + address + "; move one of them");
      node.addresses.push_back(node.settings[d.name] = address);
    }
  }
}

std::string local_address(const std::string& listen) {
  const auto port = listen.substr(listen.rfind(':'));
  return listen.starts_with("0.0.0.0:") ? "127.0.0.1" + port : listen.starts_with("[::]:") ? "[::1]" + port : listen;
}

// Returns the value of cluster.join. Each node lists itself too, because a node that is not listed may leave the cluster when it stops.
std::string peer_addresses(const std::vector<planned_node>& all) {
  std::string peers;
  for (const auto& node : all) peers.append(peers.empty() ? "" : ",").append(local_address(node.settings.at("cluster.listen")));
  return peers;
}

// Returns the default of cluster.startCommand. Health reports show this command, so the result is empty if the command line contains a
// secret. A URL counts as a secret, because any part of it may contain one.
std::string start_command(const cli::launch_options& o) {
  const auto is_typed_secret = [&](const auto& d) { return d.secret && o.settings.origin(d.name) == "--set"; };
  std::vector<std::string> words;
  for (std::size_t i = 0; i < o.invocation.size(); ++i) {
    if (o.invocation[i] == "--only")
      ++i;
    else if (!o.invocation[i].starts_with("--only="))
      words.push_back(o.invocation[i]);
  }
  const auto command = shell_command(words);
  if (command.find("://") != std::string::npos || std::ranges::any_of(o.settings.declared().all(), is_typed_secret)) return {};
  return command + " --only {node}";
}

// Sets the URL and the settings that are derived from the node's name, directory and addresses.
void complete_node(planned_node& node, const launch_plan& plan, const std::string& scheme) {
  auto& s = node.settings;
  node.url = scheme + "://" + local_address(s.at("http.listen"));
  s["data.directory"] = node.directory.string();
  s["cluster.node"] = node.name;
  if (plan.certificates.empty()) return;
  s["cluster.authorityFile"] = (plan.certificates / "authority.pem").string();
  s["cluster.certificateFile"] = (plan.certificates / (node.name + ".pem")).string();
  s["cluster.keyFile"] = (plan.certificates / (node.name + "-key.pem")).string();
}

// Changes the node's port offset, which is the number that is added to the configured port of each listener, and updates all of the node's
// addresses. Returns false if a port would exceed 65535.
bool move_ports(planned_node& node, std::size_t offset) {
  const auto before = std::exchange(node.addresses, {});
  for (auto& [name, address] : node.settings) {
    if (!name.ends_with(".listen") || std::ranges::count(before, address) == 0) continue;
    const auto host = address.substr(0, address.rfind(':') + 1);
    const auto port = std::stoul(address.substr(host.size())) - node.port_offset + offset;
    if (port > port_max) return false;
    node.addresses.push_back(address = host + std::to_string(port));
  }
  node.port_offset = offset;
  return true;
}

}  // namespace

launch_plan make_plan(system_declaration system, const cli::launch_options& options) {
  const auto& v = options.settings;
  launch_plan plan{.directory = layout_directory(options),
                   .nodes = options.nodes == 0 ? microservice_nodes(system, v) : cluster_nodes(options.nodes, v)};
  if (v.get_bool("cluster.tls") && v.get_text("cluster.certificateFile").empty()) plan.certificates = plan.directory / "certificates";
  assign_addresses(plan.nodes, v);
  for (std::size_t offset = 0; auto& node : plan.nodes) {
    auto& s = node.settings;
    node.directory = plan.directory / node.directory;
    node.port_offset = offset++;
    s["cluster.join"] = peer_addresses(plan.nodes);
    if (v.origin("cluster.startCommand") == "default") s["cluster.startCommand"] = start_command(options);
    // Default to text logs. The launcher prefixes each line with the node's name, so JSON lines would not stay valid JSON.
    if (v.get_text("log.format") == "automatic") s["log.format"] = "text";
    complete_node(node, plan, v.get_text("http.certificateFile").empty() ? "http" : "https");
  }
  return plan;
}

// An added node gets the same cluster.join setting as the first node of its microservice. The existing nodes do not have to list the added
// node, so they need no restart.
planned_node plan_added_node(const launch_plan& plan, const added_node& added, const std::function<bool(const planned_node&)>& is_free) {
  const auto first = std::ranges::find(plan.nodes, added.microservice, &planned_node::microservice);
  if (added.microservice.empty() || first == plan.nodes.end())
    throw config::config_error("there is no microservice '" + added.microservice + "'");
  if (added.number < 2 || added.number > cli::launched_node::per_microservice_max)
    throw config::config_error("a microservice must have 1 to " + std::to_string(cli::launched_node::per_microservice_max) + " nodes");
  if (plan.nodes.size() >= launch_plan::nodes_max)
    throw config::config_error("a launcher has at most " + std::to_string(launch_plan::nodes_max) +
                               " nodes; scale another microservice down");
  auto node = *first;
  node.number = added.number;
  node.name += "-" + std::to_string(added.number);
  node.directory = plan.directory / node.name;
  if (std::ranges::count(plan.nodes, node.name, &planned_node::name) > 0)
    throw config::config_error("there is a node '" + node.name +
                               "' already; in cluster.microservices, list the context of that name in a group after another context");
  const auto shares_address = [&](const planned_node& other) {
    return std::ranges::find_first_of(node.addresses, other.addresses) != node.addresses.end();
  };
  for (auto offset = added.port_offset; move_ports(node, offset); ++offset) {
    if (std::ranges::any_of(plan.nodes, shares_address) || !is_free(node)) continue;
    complete_node(node, plan, first->url.substr(0, first->url.find(':')));
    return node;
  }
  throw config::config_error("no port is left for " + node.name + "; launch with lower ports in --listen and --cluster-listen");
}

std::string encode_added_nodes(const launch_plan& plan) {
  std::string text;
  for (const auto& node : plan.nodes)
    if (node.number > 1) text += node.microservice + " " + std::to_string(node.number) + " " + std::to_string(node.port_offset) + "\n";
  return text;
}

void plan_added_nodes(launch_plan& plan, const std::string& text, const std::filesystem::path& file) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) try {
      added_node added;
      if (std::istringstream words(line);
          !(words >> added.microservice >> added.number >> added.port_offset) || added.port_offset > port_max)
        throw config::config_error("each line must have a microservice, a node number and a port offset");
      plan.nodes.push_back(plan_added_node(plan, added, [](const planned_node&) { return true; }));
    } catch (const config::config_error& e) {
      throw config::config_error(file.string() + " has the line '" + line + "', but " + e.what() + ". Correct the line, or the settings");
    }
}

std::vector<planned_node> select_nodes(const launch_plan& plan, const std::string& only) {
  if (only.empty()) return plan.nodes;
  std::string names;
  for (const auto& node : plan.nodes) {
    if (node.name == node_name_of(only)) return {node};
    names += " " + node.name;
  }
  throw config::config_error("--only needs one of the " + std::to_string(plan.nodes.size()) + " nodes:" + names);
}

std::string shell_command(const std::vector<std::string>& words) {
  const auto is_plain = [](char c) { return is_unreserved(c) || std::string_view("/:=,+@").find(c) != std::string_view::npos; };
  std::string command;
  for (const auto& word : words) {
    const bool needs_quotes = word.empty() || !std::ranges::all_of(word, is_plain);
    command.append(command.empty() ? "" : " ").append(needs_quotes ? "'" : "");
    for (const char c : word) command += c == '\'' ? std::string("'\\''") : std::string(1, c);
    command.append(needs_quotes ? "'" : "");
  }
  return command;
}

}  // namespace crema::launch
