#include "app/commands/clustered_system.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

#include "actors/backups.hpp"
#include "actors/reports/reports.hpp"
#include "actors/stored_feed.hpp"
#include "actors/stored_queries.hpp"
#include "base/process/process.hpp"
#include "base/telemetry/log.hpp"
#include "base/telemetry/metrics.hpp"
#include "cluster/door/clustered_door.hpp"
#include "cluster/door/forwarded.hpp"
#include "cluster/door/sharded_door.hpp"
#include "cluster/links/links.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/directory/durable_file.hpp"
#include "storage/filtered/filtered_store.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::commands {

namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

constexpr auto spread_every = 2s;
constexpr std::uint64_t share_bytes_min = 4U << 20U;  // of a replica, of what is set for the node
constexpr auto cut_limit = 10s;
constexpr auto learn_again_after = 100ms;
constexpr auto keep_up_every = 20ms;  // an event is told so much later where other shards have nothing to tell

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

struct shard_parts : member_parts {
  std::function<std::unique_ptr<cluster::link_port>(cluster::link_events events)> connect = {};  // as in host_parts
  std::function<void(const actors::batch_receipt&)> on_receipt = {};  // of what another shard here has sent to this one
  timestamp started_at = {};                                          // the same for all shards
};

// One shard: all of a system, or one of several.
class clustered_shard final : public deployment {
 public:
  explicit clustered_shard(shard_parts p)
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
  ~clustered_shard() override { stop(); }

  shard_door& door() noexcept override { return door_; }
  std::vector<feed_source*> feeds() override { return {&feed_}; }
  void start() override {
    storage::check_currency(*host_.state().read(), parts_.runtime.currency);  // a follower serves pages, and may lead at any time
    host_.start(door_.desk(), door_.requests(), door_.faults_between_nodes(), *parts_.node.metrics, reader_);
  }
  void stop() override {
    copies_.end();
    host_.stop();
  }
  void cancel_backups() override { copies_.cancel(); }
  void reload_certificates() override { host_.reload_certificates(); }

  // The actors; null where another node leads.
  std::shared_ptr<actors::node> leading() const {
    const std::lock_guard lock(leading_mutex_);
    return leading_.lock();
  }
  cluster::shard_reader& reader() noexcept { return *reader_; }

  // Hands the lead to the node that ought to have it, if that can take it.
  void spread_lead() {
    const auto next = host_.preferred_leader();
    if (leading() && !next.empty() && next != parts_.cluster.node)
      host_.change_node(next, node_change::lead, [](const std::optional<rejection>&) {});
  }

  // Messages for this shard, to its leader. What is lost is sent again.
  void bring(const actors::message_batch& messages) {
    if (const auto here = leading()) return here->take_in(messages, parts_.on_receipt);
    const auto leader = door_.desk()->leader().node;
    if (!leader.empty()) host_.send(leader, cluster::shard_message_channel, cluster::encode(messages));
  }

 private:
  cluster::host_parts host_parts_of() {
    cluster::host_parts h;
    h.links = parts_.cluster.links;
    h.connect = parts_.connect;
    h.owner = {parts_.cluster.name, parts_.node.system->name, parts_.cluster.node, parts_.directory / "arriving"};
    h.join = parts_.cluster.join;
    h.remove_after = parts_.cluster.remove_after;
    h.placement = {parts_.runtime.place.shard, parts_.cluster.replicas};
    h.seed = process::random_number();
    h.replica = replica_parts_of(parts_.directory, parts_.store);
    h.replica.started_at = parts_.started_at;
    h.start_actors = [this](storage::store& on, auto on_failure) { return start_actors(on, std::move(on_failure)); };
    h.version = CREMA_VERSION;
    h.declaration = storage::declaration_digest(*parts_.node.system);
    h.check_declaration = [this](const storage::snapshot& state) { storage::check_format(state, *parts_.node.system); };
    h.on_failure = parts_.node.on_failure;
    if (parts_.on_receipt) h.on_shard_message = [this](const std::string& node, std::string_view m) { on_shard_message(node, m); };
    return h;
  }

