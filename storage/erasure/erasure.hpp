// A request to forget a person, and its progress (docs/adr/0128). Start here; then person_search.hpp, personal_data.hpp and redaction.hpp.
//
// Every shard stores the erasure, and merges the copies that the other shards send. A shard works on a phase once all shards have reached
// it. Format: docs/formats/tables.md.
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

/// FROZEN: the numbers are on disk.
enum class erasure_phase : std::uint8_t {
  resolving,    ///< finds where the conversations of the named aggregates began
  identifying,  ///< finds the aggregates that the request names, and what identifies their person
  searching,    ///< for the person's other aggregates
  collecting,   ///< finds the person's values
  following,    ///< finds those of them that are part of a key
  redacting,    ///< records and rows
  rechecking,   ///< redacts what was in transit meanwhile
  purging,      ///< files and copies
  complete,
};
std::string_view name_of(erasure_phase phase) noexcept;

/// A restore may reuse numbers, so the time of one of its records is part of an aggregate's identity.
struct dated_aggregate {
  stored_id context{};
  std::uint64_t id = 0;    ///< 0: a dead letter that has no aggregate
  std::int64_t at_ms = 0;  ///< 0: any time
  friend auto operator<=>(const dated_aggregate&, const dated_aggregate&) = default;
};

struct erasure {
  struct shard_progress {
    erasure_phase phase = erasure_phase::resolving;
    std::uint64_t revision = 0;  ///< orders the changes of `obstacle`
    std::string obstacle{};      ///< a sentence for operators; empty: none
    friend auto operator<=>(const shard_progress&, const shard_progress&) = default;
  };

  std::string id;
  timestamp requested_at{};
  bool is_dry_run = false;  ///< it only finds the aggregates
  // Digests (person_digest.hpp), so that a request that finds nothing leaves no personal data on the disk.
  std::set<std::uint64_t> named{};              ///< values to search for; dropped after the search
  std::set<std::uint64_t> related{};            ///< values and accounts to which those have led; likewise
  std::set<std::uint64_t> accounts{};           ///< to remove from the records; dropped before the purge
  std::set<std::uint64_t> texts{};              ///< the person's; likewise
  std::set<std::uint64_t> keys{}, mandatory{};  ///< those that are part of a key, or must not be empty; likewise
  std::set<dated_aggregate> wanted{};           ///< aggregates to search for
  std::set<dated_aggregate> aggregates{};       ///< the person's, in all shards
  std::string secret{};                         ///< random, for pseudonyms; dropped before the purge
  std::vector<shard_progress> shards{};

  /// The phase of the slowest shard.
  erasure_phase phase() const;
  /// Whether the present phase can find or change anything. Otherwise it need not read the journal.
  bool has_work() const;
  void finish_phase(shard_id shard);
  /// Commutative and idempotent. Both have the same id and number of shards.
  void merge(const erasure& other);

  std::string key() const;  ///< in the table `meta`
  std::string encode() const;
  /// Throws decode_error.
  static erasure decode(std::string_view bytes);
};

using erasures_by_id = std::map<std::string, erasure>;
erasures_by_id read_erasures(const snapshot& now);

/// The fields of events that can name a person: personal texts, and what identifies one. By name.
std::map<std::string_view, const field_spec*> personal_fields_of(const system_declaration& system);
/// An erasure with only `named` and `wanted`. A subject is "FIELD=TEXT" or "CONTEXT/NUMBER". A rejection repeats no subject.
result<erasure> parse_subjects(const system_declaration& system, const std::vector<std::string>& subjects);

/// What a restore needs to repeat the erasures: a line for each aggregate, without personal data.
std::string to_erasure_list(const erasures_by_id& all);
/// Adds the aggregates of such a list to `wanted`. Throws storage_error (format).
void add_erasure_list(erasures_by_id& all, const std::string& list);

}  // namespace crema::storage
