#include "storage/tables/epoch_history.hpp"

#include <algorithm>

#include "storage/layout/layout.hpp"
#include "storage/tables/lost_records.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view own_epochs_prefix = "epochs/own/", partner_epoch_histories_prefix = "epochs/of/";  // FROZEN

std::string key_of_partner(shard_id partner) { return std::string(partner_epoch_histories_prefix) + std::to_string(partner); }

}  // namespace

bool epoch_history::contains(const shard_epoch& point) const noexcept {
  return point.end <= 1 ||
         std::any_of(epochs.rbegin(), epochs.rend(), [&](const shard_epoch& r) { return r.id == point.id && r.end >= point.end; });
}

std::optional<std::uint64_t> epoch_history::common_end(const epoch_history& other) const noexcept {
  for (auto own = epochs.rbegin(); own != epochs.rend(); ++own)
    if (const auto same = std::ranges::find(other.epochs, own->id, &shard_epoch::id); same != other.epochs.end())
      return std::min(own->end, same->end);
  return std::nullopt;
}

void epoch_history::encode(std::string& out) const {
  wire::put_varint(out, highest_id);
  wire::put_varint(out, resumed_at);
  wire::put_varint(out, epochs.size());
  for (const auto& r : epochs) {
    wire::put_fixed64(out, r.id);
    wire::put_varint(out, r.end);
  }
}

epoch_history epoch_history::decode(wire::reader& in) {
  epoch_history found{{}, in.varint(), in.varint()};
  for (auto left = in.varint(); left > 0; --left) found.epochs.push_back({in.fixed64(), in.varint()});
  return found;
}

epoch_history read_epoch_history(const snapshot& s) {
  const auto end = read_number(s, table::meta, next_sequence_key()).value_or(1);
  epoch_history all{{{0, end}}, 0, end_of_lost_records(s)};
  const auto at = s.open(table::meta);
  for (bool there = at->seek(own_epochs_prefix); there && at->key().starts_with(own_epochs_prefix) && tail_number(at->key()) < end;
       there = at->next()) {
    all.epochs.back().end = tail_number(at->key());
    all.epochs.push_back({tail_number(at->value()), end});
  }
  return all;
}

void put_epoch(write_transaction& tx, std::uint64_t first_sequence, std::uint64_t id) {
  tx.put(table::meta, std::string(own_epochs_prefix) + number_key(first_sequence), number_key(id));
}

// Nearly every commit updates a partner's last epoch, so that epoch is stored in a small separate entry.
void put_partner_epoch_history(write_transaction& tx, shard_id partner, const epoch_history& known, bool has_new_epochs) {
  std::string last, all;
  epoch_history{{known.last()}, known.highest_id, known.resumed_at}.encode(last);
  tx.put(table::meta, key_of_partner(partner), last);
  if (!has_new_epochs) return;
  known.encode(all);
  tx.put(table::meta, key_of_partner(partner) + "/all", all);
}

epoch_history read_partner_epoch_history(const snapshot& s, shard_id partner) {
  const auto read = [&](const std::string& key) {
    const auto bytes = s.get(table::meta, key);
    wire::reader in(bytes.value_or(""));
    return bytes ? epoch_history::decode(in) : epoch_history{};
  };
  auto known = read(key_of_partner(partner));
  if (const auto all = read(key_of_partner(partner) + "/all").epochs; !all.empty())
    known.epochs.insert(known.epochs.begin(), all.begin(), all.end() - 1);
  return known;
}

void forget_partner_epoch_histories(write_transaction& tx) {
  std::vector<std::string> keys;
  {
    const auto at = tx.open(table::meta);
    for (bool there = at->seek(partner_epoch_histories_prefix); there && at->key().starts_with(partner_epoch_histories_prefix);
         there = at->next())
      keys.emplace_back(at->key());
  }
  for (const auto& key : keys) tx.erase(table::meta, key);
}

std::vector<std::uint16_t> allocating_contexts(const system_declaration& system) {
  std::vector<std::uint16_t> all;
  for (const auto& c : system.contexts) {
    const auto creates_one = [&](const schedule_declaration& s) { return s.to == 0 && system.receiver_of(*s.command) == &c; };
    if (c.key_of || c.allocates_ids() || std::ranges::any_of(system.schedules, creates_one)) all.push_back(c.index);
  }
  return all;
}

std::uint64_t read_generation(const snapshot& s) { return read_number(s, table::meta, generation_key).value_or(0); }

void introduce_restored_shards(std::span<store* const> shards, const system_declaration& system, std::uint64_t generation) {
  if (shards.size() <= 1) return;
  std::vector<epoch_history> all;
  for (const auto* const s : shards) {
    const auto now = s->read();
    auto& highest = all.emplace_back(read_epoch_history(*now)).highest_id;
    for (const auto context : allocating_contexts(system))
      highest = std::max(highest, read_number(*now, table::meta, counter_key(system.contexts[context].id)).value_or(0));
  }
  for (shard_id own = 0; own < shards.size(); ++own) {
    const auto tx = shards[own]->write();
    tx->put(table::meta, generation_key, number_key(generation));
    for (shard_id partner = 0; partner < shards.size(); ++partner)
      if (partner != own) put_partner_epoch_history(*tx, partner, all[partner], true);
    tx->commit();
  }
}

}  // namespace crema::storage
