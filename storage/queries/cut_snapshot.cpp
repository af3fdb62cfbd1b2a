#include "storage/queries/cut_snapshot.hpp"

#include <algorithm>
#include <limits>
#include <map>
#include <tuple>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/ports/query_port.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/layout/open_records.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/global_view.hpp"
#include "storage/tables/view_progress.hpp"

namespace crema::storage {

namespace {

// Bounds the memory and the time of a read. A read has just waited for its views, so it normally meets the records of a few milliseconds.
constexpr std::size_t rolled_records_max = 50'000, rolled_bytes_max = 16U << 20U;

[[noreturn]] void reject_long_roll() {
  throw query_rejected(rejection::overloaded("Too much was written while this read chose its state of the data. Try again."));
}

// Appends the records with events, from this sequence to the end of the journal. The followers of a journal know sequences at which no
// record begins, so `from` may be such a sequence.
void collect_steps(const snapshot& now, const type_catalog& types, std::uint64_t from, shard_id shard, std::vector<record_ptr>& into) {
  std::size_t scanned = 0;
  journal_follower(types, from).scan(now, [&](const raw_record& raw) {
    if (++scanned > rolled_records_max) reject_long_roll();
    auto r = decode_body(raw.sequence, raw.partition, raw.body, types);
    r.shard = shard;
    if (!r.events.empty()) into.push_back(std::make_shared<journal_record>(std::move(r)));
    return true;
  });
}

bool is_among(const std::vector<stored_id>& ids, stored_id one) { return std::ranges::count(ids, one) > 0; }

}  // namespace

cut_snapshot::cut_snapshot(const catalogs& of, pinned_snapshot base, cut_scope scope)
    : of_(of), scope_(std::move(scope)), state_(std::move(base)), base_end_(next_sequence(*state_.read())) {}

// A view that is being built is left out. The query that reads it is rejected, and says why.
std::vector<const view_declaration*> cut_snapshot::readable_views(const snapshot& now) const {
  std::vector<const view_declaration*> all;
  for (const auto& view : of_.system.views)
    if (is_among(scope_.views, view.resource.id.id) && !of_.derived.rejection_for(now, view.resource.id)) all.push_back(&view);
  return all;
}

cut_start cut_snapshot::start() const {
  const auto now = state_.read();
  cut_start found{base_end_, base_end_};
  for (const auto* const view : readable_views(*now)) {
    found.has_view = true;
    const auto progress = view_progress::read(*now, *view, of_.place, of_.types);
    if (!spans_shards(*view, of_.place)) {
      found.has_lagging_view = found.has_lagging_view || journal_follower::lag(progress.positions.front(), base_end_) > 0;
      continue;
    }
    found.has_lagging_view = found.has_lagging_view || !progress.deferred.empty();
    found.least_cut = std::max(found.least_cut, std::ranges::max(progress.positions));
    found.view_positions.resize(of_.place.shards, std::numeric_limits<std::uint64_t>::max());
    for (shard_id from = 0; from < of_.place.shards; ++from)
      if (reads_shard(of_.system, *view, {from, of_.place.shards}))
        found.view_positions[from] = std::min(found.view_positions[from], progress.positions[from]);
  }
  return found;
}

bool cut_snapshot::has_followed(const snapshot& later) const { return beyond_cut_.empty() && next_sequence(later) <= followed_end_; }

cut_progress cut_snapshot::advance(const snapshot& later, std::uint64_t cut) {
  if (cut < base_end_) throw decode_error("a read asked for a cut below the end of its snapshot");
  if (const auto end = next_sequence(later); end > followed_end_)
    collect_steps(later, of_.types, std::exchange(followed_end_, end), of_.place.shard, beyond_cut_);
  if (added_.size() + beyond_cut_.size() > rolled_records_max) reject_long_roll();
  cut_progress progress;
  // Overlapping steps of one aggregate may be recorded in another order than that of their commit sequences. A step may depend on the steps
  // before it, so the cut must then rise above all of them.
  std::map<std::pair<std::uint16_t, std::uint64_t>, std::uint64_t> highest_left_out;
  for (auto& r : std::exchange(beyond_cut_, {})) {
    const std::pair aggregate(r->subject.context, r->subject.id);
    const auto earlier = highest_left_out.find(aggregate);
    const bool is_below = commit_sequence(*r) < cut;
    if (is_below && earlier == highest_left_out.end()) {
      add_step(r);
      continue;
    }
    if (is_below) progress.least_cut = std::max(progress.least_cut, earlier->second + 1);
    auto& highest = highest_left_out[aggregate];
    highest = std::max(highest, commit_sequence(*r));
    beyond_cut_.push_back(std::move(r));
  }
  progress.steps = added_.size();
  const auto is_below_cut = [cut](const open_entry& intent) { return intent.sequence < cut; };
  progress.has_intents = std::ranges::any_of(
      scope_.sources, [&](stored_id context) { return std::ranges::any_of(read_open_entries(later, {context}), is_below_cut); });
  return progress;
}

void cut_snapshot::add_step(const record_ptr& r) {
  assert_that(r->sequence >= base_end_, "a snapshot gets only the steps that it lacks");
  added_.insert(std::ranges::upper_bound(added_, r->sequence, {}, &journal_record::sequence), r);
  if (r->subject.context >= of_.system.contexts.size()) return;
  const auto& context = of_.system.contexts[r->subject.context];
  if (!is_among(scope_.states, context.id)) return;
  const auto now = state_.read();
  if (auto why = of_.derived.rejection_for(*now, context.resource->id)) throw query_rejected(std::move(*why));
  const auto is_known = [&](const value& e) { return context.evolver_of(e.type()) != nullptr; };
  if (!std::ranges::all_of(r->events, is_known)) throw query_rejected(declaration_mismatch());
  auto row = read_row(*now, *context.state, context.resource->id, r->subject.id);
  const bool is_in_collection = row.has_value();
  if (!row) row = read_row(*now, *context.state, archive_of(context.id), r->subject.id);
  const bool is_archived = row && !is_in_collection;
  if (!row) row = {r->subject.id, 0, value(*context.state, context.state->make()), keeps_creation_times(*now) ? r->at : timestamp{}};
  auto next = context.state->copy(row->row.data());
  fold(context, next.get(), r->events);
  commit_item step;
  step.record = r;
  derive_rows(step, {context, r->subject.id, r->subject.key, row->row, row->version, is_archived, row->created},
              value(*context.state, std::move(next)), r->version);
  state_.add(step);
}

std::vector<record_ptr> cut_snapshot::own_records_from(std::uint64_t sequence) const {
  std::vector<record_ptr> all;
  if (sequence < base_end_) collect_steps(*state_.read(), of_.types, sequence, of_.place.shard, all);
  all.insert(all.end(), std::ranges::lower_bound(added_, sequence, {}, &journal_record::sequence), added_.end());
  return all;
}

std::string cut_snapshot::records_from(std::uint64_t sequence) const {
  wire::writer out;
  for (const auto& whole : own_records_from(sequence)) {
    auto r = *whole;
    r.messages.clear();  // a projection reads only events, and the reader's version of the program may not know these messages
    r.dead_lettered.reset();
    put_foreign_record(out, r, of_.types);
    if (out.size() > rolled_bytes_max) reject_long_roll();
  }
  return out.str();
}

void cut_snapshot::project(std::string_view of_sources) {
  if (std::exchange(has_projected_, true)) return;
  std::vector<record_ptr> foreign;
  for (wire::reader in(of_sources); !in.done();) foreign.push_back(read_foreign_record(in, of_.types));
  const auto now = state_.read();
  for (const auto* const view : readable_views(*now)) {
    auto progress = view_progress::read(*now, *view, of_.place, of_.types);
    std::vector<record_ptr> lacking;
    if (spans_shards(*view, of_.place)) {
      lacking = std::move(progress.deferred);
      std::ranges::copy_if(foreign, std::back_inserter(lacking),
                           [&](const auto& r) { return r->sequence >= progress.positions.at(r->shard); });
      // An effect has a higher sequence than its causes, in whichever shards they are.
      std::ranges::sort(lacking, {}, [](const record_ptr& r) { return std::tuple(r->sequence, r->shard); });
    } else {
      lacking = own_records_from(progress.positions.front());
    }
    if (lacking.empty()) continue;
    try {
      projection rows({view}, state_);
      for (const auto& r : lacking) rows.apply(r);
      if (const auto changes = rows.take()) state_.add(*changes);
    } catch (const projection::finder_unfinished&) {
      throw query_rejected(view_is_behind(*view, "an index that it searches is being built"));
    } catch (const view_failure&) { throw query_rejected(view_is_behind(*view, "it cannot apply an event")); }
  }
}

}  // namespace crema::storage
