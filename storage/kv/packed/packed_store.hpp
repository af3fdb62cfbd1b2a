// Wraps a store and packs adjacent entries of the table `index` into blocks.
//
// Index entries are numerous, small and similar. As separate rows, each takes about 40 bytes, and one search per change. In a block, each
// takes five bytes, and a run of changes updates one row. So the table needs a seventh of the pages, and a commit dirties fewer of them.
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

/// Adjacent table entries, encoded as one value: docs/formats/tables.md. Pure.
///
/// Keys are prefix-compressed and numbers are delta-encoded. An entry that differs from an earlier one only in its numbers refers to it
/// with one byte. This shrinks an index entry from 40 bytes to five. Rows with the same value form a run, which stores only the deltas of
/// their numbers.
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
  /// The first entry with a key ≥ `key`.
  std::size_t lower_bound(std::string_view key) const noexcept { return lower_bound(key, 0, size()); }

  void put(std::string_view key, std::string_view value);
  bool erase(std::string_view key);  ///< false: it was not there

  /// The entries from `first` on, as many as have room in `bytes_max`, at least one. `next` is set behind the last.
  std::string encode(std::size_t first, std::size_t bytes_max, std::size_t& next) const;

 private:
  struct piece {
    std::uint32_t at = 0, size = 0;
  };
  struct entry {
    piece key, value;
    bool continues = false;  // it differs from the entry before only in the number at its end, and has no value
  };
  std::string_view view(piece p) const noexcept { return {text_.view().data() + p.at, p.size}; }
  piece keep(std::string_view bytes);
  std::size_t lower_bound(std::string_view key, std::size_t first, std::size_t end) const noexcept;

  wire::writer text_;
  std::vector<entry> entries_;
  std::size_t last_put_ = 0;  // only a hint
};

/// Encodes entries as they come, sorted by key.
class entry_writer {
 public:
  /// An entry can reuse the shape of an earlier entry at less than this distance.
  static constexpr std::size_t shapes_kept = 16;

  /// Returns false, and adds nothing, if the block would exceed `bytes_max`. The key must live until the next call. `continues`: it is
  /// known to differ from the key before only in a short number at its end, and to have no value.
  bool add(std::string_view key, std::string_view value, std::size_t bytes_max, bool continues = false);
  std::string finish() const;

 private:
  // An entry without its numbers and its value.
  struct shape {
    std::uint32_t at;      // of what it does not share with the key before, in the body
    std::uint16_t length;  // of that
    std::uint8_t shared;   // bytes, with the key before
    std::uint8_t flags;
  };
  void put_entry(std::string_view key, std::string_view value);
  void put_shape(std::size_t shared, std::string_view rest, unsigned flags);
  void put_number(std::uint64_t n);

  wire::writer body_;
  std::string_view before_;
  std::size_t count_ = 0;
  std::size_t shape_count_ = 0;  // entries outside of runs
  std::size_t run_length_ = 0;   // of the run that can take the next entry; 0: there is none
  std::size_t run_head_ = 0;     // its place in the body
  std::uint64_t number_ = 0;     // the last one
  std::size_t distance_ = 0;     // at which a shape was found last
  std::array<shape, shapes_kept> shapes_;
};

/// Looks one key up in an encoded block, without taking it apart. Throws decode_error.
std::optional<std::string> find_in_block(std::string_view encoded, std::string_view key);
struct found_entry {
  std::string key, value;
};
/// Likewise the last entry before `key`. Throws decode_error.
std::optional<found_entry> last_before_in_block(std::string_view encoded, std::string_view key);
/// How many entries an encoded block has. Throws decode_error.
std::uint64_t entries_in_block(std::string_view encoded);

/// The maximum encoded block size. Eight blocks fit on a page, including key, checksum and LMDB header.
inline constexpr std::size_t block_bytes_max = 476;

/// `bytes_max`: beyond it a block is divided, unless it is one entry.
std::unique_ptr<store> make_packed_store(std::shared_ptr<store> below, std::size_t bytes_max = block_bytes_max);

}  // namespace crema::storage
