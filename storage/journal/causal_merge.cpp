#include "storage/journal/causal_merge.hpp"

#include <algorithm>
#include <tuple>

namespace crema::storage {

bool causal_merge::awaits(shard_id from) const {
  const auto& asked = sources_[from];
  return asked.buffer.empty() && !asked.is_ignored &&
         std::ranges::any_of(sources_, [&](const source& s) { return !s.buffer.empty() && s.buffer.front().round > asked.ended_in; });
}

void causal_merge::add(shard_id from, const std::vector<record_ptr>& records, std::uint64_t next, std::optional<std::uint64_t> ended_in) {
  auto& s = sources_[from];
  if (ended_in) s.ended_in = std::max(s.ended_in, std::min(*ended_in, round_));
  if (std::ranges::any_of(records, [](const record_ptr& r) { return !r->events.empty(); })) ++round_;
  for (const auto& r : records) s.buffer.push_back({r, round_});
  s.fetched = next;
  s.is_unresponsive = false;
}

std::uint64_t causal_merge::position(shard_id from) const {
  const auto& s = sources_[from];
  return s.buffer.empty() ? s.fetched : s.buffer.front().record->sequence;
}

// Whether the record must be deferred, because a record that caused it has not been released to the reader yet. If the merge has not yet
// reached that cause in its shard's journal, the cause's sequence is noted in `first_missed` for that shard. release_deferred() checks the
// deferred records again once the merge has passed that sequence.
bool causal_merge::lacks_cause(const journal_record& r) {
  const auto is_missing = [&](shard_id shard, std::uint64_t sequence) {
    if (sequence == 0 || shard >= sources_.size() || sources_[shard].is_ignored || (shard == r.shard && sequence >= r.sequence))
      return false;
    if (sequence < position(shard)) return deferred_.contains({sequence, shard});
    auto& first = sources_[shard].first_missed;
    first = std::min(sequence, first.value_or(sequence));
    return true;
  };
  const auto is_missing_here = [&](const outbox_ref& ref) { return is_missing(r.shard, ref.id.sequence); };
  return std::ranges::any_of(r.causes, [&](const record_ref& c) { return is_missing(c.shard, c.sequence); }) ||
         is_missing(r.shard, r.previous) || is_missing(r.shard, r.causation) || std::ranges::any_of(r.consumed, is_missing_here) ||
         (r.coordinator && is_missing(r.coordinator->shard, r.coordinator->sequence)) ||
         std::ranges::any_of(r.fired, [&](const auto& timer) { return is_missing(r.shard, timer.second.sequence); });
}

causal_merge::source* causal_merge::next_source() {
  const auto order_of = [](const source& s) { return std::tuple(s.buffer.front().record->at, s.buffer.front().record->sequence); };
  source* first = nullptr;
  for (auto& s : sources_) {
    if (s.buffer.empty() || (deferred_.size() >= deferred_max && lacks_cause(*s.buffer.front().record))) continue;
    if (first == nullptr || order_of(s) < order_of(*first)) first = &s;
  }
  const auto may_have_earlier = [&](const source& s) {
    return s.buffer.empty() && !s.is_unresponsive && !s.is_ignored && s.ended_in < first->buffer.front().round;
  };
  return first == nullptr || std::ranges::any_of(sources_, may_have_earlier) ? nullptr : first;
}

void causal_merge::release_deferred(std::vector<record_ptr>& released) {
  bool has_come = false;
  for (shard_id shard = 0; shard < sources_.size(); ++shard)
    has_come = has_come || (sources_[shard].first_missed && *sources_[shard].first_missed < position(shard));
  // One pass in sequence order may not release everything, because a cause and its effect can have the same sequence in different shards.
  // That happens if a restore into more shards has split one record into a part for each new shard.
  while (has_come) {
    for (auto& s : sources_) s.first_missed.reset();
    const auto before = released.size();
    for (auto at = deferred_.begin(); at != deferred_.end();) {
      if (lacks_cause(*at->second)) {
        ++at;
        continue;
      }
      released.push_back(std::move(at->second));
      at = deferred_.erase(at);
    }
    has_come = released.size() > before && !deferred_.empty();
  }
}

std::vector<record_ptr> causal_merge::take(std::size_t limit) {
  std::vector<record_ptr> released;
  for (release_deferred(released); released.size() < limit; release_deferred(released)) {
    auto* const from = next_source();
    if (from == nullptr) break;
    auto r = std::move(from->buffer.front().record);
    from->buffer.pop_front();
    if (lacks_cause(*r))
      deferred_.emplace(std::pair(r->sequence, r->shard), r);
    else
      released.push_back(std::move(r));
  }
  return released;
}

std::vector<record_ptr> causal_merge::deferred_records() const {
  std::vector<record_ptr> all;
  all.reserve(deferred_.size());
  for (const auto& [place, r] : deferred_) all.push_back(r);
  return all;
}

void causal_merge::encode(wire::writer& out, const type_catalog& types) const {
  for (shard_id shard = 0; shard < sources_.size(); ++shard) out.varint(position(shard));
  out.varint(deferred_.size());
  for (const auto& [place, r] : deferred_) put_foreign_record(out, *r, types);
}

void causal_merge::decode(wire::reader& in, const type_catalog& types) {
  for (auto& s : sources_) s.fetched = in.varint();
  for (auto left = in.varint(); left > 0; --left) {
    const auto r = read_foreign_record(in, types);
    deferred_.emplace(std::pair(r->sequence, r->shard), r);
  }
  sources_.front().first_missed = 0;  // makes release_deferred() check all deferred records
}

}  // namespace crema::storage