  cluster::shard_reader::parts reader_parts_of() {
    return {.replica = {*parts_.node.system, host_.state(), [this] { return host_.has_replica(); },
                        [this](cluster::read_handler go) { host_.await_linearizable(std::move(go)); }},
            .time = *parts_.node.time,
            .seed = process::random_number(),
            .node = parts_.cluster.node,
            .leader = [this] { return door_.desk()->leader().node; },
            .send = [this](const std::string& node, std::string message) { host_.send(node, cluster::reader_channel, std::move(message)); },
            .sort_rows_max = parts_.runtime.sort_rows_max,
            .directory = parts_.directory / "lent",
            .time_limit = parts_.cluster.query_time_limit};
  }

  void on_shard_message(const std::string& from, std::string_view message) {
    auto received = cluster::decode_shard_message(message);
    if (const auto* receipt = std::get_if<actors::batch_receipt>(&received)) return parts_.on_receipt(*receipt);
    if (const auto here = leading())
      here->take_in(std::get<actors::message_batch>(std::move(received)),
                    [this, from](const actors::batch_receipt& r) { host_.send(from, cluster::shard_message_channel, cluster::encode(r)); });
  }

  cluster::running_actors start_actors(storage::store& on, std::function<void(const std::string&)> on_failure) {
    auto runtime = parts_.runtime;
    runtime.seed = process::random_number();
    auto given = parts_.node;
    if (given.homes != nullptr) given.homes->note_highest_old(*on.read());  // so that no actor waits for another node to know it
    given.on_failure = std::move(on_failure);
    given.confirm_lead = [this] { host_.confirm_lead(); };
    std::shared_ptr<storage::store> state = storage::make_filtered_store({std::shared_ptr<void>(), &on}, parts_.store.filter_bytes,
                                                                         storage::learning::beside, parts_.store.filter_learnt);
    if (const auto plan = parts_.make_disk_faults()) {
      state = storage::make_faulty_store(std::move(state), plan);
      given.advise_store = [plan](storage::commit_adviser ask) { plan->advise(std::move(ask)); };
    }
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

  cluster::node_faults::parts fault_parts_of() {
    return {.time = *parts_.node.time,
            .node = parts_.cluster.node,
            .enabled = parts_.runtime.faults_enabled,
            .nodes = [this] { return host_.nodes(); },
            .send = [this](const std::string& node, std::string message) { host_.send(node, cluster::fault_channel, std::move(message)); },
            .strike_link = [this](const std::string& to, const cluster::link_fault& fault) { host_.strike_link(to, fault); },
            .pause = process::pause_soon,
            .step_down = [this] { host_.step_down(); }};
  }

  cluster::door_parts door_parts_of() {
    return {
        .system = *parts_.node.system,
        .queries = queries_,
        .time = *parts_.node.time,
        .host = host_,
        .node = parts_.cluster.node,
        .seed = process::random_number(),
        .send = [this](const std::string& node, std::string message) { host_.send(node, cluster::desk_channel, std::move(message)); },
        .send_request = [this](const std::string& node, std::string m) { return host_.send(node, cluster::request_channel, std::move(m)); },
        .faults = fault_parts_of(),
        .backup = [this](const backup_request& wanted, auto done) { copies_.start(wanted, std::move(done)); },
        .metrics = [this] { return parts_.node.metrics->text(); },
        .traces = [this](std::string_view trace_id) { return actors::recent_spans(*parts_.node.traces, trace_id, parts_.cluster.node); },
        .reader = reader_.get(),
        .transport = parts_.node.transport.get(),
        .settings = &parts_.runtime.system};
  }

  const shard_parts parts_;
  mutable std::mutex leading_mutex_;
  std::weak_ptr<actors::node> leading_;  // while this node leads
  std::uint64_t leads_begun_ = 0;
  cluster::shard_host host_;
  const std::shared_ptr<cluster::shard_reader> reader_;
  const actors::stored_queries queries_;
  actors::stored_feed feed_;
  actors::backups copies_;
  cluster::clustered_door door_;
};

// The replicas on a node flush as much together, and have as much log ahead, as a node that stands alone.
storage::node_store_options share_of_replica(storage::node_store_options store, const cluster::node_settings& c) {
  const auto is_another = [&c](const std::string& address) { return address != c.links.listen && address != c.links.advertise; };
  const auto nodes = std::max<std::uint64_t>(1 + static_cast<std::uint64_t>(std::ranges::count_if(c.join, is_another)), c.replicas);
  const auto here = c.replicas == 0 ? c.shards : (std::uint64_t{c.shards} * c.replicas + nodes - 1) / nodes;
  for (auto* const bytes : {&store.log.flush_bytes, &store.log.log.segment_bytes})
    *bytes = std::max(*bytes / here, std::min(*bytes, share_bytes_min));
  return store;
}

std::optional<rejection> complete_backup(const storage::node_store_options& store, const std::string& directory) try {
  storage::write_manifest(directory, store);
  return std::nullopt;
} catch (const std::exception& e) { return rejection::invalid("directory", e.what()); }

// Several shards side by side, with one door.
class sharded_system final : public deployment {
 public:
  explicit sharded_system(const member_parts& p) : lock_((storage::make_private_directories(p.directory), p.directory)) {
    const auto& system = *p.node.system;
    const auto shards = p.cluster.shards;
    if (const auto why = system.why_not_in_shards(); !why.empty()) throw std::invalid_argument("cluster.shards: " + why);
    const auto name = p.cluster.name + " with " + std::to_string(shards) + " shards";  // a node with another number is refused
    const cluster::link_owner owner{name, system.name, p.cluster.node, p.directory / "arriving"};
    links_ = std::make_shared<cluster::shared_links>(p.cluster.links, owner, shards);
    homes_ = std::make_unique<storage::homes>([this](shard_id s) -> const storage::store& { return shards_[s].reader(); }, shards, system);
    std::vector<shard_door*> doors;
    const auto now = p.node.time->wall();
    for (shard_id shard = 0; shard < shards; ++shard) {
      shard_parts of_shard{p};
      of_shard.started_at = now;
      of_shard.cluster.name = name;
      of_shard.directory = p.directory / storage::name_of_shard(shard);
      of_shard.runtime.place = {shard, shards};
      of_shard.store = share_of_replica(p.store, p.cluster);
      of_shard.store.log.new_log_id = process::random_number();
      of_shard.node.metrics = &metrics_.emplace_back(*p.node.metrics, telemetry::labels{{"shard", std::to_string(shard)}});
      of_shard.node.read = [this](collection_ref from, std::uint64_t id, auto done) { door_->fetch(from, id, std::move(done)); };
      of_shard.node.send_to_shard = [this](const actors::message_batch& b) { shards_[b.to].bring(b); };
      of_shard.node.homes = homes_.get();
      of_shard.node.copy = p.make_copy({shard, shards});
      of_shard.on_receipt = [this](const actors::batch_receipt& r) {
        if (const auto node = r.from < shards_.size() ? shards_[r.from].leading() : nullptr) node->take_receipt(r);
      };
      of_shard.connect = [links = links_, shard](cluster::link_events events) { return links->open(shard, std::move(events)); };
      doors.push_back(&shards_.emplace_back(std::move(of_shard)).door());
    }
    door_ = std::make_unique<cluster::sharded_door>(cluster::sharded_door::parts{
        std::move(doors), p.runtime.sort_rows_max, process::random_number(), homes_.get(), [this](auto go) { await_cut(std::move(go)); },
        p.cluster.replicas != 0, std::bind_front(complete_backup, p.store)});
  }
  ~sharded_system() override { stop(); }

