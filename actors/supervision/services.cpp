#include "actors/supervision/services.hpp"

#include "actors/background/job_names.hpp"
#include "actors/network/unresponsive_shards.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/restore_marks.hpp"

namespace crema::actors {

namespace {

timestamp last_record_time(const storage::snapshot& now, const type_catalog& types) {
  const auto last = storage::read_chain_end(now).sequence;
  if (last == 0) return {};
  const auto record = storage::read_record(now, last, types);
  return record ? record->at : timestamp{};
}

}  // namespace

services::services(const system_declaration& declared, const runtime_settings& s, const clock& t, storage::store& st, actors::journal& j,
                   telemetry::metrics& m, telemetry::trace_ring& r, fault_registry& f, const storage::shard_map* shard_map)
    : shard_dependencies{declared, catalog, s, t, st, j},
      catalog(declared.catalog()),
      metrics(m),
      traces(r),
      faults(f),
      random(s.seed + s.place.shard),
      first_sequence(j.durable()),
      timeline(storage::timeline_of(st)),
      keeps_creation_times(storage::keeps_creation_times(*st.read())),
      ages(t, *st.read(), s.idempotency_ttl),
      records(t, s.clock_jump_min, last_record_time(*st.read(), types)),
      locations{declared, s, shard_map},
      contexts(declared.contexts.size()),
      invariants(locations, types_to_follow, st,
                 [this](shard_id shard) { return shards_awaited_by(job_names::invariants).contains(shard); }),
      global_views(declared.views.size()),
      directory(declared.contexts.size(), s.partitions, s.place.shards, declared.views.size()) {
  const auto now = st.read();
  if (const auto ahead = records.last().ms - t.wall().ms; records.last().ms != 0 && ahead > s.clock_jump_min.count())
    telemetry::log(telemetry::level::warn,
                   with_program_name(
                       "the last record has a future timestamp: a system clock is or was wrong; 'crema verify' lists the affected records"),
                   {{"ahead_ms", std::to_string(ahead)}});
  for (const auto& c : declared.contexts) {
    auto& status = contexts[c.index];
    status.last_id = storage::read_number(*now, storage::table::meta, storage::counter_key(c.id)).value_or(0);
    status.stopped = now->get(storage::table::meta, storage::stopped_key(c)).has_value();
    status.service.paused = c.service && now->get(storage::table::meta, storage::paused_key(c));
    if (status.service.paused) {
      const auto restored = storage::read_restore_mark(*now).value_or(storage::restore_mark{});
      status.service.restored_at = restored.at;
      status.service.restored_until = restored.reaches;
      status.service.lost_before = std::max(restored.at, t.wall());
      telemetry::log(telemetry::level::warn,
                     with_program_name("calls to an external service are paused after a restore; see: crema calls list"),
                     {{"service", c.name}});
    }
    status.recorded.add_all_up_to(status.last_id);
    status.active_in = std::vector<std::atomic<std::int64_t>>(s.partitions);
    status.asks_to_other_shards = std::vector<std::atomic<std::uint64_t>>(declared.contexts.size());
    status.committed_view_positions = std::vector<std::atomic<std::uint64_t>>(declared.views.size());
    status.leaving = std::vector<std::atomic<std::int64_t>>(s.place.shards);
    if (c.service) status.settings = {service_bulkhead, {c.service->rate_per_second}};
    if (const auto known = s.contexts.find(c.name); known != s.contexts.end()) status.settings = known->second;
  }
}

std::map<shard_id, milliseconds> services::shards_awaited_by(std::string_view job) const {
  return partners ? unresponsive_shards(partners->network(), job) : std::map<shard_id, milliseconds>();
}

}  // namespace crema::actors
