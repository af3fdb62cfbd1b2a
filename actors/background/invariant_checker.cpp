#include "actors/background/invariant_checker.hpp"

#include <optional>
#include <utility>
#include <vector>

#include "actors/background/cover_position.hpp"
#include "actors/background/job_names.hpp"
#include "actors/network/shard_requests.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/open_items.hpp"

namespace crema::actors {

namespace {

constexpr milliseconds count_every{200};
// The interval between checkpoints of the invariants' sums. A checkpoint with few changes is postponed, because a restart can cheaply count
// those few records again.
constexpr milliseconds checkpoint_interval{5000};
constexpr std::uint64_t changes_worth_a_checkpoint = 10'000;
constexpr int checkpoints_skipped_max = 11;
constexpr milliseconds read_again_after{1000};
constexpr int settlement_attempts_max = 50;  // the attempts are `count_every` apart
constexpr auto checker_name = "The invariant checker";

struct continue_reading {};
struct commits_added {};
struct count_now {};
struct checkpoint_due {};
struct waiting_settlement {
  settle_ids asked;
  std::vector<std::uint64_t> targets = {};
  int attempts = 0;
};
struct amounts_source {
  std::optional<incoming<amounts_notice>> notice;  // the source's notice that has not been answered yet
  bool is_announced = false;                       // a notice has arrived since the last request to the source
  // True if this version of the program could not decode the source shard's last response. The source is then only polled at intervals,
  // instead of being asked again at once.
  bool is_unreadable = false;
};

class invariant_checker : public base_actor {
 public:
  invariant_checker(caf::actor_config& cfg, const invariant_checker_dependencies& shared)
      : base_actor(cfg), shared_(shared), written_changes_(shared.invariants.changes()) {}

  caf::behavior make_behavior() override {
    // A weak handle: the listener must not keep a stopped invariant checker alive.
    const auto self = caf::actor_cast<caf::actor_addr>(this);
    listener_ = shared_.journal.add_listener([self, &invariants = shared_.invariants](const committed_batch_ptr& b) {
      if (invariants.add(b)) send_to(caf::actor_cast<caf::actor>(self), commits_added{});
    });
    shared_.invariants.resume();
    send_to(this, continue_reading{});
    return handle([this](continue_reading) { read_journal(); }, [this](commits_added) { count_later(); },
                  [this](count_now) {
                    will_count_ = false;
                    is_reading_ ? void(shared_.invariants.changes()) : read_journal();
                  },
                  [this](const response_to<journal_request>& piece) {
                    if (requests_.accept(piece)) receive(piece.from, piece.what);
                  },
                  [this](const incoming<amounts_notice>& notice) {
                    if (notice.from >= shared_.invariants.peers()) return;
                    sources_[notice.from].notice = notice;
                    sources_[notice.from].is_announced = true;
                    fetch_as_needed();
                  },
                  [this](const response_to<amounts_notice>& counted) {
                    if (!notices_.accept(counted)) return;
                    shared_.invariants.confirm(counted.from, counted.what.position);
                    if (shared_.invariants.next_exchange(counted.from).notice) count_later();
                  },
                  [this](checkpoint_due) {
                    will_write_ = false;
                    const bool is_worth_it = shared_.invariants.changes() >= written_changes_ + changes_worth_a_checkpoint;
                    is_worth_it || ++skipped_ > checkpoints_skipped_max ? write_checkpoint() : schedule_checkpoint();
                  },
                  [this](const settle_ids& s) { settle({s}); }, [this](const waiting_settlement& w) { settle(w); });
  }

  void on_exit() override {
    shared_.journal.remove_listener(listener_);
    requests_.cancel_all();
    notices_.cancel_all();
  }

  const char* name() const override { return "crema.invariant_checker"; }

 private:
  void read_journal() try {
    is_reading_ = true;
    if (shared_.invariants.read_journal(shared_.time.wall())) return send_to(this, continue_reading{});
    is_reading_ = false;
    schedule_checkpoint();
    announce_amounts();
    fetch_as_needed();
  } catch (const std::exception& e) {
    shared_.jobs.fail(job_names::invariants, e.what());
    telemetry::log(telemetry::level::warn, "cannot update the invariants; retrying", {{"error", e.what()}});
    send_after(this, read_again_after, continue_reading{});
  }

  void count_later() {
    if (!std::exchange(will_count_, true)) send_after(this, count_every, count_now{});
  }

  void announce_amounts() {
    for (shard_id to = 0; to < shared_.invariants.peers(); ++to)
      if (const auto notice = shared_.invariants.next_exchange(to).notice; notice && !notices_.is_open(to))
        notices_.send(to, *notice, job_names::invariants);
  }

