#include "tests/actors/stepped_shards.hpp"

#include "actors/supervision/services.hpp"
#include "core/declaration/microservices.hpp"
#include "tests/support/forget_offline.hpp"

namespace crema::testing {

stepped_shards::stepped_shards(system_declaration system, actors::runtime_settings settings, layout in,
                               std::shared_ptr<service_transport> transport)
    : system_(std::move(system)), settings_(std::move(settings)), transport_(std::move(transport)) {
  settings_.partitions = 2;
  if (in.is_split) split_into_microservices(system_, {});
  start(empty_stores(total_shards(system_, in.shards)), {});
  run_until_idle();
}

bool stepped_shards::step() {
  for (shard_id shard = 0; shard < size(); ++shard)
    if (!killed_.contains(shard) && nodes_[shard]->step()) return true;
  if (message_route_.empty()) return false;
  const auto next = std::move(message_route_.front());
  message_route_.pop_front();
  deliver(next);
  return true;
}

void stepped_shards::run_until_idle() {
  while (step()) {}
}

void stepped_shards::wait(std::chrono::milliseconds time, std::chrono::milliseconds at_a_time) {
  for (run_until_idle(); time.count() > 0; time -= at_a_time) {
    for (auto& n : nodes_) n->pass_time(at_a_time);
    run_until_idle();
  }
}

void stepped_shards::crash(std::chrono::milliseconds time) {
  message_route_.clear();
  for (auto& n : nodes_) {
    n->stop();
    n->clock().advance(time);
    n->start();
  }
}

void stepped_shards::kill(shard_id shard) {
  nodes_.at(shard)->stop();
  killed_.insert(shard);
  for (auto& n : nodes_) n->set_ended(shard, true);
}

void stepped_shards::restart(shard_id shard) {
  for (auto& n : nodes_) n->set_ended(shard, false);
  killed_.erase(shard);
  nodes_.at(shard)->start();
}

void stepped_shards::restart_with(system_declaration system) {
  const auto time = now();
  message_route_.clear();
  nodes_.clear();
  if (!system_.microservices.empty()) split_into_microservices(system, {});
  system_ = std::move(system);
  start(std::exchange(stores_, {}), time);
}

recovery::restore_report stepped_shards::restore(shard_id shards, const recovery::restore_target& upto,
                                                 const std::vector<std::string>& forget, std::optional<timestamp> dated) {
  for (auto& n : nodes_) n->crash();
  const auto time = now();
  message_route_.clear();
  nodes_.clear();
  auto to = empty_stores(shards);
  const auto report =
      recovery::restore(storage::data_source(stores_), storage::data_target(to), system_, ++restores_, upto, quiet, dated.value_or(time));
  if (const auto erasures = recovery::erasures_to_restore(storage::data_source(stores_), erasure_list, shards, "secret"); !erasures.empty())
    recovery::restore_erasures(storage::data_target(to), system_, erasures, time);
  if (!forget.empty()) testing::forget_offline(storage::data_target(to), system_, forget);
  start(std::move(to), time);
  verify();
  return report;
}

void stepped_shards::verify() {
  for (const auto& s : stores_) CHECK(storage::verify(*s, system_, quiet).faults == std::vector<std::string>{});
  if (size() > 1) CHECK(storage::verify_across_shards(storage::data_source(stores_), system_, quiet).faults == std::vector<std::string>{});
}

std::uint64_t stepped_shards::rows_in(storage::table t) {
  std::uint64_t rows = 0;
  for (auto& n : nodes_) rows += n->rows_in(t);
  return rows;
}

void stepped_shards::check_at_rest() {
  verify();
  CHECK(rows_in(storage::table::outbox) + rows_in(storage::table::timers) == 0);
  for (auto& n : nodes_)
    for (const auto& c : n->shared().contexts) CHECK(c.all_waiting() == 0);
}

stepped_node& stepped_shards::shard_of(std::string_view context, std::uint64_t home) {
  return *nodes_[system_.context_named(context).microservice.shards(size()).of(home)];
}

stepped_node& stepped_shards::owning_shard(std::string_view context, std::uint64_t id) {
  return *nodes_[shard_map_->of(system_.context_named(context).index, id)];
}

stepped_shards::stores stepped_shards::empty_stores(shard_id shards) {
  stores all(shards);
  for (auto& s : all) s = storage::make_memory_store();
  return all;
}

void stepped_shards::start(stores data, timestamp time) {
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
    n.connect([this](const shard_message& m) {
      if (!intercepts || !intercepts(m)) message_route_.push_back(m);
    });
    n.start();
  }
}

}  // namespace crema::testing
