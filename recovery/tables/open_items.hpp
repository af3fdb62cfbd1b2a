// What a loss of records leaves to an operator (docs/operate/recover.md), in the table `meta`. Format: docs/formats/tables.md.
//
// An entry stands for a surviving record that depends on a lost one. The entries of one conversation are an open item, whose id is
// "order/10". The shard that has lost the record stores the entry. So does each shard in which the entry may fence an aggregate.
//
// An entry has no personal data, because an erasure does not reach it.
#pragma once

#include <functional>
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
/// A context and a number. Unlike a name or an index, the id of a context is the same in every version of a program.
using aggregate_id = std::pair<stored_id, std::uint64_t>;

/// What a surviving record lacks. FROZEN: the numbers are on disk.
enum class lost_part : std::uint8_t {
  cause = 0,   ///< a record that its transaction has read. The transaction is whole, so nothing is fenced
  sender = 1,  ///< the step that has sent one of its messages. That step may run again
  step = 2,    ///< a step of its transaction
  root = 3,    ///< the root of its transaction
};

struct loss {
  shard_id shard = 0;  ///< that has lost the record
  lost_part part = lost_part::cause;
};

/// The most serious of the losses on which the record depends; nullopt if there is none.
std::optional<loss> find_loss(const journal_record& r, const std::function<bool(const record_ref&)>& is_lost);

/// Recognizes a message that a step sends again, after the record of its first run was lost. All members are hashes.
struct message_digest {
  std::uint64_t route = 0;    ///< its conversation, sender, receiver and type
  std::uint64_t trace = 0;    ///< the same again if the step is caused by the same request
  std::uint64_t content = 0;  ///< the same again if the step does not depend on the time
};
message_digest digest_of(const stored_message& m, const system_declaration& system);

struct loss_settlement {
  bool is_written_off = false;  ///< false: resolved
  timestamp at{};
  std::string by = {}, reason = {};
};

/// An entry, or all entries of an item together.
struct loss_item {
  std::string id;
  timestamp at{};                                               ///< of its first record
  std::string lost_by = {};                                     ///< describe_shard()
  lost_part lost = lost_part::cause;                            ///< of an item: the most serious one
  aggregate_id conversation = {};                               ///< the aggregate that `id` names
  std::set<std::string> aggregates = {};                        ///< that have the surviving records, or had the lost ones
  std::set<aggregate_id> fenced = {};                           ///< those of them that take no command
  std::set<std::pair<std::uint64_t, std::string>> events = {};  ///< by offset, as JSON objects: the surviving events and messages
  std::map<std::string, std::set<std::uint64_t>> numbers = {};  ///< by book: those that may not balance
  std::optional<message_digest> message = {};                   ///< of an entry whose sender is lost
  std::optional<loss_settlement> settlement = {};

  /// Whether a transaction is incomplete. The item then fences aggregates in other shards, too.
  bool breaks_transaction() const noexcept { return lost >= lost_part::step; }
  /// Whether the shard may have one of the fenced aggregates.
  bool fences_in(shard_position shard, const system_declaration& system) const;
  /// Throws decode_error.
  static loss_item decode(std::string_view bytes);
};

/// "order/10"
std::string name_of_aggregate(const aggregate_id& aggregate, const system_declaration& system);

/// The entries for a record of the shard `holder`. An arrival has one for each of its messages.
std::vector<meta_entry> open_item_entries(const journal_record& r, shard_position holder, loss what, const system_declaration& system);
/// In the order of their keys, beginning after the key `after`.
std::vector<meta_entry> read_open_item_entries(const snapshot& s, const std::string& after, std::size_t count_max);

bool has_open_items(const snapshot& s);
/// One sentence that names the command.
std::string describe_open_items();
struct open_item_list {
  std::vector<loss_item> items;  ///< at most 1,000, the oldest of them first
  bool is_complete = true;
};
/// `id`: only that item.
open_item_list read_open_items(const snapshot& s, const std::string& id = {});
/// The newest 1,000.
std::vector<loss_item> read_settled_items(const snapshot& s);
/// The item as it was last settled in this shard.
std::optional<loss_item> find_settled_item(const snapshot& s, const std::string& id);
/// Replaces the item's entries by a settled item. Empty if it is not open in this shard, unless `may_repeat`: then an item that is settled
/// already gets a further settlement.
std::vector<meta_entry> close_open_item(const snapshot& s, const std::string& id, const loss_settlement& settlement,
                                        bool may_repeat = false);

meta_entry accepted_difference_entry(const system_declaration& system, const book_sums::number_difference& d, timestamp now);
/// Call it before `sums` counts anything.
void load_accepted_differences(const snapshot& s, const system_declaration& system, book_sums& sums);

/// For a restore: the entries of `from`, as they were at `until`.
std::vector<meta_entry> losses_until(const snapshot& from, timestamp until);
/// For a restore: stores an entry of the old shard `from` if it belongs in `to`. If aggregates move, the first shard gets the items, and
/// every shard the accepted differences. A shard also gets each entry that may fence one of its aggregates.
void restore_loss_entry(transaction& tx, const meta_entry& entry, shard_id from, shard_position to, bool moves,
                        const system_declaration& system);

}  // namespace crema::storage
