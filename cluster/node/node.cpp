#include "cluster/node/node.hpp"

#include <algorithm>
#include <stdexcept>
#include <string>
#include <utility>

#include "cluster/node/node_storage.hpp"
#include "cluster/node/shard_shares.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/declaration/microservices.hpp"
#include "recovery/protocol/shard_recovery.hpp"
#include "storage/kv/directory/marker_file.hpp"

namespace crema::cluster {

namespace {

// Estimates the number of nodes in the cluster from the settings, because the node has not joined yet.
std::uint64_t expected_nodes(const node_settings& c) {
  const auto is_another = [&c](const std::string& address) {
    return address != c.peer_connections.listen && address != c.peer_connections.advertise;
  };
  return std::max<std::uint64_t>(1 + static_cast<std::uint64_t>(std::ranges::count_if(c.join, is_another)), c.replicas);
}

// Returns the cluster name for the handshake. It includes the number of shards and the initial microservices, so that peers reject a node
// with a different layout. It leaves out what may change later: microservices that are added, and all but the first bounded context of each
// microservice.
std::string cluster_name_of(const node_settings& c, const system_declaration& system) {
  if (c.shards == 1) return c.name;
  const auto each = shards_per_microservice(system, c.shards);
  auto name = c.name + " with " + std::to_string(each) + (each == 1 ? " shard" : " shards");
  if (system.microservices.empty()) return name;
  for (shard_id index = 0; index + c.reserved_shard_ranges < count_ranges(system); ++index)
    name.append(index == 0 ? " in each of " : ", ").append(system.contexts[system.microservices[index].front()].stored_name);
  return c.reserved_shard_ranges == 0 ? name : name + " and " + std::to_string(c.reserved_shard_ranges) + " reserved";
}

// A divisor so large that share_of() returns its minimum size. It is used for a shard that has little data, such as the shard that
// coordinates the microservices.
constexpr std::uint64_t no_share = ~std::uint64_t{0};

bool is_gateway(const node_dependencies& p) { return !p.shard.system->microservices.empty() && p.cluster.microservice.empty(); }

std::filesystem::path created(std::filesystem::path directory) {
  storage::make_private_directories(directory);
  return directory;
}

node_dependencies with_small_log(node_dependencies p) {
  p.store.log.log.segment_bytes = share_of(p.store.log.log.segment_bytes, no_share, 1U << 20U);
  return p;
}

// Discards a corrupt write-ahead log if all shards were closed cleanly, because their states then need no log. Otherwise rethrows the
// error.
void discard_if_damaged_and_unneeded(storage::shared_log& log, const node_dependencies& p) try {
  (void)log.resume({}, 0);
} catch (const storage::storage_error& e) {
  if (e.code() != storage::storage_errc::corrupt) throw;
  for (shard_id shard = 0; shard < p.cluster.shards; ++shard) {
    const auto state = storage::open_state_store(p.directory / storage::name_of_shard(shard), p.store);
    if (const auto place = storage::read_state_position(*state->read()); !place || !place->closed) throw;
  }
  log.discard(log.directory());
}

}  // namespace

node::node(const node_dependencies& p)
    : env_(p.env),
      directory_(p.directory),
      lock_(created(directory_)),
      requests_({p.cluster.is_standalone() ? standalone_node_name : p.cluster.node, p.cluster.shards, *p.shard.time, env_->random()}),
      intents_([this] { return env_->now(); }, std::bind_front(&environment::make_loop, env_, loop_kind::replica)),
      advancer_(env_, requests_),
      joining_(env_->make_loop(loop_kind::waiting, [this] { return step_joining(); })) {
  const auto& system = *p.shard.system;
  const auto shards = p.cluster.shards;
  const auto name = cluster_name_of(p.cluster, system);
  const auto peer_connections = std::make_shared<shared_transport>(transport_factory_of(p, name), shards);
  shard_map_ =
      std::make_unique<storage::shard_map>([this](shard_id s) -> const storage::store& { return shards_[s].reader(); }, shards, system);
  const auto now = p.shard.time->wall();
  const auto of_node = hosted_shard::parts::of_node(is_gateway(p) ? with_small_log(p) : p, {});
  log_ = of_node.store.log.node_log;
  discard_if_damaged_and_unneeded(*log_, p);
  const auto of_each_node = [nodes = expected_nodes(p.cluster)](std::uint64_t all) { return (all + nodes - 1) / nodes; };
  const bool is_split = !system.microservices.empty();
  const auto shards_led = is_split ? shards_per_microservice(system, shards) : of_each_node(shards);
  const auto replicas_here = is_split                  ? shards_led + 1
                             : p.cluster.replicas == 0 ? shards
                                                       : of_each_node(std::uint64_t{shards} * p.cluster.replicas);
  const auto busy_slots = is_split ? std::make_shared<actors::node_slots>(system.contexts.size()) : nullptr;
  const auto fault_counts = std::make_shared<actors::fault_counts>();
  for (shard_id shard = 0; shard < shards; ++shard) {
    auto parts = of_node;
    parts.shard.busy_slots = busy_slots;
    parts.shard.node_fault_counts = fault_counts;
    parts.whole = this;
    parts.connect = std::bind_front(&shared_transport::open, peer_connections, shard);
    parts.started_at = now;
    parts.cluster.name = name;
    parts.directory = p.directory / storage::name_of_shard(shard);
    parts.shards_led = shards_led;
    parts.runtime = share_of_shard(of_node.runtime, parts.shards_led);
    parts.runtime.place = {shard, shards};
    parts.store = share_of_shard(of_node.store, replicas_here, parts.shards_led);
    if (is_shared_shard(system, {shard, shards})) {
      // This shard keeps the size limit of its data file, because it stores a copy of all reference data.
      const auto map_bytes_max = parts.store.state.map_bytes_max;
      parts.store = share_of_shard(of_node.store, no_share, 1);
      parts.store.state.map_bytes_max = map_bytes_max;
      parts.store.filter_bytes = 0;
    } else if (!placement_of(system, {shard, shards}, p.cluster.replicas).admits({.address = {}, .microservice = p.cluster.microservice})) {
      parts.store.state.preallocate_bytes = 0;
    }
    parts.store.log.new_log_id = env_->random();
    if (shards > 1) {
      parts.shard.metrics = &metrics_.emplace_back(*p.shard.metrics, telemetry::labels{{"shard", std::to_string(shard)}});
      parts.shard.shard_map = shard_map_.get();
    }
    parts.shard.requests = &requests_;
    parts.shard.recovery = &recovery::shard_recovery_protocol();
    parts.shard.name = p.cluster.node;
    if (p.make_copy) parts.shard.copy = p.make_copy({shard, shards});
    parts.start_actors = [this, &system, start = p.start_actors](std::shared_ptr<storage::store> state, auto given, const auto& settings) {
      if (!shard_map_->has_loaded())
        // Load the map from ids to shards out of the local state, so that no actor waits for other shards.
        load_shard_map(storage::shard_map::list_old(*state->read(), system));
      return start(std::move(state), std::move(given), settings);
    };
    parts.old_ids = [this] {
      const lock_guard lock(mutex_);
      return old_ids_;
    };
    auto& added = shards_.emplace_back(std::move(parts));
    advancer_.add(
        {added.facade(), std::bind_front(&shard_host::subscribe_passively, &added.host()), [&added] { return added.leading().here; }});
    intents_.add({added.facade(), std::bind_front(&shard_reader::fetch_open_entries, &added.reader())});
  }
  if (shards == 1) return;
  shard_router::parts facade{advancer_.facades(), p.runtime.sort_rows_max, env_->random(), shard_map_.get(), &advancer_};
  facade.loads_shard_map = p.cluster.replicas != 0 || is_split;
  facade.has_joined = [this] { return has_joined_.load(); };
  facade.intents = &intents_;
  for (auto& s : shards_) {
    facade.readers.push_back(&s.reader());
    facade.views.push_back(&s.facade().views());
  }
  router_ = std::make_unique<shard_router>(std::move(facade));
}

std::vector<feed_source*> node::feeds() {
  std::vector<feed_source*> all;
  for (auto& s : shards_) all.push_back(&s.feed());
  return all;
}

void node::start() {
  log_->purge_unclaimed();
  may_begin_empty_ = storage::begin_empty_marker.exists(directory_);
  for (auto& s : shards_) s.start();
  if (!router_) return;
  advancer_.start();
  joining_->wake();
}

void node::stop() {
  advancer_.stop();
  intents_.stop();
  for (shard_id shard = 0; shard < shards_.size(); ++shard) host(shard).leave();
  // Stop no shard until all shards have departed, because a shard that is ending its transactions needs the routes to all other shards.
  for (shard_id shard = 0; shard < shards_.size(); ++shard) host(shard).await_departure();
  for (auto& s : shards_) s.stop();
  joining_->stop();  // stopped last, because its step may be waiting for a shard
}

void node::cancel_backups() {
  for (auto& s : shards_) s.cancel_backups();
}

void node::reload_certificates() {
  for (auto& s : shards_) s.host().reload_certificates();
}

// Removes the marker with which an operator has allowed lost shards to start empty. The marker stays until every shard has a leader again,
// so that the permission survives a crash.
void node::end_empty_start() try {
  for (shard_id shard = 0; shard < shards_.size(); ++shard)
    if (!host(shard).knows_leader()) return;
  storage::begin_empty_marker.remove(directory_);
  may_begin_empty_ = false;
} catch (const storage::storage_error&) {}  // the next step tries again

// Whether a shard that seems to be down may only be starting, as every shard of a new system is at first. That is possible if this node
// reaches a node that runs the shard's microservice, or a node whose microservice is not known yet.
bool node::may_be_starting(shard_id shard) {
  const auto placement = host(shard).view().placement;
  const auto known = host(coordination_shard).view().nodes;
  return std::ranges::any_of(host(shard).reachable(),
                             [&](const std::string& name) { return !known.contains(name) || placement.admits(known.at(name)); });
}

// Decides when a node that has just started becomes ready. A rolling restart relies on readiness, so the node waits until it can serve
// every shard, and until the data of its shards are confirmed as current. The node does not wait for a shard that stays without a leader,
// or for a microservice whose nodes are all down.
instant node::step_joining() {
  constexpr std::chrono::milliseconds again_after_min{2}, again_after_max{50}, election_max{3000};
  std::vector<shard_id> serving;
  std::size_t down = 0;
  bool is_missed = false, is_unconfirmed = false;
  for (shard_id shard = 0; shard < shards_.size(); ++shard) {
    if (shards_[shard].facade().ready())
      serving.push_back(shard);
    else if (host(shard).is_down() && !may_be_starting(shard))
      ++down;
    if (!host(shard).knows_leader()) continue;
    is_missed = is_missed || !host(shard).takes_requests();
    is_unconfirmed = is_unconfirmed || shards_[shard].awaits_confirmation();
    try {
      // Load the shard map even if this node has a replica of every shard. A leader with a different cluster.replicas may remove a replica
      // later.
      if (!shard_map_->has_loaded()) load_shard_map(shards_[shard].reader().old_ids());
    } catch (const query_rejected&) {  // the shard has lost its leader, which the cluster status already reports
    } catch (const std::exception& e) {
      telemetry::log(
          telemetry::level::error,
          "cannot read the list of ids from before the last change of the shard count; the node is not ready until a retry succeeds",
          {{"what", e.what()}});
    }
  }
  const auto now = env_->now();
  if (!serving.empty() && !serves_since_) serves_since_ = now;
  if (shard_map_->has_loaded() && !is_unconfirmed &&
      (serving.size() + down == shards_.size() || (!is_missed && now - serves_since_.value_or(now) >= election_max)))
    has_joined_ = true;
  if (may_begin_empty_) end_empty_start();
  return has_joined_ && !may_begin_empty_
             ? event_loop::when_woken
             : now + std::clamp<instant::duration>(now.time_since_epoch() / 20, again_after_min, again_after_max);
}

void node::load_shard_map(const std::string& listed) {
  const lock_guard lock(mutex_);
  if (!shard_map_->has_loaded()) shard_map_->load_list(old_ids_.emplace(listed));
}

}  // namespace crema::cluster
