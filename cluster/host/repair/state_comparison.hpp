// Detects replicas that have diverged through a disk error, a memory error or a bug in Crema. No other check would.
//
// The leader commits a row that names a piece of the state. Each replica hashes that piece as of this entry, and broadcasts the digest. A
// replica that differs from the majority counts as damaged, and is rebuilt. Then the next piece is checked.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "storage/store.hpp"

namespace crema::cluster {

struct state_chunk {
  std::uint64_t number = 0;  ///< counts the pieces: 1, 2, 3 …
  storage::scrub_position begin;
};

struct chunk_digest {
  std::uint64_t number = 0;  ///< of the piece; 0: none was hashed yet
  std::uint64_t digest = 0;
  friend bool operator==(const chunk_digest&, const chunk_digest&) = default;
};

/// The change that asks every replica for the digest of a piece. FROZEN: docs/formats/log.md.
std::string put_state_chunk(const state_chunk& piece);
bool asks_for_digest(std::string_view changes) noexcept;
/// The latest one, or the first of all.
state_chunk read_state_chunk(const storage::snapshot& state);

struct hashed_chunk {
  chunk_digest digest;
  state_chunk next;
};
/// Hashes about `bytes` of the replicated state.
hashed_chunk hash_chunk(const storage::snapshot& state, const state_chunk& piece, std::uint64_t bytes);

struct digest_verdict {
  enum class kind : std::uint8_t {
    decided,     ///< a majority of the voters has the same digest
    incomplete,  ///< too few have answered, and those agree
    disputed,    ///< digests differ, and the missing ones may still make a majority
    diverged     ///< digests differ, and there can be no majority
  };
  kind is = kind::decided;
  std::set<std::string> odd = {};  ///< the nodes that differ from the majority
  friend bool operator==(const digest_verdict&, const digest_verdict&) = default;
};
/// `digests`: of one piece, by node.
digest_verdict compare_digests(const std::map<std::string, std::uint64_t>& digests, std::size_t voters);

/// One replica's part in the comparison.
class state_comparison {
 public:
  /// The state has just applied an entry that asks for a digest. Returns false if the piece is damaged; then there is no digest.
  [[nodiscard]] bool hash(const storage::snapshot& state);
  const chunk_digest& digest() const noexcept { return hashed_.digest; }
  void forget() { hashed_ = {}; }

  // Leader only:
  /// True: it is time to compare, and to ask for a piece.
  bool take_turn(std::chrono::steady_clock::time_point now, std::uint64_t shards_led = 1);
  /// The same piece again while its digests differ.
  state_chunk next_chunk(const storage::snapshot& state, const digest_verdict& last);

 private:
  hashed_chunk hashed_;      // the latest
  std::uint64_t asked_ = 0;  // the highest number that this replica gave a piece
  std::chrono::steady_clock::time_point compares_at_;
};

}  // namespace crema::cluster
