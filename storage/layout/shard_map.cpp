#include "storage/layout/shard_map.hpp"

#include <algorithm>
#include <bit>

#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view shard_map_notes_prefix = "home/", shard_map_keys_prefix = "home/key/", shard_map_list_key = "home/all";
constexpr std::uint64_t ids_in_note = 4096;

std::string shard_map_notes_of(stored_id context) { return std::string(shard_map_notes_prefix) + std::to_string(to_number(context)) + "/"; }
std::string shard_map_note_key(stored_id context, std::uint64_t id) {
  return shard_map_notes_of(context) + std::to_string(id / ids_in_note);
}

std::string shard_map_note_key(std::string_view idempotency_key) { return std::string(shard_map_keys_prefix) + to_hex(idempotency_key); }

bool has_bit(std::string_view bits, std::uint64_t n) noexcept { return n / 8 < bits.size() && (bits[n / 8] >> n % 8 & 1) != 0; }

// Encodes the shard of each id up to `highest` as concatenated bitmaps: bitmap k holds bit k of (shard + 1) for every id.
std::string shard_map_bitmaps(std::span<store* const> shards, stored_id context, std::uint64_t highest) {
  const auto bytes = highest / 8 + 1;
  std::string all(static_cast<std::size_t>(std::bit_width(shards.size())) * bytes, '\0');
  for (std::size_t shard = 0; shard < shards.size(); ++shard) {
    const auto now = shards[shard]->read();
    std::string own;
    for (std::uint64_t first = 0; first <= highest; first += ids_in_note)
      own.append(now->get(table::meta, shard_map_note_key(context, first)).value_or(""));
    own.resize(bytes);
    for (std::size_t at = 0; at < all.size(); ++at)
      if (((shard + 1) >> at / bytes & 1U) != 0) all[at] = static_cast<char>(all[at] | own[at % bytes]);
  }
  return all;
}

}  // namespace

std::uint64_t shard_map::allocated_before(std::uint16_t context) const {
  auto& known = allocated_before_[context];
  if (const auto n = known.load(std::memory_order_relaxed); n != 0) return n - 1;
  const auto now = state_of_(0).read();
  if (!now->get(table::meta, "format")) return 0;  // this node has no data of the shard yet
  cache_highest_old_ids(*now);
  return known - 1;
}

void shard_map::cache_highest_old_ids(const snapshot& now) const {
  for (std::uint16_t context = 0; context < static_cast<std::uint16_t>(allocated_before_.size()); ++context)
    allocated_before_[context] = read_number(now, table::meta, allocated_before_key(contexts_[context])).value_or(0) + 1;
}

shard_id shard_map::of(std::uint16_t context, std::uint64_t id) const {
  const auto by_id = ranges_[context].of(id);
  if (!is_old(context, id)) return by_id;
  if (has_loaded_) return loaded_.ids[context][id] == 0 ? by_id : loaded_.ids[context][id] - 1U;
  for (shard_id shard = 0; shard < shards_; ++shard)
    if (has_bit(state_of_(shard).read()->get(table::meta, shard_map_note_key(contexts_[context], id)).value_or(""), id % ids_in_note))
      return shard;
  return by_id;
}

shard_id shard_map::of_request(std::uint16_t context, const idempotency_key& key) const {
  const auto by_key = shard_of_key(key, ranges_[context]);
  if (allocated_before(context) == 0) return by_key;
  if (has_loaded_) {
    const auto found = loaded_.keys.find(as_bytes(key.key));
    return found == loaded_.keys.end() ? by_key : found->second;
  }
  for (shard_id shard = 0; shard < shards_; ++shard)
    if (state_of_(shard).read()->get(table::meta, shard_map_note_key(as_bytes(key.key)))) return shard;
  return by_key;
}

void shard_map::write(write_transaction& tx, const restored_placement& all, shard_id shard, const system_declaration& system) {
  for (std::uint16_t context = 0; context < static_cast<std::uint16_t>(all.ids.size()); ++context) {
    const auto& ids = all.ids[context];
    if (ids.size() > 1) tx.put(table::meta, allocated_before_key(system.contexts[context].id), number_key(ids.size() - 1));
    for (std::uint64_t first = 0; first < ids.size(); first += ids_in_note) {
      std::string bits(ids_in_note / 8, '\0');
      for (std::uint64_t n = 0; n < ids_in_note && first + n < ids.size(); ++n)
        if (ids[first + n] == shard + 1) bits[n / 8] = static_cast<char>(bits[n / 8] | 1 << n % 8);
      tx.put(table::meta, shard_map_note_key(system.contexts[context].id, first), bits);
    }
  }
  for (const auto& [key, home] : all.keys)
    if (home == shard) tx.put(table::meta, shard_map_note_key(key), key);
}

