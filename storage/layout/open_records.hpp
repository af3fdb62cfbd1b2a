// The outbox entries of open records (journal_record::is_open): intents and verdicts. They follow all lanes, so a reader finds the intents
// of one aggregate, or the verdicts of a shard, without passing a message or reading the journal. Format: docs/formats/tables.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/encoding/codec.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// The keys of messages are below this one, and the keys of open records are not.
inline constexpr std::string_view first_open_key = "\x80";

/// `number` is that of an intent's aggregate, and 0 for a verdict. So it is the number of the subject of the record that consumes `ref`.
std::string open_key(const outbox_ref& ref, std::uint64_t number, const type_catalog& types);
std::string open_key(const journal_record& open, const type_catalog& types);
/// Throws decode_error.
outbox_ref parse_open_key(std::string_view key, const type_catalog& types);
/// The value of its entry.
void encode_open_entry(const journal_record& open, wire::writer& out);

struct open_entry {
  std::uint64_t sequence = 0;
  std::optional<chain_id> chain;  ///< as in storage::intent, or the verdict
};

/// Selects the intents of a context, all intents, or verdicts.
struct open_query {
  std::optional<stored_id> context{};  ///< nothing: verdicts
  std::uint64_t number = 0;            ///< only the intents of this aggregate; 0: of all
  /// In place of `number`. If no aggregate has this key, an intent may create it, so the intents of all new aggregates are selected.
  std::string key{};
  std::uint64_t verdicts_from = 0;  ///< a sequence
  bool all_intents = false;         ///< in place of the other members
};

/// Throws decode_error.
std::vector<open_entry> read_open_entries(const snapshot& s, const open_query& wanted);

}  // namespace crema::storage
