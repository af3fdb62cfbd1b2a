#include "storage/layout/open_records.hpp"

#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

constexpr char intent_mark = first_open_key.front(), commit_decision_mark = '\x81';  // FROZEN
constexpr std::size_t commit_decision_key_bytes = 13, intent_key_bytes = 23;

std::string intents_prefix(stored_id context) { return intent_mark + collection_prefix({false, context}); }

// The outbox key of an intent or a commit decision ends with three big-endian numbers: the record's sequence (8 bytes), the context (2
// bytes) and the partition (2 bytes).
std::uint64_t sequence_in_open_key(std::string_view key) {
  if (key.size() != (key.starts_with(commit_decision_mark) ? commit_decision_key_bytes : intent_key_bytes))
    throw decode_error("the outbox key of an intent or commit decision has a wrong length");
  return tail_number(key.substr(0, key.size() - 4));
}

std::optional<transaction_id> transaction_in_open_entry(std::string_view entry) {
  wire::reader in(entry);
  if (in.byte() != 1) throw decode_error("expected an intent or commit decision in the outbox, but found a message");
  if (in.done()) return std::nullopt;
  return transaction_id{static_cast<shard_id>(in.varint()), in.varint(), in.varint()};
}

}  // namespace

std::string open_key(const outbox_ref& ref, std::uint64_t id, const type_catalog& types) {
  auto key = id == 0 ? std::string(1, commit_decision_mark) : intents_prefix(types.contexts.at(ref.where.context)).append(number_key(id));
  return key.append(number_key(ref.id.sequence)).append(queue_prefix(ref.where, types));
}

std::string open_key(const journal_record& open, const type_catalog& types) {
  return open_key(open.open_ref(), open.intent ? open.subject.id : 0, types);
}

outbox_ref parse_open_key(std::string_view key, const type_catalog& types) {
  const auto sequence = sequence_in_open_key(key), tail = tail_number(key);
  return {{index_of_context(types, tail >> 16U & 0xFFFFU), static_cast<std::uint16_t>(tail)}, {sequence, 0}};
}

void encode_open_entry(const journal_record& open, wire::writer& out) {
  out.byte(1);
  const auto& transaction = open.intent ? open.intent->transaction : open.commit_decision;
  if (!transaction) return;
  out.varint(transaction->shard);
  out.varint(transaction->epoch);
  out.varint(transaction->number);
}

std::vector<open_entry> read_open_entries(const snapshot& s, const open_query& wanted) {
  const auto context = wanted.context.value_or(stored_id{});
  const auto id = wanted.key.empty() ? wanted.id : read_number(s, table::index, unique_key(context, wanted.key)).value_or(0);
  auto prefix = wanted.context ? intents_prefix(context) : std::string(1, wanted.all_intents ? intent_mark : commit_decision_mark);
  if (id != 0) prefix += number_key(id);
  const auto is_wanted = [&](std::string_view key) {
    return wanted.key.empty() || id != 0 ||
           !s.get(table::state, row_key({false, context}, tail_number(key.substr(0, prefix.size() + sizeof id))));
  };
  std::vector<open_entry> found;
  const auto at = open_queue(s, prefix);
  for (bool there = at->seek(wanted.commit_decisions_from == 0 ? prefix : prefix + number_key(wanted.commit_decisions_from));
       there && at->key().starts_with(prefix); there = at->next())
    if (is_wanted(at->key())) found.push_back({sequence_in_open_key(at->key()), transaction_in_open_entry(at->value())});
  return found;
}

}  // namespace crema::storage
