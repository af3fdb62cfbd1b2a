#include "recovery/restore/restored_erasures.hpp"

#include <algorithm>

#include "storage/erasure/person_search.hpp"
#include "storage/erasure/redaction.hpp"
#include "storage/erasure/removed_data.hpp"
#include "storage/kv/logged/purger.hpp"
#include "storage/tables/build_state.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/global_view.hpp"
#include "storage/tables/projection_samples.hpp"
#include "storage/tables/reference_part.hpp"
#include "storage/write_set.hpp"

namespace crema::recovery {

namespace {

void commit_write_set(storage::store& s, std::string_view changes) {
  const auto tx = s.write();
  storage::visit_changes(changes, [&](const storage::change& c) { apply_change(*tx, c); });
  tx->commit();
}

void store_erasures(std::span<storage::store* const> shards, const storage::erasures_by_id& all) {
  std::string changes;
  for (const auto& [id, e] : all) storage::append_change(changes, {storage::table::meta, e.key(), e.encode()});
  for (auto* const s : shards) commit_write_set(*s, changes);
}

void scan_to_end(storage::journal_scan& scan, const storage::store& s, const type_catalog& types) {
  while (!scan.advance(*s.read(), types)) {}
}

// Removes the person's data from one shard's records. Returns false if only a running node can do that. Pending messages are rewritten as
// well, which is safe offline because no actor has a copy of them.
bool redact_offline(storage::store& s, const system_declaration& system, storage::erasure& e) {
  const auto is_global = [&, in = read_shard_position(*s.read())](const storage::build_state& b) {
    return std::ranges::any_of(system.views,
                               [&](const auto& v) { return v.resource.id == b.of.collection && storage::spans_shards(v, in); });
  };
  if (!std::ranges::all_of(unfinished_builds(*s.read()), is_global)) return false;
  storage::personal_data data(system, e);
  scan_to_end(data, s, system.catalog());
  // Only a running node cancels timers.
  if (e.phase() == storage::erasure_phase::rechecking && !timers_to_cancel(*s.read(), system, data).empty()) return false;
  auto plan = plan_redaction(*s.read(), system, data);
  if (std::ranges::any_of(plan.pending, &storage::redaction::pending_entry::is_renamed)) return false;
  for (auto& key : sample_keys(*s.read())) plan.changes.meta.emplace_back(std::move(key), "");
  if (!plan.changes.changes.empty()) storage::journal_writer(s, system).write({&plan.changes, 1});
  data.add_to(e);
  return true;
}

// Does one shard's work for the erasure's current phase. Returns false if only a running node can do that work.
bool work_offline(storage::store& s, const system_declaration& system, storage::erasure& e) {
  const auto find_with = [&](auto scan) {
    scan_to_end(scan, s, system.catalog());
    scan.add_to(e);
    return true;
  };
  if (e.phase() <= storage::erasure_phase::searching) return find_with(storage::person_search(system, e));
  return e.phase() <= storage::erasure_phase::following ? find_with(storage::personal_data(system, e)) : redact_offline(s, system, e);
}

bool erase_offline(std::span<storage::store* const> shards, const system_declaration& system, storage::erasure& e) {
  while (e.phase() < storage::erasure_phase::purging)
    for (shard_id s = 0; s < shards.size(); ++s) {
      if (e.has_work() && !work_offline(*shards[s], system, e)) return false;
      e.finish_phase(s);
    }
  // A global view with personal data must be rebuilt, and removed data must be deleted. Only a running node does either.
  const auto has_rows = [&](const view_declaration& v) {
    return v.is_global() && storage::may_have_personal_data(v) &&
           storage::applied_order::read(*shards[v.first_shard(static_cast<shard_id>(shards.size()))]->read(), v).build != 0;
  };
  if (e.phase() == storage::erasure_phase::purging && (storage::has_removals(system) || std::ranges::any_of(system.views, has_rows)))
    return false;
  e.shards.assign(shards.size(), {storage::erasure_phase::complete});
  return true;
}

}  // namespace

storage::erasures_by_id erasures_to_restore(std::span<const storage::store* const> backup, const std::string& list, shard_id shards,
                                            const std::string& secret) {
  storage::erasures_by_id all;
  std::map<std::string, std::size_t> redacted_shards;
  for (shard_id s = 0; s < backup.size(); ++s)
    for (auto& [id, e] : read_erasures(*backup[s]->read())) {
      if (e.is_dry_run) continue;
      // Use each shard's own progress. What a shard has stored about the other shards may be newer than their copies in the backup.
      if (e.shards.at(s).phase >= storage::erasure_phase::purging) ++redacted_shards[id];
      all.try_emplace(id, e).first->second.merge(e);
    }
  add_erasure_list(all, list);
  for (auto& [id, e] : all) {
    const bool is_redacted = redacted_shards[id] == backup.size();
    e.shards.assign(shards, {is_redacted ? storage::erasure_phase::complete : storage::erasure_phase::resolving});
    if (is_redacted) continue;
    e.wanted.merge(std::exchange(e.aggregates, {}));
    if (e.secret.empty()) e.secret = secret + id;
  }
  return all;
}

std::size_t restore_erasures(std::span<storage::store* const> shards, const system_declaration& system, storage::erasures_by_id all,
                             timestamp now) {
  // Stored first, so that a node continues the erasures after an interruption.
  store_erasures(shards, all);
  std::size_t unfinished = 0;
  for (auto& [id, e] : all)
    if (!erase_offline(shards, system, e)) ++unfinished;
  if (shards.size() > 1) copy_reference_parts(shards, system);
  store_erasures(shards, all);
  for (auto* const s : shards) commit_write_set(*s, storage::purge_request(static_cast<std::uint64_t>(now.ms), to_erasure_list(all)));
  return unfinished;
}

bool continue_purge(storage::store& s) {
  const auto again = repeated_purge_request(*s.read());
  commit_write_set(s, again);
  s.reclaim_space();
  return s.usage().purged >= requested_purge(*s.read());
}

}  // namespace crema::recovery
