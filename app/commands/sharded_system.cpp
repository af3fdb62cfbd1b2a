// One system as a node of a cluster serves it whose data are in several shards: replicas of some or all, and the actors of those
// that it leads.
#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <iterator>
#include <optional>
#include <stdexcept>
#include <thread>

#include "actors/runtime/reference_data.hpp"
#include "app/commands/clustered_system.hpp"
#include "base/process/process.hpp"
#include "base/telemetry/log.hpp"
#include "base/telemetry/metrics.hpp"
#include "cluster/door/sharded_door.hpp"
#include "cluster/links/links.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/directory/durable_file.hpp"

namespace crema::commands {

namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

constexpr auto spread_every = 2s;
constexpr auto cut_limit = 10s;
constexpr auto learn_again_after = 100ms;
constexpr auto keep_up_every = 20ms;  // an event is told so much later where other shards have nothing to tell

class sharded_system final : public deployment {
 public:
  sharded_system(const clustered_system::parts& p, const std::function<std::shared_ptr<view_copy>(shard_place)>& make_copy)
      : lock_((storage::make_private_directories(p.directory), p.directory)) {
    const auto& system = *p.node.system;
    const auto shards = p.cluster.shards;
    if (const auto why = system.why_not_in_shards(); !why.empty()) throw std::invalid_argument("cluster.shards: " + why);
    const auto name = p.cluster.name + " with " + std::to_string(shards) + " shards";  // a node with another number is refused
    const cluster::link_owner owner{name, system.name, p.cluster.node, p.directory / "arriving"};
    links_ = std::make_shared<cluster::shared_links>(p.cluster.links, owner, shards);
    homes_ = std::make_unique<storage::homes>([this](shard_id s) -> const storage::store& { return shards_[s].reader(); }, shards,
                                              system.contexts.size());
    std::vector<front_door*> doors;
    for (shard_id shard = 0; shard < shards; ++shard) {
      auto of_shard = p;
      of_shard.cluster.name = name;
      of_shard.directory = p.directory / storage::name_of_shard(shard);
      of_shard.runtime.place = {shard, shards};
      of_shard.store.log.new_log_id = process::random_number();
      of_shard.node.metrics = &metrics_.emplace_back(*p.node.metrics, telemetry::labels{{"shard", std::to_string(shard)}});
      of_shard.node.read = [this](collection_ref from, std::uint64_t id, auto done) { door_->fetch(from, id, std::move(done)); };
      of_shard.node.read_references = [this, shard](auto done) { read_references(shard, std::move(done)); };
      of_shard.node.send_to_shard = [this](const actors::message_batch& b) { shards_[b.to].bring(b); };
      of_shard.node.homes = homes_.get();
      of_shard.node.copy = make_copy({shard, shards});
      of_shard.on_receipt = [this](const actors::batch_receipt& r) {
        if (const auto node = r.from < shards_.size() ? shards_[r.from].leading() : nullptr) node->take_receipt(r);
      };
      of_shard.connect = [links = links_, shard](cluster::link_events events) { return links->open(shard, std::move(events)); };
      doors.push_back(&shards_.emplace_back(std::move(of_shard)).door());
    }
    door_ = std::make_unique<cluster::sharded_door>(cluster::sharded_door::parts{
        std::move(doors), p.runtime.sort_rows_max, process::random_number(), homes_.get(), [this](auto go) { await_cut(std::move(go)); },
        [this](auto go) { outlast_leases(std::move(go)); }, p.cluster.replicas != 0});
  }
  ~sharded_system() override { stop(); }

  front_door& door() noexcept override { return *door_; }

  std::vector<feed_source*> feeds() override {
    std::vector<feed_source*> all;
    for (auto& s : shards_) all.push_back(s.feeds().front());
    return all;
  }

  void start() override {
    for (auto& s : shards_) s.start();
    for (auto* const shard : door_->shards()) wakes_.push_back(shard->subscribe([this] { wake_after([] {}); }));
    thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
    // Also where this node has every shard: a leader with another setting may take one away.
    learning_ = std::jthread([this](const std::stop_token& stop) { learn_homes(stop); });
  }

  void stop() override {
    thread_ = {};
    wakes_.clear();
    learning_.request_stop();
    for (auto& s : shards_) s.stop();
    learning_ = {};
  }

  void cancel_backups() override {
    for (auto& s : shards_) s.cancel_backups();
  }

  void reload_certificates() override {
    for (auto& s : shards_) s.reload_certificates();
  }

 private:
  struct cut {
    std::uint64_t offset = 0;
    steady_clock::time_point until;
    std::function<void(std::optional<rejection>)> go;
  };

  // Makes the change under the lock, and has the thread look at it.
  void wake_after(const auto& change) {
    {
      const std::lock_guard lock(mutex_);
      change();
      is_behind_ = true;
    }
    woken_.notify_one();
  }

  void run(const std::stop_token& stop) {
    auto spread_at = steady_clock::now() + spread_every;
    while (!stop.stop_requested()) {
      {
        std::unique_lock lock(mutex_);
        woken_.wait_until(lock, stop, spread_at, [this] { return is_behind_; });
        if (is_behind_) woken_.wait_for(lock, stop, keep_up_every, [] { return false; });
        is_behind_ = false;
      }
      keep_up();
      look_at_cuts();
      release_answers();
      if (steady_clock::now() < spread_at) continue;
      for (auto& s : shards_) s.spread_lead();
      spread_at = steady_clock::now() + spread_every;
    }
  }

