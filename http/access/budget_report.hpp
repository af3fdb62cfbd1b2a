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

/// Reports exceeded budgets in the metrics, the log and the node's health. Thread-safe.
class budget_report {
 public:
  /// How long health shows an exceeded budget. In this time, the log has one line for each budget and client.
  static constexpr std::int64_t shown_ms = 300'000;
  static constexpr std::size_t logged_clients_max = 100;

  explicit budget_report(telemetry::metrics& metrics);

  /// `client`: for the log, if it is known by more than its address.
  void note(budget exceeded, std::string_view address, std::int64_t now_ms, std::string_view client = {});
  /// A peer that looks like a proxy has forwarded a request, and is not trusted.
  void note_untrusted_proxy(std::string_view address, std::int64_t now_ms);
  /// Adds the budgets that were exceeded recently, each with the last address that did.
  void add_health(health_report& to, std::int64_t now_ms) const;

 private:
  struct entry {
    telemetry::counter count;
    std::string address;
    std::int64_t shown_until_ms = 0, next_log_ms = 0;
    std::set<std::string, std::less<>> logged_clients;  // before next_log_ms
  };

  static bool show(entry& e, std::string_view address, std::int64_t now_ms, std::string_view client = {});

  mutable mutex mutex_;
  std::array<entry, budget_count + 1> entries_ GUARDED_BY(mutex_);  // the last is of proxies
};

}  // namespace crema::http
