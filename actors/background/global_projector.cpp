#include "actors/background/global_projector.hpp"

#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

#include "actors/background/builder.hpp"
#include "actors/background/cover_position.hpp"
#include "actors/background/job_names.hpp"
#include "actors/network/journal_message.hpp"
#include "actors/network/shard_requests.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/tables/build.hpp"
#include "storage/tables/global_view.hpp"

namespace crema::actors {

namespace {

constexpr milliseconds admission_retry_interval{500};
constexpr std::size_t merged_records_per_write = 2000;
// More records are fetched from a shard when fewer than this many of its records are buffered.
constexpr std::size_t buffered_records_min = 1000;
// If a source shard does not respond within this time, the view applies the records of the other shards without waiting for it.
constexpr milliseconds source_timeout{500};
// The minimum time between two writes of a view in a microservice. It saves CPU time, because each round of fetching wakes the process of
// every source shard.
constexpr milliseconds write_interval_min{20};
constexpr milliseconds clearing_poll_interval{20}, obstacle_poll_interval{500}, retry_failed_view_after{5000};
// A record that is older than this gets no tracing span, so that a view that is being built or is catching up adds nothing to old traces.
constexpr milliseconds traced_age_max{60000};

struct check_source_timeouts {};
struct resume_projecting {};
struct write_interval_passed {};

class global_projector : public base_actor {
 public:
  global_projector(caf::actor_config& cfg, const global_projector_dependencies& shared, const view_declaration& view, fence guard)
      : base_actor(cfg), shared_(shared), view_(view), guard_(guard) {
    run_in_context(view.context);
  }

  caf::behavior make_behavior() override {
    shared_.directory.global_projector(view_.index).set(caf::actor_cast<caf::actor>(this));
    shared_.journal.after_durable(this, resume_projecting{}, guard_);  // wait until the previous projector's appends are durable
    return handle([this](const response_to<journal_request>& piece) { receive(piece); },
                  [this](const incoming<event_notice>& notice) { receive(notice.from, notice.what); },
                  [this](resume_projecting) {
                    is_busy_ = false;
                    shared_.readers.review();
                    work();
                  },
                  [this](reader_waits) {
                    // An urgent append ends the delay of the deferrable append that the projector may be waiting for.
                    if (is_busy_) shared_.journal.append({});
                    work();
                  },
                  [this](write_interval_passed) {
                    awaits_write_interval_ = false;
                    work();
                  },
                  [this](check_source_timeouts) {
                    is_check_scheduled_ = false;
                    work();
                  });
  }

  void on_exit() override { drop_rows(); }

  const char* name() const override { return "crema.global_projector"; }

 private:
  struct source {
    // The source has more records to fetch, or has announced an event since the last request.
    bool has_more = true;
    // Whether the view depended on this source shard (see is_needed()) when the pending request to that shard was sent. An unanswered
    // request is reported to operators only if this is true.
    bool is_needed = false;
    // The journals are fetched and merged in numbered rounds. This is the round in which the latest request to this shard was made.
    std::uint64_t round = 0;
    // The number of the fetch round whose request this shard has answered most recently.
    std::uint64_t answered_round = 0;
    // The end of the source's journal, according to its last response.
    std::uint64_t end = 0;
    // The end of the source's journal in its first response. The build is complete when the view has reached this position in every source.
    std::optional<std::uint64_t> first_end;
  };

  void drop_rows() {
    rows_.reset();
    sources_.clear();
    written_positions_ = 0;
    requests_.cancel_all();
  }

  void receive(const response_to<journal_request>& response) {
    if (!requests_.accept(response)) return;
    if (response.what.reports_loss()) return start_over(response.from);
    sources_[response.from].answered_round = sources_[response.from].round;
    take(response.from, response.what);
  }

  // Handles a source shard's notice of new events. If a request to that shard is in flight, the records in the notice are ignored, because
  // the response will bring them again.
  void receive(shard_id shard, const event_notice& notice) {
    if (shard >= sources_.size()) return;
    const auto& merge = rows_->sources();
    const bool is_idle = !requests_.is_open(shard) || (requests_.is_poll(shard) && requests_.waited(shard) == milliseconds(0));
    if (is_idle && !merge.is_ignored(shard) && notice.piece.position == merge.fetched(shard)) {
      requests_.cancel(shard);
      return take(shard, notice.piece);
    }
    sources_[shard].has_more = true;
    work();
  }

