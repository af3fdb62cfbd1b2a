#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/layout/imported_lines.hpp"
#include "storage/layout/layout.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

/// Changes that are planned from a snapshot, for entries that another commit may change or remove first, such as the messages of the
/// outbox. Each change is made only if its entry is still as it was, so that a removed entry does not come back.
class conditional_changes {
 public:
  /// Plans to replace the entry, or to erase it if `after` is nullopt. Returns false if the entry is missing, or already equals `after`.
  bool replace(const snapshot& now, table where, std::string_view key, std::optional<std::string> after) {
    const auto before = now.get(where, key);
    if (!before || before == after) return false;
    all_.push_back({where, std::string(key), std::string(*before), std::move(after)});
    return true;
  }

  /// Like replace(), for the entry of a message in the outbox or the timers.
  bool replace_message(const snapshot& now, const stored_message& after, const type_catalog& types) {
    std::string entry(1, '\0');
    encode_message(after, entry, types);
    return after.due_ms > 0 ? replace(now, table::timers, timer_key(after.due_ms, after.ref.id), std::move(entry))
                            : replace(now, table::outbox, outbox_key(after.ref, types), std::move(entry));
  }

  /// Plans to store an imported line again, with its new checksum. An import may be adding other lines to the same entry.
  void replace_line(const idempotency_key& line) { lines_.push_back(line); }

  void move_into(commit_item& item) && {
    if (all_.empty() && lines_.empty()) return;
    item.before_commit = [all = std::move(all_), lines = std::move(lines_)](write_transaction& tx) mutable {
      imported_lines::add(tx, lines);
      for (const auto& c : all)
        if (tx.get(c.where, c.key) == c.before) apply_change(tx, {c.where, c.key, c.after});
    };
  }

 private:
  struct conditional_change {
    table where;
    std::string key, before;
    std::optional<std::string> after;
  };
  std::vector<conditional_change> all_;
  std::vector<idempotency_key> lines_;
};

}  // namespace crema::storage
