// Reports what the constraint checker (actors/background/constraint_checker.hpp) has stored.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "actors/background/job_names.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"
#include "core/queries/constraint_violations.hpp"
#include "core/reports/health_report.hpp"
#include "storage/tables/constraint_progress.hpp"

namespace crema::actors {

namespace {

void add_unfinished_check(health_report& to, const services& shared, const context_declaration& c,
                          const std::optional<storage::constraint_progress>& progress) {
  std::string detail;
  if (progress)
    detail = "The check has reached the id " + std::to_string(progress->reached_id) + " of " + std::to_string(progress->last_id) + ".";
  if (const auto obstacle = shared.jobs.report(job_names::constraints(c.name), shared.time.steady_ms(), {}).last_error; !obstacle.empty())
    detail += (detail.empty() ? "" : " ") + ("The check is waiting: " + obstacle);
  to.conditions.push_back({condition_type::constraints_unchecked, c.name, std::move(detail)});
}

void add_findings(health_report& to, const context_declaration& c, const storage::constraint_progress& progress) {
  // A condition's detail joins the sentences of all shards, so only the health component has all listed rows.
  constexpr std::size_t rows_in_sentence_max = 10;
  std::map<std::string, std::vector<std::uint64_t>> by_constraint;
  for (const auto& [id, constraint] : progress.listed) by_constraint[constraint].push_back(id);
  for (const auto& [constraint, ids] : by_constraint) {
    const auto rows = list_rows_by_id(c, std::span(ids).first(std::min(ids.size(), rows_in_sentence_max)), ids.size());
    if (constraint.empty()) {
      to.conditions.push_back(
          {condition_type::constraints_unchecked, c.name, rows + " cannot be checked now.", {{condition_type::open_losses}}});
    } else {
      to.conditions.push_back({condition_type::constraint_violated, c.name, rows + ": " + constraint + "."});
      const reports::constraints_health::violation found{c.name, constraint, ids};
      to.change<reports::constraints_health>([&](auto& shown) { shown.violations.push_back(found); });
    }
  }
  if (progress.unlisted > 0)
    to.conditions.push_back({condition_type::constraint_violated, c.name,
                             "From " + c.name + "/" + std::to_string(progress.first_unlisted_id) + " on, the check has found " +
                                 count_of(progress.unlisted, "more row") + "."});
}

}  // namespace

// Read errors are ignored, because the background scrub reports unreadable data.
void add_constraints_health(health_report& to, const services& shared) try {
  for (const auto* const c : storage::constrained_contexts(shared.system, shared.settings.place)) {
    const auto progress = storage::read_constraint_progress(*shared.store.read(), shared.system, *c);
    if (!progress || progress->is_walking()) add_unfinished_check(to, shared, *c, progress);
    if (progress) add_findings(to, *c, *progress);
  }
} catch (const std::exception&) {}

}  // namespace crema::actors
