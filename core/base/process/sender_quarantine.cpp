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

std::int64_t sender_quarantine::record::own_until_ms() const {
  return failures.size() > exceptions_max || std::ranges::any_of(failures, &failure::is_fatal) ? failed_at_ms + term_ms : long_ago_ms;
}

std::int64_t sender_quarantine::record::until_ms() const {
  auto latest_ms = own_until_ms();
  for (const auto& [node, told_ms] : told_until_ms) latest_ms = std::max(latest_ms, told_ms);
  return latest_ms;
}

// Only frees memory, so once a second is enough.
void sender_quarantine::forget_old(std::int64_t now_ms) {
  if (now_ms - swept_at_ms_ < 1000) return;
  swept_at_ms_ = now_ms;
  std::erase_if(senders_, [now_ms](const auto& entry) {
    const auto& r = entry.second;
    return std::max({r.failed_at_ms + term_ms, r.lifted_at_ms + term_ms, r.until_ms()}) <= now_ms;
  });
}

void sender_quarantine::add(sender_id sender, const failure& f, std::string reason, std::int64_t at_ms) {
  if (!sender.has_budget()) return;
  const lock_guard lock(mutex_);
  forget_old(at_ms);
  if (!f.is_fatal && senders_.size() >= senders_max && !senders_.contains(sender.bits)) return;
  auto& r = senders_[sender.bits];
  if (at_ms - r.failed_at_ms >= term_ms) r.failures.clear();
  if ((f.is_fatal || r.failures.size() <= exceptions_max) && std::ranges::count(r.failures, f) == 0) r.failures.push_back(f);
  r.failed_at_ms = std::max(r.failed_at_ms, at_ms);
  r.reason = std::move(reason);
  if (f.is_fatal) has_fatal_failures_ = true;
}

std::optional<std::int64_t> sender_quarantine::refused_for_ms(sender_id sender, std::int64_t now_ms) const {
  const lock_guard lock(mutex_);
  const auto at = senders_.find(sender.bits);
  const auto left_ms = at == senders_.end() ? 0 : at->second.until_ms() - now_ms;
  return left_ms > 0 ? std::optional(std::min(left_ms, term_ms)) : std::nullopt;  // the caller has read the clock before the lock
}

bool sender_quarantine::bars(sender_id sender, std::uint64_t names, std::int64_t now_ms) const {
  const auto is_in_rule = [names](const failure& f) { return f.is_fatal && f.names == names; };
  const lock_guard lock(mutex_);
  const auto at = senders_.find(sender.bits);
  return at != senders_.end() && at->second.own_until_ms() > now_ms && std::ranges::count_if(at->second.failures, is_in_rule) >= 2;
}

void sender_quarantine::set_name(sender_id sender, std::string name) {
  const lock_guard lock(mutex_);
  if (const auto at = senders_.find(sender.bits); at != senders_.end()) at->second.name = std::move(name);
}

std::vector<sender_quarantine::refusal> sender_quarantine::refusals(std::int64_t now_ms) const {
  std::vector<refusal> all;
  const lock_guard lock(mutex_);
  for (const auto& [sender, r] : senders_)
    if (const auto left_ms = std::min(r.until_ms() - now_ms, term_ms); left_ms > 0)
      all.push_back({{sender, left_ms}, r.name, r.own_until_ms() > now_ms ? r.reason : std::string()});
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

std::vector<sender_quarantine::term> sender_quarantine::own_terms(std::int64_t now_ms) const {
  std::vector<term> all;
  const lock_guard lock(mutex_);
  for (const auto& [sender, r] : senders_)
    if (const auto left_ms = r.own_until_ms() - now_ms; left_ms > 0) all.push_back({sender, left_ms});
  return all;
}

// A heartbeat may have left before its node has heard of a lift. So a term is ignored if it began before the lift.
void sender_quarantine::set_terms_of(const std::string& node, const std::vector<term>& terms, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  forget_old(now_ms);
  for (auto& [sender, r] : senders_) r.told_until_ms.erase(node);
  for (const auto& t : terms) {
    auto& r = senders_[t.sender];
    const auto until_ms = now_ms + std::clamp<std::int64_t>(t.left_ms, 0, term_ms);
    if (until_ms - term_ms > r.lifted_at_ms) r.told_until_ms[node] = until_ms;
  }
}

}  // namespace crema::process
