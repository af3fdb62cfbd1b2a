// The ask client and the ask server of one toy shard: all that it sends to other shards, and receives from them.
#pragma once

#include <array>

#include "kernel/ask_receiver.hpp"
#include "kernel/ask_sender.hpp"
#include "tests/kernel/rig/scenario.hpp"
#include "tests/kernel/rig/toy_messages.hpp"

namespace crema::kernel::rig {

class toy_shard;
class world;

class toy_remote {
 public:
  explicit toy_remote(toy_shard& of);

  void send_ask(shard_id to, const command_ptr& c);
  /// Sends the transaction's commit decision, if its record is before the sequence `durable`.
  void send_decision(const storage::transaction_id& of, std::uint64_t durable);
  /// Sends the notices and inquiries.
  void perform(const effects& out);
  /// Does nothing unless the timer has been started.
  void on_resend_timer();
  void receive(shard_id from, message m);
  bool is_idle() const { return sender_.is_idle(); }

 private:
  void send_to_each(std::uint64_t shards, const message& m);
  void send_response(shard_id to, message m);
  void inquire(const std::vector<transaction_ptr>& transactions);
  void perform(const ask_sender::effects& out);
  void check_timeouts();
  void on_response(const message& m);

  void on_ask(shard_id from, const message& m);
  void on_reply(shard_id from, ask_id ask, const transaction_ptr& t, toy_reply reply);
  void on_commit_decision(const storage::transaction_id& of);
  void hold(ask_receiver::held_response r, bool needs_barrier = true);
  void release(std::uint64_t passed_barrier = 0);

  toy_shard& shard_;
  world& world_;
  protocol& kernel_;
  ask_sender sender_;
  ask_receiver receiver_;
  std::array<std::uint64_t, scenario::shards> servers_{};  // the last known incarnation of each shard's ask server
  bool has_resend_timer_ = true;
};

}  // namespace crema::kernel::rig
