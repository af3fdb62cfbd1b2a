// Counts committed events in the books, and stores checkpoints. At startup it reads the journal from the last checkpoint. Runs under the
// root supervisor, and can be restarted without loss.
#pragma once

#include <crema/record.hpp>
#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/counted_books.hpp"
#include "actors/runtime/journal.hpp"
#include "storage/store.hpp"

namespace crema::actors {

struct bookkeeper_dependencies {
  const type_catalog& types;
  const clock& time;
  storage::store& store;
  actors::journal& journal;
  counted_books& books;
};

/// `parent` monitors it.
caf::actor spawn_bookkeeper(base_actor& parent, const bookkeeper_dependencies& shared);

}  // namespace crema::actors
