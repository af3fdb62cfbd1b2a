#include "tests/sim/backup.hpp"

#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <sstream>

#include "core/base/text/text.hpp"
#include "core/operations/operations.hpp"
#include "recovery/restore/restore.hpp"
#include "recovery/restore/restored_erasures.hpp"
#include "storage/backup/download.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "testkit/sim/cluster/simulated_cluster.hpp"
#include "testkit/sim/simulation.hpp"
#include "tests/sim/cluster_backup.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::sim {

namespace {

using namespace std::chrono_literals;

constexpr std::int64_t backup_clock_speed = 10;

enum class store_fault : std::uint8_t { none, slow, rejects, loses_answers, cuts_listings, lists_late };

struct bucket {
  std::map<std::string, std::pair<std::string, std::uint64_t>> objects;  // with the number of its write
  std::uint64_t writes = 0;
  std::optional<std::uint64_t> stalled_at;  // a write: listings of the first shard end with it, and no other is accepted
  std::uint64_t stalled_listings = 0;       // of all of the first shard
  std::vector<std::string> wrongly_removed;

  // What a restore of that object's shard would read now.
  std::optional<storage::restore_chain> best_chain(const std::string& key) const {
    std::vector<std::string> keys;
    for (const auto& object : objects) keys.push_back(object.first);
    return storage::backup_catalog(keys, shard_folder_of(key)).best_chain();
  }
  static std::string shard_folder_of(const std::string& key) { return key.substr(0, key.find('/', key.find('/') + 1) + 1); }
};

// A process's access to the bucket. `wait` returns false once the process is killed.
class faulty_bucket final : public storage::object_store {
 public:
  faulty_bucket(bucket& all, const store_fault& fault, std::uint64_t seed, std::function<bool(std::chrono::milliseconds)> wait)
      : bucket_(all), fault_(fault), random_(seed), wait_(std::move(wait)) {}

  void put(const std::string& key, std::string bytes) override {
    travel();
    if (bucket_.stalled_at) throw storage::store_rejection("the store is full");
    bucket_.objects[key] = {std::move(bytes), ++bucket_.writes};
    if (strikes(store_fault::loses_answers)) throw std::runtime_error("no answer");
    travel();
  }
  std::string get(const std::string& key) override {
    travel();
    const auto found = bucket_.objects.find(key);
    if (found == bucket_.objects.end()) throw storage::store_rejection(key + " does not exist");
    return found->second.first;
  }
  std::vector<std::string> list(const std::string& folder, const std::string& after) override {
    travel();
    const bool is_stalled = bucket_.stalled_at && folder.find("shard-0/") != std::string::npos;
    const auto listed_writes = is_stalled
                                   ? *bucket_.stalled_at
                                   : bucket_.writes - (strikes(store_fault::lists_late) ? std::min<std::uint64_t>(bucket_.writes, 5) : 0);
    if (bucket_.stalled_at && folder.ends_with("shard-0/") && after.empty()) ++bucket_.stalled_listings;
    std::vector<std::string> keys;
    for (const auto& [key, object] : bucket_.objects)
      if (key.starts_with(folder) && key > after && object.second <= listed_writes) keys.push_back(key);
    if (fault_ == store_fault::cuts_listings && !keys.empty()) omit_rest_of_a_folder(keys);
    travel();
    return keys;
  }
  void remove(const std::string& key) override {
    travel();
    if (const auto needed = key.find(storage::bases_folder) == std::string::npos ? std::nullopt : bucket_.best_chain(key))
      for (const auto& part : needed->part_keys)
        if (key.ends_with(part.second)) bucket_.wrongly_removed.push_back(key);
    bucket_.objects.erase(key);
  }

 private:
  void omit_rest_of_a_folder(std::vector<std::string>& keys) {
    const auto first = keys[random_.below(keys.size())];
    const auto folder = random_.one_in(2) ? std::string() : first.substr(0, first.rfind('/') + 1);
    std::erase_if(keys, [&](const std::string& key) { return key >= first && key.starts_with(folder); });
  }
  bool strikes(store_fault kind) { return fault_ == kind && random_.one_in(2); }
  void travel() {
    if (!wait_(moment * (strikes(store_fault::slow) ? random_.below(100) : 0))) throw storage::store_rejection("the process has ended");
    if (strikes(store_fault::rejects)) throw std::runtime_error("slow down");
  }

  bucket& bucket_;
  const store_fault& fault_;
  testing::rng random_;
  const std::function<bool(std::chrono::milliseconds)> wait_;
};

class backup_check {
 public:
  backup_check(std::uint64_t seed, backup_run& out)
      : random_(seed), shards_(seed % 2 == 0 ? 1 : 3), out_(out), cluster_(plan(), out.found) {}

