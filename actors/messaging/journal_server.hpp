// Sends pieces of this shard's journal to the views and books of any shard that ask for them. It writes nothing, and remembers only the
// requests that wait for an event of their view.
#pragma once

#include <functional>

#include "actors/books/counted_books.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/message_batch.hpp"

namespace crema::actors {

struct journal_server_dependencies : shard_dependencies {
  counted_books& books;
  const std::function<void(const message_batch&)>& send_to_shard;
};

/// `parent` monitors it.
caf::actor spawn_journal_server(base_actor& parent, const journal_server_dependencies& shared);

}  // namespace crema::actors
