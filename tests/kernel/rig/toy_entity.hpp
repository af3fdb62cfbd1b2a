// The actor of one toy aggregate: its mailbox, its open decision and its wait queue.
#pragma once

#include <memory>

#include "tests/kernel/rig/toy_messages.hpp"

namespace crema::kernel::rig {

class toy_shard;
class world;

struct toy_decision final : decision {
  using decision::decision;

  command_ptr cause;
  /// What a participant has decided on, and its reply. Set if the decision has used a tentative reply.
  struct {
    std::uint64_t token = 0;
    aggregate_state state;
    std::string label;
    value answer;
  } ended_on;
};
using decision_ptr = std::unique_ptr<toy_decision>;

class toy_entity {
 public:
  toy_entity(toy_shard& in, std::uint64_t id);
  toy_entity(const toy_entity&) = delete;
  toy_entity& operator=(const toy_entity&) = delete;
  ~toy_entity();

  void receive(const command_ptr& c);
  /// Ends the open decision, if there is one, as if its deadline had passed.
  void give_up();
  bool is_idle() const { return !open_ && waiting_.empty() && lock->intents.empty() && lock->readers.empty(); }

  /// Begins a round of the decision, with one ask for each request.
  void ask(decision& d, const toy_command& cause, decision::round round, const std::vector<std::pair<shard_id, toy_request>>& requests);
  /// Does what effects::woken demands.
  static void wake(const kernel::watcher& w);

  toy_shard& shard;
  const lock_ptr lock;
  const watcher_ptr watcher;

 private:
  void post(std::function<void()> handler);
  void decide(const command_ptr& c, decision_ptr d);
  bool try_to_decide(const command_ptr& c, decision_ptr& d, blocked_attempt& blocked);
  void on_reply(std::uint64_t ask, toy_reply r);
  void fail_decision(rejection why);
  void abort_command(const command_ptr& c, decision_ptr d, rejection why);
  lock_waiter waiter_for(const command_ptr& c);
  bool retry_waiter(lock_waiter& w);
  void serve_waiting();
  void publish_waits();
  bool has_lock(const transaction& t) const;

  world& world_;
  decision_ptr open_;
  wait_queue waiting_;
  bool must_serve_ = false;
};

}  // namespace crema::kernel::rig
