#include <algorithm>
#include <deque>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "behaviors/core/json.hpp"
#include "storage/journal/journal.hpp"
#include "storage/journal/record.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/maintenance/redistribution.hpp"
#include "storage/maintenance/respelling.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/layout.hpp"
#include "storage/tables/projection.hpp"
#include "storage/tables/queries.hpp"

namespace crema::storage {

merged_log::merged_log(const data_source& from) : end_(std::numeric_limits<std::uint64_t>::max()) {
  for (const auto* const s : from) {
    one shard{s->read(), nullptr, {}};
    shard.log = std::make_unique<journal_reader>(*shard.now, 0);
    end_ = std::min(end_, next_sequence(*shard.now));
    shards_.push_back(std::move(shard));
  }
  for (auto& s : shards_) s.front = s.log->next();
}

std::optional<merged_log::entry> merged_log::next() {
  if (given_) shards_[*given_].front = shards_[*given_].log->next();
  given_.reset();
  for (shard_id s = 0; s < shards_.size(); ++s) {
    const auto& front = shards_[s].front;
    if (front && front->sequence < end_ && (!given_ || front->sequence < shards_[*given_].front->sequence)) given_ = s;
  }
  return given_ ? std::optional(entry{*given_, *shards_[*given_].front}) : std::nullopt;
}

// Up to where to restore: what cannot be meant is refused, and what could mean several places is asked back.
namespace {

// What is decided at the same time may come to the journal in another order, and a clock is set by a little now and then. Only what is
// later by more than this is taken for another time.
constexpr std::int64_t jitter_ms = 1000;
constexpr std::size_t candidates_shown = 10;

// Where a restore could end: a record, and when it was recorded.
struct place {
  std::uint64_t sequence = 0;
  timestamp at;
};

std::string text_of(const place& p) { return std::to_string(p.sequence) + " (" + to_iso_text(p.at) + ")"; }

// The ends of what is not later than a time: more than one where the clock was set back behind records that are later.
class ends_of_time {
 public:
  explicit ends_of_time(timestamp time) : time_(time) {}

  void take(const place& p) {
    if (first_.sequence == 0) first_ = p;
    earliest_ = earliest_.sequence == 0 || p.at < earliest_.at ? p : earliest_;
    latest_ = latest_.sequence == 0 || latest_.at < p.at ? p : latest_;
    if (p.at.ms <= time_.ms) {
      if (!inside_) ends_.push_back(p);
      inside_ = true;
      ends_.back() = p;
    } else if (p.at.ms > time_.ms + jitter_ms) {
      inside_ = false;
    }
  }
  const std::vector<place>& ends() const noexcept { return ends_; }
  bool nothing() const noexcept { return first_.sequence == 0; }
  std::string range() const { return "the records are from " + to_iso_text(earliest_.at) + " to " + to_iso_text(latest_.at); }

