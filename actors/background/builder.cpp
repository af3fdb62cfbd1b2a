#include "actors/background/builder.hpp"

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "actors/background/job_names.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/time_left.hpp"
#include "storage/tables/build.hpp"

namespace crema::actors {

namespace {

constexpr milliseconds waiting_build_poll_interval{1000};
constexpr milliseconds retry_failed_step_after{5000};
constexpr milliseconds log_progress_every{10000};

struct load_builds {};
struct take_step {};
struct step_written {};

class builder : public base_actor {
 public:
  builder(caf::actor_config& cfg, const builder_dependencies& shared) : base_actor(cfg), shared_(shared), catalog_(shared.system) {}

  caf::behavior make_behavior() override {
    // The last step of the previous builder may still be in the journal's queue, so wait for it before reading the stored progress.
    shared_.journal.after_durable(this, load_builds{});
    return handle([this](build_added) { shared_.journal.after_durable(this, load_builds{}); }, [this](load_builds) { load(); },
                  [this](take_step) { step(); }, [this](step_written) { end_turn(); });
  }

  void on_exit() override { jobs_.clear(); }

  const char* name() const override { return "crema.builder"; }

 private:
  struct job {
    std::unique_ptr<storage::build> build;
    bool removes = false;
    std::int64_t logged_ms = 0, not_before_ms = 0;
    std::string error{};  // the error of the last step; empty if that step succeeded
    std::optional<storage::build_state> logged{};
  };

  void load() {
    const auto unfinished = storage::unfinished_builds(*shared_.store.read());
    const bool is_idle = jobs_.empty();  // if there are jobs, a step is already running or scheduled
    for (const auto& state : unfinished) {
      if (std::ranges::any_of(jobs_, [&](const job& j) { return j.build->state().of == state.of; })) continue;
      // The health check expects each build to report progress within a deadline. Report progress now, so that the deadline counts from the
      // start of this build. That can be long after the start of the node, for example if an erasure has requested the build.
      report_progress(state);
      jobs_.push_back(
          {std::make_unique<storage::build>(state, catalog_, shared_.store, shared_.types), state.phase == storage::build_phase::removing});
      if (jobs_.back().build->finished())
        jobs_.pop_back();  // another actor, the view's global projector, fills this view
      else
        log_progress(jobs_.back());
    }
    if (is_idle) step();
  }

  void step() {
    for (auto untried = jobs_.size(); untried > 0 && shared_.store.has_capacity(); --untried) {
      if (auto item = try_step(jobs_.front())) {
        shared_.journal.append_and_notify({.derived = std::move(*item), .deferrable = true}, this, step_written{});
        return;
      }
      rotate();
    }
    if (!jobs_.empty()) send_after(this, waiting_build_poll_interval, take_step{});
  }

  std::optional<storage::commit_item> try_step(job& j) {
    const auto now_ms = shared_.time.steady_ms();
    if (now_ms < j.not_before_ms) return std::nullopt;
    try {
      auto item = j.build->step(shared_.settings.build_step_size);
      j.error.clear();
      return item;
    } catch (const std::exception& e) {
      shared_.jobs.fail(job_names::view(j.build->state().name), e.what());
      j.not_before_ms = now_ms + retry_failed_step_after.count();
      if (std::exchange(j.error, e.what()) == j.error) return std::nullopt;
      telemetry::log(
          telemetry::level::error,
          j.build->state().of.is_states()
              ? "a state rebuild failed; if the error is in evolve, correct evolve, raise the context's version again and restart the node"
              : "the build of a view or finder failed and will be retried; if the error is in a projection, correct the projection and "
                "restart the node",
          {{"name", j.build->state().name}, {"error", j.error}});
      return j.build->note_failure();
    }
  }

  void end_turn() {
    auto& j = jobs_.front();
    report_progress(j.build->state());
    if (j.build->finished()) {
      if (j.build->state().phase == storage::build_phase::complete)
        telemetry::log(telemetry::level::info,
                       j.build->state().of.is_states() ? "the states of a context were rebuilt from their events"
                       : j.removes                     ? "a view or finder was removed"
                                                       : "a view or finder was built",
                       {{"name", j.build->state().name}});
      jobs_.pop_front();
    } else {
      if (shared_.time.steady_ms() - j.logged_ms >= log_progress_every.count()) log_progress(j);
      rotate();
    }
    step();
  }

  void report_progress(const storage::build_state& of) const {
    if (!of.failed) shared_.jobs.succeed(job_names::view(of.name), shared_.time.steady_ms());
  }

  void rotate() {
    jobs_.push_back(std::move(jobs_.front()));
    jobs_.pop_front();
  }

  void log_progress(job& j) {
    const auto& now = j.build->state();
    const auto before = std::exchange(j.logged, now).value_or(now);
    const milliseconds elapsed(shared_.time.steady_ms() - j.logged_ms);
    j.logged_ms += elapsed.count();
    const auto done = before.phase == storage::build_phase::filling ? now.done - before.done : 0;
    telemetry::log(telemetry::level::info,
                   now.of.is_states() ? "the states of a context are being rebuilt from their events"
                   : j.removes        ? "a view or finder is being removed"
                                      : "a view or finder is being built",
                   {{"name", now.name}, {"progress", now.progress()}, {"time_left", time_left(elapsed, done, now.total - before.done)}});
  }

  const builder_dependencies shared_;
  const storage::derived_catalog catalog_;
  std::deque<job> jobs_;  // round robin; the front job runs next
};

}  // namespace

caf::actor spawn_builder(base_actor& parent, const builder_dependencies& shared) { return parent.spawn<builder, caf::monitored>(shared); }

}  // namespace crema::actors
