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

}  // namespace crema::storage
