#include "storage/maintenance/verify_constraints.hpp"

#include <algorithm>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "core/encoding/wire.hpp"
#include "core/queries/constraint_violations.hpp"
#include "core/queries/constraints.hpp"
#include "core/reports/condition.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/maintenance/progress_meter.hpp"
#include "storage/maintenance/spill_memory.hpp"
#include "storage/states/state_rebuild.hpp"
#include "storage/tables/epoch_history.hpp"

namespace crema::storage {

namespace {

using id_list = std::pmr::deque<std::uint64_t>;

// Copies of shards may end at different moments, as the replicas on one node do. A copy is behind if another copy knows of records that it
// lacks. Returns the first sequence that such a copy lacks. An effect has a higher sequence than its causes, so no earlier record depends
// on a missing one.
std::uint64_t first_doubtful_sequence(const std::vector<std::unique_ptr<snapshot>>& shards) {
  auto first = std::numeric_limits<std::uint64_t>::max();
  for (shard_id shard = 0; shard < shards.size() && shards.size() > 1; ++shard) {
    if (!shards[shard]) continue;
    const auto own = read_epoch_history(*shards[shard]);
    for (const auto& other : shards)
      if (const auto known = other ? read_partner_epoch_history(*other, shard).last() : own.last();
          known.end > own.resumed_at && !own.contains(known))
        first = std::min(first, own.last().end);
  }
  return first;
}

// With 128 bits, different values practically never have the same digest.
std::pair<std::uint64_t, std::uint64_t> digest_of_values(const search_request& search) {
  std::string bytes;
  for (const auto& c : search.conditions) {
    for (const auto n : {c.path.size(), std::size_t{c.ignores_case}}) wire::put_varint(bytes, n);
    for (const auto position : c.path) wire::put_varint(bytes, position);
    if (const auto* const text = std::get_if<std::string>(&c.with)) wire::put_bytes(bytes, *text);
    if (const auto* const number = std::get_if<decimal>(&c.with)) append_text(bytes, *number);
    if (const auto* const integer = std::get_if<std::int64_t>(&c.with)) wire::put_fixed64(bytes, static_cast<std::uint64_t>(*integer));
    if (const auto* const flag = std::get_if<bool>(&c.with)) wire::put_varint(bytes, *flag ? 1 : 0);
    bytes += '\0';  // ends the digits of a decimal
  }
  return {checksum(bytes, 0), checksum(bytes, 1)};
}

// An aggregate is *unsettled* if these data may not show its state at the same moment as the other aggregates' states: it has an intent,
// or has changed at a doubtful sequence. Its values are not checked, and a reference to it counts as valid.
class constraints_check {
 public:
  constraints_check(std::span<const store* const> shards, const system_declaration& system, const job_options& job)
      : system_(system), job_(job) {
    for (const auto* const s : shards) shards_.push_back(s != nullptr ? s->read() : nullptr);
    first_doubtful_ = first_doubtful_sequence(shards_);
    for (const auto& s : shards_)
      for (const auto& r : s ? read_open_records(*s, types_) : std::vector<std::shared_ptr<journal_record>>()) {
        if (!r->intent) continue;
        intents_.emplace(r->subject.context, r->subject.id);
        if (!r->subject.key.empty()) keys_of_intents_.emplace(r->subject.context, r->subject.key);
      }
  }

  constraint_report run() && {
    for (const auto& c : system_.contexts)
      if (c.is_referenced && absent_shards_of(c) == 0) list_targets(c);
    for (const auto& c : system_.contexts)
      if (has_constraints(c) && absent_shards_of(c) < range_of(c).count) check(c);
    return std::move(report_);
  }

 private:
  struct unique_value {
    std::pair<std::uint64_t, std::uint64_t> digest;
    std::uint64_t id = 0;
    id_list* violators = nullptr;  // of its constraint
  };

  shard_range range_of(const context_declaration& c) const { return c.microservice.shards(static_cast<shard_id>(shards_.size())); }
  std::span<const std::unique_ptr<snapshot>> shards_of(const context_declaration& c) const {
    return std::span(shards_).subspan(range_of(c).first, range_of(c).count);
  }
  shard_id absent_shards_of(const context_declaration& c) const {
    return static_cast<shard_id>(std::ranges::count_if(shards_of(c), std::logical_not()));
  }

  // Calls visit(id, state) for each aggregate that exists, and visit(id, {}) for each stored aggregate that is unsettled or unreadable.
  template <class Visit>
  void for_each_aggregate(const context_declaration& c, const std::string& activity, Visit visit) const {
    std::uint64_t total = 0, done = 0;
    for (const auto& s : shards_of(c)) total += s ? read_number(*s, table::meta, row_count_key(c.resource->id)).value_or(0) : 0;
    progress_meter progress(job_, activity + c.resource->collection, total);
    for (const auto& s : shards_of(c)) {
      if (!s) continue;
      outdated_rows outdated{*s, c, types_};
      const auto at = s->open(table::state);
      for (const auto where : {c.resource->id, archive_of(c.id)}) {
        const auto prefix = collection_prefix(where);
        for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next(), progress.reach(done++)) {
          const auto id = tail_number(at->key());
          if (decode_row_header(at->value()).sequence >= first_doubtful_ || intents_.contains({c.index, id}))
            visit(id, value());
          else if (is_outdated(c, at->value()))
            outdated.add(at->key(), at->value(), visit);
          else if (where == c.resource->id)
            visit(id, decode_row(*c.state, id, at->value()).row);
        }
      }
      outdated.flush(visit);
    }
  }

