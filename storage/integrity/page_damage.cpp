#include "storage/integrity/page_damage.hpp"

#include "core/base/text/program_name.hpp"
#include "storage/kv/directory/data_directory.hpp"

namespace crema::storage {

namespace {

// Whether a restore can begin at all. It needs the metadata tables, which say how to decode the journal and which part of it is still in
// the log.
bool can_begin(const page_report& pages) {
  return !pages.is_damaged(table::meta) && !pages.is_damaged(table::schemas) && !pages.is_damaged(table::applied);
}

// Returns the last offset of a damaged journal that can be restored, or 0 if there is none. A restore also reads the first record after its
// target, so that record must be in an intact block, too.
std::uint64_t last_before_damage(const page_report& pages) {
  return can_begin(pages) && pages.journal_intact_to > 1 ? pages.journal_intact_to - 1 : 0;
}

}  // namespace

verify_report report_of(const page_report& pages) {
  verify_report report;
  report.readable = false;
  report.faults = pages.faults;
  report.faults_total = pages.faults_total;
  report.advice = "nothing else was checked, because the file cannot be read to its end; ";
  if (can_begin(pages) && !pages.is_damaged(table::journal))
    report.advice += with_program_name("the journal is readable: 'crema restore' from this directory rebuilds everything else");
  else if (const auto last = last_before_damage(pages); last > 0)
    report.advice += with_program_name(
                         "recover from a backup with 'crema recover', or restore the data before the damage with 'crema restore' from this "
                         "directory --to ") +
                     std::to_string(last);
  else
    report.advice += with_program_name("recover from a backup with 'crema recover'");
  return report;
}

bool require_readable(const std::filesystem::path& backup, std::optional<std::uint64_t> last_offset) {
  const auto pages = inspect_pages(backup);
  if (!pages || (can_begin(*pages) && !pages->is_damaged(table::journal))) return pages && pages->is_safe_to_copy();
  const auto last = last_before_damage(*pages);
  if (last > 0 && last_offset && *last_offset <= last) return false;
  throw storage_error(storage_errc::corrupt,
                      "The journal in " + backup.string() + " is damaged: " + pages->faults.front() + " " +
                          (last > 0 ? "Restore the data before the damage with --to " + std::to_string(last) + ", or from another backup."
                                    : "Restore another backup."));
}

void require_intact_pages(const std::filesystem::path& directory, const std::string& integrity_warning) {
  const auto pages = check_pages(directory / data_file_name);
  if (!pages.sound()) throw_integrity_error(integrity_warning, report_of(pages));
}

}  // namespace crema::storage
