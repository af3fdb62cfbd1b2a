// The outbox entries of open records (journal_record::is_open): intents and commit decisions. Their keys sort after all outbox queues. So a
// reader finds the intents of one aggregate, or the commit decisions of a shard, without scanning messages or reading the journal. Format:
// docs/formats/tables.md.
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

/// In the outbox, the keys of messages sort before this key, and the keys of open records sort at or after it.
inline constexpr std::string_view first_open_key = "\x80";

/// Returns the outbox key of an open record. `id` is the id of the intent's aggregate, or 0 for a commit decision. In both cases it equals
/// the subject id of the record that consumes `ref`.
std::string open_key(const outbox_ref& ref, std::uint64_t id, const type_catalog& types);
std::string open_key(const journal_record& open, const type_catalog& types);
/// The inverse of open_key(). Throws decode_error.
outbox_ref parse_open_key(std::string_view key, const type_catalog& types);
/// Encodes the value of an open record's outbox entry.
void encode_open_entry(const journal_record& open, wire::writer& out);

struct open_entry {
  std::uint64_t sequence = 0;
  std::optional<transaction_id> transaction;  ///< the transaction of the intent or commit decision; see intent::transaction
};

/// Selects the intents of a context, all intents, or commit decisions.
struct open_query {
  std::optional<stored_id> context{};  ///< the context whose intents are selected; nullopt selects commit decisions
  std::uint64_t id = 0;                ///< selects only the intents of this aggregate; 0 selects those of all aggregates
  /// Selects an aggregate by key instead of `id`. If no aggregate has this key yet, an intent may be creating it, so the intents of all new
  /// aggregates are selected.
  std::string key{};
  std::uint64_t commit_decisions_from = 0;  ///< selects only commit decisions with this sequence or a higher one
  bool all_intents = false;                 ///< selects the intents of all contexts; leave the other members unset
};

/// Returns the open records that `wanted` selects. Throws decode_error.
std::vector<open_entry> read_open_entries(const snapshot& s, const open_query& wanted);

}  // namespace crema::storage
