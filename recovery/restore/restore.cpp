// restore() replays the journal into new data, up to a target, and may redistribute the records among shards.
// restore_by_copy() checks and copies the backup's files, which is enough if nothing has to change.
#include "recovery/restore/restore.hpp"

#include <algorithm>
#include <deque>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/process/assertion.hpp"
#include "core/base/text/program_name.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "recovery/restore/backup_copy.hpp"
#include "recovery/restore/group_offsets.hpp"
#include "recovery/restore/redistribution.hpp"
#include "recovery/restore/replay.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"
#include "storage/layout/schedule_marks.hpp"
#include "storage/maintenance/count_line.hpp"
#include "storage/maintenance/progress_meter.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/tables/build_state.hpp"
#include "storage/tables/constraint_progress.hpp"
#include "storage/tables/epoch_history.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/global_view.hpp"
#include "storage/tables/open_items.hpp"
#include "storage/tables/reference_part.hpp"
#include "storage/tables/restore_marks.hpp"
#include "storage/tables/stored_invariants.hpp"
#include "storage/tables/stored_schema.hpp"
#include "storage/tables/timeline.hpp"

namespace crema::recovery {

namespace {

// The times of successive records may go backwards a little, because concurrent steps reach the journal out of order, and because clocks
// are adjusted slightly. A restore to a point in time ignores time differences of up to this many milliseconds.
constexpr std::int64_t jitter_ms = 1000;
constexpr std::size_t candidates_shown = 10;

[[noreturn]] void reject_record(std::uint64_t offset, const std::string& what) {
  throw storage::storage_error(storage::storage_errc::corrupt, "record " + std::to_string(offset) + " " + what +
                                                                   "; restore up to it with --to " + std::to_string(offset - 1) +
                                                                   ", or from another backup");
}

// If the clock was set back, a time may match several positions in the journal. The operator must then choose.
std::uint64_t end_by_time(const storage::data_source& from, const system_declaration& system, timestamp time, timestamp now,
                          timestamp complete_until) {
  const auto types = system.catalog();
  // The possible ends of the restore. Each is the offset of a record's last event, with that record's time.
  std::vector<std::pair<std::uint64_t, timestamp>> ends;
  auto earliest_ms = std::numeric_limits<std::int64_t>::max(), latest_ms = std::numeric_limits<std::int64_t>::min();
  bool inside = false;      // whether the scan is in a run of records that are not later than `time`
  bool is_reached = false;  // whether a record in or after the last such run has reached `time`
  for (storage::merged_log log(from); const auto next = log.next();) {
    const auto& raw = next->raw;
    const auto offset = log.offset_of(*next);
    if (!raw.intact())
      reject_record(offset, "of partition " + std::to_string(raw.partition) + " is damaged, so later records cannot be identified");
    const auto record = storage::decode_head(raw.sequence, raw.body, types);
    earliest_ms = std::min(earliest_ms, record.at.ms);
    latest_ms = std::max(latest_ms, record.at.ms);
    if (record.at.ms <= time.ms) {
      if (!inside) {
        ends.emplace_back();
        is_reached = false;
      }
      inside = true;
      ends.back() = {offset + (std::max(record.events, 1U) - 1) * from.size(), record.at};
    } else if (record.at.ms > time.ms + jitter_ms) {
      inside = false;
    }
    if (record.at.ms >= time.ms) is_reached = true;
  }
  const auto asked = "--to " + to_iso_text(time);
  const bool has_records = earliest_ms <= latest_ms;
  if (!has_records) storage::throw_format_error(asked + ": the journal has no records; leave --to out");
  const auto range = "the records are from " + to_iso_text({earliest_ms}) + " to " + to_iso_text({latest_ms});
  if (now.ms < time.ms) storage::throw_format_error(asked + " is in the future; " + range);
  if (ends.empty()) storage::throw_format_error(asked + " is before the first record; " + range);
  if (ends.size() == 1 && !is_reached && complete_until < time)
    storage::throw_format_error(asked + " is after the last record, of " + to_iso_text(ends.front().second) +
                                ", so changes in between may be missing; use a later backup, or leave --to out to restore all of this one");
  if (ends.size() == 1) return ends.front().first;
  std::string list;
  for (std::size_t i = 0; i < std::min(ends.size(), candidates_shown); ++i)
    list += (i > 0 ? ", " : "") + std::to_string(ends[i].first) + " (" + to_iso_text(ends[i].second) + ")";
  if (ends.size() > candidates_shown) list += ", and " + std::to_string(ends.size() - candidates_shown) + " more";
  storage::throw_format_error(asked + " occurred " + std::to_string(ends.size()) +
                              " times, because the clock was set back in between; choose the last event to keep by its offset: " + list);
}

std::uint64_t checked_offset(const storage::data_source& from, std::uint64_t offset) {
  // A Unix time in the year 2001, in seconds and in milliseconds. If an invalid offset is at least this large, the operator may have given
  // a time instead of an offset.
  constexpr std::uint64_t epoch_s_from = 1'000'000'000, epoch_ms_from = 1'000'000'000'000;
  const auto last = storage::merged_log(from).end_offset() - 1;
  if (offset >= 1 && offset <= last) return offset;
  const auto asked = "--to " + std::to_string(offset);
  if (last == 0) storage::throw_format_error(asked + ": the journal has no records; leave --to out");
  std::string hint;
  if (offset >= epoch_s_from && offset < 100 * epoch_ms_from) {
    const auto ms = static_cast<std::int64_t>(offset >= epoch_ms_from ? offset : 1000 * offset);
    hint = "; a time is written as " + to_iso_text({ms});
  }
  storage::throw_format_error(asked + " is not an event of this journal: offsets are from 1 to " + std::to_string(last) + hint);
}

// The target may fall in the middle of a transaction: the coordinator's record is at or before the target, and some steps come after it.
// Returns the offsets of those steps. They are kept too, because a transaction is restored whole. A transaction's records are consecutive,
// so it is enough to examine each shard's last record before the target.
std::set<std::uint64_t> steps_beyond(const storage::data_source& from, const type_catalog& types, std::uint64_t target) {
  std::set<std::uint64_t> offsets;
  for (shard_id shard = 0; shard < from.size() && shard < target; ++shard) {
    const auto now = from[shard]->read();
    const auto sequence = (target - shard) / from.size();
    storage::journal_reader log(*now, sequence);
    const auto raw = log.next();
    if (!raw || raw->sequence > sequence || !raw->intact()) continue;
    auto r = std::make_shared<storage::journal_record>(storage::decode_body(raw->sequence, raw->partition, raw->body, types));
    if (r->coordinator) r = read_record(*from[r->coordinator->shard]->read(), r->coordinator->sequence, types);
    for (const auto& participant : r ? r->participant_steps : std::vector<storage::record_ref>())
      if (const auto offset = participant.sequence * from.size() + participant.shard; offset > target && participant.sequence > r->sequence)
        offsets.insert(offset);
  }
  return offsets;
}

void check_empty(const storage::store& to) {
  const auto now = to.read();
  if (being_created(*now) == storage::initialization::restored)
    storage::throw_format_error(
        "the data directory to restore into holds a restore that was not finished; remove it, or choose a new one with --data");
  if (!is_empty(*now))
    storage::throw_format_error("the data directory to restore into is not empty; choose a new or empty one with --data");
}

void check_source(const storage::data_source& from, const system_declaration& system) {
  const auto shards = static_cast<shard_id>(from.size());
  for (shard_id s = 0; s < shards; ++s) {
    const auto now = from[s]->read();
    if (!now->get(storage::table::meta, "format"))
      storage::throw_format_error(with_program_name("there is no crema data to restore from; give the directory that 'crema backup' made"));
    (void)catalog_of_source(*now, system);
    require_shard_position(*now, {s, shards}, "the data to restore from");
  }
}

// Stores the original id in each of the record's notifications (messages to people). A receiver recognizes a duplicate by its id, so a
// restore must not change the id. Returns whether the record has changed.
bool keep_notification_ids(storage::journal_record& r, const storage::timeline_list& timelines) {
  bool changed = false;
  const auto keep = [&](storage::stored_message& m) {
    if (!m.ref.is_call() || m.first_timeline != 0) return;
    m.first_id = m.external_id();
    m.first_timeline = std::stoull(timelines.of(m.first_id.sequence), nullptr, 16);
    changed = true;
  };
  for (auto& m : r.messages) keep(m);
  if (r.dead_lettered) keep(r.dead_lettered->message);
  return changed;
}

// One pass over the records up to the target. It verifies each shard's chain of checksums, and counts the records.
class checked_log {
 public:
  checked_log(const storage::data_source& from, const type_catalog& types, const restore_target& upto, const storage::job_options& job,
              const std::string& progress_label)
      : upto_(upto),
        expected_steps_(upto.sequence ? steps_beyond(from, types, *upto.sequence) : std::set<std::uint64_t>()),
        partitions_(partitions_of(*from.front())),
        checksums_(from.size()),
        log_(from),
        progress_(job, progress_label, upto.sequence ? *upto.sequence + 1 : log_.end_offset()) {}

