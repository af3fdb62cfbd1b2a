// The checks of `verify` that need all shards. The shards' journals may end at different points, for example in a backup, or in the
// replicas on one node.
#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <deque>
#include <limits>

#include "storage/erasure/personal_data.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/maintenance/progress_meter.hpp"
#include "storage/maintenance/restore_cut.hpp"
#include "storage/maintenance/verify_parts.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/global_view.hpp"
#include "storage/tables/open_items.hpp"
#include "storage/tables/stored_invariants.hpp"

namespace crema::storage {

namespace {

class cross_shard_check {
 public:
  cross_shard_check(const data_source& from, const system_declaration& system, verify_report& report)
      : system_(system), map_([&from](shard_id s) -> const store& { return *from[s]; }, static_cast<shard_id>(from.size()), system) {
    for (const auto* const s : from) {
      now_.push_back(snapshots_.emplace_back(s->read()).get());
      stored_.push_back(stored_invariants::read(*now_.back(), system));
      counted_.emplace_back(system, verify_aggregates_max);
      load_accepted_differences(*now_.back(), system, in_cut_);
    }
    cut_ = choose_cut(from, system);
    map_.load_list(shard_map::list_old(*now_.front(), system));
    in_.emplace(verify_context{*now_.front(), system, types_, partitions_of(*from.front()), report, totals_});
  }

  void read_journals(const job_options& job) {
    for (shard_id shard = 0; shard < now_.size(); ++shard) {
      progress_meter progress(job, "comparing shard " + std::to_string(shard) + " with the others", next_sequence(*now_[shard]));
      journal_follower(types_).for_each(*now_[shard], [&](const record_ptr& r) {
        progress.reach(r->sequence);
        ++in_->report.records;
        check_key(*r, shard);
        count(*r, shard);
      });
    }
  }

  std::set<std::string> differing_invariants() const {
    std::set<std::string> names;
    for (shard_id shard = 0; shard < now_.size(); ++shard) {
      invariant_sums kept(system_, verify_aggregates_max);
      if (!stored_[shard] || !has_all_records_of(*stored_[shard]) || !kept.decode(stored_[shard]->sums)) continue;
      for (std::size_t i = 0; i < system_.invariants.size(); ++i)
        if (system_.invariants[i].may_cross_shards() && kept.fingerprint(i) != counted_[shard].fingerprint(i))
          names.insert(system_.invariants[i].name);
    }
    return names;
  }

  void check_invariants_and_views() {
    for (const auto& name : differing_invariants()) in_->fault("The invariant '" + name + "' does not match the journals.");
    for (std::size_t i = 0; i < system_.invariants.size() && outstanding_ == 0 && !has_dead_letter_ && cut_.inconsistencies.empty(); ++i)
      if (system_.invariants[i].may_cross_shards()) report_violations(*in_, in_cut_, i);
    for (const auto& view : system_.views)
      if (view.is_global()) check_view(view);
  }

 private:
  // Checks that no two shards have an aggregate with the same key. An erasure of personal data may replace a key with a pseudonym. Such
  // keys are skipped, because the new key may belong in another shard than the one that holds the aggregate.
  void check_key(const journal_record& r, shard_id shard) {
    if (r.subject.key.empty() || r.events.empty() || r.version != r.events.size() ||
        r.subject.key.find(pseudonym_prefix) != std::string::npos)
      return;
    // The context is not the seed, because short keys with similar seeds often have the same checksum.
    const auto [first, is_new] = keys_.try_emplace(checksum(r.subject.key, 0) + r.subject.context, shard, r.subject.id);
    if (!is_new && first->second.first != shard)
      in_->fault(in_->name_of(r.subject.context, first->second.second) + " and " + in_->name_of(r.subject.context, r.subject.id) +
                 " have the same key in different shards: the placement of their context does not follow from the key.");
  }

