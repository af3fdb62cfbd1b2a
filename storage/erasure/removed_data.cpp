#include "storage/erasure/removed_data.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "core/encoding/reply_codec.hpp"
#include "core/values/nested.hpp"
#include "storage/erasure/conditional_changes.hpp"
#include "storage/erasure/journal_scan.hpp"
#include "storage/erasure/personal_data.hpp"
#include "storage/journal/stored_journal.hpp"

namespace crema::storage {

namespace {

// A piece ends after this many entries or bytes, so that its commit does not delay requests.
constexpr int swept_entries_max = 2000;
constexpr std::size_t swept_bytes_max = 1U << 20U;

bool has_removed_part(const record_type& type) {
  bool found = type.is_removed || !type.removed_keys.empty();
  for_each_field(type.fields, [&](const field_spec& f) { found = found || !f.removed_parts.empty(); });
  return found;
}

// An answer that cannot be decoded has a type that no rule returns any more.
std::string swept_answer(const std::string& stored) try {
  const auto answer = decode_answer(stored);
  return answer && has_removed_part(answer.type()) ? encode_answer(answer) : stored;
} catch (const decode_error&) { return {}; }

// Decoding has already skipped the removed fields, so a record that is encoded again lacks them. This function removes the rest: the keys
// of removed aggregates, and the texts that were made from removed data. Returns false if the record needs no change.
bool sweep_record(journal_record& r, std::string_view body, const snapshot& now, const system_declaration& system,
                  const type_catalog& types) {
  bool has_removed_value = false;
  for_each_decided(r, [&](const value& v) { has_removed_value = has_removed_value || has_removed_part(v.type()); });
  for_each_message(
      r, [&](const stored_message& m) { has_removed_value = has_removed_value || (m.payload && has_removed_part(m.payload.type())); });
  bool has_changed = has_removed_value && encode_body(r, types).size() != body.size();
  if (has_changed) {
    // A waiting call keeps its request, because its idempotency key must never be sent with other bytes.
    for (auto& m : r.messages)
      if (m.call && has_removed_part(m.payload.type()) && !now.get(table::outbox, outbox_key(m.ref, types)))
        m.call = std::make_shared<const stored_call>(stored_call{m.call->key, m.call->recorded_at, {""}});
    if (r.dead_lettered) r.dead_lettered->error = "(erased, because it may have quoted removed data)";
  }
  for_each_address(r, [&](address& a) {
    if (!system.contexts[a.context].is_removed || a.key.empty() || a.key == pseudonym_prefix) return;
    a.key = pseudonym_prefix;
    has_changed = true;
  });
  auto answer = swept_answer(r.answer);
  has_changed = has_changed || answer != r.answer;
  r.answer = std::move(answer);
  return has_changed;
}

std::string swept_row(const record_type& type, std::string_view row) {
  return has_removed_part(type) ? encode_row(decode_row_header(row), decode_row(type, 0, row).row) : std::string(row);
}

}  // namespace

bool has_removals(const system_declaration& system) {
  return !system.removed_types.empty() || std::ranges::any_of(system.contexts, &context_declaration::is_removed) ||
         std::ranges::any_of(system.all_types(), [](const record_type* t) { return has_removed_part(*t); });
}

std::optional<commit_item> removed_data_sweep::next(const snapshot& now) {
  switch (stage_) {
    case stage::journal: return sweep_journal(now);
    case stage::states: return sweep_table(now, table::state);
    case stage::responses: return sweep_table(now, table::idempotency);
    case stage::keys: return sweep_table(now, table::index);
    case stage::finished: break;
  }
  return commit_item{};
}

void removed_data_sweep::end_stage() {
  stage_ = static_cast<stage>(static_cast<int>(stage_) + 1);
  next_key_.clear();
}

std::optional<commit_item> removed_data_sweep::sweep_journal(const snapshot& now) {
  std::set<std::uint64_t> sequences;
  std::map<std::uint64_t, std::string> bodies;
  conditional_changes copies;
  auto position = next_sequence_;
  int entries = 0;
  std::size_t bytes = 0;
  const bool has_ended = journal_follower(types_, position).scan(now, [&](const raw_record& raw) {
    if (++entries > swept_entries_max || bytes > swept_bytes_max) return false;
    position = raw.sequence + 1;
    auto r = decode_body(raw.sequence, raw.partition, raw.body, types_);
    if (!sweep_record(r, raw.body, now, system_, types_)) return true;
    sequences.insert(r.sequence);
    bytes += (bodies[r.sequence] = encode_body(r, types_)).size();
    for (const auto& m : r.messages) copies.replace_message(now, m, types_);
    if (r.dead_lettered) copies.replace(now, table::deadletters, number_key(r.sequence), encode_dead_letter(*r.dead_lettered, types_));
    return true;
  });
  commit_item item;
  const auto new_body = [&](const raw_record& raw) { return bodies.at(raw.sequence); };
  if (rewrite_records(now, sequences, new_body, item.changes)) return std::nullopt;
  std::move(copies).move_into(item);
  next_sequence_ = position;
  if (has_ended) end_stage();
  return item;
}

// Returns the entry without removed data, or nullopt if all of it is removed.
std::optional<std::string> removed_data_sweep::swept_entry(table which, std::string_view key, std::string_view entry) const {
  const auto context_with = [&](stored_id id) -> const context_declaration& {
    return system_.contexts[index_of_context(types_, to_number(id))];
  };
  if (which == table::index) {
    const auto owner = owner_of(key);
    return owner.kind == 'k' && context_with(owner.collection).is_removed ? std::nullopt : std::optional(std::string(entry));
  }
  if (which == table::state) {
    const auto& context = context_with(collection_of_row(key));
    return context.is_removed ? std::nullopt : std::optional(swept_row(*context.state, entry));
  }
  const auto response = decode_idempotency(entry);
  const auto& context = context_with(response.context);
  if (context.is_removed) return std::nullopt;
  return idempotency_value(response.fingerprint, response.at, response.context, response.id, swept_row(*context.state, response.row_bytes));
}

commit_item removed_data_sweep::sweep_table(const snapshot& now, table which) {
  conditional_changes changes;
  const auto at = now.open(which);
  bool there = at->seek(next_key_);
  std::size_t bytes = 0;
  for (int entries = 0; there && entries < swept_entries_max && bytes <= swept_bytes_max; there = at->next(), ++entries) {
    auto swept = swept_entry(which, at->key(), at->value());
    if (swept == at->value()) continue;
    bytes += at->value().size();
    changes.replace(now, which, std::string(at->key()), std::move(swept));
  }
  if (there)
    next_key_ = at->key();
  else
    end_stage();
  commit_item item;
  std::move(changes).move_into(item);
  return item;
}

}  // namespace crema::storage
