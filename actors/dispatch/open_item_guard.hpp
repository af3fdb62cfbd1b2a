// Prevents a loss of records from doing further harm, until an operator has settled the open items: the inconsistencies that the loss has
// left (ADR 165). Each shard has one guard, which its actors consult for each delivery. Thread-safe.
//
// The guard keeps the shard's open-item entries (storage/tables/open_items.hpp) in memory, and enforces three rules:
// - The aggregates of an incomplete transaction are fenced: they reject commands, and their durable messages wait.
// - An aggregate may have lost the record of a step, although the message that the step sent has already arrived elsewhere. That aggregate
//   rejects new work. It still accepts durable messages, because handling such a message may repeat the lost step. The repeated step does
//   not send its message again, and the open-item entry is closed, because sender and receiver now agree.
// - If the record of a transaction's coordinator is lost, the message that began the transaction may be delivered again, and could take
//   effect twice. So the durable messages of the same conversation (the work that began at the same aggregate) become dead letters. The
//   operator decides whether to replay them.
//
// While there are no open items, rule_on() and append_steps() cost only one atomic load.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "actors/dispatch/delivery.hpp"
#include "actors/dispatch/named_timers.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/tables/open_items.hpp"

namespace crema::actors {

class open_item_guard {
 public:
  struct ruling {
    enum class action : std::uint8_t { deliver, reject, wait, dead_letter } is = action::deliver;
    std::string why = {};  ///< the explanation for a client or an operator, which names the unsettled loss (the open item)
  };

  /// Loads the shard's entries from `stored`. Throws storage_error or decode_error.
  open_item_guard(const system_declaration& system, const storage::snapshot& stored);

  /// Adds or erases open-item entries (which describe unsettled losses of data) in memory, and adds the same changes to `request`. The
  /// changes take effect at once, so the caller must append the request. An element of `entries` that is no open-item entry is only added
  /// to the request. Throws decode_error.
  void change(std::vector<storage::meta_entry> entries, append_request& request);

  /// Decides what to do with a delivery to the aggregate with this id.
  ruling rule_on(const delivery& d, std::uint64_t id) const { return has_any_ ? find_ruling(d, id) : ruling{}; }
  /// Appends the steps like named_timers::append_all. A step may repeat an earlier step whose record was lost, but whose messages were
  /// already delivered. Such messages are removed from the new step, and their open-item entries are closed in the same commit.
  bool append_steps(std::span<append_request* const> steps, named_timers& journal) {
    return has_any_ ? append_without_repeats(steps, journal) : journal.append_all(steps);
  }

 private:
  struct entry;
  using entry_map = std::map<std::string, entry>;  // by the entry's key in the table `meta`
  template <class Key>
  using entry_index = std::multimap<Key, const std::pair<const std::string, entry>*>;
  struct entry {
    std::string item;
    storage::lost_part lost = {};
    storage::aggregate_id conversation;
    std::optional<storage::message_digest> message;
    // The entry's places in the indexes. A search for them would be slow, because one key may have thousands of entries.
    std::vector<entry_index<storage::aggregate_id>::iterator> in_fenced = {};
    entry_index<storage::aggregate_id>::iterator in_lost_coordinator = {};
    entry_index<std::uint64_t>::iterator in_route = {};
  };

  void add(const storage::meta_entry& stored) REQUIRES(mutex_);
  void erase(const std::string& key) REQUIRES(mutex_);
  ruling find_ruling(const delivery& d, std::uint64_t id) const;
  bool append_without_repeats(std::span<append_request* const> steps, named_timers& journal);

  const system_declaration& system_;
  std::atomic<bool> has_any_{false};
  mutable mutex mutex_;
  entry_map entries_ GUARDED_BY(mutex_);
  // `by_fenced_` finds the entries that block a given aggregate. `by_lost_coordinator_` has only the entries of transactions whose
  // coordinator's record is lost. Its key is the conversation: the aggregate at which the work that led to the transaction began.
  entry_index<storage::aggregate_id> by_fenced_ GUARDED_BY(mutex_), by_lost_coordinator_ GUARDED_BY(mutex_);
  entry_index<std::uint64_t> by_route_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