  std::optional<storage::merged_log::entry> next() {
    auto next = log_.next();
    for (; next && upto_.sequence && log_.offset_of(*next) > *upto_.sequence && expected_steps_.erase(log_.offset_of(*next)) == 0;
         next = log_.next())
      if (expected_steps_.empty()) return std::nullopt;
    if (!next) return std::nullopt;
    const auto& [shard, raw] = *next;
    if (raw.partition >= partitions_) reject_record(log_.offset_of(*next), "belongs to an unknown partition");
    if (!raw.intact() || raw.previous_checksum != checksums_[shard])
      reject_record(log_.offset_of(*next), "is damaged or does not follow the one before it");
    checksums_[shard] = raw.checksum;
    progress_.reach(log_.offset_of(*next));
    return next;
  }

  std::uint64_t last_checksum(shard_id shard) const { return checksums_[shard]; }

  void count(const storage::journal_record& r, shard_id shard) {
    ++report_.records;
    ++records_of_[r.subject.context];
    report_.last_offset = (r.sequence + r.width() - 1) * checksums_.size() + shard;
    report_.last_time = r.at;
  }

  restore_report report(const system_declaration& system) {
    for (const auto& [context, records] : records_of_) report_.records_of[storage::context_name(system, context)] = records;
    return report_;
  }

