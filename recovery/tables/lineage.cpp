#include "recovery/tables/lineage.hpp"

#include <algorithm>

#include "recovery/tables/lost_records.hpp"
#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view own_runs_prefix = "lineage/run/", partner_lineages_prefix = "lineage/of/";  // FROZEN

std::string key_of_partner(shard_id partner) { return std::string(partner_lineages_prefix) + std::to_string(partner); }

}  // namespace

bool lineage::contains(const run& point) const noexcept {
  return point.end <= 1 || std::any_of(runs.rbegin(), runs.rend(), [&](const run& r) { return r.id == point.id && r.end >= point.end; });
}

std::optional<std::uint64_t> lineage::common_end(const lineage& other) const noexcept {
  for (auto own = runs.rbegin(); own != runs.rend(); ++own)
    if (const auto same = std::ranges::find(other.runs, own->id, &run::id); same != other.runs.end()) return std::min(own->end, same->end);
  return std::nullopt;
}

void lineage::encode(std::string& out) const {
  wire::put_varint(out, highest_number);
  wire::put_varint(out, resumed_at);
  wire::put_varint(out, runs.size());
  for (const auto& r : runs) {
    wire::put_fixed64(out, r.id);
    wire::put_varint(out, r.end);
  }
}

lineage lineage::decode(wire::reader& in) {
  lineage found{{}, in.varint(), in.varint()};
  for (auto left = in.varint(); left > 0; --left) found.runs.push_back({in.fixed64(), in.varint()});
  return found;
}

lineage read_lineage(const snapshot& s) {
  const auto end = read_number(s, table::meta, next_sequence_key()).value_or(1);
  lineage all{{{0, end}}, 0, end_of_lost_records(s)};
  const auto at = s.open(table::meta);
  for (bool there = at->seek(own_runs_prefix); there && at->key().starts_with(own_runs_prefix) && tail_number(at->key()) < end;
       there = at->next()) {
    all.runs.back().end = tail_number(at->key());
    all.runs.push_back({tail_number(at->value()), end});
  }
  return all;
}

void put_run(transaction& tx, std::uint64_t first_sequence, std::uint64_t id) {
  tx.put(table::meta, std::string(own_runs_prefix) + number_key(first_sequence), number_key(id));
}

// Nearly every commit has the last run, so that has a small entry of its own.
void put_partner_lineage(transaction& tx, shard_id partner, const lineage& known, bool has_new_runs) {
  std::string last, all;
  lineage{{known.last()}, known.highest_number, known.resumed_at}.encode(last);
  tx.put(table::meta, key_of_partner(partner), last);
  if (!has_new_runs) return;
  known.encode(all);
  tx.put(table::meta, key_of_partner(partner) + "/runs", all);
}

lineage read_partner_lineage(const snapshot& s, shard_id partner) {
  const auto read = [&](const std::string& key) {
    const auto bytes = s.get(table::meta, key);
    wire::reader in(bytes.value_or(""));
    return bytes ? lineage::decode(in) : lineage{};
  };
  auto known = read(key_of_partner(partner));
  if (const auto all = read(key_of_partner(partner) + "/runs").runs; !all.empty())
    known.runs.insert(known.runs.begin(), all.begin(), all.end() - 1);
  return known;
}

void forget_partner_lineages(transaction& tx) {
  std::vector<std::string> keys;
  {
    const auto at = tx.open(table::meta);
    for (bool there = at->seek(partner_lineages_prefix); there && at->key().starts_with(partner_lineages_prefix); there = at->next())
      keys.emplace_back(at->key());
  }
  for (const auto& key : keys) tx.erase(table::meta, key);
}

std::vector<std::uint16_t> numbering_contexts(const system_declaration& system) {
  std::vector<std::uint16_t> all;
  for (const auto& c : system.contexts) {
    const auto creates_one = [&](const schedule_declaration& s) { return s.to == 0 && system.receiver_of(*s.command) == &c; };
    if (c.key_of || c.allocates_numbers() || std::ranges::any_of(system.schedules, creates_one)) all.push_back(c.index);
  }
  return all;
}

std::uint64_t read_origin(const snapshot& s) { return read_number(s, table::meta, origin_key).value_or(0); }

void introduce_restored_shards(std::span<store* const> shards, const system_declaration& system, std::uint64_t origin) {
  if (shards.size() <= 1) return;
  std::vector<lineage> all;
  for (const auto* const s : shards) {
    const auto now = s->read();
    auto& highest = all.emplace_back(read_lineage(*now)).highest_number;
    for (const auto context : numbering_contexts(system))
      highest = std::max(highest, read_number(*now, table::meta, counter_key(system.contexts[context].id)).value_or(0));
  }
  for (shard_id own = 0; own < shards.size(); ++own) {
    const auto tx = shards[own]->write();
    tx->put(table::meta, origin_key, number_key(origin));
    for (shard_id partner = 0; partner < shards.size(); ++partner)
      if (partner != own) put_partner_lineage(*tx, partner, all[partner], true);
    tx->commit();
  }
}

}  // namespace crema::storage
