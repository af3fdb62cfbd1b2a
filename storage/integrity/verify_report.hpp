// What a check of stored data has found.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace crema::storage {

struct verify_report {
  std::uint64_t records = 0, events = 0, aggregates = 0, rows = 0, view_rows = 0, index_entries = 0, outbox_entries = 0, timers = 0,
                idempotency_keys = 0, dead_letters = 0;
  std::uint64_t last_offset = 0;          ///< the offset of the last event or control record; 0 for an empty journal
  std::uint64_t view_records_behind = 0;  ///< records that the views will apply at the next start
  std::chrono::milliseconds elapsed{0};
  std::vector<std::string> faults;  ///< one sentence for each fault, with its location; at most faults_max
  std::uint64_t faults_total = 0;
  /// How many of the faults are failed builds of a view, an index or states. They are not damage: a node starts, and retries the builds.
  std::uint64_t failed_builds = 0;
  /// How many of the faults are violated constraints. They are not damage either: the rows are corrected on a running node.
  std::uint64_t violated_constraints = 0;
  /// Whether there are open items: inconsistencies that an operator must resolve after a loss of data. They count as one fault, but are not
  /// damage, and can be resolved only on a running node.
  bool has_open_items = false;
  std::string advice;  ///< how to repair the faults, if the usual advice does not apply
  /// Findings that are not faults, such as records that were dated by a wrong clock. There are at most notes_max.
  std::vector<std::string> notes;
  /// False if the file's pages are damaged. The report then has faults, and nothing else was checked.
  bool readable = true;

  static constexpr std::size_t faults_max = 100, notes_max = 100;
  bool clean() const noexcept { return faults_total == 0; }
};

/// Throws storage_error (corrupt) for a store whose integrity was in doubt, and whose report is not clean.
[[noreturn]] void throw_integrity_error(const std::string& integrity_warning, const verify_report& report);

}  // namespace crema::storage
