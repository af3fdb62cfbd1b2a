// `crema verify`. One pass through the journal feeds all checks. The checks of rows, views and indexes (verify_*.cpp) run on separate
// threads. This file also formats the report as text and as JSON.
#include <algorithm>
#include <array>
#include <bit>
#include <boost/unordered/unordered_flat_set.hpp>
#include <chrono>
#include <deque>
#include <map>
#include <set>

#include "core/base/text/program_name.hpp"
#include "core/encoding/codec.hpp"
#include "core/encoding/json.hpp"
#include "core/reports/invariant_sums.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/open_records.hpp"
#include "storage/layout/schedule_marks.hpp"
#include "storage/maintenance/count_line.hpp"
#include "storage/maintenance/pipeline_stage.hpp"
#include "storage/maintenance/progress_meter.hpp"
#include "storage/maintenance/record_batch.hpp"
#include "storage/maintenance/verify_constraints.hpp"
#include "storage/maintenance/verify_parts.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/open_items.hpp"
#include "storage/tables/projection.hpp"
#include "storage/tables/stored_invariants.hpp"

namespace crema::storage {

namespace {

// Checks each record's checksum, and that each record names the checksum of the previous record.
class chain_check {
 public:
  explicit chain_check(const verify_context& in) : in_(in) {}

  void handle(const raw_record& r) {
    ++in_.report.records;
    if (r.partition >= in_.partitions) in_.fault(place_of(r) + " belongs to an unknown partition.");
    if (!r.intact())
      in_.fault(place_of(r) + " does not match its checksum.");
    else if (r.previous_checksum != end_.checksum)
      in_.fault(place_of(r) + " does not follow the record before it: a record is missing or was replaced.");
    end_ = {r.sequence, r.checksum};
  }

  void finish() const {
    in_.guarded([&] {
      const auto noted = read_chain_end(in_.now);
      if (noted.sequence != end_.sequence || noted.checksum != end_.checksum)
        in_.fault("The journal should end with record " + std::to_string(noted.sequence) + ", but its last one is " +
                  std::to_string(end_.sequence) + ".");
    });
  }

 private:
  const verify_context& in_;
  chain_end end_;
};

// Detects a clock that was set back: either the earlier records are dated too late, or the later ones too early.
class clock_check {
 public:
  explicit clock_check(const verify_context& in) : in_(in) {}

  void handle(const journal_record& r) {
    constexpr std::int64_t minute_ms = 60'000;  // a step back of less than a minute is not reported
    if (!rises_.empty() && rises_.back().ms > r.at.ms + minute_ms) {
      const auto wrong =
          std::upper_bound(rises_.begin(), rises_.end(), r.at.ms + minute_ms, [](auto ms, const rise& x) { return ms < x.ms; });
      if (in_.report.notes.size() < verify_report::notes_max)
        in_.report.notes.push_back("The clock was set back from " + to_iso_text({rises_.back().ms}) + " to " + to_iso_text(r.at) +
                                   ": the events from " + std::to_string(wrong->sequence) + " to " + std::to_string(last_) +
                                   " are dated too late, or those from " + std::to_string(r.sequence) + " on too early.");
      rises_.erase(wrong, rises_.end());
    }
    if (rises_.empty() || r.at.ms >= rises_.back().ms + minute_ms) rises_.push_back({r.sequence, r.at.ms});
    last_ = r.sequence + r.width() - 1;
  }

