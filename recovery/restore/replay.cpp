#include "recovery/restore/replay.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"

namespace crema::recovery {

replay::replay(storage::store& to, const system_declaration& system, const storage::job_options& job, onto target)
    : to_(to),
      system_(system),
      journal_(to, system),
      keeps_times_(keeps_creation_times(*to.read())),
      used_(system.contexts.size()),
      committer_(job),
      deriver_(job) {
  if (target == onto::empty)
    views_.emplace(to, writing_, system, job);
  else
    for (auto& ids : used_) ids.add_all_up_to(std::numeric_limits<std::uint64_t>::max());
}

void replay::handle(storage::batched_record r) {
  end_ = std::max(end_, r.record->sequence + r.record->width());
  unsubmitted_.push_back(std::move(r));
  if (unsubmitted_.size() == storage::record_batch_size) submit_batch();
}

std::optional<std::string> replay::finish() {
  submit_batch();
  deriver_.post([this] { flush(); });
  deriver_.wait();
  committer_.wait();
  assert_that(unsubmitted_.empty() && open_.items.empty(), "a replay finishes only after it has committed every record");
  return views_ ? views_->finish() : std::nullopt;
}

void replay::submit_batch() {
  const auto records = std::make_shared<storage::record_batch>(std::exchange(unsubmitted_, {}));
  unsubmitted_.reserve(storage::record_batch_size);
  if (views_) views_->handle(records);
  deriver_.post([this, records] {
    for (auto& r : *records) add(r.record, r.body);
  });
}

void replay::add(const std::shared_ptr<storage::journal_record>& r, std::string_view stored_body) {
  constexpr std::size_t records_per_commit = 2048;
  auto& item = open_.items.emplace_back();
  item.record = r;
  stored_body.empty() ? encode_body(*r, item.body, journal_.types()) : item.body.raw(stored_body);
  if ((!r->events.empty() || r->idempotency) && !system_.contexts[r->subject.context].is_removed) derive(item, *r);
  if (open_.items.size() == records_per_commit) flush();
}

void replay::flush() {
  if (open_.items.empty()) return;
  committer_.wait();
  std::swap(open_, committing_);
  committer_.post([this] {
    const lock_guard lock(writing_);
    journal_.write(committing_.items);
  });
  open_.items.clear();
  open_.aggregates.clear();
}

replay::aggregate& replay::find(const context_declaration& context, std::uint64_t id) {
  const auto [at, fresh] = open_.aggregates.try_emplace({context.index, id});
  auto& a = at->second;
  if (!fresh) return a;
  if (used_[context.index].may_contain(id)) {
    if (const auto recent = committing_.aggregates.find(at->first); recent != committing_.aggregates.end()) return a = recent->second;
    const auto now = to_.read();
    if (auto row = read_row(*now, *context.state, context.resource->id, id))
      a = {std::move(row->row), row->version, false, row->created};
    else if (auto archived = read_row(*now, *context.state, storage::archive_of(context.id), id))
      a = {std::move(archived->row), archived->version, true, archived->created};
  }
  used_[context.index].add(id);
  if (!a.state) a.state = value(*context.state, context.state->make());
  return a;
}

void replay::derive(storage::commit_item& item, const storage::journal_record& r) {
  const auto& context = system_.contexts[r.subject.context];
  if (context.state == nullptr)
    throw storage::storage_error(storage::storage_errc::corrupt,
                                 "record " + std::to_string(r.sequence) + " of the journal belongs to the context '" + context.name +
                                     "', which has no aggregates in this program; restore with the program that wrote the data");
  auto& a = find(context, r.subject.id);
  if (a.version == 0 && !r.events.empty() && keeps_times_) a.created = r.at;
  const storage::aggregate_before before{context, r.subject.id, r.subject.key, a.state, a.version, a.archived, a.created};
  if (r.events.empty()) return derive_same_row(item, before);
  auto next = context.state->copy(a.state.data());
  storage::fold(context, next.get(), r.events);
  const value after(*context.state, std::move(next));
  derive_rows(item, before, after, r.version);
  a = {after, r.version, context.archived && context.archived(after.data()), a.created};
}

}  // namespace crema::recovery
