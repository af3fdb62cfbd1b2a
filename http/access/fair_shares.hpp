// Shares a node among the clients without a staff role (docs/budgets.md, ADR 126). The caller passes in the time. Thread-safe.
//
// Clients are the leaves of a tree of accounts, and each account has the use of all below it. Nobody is limited while a resource has room.
// Otherwise the tree decides from the top down, so many addresses of one network weigh no more than one:
// - Connections and memory are held. The heaviest client loses a connection.
// - Work waits for a seat. The client that has used the least processor time goes first.
// - Writes and audit lines have a ceiling. Above it, only a client below its max-min fair share gets one.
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

enum class budget : std::uint8_t { processor_ms, writes, audit_lines, connections, memory_bytes, failures };
inline constexpr std::size_t budget_count = 6;

class fair_shares {
  struct account;
  struct waiter;

 public:
  /// Beyond so many, the new clients of a group share one account.
  static constexpr std::size_t accounts_max = 16384;
  /// Of each queue. A request gives up its seat after one or two `seat_ms`, since it then waits for something else than a processor.
  static constexpr std::array<std::size_t, 3> seats{128, 2, 4};
  static constexpr std::int64_t seat_ms = 50;
  /// Staff count as present for so long after a request.
  static constexpr std::int64_t staff_present_ms = 10'000;
  /// How often tick() is due while work waits.
  static constexpr std::chrono::milliseconds tick_interval{2};

  struct limits {
    std::size_t connections = 0, memory_bytes = 0;
    double writes_per_minute = 0, audit_lines_per_minute = 60;  ///< at least 2
    double heavy_cores = 0;                                     ///< for all heavy clients together, while staff are present
  };
  enum class queue : std::uint8_t { requests, queries, remote_queries };
  /// A refusal says after how many ms the same attempt succeeds, unless the client makes others meanwhile.
  using refusal = std::optional<std::int64_t>;
  struct turn {
    queue in = queue::requests;
    std::size_t width = 1;                     ///< in seats
    std::optional<std::int64_t> wait_ms = {};  ///< nullopt: it is never refused, and goes before the client's other work
  };

  /// A connection. It has one turn at a time, and must be removed before it is destroyed.
  class holder {
   public:
    /// `on_evicted` is called on any thread, under the lock, once the holder holds nothing. It must not call back.
    explicit holder(std::function<void(budget exceeded)> on_evicted) : on_evicted_(std::move(on_evicted)) {}

   private:
    friend fair_shares;
    std::function<void(budget)> on_evicted_;
    account* account_ = nullptr;
    std::list<holder*>::iterator position_;
    std::size_t bytes_ = 0;
    waiter* waiter_ = nullptr;
    std::size_t seats_ = 0;  // for requests
    std::int64_t seated_in_ = 0;
  };

  /// `begin_ticks` is called, on any thread, when tick() becomes due.
  fair_shares(const limits& l, std::function<void()> begin_ticks) : limits_(l), begin_ticks_(std::move(begin_ticks)) {}

  /// Adds the holder or updates it, as the most recently used one. Then evicts holders, perhaps this one, until there is room.
  void hold(holder& h, const client_id& client, std::size_t bytes, std::int64_t now_ms);
  /// Also drops its waiting turn, and frees its seats for requests.
  void remove(holder& h, std::int64_t now_ms);
  bool contains(const holder& h) const;
  /// What is so scarce that the client would lose a holder of its own by adding one.
  std::optional<budget> lacks_room(const client_id& client, std::size_t bytes) const;
  std::size_t response_bytes_max() const noexcept { return limits_.memory_bytes / 2; }

