#include "tests/sim/shard_nodes.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "cluster/host/leader_lease.hpp"
#include "cluster/host/linearizable_reads.hpp"
#include "cluster/host/membership.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/directory/durable_file.hpp"
#include "storage/tables/layout.hpp"
#include "storage/write_set.hpp"
#include "testkit/disk/scratch_disk.hpp"
#include "testkit/simulated_network.hpp"
#include "tests/cluster/small_store.hpp"

namespace crema::sim {

namespace {

class simulated_nodes final : public shard_nodes {
 public:
  simulated_nodes(const shards_plan& plan, const std::vector<std::unique_ptr<storage::store>>& data, shards_run& out)
      : random_(plan.seed),
        network_(random_),
        replicas_(random_.one_in(3) ? 2 : 3),
        lease_longer_ms_(plan.broken == shards_canary::hold_lease_too_long ? 3 * cluster::leader_lease::length_ms : 0),
        out_(out),
        nodes_(plan.nodes),
        shards_(data.size()) {
    for (auto& n : nodes_) n.speed_percent = random_.between(slow_percent, fast_percent);
    for (shard_id s = 0; s < shards_.size(); ++s) {
      shards_[s].owner = this;
      for (std::size_t n = 0; n < nodes_.size(); ++n) hosts_.push_back({n, s, new_id(n)});
      auto& founder = host_of(random_.below(nodes_.size()), s);
      const auto parts = parts_of(founder);
      copy_rows(*data[s], *parts.open_state(parts.directory));
      cluster::make_replica(parts, {{founder.id}});
      founder.on_disk = founder.id;
    }
  }

  void take_step() override {
    ++now_;
    if (is_troubled_) make_trouble();
    for (auto& d : network_.arrivals(now_)) deliver(std::move(d));
    for (std::size_t n = 0; n < nodes_.size(); ++n) live(n);
    if (is_troubled_) use();
    end_processes();
  }

  std::shared_ptr<storage::store> begin_to_act(shard_id s) override {
    const auto* const leader = leader_of(s);
    // A commit of an earlier term than the last one would be refused, but a backup would not.
    if (leader == nullptr || now_ < leader->up->hands_over_until || term_of(*leader) < shards_[s].term) return nullptr;
    auto& h = *(shards_[s].acting = &host_of(leader->node, s));
    shards_[s].term = term_of(h);
    return {std::shared_ptr<void>(), &h.up->replica->state()};
  }
  bool may_act(shard_id s) const override {
    const auto& h = *shards_[s].acting;
    return leads(h) && term_of(h) == shards_[s].term && now_ >= h.up->hands_over_until;
  }
  void end_acting(shard_id s) override { shards_[s].acting = nullptr; }
  void propose(shard_id s, std::string_view changes) override {
    with(*shards_[s].acting, [&](host& h) {
      h.up->replica->propose(
          changes, [](proposal_result) {}, shards_[s].term);
    });
  }
  bool reaches(shard_id from, shard_id to) const override {
    const auto *const a = shards_[from].acting, *const b = shards_[to].acting;
    return a != nullptr && b != nullptr && !network_.is_cut(a->node, b->node);
  }

  void mend() override {
    is_troubled_ = false;
    network_.mend();
    disk().forget_faults();
  }
  std::string rest_lacks() const override {
    for (const auto& h : hosts_)
      if (const auto lacks = lacks_of(h); !lacks.empty()) return describe(h) + lacks;
    return {};
  }
  void compare_replicas() override {
    for (const auto& h : hosts_) {
      if (h.up->replica->applied() == 0) continue;
      out_.found.expect(rows_of(h) == rows_of(*leader_of(h.shard)), describe(h), "has other data than its leader");
      out_.found.expect(counter_of(h) >= shards_[h.shard].counter, describe(h), "has lost a write that was acknowledged");
    }
  }

