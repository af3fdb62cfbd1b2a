// The checkpoint of a shard's books, under books_key(). Format: docs/formats/tables.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/queries/book_sums.hpp"
#include "storage/layout/shard_map.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct stored_books {
  /// How far this shard and another one have come with each other's amounts.
  struct peer {
    std::uint64_t position = 1;     ///< its records before this sequence are counted here
    std::uint64_t owed_before = 0;  ///< this shard's records from this sequence on have no amount for it
  };

  std::uint64_t position = 1;  ///< this shard's records before this sequence are counted
  timestamp at{};              ///< of the last of them
  std::vector<peer> peers{};   ///< by shard; empty unless amounts may cross shards
  std::string sums{};          ///< book_sums::encode()

  /// Throws storage_error or decode_error.
  static std::optional<stored_books> read(const snapshot& s, const system_declaration& system);
  std::string encode() const;
};

/// The number of shards, if a book may have amounts for another one; else 0.
shard_id book_peers(const system_declaration& system, shard_position in) noexcept;

/// The shard that counts an amount which `recorder` has recorded: that of the aggregate under whose number it counts.
inline shard_id counting_shard(const shard_map& shards, const book_declaration& book, const book_entry& entry, std::uint64_t number,
                               shard_id recorder) {
  return entry.number || book.spans_microservices ? shards.of(book.context, number) : recorder;
}

}  // namespace crema::storage
