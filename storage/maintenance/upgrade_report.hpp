// What a system would do with data that another version of it has written: `crema check-upgrade`. It only reads.
#pragma once

#include <map>
#include <set>
#include <string>

#include "storage/maintenance/maintenance.hpp"
#include "storage/states/row_differences.hpp"

namespace crema::storage {

struct upgrade_report {
  struct collection : row_differences {
    bool is_built = false;  ///< a node would compute its rows again
    std::string advice;     ///< how to make it do so

    bool keeps_old_rows() const noexcept { return (is_built ? not_outdated : differing) > 0; }
  };

  std::string refusal;                            ///< why a node would not start; then nothing else is reported
  std::set<std::string> builds;                   ///< what a node would do after its start: one sentence each
  std::map<std::string, collection> collections;  ///< of each context and stored view, by name; the counts of all shards
  std::set<std::string> differing_books;          ///< that a node would not count again

  /// Whether a node would start, and its data would then follow from the journal.
  bool passed() const;
};

/// Reads each shard's journal twice. Throws storage_error or decode_error if the data are damaged.
upgrade_report check_upgrade(const data_source& from, const system_declaration& system, const job_options& job = progress_to_stderr);

std::string to_text(const upgrade_report& report);

}  // namespace crema::storage
