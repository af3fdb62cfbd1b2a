#include "actors/operations/backlog_operation.hpp"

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
    const auto is = completion_of(a.shown.rejected);
    ++(is == completion::done ? outcome_.done : is == completion::not_done ? outcome_.skipped : outcome_.unknown);
    if (++named <= limit_) listed_.push_back(std::move(a.shown));
  }
  std::ranges::sort(listed_, {}, &entry::id);
  for (const auto& e : listed_) {
    const auto is = completion_of(e.rejected);
    outcome_.entries.push_back({e.id.text(), std::string(is == completion::not_done ? "skipped" : name_of(is)),
                                reports::unless_empty(e.message), reports::unless_empty(e.from), reports::unless_empty(e.to),
                                e.rejected ? std::optional(e.rejected->detail) : std::nullopt});
  }
  done_(std::move(outcome_));
}

void backlog_operation::select(const storage::snapshot& now, const replay_check& reject_replay) {
  const auto place = shared_.settings.place;
  std::erase_if(missing_, [&](const entry_id& id) { return shard_of(id.offset, place.shards) != place.shard; });
  const backlog_scan scan(shared_, now, change_.filter);
  const auto add_letter = [&](std::uint64_t sequence, const storage::dead_letter& letter) {
    const bool replays = change_.action == backlog_action::retry;
    add(entry_id_of(place, sequence), letter.message, replays ? reject_replay(sequence, letter) : std::nullopt, nullptr);
    return true;
  };
  const auto add_waiting = [&](const stored_message_ptr& m) {
    add(entry_id_of(place, m->ref.id.sequence, m->ref.id.index), *m, obstacle_of(*m), m);
    return true;
  };
  change_.of == backlog::dead_letters ? scan.dead_letters(add_letter) : scan.messages(change_.of, add_waiting);
  // A healthy system may have millions of timers. So they are scanned only if the filter asks for timers, or names ids that were not found.
  if (change_.of == backlog::outbox && (change_.filter.kind == "timer" || !missing_.empty())) scan.timers(add_waiting);
  for (const auto& id : missing_)
    skip({.id = id,
          .rejected = rejection::not_found(
              "No entry with this id is in the list, or the entry does not match the filter. List the entries again.")});
}

std::optional<rejection> backlog_operation::obstacle_of(const storage::stored_message& m) const {
  if (m.due_ms > 0)
    return rejection::conflict(
        "This entry is a timer that has not fired yet. Only the aggregate that set the timer can change or cancel it.");
  if (change_.action == backlog_action::retry) {
    if (shared_.contexts[m.to.context].stopped)
      return rejection::conflict(
          with_program_name("The context that receives this message is stopped. Start the context: crema context start ") +
          shared_.system.contexts[m.to.context].name);
    return failures_of(shared_, m.ref).tries > 0 ? std::nullopt : std::optional(not_backing_off());
  }
  if (m.fan_out_cursor)
    return rejection::conflict(
        "This message fans out to many aggregates, and cannot be dropped as a whole. Drop the commands that it has sent.");
  if (const auto shard = storage::destination_shard(m.ref.where))
    return rejection::conflict("This message cannot be dropped, because it is being sent to " +
                               describe_shard(shared_.system, {*shard, shared_.settings.place.shards}) +
                               ", which may already have received it.");
  return std::nullopt;
}

void backlog_operation::add(entry_id id, const storage::stored_message& m, std::optional<rejection> obstacle, stored_message_ptr waiting) {
  missing_.erase(id);
  const auto name = [this](const storage::address& a) {
    const auto& context = shared_.system.contexts[a.context];
    return aggregate_name(context.name, context.service ? 0 : a.id);
  };
  entry e{id, std::string(command_name(m.payload)), m.from.id == 0 ? "" : name(m.from), name(m.to), std::move(obstacle)};
  if (e.rejected) return skip(std::move(e));
  // One request normally changes at most `limit_` entries. That limit does not apply when waiting messages are retried. A retried message
  // stays in the backlog, so with a limit, every request would select the same messages and never reach the rest.
  const bool is_limited = !waiting || change_.action == backlog_action::drop;
  attempts_.emplace(id, attempt{std::move(e), std::move(waiting)});
  if (!is_limited || attempts_.size() <= limit_) return;
  attempts_.erase(std::prev(attempts_.end()));
  ++outcome_.more;
}

void backlog_operation::skip(entry e) {
  if (++outcome_.skipped <= limit_) listed_.push_back(std::move(e));
}

void backlog_operation::start(const caf::actor& root, const letter_resolver& resolve,
                              operations::handler<operations::change_backlog> done) {
  done_ = std::move(done);
  if (change_.is_dry_run) return;
  std::map<storage::outbox_queue, waiting_change> queues;
  for (auto& [id, a] : attempts_) {
    a.shown.rejected =
        rejection{rejection_kind::outcome_unknown,
                  "The outcome for this entry is unknown, because the actor or the node stopped. Check whether the entry is still listed.",
                  {}};
    entry_handler answer = [self = shared_from_this(), shown = &a.shown](std::optional<rejection> why) {
      shown->rejected = std::move(why);
    };
    if (a.waiting)
      queues[a.waiting->ref.where].entries[a.waiting->ref] = {a.waiting, std::move(answer)};
    else
      resolve(id.offset / shared_.settings.place.shards, change_.action == backlog_action::retry, std::move(answer));
  }
  for (auto& [queue, change] : queues) {
    change.context = queue.context;
    change.action = change_.action;
    auto& slot = queue.partition == storage::call_partition ? shared_.directory.calls(queue.context) : shared_.directory.partition(queue);
    const auto owner = change.action == backlog_action::drop && shared_.contexts[queue.context].stopped ? root : slot.get();
    owner ? send_to(owner, std::move(change)) : change.skip_all(context_in_transition());
  }
}

}  // namespace crema::actors
