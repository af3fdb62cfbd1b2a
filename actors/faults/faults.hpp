// Fault injection: the description of an injected fault (target, kind, rate and duration), and the registry that decides when each fault
// fires. docs/reference/faults.md has examples.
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

namespace crema::reports {
struct fault;
}

namespace crema::actors {

enum class fault_kind : std::uint8_t {
  crash,     ///< an aggregate's actor terminates in the middle of a message; a supervised actor is killed when it runs
  throws,    ///< the handler throws, which counts as a failed attempt of the message
  slow,      ///< the handler, or the commit, takes longer
  hang,      ///< the handler sleeps for as long as the fault lasts, and blocks its thread
  block,     ///< the handler sleeps for the fault's delay, and blocks its thread
  loop,      ///< the handler spins while the fault lasts
  segfault,  ///< the handler writes through a null pointer
  drop,      ///< the message is lost: a durable message is sent again; an ask or a call attempt times out
  delay,     ///< the message is delayed in transit
  repeat,    ///< the message is delivered twice
  reorder,   ///< the message is overtaken by the next message on the same route
  full,      ///< the mailbox rejects callers, or the disk is full
  stall,     ///< the projector pauses while the fault lasts
  fail,      ///< a commit fails
  torn,      ///< the process dies in the middle of a commit
  jump,      ///< the wall clock is offset while the fault lasts
  kill,      ///< the process is killed
  zombie     ///< the liveness probe fails, although the node keeps working
};
constexpr auto texts(fault_kind) {
  return one_of("crash", "throw", "slow", "hang", "block", "loop", "segfault", "drop", "delay", "repeat", "reorder", "full", "stall",
                "fail", "torn", "jump", "kill", "zombie");
}
inline constexpr std::size_t fault_kind_count = literals_of<fault_kind>.size();
inline std::string_view name_of(fault_kind k) noexcept { return literal_of(k); }
/// Whether this kind of fault affects the whole node, like a clock jump, rather than single messages. Such a fault takes effect as soon as
/// it is added.
constexpr bool is_state(fault_kind k) noexcept { return k == fault_kind::jump || k == fault_kind::kill || k == fault_kind::zombie; }

struct fault_target {
  enum class target_kind : std::uint8_t { aggregate, context, child, message_route, requests, responses, journal, node };
  target_kind is = target_kind::node;
  std::uint16_t context = 0;  ///< the index of the context; for a route, the receiving context
  std::uint16_t from = 0;     ///< for a route, the index of the sending context
  std::uint64_t id = 0;       ///< for an aggregate, its id
  std::string child = {};     ///< for a supervised actor, its path: "payment/partition-3", "payment/supervisor", "timers"
};
/// Parses the target of a fault, such as `payment`, `payment/17`, `payment/partition-3`, `payment/supervisor`, `order->payment`,
/// `stripe/requests`, `stripe/responses`, `timers`, `journal` or `node`.
result<fault_target> parse_target(std::string_view text, const system_declaration& system, std::uint16_t partitions);

/// The fields of a request to add a fault. A field that is 0 or empty was not specified.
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
  /// The fault's id. A fault that is added to several shards is given its id by the caller. Otherwise the registry allocates the id: 1, 2,
  /// 3 and so on.
  std::uint64_t id = 0;
  fault_request asked;
  fault_target target;
  std::int64_t added_ms = 0;
  std::uint64_t fired = 0;
  bool over = false;  ///< the fault has fired `count` times, or its duration has passed
  /// How often the fault has fired in all shards of this node. Null unless the shards share the fault's count; see fault_counts.
  std::shared_ptr<std::atomic<std::int64_t>> fired_on_node{};

  /// When the fault expires, on the steady clock, or 0 if the fault lasts until it is removed.
  std::int64_t ends_ms() const noexcept { return asked.duration_ms == 0 ? 0 : added_ms + asked.duration_ms; }
  bool is_active(std::int64_t now_ms) const noexcept {
    return !over && (ends_ms() == 0 || now_ms < ends_ms()) && (!fired_on_node || *fired_on_node < asked.count);
  }
};

/// Parses a request to add a fault, and checks that its target and its other fields suit its kind. `random` supplies the seed if the
/// request has none.
result<fault> fault_from_json(const nlohmann::json& fields, const system_declaration& system, std::uint16_t partitions,
                              std::uint64_t random);
reports::fault report_of(const fault& f);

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
/// Behaves like the bug that the fault simulates (see is_real_bug()): sleeps, spins or writes through a null pointer. Call it while an
/// aggregate is handling a message. It accesses no state of the node.
void simulate_bug(const fired_fault& f, std::int64_t now_ms);
/// Describes the fault for a trace, for example "injected fault 7 (drop)".
std::string note_of(const fired_fault& f);

/// The registry of injected faults. Each injection point calls one of the at_…() functions to learn whether a fault fires there. Without
/// faults, such a query costs one atomic load. The caller passes in the time, and each fault has its own seed, so runs in virtual time are
/// reproducible. Thread-safe.
class fault_registry {
 public:
  /// Called each time a fault fires, on the thread that made the query. `should_log` is true at most once per second for each fault.
  using observer = std::function<void(const fault& f, bool should_log)>;
  void on_fired(observer callback);

  /// Adds the fault, and returns its id. A fault that affects the whole node (jump, zombie, kill) fires immediately.
  std::uint64_t add(fault f, std::int64_t now_ms);
  bool remove(std::uint64_t id);
  std::size_t clear();
  /// Returns the faults, oldest first. The list includes the last hundred faults that have ended, until they are removed.
  std::vector<fault> all(std::int64_t now_ms);

  /// Returns the time at which the next fault expires, or nullopt if no active fault has a duration.
  std::optional<std::int64_t> next_end_ms() const;
  /// Marks expired faults as ended. An expired fault never fires anyway; this only makes the checks for faults cheap again once no fault is
  /// active.
  void expire(std::int64_t now_ms);

  /// If false, no fault can fire.
  bool watching() const noexcept { return watched_.load(std::memory_order_relaxed) != 0; }
  /// Whether messages between contexts must be routed through the fault injector actor. This is true while any route has a fault, and until
  /// the injector has passed on the last message, so that no later message overtakes it.
  bool watching_routes() const noexcept { return route_faults_.load(std::memory_order_acquire) != 0; }
  /// Returns a token that keeps watching_routes() true until the token is destroyed.
  std::shared_ptr<void> keep_watching_routes();

  std::optional<fired_fault> at_handler(std::uint16_t context, std::uint64_t id, std::int64_t now_ms);
  std::optional<fired_fault> at_mailbox(std::uint16_t context, std::uint64_t id, std::int64_t now_ms);
  std::optional<fired_fault> at_route(std::uint16_t from, std::uint16_t to, std::int64_t now_ms);
  /// Queries the faults for a request to an external service. A `repeat` fault fires only if the request `is_repeatable`.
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
  // The number of active faults in `entries_`, in total and for routes, as of the last recount().
  std::int32_t active_faults_ GUARDED_BY(mutex_) = 0, active_route_faults_ GUARDED_BY(mutex_) = 0;
  observer observer_ GUARDED_BY(mutex_);
  // The number of active faults; `route_faults_` also counts the messages that the fault injector holds.
  std::atomic<std::int32_t> watched_{0}, route_faults_{0};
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
