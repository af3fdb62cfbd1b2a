#include "core/feed/topics.hpp"

#include <algorithm>
#include <bit>
#include <cctype>
#include <iterator>
#include <stdexcept>

#include "core/base/process/assertion.hpp"
#include "core/encoding/codec.hpp"

namespace crema::feed {

namespace {

// Kafka's rule for topic names.
bool is_topic_name(std::string_view name) {
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; };
  return !name.empty() && name.size() <= 249 && std::all_of(name.begin(), name.end(), is_allowed);
}

// The key prefix of stored checkpoints. The prefix and the format that store() writes are FROZEN (must never change); see
// docs/internals/formats/tables.md.
constexpr std::string_view checkpoints_prefix = "checkpoint/";
constexpr std::size_t sequence_digits = 20;

// Limits how much is scanned in one go, so that other work on the feed's thread is not delayed for long.
constexpr std::uint64_t strides_at_once = 4;
constexpr std::size_t recent_max = 256, stored_at_once = 256;
constexpr std::size_t tail_bytes_max = 1U << 20U;

}  // namespace

topic_list::topic_list(const std::vector<of_system>& systems, const std::vector<std::string>& aliases) {
  for (std::size_t i = 0; i < systems.size(); ++i) {
    const auto& s = *systems[i].declared;
    all_.push_back({s.name, s.name, i, &s, std::nullopt, systems[i].shards});
    for (const auto& c : s.contexts)
      if (c.state != nullptr) all_.push_back({s.name + "." + c.name, s.name + "." + c.stored_name, i, &s, c.index, systems[i].shards});
  }
  for (const auto& alias : aliases) add_alias(alias);
}

void topic_list::add_alias(const std::string& alias) {
  const auto alias_error = [&](const std::string& why) { return std::invalid_argument("kafka.aliases has '" + alias + "': " + why); };
  const auto equals = alias.find('='), slash = alias.find('/');
  const auto name = alias.substr(0, equals);
  if (equals == std::string::npos || !is_topic_name(name))
    throw alias_error("write NAME=TOPIC, with a name of up to 249 letters, digits, '.', '_' and '-'");
  if (find(name) != nullptr) throw alias_error("a topic with this name already exists; choose another name");
  const auto* const meant = find(alias.substr(equals + 1, slash - equals - 1));
  if (meant == nullptr || meant->is_alias()) {
    std::string names;
    for (const auto& t : all_)
      if (!t.is_alias()) names.append(names.empty() ? "" : ", ").append(t.name);
    throw alias_error("there is no such topic; choose one of " + names);
  }
  auto made = *meant;
  if (slash != std::string::npos) {
    for (made.parts = buckets; made.parts > 0 && std::to_string(made.parts) != alias.substr(slash + 1);) made.parts /= 2;
    if (made.parts == 0) throw alias_error("the number of partitions must be 1, 2, 4, 8 or 16");
  }
  made.key = name + "=" + made.key + "/" + std::to_string(made.parts);
  made.name = name;
  all_.push_back(std::move(made));
}

const topic* topic_list::find(std::string_view name) const noexcept {
  const auto at = std::find_if(all_.begin(), all_.end(), [&](const topic& t) { return t.name == name; });
  return at == all_.end() ? nullptr : &*at;
}

shard_index::shard_index(feed_source& source, std::vector<stored_id> contexts, std::uint32_t shard, std::uint32_t shards,
                         std::uint32_t stride, std::uint32_t spacing)
    : source_(source),
      contexts_(std::move(contexts)),
      shard_(shard),
      shards_(shards),
      stride_(stride),
      spacing_(spacing),
      head_{1, 0, std::vector<std::uint64_t>(contexts_.size() * buckets)},
      checkpoints_{head_} {}

std::uint64_t shard_index::checkpoint::rank_of(const selection& s) const noexcept {
  assert_that(std::has_single_bit(s.parts), "the number of a shard's partitions is a power of two");
  const std::size_t first = std::size_t{s.context.value_or(0)} * buckets, end = s.context ? first + buckets : counts.size();
  std::uint64_t sum = 0;
  for (auto i = first + s.part; i < end; i += s.parts) sum += counts[i];
  return sum;
}

