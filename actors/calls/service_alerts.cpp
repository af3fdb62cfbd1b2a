#include "actors/calls/service_alerts.hpp"

#include <algorithm>
#include <utility>

#include "core/base/telemetry/log.hpp"

namespace crema::actors {

void service_alerts::check_credentials(const call_result& v) {
  const bool rejected = v.is == call_result::kind::unauthorized;
  if (!rejected && !is_unauthorized_) return;
  status_.unauthorized.set(rejected ? v.reason : std::string());
  if (!std::exchange(is_unauthorized_, rejected))
    telemetry::log(
        telemetry::level::error,
        "an external service rejected the configured credentials; calls to the service are delayed until the credentials are corrected",
        {{"service", service_}, {"reason", v.reason}});
}

void service_alerts::count_rejections(const record_type& call, const call_result& v) {
  if (v.is_rejection) {
    telemetry::log(telemetry::level::warn, "an external service rejected a call",
                   {{"service", service_}, {"call", std::string(call.name)}, {"reason", v.reason}});
    if (++rejections_[&call] >= rejection_threshold_) status_.rejection_reason.set(std::string(call.name) + ": " + v.reason);
  } else if (v.is == call_result::kind::succeeded && rejections_.erase(&call) > 0) {
    const auto is_repeated = [this](const auto& of_call) { return of_call.second >= rejection_threshold_; };
    if (std::ranges::none_of(rejections_, is_repeated)) status_.rejection_reason.set({});
  }
}

}  // namespace crema::actors
