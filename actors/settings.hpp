// Runtime settings. config/settings.cpp defines their names, bounds and descriptions, and fills in these structs.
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
  std::uint32_t window_calls_min = 20;  ///< the minimum number of calls before the rates apply
  std::uint32_t failure_rate_percent = 50;
  milliseconds slow_call{60000};
  std::uint32_t slow_rate_percent = 100;
  std::uint32_t consecutive_errors = 0;  ///< opens after this many consecutive errors; 0: disabled
  milliseconds open_time{5000};
  std::uint32_t half_open_probes = 5;
};

/// The settings of an external service, in addition to its bulkhead's.
struct service_settings {
  std::uint32_t rate_per_second = 0;  ///< attempts across all shards; 0: no limit
  milliseconds retry_min{200}, retry_max{60000};
  milliseconds unknown_after{24 * 3600 * 1000};  ///< a call without a result this long after its last possible attempt ends as unknown
  milliseconds repeatable_for_max{0};            ///< caps the calls' repeatable_for(); 0: no limit
  milliseconds queue_wait_max{5000};             ///< the longest expected wait for a slot at which a fails_fast() call is still accepted
  std::uint32_t lookup_requests_max = 100;       ///< per lookup attempt
  std::uint32_t refusal_threshold = 3;           ///< this many refusals in a row are reported
};
/// The defaults of an external service's bulkhead. The limits hold in each shard.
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

/// One call of an author's decide().
struct rule_call {
  const context_declaration& context;
  const value& state;
  std::uint64_t version = 0;
  const value& command;
  const given& inputs;
  const trace_context& trace;
};

/// One allocation of an aggregate's number.
struct number_allocation {
  const context_declaration& context;
  std::string_view key;                                ///< of a keyed aggregate
  const storage::journal_record* of_parent = nullptr;  ///< the record that creates a child, with its earlier messages
  std::uint64_t next = 0;                              ///< the shard's next number
};

struct runtime_settings {
  shard_position place;  ///< the shard whose aggregates run here
  std::uint16_t partitions = 16;
  std::size_t threads = 0;              ///< 0: one per core
  milliseconds idle{30000};             ///< an aggregate unused for this long is passivated
  std::uint64_t active_max = 10000;     ///< requests are rejected above 1.5 times this number
  std::uint64_t passivate_above = 512;  ///< idle aggregates are passivated above this number, or above active_max
  std::uint64_t cached_max = 100000;    ///< states of aggregates that have no actor
  std::uint32_t mailbox_max = 10000;    ///< waiting messages of one aggregate
  std::uint64_t in_flight_max = 20000;  ///< requests through the system facade
  std::uint32_t queue_above = 512;      ///< further requests wait in the admission queue, unless the node is idle
  std::uint64_t outbox_max = 1000000;   ///< undelivered messages of one context
  std::uint64_t timers_max = 10000000;  ///< of one context
  std::uint32_t timer_batch_size = 8;   ///< timers that fire for each commit
  std::uint32_t backlog_change_max = 10000;
  milliseconds ask_time_limit{2000};
  milliseconds step_timeout{10000};  ///< for the process's watchdog
  std::uint32_t poison_attempts = 5;
  std::uint32_t restart_intensity = 10;
  milliseconds restart_period{10000};
  milliseconds backoff_min{10}, backoff_max{5000};
  milliseconds idempotency_ttl{24 * 3600 * 1000};
  milliseconds clock_jump_min{5000};  ///< a larger change of the wall clock is a jump
  milliseconds clock_settle{10000};   ///< a jump is followed once it has persisted this long
  std::uint64_t sort_rows_max = 100000;
  std::uint32_t build_step_size = 1000;    ///< records, rows or index entries that one commit of a build handles
  std::uint32_t refold_on_read_max = 128;  ///< events
  std::uint32_t sweep_page_size = 256;     ///< aggregates per record of a sweep
  std::size_t batch_items_max = 4096;
  std::chrono::microseconds batch_wait{0};
  milliseconds linger{5};  ///< how long a deferrable step may wait to share a commit
  std::size_t journal_queue_max = 100000;
  std::string notification_service;          ///< set: notifications are calls to the external service of this name
  std::uint32_t notify_concurrent_max = 16;  ///< notifications in flight, per context
  milliseconds notify_retry_min{200}, notify_retry_max{60000};
  std::uint32_t notify_tries_max = 2000;             ///< attempts before a notification is dead-lettered
  milliseconds notify_age_max{24 * 3600 * 1000};     ///< the age at which a notification is dead-lettered
  std::uint64_t scrub_bytes_per_s = 1U << 20U;       ///< the rate of background checksum verification; 0: disabled
  std::uint64_t seed = 0;                            ///< for ids, jitter and a new directory's history id
  std::chrono::seconds books_pending{60};            ///< how long a saga may leave a book unbalanced
  std::size_t books_open_max = 10000;                ///< differences tracked individually per book; the rest are grouped
  bool faults_enabled = false;                       ///< whether faults can be injected
  std::map<std::string, context_settings> contexts;  ///< by context name; absent: defaults
  std::string time_zone = "UTC";                     ///< the setting node.timeZone, for schedules
  system_settings system;                            ///< the system's own settings
  /// Makes given::random_token() and the keys of calls; thread-safe. Empty: they come from `seed`, which is right only for tests.
  std::function<std::string()> random_token;
  /// Set by the simulation, which checks every decision: it is called in place of each rule, and calls that.
  std::function<result<outcome>(const rule_call&)> run_rule;
  /// Set by the simulation, which gives an aggregate the same number in two layouts.
  std::function<std::uint64_t(const number_allocation&)> choose_number;
  /// Converts to local time, represented as if it were UTC.
  std::function<timestamp(timestamp)> local_time = [](timestamp t) { return t; };
};

}  // namespace crema::actors
