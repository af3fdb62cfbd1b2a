#include "modules/notifications/log_sink.hpp"

#include <functional>
#include <utility>

#include "core/base/telemetry/log.hpp"

namespace crema::notifications {

void log_sink::deliver(outgoing_notification n, std::function<void(delivery_report)> done) {
  telemetry::log_notification(n.id, n.to, n.text, [tell = std::move(done)](bool on_disk) {
    using result_kind = call_result::kind;
    tell(on_disk ? delivery_report{result_kind::succeeded} : delivery_report{result_kind::retry, "the log file could not be written"});
  });
}

}  // namespace crema::notifications
