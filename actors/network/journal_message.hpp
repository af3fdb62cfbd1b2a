// The messages by which a view or the books read the journal of a shard. They travel in a message_batch, and get no receipt: a reader asks
// again. Format: docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/network/message_batch.hpp"

namespace crema::actors {

/// Who reads: the books, or else the view with this stored_id, plus 1.
enum class journal_reader_id : std::uint32_t { books = 0 };
constexpr journal_reader_id reader_of_view(stored_id view) noexcept { return static_cast<journal_reader_id>(to_number(view) + 1U); }

struct journal_request {
  /// Marks the batch. No context has this id.
  static constexpr stored_id context{stored_id_count + 4};

  journal_reader_id reader{};
  std::uint64_t position = 0;
  std::uint64_t round = 0;   ///< comes back with the piece
  std::uint64_t digest = 0;  ///< of the reader's books. If the source has the same, it leaves out the records without an amount for them
  bool waits = false;        ///< the piece comes only once there is an event for the reader

  std::string encode() const;
  /// Throws decode_error.
  static journal_request decode(std::string_view bytes);
};

struct journal_piece {
  static constexpr stored_id context{stored_id_count + 5};

  journal_reader_id reader{};
  std::uint64_t position = 0;  ///< of the request; 0: there was none, and the source has amounts for the books
  std::uint64_t round = 0;
  std::uint64_t next = 0;  ///< where the following piece begins
  std::uint64_t end = 0;   ///< of the source's journal
  std::string records{};
  bool is_waiting = false;  ///< the source goes on as if it had got a request that waits at `next`

  /// The reader has read records that the source has lost, and must begin again.
  bool reports_loss() const noexcept { return position != 0 && next == 0; }

  bool is_last() const noexcept { return next >= end; }
  void add(std::uint64_t sequence, std::uint16_t partition, std::string_view body);
  /// Throws decode_error.
  std::vector<storage::record_ptr> decode_records(shard_id source, const type_catalog& types) const;

  std::string encode() const;
  /// Throws decode_error.
  static journal_piece decode(std::string_view bytes);
};

}  // namespace crema::actors