 private:
  struct rise {
    std::uint64_t sequence = 0;
    std::int64_t ms = 0;
  };
  const verify_context& in_;
  // The first record of each minute of the journal, in order of time. When the clock goes back, the entries after the new time are removed.
  std::vector<rise> rises_;
  std::uint64_t last_ = 0;
};

std::string name_of(const message_id& id) { return std::to_string(id.sequence) + "-" + std::to_string(id.index); }
std::string name_of(const outbox_ref& r) {
  return r.is_open_record() ? "record " + std::to_string(r.id.sequence) : "message " + name_of(r.id);
}

// Whether an entry of the outbox or the timers matches its journal record. The entry's first byte says whether it is a message, or stands
// for an unfinished intent or commit decision. A message is decoded and encoded again before the comparison, so that an equal message in an
// older encoding still matches.
bool is_as_recorded(const verify_context& in, const message_id& id, std::string_view entry) {
  const auto r = read_record(in.now, id.sequence, in.types);
  if (!r) return false;
  wire::reader bytes(entry);
  if (bytes.byte() != 0) {
    wire::writer expected;
    encode_open_entry(*r, expected);
    return id.index == 0 && r->is_open() && entry == expected.view();
  }
  std::string stored, recorded;
  encode_message(decode_message(bytes, in.types), stored, in.types);
  if (id.index > 0 && id.index <= r->messages.size()) encode_message(r->messages[id.index - 1], recorded, in.types);
  return stored == recorded;
}

// Compares a table with the sorted `expected` entries. It calls `same` for an entry that is in both, `missing` for an expected entry that
// is not stored, and `unexpected` for a stored key that is not expected. `key_of` returns the key of an expected entry.
template <class Map, class KeyOf, class Same, class Missing, class Unexpected>
void compare_table(const verify_context& in, table t, const Map& expected, KeyOf key_of, Same same, Missing missing,
                   Unexpected unexpected) {
  const auto c = in.now.open(t);
  bool there = c->seek({});
  for (const auto& e : expected) {
    const auto key = key_of(e);
    for (; there && c->key() < key; there = c->next()) unexpected(c->key());
    if (there && c->key() == key) {
      in.guarded([&] { same(e, c->value()); });
      there = c->next();
    } else {
      missing(e);
    }
  }
  for (; there; there = c->next()) unexpected(c->key());
}

// Checks the order of the records, and the state that they leave behind: messages, timers, dead letters and id counters.
class log_check {
 public:
  explicit log_check(const verify_context& in) : in_(in), place_(read_shard_position(in.now)) {}

  void handle(const journal_record& r) {
    if (r.sequence != next_ && !(r.sequence > next_ && (place_.shards > 1 || r.skips())))
      in_.fault(place_of(r) + (r.sequence > next_ ? " comes after a gap: record " + std::to_string(next_) + " is missing."
                                                  : " begins within the record before it."));
    next_ = std::max(next_, r.sequence + r.width());
    for (const auto* a : {r.proves_id() ? &r.subject : &r.correlation, &r.correlation})
      highest_[a->context] = std::max(highest_[a->context], a->id);
    put(r);
    consume(r);
  }

  void finish() {
    in_.guarded([&] { check_end(); });
    in_.guarded([&] { compare_outbox(); });
    in_.guarded([&] { compare_timers(); });
    in_.guarded([&] { compare_dead_letters(); });
    in_.guarded([&] { check_counters(); });
    in_.guarded([&] { check_arrivals(); });
    in_.guarded([&] { check_schedules(); });
    in_.report.outbox_entries = in_.now.count(table::outbox);
    in_.report.timers = in_.now.count(table::timers);
    in_.report.dead_letters = in_.now.count(table::deadletters);
  }

 private:
  void put(const journal_record& r) {
    for (const auto& m : r.messages) {
      if (m.due_ms > 0)
        timers_.insert({m.due_ms, m.ref.id});
      else
        outbox_.insert(m.ref);
    }
    if (r.arrived_from && !r.messages.empty()) {
      auto& last = arrived_[{*r.arrived_from, r.subject.context}];
      if (r.messages.front().first_id <= last)
        in_.fault(place_of(r) + " consumes a message from shard " + std::to_string(*r.arrived_from) + " that was already consumed.");
      last = r.messages.back().first_id;
    }
    if (r.scheduled) last_due_[r.scheduled->name] = r.scheduled->due;
    if (r.is_open()) outbox_.insert(r.open_ref());
    check_transaction(r);
    if (r.dead_lettered) dead_letters_.insert(r.sequence);
  }

