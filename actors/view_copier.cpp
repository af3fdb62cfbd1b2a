#include "actors/view_copier.hpp"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>

#include "base/process/process.hpp"
#include "base/process/watched_thread.hpp"
#include "base/telemetry/log.hpp"
#include "core/codec.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/kv/logged/purger.hpp"

namespace crema::actors {

namespace {

using std::chrono::milliseconds;

constexpr std::size_t records_per_commit = 5000;
constexpr milliseconds copy_every{100};  // the changes of one interval share a transaction
constexpr milliseconds first_pause{500}, longest_pause{30'000};

}  // namespace

view_copier::view_copier(const system_declaration& system, const storage::store& from, std::string_view history, view_copy& to,
                         telemetry::metrics& metrics)
    : types_(system.catalog()),
      from_(from),
      history_(history),
      to_(to),
      metrics_(metrics),
      failures_(metrics.make_counter("crema_view_copy_failures_total", "Failures to copy the views: of the database, or of a projection")) {
  for (const auto& v : system.views) views_.push_back({&v});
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

std::uint64_t view_copier::behind() const {
  const auto next = storage::next_sequence(*from_.read());
  return next - std::min(next, position_.load());
}

nlohmann::json view_copier::health() const {
  nlohmann::json j{{"status", incomplete_views_ > 0 ? "DOWN" : "UP"}, {"connected", connected_.load()}};
  if (position_ != 0) j["behind"] = behind();
  return j;
}

void view_copier::run(const std::stop_token& stop) {
  for (auto pause = first_pause; !stop.stop_requested(); pause = std::min(pause * 2, longest_pause)) {
    try {
      follow(stop);
    } catch (const storage::view_failure& e) {
      views_[e.view->index].has_failed = true;
      failures_.add();
      telemetry::log(telemetry::level::error, "the copy of a view is incomplete; correct the projection and restart",
                     {{"error", e.what()}});
    } catch (const std::exception& e) {
      if (stop.stop_requested()) break;
      failures_.add();
      if (failure_ != e.what()) telemetry::log(telemetry::level::warn, "cannot copy the views; retrying", {{"error", e.what()}});
      failure_ = e.what();
    }
    if (connected_.exchange(false)) pause = first_pause;
    std::unique_lock lock(mutex_);
    stopping_.wait_for(lock, stop, pause, [] { return false; });
  }
}

// Runs until stopped, or until a purge needs a new copy. Throws if the database or a view fails.
void view_copier::follow(const std::stop_token& stop) {
  const auto purge = storage::requested_purge(*from_.read());
  resume(to_.open(purge == 0 ? history_ : history_ + "/" + std::to_string(purge), stop));
  connected_ = true;
  while (!stop.stop_requested() && storage::requested_purge(*from_.read()) == purge) {
    if (copy_some()) continue;
    purged_ = purge;
    failure_.clear();
    std::unique_lock lock(mutex_);
    stopping_.wait_for(lock, stop, copy_every, [] { return false; });
  }
}

// The journal may be behind the checkpoint, if older data was put in place or a cluster recovered without its last acknowledged commits.
void view_copier::resume(std::string_view checkpoint) {
  for (auto& v : views_) v.records = storage::visible_records({v.declared});
  next_event_ = 0;
  last_ = {};
  caught_up_ = false;
  if (!checkpoint.empty()) {
    wire::reader in(checkpoint);
    last_ = {in.fixed64(), in.fixed64()};
    const auto now = from_.read();
    storage::journal_reader log(*now, last_.sequence);
    auto found = last_.sequence == 0 ? std::nullopt : log.next();
    while (found && found->sequence < last_.sequence) found = log.next();
    if (last_.sequence != 0 && (!found || found->sequence != last_.sequence || found->checksum != last_.checksum)) {
      to_.give_up();
      throw copy_failed("the copy belongs to a different journal; starting a new copy");
    }
    next_event_ = in.varint();
    for (auto& v : views_) v.records.resume(in.bytes(), *now, types_);
  }
  position_ = std::max<std::uint64_t>(next_event_, 1);  // where an empty journal ends
}

// Returns true if more records remain. A view that had failed catches up first.
bool view_copier::copy_some() {
  auto from = next_event_;
  for (const auto& v : views_)
    if (!v.has_failed) from = std::min(from, v.records.position());
  std::vector<std::shared_ptr<const storage::journal_record>> some;
  {
    // Do not hold the snapshot while waiting for the database: it could expire.
    const auto now = from_.read();
    storage::journal_reader log(*now, from);
    while (some.size() < records_per_commit) {
      const auto raw = log.next();
      if (!raw) break;
      if (raw->sequence < from) continue;
      some.push_back(std::make_shared<storage::journal_record>(storage::decode_body(raw->sequence, raw->partition, raw->body, types_)));
      if (raw->sequence >= next_event_) last_ = {raw->sequence, raw->checksum};
    }
  }
  if (some.empty() && caught_up_) return false;
  timestamp up_to;
  for (const auto& r : some) {
    for (auto& v : views_)
      if (!v.has_failed) show(v, r);
    if (r->sequence < next_event_) continue;
    for (std::size_t i = 0; i < r->events.size(); ++i)
      to_.add({r->sequence + i, r->subject.context, r->subject.id, r->at, r->trace, r->events[i], r->principal});
    next_event_ = r->sequence + r->width();
    up_to = r->at;
  }
  commit(up_to, some.size() < records_per_commit);
  return !caught_up_;
}

void view_copier::show(copied_view& view, const std::shared_ptr<const storage::journal_record>& record) {
  for (const auto& r : view.records.receive_batch(record)) {
    try {
      view.records.show(*r, [this](const view_declaration& v) -> row_store& { return to_.rows_of(v); });
    } catch (const copy_failed&) { throw; } catch (const std::exception& e) {
      throw storage::view_failure(*view.declared, r->sequence, e);
    }
  }
}

void view_copier::commit(timestamp up_to, bool caught_up) {
  view_copy::progress done{{}, next_event_, up_to, caught_up};
  wire::put_fixed64(done.checkpoint, last_.sequence);
  wire::put_fixed64(done.checkpoint, last_.checksum);
  wire::put_varint(done.checkpoint, next_event_);
  for (const auto& v : views_) {
    wire::put_bytes(done.checkpoint, v.records.checkpoint(types_));
    if (v.records.position() < next_event_) done.incomplete.push_back(v.declared->resource.collection);
  }
  to_.commit(done);
  incomplete_views_ = done.incomplete.size();
  position_ = std::max<std::uint64_t>(next_event_, 1);
  caught_up_ = caught_up;
}

}  // namespace crema::actors
