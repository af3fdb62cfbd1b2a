#include "tests/cluster/simulated_shard.hpp"

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "app/testkit/rng.hpp"
#include "app/testkit/simulated_network.hpp"
#include "cluster/consensus.hpp"

namespace crema::testing {

namespace {

using namespace cluster;

/// The state after the entries up to `mark`: their concatenated payloads.
struct state {
  snapshot_metadata mark;
  std::string values;
};

struct disk_content {
  ballot last;
  state kept;
  std::vector<entry> log;  // the state may have some of them

  void append(const std::vector<entry>& entries) {
    if (entries.empty()) return;
    std::erase_if(log, [&](const entry& e) { return e.index >= entries.front().index; });
    log.insert(log.end(), entries.begin(), entries.end());
  }
};

struct proposal {
  std::uint64_t term = 0;
  std::string payload;
  std::uint64_t acknowledged = 0;  // the last index, when this was proposed
};

/// A pending disk write.
struct disk_write {
  std::uint64_t due = 0;
  work what;

  void happen_to(disk_content& disk) const {
    if (what.cast) disk.last = *what.cast;
    if (what.install) {
      disk.kept = {what.install->of, what.install->payload};
      disk.log.clear();
    }
    disk.append(what.append);
  }
};

struct replica {
  replica_id id = 0;
  disk_content disk;                // durable
  std::deque<disk_write> writes;    // not durable yet
  std::unique_ptr<consensus> core;  // null while it is down
  state now;
  std::map<std::uint64_t, proposal> proposed;  // by index
  std::uint64_t paused_until = 0;
};

class shard {
 public:
  shard(std::uint64_t seed, std::size_t replicas, std::optional<shard_canary> broken) : random_(seed), network_(random_), broken_(broken) {
    for (std::size_t n = 0; n < replicas; ++n) first_.mark.who.voters.push_back(++last_id_);
    voters_ = next_voters_ = first_.mark.who.voters;
    first_.mark.index = first_.mark.term = 1;
    for (const auto id : first_.mark.who.voters) {
      auto& r = replicas_[id];
      r.id = id;
      r.disk = {{1, 0, 1}, first_, {}};
      start(r);
    }
  }

  shard_run run() {
    constexpr std::uint64_t troubled_ticks = 600, quiet_ticks = 400;
    while (now_ < troubled_ticks && result_.fault.empty()) {
      inject_faults();
      use();
      step();
    }
    if (result_.fault.empty()) come_back_without_some();
    heal();
    for (const auto end = now_ + quiet_ticks; now_ < end && result_.fault.empty() && !is_settled();) {
      use();
      step();
    }
    if (result_.fault.empty() && !is_settled()) fail("nothing fails any more, and writes do not go on");
    return result_;
  }

 private:
  void fail(const std::string& what) {
    if (result_.fault.empty()) result_.fault = "tick " + std::to_string(now_) + ": " + what;
  }
  void note(std::uint64_t what) { result_.trace = (result_.trace ^ what) * 0x100000001b3U + (result_.trace >> 29U); }

  void start(replica& r) {
    r.now = r.disk.kept;
    r.proposed.clear();
    stored_replica stored{r.disk.last, r.disk.kept.mark, r.disk.log};
    std::erase_if(stored.entries, [&](const entry& e) { return e.index <= stored.state.index; });
    consensus_options o;
    o.id = r.id;
    o.seed = random_.below(~std::uint64_t{0});
    o.heartbeat_ticks = 3;
    o.recent_bytes_max = 40;  // a few entries
    r.core = std::make_unique<consensus>(o, stored);
  }

  // A prefix of the unsynced writes may survive.
  void crash(replica& r) {
    r.core.reset();
    for (auto kept = random_.below(r.writes.size() + 1); kept > 0; --kept, r.writes.pop_front()) r.writes.front().happen_to(r.disk);
    r.writes.clear();
    if (broken_ == shard_canary::vote_after_amnesia && random_.one_in(2)) r.disk = {{1, 0, 1}, first_, {}};
  }

  void pump(replica& r) {
    while (auto w = r.core->take_work()) {
      for (auto& m : w->send) send(r, std::move(m));
      for (auto& e : w->committed) apply(r, std::move(e));
      for (const auto& read : w->reads) answer(read);
      if (w->wanted_entries != 0) fetch(r, w->wanted_entries);
      if (w->wanted_snapshot != 0) r.core->supply({r.now.mark, r.now.values});
      if (w->number == 0) continue;
      if (broken_ == shard_canary::acknowledge_before_sync) finish(r, *w);
      r.writes.push_back({now_ + random_.below(4), std::move(*w)});
    }
    const auto s = r.core->status();
    if (s.as != role::leader) return;
    const auto [leads, is_new] = leaders_.emplace(s.term, r.id);
    result_.elections += is_new ? 1 : 0;
    if (leads->second != r.id) fail("term " + std::to_string(s.term) + " has two leaders");
  }

