#include "core/base/process/sender_quarantine.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace crema::process {

sender_quarantine& sender_quarantine::of_process() {
  static auto* const only = new sender_quarantine;
  return *only;
}

std::int64_t sender_quarantine::steady_ms() noexcept {
  return std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

std::int64_t sender_quarantine::record::local_until_ms() const {
  return failures.size() > exceptions_max || std::ranges::any_of(failures, &failure::is_fatal) ? failed_at_ms + period_ms : long_ago_ms;
}

std::int64_t sender_quarantine::record::until_ms() const {
  auto latest_ms = local_until_ms();
  for (const auto& [node, remote_ms] : remote_until_ms) latest_ms = std::max(latest_ms, remote_ms);
  return latest_ms;
}

// Pruning only frees memory, so once a second is enough.
void sender_quarantine::prune(std::int64_t now_ms) {
  if (now_ms - pruned_at_ms_ < 1000) return;
  pruned_at_ms_ = now_ms;
  std::erase_if(senders_, [now_ms](const auto& entry) {
    const auto& r = entry.second;
    return std::max({r.failed_at_ms + period_ms, r.lifted_at_ms + period_ms, r.until_ms()}) <= now_ms;
  });
}

void sender_quarantine::add(sender_id sender, const failure& f, std::string reason, std::int64_t at_ms) {
  if (!sender.has_quota()) return;
  const lock_guard lock(mutex_);
  prune(at_ms);
  if (!f.is_fatal && senders_.size() >= senders_max && !senders_.contains(sender.bits)) return;
  auto& r = senders_[sender.bits];
  if (at_ms - r.failed_at_ms >= period_ms) r.failures.clear();
  if ((f.is_fatal || r.failures.size() <= exceptions_max) && std::ranges::count(r.failures, f) == 0) r.failures.push_back(f);
  r.failed_at_ms = std::max(r.failed_at_ms, at_ms);
  r.reason = std::move(reason);
  if (f.is_fatal) has_fatal_failures_ = true;
}

std::optional<std::int64_t> sender_quarantine::rejected_for_ms(sender_id sender, std::int64_t now_ms) const {
  const lock_guard lock(mutex_);
  const auto at = senders_.find(sender.bits);
  const auto left_ms = at == senders_.end() ? 0 : at->second.until_ms() - now_ms;
  // Limit the result to `period_ms`. The caller read `now_ms` before the lock was taken, so the sender's last failure may be later than
  // `now_ms`.
  return left_ms > 0 ? std::optional(std::min(left_ms, period_ms)) : std::nullopt;
}

bool sender_quarantine::blocks_step(sender_id sender, std::uint64_t names, std::int64_t now_ms) const {
  const auto is_in_rule = [names](const failure& f) { return f.is_fatal && f.names == names; };
  const lock_guard lock(mutex_);
  const auto at = senders_.find(sender.bits);
  return at != senders_.end() && at->second.local_until_ms() > now_ms && std::ranges::count_if(at->second.failures, is_in_rule) >= 2;
}

void sender_quarantine::set_name(sender_id sender, std::string name) {
  const lock_guard lock(mutex_);
  if (const auto at = senders_.find(sender.bits); at != senders_.end()) at->second.name = std::move(name);
}

std::vector<sender_quarantine::rejected_sender> sender_quarantine::rejections(std::int64_t now_ms) const {
  std::vector<rejected_sender> all;
  const lock_guard lock(mutex_);
  for (const auto& [sender, r] : senders_)
    if (const auto left_ms = std::min(r.until_ms() - now_ms, period_ms); left_ms > 0)
      all.push_back({{sender, left_ms}, r.name, r.local_until_ms() > now_ms ? r.reason : std::string()});
  return all;
}

bool sender_quarantine::lift(sender_id sender, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  const auto at = senders_.find(sender.bits);
  if (at == senders_.end() || at->second.until_ms() <= now_ms) return false;
  at->second = record();
  at->second.lifted_at_ms = now_ms;
  return true;
}

std::vector<sender_quarantine::rejection_period> sender_quarantine::local_periods(std::int64_t now_ms) const {
  std::vector<rejection_period> all;
  const lock_guard lock(mutex_);
  for (const auto& [sender, r] : senders_)
    if (const auto left_ms = r.local_until_ms() - now_ms; left_ms > 0) all.push_back({sender, left_ms});
  return all;
}

// An operator can lift a sender's rejection. If `node` reports a rejection period that began before the operator did so, the period is
// ignored: `node` may have sent the report before it learned of the operator's action.
void sender_quarantine::set_periods_of(const std::string& node, const std::vector<rejection_period>& periods, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  prune(now_ms);
  for (auto& [sender, r] : senders_) r.remote_until_ms.erase(node);
  for (const auto& t : periods) {
    auto& r = senders_[t.sender];
    const auto until_ms = now_ms + std::clamp<std::int64_t>(t.left_ms, 0, period_ms);
    if (until_ms - period_ms > r.lifted_at_ms) r.remote_until_ms[node] = until_ms;
  }
}

}  // namespace crema::process