 private:
  const restore_target& upto_;
  // The offsets from steps_beyond() that have not been read yet.
  std::set<std::uint64_t> expected_steps_;
  const std::uint16_t partitions_;
  std::vector<std::uint64_t> checksums_;  // the checksum of each shard's last record
  storage::merged_log log_;
  storage::progress_meter progress_;
  std::map<std::uint16_t, std::uint64_t> records_of_;
  restore_report report_;
};

// Brings all shards to the same sequence by appending empty records. No new record can then precede a restored record in the merged order.
void pad_to_common_sequence(std::deque<replay>& shards, timestamp at) {
  storage::journal_record last;
  last.at = at;
  for (const auto& s : shards) last.sequence = std::max(last.sequence, s.end() - 1);
  for (auto& s : shards)
    if (s.end() <= last.sequence) s.handle({std::make_shared<storage::journal_record>(last)});
  for (const auto& s : shards) assert_that(s.end() == last.sequence + 1, "restored shards end at the same sequence");
}

std::uint64_t highest_number(const storage::data_source& from, std::string_view key) {
  std::uint64_t highest = 0;
  for (const auto* const s : from) highest = std::max(highest, read_number(*s->read(), storage::table::meta, key).value_or(0));
  return highest;
}

struct omitted_events {
  std::uint64_t count = 0;
  std::int64_t earliest_ms = std::numeric_limits<std::int64_t>::max();
};

// Counts the events that the restore leaves out, because they come after the point at which the shards are consistent.
omitted_events events_after_cut(const storage::data_source& from, const type_catalog& types) {
  const storage::merged_log log(from);
  omitted_events events;
  for (shard_id s = 0; s < from.size(); ++s) {
    const auto now = from[s]->read();
    const auto end = log.end_of(s);
    if (next_sequence(*now) == end) continue;
    storage::journal_follower(types, end).scan(*now, [&](const storage::raw_record& raw) {
      if (const auto head = raw.intact() ? storage::decode_head(raw.sequence, raw.body, types) : record_head{}; head.events > 0)
        events = {events.count + head.events, std::min(events.earliest_ms, head.at.ms)};
      return true;
    });
  }
  return events;
}

storage::data_source checked_and_cut(storage::data_source from, const system_declaration& system) {
  check_source(from, system);
  if (from.cut.ends.empty()) from.cut = choose_cut(from, system);
  return from;
}

// Does all the work of a restore except for writing the records, so that a dry run produces the same report as a real restore.
class conversion {
 public:
  /// Receives each record, with its new shard.
  using writer = std::function<void(storage::batched_record)>;

