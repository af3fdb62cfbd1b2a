// The port through which commands reach a running system. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <crema/child_address.hpp>
#include <crema/placement.hpp>
#include <crema/record.hpp>
#include <crema/result.hpp>
#include "core/base/process/sender_id.hpp"
#include "core/base/telemetry/trace_context.hpp"
#include "core/messages/owner_claim.hpp"
#include "core/ports/caller.hpp"
#include "core/queries/stored.hpp"

namespace crema {

struct command_request {
  std::uint16_t context = 0;
  std::optional<std::uint64_t> id;  ///< absent: a new aggregate gets a number
  value command;
  std::optional<std::uint64_t> expected_version;  ///< If-Match
  as_read read_only;                              ///< read-only fields that the client sent back
  std::optional<idempotency_key> idempotency;
  trace_context trace;
  std::chrono::milliseconds time_limit{5000};  ///< shrinks along the chain
  /// Set for a webhook. The command becomes a durable message, and the response has no row: it only confirms storage. The message is
  /// dead-lettered if `id` names no aggregate. It has no preconditions, and is not deduplicated.
  bool is_external_fact = false;
  std::shared_ptr<const caller> client = {};  ///< set: if it has gone while the request is queued, the request is dropped
  owner_claims owners = {};
  crema::principal principal = {};
  process::sender_id sender = {};
};

struct command_response {
  std::optional<rejection> refused;  ///< set: it did not succeed; completion_of() tells whether it is certainly not done
  stored_row resource;               ///< else the aggregate as it is after the command; version 0: it has no event, and no row
  bool replayed = false;             ///< the stored response for the same idempotency key
  /// The shards that have not confirmed their copy of a change of reference data.
  std::vector<shard_id> pending_shards = {};
  std::vector<child_address> children = {};  ///< that the aggregate's events create
  value answer = {};                         ///< set if the rule ends with answering()
};

/// Called exactly once, from any thread, after everything the answer depends on is durable. Must not block or throw.
using response_handler = std::function<void(command_response)>;

class command_port {
 public:
  virtual ~command_port() = default;
  virtual void ask(command_request request, response_handler on_answer) = 0;
};

}  // namespace crema
