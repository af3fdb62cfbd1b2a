#include "cluster/node/hosted_shard.hpp"

#include <algorithm>
#include <utility>

#include "actors/reports/reports.hpp"
#include "cluster/facade/forwarded.hpp"
#include "cluster/node/node.hpp"
#include "cluster/node/node_storage.hpp"
#include "cluster/transport/null_transport.hpp"
#include "core/declaration/microservices.hpp"
#include "storage/filtered/filtered_store.hpp"
#include "storage/integrity/page_damage.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/marker_file.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/lost_records.hpp"
#include "storage/tables/offset_jumps.hpp"
#include "storage/tables/restore_marks.hpp"

namespace crema::cluster {

replica_placement placement_of(const system_declaration& system, shard_position shard, std::uint32_t replicas, shard_id reserved) {
  // A replica count that is high enough to give every eligible node a replica. The value 0 cannot be used for that, because it means every
  // node of the cluster, eligible or not.
  constexpr std::uint32_t all_admitted = 64;
  if (system.microservices.empty()) return {shard.shard, replicas};
  const auto owner = microservice_of(system, shard);
  const bool is_reserved = shard.shard + reserved * shards_per_microservice(system, shard.shards) >= shard.shards;
  if (!owner) return {shard.shard, all_admitted, {}, true, is_reserved};
  return {shard.shard, replicas == 0 ? all_admitted : replicas, system.contexts[system.microservices[*owner].front()].stored_name, false,
          is_reserved};
}

transport_factory transport_factory_of(const node_dependencies& p, const std::string& cluster) {
  if (p.cluster.is_standalone()) return [](const transport_events&) { return std::make_unique<null_transport>(); };
  std::string fixed;
  for (const auto& [name, text] : p.shard.system->formats.settings) fixed += (fixed.empty() ? "" : " ") + name + "='" + text + "'";
  return std::bind_front(&environment::connect, p.env, p.cluster.peer_connections,
                         local_peer{cluster, p.shard.system->name, p.cluster.node, p.directory / "arriving", fixed});
}

hosted_shard::parts hosted_shard::parts::of_node(const node_dependencies& p, transport_factory connect) {
  parts made{p, std::move(connect)};
  made.machine = std::make_shared<faulty_machine>(*p.shard.time, *p.env, p.cluster.peer_connections.expiries.get());
  if (p.runtime.faults_enabled) made.shard.time = made.machine.get();
  made.node_health = std::make_shared<node_health_monitor>(p.cluster, p.env, *made.shard.time, *p.shard.metrics);
  made.store.log.log.run_sync = [machine = made.machine, node_health = made.node_health, run = p.store.log.log.run_sync](const auto& sync) {
    const auto delayed = [&] {
      machine->delay_sync();
      sync();
    };
    node_health->measure([&] { run(delayed); });
  };
  made.store = with_shared_parts(std::move(made.store), p.directory, *p.env);
  return made;
}

hosted_shard::hosted_shard(parts p)
    : parts_(std::move(p)),
      host_(host_dependencies_of()),
      reader_(std::make_shared<shard_reader>(reader_dependencies_of())),
      queries_(*parts_.shard.system, *reader_, parts_.runtime),
      feed_(*parts_.shard.system, *reader_, [this] { return leading(); }),
      copies_(*reader_,
              {std::bind_front(&environment::spawn, parts_.env), [this](const auto& t) { parts_.env->wait(t, environment::no_limit); }}),
      facade_(facade_dependencies_of()) {}

void hosted_shard::start() {
  storage::reject_if_gone_back(*host_.state().read());  // rejects reverted data now, because some reads are served before there is a leader
  // A follower checks the settings too, because it parses commands and may become the leader at any time.
  storage::check_fixed_settings(*host_.state().read(), *parts_.shard.system);
  host_.start({facade_.forwarder(), facade_.requests(), facade_.faults_between_nodes(), reader_}, *parts_.shard.metrics);
}

void hosted_shard::stop() {
  copies_.end();
  host_.stop();
}

actors::stored_feed::leader hosted_shard::leading() const {
  const lock_guard lock(leading_mutex_);
  return {leading_.lock(), leads_begun_};
}

bool hosted_shard::is_confirmed_leader() const {
  const auto here = leading().here;
  return here && host_.leads() && here->is_confirmed();
}

bool hosted_shard::awaits_confirmation() const {
  if (host_.is_confirmed() || host_.is_down()) return false;
  const auto here = leading().here;
  return parts_.shard.requests->route(parts_.runtime.place.shard).leader().node == node_name() && !(here && here->is_recovering());
}

// Backs up this shard. The backup has all changes that were acknowledged before this call.
void hosted_shard::back_up(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) {
  const backup_request own{std::filesystem::path(wanted.directory) / storage::name_of_shard(parts_.runtime.place.shard)};
  host_.await_linearizable(
      [this, own, done = std::move(done)](std::optional<rejection> why) { why ? done(std::move(why)) : copies_.start(own, done); });
}

running_actors hosted_shard::start_actors(storage::store& on, std::function<void(const std::string&)> on_failure) {
  auto runtime = parts_.runtime;
  runtime.seed = parts_.env->random();
  auto given = parts_.shard;
  given.on_failure = std::move(on_failure);
  given.confirm_leadership = std::bind_front(&commit_proposer::confirm_leadership, &host_.commits());
  given.unpurged_node = [this](std::uint64_t purge) { return host_.published().unpurged_node(purge); };
  if (!host_.is_confirmed()) given.on_confirmed = [this] { host_.confirm(); };
  const auto& store = parts_.store;
  const auto learns = store.log.flush_in_background ? storage::filter_loading::in_background : storage::filter_loading::at_opening;
  auto state = parts_.wrap_store(
      storage::make_filtered_store({std::shared_ptr<void>(), &on}, store.filter_bytes, learns, store.on_filter_loaded), given);
  auto started = parts_.start_actors(std::move(state), std::move(given), runtime);
  const lock_guard lock(leading_mutex_);
  leading_ = started.shard;
  ++leads_begun_;
  return {started.shard, std::move(started.stop), std::bind_front(&actors::shard::end_transactions, started.shard.get())};
}

host_dependencies hosted_shard::host_dependencies_of() {
  host_dependencies h;
  h.env = parts_.env;
  h.requests = parts_.shard.requests;
  h.connect = parts_.connect;
  h.cluster = parts_.cluster.name;
  h.is_standalone = parts_.cluster.is_standalone();
  h.node = node_name();
  h.listen = parts_.cluster.peer_connections.listen;
  h.join = parts_.cluster.join;
  h.remove_after = parts_.cluster.remove_after;
  h.restart_time_limit = parts_.restart_time_limit;
  const auto& system = *parts_.shard.system;
  // A standalone node has every shard. In a test, those may be the shards of several microservices.
  h.placement = h.is_standalone ? replica_placement{parts_.runtime.place.shard}
                                : placement_of(system, parts_.runtime.place, parts_.cluster.replicas, parts_.cluster.reserved_shard_ranges);
  // If cluster.replicas is set, a stopping node does not leave the cluster automatically. With that setting, the node's replicas must move
  // to other nodes before it stops, so an operator must drain the node.
  h.leaves_on_stop = !system.microservices.empty() && h.remove_after.count() > 0 && parts_.cluster.replicas == 0;
  if (h.leaves_on_stop) h.placement.permanent = h.join;
  h.microservice = parts_.cluster.microservice;
  h.shard_name = describe_shard(system, parts_.runtime.place);
  h.is_one_of_several = parts_.cluster.shards > 1;
  h.shards_led = parts_.shards_led;
  h.seed = parts_.env->random();
  h.replica = replica_dependencies_of(parts_.directory, parts_.store);
  h.replica.open_state = [this, open = h.replica.open_state](const std::filesystem::path& directory) {
    auto state = open(directory);
    if (const auto warning = state->integrity_warning(); !warning.empty()) {
      storage::require_intact_pages(directory, warning);  // check the pages before anything reads them
      parts_.verify_suspect_state(*state);
    }
    return parts_.wrap_state(std::move(state));
  };
  if (!parts_.recent_commits.empty()) h.replica.storage.recent_commits = parts_.recent_commits.at(h.placement.shard);
  h.replica.started_at = parts_.started_at;
  h.replica.storage.purge.leftovers.push_back(parts_.directory.parent_path() / "arriving" / partial_file_name("state", h.placement.shard));
  h.start_actors = [this](storage::store& on, auto on_failure) { return start_actors(on, std::move(on_failure)); };
  h.node_health = parts_.node_health;
  h.is_node_ready = [this] { return whole().facade().ready(); };
  h.version = parts_.version;
  h.declaration = h.placement.one_per_microservice ? any_declaration : parts_.declaration;
  h.check_declaration = [this](const storage::snapshot& state) { storage::check_format(state, *parts_.shard.system); };
  if (parts_.first_state) h.first_state = std::bind_front(parts_.first_state, h.placement.shard);
  if (const auto owner = microservice_of(system, parts_.runtime.place)) prepare_for_total_loss(h, system.microservices[*owner]);
  h.on_failure = parts_.shard.on_failure;
  return h;
}

// Configures how the shard starts again after all of its replicas were lost. Calls to external services are then paused, as after a
// restore. A shard that has only views makes no calls, so it needs no pause.
void hosted_shard::prepare_for_total_loss(host_settings& h, std::span<const std::uint16_t> contexts) {
  h.all_nodes = [this] { return parts_.old_ids() ? whole().host(coordination_shard).view().nodes : node_rows(); };
  h.has_only_views = std::ranges::none_of(contexts, [this](auto c) { return parts_.shard.system->contexts[c].state != nullptr; });
  h.begins_empty = storage::begin_empty_marker.exists(parts_.directory.parent_path());
  h.write_empty_state = [this, pauses_calls = !h.has_only_views](storage::write_transaction& tx) {
    tx.put(storage::table::meta, storage::pending_recovery::key, storage::pending_recovery{}.encode());
    storage::put_offset_jump(tx, 1, parts_.started_at);
    storage::shard_map::put_list(tx, parts_.old_ids().value());
    if (pauses_calls) storage::record_restore(tx, {parts_.started_at, {}});
  };
}

shard_reader::parts hosted_shard::reader_dependencies_of() {
  return {.replica = {*parts_.shard.system, host_.state(), [this] { return host_.has_replica(); },
                      [this](read_handler go) { host_.await_linearizable(std::move(go)); }, [this] { return host_.state().pin(); }},
          .time = *parts_.shard.time,
          .env = parts_.env,
          .seed = parts_.env->random(),
          .requests = *parts_.shard.requests,
          .runtime = parts_.runtime,
          .directory = parts_.directory / "lent",
          .time_limit = parts_.cluster.query_time_limit,
          .restart_time_limit = parts_.restart_time_limit};
}

node_faults::parts hosted_shard::fault_dependencies_of() {
  return {
      .time = *parts_.shard.time,
      .node = parts_.cluster.node,
      .enabled = parts_.runtime.faults_enabled,
      .nodes = [this] { return host_.published().nodes(); },
      .inject_connection_fault = [this](const std::string& to, const connection_fault& fault) { host_.inject_connection_fault(to, fault); },
      .pause = std::bind_front(&environment::pause, parts_.env),
      .step_down = [this] { host_.step_down(); },
      .kill = parts_.shard.kill_process,
      .inject_machine_fault = std::bind_front(&faulty_machine::inject, parts_.machine),
      .mark_damaged =
          [this] {
            for (shard_id shard = 0; shard < parts_.cluster.shards; ++shard) whole().host(shard).mark_damaged();
          }};
}

facade_dependencies hosted_shard::facade_dependencies_of() {
  return {.system = *parts_.shard.system,
          .queries = queries_,
          .time = *parts_.shard.time,
          .host = host_,
          .requests = *parts_.shard.requests,
          .shard = parts_.runtime.place.shard,
          .node = node_name(),
          .faults = fault_dependencies_of(),
          .backup = std::bind_front(&hosted_shard::back_up, this),
          .metrics = [this] { return parts_.shard.metrics->text(); },
          .traces = [this](std::string_view trace_id) { return actors::recent_spans(*parts_.shard.traces, trace_id, parts_.cluster.node); },
          .reader = reader_.get(),
          .transport = parts_.shard.transport.get(),
          .settings = &parts_.runtime.system,
          .is_standalone = parts_.cluster.is_standalone(),
          .shards = parts_.runtime.place.shards,
          .query_time_limit = parts_.cluster.query_time_limit};
}

}  // namespace crema::cluster
