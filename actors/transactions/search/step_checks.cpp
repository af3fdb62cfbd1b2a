#include "actors/transactions/search/step_checks.hpp"

namespace crema::actors {

step_checks step_checks::of(const locator& locations, const storage::address& subject, const kernel::state_change& step,
                            bool may_be_referenced) {
  const auto& context = locations.system.contexts[subject.context];
  const auto row = kernel::row_change::of(subject, step);
  step_checks all;
  if (!row.after) {
    if (context.is_referenced && (row.before || may_be_referenced))
      all.constraints = checks_of_absence(locations.system, context, subject.id, subject.key);
    return all;
  }
  all.constraints = checks_of_values(locations.system, context, row.before, {subject.id, subject.key, row.after});
  if (const auto at = context.placement_field; at && locations.is_stray(context, row.after)) {
    const auto& f = context.state->fields[*at];
    if (const auto placed_by = f.get(row.after.data()); !row.before || f.get(row.before.data()) != placed_by)
      all.stray_notice = {&context,
                          {.state = context.state, .conditions = {{{*at}, comparison::equal, operand_from(placed_by)}}},
                          search_purpose::stray_notice};
  }
  return all;
}

}  // namespace crema::actors
