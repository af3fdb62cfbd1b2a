// Detects replicas that have diverged because of a disk error, a memory error or a bug in Crema. No other check would detect that.
//
// The leader commits a row that names a chunk of the state. Each replica hashes that chunk right after it has applied this entry, and
// broadcasts the digest. A replica whose digest differs from the majority counts as damaged, and is repaired. The leader then names the
// next chunk. divergence_check drives these steps.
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
  std::uint64_t number = 0;  ///< numbers the requests for a digest, starting at 1
  storage::scrub_position begin;
};

struct chunk_digest {
  std::uint64_t number = 0;  ///< the number of the hashed chunk; 0 if no chunk was hashed yet
  std::uint64_t digest = 0;
  friend bool operator==(const chunk_digest&, const chunk_digest&) = default;
};

/// Returns the write set that asks every replica for the digest of a chunk. FROZEN: docs/internals/formats/log.md.
std::string put_state_chunk(const state_chunk& chunk);
bool asks_for_digest(std::string_view changes) noexcept;
/// Reads the chunk whose digest was requested last. If there was no request yet, returns the first chunk of the state.
state_chunk read_state_chunk(const storage::snapshot& state);

struct hashed_chunk {
  chunk_digest digest;
  state_chunk next;
};
/// Hashes about `bytes` of the replicated state.
hashed_chunk hash_chunk(const storage::snapshot& state, const state_chunk& chunk, std::uint64_t bytes);

struct digest_comparison {
  enum class kind : std::uint8_t {
    decided,     ///< a majority of the voters has the same digest
    incomplete,  ///< too few replicas have reported for a majority, but all reported digests agree
    disputed,    ///< the digests differ, but the missing digests could still form a majority
    diverged     ///< digests differ, and there can be no majority
  };
  kind is = kind::decided;
  std::set<std::string> outliers = {};  ///< the nodes that differ from the majority
  friend bool operator==(const digest_comparison&, const digest_comparison&) = default;
};
/// Compares the digests of one chunk, keyed by node name. `voters` is the number of voters in the shard.
digest_comparison compare_digests(const std::map<std::string, std::uint64_t>& digests, std::size_t voters);

/// One replica's state in the periodic comparison of data between replicas.
class state_comparison {
 public:
  /// Hashes the requested chunk. Call it right after an entry that requests a digest was applied. Returns false if the chunk is damaged, in
  /// which case there is no digest.
  [[nodiscard]] bool hash(const storage::snapshot& state);
  const chunk_digest& digest() const noexcept { return hashed_.digest; }
  void forget() { hashed_ = {}; }

  // Call the following functions only on the leader.
  /// Returns true if it is time to compare the digests and to request the next chunk. It then schedules the next round.
  bool begin_round(std::chrono::steady_clock::time_point now, std::uint64_t shards_led = 1);
  /// Returns the chunk to request next. As long as the digests of a chunk differ, that chunk is requested again.
  state_chunk next_chunk(const storage::snapshot& state, const digest_comparison& last);

 private:
  hashed_chunk hashed_;      // the latest chunk that this replica has hashed
  std::uint64_t asked_ = 0;  // the highest chunk number that this replica has requested
  std::chrono::steady_clock::time_point compares_at_;
};

}  // namespace crema::cluster