  void check_transaction(const journal_record& r) {
    expected_steps_.erase(r.sequence);
    for (const auto& participant : r.participant_steps)
      if (participant.shard == place_.shard) expected_steps_.emplace(participant.sequence, r.sequence);
  }

  void consume(const journal_record& r) {
    for (const auto& ref : r.consumed)
      if (outbox_.erase(ref) == 0)
        in_.fault(place_of(r) + " completes " + name_of(ref) + ", which was not outstanding: it was already completed, or never sent.");
    for (const auto& [due, id] : r.fired)
      if (timers_.erase({due, id}) == 0) in_.fault(place_of(r) + " fires timer " + name_of(id) + ", which was not set.");
    for (const auto& [due, ref] : r.cancelled)
      if (due > 0 ? timers_.erase({due, ref.id}) == 0 : outbox_.erase(ref) == 0)
        in_.fault(place_of(r) + " cancels timer " + name_of(ref.id) + ", which was not pending.");
    for (const auto id : r.dead_letters_removed)
      if (dead_letters_.erase(id) == 0) in_.fault(place_of(r) + " removes dead letter " + std::to_string(id) + ", which did not exist.");
  }

  void check_end() const {
    for (const auto& [participant, coordinator] : expected_steps_)
      in_.fault("The transaction of record " + std::to_string(coordinator) + " lacks its step at offset " + std::to_string(participant) +
                ".");
    const auto end = next_sequence(in_.now);
    if (end != next_)
      in_.fault("The next sequence should be " + std::to_string(end) + ", but the journal ends before " + std::to_string(next_) + ".");
  }

  void compare_outbox() const {
    std::map<std::string, outbox_ref> by_key;
    for (const auto& ref : outbox_) {
      const auto open = ref.is_open_record() ? read_record(in_.now, ref.id.sequence, in_.types) : nullptr;
      by_key.emplace(open ? open_key(*open, in_.types) : outbox_key(ref, in_.types), ref);
    }
    compare_table(
        in_, table::outbox, by_key, [](const auto& e) { return e.first; },
        [&](const auto& e, std::string_view stored) {
          if (!is_as_recorded(in_, e.second.id, stored))
            in_.fault("The outbox entry for " + name_of(e.second) + " differs from the journal.");
        },
        [&](const auto& e) { in_.fault("The outbox lacks " + name_of(e.second) + ", which is still outstanding."); },
        [&](std::string_view key) {
          in_.fault("The outbox holds " + name_of(parse_outbox_key(key, in_.types)) + ", which is not outstanding in the journal.");
        });
  }

  void compare_timers() const {
    compare_table(
        in_, table::timers, timers_, [](const auto& e) { return timer_key(e.first, e.second); },
        [&](const auto& e, std::string_view stored) {
          if (!is_as_recorded(in_, e.second, stored)) in_.fault("The stored timer " + name_of(e.second) + " differs from the journal.");
        },
        [&](const auto& e) { in_.fault("The table of timers lacks timer " + name_of(e.second) + ", which has not fired."); },
        [&](std::string_view key) {
          in_.fault("The table of timers has a timer from record " + std::to_string(key.size() == 20 ? tail_number(key.substr(8, 8)) : 0) +
                    ", which is not pending in the journal.");
        });
  }

  void compare_dead_letters() const {
    compare_table(
        in_, table::deadletters, dead_letters_, [](const auto& e) { return number_key(e); },
        [&](const auto& e, std::string_view stored) {
          const auto r = read_record(in_.now, e, in_.types);
          if (!r || !r->dead_lettered ||
              encode_dead_letter(decode_dead_letter(stored, in_.types), in_.types) != encode_dead_letter(*r->dead_lettered, in_.types))
            in_.fault("Dead letter " + std::to_string(e) + " differs from the journal.");
        },
        [&](const auto& e) { in_.fault("Dead letter " + std::to_string(e) + " is missing."); },
        [&](std::string_view key) { in_.fault("Dead letter " + std::to_string(tail_number(key)) + " is not in the journal."); });
  }

