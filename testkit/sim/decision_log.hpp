// Records every call of a rule in one run, on any node, with its inputs and its result. The serializability check replays these decisions.
// The log also contains decisions that never committed, such as those of aborted transactions.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <crema/declaration.hpp>
#include "actors/settings.hpp"
#include "core/queries/search_range.hpp"

namespace crema::sim {

struct logged_decision {
  /// The argument of `g.find`: a state, and an id or a key.
  using row_name = std::pair<const record_type*, std::variant<std::uint64_t, std::string>>;
  struct lookup_results {
    std::map<const record_type*, std::vector<reference_row>> rows;
    /// The results of `g.find`. If no row was found, the entry has no state, and for a lookup by key it has no id either.
    std::map<row_name, reference_row> single_rows;
    std::vector<std::pair<search_request, std::vector<reference_row>>> searches;
    std::vector<std::string> tokens;

    bool empty() const noexcept { return rows.empty() && single_rows.empty() && searches.empty() && tokens.empty(); }
  };

  std::uint16_t context = 0;
  std::array<std::uint8_t, 8> span{};  ///< the span id, which all decisions of one step share
  value state;
  std::uint64_t version = 0;
  value command;
  given inputs;  ///< the rule's `given`, without its settings, replies and lookups
  std::vector<value> replies;
  lookup_results looked_up;
  result<outcome> decided;

  /// The id of the aggregate that decided, in the unsigned form that the runtime uses.
  std::uint64_t aggregate_id() const noexcept { return static_cast<std::uint64_t>(inputs.id); }

  /// Whether the decision is final (it sends no further asks), and succeeded without an event, a timer or a call.
  bool only_reads() const noexcept { return decided && decided->asks.empty() && decided->events.empty() && !decided->has_effects(); }
  /// Runs the rule again with the logged time and lookup results. Propagates any exception from the rule.
  result<outcome> repeat(const system_declaration& system, const system_settings& settings, const value& on_state, bool exists,
                         const std::vector<value>& with_replies) const;
};

class decision_log {
 public:
  /// Runs a rule and logs its decision. Install this function as runtime_settings::run_rule.
  result<outcome> run_rule(const actors::rule_call& call);

  /// The decisions that belong to the trace, oldest first.
  const std::vector<logged_decision>& of_trace(const trace_context& trace) const;
  /// Counts the asks that had to be decided again because they conflicted with another transaction. The key is "context: command". Commands
  /// that are declared to overlap are not counted.
  std::map<std::string, std::uint64_t> conflicts(const system_declaration& system) const;

 private:
  std::map<decltype(trace_context::trace_id), std::vector<logged_decision>> by_trace_;
};

/// Whether any context of the system may ask for this command.
bool is_asked_for(const system_declaration& system, const record_type& command);

}  // namespace crema::sim
