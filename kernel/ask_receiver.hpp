// The asks that this shard has received from other shards, until their replies have left.
//
//   arrives ──admit()──▶ in progress ──hold()──▶ held ──release()──▶ answered
//
// An ask is executed at most once. The ids of each shard's asks increase, and each ask names one incarnation of the ask server. The
// receiver remembers the highest id that it has accepted from each shard. An ask without a higher id, or for another incarnation, may have
// been executed before. Such an ask is answered with `retry`.
//
// Every other response waits for a commit of the journal. Even a rejection must wait, because it may depend on records that are not durable
// yet, and because this node may no longer be the leader.
#pragma once

#include <cstdint>
#include <limits>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "kernel/messages.hpp"
#include "kernel/transaction.hpp"

namespace crema::kernel {

class ask_receiver {
 public:
  static constexpr auto no_barrier = std::numeric_limits<std::uint64_t>::max();

  enum class admission : std::uint8_t {
    execute,
    ignore,  ///< it is a copy of an ask whose response has not left yet
    refuse,  ///< send refusal_of() at once
  };
  /// A response that is ready once the record `sequence` is durable, or else the barrier with the number `barrier`. A barrier is an empty
  /// append that follows the response, and whose commit shows that this node is still the leader.
  struct held_response {
    addressed_message response;
    transaction_ptr transaction = {};  ///< if set, the response also waits for the votes that this transaction awaits
    std::uint64_t sequence = 0;        ///< 0 if it depends on no record of its own
    std::uint64_t barrier = no_barrier;
  };

  explicit ask_receiver(std::uint64_t incarnation) : incarnation_(incarnation) {}

  admission admit(shard_id from, const message& ask);
  message refusal_of(shard_id from, const message& ask) const;
  /// Ends an admitted ask whose response needs no commit, because nothing was executed.
  void dismiss(shard_id from, ask_id ask);
  /// If the asking shard is itself a participant, both shards must write intents to disk. An early reply lets the two writes run in
  /// parallel. A shard that awaits a vote does not reply early, because two shards could then wait for each other's votes.
  static bool may_reply_early(const transaction& t, shard_id from, std::uint64_t last_intent) noexcept {
    return last_intent != 0 && from != t.id.shard && t.awaited_votes == 0 && !t.has_setback();
  }
  void hold(held_response r);
  /// Returns the responses that are ready. `durable` is the journal's first sequence that is not durable. Send them before the next call of
  /// admit(), or else a copy of an ask could be refused before its reply has left.
  std::vector<addressed_message> release(std::uint64_t durable, std::uint64_t passed_barrier);

 private:
  const std::uint64_t incarnation_;
  std::map<shard_id, ask_id> marks_;  // the highest id that was accepted from each shard
  std::set<std::pair<shard_id, ask_id>> in_progress_;
  std::list<held_response> held_;
  std::uint64_t passed_barrier_ = 0;
};

}  // namespace crema::kernel
