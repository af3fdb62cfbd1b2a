#include "testkit/sim/cluster/standalone_node.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "actors/supervision/services.hpp"
#include "core/base/process/assertion.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::testing {

using std::chrono::milliseconds;

standalone_node::standalone_node(system_declaration system, actors::runtime_settings settings, shard_id shards)
    : system_(std::make_shared<const system_declaration>(std::move(system))), settings_(std::move(settings)) {
  while (shards_.size() < shards) shards_.emplace_back(system_, settings_, nullptr);
}

storage::node_store_options standalone_node::store_options() {
  storage::node_store_options o;
  o.filter_bytes = 4096;
  o.state.map_bytes_max = 64ULL << 30U;
  o.state.reserve_bytes = o.state.preallocate_bytes = 0;
  o.log.log.segment_bytes = 64ULL << 10U;
  o.log.log.ahead = o.log.flush_in_background = false;
  return o;
}

cluster::node_dependencies standalone_node::dependencies(const std::filesystem::path& directory, const storage::node_store_options& store) {
  cluster::node_dependencies p;
  p.env = life_;
  p.cluster.shards = count();
  p.directory = directory;
  p.store = store;
  p.runtime = settings_;
  p.declaration = storage::declaration_digest(*system_);
  p.shard.system = system_.get();
  p.shard.time = &clock();
  p.shard.metrics = metrics_.get();
  p.shard.traces = traces_.get();
  p.shard.sink = shards_.front().sink;
  p.shard.transport = shards_.front().transport;
  p.shard.on_failure = [this](const std::string& why) { failure_ = why; };
  p.start_actors = std::bind_front(&standalone_node::start_actors, this);
  p.wrap_state = [this](auto state) { return storage::make_faulty_store(std::move(state), state_faults_); };
  return p;
}

cluster::started_actors standalone_node::start_actors(std::shared_ptr<storage::store> state, actors::shard_environment parts,
                                                      const actors::runtime_settings& settings) {
  auto& shard = shards_[settings.place.shard];
  parts.sink = shard.sink;
  parts.transport = shard.transport;
  try {
    shard.start_on(wrap_store(settings.place.shard, std::move(state)), std::move(parts), settings);
  } catch (...) {
    shard.die();
    throw;
  }
  return {{&shard.node(), [](actors::shard*) {}}, [&shard] { shard.die(); }};
}

void standalone_node::start(const std::filesystem::path& directory, const storage::node_store_options& store, std::uint64_t seed) try {
  assert_that(!is_up(), "a node runs in one process at a time");
  failure_.clear();
  state_faults_->clear();
  life_ = std::make_shared<sim::process>(no_peers_, 0, seed, threads_lag_);
  life_->run_while_caller_waits();
  metrics_ = std::make_unique<telemetry::metrics>();
  traces_ = std::make_unique<telemetry::trace_ring>(shards_.front().trace_settings);
  node_ = std::make_unique<cluster::node>(dependencies(directory, store));
  node_->start();
  constexpr int ticks_max = 1000;
  const auto leads_all = [this] { return std::ranges::all_of(shards_, &virtual_node::up) && !life_->has_tasks(); };
  run_loops();
  for (int tick = 0; failure_.empty() && !leads_all(); ++tick) {
    if (tick == ticks_max) throw std::runtime_error("the node does not become the leader of its shards");
    pass_time_of_loops(sim::moment);
    run_loops();
  }
  if (!failure_.empty()) throw std::runtime_error(failure_);
} catch (...) {
  kill();
  throw;
}

void standalone_node::kill() {
  state_faults_->fail_all(storage::storage_errc::io);
  exit();
}

void standalone_node::exit() {
  if (life_) life_->kill();
  node_.reset();
  life_.reset();
}

std::vector<virtual_node*> standalone_node::all() {
  std::vector<virtual_node*> each(shards_.size());
  std::ranges::transform(shards_, each.begin(), [](virtual_node& n) { return &n; });
  return each;
}

bool standalone_node::run_loops() {
  bool has_run = false;
  while (life_->run_one()) has_run = true;
  return has_run;
}

bool standalone_node::step_journal(shard_id shard) {
  auto& journal = shards_[shard].shared().journal;
  const bool was_committing = journal.is_committing();
  return journal.pump([] {}) && !(was_committing && journal.is_committing());
}

void standalone_node::run_until_idle() {
  for (bool has_worked = true; has_worked && failure_.empty();) {
    has_worked = false;
    for (shard_id shard = 0; shard < count(); ++shard) {
      has_worked = shards_[shard].run_actors() || has_worked;
      has_worked = step_journal(shard) || has_worked;
    }
    has_worked = run_loops() || has_worked;
  }
}

void standalone_node::pass_time(milliseconds d) {
  for (auto& shard : shards_) shard.pass_time(d);
  pass_time_of_loops(d);
}

// No loop waits for longer than a second, and the years that a test may skip would overflow their clock.
void standalone_node::pass_time_of_loops(milliseconds d) {
  if (life_) life_->advance(std::min(d, milliseconds(1000)));
}

}  // namespace crema::testing