 private:
  const timestamp time_;
  std::vector<place> ends_;
  bool inside_ = false;
  place first_, earliest_, latest_;
};

std::uint64_t end_by_time(const data_source& from, const system_declaration& system, timestamp time, timestamp now) {
  const auto types = system.catalog();
  ends_of_time found(time);
  for (merged_log log(from); const auto next = log.next();) {
    const auto& raw = next->raw;
    const auto offset = log.offset_of(*next);
    if (!raw.intact())
      throw storage_error(storage_errc::corrupt, "record " + std::to_string(offset) + " of partition " + std::to_string(raw.partition) +
                                                     " is damaged, so what is later cannot be told; restore up to it with --to " +
                                                     std::to_string(offset - 1) + ", or from another backup");
    const auto record = decode_body(raw.sequence, raw.partition, raw.body, types);
    found.take({offset + (record.width() - 1) * from.size(), record.at});
  }
  const auto asked = "--to " + to_iso_text(time);
  if (found.nothing()) refuse_format(asked + ": the journal has no records; leave --to out");
  if (now.ms < time.ms) refuse_format(asked + " is in the future; " + found.range());
  if (found.ends().empty()) refuse_format(asked + " is before the first record; " + found.range());
  if (found.ends().size() == 1) return found.ends().front().sequence;
  std::string list;
  for (std::size_t i = 0; i < std::min(found.ends().size(), candidates_shown); ++i) list += (i > 0 ? ", " : "") + text_of(found.ends()[i]);
  if (found.ends().size() > candidates_shown) list += ", and " + std::to_string(found.ends().size() - candidates_shown) + " more";
  refuse_format(asked + " came " + std::to_string(found.ends().size()) +
                " times, as the clock was set back in between; choose the last event to keep by its offset: " + list);
}

std::uint64_t checked_offset(const data_source& from, std::uint64_t offset) {
  constexpr std::uint64_t epoch_s_from = 1'000'000'000, epoch_ms_from = 1'000'000'000'000;  // 2001; before that nobody ran this
  const auto last = merged_log(from).end_offset() - 1;
  if (offset >= 1 && offset <= last) return offset;
  const auto asked = "--to " + std::to_string(offset);
  if (last == 0) refuse_format(asked + ": the journal has no records; leave --to out");
  std::string hint;
  if (offset >= epoch_s_from && offset < 100 * epoch_ms_from) {
    const auto ms = static_cast<std::int64_t>(offset >= epoch_ms_from ? offset : 1000 * offset);
    hint = "; a time is written as " + to_iso_text({ms});
  }
  refuse_format(asked + " is no event of this journal: offsets are from 1 to " + std::to_string(last) + hint);
}

}  // namespace

restore_target resolve_target(const data_source& from, const system_declaration& system, const restore_target& target, timestamp now) {
  if (!target.sequence && !target.time) return {};
  for (const auto* const s : from) check_format(*s->read(), system);
  if (target.sequence) return {checked_offset(from, *target.sequence), {}};
  return {end_by_time(from, system, *target.time, now), {}};
}

std::string to_text(const restore_report& report) {
  std::string out = std::to_string(report.records) + " records";
  if (report.records == 0) return out + "\n";
  out += "; the last event kept is " + std::to_string(report.last_offset) + ", of " + to_iso_text(report.last_time) + "\n";
  for (const auto& [context, records] : report.records_of) {
    const auto number = std::to_string(records);
    out.append(number.size() < 12 ? 12 - number.size() : 0, ' ').append(number).append("  of ").append(context).append("\n");
  }
  return out;
}

namespace {

constexpr std::size_t batch_records = 5000;  // written by one transaction; bounds the memory too

void check_empty(const store& to) {
  const auto now = to.read();
  if (being_made(*now) == making::restored)
    refuse_format("the data directory to restore into holds a restore that was not finished; remove it, or choose a new one with --data");
  for (std::size_t t = 0; t < table_count; ++t)
    if (static_cast<table>(t) != table::applied && now->count(static_cast<table>(t)) > 0)
      refuse_format("the data directory to restore into is not empty; choose a new or empty one with --data");
}

void check_source(const store& from, const system_declaration& system) {
  const auto now = from.read();
  if (!now->get(table::meta, "format"))
    refuse_format("there is no crema data to restore from; give the directory that 'crema backup' made");
  check_format(*now, system);
}

// Follows the chain of checksums of the source.
class chain_follower {
 public:
  explicit chain_follower(std::uint16_t partitions) : partitions_(partitions) {}

  void take(const raw_record& r) {
    if (r.partition >= partitions_)
      throw storage_error(storage_errc::corrupt, "record " + std::to_string(r.sequence) +
                                                     " is of a partition that there is not; restore up to it with --to " +
                                                     std::to_string(r.sequence - 1) + ", or from another backup");
    if (!r.intact() || r.previous_checksum != last_)
      throw storage_error(storage_errc::corrupt, "record " + std::to_string(r.sequence) +
                                                     " is damaged or does not follow the one before it; restore up to it with --to " +
                                                     std::to_string(r.sequence - 1) + ", or from another backup");
    last_ = r.checksum;
  }

 private:
  const std::uint16_t partitions_;
  std::uint64_t last_ = 0;
};

// Replays records into `to`, deriving again what a live step derives.
class replay {
 public:
  replay(store& to, const system_declaration& system) : to_(to), system_(system), journal_(to, system.contexts.size()) {}

  void take(std::shared_ptr<journal_record> record, std::string body) {
    commit_item item;
    item.body = std::move(body);
    if (!record->events.empty() || record->idempotency) derive(item, *record);
    end_ = std::max(end_, record->sequence + record->width());
    item.record = std::move(record);
    batch_.push_back(std::move(item));
    if (batch_.size() == batch_records) flush();
  }

  /// The first sequence that it has nothing for.
  std::uint64_t end() const noexcept { return end_; }

