#include "actors/background/housekeeper.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "actors/background/duty_names.hpp"
#include "actors/execution/actor_scheduler.hpp"
#include "core/base/process/step.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {
constexpr milliseconds look_every{5000};
// Bounds the extra work in one commit.
constexpr std::size_t keys_per_look = 1000;
// If at least one key in this many has expired, the next batch is scanned immediately. Removal then keeps up with any insert rate, and the
// table stays close to its live size.
constexpr std::size_t expired_one_in = 4;
constexpr std::uint64_t scrubbed_at_once = 128U << 10U;  // bytes; a fraction of a millisecond, excluding disk time
constexpr std::uint64_t damage_lines_max = 100;          // log lines per scrub round
struct look_after {};
struct scrub_on {};
struct scrub_more_states {};
struct erase_on {
  std::uint64_t timer = 0;  // 0: the eraser has asked for it
};
struct keys_forgotten {
  bool go_on;
};

class housekeeper : public base_actor {
 public:
  housekeeper(caf::actor_config& cfg, const housekeeper_dependencies& shared)
      : base_actor(cfg),
        shared_(shared),
        forgotten_up_to_(storage::read_number(*shared.store.read(), storage::table::meta, storage::forgotten_key()).value_or(0)) {}

  caf::behavior make_behavior() override {
    send_after(this, look_every, look_after{});
    if (shared_.settings.scrub_bytes_per_s > 0) {
      send_to(this, scrub_on{});
      send_to(this, scrub_more_states{});
    }
    eraser_.emplace(shared_.for_eraser, address(),
                    [self = caf::actor_cast<caf::actor_addr>(this)] { send_to(caf::actor_cast<caf::actor>(self), erase_on{}); });
    return handle(
        [this](look_after) {
          if (!forgetting_) forget_keys();
          poll_free_space();
          trim_when_idle();
          send_after(this, look_every, look_after{});
        },
        [this](keys_forgotten some) {
          forgetting_ = false;
          if (some.go_on) forget_keys();
        },
        [this](erasure_update& update) { pass_to_eraser(update); }, [this](incoming<erasure_copy>& copy) { pass_to_eraser(copy); },
        [this](response_to<erasure_copy>& copy) { pass_to_eraser(copy); },
        [this](erase_on m) {
          if (m.timer == 0 || m.timer == erase_timers_) step_eraser();
        },
        [this](scrub_on) { send_after(this, scrub(), scrub_on{}); },
        [this](scrub_more_states) { send_after(this, scrub_states(), scrub_more_states{}); });
  }

  // It waits for the disk, so it leaves the workers at once.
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
    if (const auto pause = eraser_->step()) send_after(this, *pause, erase_on{++erase_timers_});
  } catch (const std::exception& e) { report_unreadable_erasures(e); }

  void report_unreadable_erasures(const std::exception& e) {
    telemetry::log(telemetry::level::error, "cannot read the stored erasures", {{"error", e.what()}});
    send_after(this, look_every, erase_on{++erase_timers_});
  }

  // Scans all keys in batches. Key order is unrelated to age, but it keeps the deletions of one batch adjacent.
  void forget_keys() {
    append_request request{.deferrable = true};
    if (auto ages = shared_.ages.note(shared_.journal.durable()))
      request.derived.meta.emplace_back(storage::record_ages_key(), std::move(*ages));
    auto& forgotten = request.derived.idempotency_erase;
    std::size_t looked_at = 0;
    {
      const auto now = shared_.store.read();
      const auto at = now->open(storage::table::idempotency);
      bool there = at->seek(looked_up_to_);
      for (; there && looked_at < keys_per_look; ++looked_at, there = at->next()) {
        looked_up_to_ = std::string(at->key()) + '\0';
        if (const auto over = expired_sequence(*at)) forgotten.emplace_back(at->key(), *over);
      }
      if (!there) looked_up_to_.clear();
    }
    if (forgotten.empty() && request.derived.meta.empty()) return;
    const keys_forgotten some{!forgotten.empty() && forgotten.size() * expired_one_in >= looked_at};
    for (const auto& [key, sequence] : forgotten) forgotten_up_to_ = std::max(forgotten_up_to_, sequence);
    if (!forgotten.empty()) request.derived.meta.emplace_back(storage::forgotten_key(), storage::number_key(forgotten_up_to_));
    forgetting_ = shared_.journal.append_and_notify(std::move(request), this, some) != nullptr;
  }

  // Returns the sequence of the entry's record if the key has expired. An unreadable entry is kept and skipped.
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
    damage_.empty() ? shared_.duties.succeed(duty_names::scrub, shared_.time.steady_ms())
                    : shared_.duties.give_up(duty_names::scrub, damage_);
    if (!piece.ended) return milliseconds(1000 * piece.bytes / shared_.settings.scrub_bytes_per_s);
    seen.damaged = std::exchange(damaged_, 0);
    ++seen.rounds;
    return between_scrubs;
  } catch (const storage::storage_error& e) {
    shared_.duties.fail(duty_names::scrub, e.what());
    telemetry::log(telemetry::level::warn, "cannot scrub the store; retrying in an hour", {{"error", e.what()}});
    return between_scrubs;
  }

  // Likewise. Its rounds take longer, so they do not hold up those of the checksums.
  milliseconds scrub_states() {
    if (!states_ || states_->finished()) states_.emplace(shared_.system, shared_.types, shared_.store, shared_.scrub.states);
    const auto bytes = states_->step();
    return states_->finished() ? between_scrubs : milliseconds(1000 * bytes / shared_.settings.scrub_bytes_per_s);
  }

  const housekeeper_dependencies shared_;
  std::optional<state_scrubber> states_;
  std::optional<eraser> eraser_;
  std::uint64_t erase_timers_ = 0;  // only the last one counts
  std::string looked_up_to_;        // key of the last entry looked at
  std::uint64_t seen_ = 0;          // the end of the log at the last check
  std::uint64_t forgotten_up_to_;   // the newest record whose key was forgotten
  bool forgetting_ = false;         // a commit that removes keys is in progress
  bool trimmed_ = false;
  storage::shortage current_shortage_ = storage::shortage::none;
  storage::scrub_position scrubbed_to_;
  std::uint64_t damaged_ = 0;  // found by the present round of the scrub
  std::string damage_;         // an example, until a round finds none
};

}  // namespace

caf::actor spawn_housekeeper(base_actor& parent, const housekeeper_dependencies& shared) {
  return parent.spawn<housekeeper, caf::monitored>(shared);
}

}  // namespace crema::actors
