// The consensus interface in isolation: two or three replicas whose disks and connections never fail.
#include "cluster/consensus.hpp"

#include <catch2/catch.hpp>
#include <map>
#include <set>

namespace crema::cluster::consensus_test {

namespace {

stored_replica new_shard(const std::vector<replica_id>& voters) { return {{1, 0, 1}, {1, 1, {voters}}, {}}; }

class group {
 public:
  explicit group(const std::vector<replica_id>& voters) {
    for (const auto id : voters) add(id, new_shard(voters));
  }
  void add(replica_id id, const stored_replica& stored) {
    consensus_options o;
    o.id = id;
    all_.insert_or_assign(id, std::make_unique<consensus>(o, stored));
    disks[id] = stored;
  }
  consensus& operator[](replica_id id) { return *all_.at(id); }
  /// All replicas lose power. Those in `back` restart with their durable state.
  void restart(const std::vector<replica_id>& back) {
    all_.clear();
    for (const auto id : back) add(id, disks[id]);
  }

  /// Runs until all replicas are idle.
  void settle() {
    for (bool busy = true; busy;) {
      busy = false;
      for (const auto& [id, replica] : all_)
        while (const auto w = replica->take_work()) {
          busy = true;
          write(disks[id], *w);
          if (w->wanted_snapshot != 0) replica->supply({marks[id], "state"});
          replica->persisted(w->number);
          if (w->install) marks[id] = w->install->of;
          for (const auto& e : w->committed) apply(id, e);
          for (const auto* const sent : {&w->send, &w->send_when_durable})
            for (const auto& m : *sent)
              if (const auto to = all_.find(m.to); to != all_.end()) {
                ++messages;
                found[m.to].insert(to->second->step(m.payload));
              }
        }
    }
  }

  int messages = 0;
  std::map<replica_id, std::string> applied;
  std::map<replica_id, snapshot_metadata> marks;
  std::map<replica_id, stored_replica> disks;         // each replica's initial state, and all later entries
  std::map<replica_id, std::set<step_result>> found;  // by receiver

 private:
  static void write(stored_replica& disk, const work& w) {
    if (w.new_ballot) disk.last_ballot = *w.new_ballot;
    if (w.install) {
      disk.state = w.install->of;
      disk.entries.clear();
    }
    if (!w.append.empty()) std::erase_if(disk.entries, [&](const entry& old) { return old.index >= w.append.front().index; });
    disk.entries.insert(disk.entries.end(), w.append.begin(), w.append.end());
  }
  void apply(replica_id id, const entry& e) {
    if (e.kind == entry_kind::data) applied[id] += e.payload;
    auto& mark = marks[id];
    mark.index = e.index;
    mark.term = e.term;
    if (e.changed_to) mark.configuration = *e.changed_to;
  }

