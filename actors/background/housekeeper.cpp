#include "actors/background/housekeeper.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "actors/background/job_names.hpp"
#include "actors/execution/actor_scheduler.hpp"
#include "core/base/process/step.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {
constexpr milliseconds maintenance_interval{5000};
// How many idempotency keys are scanned at a time. This limits the work that their removal adds to one commit.
constexpr std::size_t keys_per_batch = 1000;
// If the share of expired idempotency keys in a batch is at least 1 / expired_one_in, the next batch is scanned immediately. Removal then
// keeps up with any insert rate.
constexpr std::size_t expired_one_in = 4;
// How many bytes the scrub (the background check for corruption) reads per step. A step takes a fraction of a millisecond, excluding disk
// time.
constexpr std::uint64_t scrubbed_at_once = 128U << 10U;
constexpr std::uint64_t damage_lines_max = 100;  // the most log lines about damage in one scrub
struct run_maintenance {};
struct continue_scrub {};
struct scrub_more_states {};
struct continue_erasure {
  std::uint64_t timer = 0;  // the number of the timer that sent this message; 0 if the eraser itself requested the step
};
struct keys_removed {
  bool has_more;
};

class housekeeper : public base_actor {
 public:
  housekeeper(caf::actor_config& cfg, const housekeeper_dependencies& shared)
      : base_actor(cfg),
        shared_(shared),
        forgotten_up_to_(storage::read_number(*shared.store.read(), storage::table::meta, storage::idempotency_horizon_key()).value_or(0)) {
  }

  caf::behavior make_behavior() override {
    send_after(this, maintenance_interval, run_maintenance{});
    if (shared_.settings.scrub_bytes_per_s > 0) {
      send_to(this, continue_scrub{});
      send_to(this, scrub_more_states{});
    }
    eraser_.emplace(shared_.for_eraser, address(),
                    [self = caf::actor_cast<caf::actor_addr>(this)] { send_to(caf::actor_cast<caf::actor>(self), continue_erasure{}); });
    return handle(
        [this](run_maintenance) {
          if (!is_removing_keys_) remove_expired_keys();
          poll_free_space();
          trim_when_idle();
          send_after(this, maintenance_interval, run_maintenance{});
        },
        [this](keys_removed some) {
          is_removing_keys_ = false;
          if (some.has_more) remove_expired_keys();
        },
        [this](erasure_update& update) { pass_to_eraser(update); }, [this](incoming<erasure_copy>& copy) { pass_to_eraser(copy); },
        [this](response_to<erasure_copy>& copy) { pass_to_eraser(copy); },
        [this](continue_erasure m) {
          if (m.timer == 0 || m.timer == erase_timers_) step_eraser();
        },
        [this](continue_scrub) { send_after(this, scrub(), continue_scrub{}); },
        [this](scrub_more_states) { send_after(this, scrub_states(), scrub_more_states{}); });
  }

  // The housekeeper waits for the disk, which must not block a worker thread. So if a worker runs it, it moves to its own thread at once.
  resume_result resume(caf::execution_unit* host, std::size_t messages_max) override {
    auto* const threads = actor_scheduler::threads_of(home_system());
    if (threads == nullptr || threads->housekeeper.is_on_own_thread()) return base_actor::resume(host, messages_max);
    intrusive_ptr_add_ref_impl();
    threads->housekeeper.submit(static_cast<caf::resumable*>(this));
    return awaiting_message;
  }

  void on_exit() override { eraser_.reset(); }

  const char* name() const override { return "crema.housekeeper"; }

 private:
  void pass_to_eraser(auto& message) try {
    eraser_->receive(std::move(message));
    step_eraser();
  } catch (const std::exception& e) { report_unreadable_erasures(e); }

  void step_eraser() try {
    const process::critical_section with_snapshot;
    if (const auto pause = eraser_->step()) send_after(this, *pause, continue_erasure{++erase_timers_});
  } catch (const std::exception& e) { report_unreadable_erasures(e); }

  void report_unreadable_erasures(const std::exception& e) {
    telemetry::log(telemetry::level::error, "cannot read the stored erasures", {{"error", e.what()}});
    send_after(this, maintenance_interval, continue_erasure{++erase_timers_});
  }

  // Scans the next batch of idempotency keys, and removes the expired keys. The scan is in key order. That order is unrelated to age, but
  // it keeps the deletions of one batch next to each other in the store.
  void remove_expired_keys() {
    append_request request{.deferrable = true};
    if (auto ages = shared_.ages.note(shared_.journal.durable()))
      request.derived.meta.emplace_back(storage::record_ages_key(), std::move(*ages));
    auto& forgotten = request.derived.idempotency_erase;
    std::size_t scanned = 0;
    {
      const auto now = shared_.store.read();
      const auto at = now->open(storage::table::idempotency);
      bool there = at->seek(next_key_);
      for (; there && scanned < keys_per_batch; ++scanned, there = at->next()) {
        next_key_ = std::string(at->key()) + '\0';
        if (const auto over = expired_sequence(*at)) forgotten.emplace_back(at->key(), *over);
      }
      if (!there) next_key_.clear();
    }
    if (forgotten.empty() && request.derived.meta.empty()) return;
    const keys_removed some{!forgotten.empty() && forgotten.size() * expired_one_in >= scanned};
    for (const auto& [key, sequence] : forgotten) forgotten_up_to_ = std::max(forgotten_up_to_, sequence);
    if (!forgotten.empty()) request.derived.meta.emplace_back(storage::idempotency_horizon_key(), storage::number_key(forgotten_up_to_));
    is_removing_keys_ = shared_.journal.append_and_notify(std::move(request), this, some) != nullptr;
  }

