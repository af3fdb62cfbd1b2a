#include "tests/cluster/simulated_replicas.hpp"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <stdexcept>
#include <utility>

#include "app/testkit/disk/scratch_disk.hpp"
#include "app/testkit/rng.hpp"
#include "app/testkit/simulated_network.hpp"
#include "cluster/replica.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/layout/layout.hpp"
#include "storage/maintenance/page_damage.hpp"
#include "storage/node_store.hpp"
#include "storage/write_set.hpp"
#include "tests/cluster/small_store.hpp"

namespace crema::testing {

namespace {

using namespace cluster;
using storage::storage_error;
using storage::table;
namespace fs = std::filesystem;

struct no_transactions final : storage::commit_order {
  void commit(std::string_view /*changes*/) override { throw std::logic_error("nobody commits here"); }
};

struct node {
  replica_id id = 0;
  bool made = false;
  std::unique_ptr<replica> there;  // null while it is down
};

class replicated_shard {
 public:
  replicated_shard(std::uint64_t seed, bool disks_lie) : random_(seed), network_(random_), disks_lie_(disks_lie) {
    members who;
    for (; last_id_ < 3; who.voters.push_back(last_id_)) ++last_id_;
    for (const auto id : who.voters) {
      nodes_[id] = {id, true, nullptr};
      make_replica(parts_of(id), who);
    }
    if (disks_lie) disk().ignore_syncs();
  }

  replicas_run run() {
    constexpr std::uint64_t troubled_ticks = 300, quiet_ticks = 600;
    while (now_ < troubled_ticks && result_.fault.empty()) {
      inject_faults();
      use();
      step();
    }
    heal();
    for (const auto end = now_ + quiet_ticks; now_ < end && result_.fault.empty() && !is_settled();) {
      if (result_.acknowledged < enough_) use();
      step();
    }
    if (result_.fault.empty() && !is_settled()) fail("nothing fails any more, and writes do not go on");
    if (result_.fault.empty()) compare();
    if (result_.fault.empty() && !disks_lie_) read_at_rest();
    return result_;
  }

 private:
  void fail(const std::string& what) {
    if (result_.fault.empty()) result_.fault = "tick " + std::to_string(now_) + ": " + what;
  }
  faulty_disk& disk() { return *scratch_.disk; }

  fs::path directory_of(replica_id id) const { return scratch_.root / std::to_string(id); }

  replica_dependencies parts_of(replica_id id) {
    const auto o = small_store();
    replica_dependencies p;
    p.consensus.id = id;
    p.consensus.seed = random_.below(~std::uint64_t{0});
    p.consensus.heartbeat_ticks = 3;
    p.consensus.recent_bytes_max = 2000;
    p.directory = directory_of(id);
    p.storage.log.segment_bytes = 4096;
    p.storage.log.kept_bytes = random_.one_in(2) ? 0 : 20'000;
    p.storage.log.ahead = p.storage.flush_in_background = false;
    p.storage.new_log_id = random_.below(~std::uint64_t{0});
    p.storage.flush_bytes = id % 2 == 1 ? 10'000 : 1'000'000;  // some keep most changes in their logs only
    p.storage.open_copy = [o](const fs::path& copy) {
      auto of = o;
      of.state.must_exist = true;
      return storage::open_state_store(copy, of);
    };
    p.open_state = [o, this](const fs::path& d) {
      // LMDB trusts its pages, and reads past the end of the file if a disk that ignores syncs has lost pages.
      if (disks_lie_ && fs::exists(d / storage::data_file_name)) storage::require_intact_pages(d, "The disk lies");
      return storage::open_state_store(d, o);
    };
    p.copy_in_background = false;
    p.order = &no_transactions_;
    p.send = [this, id](outgoing out) { send(id, std::move(out)); };
    p.on_read = [](const read_state&) {};
    return p;
  }

