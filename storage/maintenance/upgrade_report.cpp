#include "storage/maintenance/upgrade_report.hpp"

#include <algorithm>
#include <limits>
#include <memory>
#include <vector>

#include "core/declaration/schema.hpp"
#include "core/reports/invariant_sums.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/maintenance/progress_meter.hpp"
#include "storage/maintenance/verify_parts.hpp"
#include "storage/states/state_check.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/global_view.hpp"
#include "storage/tables/stored_invariants.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::storage {

namespace {

std::string why_cannot_start(const data_source& from, const system_declaration& system) try {
  for (const auto* const shard : from) check_format(*shard->read(), system);
  return "";
} catch (const storage_error& e) {
  if (e.code() != storage_errc::format) throw;
  return e.what();
}

class shard_upgrade_check {
 public:
  shard_upgrade_check(const data_source& all, const store& shard, const system_declaration& system, const job_options& job,
                      upgrade_report& report)
      : all_(all), now_(shard.read()), system_(system), job_(job), report_(report), in_{*now_,   system, types_, partitions_of(shard),
                                                                                        faults_, totals_} {}

  void run() {
    inspect_builds(in_);
    list_builds();
    for (const auto& c : system_.contexts)
      if (c.resource) compare_states(c);
    compare_views_and_invariants();
  }

 private:
  void list_builds() {
    auto planned = changed_builds(*now_, system_);
    for (const auto& b : unfinished_builds(*now_)) planned.try_emplace(b.of, b);
    for (const auto& [what, b] : planned) {
      if (!b || b->phase == build_phase::complete) continue;
      built_.insert(what);
      const auto action = what.is_states()                    ? " is rebuilt from its events, as version " + std::to_string(b->fingerprint)
                          : b->phase == build_phase::removing ? " is deleted"
                          : b->phase == build_phase::clearing ? " is built again"
                                                              : " is built";
      report_.builds.insert("/" + b->name + action);
    }
  }

  row_differences& differences_of(const resource_declaration& resource, const std::string& owner, std::uint32_t version) {
    auto& found = report_.collections[resource.collection];
    found.is_built = found.is_built || built_.contains({resource.id});  // an empty shard has nothing to build
    found.advice = "Declare " + owner + " with .version(" + std::to_string(version + 1) + ").";
    return found;
  }

  void compare_states(const context_declaration& c) {
    constexpr std::uint64_t records_per_step = 100000;
    auto& found = differences_of(*c.resource, "the context '" + c.name + "'", c.version);
    if (stored_digest(*now_) != 0)
      for (auto& field : new_fields_of(stored_schema(*now_), c).mandatory)
        report_.collections[c.resource->collection].lacking.insert(std::move(field));
    progress_meter progress(job_, "checking the states of " + c.resource->collection,
                            read_number(*now_, table::meta, row_count_key(c.resource->id)).value_or(0));
    for (state_check check(*now_, c, types_); !check.finished(); progress.reach(check.examined()))
      check.step(*now_, records_per_step, found);
  }

  // A view is compared at its checkpoint. A new or unfinished view is given the whole journal, so that all errors of its projection are
  // found.
  std::unique_ptr<rows_check> check_of(const view_declaration& v) {
    auto position = next_sequence(*now_);
    if (const auto stored = read_build_state(*now_, {v.resource.id}); stored && stored->phase == build_phase::complete) {
      const auto checkpoint = now_->get(table::meta, checkpoint_key(v.resource.id.id));
      position = checkpoint ? wire::reader(*checkpoint).varint() : 0;
    }
    return make_view_check(in_, v, position, verify_aggregates_max / 10,
                           &differences_of(v.resource, "the view '" + v.name + "'", v.version));
  }

  // Loads the invariants' stored sums, which cover the records before some sequence, and returns that sequence. Returns 0 if there are no
  // usable sums, so that a node would count them again from the journal.
  std::uint64_t read_invariants(invariant_sums& into) {
    const auto stored = stored_invariants::read(*now_, system_);
    if (!stored) return 0;
    if (into.decode(stored->sums)) return stored->position;
    report_.builds.insert("the invariants are counted again");
    return 0;
  }

  // Compares a global view (one built from all shards), using only the records that the view has applied so far. A new global view has
  // applied no records, so its projection is not tested.
  void compare_global_view(const view_declaration& v) {
    std::vector<std::unique_ptr<snapshot>> snapshots;
    std::vector<const snapshot*> shards;
    for (const auto* const s : all_) shards.push_back(snapshots.emplace_back(s->read()).get());
    const auto rows = make_view_check(in_, v, std::numeric_limits<std::uint64_t>::max(), verify_aggregates_max / 10,
                                      &differences_of(v.resource, "the view '" + v.name + "'", v.version));
    const auto seen = applied_order::visit(shards, v, types_, 0, [&](const record_ptr& r) {
      rows->handle(r);
      return true;
    });
    if (seen == applied_order::read(*now_, v).count) rows->finish();
  }

