// What one client may take: requests a second (by address, by role), and requests at once. Time comes in with each call. Any thread.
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

#include "http/identity/person.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

/// Adds one to a bounded count. False: it is at its limit.
inline bool try_enter(std::atomic<std::size_t>& count, std::size_t limit) noexcept {
  if (count.fetch_add(1, std::memory_order_relaxed) < limit) return true;
  count.fetch_sub(1, std::memory_order_relaxed);
  return false;
}

/// A token bucket for each client, `clients_max` at most. When they are used up and none of them is full again, newcomers share one, so
/// that a flood of addresses costs the newcomers and not the memory.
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
  /// `client`: a hash of who it is.
  verdict take(std::uint64_t client, std::int64_t now_ms);
  /// Counts as so many requests more; a negative number gives some back.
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

/// A hash of an address, as a client has it: an IPv6 client owns a /64, and could use each of its addresses once.
std::uint64_t client_at(std::string_view address);

/// 429 where the request is not allowed. In any case `lines` become the header lines that tell the client what it has left.
std::optional<problem> refuse_over_limit(const rate_limiter::verdict& v, std::string& lines);

/// How many requests a second a person may send, by role: security.rateLimits.
class role_rate_limits {
 public:
  /// `by_role`: "customer=5".
  role_rate_limits(const std::vector<std::string>& by_role, std::uint32_t burst);

  /// Counts one request. Nothing: none of the roles has a limit. `client`: as client_of() has it.
  std::optional<rate_limiter::verdict> take(const identity::person& who, std::uint64_t client, std::int64_t now_ms) const;

 private:
  struct role_limit {
    std::string role;
    double requests_per_s;
    std::unique_ptr<rate_limiter> limiter;
  };
  std::vector<role_limit> all_;
};

/// A hash of who it is, never 0. `token` stands in where there is no name.
std::uint64_t client_of(const identity::person& who, std::string_view token);

/// How many requests under way and event streams each client has open: http.inFlightPerClientMax.
class open_requests {
 public:
  /// 0: no limit.
  explicit open_requests(std::size_t per_client_max) : max_(per_client_max) {}

  /// One of a client's requests, as long as this lives.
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

  /// `client`: a hash of who it is. Nothing: it has as many as it may have.
  std::optional<place> enter(std::uint64_t client);
  std::size_t per_client_max() const noexcept { return max_; }

 private:
  void leave(std::uint64_t client);

  const std::size_t max_;
  std::mutex mutex_;
  std::unordered_map<std::uint64_t, std::size_t> open_;  // only clients that have any
};

}  // namespace crema::http
