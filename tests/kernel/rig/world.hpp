// Start here. The rig runs one scenario of the Spin model against the kernel, in one order of events that a seed chooses.
//
// The toy_* files stand in for the kernel's real drivers, and call it as those do:
//
//   toy_attempt   actors/entity/attempt_runner.cpp             toy_shard      actors/transactions/transaction_manager.cpp
//   toy_entity    actors/entity/entity.cpp, ask_rounds.cpp     toy_remote     actors/transactions/remote/
//   toy_steps     actors/transactions/tentative_steps.cpp
//
// A run begins with a storm: messages are lost, repeated and delayed, one shard may fail over, and a decision may give up. Then it is calm,
// and everything must end. No deadline passes and no entity polls its queue, because either would hide a deadlock or a lost wake-up.
//
// The rig has no threads, so each attempt is atomic. It also leaves out the deposed leader, whose checks are not part of the kernel.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "tests/kernel/rig/history.hpp"
#include "tests/kernel/rig/schedule.hpp"
#include "tests/kernel/rig/toy_journal.hpp"
#include "tests/kernel/rig/toy_messages.hpp"

namespace crema::kernel::rig {

class toy_shard;

/// A mistake that the toy drivers make on purpose. The model has the same bugs, except for the last two.
enum class bug : std::uint8_t {
  none,
  no_incarnation,
  read_from_intents,
  read_past_intents,
  no_shared_lock,
  upgrade_past_readers,
  no_validation,
  no_detection,
  abort_without_cycle,
  no_inquiry,
  reply_before_sync,
  vote_on_early_reply,
  decision_before_sync,
  confirm_before_sync,
  abort_on_timeout,
  no_revised_reply,
  no_predecessors,
};

class world {
 public:
  world(const scenario& s, std::uint64_t seed, bug injected = bug::none);
  world(const world&) = delete;
  world& operator=(const world&) = delete;
  ~world();

  /// Returns the properties that the run has violated.
  std::set<std::string> run();

  bool has(bug b) const noexcept { return injected_ == b; }
  /// Never returns the same number twice, nor 0.
  std::uint64_t next_number() noexcept { return ++last_number_; }
  /// Returns the label for a new attempt of the client's transaction.
  std::string next_label(std::size_t client);
  void respond(const toy_record& response);
  /// The client's request has failed without a result, so the client sends it again.
  void repeat_request(std::size_t client);

  void send(shard_id from, shard_id to, const message& m);
  std::string encode(toy_body body);
  const toy_body& decode(const message& m) const { return bodies_.at(std::stoul(m.body)); }

  /// Adds the line that `describe` returns to the trace, if there is one.
  template <class Describe>
  void note(const Describe& describe) {
    if (trace != nullptr) *trace += describe() + "\n";
  }

  const scenario& of;
  schedule events;
  history seen;
  std::int64_t now_ms = 0;
  std::string* trace = nullptr;

 private:
  enum class client_is : std::uint8_t { held_back, sending, waiting };

  toy_shard& shard_of_client(std::size_t client) const;
  void run_storm();
  void run_until_idle();
  bool run_event();
  void tick();
  void fail_over(shard_id shard);
  bool is_idle() const;

  const bug injected_;
  std::array<toy_journal, scenario::shards> journals_;
  std::array<std::unique_ptr<toy_shard>, scenario::shards> shards_;
  std::vector<client_is> clients_;
  std::vector<std::uint64_t> attempts_;  // by client
  std::deque<toy_body> bodies_;
  std::uint64_t last_number_ = 0;
  bool is_network_faulty_ = false;
};

std::string name_of(const storage::transaction_id& id);

}  // namespace crema::kernel::rig
