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

/// When the certificates that this process has loaded expire, for metrics and health. Times count from 1970. Thread-safe.
class certificate_expiries {
 public:
  /// Less than the 30 days before the end at which ACME clients renew.
  static constexpr std::chrono::days warning_period{21};

  explicit certificate_expiries(const telemetry::metrics& metrics) : metrics_(metrics, {}) {}

  /// `source`: the setting that names the file. Without a time, the source is forgotten.
  void set(const std::string& source, std::optional<std::int64_t> expires_ms);
  /// A sentence for each source that expires within the warning period.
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
