#include "actors/background/projector.hpp"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <memory>
#include <vector>

#include "actors/background/builder.hpp"
#include "actors/background/job_names.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/build.hpp"
#include "storage/tables/projection.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t records_per_write = 2000;
constexpr milliseconds stall_check_interval{50};
constexpr milliseconds built_view_poll_interval{20};
// On a busy journal, the projector waits for at most this many commits between two of its writes.
constexpr int rounds_between_writes = 16;
// The projector writes its views without waiting for further commits once this many events are pending. More events would not stay in the
// CPU cache.
constexpr std::uint64_t events_worth_a_write = 256;

struct written {};
struct round_passed {};
struct resume_reading {};
struct check_stall {};
struct check_built_views {};

class projector : public base_actor {
 public:
  projector(caf::actor_config& cfg, const projector_dependencies& shared, const context_declaration& context, fence guard)
      : base_actor(cfg), shared_(shared), context_(context), guard_(guard) {
    run_in_context(context.index);
  }

  caf::behavior make_behavior() override {
    shared_.directory.projector(context_.index).set(caf::actor_cast<caf::actor>(this));
    is_suspended_ = shared_.directory.suspension.get() != nullptr;
    // A weak handle: the listener must not keep a stopped projector alive.
    const auto self = caf::actor_cast<caf::actor_addr>(this);
    listener_ = shared_.journal.add_listener([self](const committed_batch_ptr& b) { send_to(caf::actor_cast<caf::actor>(self), b); });
    // Read the stored checkpoint only after the last appends of the previous projector are durable.
    shared_.journal.after_durable(this, resume_reading{}, guard_);
    return handle([this](committed_batch_ptr& b) { receive(std::move(b)); },
                  [this](written) {
                    if (views_) publish_committed_position();
                    shared_.readers.review();
                    rounds_left_ = behind_ ? 0 : rounds_between_writes;
                    wait_for_more_events();
                  },
                  [this](round_passed) { wait_for_more_events(); }, [this](resume_reading) { work(); },
                  [this](reader_waits) {
                    // An urgent append ends the delay of the deferrable append that the projector is waiting for.
                    if (writing_) shared_.journal.append({});
                    if (views_ && !behind_) work();
                  },
                  [this](const suspension_changed& m) {
                    is_suspended_ = m.now != nullptr;
                    views_.reset();
                    m.confirm();
                    if (!is_suspended_) shared_.journal.after_durable(this, resume_reading{}, guard_);
                  },
                  [this](check_built_views) {
                    is_check_scheduled_ = false;
                    work();
                  },
                  [this](check_stall) {
                    if (shared_.faults.lasts(stalled_by_, shared_.time.steady_ms()))
                      return send_after(this, stall_check_interval, check_stall{});
                    stalled_by_ = 0;
                    work();
                  });
  }

  void on_exit() override {
    shared_.journal.remove_listener(listener_);
    log_.seek(0);
    // Release the views' snapshot now, because references to this actor may keep the object alive for a long time.
    views_.reset();
  }

  const char* name() const override { return "crema.projector"; }

 private:
  using view_list = std::vector<const view_declaration*>;
  // The projector's position while it has no view to update, because all of its views are still being built.
  static constexpr auto no_views = std::numeric_limits<std::uint64_t>::max();

  void load() {
    views_ = std::make_unique<storage::projection>(view_list(), shared_.store);
    awaited_ = storage::views_of(shared_.system, context_.index, shared_.settings.place);
    followed_.clear();
    checkpoint_ = 0;
    log_.seek(views_->position());
    views_->on_applied([this](const storage::journal_record& r) {
      if (!reading_ && r.trace.sampled) record_shown(r, false);  // no spans for old records while catching up
    });
  }

