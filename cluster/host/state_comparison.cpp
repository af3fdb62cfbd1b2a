#include "cluster/host/state_comparison.hpp"

#include <xxhash.h>

#include <algorithm>

#include "cluster/byte_layout.hpp"
#include "storage/write_set.hpp"

namespace crema::cluster {

namespace {

using storage::table;

constexpr std::string_view piece_key = "piece";

// What a replica keeps about itself (replica.hpp, storage::state_place).
bool is_own(table t, std::string_view key) noexcept { return t == table::applied && (key == "place" || key.starts_with("replica")); }

std::uint64_t hash(std::string_view bytes, std::uint64_t seed) noexcept { return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed); }

}  // namespace

void layout(auto& io, is<state_piece> auto& piece) { io(piece.number, piece.begin.where, piece.begin.key); }

std::string put_piece(const state_piece& piece) {
  std::string changes;
  storage::append_change(changes, {table::applied, piece_key, encode(piece)});
  return changes;
}

bool asks_for_digest(std::string_view changes) noexcept {
  constexpr std::size_t table_and_length = 2;
  return changes.size() > table_and_length && static_cast<table>(changes[0]) == table::applied &&
         changes.substr(1).starts_with(static_cast<char>(piece_key.size())) && changes.substr(table_and_length).starts_with(piece_key);
}

state_piece read_piece(const storage::snapshot& state) {
  const auto row = state.get(table::applied, piece_key);
  return row ? decode<state_piece>(*row) : state_piece{1, {}};
}

hashed_piece hash_piece(const storage::snapshot& state, const state_piece& piece, std::uint64_t bytes) {
  std::uint64_t digest = 0, seen = 0;
  for (auto t = static_cast<std::size_t>(piece.begin.where); t < storage::table_count; ++t) {
    const auto where = static_cast<table>(t);
    const auto at = state.open(where);
    for (bool there = at->seek(seen == 0 && where == piece.begin.where ? piece.begin.key : std::string()); there; there = at->next()) {
      if (seen >= bytes) return {{piece.number, digest}, {piece.number + 1, {where, std::string(at->key())}}};
      if (is_own(where, at->key())) continue;
      digest = hash(at->value(), hash(at->key(), digest + t));
      seen += at->key().size() + at->value().size();
    }
  }
  return {{piece.number, digest}, {piece.number + 1, {}}};
}

std::optional<std::set<std::string>> find_odd(const std::map<std::string, std::uint64_t>& digests, std::size_t voters) {
  const auto have = [&](std::uint64_t digest) {
    return static_cast<std::size_t>(std::count_if(digests.begin(), digests.end(), [&](const auto& d) { return d.second == digest; }));
  };
  const auto right = std::find_if(digests.begin(), digests.end(), [&](const auto& d) { return have(d.second) > voters / 2; });
  if (right == digests.end()) return std::nullopt;
  std::set<std::string> odd;
  for (const auto& [node, digest] : digests)
    if (digest != right->second) odd.insert(node);
  return odd;
}

}  // namespace crema::cluster
