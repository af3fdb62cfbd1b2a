#include "testkit/rules/given_constraints.hpp"

#include <algorithm>
#include <stdexcept>
#include <string>

#include "core/queries/constraints.hpp"

namespace crema::testing {

namespace {

// The ids of the other rows are chosen by the test kit, so a row that has the aggregate's own id is another aggregate, too.
bool finds_any(search_request search, given_lookups& others) {
  if (search.id) return others.row_with_id(*search.state, *search.id) != nullptr;
  if (search.key) return others.row_with_key(*search.state, *search.key) != nullptr;
  return !others.search(std::move(search)).empty();
}

}  // namespace

std::optional<rejection> violation_of(const system_declaration& system, const row_view& aggregate, bool exists,
                                      const std::vector<value>& events, given_lookups& others) {
  const auto& type = aggregate.state.type();
  const auto context = std::ranges::find(system.contexts, &type, &context_declaration::state);
  if (context == system.contexts.end()) throw std::logic_error("no context of the system has the state '" + std::string(type.name) + "'");
  const auto next = type.copy(aggregate.state.data());
  for (const auto& event : events) {
    const auto* const handler = context->evolver_of(event.type());
    if (handler == nullptr) throw std::logic_error("'" + context->name + "' does not record '" + std::string(event.type().name) + "'");
    handler->evolve(next.get(), event.data());
  }
  const value after(type, next), before = exists ? aggregate.state : value();
  const bool is_archived = context->archived && context->archived(after.data());
  if (is_archived && !exists) return std::nullopt;
  for (const auto& check : is_archived ? checks_of_absence(system, *context, aggregate.id, aggregate.key)
                                       : checks_of_values(system, *context, before, {aggregate.id, aggregate.key, after}))
    if (check.is_violated(finds_any(check.search, others))) return check.violation(*context);
  return std::nullopt;
}

}  // namespace crema::testing
