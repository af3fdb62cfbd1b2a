// An "open record" is a journal record of a transaction across shards that is not finished yet (journal_record::is_open). It is either an
// intent (a participant's provisional change) or a coordinator's commit decision. Each open record has an entry in the table `outbox`,
// until a later record completes it. Format: docs/internals/formats/tables.md.
//
// The keys of these entries sort after the keys of all messages. So a reader finds the intents of one aggregate, or the commit decisions of
// a shard, without scanning messages or reading the journal.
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

/// In the outbox, the keys of messages sort before this key, and the keys of intents and commit decisions sort at or after it.
inline constexpr std::string_view first_open_key = "\x80";

/// Returns the outbox key of an unfinished intent or commit decision. For an intent, `id` is the id of the intent's aggregate. For a commit
/// decision, `id` is 0. A caller that has the later record which completes `ref` can pass that record's `subject.id` in both cases.
std::string open_key(const outbox_ref& ref, std::uint64_t id, const type_catalog& types);
std::string open_key(const journal_record& open, const type_catalog& types);
/// The inverse of open_key(). Throws decode_error.
outbox_ref parse_open_key(std::string_view key, const type_catalog& types);
/// Encodes the value of the outbox entry for a record that is an intent or has a commit decision.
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

/// Returns the unfinished intents or commit decisions that `wanted` selects. Throws decode_error.
std::vector<open_entry> read_open_entries(const snapshot& s, const open_query& wanted);

}  // namespace crema::storage
