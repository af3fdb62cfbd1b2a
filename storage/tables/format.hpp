// The metadata of a data directory: format version, system, partitions, timeline, and the declaration it was written with.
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

inline constexpr std::uint64_t format_version = 12;
/// The oldest format that this release reads. prepare() converts such data.
inline constexpr std::uint64_t format_version_min = 11;

/// The operations that fill a store in several commits: a restore, and a rebuild of the views. The first commit stores a marker and the
/// last commit removes it, so an interrupted operation can be detected.
enum class initialization : std::uint8_t { restored, views };
std::optional<initialization> being_created(const snapshot& s);
void begin_initialization(store& s, initialization what);
void end_initialization(store& s);

/// Initializes a new directory, or checks that an existing one matches this system, format and partition count, and that the declaration is
/// compatible with its data (stored_schema.hpp). Stores the declaration. Throws storage_error: format (names the mismatch and the fix; also
/// for an unfinished restore or rebuild), corrupt (the initial metadata are missing).
void prepare(store& s, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_timeline, shard_position in = {});
/// Like prepare(), for an empty restore target. Marks the restore as unfinished.
void prepare_to_restore(store& s, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_timeline,
                        shard_position in = {});

/// Runs the checks of prepare() without writing. Unlike prepare(), it accepts an unfinished rebuild of the views.
void check_format(const snapshot& s, const system_declaration& system);
/// Like check_format(), for the source of a restore, of which only the journal is read. Returns the type catalog that decodes that journal.
type_catalog catalog_of_source(const snapshot& s, const system_declaration& system);

/// The shard number and shard count of these data.
shard_position read_shard_position(const snapshot& s);
void put_shard_position(write_transaction& tx, shard_position in);

/// Returns the shard whose stored declaration knows the most microservices. Shards can differ, because each stores the declaration of the
/// version that last ran it, and some shards store none.
std::size_t shard_with_latest_declaration(std::span<const store* const> shards);
/// The stored names of the contexts that `system` declares, but that the stored data do not assign to any microservice. Empty if the data
/// are not split into microservices.
std::vector<std::string> contexts_new_to_split(const snapshot& s, const system_declaration& system);
/// Splits `system` into the same microservices as the stored data, if the data are split. A context that the stored split does not mention
/// joins the first microservice. Throws storage_error.
void split_as_stored(system_declaration& system, const snapshot& s);
/// Whether this shard may have aggregates of the context: either the data are not split into microservices, or the shard belongs to the
/// context's microservice.
bool is_shard_of(const snapshot& s, const context_declaration& context);
/// Whether `system` is split into microservices differently than the stored data, so that an aggregate would belong to another
/// microservice.
bool has_split_changed(const snapshot& s, const system_declaration& system);

/// Whether rows store their creation time. Shards allocate ids independently, so only times can order rows across shards. Data that were
/// always in one shard need no creation times.
bool keeps_creation_times(const snapshot& s);
/// Makes `to` store creation times if `from` does. Call it when `to` is restored from `from`, before any row is written.
void inherit_creation_times(store& to, const snapshot& from);

/// The settings that determine how stored texts are normalized (text_formats::settings), by name. They must not change once such texts are
/// stored.
using fixed_settings = std::map<std::string, std::string>;
fixed_settings read_fixed_settings(const snapshot& s);
/// Throws storage_error (format) if a setting that determines how texts are normalized differs from its stored value. The change is allowed
/// as long as no aggregate has a text that was normalized by such a setting.
void check_fixed_settings(const snapshot& s, const system_declaration& system);
/// Stores the settings that are new or have changed.
void store_fixed_settings(store& s, const fixed_settings& wanted);

/// Whether all tables are empty, apart from `applied`, which holds only the log position and cluster metadata.
bool is_empty(const snapshot& s);

/// The number of partitions with which the data were created. Throws storage_error (format) if the store has no Crema data.
std::uint16_t partitions_of(const store& s);

/// Returns the timeline id, as 16 hexadecimal digits. The id is generated when the directory is created, and again whenever records are
/// lost, so that offsets of two timelines cannot be confused. Throws storage_error (format) if the data have no timeline id.
std::string timeline_of(const store& s);
/// Like timeline_of(), but returns nullopt if no node has ever run on the data.
std::optional<std::string> find_timeline(const store& s);

}  // namespace crema::storage