  void flush() {
    if (batch_.empty()) return;
    journal_.write(batch_);
    batch_.clear();
    touched_.clear();
  }

 private:
  struct aggregate {
    value state;
    std::uint64_t version = 0;
    bool archived = false;
  };

  const context_declaration& context_of(const journal_record& r) const {
    if (r.subject.context >= system_.contexts.size() || system_.contexts[r.subject.context].state == nullptr)
      throw storage_error(storage_errc::corrupt,
                          "record " + std::to_string(r.sequence) + " names a context that this system does not have");
    return system_.contexts[r.subject.context];
  }

  aggregate& find(const context_declaration& context, std::uint64_t id) {
    const auto [at, fresh] = touched_.try_emplace({context.index, id});
    auto& a = at->second;
    if (!fresh) return a;
    const auto now = to_.read();
    const auto read = [&](collection_ref from) {
      const auto bytes = now->get(table::state, row_key(from, id));
      if (!bytes) return false;
      auto row = decode_row(*context.state, id, *bytes);
      a.state = std::move(row.row);
      a.version = row.version;
      return true;
    };
    if (read({false, context.index})) return a;
    if (read(archive_of(context.index)))
      a.archived = true;
    else
      a.state = value(*context.state, context.state->make());
    return a;
  }

  void derive(commit_item& item, const journal_record& r) {
    const auto& context = context_of(r);
    auto& a = find(context, r.subject.id);
    const aggregate_before before{context, r.subject.id, r.subject.key, a.state, a.version, a.archived};
    if (r.events.empty()) {
      derive_same_row(item, before);
      return;
    }
    auto next = context.state->copy(a.state.data());
    fold(context, next.get(), r.events);
    const value after(*context.state, std::move(next));
    derive_rows(item, before, after, r.version);
    a = {after, r.version, context.archived && context.archived(after.data())};
  }

