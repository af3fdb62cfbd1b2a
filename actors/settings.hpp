// The settings of the actor runtime. config/settings.cpp defines their names, bounds and descriptions, and fills in these structs.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include <crema/decider.hpp>
#include <crema/placement.hpp>
#include <crema/result.hpp>
#include "core/queries/stored.hpp"

namespace crema {
struct context_declaration;
}

namespace crema::storage {
struct journal_record;
}

namespace crema::actors {

using std::chrono::milliseconds;

struct bulkhead_settings {
  std::uint32_t concurrent_max = 10000;
  std::uint32_t queued_max = 10000;
  milliseconds call_timeout{2000};
  milliseconds window{10000};
  std::uint32_t window_calls_min = 20;  ///< the failure and slow rates apply only if the window has at least this many calls
  std::uint32_t failure_rate_percent = 50;
  milliseconds slow_call{60000};
  std::uint32_t slow_rate_percent = 100;
  std::uint32_t consecutive_errors = 0;  ///< the circuit opens after this many consecutive errors; 0 disables this rule
  milliseconds open_time{5000};
  std::uint32_t half_open_probes = 5;
};

/// The settings of an external service, in addition to its bulkhead's.
struct service_settings {
  std::uint32_t rate_per_second = 0;  ///< the most attempts per second, in all shards together; 0 means no limit
  milliseconds retry_min{200}, retry_max{60000};
  milliseconds unknown_after{24 * 3600 * 1000};  ///< a call without a result this long after its last possible attempt ends as unknown
  /// An upper limit on the time for which a call may be sent again. It overrides a longer time that the call has declared with
  /// repeatable_for(). 0 means no limit.
  milliseconds repeatable_for_max{0};
  /// A call that is declared with fails_fast() is accepted only if its expected wait in the queue is at most this long.
  milliseconds queue_wait_max{5000};
  std::uint32_t lookup_requests_max = 100;  ///< the most requests per attempt to look up a call's outcome at the service
  std::uint32_t rejection_threshold = 3;    ///< health reports a service after this many consecutive rejections
};
/// The default settings for the bulkhead of an external service. The limits apply to each shard separately.
inline constexpr bulkhead_settings service_bulkhead{.concurrent_max = 256,
                                                    .call_timeout = milliseconds(30000),
                                                    .window = milliseconds(60000),
                                                    .slow_call = milliseconds(10000),
                                                    .slow_rate_percent = 80};

struct context_settings {
  bulkhead_settings bulkhead;
  service_settings service{};
  milliseconds slow_min{0}, slow_max{0};  ///< a random delay in this range before each request and ask
};

/// The arguments of one call of a rule, which is a decide() function of the application.
struct rule_call {
  const context_declaration& context;
  const value& state;
  std::uint64_t version = 0;
  const value& command;
  const given& inputs;
  const trace_context& trace;
};

/// Describes one allocation of an aggregate's id, for runtime_settings::choose_id.
struct id_allocation {
  const context_declaration& context;
  std::string_view key;  ///< the aggregate's key, if its context has keys
  /// If the new aggregate is a child of another aggregate: the parent's unfinished record that creates the child. Otherwise null.
  const storage::journal_record* of_parent = nullptr;
  std::uint64_t next = 0;  ///< the id that the shard would allocate next
};

struct runtime_settings {
  shard_position place;  ///< the shard whose aggregates run here
  std::uint16_t partitions = 16;
  std::size_t threads = 0;           ///< the number of worker threads; 0 means one per core
  milliseconds idle{30000};          ///< an aggregate unused for this long is passivated
  std::uint64_t active_max = 10000;  ///< requests are rejected if 1.5 times this many aggregates are active
  /// Idle aggregates are passivated when the number of active aggregates exceeds `passivate_above` or `active_max`, whichever is smaller.
  std::uint64_t passivate_above = 512;
  std::uint64_t cached_bytes_max = 128ULL << 20U;  ///< for the cached states of aggregates that have no actor
  std::uint32_t mailbox_max = 10000;               ///< the most messages that may wait for one aggregate
  std::uint64_t in_flight_max = 20000;             ///< the most client requests that may be in progress
  /// If this many requests are running, further requests wait in the admission queue, unless the node is idle.
  std::uint32_t queue_above = 512;
  std::uint64_t outbox_max = 1000000;   ///< the most undelivered messages for one context
  std::uint64_t timers_max = 10000000;  ///< the most pending timers of one context
  std::uint32_t timer_batch_size = 8;   ///< the most timers that fire per commit
  std::uint32_t backlog_change_max = 10000;
  milliseconds ask_time_limit{2000};
  milliseconds step_timeout{10000};  ///< the process's watchdog abandons a step that runs for longer
  std::uint32_t poison_attempts = 5;
  std::uint32_t restart_intensity = 10;
  milliseconds restart_period{10000};
  milliseconds backoff_min{10}, backoff_max{5000};
  milliseconds idempotency_ttl{24 * 3600 * 1000};
  milliseconds clock_jump_min{5000};  ///< a larger change of the wall clock is a jump
  milliseconds clock_settle{10000};   ///< the node adopts a clock jump once the jump has persisted this long
  std::uint64_t sort_rows_max = 100000;
  std::uint32_t build_step_size = 1000;     ///< records, rows or index entries that one commit of a build handles
  std::uint32_t rebuild_on_read_max = 128;  ///< the most events from which a read rebuilds an outdated state
  std::uint32_t fan_out_page_size = 256;    ///< how many aggregates receive a fan-out's command per journal record
  std::size_t batch_items_max = 4096;
  std::chrono::microseconds batch_wait{0};
  milliseconds linger{5};  ///< how long a non-urgent append may wait to share a commit
  std::size_t journal_queue_max = 100000;
  std::string notification_service;          ///< if set, notifications (messages to people) are sent through this external service
  std::uint32_t notify_concurrent_max = 16;  ///< the most notifications in flight, per context
  milliseconds notify_retry_min{200}, notify_retry_max{60000};
  std::uint32_t notify_tries_max = 2000;             ///< attempts before a notification is dead-lettered
  milliseconds notify_age_max{24 * 3600 * 1000};     ///< the age at which a notification is dead-lettered
  std::uint64_t scrub_bytes_per_s = 1U << 20U;       ///< the rate of the background checksum verification; 0 disables it
  std::uint64_t seed = 0;                            ///< the random seed for ids, jitter and a new data directory's timeline id
  std::chrono::seconds invariants_pending{60};       ///< how long a saga may leave the sides of an invariant unequal
  std::size_t invariants_open_max = 10000;           ///< per invariant: the most ids with unequal sums that are tracked individually
  bool faults_enabled = false;                       ///< whether faults can be injected
  std::map<std::string, context_settings> contexts;  ///< by context name; a context without an entry uses the defaults
  std::string time_zone = "UTC";                     ///< the setting node.timeZone, for schedules
  system_settings system;                            ///< the system's own settings
  /// Generates the values of given::random_token(), and the seeds of steps. It must be thread-safe. If it is empty, the tokens are
  /// derived from `seed`, which is acceptable only in tests.
  std::function<std::string()> random_token;
  /// Set only by the simulation, which checks every decision. This function is called in place of each rule, and calls the rule itself.
  std::function<result<outcome>(const rule_call&)> run_rule;
  /// Set only by the simulation, so that an aggregate gets the same id in two different shard layouts.
  std::function<std::uint64_t(const id_allocation&)> choose_id;
  /// Converts a timestamp to local time. The result represents that local time as if it were UTC.
  std::function<timestamp(timestamp)> local_time = [](timestamp t) { return t; };
};

}  // namespace crema::actors
