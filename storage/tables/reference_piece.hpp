// Divides a delta of reference data into pieces of a bounded size for its transfer to another shard, and joins the pieces again (ADR 167).
//
// The sender keeps no state. It lists its current rows in the order in which they last changed, from the position that the receiver names.
// A row that changes during the transfer moves to the end of that order, so a later piece has the row again. The pieces up to the end of
// the order are therefore a delta to the version that the sender had when it made the last piece.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "storage/tables/reference_delta.hpp"

namespace crema::storage {

/// About how many bytes of reference data one message or one write set contains. A single row is never divided, so it may exceed this size.
inline constexpr std::size_t reference_piece_bytes = std::size_t{2} << 20U;

/// The place of a row in the order in which the rows last changed.
struct reference_position {
  std::uint64_t changed_in = 0;
  stored_id context{};
  std::uint64_t id = 0;
  friend auto operator<=>(const reference_position&, const reference_position&) = default;
};

struct reference_piece {
  reference_delta delta;                     ///< the rows of this piece, and the sender's version when it made the piece
  std::optional<reference_position> from{};  ///< where this piece begins; nullopt in the first piece
  std::optional<reference_position> next{};  ///< where the next piece begins; nullopt in the last piece
};

/// Collects in memory the pieces that one sender sends of one shard's reference data. Not thread-safe.
class reference_transfer {
 public:
  /// Adds a piece. Returns false, and ignores the piece, unless it is the piece that next() names.
  bool add(reference_piece piece);
  /// Where the next piece must begin. It is nullopt before the first piece and after the last piece.
  const std::optional<reference_position>& next() const noexcept { return next_; }
  /// Whether the remaining pieces are of use to a copy that has the version `copy`. A copy that has diverged can use only a whole part.
  bool is_useful_to(reference_version copy, bool has_diverged) const noexcept;
  /// Returns the joined delta. Call it after the last piece.
  reference_delta join() &&;

 private:
  std::uint64_t since_ = 0;
  reference_version version_;
  std::optional<reference_position> next_;
  std::map<std::pair<stored_id, std::uint64_t>, reference_delta::entry> rows_;
};

}  // namespace crema::storage
