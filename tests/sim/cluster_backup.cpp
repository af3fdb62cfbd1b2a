#include "tests/sim/cluster_backup.hpp"

#include <algorithm>

#include "storage/kv/directory/data_directory.hpp"

namespace crema::sim {

bool sleep_in(process& life, std::chrono::milliseconds time) {
  std::promise<void> never, done;
  if (time.count() > 0) life.wait(never.get_future().share(), time);
  done.set_value();
  return life.wait(done.get_future().share(), {});
}

void cluster_backup::before_start(const simulated_cluster::machine& m, cluster::node_dependencies& node) {
  auto& backup = *(nodes_[m.index] = std::make_unique<node_backup>());
  while (backup.commits.size() < m.shard_slots.size()) backup.commits.push_back(std::make_shared<storage::commit_buffer>(1U << 20U));
  node.recent_commits = backup.commits;
}

void cluster_backup::follow(simulated_cluster& cluster) {
  for (auto& m : cluster.machines())
    if (m.is_up() && !nodes_.at(m.index)->scheduler) start(m, cluster.directory_of(m), *nodes_.at(m.index));
  read_health(cluster);
}

void cluster_backup::start(simulated_cluster::machine& m, const std::filesystem::path& directory, node_backup& backup) const {
  auto& life = *m.life;
  auto& node = *m.member;
  const auto count = static_cast<shard_id>(m.shard_slots.size());
  std::vector<storage::backup_scheduler::source> shards;
  for (shard_id shard = 0; shard < count; ++shard)
    shards.push_back({node.host(shard).state(), *backup.commits[shard], directory / storage::name_of_shard(shard),
                      [&node, shard] { return node.is_confirmed_leader(shard); }});
  const auto timeline = [&node, count] {
    for (shard_id shard = 0; shard < count; ++shard)
      if (!node.host(shard).published().has_cluster()) return std::string();
    return std::string(node.facade().timeline());
  };
  const auto pause = [&life, speed = parts_.clock_speed](std::chrono::milliseconds time, const std::string& /*error*/ = {}) {
    return sleep_in(life, time / speed);
  };
  backup.objects = parts_.open_store(life);
  auto& scheduler = backup.scheduler.emplace(storage::backup_scheduler::parts{
      .objects = *backup.objects,
      .base_interval = std::chrono::hours(1),
      .retention = std::chrono::hours(1),
      .store = simulated_cluster::store_options(),
      .folder = "",
      .timeline = timeline,
      .shards = shards,
      .wall_ms = parts_.clock_ms,
      .steady_ms = parts_.clock_ms,
      .retries = {3, [&life] { return life.random(); }, pause},
      .parallel_requests = 1,
      .system_end = [&node] { return node.facade().next_offset(); },
      .patience = std::chrono::seconds(10) * parts_.clock_speed,
  });
  const auto repeat = [&](std::function<void()> work) {
    life.start_task([pause, work = std::move(work)] {
      while (pause(storage::backup_scheduler::send_interval)) work();
    });
  };
  for (shard_id shard = 0; shard < count; ++shard) {
    repeat([&scheduler, shard] { scheduler.follow_commits(shard); });
    repeat([&scheduler, shard] { scheduler.maintain(shard); });
  }
}

// As an operator reads it: the highest age that a node reports, while each shard has a leader.
void cluster_backup::read_health(simulated_cluster& cluster) {
  std::int64_t age_ms = 0;
  for (shard_id shard = 0; shard < cluster.machines().front().shard_slots.size(); ++shard) {
    const auto* const leader = cluster.leader(shard);
    if (leader == nullptr || !leader->member->is_confirmed_leader(shard)) return;
    const auto age = nodes_.at(leader->index)->scheduler->covered().age_ms;
    if (!age) return;
    age_ms = std::max(age_ms, *age);
  }
  restorable_until_ms_ = std::max(restorable_until_ms_, parts_.clock_ms() - age_ms);
}

std::string cluster_backup::errors(simulated_cluster& cluster) const {
  std::string all;
  for (const auto& m : cluster.machines()) {
    if (!m.is_up()) continue;
    const auto last = nodes_.at(m.index)->scheduler->errors();
    all += " " + m.name + ": " + last.commits + last.maintenance;
  }
  return all;
}

}  // namespace crema::sim