  // The transport delivers the copy first, and then the message that offers it.
  void send(replica_id from, outgoing out) {
    // Its own sync, or other members, may commit more after a message was made.
    const auto& r = nodes_.at(from).there;
    const bool commits_by_answers = r && r->who().voters.size() > 1 && r->who() == members_before_;
    if (commits_by_answers && r->is_ready_to_lead() && r->applied() < r->agreement().status().committed)
      fail("a leader tells of a commit that a read under its lease would not see");
    fs::path state;
    if (!out.state.empty()) {
      const auto made = fs::last_write_time(out.state / storage::data_file_name);
      if (std::exchange(offered_[from], made) == made) ++result_.offered_again;
      auto& sender = *nodes_.at(from).there;
      const bool arrives = !random_.one_in(4) && nodes_.contains(out.what.to);
      sender.report_snapshot(out.what.to, arrives);
      if (!arrives) return;
      state = directory_of(out.what.to) / "incoming";
      storage::make_private_directories(state);
      copy_bytes(out.state / storage::data_file_name, state / "arriving");
      storage::rename_durably(state / "arriving", state / storage::data_file_name);
    }
    // Sometimes cut the power soon, so that power cuts also occur while a state is replaced.
    if (!state.empty() && is_troubled_ && random_.one_in(2)) cut_power_within(150);
    network_.send({from, out.what.to, std::move(out.what.payload), state, out.what.snapshot}, now_);
  }

  // Any operation of a node may end in a power cut for all nodes.
  void guard(node& n, const std::function<void()>& act) {
    try {
      act();
    } catch (const storage_error& e) {
      if (disk().has_power()) fail("node " + std::to_string(n.id) + ": " + e.what());
    }
    if (!disk().has_power()) lose_power();
  }
  void with(node& n, const std::function<void(replica&)>& act) {
    if (!n.there) return;
    guard(n, [&] {
      members_before_ = n.there->who();
      act(*n.there);
      n.there->advance();
      look_at(*n.there);
    });
  }
  void start(node& n) {
    guard(n, [&] {
      if (!n.made) {
        std::error_code why;
        fs::remove_all(directory_of(n.id), why);
        if (why) throw storage_error(storage::storage_errc::io, why.message());  // a power cut may occur here too
        make_replica(parts_of(n.id), {});
        n.made = true;
      }
      n.there = std::make_unique<replica>(parts_of(n.id));
    });
  }
  void kill(node& n) {
    disk().cut_power();
    n.there.reset();
    disk().go_on();
    ++result_.killed;
  }
  void cut_power_within(std::uint64_t operations) { disk().cut_power_at(disk().operations() + 1 + random_.below(operations)); }
  void lose_power() {
    for (auto& [id, n] : nodes_) n.there.reset();
    disk().restart(random_.below(~std::uint64_t{0}));
    if (disks_lie_) disk().ignore_syncs();
    ++result_.power_cuts;
  }

  void use() {
    const auto n = ++asked_;
    with(any(), [&](replica& r) {
      std::string changes;
      const auto key = storage::number_key(n), value = std::to_string(n) + std::string(random_.below(600), '.');
      storage::append_change(changes, {table::journal, key, value});
      storage::append_change(changes, {table::state, "last", value});
      if (n > 5) storage::append_change(changes, {table::outbox, storage::number_key(n - 5), std::nullopt});
      storage::append_change(changes, {table::outbox, key, ""});
      const auto term = r.agreement().status().term;
      const auto decided_in = random_.one_in(10) ? term - 1 : term;  // 0: any term
      const auto take = [this, n, term, is_old = decided_in != 0 && decided_in != term](proposal_result o) {
        if (is_old && o != proposal_result::refused) fail("what was decided in an earlier term may come true");
        if (o == proposal_result::committed) acknowledged_.insert(n), last_term_ = std::max(last_term_, term);
        if (o == proposal_result::refused) refused_.insert(n);
        ++(o == proposal_result::committed ? result_.acknowledged : o == proposal_result::refused ? result_.refused : result_.unknown);
      };
      r.propose(changes, take, decided_in);
    });
  }

  // A partitioned leader may not know of the new leader yet.
  void look_at(replica& r) {
    if (!r.is_ready_to_lead() || acknowledged_.empty() || r.agreement().status().term < last_term_) return;
    if (!r.state().read()->get(table::journal, storage::number_key(*acknowledged_.rbegin())))
      fail("who is ready to lead lacks what was acknowledged");
  }

  node& any() { return std::next(nodes_.begin(), static_cast<std::ptrdiff_t>(random_.below(nodes_.size())))->second; }

  void step() {
    ++now_;
    for (const auto& d : network_.arrivals(now_))
      if (const auto to = nodes_.find(d.to); to != nodes_.end())
        with(to->second, [&](replica& r) { r.receive(d.payload, d.state, d.snapshot); });
    for (auto& [id, n] : nodes_) with(n, [](replica& r) { r.tick(); });
  }

