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

/// Selects the thread pool of an event loop. Loops of the same kind share their threads.
enum class loop_kind : std::uint8_t {
  replica,  ///< for loops whose steps are normally short, such as a shard's state machine
  log,      ///< for the loop that waits for syncs of the write-ahead log
  waiting,  ///< for loops that block in environment::wait()
};

struct resource_usage {
  std::uint64_t load_permille = 0;  ///< the process's recent CPU usage, in thousandths of all available cores
  std::uint64_t disk_free_bytes = 0;
};

/// A node's access to threads, time, randomness and sockets. Thread-safe.
class environment {
 public:
  static constexpr std::chrono::milliseconds no_limit = std::chrono::years(100);

  virtual ~environment() = default;

  /// The time since the node started. This clock keeps running while the machine is suspended, which the leader's lease relies on.
  virtual instant now() const noexcept = 0;
  virtual std::uint64_t random() = 0;
  virtual resource_usage usage(const std::filesystem::path& directory) = 0;
  /// Opens the peer transport; see cluster::open_transport().
  virtual std::unique_ptr<peer_transport> connect(const transport_settings& settings, const local_peer& owner, transport_events events) = 0;

  /// Creates an event loop that runs `step`, which must not throw.
  virtual std::unique_ptr<event_loop> make_loop(loop_kind kind, event_loop::step_function step) = 0;
  /// Runs a task concurrently with the caller. The caller must wait() for the returned future. The task itself may also call wait().
  virtual std::shared_future<void> spawn(std::function<void()> task) = 0;
  /// Blocks until `done` is ready. Returns false if `limit` has passed first, or if a simulation kills the node. The caller must not hold a
  /// mutex.
  virtual bool wait(const std::shared_future<void>& done, std::chrono::milliseconds limit) = 0;
  /// Injects a fault: freezes the whole node for `time`, starting shortly after this call.
  virtual void pause(std::chrono::milliseconds time) = 0;
};

/// Lets a thread wait for the value that an asynchronous operation passes to a callback. The callback, handler(), may run on any thread.
template <class T>
class awaited_value {
 public:
  auto handler() const {
    return [s = slot_](T value) {
      s->value = std::move(value);
      s->filled.set_value();
    };
  }
  /// Waits for the value. Returns nullopt if environment::wait() returned false. Do not call it again once it has returned the value.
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