  /// Takes the seats if the client need not wait.
  bool try_enter(holder& h, const client_id& client, const turn& t, std::int64_t now_ms);
  /// Calls `then` on any thread, outside the lock, once the turn has its seats or is refused.
  void enter(holder& h, const client_id& client, const turn& t, std::int64_t now_ms, std::function<void(refusal)> then);
  void leave_requests(holder& h, std::int64_t now_ms);
  void leave_queries(std::int64_t now_ms, queue in = queue::queries);
  /// Returns whether another one is due.
  bool tick(std::int64_t now_ms);

  /// For processor time, which is known only afterwards.
  void charge(const client_id& client, double ms, std::int64_t now_ms);
  /// Whether the client or one of its networks has recently used more processor time than people do.
  bool is_heavy(const client_id& client) const;
  /// Counts a write or an audit line, unless it is refused.
  refusal spend(const client_id& client, budget b, std::int64_t now_ms);

  /// Staff have sent a request. Many guests may share their address, so that has a larger share for an hour.
  void note_staff(const std::optional<client_id>& address, std::int64_t now_ms);
  bool is_on_site(const client_id& address) const;

 private:
  struct waiter {
    holder* of;
    account* at;
    turn wanted;
    std::int64_t refused_at_ms;
    std::function<void(refusal)> then;
  };
  struct account {
    account* parent = nullptr;
    std::vector<account*> children;
    std::array<double, budget_count> uses{};
    std::array<std::size_t, seats.size()> waiting{};  // by queue
    std::uint64_t last_use = 0;
    std::int64_t on_site_until_ms = 0;
    std::list<holder*> holders;  // the least recently used is first
    std::array<std::list<waiter>, seats.size()> waiters;

    double use(budget b) const noexcept { return uses[static_cast<std::size_t>(b)]; }
    double shares() const noexcept { return on_site_until_ms != 0 ? 16 : 1; }
    void add(budget b, double amount) noexcept;
  };
  using decided_turns = std::vector<std::pair<std::function<void(refusal)>, refusal>>;

  account& account_of(const client_id& client, std::int64_t now_ms) REQUIRES(mutex_);
  const account* find(const client_id& client) const REQUIRES(mutex_);
  void pass_time(std::int64_t now_ms) REQUIRES(mutex_);
  bool decay(account& a, double processor_factor, double minute_factor) REQUIRES(mutex_);
  const account& heaviest(budget b) const REQUIRES(mutex_);
  void unlink(holder& h) REQUIRES(mutex_);

  static double heaviness(const account& client);
  bool is_paced(const account& client) const REQUIRES(mutex_);
  bool has_seats(const turn& t) const REQUIRES(mutex_);
  void take_seats(holder& h, const account& client, const turn& t) REQUIRES(mutex_);
  void free_seats(holder& h) REQUIRES(mutex_);
  std::function<void(refusal)> take_out(waiter& w) REQUIRES(mutex_);
  void refuse_overdue(account& below, decided_turns& into) REQUIRES(mutex_);
  void serve(unique_lock& lock, decided_turns decided = {}) RELEASE(mutex_);

  const limits limits_;
  const std::function<void()> begin_ticks_;
  mutable mutex mutex_;
  account all_ GUARDED_BY(mutex_);
  std::unordered_map<std::uint64_t, account> accounts_ GUARDED_BY(mutex_);
  std::uint64_t uses_ GUARDED_BY(mutex_) = 0;
  std::int64_t now_ms_ GUARDED_BY(mutex_) = 0, decayed_at_ms_ GUARDED_BY(mutex_) = 0,
                       staff_until_ms_ GUARDED_BY(mutex_) = 0, swept_in_ GUARDED_BY(mutex_) = 0;
  double heavy_debt_ms_ GUARDED_BY(mutex_) = 0;
  std::array<std::size_t, 2> request_seats_ GUARDED_BY(mutex_){};           // taken in this period of seat_ms, and in the one before
  std::array<std::size_t, seats.size()> query_seats_ GUARDED_BY(mutex_){};  // by queue
  bool ticks_ GUARDED_BY(mutex_) = false;
};

}  // namespace crema::http
