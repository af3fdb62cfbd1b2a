#include "cluster/host/state/state_comparison.hpp"

#include <xxhash.h>

#include <algorithm>

#include "cluster/byte_layout.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/write_set.hpp"

namespace crema::cluster {

namespace {

using storage::table;

constexpr std::string_view piece_key = "piece";

// Whether the row describes the local replica and is not replicated (see replica.hpp and storage::state_position). Such rows differ between
// replicas, so the digest leaves them out.
bool is_own(table t, std::string_view key) noexcept { return t == table::applied && (key == "place" || key == "replica.identity"); }

std::uint64_t hash(std::string_view bytes, std::uint64_t seed) noexcept { return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed); }

}  // namespace

void layout(auto& io, is<state_chunk> auto& chunk) { io(chunk.number, chunk.begin.where, chunk.begin.key); }

std::string put_state_chunk(const state_chunk& chunk) {
  std::string changes;
  storage::append_change(changes, {table::applied, piece_key, encode(chunk)});
  return changes;
}

bool asks_for_digest(std::string_view changes) noexcept {
  constexpr std::size_t table_and_length = 2;
  return changes.size() > table_and_length && static_cast<table>(changes[0]) == table::applied &&
         changes.substr(1).starts_with(static_cast<char>(piece_key.size())) && changes.substr(table_and_length).starts_with(piece_key);
}

state_chunk read_state_chunk(const storage::snapshot& state) {
  const auto row = state.get(table::applied, piece_key);
  return row ? decode<state_chunk>(*row) : state_chunk{1, {}};
}

hashed_chunk hash_chunk(const storage::snapshot& state, const state_chunk& chunk, std::uint64_t bytes) {
  std::uint64_t digest = 0, seen = 0;
  for (auto t = static_cast<std::size_t>(chunk.begin.where); t < storage::table_count; ++t) {
    const auto where = static_cast<table>(t);
    const auto at = state.open(where);
    for (bool there = at->seek(seen == 0 && where == chunk.begin.where ? chunk.begin.key : std::string()); there; there = at->next()) {
      if (seen >= bytes) return {{chunk.number, digest}, {chunk.number + 1, {where, std::string(at->key())}}};
      if (is_own(where, at->key())) continue;
      digest = hash(at->value(), hash(at->key(), digest + t));
      seen += at->key().size() + at->value().size();
    }
  }
  return {{chunk.number, digest}, {chunk.number + 1, {}}};
}

digest_comparison compare_digests(const std::map<std::string, std::uint64_t>& digests, std::size_t voters) {
  std::map<std::uint64_t, std::size_t> counts;
  for (const auto& [node, digest] : digests) ++counts[digest];
  const auto commonest = std::ranges::max_element(counts, {}, [](const auto& c) { return c.second; });
  if (commonest == counts.end() || commonest->second <= voters / 2) {
    if (counts.size() <= 1) return {digest_comparison::kind::incomplete};
    const auto missing = voters - std::min(voters, digests.size());
    return {commonest->second + missing > voters / 2 ? digest_comparison::kind::disputed : digest_comparison::kind::diverged};
  }
  digest_comparison comparison;
  for (const auto& [node, digest] : digests)
    if (digest != commonest->first) comparison.outliers.insert(node);
  return comparison;
}

bool state_comparison::hash(const storage::snapshot& state) {
  constexpr std::uint64_t bytes = 512U << 10U;  // hashed in 1 to 3 ms
  const auto chunk = read_state_chunk(state);
  try {
    hashed_ = hash_chunk(state, chunk, bytes);
    return true;
  } catch (const storage::storage_error& e) {
    telemetry::log(telemetry::level::error, "a part of this node's data cannot be read; check the node's disk", {{"error", e.what()}});
    forget();
    return e.code() != storage::storage_errc::corrupt;
  }
}

bool state_comparison::begin_round(std::chrono::steady_clock::time_point now, std::uint64_t shards_led) {
  if (now < compares_at_) return false;
  compares_at_ = now + std::chrono::seconds(2 * shards_led);  // a node hashes at the same rate, however many shards it leads
  return true;
}

state_chunk state_comparison::next_chunk(const storage::snapshot& state, const digest_comparison& last) {
  const auto present = read_state_chunk(state);
  const bool differs =
      !last.outliers.empty() || last.is == digest_comparison::kind::disputed || last.is == digest_comparison::kind::diverged;
  auto next = hashed_.digest.number == 0 || differs ? present : hashed_.next;
  // Each request for a digest gets a new number, even if it repeats a chunk. So all digests with the same number describe the state at the
  // same log index.
  next.number = asked_ = std::max(present.number, asked_) + 1;
  return next;
}

}  // namespace crema::cluster
