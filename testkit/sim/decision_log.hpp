// Every call of a rule in one run, on any node, with its inputs and its result. Most belong to steps that commit, and some do not.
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

namespace crema::sim {

struct logged_decision {
  /// The argument of `g.find`: a state, and a number or a key.
  using row_name = std::pair<const record_type*, std::variant<std::uint64_t, std::string>>;
  struct lookup_results {
    std::map<const record_type*, std::vector<reference_row>> rows;
    std::map<row_name, reference_row> single_rows;  ///< without a state if none was found; then by key also without a number
    std::map<const record_type*, bool> has_any;
    std::vector<std::string> tokens;

    bool empty() const noexcept { return rows.empty() && single_rows.empty() && has_any.empty() && tokens.empty(); }
  };

  std::uint16_t context = 0;
  std::array<std::uint8_t, 8> span{};  ///< all decisions of one step have the same
  value state;
  std::uint64_t version = 0;
  value command;
  given inputs;  ///< without its settings, replies and lookups
  std::vector<value> replies;
  lookup_results looked_up;
  result<outcome> decided;

  /// Whether it is a last round that succeeds without an event, a timer or a call.
  bool only_reads() const noexcept { return decided && decided->asks.empty() && decided->events.empty() && !decided->has_effects(); }
  /// Runs the rule again with the same time and lookups. Propagates what it throws.
  result<outcome> repeat(const system_declaration& system, const system_settings& settings, const value& on_state, bool exists,
                         const std::vector<value>& with_replies) const;
};

class decision_log {
 public:
  /// For runtime_settings::run_rule.
  result<outcome> run_rule(const actors::rule_call& call);

  /// Oldest first.
  const std::vector<logged_decision>& of_trace(const trace_context& trace) const;
  /// By "context: command": the asks that had to be decided again, because they met another chain. Those that may overlap are left out.
  std::map<std::string, std::uint64_t> conflicts(const system_declaration& system) const;

 private:
  std::map<decltype(trace_context::trace_id), std::vector<logged_decision>> by_trace_;
};

/// Whether any context of the system may ask for this command.
bool is_asked_for(const system_declaration& system, const record_type& command);

}  // namespace crema::sim