  front_door& door() noexcept override { return *door_; }

  std::vector<feed_source*> feeds() override {
    std::vector<feed_source*> all;
    for (auto& s : shards_) all.push_back(s.feeds().front());
    return all;
  }

  void start() override {
    for (auto& s : shards_) s.start();
    for (auto* const shard : door_->shards()) wakes_.push_back(shard->subscribe([this] { wake_after([] {}); }));
    thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
    // Also where this node has every shard: a leader with another setting may take one away.
    learning_ = std::jthread([this](const std::stop_token& stop) { learn_homes(stop); });
  }

  void stop() override {
    thread_ = {};
    wakes_.clear();
    learning_.request_stop();
    for (auto& s : shards_) s.stop();
    learning_ = {};
  }

  void cancel_backups() override {
    for (auto& s : shards_) s.cancel_backups();
  }

  void reload_certificates() override {
    for (auto& s : shards_) s.reload_certificates();
  }

 private:
  struct cut {
    std::optional<std::uint64_t> offset;  // none: the thread has not seen it yet
    steady_clock::time_point until;
    std::function<void(std::optional<rejection>)> go;
  };

  // Makes the change under the lock, and has the thread look at it.
  void wake_after(const auto& change) {
    {
      const std::lock_guard lock(mutex_);
      change();
      if (std::exchange(is_behind_, true)) return;
    }
    woken_.notify_one();
  }

