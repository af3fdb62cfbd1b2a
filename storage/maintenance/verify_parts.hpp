// What the checks of `verify` share. Checks on different threads have different scopes, whose reports and totals are added up at the end.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/encoding/codec.hpp"
#include "core/queries/book_sums.hpp"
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
  /// Of views and finders. What an earlier declaration made counts as `clearing`: it is not compared.
  std::map<derived_ref, build_state> builds{};

  /// Nothing: the data have never had it.
  std::optional<build_phase> phase_of(const derived_ref& what) const {
    const auto at = builds.find(what);
    return at == builds.end() ? std::nullopt : std::optional(at->second.phase);
  }
  bool is_obsolete(const derived_ref& what) const {
    return phase_of(what) == build_phase::clearing || phase_of(what) == build_phase::removing;
  }
  bool is_compared(const view_declaration& v) const { return phase_of({v.resource.id}) && !is_obsolete({v.resource.id}); }
  /// Whether the finder's index must have the entries of this row by now.
  bool is_indexed(const derived_ref& finder, std::uint64_t id) const {
    if (phase_of(finder) != build_phase::filling) return phase_of(finder) == build_phase::complete;
    const auto& b = builds.at(finder);
    return !b.next.empty() && (id < tail_number(b.next) || id > b.last_id);
  }
  /// "order/12".
  std::string name_of(std::uint16_t context, std::uint64_t id) const { return context_name(system, context) + "/" + std::to_string(id); }
  void fault(std::string text) const {
    ++report.faults_total;
    if (report.faults.size() < verify_report::faults_max) report.faults.push_back(std::move(text));
  }
  /// Reports unreadable data as a fault, so that verification can continue.
  template <class Look>
  void guarded(Look look) const {
    try {
      look();
    } catch (const storage_error& e) {
      if (e.code() != storage_errc::corrupt) throw;
      fault(std::string(e.what()) + ".");
    } catch (const decode_error& e) { fault(std::string("an entry cannot be read: ") + e.what() + "."); }
  }
};

/// "record 4711 (partition 3)", of a raw or a decoded one.
template <class Record>
std::string place_of(const Record& r) {
  return "record " + std::to_string(r.sequence) + " (partition " + std::to_string(r.partition) + ")";
}

/// Calls visit(number, cursor) for each stored row of the collection, guarded.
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
  virtual void take(const std::shared_ptr<const journal_record>& r) = 0;
  /// Compares what is left. True: it needs another walk through the journal.
  virtual bool finish() = 0;
};
/// Of one of 2 ^ `share_bits` shares of the aggregates.
std::unique_ptr<rows_check> make_aggregates_check(const verify_context& in, std::size_t aggregates_max, unsigned share_bits,
                                                  std::size_t share);
/// Records from `position` on are not in the view's rows yet. Beyond `rows_max` decoded rows, it uses spill_memory.
/// A view that spans shards takes only the records that it has shown, in that order (shown_order). If `differences` is set, it gets the
/// rows that differ, and an error of the projection.
std::unique_ptr<rows_check> make_view_check(const verify_context& in, const view_declaration& view, std::uint64_t position,
                                            std::size_t rows_max, row_differences* differences = nullptr);

/// A fault for each of the first numbers that do not balance in this book. Only when nothing is in progress.
void report_imbalance(const verify_context& in, const book_sums& sums, std::size_t place);

/// The names of the books that may cross shards, and whose stored sums do not follow from the journals.
std::set<std::string> books_differing_across_shards(const data_source& shards, const system_declaration& system, const job_options& job);

/// Fills `builds`, and notes in the report what is not built yet. Before all other checks.
void inspect_builds(verify_context& in);

/// Rows and idempotency keys that no record accounts for, and the counts of rows. After the checks of rows.
void check_totals(const verify_context& in);

/// The sum of the hashes of the row's index keys.
std::uint64_t index_digest_of(const resource_declaration& resource, std::uint64_t id, const value& row);
struct stored_index {
  std::uint64_t digest = 0, aggregate_keys = 0;
};
stored_index scan_index(const verify_context& in);
/// After check_totals().
void check_index(const verify_context& in, const stored_index& stored);

}  // namespace crema::storage
