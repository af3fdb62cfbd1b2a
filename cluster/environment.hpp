// A cluster node's threads, clock, randomness and sockets. All cluster control code gets them from here, so the simulation runs that code
// unchanged (ADR 104). Implementations: node/system_environment.cpp, and testkit/sim/cluster/process.cpp.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <optional>

#include "cluster/transport/peer_transport.hpp"
#include "core/base/process/event_loop.hpp"

namespace crema::cluster {

using process::event_loop;
using process::instant;

inline std::int64_t to_ms(instant t) noexcept {
  return std::chrono::duration_cast<std::chrono::milliseconds>(t.time_since_epoch()).count();
}

/// Loops of one kind share their threads.
enum class loop_kind : std::uint8_t {
  replica,  ///< its steps are short, as a rule
  log,      ///< waits for the log's syncs
  waiting,  ///< calls environment::wait()
};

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
  virtual std::unique_ptr<event_loop> make_loop(loop_kind kind, event_loop::step_function step) = 0;
  /// Runs a task beside the caller, who must wait() for its end. The task may wait, too.
  virtual std::shared_future<void> spawn(std::function<void()> task) = 0;
  /// False: the limit has passed, or a simulation kills the node. The caller holds no mutex.
  virtual bool wait(const std::shared_future<void>& done, std::chrono::milliseconds limit) = 0;
  /// For an injected fault: freezes the whole node soon.
  virtual void pause(std::chrono::milliseconds time) = 0;
};

/// A value that a handler will get, on any thread.
template <class T>
class awaited_value {
 public:
  auto handler() const {
    return [s = slot_](T value) {
      s->value = std::move(value);
      s->filled.set_value();
    };
  }
  /// Call it once. Nothing: environment::wait() gave up.
  std::optional<T> wait(environment& env, std::chrono::milliseconds limit) const {
    if (!env.wait(filled_, limit)) return std::nullopt;
    return std::move(slot_->value);
  }

 private:
  struct slot {
    std::promise<void> filled;
    std::optional<T> value;
  };
  std::shared_ptr<slot> slot_ = std::make_shared<slot>();
  std::shared_future<void> filled_ = slot_->filled.get_future();
};

/// Calls `start` with a handler, and waits for the value that the handler gets.
template <class T>
std::optional<T> wait_for_value(environment& env, std::chrono::milliseconds limit, const auto& start) {
  const awaited_value<T> value;
  start(value.handler());
  return value.wait(env, limit);
}

}  // namespace crema::cluster
