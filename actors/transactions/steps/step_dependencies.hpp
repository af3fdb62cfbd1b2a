// The parts of a node with which a step is decided and recorded.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "actors/runtime/context_status.hpp"
#include "actors/runtime/directory.hpp"
#include "actors/runtime/locator.hpp"
#include "actors/runtime/message_dispatcher.hpp"
#include "actors/runtime/record_clock.hpp"
#include "actors/runtime/reference_data.hpp"
#include "actors/runtime/shard_dependencies.hpp"
#include "actors/runtime/span_recorder.hpp"

namespace crema::actors {

struct step_dependencies : shard_dependencies {
  record_clock& records;
  const locator& locations;
  const std::shared_ptr<reference_data>& references;
  bool keeps_creation_times;
  std::vector<context_status>& contexts;
  message_dispatcher& dispatcher;
  actors::directory& directory;
  const std::string& history;
  span_recorder& spans;
};

}  // namespace crema::actors