  void compare_views_and_invariants() {
    std::vector<std::unique_ptr<rows_check>> views;
    const auto in = read_shard_position(*now_);
    for (const auto& v : system_.views)
      if (!v.source && !spans_shards(v, in))
        views.push_back(check_of(v));
      else if (follows_all_shards(v, in))
        compare_global_view(v);
    invariant_sums stored(system_, verify_aggregates_max), counted(system_, verify_aggregates_max);
    const auto invariants_end = read_invariants(stored);
    progress_meter progress(job_, "projecting the views", next_sequence(*now_));
    journal_follower(types_).for_each(*now_, [&](const record_ptr& r) {
      progress.reach(r->sequence);
      for (const auto& view : views) view->handle(r);
      if (r->sequence < invariants_end)
        for (const auto& e : r->events) counted.count(e, r->subject.id, r->at);
    });
    // Discards the faults so far. They are errors of projections, which the upgrade report already lists.
    faults_ = {};
    for (const auto& view : views) view->finish();
    if (!faults_.clean()) throw storage_error(storage_errc::corrupt, faults_.faults.front());
    for (std::size_t i = 0; i < system_.invariants.size(); ++i)
      if ((in.shards == 1 || !system_.invariants[i].may_cross_shards()) && stored.fingerprint(i) != counted.fingerprint(i))
        report_.differing_invariants.insert(system_.invariants[i].name);
  }

  const data_source& all_;
  const std::unique_ptr<snapshot> now_;
  const system_declaration& system_;
  const job_options& job_;
  upgrade_report& report_;
  const type_catalog types_ = system_.catalog();
  verify_report faults_;
  derived_totals totals_;
  verify_context in_;
  std::set<derived_ref> built_;
};

std::string describe_collection(const std::string& name, const upgrade_report::collection& c) {
  auto out = "/" + name + ": " + std::to_string(c.differing) + " of " + std::to_string(c.compared) + " rows differ\n";
  for (const auto& [field, rows] : c.by_field) out += "  " + std::to_string(rows) + " in '" + field + "'\n";
  for (const auto& e : c.examples) out += "  /" + name + "/" + std::to_string(e.id) + "  " + e.change + "\n";
  if (c.compared > 0)
    for (const auto& field : c.lacking) out += "  the old rows lack the new mandatory field '" + field + "', and get its default\n";
  if (c.errors > 0)
    out += "  PROBLEM: " + c.first_error + (c.errors > 1 ? " (the first of " + std::to_string(c.errors) + " errors)\n" : "\n");
  if (c.keeps_old_rows()) out += "  PROBLEM: a node would keep the old rows. " + c.advice + "\n";
  return out;
}

}  // namespace

bool upgrade_report::passed() const {
  const auto is_fine = [](const auto& c) { return c.second.errors == 0 && !c.second.keeps_old_rows(); };
  return startup_error.empty() && differing_invariants.empty() && constraints.violations.empty() &&
         std::ranges::all_of(collections, is_fine);
}

upgrade_report check_upgrade(const data_source& from, const system_declaration& system, const job_options& job) {
  upgrade_report report;
  report.startup_error = why_cannot_start(from, system);
  if (report.startup_error.empty())
    for (const auto* const shard : from) shard_upgrade_check(from, *shard, system, job, report).run();
  if (report.startup_error.empty() && from.size() > 1)
    report.differing_invariants.merge(invariants_differing_across_shards(from, system, job));
  if (report.startup_error.empty()) report.constraints = verify_constraints(from, system, job);
  return report;
}

std::string to_text(const upgrade_report& report) {
  if (!report.startup_error.empty()) return "failed: a node would not start, because " + report.startup_error + "\n";
  std::string out = report.builds.empty() ? "A node would start, and rebuild nothing.\n" : "A node would start. While it serves:\n";
  for (const auto& build : report.builds) out += "  " + build + "\n";
  for (const auto& [name, found] : report.collections) out += describe_collection(name, found);
  for (const auto& invariant : report.differing_invariants)
    out += "PROBLEM: the invariant '" + invariant + "' would keep totals that its events no longer produce. Rename it to count it again.\n";
  for (const auto& note : report.constraints.notes) out += "note: " + note + "\n";
  for (const auto& violation : report.constraints.violations) out += "PROBLEM: " + violation + "\n";
  return out + (report.passed() ? "passed: all states, views and invariants would follow from the journal\n"
                                : "failed: see each PROBLEM above\n");
}

}  // namespace crema::storage
