// What the rig's entities and shards send to each other, in place of actors::delivery.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "kernel/attempt.hpp"

namespace crema::kernel::rig {

/// The part of a command that can travel to another shard.
struct toy_request {
  attempt::command::kind is = attempt::command::kind::direct;
  std::uint64_t aggregate = 0;
  std::string label = {};                                ///< for a rule
  std::uint64_t token = 0;                               ///< for a preparation
  std::optional<std::int64_t> validates = std::nullopt;  ///< set for a validation, which reaches no aggregate
  transaction_age age = {};
  std::shared_ptr<const decision_path> asker = {};
  bool forbids_overlap = false;
};

struct toy_reply {
  std::optional<rejection> rejected = {};
  value answer = {};
  tentative_reply tentative = {};
};
using reply_handler = std::function<void(toy_reply)>;

struct toy_command : toy_request {
  transaction_ptr transaction = {};  ///< null for a client's request
  reply_handler reply = {};          ///< empty for a client's request
  std::size_t client = 0;
};
using command_ptr = std::shared_ptr<toy_command>;

/// The decoded body of a kernel::message.
struct toy_body {
  toy_request ask = {};
  toy_reply reply = {};
  remote_work work = {};
  deadlock_probe probe = {};
  decision_waits waits = {};
};

inline rejection transaction_has_ended() { return rejection::overloaded("the transaction has ended"); }

}  // namespace crema::kernel::rig
