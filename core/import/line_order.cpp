#include "core/import/line_order.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/queries/constraints.hpp"

namespace crema {

namespace {

// Ends a rule that reads other aggregates. It is no std::exception, so that the rule does not catch it by accident.
struct reads_other_data {};

class no_lookups final : public lookups {
 public:
  reference_rows rows_of(const record_type&) override { throw reads_other_data(); }
  const reference_row* row_with_id(const record_type&, std::uint64_t) override { throw reads_other_data(); }
  const reference_row* row_with_key(const record_type&, std::string_view) override { throw reads_other_data(); }
  std::span<const reference_row> search(detail::search_request) override { throw reads_other_data(); }
  std::string random_token() override { throw reads_other_data(); }
};

}  // namespace

// The lines have one context, so none of them changes an aggregate to which another line refers, except through a reference within that
// context.
bool independent_lines::add(const command_request& line) {
  const auto& context = system_.contexts[line.context];
  if (std::exchange(context_, line.context).value_or(line.context) != line.context) return false;
  if (is_self_contained(context)) return true;
  create_aggregates_ = true;
  const auto state = created_by(line);
  return state && claim_receiver_of(line) && claim_values_of(context, line.id.value_or(0), *state);
}

// Lines with and without ids are not mixed, because an id may be that of another line's key, or one that the node assigns to another line.
bool independent_lines::claim_receiver_of(const command_request& line) {
  const auto& key_of = system_.contexts[line.context].key_of;
  if (key_of) return !line.id && receivers_.insert(key_of(line.command)).second;
  if (std::exchange(has_ids_, line.id.has_value()).value_or(line.id.has_value()) != line.id.has_value()) return false;
  return !line.id || receivers_.insert(std::to_string(*line.id)).second;
}

// Whether something may receive such events from several shards, and so depends on the order in which the shards record them.
bool independent_lines::is_read_in_order(const record_type& event) const {
  return std::ranges::count(system_.policies, &event, &policy_declaration::event) > 0 ||
         std::ranges::count(system_.fan_outs, &event, &fan_out_declaration::event) > 0 ||
         std::ranges::any_of(system_.views, [&](const auto& v) { return v.is_global() && v.projection_of(event) != nullptr; });
}

// Whether the declaration alone shows that no aggregate of the context depends on another one.
bool independent_lines::is_self_contained(const context_declaration& context) const {
  return context.asks.empty() && !context.is_searched && !context.is_reference_data &&
         std::ranges::none_of(context.events, [&](const auto& e) { return is_read_in_order(*e.type); });
}

// Rules are pure, so the rule can be tried on an aggregate that does not exist. Returns the new state, if the line does nothing but create
// its aggregate. If the line names its aggregate, the rule must also reject the line once that aggregate exists.
std::optional<value> independent_lines::created_by(const command_request& line) const try {
  const auto& context = system_.contexts[line.context];
  const system_settings no_settings;
  no_lookups others;
  given g;
  g.id = static_cast<std::int64_t>(line.id.value_or(0));
  g.settings = &no_settings;
  g.look_up = &others;
  g.principal = line.principal;
  auto state = context.state->make();
  const auto decide = [&] { return context.handler_of(line.command.type())->decide(state.get(), line.command.data(), g); };
  const auto decided = decide();
  if (!decided || !decided->asks.empty()) return std::nullopt;
  for (const auto& event : decided->events) {
    const auto* const evolver = context.evolver_of(event.type());
    if (evolver == nullptr || is_read_in_order(event.type())) return std::nullopt;
    evolver->evolve(state.get(), event.data());
  }
  g.exists = true;
  if ((line.id || context.key_of) && decide()) return std::nullopt;
  return value(*context.state, std::move(state));
} catch (...) {  // the shard calls the rule again, and reports a real failure
  return std::nullopt;
}

bool independent_lines::claim_values_of(const context_declaration& context, std::uint64_t id, const value& state) {
  return std::ranges::all_of(checks_of_values(system_, context, {}, {id, {}, state}), [&](const constraint_check& check) {
    if (check.is != constraint_check::kind::unique) return check.searched != &context;
    std::vector<std::pair<field_path, detail::operand>> values;
    for (const auto& condition : check.search.conditions) values.emplace_back(condition.path, condition.with);
    return unique_values_.insert(std::move(values)).second;
  });
}

}  // namespace crema
