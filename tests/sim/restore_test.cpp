// A system that is restored into any number of shards behaves like one that was never restored.
//
// The system is stopped with much work in progress: messages wait for a stopped context, steps are pending, and handlers and the
// notification receiver fail. One twin restarts on the same data, and the other on a restore. Both get the same requests, and must give the
// same responses. The next round continues with the restored twin.
#include <algorithm>
#include <catch2/catch.hpp>
#include <set>

#include "actors/supervision/services.hpp"
#include "core/encoding/json.hpp"
#include "core/operations/operations.hpp"
#include "recovery/restore/restore.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/layout/layout.hpp"
#include "testkit/local_shards.hpp"
#include "testkit/seeds.hpp"
#include "testkit/sim/node_steps.hpp"
#include "testkit/sim/transport.hpp"
#include "tests/actors/backlogs.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::sim::restore_test {

namespace {

using std::chrono::milliseconds;
using testing::rng;
using disks = std::vector<std::unique_ptr<storage::store>>;

const storage::progress_handler quiet = [](const std::string&, std::uint64_t) {};

disks empty_disks(std::size_t count) {
  disks all(count);
  for (auto& d : all) d = storage::make_memory_store();
  return all;
}

std::string bytes_of(const client_operation& w, std::size_t key) {
  auto out = std::string(http::name_of(w.verb)) + " " + w.path + " HTTP/1.1\r\nHost: localhost\r\n";
  if (w.verb != http::method::get) out += "Idempotency-Key: " + std::to_string(key) + "\r\n";
  if (w.body.is_null()) return out + "\r\n";
  const auto body = dump_json(w.body);
  return out + "Content-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

// Empty if nothing was created.
std::string location_of(const http::response& r) {
  const auto at = r.headers.find("Location: ");
  if (at == std::string::npos) return {};
  const auto path = r.headers.find('/', r.headers.find("//", at) + 2);
  return r.headers.substr(path, r.headers.find('\r', path) - path);
}

// The shards of one system and their facade, from start to stop.
class running_system {
 public:
  running_system(const workload& s, const actors::runtime_settings& settings, disks data, milliseconds age, bool loads_shard_map)
      : disks_(std::move(data)), nodes_(s.declare(), settings, count()) {
    std::vector<std::shared_ptr<storage::store>> stores;
    for (const auto& disk : disks_) stores.emplace_back(std::shared_ptr<void>(), disk.get());
    for (auto& n : nodes_) n.sink = sink;
    nodes_.pass_time(age);
    nodes_.start(stores, settings.seed);
    if (loads_shard_map) nodes_.load_shard_map();
    transport_.emplace(facade(), nodes_.clock(), settings.seed);
    for (const auto& c : system().contexts) {
      if (std::ranges::any_of(nodes_, [&](auto& n) -> bool { return n.shared().contexts[c.index].stopped; })) found_stopped.insert(c.name);
      switch_context(c.name, true);
    }
    advance(milliseconds(500));
  }

  const system_declaration& system() const { return nodes_.system(); }
  system_facade& facade() { return nodes_.facade(); }

  exchange_ptr send(const std::string& request) { return transport_->send(request); }
  http::response ask(const std::string& request) {
    const auto x = send(request);
    run_until_idle();
    REQUIRE(x->answer);
    return *x->answer;
  }

  void take_step(rng& random) {
    auto& n = nodes_[random.below(count())];
    if (random.one_in(8)) nodes_.deliver_messages();
    if (random.one_in(60)) pass_time(milliseconds(5));
    if (random.one_in(6) || !run_random_actor(n, random)) n.commit();
  }
  void advance(milliseconds time) {
    constexpr milliseconds step{100};
    for (run_until_idle(); time.count() > 0; time -= step) {
      pass_time(step);
      run_until_idle();
    }
  }

  void switch_context(const std::string& name, bool running) {
    for (auto& n : nodes_) n.node().run(operations::switch_context{name, running}, [](const auto&) {});
  }
  void let_throw(const std::string& context) {
    for (auto& n : nodes_) REQUIRE(n.node().try_read(operations::add_fault{{{"target", context}, {"kind", "throw"}}}));
  }

  /// Replays in an order that is independent of the shards. Returns a description and the result of each replay.
  std::vector<std::string> replay_dead_letters() {
    std::multimap<std::string, std::pair<actors::shard*, std::uint64_t>> all;
    for (auto& n : nodes_)
      for (auto letter : n.node().show(operations::list_dead_letters{})) {
        const auto id = letter.at("id").get<std::uint64_t>();
        letter.erase("id");
        letter.erase("shard");  // the twins may have different numbers of shards
        all.emplace(dump_json(letter), std::pair(&n.node(), id));
      }
    std::vector<std::string> outcomes;
    for (const auto& [letter, where] : all) {
      auto& outcome = outcomes.emplace_back(letter);
      testing::resolve_dead_letter(*where.first, where.second, true,
                                   [&](const auto& why) { outcome += why ? " is rejected" : " is replayed"; });
      run_until_idle();
    }
    return outcomes;
  }

  /// The rows of all collections, without rows whose ids a view allocates, and without the ids of keyed aggregates.
  std::multiset<std::string> rows() {
    std::multiset<std::string> all;
    for_each_row([&](const resource_declaration& r, const stored_row& row, bool has_own_id) {
      const auto body = ask(bytes_of({http::method::get, "/" + r.collection + "/" + std::to_string(row.id)}, 0)).body;
      auto fields = nlohmann::json::parse(body);
      fields.erase("_links");
      fields.erase("id");
      all.insert(r.collection + "/" + (has_own_id ? "" : std::to_string(row.id)) + " " + dump_json(fields));
    });
    return all;
  }
  std::map<std::string, std::size_t> totals() {
    std::map<std::string, std::size_t> all;
    for_each_row([&](const resource_declaration& r, const stored_row&, bool) { ++all[r.collection]; });
    return all;
  }
  std::multiset<std::string> told() const {
    std::multiset<std::string> all;
    std::set<std::string> ids;
    for (const auto& l : sink->delivered)
      if (ids.insert(l.id).second) all.insert(l.to + ": " + l.text);
    return all;
  }

  /// Brings all shards to the same point, as a backup does. No actor runs afterwards.
  disks stop() {
    nodes_.align_sequences();
    transport_.reset();
    nodes_.stop();
    return std::move(disks_);
  }

  const std::shared_ptr<testing::recording_sink> sink = std::make_shared<testing::recording_sink>();
  milliseconds worked{0};
  std::set<std::string> found_stopped;  ///< contexts that were stopped at startup

 private:
  shard_id count() const noexcept { return static_cast<shard_id>(disks_.size()); }

  void run_until_idle() { nodes_.run_until_idle(); }
  void pass_time(milliseconds step) {
    worked += step;
    nodes_.pass_time(step);
  }

  void for_each_row(const std::function<void(const resource_declaration&, const stored_row&, bool has_own_id)>& visit) {
    const auto of = [&](collection_ref from, const resource_declaration& r, bool has_own_id) {
      const auto found = facade().list(from, {0, 1000, {}});
      for (const auto& row : found->rows) visit(r, row, has_own_id);
    };
    for (const auto& c : system().contexts)
      if (c.resource) of({false, c.index}, *c.resource, c.key_of != nullptr);
    for (const auto& v : system().views)
      if (std::ranges::none_of(disks_, [&](const auto& d) {
            return d->read()->get(storage::table::meta, storage::view_counter_key(v.resource.id.id)).has_value();
          }))
        of({true, v.index}, v.resource, false);
  }

  disks disks_;
  testing::local_shards nodes_;
  std::optional<transport> transport_;
};

actors::runtime_settings settings_for(const workload& s) {
  actors::runtime_settings settings;
  settings.faults_enabled = true;
  settings.poison_attempts = 1;
  settings.restart_intensity = 1000;
  settings.backoff_max = settings.notify_retry_max = milliseconds(200);
  for (const auto& setting : s.declare().settings) settings.system[setting.name] = setting.default_value;
  return settings;
}

// The state that a test's restores had to preserve.
struct carried {
  std::size_t waiting = 0, dead_letters = 0, notifications = 0, keys = 0, stopped = 0;
};

class twins {
 public:
  twins(workload s, std::uint64_t seed, carried& out) : workload_(std::move(s)), random_(seed), out_(out) {
    settings_.seed = seed;
    settings_.partitions = static_cast<std::uint16_t>(1 + random_.below(2));
    workload_.configure_system(settings_.system, random_);
    restored_ = start(empty_disks(1));
    for (const auto& w : workload_.opening) ask_at_rest(w);
  }

  void run_round() {
    work_in_trouble();
    part();
    expect_same_rows();
    repeat_granted_requests();
    const auto replayed = original_->replay_dead_letters();
    REQUIRE(restored_->replay_dead_letters() == replayed);
    expect_same_notifications();
    ask_both(false);
    expect_same_rows();
    repeat_other_requests();
    ask_both(true);
    REQUIRE(restored_->totals() == original_->totals());
  }

 private:
  struct request {
    std::string bytes;
    exchange_ptr first;
  };

  std::unique_ptr<running_system> start(disks data) {
    ++settings_.seed;
    return std::make_unique<running_system>(workload_, settings_, std::move(data), age_, random_.one_in(2));
  }

  static void learn(client_knowledge& known, const http::response& r) {
    if (const auto at = location_of(r); !at.empty()) known.made[collection_of(at)].push_back(id_at_end(at));
  }

  void send(const client_operation& w) {
    auto bytes = bytes_of(w, ++known_.asked);
    requests_.push_back({bytes, restored_->send(bytes)});
  }
  void ask_at_rest(const client_operation& w) {
    send(w);
    restored_->advance({});
    learn(known_, requests_.back().first->answer.value());
  }

  void work_in_trouble() {
    if (!workload_.opening.empty()) ask_at_rest(workload_.opening[random_.below(workload_.opening.size())]);
    for (int n = 0; n < 8; ++n) ask_at_rest(workload_.next(random_, known_));
    std::vector<std::string> contexts;
    for (const auto& c : restored_->system().contexts)
      if (c.resource && !c.is_reference_data) contexts.push_back(c.name);
    restored_->sink->answers = [this](const outgoing_notification& n) {
      undelivered_.insert(n.id);
      return delivery_report{random_.one_in(3) ? call_result::kind::failed : call_result::kind::retry};
    };
    const auto first = requests_.size();
    for (int n = 0; n < 12; ++n) {
      if (n == 3 && !random_.one_in(4)) restored_->switch_context(contexts[random_.below(contexts.size())], false);
      if (n == 6 && random_.one_in(2)) restored_->let_throw(contexts[random_.below(contexts.size())]);
      send(workload_.next(random_, known_));
      for (auto steps = random_.below(120); steps > 0; --steps) restored_->take_step(random_);
    }
    for (auto r = first; r < requests_.size(); ++r)
      if (const auto& answer = requests_[r].first->answer) learn(known_, *answer);
  }

  void part() {
    auto data = restored_->stop();
    age_ += restored_->worked;
    for (const auto& d : data) {
      REQUIRE(storage::verify(*d, restored_->system(), quiet).faults == std::vector<std::string>{});
      out_.waiting += d->read()->count(storage::table::outbox);
      out_.dead_letters += d->read()->count(storage::table::deadletters);
    }
    auto made = empty_disks(1 + random_.below(4));
    recovery::restore(storage::data_source(data), storage::data_target(made), restored_->system(), 1 + random_.below(1ULL << 60U), {},
                      quiet);
    original_ = start(std::move(data));
    restored_ = start(std::move(made));
    REQUIRE(restored_->found_stopped == original_->found_stopped);
    out_.stopped += original_->found_stopped.size();
    known_to_original_ = known_;
  }

  void expect_same_rows() {
    for (auto* const twin : {original_.get(), restored_.get()}) twin->advance(milliseconds(300));
    const auto expected = original_->rows(), found = restored_->rows();
    std::vector<std::string> missing, others;
    std::ranges::set_difference(expected, found, std::back_inserter(missing));
    std::ranges::set_difference(found, expected, std::back_inserter(others));
    REQUIRE(others == missing);
  }

  void expect_same_notifications() {
    for (auto* const twin : {original_.get(), restored_.get()}) twin->advance(milliseconds(300));
    REQUIRE(restored_->told() == original_->told());
    out_.notifications += undelivered_.size();
    for (const auto& l : restored_->sink->delivered) undelivered_.erase(l.id);
    REQUIRE(undelivered_ == std::set<std::string>{});
  }

  static bool was_granted(const request& r) { return r.first->answer && r.first->answer->status < 300; }

  void repeat_granted_requests() {
    for (const auto& r : requests_) {
      if (!was_granted(r)) continue;
      CAPTURE(r.bytes);
      const auto expected = original_->ask(r.bytes), found = restored_->ask(r.bytes);
      REQUIRE(found.status == expected.status);
      REQUIRE(found.body == expected.body);
      ++out_.keys;
    }
  }

  // These requests may execute only now, and get different ids in each twin.
  void repeat_other_requests() {
    for (const auto& r : requests_)
      if (!was_granted(r)) expect_same_status(r.bytes, r.bytes);
    std::erase_if(requests_, [](const request& r) { return !was_granted(r); });
  }

  // Requests to each twin use that twin's ids.
  void ask_both(bool may_create) {
    for (int n = 0; n < 16; ++n) {
      known_to_original_.asked = ++known_.asked;
      const auto seed = random_.below(1ULL << 60U);
      rng one(seed), other(seed);
      const auto w = workload_.next(one, known_);
      if (may_create || w.verb != http::method::post)
        expect_same_status(bytes_of(workload_.next(other, known_to_original_), known_.asked), bytes_of(w, known_.asked));
    }
  }

  void expect_same_status(const std::string& to_original, const std::string& to_restored) {
    const auto expected = original_->ask(to_original), found = restored_->ask(to_restored);
    CAPTURE(to_restored, expected.body, found.body);
    REQUIRE(found.status == expected.status);
    learn(known_to_original_, expected);
    learn(known_, found);
  }

  const workload workload_;
  rng random_;
  carried& out_;
  actors::runtime_settings settings_ = settings_for(workload_);
  milliseconds age_{0};
  client_knowledge known_, known_to_original_;
  std::vector<request> requests_;
  std::set<std::string> undelivered_;  // ids of attempted notifications
  std::unique_ptr<running_system> original_, restored_;
};

}  // namespace

TEST_CASE(
    "restored: given a system in the middle of its work, when it is restored into any number of shards, then it behaves as its twin") {
  const auto seeds = testing::seeds(4);
  carried all;
  for (const auto& s : all_workloads())
    for (auto seed = seeds.first; seed <= seeds.second; ++seed) {
      twins both(s, seed, all);
      for (int round = 1; round <= 3; ++round) {
        CAPTURE(s.system, seed, round);
        both.run_round();
      }
    }
  CHECK(std::min({all.waiting, all.dead_letters, all.notifications, all.keys, all.stopped}) > 0);
}

TEST_CASE("restored: given a dead request that its caller has repeated, when they come into different shards, then it is not replayed") {
  const auto hotel = workload_of("hotel");
  const auto start = [&](disks data) {
    return std::make_unique<running_system>(hotel, settings_for(hotel), std::move(data), milliseconds(0), false);
  };
  const auto new_room = bytes_of(hotel.opening.front(), 1);
  auto system = start(empty_disks(1));
  system->let_throw("room");
  system->send(new_room);
  system->advance(milliseconds(500));
  system = start(system->stop());
  REQUIRE(location_of(system->ask(new_room)) == "/rooms/2");

  const auto one = system->stop();
  auto two = empty_disks(2);
  recovery::restore(storage::data_source(one), storage::data_target(two), system->system(), 1, {}, quiet);
  system = start(std::move(two));
  const auto outcomes = system->replay_dead_letters();
  REQUIRE(outcomes.size() == 1);
  CHECK(outcomes.front().ends_with(" is rejected"));
  CHECK(system->totals().at("rooms") == 1);
}

}  // namespace crema::sim::restore_test
