// One log file: its header, entry headers, name and file handle. Private to storage/kv/log. FROZEN: docs/internals/formats/log.md.
//
// Each header's checksum covers its position. So stale data in a recycled file, or misplaced data, are never mistaken for an entry.
#pragma once

#include <fcntl.h>

#include <array>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/log/write_ahead_log.hpp"

namespace crema::storage {

/// A position in the log: a segment number, counted from 1, and a byte offset within that segment's file.
struct log_position {
  std::uint64_t segment = 0;
  std::uint64_t offset = 0;
  friend auto operator<=>(const log_position&, const log_position&) = default;
};

struct segment_head {
  std::uint64_t log_id = 0;  ///< random; the same in all segments of a log
  std::uint64_t number = 0;
};
inline constexpr std::size_t segment_head_bytes = 40;

std::array<char, segment_head_bytes> encode_segment_head(const segment_head& head) noexcept;
/// Returns nullopt if the bytes are not a segment header. Throws storage_error (format) for an unknown version.
std::optional<segment_head> decode_segment_head(std::string_view bytes);

struct entry_head {
  std::uint32_t payload_bytes = 0;
  std::uint16_t stream = 0;
  /// The Raft term. An entry of kind `note` has no term, and uses this field for the number of the oldest segment that its stream still
  /// needs.
  std::uint64_t term = 0;
  std::uint64_t index = 0;          ///< the entry's position in its stream; indexes have no gaps
  log_position synced;              ///< the log was durable up to this position when the entry was written
  std::uint64_t payload_check = 0;  ///< the checksum of the payload
  entry_kind kind = entry_kind::changes;
  bool is_copy = false;
};
inline constexpr std::size_t entry_head_bytes = 56, entry_alignment = 8;

std::array<char, entry_head_bytes> encode_entry_head(const entry_head& head, const segment_head& in, std::uint64_t offset) noexcept;
/// Returns nullopt if no valid entry header begins at this offset.
std::optional<entry_head> decode_entry_head(std::string_view bytes, const segment_head& in, std::uint64_t offset) noexcept;

std::uint64_t payload_check_of(std::string_view stored) noexcept;

/// The size of an entry in the file, including padding.
constexpr std::uint64_t entry_bytes(std::uint64_t payload_bytes) noexcept {
  return (entry_head_bytes + payload_bytes + entry_alignment - 1) / entry_alignment * entry_alignment;
}

/// The latest note (entry_kind::note) of a stream, with the index of the stream's next entry. Each new segment begins with these notes, so
/// that deleting old segments loses none.
struct latest_note {
  std::string payload;
  std::uint64_t next_index = 0;
};
using latest_notes = std::map<std::uint16_t, latest_note>;
void remember(latest_notes& notes, const log_entry& entry);

/// An open segment. The owner synchronizes access.
class segment_file {
 public:
  enum class use { read = O_RDONLY, write = O_RDWR, make = O_RDWR | O_CREAT | O_TRUNC };  ///< as flags of open(2)
  /// Throws storage_error (full, io).
  segment_file(std::filesystem::path path, use how);

  const std::filesystem::path& path() const noexcept { return path_; }
  std::uint64_t size() const;

  /// Reads at most `bytes_max` bytes at offset `from`.
  std::string read(std::uint64_t from, std::uint64_t bytes_max) const;
  /// Writes all pieces consecutively.
  void write(std::uint64_t from, std::vector<std::string_view> pieces);
  void write_zeros(std::uint64_t from, std::uint64_t to);
  /// Makes the file's contents and length durable, with fdatasync.
  void sync();

 private:
  [[noreturn]] void reject(const char* doing, int why) const;

  std::filesystem::path path_;
  file_descriptor file_;
};

/// Returns the file name of a segment, such as "000000000000002a.log". Segments are numbered from 1.
std::string segment_name(std::uint64_t number);

struct found_segment {
  std::uint64_t number = 0;
  std::filesystem::path path;
};
/// Lists the segment files in the directory, ordered by number.
std::vector<found_segment> list_segments(const std::filesystem::path& directory);

/// Reads a segment's header. Throws storage_error: corrupt (invalid, or does not match the file name), format.
segment_head head_of(const segment_file& file, std::uint64_t number);

}  // namespace crema::storage
