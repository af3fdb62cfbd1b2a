#include "storage/tables/format.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "base/text/program_name.hpp"
#include "base/text/text.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/derived_catalog.hpp"
#include "storage/tables/history.hpp"
#include "storage/tables/layout.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::storage {

namespace {

void check_version(const snapshot& s) {
  if (!s.get(table::meta, "format")) throw_format_error("there is no crema data here; give the right directory with --data");
  const auto version = read_number(s, table::meta, "format").value_or(0);
  if (version == format_version) return;
  throw_format_error("this data has format " + std::to_string(version) + ", this crema reads format " + std::to_string(format_version) +
                     "; use the crema that wrote it, or start with another --data directory");
}

// Key and values. FROZEN.
constexpr std::string_view making_key = "making", making_restored = "restored", making_views = "views";

void refuse_unfinished_restore(const snapshot& s) {
  if (being_created(s) == initialization::restored)
    throw_format_error(
        with_program_name("this data is from a restore that was not finished; run 'crema restore' again, into a new directory"));
}

void check_origin(const snapshot& s, const system_declaration& system) {
  const auto written_by = std::string(s.get(table::meta, "system").value_or(""));
  if (written_by != system.name)
    throw_format_error("this data belongs to the system '" + written_by + "', not '" + system.name +
                       "'; name that system, or choose another --data directory");
  refuse_unfinished_restore(s);
}

void put_beginnings(transaction& tx, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_history,
                    shard_position in) {
  if (!is_empty(tx))  // whatever has entries has had a format from its first commit on
    throw storage_error(storage_errc::corrupt, "this data is incomplete: it has no format version; restore a backup into a new directory");
  tx.put(table::meta, "format", number_key(format_version));
  tx.put(table::meta, "system", system.name);
  tx.put(table::meta, "partitions", number_key(partitions));
  tx.put(table::meta, "history", to_hex(number_key(new_history)));
  put_shard_position(tx, in);
}

}  // namespace

std::optional<initialization> being_created(const snapshot& s) {
  const auto what = s.get(table::meta, making_key);
  if (!what) return std::nullopt;
  return *what == making_views ? initialization::views : initialization::restored;
}

void begin_initialization(store& s, initialization what) {
  const auto tx = s.write();
  tx->put(table::meta, making_key, what == initialization::views ? making_views : making_restored);
  tx->commit();
}

void end_initialization(store& s) {
  const auto tx = s.write();
  tx->erase(table::meta, making_key);
  tx->commit();
}

bool is_empty(const snapshot& s) {
  for (std::size_t t = 0; t < table_count; ++t)
    if (static_cast<table>(t) != table::applied && s.count(static_cast<table>(t)) > 0) return false;
  return true;
}

void prepare_to_restore(store& s, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_history,
                        shard_position in) {
  const auto tx = s.write();
  put_beginnings(*tx, system, partitions, new_history, in);
  tx->put(table::meta, making_key, making_restored);
  record_schema(*tx, system);
  plan_builds(*tx, system);
  tx->commit();
}

shard_position read_shard_position(const snapshot& s) {
  return {static_cast<shard_id>(read_number(s, table::meta, "shard").value_or(0)),
          static_cast<shard_id>(read_number(s, table::meta, "shards").value_or(1))};
}

void put_shard_position(transaction& tx, shard_position in) {
  if (in.shards == 1) return;
  tx.put(table::meta, "shard", number_key(in.shard));
  tx.put(table::meta, "shards", number_key(in.shards));
}

bool keeps_creation_times(const snapshot& s) { return read_shard_position(s).shards > 1 || s.get(table::meta, "wasSharded"); }

void inherit_creation_times(store& to, const snapshot& from) {
  if (!keeps_creation_times(from) || keeps_creation_times(*to.read())) return;
  const auto tx = to.write();
  tx->put(table::meta, "wasSharded", {});
  tx->commit();
}

std::string currency_of(const snapshot& s) { return std::string(s.get(table::meta, "currency").value_or("")); }

void check_currency(const snapshot& s, std::string_view currency) {
  if (const auto noted = currency_of(s); !noted.empty() && noted != currency && next_sequence(s) > 1)
    throw_format_error("this data has amounts in " + noted + ", which cannot change; set shop.currency back from '" +
                       std::string(currency) + "'");
}

void keep_currency(store& s, std::string_view currency) {
  if (currency_of(*s.read()) == currency) return;
  const auto tx = s.write();
  check_currency(*tx, currency);
  tx->put(table::meta, "currency", currency);
  tx->commit();
}

void prepare(store& s, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_history, shard_position in) {
  const auto tx = s.write();
  refuse_unfinished_restore(*tx);
  if (being_created(*tx) == initialization::views)
    throw_format_error(with_program_name("a rebuild of this data's views was not finished; run 'crema verify --rebuild-views' on it"));
  if (tx->get(table::meta, "format")) {
    check_version(*tx);
    check_origin(*tx, system);
    const auto stored = read_number(*tx, table::meta, "partitions").value_or(0);
    if (stored != partitions)
      throw_format_error("this data was made with node.partitions = " + std::to_string(stored) +
                         ", which cannot change; set it back from " + std::to_string(partitions));
    if (const auto place = read_shard_position(*tx); place.shard != in.shard || place.shards != in.shards)
      throw_format_error("these data are shard " + std::to_string(place.shard) + " of " + std::to_string(place.shards) +
                         ", which cannot change; set cluster.shards back from " + std::to_string(in.shards));
    if (is_backup(*tx)) begin_history(*tx, new_history);
  } else {
    put_beginnings(*tx, system, partitions, new_history, in);
  }
  record_schema(*tx, system);
  plan_builds(*tx, system);
  tx->commit();
}

void check_format(const snapshot& s, const system_declaration& system) {
  check_version(s);
  check_origin(s, system);
  check_schema(s, system);
}

type_catalog catalog_of_source(const snapshot& s, const system_declaration& system) {
  check_version(s);
  check_origin(s, system);
  check_schema_to_restore(s, system);
  return system.catalog();
}

std::uint16_t partitions_of(const store& s) {
  const auto n = read_number(*s.read(), table::meta, "partitions");
  if (!n) throw_format_error("there is no crema data here; give the right directory with --data");
  return static_cast<std::uint16_t>(*n);
}

std::optional<std::string> find_history(const store& s) { return std::optional<std::string>(s.read()->get(table::meta, "history")); }

std::string history_of(const store& s) {
  auto id = find_history(s);
  if (!id) throw_format_error("this data has no history id, so it is incomplete; restore it from a backup");
  return *std::move(id);
}

}  // namespace crema::storage
