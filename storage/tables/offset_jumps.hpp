// Stores the points at which the event feed's offsets have jumped ahead in this shard after a recovery (feed::offset_jump). They are in the
// table `meta`: docs/internals/formats/tables.md.
#pragma once

#include <vector>

#include <crema/time.hpp>
#include "core/queries/feed_offsets.hpp"
#include "storage/layout/layout.hpp"
#include "storage/store.hpp"

namespace crema::storage {

inline std::string offset_jump_keys() { return std::string(feed_notes_prefix) + feed::offset_jumps_prefix; }

/// Returns all offset jumps, oldest first. Throws decode_error.
inline std::vector<feed::offset_jump> read_offset_jumps(const snapshot& s) {
  std::vector<feed::offset_jump> all;
  const auto prefix = offset_jump_keys();
  const auto at = s.open(table::meta);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
    all.push_back(feed::offset_jump::decode(at->value()));
  return all;
}

/// Adds an offset jump before the record with this sequence. The caller must commit the transaction.
inline void put_offset_jump(write_transaction& tx, std::uint64_t sequence, timestamp now) {
  const auto before = read_offset_jumps(tx);
  const auto jump = feed::offset_jump::after(before.empty() ? 0 : before.back().offset, sequence, static_cast<std::uint64_t>(now.ms));
  tx.put(table::meta, offset_jump_keys() + number_key(sequence), jump.encode());
}

}  // namespace crema::storage
