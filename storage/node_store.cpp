#include "storage/node_store.hpp"

#include <utility>

#include "storage/filtered/filtered_store.hpp"
#include "storage/integrity/page_damage.hpp"
#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/kv/packed/packed_store.hpp"
#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

std::unique_ptr<store> open_data_file(const std::filesystem::path& directory, lmdb_options options) {
  options.name_entry = describe_entry;
  return open_lmdb(directory, options);
}

}  // namespace

logged_options log_options_of(const node_store_options& options) {
  auto o = options.log;
  o.log.read_only = options.state.read_only;
  o.log.on_purge_error = o.purge.on_error;
  o.log.reserve_bytes = options.state.reserve_bytes;
  // The log retains old segments for lagging followers, and deletes them when the free disk space falls below this threshold. The threshold
  // is high enough that those segments never occupy space that a flush or work in progress needs.
  o.log.retention_free_bytes_min = options.state.reserve_bytes + options.state.preallocate_bytes + 3 * o.memory_bytes_max;
  o.open_copy = [of = options.state](const std::filesystem::path& copy) mutable {
    of.preallocate_bytes = 0;
    of.must_exist = true;
    return make_packed_store(open_data_file(copy, of));
  };
  return o;
}

std::unique_ptr<store> compose_node_store(std::shared_ptr<store> state, const std::filesystem::path& directory,
                                          node_store_options options) {
  options.log.purge.directory = directory;
  options.log.purge.leftovers = {directory / replaced_directory_name, directory / base_backup_directory_name};
  auto logged = make_logged_store(make_packed_store(std::move(state)), log_directory_of(directory), log_options_of(options));
  if (options.filter_bytes == 0) return logged;
  return make_filtered_store(std::move(logged), options.filter_bytes, filter_loading::in_background, options.on_filter_loaded);
}

std::unique_ptr<store> open_state_store(const std::filesystem::path& directory, const node_store_options& options) {
  return make_packed_store(open_data_file(directory, options.state));
}

std::string find_damage(const store& copy, const std::stop_token& stop) {
  constexpr std::uint64_t step_bytes = 4U << 20U;
  for (scrub_position at; !stop.stop_requested();) {
    const auto part = copy.scrub(at, step_bytes);
    if (!part.damaged.empty()) return part.damaged.front();
    if (part.ended) return {};
  }
  throw storage_error(storage_errc::stopped, "The check of the copied data was stopped, because the copy is no longer needed.");
}

void accept_copy(store& copy, const std::filesystem::path& directory) {
  const auto integrity_warning = copy.integrity_warning();
  if (integrity_warning.empty()) return;
  require_intact_pages(directory, integrity_warning);
  copy.accept();
}

std::unique_ptr<store> open_node_store(const std::filesystem::path& directory, node_store_options options) {
  auto state = open_data_file(directory, options.state);
  if (const auto integrity_warning = state->integrity_warning(); !integrity_warning.empty())
    require_intact_pages(directory, integrity_warning);  // before LMDB reads pages that may be damaged
  return compose_node_store(std::move(state), directory, std::move(options));
}

}  // namespace crema::storage