  conversion(const storage::data_source& from, const system_declaration& system, const restore_target& upto, shard_id shards,
             const storage::job_options& job)
      : from_(checked_and_cut(from, system)), system_(system), upto_(upto), job_(job) {
    assert_that(!upto.time, "a time is resolved to an offset before it limits a restore");
    const auto is_rearranged = [&](const storage::store* s) {
      const auto now = s->read();
      return has_placement_changed(*now, system) || has_split_changed(*now, system);
    };
    change_ = {static_cast<shard_id>(from.size()), shards, std::ranges::any_of(from, is_rearranged)};
    groups_ = std::make_unique<group_offsets>(*from.front()->read(), system, change_);
    for (const auto* const s : from) {
      groups_->add_shard(*s->read(), from_.cut.ends.at(timelines_.size()));
      timelines_.emplace_back(*s);
    }
  }

  /// Passes each record to `write`. Call this only once. `progress_label` names the last pass in progress reports.
  restore_report run(const std::string& progress_label, const writer& write) {
    const auto emit_record = [&](storage::batched_record one) {
      const auto& r = *one.record;
      const auto shard = one.shard;
      assert_that(shard < change_.after, "each restored record belongs to a shard of the new data");
      groups_->add_new_record(r, shard);
      dead_letters_ = dead_letters_ + (r.dead_lettered ? 1 : 0) - r.dead_letters_removed.size();
      write(std::move(one));
    };
    if (change_.moves()) {
      const auto read_all = [&](const record_consumer& handle, bool is_last) {
        read(is_last ? progress_label : reading_label, is_last,
             [&](const storage::batched_record& one) { handle(std::move(*one.record), one.shard); });
      };
      shard_map_ = redistribute(system_, change_, partitions_of(*from_.front()), read_all, [&](storage::journal_record r, shard_id shard) {
        emit_record({std::make_shared<storage::journal_record>(std::move(r)), {}, shard});
      });
    } else {
      read(progress_label, true, emit_record);
    }
    complete_report();
    if (highest_number(from_, storage::idempotency_horizon_key()) > 0)
      report_.not_kept.emplace_back("the age of idempotency keys: expired ones are valid again for runtime.idempotencyHours");
    return report_;
  }

  /// Used instead of run() if the records are copied unchanged. It verifies and counts the records, and decodes only their heads.
  restore_report check(const std::string& progress_label) {
    checked_log log(from_, types_, upto_, job_, progress_label);
    for (storage::journal_record r; const auto next = log.next();) {
      const auto head = storage::decode_head(next->raw.sequence, next->raw.body, types_);
      r.sequence = head.sequence;
      r.at = head.at;
      r.subject.context = head.context;
      r.subject.id = head.id;
      r.events.resize(head.events);
      log.count(r, next->shard);
      groups_->add_old_record(r, next->shard);
      groups_->add_new_record(r, next->shard);
    }
    for (shard_id s = 0; s < from_.size(); ++s)
      if (log.last_checksum(s) != read_chain_end(*from_[s]->read()).checksum)
        reject_record(log.report(system_).last_offset + 1, "is missing at the end of the journal");
    report_ = log.report(system_);
    complete_report();
    return report_;
  }