  void add_built_views() {
    const auto builds = storage::unfinished_builds(*shared_.store.read());
    const auto is_unfinished = [&](const view_declaration* v) {
      const bool needs_finders = std::ranges::count(waiting_for_finders_, v) > 0;
      return std::ranges::any_of(builds,
                                 [&](const auto& b) { return b.of.collection == v->resource.id && (!b.of.finder || needs_finders); });
    };
    const auto built = std::stable_partition(awaited_.begin(), awaited_.end(), is_unfinished);
    if (built != awaited_.end()) {
      views_->add({built, awaited_.end()});
      followed_.insert(followed_.end(), built, awaited_.end());
      awaited_.erase(built, awaited_.end());
      checkpoint_ = 0;
      log_.seek(views_->position());
    }
    if (!awaited_.empty() && !std::exchange(is_check_scheduled_, true)) send_after(this, built_view_poll_interval, check_built_views{});
  }

  void receive(committed_batch_ptr batch) {
    log_.offer(std::move(batch));
    // If the projector is behind, only queue the batch. A call of work() is already scheduled, and the batches that wait in the mailbox
    // must be queued before that call.
    if (views_ && !behind_) work();
  }

  void work() {
    if (writing_ || is_suspended_ || stalled()) return;
    try {
      if (!views_) load();
      if (!awaited_.empty()) add_built_views();
      (reading_ = log_.is_behind()) ? apply_from_journal() : apply_live();
      behind_ = log_.is_behind() || log_.offered() > 0;
      if (!behind_ && !std::exchange(has_caught_up_, true))
        shared_.jobs.succeed(job_names::projector(context_.name), shared_.time.steady_ms());
      write();
      if (behind_ && !writing_) send_to(this, resume_reading{});
    } catch (const storage::projection::finder_unfinished& e) {
      waiting_for_finders_.push_back(e.view);
      views_.reset();  // the other views continue from their checkpoints
      send_to(this, resume_reading{});
    } catch (const storage::view_failure& e) { hand_to_builder(e); } catch (const std::exception& e) {
      shared_.jobs.fail(job_names::projector(context_.name), e.what());
      // The supervisor starts a new projector, which continues from the last checkpoint.
      telemetry::log(telemetry::level::warn, "the views could not be updated", {{"context", context_.name}, {"error", e.what()}});
      quit(caf::sec::runtime_error);
    }
  }

  // Marks the failed view as an unfinished build, so that the builder takes it over. Once that mark is durable, the other views continue
  // from their checkpoints.
  void hand_to_builder(const storage::view_failure& failure) {
    telemetry::log(
        telemetry::level::error,
        "a view is incomplete, because it could not apply an event; reads of the view are rejected until it has applied that event",
        {{"name", failure.view->resource.collection}, {"error", failure.what()}});
    shared_.jobs.fail(job_names::view(failure.view->resource.collection), failure.what());
    views_.reset();
    writing_ = true;
    const auto state = storage::state_after(failure, *shared_.store.read());
    append_request request{.guard = guard_};
    request.derived.meta.emplace_back(state.of.key(), state.encode());
    request.on_durable.emplace_back([&builder = shared_.directory.builder] { send_to(builder.get(), build_added{}); });
    if (!shared_.journal.append_and_notify(std::move(request), this, written{})) quit();
  }

  bool stalled() {
    if (stalled_by_ != 0 || !shared_.faults.watching()) return stalled_by_ != 0;
    if (const auto hit = shared_.faults.at_projector(context_.index, shared_.time.steady_ms())) {
      stalled_by_ = hit->fault;
      send_after(this, stall_check_interval, check_stall{});
    }
    return stalled_by_ != 0;
  }

  void apply_live() {
    for (std::size_t n = 0; n < records_per_write;) {
      const auto batch = log_.next_offered();
      if (!batch) return;
      for (const auto& r : batch->records) apply(r);
      n += batch->records.size();
    }
  }

  committed_batch_ptr read_records() try { return log_.read(*shared_.store.read(), records_per_write); } catch (const std::exception& e) {
    if (storage::is_store_failure(e) || views_->position() == no_views) throw;
    throw storage::view_failure(views_->furthest_behind(), std::max<std::uint64_t>(views_->position(), 1), e);
  }