  void finish(replica& r, work& w) {
    if (w.install) {
      r.now = {w.install->of, w.install->payload};
      ++result_.installed;
    }
    r.core->persisted(w.number);
    for (auto& m : w.send_when_durable) send(r, std::move(m));
  }

  void write(replica& r) {
    while (r.core && !r.writes.empty() && r.writes.front().due <= now_) {
      auto w = std::move(r.writes.front());
      r.writes.pop_front();
      w.happen_to(r.disk);
      if (broken_ != shard_canary::acknowledge_before_sync) finish(r, w.what);
      pump(r);
    }
  }

  void send(replica& r, message m) {
    if (m.snapshot != 0) r.core->report_snapshot(m.to, !random_.one_in(4));
    note(m.to * 31 + m.payload.size());
    network_.send({r.id, m.to, std::move(m.payload)}, now_);
  }

  void fetch(replica& r, std::uint64_t from) {
    auto found = r.disk.log;
    std::erase_if(found, [&](const entry& e) { return e.index < from || e.index > from + 5 || e.index > r.now.mark.index; });
    if (!found.empty() && found.front().index != from) found.clear();
    result_.fetched += found.size();
    r.core->supply(found);
  }

  void apply(replica& r, entry e) {
    if (e.index != r.now.mark.index + 1) fail("entry " + std::to_string(e.index) + " is applied after " + std::to_string(r.now.mark.index));
    const auto [there, is_new] = applied_.emplace(e.index, std::pair(e.term, e.payload));
    if (there->second != std::pair(e.term, e.payload)) fail("replicas differ in entry " + std::to_string(e.index));
    r.now.mark.index = e.index;
    r.now.mark.term = e.term;
    if (e.changed_to) r.now.mark.who = *e.changed_to;
    if (e.changed_to && is_new && e.changed_to->voters_outgoing.empty()) voters_ = e.changed_to->voters;
    if (e.kind == entry_kind::data) r.now.values += e.payload;
    note(e.index * 7 + e.term);
    const auto mine = r.proposed.find(e.index);
    if (mine != r.proposed.end() && mine->second.term == e.term) acknowledge(e, mine->second);
    // Applied entries are occasionally flushed to the stored state. The log can then be truncated.
    if (!random_.one_in(12)) return;
    r.disk.kept = r.now;
    const auto needed_from = e.index - std::min(e.index, random_.below(20));
    std::erase_if(r.disk.log, [&](const entry& old) { return old.index < needed_from; });
  }

  void use() {
    auto& r = any();
    if (!is_running(r)) return;
    const auto payload = std::to_string(++asked_) + " ";
    if (const auto index = r.core->propose(payload)) r.proposed[*index] = {r.core->status().term, payload, acknowledged_};
    if (random_.one_in(4) && r.core->read_index(asked_)) reads_[asked_] = acknowledged_;
    pump(r);
  }
  void acknowledge(const entry& e, const proposal& p) {
    if (e.payload != p.payload) fail("another write has the place of one that is acknowledged");
    if (e.index <= p.acknowledged) fail("a write has a place before one that was acknowledged when it was asked for");
    acknowledged_ = std::max(acknowledged_, e.index);
    ++result_.acknowledged;
  }
  void answer(const read_state& read) {
    if (read.index < reads_.at(read.read)) fail("a read does not see what was acknowledged before it");
    ++result_.reads;
  }

  bool is_running(const replica& r) const { return r.core && r.paused_until <= now_; }
  replica& any() { return std::next(replicas_.begin(), static_cast<std::ptrdiff_t>(random_.below(replicas_.size())))->second; }

  void step() {
    ++now_;
    for (auto& d : network_.arrivals(now_)) {
      const auto to = replicas_.find(d.to);
      if (to == replicas_.end() || !to->second.core) continue;
      auto& r = to->second;
      if (!is_running(r)) {
        network_.send(std::move(d), r.paused_until);
        continue;
      }
      if (r.core->step(d.payload) == heard::contradiction) fail("replica " + std::to_string(r.id) + " has lost what it had");
      pump(r);
    }
    for (auto& [id, r] : replicas_) {
      if (!is_running(r)) continue;
      write(r);
      if (!random_.one_in(10)) r.core->tick();  // clocks drift
      pump(r);
    }
  }

