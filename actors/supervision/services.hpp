// Owns the components that the actors of a shard share. There is one instance per shard, which exists until all actors have terminated.
// Thread-safe.
//
// Only the shard, its reports and the supervisors have access to the whole object. A supervisor passes each child only the components that
// the child's header lists as its dependencies.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <crema/record.hpp>
#include "actors/background/global_projector.hpp"
#include "actors/background/housekeeper.hpp"
#include "actors/background/view_waiters.hpp"
#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/failed_attempts.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/entity/entity_dependencies.hpp"
#include "actors/faults/faults.hpp"
#include "actors/invariants/counted_invariants.hpp"
#include "actors/journal/record_ages.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/messaging/admission.hpp"
#include "actors/messaging/admission_policy.hpp"
#include "actors/network/partner_shards.hpp"
#include "actors/network/unreadable_input.hpp"
#include "actors/reference/reference_data.hpp"
#include "actors/supervision/node_slots.hpp"
#include "actors/supervision/supervision_registry.hpp"
#include "core/base/telemetry/background_job.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/ports/notification_sink.hpp"
#include "core/ports/service_transport.hpp"

namespace crema::actors {

class recovery_port;

struct services : shard_dependencies {
  services(const system_declaration& declared, const runtime_settings& s, const clock& t, storage::store& st, actors::journal& j,
           telemetry::metrics& m, telemetry::trace_ring& r, fault_registry& f, const storage::shard_map* shard_map);

  /// Whether the shard's microservice is known to be down.
  bool is_shard_down(shard_id shard) const { return partners && partners->network().is_down(shard); }
  /// Whether asks to the shard are rejected at once.
  bool is_circuit_open(shard_id to) const { return (open_circuits >> to & 1U) != 0 || is_shard_down(to); }
  /// The shards that a background job waits for, and for how long (actors/network/unresponsive_shards.hpp).
  std::map<shard_id, milliseconds> shards_awaited_by(std::string_view job) const;

  /// The catalog of the system's types. The member `types` of the base class refers to it.
  const type_catalog catalog;
  /// The type catalog for decoding the journals of other shards. It skips the fields and types that only a newer version of the program
  /// knows.
  const type_catalog types_to_follow = system.catalog(newer_data::skip_fields_and_types);
  telemetry::metrics& metrics;
  telemetry::trace_ring& traces;
  fault_registry& faults;
  alignas(64) random_source random;
  /// This member and the next three are set before any actor runs.
  std::shared_ptr<notification_sink> sink;
  std::shared_ptr<service_transport> transport;
  purge_check unpurged_copy;
  std::shared_ptr<reference_data> references;
  const recovery_port* recovery = nullptr;  ///< set if the system has several shards
  std::shared_ptr<node_slots> busy_slots;   ///< the bulkhead slots that are in use in all shards of this node (see shard_environment)
  const std::uint64_t first_sequence;       ///< the first sequence in the journal since this shard's actors started
  const std::string timeline;               ///< the id of the journal's current timeline
  const bool keeps_creation_times;
  record_ages ages;
  record_clock records;
  span_recorder spans{system, time, traces, random, settings.place};
  const locator locations;

  std::vector<context_status> contexts;
  supervision_registry board;
  failed_attempts failed;
  scrub_status scrub;
  telemetry::job_progress jobs{time.steady_ms()};
  counted_invariants invariants;
  std::vector<synchronized<global_view_status>> global_views;  ///< the status of each view
  view_waiters view_readers{*this};
  /// One bit for each shard, which is set while that shard does not respond and asks to it are rejected.
  std::atomic<std::uint64_t> open_circuits{0};
  unreadable_input unreadable{system, settings.place.shards};
  /// This shard's connection to the other shards. It is set before any actor runs, and stays empty if the system has only one shard.
  std::optional<partner_shards> partners;
  open_item_guard open_items{system, *store.read()};
  std::atomic<bool> closing{false};
  // Every request writes these counters, so each counter has its own cache line, to avoid false sharing.
  alignas(64) std::atomic<std::int64_t> active{0};
  alignas(64) request_counts requests{settings.queue_above};
  alignas(64) const admission_policy admission{{*this, partners, requests}};

  // These members are declared last, so that they are destroyed first. Destroying them destroys deliveries, which update the counters
  // above.
  alignas(64) message_dispatcher dispatcher{{*this, faults, spans, locations, contexts, failed, closing, directory}};
  actors::directory directory;
  const entity_dependencies for_entities{
      {*this, records, locations, references, keeps_creation_times, contexts, dispatcher, directory, timeline, spans, open_items},
      faults,
      random,
      transactions,
      searcher,
      admission,
      partners};
  transaction_manager transactions{for_entities, requests, metrics};
  shard_searcher searcher{for_entities, transactions, [this](shard_id to) { return is_circuit_open(to); }};
};

}  // namespace crema::actors
