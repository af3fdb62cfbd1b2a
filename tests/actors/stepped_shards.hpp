// The leaders of all shards of a system in virtual time. They can be restored into other shards.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "recovery/restore/restore.hpp"
#include "tests/actors/stepped_node.hpp"

namespace crema::testing {

struct layout {
  layout(shard_id count, bool splits = false) : shards(count), is_split(splits) {}  // NOLINT(google-explicit-constructor)
  shard_id shards;                                                                  ///< of each microservice
  bool is_split;                                                                    ///< each context is a microservice
};
/// For GENERATE: one process, several shards, and microservices.
inline auto layouts() { return Catch::Generators::values<layout>({{1}, {2}, {1, true}, {2, true}}); }

class stepped_shards {
 public:
  stepped_shards(system_declaration system, actors::runtime_settings settings, layout in,
                 std::shared_ptr<service_transport> transport = nullptr);

  /// Optional. Returning true removes the message from the transport.
  std::function<bool(const shard_message&)> intercepts;
  std::string erasure_list;  ///< for restore()

  stepped_node& operator[](shard_id shard) { return *nodes_.at(shard); }
  shard_id size() const { return static_cast<shard_id>(nodes_.size()); }
  timestamp now() { return nodes_.front()->clock().wall(); }
  const actors::runtime_settings& settings() const { return settings_; }

  /// For a message that was intercepted: it arrives now.
  void deliver(const shard_message& m) { nodes_.at(m.to())->receive(m); }
  /// Handles one actor or transport message, or one commit. Returns false when idle.
  bool step();
  void run_until_idle();
  void wait(std::chrono::milliseconds time, std::chrono::milliseconds at_a_time = std::chrono::milliseconds(100));
  /// All nodes lose their uncommitted changes, and are down for `time`.
  void crash(std::chrono::milliseconds time = {});

  /// Kills the process of one shard. The other shards have the proof that it has ended, until restart().
  void kill(shard_id shard);
  void restart(shard_id shard);

  /// Starts another version of the system on the committed data. No actor has run yet.
  void restart_with(system_declaration system);
  /// Restores the committed data. They are verified and served, but no actor has run yet.
  recovery::restore_report restore(shard_id shards, const recovery::restore_target& upto = {}, const std::vector<std::string>& forget = {},
                                   std::optional<timestamp> dated = {});

  void verify();
  std::uint64_t rows_in(storage::table t);
  void check_at_rest();
  /// The shard of a context that has this home (crema/placement.hpp).
  stepped_node& shard_of(std::string_view context, std::uint64_t home = 0);
  stepped_node& owning_shard(std::string_view context, std::uint64_t id);
  /// The rows of all shards, by id.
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

  static stores empty_stores(shard_id shards);

  void start(stores data, timestamp time);

  system_declaration system_;
  actors::runtime_settings settings_;
  const std::shared_ptr<service_transport> transport_;
  stores stores_;
  std::unique_ptr<storage::shard_map> shard_map_;
  std::deque<shard_message> message_route_;
  std::vector<std::unique_ptr<stepped_node>> nodes_;
  std::set<shard_id> killed_;
  std::uint64_t restores_ = 0;
};

}  // namespace crema::testing
