// What verify.cpp and verify_rows.cpp share. Each check reads one snapshot, and adds what it finds to the report.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/codec.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/tables/derived_catalog.hpp"

namespace crema::storage {

/// What the journal says that the derived tables hold.
struct derived_totals {
  std::uint64_t state_rows = 0, index_entries = 0, idempotency_keys = 0;
  std::map<std::uint16_t, std::uint64_t> collection_rows;  ///< by context
};

struct verify_scope {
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
  /// What cannot be read is a fault, and the next thing is looked at.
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

/// Makes rows again from the records in their order, and compares them with those that are stored.
class rows_check {
 public:
  virtual ~rows_check() = default;
  virtual void take(const std::shared_ptr<const journal_record>& r) = 0;
  /// Compares what is left. True: it needs another walk through the journal.
  virtual bool finish() = 0;
};
std::unique_ptr<rows_check> make_aggregates_check(const verify_scope& in, std::size_t aggregates_max);
std::unique_ptr<rows_check> make_view_check(const verify_scope& in);

/// Fills `builds`, and notes in the report what is not built yet. Before all other checks.
void look_at_builds(verify_scope& in);

/// Rows, index entries and keys that no record accounts for, and the counts of rows. After both of them.
void check_totals(const verify_scope& in);

}  // namespace crema::storage