  void inject_faults() {
    auto& n = any();
    switch (random_.below(150)) {
      case 0:
      case 1:
        if (n.there) kill(n);
        break;
      case 2: cut_power_within(200); break;
      case 3:
      case 4:
        for (const auto& [id, other] : nodes_) {
          network_.cut(n.id, id);
          network_.cut(id, n.id);
        }
        break;
      case 5: network_.cut(n.id, any().id); break;
      case 6:
      case 7: network_.heal_partitions(); break;
      case 8: replace_one(); break;
      default: break;
    }
    for (auto& [id, down] : nodes_)
      if (!down.there && random_.one_in(20)) start(down);
  }

  void replace_one() {
    const auto change = [this](auto& n) {
      if (!n.second.there) return false;
      auto voters = n.second.there->who().voters;
      if (!voters.empty()) voters[random_.below(voters.size())] = last_id_ + 1;
      return n.second.there->agreement().change_members(voters, {});
    };
    if (std::none_of(nodes_.begin(), nodes_.end(), change)) return;
    auto& n = nodes_[++last_id_];
    n.id = last_id_;
    start(n);
    ++result_.replaced;
  }

  void heal() {
    is_troubled_ = false;
    network_.heal();
    disk().forget_faults();
    for (auto& [id, n] : nodes_)
      if (!n.there) start(n);
    enough_ = result_.acknowledged + 5;
  }

  const replica* latest() const {
    const replica* found = nullptr;
    for (const auto& [id, n] : nodes_)
      if (n.there && (found == nullptr || n.there->applied() > found->applied())) found = n.there.get();
    return found;
  }
  bool is_settled() const {
    const auto* const last = latest();
    if (result_.acknowledged < enough_ || last == nullptr || !last->who().voters_outgoing.empty()) return false;
    const auto& voters = last->who().voters;
    return std::all_of(voters.begin(), voters.end(),
                       [&](replica_id id) { return nodes_.at(id).there && nodes_.at(id).there->applied() == last->applied(); });
  }

  std::map<std::pair<table, std::string>, std::string> contents_of(replica_id id) {
    std::map<std::pair<table, std::string>, std::string> all;
    const auto now = nodes_.at(id).there->state().read();
    for (std::size_t i = 0; i < storage::table_count; ++i) {
      const auto t = static_cast<table>(i);
      if (t == table::applied) continue;  // the replica's own log position
      for (const auto at = now->open(t); at->next();) all.emplace(std::pair(t, std::string(at->key())), at->value());
    }
    return all;
  }
  void compare() {
    const auto voters = latest()->who().voters;
    const auto first = contents_of(voters.front());
    for (const auto id : voters)
      if (contents_of(id) != first) fail("replicas " + std::to_string(id) + " and " + std::to_string(voters.front()) + " differ");
    const auto has = [&](std::uint64_t n) { return first.contains({table::journal, storage::number_key(n)}); };
    if (!std::all_of(acknowledged_.begin(), acknowledged_.end(), has)) fail("what was acknowledged is not there");
    if (std::any_of(refused_.begin(), refused_.end(), has)) fail("what was refused is there");
  }

  // After a kill, each replica's state and log together contain all data.
  void read_at_rest() {
    const auto voters = latest()->who().voters;
    for (const auto id : voters) {
      kill(nodes_.at(id));
      auto parts = parts_of(id);
      parts.storage.log.read_only = true;
      const auto there = read_replica(parts);
      const auto now = there->read();
      const auto has = [&](std::uint64_t n) { return now->get(table::journal, storage::number_key(n)).has_value(); };
      if (!std::all_of(acknowledged_.begin(), acknowledged_.end(), has))
        fail("who reads replica " + std::to_string(id) + " at rest misses some");
    }
  }

  rng random_;
  simulated_network network_;
  const bool disks_lie_;
  scratch_disk scratch_;
  no_transactions no_transactions_;
  replicas_run result_;
  members members_before_;                            // of the replica that is running
  std::map<replica_id, fs::file_time_type> offered_;  // the last copy of each replica's state
  replica_id last_id_ = 0;
  std::map<replica_id, node> nodes_;
  bool is_troubled_ = true;
  std::uint64_t now_ = 0, asked_ = 0, enough_ = 0;
  std::uint64_t last_term_ = 0;  // the last term with an acknowledged write
  std::set<std::uint64_t> acknowledged_, refused_;
};

}  // namespace

replicas_run run_replicas(std::uint64_t seed, bool disks_lie) { return replicated_shard(seed, disks_lie).run(); }

}  // namespace crema::testing
