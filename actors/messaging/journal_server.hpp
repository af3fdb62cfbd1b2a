// Sends pieces of this shard's journal to the views and books of any shard that ask for them. It writes nothing, and remembers only the
// views that have read to the end, to notify them of their next event.
#pragma once

#include "actors/books/counted_books.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/requests/request_endpoint.hpp"

namespace crema::actors {

struct journal_server_dependencies : shard_dependencies {
  counted_books& books;
  request_endpoint& network;
};

/// `parent` monitors it.
caf::actor spawn_journal_server(base_actor& parent, const journal_server_dependencies& shared);

}  // namespace crema::actors
