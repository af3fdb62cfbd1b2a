// The metadata of a data directory: format version, system, partitions, history, and the declaration it was written with.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

inline constexpr std::uint64_t format_version = 11;

/// Operations that span several commits. The first commit sets a mark and the last clears it, so partial results are recognized.
enum class initialization : std::uint8_t { restored, views };
std::optional<initialization> being_created(const snapshot& s);
void begin_initialization(store& s, initialization what);
void end_initialization(store& s);

/// Initializes a new directory, or checks that an existing one matches this system, format and partition count, and that the declaration is
/// compatible with its data (stored_schema.hpp). Stores the declaration. Throws storage_error: format (names the mismatch and the fix; also
/// for an unfinished restore or rebuild), corrupt (the initial metadata are missing).
void prepare(store& s, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_history, shard_position in = {});
/// Like prepare(), for an empty restore target. Marks the restore as unfinished.
void prepare_to_restore(store& s, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_history,
                        shard_position in = {});

/// Runs the checks of prepare() without writing. Allows an unfinished rebuild of the views.
void check_format(const snapshot& s, const system_declaration& system);
/// The same for the source of a restore, of which only the journal is read. Returns what decodes it.
type_catalog catalog_of_source(const snapshot& s, const system_declaration& system);

/// The shard number and shard count of these data.
shard_position read_shard_position(const snapshot& s);
void put_shard_position(transaction& tx, shard_position in);

/// Shards have the declarations of their own versions, and some have none. Returns the one that knows of the most microservices.
std::size_t shard_with_latest_declaration(std::span<const store* const> shards);
/// The stored names of the contexts that the split of these data lacks. Empty if they are not split.
std::vector<std::string> contexts_new_to_split(const snapshot& s, const system_declaration& system);
/// Splits the system as these data are, if they are. A context that is new to them joins the first microservice. Throws storage_error.
void split_as_stored(system_declaration& system, const snapshot& s);
/// Whether this shard may have aggregates of the context: its data are not split, or it belongs to the context's microservice.
bool is_shard_of(const snapshot& s, const context_declaration& context);
/// Whether an aggregate of these data would be in another microservice of this system.
bool has_split_changed(const snapshot& s, const system_declaration& system);

/// Whether rows store their creation time. Shards allocate numbers independently, so only times can order rows across shards. Data that
/// were always in one shard need none.
bool keeps_creation_times(const snapshot& s);
/// For a store that is being restored from `from`, before it gets its rows.
void inherit_creation_times(store& to, const snapshot& from);

/// The settings that give stored values their meaning (text_formats::settings), by name.
using fixed_settings = std::map<std::string, std::string>;
fixed_settings read_fixed_settings(const snapshot& s);
/// Throws storage_error (format) if the system has another value of one, and there are aggregates with text in a module's format.
void check_fixed_settings(const snapshot& s, const system_declaration& system);
/// Stores those that are new or have changed.
void store_fixed_settings(store& s, const fixed_settings& wanted);

/// No table has an entry, whatever `applied` says.
bool is_empty(const snapshot& s);

/// Partitions of an existing directory; throws storage_error (format) where there is no crema data.
std::uint16_t partitions_of(const store& s);

/// The id of an existing directory's history, 16 hexadecimal digits: made with the directory, and anew whenever records are lost, so that
/// offsets of two histories can be told apart. Throws storage_error (format) where there is none.
std::string history_of(const store& s);
/// Like history_of(), but returns nullopt if no node has ever run on the data.
std::optional<std::string> find_history(const store& s);

}  // namespace crema::storage
