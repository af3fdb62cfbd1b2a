#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <cstdint>
#include <list>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "actors/runtime/delivery.hpp"
#include "actors/transactions/intent.hpp"

namespace crema::actors {

/// The response to a root's client, while other shards have not recorded their steps.
struct delayed_answer {
  command_response response;
  response_handler tell;  ///< empty once it has left
};

/// One attempt of a chain, as far as it has reached this shard. Only transaction_manager uses the members that are neither constant nor
/// atomic.
struct chain : std::enable_shared_from_this<chain> {
  enum class phase : std::uint8_t { open, committed, aborted };
  /// Every deadlock has a youngest chain, and that one has both. FROZEN: they pass between shards.
  enum conflict : std::uint8_t { waits = 1, blocks_older = 2 };

  chain(const storage::chain_id& name, chain_age began, storage::address of, std::int64_t now_ms)
      : id(name), age(began), root(std::move(of)), since_ms(now_ms) {}

  const storage::chain_id id;
  const chain_age age;
  const storage::address root;  ///< without its key
  const std::int64_t since_ms;  ///< when it reached this shard; steady clock
  std::atomic<phase> state{phase::open};
  std::atomic<bool> must_repeat{false};         ///< if it fails, its root runs it again, and its caller notices nothing
  std::atomic<bool> has_steps{false};           ///< in any shard
  std::atomic<std::uint8_t> conflicts{0};       ///< that it has ever had
  std::atomic<std::uint32_t> awaited_votes{0};  ///< of partners that have replied early. Until then, this shard does not vote

  std::list<intent> intents;                     ///< in the order of their decisions
  std::set<storage::record_ref> stored_intents;  ///< in any shard but the root's
  caf::actor root_entity;                        ///< empty in other shards
  std::vector<caf::actor> watchers;              ///< the entities at which it has waited
  std::uint32_t open_asks = 0;                   ///< from other shards
  std::uint64_t shards = 0;  ///< a bit for each other one that it has reached. Once it has committed: that has not confirmed this

  // Of a root that has committed with intents in other shards
  storage::outbox_ref verdict;
  std::vector<std::weak_ptr<delayed_answer>> answers;

  bool is_open() const noexcept { return state == phase::open; }
};
using chain_ptr = std::shared_ptr<chain>;

/// Tells an ask's chain from the others that are under way. 0: it is no ask.
inline std::uint64_t chain_tag(const delivery& d) noexcept { return d.chain() ? d.chain()->id.number << 8U | d.chain()->id.shard : 0; }

/// For an ask whose root no longer waits for it.
inline rejection chain_has_ended() { return rejection::overloaded("The chain of this ask has ended."); }

}  // namespace crema::actors