 private:
  using replica_id = cluster::replica_id;
  using proposal_result = cluster::proposal_result;
  static constexpr std::int64_t tick_ms = 50;
  // The 400 ms in which a fast node votes for nobody are 256 ms on a slow one: just longer than a lease.
  static constexpr std::int64_t slow_percent = 80, fast_percent = 125;
  static constexpr std::string_view counter_key = "simulated counter";  // in the table of the nodes' rows, which actors do not read

  struct node {
    std::int64_t speed_percent = 100, clock_us = 0, next_tick_ms = 0;
    std::uint64_t ticks = 0;
    std::uint64_t runs_at = 0;  // a step; until then it is paused, or down
    bool dies = false;          // it does nothing any more, but actors may still use its states
  };
  // What a host forgets when its node dies.
  struct process {
    cluster::membership members;
    cluster::linearizable_reads reads;
    cluster::leader_lease lease = {};
    bool lease_wanted = false;
    std::uint64_t last_question = 0;
    std::uint64_t hands_over_until = 0;  // a step
    std::uint64_t has_written_in = 0;    // a term
    std::unique_ptr<cluster::replica> replica = {};
  };
  // Each node has one for each shard. Without a place, its replica is empty and waits to be let in.
  struct host {
    std::size_t node = 0;
    shard_id shard = 0;
    replica_id id = 0, on_disk = 0;  // where they differ, it begins anew
    std::optional<process> up = {};
  };
  struct shard final : storage::commit_order {
    void commit(std::string_view changes) override { owner->commit(*this, changes); }
    simulated_nodes* owner = nullptr;
    host* acting = nullptr;
    std::uint64_t term = 0;                  // in which the last actors began
    std::optional<proposal_result> outcome;  // of their commit
    std::uint64_t counter = 0;               // the highest that was acknowledged or read
  };
  using action = std::function<void(host&)>;

  testing::faulty_disk& disk() { return *scratch_.disk; }
  std::uint64_t any_number() { return random_.below(~std::uint64_t{0}); }
  replica_id new_id(std::size_t n) { return ++ids_ * nodes_.size() + n; }
  std::size_t node_of(replica_id id) const { return id % nodes_.size(); }
  host& host_of(std::size_t n, shard_id s) { return hosts_[s * nodes_.size() + n]; }
  static std::string name_of(std::size_t n) { return "n" + std::to_string(n + 1); }
  static std::string describe(const host& h) { return "shard " + std::to_string(h.shard) + " on " + name_of(h.node) + " "; }
  std::filesystem::path directory_of(const host& h) const { return scratch_.root / (name_of(h.node) + "-" + std::to_string(h.shard)); }
  std::int64_t clock_ms(const host& h) const { return nodes_[h.node].clock_us / 1000; }
  cluster::membership::time clock(const host& h) const { return cluster::membership::time(std::chrono::milliseconds(clock_ms(h))); }
  bool runs(std::size_t n) const { return !nodes_[n].dies && now_ >= nodes_[n].runs_at; }
  bool leads(const host& h) const { return h.up && !nodes_[h.node].dies && h.up->replica->is_ready_to_lead(); }
  static std::uint64_t term_of(const host& h) { return h.up->replica->agreement().status().term; }
  // Of the latest term.
  const host* leader_of(shard_id s) const {
    const host* found = nullptr;
    for (const auto& h : hosts_)
      if (h.shard == s && leads(h) && (found == nullptr || term_of(h) > term_of(*found))) found = &h;
    return found;
  }
  std::vector<std::string> placed_by(const host& leader) const {
    const auto state = leader.up->replica->state().read();
    return cluster::replica_placement{leader.shard, replicas_}.among(cluster::read_nodes(*state), cluster::read_drained(*state));
  }