std::uint64_t shard_index::rank_at(const selection& s, std::uint64_t offset) const noexcept {
  auto rank = offset;
  for (const auto& j : jumps_) {
    if (offset < j.offset) return std::min(rank, j.at.rank_of(s));
    rank = j.at.rank_of(s) + (offset - j.offset);
  }
  return rank;
}

std::uint64_t shard_index::offset_at(const selection& s, std::uint64_t rank) const noexcept {
  for (auto j = jumps_.rbegin(); j != jumps_.rend(); ++j)
    if (const auto first = j->at.rank_of(s); first <= rank) return j->offset + (rank - first);
  return rank;
}

// After a recovery, offsets jump ahead. The end offset moves past such a jump only when the next event arrives. Otherwise clients would
// report the skipped offsets as lag.
std::uint64_t shard_index::end_of(const selection& s) const noexcept {
  const auto events = head_.rank_of(s);
  return events == 0 ? 0 : offset_at(s, events - 1) + 1;
}

std::uint64_t shard_index::events_from(const selection& s, std::uint64_t offset) const noexcept {
  const auto events = head_.rank_of(s);
  return events - std::min(events, rank_at(s, offset));
}

// Applies the offset jumps (gaps that recoveries have left in the offsets) up to `sequence`. `head_` must have counted exactly the records
// before `sequence`.
void shard_index::reach_jumps(std::uint64_t sequence) {
  for (; !later_jumps_.empty() && later_jumps_.front().sequence <= sequence; later_jumps_.pop_front())
    jumps_.push_back({head_, later_jumps_.front().offset});
}

bool shard_index::follow(std::string_view timeline) {
  if (timeline == timeline_ || std::exchange(timeline_, timeline).empty()) return false;
  checkpoints_.resize(1);
  head_ = checkpoints_.front();
  jumps_.clear();
  recent_.clear();
  stored_ = since_checkpoint_ = 0;
  begin_tail();
  return true;
}

void shard_index::count_record(checkpoint& at, const record_head& r) const {
  if (r.events > 0) at.counts.at(std::size_t{r.context} * buckets + bucket_of(r.id, shards_)) += r.events;
  at.sequence = r.sequence + (spacing_ == 1 ? std::max(r.events, 1U) : 1);
  at.newest_ms = std::max(at.newest_ms, r.at.ms);
}

void shard_index::load() {
  std::vector found{head_};
  for (const auto& note : source_.read_notes(checkpoints_prefix)) {
    wire::reader in(note.second);
    auto next = found.back();
    // Each stored checkpoint begins with the sequence (journal position) of its predecessor. If that sequence differs from the sequence of
    // the last loaded checkpoint, the predecessor was lost in a leader change. Stop loading in that case; counting resumes from the last
    // loaded checkpoint.
    if (in.varint() != next.sequence) break;
    next.sequence = in.varint();
    next.newest_ms = wire::unzigzag(in.varint());
    while (!in.done()) {
      const auto context = static_cast<std::size_t>(std::ranges::find(contexts_, static_cast<stored_id>(in.varint())) - contexts_.begin());
      for (std::size_t b = 0; b < buckets; ++b) next.counts.at(context * buckets + b) += in.varint();
    }
    found.push_back(std::move(next));
  }
  std::vector<counted_jump> passed;
  later_jumps_.clear();
  for (const auto& note : source_.read_notes(offset_jumps_prefix)) {
    const auto jump = offset_jump::decode(note.second);
    if (jump.sequence >= found.back().sequence) {
      later_jumps_.push_back(jump);
      continue;
    }
    auto at = *std::prev(std::ranges::upper_bound(found, jump.sequence, {}, &checkpoint::sequence));
    source_.scan(at.sequence, [&](const record_head& r) {
      if (r.sequence < jump.sequence) count_record(at, r);
      return r.sequence < jump.sequence;
    });
    passed.push_back({std::move(at), jump.offset});
  }
  jumps_ = std::move(passed);
  checkpoints_ = std::move(found);
  stored_ = checkpoints_.size();
  head_ = checkpoints_.back();
  head_.newest_ms = 0;
}

