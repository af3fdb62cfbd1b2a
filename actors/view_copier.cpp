#include "actors/view_copier.hpp"

#include <algorithm>
#include <chrono>

#include "core/base/process/process.hpp"
#include "core/base/process/watched_thread.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/codec.hpp"
#include "core/ports/query_port.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/kv/logged/purger.hpp"
#include "storage/tables/build_state.hpp"
#include "storage/tables/format.hpp"

namespace crema::actors {

namespace {

using std::chrono::milliseconds;

constexpr std::size_t records_per_commit = 5000;
constexpr milliseconds copy_every{100};  // the changes of one interval share a database transaction
constexpr milliseconds first_pause{500}, longest_pause{30'000};
constexpr milliseconds age_max{60'000};
constexpr char job_name[] = "viewCopy";

}  // namespace

view_copier::view_copier(const system_declaration& system, const storage::store& from, std::string_view timeline, view_copy& to,
                         telemetry::metrics& metrics, const clock& time, const storage::shard_map* shards,
                         std::span<const synchronized<global_view_status>> global_views)
    : types_(system.catalog()),
      from_(from),
      timeline_(timeline),
      to_(to),
      shards_(shards),
      global_statuses_(global_views),
      in_(storage::read_shard_position(*from.read())),
      metrics_(metrics),
      time_(time) {
  for (const auto* const v : to.views())
    if (!storage::spans_shards(*v, in_))
      views_.push_back({v});
    else if (storage::follows_all_shards(*v, in_))
      global_views_.push_back({v});
  refresh_ = metrics.add_refresh([this, lag = std::shared_ptr<const telemetry::gauge>()]() mutable {
    if (position_ == 0) return;
    if (!lag) lag = metrics_.make_scoped_gauge("crema_view_copy_behind", "Events that are not in the copy of the views yet");
    lag->set(static_cast<double>(behind()));
  });
  thread_ = std::jthread([this](const std::stop_token& stop) {
    const process::watched_thread watched("view copier");
    process::schedule_as_batch();
    run(stop);
    to_.close();
  });
}

void view_copier::stop() {
  if (!thread_.joinable()) return;
  metrics_.remove_refresh(refresh_);
  thread_.request_stop();
  thread_.join();
  connected_ = false;
}

std::uint64_t view_copier::behind() const { return storage::journal_follower::lag(position_, storage::next_sequence(*from_.read())); }

reports::view_copy_health view_copier::health() const {
  return {connected_.load(), position_ != 0 ? std::optional(behind()) : std::nullopt};
}

telemetry::background_job view_copier::job() const { return progress_.report(job_name, time_.steady_ms(), age_max); }

std::optional<pending_effect> view_copier::lag_behind(const std::vector<std::uint64_t>& goal) const {
  const auto copied = copied_.get();
  const auto has_reached_goal = [&](const auto& positions) { return storage::journal_follower::has_reached(positions, goal); };
  if (copied.own < goal[in_.shard] || !std::ranges::all_of(copied.global, has_reached_goal))
    return pending_effect{"view copy", {}, "behind", job().last_error};
  return copied.has_failed_view ? std::optional(pending_effect{"view copy", {}, "failed", job().last_error, true}) : std::nullopt;
}

void view_copier::publish_positions() {
  copied_positions copied{position_, {}, !view_error_.empty()};
  for (const auto& v : global_views_)
    if (!v.has_failed) copied.global.push_back(v.positions);
  copied_.set(std::move(copied));
}

void view_copier::run(const std::stop_token& stop) {
  for (auto pause = first_pause; !stop.stop_requested(); pause = std::min(pause * 2, longest_pause)) {
    try {
      follow(stop);
    } catch (const storage::view_failure& e) {
      for (auto& v : views_) v.has_failed = v.has_failed || v.declared == e.view;
      for (auto& v : global_views_) v.has_failed = v.has_failed || v.declared == e.view;
      view_error_ = e.what();
      progress_.give_up(job_name, view_error_);
      telemetry::log(telemetry::level::error, "the copy of a view is incomplete; correct the projection and restart",
                     {{"error", e.what()}});
    } catch (const std::exception& e) {
      if (stop.stop_requested()) break;
      progress_.fail(job_name, e.what());
      if (failure_ != e.what()) telemetry::log(telemetry::level::warn, "cannot copy the views; retrying", {{"error", e.what()}});
      failure_ = e.what();
    }
    if (connected_.exchange(false)) pause = first_pause;
    unique_lock lock(mutex_);
    stopping_.wait_for(lock, stop, pause, [] { return false; });
  }
}

// Copies records to the external database until stopped, or until an erasure requires copying everything again. Throws if the database or a
// view fails.
void view_copier::follow(const std::stop_token& stop) {
  const auto purge = storage::requested_purge(*from_.read());
  resume(to_.open(purge == 0 ? timeline_ : timeline_ + "/" + std::to_string(purge), stop));
  connected_ = true;
  while (!stop.stop_requested() && storage::requested_purge(*from_.read()) == purge) {
    const auto began_ms = time_.steady_ms();
    if (copy_some(stop)) continue;
    view_error_.empty() ? progress_.succeed(job_name, began_ms) : progress_.give_up(job_name, view_error_);
    publish_positions();
    purged_ = purge;
    failure_.clear();
    unique_lock lock(mutex_);
    stopping_.wait_for(lock, stop, copy_every, [] { return false; });
  }
}

// Continues from the checkpoint that is stored in the external database. Copying starts over if the journal lacks the checkpoint's last
// record. That happens if the node's data were replaced with older data, or if a cluster recovered without its last acknowledged commits.
void view_copier::resume(std::string_view checkpoint) {
  for (auto& v : views_) v.records = storage::view_group({v.declared});
  for (auto& v : global_views_) {
    v.order = {};
    v.positions.clear();
  }
  copied_.set({});
  next_event_ = 0;
  last_ = {};
  caught_up_ = false;
  if (!checkpoint.empty()) {
    wire::reader in(checkpoint);
    last_ = {in.fixed64(), in.fixed64()};
    const auto now = from_.read();
    storage::record_finder finder(*now);
    const auto* const found = last_.sequence == 0 ? nullptr : finder.find(last_.sequence);
    if (last_.sequence != 0 && (found == nullptr || found->checksum != last_.checksum)) {
      to_.give_up();
      throw copy_failed("the views in the database were copied from a different journal; starting a new copy");
    }
    next_event_ = in.varint();
    for (auto& v : views_) v.records.resume(in.bytes());
    for (auto& v : global_views_) v.order = {in.varint(), in.varint()};
  }
  position_ = std::max<std::uint64_t>(next_event_, 1);  // an empty journal ends at sequence 1
}

// Copies the next batch of records, and returns true if more records remain. If a view is behind because it had failed, it catches up
// first.
bool view_copier::copy_some(const std::stop_token& stop) {
  auto from = next_event_;
  for (const auto& v : views_)
    if (!v.has_failed) from = std::min(from, v.records.position());
  storage::journal_follower log(types_, from);
  // The snapshot is released before waiting for the database, because it could expire during that wait.
  const auto some = log.read_transactions(*from_.read(), records_per_commit, [this](const storage::raw_record& raw) {
    if (raw.sequence >= next_event_) last_ = {raw.sequence, raw.checksum};
  });
  bool has_changed = !some->records.empty(), has_more = log.is_behind();
  for (auto& v : global_views_) {
    const auto before = std::pair(v.order.count, v.is_complete);
    has_more = (!v.has_failed && copy_global(v, stop)) || has_more;
    has_changed = has_changed || before != std::pair(v.order.count, v.is_complete);
  }
  if (!has_changed && caught_up_) return false;
  timestamp up_to;
  for (const auto& r : some->records) {
    for (auto& v : views_)
      if (!v.has_failed && v.records.advance(*r)) show(v.records, *r);
    if (r->sequence < next_event_) continue;
    for (std::size_t i = 0; i < r->events.size(); ++i)
      to_.add({r->sequence + i, r->subject.context, r->subject.id, r->at, r->trace, r->events[i], r->principal});
    next_event_ = r->sequence + r->width();
    up_to = r->at;
  }
  commit(up_to, !has_more);
  return !caught_up_;
}

void view_copier::show(const storage::view_group& view, const storage::journal_record& r) try {
  view.apply_events(r, [this](const view_declaration& v) -> row_store& { return to_.rows_of(v); });
} catch (const copy_failed&) { throw; } catch (const std::exception& e) {
  throw storage::view_failure(*view.views().front(), r.sequence, e);
}

// Copies the next records of a global view (a view that spans shards), and returns true if more records remain. The records of other shards
// are read from this node's replicas of those shards. If such a replica does not have a record yet, a later call copies that record.
bool view_copier::copy_global(copied_global_view& view, const std::stop_token& stop) {
  std::vector<storage::record_ptr> some;
  storage::applied_order stored;
  // Read the positions before taking the snapshot, so that the snapshot has all rows up to these positions.
  auto positions = global_statuses_.empty() ? std::vector<std::uint64_t>() : global_statuses_[view.declared->index].get().positions;
  {
    std::vector<std::unique_ptr<storage::snapshot>> snapshots;
    const auto own = from_.read();
    stored = storage::applied_order::read(*own, *view.declared);
    if (view.order.count > 0 && (stored.build != view.order.build || stored.count < view.order.count)) {
      to_.give_up();
      throw copy_failed("the view '" + view.declared->name + "' was built again; starting a new copy");
    }
    const auto state = storage::read_build_state(*own, {view.declared->resource.id});
    view.is_complete = state && state->phase == storage::build_phase::complete;
    if (stored.count == view.order.count) view.positions = positions;
    if (stored.count == view.order.count || (state && state->phase == storage::build_phase::clearing)) return false;
    try {
      std::vector<const storage::snapshot*> shards;
      for (shard_id s = 0; s < in_.shards; ++s)
        shards.push_back(s == in_.shard ? own.get() : snapshots.emplace_back(shards_->state_of(s).read()).get());
      storage::applied_order::visit(shards, *view.declared, types_, view.order.count, [&](const storage::record_ptr& r) {
        some.push_back(r);
        return some.size() < records_per_commit && !stop.stop_requested();
      });
    } catch (const query_rejected&) {}  // a shard on another node does not answer
  }
  const storage::view_group shown({view.declared});
  for (const auto& r : some) show(shown, *r);
  view.order = {stored.build, view.order.count + some.size()};
  if (view.order.count == stored.count) view.positions = std::move(positions);
  return some.size() == records_per_commit;
}

void view_copier::commit(timestamp up_to, bool caught_up) {
  view_copy::progress done{{}, next_event_, up_to, caught_up};
  wire::put_fixed64(done.checkpoint, last_.sequence);
  wire::put_fixed64(done.checkpoint, last_.checksum);
  wire::put_varint(done.checkpoint, next_event_);
  for (const auto& v : views_) {
    wire::put_bytes(done.checkpoint, v.records.checkpoint());
    if (v.records.position() < next_event_) done.incomplete.push_back(v.declared->resource.collection);
  }
  for (const auto& v : global_views_) {
    wire::put_varint(done.checkpoint, v.order.build);
    wire::put_varint(done.checkpoint, v.order.count);
    if (v.has_failed || !v.is_complete) done.incomplete.push_back(v.declared->resource.collection);
  }
  to_.commit(done);
  position_ = std::max<std::uint64_t>(next_event_, 1);
  caught_up_ = caught_up;
}

}  // namespace crema::actors
