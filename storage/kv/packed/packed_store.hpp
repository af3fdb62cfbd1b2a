// Wraps a store and packs adjacent entries of the table `index` into blocks.
//
// Index entries are numerous, small and similar. Stored as a separate row, an entry takes about 40 bytes, and each change needs a search.
// In a block, an entry takes about five bytes, and consecutive changes update one row. So the table needs a seventh of the pages, and a
// commit dirties fewer pages.
//
// A row's key is the lower bound of its block, which extends to the next row's key. No block is empty. A direct reader of the wrapped store
// sees the blocks. Threads: see storage/store.hpp.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/encoding/wire.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// Adjacent table entries, encoded as one value (docs/internals/formats/tables.md).
///
/// Keys are prefix-compressed and numbers are delta-encoded. An entry that differs from an earlier entry only in its numbers stores a
/// one-byte reference to that entry, plus its numbers. This shrinks an index entry from 40 bytes to five. Consecutive entries that have no
/// value and differ only in the key's trailing number form a "run", which stores only the deltas of those numbers.
///
/// This class reads or changes a whole block. Views of keys and values are valid until the next load, put or clear.
class entry_block {
 public:
  void clear() noexcept;
  /// Replaces the contents with the output of encode(). Throws decode_error.
  void load(std::string_view encoded);

  bool empty() const noexcept { return entries_.empty(); }
  std::size_t size() const noexcept { return entries_.size(); }
  std::string_view key(std::size_t i) const noexcept { return view(entries_[i].key); }
  std::string_view value(std::size_t i) const noexcept { return view(entries_[i].value); }
  /// The position of the first entry with a key ≥ `key`.
  std::size_t lower_bound(std::string_view key) const noexcept { return lower_bound(key, 0, size()); }

  void put(std::string_view key, std::string_view value);
  bool erase(std::string_view key);  ///< returns false if the block does not have the key

  /// Encodes the entries from position `first` on: as many as fit into `bytes_max`, but at least one. Sets `next` to the position after the
  /// last encoded entry.
  std::string encode(std::size_t first, std::size_t bytes_max, std::size_t& next) const;

 private:
  struct piece {
    std::uint32_t at = 0, size = 0;
  };
  struct entry {
    piece key, value;
    bool continues = false;  // the entry has no value, and its key differs from the previous key only in the trailing number
  };
  std::string_view view(piece p) const noexcept { return {text_.view().data() + p.at, p.size}; }
  piece keep(std::string_view bytes);
  std::size_t lower_bound(std::string_view key, std::size_t first, std::size_t end) const noexcept;

  wire::writer text_;
  std::vector<entry> entries_;
  std::size_t last_put_ = 0;  // the position of the last put, as a hint for the next search
};

/// Encodes a block entry by entry. The entries must be added in key order.
class entry_writer {
 public:
  /// How many recent shapes are remembered for reuse by later entries. A shape is an entry without its numbers and its value.
  static constexpr std::size_t shapes_kept = 16;

  /// Adds an entry. Returns false, and adds nothing, if the block would exceed `bytes_max`. The key must stay valid until the next call.
  /// Pass `continues` if the entry is known to have no value, and a key that differs from the previous key only in a short trailing number.
  bool add(std::string_view key, std::string_view value, std::size_t bytes_max, bool continues = false);
  std::string finish() const;

 private:
  // The shape of an entry: the entry without its numbers and its value.
  struct shape {
    std::uint32_t at;      // the offset in body_ of the key's suffix, which it does not share with the previous key
    std::uint16_t length;  // the length of that suffix
    std::uint8_t shared;   // the length of the prefix that the key shares with the previous key
    std::uint8_t flags;
  };
  void put_entry(std::string_view key, std::string_view value);
  void put_shape(std::size_t shared, std::string_view rest, unsigned flags);
  void put_number(std::uint64_t n);

  wire::writer body_;
  std::string_view before_;
  std::size_t count_ = 0;
  std::size_t shape_count_ = 0;  // the number of entries that were written with a shape, that is, not as part of a run of deltas
  std::size_t run_length_ = 0;   // the length of the run that the next entry may extend; 0 if there is none
  std::size_t run_head_ = 0;     // the offset of that run's header in body_
  std::uint64_t number_ = 0;     // the last number that was written, which is the base of the next delta
  std::size_t distance_ = 0;     // how many shapes back the last matching shape was found
  std::array<shape, shapes_kept> shapes_;
};

/// Looks up one key in an encoded block, without loading the block into an entry_block. Throws decode_error.
std::optional<std::string> find_in_block(std::string_view encoded, std::string_view key);
struct found_entry {
  std::string key, value;
};
/// Returns the last entry before `key` in an encoded block, without loading the block into an entry_block. Throws decode_error.
std::optional<found_entry> last_before_in_block(std::string_view encoded, std::string_view key);
/// How many entries an encoded block has. Throws decode_error.
std::uint64_t entries_in_block(std::string_view encoded);

/// The maximum encoded block size. Eight blocks fit on a page, including key, checksum and LMDB header.
inline constexpr std::size_t block_bytes_max = 476;

/// A block that exceeds `bytes_max` is split, unless it has only one entry.
std::unique_ptr<store> make_packed_store(std::shared_ptr<store> below, std::size_t bytes_max = block_bytes_max);

}  // namespace crema::storage
