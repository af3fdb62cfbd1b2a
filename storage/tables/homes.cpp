#include "storage/tables/homes.hpp"

#include "storage/tables/layout.hpp"

namespace crema::storage {

std::uint64_t homes::allocated_before(std::uint16_t context) const {
  auto& known = allocated_before_[context];
  if (const auto n = known.load(std::memory_order_relaxed); n != 0) return n - 1;
  const auto now = state_of_(0).read();
  if (!now->get(table::meta, "format")) return 0;  // this node has no copy yet
  note_highest_old(*now);
  return known - 1;
}

void homes::note_highest_old(const snapshot& now) const {
  for (std::uint16_t context = 0; context < static_cast<std::uint16_t>(allocated_before_.size()); ++context)
    allocated_before_[context] = read_number(now, table::meta, allocated_before_key(context)).value_or(0) + 1;
}

shard_id homes::of(std::uint16_t context, std::uint64_t id) const {
  const auto by_number = shard_of(id, shards_);
  if (!is_old(context, id)) return by_number;
  if (has_learnt_) return learnt_[context][id] == 0 ? by_number : learnt_[context][id] - 1U;
  for (shard_id shard = 0; shard < shards_; ++shard) {
    const auto now = state_of_(shard).read();
    for (const auto& where : {collection_ref{false, context}, archive_of(context)})
      if (now->get(table::state, row_key(where, id))) return shard;
  }
  return by_number;
}

std::string homes::list_old(const snapshot& now, std::size_t contexts) {
  std::string out;
  const auto at = now.open(table::state);
  for (std::uint16_t context = 0; context < static_cast<std::uint16_t>(contexts); ++context) {
    const auto highest = read_number(now, table::meta, allocated_before_key(context)).value_or(0);
    std::string bits(highest / 8 + 1, '\0');
    for (const auto& where : {collection_ref{false, context}, archive_of(context)}) {
      const auto last = row_key(where, highest);
      for (bool there = at->seek(row_key(where, 1)); there && at->key() <= last; there = at->next()) {
        const auto id = tail_number(at->key());
        bits[id / 8] = static_cast<char>(bits[id / 8] | 1 << id % 8);
      }
    }
    wire::put_varint(out, highest);
    out.append(bits);
  }
  return out;
}

void homes::learn(shard_id first, const std::function<std::string(shard_id)>& listed) {
  std::vector<std::vector<std::uint8_t>> found(allocated_before_.size());
  bool has_any = true;
  for (shard_id n = 0; n < shards_ && has_any; ++n) {
    const auto shard = (first + n) % shards_;
    const auto list = listed(shard);
    wire::reader in(list);
    has_any = false;
    for (auto& of_context : found) {
      const auto highest = in.varint();
      const auto bits = in.take(highest / 8 + 1);
      has_any = has_any || highest > 0;
      of_context.resize(highest + 1);
      for (std::uint64_t id = 1; id <= highest; ++id)
        if ((bits[id / 8] >> id % 8 & 1) != 0) of_context[id] = static_cast<std::uint8_t>(shard + 1);
    }
  }
  learnt_ = std::move(found);
  for (std::size_t context = 0; context < learnt_.size(); ++context) allocated_before_[context] = learnt_[context].size();
  has_learnt_ = true;
}

}  // namespace crema::storage