  void run(const std::stop_token& stop) {
    auto spread_at = steady_clock::now() + spread_every;
    while (!stop.stop_requested()) {
      {
        std::unique_lock lock(mutex_);
        woken_.wait_until(lock, stop, spread_at, [this] { return is_behind_; });
        if (is_behind_) woken_.wait_for(lock, stop, keep_up_every, [] { return false; });
        is_behind_ = false;
      }
      keep_up();
      look_at_cuts();
      if (steady_clock::now() < spread_at) continue;
      for (auto& s : shards_) s.spread_lead();
      spread_at = steady_clock::now() + spread_every;
    }
  }

  std::uint64_t furthest_offset() {
    std::uint64_t furthest = 0;
    for (auto& s : shards_) furthest = std::max(furthest, s.door().next_offset());
    return furthest;
  }

  // A shard without events of its own lets those of the others through.
  void keep_up() {
    const auto furthest = furthest_offset();
    for (auto& s : shards_)
      if (const auto node = s.leading()) node->skip_to(furthest);
  }

  // Once every shard here has come as far as the furthest is now, what lies before that is one moment of all.
  void await_cut(std::function<void(std::optional<rejection>)> go) {
    door_->await_linearizable([this, go = std::move(go)](std::optional<rejection> why) {
      if (why) return go(std::move(why));
      wake_after([&] { cuts_.push_back({{}, steady_clock::now() + cut_limit, go}); });
    });
  }

  void look_at_cuts() {
    const auto now = steady_clock::now();
    std::unique_lock lock(mutex_);
    auto all = std::exchange(cuts_, {});
    lock.unlock();
    for (auto& c : all) {
      if (!c.offset) c.offset = furthest_offset();
      if (std::ranges::all_of(shards_, [&](auto& s) { return s.door().next_offset() >= *c.offset; }))
        c.go(std::nullopt);
      else if (now >= c.until)
        c.go(rejection::stopped("A shard has no leader, so no moment of all is known; ask again."));
      else
        wake_after([&] { cuts_.push_back(std::move(c)); });
    }
  }

  // Each try begins with another shard, as one that answers is enough.
  void learn_homes(const std::stop_token& stop) {
    for (shard_id first = 0; !stop.stop_requested(); first = (first + 1) % static_cast<shard_id>(shards_.size())) {
      try {
        return homes_->learn(shards_[first].reader().old_numbers());
      } catch (const query_refused&) {  // no shard has a leader yet, as readiness and the status say
      } catch (const std::exception& e) {
        telemetry::log(telemetry::level::error, "a shard's old numbers cannot be read", {{"what", e.what()}});
      }
      std::mutex nothing;
      std::unique_lock lock(nothing);
      std::condition_variable_any().wait_for(lock, stop, learn_again_after, [] { return false; });
    }
  }

  const storage::directory_lock lock_;      // of all shards' directories; its file names this process
  std::deque<telemetry::metrics> metrics_;  // by shard
  std::shared_ptr<cluster::shared_links> links_;
  std::deque<clustered_shard> shards_;
  std::unique_ptr<storage::homes> homes_;
  std::unique_ptr<cluster::sharded_door> door_;
  std::mutex mutex_;
  std::condition_variable_any woken_;
  bool is_behind_ = false;  // an event came: shards that have none may hold it back
  std::vector<cut> cuts_;   // for which somebody waits
  std::vector<std::unique_ptr<subscription>> wakes_;
  std::jthread thread_, learning_;
};

}  // namespace

cluster::replica_parts replica_parts_of(const std::filesystem::path& directory, const storage::node_store_options& store) {
  cluster::replica_parts parts;
  parts.directory = directory;
  parts.storage = storage::log_options_of(store);
  parts.consensus.recent_bytes_max = std::clamp(store.log.flush_bytes / 2, share_bytes_min, parts.consensus.recent_bytes_max);
  parts.open_state = [store](const std::filesystem::path& at) { return storage::open_state_store(at, store); };
  return parts;
}

std::unique_ptr<deployment> make_cluster_member(const member_parts& p) {
  if (p.cluster.shards > 1) return std::make_unique<sharded_system>(p);
  return std::make_unique<clustered_shard>(shard_parts{p});
}

}  // namespace crema::commands
