#include "actors/reports/backlog_scan.hpp"

#include <algorithm>

#include "actors/dispatch/inbox.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/open_records.hpp"

namespace crema::actors {

std::string_view backlog_kind_of(const system_declaration& system, const storage::stored_message& m, storage::dead_letter_kind was) {
  if (m.call) return "call";
  if (m.due_ms > 0) return "timer";
  if (m.is_external_fact) return system.contexts[m.from.context].service ? "result" : "webhook";
  return was == storage::dead_letter_kind::request ? "request" : was == storage::dead_letter_kind::ask ? "ask" : "message";
}

failed_attempts::entry failures_of(const services& shared, const storage::outbox_ref& ref) {
  return shared.failed.find(ref).value_or(failed_attempts::entry{});
}

void backlog_scan::dead_letters(const std::function<bool(std::uint64_t, const storage::dead_letter&)>& visit) const {
  const auto at = now_.open(storage::table::deadletters);
  for (bool there = at->seek({}); there; there = at->next()) {
    const auto sequence = storage::tail_number(at->key());
    if (!matches_id({sequence, 0})) continue;
    const auto d = storage::decode_dead_letter(at->value(), shared_.types);
    const bool matches = matches_message(d.message, d.was) && d.error.find(filter_.error) != std::string::npos && matches_age(d.at);
    if (matches && !visit(sequence, d)) return;
  }
}

void backlog_scan::messages(backlog of, const message_visitor& visit) const {
  const auto at = now_.open(storage::table::outbox);
  for (bool there = at->seek({}); there && at->key() < storage::first_open_key;) {
    const auto ref = storage::parse_outbox_key(at->key(), shared_.types);
    const bool has_calls = ref.is_call() && shared_.system.contexts[ref.where.context].service;
    bool wants_queue = filter_.context.value_or(ref.where.context) == ref.where.context && (of != backlog::calls || has_calls);
    if (wants_queue && matches_id(ref.id)) {
      auto m = decode_waiting(at->value(), shared_.types);
      m.ref = ref;
      if ((of != backlog::calls || m.call) && matches_waiting(m))
        wants_queue = visit(std::make_shared<storage::stored_message>(std::move(m)));
    }
    there = wants_queue ? at->next() : at->seek(storage::after_prefix(storage::queue_prefix(ref.where, shared_.types)));
  }
}

void backlog_scan::timers(const message_visitor& visit) const {
  if (!filter_.error.empty() || (!filter_.kind.empty() && filter_.kind != "timer")) return;
  const auto at = now_.open(storage::table::timers);
  for (bool there = at->seek({}); there; there = at->next()) {
    auto m = decode_waiting(at->value(), shared_.types);
    if (matches_id(m.ref.id) && matches_waiting(m) && !visit(std::make_shared<storage::stored_message>(std::move(m)))) return;
  }
}

bool backlog_scan::matches_id(const storage::message_id& id) const {
  return filter_.ids.empty() || filter_.ids.contains(entry_id_of(shared_.settings.place, id.sequence, id.index));
}

bool backlog_scan::matches_aggregate(const storage::address& a) const {
  const auto [context, id] = *filter_.aggregate;
  if (a.context != context) return false;
  if (a.id != 0 || a.key.empty()) return a.id == id;
  return storage::read_number(now_, storage::table::index, storage::unique_key(shared_.types.contexts[context], a.key)) == id;
}

bool backlog_scan::matches_message(const storage::stored_message& m, storage::dead_letter_kind was) const {
  if (filter_.context && *filter_.context != m.to.context) return false;
  if (!filter_.kind.empty() && filter_.kind != backlog_kind_of(shared_.system, m, was)) return false;
  if (!filter_.message.empty() && filter_.message != command_name(m.payload)) return false;
  return !filter_.aggregate || matches_aggregate(m.from) || matches_aggregate(m.to);
}

bool backlog_scan::matches_age(timestamp since) const {
  const auto age_ms = std::max<std::int64_t>(0, shared_.time.wall().ms - since.ms);
  return age_ms >= filter_.older_than_ms.value_or(0) && (!filter_.newer_than_ms || age_ms < *filter_.newer_than_ms);
}

// The age is checked last, because that requires reading the sender's record.
bool backlog_scan::matches_waiting(const storage::stored_message& m) const {
  if (!matches_message(m, storage::dead_letter_kind::message)) return false;
  if (!filter_.error.empty() && failures_of(shared_, m.ref).last_error.find(filter_.error) == std::string::npos) return false;
  if (!filter_.older_than_ms && !filter_.newer_than_ms) return true;
  if (m.call) return matches_age(m.call->recorded_at);
  const auto sent = storage::read_record(now_, m.ref.id.sequence, shared_.types);
  return sent && matches_age(sent->at);
}

}  // namespace crema::actors
