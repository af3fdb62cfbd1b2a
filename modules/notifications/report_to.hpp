#pragma once

#include <functional>
#include <string>
#include <utility>

#include "app/outbound/client.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/ports/notification_sink.hpp"

namespace crema::notifications {

/// Turns the answer into a report by `report_of`, and hands that to `done`. `refused`: the line for the log.
outbound::client::response_callback report_to(std::function<void(delivery_report)> done, std::string id, const char* refused,
                                              auto report_of) {
  return [done = std::move(done), id = std::move(id), refused, report_of](const outbound::answer& a) {
    auto report = report_of(a);
    if (!report.reason.empty()) telemetry::log(telemetry::level::warn, refused, {{"id", id}, {"reason", report.reason}});
    done(std::move(report));
  };
}

}  // namespace crema::notifications