  void check_counters() const {
    for (const auto& [context, highest] : highest_) {
      const auto allocated = read_number(in_.now, table::meta, counter_key(in_.types.contexts[context])).value_or(0);
      if (allocated < highest)
        in_.fault("The id counter for " + in_.name_of(context, highest) + " is at " + std::to_string(allocated) +
                  ": that id would be allocated again.");
    }
  }

  void check_arrivals() const {
    for (const auto& [route, last] : arrived_)
      if (read_arrivals(in_.now, route.first, in_.types.contexts[route.second]) != last)
        in_.fault("The stored position of messages from shard " + std::to_string(route.first) +
                  " differs from the journal: a message would be consumed twice, or not at all.");
  }

  void check_schedules() const {
    for (const auto& [name, due] : last_due_)
      if (const auto mark = read_schedule_mark(in_.now, name); !mark || (mark->was_sent && mark->at != due))
        in_.fault("The schedule '" + name + "' differs from the journal: a due time would fire twice, or not at all.");
  }

  const verify_context& in_;
  // The shard's number and the number of shards. The check needs the latter, because with several shards the sequences may have gaps.
  const shard_position place_;
  // The messages, timers and dead letters that are outstanding according to the records so far.
  boost::unordered_flat_set<outbox_ref> outbox_;
  std::set<std::pair<std::int64_t, message_id>> timers_;  // due time and message id
  std::set<std::uint64_t> dead_letters_;
  std::map<std::uint16_t, std::uint64_t> highest_;  // the highest id seen, by context
  // The last message that arrived, by sending shard and context.
  std::map<std::pair<shard_id, std::uint16_t>, message_id> arrived_;
  // The participant records that a coordinator's record has listed, and that have not been read yet. Maps the sequence of each to the
  // sequence of the coordinator's record.
  std::map<std::uint64_t, std::uint64_t> expected_steps_;
  std::map<std::string, timestamp> last_due_;  // by schedule
  std::uint64_t next_ = 1;
};

// Whether the invariant compares the system with an external service: both of its sides are in one context, which receives the results of
// calls. A violation of such an invariant is a fact about the outside world, and not damage.
bool compares_with_service(const system_declaration& system, const invariant_declaration& invariant) {
  const auto& context = system.contexts[invariant.context];
  const auto is_own = [&](const invariant_entry& e) { return context.evolver_of(*e.event) != nullptr; };
  const auto ends_here = [&](const call_declaration& c) {
    return c.unknown_type != nullptr && context.handler_of(*c.unknown_type) != nullptr;
  };
  const auto is_called = [&](const context_declaration& c) { return c.service && std::ranges::any_of(c.service->calls, ends_here); };
  return std::ranges::all_of(invariant.entries, is_own) && std::ranges::any_of(system.contexts, is_called);
}

// Checks the invariants, which are pairs of sums that must be equal once all messages are delivered. It checks that the sums which the node
// has stored match the journal. It also checks that the two sums of each invariant are equal, unless messages are still in flight or have
// become dead letters.
class invariants_check {
 public:
  explicit invariants_check(const verify_context& in) : in_(in), sums_(in.system, ids_max) {
    in_.guarded([&] {
      load_accepted_differences(in_.now, in_.system, sums_);
      if (const auto stored = stored_invariants::read(in_.now, in_.system)) {
        stored_ = stored->sums;
        stored_up_to_ = stored->position;
      }
    });
  }

  void handle(const journal_record& r) {
    if (stored_up_to_ != 0 && r.sequence >= stored_up_to_) compare_stored();
    has_dead_letter_ = has_dead_letter_ || r.dead_lettered;
    for (const auto& e : r.events) sums_.count(e, r.subject.id, r.at);
  }

