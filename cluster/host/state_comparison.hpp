// Whether all replicas have the same state: nothing else would show that a disk, memory or a fault of Crema's own has changed one of them.
//
// The leader writes a row that names a piece of the state. Each replica hashes that piece as it is at this very entry, and tells the others
// the result. A majority is right. A replica that has something else begins anew with a copy of theirs. Then the next piece follows.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "storage/store.hpp"

namespace crema::cluster {

struct state_piece {
  std::uint64_t number = 0;  ///< counts the pieces: 1, 2, 3 …
  storage::scrub_position begin;
};

struct piece_digest {
  std::uint64_t number = 0;  ///< of the piece; 0: none was hashed yet
  std::uint64_t digest = 0;
  friend bool operator==(const piece_digest&, const piece_digest&) = default;
};

/// The change that asks every replica for the digest of a piece. FROZEN: docs/formats/log.md.
std::string put_piece(const state_piece& piece);
bool asks_for_digest(std::string_view changes) noexcept;
/// The latest one, or the first of all.
state_piece read_piece(const storage::snapshot& state);

struct hashed_piece {
  piece_digest digest;
  state_piece next;
};
/// Hashes some `bytes` of what replicas have in common.
hashed_piece hash_piece(const storage::snapshot& state, const state_piece& piece, std::uint64_t bytes);

/// Nodes that have not what the majority of `voters` has; nothing where no majority has the same.
std::optional<std::set<std::string>> find_odd(const std::map<std::string, std::uint64_t>& digests, std::size_t voters);

}  // namespace crema::cluster
