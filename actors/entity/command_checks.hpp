#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "actors/transactions/steps/step_builder.hpp"

namespace crema::actors {

/// The checks by which the runtime, rather than the aggregate's rule, can reject a command. An entity creates this object for one decision,
/// and all constructor arguments must outlive it. Each method passes on any exception from the application's code.
class command_checks {
 public:
  command_checks(const step_dependencies& shared, const context_declaration& context, const process::step_label& label, std::uint64_t id,
                 std::string_view key, const aggregate_state& state)
      : shared_(shared), context_(context), steps_(shared, context, label), id_(id), key_(key), state_(state) {}

  /// The checks before the rule runs: existence, ownership, expected version and read-only fields.
  std::optional<rejection> precondition(const delivery& d) const;
  /// The checks that run after the rule has accepted the command. Returns a rejection if the runtime overrules the decision, for example
  /// because the aggregate's id was never allocated.
  std::optional<rejection> check_decision(const delivery& d, const outcome& o) const;
  /// The checks of the resulting state, such as its owner and its size. `next` is the state with the decision's events applied.
  std::optional<rejection> postcondition(const delivery& d, const outcome& o, const value& next) const;
  /// Returns a rejection if the client would no longer own the aggregate after its command. A command that removes the aggregate is
  /// allowed.
  std::optional<rejection> check_next_owner(const delivery& d, const value& next) const;
  /// Returns a rejection if there is no room for the step's messages, timers or calls. This backpressure applies only to requests and asks;
  /// a durable message is always accepted.
  std::optional<rejection> check_capacity(const delivery& d, const std::vector<storage::stored_message>& messages) const;

 private:
  rejection not_found() const;

  const step_dependencies& shared_;
  const context_declaration& context_;
  const step_builder steps_;
  const std::uint64_t id_;
  const std::string_view key_;
  const aggregate_state& state_;
};

}  // namespace crema::actors
