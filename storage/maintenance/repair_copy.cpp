#include "storage/maintenance/repair_copy.hpp"

#include <optional>
#include <string>
#include <vector>

#include "storage/integrity/page_damage.hpp"
#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/kv/packed/packed_store.hpp"
#include "storage/layout/layout.hpp"
#include "storage/node_store.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

// A run of adjacent damaged rows. The key range to repair is bounded by the intact rows before and after the run. The keys of the damaged
// rows cannot define the range: they may be damaged too, and each replica packs the index entries into different rows (blocks).
struct damaged_rows {
  table where = table::journal;
  std::string after = {};               // the key of the last intact entry before the run; empty if there is none
  std::optional<std::string> end = {};  // the key of the first intact row after the run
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
    if (stop.stop_requested())
      throw storage_error(storage_errc::stopped, "The repair of a copied data file was stopped, because the copy is no longer needed.");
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

// Returns the entries that this node's replica (`own`) has in the key range to repair, as a write set. Throws storage_error (corrupt) if
// one of these entries is damaged in `own` too. In the index, every entry of a damaged block counts as damaged.
std::string entries_in_place_of(const damaged_rows& lost, const snapshot& own) {
  // Read each key directly, because a cursor could skip a damaged key without an error.
  for (const auto& key : lost.keys) (void)own.get(lost.where, key);
  std::string entries;
  const auto at = own.open(lost.where);
  for (bool there = at->seek(lost.after); there && (!lost.end || at->key() < *lost.end); there = at->next())
    if (at->key() != lost.after) append_change(entries, {lost.where, at->key(), at->value()});
  return entries;
}

}  // namespace

void repair_copy(const std::filesystem::path& directory, lmdb_options options, const store& own, const std::stop_token& stop) {
  options.preallocate_bytes = 0;
  options.must_exist = true;
  options.name_entry = describe_entry;
  const std::shared_ptr<store> rows = open_lmdb(directory, options);
  if (find_damage(*rows, stop).empty()) return;
  // The page structure is checked first, because an LMDB cursor could crash on a damaged page.
  require_intact_pages(directory, "The copy is damaged");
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
