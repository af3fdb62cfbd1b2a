#include "storage/journal/journal_follower.hpp"

#include <limits>
#include <utility>

namespace crema::storage {

namespace {

constexpr std::size_t offered_commits_max = 256;

}  // namespace

void journal_follower::seek(std::uint64_t position) {
  position_ = position;
  is_behind_ = true;
  offered_.clear();
}

bool journal_follower::scan(const snapshot& now, const std::function<bool(const raw_record&)>& visit) {
  seek(position_);
  if (position_ != std::numeric_limits<std::uint64_t>::max())
    for (journal_reader log(now, position_);;) try {
        const auto raw = log.next();
        if (!raw) break;
        if (!std::exchange(includes_earlier_record_, false) && raw->sequence < position_) continue;
        if (!visit(*raw)) return false;
        position_ = std::max(position_, raw->sequence + 1);
      } catch (const storage_error& e) {
        if (!report_damage_ || e.code() != storage_errc::corrupt) throw;
        report_damage_(e);
      } catch (const decode_error& e) {
        if (!report_damage_) throw;
        report_damage_(e);
      }
  is_behind_ = false;
  return true;
}

committed_batch_ptr journal_follower::read(const snapshot& now, std::size_t limit, const std::function<void(const raw_record&)>& on_read) {
  const auto batch = std::make_shared<committed_batch>(committed_batch{position_, position_, {}});
  try {
    scan(now, [&](const raw_record& raw) {
      if (batch->records.size() == limit) return false;
      const auto& r =
          batch->records.emplace_back(std::make_shared<journal_record>(decode_body(raw.sequence, raw.partition, raw.body, types_)));
      if (on_read) on_read(raw);
      batch->next = position_ = r->sequence + r->width();
      return true;
    });
  } catch (...) {
    position_ = batch->previous;  // the caller gets no records, so the position must not advance
    throw;
  }
  return batch;
}

committed_batch_ptr journal_follower::read_transactions(const snapshot& now, std::size_t limit,
                                                        const std::function<void(const raw_record&)>& on_read) {
  auto batch = *read(now, limit, on_read);
  const auto continues = [](const journal_record& last, const journal_record& next) {
    return next.coordinator && (last.coordinator ? last.coordinator == next.coordinator : next.coordinator->sequence == last.sequence);
  };
  if (is_behind_ && !batch.records.empty())
    scan(now, [&](const raw_record& raw) {
      auto next = decode_body(raw.sequence, raw.partition, raw.body, types_);
      if (!continues(*batch.records.back(), next)) return false;
      on_read(raw);
      batch.next = position_ = next.sequence + next.width();
      batch.records.push_back(std::make_shared<journal_record>(std::move(next)));
      return true;
    });
  return std::make_shared<committed_batch>(std::move(batch));
}

void journal_follower::for_each(const snapshot& now, const std::function<void(const record_ptr&)>& visit) {
  scan(now, [&](const raw_record& raw) {
    visit(std::make_shared<journal_record>(decode_body(raw.sequence, raw.partition, raw.body, types_)));
    return true;
  });
}

// While the follower is behind, it ignores offered commits. That is safe, because the follower catches up by reading the stored journal,
// and finds those commits there. A commit that is too new for that read is offered after the read, so no commit is missed.
void journal_follower::offer(committed_batch_ptr commit) {
  if (offered_.size() == offered_commits_max) seek(position_);
  if (!is_behind_) offered_.push_back(std::move(commit));
}

committed_batch_ptr journal_follower::next_offered() {
  while (!is_behind_ && !offered_.empty()) {
    auto commit = std::move(offered_.front());
    offered_.pop_front();
    if (commit->next <= position_) continue;
    if (commit->previous > std::max<std::uint64_t>(position_, 1) || commit->records.front()->sequence < position_) {
      seek(position_);
      break;
    }
    position_ = commit->next;
    return commit;
  }
  return nullptr;
}

}  // namespace crema::storage
