// The leaders of all shards of a system in virtual time. They can be restored into other shards.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "storage/backup/restore/restore.hpp"
#include "tests/actors/stepped_node.hpp"
#include "tests/support/forget_offline.hpp"

namespace crema::testing {

class stepped_shards {
 public:
  stepped_shards(system_declaration system, actors::runtime_settings settings, shard_id shards,
                 std::shared_ptr<service_transport> transport = nullptr)
      : system_(std::move(system)), settings_(std::move(settings)), transport_(std::move(transport)) {
    settings_.partitions = 2;
    start(empty_stores(shards), {});
    run_until_idle();
  }

  /// Optional. Returning true removes the batch from the transport.
  std::function<bool(const actors::message_batch&)> intercepts;
  std::string erasure_list;  ///< for restore()

  stepped_node& operator[](shard_id shard) { return *nodes_.at(shard); }
  shard_id size() const { return static_cast<shard_id>(nodes_.size()); }
  timestamp now() { return nodes_.front()->clock().wall(); }
  const actors::runtime_settings& settings() const { return settings_; }

  /// Handles one actor or transport message, or one commit. Returns false when idle.
  bool step() {
    for (auto& n : nodes_)
      if (n->step()) return true;
    if (message_route_.empty()) return false;
    const auto next = std::move(message_route_.front());
    message_route_.pop_front();
    next();
    return true;
  }
  void run_until_idle() {
    while (step()) {}
  }
  void wait(std::chrono::milliseconds time, std::chrono::milliseconds at_a_time = std::chrono::milliseconds(100)) {
    for (run_until_idle(); time.count() > 0; time -= at_a_time) {
      for (auto& n : nodes_) n->pass_time(at_a_time);
      run_until_idle();
    }
  }
  /// All nodes lose their uncommitted changes, and are down for `time`.
  void crash(std::chrono::milliseconds time = {}) {
    message_route_.clear();
    for (auto& n : nodes_) {
      n->stop();
      n->clock().advance(time);
      n->start();
    }
  }

  /// Restores the committed data. They are verified and served, but no actor has run yet.
  storage::restore_report restore(shard_id shards, const storage::restore_target& upto = {}, const std::vector<std::string>& forget = {}) {
    // As in a backup, so that no shard has records after the cut.
    std::uint64_t end = 0;
    for (auto& n : nodes_) {
      n->crash();
      end = std::max(end, n->shared().journal.durable());
    }
    for (auto& n : nodes_) {
      n->node().skip_to(end);
      n->commit();
    }
    const auto time = now();
    message_route_.clear();
    nodes_.clear();
    auto to = empty_stores(shards);
    const auto report = storage::restore(storage::data_source(stores_), storage::data_target(to), system_, ++restores_, upto, quiet, time);
    if (const auto erasures = storage::erasures_to_restore(storage::data_source(stores_), erasure_list, shards, "secret");
        !erasures.empty())
      storage::restore_erasures(storage::data_target(to), system_, erasures, time);
    if (!forget.empty()) testing::forget_offline(storage::data_target(to), system_, forget);
    start(std::move(to), time);
    verify();
    return report;
  }

  void verify() {
    for (const auto& s : stores_) CHECK(storage::verify(*s, system_, quiet).faults == std::vector<std::string>{});
    if (size() > 1)
      CHECK(storage::verify_across_shards(storage::data_source(stores_), system_, quiet).faults == std::vector<std::string>{});
  }
  std::uint64_t rows_in(storage::table t) {
    std::uint64_t rows = 0;
    for (auto& n : nodes_) rows += n->rows_in(t);
    return rows;
  }
  void check_at_rest() {
    verify();
    CHECK(rows_in(storage::table::outbox) + rows_in(storage::table::timers) == 0);
    for (auto& n : nodes_)
      for (const auto& c : n->shared().contexts) CHECK(c.all_waiting() == 0);
  }
  stepped_node& owning_shard(std::string_view context, std::uint64_t id) {
    return *nodes_[shard_map_->of(system_.context_named(context).index, id)];
  }
  /// The rows of all shards, by number.
  template <record Row>
  std::map<std::uint64_t, Row> rows(std::string_view context) {
    std::map<std::uint64_t, Row> all;
    for (auto& n : nodes_) {
      const auto found = n->node().list({false, system_.context_named(context).index}, {.limit = 10000});
      for (const auto& r : found->rows) all.emplace(r.id, *r.row.template as<Row>());
    }
    return all;
  }

 private:
  using stores = std::vector<std::unique_ptr<storage::store>>;
  static void quiet(const std::string&, std::uint64_t) {}

  static stores empty_stores(shard_id shards) {
    stores all(shards);
    for (auto& s : all) s = storage::make_memory_store();
    return all;
  }

  void start(stores data, timestamp time) {
    stores_ = std::move(data);
    const auto shards = static_cast<shard_id>(stores_.size());
    shard_map_ = std::make_unique<storage::shard_map>([this](shard_id s) -> const storage::store& { return *stores_[s]; }, shards, system_);
    for (shard_id s = 0; s < shards; ++s) {
      settings_.place = {s, shards};
      const std::shared_ptr<storage::store> disk(stores_[s].get(), [](storage::store*) {});
      auto& n = *nodes_.emplace_back(std::make_unique<stepped_node>(system_, settings_, disk));
      n.stop();
      if (time.ms != 0) n.clock().advance(std::chrono::milliseconds(time.ms - n.clock().wall().ms));
      n.transport = transport_;
      n.shard_map = shard_map_.get();
      n.send_to_shard = [this](const actors::message_batch& b) {
        if (intercepts && intercepts(b)) return;
        message_route_.emplace_back([this, b] {
          nodes_[b.to]->node().receive_batch(b, [this](const actors::batch_receipt& r) { nodes_[r.from]->node().receive_receipt(r); });
        });
      };
      n.start();
    }
  }

  const system_declaration system_;
  actors::runtime_settings settings_;
  const std::shared_ptr<service_transport> transport_;
  stores stores_;
  std::unique_ptr<storage::shard_map> shard_map_;
  std::deque<std::function<void()>> message_route_;
  std::vector<std::unique_ptr<stepped_node>> nodes_;
  std::uint64_t restores_ = 0;
};

}  // namespace crema::testing