  cluster::replica_parts parts_of(host& h) {
    cluster::replica_parts p;
    p.consensus.id = h.id;
    p.consensus.seed = any_number();
    p.consensus.recent_bytes_max = 20'000;
    p.directory = directory_of(h);
    p.storage = storage::log_options_of(testing::small_store());
    p.storage.log.segment_bytes = 16'384;
    p.storage.log.kept_bytes = 0;
    p.storage.log.ahead = p.storage.flush_beside = p.copy_beside = false;
    p.storage.new_log_id = any_number();
    p.storage.flush_bytes = 65'536;
    p.open_state = [](const std::filesystem::path& at) { return storage::open_state_store(at, testing::small_store()); };
    p.order = &shards_[h.shard];
    p.send = [this, &h](const cluster::outgoing& o) { send_raft(h, o); };
    p.on_read = [&h](const cluster::read_state& s) {
      h.up->lease.answered(s.read);
      h.up->reads.answer(s.read, s.index);
    };
    return p;
  }

  void open(host& h) {
    h.up.reset();
    if (h.on_disk != h.id) {
      std::error_code why;
      std::filesystem::remove_all(directory_of(h), why);
      if (why) throw storage::storage_error(storage::storage_errc::io, why.message());
      cluster::make_replica(parts_of(h), {});
      h.on_disk = h.id;
    }
    auto replica = std::make_unique<cluster::replica>(parts_of(h));
    h.up.emplace(process{cluster::membership({h.shard, replicas_}), cluster::linearizable_reads(any_number())});
    h.up->replica = std::move(replica);
  }

  // What a host does may end its node, or the power of all.
  void guard(host& h, const action& act) {
    if (nodes_[h.node].dies) return;
    try {
      act(h);
    } catch (const storage::storage_error& e) {
      out_.found.expect(e.code() == storage::storage_errc::io || !disk().has_power(), describe(h), "fails: ", e.what());
      nodes_[h.node].dies = true;
    }
    if (!disk().has_power())
      for (auto& n : nodes_) n.dies = true;
  }
  void with(host& target, const action& act) {
    if (!target.up) return;
    guard(target, [&](host& h) {
      act(h);
      auto& r = *h.up->replica;
      r.advance();
      h.up->reads.advance([&](std::uint64_t question) { return ask_who_leads(h, question); }, r.applied(), clock(h));
      r.advance();
    });
  }

  void end_processes() {
    const auto has_to_wait = [this](const shard& s) { return s.acting != nullptr && nodes_[s.acting->node].dies; };
    if (std::none_of(nodes_.begin(), nodes_.end(), std::mem_fn(&node::dies)) || std::any_of(shards_.begin(), shards_.end(), has_to_wait))
      return;
    const bool had_power = disk().has_power();
    disk().cut_power();
    for (auto& h : hosts_)
      if (nodes_[h.node].dies) h.up.reset();
    for (auto& n : nodes_)
      if (std::exchange(n.dies, false)) n.runs_at = now_ + 1 + random_.below(random_.one_in(2) ? 5 : 200);
    had_power ? disk().go_on() : disk().restart(any_number());
    ++(had_power ? out_.kills : out_.power_cuts);
  }

  // As in shard_host, a node that was paused makes two ticks at once.
  void live(std::size_t index) {
    auto& n = nodes_[index];
    n.clock_us += step.count() * 10 * n.speed_percent;
    if (!runs(index)) return;
    for (auto& h : hosts_)
      if (h.node == index && (!h.up || h.on_disk != h.id)) guard(h, [this](host& closed) { open(closed); });
    for (const auto now_ms = n.clock_us / 1000; now_ms >= n.next_tick_ms; n.next_tick_ms = std::max(n.next_tick_ms + tick_ms, now_ms)) {
      ++n.ticks;
      for (shard_id s = 0; s < shards_.size(); ++s) with(host_of(index, s), [&](host& h) { tick(h, n.ticks); });
    }
  }
  void tick(host& h, std::uint64_t ticks) {
    auto& p = *h.up;
    p.replica->tick();
    if (std::exchange(p.lease_wanted, false)) p.reads.add([](const std::optional<rejection>&) {}, clock(h));
    if (ticks % 4 == 0 && !knows_that_it_votes(h)) announce(h);
    if (!leads(h) || now_ < p.hands_over_until) return;
    if (ticks % 10 == 0) p.members.retire_replica(*p.replica, clock(h));
    if (ticks % 40 == 20) tell_news(h);
    if (ticks % 40 == 0) spread_lead(h);
  }