  // Fetches the amounts that other shards have recorded for this shard's invariants. Another shard announces new amounts with an
  // amounts_notice. This function responds to that notice once the announced amounts have been counted.
  void fetch_as_needed() {
    for (shard_id from = 0; from < shared_.invariants.peers(); ++from) {
      const auto next = shared_.invariants.next_exchange(from);
      auto& source = sources_[from];
      if (source.notice && source.notice->what.before <= next.request.position) {
        std::exchange(source.notice, std::nullopt)->respond({next.request.position});
        source.is_announced = false;
      }
      const bool has_amounts = next.has_more || source.is_announced;
      if (has_amounts && !source.is_unreadable) {
        if (requests_.is_open(from) && !requests_.is_poll(from)) continue;
        source.is_announced = false;
        requests_.send(from, next.request, job_names::invariants);
      } else if (has_amounts || source.notice || next.is_in_doubt) {
        if (!requests_.is_open(from)) requests_.poll(from, next.request, job_names::invariants);
      } else {
        requests_.cancel(from);
      }
    }
  }

  void receive(shard_id from, const journal_piece& piece) {
    try {
      shared_.invariants.receive(from, piece);
      if (std::exchange(sources_[from].is_unreadable, false) || !piece.records.empty()) shared_.unreadable.clear(checker_name, from);
    } catch (const decode_error& e) {
      sources_[from].is_unreadable = true;
      shared_.unreadable.report(checker_name, from, e.what());
    }
    if (piece.reports_loss()) {
      write_checkpoint();
      if (!is_reading_) read_journal();
    }
    if (!piece.records.empty()) schedule_checkpoint();
    fetch_as_needed();
  }

  void settle(waiting_settlement w) {
    if (shared_.invariants.has_caught_up(w.targets)) {
      if (const auto differing = shared_.invariants.compare(w.asked.ids, w.asked.writes_off))
        return w.asked.writes_off ? write_off(*differing, w.asked) : w.asked.done(rejection_to_resolve(*differing));
      if (!is_reading_) read_journal();
    }
    if (++w.attempts < settlement_attempts_max) return send_after(this, count_every, std::move(w));
    w.asked.done(rejection::overloaded("The invariants are not up to date yet; try again."));
  }

  std::optional<rejection> rejection_to_resolve(const std::vector<invariant_sums::id_difference>& differing) const {
    for (const auto& d : differing) {
      if (d.amount == 0) continue;
      const auto& invariant = shared_.system.invariants[d.invariant];
      return rejection::conflict(
          "The invariant '" + invariant.name + "' is violated: for " + shared_.system.contexts[invariant.context].name + "/" +
          std::to_string(d.id) + ", " + invariant.left + " minus " + invariant.right + " is " + std::to_string(d.amount) +
          ". So the open item cannot be resolved; write it off instead. You can still correct the difference afterwards.");
    }
    return std::nullopt;
  }

  void write_off(const std::vector<invariant_sums::id_difference>& accepted, const settle_ids& asked) {
    // A write-off accepts the difference between an invariant's two sums for one aggregate id, so it needs the sums of that id. Store a new
    // checkpoint first, because an older checkpoint may have only a combined sum for a group of ids.
    if (!accepted.empty()) write_checkpoint();
    append_request request{.on_durable = {[done = asked.done] { done({}); }}};
    for (const auto& d : accepted)
      request.derived.meta.push_back(storage::accepted_difference_entry(shared_.system, d, shared_.time.wall()));
    shared_.journal.append(std::move(request));
  }

  void schedule_checkpoint() {
    if (shared_.invariants.changes() == written_changes_ || std::exchange(will_write_, true)) return;
    send_after(this, checkpoint_interval, checkpoint_due{});
  }

  void write_checkpoint() {
    skipped_ = 0;
    written_changes_ = shared_.invariants.changes();
    const auto invariants = shared_.invariants.checkpoint();
    append_request request{.deferrable = true};
    request.derived.meta.emplace_back(storage::invariants_key(), invariants.encode());
    for (const auto& peer : invariants.peers) cover_position(request, peer.position, shared_.journal, shared_.records);
    shared_.journal.append(std::move(request));
  }

  const invariant_checker_dependencies shared_;
  int listener_ = 0, skipped_ = 0;
  std::uint64_t written_changes_;
  bool is_reading_ = true, will_write_ = false, will_count_ = false;
  shard_requests<journal_request> requests_{shared_.network, address()};
  shard_requests<amounts_notice> notices_{shared_.network, address()};
  std::vector<amounts_source> sources_ = std::vector<amounts_source>(shared_.invariants.peers());  // by shard
};

}  // namespace

caf::actor spawn_invariant_checker(base_actor& parent, const invariant_checker_dependencies& shared) {
  return parent.spawn<invariant_checker, caf::monitored>(shared);
}

}  // namespace crema::actors
