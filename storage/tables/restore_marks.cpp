#include "storage/tables/restore_marks.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/declaration/microservices.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/schedule_marks.hpp"
#include "storage/tables/format.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view restored_key = "restored", not_served_key = "restored/new";  // FROZEN

std::string encode_restore_mark(const restore_mark& m) {
  return number_key(static_cast<std::uint64_t>(m.at.ms)) + number_key(static_cast<std::uint64_t>(m.reaches.ms));
}

bool has_waiting_calls(const snapshot& s, const context_declaration& service, const type_catalog& types) {
  const auto prefix = queue_prefix({service.index, call_partition}, types);
  const auto at = open_queue(s, prefix);
  return at->seek(prefix) && at->key().starts_with(prefix);
}

using meta_entries = std::vector<std::pair<std::string, std::string>>;

meta_entries marks_after_restore(const snapshot& s, const system_declaration& system, const system_settings& settings, timestamp now) {
  const auto types = system.catalog();
  auto mark = read_restore_mark(s).value_or(restore_mark{});
  if (mark.reaches.ms == 0)
    if (const auto last = read_record(s, read_chain_end(s).sequence, types)) mark.reaches = last->at;
  if (mark.at.ms == 0) mark.at = {std::max(now.ms, mark.reaches.ms + 1)};
  meta_entries all{{std::string(restored_key), encode_restore_mark(mark)}};
  for (const auto& c : system.contexts)
    if (c.service && (c.is_used(settings) || has_waiting_calls(s, c, types))) all.emplace_back(paused_key(c), "1");
  for (const auto& schedule : system.schedules)
    if (schedule.fires_after_restore && fires_in(system, schedule, read_shard_position(s)))
      all.emplace_back(due_after_restore_key(schedule), "1");
  return all;
}

}  // namespace

std::string paused_key(const context_declaration& service) { return "paused:" + service.stored_name; }
std::string due_after_restore_key(const schedule_declaration& which) { return "restored/due/" + which.name; }

void record_restore(write_transaction& tx, const restore_mark& mark) {
  tx.put(table::meta, restored_key, encode_restore_mark(mark));
  tx.put(table::meta, not_served_key, "1");
}

void erase_restore_mark(write_transaction& tx) {
  for (const auto key : {restored_key, not_served_key}) tx.erase(table::meta, key);
}

std::optional<restore_mark> read_restore_mark(const snapshot& s) {
  const auto bytes = s.get(table::meta, restored_key);
  if (!bytes) return std::nullopt;
  if (bytes->size() != 16) throw decode_error("the stored entry about an earlier restore is damaged: it is not 16 bytes long");
  return restore_mark{{static_cast<std::int64_t>(tail_number(bytes->substr(0, 8)))}, {static_cast<std::int64_t>(tail_number(*bytes))}};
}

void begin_serving(store& s, const system_declaration& system, const system_settings& settings, timestamp now) {
  meta_entries marks;
  {
    const auto before = s.read();
    if (before->get(table::meta, not_served_key)) marks = marks_after_restore(*before, system, settings, now);
    for (const auto& schedule : system.schedules)
      if (schedule.has_calendar && fires_in(system, schedule, read_shard_position(*before)) && !read_schedule_mark(*before, schedule.name))
        marks.emplace_back(schedule_key(schedule.name), schedule_mark{now}.encode());
  }
  if (marks.empty()) return;
  const auto tx = s.write();
  for (const auto& [key, bytes] : marks) tx->put(table::meta, key, bytes);
  tx->erase(table::meta, not_served_key);
  tx->commit();
}

}  // namespace crema::storage
