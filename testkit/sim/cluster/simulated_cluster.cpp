#include "testkit/sim/cluster/simulated_cluster.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "actors/supervision/services.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/tls/certificate_expiries.hpp"
#include "core/declaration/microservices.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/faulty/faulty_store.hpp"
#include "storage/kv/logged/commit_buffer.hpp"
#include "storage/tables/stored_schema.hpp"
#include "testkit/sim/node_steps.hpp"

namespace crema::sim {

namespace {

constexpr std::uint64_t compared_commit_bytes = 1U << 20U;  // the size of each replica's buffer of recent commits

void pass_actors_time(simulated_cluster::machine& m, std::chrono::milliseconds d) {
  for (auto& s : m.shard_slots) s.runs ? s.actors.pass_time(d) : s.actors.clock().advance(d);
}

// Logs at the level info and not as a warning, because a simulation kills processes on purpose.
void log_process(std::string_view what, const simulated_cluster::machine& m, std::uint64_t now) {
  const auto node = name_of_node(m.index), at = std::to_string(now);
  if (m.failure.empty()) return telemetry::log(telemetry::level::info, what, {{"node", node}, {"moment", at}});
  telemetry::log(telemetry::level::info, what, {{"node", node}, {"moment", at}, {"failure", m.failure}});
}

// Commits one batch, as the journal's event loop does on a real node. If the process is killed meanwhile, the commit stays unfinished.
void commit_batch(actors::journal& journal, process& life) {
  const auto woken = std::make_shared<std::promise<void>>();
  const auto wake = [woken] { std::exchange(*woken, {}).set_value(); };
  do journal.pump(wake);
  while (journal.is_committing() && life.wait(woken->get_future(), cluster::environment::no_limit));
}

bool has_lingered(simulated_cluster::shard_actors& s) {
  const auto linger = s.actors.shared().journal.linger();
  if (!linger) return false;
  const auto now_ms = s.actors.clock().steady_ms();
  s.commits_at_ms = std::min(now_ms + linger->count(), s.commits_at_ms.value_or(INT64_MAX));
  return now_ms >= s.commits_at_ms;
}

auto common_rows(const storage::store& state) {
  std::map<std::pair<storage::table, std::string>, std::string> all;
  const auto now = state.read();
  for (std::size_t i = 0; i < storage::table_count; ++i) {
    const auto t = static_cast<storage::table>(i);
    for (const auto at = now->open(t); at->next();) all.emplace(std::pair(t, std::string(at->key())), at->value());
  }
  // These two rows differ between replicas by design: the replica's position in its node's log, and the replica's id.
  for (const auto* const own : {"place", "replica.identity"}) all.erase({storage::table::applied, own});
  return all;
}

}  // namespace

simulated_cluster::simulated_cluster(plan p, violations& found)
    : plan_(std::move(p)),
      declaration_(storage::declaration_digest(*plan_.system)),
      found_(found),
      random_(plan_.seed),
      network_(std::max(plan_.nodes + 1, plan_.microservices.size()), random_) {
  while (sinks_.size() < plan_.shards) sinks_.push_back(std::make_shared<testing::recording_sink>());
  for (std::size_t index = 0; index < plan_.nodes; ++index) add_machine(name_of_node(index));
}

simulated_cluster::machine& simulated_cluster::add_machine(std::string name) {
  auto& m = machines_.emplace_back();
  m.index = machines_.size() - 1;
  m.name = std::move(name);
  m.commits = std::make_shared<storage::fault_plan>(machines_.size(), [](std::chrono::milliseconds) {});
  for (shard_id shard = 0; shard < plan_.shards; ++shard) m.shard_slots.emplace_back(plan_.system).actors.sink = sinks_[shard];
  return m;
}

simulated_cluster::~simulated_cluster() {
  disk().cut_power();
  for (auto& m : machines_) end(m);
  disk().resume_after_kill();
}

storage::node_store_options simulated_cluster::store_options() {
  storage::node_store_options o;
  o.filter_bytes = 4096;
  o.state.map_bytes_max = 64ULL << 20U;
  o.state.map_reserve_bytes = 1ULL << 20U;
  o.state.reserve_bytes = 0;
  o.state.preallocate_bytes = 0;
  o.log.log.segment_bytes = 16'384;
  o.log.log.kept_bytes = 0;
  o.log.log.ahead = o.log.flush_in_background = false;
  o.log.flush_bytes = 32'768;
  return o;
}

cluster::node_dependencies simulated_cluster::parts_of(machine& m) {
  cluster::node_dependencies p;
  p.env = m.life;
  p.cluster.node = m.name;
  p.cluster.shards = plan_.shards;
  p.cluster.replicas = plan_.replicas;
  p.cluster.reserved_shard_ranges = untaken_microservices(*plan_.system);
  if (!plan_.microservices.empty()) p.cluster.microservice = plan_.microservices.at(m.index);
  p.cluster.peer_connections.listen = address_of_node(m.index);
  p.cluster.peer_connections.expiries = std::make_shared<tls::certificate_expiries>(*m.metrics);
  for (std::size_t other = 0; other < plan_.nodes; ++other) p.cluster.join.push_back(address_of_node(other));
  p.directory = directory_of(m);
  p.store = store_options();
  p.runtime = plan_.actors;
  p.declaration = declaration_;
  p.shard.system = plan_.system.get();
  p.shard.time = &m.clock();
  p.shard.metrics = m.metrics.get();
  p.shard.traces = m.traces.get();
  p.shard.sink = sinks_.front();
  p.shard.on_failure = [&m](const std::string& why) { m.failure = why; };
  p.start_actors = std::bind_front(&simulated_cluster::start_actors, this, std::ref(m));
  if (plan_.before_start) plan_.before_start(m, p);
  while (p.recent_commits.size() < plan_.shards)
    p.recent_commits.push_back(std::make_shared<storage::commit_buffer>(compared_commit_bytes));
  for (shard_id shard = 0; shard < p.recent_commits.size(); ++shard) m.shard_slots[shard].applied = {p.recent_commits[shard]};
  return p;
}

void simulated_cluster::start(machine& m) {
  ++counted_.starts;
  m.failure.clear();
  log_process("a node starts", m, now_);
  m.life = std::make_shared<process>(network_, m.index, random_.below(never), threads_lag_);
  m.metrics = std::make_unique<telemetry::metrics>();
  m.traces = std::make_unique<telemetry::trace_ring>(m.shard_slots.front().actors.trace_settings);
  try {
    m.member = std::make_unique<cluster::node>(parts_of(m));
    m.member->start();
    m.http = std::make_unique<transport>(m.member->facade(), m.clock(), random_.below(never), plan_.webhooks, plan_.server);
    if (!plan_.microservices.empty()) m.http->run_blocking = [&m](std::function<void()> work) { m.life->start_task(std::move(work)); };
  } catch (const std::runtime_error& e) { m.failure = e.what(); }
  m.has_started = m.failure.empty();
  reap_process();
}

cluster::started_actors simulated_cluster::start_actors(machine& m, std::shared_ptr<storage::store> state, actors::shard_environment parts,
                                                        const actors::runtime_settings& settings) {
  auto& s = m.shard_slots[settings.place.shard];
  parts.sink = s.actors.sink;
  try {
    s.actors.start_on(storage::make_faulty_store(std::move(state), m.commits), std::move(parts), settings);
  } catch (...) {
    s.actors.die();
    throw;
  }
  s.runs = true;
  ++counted_.leads;
  const auto stop_actors = [&m, &s] {
    s.runs = false;
    m.life->join(s.commit);
    s.actors.die();
  };
  return {{&s.actors.node(), [](actors::shard*) {}}, stop_actors};
}

void simulated_cluster::end(machine& m) {
  if (!m.is_up()) return;
  log_process("a node stops", m, now_);
  network_.detach(m.index);
  if (m.http) m.http->close();
  m.life->kill();
  m.http.reset();
  m.member.reset();
  m.life.reset();
  m.stopping = {};
  m.starts_at = std::max(m.starts_at, now_ + 5 + random_.below(200));
}

void simulated_cluster::kill(machine& m) {
  ++counted_.kills;
  disk().cut_power();
  end(m);
  disk().resume_after_kill();
}

void simulated_cluster::stop(machine& m) {
  m.stopping = m.life->start_task([&m] { m.member->stop(); });
}

void simulated_cluster::calm() {
  network_.make_reliable();
  threads_lag_ = false;
}

// A node's step may have ended its process, or cut the power of all nodes.
void simulated_cluster::reap_process() {
  if (!disk().has_power()) {
    ++counted_.power_cuts;
    for (auto& m : machines_) end(m);
    disk().restart(random_.below(never));
  }
  for (auto& m : machines_) {
    if (m.stopping.valid() && has_ended(m.stopping)) end(m);
    if (!m.is_up() || m.failure.empty()) continue;
    found_.expect(!m.failure.starts_with(assertion_failed_prefix), name_of_node(m.index), " stops: ", m.failure);
    kill(m);
  }
}

bool simulated_cluster::run_process(machine& m) {
  bool has_run = false;
  for (; m.runs() && m.life->run_one(); reap_process()) has_run = true;
  return has_run;
}

void simulated_cluster::run_briefly() {
  ++now_;
  for (auto& m : machines_) {
    pass_actors_time(m, plan_.actors_moment * (m.drifts_one_in > 0 && now_ % m.drifts_one_in == 0 ? 2 : 1));
    if (m.is_up()) m.life->advance(std::chrono::microseconds(moment) * m.speed_percent / 100);
  }
  network_.run_briefly();
  reap_process();
  for (auto& m : machines_) {
    if (!m.is_up() && now_ >= m.starts_at) start(m);
    run_process(m);
  }
  for (auto& m : machines_)
    for (shard_id shard = 0; shard < plan_.shards; ++shard) compare_new_commits(m, shard);
}

// Compares each commit, and not only the final rows. A later commit may overwrite a difference between replicas, but the continuous backup
// would keep that difference permanently.
void simulated_cluster::compare_new_commits(machine& m, shard_id shard) {
  const auto commit_of = [shard](const machine& of, std::uint64_t index) {
    const auto& commits = of.shard_slots[shard].applied.commits;
    const auto found = of.runs() && commits ? commits->after(index - 1, 1) : std::nullopt;
    return found && !found->empty() ? found->front() : nullptr;
  };
  const auto cluster_of = [shard](machine& of) {
    return cluster::read_replica_row(*of.member->host(shard).state().read()).value_or(cluster::replica_row{}).cluster;
  };
  auto& [commits, compared] = m.shard_slots[shard].applied;
  if (!m.runs() || !commits) return;
  const auto held = commits->held();
  for (auto index = std::max(std::exchange(compared, held.end), held.start) + 1; index <= held.end; ++index)
    for (const auto own = commit_of(m, index); auto& other : machines_)
      if (const auto same = commit_of(other, index); same && *same != *own && cluster_of(m) == cluster_of(other))
        found_.add(name_of_node(m.index), " wrote different bytes from ", name_of_node(other.index), " at log index ", index, " of shard ",
                   shard);
}

void simulated_cluster::skip(std::chrono::milliseconds d) {
  for (auto& m : machines_) pass_actors_time(m, d);
}

bool simulated_cluster::take_step(testing::rng& schedule, std::uint64_t commit_one_in) {
  const auto first = schedule.below(machines_.size());
  for (std::size_t i = 0; i < machines_.size(); ++i)
    if (auto& m = machines_[(first + i) % machines_.size()]; m.runs() && take_step(m, schedule, commit_one_in)) return true;
  return false;
}

bool simulated_cluster::take_step(machine& m, testing::rng& schedule, std::uint64_t commit_one_in) {
  const auto first = schedule.below(m.shard_slots.size());
  for (std::size_t i = 0; i < m.shard_slots.size(); ++i) {
    auto& s = m.shard_slots[(first + i) % m.shard_slots.size()];
    if (!s.runs) continue;
    const bool can_commit = has_ended(s.commit) && now_ >= m.commits_from && s.actors.node().runs() &&
                            (plan_.journals_linger ? has_lingered(s) : s.actors.shared().journal.depth() > 0);
    if (!(can_commit && schedule.one_in(commit_one_in)) && run_random_actor(s.actors, schedule)) return true;
    if (!can_commit) continue;
    s.commits_at_ms.reset();
    s.commit = m.life->start_task([&m, &s]() noexcept { commit_batch(s.actors.shared().journal, *m.life); });
    break;
  }
  return run_process(m);
}

simulated_cluster::machine* simulated_cluster::leader(shard_id shard) {
  for (auto& m : machines_) {
    if (auto& s = m.shard_slots[shard]; !s.runs || !s.actors.node().runs() || !m.member->host(shard).leads()) continue;
    if (m.member->facade().shard(shard).others()->leader_is_local()) return &m;
  }
  return nullptr;
}

bool simulated_cluster::has_work() {
  const auto works = [](shard_actors& s) { return s.runs && (!has_ended(s.commit) || sim::has_work(s.actors)); };
  return std::ranges::any_of(machines_, [&](machine& m) { return std::ranges::any_of(m.shard_slots, works); });
}

std::string simulated_cluster::why_not_converged() {
  for (const auto& m : machines_)
    if (!m.runs()) return name_of_node(m.index) + " does not run: " + m.failure;
  for (shard_id shard = 0; shard < plan_.shards; ++shard)
    if (const auto lacks = why_not_converged(shard); !lacks.empty()) return "shard " + std::to_string(shard) + ": " + lacks;
  return {};
}

std::string simulated_cluster::why_not_converged(shard_id shard) {
  const auto* const leading = leader(shard);
  if (leading == nullptr) return "it has no leader";
  const auto view = leading->member->host(shard).view();
  if (view.nodes.size() != machines_.size()) return "its leader does not know all nodes";
  const auto placed = cluster::placement_of(*plan_.system, {shard, plan_.shards}, plan_.replicas, untaken_microservices(*plan_.system))
                          .among(view.nodes, view.drained, view.configuration);
  if (plan_.shards > 1 && plan_.balances_leaders && placed.front() != view.node) return view.node + " leads instead of " + placed.front();
  for (auto& m : machines_) {
    auto& host = m.member->host(shard);
    const auto name = name_of_node(m.index);
    const bool is_placed = std::ranges::count(placed, name) > 0;
    if (is_placed && !(view.is_voter(name) && host.has_replica())) return name + " is not a voting member yet";
    if (!is_placed && host.state().read()->get(storage::table::meta, "format"))
      return name + " still has a replica that the placement does not assign to it";
    if (host.applied() != view.applied) return name + " has not applied all entries of the leader";
  }
  return view.configuration.voters.size() == placed.size() && view.configuration == cluster::members{view.configuration.voters}
             ? ""
             : "it has too many members";
}

void simulated_cluster::compare_replicas() {
  for (shard_id shard = 0; shard < plan_.shards; ++shard) {
    const auto expected = common_rows(leader(shard)->member->host(shard).state());
    for (auto& m : machines_) {
      if (!m.is_up()) continue;  // already reported
      const auto directory = directory_of(m) / storage::name_of_shard(shard);
      auto& host = m.member->host(shard);
      // A replica that has diverged repairs itself, but leaves an entry named "differing" in its directory.
      const bool differs =
          std::filesystem::exists(directory / "differing") || (host.has_replica() && common_rows(host.state()) != expected);
      found_.expect(!differs, name_of_node(m.index), " has data that differs from that of the leader of shard ", shard);
    }
  }
}

}  // namespace crema::sim
