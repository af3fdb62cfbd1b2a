#include "app/commands/clustered_system.hpp"

#include <chrono>
#include <thread>
#include <utility>

#include "actors/recent_spans.hpp"
#include "base/process/process.hpp"
#include "base/telemetry/log.hpp"
#include "cluster/door/forwarded.hpp"
#include "storage/filtered/filtered_store.hpp"
#include "storage/tables/format.hpp"

namespace crema::commands {

namespace {

// The actors of one term, on the state that the replica keeps.
struct leading_node {
  leading_node(std::shared_ptr<storage::store> on, actors::node_dependencies parts, const actors::runtime_settings& settings)
      : store(std::move(on)), node(std::move(parts), settings) {}
  const std::shared_ptr<storage::store> store;
  actors::node node;
};

// Requests wait for a leader, and would be refused by one whose contexts are starting. Bounded: what keeps a node from readiness for longer
// keeps it from none of its other work.
void await_readiness(const actors::node& node) {
  constexpr std::chrono::milliseconds pause{1};
  for (int waited = 0; !node.ready() && waited < 2000; ++waited) std::this_thread::sleep_for(pause);
}

}  // namespace

cluster::replica_parts replica_parts_of(const std::filesystem::path& directory, const storage::node_store_options& store) {
  cluster::replica_parts parts;
  parts.directory = directory;
  parts.storage = storage::log_options_of(store);
  parts.open_state = [store](const std::filesystem::path& at) { return storage::open_state_store(at, store); };
  return parts;
}

clustered_system::clustered_system(parts p)
    : parts_(std::move(p)),
      host_(host_parts_of()),
      reader_(std::make_shared<cluster::shard_reader>(reader_parts_of())),
      queries_(*parts_.node.system, *reader_, parts_.runtime.sort_rows_max),
      feed_(*parts_.node.system, *reader_,
            [this] {
              const std::lock_guard lock(leading_mutex_);
              return actors::stored_feed::leader{leading_.lock(), leads_begun_};
            }),
      copies_(*reader_),
      door_(door_parts_of()) {}

cluster::host_parts clustered_system::host_parts_of() {
  cluster::host_parts h;
  h.links = parts_.cluster.links;
  h.connect = parts_.connect;
  h.owner = {parts_.cluster.name, parts_.node.system->name, parts_.cluster.node, parts_.directory / "arriving"};
  h.join = parts_.cluster.join;
  h.remove_after = parts_.cluster.remove_after;
  h.placement = {parts_.runtime.place.shard, parts_.cluster.replicas};
  h.seed = process::random_number();
  h.replica = replica_parts_of(parts_.directory, parts_.store);
  h.start_actors = [this](storage::store& on, auto on_failure) { return start_actors(on, std::move(on_failure)); };
  h.version = CREMA_VERSION;
  h.on_failure = parts_.node.on_failure;
  if (parts_.on_receipt) h.on_shard_message = [this](const std::string& node, std::string_view m) { on_shard_message(node, m); };
  return h;
}

cluster::shard_reader::parts clustered_system::reader_parts_of() {
  return {.replica = {*parts_.node.system, host_.state(), [this] { return host_.has_replica(); },
                      [this](cluster::read_handler go) { host_.await_linearizable(std::move(go)); }},
          .time = *parts_.node.time,
          .seed = process::random_number(),
          .node = parts_.cluster.node,
          .leader = [this] { return door_.desk()->leader().node; },
          .send = [this](const std::string& node, std::string message) { host_.send(node, cluster::reader_channel, std::move(message)); },
          .sort_rows_max = parts_.runtime.sort_rows_max,
          .directory = parts_.directory / "lent"};
}

void clustered_system::spread_lead() {
  const auto next = host_.preferred_leader();
  if (leading() && !next.empty() && next != parts_.cluster.node)
    host_.change_node(next, node_change::lead, [](const std::optional<rejection>&) {});
}

void clustered_system::bring(const actors::message_batch& messages) {
  if (const auto here = leading()) return here->take_in(messages, parts_.on_receipt);
  const auto leader = door_.desk()->leader().node;
  if (!leader.empty()) host_.send(leader, cluster::shard_message_channel, cluster::encode(messages));
}

void clustered_system::on_shard_message(const std::string& from, std::string_view message) {
  auto received = cluster::decode_shard_message(message);
  if (const auto* receipt = std::get_if<actors::batch_receipt>(&received)) return parts_.on_receipt(*receipt);
  if (const auto here = leading())
    here->take_in(std::get<actors::message_batch>(std::move(received)),
                  [this, from](const actors::batch_receipt& r) { host_.send(from, cluster::shard_message_channel, cluster::encode(r)); });
}

cluster::running_actors clustered_system::start_actors(storage::store& on, std::function<void(const std::string&)> on_failure) {
  auto runtime = parts_.runtime;
  runtime.seed = process::random_number();
  auto given = parts_.node;
  if (given.homes != nullptr) given.homes->note_highest_old(*on.read());  // so that no actor waits for another node to know it
  given.on_failure = std::move(on_failure);
  given.confirm_lead = [this] { host_.confirm_lead(); };
  std::shared_ptr<storage::store> state = storage::make_filtered_store({std::shared_ptr<void>(), &on}, parts_.store.filter_bytes,
                                                                       storage::learning::beside, parts_.store.filter_learnt);
  if (parts_.disk_faults) state = storage::make_faulty_store(std::move(state), parts_.disk_faults);
  given.store = state.get();
  const auto leading = std::make_shared<leading_node>(std::move(state), std::move(given), runtime);
  leading->node.start();
  await_readiness(leading->node);
  const std::shared_ptr<actors::node> node(leading, &leading->node);
  {
    const std::lock_guard lock(leading_mutex_);
    leading_ = node;
    ++leads_begun_;
  }
  return {node, [node] { node->stop(); }};
}

cluster::node_faults::parts clustered_system::fault_parts_of() {
  return {.time = *parts_.node.time,
          .node = parts_.cluster.node,
          .enabled = parts_.runtime.faults_enabled,
          .nodes = [this] { return host_.nodes(); },
          .send = [this](const std::string& node, std::string message) { host_.send(node, cluster::fault_channel, std::move(message)); },
          .strike_link = [this](const std::string& to, const cluster::link_fault& fault) { host_.strike_link(to, fault); },
          .pause = process::pause_soon,
          .step_down = [this] { host_.step_down(); }};
}

cluster::door_parts clustered_system::door_parts_of() {
  return {
      .system = *parts_.node.system,
      .queries = queries_,
      .time = *parts_.node.time,
      .node = parts_.cluster.node,
      .seed = process::random_number(),
      .send = [this](const std::string& node, std::string message) { host_.send(node, cluster::desk_channel, std::move(message)); },
      .send_request = [this](const std::string& node, std::string m) { return host_.send(node, cluster::request_channel, std::move(m)); },
      .reachable = [this] { return host_.reachable(); },
      .await_linearizable = [this](cluster::read_handler go) { host_.await_linearizable(std::move(go)); },
      .subscribe = [this](std::function<void()> wake) { return host_.subscribe(std::move(wake)); },
      .history = [this] { return storage::find_history(host_.state()).value_or(host_.told_history()); },
      .cluster = [this] { return host_.status(); },
      .change_node = [this](const std::string& name, node_change what, auto done) { host_.change_node(name, what, std::move(done)); },
      .takes_requests = [this] { return host_.takes_requests(); },
      .lag_ms = [this] { return host_.lag_ms(); },
      .faults = fault_parts_of(),
      .backup = [this](const backup_request& wanted, auto done) { copies_.start(wanted, std::move(done)); },
      .metrics = [this] { return parts_.node.metrics->text(); },
      .traces = [this](std::string_view trace_id) { return actors::recent_spans(*parts_.node.traces, trace_id, parts_.cluster.node); },
      .reader = reader_.get(),
      .leaders_next_offset = [this] { return host_.told_next_sequence(); }};
}

}  // namespace crema::commands
