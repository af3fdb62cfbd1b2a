#include "storage/integrity/verify_report.hpp"

#include "core/base/text/program_name.hpp"
#include "storage/store.hpp"

namespace crema::storage {

void throw_integrity_error(const std::string& integrity_warning, const verify_report& report) {
  throw storage_error(storage_errc::corrupt,
                      integrity_warning + ", and it is incomplete. The first of " + std::to_string(report.faults_total) +
                          " faults: " + report.faults.front() +
                          with_program_name(" 'crema verify' lists all faults. If you have a backup, run 'crema recover'. Otherwise, "
                                            "'crema restore' creates a new data directory from the readable part of the journal."));
}

}  // namespace crema::storage
