#include "http/access/limits.hpp"

#include <xxhash.h>

#include <algorithm>
#include <cmath>

#include "http/message/forwarded.hpp"

namespace crema::http {

std::uint64_t client_at(std::string_view address) {
  const auto bytes = parse_address(address);
  if (!bytes) return XXH3_64bits(address.data(), address.size());
  const bool v4 =
      (*bytes)[10] == 0xff && (*bytes)[11] == 0xff && std::all_of(bytes->begin(), bytes->begin() + 10, [](auto b) { return b == 0; });
  return XXH3_64bits(bytes->data(), v4 ? bytes->size() : 8);
}

rate_limiter::bucket& rate_limiter::refill(bucket& b, std::int64_t now_ms) const {
  if (b.tokens < 0) b = {static_cast<double>(burst_), now_ms};
  const auto passed_ms = std::max<std::int64_t>(0, now_ms - b.at_ms);
  b.tokens = std::min(static_cast<double>(burst_), b.tokens + rate_ * static_cast<double>(passed_ms) / 1000);
  b.at_ms = std::max(b.at_ms, now_ms);
  return b;
}

rate_limiter::bucket& rate_limiter::find(shard& s, std::uint64_t key, std::int64_t now_ms) {
  if (const auto at = s.buckets.find(key); at != s.buckets.end()) return at->second;
  if (s.buckets.size() >= clients_max / shard_count) {
    if (now_ms - s.swept_at_ms < 1000) return s.shared;  // a flood must not trigger a sweep per request
    s.swept_at_ms = now_ms;
    for (auto at = s.buckets.begin(); at != s.buckets.end();)
      at = refill(at->second, now_ms).tokens >= static_cast<double>(burst_) ? s.buckets.erase(at) : std::next(at);
    if (s.buckets.size() >= clients_max / shard_count) return s.shared;
  }
  return s.buckets.emplace(key, bucket{-1, 0}).first->second;
}

void rate_limiter::charge(std::string_view address, double requests, std::int64_t now_ms) {
  if (!on()) return;
  const auto client = client_at(address);
  auto& s = shards_[client % shard_count];
  const std::lock_guard lock(s.mutex);
  auto& b = refill(find(s, client, now_ms), now_ms);
  b.tokens = std::max(0.0, b.tokens - requests);
}

rate_limiter::verdict rate_limiter::take(std::string_view address, std::int64_t now_ms) {
  return on() ? take(client_at(address), now_ms) : verdict();
}

rate_limiter::verdict rate_limiter::take(std::uint64_t client, std::int64_t now_ms) {
  auto& s = shards_[client % shard_count];
  const std::lock_guard lock(s.mutex);
  auto& b = refill(find(s, client, now_ms), now_ms);
  verdict v;
  v.allowed = b.tokens >= 1;
  if (v.allowed)
    b.tokens -= 1;
  else
    v.retry_after_ms = static_cast<std::int64_t>(std::ceil((1 - b.tokens) / rate_ * 1000));
  v.limit = burst_;
  v.remaining = static_cast<std::uint32_t>(b.tokens);
  v.reset_ms = static_cast<std::int64_t>(std::ceil((burst_ - b.tokens) / rate_ * 1000));
  return v;
}

std::optional<problem> reject_over_limit(const rate_limiter::verdict& v, std::string& lines) {
  lines = "RateLimit-Limit: " + std::to_string(v.limit) + "\r\nRateLimit-Remaining: " + std::to_string(v.remaining) +
          "\r\nRateLimit-Reset: " + std::to_string((v.reset_ms + 999) / 1000) + "\r\n";
  if (v.allowed) return std::nullopt;
  return problem{problem_code::too_many_requests, {}, {}, std::max<std::int64_t>(1, v.retry_after_ms)};
}

role_rate_limits::role_rate_limits(const std::vector<std::string>& by_role, std::uint32_t burst) {
  for (const auto& text : by_role) {
    const auto equals = text.find('=');
    const auto rate = std::stod(text.substr(equals + 1));
    all_.push_back({text.substr(0, equals), rate, std::make_unique<rate_limiter>(rate, burst)});
  }
}

std::optional<rate_limiter::verdict> role_rate_limits::take(const identity::principal& requester, std::uint64_t client,
                                                            std::int64_t now_ms) const {
  const role_limit* largest = nullptr;
  for (const auto& a : all_)
    if (requester.has(a.role) && (largest == nullptr || a.requests_per_s > largest->requests_per_s)) largest = &a;
  if (largest == nullptr) return std::nullopt;
  return largest->limiter->take(client, now_ms);
}

std::uint64_t client_of(const identity::principal& requester, std::string_view token) {
  const auto name = requester.subject.empty() ? token : std::string_view(requester.subject);
  return std::max<std::uint64_t>(1, XXH3_64bits(name.data(), name.size()));
}

std::optional<open_requests::place> open_requests::enter(std::uint64_t client) {
  if (max_ == 0) return place();
  const std::lock_guard lock(mutex_);
  auto& open = open_[client];
  if (open >= max_) return std::nullopt;
  ++open;
  return place(this, client);
}

void open_requests::leave(std::uint64_t client) {
  const std::lock_guard lock(mutex_);
  if (const auto at = open_.find(client); --at->second == 0) open_.erase(at);
}

}  // namespace crema::http