  void run() {
    constexpr int rounds = 8;
    cluster_.calm();
    await("the first backup", [&] { return backup_.restorable_until_ms() > 0; });
    for (int round = 0; round < rounds && out_.found.none(); ++round) {
      is_open_ = !random_.one_in(4);
      fault_ = static_cast<store_fault>(random_.below(6));
      live(moment * random_.below(100));
      maintain();
      live(moment * random_.below(400));
      if (random_.one_in(3)) skipped_ms_ += std::chrono::milliseconds(1h).count();
      check_restore();
    }
    is_open_ = false;
    fault_ = store_fault::none;
    if (random_.one_in(2)) replace_leader_after_a_base_backup();
    skipped_ms_ += std::chrono::milliseconds(1h).count();  // ends each back-off
    await("rest", [&] { return !cluster_.has_work() && cluster_.why_not_converged().empty(); });
    await("a complete backup", [this, now_ms = clock_ms()] { return backup_.restorable_until_ms() > now_ms; });
    check_restore();
    run_second_writer();
    check_restore();
    fault_ = store_fault::cuts_listings;
    faulty_bucket objects(bucket_, fault_, random_.below(simulated_cluster::never), [](auto) { return true; });
    try {
      storage::find_backup(objects);
      out_.found.add("a listing that was cut short is accepted");
    } catch (const storage::store_rejection&) {}
  }

 private:
  using machine = simulated_cluster::machine;
  struct customer {
    exchange_ptr order;
    std::optional<std::int64_t> ordered_ms = {}, erased_ms = {};
    bool may_be_erased = false;
  };

  simulated_cluster::plan plan() {
    simulated_cluster::plan p{system_, {}, random_.below(simulated_cluster::never), 3, shards_};
    for (const auto& setting : system_->settings) p.actors.system[setting.name] = setting.default_value;
    p.actors.partitions = 1;
    p.before_start = [this](machine& m, cluster::node_dependencies& parts) {
      backup_.before_start(m, parts);
      compared_[m.index].assign(shards_, 0);
    };
    return p;
  }
  static system_declaration without_placements() {
    auto system = workload_of("cafeteria").declare();
    remove_placements(system);
    return system;
  }

  std::int64_t clock_ms() const {
    return 1 + backup_clock_speed * static_cast<std::int64_t>(cluster_.now()) * moment.count() + skipped_ms_;
  }

  // Readiness needs only one shard.
  bool votes_everywhere(const machine& m) const {
    for (shard_id shard = 0; shard < shards_; ++shard)
      if (!m.is_up() || !m.member->host(shard).takes_requests()) return false;
    return true;
  }

  void maintain() {
    auto& machines = cluster_.machines();
    auto& m = machines[random_.below(machines.size())];
    if (!m.is_up()) return;
    switch (random_.below(6)) {
      case 0: return cluster_.kill(m);
      case 1: return m.stopping.valid() ? void() : simulated_cluster::stop(m);
      case 2:
        await("all replicas", [&] { return std::ranges::all_of(machines, [this](auto& one) { return votes_everywhere(one); }); });
        cluster_.kill(m);
        return (void)std::filesystem::remove_all(cluster_.directory_of(m));
      case 3: return machines.size() < 4 ? cluster_.add_machine(name_of_node(3)).clock().jump(moment * cluster_.now()) : void();
      case 4:
        for (auto& one : machines) cluster_.kill(one);
        return;
      default: return erase_a_customer(m);
    }
  }

  // The next leader's listings show that base backup, but not the batch that names it.
  void replace_leader_after_a_base_backup() {
    const auto first_shard = bucket::shard_folder_of(bucket_.objects.begin()->first);
    skipped_ms_ += std::chrono::milliseconds(1h).count();
    await("another base backup", [&, since_ms = static_cast<std::uint64_t>(clock_ms())] {
      const auto chain = bucket_.best_chain(first_shard);
      return chain && chain->base.at_ms >= since_ms;
    });
    bucket_.stalled_at = bucket_.objects.at(first_shard + bucket_.best_chain(first_shard)->part_keys.rbegin()->second).second;
    for (auto& m : cluster_.machines())
      if (m.is_up()) cluster_.kill(m);
    skipped_ms_ += std::chrono::milliseconds(1h).count();
    await("an expiry by the next leader", [&] { return bucket_.stalled_listings > 0; });
    live(20 * moment);
    bucket_.stalled_at.reset();
  }

