#include "core/base/tls/certificate_expiries.hpp"

namespace crema::tls {

void certificate_expiries::set(const std::string& source, std::optional<std::int64_t> expires_ms) {
  const lock_guard lock(mutex_);
  if (!expires_ms) return (void)by_source_.erase(source);
  auto& e = by_source_[source];
  if (!e.gauge)
    e.gauge = metrics_.make_scoped_gauge("crema_certificate_expiry_timestamp_seconds",
                                         "The earliest expiry time of the certificates in a file", {{"source", source}});
  e.at_ms = *expires_ms;
  e.gauge->set(static_cast<double>(e.at_ms) / 1000);
}

std::vector<std::string> certificate_expiries::warnings(std::int64_t now_ms) const {
  std::vector<std::string> all;
  const lock_guard lock(mutex_);
  for (const auto& [source, e] : by_source_) {
    const auto left = std::chrono::ceil<std::chrono::days>(std::chrono::milliseconds(e.at_ms - now_ms));
    if (left > warning_period) continue;
    const auto period = left.count() == 1 ? "a day" : std::to_string(left.count()) + " days";
    all.push_back("A certificate of " + source + (left.count() > 0 ? " expires within " + period : " has expired") +
                  ". Replace it, and send SIGHUP.");
  }
  return all;
}

}  // namespace crema::tls
