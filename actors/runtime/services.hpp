// What the actors of a node share: its parts, and what the node shows of itself.
//
// One object a node, alive until all actors are gone. Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <numeric>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/record.hpp>
#include "actors/runtime/clock.hpp"
#include "actors/runtime/counted_books.hpp"
#include "actors/runtime/faults.hpp"
#include "actors/runtime/journal.hpp"
#include "actors/runtime/message_batch.hpp"
#include "actors/runtime/message_dispatcher.hpp"
#include "actors/runtime/pending.hpp"
#include "actors/runtime/reference_data.hpp"
#include "actors/settings.hpp"
#include "base/telemetry/metrics.hpp"
#include "base/telemetry/trace.hpp"
#include "storage/store.hpp"
#include "storage/tables/homes.hpp"
#include "storage/tables/used_numbers.hpp"

namespace crema::actors {

enum class circuit_state : std::uint8_t { closed, open, half_open };
constexpr std::string_view name_of(circuit_state s) noexcept {
  constexpr std::string_view names[] = {"CLOSED", "OPEN", "HALF_OPEN"};
  return names[static_cast<std::size_t>(s)];
}

struct circuit_counts {
  std::uint32_t calls = 0, failed = 0, slow = 0;
};

/// Why a circuit opened.
struct circuit_opening {
  timestamp at;
  circuit_counts window;   ///< as it was then
  std::string last_error;  ///< of the calls that failed; empty: they were only slow
};

/// What a bulkhead shows of itself.
struct bulkhead_status {
  std::atomic<circuit_state> state{circuit_state::closed};
  std::atomic<std::uint32_t> calls{0}, window_failed{0}, window_slow{0}, in_flight{0}, queued{0};
  std::atomic<std::uint64_t> passed{0}, refused{0}, timed_out{0}, failed{0};
  synchronized<std::optional<circuit_opening>> opening;  ///< the last one; nothing: it was closed all the time
};

/// One context's live figures.
struct context_status {
  std::atomic<bool> running{false};
  std::atomic<bool> stopped{false};  ///< by an operator, perhaps before this run. A context that is neither is starting
  std::atomic<std::int64_t> active{0};
  std::vector<std::atomic<std::int64_t>> active_in;  ///< by partition
  std::atomic<std::int64_t> mailbox{0};              ///< deliveries on their way or waiting
  std::atomic<std::int64_t> outbox{0};               ///< durable messages whose consumption is not on disk yet
  std::vector<std::atomic<std::int64_t>> leaving;    ///< … and of those that leave for this context elsewhere, by shard
  std::atomic<std::uint64_t> restarts{0};
  std::atomic<std::uint64_t> dead_letters{0};
  std::atomic<std::uint64_t> failing_receivers{0};      ///< of notifications: that could not be told lately …
  std::atomic<std::uint64_t> waiting_for_receivers{0};  ///< … and what waits until the receiver is tried again
  std::atomic<int> lanes_closed{0};                     ///< partitions that do not take requests yet
  std::atomic<std::uint64_t> last_id{0};                ///< highest number allocated
  storage::used_numbers recorded;                       ///< aggregates that have recorded something
  bulkhead_status bulkhead;

  std::int64_t all_waiting() const noexcept {
    return std::accumulate(leaving.begin(), leaving.end(), outbox.load(), [](auto sum, const auto& n) { return sum + n.load(); });
  }
};

/// What the scrub of the store has seen since the node started.
struct scrub_status {
  std::atomic<std::uint64_t> bytes{0}, rounds{0};
  std::atomic<std::uint64_t> damaged{0};  ///< places found by the last whole round or, where those are more, by the present one so far
};

/// The supervision tree as it stands, by path ("payment/partition-3"). Changes when an actor starts, fails or stops: rarely.
class supervision_board {
 public:
  struct entry {
    std::string state;
    std::uint64_t restarts = 0;
    std::string last_failure = {};
    std::int64_t waits_ms = 0;  ///< restarting: the back-off
  };
  void show(const std::string& path, entry e) {
    const std::lock_guard lock(mutex_);
    entries_[path] = std::move(e);
  }
  std::map<std::string, entry> all() const {
    const std::lock_guard lock(mutex_);
    return entries_;
  }
  /// When the children of one supervisor failed lately. `path` is that of its children: "" of the root, "payment/" of a context.
  void show_failures(const std::string& path, std::vector<std::int64_t> at_ms) {
    const std::lock_guard lock(mutex_);
    failures_[path] = std::move(at_ms);
  }
  std::vector<std::int64_t> failures_of(const std::string& path) const {
    const std::lock_guard lock(mutex_);
    const auto at = failures_.find(path);
    return at == failures_.end() ? std::vector<std::int64_t>{} : at->second;
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, entry> entries_;
  std::map<std::string, std::vector<std::int64_t>> failures_;
};

/// A step of a trace that has ended. Times are steady.
struct ended_span {
  std::string_view kind, what;
  std::uint16_t context = 0;  ///< where …
  std::uint64_t id = 0;       ///< … and which aggregate
  trace_context own;          ///< a span id of all zero: it has no children, and gets one
  std::array<std::uint8_t, 8> parent{};
  std::int64_t began_us = 0;
  std::int64_t ended_us = 0;  ///< 0: now
  bool failed = false;
  std::string_view note = {};
  std::shared_ptr<const http_exchange> http = {};
};

inline std::array<std::uint8_t, 8> new_span_id(random_source& from) noexcept {
  return std::bit_cast<std::array<std::uint8_t, 8>>(from.next() | 1U);  // all zero is not a span id
}

/// The key as the table `idempotency` has it.
inline std::string_view stored_key(const idempotency_key& k) noexcept {
  return {reinterpret_cast<const char*>(k.key.data()), k.key.size()};
}

struct services {
  services(const system_declaration& declared, const runtime_settings& s, const clock& t, storage::store& st, actors::journal& j,
           telemetry::metrics& m, telemetry::trace_ring& r, fault_board& f);

