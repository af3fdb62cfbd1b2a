// Injected faults (target, kind, rate and duration), and the registry that decides when they fire. docs/faults.md has examples.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/result.hpp>
#include "actors/execution/clock.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::actors {

enum class fault_kind : std::uint8_t {
  crash,     ///< the actor ends in the middle of a message (aggregates), or is killed whenever it runs (supervised actors)
  throws,    ///< the handler throws: counts as an attempt of the message
  slow,      ///< the handler, or the commit, takes longer
  hang,      ///< the handler sleeps while the fault lasts, and holds its thread
  block,     ///< likewise, for the delay
  loop,      ///< the handler spins while the fault lasts
  segfault,  ///< the handler writes through a null pointer
  drop,      ///< lost in transit: a durable message is resent; an ask or a call attempt times out
  delay,     ///< delayed in transit
  repeat,    ///< delivered twice
  reorder,   ///< overtaken by the next message on the same route
  full,      ///< the mailbox refuses callers, or the disk is full
  stall,     ///< the projector pauses while the fault lasts
  fail,      ///< a commit fails
  torn,      ///< the process dies in the middle of a commit
  jump,      ///< the wall clock is offset while the fault lasts
  kill,      ///< the process is killed
  zombie     ///< liveness fails while everything runs
};
constexpr auto texts(fault_kind) {
  return one_of("crash", "throw", "slow", "hang", "block", "loop", "segfault", "drop", "delay", "repeat", "reorder", "full", "stall",
                "fail", "torn", "jump", "kill", "zombie");
}
inline constexpr std::size_t fault_kind_count = literals_of<fault_kind>.size();
inline std::string_view name_of(fault_kind k) noexcept { return literal_of(k); }
/// Whether the kind is a node state, which takes effect as soon as the fault is added.
constexpr bool is_state(fault_kind k) noexcept { return k == fault_kind::jump || k == fault_kind::kill || k == fault_kind::zombie; }

struct fault_target {
  enum class target_kind : std::uint8_t { aggregate, context, child, message_route, requests, responses, journal, node };
  target_kind is = target_kind::node;
  std::uint16_t context = 0;  ///< for a route: the receiver
  std::uint16_t from = 0;     ///< for a route: the sender
  std::uint64_t id = 0;       ///< aggregate
  std::string child = {};     ///< "payment/partition-3", "payment/supervisor", "timers"
};
/// `payment`, `payment/17`, `payment/partition-3`, `payment/supervisor`, `order->payment`, `stripe/requests`, `stripe/responses`, `timers`,
/// `journal`, `node`.
result<fault_target> parse_target(std::string_view text, const system_declaration& system, std::uint16_t partitions);

/// The fields of a request to add a fault. 0 and "" mean unspecified.
struct fault_request {
  static constexpr std::string_view type_name = "fault";
  std::string target{};
  fault_kind kind = fault_kind::slow;
  decimal rate{1};
  std::int64_t count = 0;
  std::int64_t duration_ms = 0;
  std::int64_t delay_min_ms = 0, delay_max_ms = 0;
  std::int64_t by_ms = 0;
  std::int64_t seed = 0;
  std::string note{};
  static std::vector<field_spec> fields();
};

struct fault {
  std::uint64_t id = 0;  ///< preset for a fault in several shards; otherwise allocated by the registry: 1, 2, 3 …
  fault_request asked;
  fault_target target;
  std::int64_t added_ms = 0;
  std::uint64_t fired = 0;
  bool over = false;  ///< its count is used up or its time has passed
  /// Set if the shards of this node share its count; see fault_counts.
  std::shared_ptr<std::atomic<std::int64_t>> fired_on_node{};

  /// 0: it lasts until it is removed.
  std::int64_t ends_ms() const noexcept { return asked.duration_ms == 0 ? 0 : added_ms + asked.duration_ms; }
  bool lives(std::int64_t now_ms) const noexcept {
    return !over && (ends_ms() == 0 || now_ms < ends_ms()) && (!fired_on_node || *fired_on_node < asked.count);
  }
};

/// Also checks that the target and the other fields suit the kind. `random` is the default seed.
result<fault> fault_from_json(const nlohmann::json& fields, const system_declaration& system, std::uint16_t partitions,
                              std::uint64_t random);
nlohmann::json to_json(const fault& f);

