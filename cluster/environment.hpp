// A cluster node's threads, clock, randomness and sockets. All cluster control code gets them from here, so the simulation runs that code
// unchanged (ADR 104). Implementations: member/system_environment.cpp, and testkit/sim/cluster/process.cpp.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <optional>

#include "cluster/transport/peer_transport.hpp"

namespace crema::cluster {

using instant = std::chrono::steady_clock::time_point;

inline std::int64_t to_ms(instant t) noexcept {
  return std::chrono::duration_cast<std::chrono::milliseconds>(t.time_since_epoch()).count();
}

/// Calls a step function, one call at a time: after each wake(), and at the time that its last call returned.
class event_loop {
 public:
  using step_function = std::function<instant()>;
  static constexpr instant when_woken = instant::max();

  /// Stops it.
  virtual ~event_loop() = default;
  /// Any thread.
  virtual void wake() = 0;
  /// Waits for the step that is under way. No other follows.
  virtual void stop() = 0;
};

/// Whether a step function calls environment::wait().
enum class blocking : bool { no, yes };

struct resource_usage {
  std::uint64_t load_permille = 0;  ///< of all processors' time, lately
  std::uint64_t disk_free_bytes = 0;
};

/// Thread-safe.
class environment {
 public:
  static constexpr std::chrono::milliseconds no_limit = std::chrono::years(100);

  virtual ~environment() = default;

  /// Counts from the node's start, and goes on while the machine sleeps.
  virtual instant now() const noexcept = 0;
  virtual std::uint64_t random() = 0;
  virtual resource_usage usage(const std::filesystem::path& directory) = 0;
  /// As cluster::open_transport().
  virtual std::unique_ptr<peer_transport> connect(const transport_settings& settings, const local_peer& owner, transport_events events) = 0;

  /// `step` throws nothing.
  virtual std::unique_ptr<event_loop> make_loop(blocking kind, event_loop::step_function step) = 0;
  /// Runs a task beside the caller, who must wait() for its end. The task may wait, too.
  virtual std::shared_future<void> spawn(std::function<void()> task) = 0;
  /// False: the limit has passed, or a simulation kills the node. The caller holds no mutex.
  virtual bool wait(const std::shared_future<void>& done, std::chrono::milliseconds limit) = 0;
  /// For an injected fault: freezes the whole node soon.
  virtual void pause(std::chrono::milliseconds time) = 0;
};

/// Calls `start` with a handler, and waits for the value that the handler gets. Nothing: environment::wait() gave up.
template <class T>
std::optional<T> wait_for_value(environment& env, std::chrono::milliseconds limit, const auto& start) {
  struct slot {
    std::promise<void> filled;
    std::optional<T> value;
  };
  const auto s = std::make_shared<slot>();
  const auto filled = s->filled.get_future().share();
  start([s](T value) {
    s->value = std::move(value);
    s->filled.set_value();
  });
  if (!env.wait(filled, limit)) return std::nullopt;
  return std::move(s->value);
}

}  // namespace crema::cluster