  // Checks the idempotency key at the cursor. If the key has expired, returns the journal sequence that is stored with the key's response.
  // Returns nullopt if the key has not expired. Also returns nullopt if its entry cannot be read, so that such a key is kept.
  std::optional<std::uint64_t> expired_sequence(const storage::cursor& at) const {
    try {
      const auto entry = storage::decode_idempotency(at.value());
      const auto sequence = storage::decode_row_header(entry.row_bytes).sequence;
      return shared_.ages.has_expired(entry.at, sequence) ? std::optional(sequence) : std::nullopt;
    } catch (const std::exception& e) {
      telemetry::log(telemetry::level::error, "cannot read the stored response of an idempotency key", {{"error", e.what()}});
      return std::nullopt;
    }
  }

  void poll_free_space() {
    shared_.store.reclaim_space();
    const auto now = shared_.store.current_shortage();
    if (now == current_shortage_) return;
    current_shortage_ = now;
    switch (now) {
      case storage::shortage::none: return telemetry::log(telemetry::level::info, "space is available again; accepting requests");
      case storage::shortage::disk:
        return telemetry::log(
            telemetry::level::error,
            "the disk is full: new requests are rejected, and work in progress continues; free disk space, see data.reserveBytes");
      case storage::shortage::limit:
        return telemetry::log(telemetry::level::error,
                              "the data file is near its size limit: new requests are rejected, and work in progress continues; raise "
                              "data.mapBytesMax and restart");
    }
  }

  void trim_when_idle() {
    const auto end = shared_.journal.durable();
    if (end == seen_ && !trimmed_) shared_.store.trim();
    trimmed_ = end == seen_;
    seen_ = end;
  }

  // Scrubs one chunk. Returns the pause that maintains the configured rate.
  milliseconds scrub() try {
    const auto piece = shared_.store.scrub(scrubbed_to_, scrubbed_at_once);
    for (const auto& what : piece.damaged)
      if (++damaged_ <= damage_lines_max) telemetry::log(telemetry::level::error, "stored data is damaged", {{"error", what}});
    auto& seen = shared_.scrub;
    seen.bytes += piece.bytes;
    seen.damaged = std::max(seen.damaged.load(), damaged_);
    if (!piece.damaged.empty()) damage_ = piece.damaged.front();
    if (piece.ended && damaged_ == 0) damage_.clear();
    damage_.empty() ? shared_.jobs.succeed(job_names::scrub, shared_.time.steady_ms()) : shared_.jobs.give_up(job_names::scrub, damage_);
    if (!piece.ended) return milliseconds(1000 * piece.bytes / shared_.settings.scrub_bytes_per_s);
    seen.damaged = std::exchange(damaged_, 0);
    ++seen.rounds;
    return between_scrubs;
  } catch (const storage::storage_error& e) {
    shared_.jobs.fail(job_names::scrub, e.what());
    telemetry::log(telemetry::level::warn, "cannot scrub the store; retrying in an hour", {{"error", e.what()}});
    return between_scrubs;
  }

  // Compares some stored states with their events, and returns the pause that maintains the configured rate. This check is slower than the
  // scrub of the checksums, so it runs separately and does not delay that scrub.
  milliseconds scrub_states() {
    if (!states_ || states_->finished()) states_.emplace(shared_.system, shared_.types, shared_.store, shared_.scrub.states);
    const auto bytes = states_->step();
    return states_->finished() ? between_scrubs : milliseconds(1000 * bytes / shared_.settings.scrub_bytes_per_s);
  }

  const housekeeper_dependencies shared_;
  std::optional<state_scrubber> states_;
  std::optional<eraser> eraser_;
  std::uint64_t erase_timers_ = 0;  // the number of the latest timer; earlier timers are ignored
  std::string next_key_;            // the idempotency key at which the scan continues
  std::uint64_t seen_ = 0;          // the end of the journal at the last check
  std::uint64_t forgotten_up_to_;   // the sequence of the newest record whose idempotency key was removed
  bool is_removing_keys_ = false;   // a commit that removes keys is in progress
  bool trimmed_ = false;
  storage::shortage current_shortage_ = storage::shortage::none;
  storage::scrub_position scrubbed_to_;
  std::uint64_t damaged_ = 0;  // the number of damaged values that the current scrub has found
  std::string damage_;         // an example of the damage; cleared when a whole scrub finds none
};

}  // namespace

caf::actor spawn_housekeeper(base_actor& parent, const housekeeper_dependencies& shared) {
  return parent.spawn<housekeeper, caf::monitored>(shared);
}

}  // namespace crema::actors