/// The effect of a fault that has fired.
struct fired_fault {
  std::uint64_t fault = 0;
  fault_kind kind = fault_kind::slow;
  std::int64_t delay_ms = 0;
  std::int64_t ends_ms = 0;          ///< see fault::ends_ms()
  std::weak_ptr<const void> listed;  ///< expires when the fault is removed
};
constexpr bool is_real_bug(fault_kind k) noexcept {
  return k == fault_kind::hang || k == fault_kind::block || k == fault_kind::loop || k == fault_kind::segfault;
}
/// Does what such a bug does. Call it in a step; it uses nothing of the node.
void misbehave(const fired_fault& f, std::int64_t now_ms);
/// For a trace: "injected fault 7 (drop)".
std::string note_of(const fired_fault& f);

/// The registry of a node's faults, which the injection points query. Without faults, a query costs one atomic load. Time is passed in and
/// each fault has its own seed, so runs in virtual time are reproducible. Thread-safe.
class fault_registry {
 public:
  /// Called on the querying thread each time a fault fires. `worth_a_line` is true at most once per second and fault.
  using observer = std::function<void(const fault& f, bool worth_a_line)>;
  void on_fired(observer tell);

  /// Returns the fault's id. Node states (jump, zombie, kill) fire immediately.
  std::uint64_t add(fault f, std::int64_t now_ms);
  bool remove(std::uint64_t id);
  std::size_t clear();
  /// Oldest first. Includes the newest hundred ended faults, until they are removed.
  std::vector<fault> all(std::int64_t now_ms);

  /// When the next fault expires, or nullopt if none does.
  std::optional<std::int64_t> next_end_ms() const;
  /// Retires expired faults. This changes no query result, but restores the fast path.
  void expire(std::int64_t now_ms);

  /// If false, no fault can fire.
  bool watching() const noexcept { return watched_.load(std::memory_order_relaxed) != 0; }
  /// Whether deliveries between contexts take the detour: a route has a fault, or something on the detour must not be overtaken.
  bool watching_routes() const noexcept { return route_faults_.load(std::memory_order_acquire) != 0; }
  /// While it lives, deliveries take the detour.
  std::shared_ptr<void> keep_watching_routes();

  std::optional<fired_fault> at_handler(std::uint16_t context, std::uint64_t id, std::int64_t now_ms);
  std::optional<fired_fault> at_mailbox(std::uint16_t context, std::uint64_t id, std::int64_t now_ms);
  std::optional<fired_fault> at_route(std::uint16_t from, std::uint16_t to, std::int64_t now_ms);
  /// Of an external service. Only a request that `is_repeatable` is repeated.
  std::optional<fired_fault> at_request(std::uint16_t service, bool is_repeatable, std::int64_t now_ms);
  std::optional<fired_fault> at_response(std::uint16_t service, std::int64_t now_ms);
  std::optional<fired_fault> at_child(std::string_view path, std::int64_t now_ms);
  std::optional<fired_fault> at_projector(std::uint16_t context, std::int64_t now_ms);
  std::optional<fired_fault> at_commit(std::int64_t now_ms);
  /// Whether the fault's effect (a hung handler, a stalled projector) continues.
  bool lasts(std::uint64_t id, std::int64_t now_ms);
  std::int64_t clock_offset_ms(std::int64_t now_ms);
  bool zombie(std::int64_t now_ms);

 private:
  struct entry {
    fault of;
    random_source rng;
    std::optional<std::int64_t> logged_ms = {};
  };
  using entries = std::vector<std::shared_ptr<entry>>;

  template <class Match>
  std::optional<fired_fault> ask(std::int64_t now_ms, Match fires_here);
  static bool hits(entry& e);
  void fire(entry& e, std::int64_t now_ms, unique_lock& lock) RELEASE(mutex_);
  void recount(std::int64_t now_ms) REQUIRES(mutex_);
  void watch(std::int32_t all, std::int32_t route_faults) noexcept;

  mutable mutex mutex_;
  entries entries_ GUARDED_BY(mutex_);
  std::uint64_t last_id_ GUARDED_BY(mutex_) = 0;
  std::int32_t active_faults_ GUARDED_BY(mutex_) = 0, active_route_faults_ GUARDED_BY(mutex_) = 0;  // of entries_, as counted last
  observer tell_ GUARDED_BY(mutex_);
  std::atomic<std::int32_t> watched_{0}, route_faults_{0};  // active faults, plus deliveries on the detour
};

/// The node's clock if fault injection is enabled. `jump` faults shift the wall clock, never the steady clock.
class jumping_clock final : public clock {
 public:
  jumping_clock(const clock& real, fault_registry& faults) : real_(real), faults_(faults) {}
  timestamp wall() const noexcept override {
    auto t = real_.wall();
    if (faults_.watching()) t.ms += faults_.clock_offset_ms(real_.steady_ms());
    return t;
  }
  std::int64_t steady_us() const noexcept override { return real_.steady_us(); }

 private:
  const clock& real_;
  fault_registry& faults_;
};

}  // namespace crema::actors
