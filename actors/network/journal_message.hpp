// The messages with which a view or the invariant checker reads the journal of another shard. The format is FROZEN, and is described in
// docs/internals/formats/peer-protocol.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "actors/network/requests/message_kind.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

/// Identifies the reader of a journal: 0 for the invariant checker, and the view's stored_id plus 1 for a view.
enum class journal_reader_id : std::uint32_t { invariants = 0 };
constexpr journal_reader_id reader_of_view(stored_id view) noexcept { return static_cast<journal_reader_id>(to_number(view) + 1U); }

/// The response to a journal_request: the reader's records from one range of the source shard's journal.
struct journal_piece {
  std::uint64_t position = 0;  ///< the position that the request asked for
  std::uint64_t next = 0;      ///< the position at which the next piece begins
  std::uint64_t end = 0;       ///< the current end of the source shard's journal
  std::string records{};
  /// If true, the source shard will send an event_notice as soon as it has an event for the view at position `next` or later.
  bool will_notify = false;

  /// Whether the source shard has lost records that the reader has already read. The reader must then start from the beginning.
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
  /// A digest of the reader's invariants. If the source shard has the same digest, it leaves out the records that add no amount to any
  /// invariant.
  std::uint64_t digest = 0;

  std::string encode() const;
  /// Throws decode_error.
  static journal_request decode(std::string_view bytes);
};

/// Pushes a piece of the journal with a new event to a view, which saves the view a request. If the notice is lost, the view finds the
/// event with its next poll.
struct event_notice {
  static constexpr auto kind = message_kind::journal_notice;
  using response = void;

  journal_reader_id reader{};
  journal_piece piece{};  ///< begins where the previous piece for this reader ended

  std::string encode() const;
  /// Throws decode_error.
  static event_notice decode(std::string_view bytes);
};

/// The response to an amounts_notice: the responding shard's invariant checker has counted the requesting shard's records before
/// `position`.
struct amounts_counted {
  std::uint64_t position = 0;

  std::string encode() const;
  /// Throws decode_error.
  static amounts_counted decode(std::string_view bytes);
};

/// Tells the invariant checker of another shard that the sending shard has recorded new amounts for its invariants. The checker responds
/// once it has fetched and counted these amounts.
struct amounts_notice {
  static constexpr auto kind = message_kind::announce_amounts;
  using response = amounts_counted;

  std::uint64_t before = 0;  ///< the amounts are in records before this sequence

  std::string encode() const;
  /// Throws decode_error.
  static amounts_notice decode(std::string_view bytes);
};

}  // namespace crema::actors
