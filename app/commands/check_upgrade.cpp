#include "app/commands/check_upgrade.hpp"

#include <filesystem>
#include <iostream>
#include <memory>
#include <vector>

#include "app/commands/local_backup.hpp"
#include "app/commands/stored_data.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/integrity/page_damage.hpp"
#include "storage/maintenance/upgrade_report.hpp"
#include "storage/tables/format.hpp"

namespace crema::commands {

namespace {

int check_directory(const system_catalog& systems, const cli::restore_options& options, const std::filesystem::path& directory) {
  std::vector<std::unique_ptr<storage::store>> from;
  const storage::shard_set all(directory);
  for (const auto& shard : all_shards_in(directory)) {
    if (const auto pages = storage::inspect_pages(shard); pages && !pages->sound())
      throw storage::storage_error(storage::storage_errc::corrupt,
                                   with_program_name("the data is damaged; for details, run: crema verify"));
    from.push_back(open_committed(all, from.size(), options.settings));
  }
  auto system = system_of_backup(systems, options.system, *from.front()->read());
  storage::split_as_stored(system, *with_latest_declaration(from).read());
  add_formats_of_source(system, module_list(systems.modules()), options.settings, *from.front());
  const auto report = storage::check_upgrade(storage::data_source(from), system);
  std::cout << storage::to_text(report);
  return report.passed() ? cli::ok : cli::failed;
}

}  // namespace

int check_upgrade(const system_catalog& systems, const cli::restore_options& options) {
  return with_local_backup(real_environment(), options,
                           [&](const local_backup& local) { return check_directory(systems, options, local.directory); });
}

}  // namespace crema::commands
