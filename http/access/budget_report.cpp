#include "http/access/budget_report.hpp"

#include <nlohmann/json.hpp>

#include "base/telemetry/log.hpp"

namespace crema::http {

namespace {

constexpr std::array<const char*, budget_count> budget_names{"handshakesPerSecond", "processorMsPerSecond", "writesPerMinute",
                                                             "connections", "bufferBytes"};

}  // namespace

std::string setting_of(budget b) { return std::string("http.budget.") + budget_names[static_cast<std::size_t>(b)]; }

budget_report::budget_report(telemetry::metrics& metrics) {
  for (std::size_t i = 0; i < budget_count; ++i)
    entries_[i].count = metrics.make_counter("crema_http_budget_exceeded_total", "Delays, refusals and closed connections, by budget",
                                             {{"budget", budget_names[i]}});
}

void budget_report::note(budget exceeded, std::string_view address, std::int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  auto& e = entries_[static_cast<std::size_t>(exceeded)];
  e.count.add();
  e.address = address;
  e.shown_until_ms = now_ms + shown_ms;
  if (now_ms < e.next_log_ms) return;
  e.next_log_ms = now_ms + shown_ms;
  telemetry::log(telemetry::level::warn, "a client exceeds its budget; block its address, or raise the setting if the traffic is wanted",
                 {{"setting", setting_of(exceeded)}, {"address", e.address}});
}

nlohmann::json budget_report::health(std::int64_t now_ms) const {
  nlohmann::json component;
  const std::lock_guard lock(mutex_);
  for (std::size_t i = 0; i < budget_count; ++i)
    if (now_ms < entries_[i].shown_until_ms) component["details"][budget_names[i]] = entries_[i].address;
  if (!component.is_null()) component["status"] = "DEGRADED";
  return component;
}

}  // namespace crema::http