  // Call this after all other checks. If they have found damage, a violated invariant proves nothing, and is not reported.
  void finish() {
    if (stored_up_to_ != 0) compare_stored();
    in_.report.has_open_items = has_open_items(in_.now);
    if (in_.report.has_open_items) {
      if (in_.report.clean()) in_.report.advice = "start the nodes and settle the open items; see docs/how-to/recover-a-shard.md";
      in_.fault(describe_open_items());
    }
    if (!in_.report.clean() || has_dead_letter_ || in_.now.count(table::outbox) > 0 || in_.now.count(table::timers) > 0) return;
    for (std::size_t i = 0; i < in_.system.invariants.size(); ++i)
      if (is_within_shard(i)) report_violations(in_, sums_, i);
  }

 private:
  static constexpr std::size_t ids_max = 1'000'000;  // the most ids that one invariant tracks at one time

  // Whether this shard alone can check the invariant. verify_across_shards() checks the other invariants.
  bool is_within_shard(std::size_t invariant) const { return is_only_shard_ || !in_.system.invariants[invariant].may_cross_shards(); }

  void compare_stored() {
    stored_up_to_ = 0;
    in_.guarded([&] {
      invariant_sums kept(in_.system, ids_max);
      // If the stored sums were counted for a different set of invariants, they are not compared, because a node will count them again.
      if (!kept.decode(stored_)) return;
      for (std::size_t i = 0; i < in_.system.invariants.size(); ++i)
        if (is_within_shard(i) && kept.fingerprint(i) != sums_.fingerprint(i))
          in_.fault("The invariant '" + in_.system.invariants[i].name + "' does not match the journal.");
    });
  }

  const verify_context& in_;
  const bool is_only_shard_ = read_shard_position(in_.now).shards == 1;
  invariant_sums sums_;
  std::string stored_;  // the sums as the node has stored them; empty if it has stored none
  // The stored sums cover the records before this sequence. It is reset to 0 once the sums have been compared with the journal.
  std::uint64_t stored_up_to_ = 0;
  bool has_dead_letter_ = false;  // whether any message has become a dead letter
};

// Passes each readable journal record to `handle`. `chain` is set only in the first pass over the journal, and only that pass reports
// unreadable records.
void walk_journal(const verify_context& in, const job_options& job, const std::string& progress_label, chain_check* chain,
                  const std::function<void(const std::shared_ptr<const record_batch>&)>& handle) {
  std::uint64_t end = 0;
  try {
    end = next_sequence(in.now);
  } catch (const std::runtime_error&) {}  // log_check reports an unreadable end of the journal
  progress_meter progress(job, progress_label, end);
  journal_reader log(in.now, 0);
  const auto next_readable = [&]() -> std::optional<merged_log::entry> {
    for (;;) try {
        const auto raw = log.next();
        if (!raw) return std::nullopt;
        progress.reach(raw->sequence);
        if (chain != nullptr) chain->handle(*raw);
        return merged_log::entry{0, *raw};
      } catch (const storage_error& e) {
        if (e.code() != storage_errc::corrupt) throw;
        if (chain != nullptr) in.fault(e.what());
      }
  };
  decode_records(in.types, job, next_readable, [&](const std::shared_ptr<record_batch>& batch) {
    for (const auto& r : *batch) try {
        (void)r.decoded();
      } catch (const std::exception& e) {
        if (chain != nullptr) in.fault(place_of(r) + " cannot be decoded: " + e.what() + ".");
      }
    std::erase_if(*batch, [](const batched_record& r) { return !r.record; });
    handle(batch);
  });
}

// For a view whose rows cannot be derived from one shard: counts the stored rows, so that at least the view's index is compared with them.
void count_stored_rows(const verify_context& in, const view_declaration& view) {
  for_each_row(in, view.resource, [&](std::uint64_t id, const cursor& at) {
    ++in.report.view_rows;
    in.totals.index_digest += index_digest_of(view.resource, id, decode_row(*view.resource.row, id, at.value()).row);
  });
}

// The checks of aggregates, views and the index, spread over pipeline stages.
class parallel_checks {
 public:
  parallel_checks(const store& s, const verify_context& in, const job_options& job, std::size_t aggregates_max) : in_(in) {
    const auto add_part = [&]() -> part& { return parts_.emplace_back(job.cores > 1 ? s.read() : nullptr, in, job); };
    const auto bits = static_cast<unsigned>(std::countr_zero(std::bit_ceil((job.cores + 1) / 2)));
    for (std::size_t share = 0; share < std::size_t{1} << bits; ++share) {
      auto& p = add_part();
      p.checks.push_back(make_aggregates_check(p.in, aggregates_max >> bits, bits, share));
    }
    const auto first_of_views = parts_.size();
    for (const auto& v : in.system.views)
      if (in.is_compared(v))
        in.guarded([&] {
          if (spans_shards(v, read_shard_position(in.now))) return count_stored_rows(in, v);
          const auto checkpoint = in.now.get(table::meta, checkpoint_key(v.resource.id.id));
          const auto position = checkpoint ? wire::reader(*checkpoint).varint() : 0;
          auto& p = positions_.size() < job.cores ? add_part() : parts_[first_of_views + positions_.size() % job.cores];
          p.checks.push_back(make_view_check(p.in, v, position, aggregates_max / 10));
          positions_.emplace_back(&v, position);
        });
    auto& scanner = add_part();
    scanner.stage.post([this, &scanner] { scanner.in.guarded([&] { index_ = scan_index(scanner.in); }); });
  }