  void commit(shard& s, std::string_view changes) {
    auto& at = *s.acting;
    while (!runs(at.node) && !nodes_[at.node].dies) take_step();
    s.outcome.reset();
    with(at, [&](host& h) {
      h.up->replica->propose(
          changes, [&s](proposal_result r) { s.outcome = r; }, s.term);
    });
    while (!s.outcome && !nodes_[at.node].dies) take_step();  // a leader without a majority steps down by itself
    if (s.outcome != proposal_result::committed) throw storage::superseded("This node does not lead any more.");
  }

  // A message is what its receiver does; the network carries its number.
  void send(const host& from, std::size_t to, action arrive) {
    network_.send({from.node, to, storage::number_key(messages_.size())}, now_);
    messages_.emplace_back(&host_of(to, from.shard), std::move(arrive));
  }
  void deliver(testing::simulated_network::delivery d) {
    const auto [to, arrive] = messages_[storage::tail_number(d.payload)];
    if (runs(to->node))
      with(*to, arrive);
    else if (to->up)
      network_.send(std::move(d), nodes_[to->node].runs_at);
  }

  // A link brings the copy first, and then the message that offers it.
  void send_raft(host& from, const cluster::outgoing& o) {
    const auto to = node_of(o.what.to);
    std::filesystem::path state;
    if (!o.state.empty()) {
      const bool arrives = !network_.is_cut(from.node, to) && !random_.one_in(4);
      from.up->replica->agreement().report_snapshot(o.what.to, arrives);
      if (!arrives) return;
      state = directory_of(host_of(to, from.shard)) / "incoming";
      storage::make_private_directories(state);
      testing::copy_bytes(o.state / storage::data_file_name, state / "arriving");
      storage::rename_durably(state / "arriving", state / storage::data_file_name);
    }
    send(from, to, [this, sender = from.on_disk, m = o.what, state](host& h) {
      h.up->members.hear(sender, clock(h));
      if (state.empty() || shards_[h.shard].acting != &h) h.up->replica->receive(m.payload, state, m.snapshot);
    });
  }

  static bool knows_that_it_votes(const host& h) {
    const auto& r = *h.up->replica;
    return cluster::has(r.who().voters, r.id()) && r.agreement().status().leader != 0 &&
           cluster::read_nodes(r)[name_of(h.node)].replica == r.id();
  }
  // Raft does not tell a replica that it was taken out. The leader's news do.
  void tell_news(host& h) {
    for (const auto& [name, row] : cluster::read_nodes(*h.up->replica))
      if (!cluster::has(h.up->replica->who().voters, row.replica)) send(h, node_of(row.replica), [this](host& other) { announce(other); });
  }
  void announce(host& h) {
    const cluster::announcement a{name_of(h.node), {h.on_disk, name_of(h.node)}, h.up->replica->applied()};
    for (std::size_t n = 0; n < nodes_.size(); ++n) send(h, n, [this, a](host& other) { consider(other, a); });
  }
  // A replica that has moved away deletes its data, once a majority has confirmed the leader that says so.
  void consider(host& h, const cluster::announcement& a) {
    if (!leads(h) || h.up->members.consider(*h.up->replica, a, clock(h))) return;
    const auto tell = [this, &h, id = a.row.replica](const std::optional<rejection>& why) {
      if (why || cluster::is_member(h.up->replica->who(), id)) return;
      send(h, node_of(id), [this, id](host& old) {
        if (old.id != id || shards_[old.shard].acting == &old || old.up->replica->agreement().status().as == cluster::role::leader) return;
        old.id = new_id(old.node);
        if (is_troubled_) ++out_.moves;
      });
    };
    h.up->reads.add(tell, clock(h));
  }

