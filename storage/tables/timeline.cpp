#include "storage/tables/timeline.hpp"

#include <algorithm>
#include <limits>
#include <optional>
#include <vector>

#include "core/base/text/text.hpp"
#include "core/ports/feed_source.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/epoch_history.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/lost_records.hpp"
#include "storage/tables/offset_jumps.hpp"
#include "storage/tables/restore_marks.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view ended_timeline_prefix = "timeline/", ancestors_key = "timeline.ancestors";

std::string ancestry_of(const snapshot& s) {
  return std::string(s.get(table::meta, ancestors_key).value_or("")).append(s.get(table::meta, "timeline").value_or(""));
}

void replace_timeline(write_transaction& tx, std::uint64_t id, timestamp now) {
  const std::optional<std::string> before(tx.get(table::meta, "timeline"));
  if (!before) return;
  const auto ended = std::string(ended_timeline_prefix) + number_key(next_sequence(tx));
  // Store which timeline ends at this sequence. If an earlier timeline has already ended at the same sequence, the current timeline has no
  // records, so the earlier entry stays.
  if (!tx.get(table::meta, ended)) tx.put(table::meta, ended, *before);
  const auto kept = std::string(feed_notes_prefix) + group_offsets_prefix;
  std::vector<std::string> dropped;
  {
    const auto at = tx.open(table::meta);
    for (bool there = at->seek(feed_notes_prefix); there && at->key().starts_with(feed_notes_prefix); there = at->next())
      if (!at->key().starts_with(kept) && !at->key().starts_with(offset_jump_keys())) dropped.emplace_back(at->key());
  }
  for (const auto& key : dropped) tx.erase(table::meta, key);
  tx.put(table::meta, ancestors_key, ancestry_of(tx));
  tx.put(table::meta, "timeline", to_hex(number_key(id)));
  record_restore(tx, {now, {}});
}

}  // namespace

bool is_backup(const snapshot& s) {
  const auto place = read_state_position(s);
  return place && place->copy_of != 0;
}

void begin_timeline(write_transaction& tx, std::uint64_t id, timestamp now) {
  replace_timeline(tx, id, now);
  forget_partner_epoch_histories(tx);
  tx.erase(table::meta, gone_back_key);
}

// If an earlier recovery is unfinished, the first lost sequence is taken from that recovery. It may have learned from other shards that the
// loss begins before the end of this journal.
void begin_recovery(write_transaction& tx, std::uint64_t id, timestamp now) {
  replace_timeline(tx, id, now);
  put_offset_jump(tx, next_sequence(tx), now);
  tx.erase(table::meta, gone_back_key);
  if (read_shard_position(tx).shards == 1) return;
  pending_recovery pending{next_sequence(tx)};
  if (const auto earlier = pending_recovery::read(tx))
    pending.first_lost = earlier->forks.empty() ? earlier->first_lost : std::ranges::min(earlier->forks);
  tx.put(table::meta, pending_recovery::key, pending.encode());
}

std::vector<std::uint64_t> read_ancestors(const snapshot& s) {
  constexpr std::size_t digits = 16;
  const std::string ids(s.get(table::meta, ancestors_key).value_or(""));
  std::vector<std::uint64_t> all;
  for (std::size_t at = 0; at < ids.size(); at += digits) all.push_back(std::stoull(ids.substr(at, digits), nullptr, 16));
  return all;
}

void add_ancestors(write_transaction& tx, const std::vector<std::uint64_t>& replaced) {
  for (const auto id : replaced)
    if (std::ranges::count(read_ancestors(tx), id) == 0 && tx.get(table::meta, "timeline") != to_hex(number_key(id)))
      tx.put(table::meta, ancestors_key, std::string(tx.get(table::meta, ancestors_key).value_or("")) + to_hex(number_key(id)));
}

void inherit_ancestors(store& restored, const snapshot& source) {
  const auto tx = restored.write();
  tx->put(table::meta, ancestors_key, ancestry_of(source));
  tx->commit();
}

timeline_list::timeline_list(const store& s) : by_end_{{std::numeric_limits<std::uint64_t>::max(), timeline_of(s)}} {
  const auto now = s.read();
  const auto at = now->open(table::meta);
  for (bool there = at->seek(ended_timeline_prefix); there && at->key().starts_with(ended_timeline_prefix); there = at->next())
    by_end_.emplace(tail_number(at->key()), at->value());
}

}  // namespace crema::storage
