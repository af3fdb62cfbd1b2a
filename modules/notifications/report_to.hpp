#pragma once

#include <functional>
#include <string>
#include <utility>

#include "app/outbound/outcome.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/ports/notification_sink.hpp"

namespace crema::notifications {

inline call_result::kind result_of(outbound::outcome is) {
  using enum call_result::kind;
  return is == outbound::outcome::success ? succeeded : is == outbound::outcome::temporary ? retry : failed;
}

/// Returns a callback that converts a server's response into a delivery report with `report_of`, and passes the report to `done`. If the
/// delivery failed, the callback logs the message `rejected` with the notification's `id`.
outbound::client::response_callback report_to(std::function<void(delivery_report)> done, std::string id, const char* rejected,
                                              auto report_of) {
  return [done = std::move(done), id = std::move(id), rejected, report_of](const outbound::response& a) {
    auto report = report_of(a);
    if (!report.reason.empty()) telemetry::log(telemetry::level::warn, rejected, {{"id", id}, {"reason", report.reason}});
    done(std::move(report));
  };
}

}  // namespace crema::notifications