  // Starts the backup of a copy of shard 0, or of a restore of it, beside the cluster. The cluster may be idle. Afterwards, the operator
  // removes what the second writer has left, which must not include a commit.
  void run_second_writer() {
    constexpr std::uint64_t writer_id = 0x5ec0d, seconds = 40;
    const tests::temporary_directory work(testing::scratch_root());
    const auto healthy = store_fault::none;
    faulty_bucket objects(bucket_, healthy, 0, [](auto) { return true; });
    const auto original = storage::find_backup(objects).value();
    auto options = simulated_cluster::store_options();
    storage::download_backup(objects, original, work.path / "copy", {.store = options, .cache = work.path / "cache", .only_shard = 0});
    const auto directory = work.path / "copy" / storage::name_of_shard(0);
    options.log.recent_commits = std::make_shared<storage::commit_buffer>(1U << 20U);
    const auto data = storage::open_node_store(directory, options);
    const bool is_copy = random_.one_in(2);
    const auto timeline = is_copy ? original.folder().substr(0, original.folder().size() - 1) : std::string(16, 'f');
    storage::backup_writer second({objects, "", timeline, 0, *data, *options.log.recent_commits, directory, options,
                                   [this] { return random_.below(simulated_cluster::never); }, writer_id});
    is_open_ = random_.one_in(2);
    std::string error;
    for (std::uint64_t passed = 0; passed < seconds; ++passed, live(1000ms / backup_clock_speed)) try {
        const auto tx = data->write();
        tx->put(storage::table::meta, "test order", std::to_string(passed));
        tx->commit();
        second.send_commits(static_cast<std::uint64_t>(clock_ms()));
      } catch (const storage::storage_error& e) { error = e.what(); }
    is_open_ = false;
    out_.found.expect(!error.empty(), "a second writer reports no error");
    std::erase_if(bucket_.objects, [&](const auto& object) {
      const bool is_left = object.first.find(to_hex(storage::number_key(writer_id))) != std::string::npos;
      out_.found.expect(!is_left || object.first.find(storage::conflicts_folder) != std::string::npos, "a second writer has stored ",
                        object.first);
      return is_left;
    });
    await("a complete backup after a second writer", [this, now_ms = clock_ms()] { return backup_.restorable_until_ms() > now_ms; });
  }

  static std::string phone_of(std::size_t customer) { return "010" + std::to_string(70'000'000 + customer); }

  void place_order(machine& m) {
    const auto body = R"({"productName":"coffee","qty":1,"amt":10,"phoneNumber":")" + phone_of(customers_.size()) + "\"}";
    customers_.push_back({m.http->send("POST /orders HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: " +
                                       std::to_string(body.size()) + "\r\n\r\n" + body)});
  }
  void erase_a_customer(machine& m) {
    const auto found = std::ranges::find_if(customers_, [](const customer& c) { return c.ordered_ms && !c.may_be_erased; });
    if (found == customers_.end()) return;
    found->may_be_erased = true;
    const auto number = static_cast<std::size_t>(found - customers_.begin());
    m.member->facade().shard(0).run(operations::forget{{"phoneNumber=" + phone_of(number)}, false}, [this, number](const auto& accepted) {
      if (accepted) {
        customers_[number].erased_ms = clock_ms();
        ++out_.erasures;
      }
    });
  }

  void live(std::chrono::milliseconds time) {
    constexpr std::uint64_t order_one_in = 15, commit_one_in = 100;
    auto& machines = cluster_.machines();
    for (auto left = time / moment; left > 0; --left) {
      if (auto& m = machines[random_.below(machines.size())]; is_open_ && m.runs() && random_.one_in(order_one_in)) place_order(m);
      while (cluster_.take_step(random_, commit_one_in)) {}
      cluster_.run_briefly();
      backup_.follow(cluster_);
      for (auto& m : machines)
        if (m.is_up()) compare_commits(m);
      for (auto& c : customers_)
        if (!c.ordered_ms && c.order->answer && c.order->answer->status == 201) {
          c.ordered_ms = clock_ms();
          ++out_.orders;
        }
    }
  }
  void await(const std::string& what, const std::function<bool()>& is_there) {
    for (auto left = 1min / (5 * moment); !is_there(); live(5 * moment))
      if (--left == 0) throw std::runtime_error("a minute has passed without " + what + ". " + cluster_.why_not_converged() + errors());
  }
  std::string errors() {
    auto all = backup_.errors(cluster_);
    for (auto& m : cluster_.machines())
      if (m.is_up()) all += " " + m.name + ": " + m.member->facade().cluster_status().at("problems").dump();
    return all;
  }

