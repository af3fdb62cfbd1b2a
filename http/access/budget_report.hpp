#pragma once

#include <array>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include "core/base/telemetry/metrics.hpp"
#include "http/access/fair_shares.hpp"

namespace crema {
struct health_report;
}

namespace crema::http {

/// Reports exceeded budgets in the metrics, the log and the node's health. Thread-safe.
class budget_report {
 public:
  /// How long health shows an exceeded budget. The log mentions each budget at most once in this time.
  static constexpr std::int64_t shown_ms = 300'000;

  explicit budget_report(telemetry::metrics& metrics);

  void note(budget exceeded, std::string_view address, std::int64_t now_ms);
  /// A peer that looks like a proxy has forwarded a request, and is not trusted.
  void note_untrusted_proxy(std::string_view address, std::int64_t now_ms);
  /// Adds the budgets that were exceeded recently, each with the last address that did.
  void add_health(health_report& to, std::int64_t now_ms) const;

 private:
  struct entry {
    telemetry::counter count;
    std::string address;
    std::int64_t shown_until_ms = 0, next_log_ms = 0;
  };

  static bool show(entry& e, std::string_view address, std::int64_t now_ms);

  mutable std::mutex mutex_;
  std::array<entry, budget_count + 1> entries_;  // the last is of proxies
};

}  // namespace crema::http
