// Divides a node's resources fairly among the clients that have no staff role (reference/quotas.md, ADR 126). HTTP sessions and the Kafka
// listener call it, on any thread. It reads no clock: the caller passes in the time.
//
// Usage is recorded in a tree of accounts. The leaves are clients, the inner accounts are groups such as IP networks, and each account
// includes the usage of all accounts below it. No client is limited while a resource has spare capacity. When a resource is scarce,
// accounts are compared from the root down, so many addresses in one network get no more than a single address elsewhere.
// - Connections and memory: the client that uses most loses a connection.
// - Processor time: work waits for a seat, which is a unit of concurrency as in Kubernetes' API Priority and Fairness. The client that has
//   used the least processor time goes first.
// - Writes and audit lines: each has a total rate limit. Above that limit, only clients below their max-min fair share are admitted.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "http/message/client_id.hpp"

namespace crema::http {

enum class quota : std::uint8_t { processor_ms, writes, audit_lines, connections, memory_bytes, failures };
inline constexpr std::size_t quota_count = 6;

class fair_shares {
  struct account;
  struct waiter;

 public:
  /// The maximum number of usage accounts (one for each client and each group of clients). Beyond this number, all new clients of a group
  /// share one account.
  static constexpr std::size_t accounts_max = 16384;
  /// How much work of each queue may run at once, in seats (units of concurrency). The order is that of the enum `queue`.
  static constexpr std::array<std::size_t, 3> seats{128, 2, 4};
  /// A running request gives up its seat (its concurrency slot) after one to two periods of this length. A request that takes longer is
  /// probably waiting for a disk or a network, and not using a processor.
  static constexpr std::int64_t seat_ms = 50;
  /// For this long after each request of a staff member, clients that use much processor time are throttled, so that staff are served
  /// promptly.
  static constexpr std::int64_t staff_present_ms = 10'000;
  /// How often the owner must call tick() while work is waiting.
  static constexpr std::chrono::milliseconds tick_interval{2};

  struct limits {
    std::size_t connections = 0, memory_bytes = 0;
    double writes_per_minute = 0, audit_lines_per_minute = 60;  ///< each must be at least 2
    /// The number of processor cores that all heavy clients (see is_heavy()) together may use while staff are sending requests.
    double heavy_cores = 0;
  };
  enum class queue : std::uint8_t { requests, queries, remote_queries };
  /// The result of a request for a resource. nullopt means that it was granted. Otherwise it was rejected, and the value is the number of
  /// milliseconds after which a retry succeeds, provided that the client sends nothing else meanwhile.
  using retry_delay = std::optional<std::int64_t>;
  /// A request for seats (concurrency slots) in one queue. Work may run only when it has its seats.
  struct turn {
    queue in = queue::requests;
    std::size_t width = 1;  ///< the number of seats that the work needs
    /// How long the work may wait in the queue before it is rejected. With nullopt, the work is never rejected, and is queued ahead of the
    /// client's other work.
    std::optional<std::int64_t> wait_ms = {};
  };

  /// The resources that one connection holds. A connection has at most one request for seats (a `turn`) at a time. Call remove() before
  /// destroying the holder.
  class holder {
   public:
    /// `on_evicted` is called after the holder has been evicted and its resources are no longer counted. It runs on any thread with the
    /// lock held, so it must not call fair_shares.
    explicit holder(std::function<void(quota exceeded)> on_evicted) : on_evicted_(std::move(on_evicted)) {}

   private:
    friend fair_shares;
    std::function<void(quota)> on_evicted_;
    account* account_ = nullptr;
    std::list<holder*>::iterator position_;
    std::size_t bytes_ = 0;
    waiter* waiter_ = nullptr;
    std::size_t seats_ = 0;  // the seats (concurrency slots) that this connection occupies in the queue of requests
    std::int64_t seated_in_ = 0;
  };

  /// `begin_ticks` is called, on any thread, when work begins to wait. The owner must then call tick() until it returns false.
  fair_shares(const limits& l, std::function<void()> begin_ticks) : limits_(l), begin_ticks_(std::move(begin_ticks)) {}

  /// Records that the connection belongs to `client` and uses `bytes` of memory, and marks it as the most recently used. If connections or
  /// memory then exceed their limit, evicts holders until both fit. `h` itself may be evicted.
  void hold(holder& h, const client_id& client, std::size_t bytes, std::int64_t now_ms);
  /// Stops counting the connection against its client's quota. Also cancels the connection's queued work, and frees its seats (concurrency
  /// slots) in the queue of requests.
  void remove(holder& h, std::int64_t now_ms);
  bool contains(const holder& h) const;
  /// Checks whether the client has room for one more connection with `bytes` of memory. Returns the quota that the connection would exceed,
  /// if this client also uses most of that quota and so would be the one evicted. Otherwise returns nullopt.
  std::optional<quota> scarce_quota(const client_id& client, std::size_t bytes) const;
  std::size_t response_bytes_max() const noexcept { return limits_.memory_bytes / 2; }

