// Owns the parts that the actors of a node share. One per node, alive until all actors are gone; thread-safe.
//
// Only the node, its reports and the supervisors see all of it. A supervisor gives each child the parts that the child's header names.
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
#include "actors/books/counted_books.hpp"
#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/failed_attempts.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/entity/entity_dependencies.hpp"
#include "actors/faults/faults.hpp"
#include "actors/journal/record_ages.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/messaging/admission.hpp"
#include "actors/messaging/admission_policy.hpp"
#include "actors/network/unreadable_input.hpp"
#include "actors/reference/reference_data.hpp"
#include "actors/supervision/node_slots.hpp"
#include "actors/supervision/supervision_registry.hpp"
#include "core/base/telemetry/duty.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/ports/notification_sink.hpp"
#include "core/ports/service_transport.hpp"
#include "recovery/protocol/partner_shards.hpp"

namespace crema::actors {

struct services : shard_dependencies {
  services(const system_declaration& declared, const runtime_settings& s, const clock& t, storage::store& st, actors::journal& j,
           telemetry::metrics& m, telemetry::trace_ring& r, fault_registry& f, const storage::shard_map* shard_map);

  /// Whether the shard's microservice is known to be down.
  bool is_shard_down(shard_id shard) const { return partners && partners->network().is_down(shard); }
  /// The shards that a duty waits for, and for how long (actors/network/silent_shards.hpp).
  std::map<shard_id, milliseconds> shards_awaited_by(std::string_view duty) const;

  const type_catalog catalog;                                                              ///< what `types` refers to
  const type_catalog types_to_follow = system.catalog(newer_data::skip_fields_and_types);  ///< for the journals of other shards
  telemetry::metrics& metrics;
  telemetry::trace_ring& traces;
  fault_registry& faults;
  alignas(64) random_source random;
  std::shared_ptr<notification_sink> sink;  ///< set before any actor runs, like the next three
  std::shared_ptr<service_transport> transport;
  purge_check unpurged_copy;
  std::shared_ptr<reference_data> references;
  std::shared_ptr<node_slots> busy_slots;  ///< as in shard_environment
  const std::uint64_t first_sequence;      ///< where this run of the node began in the journal
  const std::string history;               ///< id of the history that the journal continues
  const bool keeps_creation_times;
  record_ages ages;
  record_clock records;
  span_recorder spans{system, time, traces, random, settings.place};
  const locator locations;

  std::vector<context_status> contexts;
  supervision_registry board;
  failed_attempts failed;
  scrub_status scrub;
  telemetry::duty_progress duties{time.steady_ms()};
  counted_books books;
  std::vector<synchronized<global_view_status>> global_views;  ///< by view
  std::atomic<std::uint64_t> open_circuits{0};                 ///< a bit for each shard to which asks are refused
  unreadable_input unreadable{system, settings.place.shards};
  std::optional<partner_shards> partners;  ///< only with several shards; set before any actor runs
  open_item_guard open_items{system, *store.read()};
  std::atomic<bool> closing{false};
  // Counters that every order writes have their own cache lines.
  alignas(64) std::atomic<std::int64_t> active{0};
  alignas(64) request_counts requests{settings.queue_above};
  alignas(64) const admission_policy admission{{*this, partners, requests}};

  // Declared last: deliveries destroyed with these members still update the counters above.
  alignas(64) message_dispatcher dispatcher{{*this, faults, spans, locations, contexts, failed, closing, directory}};
  actors::directory directory;
  const entity_dependencies for_entities{
      {*this, records, locations, references, keeps_creation_times, contexts, dispatcher, directory, history, spans, open_items},
      faults,
      random,
      transactions,
      admission};
  transaction_manager transactions{for_entities, requests, metrics};
};

}  // namespace crema::actors
