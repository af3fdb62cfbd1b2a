// What a node does for itself now and then: forgets idempotency keys whose time is over, a few at a time, looks whether the disk has
// room for more, gives memory back when nothing has happened for a while, and scrubs the store: reads all of it, slowly, so that damage is
// known before somebody needs what is damaged. Runs under the root; losing it loses nothing.
#pragma once

#include <atomic>
#include <cstdint>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/journal.hpp"
#include "actors/runtime/record_ages.hpp"
#include "actors/settings.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// What the scrub of the store has seen since the node started.
struct scrub_status {
  std::atomic<std::uint64_t> bytes{0}, rounds{0};
  std::atomic<std::uint64_t> damaged{0};  ///< places found by the last whole round or, where those are more, by the present one so far
};

struct housekeeper_dependencies {
  const runtime_settings& settings;
  storage::store& store;
  actors::journal& journal;
  record_ages& ages;
  scrub_status& scrub;
};

/// `parent` monitors it.
caf::actor spawn_housekeeper(base_actor& parent, const housekeeper_dependencies& shared);

}  // namespace crema::actors