// Every node computes the same checkpoints, so it is harmless if a new leader writes a checkpoint that already exists.
void shard_index::store() {
  const auto end = std::min(checkpoints_.size(), stored_ + stored_at_once);
  const auto term = stored_ < end ? source_.term() : 0;
  if (term == 0) return;
  feed_source::notes notes;
  for (auto i = stored_; i < end; ++i) {
    const auto &before = checkpoints_[i - 1], &at = checkpoints_[i];
    std::string bytes;
    for (const auto n : {before.sequence, at.sequence, wire::zigzag(at.newest_ms)}) wire::put_varint(bytes, n);
    for (std::size_t c = 0; c < at.counts.size(); ++c) {
      if (c % buckets == 0) wire::put_varint(bytes, to_number(contexts_[c / buckets]));
      wire::put_varint(bytes, at.counts[c] - before.counts[c]);
    }
    const auto digits = std::to_string(at.sequence);
    notes.emplace_back(std::string(checkpoints_prefix).append(sequence_digits - digits.size(), '0').append(digits), std::move(bytes));
  }
  if (source_.write_notes(term, std::move(notes), [](bool) {})) stored_ = end;
}

bool shard_index::count() {
  if (stored_ == 0) load();
  if (const auto now = source_.revision(); std::exchange(revision_, now) != now) begin_tail();
  if (tail_.empty() || tail_.size() > stride_ / 2 || tail_bytes_.size() > tail_bytes_max / 2) begin_tail();
  auto left = strides_at_once * stride_;
  const bool is_whole = source_.scan(head_.sequence, [&](const record_head& r) {
    if (tail_.size() > stride_ || r.encoded.size() > tail_bytes_.capacity() - tail_bytes_.size()) begin_tail();
    reach_jumps(r.sequence);
    count_record(head_, r);
    if (r.events > 0) {
      const auto at = tail_bytes_.insert(tail_bytes_.end(), r.encoded.begin(), r.encoded.end());
      tail_.emplace_back(r).encoded = {std::to_address(at), r.encoded.size()};
    }
    if (++since_checkpoint_ == stride_) {
      checkpoints_.push_back(head_);
      since_checkpoint_ = 0;
      head_.newest_ms = 0;
    }
    return --left > 0;
  });
  reach_jumps(head_.sequence);
  if (is_whole) remember(head_);
  store();
  return is_whole;
}

void shard_index::begin_tail() {
  tail_.clear();
  tail_bytes_.clear();
  tail_bytes_.reserve(tail_bytes_max);
  tail_from_ = head_.sequence;
}