  /// Call this after run() or check(). It writes the data that cannot be derived from the records: the shard map, the id counters (so that
  /// no id is allocated twice), the stopped contexts, the offsets of consumer groups, the progress of schedules, the open items, and the
  /// restore mark.
  void write_metadata(storage::store& to, shard_id shard, timestamp now) const {
    const auto tx = to.write();
    if (change_.moves())
      storage::shard_map::write(*tx, shard_map_, shard, system_);
    else
      storage::shard_map::copy(*from_[shard]->read(), types_, *tx, system_);
    for (const auto& c : system_.contexts) {
      const auto key = storage::counter_key(c.id);
      const auto own = read_number(*tx, storage::table::meta, key).value_or(0);
      const auto old = read_number(*tx, storage::table::meta, storage::allocated_before_key(c.id)).value_or(0);
      const auto named = from_.cut.last_ids.contains(c.index) ? from_.cut.last_ids.at(c.index) : 0;
      if (const auto allocated = std::max({old, named, change_.moves() ? highest_number(from_, key) : 0}); allocated > own)
        tx->put(storage::table::meta, key, storage::number_key(allocated));
    }
    for (const auto& context : report_.stopped) tx->put(storage::table::meta, storage::stopped_key(system_.context_named(context)), "1");
    if (shard == 0) groups_->write(*tx);
    keep_schedule_marks(*tx, shard);
    keep_losses(*tx, shard);
    record_restore(*tx, {{std::max(now.ms, report_.last_time.ms + 1)}, report_.last_time});
    tx->commit();
  }

  static constexpr const char* reading_label = "reading the journal";

 private:
  // Copies the stored progress of each schedule. The journal shows only the due times at which a schedule sent a command. It does not show
  // when the schedule began, or when it was last due without a command.
  void keep_schedule_marks(storage::write_transaction& tx, shard_id shard) const {
    for (const auto& schedule : system_.schedules) {
      if (!fires_in(system_, schedule, {shard, change_.after})) continue;
      const auto secret_key = storage::schedule_secret_key(schedule.name);
      for (const auto* const s : from_)
        if (const auto now = s->read(); const auto secret = now->get(storage::table::meta, secret_key))
          tx.put(storage::table::meta, secret_key, *secret);
      std::optional<storage::schedule_mark> before;
      for (std::size_t s = 0; !before && s < from_.size(); ++s) before = read_schedule_mark(*from_[s]->read(), schedule.name);
      const auto sent = read_schedule_mark(tx, schedule.name);
      if (!before || (sent && before->was_sent)) continue;
      auto at = timestamp{before->at.ms - (before->was_sent ? 1 : 0)};
      if (upto_.sequence) at = std::min(at, report_.last_time);
      if (!sent || sent->at < at) tx.put(storage::table::meta, storage::schedule_key(schedule.name), storage::schedule_mark{at}.encode());
    }
  }

  void keep_losses(storage::write_transaction& tx, shard_id shard) const {
    constexpr timestamp end_of_time{std::numeric_limits<std::int64_t>::max()};
    for (shard_id old = 0; old < from_.size(); ++old)
      for (const auto& entry : losses_until(*from_[old]->read(), upto_.sequence ? report_.last_time : end_of_time))
        restore_loss_entry(tx, entry, old, {shard, change_.after}, change_.moves(), system_);
    for (const auto& found : from_.cut.inconsistencies)
      if (!upto_.sequence || found.offset <= *upto_.sequence)
        for (const auto& entry : found.open_items)
          restore_loss_entry(tx, entry, found.lost_by, {shard, change_.after}, change_.moves(), system_);
  }

  void complete_report() {
    for (const auto& c : system_.contexts)
      if (std::ranges::any_of(
              from_, [&](const storage::store* s) { return s->read()->get(storage::table::meta, storage::stopped_key(c)).has_value(); }))
        report_.stopped.push_back(c.name);
    for (const auto& c : system_.contexts)
      if (c.service) report_.paused.push_back(c.name);
    for (const auto& found : from_.cut.inconsistencies)
      if (!upto_.sequence || found.offset <= *upto_.sequence) report_.inconsistent.push_back(found.text);
    list_lost_events();
    list_other_losses();
  }

  restore_report walk(const std::string& progress_label, const writer& visit) const {
    checked_log log(from_, types_, upto_, job_, progress_label);
    const auto next = [&] { return log.next(); };
    decode_records(types_, job_, next, [&](const std::shared_ptr<storage::record_batch>& batch) {
      for (auto& one : *batch) {
        log.count(*one.decoded(), one.shard);
        visit(std::move(one));
      }
    });
    return log.report(system_);
  }