  /// If the client's work can start at once, occupies the seats (concurrency slots) that `t` asks for and returns true. Otherwise returns
  /// false and queues nothing.
  bool try_enter(holder& h, const client_id& client, const turn& t, std::int64_t now_ms);
  /// Queues the request `t` for seats (concurrency slots). Calls `then` when the seats are granted or the request is rejected, on any
  /// thread and without the lock.
  void enter(holder& h, const client_id& client, const turn& t, std::int64_t now_ms, std::function<void(retry_delay)> then);
  void leave_requests(holder& h, std::int64_t now_ms);
  void leave_queries(std::int64_t now_ms, queue in = queue::queries);
  /// Starts waiting work that may run now, and rejects work that has waited too long. Returns whether tick() must be called again.
  bool tick(std::int64_t now_ms);

  /// Adds `ms` of processor time to the client's account. Call it after the work, when the cost is known.
  void charge(const client_id& client, double ms, std::int64_t now_ms);
  /// Whether the client, or a network that contains it, has recently used more processor time than an interactive user would.
  bool is_heavy(const client_id& client) const;
  /// Counts one write or one audit log line against the client's rate limit, and returns nullopt. If the client has used up its share,
  /// counts nothing and returns how long the client must wait.
  retry_delay spend(const client_id& client, quota b, std::int64_t now_ms);

  /// Records that a staff member has sent a request from `address`. That address is probably the business's own network, such as its public
  /// Wi-Fi. Many customers may share it, so it gets a larger share of each quota for the next hour.
  void note_staff(const std::optional<client_id>& address, std::int64_t now_ms);
  /// Whether staff have used this address in the last hour.
  bool is_on_site(const client_id& address) const;

 private:
  struct waiter {
    holder* of;
    account* at;
    turn wanted;
    std::int64_t rejected_at_ms;
    std::function<void(retry_delay)> then;
  };
  struct account {
    account* parent = nullptr;
    std::vector<account*> children;
    std::array<double, quota_count> uses{};
    // For each queue, the number of queued work items of this account and of all accounts below it.
    std::array<std::size_t, seats.size()> waiting{};
    std::uint64_t last_use = 0;
    std::int64_t on_site_until_ms = 0;
    std::list<holder*> holders;  // the least recently used holder comes first
    std::array<std::list<waiter>, seats.size()> waiters;

    double use(quota b) const noexcept { return uses[static_cast<std::size_t>(b)]; }
    double shares() const noexcept { return on_site_until_ms != 0 ? 16 : 1; }
    void add(quota b, double amount) noexcept;
  };
  using decided_turns = std::vector<std::pair<std::function<void(retry_delay)>, retry_delay>>;

  account& account_of(const client_id& client, std::int64_t now_ms) REQUIRES(mutex_);
  const account* find(const client_id& client) const REQUIRES(mutex_);
  void advance_clock(std::int64_t now_ms) REQUIRES(mutex_);
  bool decay(account& a, double processor_factor, double minute_factor) REQUIRES(mutex_);
  const account& heaviest(quota b) const REQUIRES(mutex_);
  void unlink(holder& h) REQUIRES(mutex_);

  static double heaviness(const account& client);
  bool is_throttled(const account& client) const REQUIRES(mutex_);
  bool has_seats(const turn& t) const REQUIRES(mutex_);
  void take_seats(holder& h, const account& client, const turn& t) REQUIRES(mutex_);
  void free_seats(holder& h) REQUIRES(mutex_);
  std::function<void(retry_delay)> dequeue(waiter& w) REQUIRES(mutex_);
  void reject_overdue(account& below, decided_turns& into) REQUIRES(mutex_);
  void serve(unique_lock& lock, decided_turns decided = {}) RELEASE(mutex_);

  const limits limits_;
  const std::function<void()> begin_ticks_;
  mutable mutex mutex_;
  account all_ GUARDED_BY(mutex_);
  std::unordered_map<std::uint64_t, account> accounts_ GUARDED_BY(mutex_);
  std::uint64_t uses_ GUARDED_BY(mutex_) = 0;
  std::int64_t now_ms_ GUARDED_BY(mutex_) = 0, decayed_at_ms_ GUARDED_BY(mutex_) = 0, staff_until_ms_ GUARDED_BY(mutex_) = 0,
                       expiry_checked_in_ GUARDED_BY(mutex_) = 0;
  double heavy_debt_ms_ GUARDED_BY(mutex_) = 0;
  // The seats (concurrency slots) that requests have taken in the current period of seat_ms, and in the previous period.
  std::array<std::size_t, 2> request_seats_ GUARDED_BY(mutex_){};
  std::array<std::size_t, seats.size()> query_seats_ GUARDED_BY(mutex_){};  // the occupied seats of each query queue
  bool ticks_ GUARDED_BY(mutex_) = false;
};

}  // namespace crema::http
