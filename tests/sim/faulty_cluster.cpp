#include "tests/sim/faulty_cluster.hpp"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "storage/kv/directory/durable_file.hpp"
#include "storage/layout/layout.hpp"
#include "storage/write_set.hpp"

namespace crema::sim {

namespace {

// The 400 ms in which a fast node grants no vote are 256 ms on a slow node: just longer than a lease.
constexpr std::int64_t slow_percent = 80, fast_percent = 125;
constexpr std::uint64_t quiet_moments = 200;  // each shard is left alone for a third of the time, so that faults also meet it quiescent
constexpr std::string_view counter_key = "simulated counter";  // in the table of the nodes' rows, which actors do not read

std::uint64_t counter_at(cluster::shard_host& host) {
  return storage::read_number(*host.state().read(), storage::table::applied, counter_key).value_or(0);
}

}  // namespace

faulty_cluster::faulty_cluster(simulated_cluster::plan plan, bool breaks_leases, shards_run& out)
    : random_(plan.seed + 1),
      breaks_leases_(breaks_leases),
      out_(out),
      counters_(plan.shards),
      may_lose_disk_(plan.replicas >= 3),
      cluster_(std::move(plan), out.found) {
  for (auto& m : cluster_.machines()) m.speed_percent = random_.between(slow_percent, fast_percent);
  cluster_.run_briefly();
}

faulty_cluster::~faulty_cluster() {
  out_.kills += cluster_.counted().kills;
  out_.power_cuts += cluster_.counted().power_cuts;
}

void faulty_cluster::run_briefly() {
  cluster_.run_briefly();
  if (!is_troubled_) return;
  inject_faults();
  for (auto& m : cluster_.machines())
    for (shard_id shard = 0; shard < counters_.size() && m.runs(); ++shard) use(m, shard);
}

void faulty_cluster::heal() {
  is_troubled_ = false;
  cluster_.calm();
  cluster_.disk().forget_faults();
  for (auto& m : cluster_.machines()) m.speed_percent = std::max(m.speed_percent, slow_percent);
}

void faulty_cluster::check() {
  cluster_.compare_replicas();
  for (shard_id shard = 0; shard < counters_.size(); ++shard)
    out_.found.expect(counter_at(cluster_.leader(shard)->member->host(shard)) >= counters_[shard].seen, "shard ", shard,
                      " has lost a write that was acknowledged");
}

void faulty_cluster::use(machine& m, shard_id shard) {
  auto& host = m.member->host(shard);
  auto& c = counters_[shard];
  if (!host.has_replica()) return (void)(out_.moves += had_replica_.erase({m.index, shard}));
  had_replica_.emplace(m.index, shard);
  const bool leads = host.leads();
  if (leads && cluster_.now() % 10 == 0) check_leader(m, shard);  // a view is too costly for each moment
  if ((cluster_.now() / quiet_moments + shard) % 3 == 0) return;
  if (random_.one_in(leads ? 2 : 10))
    host.await_linearizable([this, &m, &host, &c, shard, least = c.seen, asked_at = cluster_.now()](const std::optional<rejection>& why) {
      if (why || !host.has_replica()) return;
      const auto seen = counter_at(host);
      out_.found.expect(seen >= least, "shard ", shard, " on ", name_of_node(m.index), " answers a stale read: ", seen, " after ", least);
      c.seen = std::max(c.seen, seen);
      if (cluster_.now() == asked_at) ++out_.leased_reads;
    });
  if (leads && random_.one_in(15))
    m.life->start_task([&host, &c] {
      if (!host.leads()) return;
      const auto value = ++c.written;
      std::string changes;
      storage::append_change(changes, {storage::table::applied, counter_key, storage::number_key(value)});
      host.commits().commit(changes);  // or the task ends with its exception
      c.seen = std::max(c.seen, value);
    });
}

void faulty_cluster::check_leader(const machine& m, shard_id shard) {
  const auto raft = m.member->host(shard).view().raft;
  if (raft.current_role != cluster::role::leader) return;
  const auto first = leaders_.try_emplace({shard, raft.term}, m.index).first->second;
  out_.found.expect(first == m.index, "shard ", shard, " has two leaders in term ", raft.term);
}

void faulty_cluster::inject_faults() {
  auto& all = cluster_.machines();
  auto& m = all[random_.below(all.size())];
  auto& disk = cluster_.disk();
  const auto soon = disk.operations() + 1 + random_.below(100);
  if (random_.one_in(1200) && m.is_up()) cluster_.kill(m);
  if (random_.one_in(2400) && m.is_up() && !m.stopping.valid()) simulated_cluster::stop(m);
  if (random_.one_in(600) && m.is_up()) m.life->pause(moment * random_.below(150));
  if (random_.one_in(1200)) disk.fail_operation(soon, EIO);
  if (random_.one_in(2400)) disk.cut_power_at(soon);
  if (random_.one_in(300)) lose_disk(m);
  if (random_.one_in(1200)) cluster_.peer_connections().cut(m.index, (m.index + 1 + random_.below(all.size() - 1)) % all.size());
  if (random_.one_in(400)) cut_off_a_leader();
  if (random_.one_in(200)) cluster_.peer_connections().repair();
  if (random_.one_in(300)) drain(m);
}

// The worst case for a lease: the leader's clock is slow, and the nodes that elect its successor have fast clocks.
void faulty_cluster::cut_off_a_leader() {
  auto* const leader = cluster_.leader(static_cast<shard_id>(random_.below(counters_.size())));
  if (leader == nullptr) return;
  cluster_.peer_connections().repair();
  cluster_.peer_connections().isolate(leader->index);
  for (auto& m : cluster_.machines()) m.speed_percent = fast_percent;
  leader->speed_percent = breaks_leases_ ? slow_percent / 8 : slow_percent;
}

// Makes this the only drained node, so that the ring changes and replicas move.
void faulty_cluster::drain(const machine& m) {
  for (shard_id shard = 0; shard < counters_.size(); ++shard)
    if (const auto* const leader = cluster_.leader(shard))
      for (const auto& each : cluster_.machines())
        leader->member->host(shard).change_node(name_of_node(each.index), &each == &m ? node_change::drain : node_change::add,
                                                [](const auto&) {});
}

// At most once, and only if every shard keeps a majority.
void faulty_cluster::lose_disk(machine& m) {
  for (shard_id shard = 0; shard < counters_.size(); ++shard)
    if (const auto* const leader = cluster_.leader(shard);
        leader == nullptr || leader->member->host(shard).view().configuration.voters.size() < 3)
      return;
  if (!std::exchange(may_lose_disk_, false)) return;
  cluster_.kill(m);
  std::filesystem::remove_all(cluster_.directory_of(m));
  storage::sync_path(cluster_.directory_of(m).parent_path());
  ++out_.lost_disks;
}

}  // namespace crema::sim
