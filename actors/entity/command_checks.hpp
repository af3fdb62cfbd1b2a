#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "actors/transactions/steps/step_builder.hpp"

namespace crema::actors {

/// The reasons for which the runtime refuses a command to one aggregate, apart from its rule. Each method propagates what the author's code
/// throws. All references outlive it.
class command_checks {
 public:
  command_checks(const step_dependencies& shared, const context_declaration& context, const process::step_label& label, std::uint64_t id,
                 std::string_view key, const aggregate_state& state)
      : shared_(shared), context_(context), steps_(shared, context, label), id_(id), key_(key), state_(state) {}

  /// Before the rule: existence, ownership, version and read-only fields.
  std::optional<rejection> precondition(const delivery& d) const;
  /// Why a decision that its rule has accepted must not be carried out.
  std::optional<rejection> objection(const delivery& d, const outcome& o) const;
  /// `next`: the state with the decision's events folded in.
  std::optional<rejection> postcondition(const delivery& d, const outcome& o, const value& next) const;
  /// The sender must still be an owner after the command, unless the command removes the aggregate.
  std::optional<rejection> check_next_owner(const delivery& d, const value& next) const;
  /// Backpressure applies only to requests and asks. Durable messages are always accepted.
  std::optional<rejection> no_capacity(const delivery& d, const std::vector<storage::stored_message>& messages) const;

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
