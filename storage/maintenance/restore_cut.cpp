#include "storage/maintenance/restore_cut.hpp"

#include <algorithm>
#include <limits>

#include "core/encoding/json.hpp"
#include "storage/maintenance/maintenance.hpp"

namespace crema::storage {

namespace {

class time_span {
 public:
  void add(timestamp at) {
    first_ms_ = std::min(first_ms_, at.ms);
    last_ms_ = std::max(last_ms_, at.ms);
  }
  bool is_long() const { return first_ms_ < last_ms_ && std::chrono::milliseconds(last_ms_ - first_ms_) > restore_cut::omitted_max; }

 private:
  std::int64_t first_ms_ = std::numeric_limits<std::int64_t>::max(), last_ms_ = std::numeric_limits<std::int64_t>::min();
};

std::string describe_inconsistency(const journal_record& r, shard_id lost, const system_declaration& system) {
  const auto name = [&](const address& a) {
    return context_name(system, a.context) + "/" + (a.key.empty() ? std::to_string(a.id) : a.key);
  };
  std::string subjects = r.arrived_from ? "" : name(r.subject);
  if (r.arrived_from)
    for (const auto& m : r.messages) subjects.append(subjects.empty() ? "" : ", ").append(name(m.to));
  return subjects + " at " + to_iso_text(r.at) + " depends on a record that shard " + std::to_string(lost) + " has lost";
}

// Moves each shard's end (its first sequence that is not restored) back until no kept record depends on a missing record. One pass is
// enough, because a record comes after its dependencies in the merged order.
void shorten(restore_cut& consistent, std::span<const store* const> shards, const system_declaration& system) {
  const auto types = system.catalog();
  auto all = consistent;
  const auto common = std::ranges::min(all.ends);
  data_source source(std::vector(shards.begin(), shards.end()));
  source.cut = all;
  time_span omitted, inconsistent;
  for (merged_log log(source, common); const auto next = log.next();) {
    const auto shard = next->shard;
    const auto& raw = next->raw;
    if (raw.sequence < common) continue;
    if (!raw.intact()) return;
    const auto r = decode_body(raw.sequence, raw.partition, raw.body, types);
    auto needed = dependencies_of(r);
    // Ignore dependencies on later records of the same shard. Those records are left out anyway if this record is left out.
    std::erase_if(needed, [&](const record_ref& d) { return d.shard == shard && d.sequence > r.sequence; });
    const auto lacking_in = [&](const restore_cut& cut) {
      return std::ranges::find_if(needed, [&](const record_ref& d) { return d.sequence >= cut.ends.at(d.shard); });
    };
    if (lacking_in(consistent) != needed.end()) consistent.ends[shard] = std::min(consistent.ends[shard], r.sequence);
    if (r.sequence >= consistent.ends[shard] && !r.events.empty()) omitted.add(r.at);
    if (lacking_in(all) == needed.end()) continue;
    const auto lost = find_loss(r, [&](const record_ref& d) { return d.shard != shard && d.sequence >= all.ends.at(d.shard); });
    if (!lost) continue;
    inconsistent.add(r.at);
    all.inconsistencies.push_back({log.offset_of(*next), describe_inconsistency(r, lost->shard, system), lost->shard,
                                   open_item_entries(r, {shard, static_cast<shard_id>(shards.size())}, *lost, system)});
    const auto note = [&](const address& a) { all.last_ids[a.context] = std::max(all.last_ids[a.context], a.id); };
    note(r.correlation);
    if (r.intent) note(r.intent->coordinator);
    for (const auto& m : r.messages) {
      note(m.correlation);
      note(m.from);
    }
  }
  if (omitted.is_long() && !inconsistent.is_long()) consistent = std::move(all);
}

}  // namespace

restore_cut choose_cut(std::span<const store* const> shards, const system_declaration& system) {
  restore_cut cut;
  for (const auto* const s : shards) cut.ends.push_back(next_sequence(*s->read()));
  try {
    if (std::ranges::min(cut.ends) < std::ranges::max(cut.ends)) shorten(cut, shards, system);
    // The restore itself reports the damage, unless its target lies before the damage.
  } catch (const std::runtime_error&) {}
  return cut;
}

}  // namespace crema::storage