  bool is_ahead_of_a_view(const journal_record& r) const {
    for (const auto& [view, position] : positions_)
      for (const auto& e : r.events)
        if (r.sequence >= position && view->projection_of(e.type()) != nullptr) return true;
    return false;
  }

  void handle(const std::shared_ptr<const record_batch>& batch) {
    // The batch is converted only once, because threads that copy the same shared pointers would contend for the reference counts.
    const auto records = std::make_shared<std::vector<std::shared_ptr<const journal_record>>>();
    for (const auto& r : *batch) records->push_back(r.record);
    for (auto& p : parts_)
      if (!p.checks.empty())
        p.stage.post([&p, records] {
          for (const auto& r : *records)
            for (const auto& check : p.checks) check->handle(r);
        });
  }

  // Returns true if a check needs another pass.
  bool finish_walk() {
    for (auto& p : parts_) p.stage.post([&p] { std::erase_if(p.checks, [](const auto& check) { return !check->finish(); }); });
    for (auto& p : parts_) p.stage.wait();
    return std::ranges::any_of(parts_, [](const part& p) { return !p.checks.empty(); });
  }

  void finish() {
    for (const auto& p : parts_) {
      for (const auto& text : p.report.faults) in_.fault(text);
      in_.report.faults_total += p.report.faults_total - p.report.faults.size();
      for (const auto n : {&verify_report::aggregates, &verify_report::rows, &verify_report::view_rows, &verify_report::index_entries})
        in_.report.*n += p.report.*n;
      for (const auto n :
           {&derived_totals::state_rows, &derived_totals::aggregate_keys, &derived_totals::idempotency_keys, &derived_totals::index_digest})
        in_.totals.*n += p.totals.*n;
      for (const auto& [context, rows] : p.totals.collection_rows) in_.totals.collection_rows[context] += rows;
    }
    check_totals(in_);
    in_.guarded([&] {
      if (index_) check_index(in_, *index_);
    });
  }

 private:
  struct part {
    part(std::unique_ptr<snapshot> own, const verify_context& all, const job_options& job)
        : now(std::move(own)), in{now ? *now : all.now, all.system, all.types, all.partitions, report, totals, all.builds}, stage(job) {}

    const std::unique_ptr<snapshot> now;  // two threads never read one snapshot at the same time
    verify_report report;
    derived_totals totals;
    const verify_context in;
    std::vector<std::unique_ptr<rows_check>> checks;
    pipeline_stage stage;
  };

