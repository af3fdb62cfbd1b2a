#include "cluster/host/context/membership.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/encoding/codec.hpp"
#include "storage/write_set.hpp"

namespace crema::cluster {

namespace {

constexpr std::string_view node_prefix = "node.", drained_prefix = "drained.", chosen_leader_key = "chosenLeader",
                           first_voters_key = "firstVoters";  // FROZEN: docs/internals/formats/log.md

// After this time without a message, a replica counts as not running, and a new replica with the same node name may replace it.
constexpr std::chrono::seconds silent_after{5};
constexpr std::chrono::seconds pause{2};          // a longer gap between checks means that this node was frozen or cut off
constexpr std::chrono::seconds pair_within{1};    // a learner announces itself several times within this interval
constexpr std::uint64_t caught_up_within = 1000;  // a learner that lags by at most this many log entries counts as caught up

std::vector<replica_id> without(std::vector<replica_id> some, replica_id id) {
  std::erase(some, id);
  return some;
}

std::vector<replica_id> with(std::vector<replica_id> some, replica_id id) {
  if (!has(some, id)) some.push_back(id);
  return some;
}

// Calls `take` with the name and the value of each row that has this prefix.
void for_each_named(const storage::snapshot& state, std::string_view prefix, auto take) {
  const auto at = state.open(storage::table::applied);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
    take(at->key().substr(prefix.size()), at->value());
}

// Returns the write set that stores `value` under the key `prefix + name`, or that erases the key if `value` is nullopt.
std::string change_named(std::string_view prefix, const std::string& name, std::optional<std::string_view> value) {
  std::string changes;
  storage::append_change(changes, {storage::table::applied, std::string(prefix) + name, value});
  return changes;
}

std::string revoke_choice_of(const replica& leader, const std::string& name) {
  return read_chosen_leader(*leader.state().read()) == name ? change_named(chosen_leader_key, {}, std::nullopt) : std::string();
}

// Whether a node announces a new replica id because its old replica was moved to another node. The node then has an empty replica with a
// new id. `listed` is the node's entry in the member list, and `announced` is the entry that the node has just sent.
bool has_moved(const replica& leader, const node_row& listed, const node_row& announced) {
  return !is_member(leader.configuration(), listed.replica) && listed.address == announced.address;
}

rejection no_such_node(const std::string& name) {
  return rejection::not_found("There is no node '" + name +
                              with_program_name("' in this cluster; 'crema cluster status' lists the nodes."));
}

std::function<void(proposal_result)> answered_by(const membership::answer& done) {
  return [done](proposal_result r) {
    if (r == proposal_result::committed) return done(std::nullopt);
    done(rejection::outcome_unknown("The node lost its leadership"));
  };
}

}  // namespace

node_rows read_nodes(const storage::snapshot& state) {
  node_rows all;
  for_each_named(state, node_prefix, [&](std::string_view name, std::string_view row) { all.emplace(name, decode<node_row>(row)); });
  return all;
}

std::set<std::string> read_drained(const storage::snapshot& state) {
  std::set<std::string> all;
  for_each_named(state, drained_prefix, [&](std::string_view name, std::string_view) { all.emplace(name); });
  return all;
}

std::string put_node(const std::string& name, const node_row& row) { return change_named(node_prefix, name, encode(row)); }
std::string erase_node(const std::string& name) { return put_drained(name, false) + change_named(node_prefix, name, std::nullopt); }
std::string put_drained(const std::string& name, bool drained) {
  return change_named(drained_prefix, name, drained ? std::optional<std::string_view>("1") : std::nullopt);
}

std::string read_chosen_leader(const storage::snapshot& state) {
  return std::string(state.get(storage::table::applied, chosen_leader_key).value_or(""));
}
std::string put_chosen_leader(const std::string& name) { return change_named(chosen_leader_key, {}, name); }

std::optional<std::uint64_t> read_first_voters(const storage::snapshot& state) {
  const auto row = state.get(storage::table::applied, first_voters_key);
  return row ? std::optional(wire::reader(*row).varint()) : std::nullopt;
}

std::string put_first_voters(std::optional<std::uint64_t> count) {
  return count ? change_named(first_voters_key, {}, encode(*count)) : change_named(first_voters_key, {}, std::nullopt);
}

std::string claimant_among(const node_rows& nodes) {
  const auto found = std::ranges::find_if(nodes, [](const auto& n) { return n.second.claims_shard; });
  return found == nodes.end() ? std::string() : found->second.microservice;
}

replica_placement replica_placement::as_claimed(const node_rows& nodes) const {
  auto claimant = is_reserved && microservice.empty() ? claimant_among(nodes) : std::string();
  return claimant.empty() ? *this : replica_placement{shard, replicas, std::move(claimant), false, true, permanent};
}

std::vector<std::string> replica_placement::among(const node_rows& nodes, const std::set<std::string>& drained,
                                                  const members& configuration) const {
  if (is_reserved && microservice.empty() && !claimant_among(nodes).empty()) return as_claimed(nodes).among(nodes, drained, configuration);
  std::vector<std::string> ring, drained_nodes;
  for (const auto& [name, row] : nodes)
    if (admits(row)) (drained.contains(name) ? drained_nodes : ring).push_back(name);
  if (!ring.empty() && !one_per_microservice)
    std::rotate(ring.begin(), ring.begin() + static_cast<std::ptrdiff_t>(shard % ring.size()), ring.end());
  ring.insert(ring.end(), drained_nodes.begin(), drained_nodes.end());
  if (std::set<std::string> represented; one_per_microservice) {
    std::vector<std::string> first_of_each;
    for (auto& name : ring)
      if (represented.insert(nodes.at(name).microservice).second) first_of_each.push_back(std::move(name));
    return first_of_each;
  }
  if (replicas != 0 && ring.size() > replicas) ring.resize(replicas);
  if (microservice.empty() || ring.empty() || ring.size() % 2 == 1 || ring.size() == replicas) return ring;
  // Drop one node to get an odd number of voters. Four voters, for example, tolerate only one failure, just as three do, but have one more
  // node that can fail.
  const auto rank = [&](const std::string& name) {
    const auto& row = nodes.at(name);
    return std::tuple(drained.contains(name), std::ranges::count(permanent, row.address) == 0, !has(configuration.voters, row.replica),
                      name);
  };
  if (ring.size() == 2) return {std::ranges::min(ring, {}, rank)};
  ring.pop_back();
  return ring;
}

bool membership::is_running(replica_id id, time now) const {
  const auto heard = last_contact_.find(id);
  return heard != last_contact_.end() && now - heard->second < silent_after;
}

bool membership::handle_announcement(replica& leader, const announcement& a, time now) {
  assert_that(leader.is_ready_to_lead(), "only a leader with a current state changes the members");
  const auto nodes = read_nodes(leader);
  if (const auto claimant = a.row.claims_shard ? claimant_among(nodes) : std::string(); !claimant.empty() && claimant != a.row.microservice)
    // Ignore the request, because another microservice has already claimed this shard. The requesting node finds out from the leader's
    // shard metadata that its settings are wrong.
    return true;
  const auto known = nodes.find(a.name);
  const auto old = known == nodes.end() ? 0 : known->second.replica;
  if (old != a.row.replica && !(old != 0 && has_moved(leader, known->second, a.row)) && is_running(old, now)) return true;
  // Only members receive the shard's data. So a replica that has data but is not a member must have been removed.
  if (a.applied != 0 && !is_member(leader.configuration(), a.row.replica)) return false;
  if (known == nodes.end() || known->second != a.row) {
    auto changes = put_node(a.name, a.row);
    for (const auto& [name, row] : nodes)
      // If this replica id is listed under another node name, the node was renamed. Erase the old name.
      if (name != a.name && row.replica == a.row.replica) changes += erase_node(name);
    leader.propose(changes, [](proposal_result) {});
  }
  if (placement_.replicas == 0 || (known != nodes.end() && has(placed(leader), old))) add_or_promote(leader, a, nodes, now);
  // A node that is not a member sends no Raft messages, so its announcements count as signs of life.
  if (placement_.replicas != 0 && !is_member(leader.configuration(), a.row.replica)) record_contact(a.row.replica, now);
  return true;
}

std::vector<replica_id> membership::placed(const replica& leader) const {
  const auto state = leader.state().read();
  const auto nodes = read_nodes(*state);
  std::vector<replica_id> ids;
  for (const auto& name : placement_.among(nodes, read_drained(*state), leader.configuration())) ids.push_back(nodes.at(name).replica);
  return ids;
}

// Never removes the leader's own replica. The next leader does that, after a leadership transfer.
void membership::retire_replica(replica& here, time now) const {
  if (!here.is_ready_to_lead()) return;
  const auto wanted = placed(here);
  const auto& configuration = here.configuration();
  const auto works = [&](replica_id id) { return has(configuration.voters, id) && (id == here.id() || is_running(id, now)); };
  const bool are_enough = !wanted.empty() && std::all_of(wanted.begin(), wanted.end(), works);
  const auto nodes = read_nodes(here);
  auto surplus = configuration.learners;
  for (const auto id : configuration.voters) {
    // No node has this replica id any more, because its node lost its disk and rejoined with a new id.
    const bool is_lost = std::none_of(nodes.begin(), nodes.end(), [&](const auto& n) { return n.second.replica == id; });
    if (are_enough || is_lost) surplus.push_back(id);
  }
  std::erase_if(surplus, [&](replica_id id) { return id == here.id() || has(wanted, id); });
  // Remove replicas that are not running first. Otherwise they could end up being half of the voters, and the shard would lose its
  // majority.
  std::stable_partition(surplus.begin(), surplus.end(), [&](replica_id id) { return !is_running(id, now); });
  if (!surplus.empty())
    (void)here.raft().change_members(without(configuration.voters, surplus[0]), without(configuration.learners, surplus[0]));
}

void membership::revoke_choice(replica& leader, const std::string& name) {
  if (const auto changes = revoke_choice_of(leader, name); !changes.empty()) leader.propose(changes, [](proposal_result) {});
}

void membership::choose_leader(replica& leader, const std::string& name, const answer& done) {
  leader.propose(put_chosen_leader(name), answered_by(done));
}

// Whether learners must be promoted two at a time, to keep the number of voters odd. If a replica only moves to another node, a single
// promotion is fine, because the old replica is removed right afterwards.
bool membership::gains_voters_in_pairs(const replica& leader, std::size_t voters) const {
  return !placement_.microservice.empty() && voters % 2 == 1 && voters + 2 <= placed(leader).size();
}

void membership::add_or_promote(replica& leader, const announcement& a, const node_rows& rows, time now) {
  const auto& configuration = leader.configuration();
  const auto id = a.row.replica;
  if (has(configuration.voters, id)) return;
  const auto known = rows.find(a.name);
  const auto old = known != rows.end() && known->second.replica != id ? known->second.replica : 0;
  const bool caught_up = has(configuration.learners, id) && a.applied != 0 && a.applied + caught_up_within >= leader.applied();
  auto voters = without(configuration.voters, old), learners = without(configuration.learners, old);
  if (caught_up && gains_voters_in_pairs(leader, voters.size())) {
    const auto [other, announced_at] = std::exchange(unpaired_, {id, now});
    if (other == id || !has(learners, other) || now - announced_at >= pair_within) return;
    voters = with(voters, other);
    learners = without(learners, other);
  }
  const bool asked = caught_up ? leader.raft().change_members(with(voters, id), without(learners, id))
                               : !has(configuration.learners, id) && leader.raft().change_members(voters, with(learners, id));
  if (asked)
    telemetry::log(
        telemetry::level::info,
        caught_up ? "a node has caught up and becomes a voter" : "a node joins as a learner, and becomes a voter once it has caught up",
        {{"node", a.name}, {"address", a.row.address}});
}

void membership::remove(replica& leader, const std::string& name, time now, const answer& done) const {
  assert_that(leader.is_ready_to_lead(), "only a leader with a current state changes the members");
  const auto nodes = read_nodes(leader);
  const auto found = nodes.find(name);
  if (found == nodes.end()) return done(no_such_node(name));
  const auto id = found->second.replica;
  if (id == leader.id() || is_running(id, now))
    return done(rejection::conflict("The node '" + name +
                                    "' is running, and would join again. Stop it first; a few seconds later it can be removed."));
  const auto& configuration = leader.configuration();
  if ((has(configuration.voters, id) || has(configuration.learners, id)) &&
      !leader.raft().change_members(without(configuration.voters, id), without(configuration.learners, id)))
    return done(rejection::overloaded("A membership change is already in progress; try again."));
  // This entry follows the membership change in the log, so once it is committed, the membership change is committed too.
  leader.propose(erase_node(name) + revoke_choice_of(leader, name), answered_by(done));
}

void membership::remove_leaving_node(replica& leader, const announcement& a, const std::vector<std::string>& reachable) {
  assert_that(leader.is_ready_to_lead(), "only a leader with a current state changes the members");
  const auto nodes = read_nodes(leader);
  const auto& configuration = leader.configuration();
  const auto id = a.row.replica;
  if (id == leader.id()) return;
  if (!is_member(configuration, id)) {
    if (const auto row = nodes.find(a.name); row != nodes.end() && (row->second.replica == id || has_moved(leader, row->second, a.row)))
      leader.propose(erase_node(a.name) + revoke_choice_of(leader, a.name), [](proposal_result) {});
    return;
  }
  const auto voters = without(configuration.voters, id);
  const auto votes = [&](const std::string& name) { return nodes.contains(name) && has(voters, nodes.at(name).replica); };
  if (2 * (1 + std::ranges::count_if(reachable, votes)) > std::ssize(voters))
    (void)leader.raft().change_members(voters, without(configuration.learners, id));
}

void membership::remove_silent(replica& here, const std::map<std::string, node_report>& reports, const std::vector<std::string>& keep,
                               time::duration after, time now) {
  if (here.raft().status().leader == 0) return;
  if (now - std::exchange(checked_at_, now) > pause) silent_since_.clear();
  const bool leads = here.is_ready_to_lead();
  for (const auto& [name, row] : read_nodes(here)) {
    auto& since = silent_since_.try_emplace(row.replica, now).first->second;
    if (const auto heard = last_contact_.find(row.replica); heard != last_contact_.end()) since = std::max(since, heard->second);
    // A follower receives no Raft messages from other followers, so it uses their status reports as signs of life. A node that is not a
    // member may send no reports for this shard, so a follower never counts it as silent.
    if (!leads && (reports.contains(name) || !is_member(here.configuration(), row.replica))) since = now;
    if (!leads || row.replica == here.id() || std::ranges::count(keep, row.address) > 0) continue;
    if (now - since < std::max<time::duration>(after, silent_after)) continue;
    return remove(here, name, now, [name = name](const std::optional<rejection>& why) {
      if (!why)
        telemetry::log(telemetry::level::info, "a node was unreachable for too long, and was removed from the cluster", {{"node", name}});
    });
  }
}

void membership::drain(replica& leader, const std::string& name, bool drained, const answer& done) {
  assert_that(leader.is_ready_to_lead(), "only a leader with a current state changes the members");
  if (!read_nodes(leader).contains(name)) return done(no_such_node(name));
  leader.propose(put_drained(name, drained) + revoke_choice_of(leader, name), answered_by(done));
}

result<replica_id> membership::transfer_target(const replica& leader, const std::string& name, time now) const {
  const auto state = leader.state().read();
  const auto nodes = read_nodes(*state);
  const auto found = nodes.find(name);
  if (found == nodes.end()) return no_such_node(name);
  const auto id = found->second.replica;
  if (read_drained(*state).contains(name))
    return rejection::conflict("The node '" + name + with_program_name("' is drained; 'crema cluster add ") + name +
                               "' returns it to service.");
  if (!is_member(leader.configuration(), id)) return rejection::not_found("The node '" + name + "' has no replica of this shard.");
  if (!has(leader.configuration().voters, id))
    return rejection::conflict("The node '" + name + "' has not caught up with the shard's leader yet; try again later.");
  if (id != leader.id() && !is_running(id, now))
    return rejection::conflict("The node '" + name + "' does not answer; start that node, or choose another node.");
  return id;
}

}  // namespace crema::cluster