  void count(const journal_record& r, shard_id shard) {
    if (r.sequence < cut_.ends[shard]) {
      outstanding_ += std::ssize(r.messages) + (r.is_open() ? 1 : 0);
      outstanding_ -= std::ssize(r.consumed) + std::ssize(r.fired) + std::ssize(r.cancelled);
      outstanding_ +=
          std::ranges::count_if(r.participant_steps, [this](const record_ref& p) { return p.sequence >= cut_.ends.at(p.shard); });
      if (!r.consumed.empty() && has_not_arrived(r.consumed.back(), shard)) ++outstanding_;
      has_dead_letter_ = has_dead_letter_ || r.dead_lettered;
      for (const auto& e : r.events) in_cut_.count(e, r.subject.id, r.at);
    }
    for (shard_id home = 0; home < now_.size(); ++home) {
      const auto& stored = stored_[home];
      if (!stored || stored->peers.empty() || r.sequence >= (home == shard ? stored->position : stored->peers[shard].position)) continue;
      for (const auto& e : r.events)
        counted_[home].count(e, r.subject.id, r.at,
                             [&](const invariant_declaration& invariant, const invariant_entry& entry, std::uint64_t id) {
                               return counting_shard(map_, invariant, entry, id, shard) == home;
                             });
    }
  }

  // Whether a sent message may be missing from its receiver's shard, which may have been copied earlier than the sender's shard.
  bool has_not_arrived(const outbox_ref& sent, shard_id from) const {
    const auto to = destination_shard(sent.where);
    return to && (cut_.ends.at(*to) < next_sequence(*now_[*to]) ||
                  read_arrivals(*now_[*to], from, types_.contexts[sent.where.context]) < sent.id);
  }

  bool has_all_records_of(const stored_invariants& stored) const {
    for (shard_id shard = 0; shard < stored.peers.size(); ++shard)
      if (stored.peers[shard].position > next_sequence(*now_[shard])) return false;
    return !stored.peers.empty();
  }

  void check_view(const view_declaration& view) const {
    const auto& first = *now_[view.first_shard(static_cast<shard_id>(now_.size()))];
    derived_totals totals;
    verify_context in{first, system_, types_, in_->partitions, in_->report, totals};
    const auto notes = in.report.notes.size();
    inspect_builds(in);
    // Drops the notes that were just added, because verify() of the view's shard has already reported them.
    in.report.notes.resize(notes);
    if (!in.is_compared(view)) return;
    const auto rows = make_view_check(in, view, std::numeric_limits<std::uint64_t>::max(), verify_aggregates_max / 10);
    const auto seen = applied_order::visit(now_, view, types_, 0, [&](const record_ptr& r) {
      rows->handle(r);
      return true;
    });
    if (seen == applied_order::read(first, view).count)
      rows->finish();
    else
      in_->report.notes.push_back("/" + view.resource.collection +
                                  " was not compared, because it reflects records that these copies of the other shards do not have yet");
  }

  const system_declaration& system_;
  const type_catalog types_ = system_.catalog();
  shard_map map_;
  std::vector<std::unique_ptr<snapshot>> snapshots_;
  std::vector<const snapshot*> now_;
  derived_totals totals_;
  std::optional<verify_context> in_;
  // By the hash of a key: the shard and the id of its aggregate.
  boost::unordered_flat_map<std::uint64_t, std::pair<shard_id, std::uint64_t>> keys_;

  restore_cut cut_;
  invariant_sums in_cut_{system_, verify_aggregates_max};
  std::int64_t outstanding_ = 0;  // the number of outstanding messages, intents, commit decisions and timers
  bool has_dead_letter_ = false;
  std::vector<std::optional<stored_invariants>> stored_;
  std::deque<invariant_sums> counted_;  // by shard: what that shard's stored invariant sums should be
};

}  // namespace

std::set<std::string> invariants_differing_across_shards(const data_source& shards, const system_declaration& system,
                                                         const job_options& job) {
  if (std::ranges::none_of(system.invariants, &invariant_declaration::may_cross_shards)) return {};
  verify_report unused;
  cross_shard_check all(shards, system, unused);
  all.read_journals(job);
  return all.differing_invariants();
}

verify_report verify_across_shards(const data_source& shards, const system_declaration& system, const job_options& job) {
  const auto began = std::chrono::steady_clock::now();
  verify_report report;
  cross_shard_check all(shards, system, report);
  all.read_journals(job);
  all.check_invariants_and_views();
  add_violated_constraints(report, shards, system, job);
  report.elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
  return report;
}

}  // namespace crema::storage
