// What a data directory says of itself: format version, system, partitions, history, and the declaration it was written with.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

inline constexpr std::uint64_t format_version = 10;

/// What takes several commits to make. Noted by the first of them and forgotten by the last, so that half of it is never taken for whole.
enum class making : std::uint8_t { restored, views };
std::optional<making> being_made(const snapshot& s);
void begin_making(store& s, making what);
void end_making(store& s);

/// Makes a new directory ready, or checks that an existing one was written by this system in this format with these partitions,
/// and that the declaration reads them as they were meant (stored_schema.hpp). The declaration is
/// noted down. Throws storage_error (format) with one sentence that says what differs and what to do.
/// Throws storage_error too where what is there is being made (format), or lacks what everything begins with (corrupt).
void prepare(store& s, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_history, shard_place in = {});
/// The same for an empty store that is about to be restored: it is being made from then on.
void prepare_to_restore(store& s, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_history,
                        shard_place in = {});

/// As `prepare` for an existing directory, without changing it. Views may be being made.
void check_format(const snapshot& s, const system_declaration& system);
/// The same for the source of a restore, of which only the journal is read. Returns what decodes it.
type_catalog catalog_of_source(const snapshot& s, const system_declaration& system);

/// Which of how many shards these data are.
shard_place read_shard_place(const snapshot& s);
void put_shard_place(transaction& tx, shard_place in);

/// Whether rows have the time at which they were made. Each shard counts by itself, so only times tell which of two shards' rows is older.
/// Data that were always in one shard need none.
bool keeps_creation_times(const snapshot& s);
/// For a store that is being restored from `from`, before it gets its rows.
void inherit_creation_times(store& to, const snapshot& from);

/// Amounts do not carry their currency. So once there are records, the setting shop.currency may be named, but not changed or cleared:
/// throws storage_error (format).
void check_currency(const snapshot& s, std::string_view currency);
/// Checks it, and notes it.
void keep_currency(store& s, std::string_view currency);
/// Empty: none was named.
std::string currency_of(const snapshot& s);

/// No table has an entry, whatever `applied` says.
bool is_empty(const snapshot& s);

/// Partitions of an existing directory; throws storage_error (format) where there is no crema data.
std::uint16_t partitions_of(const store& s);

/// The id of an existing directory's history, 16 hexadecimal digits: made with the directory, and anew whenever records are lost, so that
/// offsets of two histories can be told apart. Throws storage_error (format) where there is none.
std::string history_of(const store& s);
/// The same, or nothing: where no node has ever worked on the data.
std::optional<std::string> find_history(const store& s);

}  // namespace crema::storage