void shard_map::copy(const snapshot& from, const type_catalog& of_from, write_transaction& to, const system_declaration& system) {
  const auto at = from.open(table::meta);
  const auto copy_notes = [&](std::string_view prefix, std::string_view new_prefix) {
    for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
      to.put(table::meta, std::string(new_prefix).append(at->key().substr(prefix.size())), at->value());
  };
  for (const auto& c : system.contexts) {
    const auto old_id = of_from.contexts[c.index];
    if (const auto highest = from.get(table::meta, allocated_before_key(old_id))) to.put(table::meta, allocated_before_key(c.id), *highest);
    copy_notes(shard_map_notes_of(old_id), shard_map_notes_of(c.id));
  }
  copy_notes(shard_map_keys_prefix, shard_map_keys_prefix);
}

void shard_map::write_list(std::span<store* const> shards, const system_declaration& system) {
  std::string ids;
  for (const auto& c : system.contexts) {
    const auto highest = read_number(*shards.front()->read(), table::meta, allocated_before_key(c.id));
    if (!highest) continue;
    wire::put_varint(ids, to_number(c.id));
    wire::put_varint(ids, *highest);
    ids.append(shard_map_bitmaps(shards, c.id, *highest));
  }
  if (ids.empty()) return;
  std::string list;
  wire::put_bytes(list, ids);
  for (std::size_t shard = 0; shard < shards.size(); ++shard) {
    const auto now = shards[shard]->read();
    const auto at = now->open(table::meta);
    for (bool there = at->seek(shard_map_keys_prefix); there && at->key().starts_with(shard_map_keys_prefix); there = at->next())
      wire::put_varint(list.append(at->value()), shard);
  }
  for (auto* const s : shards) {
    const auto tx = s->write();
    tx->put(table::meta, shard_map_list_key, list);
    tx->commit();
  }
}

void shard_map::put_list(write_transaction& tx, std::string_view listed) {
  if (!listed.empty()) tx.put(table::meta, shard_map_list_key, listed);
}

std::string shard_map::list_old(const snapshot& now, const system_declaration& system) {
  if (const auto list = now.get(table::meta, shard_map_list_key)) return std::string(*list);
  if (std::ranges::any_of(system.contexts, [&](const auto& c) { return now.get(table::meta, allocated_before_key(c.id)).has_value(); }))
    throw storage_error(storage_errc::format, with_program_name("the data lack the list that locates aggregates from before the number of "
                                                                "shards changed; run 'crema restore' to write that list"));
  return {};
}

void shard_map::load_list(std::string_view listed) {
  restored_placement found;
  found.ids.assign(contexts_.size(), {0});
  wire::reader in(listed);
  for (wire::reader ids(in.done() ? listed : in.bytes()); !ids.done();) {
    const auto context = std::ranges::find(contexts_, static_cast<stored_id>(ids.varint()));
    const auto highest = ids.varint();
    std::vector<std::uint8_t> of_context;
    for (shard_id bit = 1; bit <= shards_; bit *= 2) {
      const auto bitmap = ids.take(highest / 8 + 1);
      of_context.resize(highest + 1);
      for (std::uint64_t id = 1; id <= highest; ++id)
        if (has_bit(bitmap, id)) of_context[id] = static_cast<std::uint8_t>(of_context[id] | bit);
    }
    if (std::ranges::max(of_context) > shards_) throw decode_error("the shard map assigns an aggregate to a shard that does not exist");
    if (context == contexts_.end()) continue;  // a context that only a newer version declares
    found.ids[static_cast<std::size_t>(context - contexts_.begin())] = std::move(of_context);
  }
  while (!in.done()) {
    const auto key = in.take(sizeof idempotency_key::key);
    found.keys.emplace(key, static_cast<shard_id>(in.varint()));
  }
  loaded_ = std::move(found);
  for (std::size_t context = 0; context < loaded_.ids.size(); ++context) allocated_before_[context] = loaded_.ids[context].size();
  has_loaded_ = true;
}

}  // namespace crema::storage
