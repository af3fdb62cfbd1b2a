// Sees to it that the books are counted from committed events, and stored. After a start it reads from the
// journal what came after the last checkpoint. Runs under the root; losing it loses nothing.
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
