#include "testkit/local_shards.hpp"

#include <algorithm>
#include <functional>

namespace crema::testing {

local_shards::local_shards(system_declaration system, actors::runtime_settings settings, shard_id count)
    : sort_rows_max_(settings.sort_rows_max) {
  const auto shared = std::make_shared<const system_declaration>(std::move(system));
  for (shard_id shard = 0; shard < count; ++shard) {
    settings.place = {shard, count};
    auto& n = nodes_.emplace_back(shared, settings, nullptr);
    if (count > 1) n.connect(std::bind_front(&local_shards::send, this));
    // Each shard gets its own seed, because the seed determines the random id of the shard's journal history (its timeline), which must
    // differ between shards.
    ++settings.seed;
  }
}

void local_shards::start(const std::vector<std::shared_ptr<storage::store>>& stores, std::uint64_t seed) {
  stop();
  for (shard_id shard = 0; shard < count(); ++shard) nodes_[shard].replace_store(stores[shard]);
  if (count() == 1) return nodes_.front().start();
  shard_map_.emplace([this](shard_id shard) -> const storage::store& { return *nodes_[shard].disk(); }, count(), system());
  for (auto& n : nodes_) {
    n.shard_map = &*shard_map_;
    n.start();
  }
  make_router(seed);
}

void local_shards::end_outage() {
  router_.reset();
  for (auto shard = down_.first; shard < down_.end(); ++shard) nodes_[shard].crash();
  set_down({0, 0});
  make_router(static_cast<std::uint64_t>(clock().steady_ms()));
}

void local_shards::make_router(std::uint64_t seed) {
  std::vector<shard_facade*> facades;
  for (auto& n : nodes_) facades.push_back(&n.node());
  router_.emplace(cluster::shard_router::parts{facades, sort_rows_max_, seed, &*shard_map_});
}

void local_shards::load_shard_map() {
  if (shard_map_) shard_map_->load_list(storage::shard_map::list_old(*nodes_.back().disk()->read(), system()));
}

void local_shards::stop() {
  for (auto& n : nodes_) n.stop();
  in_flight_.clear();
  router_.reset();
}

std::vector<virtual_node*> local_shards::all() {
  std::vector<virtual_node*> each;
  each.reserve(nodes_.size());
  for (auto& n : nodes_) each.push_back(&n);
  return each;
}

void local_shards::set_down(shard_range shards) {
  down_ = shards;
  for (auto& n : nodes_)
    for (shard_id other = 0; n.requests() != nullptr && other < count(); ++other) {
      n.set_down(other, down_.contains(other));
      n.set_ended(other, down_.contains(other));  // a shard that is down does not run, and end_outage() restarts it
    }
}

void local_shards::send(const shard_message& m) {
  if (!down_.contains(m.from()) && !down_.contains(m.to())) in_flight_.push_back(m);
}

void local_shards::deliver_messages() {
  for (const auto& m : std::exchange(in_flight_, {})) nodes_[m.to()].receive(m);
}

void local_shards::run_until_idle() {
  const auto run_each = [this] {
    for (shard_id shard = 0; shard < count(); ++shard)
      if (!down_.contains(shard)) nodes_[shard].run_until_idle();
  };
  for (run_each(); has_messages_in_flight(); run_each()) deliver_messages();
}

void local_shards::pass_time(std::chrono::milliseconds d) {
  for (auto& n : nodes_) n.pass_time(d);
}

void local_shards::align_sequences() {
  std::uint64_t furthest = 0;
  for (auto& n : nodes_) {
    while (n.commit()) {}
    furthest = std::max(furthest, n.node().next_offset());
  }
  for (auto& n : nodes_)
    for (n.skip_to(furthest); n.commit();) {}
}

}  // namespace crema::testing
