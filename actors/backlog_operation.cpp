#include "actors/backlog_operation.hpp"

#include <algorithm>
#include <utility>

#include "actors/dispatch/waiting_change.hpp"
#include "actors/reports/backlog_scan.hpp"
#include "actors/reports/reports.hpp"
#include "core/base/text/program_name.hpp"
#include "core/declaration/microservices.hpp"
#include "core/messages/completion.hpp"

namespace crema::actors {

backlog_operation::~backlog_operation() {
  if (!done_) return;
  std::size_t named = 0;
  for (auto& [id, a] : attempts_) {
    const auto is = completion_of(a.shown.refused);
    ++(is == completion::done ? outcome_.done : is == completion::not_done ? outcome_.skipped : outcome_.unknown);
    if (++named <= limit_) outcome_.entries.push_back(std::move(a.shown));
  }
  std::ranges::sort(outcome_.entries, {}, &backlog_outcome::entry::id);
  done_(std::move(outcome_));
}

void backlog_operation::select(const storage::snapshot& now, const replay_check& refuse_replay) {
  const auto place = shared_.settings.place;
  std::erase_if(missing_, [&](const entry_id& id) { return shard_of(id.offset, place.shards) != place.shard; });
  const backlog_scan scan(shared_, now, change_.filter);
  const auto add_letter = [&](std::uint64_t sequence, const storage::dead_letter& letter) {
    const bool replays = change_.action == backlog_action::retry;
    add(entry_id_of(place, sequence), letter.message, replays ? refuse_replay(sequence, letter) : std::nullopt, nullptr);
    return true;
  };
  const auto add_waiting = [&](const stored_message_ptr& m) {
    add(entry_id_of(place, m->ref.id.sequence, m->ref.id.index), *m, obstacle_of(*m), m);
    return true;
  };
  change_.of == backlog::dead_letters ? scan.dead_letters(add_letter) : scan.messages(change_.of, add_waiting);
  // A healthy system may have millions of timers. They are named only if the operator asks for them.
  if (change_.of == backlog::outbox && (change_.filter.kind == "timer" || !missing_.empty())) scan.timers(add_waiting);
  for (const auto& id : missing_)
    skip({.id = id, .refused = rejection::not_found("It is not in this list, or does not match the filter.")});
}

std::optional<rejection> backlog_operation::obstacle_of(const storage::stored_message& m) const {
  if (m.due_ms > 0) return rejection::conflict("It is a timer that has not fired. Only its aggregate can change it.");
  if (change_.action == backlog_action::retry) {
    if (shared_.contexts[m.to.context].stopped)
      return rejection::conflict(with_program_name("Its context is stopped; start it: crema context start ") +
                                 shared_.system.contexts[m.to.context].name);
    return failures_of(shared_, m.ref).tries > 0 ? std::nullopt : std::optional(not_backing_off());
  }
  if (m.sweep_cursor) return rejection::conflict("It is a sweep. Only the commands that it sends can be dropped.");
  if (const auto shard = storage::destination_shard(m.ref.where))
    return rejection::conflict("It is on its way to " + describe_shard(shared_.system, {*shard, shared_.settings.place.shards}) +
                               ", which may already have it.");
  return std::nullopt;
}

void backlog_operation::add(entry_id id, const storage::stored_message& m, std::optional<rejection> obstacle, stored_message_ptr waiting) {
  missing_.erase(id);
  const auto name = [this](const storage::address& a) {
    const auto& context = shared_.system.contexts[a.context];
    return aggregate_name(context.name, context.service ? 0 : a.id);
  };
  backlog_outcome::entry e{id, std::string(command_name(m.payload)), m.from.id == 0 ? "" : name(m.from), name(m.to), std::move(obstacle)};
  if (e.refused) return skip(std::move(e));
  // A message that is retried stays in its list. With a limit, each request would select the same ones.
  const bool is_limited = !waiting || change_.action == backlog_action::drop;
  attempts_.emplace(id, attempt{std::move(e), std::move(waiting)});
  if (!is_limited || attempts_.size() <= limit_) return;
  attempts_.erase(std::prev(attempts_.end()));
  ++outcome_.more;
}

void backlog_operation::skip(backlog_outcome::entry e) {
  if (++outcome_.skipped <= limit_) outcome_.entries.push_back(std::move(e));
}

void backlog_operation::start(const caf::actor& root, const letter_resolver& resolve, std::function<void(backlog_outcome)> done) {
  done_ = std::move(done);
  if (change_.is_dry_run) return;
  std::map<storage::lane, waiting_change> lanes;
  for (auto& [id, a] : attempts_) {
    a.shown.refused = rejection{rejection_kind::outcome_unknown, "Its actor or its node stopped. Check whether it is still listed.", {}};
    entry_handler answer = [self = shared_from_this(), shown = &a.shown](std::optional<rejection> why) { shown->refused = std::move(why); };
    if (a.waiting)
      lanes[a.waiting->ref.where].entries[a.waiting->ref] = {a.waiting, std::move(answer)};
    else
      resolve(id.offset / shared_.settings.place.shards, change_.action == backlog_action::retry, std::move(answer));
  }
  for (auto& [lane, change] : lanes) {
    change.context = lane.context;
    change.action = change_.action;
    auto& slot = lane.partition == storage::call_partition ? shared_.directory.calls(lane.context) : shared_.directory.partition(lane);
    const auto owner = change.action == backlog_action::drop && shared_.contexts[lane.context].stopped ? root : slot.get();
    owner ? send_to(owner, std::move(change)) : change.skip_all(context_in_transition());
  }
}

}  // namespace crema::actors
