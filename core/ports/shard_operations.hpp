// What operators can ask only of the leader of one shard. Another node refuses, or throws query_refused, and names the leader.
// Thread-safe. The OpenAPI document has the shapes of the reports.
#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include <crema/external/http_message.hpp>
#include <crema/result.hpp>
#include "core/call_id.hpp"

namespace crema {

/// What an operator wants of a node of the cluster.
enum class node_change : std::uint8_t {
  remove,  ///< it is gone for good
  drain,   ///< it is to be stopped: it leads no more, and is not ready for requests
  add,     ///< it is drained, and is to do its part again
  lead     ///< it takes over
};

class shard_operations {
 public:
  virtual ~shard_operations() = default;

  /// A report, by the end of its path: "circuitbreakers", "supervisors", "books", "contexts", "deadletters" or "faults". Throws
  /// std::out_of_range for any other.
  virtual nlohmann::json inspect(std::string_view report) const = 0;
  /// Every conversation in which an aggregate of the context took part; null where it never recorded anything. May take seconds.
  virtual nlohmann::json causal_tree(std::uint16_t context, std::uint64_t id) const = 0;
  /// What is open in one context, or in all of them: pending steps, and durable messages that nobody has consumed. Each with why and
  /// since when; what is wrong comes first, then what is oldest, 100 at the most. May take some 100 ms.
  virtual nlohmann::json holds(std::optional<std::uint16_t> context) const = 0;
  virtual nlohmann::json outbox(std::optional<std::uint16_t> context) const = 0;
  /// The same for one external service, or for all that are used: how each is doing, and its calls that have no result yet.
  virtual nlohmann::json calls(std::optional<std::uint16_t> service) const = 0;
  virtual void change_node(const std::string& /*name*/, node_change /*what*/, std::function<void(std::optional<rejection>)> done) {
    done(rejection::not_found("This node is standalone; set cluster.node to run it in a cluster."));
  }
  /// `done` is called once the context has stopped or is taking messages again, or was refused.
  virtual void switch_context(std::string_view name, bool running, std::function<void(std::optional<rejection>)> done) = 0;
  virtual void resolve_dead_letter(std::uint64_t id, bool replay, std::function<void(std::optional<rejection>)> done) = 0;
  /// Ends the back-off of the calls to one service, or to all.
  virtual void retry_calls(std::optional<std::uint16_t> service, std::function<void(std::optional<rejection>)> done) = 0;
  virtual void retry_call(call_id id, std::function<void(std::optional<rejection>)> done) = 0;
  /// Ends a call as if its service had sent `response`, or else as unknown. `done` is called once that is durable.
  virtual void resolve_call(call_id id, std::optional<http_response> response, std::function<void(std::optional<rejection>)> done) = 0;
  /// Ends the pause after a restore, of one service or of all. It succeeds where there is none.
  virtual void resume_calls(std::optional<std::uint16_t> service, std::function<void(std::optional<rejection>)> done) = 0;
  /// The fault as it is listed then, with its id. Refused where faults are not enabled, or with the field at fault.
  virtual result<nlohmann::json> add_fault(const nlohmann::json& fields) = 0;
  /// One, or all of them: how many there were.
  virtual std::size_t remove_faults(std::optional<std::uint64_t> id) = 0;
};

}  // namespace crema