// Visits the records from `from` on. If the cache `tail_` covers them, the cache is used instead of the journal. The cache omits records
// without events, and records that are not indexed yet.
void shard_index::scan_events(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const {
  if (from < tail_from_ || source_.revision() != revision_) return void(source_.scan(from, visit));
  auto r = std::partition_point(tail_.begin(), tail_.end(), [from](const record_head& h) { return h.sequence < from; });
  while (r != tail_.end() && visit(*r)) ++r;
}

void shard_index::remember(const checkpoint& at) {
  if (!recent_.empty() && recent_.back().sequence == at.sequence) return;
  if (recent_.size() == recent_max) recent_.pop_front();
  recent_.push_back(at);
}

const shard_index::checkpoint& shard_index::start_of(const ranked_read& r) const {
  const auto is_before = [&](const checkpoint& c) { return c.rank_of(r.read.of) <= r.next; };
  const auto* best = &*std::prev(std::partition_point(checkpoints_.begin(), checkpoints_.end(), is_before));
  for (auto c = recent_.rbegin(); c != recent_.rend(); ++c)
    if (c->sequence > best->sequence && is_before(*c)) best = &*c;
  return *best;
}

bool shard_index::read(std::span<partition_read> wanted) {
  std::vector<ranked_read> reads;
  std::vector<std::uint64_t> asked;
  for (auto& r : wanted) {
    const auto next = asked.emplace_back(rank_at(r.of, r.next));
    const auto jump = std::ranges::find_if(jumps_, [&](const counted_jump& j) { return j.at.rank_of(r.of) > next; });
    reads.push_back({r, next, (jump == jumps_.end() ? head_ : jump->at).rank_of(r.of)});
  }
  const auto is_open = [&](std::size_t i) { return reads[i].next == asked[i] && asked[i] < reads[i].end; };
  std::uint64_t passes = 0;
  for (std::size_t i = 0; i < reads.size() && passes < strides_at_once; ++i) {
    if (!is_open(i)) continue;
    // One pass over the journal can serve several reads. If another read starts at most `stride_` before this read, start the pass there,
    // so that it serves both. The two reads can then share later passes too.
    const auto* start = &start_of(reads[i]);
    const auto own = start->sequence;
    for (auto other = i + 1; other < reads.size(); ++other)
      if (is_open(other) && start->rank_of(reads[other].read.of) > asked[other])
        if (const auto& earlier = start_of(reads[other]); earlier.sequence + stride_ >= own) start = &earlier;
    if (!read_from(*start, reads)) return false;
    ++passes;
  }
  return true;
}

bool shard_index::read_from(checkpoint at, std::span<ranked_read> reads) {
  struct follower {
    ranked_read& to;
    std::uint64_t rank;
  };
  std::vector<follower> along;
  for (auto& r : reads)
    if (const follower f{r, at.rank_of(r.read.of)}; f.rank <= r.next && r.next < r.end) along.push_back(f);
  auto open = along.size();
  auto left = strides_at_once * stride_;
  bool has_capacity = true;
  scan_events(at.sequence, [&](const record_head& r) {
    const auto bucket = bucket_of(r.id, shards_);
    for (auto& f : along) {
      if (r.events == 0 || f.rank >= f.to.end || !f.to.read.of.has(r.context, bucket)) continue;
      if (f.rank + r.events > f.to.next) has_capacity = deliver(r, f.rank, f.to);
      if (!has_capacity) return false;  // stop before this record: some of its events may be undelivered
      f.rank += r.events;
      if (f.rank >= f.to.end) --open;
    }
    count_record(at, r);
    return open > 0 && --left > 0;
  });
  remember(at);
  return has_capacity;
}

bool shard_index::deliver(const record_head& r, std::uint64_t rank, ranked_read& to) const {
  const auto position = [this](std::uint64_t sequence) { return sequence == 0 ? 0 : sequence * shards_ + shard_; };
  auto encoded = r.encoded;
  for (std::uint32_t i = 0; i < r.events; ++i) {
    auto decoded = source_.decode(encoded);
    if (rank + i < to.next) continue;
    to.read.next = offset_at(to.read.of, to.next++);
    if (!to.read.take(
            {to.read.next++,
             {position(r.sequence + std::uint64_t{i} * spacing_), r.context, r.id, r.at, r.trace, std::move(decoded), r.principal},
             position(r.causation)}))
      return false;
  }
  return true;
}

// Times do not always increase along the journal, because a clock may have been set back. So a binary search is not possible.
std::optional<shard_index::timed_offset> shard_index::find_time(const selection& s, timestamp at) const {
  std::optional<timed_offset> found;
  for (std::size_t i = 0; i < checkpoints_.size() && !found; ++i) {
    const auto& end = i + 1 < checkpoints_.size() ? checkpoints_[i + 1] : head_;
    if (end.newest_ms < at.ms) continue;
    auto rank = checkpoints_[i].rank_of(s);
    const auto end_rank = end.rank_of(s);
    if (rank == end_rank) continue;
    source_.scan(checkpoints_[i].sequence, [&](const record_head& r) {
      if (r.events == 0 || !s.has(r.context, bucket_of(r.id, shards_))) return true;
      if (r.at.ms >= at.ms) found = {offset_at(s, rank), r.at};
      rank += r.events;
      return !found && rank < end_rank;
    });
  }
  return found;
}

}  // namespace crema::feed