  std::map<replica_id, std::unique_ptr<consensus>> all_;
};

}  // namespace

TEST_CASE("consensus: given one voter, when it stands for election, then it leads, and an entry is committed once it is durable") {
  group g({7});
  CHECK_FALSE(g[7].propose("early"));
  g[7].campaign();
  g.settle();
  CHECK(g[7].status().current_role == role::leader);
  CHECK(g[7].propose("a") == 3U);  // after the first entry of its term
  const auto w = g[7].take_work();
  REQUIRE(w);
  CHECK(w->append.size() == 1);
  CHECK(w->committed.empty());
  g[7].persisted(w->number);
  g.settle();
  CHECK(g.applied[7] == "a");
}

TEST_CASE("consensus: given one voter and a learner, when the voter leads, then nobody hears of its term before that is durable") {
  auto stored = new_shard({1});
  stored.state.configuration.learners = {2};
  consensus_options o;
  o.id = 1;
  consensus alone(o, stored);
  alone.campaign();
  const auto w = alone.take_work();
  REQUIRE(w);
  CHECK(w->new_ballot);
  CHECK(w->send.empty());
  CHECK_FALSE(w->send_when_durable.empty());
}

TEST_CASE("consensus: given three voters, when one leads and hands over, then the next one leads in a later term") {
  group g({1, 2, 3});
  g[1].campaign();
  g.settle();
  REQUIRE(g[1].status().current_role == role::leader);
  CHECK(g[2].status().leader == 1);
  CHECK_FALSE(g[2].propose("of a follower"));
  const auto term = g[1].status().term;
  g[2].transfer_to(3);  // no leadership to transfer
  g.settle();
  CHECK(g[1].status().current_role == role::leader);
  g[1].transfer_to(3);
  g.settle();
  CHECK(g[3].status().current_role == role::leader);
  CHECK(g[3].status().term == term + 1);
}

TEST_CASE(
    "consensus: given a replica that defers its elections, when nobody leads, then another one does, and it does itself where it is "
    "needed") {
  for (const bool other_is_there : {true, false}) {
    CAPTURE(other_is_there);
    group g({1, 2, 3});
    g[1].defer_elections(true);
    if (!other_is_there) {
      g[2].defer_elections(true);
      g[3].defer_elections(true);
    }
    const auto somebody_leads = [&] { return g[1].status().leader != 0; };
    int ticks = 0;
    for (; ticks < 200 && !somebody_leads(); ++ticks)
      for (const replica_id id : {1U, 2U, 3U}) {
        g[id].tick();
        g.settle();
      }
    REQUIRE(somebody_leads());
    if (other_is_there) CHECK(g[1].status().leader != 1);
    if (!other_is_there) CHECK(ticks > 30);
  }
}

TEST_CASE("consensus: given a new replica, when it is made a learner and then a voter, then it has the state and the members") {
  group g({1});
  g[1].campaign();
  CHECK(g[1].propose("a"));
  g.settle();
  g.marks[1].configuration.voters = {1};
  g.add(2, {});
  CHECK(g[1].change_members({1}, {2}));
  CHECK_FALSE(g[1].change_members({1, 2}, {}));  // one change at a time
  g.settle();
  for (int n = 0; n < 3; ++n) {
    g[1].tick();
    g.settle();
  }
  CHECK(g.marks[2].configuration == members{{1}, {2}, {}, {}, false});
  CHECK(g[1].change_members({1, 2}, {}));
  g.settle();
  CHECK(g.marks[2].configuration.voters == std::vector<replica_id>{1, 2});
  CHECK(g[1].propose("b"));
  g.settle();
  CHECK(g.applied[2] == "b");
}

TEST_CASE("consensus: given a state from before a replica became a member, then that replica is sent a later one") {
  group g({1});
  g[1].campaign();
  g.settle();
  g.marks[1].configuration.voters = {1};
  g[1].supply({g.marks[1], "state"});
  g.add(2, {});
  CHECK(g[1].change_members({1}, {2}));
  for (int n = 0; n < 3; ++n) {
    g.settle();
    g[1].tick();
  }
  CHECK(g.disks[2].state.index == g.marks[1].index);
  CHECK(g.disks[2].state.configuration == g.marks[1].configuration);
}

TEST_CASE("consensus: given a cluster that has grown, when all lose their power and any majority comes back, then it has a leader") {
  for (const auto& back : std::vector<std::vector<replica_id>>{{1, 2}, {1, 3}, {2, 3}}) {
    CAPTURE(back);
    group g({1});
    g[1].campaign();
    g.settle();
    g.marks[1].configuration.voters = {1};
    for (const replica_id id : {2U, 3U}) {
      g.add(id, {});
      auto voters = g.marks[1].configuration.voters;
      CHECK(g[1].change_members(voters, {id}));
      for (int n = 0; n < 4; ++n) {
        g[1].tick();
        g.settle();
      }
      voters.push_back(id);
      CHECK(g[1].change_members(voters, {}));
      g.settle();
    }
    REQUIRE(g.marks[3].configuration.voters.size() == 3);
    g.restart(back);
    const auto leads = [&](replica_id id) { return g[id].status().current_role == role::leader; };
    for (int ticks = 0; ticks < 200 && !leads(back[0]) && !leads(back[1]); ++ticks)
      for (const auto id : back) {
        g[id].tick();
        g.settle();
      }
    REQUIRE((leads(back[0]) || leads(back[1])));
    CHECK(g[leads(back[0]) ? back[0] : back[1]].propose("after"));
    g.settle();
    for (const auto id : back) {
      CHECK(g.applied[id].ends_with("after"));
      CHECK(g.marks[id].configuration.voters.size() == 3);
    }
  }
}

TEST_CASE("consensus: given nodes that have just come back, when one asks for their votes, then they wait, as a leader may rely on them") {
  group g({1, 2, 3});
  g[3].campaign();
  g.settle();
  g.restart({1, 2});
  const auto leads_when_asked = [&] {
    g[1].campaign();
    g.settle();
    return g[1].status().current_role == role::leader;
  };
  for (std::uint32_t ticks = 0; ticks < consensus_options().election_ticks; ++ticks) {
    CHECK_FALSE(leads_when_asked());
    g[2].tick();
  }
  CHECK(leads_when_asked());
}

TEST_CASE("consensus: given a follower that lost durable entries, when its leader refers to them, then the follower reports the loss") {
  group g({1, 2, 3});
  g[1].campaign();
  g.settle();
  CHECK(g[1].propose("a"));
  g.settle();
  g.add(2, new_shard({1, 2, 3}));
  g[1].tick();
  g.settle();
  CHECK(g.found[2].contains(step_result::contradiction));
  CHECK_FALSE(g.found[3].contains(step_result::contradiction));
}

TEST_CASE("consensus: invalid messages and messages for another replica are discarded") {
  group g({1, 2});
  CHECK(g[1].step("\x01\x02 no message") == step_result::discarded);
  g[1].campaign();
  const auto w = g[1].take_work();
  REQUIRE((w && !w->send_when_durable.empty()));
  CHECK(g[1].step(w->send_when_durable.front().payload) == step_result::discarded);
}

TEST_CASE("consensus: given a leader and a follower, when a read is asked for, then it is answered with an index that has all writes") {
  group g({1, 2, 3});
  CHECK_FALSE(g[2].read_index(1));  // there is no leader
  g[1].campaign();
  g.settle();
  const auto written = g[1].propose("a");
  g.settle();
  CHECK(g[2].read_index(5));
  std::vector<read_state> answers;
  for (int n = 0; n < 10 && answers.empty(); ++n)
    for (const replica_id id : {1U, 2U, 3U})
      while (const auto w = g[id].take_work()) {
        answers.insert(answers.end(), w->reads.begin(), w->reads.end());
        g[id].persisted(w->number);
        for (const auto* const sent : {&w->send, &w->send_when_durable})
          for (const auto& m : *sent) g[m.to].step(m.payload);
      }
  REQUIRE(answers.size() == 1);
  CHECK(answers.front().read == 5);
  CHECK(answers.front().index >= written.value());
}

TEST_CASE("consensus: given a follower that asks for a read again, then a late answer to its first question confirms no newer read") {
  group g({1, 2, 3});
  g[1].campaign();
  g.settle();
  std::vector<std::uint64_t> answered;
  const auto sent_by = [&](replica_id id) {
    std::vector<message> all;
    while (const auto w = g[id].take_work()) {
      for (const auto& r : w->reads) answered.push_back(r.read);
      g[id].persisted(w->number);
      for (const auto* const sent : {&w->send, &w->send_when_durable}) all.insert(all.end(), sent->begin(), sent->end());
    }
    return all;
  };
  const auto deliver = [&](const std::vector<message>& all) {
    for (const auto& m : all) g[m.to].step(m.payload);
  };
  REQUIRE(g[2].read_index(5));
  deliver(sent_by(2));
  deliver(sent_by(1));
  const auto late = sent_by(3);
  deliver(sent_by(2));  // a majority, so the leader completes that read

  REQUIRE(g[1].read_index(6));  // another replica may be leader by now
  REQUIRE(g[2].read_index(5));
  deliver(sent_by(2));
  deliver(late);
  const auto questions = sent_by(1);
  CHECK(answered.empty());

  deliver(questions);
  deliver(sent_by(3));
  sent_by(1);
  CHECK(answered == std::vector<std::uint64_t>{6});
}

TEST_CASE("consensus: an entry takes three messages for each follower: the entry, its acknowledgement and the notice of its commit") {
  group g({1, 2, 3});
  g[1].campaign();
  g.settle();
  g.messages = 0;
  CHECK(g[1].propose("a"));
  CHECK_FALSE(g[1].status().is_replicated);
  g.settle();
  CHECK(g.messages == 6);
  CHECK(g.applied[3] == "a");
  CHECK(g[1].status().is_replicated);
}

TEST_CASE("consensus: skipped ticks cause no message, and the election timeout goes on from the silence that they leave") {
  const auto timeout = consensus_options().election_ticks;
  const auto silence = GENERATE_COPY(0U, 2 * timeout);
  group g({1, 2, 3});
  g[1].campaign();
  g.settle();
  g.messages = 0;
  for (const replica_id id : {1U, 2U, 3U}) {
    g[id].skip_ticks(100, id == 1 ? 0 : silence);
    g.settle();
  }
  CHECK(g.messages == 0);
  g[2].tick();
  CHECK(g[2].status().current_role == (silence == 0 ? role::follower : role::candidate));
}

}  // namespace crema::cluster::consensus_test
