#include "storage/maintenance/mend_copy.hpp"

#include <optional>
#include <string>
#include <vector>

#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/kv/packed/packed_store.hpp"
#include "storage/layout/layout.hpp"
#include "storage/maintenance/page_damage.hpp"
#include "storage/node_store.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

// Adjacent damaged rows. Their keys may be damaged too, and replicas pack the index differently. So the intact neighbours say what is lost.
struct damaged_rows {
  table where = table::journal;
  std::string after = {};               // the last intact entry before them; empty: none
  std::optional<std::string> end = {};  // the first intact row after them
  std::vector<std::string> keys = {};
};

std::string last_key_in_block(std::string_view encoded) {
  entry_block block;
  block.load(encoded);
  return std::string(block.key(block.size() - 1));
}

std::vector<damaged_rows> find_damaged_rows(const snapshot& rows, table t, const std::stop_token& stop) {
  std::vector<damaged_rows> all;
  std::string intact;
  for (const auto at = rows.open(t); at->next();) {
    if (stop.stop_requested()) throw storage_error(storage_errc::stopped, "The copy is no longer needed.");
    const bool is_in_damage = !all.empty() && !all.back().end;
    try {
      (void)at->value();
      intact = at->key();
      if (is_in_damage) all.back().end = intact;
    } catch (const storage_error& e) {
      if (e.code() != storage_errc::corrupt) throw;
      if (!is_in_damage) all.push_back({t, t == table::index && !intact.empty() ? last_key_in_block(*rows.get(t, intact)) : intact});
      all.back().keys.emplace_back(at->key());
    }
  }
  return all;
}

// As a write set. Throws storage_error (corrupt) if `own` has lost one of them too. In the index, that is any entry of a damaged block.
std::string entries_in_place_of(const damaged_rows& lost, const snapshot& own) {
  for (const auto& key : lost.keys) (void)own.get(lost.where, key);  // a cursor could pass a damaged key unnoticed
  std::string entries;
  const auto at = own.open(lost.where);
  for (bool there = at->seek(lost.after); there && (!lost.end || at->key() < *lost.end); there = at->next())
    if (at->key() != lost.after) append_change(entries, {lost.where, at->key(), at->value()});
  return entries;
}

}  // namespace

void mend_copy(const std::filesystem::path& directory, lmdb_options options, const store& own, const std::stop_token& stop) {
  options.preallocate_bytes = 0;
  options.must_exist = true;
  options.name_entry = describe_entry;
  const std::shared_ptr<store> rows = open_lmdb(directory, options);
  if (find_damage(*rows, stop).empty()) return;
  require_intact_pages(directory, "The copy is damaged");  // before a cursor follows them
  accept_copy(*rows, directory);
  std::string entries;
  for (std::size_t t = 0; t < table_count; ++t) {
    const auto all = find_damaged_rows(*rows->read(), static_cast<table>(t), stop);
    if (all.empty()) continue;
    const auto tx = rows->write();
    for (const auto& lost : all) {
      entries += entries_in_place_of(lost, *own.read());
      for (const auto& key : lost.keys) tx->erase(lost.where, key);
    }
    tx->commit();
  }
  const auto packed = make_packed_store(rows);
  const auto tx = packed->write();
  visit_changes(entries, [&](const change& c) { apply_change(*tx, c); });
  tx->commit();
  if (const auto left = find_damage(*rows, stop); !left.empty()) throw storage_error(storage_errc::corrupt, left);
}

}  // namespace crema::storage