  const verify_context& in_;
  std::vector<std::pair<const view_declaration*, std::uint64_t>> positions_;
  std::optional<stored_index> index_;  // nullopt if the index cannot be read
  std::deque<part> parts_;
};

void first_walk(const verify_context& in, const job_options& job, parallel_checks& rows, invariants_check& invariants) {
  chain_check chain(in);
  log_check messages(in);
  clock_check times(in);
  walk_journal(in, job, "verifying", &chain, [&](const std::shared_ptr<const record_batch>& batch) {
    rows.handle(batch);
    for (const auto& one : *batch) {
      const auto& r = *one.record;
      in.report.events += r.events.size();
      in.report.last_offset = r.sequence + r.width() - 1;
      if (rows.is_ahead_of_a_view(r)) ++in.report.view_records_behind;
      messages.handle(r);
      invariants.handle(r);
      times.handle(r);
    }
  });
  chain.finish();
  messages.finish();
}

// Verifies the checksums in the tables that no other check reads completely.
void check_every_value(const verify_context& in) {
  for (const auto t : {table::meta, table::schemas, table::applied})
    in.guarded([&] {
      const auto at = in.now.open(t);
      for (bool there = at->seek({}); there; there = at->next()) in.guarded([&] { (void)at->value(); });
    });
}

struct figure {
  std::string_view name, text;
  std::uint64_t verify_report::*member;
};

// The counts in the report. Their names appear in the output of `crema verify --json`, so they must not change.
constexpr std::array figures{
    figure{"records", "records", &verify_report::records},
    figure{"events", "events", &verify_report::events},
    figure{"lastOffset", "last offset", &verify_report::last_offset},
    figure{"aggregates", "aggregates", &verify_report::aggregates},
    figure{"rows", "state rows", &verify_report::rows},
    figure{"viewRows", "view rows", &verify_report::view_rows},
    figure{"viewRecordsBehind", "records that views have not applied yet", &verify_report::view_records_behind},
    figure{"indexEntries", "index entries", &verify_report::index_entries},
    figure{"outboxEntries", "messages outstanding", &verify_report::outbox_entries},
    figure{"timers", "timers", &verify_report::timers},
    figure{"idempotencyKeys", "idempotency keys", &verify_report::idempotency_keys},
    figure{"deadLetters", "dead letters", &verify_report::dead_letters},
};

void append_list(std::string& out, std::string_view name, const std::vector<std::string>& texts) {
  out.append(",\"").append(name).append("\":[");
  for (std::size_t i = 0; i < texts.size(); ++i) {
    if (i > 0) out += ",";
    append_json_text(out, texts[i]);
  }
  out += "]";
}

std::string advice_on(const verify_report& report) {
  if (report.clean() || !report.advice.empty()) return report.advice;
  return with_program_name(
      "to repair views, run 'crema verify --rebuild-views'. To repair states that an earlier version of evolve computed, raise their "
      "context's version. To repair anything else, run 'crema restore --replay' from a backup or from this directory");
}

}  // namespace

void report_violations(const verify_context& in, const invariant_sums& sums, std::size_t place) {
  constexpr std::size_t faults_per_invariant_max = 10;
  const auto& invariant = in.system.invariants[place];
  if (compares_with_service(in.system, invariant)) return;
  for (const auto& d : sums.of(place, {}, faults_per_invariant_max).oldest)
    in.fault("The invariant '" + invariant.name + "' is violated, and nothing is in progress: " + in.name_of(invariant.context, d.id) +
             " has " + std::to_string(d.left) + " " + invariant.left + " and " + std::to_string(d.right) + " " + invariant.right + ".");
}

void add_violated_constraints(verify_report& report, std::span<const store* const> shards, const system_declaration& system,
                              const job_options& job) {
  auto found = verify_constraints(shards, system, job);
  if (report.clean() && !found.violations.empty())
    report.advice = "correct these rows on a running node; see docs/how-to/repair-data.md#constraints";
  report.faults_total += report.violated_constraints = found.violations.size();
  for (auto& violation : found.violations)
    if (report.faults.size() < verify_report::faults_max) report.faults.push_back(std::move(violation));
  std::ranges::move(found.notes, std::back_inserter(report.notes));
}

verify_report verify(const store& s, const system_declaration& system, const job_options& job, std::size_t aggregates_max) {
  const auto began = std::chrono::steady_clock::now();
  verify_report report;
  const auto partitions = partitions_of(s);
  const auto now = s.read();
  check_format(*now, system);
  const auto types = system.catalog();
  derived_totals totals;
  verify_context in{*now, system, types, partitions, report, totals};
  in.guarded([&] { inspect_builds(in); });
  if (being_created(*now) == initialization::views)
    in.fault(with_program_name("A rebuild of the views was not finished; run 'crema verify --rebuild-views'."));
  check_every_value(in);
  parallel_checks rows(s, in, job, aggregates_max);
  invariants_check invariants(in);
  in.guarded([&] { first_walk(in, job, rows, invariants); });
  while (rows.finish_walk())
    in.guarded([&] { walk_journal(in, job, "verifying more aggregates", nullptr, [&](const auto& batch) { rows.handle(batch); }); });
  rows.finish();
  in.guarded([&] { invariants.finish(); });
  for (const auto& [what, build] : in.builds) {
    if (!build.failed) continue;
    if (report.clean()) report.advice = "the node's log has the error; see docs/how-to/repair-data.md";
    in.fault("/" + build.name + " is incomplete, because a step of its build failed: " + build.progress() + ".");
    ++report.failed_builds;
  }
  in.guarded([&] {
    if (read_shard_position(*now).shards == 1) add_violated_constraints(report, std::array{&s}, system, job);
  });
  report.elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
  return report;
}

verify_report rebuild_and_verify(store& s, const system_declaration& system, const job_options& job) {
  check_format(*s.read(), system);
  rebuild_views(s, system, job);
  return verify(s, system, job);
}

void check_integrity(store& s, const system_declaration& system, const job_options& job) {
  const auto integrity_warning = s.integrity_warning();
  if (integrity_warning.empty()) return;
  const auto report = verify(s, system, job);
  if (report.faults_total > report.failed_builds + report.violated_constraints + (report.has_open_items ? 1 : 0))
    throw_integrity_error(integrity_warning, report);
  s.accept();
}

std::string to_text(const verify_report& report) {
  std::string out;
  if (report.readable)
    for (const auto& f : figures) out += count_line(report.*f.member, f.text);
  for (const auto& note : report.notes) out.append("note: ").append(note).append("\n");
  for (const auto& fault : report.faults) out.append("FAULT: ").append(fault).append("\n");
  if (report.faults_total > report.faults.size())
    out.append("… and ").append(std::to_string(report.faults_total - report.faults.size())).append(" more faults\n");
  const auto took = std::to_string(report.elapsed.count() / 1000) + "." + std::to_string(report.elapsed.count() % 1000 / 100) + " s";
  if (report.clean()) return out + "clean: everything on disk matches the journal (" + took + ")\n";
  return out + std::to_string(report.faults_total) + (report.faults_total == 1 ? " fault (" : " faults (") + took + "); " +
         advice_on(report) + "\n";
}

std::string to_json(const verify_report& report) {
  std::string out = report.clean() ? "{\"clean\":true" : "{\"clean\":false";
  out += report.readable ? ",\"readable\":true" : ",\"readable\":false";
  for (const auto& f : figures) out.append(",\"").append(f.name).append("\":").append(std::to_string(report.*f.member));
  out += ",\"elapsedMs\":" + std::to_string(report.elapsed.count()) + ",\"faultsTotal\":" + std::to_string(report.faults_total);
  append_list(out, "faults", report.faults);
  append_list(out, "notes", report.notes);
  out += ",\"advice\":";
  append_json_text(out, advice_on(report));
  return out + "}\n";
}

}  // namespace crema::storage
