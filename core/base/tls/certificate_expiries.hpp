#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/metrics.hpp"

namespace crema::tls {

/// Tracks when the certificates that this process has loaded expire, for metrics and the health report. Times are milliseconds since 1970.
/// Thread-safe.
class certificate_expiries {
 public:
  /// How long before a certificate's expiry the warnings begin. ACME clients renew 30 days before expiry, so a timely renewal causes no
  /// warning.
  static constexpr std::chrono::days warning_period{21};

  explicit certificate_expiries(const telemetry::metrics& metrics) : metrics_(metrics, {}) {}

  /// Records an expiry time. `source` is the setting that names the certificate file. If `expires_ms` is nullopt, the source is removed.
  void set(const std::string& source, std::optional<std::int64_t> expires_ms);
  /// Returns a warning for each source whose certificate expires within the warning period, or has expired.
  std::vector<std::string> warnings(std::int64_t now_ms) const;

 private:
  struct expiry {
    std::int64_t at_ms = 0;
    std::shared_ptr<const telemetry::gauge> gauge;
  };

  telemetry::metrics metrics_;
  mutable mutex mutex_;
  std::map<std::string, expiry> by_source_ GUARDED_BY(mutex_);
};

}  // namespace crema::tls
