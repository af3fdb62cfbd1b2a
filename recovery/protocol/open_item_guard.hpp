// Keeps a loss of records from doing more harm, until an operator has settled its open items (docs/adr/0165). One per shard; thread-safe.
//
// It has the shard's entries (recovery/tables/open_items.hpp) in memory, and enforces three rules:
// - The aggregates of an incomplete transaction take no command. Their durable messages wait.
// - An aggregate that has lost a step, whose message has arrived, takes no new work. It still takes durable messages, because one of them
//   may repeat that step. The step's message is then not sent again, and its entry is closed: the conversation is whole.
// - If the root of a transaction is lost, the message that had begun it may come again. So the messages of that conversation become dead
//   letters, and the operator decides.
//
// Without open items, each method costs one atomic load.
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
#include "recovery/tables/open_items.hpp"

namespace crema::actors {

class open_item_guard {
 public:
  struct ruling {
    enum class action : std::uint8_t { deliver, reject, wait, dead_letter } is = action::deliver;
    std::string why = {};  ///< names the item
  };

  /// Throws storage_error, decode_error.
  open_item_guard(const system_declaration& system, const storage::snapshot& stored);

  /// Adds or erases entries, and adds these changes to `request`. They take effect at once, so the caller must append the request. Other
  /// keys of the table `meta` only pass through. Throws decode_error.
  void change(std::vector<storage::meta_entry> entries, append_request& request);

  /// What to do with a delivery to the aggregate with this number.
  ruling rule_on(const delivery& d, std::uint64_t id) const { return has_any_ ? find_ruling(d, id) : ruling{}; }
  /// As named_timers::append_all, but the steps lose the messages that have arrived before. Their entries are closed in the same commit.
  bool append_steps(std::span<append_request* const> steps, named_timers& journal) {
    return has_any_ ? append_without_repeats(steps, journal) : journal.append_all(steps);
  }

 private:
  struct entry {
    std::string item;
    storage::lost_part lost = {};
    storage::aggregate_id conversation;
    std::vector<storage::aggregate_id> fenced;
    std::optional<storage::message_digest> message;
  };
  using entry_map = std::map<std::string, entry>;  // by key
  template <class Key>
  using entry_index = std::multimap<Key, entry_map::const_iterator>;

  void add(const storage::meta_entry& stored) REQUIRES(mutex_);
  void erase(entry_map::const_iterator which) REQUIRES(mutex_);
  ruling find_ruling(const delivery& d, std::uint64_t id) const;
  bool append_without_repeats(std::span<append_request* const> steps, named_timers& journal);

  const system_declaration& system_;
  std::atomic<bool> has_any_{false};
  mutable mutex mutex_;
  entry_map entries_ GUARDED_BY(mutex_);
  entry_index<storage::aggregate_id> by_fenced_ GUARDED_BY(mutex_), by_lost_root_ GUARDED_BY(mutex_);  // the latter: by conversation
  entry_index<std::uint64_t> by_route_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
