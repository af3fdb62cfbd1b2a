// Delivers the notifications of one context at least once, each under one id for ever, so many at a time. A dead receiver delays its
// own notifications: nobody else's, and never an order.
//
// What one person is told about one thing comes in order: the next is tried only once the one before it is delivered or given up.
//
// A failed try is followed by others, with a back-off by receiver; what waits for its next try holds no place, and such tries take half of
// the places at the most. What was tried too often, is too old, or was refused for good goes to the dead letters.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/services.hpp"
#include "core/ports/notification_sink.hpp"

namespace crema::actors {

caf::actor spawn_notifier(base_actor& parent, services& shared, const context_declaration& context, fence guard,
                          std::shared_ptr<notification_sink> sink);

/// Writes notifications to the log: `To. 01033132570` and the text. One is delivered when its line is on disk; where it cannot be
/// written, or too many lines wait, it is tried again.
class log_sink final : public notification_sink {
 public:
  /// On their way at the same time: as many lines as come in one round of the log's writing at a node's full speed, and no more than
  /// its queue has room for.
  static constexpr std::uint32_t lines_max = 4096;

  void deliver(outgoing_notification n, std::function<void(delivery_report)> done) override;
};

}  // namespace crema::actors
