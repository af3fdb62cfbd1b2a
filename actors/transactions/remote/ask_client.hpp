// The ask client is the actor that sends this shard's asks to participants in other shards. It also sends the commit decisions of the
// transactions whose coordinators are in this shard, and the inquiries about the others (ADR 1). One timer repeats all three. It
// has a circuit breaker for each other shard, which opens when that shard stops responding.
#pragma once

#include <atomic>
#include <functional>
#include <utility>
#include <vector>

#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/requests/request_endpoint.hpp"
#include "actors/transactions/transaction_manager.hpp"
#include "core/base/process/assertion.hpp"
#include "kernel/ask_sender.hpp"

namespace crema::actors {

/// An ask for another shard, as an entity sends it to the ask client. The entity gets exactly one reply: if this object is destroyed
/// without an answer, its destructor sends a rejection.
class outgoing_ask final : public kernel::remote_ask {
 public:
  outgoing_ask(delivery_ptr ask, shard_id shard) : ask_(std::move(ask)) {
    ask_->acknowledged = true;
    transaction = ask_->transaction();
    to = shard;
    deadline_ms = ask_->deadline_ms;
  }
  outgoing_ask(const outgoing_ask&) = delete;
  outgoing_ask& operator=(const outgoing_ask&) = delete;
  ~outgoing_ask() override {
    if (ask_)
      answer({.rejected =
                  rejection::overloaded("The transaction could not reach a participant in another shard, and was aborted. Try again.")});
  }

  static outgoing_ask& of(kernel::remote_ask& ask) noexcept { return static_cast<outgoing_ask&>(ask); }  // NOLINT(*-static-cast-downcast)
  const delivery& asked() const noexcept { return *ask_; }
  void answer(ask_reply reply) {
    assert_that(ask_ != nullptr, "an ask gets exactly one reply");
    const auto asked = std::exchange(ask_, nullptr);
    reply.ask = asked->as<delivery::ask>().number;
    send_reply(asked->as<delivery::ask>().reply_to, std::move(reply));
  }

 private:
  delivery_ptr ask_;
};
using outgoing_ask_ptr = std::unique_ptr<outgoing_ask>;

struct ask_client_dependencies : shard_dependencies {
  record_clock& records;
  std::vector<context_status>& contexts;
  transaction_manager& transactions;
  actors::directory& directory;
  request_endpoint& network;
  std::atomic<std::uint64_t>& open_circuits;  ///< one bit for each shard, set while that shard does not respond
};

/// Spawns the ask client, monitored by `parent`.
caf::actor spawn_ask_client(base_actor& parent, const ask_client_dependencies& shared);

}  // namespace crema::actors