  void spread_lead(host& h) {
    constexpr std::uint64_t hand_over_steps = 70;  // Raft has given up by then
    auto& p = *h.up;
    const auto placed = placed_by(h);
    if (placed.empty()) return;
    const auto heir = p.members.heir(*p.replica, placed.front(), clock(h));
    if (!heir || *heir == h.id) return;
    p.hands_over_until = now_ + hand_over_steps;
    p.lease.handed_over(term_of(h));
    p.replica->agreement().transfer_to(*heir);
  }

  void await_linearizable(host& h, const cluster::read_handler& go) {
    auto& p = *h.up;
    p.lease_wanted = leads(h);
    const auto until_ms = leads(h) ? p.lease.until_ms(term_of(h)) : 0;
    if (until_ms == 0 || clock_ms(h) >= until_ms + lease_longer_ms_) return p.reads.add(go, clock(h));
    ++out_.leased_reads;
    go(std::nullopt);
  }
  // A follower asks its leader, which may have a lease. The second time Raft is asked.
  bool ask_who_leads(host& h, std::uint64_t question) {
    auto& p = *h.up;
    const auto now = p.replica->agreement().status();
    if (now.leader == 0 || now.leader == h.on_disk || std::exchange(p.last_question, question) == question) {
      p.lease.asked(question, now.term, clock_ms(h));
      return p.replica->agreement().read_index(question);
    }
    send(h, node_of(now.leader), [this, from = h.node, question](host& leader) {
      if (!leads(leader)) return;
      await_linearizable(leader, [this, &leader, from, question](const std::optional<rejection>& why) {
        if (!why) send(leader, from, [question, index = leader.up->replica->applied()](host& to) { to.up->reads.answer(question, index); });
      });
    });
    return true;
  }

  static std::uint64_t counter_of(const host& h) {
    return storage::read_number(*h.up->replica->state().read(), storage::table::applied, counter_key).value_or(0);
  }
  void use() {
    for (auto& h : hosts_) {
      if (!h.up || !runs(h.node) || !cluster::has(h.up->replica->who().voters, h.id)) continue;
      if (random_.one_in(leads(h) ? 2 : 10)) with(h, [this](host& here) { read(here); });
      // A new leader writes at once: from then on, what the old one has is stale.
      if (leads(h) && (std::exchange(h.up->has_written_in, term_of(h)) != term_of(h) || random_.one_in(10)))
        with(h, [this](host& here) { write(here); });
    }
  }
  // The counter becomes the index of the entry that writes it, so it only grows.
  void write(host& h) {
    const auto value = h.up->replica->agreement().status().last + 1;
    std::string changes;
    storage::append_change(changes, {storage::table::applied, counter_key, storage::number_key(value)});
    h.up->replica->propose(changes, [&s = shards_[h.shard], value](proposal_result r) {
      if (r == proposal_result::committed) s.counter = std::max(s.counter, value);
    });
  }
  void read(host& h) {
    auto& s = shards_[h.shard];
    await_linearizable(h, [this, &h, &s, least = s.counter](const std::optional<rejection>& why) {
      if (why) return;
      const auto seen = counter_of(h);
      if (seen < least) out_.found.add(describe(h), "answers a stale read: ", seen, " after ", least);
      s.counter = std::max(s.counter, seen);
    });
  }