  store& to_;
  const system_declaration& system_;
  journal_writer journal_;
  std::vector<commit_item> batch_;
  std::uint64_t end_ = 1;
  std::map<std::pair<std::uint16_t, std::uint64_t>, aggregate> touched_;  // in this batch: `to_` does not have them yet
};

}  // namespace

namespace {

// Calls visit(record, its body, its shard) for each up to the target, having followed the chains.
template <class Visit>
restore_report walk(const data_source& from, const system_declaration& system, const restore_target& upto, const progress_handler& progress,
                    const std::string& doing, Visit visit) {
  restore_report report;
  const auto types = system.catalog();
  std::vector<chain_follower> chains(from.size(), chain_follower(partitions_of(*from.front())));
  merged_log log(from);
  while (const auto next = log.next()) {
    const auto& [shard, raw] = *next;
    if (upto.sequence && log.offset_of(*next) > *upto.sequence) break;
    chains[shard].take(raw);
    auto record = std::make_shared<journal_record>(decode_body(raw.sequence, raw.partition, raw.body, types));
    report.last_offset = log.offset_of(*next) + (record->width() - 1) * from.size();
    report.last_time = record->at;
    const auto context = record->subject.context;
    ++report.records_of[context < system.contexts.size() ? system.contexts[context].name : "context " + std::to_string(context)];
    visit(std::move(record), raw.body, shard);
    if (++report.records % progress_every == 0) progress(doing, report.records);
  }
  return report;
}

// Consumer groups count events, so their offsets hold only where each shard keeps all of its own.
void keep_group_offsets(const data_source& from, const std::deque<replay>& replayed, store& to) {
  for (std::size_t s = 0; s < from.size(); ++s)
    if (replayed[s].end() < next_sequence(*from[s]->read())) return;
  const auto prefix = std::string(feed_notes_prefix) + group_offsets_prefix;
  const auto then = from.front()->read();
  const auto at = then->open(table::meta);
  if (!at->seek(prefix) || !at->key().starts_with(prefix)) return;
  const auto tx = to.write();
  do tx->put(table::meta, at->key(), at->value());
  while (at->next() && at->key().starts_with(prefix));
  tx->commit();
}

std::uint64_t highest_number(const data_source& from, std::string_view key) {
  std::uint64_t highest = 0;
  for (const auto* const s : from) highest = std::max(highest, read_number(*s->read(), table::meta, key).value_or(0));
  return highest;
}

// So that no number is dealt twice, and each is found: homes.hpp.
void note_old_numbers(const data_source& from, const data_target& to, const system_declaration& system, bool same_shards) {
  for (auto* const s : to) {
    const auto tx = s->write();
    for (const auto& c : system.contexts) {
      const auto dealt = highest_number(from, counter_key(c.index));
      const auto before = same_shards ? highest_number(from, dealt_before_key(c.index)) : dealt;
      if (!same_shards && dealt > 0) tx->put(table::meta, counter_key(c.index), number_key(dealt));
      if (to.size() > 1 && before > 0) tx->put(table::meta, dealt_before_key(c.index), number_key(before));
    }
    tx->commit();
  }
}

// Finds what has to be changed on the way.
restore_report survey(const data_source& from, const system_declaration& system, const restore_target& upto,
                      const progress_handler& progress, respelling& spellings, eraser* forgets) {
  auto report = walk(from, system, upto, progress, "records looked at", [&](const auto& record, std::string_view, shard_id) {
    spellings.look(*record);
    spellings.respell(*record);
    if (forgets != nullptr) forgets->look(*record);
  });
  if (forgets != nullptr) forgets->require_found();
  report.respelled = spellings.spellings();
  return report;
}

}  // namespace

restore_report plan_restore(const data_source& from, const system_declaration& system, const restore_target& resolved,
                            const progress_handler& progress, eraser* forgets) {
  for (const auto* const s : from) check_source(*s, system);
  respelling spellings(system);
  return survey(from, system, resolved, progress, spellings, forgets);
}

restore_report restore(const data_source& from, const data_target& to, const system_declaration& system, std::uint64_t new_history,
                       const restore_target& resolved, const progress_handler& progress, eraser* forgets) {
  for (const auto* const s : to) check_empty(*s);
  for (const auto* const s : from) check_source(*s, system);
  respelling spellings(system);
  if (forgets != nullptr || !system.formats.country.empty()) survey(from, system, resolved, progress, spellings, forgets);
  const auto partitions = partitions_of(*from.front());
  const auto shards = static_cast<shard_id>(to.size());
  for (shard_id s = 0; s < shards; ++s) prepare_to_restore(*to[s], system, partitions, new_history + s, {s, shards});

  redistribution moved(system, {static_cast<shard_id>(from.size()), shards, spellings.spellings() > 0}, partitions);
  for (int look = 1; look <= moved.looks(); ++look) {
    walk(from, system, resolved, progress, "records looked at", [&](const auto& record, std::string_view, shard_id shard) {
      spellings.respell(*record);
      if (forgets != nullptr) forgets->erase(*record);  // a pseudonym has another lane
      moved.look(*record, shard);
    });
    moved.end_look();
  }
  restore_report report;
  {
    std::deque<replay> into;
    for (auto* const s : to) into.emplace_back(*s, system);
    const auto write = [&](journal_record r, shard_id shard) {
      spellings.merge(r);
      auto body = encode_body(r);
      into[shard].take(std::make_shared<journal_record>(std::move(r)), std::move(body));
    };
    report = walk(from, system, resolved, progress, "records restored",
                  [&](std::shared_ptr<journal_record> record, std::string_view body, shard_id shard) {
                    spellings.respell(*record);
                    const bool changed = forgets != nullptr && forgets->erase(*record);
                    if (moved.is_needed())
                      moved.take(std::move(*record), shard, write);
                    else
                      into[shard].take(record, changed ? encode_body(*record) : std::string(body));
                  });
    moved.finish(write);
    if (!moved.is_needed()) keep_group_offsets(from, into, *to.front());
    std::uint64_t end = 1;
    for (const auto& i : into) end = std::max(end, i.end());
    for (shard_id s = 0; s < shards; ++s) {  // all come equally far: what one has alone would be left out of the next restore
      journal_record last;
      last.sequence = end - 1;
      last.at = report.last_time;
      if (into[s].end() < end) write(std::move(last), s);
    }
    for (auto& i : into) i.flush();
  }
  note_old_numbers(from, to, system, !moved.is_needed());
  report.respelled = spellings.spellings();
  for (auto* const s : to) {
    note_spellings(*s, system);
    note_making(*s, making::views);  // the rest of it is there
    rebuild_views(*s, system, [&](std::uint64_t done) {
      if (done % progress_every == 0) progress("records taken into the views", done);
    });
  }
  return report;
}

}  // namespace crema::storage
