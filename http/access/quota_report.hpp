#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "http/access/fair_shares.hpp"

namespace crema {
struct health_report;
}

namespace crema::http {

/// Reports exceeded quotas in the metrics, the log and the node's health. Thread-safe.
class quota_report {
 public:
  /// How long the node's health shows an exceeded quota. During this time, each combination of quota and client is logged only once.
  static constexpr std::int64_t shown_ms = 300'000;
  static constexpr std::size_t logged_clients_max = 100;

  explicit quota_report(telemetry::metrics& metrics);

  /// Records that a client has exceeded a quota. `client` is the name for the log; if it is empty, the log shows the address.
  void note(quota exceeded, std::string_view address, std::int64_t now_ms, std::string_view client = {});
  /// Records that a peer has sent forwarding headers, as a proxy does, but is not listed in http.trustedProxies.
  void note_untrusted_proxy(std::string_view address, std::int64_t now_ms);
  /// Adds the recently exceeded quotas to the health report, each with the address of the last client that exceeded it.
  void add_health(health_report& to, std::int64_t now_ms) const;

 private:
  struct entry {
    telemetry::counter count;
    std::string address;
    std::int64_t shown_until_ms = 0, next_log_ms = 0;
    std::set<std::string, std::less<>> logged_clients;  // the clients that are not logged again until next_log_ms
  };

  static bool show(entry& e, std::string_view address, std::int64_t now_ms, std::string_view client = {});

  mutable mutex mutex_;
  // One entry for each quota, and a last entry for untrusted proxies.
  std::array<entry, quota_count + 1> entries_ GUARDED_BY(mutex_);
};

}  // namespace crema::http
