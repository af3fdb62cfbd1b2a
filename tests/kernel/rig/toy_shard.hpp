// The leader of one shard: its kernel, its entities, and what it appends to its journal. A failover replaces this object.
#pragma once

#include <map>

#include "tests/kernel/rig/toy_entity.hpp"
#include "tests/kernel/rig/toy_remote.hpp"
#include "tests/kernel/rig/world.hpp"

namespace crema::kernel::rig {

class toy_shard {
 public:
  /// Recovers from the journal.
  toy_shard(world& in, shard_id shard, toy_journal& stored, std::uint64_t leader);
  toy_shard(const toy_shard&) = delete;
  toy_shard& operator=(const toy_shard&) = delete;
  ~toy_shard();

  toy_entity& entity(std::uint64_t aggregate) { return entities_.try_emplace(aggregate, *this, aggregate).first->second; }
  /// Whether the shard holds no lock, and awaits nothing.
  bool is_idle() const;
  void perform_effects();
  /// Runs `then` once all that has been appended so far is durable.
  void sync(schedule::event then = [] {});

  transaction_age next_age() { return {outside.now_ms, outside.next_number(), id}; }
  transaction_ptr begin(toy_command& request, watcher_ptr coordinator);
  /// Records the result of a client's request, with the intents of `t` if it is set, and then responds.
  void commit(const toy_command& request, const outcome& decided, const transaction_ptr& t);
  void store_intents(const transaction& t);
  /// Returns the sequence of the last step, 0 if there is no step, or nullopt if the decision of a predecessor must come first.
  std::optional<std::uint64_t> apply_commit_decision(const storage::transaction_id& of);

  world& outside;
  const shard_id id;
  const std::uint64_t epoch;  ///< counts the shard's leaders. It is also the incarnation of the ask server
  toy_journal& journal;
  protocol kernel;
  toy_remote remote{*this};

 private:
  void recover();
  std::uint64_t record_steps(const transaction& t);

  std::map<std::uint64_t, toy_entity> entities_;
};

}  // namespace crema::kernel::rig