  void take(shard_id shard, const journal_piece& piece) {
    auto& merge = rows_->sources();
    auto& from = sources_[shard];
    from.end = piece.end;
    try {
      auto records = piece.decode_records(shard, shared_.types_to_follow);
      for (auto& r : records) r = storage::reduced_for(view_, *r);
      merge.add(shard, records, piece.next, piece.is_last() ? std::optional(from.answered_round) : std::nullopt);
      from.has_more = from.has_more || !piece.will_notify;
      from.first_end = from.first_end.value_or(piece.end);
      shared_.unreadable.clear(reader_, shard);
    } catch (const decode_error& e) {
      merge.mark_unresponsive(shard);
      shared_.unreadable.report(reader_, shard, e.what());
    }
    work();
  }

  void start_over(shard_id lost) {
    telemetry::log(telemetry::level::warn, "a view is being rebuilt, because a shard has lost events that the view had already applied",
                   {{"name", view_.resource.collection}, {"shard", std::to_string(lost)}});
    must_start_over_ = true;
    drop_rows();
    work();
  }

  // A source that has announced no events is still polled, for two reasons: the view's position must also advance past records without
  // events, and a notice can be lost.
  void fetch_as_needed(const std::vector<std::uint64_t>& ends_awaited) {
    const auto& merge = rows_->sources();
    for (shard_id from = 0; from < sources_.size(); ++from) {
      if (merge.is_ignored(from) || merge.buffered(from) >= buffered_records_min) continue;
      auto& s = sources_[from];
      const bool is_silent = merge.is_unresponsive(from);
      const bool is_read = !ends_awaited.empty() && merge.fetched(from) < ends_awaited[from];
      const bool is_urgent = !is_silent && (s.has_more || is_read || merge.awaits(from));
      if (requests_.is_open(from) && !(is_silent ? s.is_needed != is_needed(from) : is_urgent && requests_.is_poll(from))) continue;
      s.has_more = false;
      s.is_needed = is_needed(from);
      s.round = merge.round();
      const journal_request request{reader_of_view(view_.resource.id.id), merge.fetched(from)};
      const auto purpose = s.is_needed ? std::string_view(job_name_) : std::string_view();
      is_urgent ? requests_.send(from, request, purpose) : requests_.poll(from, request, purpose);
    }
  }

  void mark_unresponsive_sources() {
    for (shard_id from = 0; from < sources_.size(); ++from)
      if (requests_.waited(from) >= source_timeout) rows_->sources().mark_unresponsive(from);
  }

  // Schedules a check for sources that time out. A timer is needed, because no response may ever arrive to trigger that check.
  void watch_awaited_sources() {
    const auto& merge = rows_->sources();
    for (shard_id from = 0; from < sources_.size() && !is_check_scheduled_; ++from) {
      is_check_scheduled_ = merge.awaits(from) && !merge.is_unresponsive(from);
      if (is_check_scheduled_) send_after(this, source_timeout - requests_.waited(from), check_source_timeouts{});
    }
  }

  void work() try {
    if (is_busy_) return;
    if (is_stalled()) return pause(obstacle_poll_interval);
    const auto ends_awaited = shared_.readers.ends_awaited(view_);
    if (const auto early_ms = writes_at_ms_ - shared_.time.steady_ms(); early_ms > 0 && ends_awaited.empty()) {
      if (!std::exchange(awaits_write_interval_, true)) send_after(this, milliseconds(early_ms), write_interval_passed{});
      return;
    }
    const auto state = state_to_work_in();
    if (!state) return;
    if (!rows_) {
      rows_ =
          std::make_unique<storage::global_view>(view_, shared_.store, shared_.types, static_cast<std::uint64_t>(shared_.time.wall().ms));
      const auto shards = shared_.settings.place.shards;
      sources_.assign(shards, {});
      for (shard_id from = 0; from < shards; ++from)
        if (!storage::reads_shard(shared_.system, view_, {from, shards})) rows_->sources().ignore(from);
    }
    mark_unresponsive_sources();
    publish_status();
    if (shared_.admission.rejection_for(change_source::other_shard)) return pause(admission_retry_interval);
    const auto released = rows_->sources().take(merged_records_per_write);
    for (const auto& r : released) apply(r);
    fetch_as_needed(ends_awaited);
    watch_awaited_sources();
    if (write(*state, !ends_awaited.empty())) return;
    released.empty() ? publish_status() : pause(milliseconds(0));
  } catch (const storage::projection::finder_unfinished&) {
    drop_rows();
    pause(obstacle_poll_interval);
  } catch (const storage::view_failure& e) { fail(e); } catch (const std::exception& e) {
    report(e);
    quit(caf::sec::runtime_error);  // the supervisor starts a new projector, which continues from the last commit
  }

