// Delivers the notifications of one context at least once, each under one id for ever, so many at a time. A dead receiver delays its
// own notifications: nobody else's, and never an order.
//
// What one person is told about one thing comes in order: the next is tried only once the one before it is delivered or given up.
//
// A failed try is followed by others, with a back-off by receiver; what waits for its next try holds no place, and such tries take half of
// the places at the most. What was tried too often, is too old, or was refused for good goes to the dead letters.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/record.hpp>
#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/context_status.hpp"
#include "actors/runtime/directory.hpp"
#include "actors/runtime/failed_tries.hpp"
#include "actors/runtime/journal.hpp"
#include "actors/runtime/message_dispatcher.hpp"
#include "actors/runtime/record_clock.hpp"
#include "actors/runtime/span_recorder.hpp"
#include "actors/settings.hpp"
#include "base/telemetry/metrics.hpp"
#include "core/ports/notification_sink.hpp"
#include "storage/store.hpp"

namespace crema::actors {

struct notifier_dependencies {
  const system_declaration& system;
  const type_catalog& types;
  const runtime_settings& settings;
  const clock& time;
  storage::store& store;
  actors::journal& journal;
  telemetry::metrics& metrics;
  random_source& random;
  span_recorder& spans;
  record_clock& records;
  std::uint64_t first_sequence;
  std::vector<context_status>& contexts;
  failed_tries& failed;
  actors::directory& directory;
};

/// `parent` monitors it.
caf::actor spawn_notifier(base_actor& parent, const notifier_dependencies& shared, const context_declaration& context, fence guard,
                          std::shared_ptr<notification_sink> sink);

}  // namespace crema::actors
