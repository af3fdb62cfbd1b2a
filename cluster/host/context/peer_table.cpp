#include "cluster/host/context/peer_table.hpp"

#include <algorithm>
#include <utility>

#include "cluster/health/node_health_report.hpp"

namespace crema::cluster {

namespace {

constexpr std::chrono::milliseconds noticed_within{200};  // the time within which all nodes notice that a process has exited

bool is_up(const std::vector<peer_status>& peer_connections, const std::string& node) {
  return std::ranges::any_of(peer_connections, [&](const auto& l) { return l.up && l.node == node; });
}

}  // namespace

void peer_table::start() {
  own_address_ = peer_connections_.port().address();
  own_addresses_ = {own_address_, settings_.listen};
  for (const auto& address : settings_.join) peer_connections_.port().set_peer(address, address);
}

bool peer_table::joins_only_itself() const {
  return !settings_.join.empty() && std::ranges::all_of(settings_.join, [this](const auto& a) { return own_addresses_.contains(a); });
}

void peer_table::learn(const std::string& name, const node_row& row) {
  names_[row.replica] = name;
  if (name == settings_.node || std::exchange(addresses_[name], row.address) == row.address) return;
  peer_connections_.port().set_peer(name, row.address);
  peer_connections_.port().remove_peer(row.address);  // the peer is now known by name, so drop the entry that was keyed by its address
}

void peer_table::forget(const std::string& name) {
  if (addresses_.erase(name) > 0) peer_connections_.port().remove_peer(name);
}

const std::string& peer_table::name_of(replica_id id) const {
  static const std::string nobody;
  const auto found = names_.find(id);
  return found == names_.end() ? nobody : found->second;
}

std::vector<replica_id> peer_table::replicas_of(const std::string& name) const {
  std::vector<replica_id> ids;
  for (const auto& [id, its_name] : names_)
    if (its_name == name) ids.push_back(id);
  return ids;
}

std::vector<peer_status> peer_table::poll_connections() {
  auto all = peer_connections_.port().state();
  for (const auto& l : all)
    if (l.reported_name == settings_.node) own_addresses_.insert(l.address);
  return all;
}

void peer_table::drop_aliases() {
  const auto all = poll_connections();
  for (const auto& l : all)
    if (l.reported_name != l.node && (l.reported_name == settings_.node || is_up(all, l.reported_name)))
      peer_connections_.port().remove_peer(l.node);
}

void peer_table::send_to_nodes(host_channel channel, const std::string& message) {
  for (const auto& [name, address] : addresses_) peer_connections_.send(name, channel, message);
}

// Iterates over the transport's peers instead of `addresses_`, because the transport also has the nodes that this shard does not know yet.
void peer_table::send_to_all_peers(host_channel channel, const std::string& message) {
  for (const auto& l : peer_connections_.port().state()) peer_connections_.send(l.node, channel, message);
}

std::map<std::string, node_report> peer_table::reports(instant now) const {
  std::map<std::string, node_report> fresh;
  for (const auto& [name, r] : reports_)
    if (now - r.at < report_age_max) fresh.emplace(name, r.report);
  return fresh;
}

std::optional<std::uint64_t> peer_table::declaration_of(const std::string& node) const {
  const auto found = reports_.find(node);
  return found == reports_.end() ? std::nullopt : std::optional(found->second.report.declaration);
}

// A node qualifies as the relay to a target only if it has reported a connection to the target after this node lost its own connection. If
// the target's process has exited, all nodes lose their connections at about the same time, so no node qualifies.
std::vector<std::string> peer_table::update_routes(instant now) {
  const auto all = peer_connections_.port().state();
  route_table routes;
  std::vector<std::string> lost;
  for (const auto& l : all) {
    if (l.up) continue;
    const auto before = routes_.find(l.node);
    const auto age_max = std::min<std::chrono::milliseconds>(report_age_max, l.since - noticed_within);
    std::string relay;
    for (const auto& via : all) {  // look the report up by `reported_name`, because a joining node knows peers only by address
      const auto r = reports_.find(via.reported_name);
      const bool can_relay =
          via.up && r != reports_.end() && now - r->second.at < age_max && r->second.report.reachable_peers.contains(l.node);
      if (can_relay && (relay.empty() || (before != routes_.end() && before->second == via.node))) relay = via.node;
    }
    if (before != routes_.end() && before->second != relay) lost.push_back(l.node);
    if (!relay.empty()) routes.emplace(l.node, std::move(relay));
  }
  peer_connections_.set_routes(routes_ = std::move(routes));
  return lost;
}

}  // namespace crema::cluster