  // Whether the receiving shard's restored data may lack a message or commit decision that the sender's record `by` marks as delivered. If
  // so, the restore removes that mark, so that the message or decision is sent again. That is safe, because a receiver discards duplicates.
  bool may_be_lost(const storage::outbox_ref& consumed, const storage::journal_record& by) const {
    if (consumed.is_open_record()) return by.skips() && by.sequence >= std::ranges::min(from_.cut.ends);
    const auto to = destination_shard(consumed.where);
    return to && by.sequence >= from_.cut.ends.at(*to) && consumed.id.sequence != by.sequence;
  }

  void read(const std::string& progress_label, bool is_last, const writer& handle) {
    report_ = walk(progress_label, [&](storage::batched_record one) {
      auto& r = *one.record;
      if (is_last) groups_->add_old_record(r, one.shard);
      if (std::erase_if(r.consumed, [&](const storage::outbox_ref& c) { return may_be_lost(c, r); }) > 0) one.body.clear();
      if (keep_notification_ids(r, timelines_[one.shard])) one.body.clear();
      handle(std::move(one));
    });
  }

  // Reports the events that are not kept. The journal after a target is not read, because it may be damaged.
  void list_lost_events() {
    if (upto_.sequence) {
      std::uint64_t last = 0;
      for (std::size_t s = 0; s < from_.size(); ++s) last = std::max(last, (next_sequence(*from_[s]->read()) - 1) * from_.size() + s);
      if (last > report_.last_offset)
        report_.not_kept.push_back("the events after offset " + std::to_string(report_.last_offset) + " (--to)");
    } else if (const auto events = events_after_cut(from_, types_).count; events > 0) {
      report_.not_kept.push_back(std::to_string(events) +
                                 " events that were recorded after the last moment at which the shards' copies are consistent");
    }
  }

  void list_other_losses() {
    auto& all = report_.not_kept;
    all.emplace_back("the timeline: members of groups join again, and a reader that keeps its own position must start over");
    for (auto& what : groups_->not_kept()) all.push_back(std::move(what));
    if (!change_.moves()) return;
    for (const auto& v : system_.views)
      if (highest_number(from_, storage::view_counter_key(v.resource.id.id)) > 0)
        all.push_back("the ids of the rows of /" + v.resource.collection);
    if (dead_letters_ > 0 && (change_.before > 1 || change_.keys_change)) all.emplace_back("the ids of the dead letters");
    if (change_.before > 1) all.emplace_back("the order of existing rows: lists may show them by id instead of by time");
  }