  void inject_faults() {
    auto& r = any();
    switch (random_.below(250)) {
      case 0:
      case 1:
      case 2:
        if (r.core) crash(r);
        break;
      case 3: r.paused_until = now_ + random_.below(60); break;
      case 4:
      case 5: cut_off(r); break;
      case 6: network_.cut(r.id, any().id); break;
      case 7:
      case 8: network_.heal_partitions(); break;
      case 9:
        if (is_running(r)) r.core->transfer_to(any().id);
        break;
      case 10: replace_one(r); break;
      default: break;
    }
    for (auto& [id, down] : replicas_)
      if (!down.core && random_.one_in(30)) start(down);
  }
  void cut_off(const replica& r) {
    for (const auto& [id, other] : replicas_) {
      network_.cut(r.id, id);
      network_.cut(id, r.id);
    }
  }

  // The leader replaces a voter with a new replica.
  void replace_one(replica& leader) {
    if (!is_running(leader) || leader.core->status().as != role::leader) return;
    auto voters = leader.now.mark.who.voters;
    voters[random_.below(voters.size())] = last_id_ + 1;
    if (!leader.core->change_members(voters, {})) return;
    next_voters_ = voters;
    auto& r = replicas_[++last_id_];
    r.id = last_id_;
    start(r);
    ++result_.replaced;
  }

  // All replicas lose power, and only a majority restarts: of the current members and, during a membership change, of the new members.
  void come_back_without_some() {
    constexpr std::uint64_t ticks_max = 1000;
    network_.heal();
    for (auto& [id, r] : replicas_) {
      if (r.core) crash(r);
      r.paused_until = 0;
    }
    std::set<replica_id> back;
    const auto add_majority = [&](const std::vector<replica_id>& voters) {
      const auto there = [&] { return std::count_if(voters.begin(), voters.end(), [&](replica_id id) { return back.contains(id); }); };
      while (static_cast<std::size_t>(there()) <= voters.size() / 2) back.insert(voters[random_.below(voters.size())]);
    };
    add_majority(voters_);
    add_majority(next_voters_);
    for (const auto id : back) start(replicas_.at(id));
    const auto before = result_.acknowledged;
    for (const auto end = now_ + ticks_max; now_ < end && result_.fault.empty() && result_.acknowledged == before;) {
      use();
      step();
    }
    if (result_.acknowledged == before) fail("a majority is back after a power cut, and writes do not go on");
  }

  void heal() {
    network_.heal();
    for (auto& [id, r] : replicas_) {
      r.paused_until = 0;
      if (!r.core) start(r);
    }
    acknowledged_before_ = result_.acknowledged;
  }

  // Some new writes were acknowledged, and all members have the same state.
  bool is_settled() const {
    if (result_.acknowledged < acknowledged_before_ + 5) return false;
    const auto& latest = applied_.rbegin()->first;
    const auto leads = std::find_if(replicas_.begin(), replicas_.end(), [&](const auto& r) { return r.second.now.mark.index == latest; });
    if (leads == replicas_.end() || !leads->second.now.mark.who.voters_outgoing.empty()) return false;
    const auto& voters = leads->second.now.mark.who.voters;
    return std::all_of(voters.begin(), voters.end(), [&](replica_id id) {
      const auto& there = replicas_.at(id).now;
      return there.mark.index + 10 > latest && leads->second.now.values.starts_with(there.values);
    });
  }

  rng random_;
  simulated_network network_;
  const std::optional<shard_canary> broken_;
  shard_run result_;
  state first_;
  std::map<replica_id, replica> replicas_;
  replica_id last_id_ = 0;
  std::vector<replica_id> voters_, next_voters_;  // of the last committed and the last requested change
  std::uint64_t now_ = 0;

  std::map<std::uint64_t, replica_id> leaders_;                             // by term
  std::map<std::uint64_t, std::pair<std::uint64_t, std::string>> applied_;  // index → term, payload, as first applied
  std::uint64_t asked_ = 0, acknowledged_ = 0, acknowledged_before_ = 0;    // last write; last index; count before the faults ended
  std::map<std::uint64_t, std::uint64_t> reads_;                            // read → acknowledged_ when the read began
};

}  // namespace

shard_run run_shard(std::uint64_t seed, std::size_t replicas, std::optional<shard_canary> broken) {
  return shard(seed, replicas, broken).run();
}

}  // namespace crema::testing