  const system_declaration& system;
  const type_catalog types;
  const runtime_settings& settings;
  const clock& time;
  storage::store& store;
  actors::journal& journal;
  telemetry::metrics& metrics;
  telemetry::trace_ring& traces;
  fault_board& faults;
  alignas(64) random_source random;
  read_elsewhere read;  ///< set before any actor runs, as the next three
  std::function<void(const message_batch&)> send_to_shard;
  const storage::homes* homes = nullptr;
  std::shared_ptr<reference_data> references;
  const std::uint64_t first_sequence;  ///< where this run of the node began in the journal
  const std::string history;           ///< id of the history that the journal continues
  const bool keeps_creation_times;
  record_ages ages;

  std::vector<context_status> contexts;
  supervision_board board;
  pending_holds holds;
  pending_undos undos;
  failed_tries failed;
  scrub_status scrub;
  counted_books books;
  std::atomic<bool> closing{false};
  // What is written with each order has a cache line to itself.
  alignas(64) std::atomic<std::int64_t> active{0};
  alignas(64) std::atomic<std::int64_t> in_flight{0};  ///< requests of the front door
  alignas(64) telemetry::counter rejected_messages;

  // Last: a delivery that dies with them still counts above.
  message_dispatcher dispatcher;
  actors::directory directory;

  storage::lane lane_of(const storage::address& a) const noexcept {
    return {a.context, storage::partition_of(a, settings.partitions, settings.place.shards)};
  }
  /// Where the receiver of a command lives that is found by its key, or by a number that is not the sender's.
  shard_id shard_of(const storage::address& to, const value& command) const {
    const auto& receiver = system.contexts[to.context];
    if (receiver.key_of == nullptr) return homes->of(to.context, to.id);
    return receiver.shard_for(to.id, command, settings.place.shards).value_or(settings.place.shard);
  }
  /// Messages that wait in a lane, or in others that are full together with it.
  std::atomic<std::int64_t>& waiting_in(storage::lane where) noexcept {
    const auto shard = storage::leaves_for(where);
    return shard ? contexts[where.context].leaving[*shard] : contexts[where.context].outbox;
  }
  /// The time, for what is recorded. It does not run back by the little by which a clock is set, or by which two nodes' clocks differ. A
  /// record that is later by more was dated by a clock that was wrong, and is followed by none.
  timestamp record_time() noexcept {
    const auto now = time.wall().ms;
    auto last = last_record_ms_.load(std::memory_order_relaxed);
    do {
      if (last >= now && last - now <= settings.clock_jump_min.count()) return {last};
    } while (!last_record_ms_.compare_exchange_weak(last, now, std::memory_order_relaxed));
    return {now};
  }
  /// A record of this moment, for the caller to fill.
  std::shared_ptr<storage::journal_record> new_record(storage::address subject);
  /// What a rule is told beside its state and its command.
  given circumstances(std::uint64_t id, bool exists, std::span<const value> replies, lookups& look_up) {
    const auto now = record_time();
    return {now, settings.local_time(now), id, exists, &settings.system, replies, &look_up, settings.currency};
  }
  timestamp last_record_time() const noexcept { return {last_record_ms_.load(std::memory_order_relaxed)}; }
  /// Whether the answer to an idempotency key is over that was recorded then: by the wall clock, and in time that nodes have worked, too.
  bool forgets_key(timestamp at, std::uint64_t sequence) const {
    return time.wall().ms - at.ms > settings.idempotency_ttl.count() && ages.at_most(sequence) > settings.idempotency_ttl;
  }
  const context_settings& settings_of(std::uint16_t context) const { return context_settings_[context]; }
  std::uint64_t allocate_id(std::uint16_t context) noexcept {
    auto& last = contexts[context].last_id;
    auto before = last.load();
    while (!last.compare_exchange_weak(before, next_number(before, settings.place))) {}
    return next_number(before, settings.place);
  }

  /// Hands a span to `traces`, where it is wanted.
  void record_span(const ended_span& ended);
  /// An injected fault struck a delivery to `to` that carries `what`, in the span `at`. Always kept.
  void mark_fault(std::string_view what, const storage::address& to, const trace_context& at, std::uint64_t fault);

 private:
  void keep_span(const ended_span& ended, std::int64_t took_us);

  std::atomic<std::int64_t> last_record_ms_{0};
  std::vector<context_settings> context_settings_;
};

}  // namespace crema::actors
