// The resources that a group of clients shares, and each client's part of them (docs/budgets.md). The caller passes in the time.
//
// Connections and buffers are held. Above a limit, the client that holds the most loses a connection, so a new client always gets in.
// The other resources are spent. Spending is a debt, and the pool repays all debts in equal parts at a fixed total rate.
// One client gets at most half of any resource. Thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <utility>

#include "http/settings.hpp"

namespace crema::http {

enum class budget : std::uint8_t { handshakes, processor_ms, writes, connections, buffer_bytes };
inline constexpr std::size_t spent_budget_count = 3, budget_count = 5;

class budget_pool {
  struct account;

 public:
  /// Accounts in addition to one for each connection. Further clients share one, so many addresses cannot fill the memory.
  static constexpr std::size_t spare_accounts = 1024;

  /// A connection. It must be removed from its pool before it is destroyed.
  class holder {
   public:
    /// `on_evicted` is called on any thread, under the pool's lock, once the holder is removed. It must not call the pool.
    explicit holder(std::function<void(budget exceeded)> on_evicted) : on_evicted_(std::move(on_evicted)) {}

   private:
    friend budget_pool;
    std::function<void(budget)> on_evicted_;
    account* account_ = nullptr;
    std::list<holder*>::iterator position_;
    std::size_t bytes_ = 0;
    std::uint64_t last_use_ = 0;
  };

  explicit budget_pool(const budget_settings& settings);

  /// Adds the holder or updates it, as the most recently used one. Then evicts holders, perhaps this one, until all limits are met.
  void hold(holder& h, std::uint64_t client, std::size_t bytes, std::int64_t now_ms);
  void remove(holder& h);
  bool contains(const holder& h) const;
  /// Whether the client could add a holder without losing one of its own.
  bool may_connect(std::uint64_t client) const;
  std::size_t bytes_per_client_max() const noexcept { return bytes_max_ / 2; }

  /// Marks an address that staff use, for an hour. Many guests may share it, so it keeps its half of each spent resource however many
  /// others are in debt, and is among the last to lose a connection.
  void mark_on_site(std::uint64_t client, std::int64_t now_ms);
  bool is_on_site(std::uint64_t client) const;

  /// Spends `amount` if the client has no debt, or stays within its share.
  bool try_spend(std::uint64_t client, budget b, double amount, std::int64_t now_ms);
  /// For a cost that is known only afterwards. A negative amount is a refund.
  void charge(std::uint64_t client, budget b, double amount, std::int64_t now_ms);

 private:
  struct account {
    std::list<holder*> holders;  // the least recently used is first
    std::size_t bytes = 0;
    std::array<double, spent_budget_count> debts{};
    std::optional<std::int64_t> on_site_until_ms;

    std::size_t weighted(std::size_t held) const noexcept { return on_site_until_ms ? held : held * 16; }
  };
  struct allowance {
    double per_s, burst_s;
    std::size_t debtors = 0;

    double share_per_s(const account& a) const noexcept {
      return per_s / static_cast<double>(debtors < 2 || a.on_site_until_ms ? 2 : debtors);
    }
  };

  account& account_of(std::uint64_t client, std::int64_t now_ms);
  void repay(std::int64_t now_ms);
  void add_debt(account& a, std::size_t index, double amount);
  const account& with_most_connections() const;
  const account& with_most_bytes() const;
  void evict_from(const account& a, budget exceeded);
  void unlink(holder& h);

  const std::size_t connections_max_, bytes_max_;
  mutable std::mutex mutex_;
  std::array<allowance, spent_budget_count> allowances_;
  std::unordered_map<std::uint64_t, account> accounts_;
  std::size_t connections_ = 0, bytes_ = 0;
  std::uint64_t uses_ = 0;
  std::int64_t repaid_at_ms_ = 0;
};

}  // namespace crema::http