  void compare_commits(const machine& m) {
    for (shard_id shard = 0; shard < shards_; ++shard) {
      auto& commits = backup_.commits_of(m, shard);
      auto& index = compared_[m.index][shard];
      index = std::max(index, commits.held().start);
      for (const auto& commit : commits.after(index, 1U << 30U).value_or(storage::commit_buffer::write_sets())) {
        const auto digest = storage::checksum(*commit, 0);
        const auto first = digests_.try_emplace({shard, ++index}, digest).first->second;
        out_.found.expect(first == digest, m.name, " has another commit ", index, " in shard ", shard);
      }
    }
  }

  void check_restore() {
    ++out_.restores;
    for (const auto& key : std::exchange(bucket_.wrongly_removed, {})) out_.found.add("removed, while a restore needs it: ", key);
    const tests::temporary_directory work(testing::scratch_root());
    const auto healthy = store_fault::none;
    faulty_bucket objects(bucket_, healthy, 0, [](auto) { return true; });
    const auto timeline = storage::find_backup(objects);
    if (!timeline) throw std::runtime_error("there is no backup");
    auto options = simulated_cluster::store_options();
    storage::download_backup(objects, *timeline, work.path / "backup", {options, {}, work.path / "cache"});

    options.state.read_only = true;
    const storage::shard_set backup(work.path / "backup");
    std::vector<std::unique_ptr<storage::store>> from, to;
    std::ostringstream erasure_lists;
    for (const auto& directory : backup.directories()) {
      from.push_back(backup.open_source(from.size(), options));
      to.push_back(storage::make_memory_store());
      erasure_lists << std::string(std::istreambuf_iterator<char>(std::ifstream(directory / storage::erasure_list_file_name).rdbuf()), {});
    }
    const storage::job_options quietly = [](const std::string&, std::uint64_t) {};
    storage::data_source source(from);
    source.cut = storage::choose_cut(source, *system_);
    const storage::data_target restored(to);
    const auto report = recovery::restore(source, restored, *system_, 1, {}, quietly);
    const auto erasures = recovery::erasures_to_restore(source, erasure_lists.str(), shards_, "secret");
    for (const auto& s : to)
      for (const auto& fault : storage::verify(*s, *system_, quietly).faults) out_.found.add("in restored data: ", fault);
    if (shards_ > 1 && report.inconsistent.empty())
      for (const auto& fault : storage::verify_across_shards(storage::data_source(to), *system_, quietly).faults)
        out_.found.add("in restored data: ", fault);
    check_customers(restored, erasures);
  }

  // A person counts as erased if the node that serves the data has still to do it.
  void check_customers(const storage::data_target& restored, const storage::erasures_by_id& erasures) {
    const auto types = system_->catalog();
    const auto unfinished = recovery::restore_erasures(restored, *system_, erasures, {1});
    std::string orders;
    for (const auto* const s : restored)
      storage::journal_follower(types).for_each(*s->read(), [&](const storage::record_ptr& r) {
        for (const auto& e : r->events)
          if (e.type().name == "Ordered") encode_value(e, orders);
      });
    std::size_t erased = 0;
    for (std::size_t number = 0; number < customers_.size(); ++number) {
      const auto& c = customers_[number];
      const bool is_there = orders.find(phone_of(number)) != std::string::npos;
      if (c.ordered_ms && *c.ordered_ms < backup_.restorable_until_ms() && !c.may_be_erased)
        out_.found.expect(is_there, "the order of customer ", number, " is not restored");
      if (!c.erased_ms || *c.erased_ms >= backup_.restorable_until_ms()) continue;
      ++erased;
      out_.found.expect(!is_there || unfinished > 0, "customer ", number, " was erased, and is restored");
    }
    out_.found.expect(erasures.size() >= erased, "of ", erased, " erasures, ", erasures.size(), " are restored");
  }

  testing::rng random_;
  const shard_id shards_;
  backup_run& out_;
  const std::shared_ptr<const system_declaration> system_ = std::make_shared<const system_declaration>(without_placements());
  bucket bucket_;
  store_fault fault_ = store_fault::none;
  bool is_open_ = true;
  std::int64_t skipped_ms_ = 0;
  std::deque<customer> customers_;
  std::map<std::pair<shard_id, std::uint64_t>, std::uint64_t> digests_;
  std::map<std::size_t, std::vector<std::uint64_t>> compared_;  // by machine and shard: a log index
  cluster_backup backup_{{[this](process& life) {
                            return std::make_unique<faulty_bucket>(bucket_, fault_, life.random(),
                                                                   std::bind_front(sleep_in, std::ref(life)));
                          },
                          std::bind_front(&backup_check::clock_ms, this), backup_clock_speed}};
  simulated_cluster cluster_;  // last: its tasks use the above
};

}  // namespace

void run_backup(std::uint64_t seed, backup_run& out) try { backup_check(seed, out).run(); } catch (const std::runtime_error& e) {
  out.found.add(e.what());
}

}  // namespace crema::sim