  void make_trouble() {
    const auto n = random_.below(nodes_.size());
    const auto soon = disk().operations() + 1 + random_.below(100);
    if (random_.one_in(1200)) nodes_[n].dies = true;
    if (random_.one_in(600)) nodes_[n].runs_at = now_ + random_.below(150);
    if (random_.one_in(1200)) disk().fail_operation(soon, EIO);
    if (random_.one_in(2400)) disk().cut_power_at(soon);
    if (random_.one_in(1200)) lose_disk(n);
    if (random_.one_in(1200)) network_.cut(n, (n + 1 + random_.below(nodes_.size() - 1)) % nodes_.size());
    if (random_.one_in(400)) cut_off_a_leader();
    if (random_.one_in(200)) network_.mend_cuts();
    if (random_.one_in(300)) drain(n);
  }
  // The worst for a lease: its clock is slow, and the others elect the next one by fast ones.
  void cut_off_a_leader() {
    const auto* const leader = leader_of(static_cast<shard_id>(random_.below(shards_.size())));
    if (leader == nullptr) return;
    network_.mend_cuts();
    for (std::size_t n = 0; n < nodes_.size(); ++n) {
      nodes_[n].speed_percent = n == leader->node ? slow_percent : fast_percent;
      if (n != leader->node) network_.cut(n, leader->node), network_.cut(leader->node, n);
    }
  }
  // This one in place of any other. So the ring turns, and replicas move.
  void drain(std::size_t n) {
    for (auto& leader : hosts_)
      for (std::size_t each = 0; each < nodes_.size() && leads(leader) && runs(leader.node); ++each)
        with(leader, [&](host& h) { cluster::membership::drain(*h.up->replica, name_of(each), each == n, [](const auto&) {}); });
  }
  // Once, and only where every shard keeps a majority.
  void lose_disk(std::size_t n) {
    for (shard_id s = 0; s < shards_.size(); ++s)
      if (const auto* const leader = leader_of(s); leader == nullptr || leader->up->replica->who().voters.size() < 3) return;
    if (replicas_ < 3 || std::exchange(has_lost_disk_, true)) return;
    for (shard_id s = 0; s < shards_.size(); ++s) host_of(n, s).id = new_id(n);
    nodes_[n].dies = true;
    ++out_.lost_disks;
  }

  std::string lacks_of(const host& h) const {
    const auto* const leader = leader_of(h.shard);
    if (!h.up || nodes_[h.node].dies) return "is down";
    if (leader == nullptr || leader != shards_[h.shard].acting) return "has no leader";
    const auto &here = *h.up->replica, &there = *leader->up->replica;
    if (cluster::read_nodes(there)[name_of(h.node)].replica != h.id) return "is not known to its leader";
    const auto placed = placed_by(*leader);
    if (std::count(placed.begin(), placed.end(), name_of(h.node)) == 0) return here.applied() == 0 ? "" : "keeps a replica without a place";
    if (!cluster::has(there.who().voters, h.id)) return "does not vote";
    if (there.who().voters.size() != replicas_ || there.who() != cluster::members{there.who().voters}) return "has too many members";
    return here.applied() == there.applied() ? "" : "is behind";
  }
  static std::map<std::pair<storage::table, std::string>, std::string> rows_of(const host& h) {
    std::map<std::pair<storage::table, std::string>, std::string> all;
    const auto now = h.up->replica->state().read();
    for (std::size_t i = 0; i < storage::table_count; ++i) {
      const auto t = static_cast<storage::table>(i);
      if (t == storage::table::applied) continue;  // how far its own log goes
      for (const auto at = now->open(t); at->next();) all.emplace(std::pair(t, std::string(at->key())), at->value());
    }
    return all;
  }

  testing::chance random_;
  testing::simulated_network network_;
  const std::uint32_t replicas_;
  const std::int64_t lease_longer_ms_;
  shards_run& out_;
  testing::scratch_disk scratch_;
  std::vector<node> nodes_;
  std::vector<shard> shards_;
  std::vector<host> hosts_;
  std::vector<std::pair<host*, action>> messages_;
  std::uint64_t now_ = 0, ids_ = 0;
  bool is_troubled_ = true, has_lost_disk_ = false;
};

}  // namespace

std::unique_ptr<shard_nodes> make_shard_nodes(const shards_plan& plan, const std::vector<std::unique_ptr<storage::store>>& data,
                                              shards_run& out) {
  return std::make_unique<simulated_nodes>(plan, data, out);
}

void copy_rows(const storage::store& from, storage::store& to) {
  const auto now = from.read();
  const auto tx = to.write();
  for (std::size_t i = 0; i < storage::table_count; ++i) {
    const auto t = static_cast<storage::table>(i);
    for (const auto at = now->open(t); at->next();) tx->put(t, at->key(), at->value());
  }
  tx->commit();
}

}  // namespace crema::sim