  void apply(const storage::record_ptr& r) {
    const bool is_traced = r->trace.sampled && !r->events.empty() && shared_.time.wall().ms - r->at.ms < traced_age_max.count();
    const auto began_us = is_traced ? shared_.time.steady_us() : 0;
    const auto& name = view_.resource.collection;
    try {
      if (rows_->apply(r) && is_traced) shared_.spans.record_after(*r, "view", view_.context, began_us, false, name);
    } catch (const storage::view_failure&) {
      shared_.spans.record_after(*r, "view", view_.context, is_traced ? began_us : shared_.time.steady_us(), true, name);
      throw;
    }
  }

  bool is_stalled() {
    const auto now_ms = shared_.time.steady_ms();
    if (stalled_by_ != 0 && shared_.faults.lasts(stalled_by_, now_ms)) return true;
    const auto hit = shared_.faults.watching() ? shared_.faults.at_projector(view_.context, now_ms) : std::nullopt;
    return (stalled_by_ = hit ? hit->fault : 0) != 0;
  }

  // Returns the view's build state, or nullopt while the builder is clearing the view. Starts the clearing if a rebuild is needed.
  std::optional<storage::build_state> state_to_work_in() {
    const auto now = shared_.store.read();
    auto state = storage::read_build_state(*now, {view_.resource.id}).value();
    const bool is_clearing = state.phase == storage::build_phase::clearing;
    if (!std::exchange(must_start_over_, false) && !is_clearing &&
        !now->get(storage::table::meta, storage::rebuild_request_key(view_.resource.id.id)))
      return state;
    drop_rows();
    if (is_clearing) {
      pause(clearing_poll_interval);
      return std::nullopt;
    }
    append_request request{.on_durable = {[&builder = shared_.directory.builder] { send_to(builder.get(), build_added{}); }}};
    commit(std::move(request), state.entering(storage::build_phase::clearing));
    return std::nullopt;
  }

  // Commits the changed rows and the view's positions. Returns false if there was nothing to write. If a read waits, new positions are
  // written even without a changed row.
  bool write(storage::build_state state, bool is_awaited) {
    const auto& merge = rows_->sources();
    const bool is_filling = state.phase == storage::build_phase::filling;
    bool is_filled = is_filling;
    state.done = state.total = 0;
    for (shard_id from = 0; from < sources_.size(); ++from) {
      if (merge.is_ignored(from)) continue;
      is_filled = is_filled && sources_[from].first_end && merge.position(from) >= *sources_[from].first_end;
      state.done += merge.position(from) - 1;
      state.total += std::max(merge.position(from), sources_[from].end) - 1;
    }
    auto changes = rows_->take(is_filled || (is_awaited && state.done > written_positions_));
    if (!changes) return false;
    written_positions_ = state.done;
    if (is_filling && !state.failed) shared_.jobs.succeed(job_names::view(state.name), shared_.time.steady_ms());
    const bool catches_up = is_filling || state.total - state.done > buffered_records_min;
    writes_at_ms_ = catches_up || view_.microservice.count == 1 ? 0 : shared_.time.steady_ms() + write_interval_min.count();
    append_request request{.derived = std::move(*changes), .deferrable = !is_awaited};
    for (shard_id from = 0; from < sources_.size(); ++from) cover_position(request, merge.position(from), shared_.journal, shared_.records);
    if (is_filled) telemetry::log(telemetry::level::info, "a view or finder was built", {{"name", state.name}});
    commit(std::move(request), is_filled    ? state.entering(storage::build_phase::complete)
                               : is_filling ? std::optional(state)
                                            : std::nullopt);
    return true;
  }

  void commit(append_request request, const std::optional<storage::build_state>& state) {
    request.guard = guard_;
    if (state) request.derived.meta.emplace_back(state->of.key(), state->encode());
    is_busy_ = true;
    if (!shared_.journal.append_and_notify(std::move(request), this, resume_projecting{})) quit();
  }

