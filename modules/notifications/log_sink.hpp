#pragma once

#include <cstdint>
#include <functional>

#include "core/ports/notification_sink.hpp"

namespace crema::notifications {

/// Writes notifications to the log: `To. 01033132570` and the text. A notification counts as delivered when its line is on disk; if the
/// line cannot be written, or too many lines are waiting, the notification is retried.
class log_sink final : public notification_sink {
 public:
  /// The maximum number of lines that are waiting to reach the disk. The limit is high enough for one batch of log writes at full load, and
  /// low enough to fit into the logger's queue.
  static constexpr std::uint32_t lines_max = 4096;

  void deliver(outgoing_notification n, std::function<void(delivery_report)> done) override;
};

}  // namespace crema::notifications