  // Rebuilds states in batches, so that the aggregates of a batch share the reading of the journal.
  struct outdated_rows {
    static constexpr std::uint64_t batch_events_max = 100'000;

    const snapshot& now;
    const context_declaration& context;
    const type_catalog& types;
    std::optional<state_rebuild> batch{};
    std::uint64_t events = 0;

    void add(std::string_view key, std::string_view row, auto& visit) {
      if (!batch) batch.emplace(context, types);
      batch->add(key, row);
      if ((events += decode_row_header(row).version) >= batch_events_max) flush(visit);
    }
    void flush(auto& visit) {
      if (!batch) return;
      batch->advance(now);
      for (const auto& a : batch->aggregates())
        if (!a.error.empty() || !batch->is_archived(a)) visit(a.id(), a.error.empty() ? batch->state_of(a) : value());
      batch.reset();
      events = 0;
    }
  };

  void list_targets(const context_declaration& c) {
    auto& ids = targets_.try_emplace(c.index, memory_.resource()).first->second;
    for_each_aggregate(c, "listing the referenced ", [&](std::uint64_t id, const value&) { ids.push_back(id); });
    std::ranges::sort(ids);
  }

  bool may_exist(const context_declaration& target, const search_request& search) const {
    const auto listed = targets_.find(target.index);
    if (listed == targets_.end()) return true;
    const auto has = [&](std::uint64_t id) {
      return std::ranges::binary_search(listed->second, id) || intents_.contains({target.index, id});
    };
    if (!search.key) return has(*search.id);
    return keys_of_intents_.contains({target.index, *search.key}) || std::ranges::any_of(shards_of(target), [&](const auto& s) {
             const auto id = read_number(*s, table::index, unique_key(target.id, *search.key));
             return id && has(*id);
           });
  }

  void check(const context_declaration& c) {
    std::map<std::string, id_list> violators;  // by the description of their constraint
    const auto violators_of = [&](const constraint_check& k) {
      return &violators.try_emplace(violated_constraint(k.violation(c)).value(), memory_.resource()).first->second;
    };
    std::pmr::deque<unique_value> values(memory_.resource());
    std::uint64_t unsettled = 0;
    for_each_aggregate(c, "checking the constraints of ", [&](std::uint64_t id, const value& state) {
      if (!state) return void(++unsettled);
      for (const auto& k : checks_of_values(system_, c, {}, {id, {}, state}))
        if (k.is == constraint_check::kind::unique)
          values.push_back({digest_of_values(k.search), id, violators_of(k)});
        else if (!may_exist(*k.searched, k.search))
          violators_of(k)->push_back(id);
    });
    std::ranges::sort(values, {}, &unique_value::digest);
    for (std::size_t i = 1; i < values.size(); ++i)
      if (const auto& a = values[i - 1], &b = values[i]; a.digest == b.digest && a.id != b.id)
        a.violators->insert(a.violators->end(), {a.id, b.id});
    for (auto& [constraint, ids] : violators) report_violators(c, constraint, ids);
    note_gaps(c, unsettled);
  }

  void report_violators(const context_declaration& c, const std::string& constraint, id_list& ids) {
    constexpr std::ptrdiff_t listed_max = 100;
    std::ranges::sort(ids);
    const auto count = std::unique(ids.begin(), ids.end()) - ids.begin();
    if (count == 0) return;
    const std::vector listed(ids.begin(), ids.begin() + std::min(count, listed_max));
    report_.violations.push_back("A constraint is violated by " + list_rows_by_id(c, listed, static_cast<std::uint64_t>(count)) + ": " +
                                 constraint + ".");
  }

  void note_gaps(const context_declaration& c, std::uint64_t unsettled) {
    const auto rows = "/" + c.resource->collection;
    if (unsettled > 0)
      report_.notes.push_back("the constraints of " + count_of(unsettled, "row") + " of " + rows +
                              " were not checked, because these data do not show their final states");
    if (absent_shards_of(c) > 0)
      report_.notes.push_back("the constraints of " + rows + " were checked without the shards that are on other nodes");
    std::set<std::string> unknown;
    for (const auto& r : c.references)
      if (!targets_.contains(r.context)) unknown.insert(system_.contexts[r.context].resource->collection);
    for (const auto& target : unknown)
      report_.notes.push_back(("the references from " + rows)
                                  .append(" to /")
                                  .append(target)
                                  .append(" were not checked, because shards of their targets are on other nodes"));
  }

  const system_declaration& system_;
  const job_options& job_;
  const type_catalog types_ = system_.catalog();
  std::vector<std::unique_ptr<snapshot>> shards_;
  std::uint64_t first_doubtful_ = 0;
  std::set<std::pair<std::uint16_t, std::uint64_t>> intents_;
  std::set<std::pair<std::uint16_t, std::string>> keys_of_intents_;
  spill_memory memory_;
  std::map<std::uint16_t, id_list> targets_;  // by context: the sorted ids that may exist; absent if the context lacks a shard
  constraint_report report_;
};

}  // namespace

constraint_report verify_constraints(std::span<const store* const> shards, const system_declaration& system, const job_options& job) {
  return has_constraints(system) ? constraints_check(shards, system, job).run() : constraint_report{};
}

}  // namespace crema::storage
