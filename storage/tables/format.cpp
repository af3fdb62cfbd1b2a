#include "storage/tables/format.hpp"

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/declaration/microservices.hpp"
#include "core/values/nested.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/kv/directory/not_current.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/constraint_progress.hpp"
#include "storage/tables/derived_catalog.hpp"
#include "storage/tables/line_checksums.hpp"
#include "storage/tables/lost_records.hpp"
#include "storage/tables/stored_schema.hpp"
#include "storage/tables/timeline.hpp"

namespace crema::storage {

namespace {

void check_version(const snapshot& s) {
  if (!s.get(table::meta, "format")) throw_format_error("there is no crema data here; give the right directory with --data");
  const auto version = read_number(s, table::meta, "format").value_or(0);
  if (version >= format_version_min && version <= format_version) return;
  throw_format_error("this data has format " + std::to_string(version) + ", but this crema reads the formats " +
                     std::to_string(format_version_min) + " to " + std::to_string(format_version) +
                     "; use the version of crema that wrote the data, or start with another --data directory");
}

// The key in `meta` that marks an unfinished initialization, and its possible values. FROZEN.
constexpr std::string_view making_key = "making", making_restored = "restored", making_views = "views";

void reject_unfinished_restore(const snapshot& s) {
  if (being_created(s) == initialization::restored) throw unfinished_restore_error();
}

void check_system_name(const snapshot& s, const system_declaration& system) {
  const auto written_by = std::string(s.get(table::meta, "system").value_or(""));
  if (written_by != system.name)
    throw_format_error("this data belongs to the system '" + written_by + "', not '" + system.name +
                       "'; give the name of the system that the data belongs to, or choose another --data directory");
  reject_unfinished_restore(s);
}

constexpr std::string_view microservices_key = "microservices", reserved_shard_ranges_key = "reservedShardRanges";  // FROZEN

std::vector<std::string> pieces_of(std::string_view text, char separator) {
  std::vector<std::string> all;
  for (std::size_t begin = 0; begin < text.size(); begin += all.back().size() + 1)
    all.emplace_back(text.substr(begin, text.find(separator, begin) - begin));
  return all;
}

std::vector<std::string> stored_groups(const snapshot& s) { return pieces_of(s.get(table::meta, microservices_key).value_or(""), ','); }

shard_id stored_reserved_ranges(const snapshot& s) {
  return static_cast<shard_id>(read_number(s, table::meta, reserved_shard_ranges_key).value_or(0));
}

// Each group lists the contexts of one microservice, joined by '+'. The group's first context identifies the microservice. Returns a map
// from each context to the first context of its group.
std::map<std::string, std::string> microservices_by_context(const std::vector<std::string>& groups) {
  std::map<std::string, std::string> all;
  for (const auto& group : groups)
    for (const auto& context : pieces_of(group, '+')) all.emplace(context, group.substr(0, group.find('+')));
  return all;
}

void check_split(const snapshot& s, const system_declaration& system) {
  if (!has_split_changed(s, system)) return;
  const auto stored = s.get(table::meta, microservices_key);
  throw_format_error(
      (stored ? "this data is split into the microservices " + std::string(*stored) : "this data is not split into microservices") +
      with_program_name("; set cluster.contexts, cluster.microservices and cluster.reservedShardRanges back, and list each added "
                        "microservice in cluster.addedMicroservices. Only 'crema restore --microservices' changes the split"));
}

// Stores the system's declaration, and plans the builds that it needs. A shard that all microservices share stores no schema, because it
// has no aggregates and its replicas run different versions of the system.
void record_declaration(write_transaction& tx, const system_declaration& system, shard_position in) {
  if (!system.microservices.empty()) {
    tx.put(table::meta, microservices_key, split_text(system));
    tx.put(table::meta, reserved_shard_ranges_key, number_key(untaken_microservices(system)));
  }
  if (!is_shared_shard(system, in)) record_schema(tx, system);
  plan_builds(tx, system);
}

void put_initial_metadata(write_transaction& tx, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_timeline,
                          shard_position in) {
  const bool succeeds_lost_shard = tx.get(table::meta, pending_recovery::key) && tx.count(table::journal) == 0;
  // A store gets its format version in its first commit. So a store that has entries but no format version is damaged. The exception is a
  // new store that replaces a lost shard, and is already marked for recovery.
  if (!is_empty(tx) && !succeeds_lost_shard)
    throw storage_error(storage_errc::corrupt, "this data is incomplete: it has no format version; restore a backup into a new directory");
  tx.put(table::meta, "format", number_key(format_version));
  tx.put(table::meta, "system", system.name);
  tx.put(table::meta, "partitions", number_key(partitions));
  tx.put(table::meta, "timeline", to_hex(number_key(new_timeline)));
  put_shard_position(tx, in);
}

constexpr std::string_view fixed_setting_prefix = "setting/";  // FROZEN

bool has_canonical_text(const snapshot& s, const system_declaration& system) {
  bool found = false;
  for (const auto& c : system.contexts) {
    if (read_number(s, table::meta, counter_key(c.id)).value_or(0) == 0 &&
        read_number(s, table::meta, row_count_key({false, c.id})).value_or(0) == 0)
      continue;
    for (const auto& event : c.events)
      for_each_field(event.type->fields,
                     [&](const field_spec& f) { found = found || (f.format != nullptr && !f.format->module_name.empty()); });
  }
  return found;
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

void prepare_to_restore(store& s, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_timeline,
                        shard_position in) {
  const auto tx = s.write();
  put_initial_metadata(*tx, system, partitions, new_timeline, in);
  tx->put(table::meta, making_key, making_restored);
  record_declaration(*tx, system, in);
  tx->commit();
}

shard_position read_shard_position(const snapshot& s) {
  return {static_cast<shard_id>(read_number(s, table::meta, "shard").value_or(0)),
          static_cast<shard_id>(read_number(s, table::meta, "shards").value_or(1))};
}

void put_shard_position(write_transaction& tx, shard_position in) {
  tx.put(table::meta, "shard", number_key(in.shard));
  tx.put(table::meta, "shards", number_key(in.shards));
}

std::size_t shard_with_latest_declaration(std::span<const store* const> shards) {
  std::tuple<bool, std::size_t, std::size_t> latest;
  for (std::size_t shard = 0; shard < shards.size(); ++shard) {
    const auto now = shards[shard]->read();
    latest = std::max(latest, {stored_digest(*now) != 0, stored_groups(*now).size(), shard});
  }
  return std::get<2>(latest);
}

std::vector<std::string> contexts_new_to_split(const snapshot& s, const system_declaration& system) {
  const auto known = microservices_by_context(stored_groups(s));
  std::vector<std::string> all;
  for (const auto& c : system.contexts)
    if (!known.empty() && !c.service && !known.contains(c.stored_name)) all.push_back(c.stored_name);
  return all;
}

void split_as_stored(system_declaration& system, const snapshot& s) try {
  auto groups = stored_groups(s);
  if (groups.empty() || s.get(table::meta, "system") != system.name) return;
  for (const auto& context : contexts_new_to_split(s, system)) groups.front() += "+" + context;
  split_into_microservices(system, split_with(groups, stored_reserved_ranges(s)));
} catch (const std::invalid_argument& e) {
  throw_format_error(std::string("this version cannot read the stored microservices: ") + e.what());
}

bool is_shard_of(const snapshot& s, const context_declaration& context) {
  const auto groups = stored_groups(s);
  const auto in = read_shard_position(s);
  for (shard_id index = 0; index < groups.size(); ++index)
    if (std::ranges::count(pieces_of(groups[index], '+'), context.stored_name) > 0)
      return microservice_position{index, static_cast<shard_id>(groups.size()) + stored_reserved_ranges(s)}.shards(in.shards).contains(
          in.shard);
  return groups.empty();
}

// Either the stored data or `system` may list microservices that the other does not have yet. That does not count as a changed split,
// unless this shard belongs to one of those microservices.
bool has_split_changed(const snapshot& s, const system_declaration& system) {
  const auto before = stored_groups(s), now = microservice_groups(system);
  if (before.size() + stored_reserved_ranges(s) != count_ranges(system)) return true;
  for (std::size_t i = 0; i < std::min(before.size(), now.size()); ++i)
    if (pieces_of(before[i], '+').front() != pieces_of(now[i], '+').front()) return true;
  if (is_shared_shard(system, read_shard_position(s)) && stored_digest(s) != 0) return true;
  const auto wanted = microservices_by_context(now);
  return std::ranges::any_of(microservices_by_context(before), [&](const auto& stored) {
    const auto declared = wanted.find(stored.first);
    return declared != wanted.end() && declared->second != stored.second;
  });
}

bool keeps_creation_times(const snapshot& s) { return read_shard_position(s).shards > 1 || s.get(table::meta, "wasSharded"); }

void inherit_creation_times(store& to, const snapshot& from) {
  if (!keeps_creation_times(from) || keeps_creation_times(*to.read())) return;
  const auto tx = to.write();
  tx->put(table::meta, "wasSharded", {});
  tx->commit();
}

fixed_settings read_fixed_settings(const snapshot& s) {
  fixed_settings all;
  const auto at = s.open(table::meta);
  for (bool there = at->seek(fixed_setting_prefix); there && at->key().starts_with(fixed_setting_prefix); there = at->next())
    all.emplace(at->key().substr(fixed_setting_prefix.size()), at->value());
  return all;
}

void check_fixed_settings(const snapshot& s, const system_declaration& system) {
  for (const auto& [name, text] : system.formats.settings)
    if (const auto stored = s.get(table::meta, std::string(fixed_setting_prefix) + name);
        stored && *stored != text && has_canonical_text(s, system))
      throw_format_error("this data was recorded with " + name + "='" + std::string(*stored) +
                         "', which cannot change; use that value instead of '" + text + "'");
}

void store_fixed_settings(store& s, const fixed_settings& wanted) {
  if (wanted.empty() || std::ranges::includes(read_fixed_settings(*s.read()), wanted)) return;
  const auto tx = s.write();
  for (const auto& [name, text] : wanted) tx->put(table::meta, std::string(fixed_setting_prefix) + name, text);
  tx->commit();
}

void prepare(store& s, const system_declaration& system, std::uint16_t partitions, std::uint64_t new_timeline, shard_position in) {
  if (read_number(*s.read(), table::meta, "format") == 11U && !being_created(*s.read())) {
    check_format(*s.read(), system);
    derive_line_checksums(s, system.catalog());
  }
  const auto tx = s.write();
  reject_unfinished_restore(*tx);
  if (being_created(*tx) == initialization::views)
    throw_format_error(with_program_name("a rebuild of this data's views was not finished; run 'crema verify --rebuild-views' on it"));
  if (tx->get(table::meta, "format")) {
    check_version(*tx);
    check_system_name(*tx, system);
    check_split(*tx, system);
    const auto stored = read_number(*tx, table::meta, "partitions").value_or(0);
    if (stored != partitions)
      throw_format_error("this data was made with node.partitions = " + std::to_string(stored) +
                         ", which cannot change; use that value instead of " + std::to_string(partitions));
    if (const auto place = read_shard_position(*tx); place.shard != in.shard || place.shards != in.shards)
      throw_format_error("these data are shard " + std::to_string(place.shard) + " of " + std::to_string(place.shards) +
                         ", and the number of shards cannot change; set cluster.shards back to that number from " +
                         std::to_string(in.shards));
    if (read_number(*tx, table::meta, "format") != format_version) tx->put(table::meta, "format", number_key(format_version));
    if (is_backup(*tx)) begin_timeline(*tx, new_timeline);
  } else {
    put_initial_metadata(*tx, system, partitions, new_timeline, in);
  }
  record_declaration(*tx, system, in);
  plan_constraint_checks(*tx, system, in);
  tx->commit();
}

void check_format(const snapshot& s, const system_declaration& system) {
  check_version(s);
  check_system_name(s, system);
  check_split(s, system);
  check_schema(s, system);
}

type_catalog catalog_of_source(const snapshot& s, const system_declaration& system) {
  check_version(s);
  check_system_name(s, system);
  check_schema_to_restore(s, system);
  return system.catalog();
}

std::uint16_t partitions_of(const store& s) {
  const auto n = read_number(*s.read(), table::meta, "partitions");
  if (!n) throw_format_error("there is no crema data here; give the right directory with --data");
  return static_cast<std::uint16_t>(*n);
}

std::optional<std::string> find_timeline(const store& s) { return std::optional<std::string>(s.read()->get(table::meta, "timeline")); }

std::string timeline_of(const store& s) {
  auto id = find_timeline(s);
  if (!id) throw_format_error("this data has no timeline id, so it is incomplete; restore it from a backup");
  return *std::move(id);
}

}  // namespace crema::storage
