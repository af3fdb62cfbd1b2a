// The actor that greets the other shards, its partners, at each start. A shard that has lost records thereby finds out at once
// (partner_shards.hpp). The actor also completes the work of `crema recover`, which could use only the shard's own data (ADR 89):
//
//   1. Each partner replies with what it knows about this shard. The journal and all ids resume beyond every value that a partner knows.
//   2. Each partner reads its journal from the point of the loss. It sends the messages and commit decisions that it had already
//      delivered, and an open-item entry for each record that depends on a lost record. This shard forwards what other shards must
//      know: the entries that fence their aggregates, and the transactions that committed although their coordinator records are lost.
//   3. This shard resolves its intents. It commits them if no step of their transaction is lost, and drops them otherwise.
//
// The shard's other actors start afterwards. Each step can be repeated after a crash.
#pragma once

namespace crema::actors {
class recovery_port;
}

namespace crema::recovery {

/// For actors::shard_environment::recovery.
const actors::recovery_port& shard_recovery_protocol() noexcept;

}  // namespace crema::recovery
