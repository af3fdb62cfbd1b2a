// Open items: the inconsistencies that a loss of records leaves for an operator to settle (recover-a-shard.md). They are stored in the
// table `meta`. Format: docs/internals/formats/tables.md.
//
// An entry stands for a surviving record that depends on a lost record. The entries of one conversation (all work that began at one
// aggregate) form one open item. The item is named after that aggregate, such as "order/10". An entry is stored in the shard that lost the
// record, and in each shard in which the entry may block an aggregate.
//
// An entry contains no personal data, because erasures do not change entries.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "core/reports/invariant_sums.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// A key of the table `meta`, and its value. An empty value means that the key is erased.
using meta_entry = std::pair<std::string, std::string>;
/// A context's stored id, and an aggregate's id. Unlike a context's name or index, its stored id is the same in every version of a program.
using aggregate_id = std::pair<stored_id, std::uint64_t>;

/// Which kind of lost record a surviving record depends on, from least to most serious. FROZEN: the numbers are on disk.
enum class lost_part : std::uint8_t {
  /// A record whose data the surviving transaction has only read. That transaction is complete, so no aggregate is blocked.
  cause = 0,
  /// The lost record sent a message that the surviving record has received. The sender's step may run again.
  sender = 1,
  step = 2,         ///< another step of the survivor's transaction
  coordinator = 3,  ///< the coordinator's record of the survivor's transaction
};

struct loss {
  shard_id shard = 0;  ///< the shard that has lost the record
  lost_part part = lost_part::cause;
};

/// The most serious of the losses on which the record depends; nullopt if there is none.
std::optional<loss> find_loss(const journal_record& r, const std::function<bool(const record_ref&)>& is_lost);

/// Identifies a message, so that it can be recognized when a step whose record was lost runs again and sends it again. All members are
/// hashes.
struct message_digest {
  std::uint64_t route = 0;    ///< of the message's conversation, sender, receiver and type
  std::uint64_t trace = 0;    ///< of the trace id; it matches if the same request causes the step again
  std::uint64_t content = 0;  ///< of the payload; it matches if the step does not depend on the time
};
message_digest digest_of(const stored_message& m, const system_declaration& system);

struct loss_settlement {
  bool is_written_off = false;  ///< false if the item was resolved
  timestamp at{};
  std::string by = {}, reason = {};
};

/// One entry, or a whole open item, which is the union of its entries.
struct loss_item {
  std::string id;
  timestamp at{};                     ///< the time of the first surviving record
  std::string lost_by = {};           ///< the shard that lost records, from describe_shard()
  lost_part lost = lost_part::cause;  ///< for a whole item, the most serious loss of its entries
  aggregate_id conversation = {};     ///< the aggregate that `id` names
  /// The names of the aggregates that have the surviving records, or had the lost records.
  std::set<std::string> aggregates = {};
  std::set<aggregate_id> fenced = {};  ///< the aggregates that accept no commands
  /// The surviving events and messages, each as its offset and a JSON object.
  std::set<std::pair<std::uint64_t, std::string>> events = {};
  /// By the invariant's name: the ids for which that invariant may be violated.
  std::map<std::string, std::set<std::uint64_t>> ids = {};
  /// Set in an entry for a message whose sender's record is lost.
  std::optional<message_digest> message = {};
  std::optional<loss_settlement> settlement = {};

  /// Whether the loss has left a transaction incomplete. The transaction's aggregates are then blocked in every shard, until an operator
  /// settles the item.
  bool breaks_transaction() const noexcept { return lost >= lost_part::step; }
  /// Whether the shard may have one of the aggregates that this item blocks.
  bool fences_in(shard_position shard, const system_declaration& system) const;
  /// Throws decode_error.
  static loss_item decode(std::string_view bytes);
};

/// Returns the aggregate's name for operators, such as "order/10".
std::string name_of_aggregate(const aggregate_id& aggregate, const system_declaration& system);

/// Returns the entries that report a record of the shard `holder` as depending on lost data. A record of messages that arrived from another
/// shard gets one entry per message. Any other record gets one entry.
std::vector<meta_entry> open_item_entries(const journal_record& r, shard_position holder, loss what, const system_declaration& system);
/// Reads up to `count_max` entries in the order of their keys, beginning after the key `after`.
std::vector<meta_entry> read_open_item_entries(const snapshot& s, const std::string& after, std::size_t count_max);

bool has_open_items(const snapshot& s);
/// Returns a sentence which says that there are open items, and names the command that lists them.
std::string describe_open_items();
struct open_item_list {
  std::vector<loss_item> items;  ///< at most 1,000 items, sorted oldest first
  bool is_complete = true;
};
/// Reads the shard's open items. If `id` is given, reads only that item.
open_item_list read_open_items(const snapshot& s, const std::string& id = {});
/// Reads the 1,000 most recently settled items.
std::vector<loss_item> read_settled_items(const snapshot& s);
/// The item as it was last settled in this shard.
std::optional<loss_item> find_settled_item(const snapshot& s, const std::string& id);
/// Returns the changes that mark an open item (an inconsistency after a loss of data) as settled. If the item is not open in this shard,
/// normally returns no changes. But if `may_repeat` is set and the item was settled before, the changes record a further settlement.
std::vector<meta_entry> close_open_item(const snapshot& s, const std::string& id, const loss_settlement& settlement,
                                        bool may_repeat = false);

meta_entry accepted_difference_entry(const system_declaration& system, const invariant_sums::id_difference& d, timestamp now);
/// Loads the differences that operators have written off into `sums`. Call this before `sums` counts any event.
void load_accepted_differences(const snapshot& s, const system_declaration& system, invariant_sums& sums);

/// For a restore: returns the open items, settlements and accepted differences of `from`, as they were at the time `until`.
std::vector<meta_entry> losses_until(const snapshot& from, timestamp until);
/// For a restore: copies an entry about a loss of data from the old shard `from`, if it belongs in the new shard `to`. If aggregates change
/// shards, shard 0 gets the open items, and every shard gets the written-off differences. A shard also gets each entry that may block one
/// of its aggregates.
void restore_loss_entry(write_transaction& tx, const meta_entry& entry, shard_id from, shard_position to, bool moves,
                        const system_declaration& system);

}  // namespace crema::storage
