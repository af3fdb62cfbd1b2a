#include "cluster/host/members/node_directory.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/transport/name_guard.hpp"
#include "core/values/time_zone_rules.hpp"
#include "storage/kv/directory/not_current.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::cluster {

void node_directory::update_nodes() {
  auto& view = shard_.revise().view;
  const auto& leader_metadata = shard_.replica.leader_metadata();
  const auto state = shard_.replica->state().read();
  auto nodes = leader_metadata ? leader_metadata->nodes : read_nodes(*state);
  // Pass on only the entries that have changed. An unchanged entry may be stale, and would overwrite a newer address: a node that has moved
  // announces its new address before a leader can store it.
  for (const auto& [name, row] : nodes)
    if (const auto before = view.nodes.find(name); before == view.nodes.end() || before->second != row) shard_.peers.learn(name, row);
  if (!bootstrapper_.is_searching()) shard_.peers.drop_aliases();
  // A replica whose data were discarded has no member list. Keep the old addresses until it receives a snapshot.
  if (shard_.replica->cluster() == 0 && !leader_metadata) return;
  for (const auto& [name, row] : view.nodes)
    if (!nodes.contains(name)) shard_.peers.forget(name);
  view.nodes = std::move(nodes);
  view.placement = shard_.settings.placement.as_claimed(view.nodes);
  view.drained = leader_metadata ? leader_metadata->drained : read_drained(*state);
  view.chosen_leader = read_chosen_leader(*state);
  reject_second_cluster();
  reject_other_claim();
}

void node_directory::update_routes() {
  for (const auto& node : shard_.peers.update_routes(shard_.now)) shard_.ports.on_loss(node);
  shard_.revise().view.relays = shard_.peers.routes();
  availability_.update();
}

void node_directory::report(const chunk_digest& chunk, bool asks_for_repair, bool is_stopping) {
  const auto usage = shard_.ports.usage();
  node_report own{.version = shard_.settings.version,
                  .up_ms = static_cast<std::uint64_t>(to_ms(shard_.now)),
                  .load_permille = usage.load_permille,
                  .disk_free_bytes = usage.disk_free_bytes,
                  .applied = shard_.replica->applied(),
                  .chunk = chunk,
                  .damaged = asks_for_repair ? shard_.replica->id() : 0,
                  .declaration = is_stopping ? 0 : shard_.settings.declaration,
                  .purged = shard_.replica->state().usage().purged,
                  .time_zone_rules = last_time_zone_rules().version,
                  .is_unconfirmed = !shard_.readers.unconfirmed.is_confirmed()};
  for (const auto& l : shard_.ports.peer_connections.port().state())
    if (l.up && l.node == l.reported_name) own.reachable_peers.insert(l.node);
  if (!shard_.replica.leader_metadata() || shard_.settings.placement.shard == 0 ||
      shard_.replica->applied() != 0)  // a node without a replica reports only for shard 0, because the other reports would be identical
    shard_.peers.send_to_nodes(report_channel, encode(own));
  receive(shard_.settings.node, std::move(own));
  shard_.revise().view.reports = shard_.peers.reports(shard_.now);
}

void node_directory::receive(const std::string& node, node_report r) {
  shard_.revise().view.reports[node] = r;
  shard_.peers.record_report(node, std::move(r), shard_.now);
}

void node_directory::receive(shard_metadata leader_metadata) {
  const bool has_other_nodes = leader_metadata.nodes != shard_.view().nodes || leader_metadata.drained != shard_.view().drained;
  auto timeline = leader_metadata.timeline;
  if (!shard_.replica.apply_metadata(std::move(leader_metadata), shard_.now)) return;
  bootstrapper_.end_search();
  availability_.on_leader_metadata();
  if (has_other_nodes) update_nodes();
  if (shard_.status().reported_timeline == timeline) return;
  shard_.revise().reported_timeline = std::move(timeline);
  shard_.ports.publish(shard_.status());  // publish the new timeline before this step resumes any reads
}

void node_directory::check_declaration() {
  const auto state = shard_.replica->state().read();
  if (!shard_.settings.check_declaration || !state->get(storage::table::meta, "format")) return;
  const auto stored = storage::stored_digest(*state);
  if (std::exchange(checked_declaration_, stored) != stored) shard_.settings.check_declaration(*state);
}

// A second process with the name of a running node must stop, or it would take that node's place during the node's next restart. A process
// stops only if no peer has accepted its handshake, so the original node keeps running.
void node_directory::reject_duplicate_name() const {
  const auto all = shard_.ports.peer_connections.port().state();
  const auto has_welcomed = [this](const peer_status& l) { return !l.reported_name.empty() && l.reported_name != shard_.settings.node; };
  const auto has_rejected = [](const peer_status& l) { return l.last_error.ends_with(name_guard::name_is_taken); };
  if (std::ranges::any_of(all, has_rejected) && std::ranges::none_of(all, has_welcomed))
    throw std::invalid_argument("cluster.node is " + shard_.settings.node + ", but " + std::string(name_guard::name_is_taken) +
                                "; choose another name");
}

// Stops this node if its data belong to another cluster than the data of its peers. If the node kept running, it would assume that the
// other nodes are down, and would serve data that may be outdated.
//
// The node stops only if the peers that reject it for this reason outnumber the peers that have ever accepted it. So a single node of
// another cluster cannot stop a valid member.
void node_directory::reject_other_cluster() {
  if (shard_.settings.placement.shard != 0 || !std::exchange(has_dialled_, true)) return;
  std::set<std::string> welcoming, rejecting;
  for (const auto& l : shard_.ports.peer_connections.port().state()) {
    if (!l.reported_name.empty() && l.reported_name != shard_.settings.node) welcoming.insert(l.reported_name);
    if (!l.up && l.last_error.ends_with(another_cluster)) rejecting.insert(l.address);
  }
  if (rejecting.size() > welcoming.size())
    throw storage::not_current("it is of another timeline than the node at " + *rejecting.begin() +
                               ". The data comes from another cluster or another restore, or from before a restore");
}

void node_directory::reject_second_cluster() const {
  if (const auto nodes = shard_.view().nodes.size(); nodes > 1 && shard_.peers.joins_only_itself())
    throw std::invalid_argument("cluster.join names only this node, but its cluster has " + std::to_string(nodes) +
                                " nodes. If this node lost its disk, it would bootstrap a second cluster. List all nodes in cluster.join");
}

// Stops a node whose settings assign this reserved shard to a different microservice than the microservice that has claimed it. The node
// would otherwise send the commands of one microservice to another.
void node_directory::reject_other_claim() const {
  const auto& own = shard_.settings.placement.microservice;
  if (const auto claimant = claimant_among(shard_.view().nodes); !own.empty() && !claimant.empty() && claimant != own)
    throw std::invalid_argument("cluster.addedMicroservices lists '" + own + "' in the place of '" + claimant +
                                "', which was added before. Keep the order of that list, and append a new microservice");
}

}  // namespace crema::cluster
