#include "cluster/host/context/cluster_status.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"

namespace crema::cluster {

namespace {

using nlohmann::json;

constexpr std::uint64_t behind_much = 10'000;         // a replica that lags by more log entries than this is reported
constexpr std::uint64_t disk_free_few = 1ULL << 30U;  // a node with fewer free bytes than this is reported

// Returns the leader's node name, or an empty string if no leader is known.
std::string leader_of(const cluster_view& v) {
  const auto found = std::find_if(v.nodes.begin(), v.nodes.end(), [&](const auto& n) { return n.second.replica == v.raft.leader; });
  return found == v.nodes.end() || v.raft.leader == 0 ? std::string() : found->first;
}

const char* role_of(const cluster_view& v, replica_id id) {
  if (v.raft.leader == id) return "leader";
  if (has(v.configuration.voters, id)) return "follower";
  return has(v.configuration.learners, id) ? "learner" : v.replicas != 0 ? "none" : "removed";
}

bool is_reached(const cluster_view& v, const std::string& node) {
  const auto link = v.peer_connections.find(node);
  return node == v.node || v.relays.contains(node) || (link != v.peer_connections.end() && link->second.up);
}

std::uint64_t behind(const cluster_view& v, const node_report& r) { return v.raft.committed - std::min(v.raft.committed, r.applied); }

using stop_advice = reports::cluster_node::stop_advice;

stop_advice show_stop_status(const stop_status& status) {
  stop_advice shown{std::string(stop_advice::states[static_cast<std::size_t>(status.state)])};
  if (!status.reason.empty()) shown.reasons.push_back(status.reason);
  return shown;
}

stop_status not_drained(const std::string& node) { return {stop_state::pending, node + " is not drained yet."}; }

stop_status still_moving(const cluster_view& v, const std::string& node) {
  auto reason = "The replica on " + node + " has not moved yet.";
  for (const auto& [name, row] : v.nodes) {
    if (name == node) continue;
    if (!is_reached(v, name))
      reason += " " + name + " cannot be reached, and the move may need it: start it, or remove it.";
    else if (has(v.configuration.learners, row.replica))
      reason += " " + name + " is receiving a copy.";
  }
  return {stop_state::pending, std::move(reason)};
}

// Checks that the shard still has a majority after `node` has stopped. The node remains a member, so it still counts towards the number of
// voters. That holds even if `node` is only a learner, because it may be promoted at any moment.
stop_status evaluate_other_voters(const cluster_view& v, const std::string& node) {
  const auto voters = v.configuration.voters.size() + (has(v.configuration.voters, v.nodes.at(node).replica) ? 0 : 1);
  std::size_t remaining = 0, current = 0, joining = 0;
  std::string absent;
  for (const auto& [name, row] : v.nodes) {
    if (name == node || !is_member(v.configuration, row.replica)) continue;
    if (!is_reached(v, name) || v.drained.contains(name)) {
      absent += " " + name + (is_reached(v, name) ? " is drained, too." : " cannot be reached from " + v.node + ".");
    } else if (has(v.configuration.voters, row.replica)) {
      ++remaining;
      if (const auto r = v.reports.find(name); r != v.reports.end() && behind(v, r->second) <= behind_much) ++current;
    } else {
      ++joining;
    }
  }
  if (2 * current > voters) return {};
  if (2 * (remaining + joining) > voters + joining) return {stop_state::pending, "The other replicas have not caught up yet."};
  return {stop_state::unsafe, "Without " + node + ", " + std::to_string(remaining) + " of " + std::to_string(voters) +
                                  " voters would remain, which is not a majority." + absent};
}

reports::cluster_node show_node(const cluster_view& v, const std::string& name, const node_row& row) {
  reports::cluster_node node{name, row.address, role_of(v, row.replica), v.drained.contains(name)};
  if (!row.microservice.empty()) node.microservice = row.microservice;
  if (v.drained.contains(name)) node.stop = show_stop_status(evaluate_stop(v, name));
  if (const auto l = v.peer_connections.find(name); l != v.peer_connections.end()) {
    node.connection = l->second.up ? "UP" : "DOWN";
    node.connection_since_ms = l->second.since.count();
    if (l->second.up) node.round_trip_us = l->second.round_trip.count();
    if (!l->second.last_error.empty()) node.last_error = l->second.last_error;
  }
  if (const auto r = v.reports.find(name); r != v.reports.end()) {
    node.version = r->second.version;
    if (!r->second.time_zone_rules.empty()) node.time_zone_rules = r->second.time_zone_rules;
    if (r->second.is_unconfirmed && name == leader_of(v)) node.is_unconfirmed = true;
    node.up_ms = r->second.up_ms;
    node.load = static_cast<double>(r->second.load_permille) / 1000;
    node.disk_free_bytes = r->second.disk_free_bytes;
    if (is_member(v.configuration, row.replica)) node.behind = behind(v, r->second);
  }
  return node;
}

std::string name_of_shard(const cluster_view& v) { return v.shard_name.empty() ? "shard " + std::to_string(*v.shard) : v.shard_name; }
std::string in_shard(const cluster_view& v) { return v.shard ? " in " + name_of_shard(v) : ""; }

// A vote belongs to a replica id, not to a node. A node that has lost its data announces a new id, and only a leader can make the new id a
// voter.
bool has_lost_its_vote(const cluster_view& v, const std::string& node) {
  const auto announced = v.announced.find(node);
  return leader_of(v).empty() && is_reached(v, node) && v.is_voter(node) && announced != v.announced.end() &&
         !has(v.configuration.voters, announced->second);
}

bool reaches_any_voter(const cluster_view& v) {
  return std::ranges::any_of(v.nodes, [&](const auto& n) { return v.is_voter(n.first) && is_reached(v, n.first); });
}

// Says how to recover a shard without a majority. The voters of the coordination shard are the other microservices, so the recovery of
// several microservices can leave this step.
std::string how_to_recover(const cluster_view& v) {
  if (!v.placement.one_per_microservice && !v.placement.is_reserved) return with_program_name("run 'crema recover'.");
  return with_program_name(
      "stop all nodes, run 'crema recover --shard coordination' on one that has kept its data, and start that node first.");
}

bool has_lost_its_majority(const cluster_view& v) {
  const auto lost = std::ranges::count_if(v.nodes, [&](const auto& n) { return has_lost_its_vote(v, n.first); });
  return lost > 0 && 2 * lost >= std::ssize(v.configuration.voters);
}

// Reports a shard that has no leader, or that would lose its majority if one more voter failed.
void evaluate_majority(const cluster_view& v, std::vector<std::string>& problems) {
  const auto voters = std::ssize(v.configuration.voters);
  const auto reached = std::ranges::count_if(v.nodes, [&](const auto& n) {
    return v.is_voter(n.first) && is_reached(v, n.first) && !has_lost_its_vote(v, n.first) &&
           v.node_health.defect_of(n.first, every_shard) != defect::stalled;
  });
  if (v.is_stale) {
    problems.push_back(v.node + " does not know the leader" + in_shard(v) + ", because its replica is blocked. Ask another node.");
  } else if (leader_of(v).empty() && !v.placement.microservice.empty() && voters > 0 && !reaches_any_voter(v)) {
    problems.push_back(capitalized(name_of_shard(v)) + " is down: " + v.node + " reaches none of its nodes. Its requests fail, and its " +
                       "messages wait.");
    problems.push_back("If the data of " + name_of_shard(v) + with_program_name(" are lost for good, run 'crema recover'."));
  } else if (leader_of(v).empty()) {
    const auto evidence = voters == 0 ? " has not seen a leader since it started"
                                      : " reaches " + std::to_string(reached) + " of the " + std::to_string(voters) + " voters";
    problems.push_back((v.shard ? capitalized(name_of_shard(v)) + " has no leader: " : "There is no leader: ") + v.node + evidence + ". " +
                       (v.shard ? "Its requests" : "Requests") +
                       (v.placement.microservice.empty() ? " wait for a leader until their deadline." : " fail, and its messages wait."));
    for (const auto& [name, row] : v.nodes)
      if (has_lost_its_vote(v, name)) problems.push_back(name + " has lost its data" + in_shard(v) + ", so it cannot vote.");
    if (2 * reached <= voters)
      problems.push_back("If a majority of the replicas" + in_shard(v) + " is lost for good, " + how_to_recover(v));
  } else if (voters > 2 && reached == voters / 2 + 1) {
    problems.push_back(v.shard && v.replicas != 0
                           ? "If " + name_of_shard(v) + " loses one more replica, the shard is unavailable until a replica is back."
                           : "If one more node fails, the cluster loses its majority and accepts no changes until a node is back.");
  }
}

// Reports broken connections between running nodes. A node that has just started is skipped, because its peers may not have connected to it
// yet.
void evaluate_connections(const cluster_view& v, std::vector<condition>& found) {
  constexpr std::uint64_t dialled_within_ms = 3000;
  const auto is_settled = [&](const auto& r) { return v.nodes.contains(r.first) && r.second.up_ms >= dialled_within_ms; };
  for (const auto& from : v.reports)
    for (const auto& to : v.reports) {
      if (from.first == to.first || !is_settled(from) || !is_settled(to) || !is_reached(v, to.first)) continue;
      if (from.second.reachable_peers.contains(to.first)) continue;
      if (to.second.reachable_peers.contains(from.first))
        found.push_back({condition_type::connection_down, {}, "The connection from " + from.first + " to " + to.first + " is down."});
      else if (from.first < to.first)
        found.push_back({condition_type::connection_down, {}, "The connection between " + from.first + " and " + to.first + " is down."});
    }
  // List a node or a microservice that is down as a possible cause of each broken connection. A node that has just gone down still has a
  // recent report, so its connections look broken.
  for (auto& c : found) c.causes = {{condition_type::microservice_down}, {condition_type::node_down}};
}

// Reports a shard that has fewer voters than it should have.
//
// A node that sends reports but is not in the member list was removed from this shard. It is expected to rejoin, so it counts as a missing
// voter. Such a node is ignored if replicas are placed by microservice, because only the member list tells a node's microservice.
void evaluate_voters(const cluster_view& v, std::vector<condition>& found) {
  if (leader_of(v).empty()) return;
  auto nodes = v.nodes;
  if (v.placement.microservice.empty() && !v.placement.one_per_microservice)
    for (const auto& [name, report] : v.reports)
      if (report.declaration != 0) nodes.try_emplace(name);  // a node reports the declaration digest 0 while it is stopping
  auto placement = v.placement;
  placement.replicas = v.replicas;
  const auto wanted = placement.among(nodes, v.drained, v.configuration);
  if (v.configuration.voters.size() >= wanted.size()) return;
  auto detail = (v.shard ? capitalized(name_of_shard(v)) : "The cluster") + " has " + count_of(v.configuration.voters.size(), "voter") +
                " instead of " + std::to_string(wanted.size()) + ".";
  for (const auto& name : wanted)
    if (!v.is_voter(name)) detail += " " + name + " has no vote.";
  found.push_back({condition_type::too_few_voters, {}, std::move(detail)});
}

// Finds problems between running nodes: broken connections, missing voters, different settings or versions, and lagging replicas. The text
// of each problem appears both in the health report and in the cluster status.
std::vector<condition> evaluate_nodes(const cluster_view& v) {
  std::vector<condition> found;
  const auto differ = [&](const std::string& how) {
    if (std::ranges::count(found, how, &condition::detail) == 0) found.push_back({condition_type::nodes_differ, {}, how});
  };
  evaluate_connections(v, found);
  evaluate_voters(v, found);
  for (const auto& [name, link] : v.peer_connections)
    if (link.up) std::ranges::for_each(link.differences, differ);
  std::set<std::string> versions, zone_rules;
  for (const auto& [name, report] : v.reports) {
    const auto row = v.nodes.find(name);
    if (row == v.nodes.end()) continue;
    if (!v.placement.one_per_microservice && v.placement.admits(row->second)) versions.insert(report.version);
    if (!report.time_zone_rules.empty()) zone_rules.insert(report.time_zone_rules);
    if (is_member(v.configuration, row->second.replica) && behind(v, report) > behind_much)
      found.push_back({condition_type::node_behind, name,
                       name + " is " + std::to_string(behind(v, report)) + " entries behind" + in_shard(v) + ", and is catching up."});
  }
  if (versions.size() > 1) differ("The nodes run different versions: finish the upgrade.");
  if (zone_rules.size() > 1)
    differ("The nodes use different time zone rules, " + *zone_rules.begin() + " and " + *zone_rules.rbegin() +
           ": install the same tzdata on all, and restart them.");
  return found;
}

std::string describe_divergence(const cluster_view& v) {
  return "Nodes have different data" + in_shard(v) + ", and Crema cannot tell which is correct, because no majority has the same data.";
}

std::vector<std::string> problems_of(const cluster_view& v) {
  std::vector<std::string> problems;
  evaluate_majority(v, problems);
  if (v.has_diverged) problems.push_back(describe_divergence(v) + " Restore a backup.");
  for (auto& problem : v.node_health.problems()) problems.push_back(std::move(problem));
  for (const auto& [name, row] : v.nodes) {
    if (!is_reached(v, name)) problems.push_back(name + " cannot be reached from " + v.node + ".");
    if (const auto r = v.reports.find(name); r != v.reports.end() && r->second.disk_free_bytes < disk_free_few)
      problems.push_back(name + " has " + std::to_string(r->second.disk_free_bytes >> 20U) + " MiB of disk left.");
  }
  for (auto& found : evaluate_nodes(v)) problems.push_back(std::move(found.detail));
  if (const auto leader = leader_of(v); v.drained.contains(leader))
    problems.push_back(leader + " is drained, but still leads because no other node can.");
  return problems;
}

// Returns the name of a microservice for display. `stored_name` identifies the microservice in the peer protocol: it is the name under
// which the microservice's first bounded context is stored.
std::string microservice_named(const system_declaration& system, const std::string& stored_name) {
  const auto first = std::ranges::find(system.contexts, stored_name, &context_declaration::stored_name);
  return first == system.contexts.end() ? stored_name : first->name;
}

condition lack_of_leader(const cluster_view& v, const system_declaration& system, bool is_down) {
  const auto& own = v.placement.microservice;
  const auto is_missing = [&](const auto& n) { return v.placement.admits(n.second) && !is_reached(v, n.first); };
  if (!own.empty() && (is_down || std::ranges::any_of(v.nodes, is_missing)))
    return {condition_type::microservice_down, microservice_named(system, own)};
  if (!own.empty()) return {condition_type::no_leader, microservice_named(system, own)};
  if (v.placement.is_reserved)
    return {condition_type::no_leader,
            "a reserved shard range",
            "Backups and erasures wait until there is a leader.",
            {{condition_type::microservice_down}}};
  if (v.placement.one_per_microservice)
    return {condition_type::no_leader,
            name_of_shard(v),
            "Consumer groups and erasures wait until there is a leader.",
            {{condition_type::microservice_down}}};
  return {condition_type::no_leader, "the cluster", v.shard ? "Requests for " + name_of_shard(v) + " fail." : "Requests fail."};
}

}  // namespace

json show(const cluster_view& v) {
  const auto leader = leader_of(v);
  reports::cluster_shard shown{
      leader.empty() ? "DOWN" : "UP", v.cluster, v.node, leader, v.chosen_leader, v.raft.term, v.raft.committed, v.applied, problems_of(v)};
  for (const auto& [name, row] : v.nodes) shown.nodes.push_back(show_node(v, name, row));
  return reports::write(shown);
}

// If the local replica is stalled (`is_stale`), its information about the shard is outdated. This function then does not report that the
// leader is unknown, or that a replica is lost. Problems that concern a whole node are reported only for shard 0, so that they do not
// appear once per shard.
std::vector<condition> conditions_of(const cluster_view& v, const system_declaration& system, bool is_down) {
  auto found = evaluate_nodes(v);
  if (is_down || (leader_of(v).empty() && !v.is_stale)) found.push_back(lack_of_leader(v, system, is_down));
  if (!v.is_stale && has_lost_its_majority(v) && !v.placement.is_reserved)
    found.back().detail = "Too many replicas have lost their data, so no leader can be elected. To end this, " + how_to_recover(v);
  if (v.has_diverged) found.push_back({condition_type::replicas_differ, {}, describe_divergence(v)});
  for (const auto& [name, row] : v.nodes)
    if (!v.is_stale && has_lost_its_vote(v, name))
      found.push_back({condition_type::replica_lost, name, "The node has lost its data, so it cannot vote" + in_shard(v) + "."});
  if (v.shard.value_or(0) != 0) return found;
  const auto is_running_gateway = [&](const auto& n) { return n.second.microservice.empty() && is_reached(v, n.first); };
  for (const auto& [name, row] : v.nodes) {
    if (is_reached(v, name)) continue;
    auto& down = found.emplace_back(condition{condition_type::node_down, name});
    if (!row.microservice.empty())
      down.causes = {{condition_type::microservice_down, microservice_named(system, row.microservice)}};
    else if (!system.microservices.empty() && std::ranges::none_of(v.nodes, is_running_gateway))
      down.severity = condition_severity::critical;
  }
  if (const auto own = v.node_health.reports.find(v.node); own != v.node_health.reports.end())
    for (const auto& f : own->second.findings)
      found.push_back({condition_type::node_degraded,
                       {},
                       capitalized(f.reason),
                       {{condition_type::journal_blocked}, {condition_type::disk_full}, {condition_type::data_damaged}}});
  return found;
}

stop_status evaluate_stop(const cluster_view& v, const std::string& node) {
  if (!v.drained.contains(node)) return not_drained(node);
  if (std::ranges::count(v.placed(), node) == 0)
    return is_member(v.configuration, v.nodes.at(node).replica) ? still_moving(v, node) : stop_status{};
  if (!v.configuration.voters_outgoing.empty()) return {stop_state::pending, "A membership change is in progress."};
  if (auto others = evaluate_other_voters(v, node); others.state != stop_state::safe) return others;
  if (const auto leader = leader_of(v); leader.empty() || leader == node)
    return {stop_state::pending, "No other node has become the leader yet."};
  return {};
}

std::optional<stop_advice> show_stop(const std::vector<reports::cluster_shard>& shards, const std::string& node) {
  auto all = show_stop_status({});
  bool is_drained = false;
  for (std::size_t shard = 0; shard < shards.size(); ++shard) {
    const auto shown = std::ranges::find(shards[shard].nodes, node, &reports::cluster_node::node);
    const auto own = shown != shards[shard].nodes.end() ? shown->stop : std::nullopt;
    is_drained = is_drained || own;
    auto stop = own.value_or(show_stop_status(not_drained(node)));
    for (auto& reason : stop.reasons) reason.insert(0, "Shard " + std::to_string(shard) + ": ");
    reports::by_fields()(all, stop);
  }
  return is_drained ? std::optional(all) : std::nullopt;
}

}  // namespace crema::cluster