  void fail(const storage::view_failure& failure) {
    shared_.jobs.fail(job_name_, failure.what());
    if (std::exchange(last_error_, failure.what()) != failure.what())
      telemetry::log(
          telemetry::level::error,
          "a view is incomplete, because it could not apply an event; reads of the view are rejected until it has applied that event",
          {{"name", view_.resource.collection}, {"error", failure.what()}});
    drop_rows();
    const auto state = storage::state_after(failure, *shared_.store.read());
    append_request request{.guard = guard_};
    request.derived.meta.emplace_back(state.of.key(), state.encode());
    request.on_durable.emplace_back([&readers = shared_.readers] { readers.review(); });
    request.on_durable.emplace_back(
        [self = caf::actor_cast<caf::actor>(this)] { send_after(self, retry_failed_view_after, resume_projecting{}); });
    is_busy_ = true;
    if (!shared_.journal.append(std::move(request))) quit();
  }

  void pause(milliseconds time) {
    is_busy_ = true;
    time.count() == 0 ? send_to(this, resume_projecting{}) : send_after(this, time, resume_projecting{});
  }

  void report(const std::exception& e) {
    shared_.jobs.fail(job_name_, e.what());
    if (std::exchange(last_error_, e.what()) != e.what())
      telemetry::log(telemetry::level::error, "a view could not be updated", {{"name", view_.resource.collection}, {"error", e.what()}});
  }

  // Whether the shard can record events that the view projects. The view may also read the journals of shards that cannot. It needs those
  // journals only to order the events, so that it applies causes before their effects.
  bool may_record_events(shard_id shard) const {
    return std::ranges::any_of(view_.projections, [&](const auto& projection) {
      const auto* const recorder = shared_.system.recorder_of(*projection.event);
      return recorder == nullptr || recorder->microservice.shards(shared_.settings.place.shards).contains(shard);
    });
  }

  // Whether the view falls behind if this source does not respond.
  bool is_needed(shard_id shard) const { return rows_->sources().deferred() > 0 || may_record_events(shard); }

  void publish_status() {
    const auto& merge = rows_->sources();
    global_view_status status{{}, merge.deferred()};
    bool lacks_source = false;
    for (shard_id from = 0; from < sources_.size(); ++from) {
      status.positions.push_back(merge.is_ignored(from) ? std::numeric_limits<std::uint64_t>::max() : merge.position(from));
      status.behind += storage::journal_follower::lag(status.positions.back(), sources_[from].end);
      lacks_source = lacks_source || (merge.is_unresponsive(from) && is_needed(from));
    }
    if (!lacks_source) note_progress(status.positions);
    shared_.status.set(std::move(status));
  }

  // Reports the view's progress to its background job. Under load, the view is never at the end of all journals at once. So this function
  // stores in `goal_` where the journals end now. Once the view has passed those positions, the function reports that the view is up to
  // date as of the time when `goal_` was stored.
  void note_progress(const std::vector<std::uint64_t>& positions) {
    if (!goal_.empty() && !std::ranges::equal(positions, goal_, std::greater_equal())) return;
    if (!goal_.empty()) shared_.jobs.succeed(job_name_, goal_ms_);
    goal_.clear();
    for (shard_id from = 0; from < sources_.size(); ++from) goal_.push_back(may_record_events(from) ? sources_[from].end : 0);
    goal_ms_ = shared_.time.steady_ms();
  }

  const global_projector_dependencies shared_;
  std::vector<std::uint64_t> goal_;  // where each shard's journal ended at `goal_ms_`
  std::int64_t goal_ms_ = 0;
  const view_declaration& view_;
  const fence guard_;
  const std::string reader_ = "The view /" + view_.resource.collection;
  const std::string job_name_ = job_names::view(view_.resource.collection);
  std::unique_ptr<storage::global_view> rows_;
  std::vector<source> sources_;  // by shard; empty while `rows_` is null
  shard_requests<journal_request> requests_{&shared_.network, address()};
  bool is_busy_ = true;                  // a commit or a pause is in progress
  std::uint64_t stalled_by_ = 0;         // the id of the injected fault that stalls this projector, or 0
  std::int64_t writes_at_ms_ = 0;        // the earliest time of the next write, on the steady clock
  std::uint64_t written_positions_ = 0;  // the sum of the positions in the last write
  bool must_start_over_ = false, is_check_scheduled_ = false, awaits_write_interval_ = false;
  std::string last_error_;
};

}  // namespace

caf::actor spawn_global_projector(base_actor& parent, const global_projector_dependencies& shared, const view_declaration& view,
                                  fence guard) {
  return parent.spawn<global_projector, caf::monitored>(shared, view, guard);
}

}  // namespace crema::actors
