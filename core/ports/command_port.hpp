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
#include "core/values/merge_patch.hpp"

namespace crema {

struct command_request {
  std::uint16_t context = 0;
  std::optional<std::uint64_t> id;  ///< if absent, the node allocates an id or finds the aggregate by its key
  value command;
  std::optional<std::uint64_t> expected_version;  ///< from the If-Match header
  echoed_fields read_only;                        ///< read-only fields that the client sent back
  std::optional<idempotency_key> idempotency;
  trace_context trace;
  std::chrono::milliseconds time_limit{5000};  ///< the time limit of the whole command; each nested ask gets a shorter limit
  /// Set for a webhook. The command becomes a durable message, and the response has no row: it only confirms that the message is stored.
  /// The message becomes a dead letter if `id` names no aggregate. Such a request has no preconditions, and is not deduplicated.
  bool is_external_fact = false;
  /// If set, the request is dropped when the client disconnects while the request is queued.
  std::shared_ptr<const caller> client = {};
  owner_claims owners = {};
  crema::principal principal = {};
  process::sender_id sender = {};
  kept_fields kept = {};  ///< the fields that a merge patch leaves out
};

struct command_response {
  /// Set if the command did not succeed. completion_of() tells whether it certainly had no effect.
  std::optional<rejection> rejected;
  /// On success, the aggregate after the command. Version 0 means that the aggregate has no events, and therefore no row.
  stored_row resource;
  bool replayed = false;  ///< whether this is the stored response to an earlier request with the same idempotency key
  /// Set only if the command has changed reference data, such as a menu, which the other shards cache. Lists the shards that have not yet
  /// confirmed that their cache has the change.
  std::vector<shard_id> pending_shards = {};
  std::vector<child_address> children = {};  ///< the child aggregates that the recorded events create
  value answer = {};                         ///< set if the rule ends with answering()
};

/// Called exactly once, from any thread, after everything that the response depends on is durable. Must not block or throw.
using response_handler = std::function<void(command_response)>;

class command_port {
 public:
  virtual ~command_port() = default;
  virtual void ask(command_request request, response_handler on_answer) = 0;
};

}  // namespace crema
