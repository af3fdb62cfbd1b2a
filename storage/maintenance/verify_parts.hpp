// The declarations that the checks of `verify` share. Each thread has its own verify_context, and their reports and totals are added up at
// the end.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/encoding/codec.hpp"
#include "core/reports/invariant_sums.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/states/row_differences.hpp"
#include "storage/tables/derived_catalog.hpp"

namespace crema::storage {

/// The expected totals of the derived tables, according to the journal.
struct derived_totals {
  std::uint64_t state_rows = 0, aggregate_keys = 0, idempotency_keys = 0;
  std::uint64_t index_digest = 0;                          ///< the sum of index_digest_of() over all rows
  std::map<std::uint16_t, std::uint64_t> collection_rows;  ///< by context
};

struct verify_context {
  const snapshot& now;
  const system_declaration& system;
  const type_catalog& types;
  std::uint16_t partitions;
  verify_report& report;
  derived_totals& totals;
  /// The build states of views and indexes. A view or index that was built for an earlier version of its declaration gets the phase
  /// `clearing` here, and is not compared with the journal.
  std::map<derived_ref, build_state> builds{};

  /// Returns the build phase of a view or index, or nullopt if it has never been built in these data.
  std::optional<build_phase> phase_of(const derived_ref& what) const {
    const auto at = builds.find(what);
    return at == builds.end() ? std::nullopt : std::optional(at->second.phase);
  }
  bool is_obsolete(const derived_ref& what) const {
    return phase_of(what) == build_phase::clearing || phase_of(what) == build_phase::removing;
  }
  bool is_compared(const view_declaration& v) const { return phase_of({v.resource.id}) && !is_obsolete({v.resource.id}); }
  /// Whether this index must already have the entries of this row. An index that is still being built need not have them.
  bool is_indexed(const derived_ref& finder, std::uint64_t id) const {
    if (phase_of(finder) != build_phase::filling) return phase_of(finder) == build_phase::complete;
    const auto& b = builds.at(finder);
    return !b.next.empty() && (id < tail_number(b.next) || id > b.last_id);
  }
  /// Returns an aggregate's name, such as "order/12".
  std::string name_of(std::uint16_t context, std::uint64_t id) const { return context_name(system, context) + "/" + std::to_string(id); }
  void fault(std::string text) const {
    ++report.faults_total;
    if (report.faults.size() < verify_report::faults_max) report.faults.push_back(std::move(text));
  }
  /// Reports unreadable data as a fault, so that verification can continue.
  template <class Check>
  void guarded(Check check) const {
    try {
      check();
    } catch (const storage_error& e) {
      if (e.code() != storage_errc::corrupt) throw;
      fault(std::string(e.what()) + ".");
    } catch (const decode_error& e) { fault(std::string("an entry cannot be read: ") + e.what() + "."); }
  }
};

/// Describes a raw or decoded record for a fault, such as "record 4711 (partition 3)".
template <class Record>
std::string place_of(const Record& r) {
  return "record " + std::to_string(r.sequence) + " (partition " + std::to_string(r.partition) + ")";
}

/// Calls visit(id, cursor) for each stored row of the collection. A row that cannot be read is reported as a fault.
template <class Visit>
void for_each_row(const verify_context& in, const resource_declaration& resource, Visit visit) {
  const auto prefix = collection_prefix(resource.id);
  const auto at = in.now.open(table_of(resource.id));
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
    in.guarded([&] { visit(tail_number(at->key()), *at); });
}

/// Rebuilds rows from the records, and compares them with the stored rows.
class rows_check {
 public:
  virtual ~rows_check() = default;
  virtual void handle(const std::shared_ptr<const journal_record>& r) = 0;
  /// Compares the remaining rows. Returns true if the check needs another pass through the journal.
  virtual bool finish() = 0;
};
/// Makes the check of aggregates. The aggregates are divided by hash into 2 ^ `share_bits` shares, and the check covers one share.
std::unique_ptr<rows_check> make_aggregates_check(const verify_context& in, std::size_t aggregates_max, unsigned share_bits,
                                                  std::size_t share);
/// Makes the check of one view. The records from `position` on are ignored, because the view has not applied them yet. The check keeps up
/// to `rows_max` decoded rows, and moves further rows to spill_memory. For a view that spans shards, give the check only the records that
/// the view has applied, in the same order (applied_order). If `differences` is set, the rows that differ and any error of the projection
/// are added to it.
std::unique_ptr<rows_check> make_view_check(const verify_context& in, const view_declaration& view, std::uint64_t position,
                                            std::size_t rows_max, row_differences* differences = nullptr);

/// Reports a fault for each aggregate, up to ten, for which the two sums of the invariant `system.invariants[place]` differ. Call this only
/// if no message or transaction is in progress, because the sums may differ until then.
void report_violations(const verify_context& in, const invariant_sums& sums, std::size_t place);

/// The names of the invariants that may cross shards, and whose stored sums do not follow from the journals.
std::set<std::string> invariants_differing_across_shards(const data_source& shards, const system_declaration& system,
                                                         const job_options& job);

/// Fills `in.builds`, and adds a note to the report for everything that is not built yet. Call this before all other checks.
void inspect_builds(verify_context& in);

/// Checks the row counts, and finds rows and idempotency keys that no record accounts for. Call this after the checks of rows.
void check_totals(const verify_context& in);

/// The sum of the hashes of the row's index keys.
std::uint64_t index_digest_of(const resource_declaration& resource, std::uint64_t id, const value& row);
struct stored_index {
  std::uint64_t digest = 0, aggregate_keys = 0;
};
stored_index scan_index(const verify_context& in);
/// Compares the stored index with the expected totals, and reports the entries that differ. Call this after check_totals().
void check_index(const verify_context& in, const stored_index& stored);

}  // namespace crema::storage
