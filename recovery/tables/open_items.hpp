// What is left of a loss, in the table `meta`: open items, their settlements, and the differences that the books accept. They name
// aggregates by number, never by key. Format: docs/formats/tables.md. The steps of a settlement: core/queries/settlement.hpp.
//
// An entry stands for a record that depends on a lost one. The entries of one conversation are an open item, whose id is "order/10".
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/book_sums.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// A key of the table `meta`, and its value. An empty value erases it.
using meta_entry = std::pair<std::string, std::string>;

struct loss_settlement {
  bool is_written_off = false;  ///< false: resolved
  timestamp at{};
  std::string by = {}, reason = {};
};

struct loss_item {
  std::string id;
  timestamp at{};                         ///< of its first record
  std::string lost_by = {};               ///< describe_shard(); stored only in a settled item, or once a restore has moved it
  std::set<std::string> aggregates = {};  ///< which have those records
  std::map<std::string, std::set<std::uint64_t>> numbers = {};  ///< by book: those that may not balance
  std::optional<loss_settlement> settlement = {};
};

/// The entries for a record of shard `holder` that depends on one which shard `lost` has lost. That shard stores them. An arrival has one
/// for each conversation of its messages.
std::vector<meta_entry> open_item_entries(const journal_record& r, shard_id holder, shard_id lost, const system_declaration& system);

bool has_open_items(const snapshot& s);
/// One sentence that names the command.
std::string describe_open_items();
struct open_item_list {
  std::vector<loss_item> items;  ///< at most 1,000, the oldest of them first
  bool is_complete = true;
};
/// `id`: only that item.
open_item_list read_open_items(const snapshot& s, const system_declaration& system, const std::string& id = {});
/// The newest 1,000.
std::vector<loss_item> read_settled_items(const snapshot& s);
/// Replaces the item's entries by a settled item. Empty if it is not open in this shard.
std::vector<meta_entry> close_open_item(const snapshot& s, const system_declaration& system, const std::string& id,
                                        const loss_settlement& settlement);

meta_entry accepted_difference_entry(const system_declaration& system, const book_sums::number_difference& d, timestamp now);
/// Call it before `sums` counts anything.
void load_accepted_differences(const snapshot& s, const system_declaration& system, book_sums& sums);

/// For a restore: the entries of `from`, as they were at `until`.
std::vector<meta_entry> losses_until(const snapshot& from, timestamp until);
/// For a restore: stores an entry of the old shard `from` if it belongs in `to`. If aggregates move, the first shard gets the items, and
/// every shard the accepted differences.
void restore_loss_entry(transaction& tx, const meta_entry& entry, shard_id from, shard_id to, bool moves);

}  // namespace crema::storage
