#include "modules/notifications/log_sink.hpp"

#include <functional>
#include <utility>

#include "core/base/telemetry/log.hpp"

namespace crema::notifications {

void log_sink::deliver(outgoing_notification n, std::function<void(delivery_report)> done) {
  telemetry::log_notification(n.id, n.to, n.text, [tell = std::move(done)](bool on_disk) {
    using verdict = call_verdict::kind;
    tell(on_disk ? delivery_report{verdict::succeeded} : delivery_report{verdict::retry, "the log file could not be written"});
  });
}

}  // namespace crema::notifications
