#include "http/access/budget_pool.hpp"

#include <algorithm>

namespace crema::http {

budget_pool::budget_pool(const budget_settings& s)
    : connections_max_(std::max<std::size_t>(2, s.connections)),
      bytes_max_(s.buffer_bytes),
      allowances_{{{.per_s = static_cast<double>(s.handshakes_per_s), .burst_s = 10},
                   {.per_s = static_cast<double>(s.processor_ms_per_s), .burst_s = 10},
                   {.per_s = s.writes_per_minute / 60.0, .burst_s = 60}}} {}

void budget_pool::hold(holder& h, std::uint64_t client, std::size_t bytes, std::int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  auto& own = account_of(client, now_ms);
  unlink(h);
  h.position_ = own.holders.insert(own.holders.end(), &h);
  h.account_ = &own;
  h.bytes_ = bytes;
  h.last_use_ = ++uses_;
  own.bytes += bytes;
  bytes_ += bytes;
  ++connections_;
  while (own.bytes > bytes_per_client_max()) evict_from(own, budget::buffer_bytes);
  while (bytes_ > bytes_max_) evict_from(with_most_bytes(), budget::buffer_bytes);
  if (own.holders.size() > connections_max_ / 2) evict_from(own, budget::connections);
  if (connections_ > connections_max_) evict_from(with_most_connections(), budget::connections);
}

void budget_pool::remove(holder& h) {
  const std::lock_guard lock(mutex_);
  unlink(h);
}

bool budget_pool::contains(const holder& h) const {
  const std::lock_guard lock(mutex_);
  return h.account_ != nullptr;
}

bool budget_pool::may_connect(std::uint64_t client) const {
  const std::lock_guard lock(mutex_);
  const auto own = accounts_.find(client);
  if (own == accounts_.end() || own->second.holders.empty()) return true;
  const auto wanted = own->second.holders.size() + 1;
  if (wanted > connections_max_ / 2) return false;
  if (connections_ < connections_max_) return true;
  const auto& most = with_most_connections();
  return own->second.weighted(wanted) < most.weighted(most.holders.size());
}

void budget_pool::mark_on_site(std::uint64_t client, std::int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  accounts_[client].on_site_until_ms = now_ms + 3'600'000;
}

bool budget_pool::is_on_site(std::uint64_t client) const {
  const std::lock_guard lock(mutex_);
  const auto own = accounts_.find(client);
  return own != accounts_.end() && own->second.on_site_until_ms.has_value();
}

bool budget_pool::try_spend(std::uint64_t client, budget b, double amount, std::int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  auto& own = account_of(client, now_ms);
  const auto i = static_cast<std::size_t>(b);
  if (own.debts[i] > 0 && own.debts[i] + amount > allowances_[i].share_per_s(own) * allowances_[i].burst_s) return false;
  add_debt(own, i, amount);
  return true;
}

void budget_pool::charge(std::uint64_t client, budget b, double amount, std::int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  add_debt(account_of(client, now_ms), static_cast<std::size_t>(b), amount);
}

budget_pool::account& budget_pool::account_of(std::uint64_t client, std::int64_t now_ms) {
  constexpr std::uint64_t shared = 0;
  repay(now_ms);
  return accounts_[accounts_.size() < connections_max_ + spare_accounts || accounts_.contains(client) ? client : shared];
}

void budget_pool::repay(std::int64_t now_ms) {
  constexpr std::int64_t interval_ms = 100;
  if (now_ms - repaid_at_ms_ < interval_ms) return;
  const auto passed_s = static_cast<double>(now_ms - std::exchange(repaid_at_ms_, now_ms)) / 1000;
  for (std::size_t i = 0; i < spent_budget_count; ++i) {
    const auto before = allowances_[i];
    for (auto& entry : accounts_) add_debt(entry.second, i, -before.share_per_s(entry.second) * passed_s);
  }
  for (auto& entry : accounts_)
    if (entry.second.on_site_until_ms <= now_ms) entry.second.on_site_until_ms.reset();
  std::erase_if(accounts_, [](const auto& entry) {
    return !entry.second.on_site_until_ms && entry.second.holders.empty() && std::ranges::max(entry.second.debts) <= 0;
  });
}

// Refused requests cost processor time too. The cap lets an address recover soon after a long flood.
void budget_pool::add_debt(account& a, std::size_t index, double amount) {
  auto& of = allowances_[index];
  auto& debt = a.debts[index];
  if (debt > 0) --of.debtors;
  debt = std::clamp(debt + amount, 0.0, of.per_s * of.burst_s);
  if (debt > 0) ++of.debtors;
}

// Among equals, the one with the least recently used connection.
const budget_pool::account& budget_pool::with_most_connections() const {
  const auto weight = [this](const auto& entry) {
    const auto& all = entry.second.holders;
    return std::pair(entry.second.weighted(all.size()), all.empty() ? 0 : uses_ - all.front()->last_use_);
  };
  return std::ranges::max_element(accounts_, {}, weight)->second;
}

const budget_pool::account& budget_pool::with_most_bytes() const {
  return std::ranges::max_element(accounts_, {}, [](const auto& entry) { return entry.second.weighted(entry.second.bytes); })->second;
}

void budget_pool::evict_from(const account& a, budget exceeded) {
  auto* const victim = exceeded == budget::connections ? a.holders.front() : *std::ranges::max_element(a.holders, {}, &holder::bytes_);
  unlink(*victim);
  victim->on_evicted_(exceeded);
}

void budget_pool::unlink(holder& h) {
  auto* const from = std::exchange(h.account_, nullptr);
  if (from == nullptr) return;
  from->holders.erase(h.position_);
  from->bytes -= h.bytes_;
  bytes_ -= h.bytes_;
  --connections_;
}

}  // namespace crema::http