  void apply_from_journal() {
    const auto some = read_records();
    for (const auto& r : some->records) apply(r);
  }

  void apply(const std::shared_ptr<const storage::journal_record>& r) {
    began_us_ = r->trace.sampled ? shared_.time.steady_us() : 0;
    try {
      views_->apply(r);
      ++unwritten_records_;
    } catch (const storage::view_failure&) {
      record_shown(*r, true);
      throw;
    }
  }

  void record_shown(const storage::journal_record& r, bool failed) {
    shared_.spans.record_after(r, "view", context_.index, began_us_ != 0 ? began_us_ : shared_.time.steady_us(), failed);
  }

  // Commits the changed rows. The checkpoint is also advanced from time to time if no row has changed. Otherwise each start would read the
  // whole journal since the view's last event. A reader that waits needs the checkpoint at once.
  void write() {
    assert_that(!writing_, "a projector has one write in progress at a time");
    const bool is_awaited = has_reader();
    const bool needs_checkpoint = unwritten_records_ >= records_per_write || (is_awaited && views_->position() > checkpoint_);
    auto item = needs_checkpoint ? views_->take_with_checkpoint() : views_->take();
    if (!item) return publish_committed_position();
    unwritten_records_ = 0;
    checkpoint_ = views_->position();
    writing_ = true;
    if (!shared_.journal.append_and_notify({.guard = guard_, .derived = std::move(*item), .deferrable = !is_awaited}, this, written{}))
      quit();
  }

  bool has_reader() const {
    return std::ranges::any_of(followed_, [this](const auto* view) { return !shared_.readers.ends_awaited(*view).empty(); });
  }

  // Publishes the journal position up to which the views are committed. The projector's current position is safe to publish, because the
  // projector applies no record while a write is in progress. Either the last write ended at this position, or no row has changed since
  // that write.
  void publish_committed_position() {
    for (const auto* const view : followed_) shared_.status.committed_view_positions[view->index] = log_.position();
  }

  // Under load, waits for several journal commits before the next write, so that one write covers all of their events and a row that
  // changes repeatedly is written once. There is no delay if the journal is idle, if the projector is behind, or if a read waits.
  void wait_for_more_events() {
    const bool has_enough = log_.offered() >= events_worth_a_write;
    if (rounds_left_ > 0 && !has_enough && !has_reader() &&
        shared_.journal.linger().value_or(journal::control_record_linger) < journal::control_record_linger) {
      --rounds_left_;
      if (!shared_.journal.append_and_notify({.deferrable = true}, this, round_passed{})) quit();
      return;
    }
    writing_ = false;
    work();
  }

  const projector_dependencies shared_;
  // True once this projector has reached the end of the journal. At that moment, any error that the previous projector reported is cleared.
  bool has_caught_up_ = false;
  const context_declaration& context_;
  const fence guard_;
  std::unique_ptr<storage::projection> views_;
  // The context's views that are in `views_` (followed), and the views that are still being built (awaited).
  view_list followed_, awaited_;
  view_list waiting_for_finders_;    // views whose projections search an index that is being built
  bool is_check_scheduled_ = false;  // a check for completed builds is scheduled
  storage::journal_follower log_{shared_.types};
  bool reading_ = true;  // records are read from the stored journal, not from live commits
  bool writing_ = false, is_suspended_ = false;
  bool behind_ = false;        // more records are pending than one write takes
  int rounds_left_ = 0;        // how many journal commits to wait for before the next write
  std::int64_t began_us_ = 0;  // when the projector began to apply the current record; 0 if it is not traced
  std::size_t unwritten_records_ = 0;
  std::uint64_t checkpoint_ = 0;  // the position in the last write of the present set of views
  int listener_ = 0;
  std::uint64_t stalled_by_ = 0;  // the id of the injected fault that stalls this projector, or 0
};

}  // namespace

caf::actor spawn_projector(base_actor& parent, const projector_dependencies& shared, const context_declaration& context, fence guard) {
  return parent.spawn<projector, caf::monitored>(shared, context, guard);
}

}  // namespace crema::actors
