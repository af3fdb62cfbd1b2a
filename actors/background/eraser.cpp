#include "actors/background/eraser.hpp"

#include <algorithm>
#include <utility>

#include "actors/background/builder.hpp"
#include "actors/background/job_names.hpp"
#include "actors/calls/call_dispatcher.hpp"
#include "actors/dispatch/constraint_checks_requested.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/messages/forgotten.hpp"
#include "storage/kv/logged/purger.hpp"
#include "storage/tables/build_state.hpp"
#include "storage/tables/global_view.hpp"
#include "storage/tables/projection_samples.hpp"

namespace crema::actors {

namespace {

using storage::erasure_phase;

// How long the actors may take to confirm that they have paused for a redaction. This is well below the time limit of a request between
// aggregates.
constexpr milliseconds suspension_time_limit{250};
constexpr milliseconds erasure_retry_min{20}, erasure_retry_max{5000};
// The reason why an erasure is blocked is reported once the retry delay has grown to this value. Most erasures are unblocked sooner.
constexpr milliseconds report_obstacle_from{500};
// The largest redaction that a cluster commits, in bytes. This is half of what a peer connection buffers.
constexpr std::size_t replicated_redaction_max = 32U << 20U;

// A scan for a person's data needs more than `quiet_passes_max` passes only if new records keep adding such data. To let the scan finish,
// the eraser then rejects requests that name the person. If the erasure stays blocked until the eraser's retry delay has grown to
// `reject_requests_until`, the eraser admits these requests again, for the time `admit_requests_for`.
constexpr int quiet_passes_max = 6;
constexpr milliseconds reject_requests_until{1000}, admit_requests_for{60'000};

std::string waits_for_build(const storage::snapshot& now) {
  const auto builds = storage::unfinished_builds(now);
  return builds.empty() ? "" : "/" + builds.front().name + " is being built.";
}

}  // namespace

// The empty append is a barrier: the first step waits until the last appends of the previous eraser are durable.
eraser::eraser(const eraser_dependencies& shared, caf::actor_addr owner, std::function<void()> wake)
    : shared_(shared), owner_(std::move(owner)), wake_(std::move(wake)) {
  append({.deferrable = true});
}

void eraser::receive(response_to<erasure_copy> copy) {
  if (const auto j = jobs_.find(copy.what.state.id); j != jobs_.end()) j->second.copies.accept(copy);
  updates_.push_back({std::move(copy.what.state)});
}

// If this shard has not stored the erasure yet, the response only echoes the sender's copy, and the sender polls again later.
void eraser::receive(incoming<erasure_copy> copy) {
  const auto now = shared_.store.read();
  const auto stored = now->get(storage::table::meta, copy.what.state.key());
  copy.respond({stored ? storage::erasure::decode(*stored) : copy.what.state});
  updates_.push_back({std::move(copy.what.state)});
}

std::optional<milliseconds> eraser::step() {
  if (*unwritten_ > 0) return std::nullopt;
  if (!is_loaded_) load();
  if (redacting_ != nullptr) {
    advance_job(*redacting_);
    return milliseconds(1);
  }
  const auto now_ms = shared_.time.steady_ms();
  for (auto& [id, j] : jobs_) exchange_copies(j);
  std::erase_if(jobs_, [](const auto& j) { return j.second.state.phase() == erasure_phase::complete; });
  for (auto& update : std::exchange(updates_, {})) merge(std::move(update));
  if (jobs_.empty() || *unwritten_ > 0) return std::nullopt;

  auto& next = std::ranges::min_element(jobs_, {}, [](const auto& j) { return j.second.due_ms; })->second;
  if (next.due_ms > now_ms) return milliseconds(next.due_ms - now_ms);
  next.due_ms = now_ms;
  advance_job(next);
  return milliseconds(0);
}

// The previous eraser may have terminated while aggregates were suspended, so that suspension is lifted first.
void eraser::load() {
  if (shared_.directory.suspension.get()) resume();
  publish_rejected_names();
  for (const auto& [id, state] : storage::read_erasures(*shared_.store.read()))
    if (state.phase() != erasure_phase::complete) job_of(state);
  is_loaded_ = true;
}

void eraser::merge(erasure_update update) {
  const auto& received = update.state;
  if (received.shards.size() != shared_.settings.place.shards) return;
  const auto now = shared_.store.read();
  const auto stored = now->get(storage::table::meta, received.key());
  if (stored && !jobs_.contains(received.id)) return;  // the erasure is already complete
  auto& j = job_of(received);
  const auto phase = j.state.phase();
  j.state.merge(received);
  if (j.state.phase() != phase) j.due_ms = 0;
  if (stored != j.state.encode()) save(j);
  if (update.on_stored) append({.on_durable = {std::move(update.on_stored)}});
}

eraser::job& eraser::job_of(const storage::erasure& state) {
  return jobs_.try_emplace(state.id, job{state, {shared_.network, owner_}}).first->second;
}

// Sends the erasure's state to the other shards. Call this function only while that state is durable. If the state has changed, it is sent
// to every shard at once. Otherwise the eraser polls each shard that has not completed its part of the erasure. Polling also reveals a
// shard that is down, because the reports for operators list the shards that leave a request unanswered.
void eraser::exchange_copies(job& j) {
  const bool has_changed = std::exchange(j.has_changed, false);
  for (shard_id to = 0; to < j.state.shards.size(); ++to) {
    if (to == shard_) continue;
    const bool is_awaited = j.state.shards[to].phase != erasure_phase::complete;
    if (has_changed)
      j.copies.send(to, {j.state}, is_awaited ? job_names::erasures : "");
    else if (is_awaited && !j.copies.is_open(to))
      j.copies.poll(to, {j.state}, job_names::erasures);
  }
}

void eraser::advance_job(job& j) try {
  if (redacting_ != nullptr) return continue_redaction(j);
  const auto phase = j.state.shards[shard_].phase;
  if (phase > j.state.phase() || phase == erasure_phase::complete) return retry_later(j, {});
  if (!shared_.store.has_capacity()) return retry_later(j, "The disk or the data file is full.");
  // Removed data may belong to the person, even if the search has found nothing.
  const bool sweeps = phase == erasure_phase::purging && has_removals_ && !j.state.is_dry_run;
  if (!j.state.has_work() && !sweeps) return finish_phase(j);
  if (phase <= erasure_phase::searching) return search(j);
  if (phase <= erasure_phase::following) return follow(j);
  phase == erasure_phase::purging ? purge(j) : prepare_redaction(j);
} catch (const std::exception& e) { retry_later(j, std::string("A step of the erasure has failed, and will be retried: ") + e.what()); }

void eraser::search(job& j) {
  if (!j.search) j.search.emplace(shared_.system, j.state);
  if (!j.search->advance(*shared_.store.read(), shared_.types)) return;
  j.search->add_to(j.state);
  finish_phase(j);
}

// Collects the data that is linked to the person being erased. Records that are written meanwhile may link more data to the person. That
// data is found later, when the records are rewritten (redacted), and is passed on to the erasure's recheck phase.
void eraser::follow(job& j) {
  if (!j.data) j.data.emplace(shared_.system, j.state);
  if (!j.data->advance(*shared_.store.read(), shared_.types) && j.data->passes() <= quiet_passes_max) return;
  j.data->add_to(j.state);
  finish_phase(j);
}

// Makes a trial plan of the redaction while the aggregates keep running. The trial finds most of what would block the real redaction,
// without delaying requests.
void eraser::prepare_redaction(job& j) {
  if (!j.data) j.data.emplace(shared_.system, j.state);
  const auto now = shared_.store.read();
  if (const auto build = waits_for_build(*now); !build.empty()) return retry_later(j, build);
  const bool is_scanned = j.data->advance(*now, shared_.types);
  if (j.state.is_dry_run && (is_scanned || j.data->passes() > quiet_passes_max)) {
    for (const auto& [context, id] : j.data->exclusive_aggregates())
      j.state.aggregates.insert({shared_.system.contexts[context].id, id, 0});
    return finish_phase(j);
  }
  if (j.data->passes() > quiet_passes_max) reject_new_requests(j);
  if (!is_scanned) return;
  if (!storage::timers_to_cancel(*now, shared_.system, *j.data).empty()) return suspend(j);
  const auto plan = storage::plan_redaction(*now, shared_.system, *j.data);
  if (const auto obstacle = resolve_obstacles(plan)) {
    if (!obstacle->empty()) reject_new_requests(j);
    return retry_later(j, *obstacle);
  }
  plan.changes.changes.empty() ? finish_phase(j) : suspend(j);
}

void eraser::reject_new_requests(job& j) {
  if (!j.rejected_names.empty() || shared_.time.steady_ms() < j.may_reject_at_ms) return;
  j.rejected_names = j.data->names();
  if (!j.rejected_names.empty()) j.pause = {};
  publish_rejected_names();
}

void eraser::admit_new_requests(job& j) {
  j.rejected_names.clear();
  publish_rejected_names();
}

void eraser::publish_rejected_names() {
  auto all = std::make_shared<storage::personal_data::text_set>();
  for (const auto& [id, j] : jobs_) all->insert(j.rejected_names.begin(), j.rejected_names.end());
  shared_.directory.names_being_erased.set(all->empty() ? nullptr : std::move(all));
}

void eraser::continue_redaction(job& j) {
  switch (redaction_step_) {
    case redaction_step::suspending:
      if (suspension_->unconfirmed == 0) {
        redaction_step_ = redaction_step::draining;
        append({});
      } else if (shared_.time.steady_ms() - suspended_at_ms_ > suspension_time_limit.count()) {
        retry_later(j, "An aggregate with the person's data is busy.");
      }
      return;
    case redaction_step::draining: return redact(j);
    case redaction_step::committing: return resume();
  }
}

void eraser::redact(job& j) {
  const auto now = shared_.store.read();
  if (const auto build = waits_for_build(*now); !build.empty()) return retry_later(j, build);
  if (!j.data->catch_up(*now, shared_.types)) {
    reject_new_requests(j);
    return retry_later(j, "New records with the person's data keep arriving.");
  }
  if (cancel_timers(storage::timers_to_cancel(*now, shared_.system, *j.data))) return;
  auto plan = storage::plan_redaction(*now, shared_.system, *j.data);
  if (const auto obstacle = resolve_obstacles(plan)) return retry_later(j, *obstacle);
  j.data->add_to(j.state);
  redaction_step_ = redaction_step::committing;
  notify_consumers(plan);
  finish_phase(j, {.derived = std::move(plan.changes)});
}

// Cancels the timers, and returns true if there were any. The next step runs after the cancellations are durable.
bool eraser::cancel_timers(const std::vector<storage::stored_message>& timers) {
  for (const auto& timer : timers) {
    const auto r = shared_.records.new_record(timer.to);
    r->partition = timer.ref.where.partition;
    r->correlation = timer.to;
    auto& cancellation = r->messages.emplace_back();
    cancellation.to = timer.to;
    cancellation.timer_name = timer.timer_name;
    shared_.dispatcher.timer_names().append({.record = r});
  }
  if (!timers.empty()) append({});
  return !timers.empty();
}

// Appends an `announce_erasure` message to each aggregate in `plan.forgotten`. These messages are appended before the records are
// rewritten, so a crash can repeat an announcement, but cannot lose one.
void eraser::notify_consumers(const storage::redaction& plan) {
  for (const auto& [forgotten_id, aggregate] : plan.forgotten) {
    const auto r = shared_.records.new_record(aggregate);
    auto& m = r->messages.emplace_back();
    m.to = m.from = m.correlation = r->correlation = aggregate;
    m.ref.where = shared_.locations.queue_of(aggregate);
    m.principal = r->principal = principal(principal_kind::node_operator);
    m.payload = value::of(announce_erasure{});
    r->partition = m.ref.where.partition;
    if (auto written = shared_.journal.append({.record = r})) announcements_.push_back(std::move(written));
  }
}

// Returns the reason why the plan cannot be committed yet, and starts to remove that obstacle where possible. Pending messages with the
// person's data must finish first, because actors have copies of them in memory.
std::optional<std::string> eraser::resolve_obstacles(const storage::redaction& plan) {
  std::optional<std::string> obstacle;
  for (const auto& p : plan.pending) {
    if (p.is_timer && !p.is_renamed) continue;
    if (p.has_forgotten_recipient)
      send_to(shared_.directory.calls(p.ref.where.context).get(), resolve_call{p.ref.id, std::nullopt, [](const auto&) {}});
    const bool is_intent = p.ref.is_open_record();
    obstacle = std::string(p.is_timer  ? "A timer"
                           : is_intent ? "A step"
                                       : "A message") +
               " with the person's data is pending for '" + shared_.system.contexts[p.ref.where.context].name +
               with_program_name("'; see: crema ") + (is_intent ? "locks" : "outbox");
  }
  if (obstacle) return obstacle;
  if (shared_.journal.confirms() && plan.changes.changes.size() > replicated_redaction_max)
    return "The person has too many records to erase in one commit of a cluster. Take a backup and restore it; the restore completes the "
           "erasure.";
  if (!plan.changes_chain_end) return std::nullopt;
  // The plan would change the journal's last record. That is not allowed, because the journal's writer continues from that record's
  // checksum. So append an empty record, which the next plan will not change.
  append({.record = shared_.records.new_record({})});
  return "";
}

// Requests a rebuild of each view that spans shards and has personal data. Returns true once all of these rebuilds have begun. The rebuilt
// rows are free of the person's data, because every shard has redacted its records by now.
bool eraser::has_rebuilt_global_views(job& j, const storage::snapshot& now) {
  append_request request;
  for (const auto& view : shared_.system.views) {
    if (!storage::follows_all_shards(view, shared_.settings.place) || !storage::may_have_personal_data(view)) continue;
    const auto key = storage::rebuild_request_key(view.resource.id.id);
    if (!j.has_requested_rebuilds) {
      request.derived.meta.emplace_back(key, "1");
    } else if (now.get(storage::table::meta, key)) {
      retry_later(j, "/" + view.resource.collection + " is waiting to be rebuilt without the person's data.");
      return false;
    }
  }
  j.has_requested_rebuilds = true;
  if (request.derived.meta.empty()) return true;
  append(std::move(request));
  return false;
}

// Deletes the next piece of the data of removed fields, types and contexts. Returns true once all are deleted.
bool eraser::has_swept(job& j, const storage::snapshot& now) {
  if (!has_removals_) return true;
  if (!j.sweep) j.sweep.emplace(shared_.system);
  if (j.sweep->is_finished()) {
    shared_.references.note_erasure();
    return true;
  }
  auto piece = j.sweep->next(now);
  if (!piece)
    append({.record = shared_.records.new_record({})});
  else if (!piece->changes.empty() || piece->before_commit)
    append({.derived = std::move(*piece)});
  return false;
}

void eraser::purge(job& j) {
  if (j.purge != 0) shared_.store.reclaim_space();
  const auto now = shared_.store.read();
  append_request request;
  if (j.purge == 0) {
    if (!has_rebuilt_global_views(j, *now)) return;
    if (const auto build = waits_for_build(*now); !build.empty()) return retry_later(j, build);
    if (!has_swept(j, *now)) return;
    // A sample of a projection is a copy of an event and of rows from before the redaction.
    for (auto& key : storage::sample_keys(*now)) request.derived.meta.emplace_back(std::move(key), "");
    // A purge removes the remains of erased data from the files on disk, and each purge has a number. The number is at least the current
    // time, so that a store that was rolled back does not use the same number twice.
    j.purge = std::max(storage::requested_purge(*now) + 1, static_cast<std::uint64_t>(shared_.time.wall().ms));
    request.derived.changes.raw(storage::purge_request(j.purge, storage::to_erasure_list(storage::read_erasures(*now))));
    return append(std::move(request));
  }
  auto unpurged = shared_.unpurged_copy(j.purge);
  if (unpurged.empty() && shared_.store.usage().purged < j.purge) unpurged = "the data directory";
  if (unpurged.empty()) return finish_phase(j);
  request.derived.changes.raw(storage::repeated_purge_request(*now));
  append(std::move(request));
  retry_later(j, "The purge of " + unpurged + " has not finished.");
}

void eraser::suspend(job& j) {
  redacting_ = &j;
  redaction_step_ = redaction_step::suspending;
  suspended_at_ms_ = shared_.time.steady_ms();
  suspension_ = std::make_shared<suspension>();
  suspension_->aggregates = j.data->reached();
  announce(suspension_);
}

void eraser::resume() {
  redacting_ = nullptr;
  shared_.references.note_erasure();
  send_to(shared_.directory.builder.get(), build_added{});
  send_to(shared_.directory.constraint_checker.get(), constraint_checks_requested{});
  announce(suspension_ = nullptr);
  for (const auto& r : std::exchange(announcements_, {})) shared_.dispatcher.dispatch_all(*r);
}

void eraser::announce(const suspension_ptr& now) {
  shared_.directory.suspension.set(now);
  const auto receivers = shared_.directory.suspendable();
  if (now) now->unconfirmed = receivers.size();
  for (const auto& receiver : receivers) send_to(receiver, suspension_changed{now});
}

void eraser::finish_phase(job& j, append_request with) {
  telemetry::log(telemetry::level::info, "an erasure has finished a phase",
                 {{"id", j.state.id}, {"shard", std::to_string(shard_)}, {"phase", std::string(name_of(j.state.shards[shard_].phase))}});
  j.state.finish_phase(shard_);
  if (j.state.shards[shard_].phase >= erasure_phase::purging) admit_new_requests(j);
  j.search.reset();
  j.data.reset();
  j.pause = {};
  save(j, std::move(with));
}

void eraser::retry_later(job& j, const std::string& obstacle) {
  if (redacting_ != nullptr) resume();
  j.pause = std::clamp(j.pause * 5 / 4, erasure_retry_min, erasure_retry_max);
  j.due_ms = shared_.time.steady_ms() + j.pause.count();
  if (!j.rejected_names.empty() && j.pause >= reject_requests_until) {
    j.may_reject_at_ms = j.due_ms + admit_requests_for.count();
    admit_new_requests(j);
  }
  auto& own = j.state.shards[shard_];
  if (j.pause < report_obstacle_from || own.obstacle == obstacle) return;
  own = {own.phase, own.revision + 1, obstacle};
  save(j);
}

void eraser::save(job& j, append_request with) {
  with.derived.meta.emplace_back(j.state.key(), j.state.encode());
  j.has_changed = true;
  append(std::move(with));
}

// If the journal rejects the append, the node is stopping. `unwritten_` then never returns to 0, so no further step runs.
void eraser::append(append_request request) {
  ++*unwritten_;
  request.on_durable.emplace_back([unwritten = unwritten_, wake = wake_] {
    if (--*unwritten == 0) wake();
  });
  shared_.journal.append(std::move(request));
}

}  // namespace crema::actors