  std::uint64_t furthest_offset() {
    std::uint64_t furthest = 0;
    for (auto& s : shards_) furthest = std::max(furthest, s.door().next_offset());
    return furthest;
  }

  // A shard without events of its own lets those of the others through.
  void keep_up() {
    const auto furthest = furthest_offset();
    for (auto& s : shards_)
      if (const auto node = s.leading()) node->skip_to(furthest);
  }

  // Once every shard here has come as far as the furthest is now, what lies before that is one moment of all.
  void await_cut(std::function<void(std::optional<rejection>)> go) {
    door_->await_linearizable([this, go = std::move(go)](std::optional<rejection> why) {
      if (why) return go(std::move(why));
      const auto furthest = furthest_offset();
      wake_after([&] { cuts_.push_back({furthest, steady_clock::now() + cut_limit, go}); });
    });
  }

  void look_at_cuts() {
    const auto now = steady_clock::now();
    const auto has_come = [this](const cut& c) {
      return std::ranges::all_of(shards_, [&](auto& s) { return s.door().next_offset() >= c.offset; });
    };
    std::vector<cut> over;
    {
      const std::lock_guard lock(mutex_);
      const auto open = std::partition(cuts_.begin(), cuts_.end(), [&](const cut& c) { return !has_come(c) && now < c.until; });
      over.assign(std::make_move_iterator(open), std::make_move_iterator(cuts_.end()));
      cuts_.erase(open, cuts_.end());
      is_behind_ = is_behind_ || !cuts_.empty();
    }
    const auto too_late = [] {
      return rejection{rejection_kind::stopped, "A shard has no leader, so no moment of all is known; ask again.", {}, 1000};
    };
    for (const auto& c : over) c.go(now < c.until ? std::nullopt : std::optional(too_late()));
  }

  void outlast_leases(std::function<void()> go) {
    constexpr auto longest = actors::reference_data::lease * 11 / 10;  // another node's clock may run slower
    wake_after([&] { held_answers_.emplace_back(steady_clock::now() + longest, std::move(go)); });
  }

  void release_answers() {
    std::vector<std::function<void()>> due;
    {
      const std::lock_guard lock(mutex_);
      for (; !held_answers_.empty() && held_answers_.front().first <= steady_clock::now(); held_answers_.pop_front())
        due.push_back(std::move(held_answers_.front().second));
      is_behind_ = is_behind_ || !held_answers_.empty();
    }
    for (const auto& go : due) go();
  }

  // Each try begins with another shard, as one that answers is enough where no number is old.
  void learn_homes(const std::stop_token& stop) {
    for (shard_id first = 0; !stop.stop_requested(); first = (first + 1) % static_cast<shard_id>(shards_.size())) {
      try {
        return homes_->learn(first, [this](shard_id s) { return shards_[s].reader().old_numbers(); });
      } catch (const query_refused&) {  // no shard has a leader yet, as readiness and the status say
      } catch (const std::exception& e) {
        telemetry::log(telemetry::level::error, "a shard's old numbers cannot be read", {{"what", e.what()}});
      }
      std::mutex nothing;
      std::unique_lock lock(nothing);
      std::condition_variable_any().wait_for(lock, stop, learn_again_after, [] { return false; });
    }
  }

  void read_references(shard_id but, std::function<void(result<actors::reference_data::tables>)> done) {
    struct gathering {
      std::mutex mutex;
      std::size_t open = 0;
      result<actors::reference_data::tables> all{actors::reference_data::tables()};
    };
    const auto so_far = std::make_shared<gathering>();
    so_far->open = shards_.size() - 1;
    for (shard_id shard = 0; shard < shards_.size(); ++shard) {
      if (shard == but) continue;
      shards_[shard].reader().fetch_references([so_far, done](result<actors::reference_data::tables> part) {
        std::unique_lock lock(so_far->mutex);
        if (!part)
          so_far->all = std::move(part);
        else if (so_far->all)
          actors::reference_data::add(*so_far->all, *part);
        if (--so_far->open > 0) return;
        lock.unlock();
        done(std::move(so_far->all));
      });
    }
  }

  const storage::directory_lock lock_;      // of all shards' directories; its file names this process
  std::deque<telemetry::metrics> metrics_;  // by shard
  std::shared_ptr<cluster::shared_links> links_;
  std::deque<clustered_system> shards_;
  std::unique_ptr<storage::homes> homes_;
  std::unique_ptr<cluster::sharded_door> door_;
  std::mutex mutex_;
  std::condition_variable_any woken_;
  bool is_behind_ = false;  // an event came: shards that have none may hold it back
  std::vector<cut> cuts_;   // for which somebody waits
  std::deque<std::pair<steady_clock::time_point, std::function<void()>>> held_answers_;  // until then; in order
  std::vector<std::unique_ptr<subscription>> wakes_;
  std::jthread thread_, learning_;
};

}  // namespace

std::unique_ptr<deployment> make_sharded_system(const clustered_system::parts& p,
                                                const std::function<std::shared_ptr<view_copy>(shard_place)>& make_copy) {
  return std::make_unique<sharded_system>(p, make_copy);
}

}  // namespace crema::commands
