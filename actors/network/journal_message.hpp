// The messages by which a view or the books read the journal of a shard. Format: docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "actors/network/requests/message_kind.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

/// Who reads: the books, or else the view with this stored_id, plus 1.
enum class journal_reader_id : std::uint32_t { books = 0 };
constexpr journal_reader_id reader_of_view(stored_id view) noexcept { return static_cast<journal_reader_id>(to_number(view) + 1U); }

struct journal_piece {
  std::uint64_t position = 0;  ///< of the request
  std::uint64_t next = 0;      ///< where the following piece begins
  std::uint64_t end = 0;       ///< of the source's journal
  std::string records{};
  bool will_notify = false;  ///< the source sends an event_notice once it has an event for the view at `next` or later

  /// The reader has read records that the source has lost, and must begin again.
  bool reports_loss() const noexcept { return next == 0; }

  bool is_last() const noexcept { return next >= end; }
  void add(std::uint64_t sequence, std::uint16_t partition, std::string_view body);
  /// Throws decode_error.
  std::vector<storage::record_ptr> decode_records(shard_id source, const type_catalog& types) const;

  std::string encode() const;
  /// Throws decode_error.
  static journal_piece decode(std::string_view bytes);
};

struct journal_request {
  static constexpr auto kind = message_kind::read_journal;
  using response = journal_piece;

  journal_reader_id reader{};
  std::uint64_t position = 0;
  std::uint64_t digest = 0;  ///< of the reader's books. If the source has the same, it leaves out the records without an amount for them

  std::string encode() const;
  /// Throws decode_error.
  static journal_request decode(std::string_view bytes);
};

/// Brings a view the piece with a new event for it, which saves a request. If the notice is lost, the view finds the event with its next
/// poll.
struct event_notice {
  static constexpr auto kind = message_kind::journal_notice;
  using response = void;

  journal_reader_id reader{};
  journal_piece piece{};  ///< begins where the last piece for this reader has ended

  std::string encode() const;
  /// Throws decode_error.
  static event_notice decode(std::string_view bytes);
};

/// The responder's books have counted the records of the asking shard before `position`.
struct amounts_counted {
  std::uint64_t position = 0;

  std::string encode() const;
  /// Throws decode_error.
  static amounts_counted decode(std::string_view bytes);
};

/// Tells the books of another shard that the sender has amounts for them. They respond once they have fetched and counted these.
struct amounts_notice {
  static constexpr auto kind = message_kind::announce_amounts;
  using response = amounts_counted;

  std::uint64_t before = 0;  ///< the amounts are in records before this sequence

  std::string encode() const;
  /// Throws decode_error.
  static amounts_notice decode(std::string_view bytes);
};

}  // namespace crema::actors