  const storage::data_source from_;
  const system_declaration& system_;
  const restore_target& upto_;
  const storage::job_options& job_;
  const type_catalog types_ = system_.catalog();
  shard_change change_;
  std::unique_ptr<group_offsets> groups_;
  std::vector<storage::timeline_list> timelines_;  // by shard
  storage::restored_placement shard_map_;
  std::size_t dead_letters_ = 0;
  restore_report report_;
};

// Whether the backups of the shards are consistent with each other. Each shard must have every record that another shard has read from it,
// and every message that another shard has marked as delivered to it. Only the records after the end of the shortest journal need checking,
// because a record's sequence is never lower than that of a record on which it depends.
bool shards_agree(const storage::data_source& from, const system_declaration& system) {
  const auto types = system.catalog();
  std::vector<std::unique_ptr<storage::snapshot>> now;
  std::vector<std::uint64_t> ends;
  for (const auto* const s : from) ends.push_back(next_sequence(*now.emplace_back(s->read())));
  if (ends != from.cut.ends || !from.cut.inconsistencies.empty()) return false;
  const auto common = std::ranges::min(ends);
  if (common == std::ranges::max(ends)) return true;
  for (const auto& s : now) {
    // A transaction is unfinished in this shard's copy, but another shard's copy may already treat it as finished.
    if (!read_open_records(*s, types).empty()) return false;
    const auto invariants = storage::stored_invariants::read(*s, system);
    for (shard_id peer = 0; invariants && peer < invariants->peers.size(); ++peer)
      if (invariants->peers[peer].position > ends[peer]) return false;
  }
  for (const auto& view : system.views) {
    if (!view.is_global()) continue;
    storage::global_view rows(view, *from[view.first_shard(static_cast<shard_id>(from.size()))], types, 0);
    for (shard_id shard = 0; shard < from.size(); ++shard)
      if (rows.sources().position(shard) > ends[shard]) return false;
  }
  for (storage::merged_log log(from, common); const auto next = log.next();) {
    if (!next->raw.intact()) return false;
    for (const auto& sent : storage::decode_body(next->raw.sequence, next->raw.partition, next->raw.body, types).consumed)
      if (const auto to = sent.is_open_record() ? std::nullopt : destination_shard(sent.where);
          to && read_arrivals(*now.at(*to), next->shard, types.contexts[sent.where.context]) < sent.id)
        return false;
  }
  return true;
}

// Throws needs_replay if a replay would produce different data than a copy.
void require_nothing_to_change(const storage::data_source& from, const system_declaration& system) {
  for (const auto* const s : from) {
    const auto now = s->read();
    if (!is_backup(*now)) throw needs_replay("this is a node's data directory, not a backup");
    if (has_split_changed(*now, system)) throw needs_replay("the split into microservices changes");
    if (!is_shared_shard(system, read_shard_position(*now)) && stored_digest(*now) != storage::declaration_digest(system))
      throw needs_replay("the backup is from another version of the system");
    if (being_created(*now) || !unfinished_builds(*now).empty()) throw needs_replay("a view or an index was being built");
  }
  if (!shards_agree(checked_and_cut(from, system), system)) throw needs_replay("the shards were copied at different moments");
}

// Reads every value outside the journal, because reading a value verifies its checksum.
void check_values_outside_journal(const storage::data_source& from) {
  for (const auto* const s : from) {
    const auto now = s->read();
    (void)now->count(storage::table::index);  // reads each block without unpacking it
    for (std::size_t i = 0; i < storage::table_count; ++i)
      if (const auto t = static_cast<storage::table>(i); t != storage::table::journal && t != storage::table::index)
        for (const auto at = now->open(t); at->next();) (void)at->value();
  }
}

// Runs `step`, and turns damage into needs_replay. A replay reads little besides the journal, so it may still succeed. If the parts that it
// needs are damaged, the replay reports that.
void replay_if_damaged(const std::function<void()>& step) try { step(); } catch (const storage::storage_error& e) {
  if (e.code() != storage::storage_errc::corrupt && e.code() != storage::storage_errc::format) throw;
  const std::string what = e.what();
  // Cuts off the error's advice to restore a backup.
  throw needs_replay("the backup is damaged: " + what.substr(0, what.find(';')));
}

// Starts a new timeline in the copied data. Also erases the entries of the table `meta` that a restore by replay would not produce, or that
// the restore writes again later.
void begin_restored_timeline(storage::store& copy, std::uint64_t timeline) {
  const auto tx = copy.write();
  begin_timeline(*tx, timeline);
  for (const auto prefix : std::initializer_list<std::string_view>{storage::constraint_keys_prefix, storage::feed_notes_prefix,
                                                                   "paused:", "reference/", "restored"}) {
    const auto at = tx->open(storage::table::meta);
    for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
      tx->erase(storage::table::meta, std::string(at->key()));
  }
  tx->commit();
}

}  // namespace

restore_target resolve_target(const storage::data_source& from, const system_declaration& system, const restore_target& target,
                              timestamp now, timestamp complete_until) {
  if (!target.sequence && !target.time) return {};
  for (const auto* const s : from) (void)catalog_of_source(*s->read(), system);
  if (target.sequence) return {checked_offset(from, *target.sequence), {}};
  return {end_by_time(from, system, *target.time, now, complete_until), {}};
}

timestamp restorable_until(const storage::data_source& from, const system_declaration& system, timestamp copied_until) {
  check_source(from, system);
  return std::min(copied_until, timestamp{events_after_cut(from, system.catalog()).earliest_ms - 1});
}

restore_report plan_restore(const storage::data_source& from, const system_declaration& system, const restore_target& resolved,
                            const storage::job_options& job, shard_id shards) {
  conversion records(from, system, resolved, shards == 0 ? static_cast<shard_id>(from.size()) : shards, job);
  return records.run(conversion::reading_label, [](const storage::batched_record&) {});
}

restore_report restore(const storage::data_source& from, const storage::data_target& to, const system_declaration& system,
                       std::uint64_t new_timeline, const restore_target& resolved, const storage::job_options& job, timestamp now,
                       std::uint64_t generation) {
  for (const auto* const s : to) check_empty(*s);
  conversion records(from, system, resolved, static_cast<shard_id>(to.size()), job);
  const auto partitions = partitions_of(*from.front());
  const auto shards = static_cast<shard_id>(to.size());
  for (shard_id s = 0; s < shards; ++s) prepare_to_restore(*to[s], system, partitions, new_timeline + s, {s, shards});

  std::deque<replay> into;
  for (auto* const s : to) {
    inherit_ancestors(*s, *from.front()->read());
    inherit_creation_times(*s, *from.front()->read());
    store_fixed_settings(*s, read_fixed_settings(*from.front()->read()));
    into.emplace_back(*s, system, job);
  }
  auto report = records.run("replaying", [&](storage::batched_record r) {
    auto& shard = into[r.shard];
    shard.handle(std::move(r));
  });
  pad_to_common_sequence(into, report.last_time);
  std::optional<std::string> view_failure;
  for (auto& shard : into)
    if (auto failure = shard.finish()) view_failure = std::move(failure);
  for (shard_id s = 0; s < shards; ++s) records.write_metadata(*to[s], s, now);
  // With several shards, each shard needs the complete shard map and a copy of the other shards' reference data. A single shard already has
  // everything.
  if (shards > 1) {
    storage::shard_map::write_list(to, system);
    copy_reference_parts(to, system);
  }
  introduce_restored_shards(to, system, generation != 0 ? generation : new_timeline);
  for (auto* const s : to) end_initialization(*s);
  if (view_failure) throw restored_without_view(*view_failure, std::move(report));
  return report;
}

std::uint64_t generation_of_automatic_restore(const storage::data_source& from) {
  std::string facts;
  for (const auto* const s : from) facts += timeline_of(*s);
  for (const auto end : from.cut.ends) facts += storage::number_key(end);
  return storage::checksum(facts, 0) | 1U;
}

restore_report restore_by_copy(const storage::data_source& from, const std::vector<std::filesystem::path>& backup,
                               const std::vector<std::filesystem::path>& to, const storage::node_store_options& options,
                               const system_declaration& system, std::uint64_t new_timeline, const storage::job_options& job, timestamp now,
                               std::uint64_t generation) {
  check_source(from, system);
  replay_if_damaged([&] { require_nothing_to_change(from, system); });
  const restore_target everything;
  conversion records(from, system, everything, static_cast<shard_id>(from.size()), job);
  backup_copy files(to, options, job);
  storage::pipeline_stage values(job);
  replay_if_damaged([&] {
    values.post([&] { check_values_outside_journal(from); });
    files.start(backup);
  });
  auto report = records.check("checking the backup");
  replay_if_damaged([&] {
    values.wait();
    files.wait(job);
  });
  const auto copies = files.finish();
  for (shard_id s = 0; s < copies.size(); ++s) {
    begin_restored_timeline(*copies[s], new_timeline + s);
    records.write_metadata(*copies[s], s, now);
  }
  if (copies.size() > 1) copy_reference_parts(storage::data_target(copies), system);
  introduce_restored_shards(storage::data_target(copies), system, generation != 0 ? generation : new_timeline);
  for (const auto& s : copies) end_initialization(*s);
  return report;
}

std::string to_text(const restore_report& report) {
  std::string out = std::to_string(report.records) + " records";
  if (report.records > 0) out += "; the last event kept is " + std::to_string(report.last_offset) + ", of " + to_iso_text(report.last_time);
  out += "\n";
  for (const auto& [context, records] : report.records_of) out += storage::count_line(records, "of " + context);
  for (const auto& context : report.stopped)
    out.append("stays stopped: ").append(context).append(with_program_name("; see: crema context start\n"));
  for (const auto& service : report.paused)
    out.append("calls are paused: ")
        .append(service)
        .append(with_program_name(
            ", if the settings use this service, until its data is reconciled; to resume earlier, see: crema calls resume\n"));
  for (const auto& what : report.not_kept) out += "not kept: " + what + "\n";
  for (const auto& what : report.inconsistent) out += "inconsistent: " + what + "\n";
  if (!report.inconsistent.empty()) out += storage::describe_open_items() + "\n";
  return out;
}

}  // namespace crema::recovery
