// The components of a shard that are needed to decide and record a step.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/dispatch/open_item_guard.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/reference/reference_data.hpp"

namespace crema::actors {

struct step_dependencies : shard_dependencies {
  record_clock& records;
  const locator& locations;
  const std::shared_ptr<reference_data>& references;
  bool keeps_creation_times;
  std::vector<context_status>& contexts;
  message_dispatcher& dispatcher;
  actors::directory& directory;
  const std::string& timeline;
  span_recorder& spans;
  open_item_guard& open_items;
};

}  // namespace crema::actors
