// Per-client limits: requests per second (by address or role), and concurrent requests. The caller passes in the time. Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "http/identity/principal.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

/// Adds one to a bounded count. False: it is at its limit.
inline bool try_enter(std::atomic<std::size_t>& count, std::size_t limit) noexcept {
  if (count.fetch_add(1, std::memory_order_relaxed) < limit) return true;
  count.fetch_sub(1, std::memory_order_relaxed);
  return false;
}

/// One token bucket per client, up to `clients_max`. If all are in use and none has refilled, new clients share one bucket. So a flood of
/// addresses throttles new clients instead of exhausting memory.
class rate_limiter {
 public:
  static constexpr std::size_t clients_max = 65536;

  /// `requests_per_s` 0: everything is allowed.
  rate_limiter(double requests_per_s, std::uint32_t burst) : rate_(requests_per_s), burst_(burst < 1 ? 1 : burst) {}

  struct verdict {
    bool allowed = true;
    std::uint32_t limit = 0;  ///< the burst
    std::uint32_t remaining = 0;
    std::int64_t reset_ms = 0;  ///< until the bucket is full again
    std::int64_t retry_after_ms = 0;
  };
  verdict take(std::string_view address, std::int64_t now_ms);
  /// `client`: a hash of the client's identity.
  verdict take(std::uint64_t client, std::int64_t now_ms);
  /// Charges additional requests; a negative number is a refund.
  void charge(std::string_view address, double requests, std::int64_t now_ms);
  bool on() const noexcept { return rate_ > 0; }

 private:
  struct bucket {
    double tokens;
    std::int64_t at_ms;
  };
  struct shard {
    std::mutex mutex;
    std::unordered_map<std::uint64_t, bucket> buckets;
    bucket shared{-1, 0};
    std::int64_t swept_at_ms = -1000;
  };
  static constexpr std::size_t shard_count = 16;

  bucket& find(shard& s, std::uint64_t key, std::int64_t now_ms);
  bucket& refill(bucket& b, std::int64_t now_ms) const;

  double rate_;
  std::uint32_t burst_;
  std::array<shard, shard_count> shards_;
};

/// Hashes a client address. IPv6 addresses are grouped by /64, since one client could use a new address for each request.
std::uint64_t client_at(std::string_view address);

/// Returns 429 if the request is over the limit. Always sets `lines` to the headers that report the remaining quota.
std::optional<problem> reject_over_limit(const rate_limiter::verdict& v, std::string& lines);

/// The request rate limit of each principal, by role: security.rateLimits.
class role_rate_limits {
 public:
  /// `by_role`: "customer=5".
  role_rate_limits(const std::vector<std::string>& by_role, std::uint32_t burst);

  /// Counts one request. Nothing: none of the roles has a limit. `client`: as client_of() has it.
  std::optional<rate_limiter::verdict> take(const identity::principal& requester, std::uint64_t client, std::int64_t now_ms) const;

 private:
  struct role_limit {
    std::string role;
    double requests_per_s;
    std::unique_ptr<rate_limiter> limiter;
  };
  std::vector<role_limit> all_;
};

/// A non-zero hash of the principal. Uses `token` if the principal has no name.
std::uint64_t client_of(const identity::principal& requester, std::string_view token);

/// How many requests under way and event streams each client has open: http.inFlightPerClientMax.
class open_requests {
 public:
  /// 0: no limit.
  explicit open_requests(std::size_t per_client_max) : max_(per_client_max) {}

  /// Counts as one open request for its lifetime.
  class place {
   public:
    place() = default;
    place(place&& other) noexcept : in_(std::exchange(other.in_, nullptr)), client_(other.client_) {}
    place& operator=(place&& other) noexcept {
      std::swap(in_, other.in_);
      std::swap(client_, other.client_);
      return *this;
    }
    ~place() {
      if (in_ != nullptr) in_->leave(client_);
    }

   private:
    friend open_requests;
    place(open_requests* in, std::uint64_t client) : in_(in), client_(client) {}
    open_requests* in_ = nullptr;
    std::uint64_t client_ = 0;
  };

  /// `client`: a hash of the client's identity. Returns nullopt if the client is at its limit.
  std::optional<place> enter(std::uint64_t client);
  std::size_t per_client_max() const noexcept { return max_; }

 private:
  void leave(std::uint64_t client);

  const std::size_t max_;
  std::mutex mutex_;
  std::unordered_map<std::uint64_t, std::size_t> open_;  // only clients that have any
};

}  // namespace crema::http
