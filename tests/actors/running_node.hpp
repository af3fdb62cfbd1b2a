// A real node, with its own threads and with LMDB on disk.
#pragma once

#include <algorithm>
#include <catch2/catch.hpp>
#include <future>
#include <thread>

#include "actors/shard.hpp"
#include "actors/supervision/services.hpp"
#include "core/operations/operations.hpp"
#include "storage/node_store.hpp"

namespace crema::testing {

inline constexpr std::chrono::seconds patience{60};

class silent_sink final : public notification_sink {
 public:
  void deliver(outgoing_notification, std::function<void(delivery_report)> done) override { done({call_result::kind::succeeded}); }
};

// A node's real store, configured to flush constantly.
inline std::unique_ptr<storage::store> open_flushing_store(const std::filesystem::path& directory) {
  storage::node_store_options o;
  o.state = {1ULL << 30U, 0, 512};
  o.log.new_log_id = 1;
  o.log.flush_bytes = 1;
  o.log.log.segment_bytes = 64 << 10U;
  o.filter_bytes = 65536;
  return storage::open_node_store(directory, o);
}

struct running_node {
  /// `parts`: the optional ones.
  running_node(const std::filesystem::path& directory, system_declaration declared, actors::runtime_settings settings,
               actors::shard_environment parts = {})
      : system(std::move(declared)), disk(open_flushing_store(directory)) {
    parts.system = &system;
    parts.store = disk.get();
    parts.time = &time;
    parts.metrics = &metrics;
    parts.traces = &traces;
    parts.sink = std::make_shared<silent_sink>();
    node = std::make_unique<actors::shard>(std::move(parts), std::move(settings));
    node->start();
    until([this] { return node->ready(); });
  }

  template <class Condition>
  static void until(Condition condition) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    while (!condition()) {
      if (std::chrono::steady_clock::now() > deadline) FAIL("waited too long");
      std::this_thread::yield();
    }
  }

  template <record Command>
  command_response ask(std::string_view context, std::optional<std::uint64_t> id, Command c) {
    command_request r;
    r.context = system.context_named(context).index;
    r.id = id;
    r.command = value::of(std::move(c));
    r.time_limit = patience;
    const auto answered = std::make_shared<std::promise<command_response>>();
    node->ask(std::move(r), [answered](command_response a) { answered->set_value(std::move(a)); });
    return answered->get_future().get();
  }

  bool all_settled() const {
    const auto& contexts = node->shared().contexts;
    return std::all_of(contexts.begin(), contexts.end(), [](const auto& c) { return c.outbox.load() == 0; });
  }

  system_declaration system;
  std::unique_ptr<storage::store> disk;
  actors::system_clock time;
  telemetry::metrics metrics;
  telemetry::trace_ring traces{telemetry::trace_settings{}};
  std::unique_ptr<actors::shard> node;
};

}  // namespace crema::testing
