// An erasure: a request to forget a person, and its progress (ADR 128). Start here, then read person_search.hpp, personal_data.hpp
// and redaction.hpp.
//
// Every shard stores a copy of the erasure, and merges the copies that the other shards send. A shard works on a phase once all shards have
// reached that phase. Format: docs/internals/formats/tables.md.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

/// The phases of erasing a person's data, in order. FROZEN: the numbers are stored on disk, and must never change.
enum class erasure_phase : std::uint8_t {
  resolving,    ///< finds the aggregates whose commands led to the creation of the aggregates that the request names
  identifying,  ///< finds the aggregates that the request names, and the accounts and values that identify their person
  searching,    ///< finds the person's other aggregates
  collecting,   ///< finds the person's values
  following,    ///< finds which of the person's values are part of an aggregate's key (its natural id)
  redacting,    ///< replaces the values in records and rows
  rechecking,   ///< redacts the messages that were in transit between shards during the phase `redacting`
  purging,      ///< removes the old bytes from files and copies
  complete,
};
std::string_view name_of(erasure_phase phase) noexcept;

/// An aggregate, with the time of one of its records. The time is part of the identity, because ids may be reused after a restore.
struct dated_aggregate {
  stored_id context{};
  std::uint64_t id = 0;    ///< 0 for a dead letter that has no aggregate
  std::int64_t at_ms = 0;  ///< 0 matches any time
  friend auto operator<=>(const dated_aggregate&, const dated_aggregate&) = default;
};

struct erasure {
  struct shard_progress {
    erasure_phase phase = erasure_phase::resolving;
    std::uint64_t revision = 0;  ///< rises with each change of `obstacle`, so that merge() keeps the newest
    std::string obstacle{};      ///< what the shard waits for, as a sentence for operators; empty if nothing
    friend auto operator<=>(const shard_progress&, const shard_progress&) = default;
  };

  std::string id;
  timestamp requested_at{};
  bool is_dry_run = false;  ///< a dry run finds the aggregates, but erases nothing
  // Values are stored only as digests (person_digest.hpp), so that a request that finds nothing leaves no personal data on the disk.
  /// The digests of the personal values that the request names, such as an email address. They are dropped after the search.
  std::set<std::uint64_t> named{};
  /// The digests of further values and user accounts that identify the person, found in the aggregates that the request matches. They are
  /// dropped after the search.
  std::set<std::uint64_t> related{};
  /// The digests of the person's user accounts, which must be removed from the journal's records. They are dropped before the phase
  /// `purging`.
  std::set<std::uint64_t> accounts{};
  /// The digests of the person's text values, such as a name or an address. They are dropped before the phase `purging`.
  std::set<std::uint64_t> texts{};
  /// The digests of the person's texts that need a pseudonym: `keys` are part of an aggregate's key, and `mandatory` must not become empty.
  /// Both are dropped before the phase `purging`.
  std::set<std::uint64_t> keys{}, mandatory{};
  std::set<dated_aggregate> wanted{};      ///< aggregates to search for
  std::set<dated_aggregate> aggregates{};  ///< the person's aggregates in all shards
  /// A random text from which pseudonyms are derived. It is dropped before the purge.
  std::string secret{};
  std::vector<shard_progress> shards{};

  /// The phase of the slowest shard.
  erasure_phase phase() const;
  /// Whether the current phase can find or change anything. If not, a shard can finish the phase without reading its journal.
  bool has_work() const;
  void finish_phase(shard_id shard);
  /// Merges another shard's copy of this erasure, which must have the same id and number of shards. Merging is commutative and idempotent.
  void merge(const erasure& other);

  std::string key() const;  ///< the erasure's key in the table `meta`
  std::string encode() const;
  /// Throws decode_error.
  static erasure decode(std::string_view bytes);
};

using erasures_by_id = std::map<std::string, erasure>;
erasures_by_id read_erasures(const snapshot& now);

/// Returns, by name, the fields of events that can name a person in a request: personal texts, and identifying fields.
std::map<std::string_view, const field_spec*> personal_fields_of(const system_declaration& system);
/// Parses the subjects that say whose data to erase, and returns an erasure in which only `named` and `wanted` are set. A subject is
/// "FIELD=TEXT", such as "email=kim@example.com", or "CONTEXT/ID", such as "order/1". An error never quotes a subject, because a subject is
/// personal data.
result<erasure> parse_subjects(const system_declaration& system, const std::vector<std::string>& subjects);

/// Returns the list that a restore needs to repeat the erasures. It has one line for each aggregate, and no personal data.
std::string to_erasure_list(const erasures_by_id& all);
/// Parses a list from to_erasure_list(), and adds each aggregate to `wanted` in its erasure. Throws storage_error (format).
void add_erasure_list(erasures_by_id& all, const std::string& list);

}  // namespace crema::storage
