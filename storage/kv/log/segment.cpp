#include "storage/kv/log/segment.hpp"

#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>
#include <xxhash.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <climits>
#include <cstring>
#include <utility>

#include "storage/kv/directory/data_directory.hpp"
#include "storage/store.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view extension = ".log";
constexpr std::size_t name_digits = 16;
constexpr std::string_view magic = "CREMALOG";
constexpr std::uint64_t version = 2;
constexpr std::uint16_t kinds_end = 4, copy_flag = 0x100;

// Numbers are stored in native byte order, which is little endian on all supported machines.
template <class... Int>
void put(char* to, Int... n) noexcept {
  ((std::memcpy(to, &n, sizeof n), to += sizeof n), ...);
}
template <class... Int>
void take(const char* from, Int&... n) noexcept {
  ((std::memcpy(&n, from, sizeof n), from += sizeof n), ...);
}

std::uint64_t check_of_entry(const char* head, const segment_head& in, std::uint64_t offset) noexcept {
  std::array<char, entry_head_bytes - 8 + 24> covered;
  std::memcpy(covered.data(), head, entry_head_bytes - 8);
  put(covered.data() + entry_head_bytes - 8, in.log_id, in.number, offset);
  return XXH3_64bits(covered.data(), covered.size());
}

}  // namespace

std::array<char, segment_head_bytes> encode_segment_head(const segment_head& head) noexcept {
  std::array<char, segment_head_bytes> bytes;
  std::memcpy(bytes.data(), magic.data(), magic.size());
  put(bytes.data() + magic.size(), version, head.log_id, head.number);
  put(bytes.data() + segment_head_bytes - 8, static_cast<std::uint64_t>(XXH3_64bits(bytes.data(), segment_head_bytes - 8)));
  return bytes;
}

std::optional<segment_head> decode_segment_head(std::string_view bytes) {
  if (bytes.size() < segment_head_bytes || bytes.substr(0, magic.size()) != magic) return std::nullopt;
  std::uint64_t written_by = 0, check = 0;
  segment_head head;
  take(bytes.data() + magic.size(), written_by, head.log_id, head.number, check);
  if (check != XXH3_64bits(bytes.data(), segment_head_bytes - 8)) return std::nullopt;
  if (written_by != version)
    throw_format_error("The write-ahead log has format version " + std::to_string(written_by) + ", but this program reads version " +
                       std::to_string(version) + "; run the version of crema that wrote the log.");
  return head;
}

std::array<char, entry_head_bytes> encode_entry_head(const entry_head& head, const segment_head& in, std::uint64_t offset) noexcept {
  std::array<char, entry_head_bytes> bytes;
  const auto kind = static_cast<std::uint16_t>(static_cast<unsigned>(head.kind) + (head.is_copy ? copy_flag : 0U));
  put(bytes.data(), head.payload_bytes, head.stream, kind, head.term, head.index, head.synced.segment, head.synced.offset,
      head.payload_check);
  put(bytes.data() + entry_head_bytes - 8, check_of_entry(bytes.data(), in, offset));
  return bytes;
}

std::optional<entry_head> decode_entry_head(std::string_view bytes, const segment_head& in, std::uint64_t offset) noexcept {
  if (bytes.size() < entry_head_bytes) return std::nullopt;
  entry_head head;
  std::uint16_t kind = 0;
  std::uint64_t check = 0;
  take(bytes.data(), head.payload_bytes, head.stream, kind, head.term, head.index, head.synced.segment, head.synced.offset,
       head.payload_check, check);
  if (head.index == 0 || kind % copy_flag >= kinds_end) return std::nullopt;  // rejects most garbage without the checksum
  if (check != check_of_entry(bytes.data(), in, offset)) return std::nullopt;
  head.kind = static_cast<entry_kind>(kind % copy_flag);
  head.is_copy = kind >= copy_flag;
  return head;
}

std::uint64_t payload_check_of(std::string_view stored) noexcept { return XXH3_64bits(stored.data(), stored.size()); }

void remember(latest_notes& notes, const log_entry& entry) {
  if (entry.kind == entry_kind::note)
    notes[entry.stream] = {std::string(entry.payload), entry.index};
  else if (entry.kind == entry_kind::end)
    notes.erase(entry.stream);
  else if (const auto note = notes.find(entry.stream); note != notes.end() && !entry.is_copy)
    note->second.next_index = entry.index + 1;
}

segment_file::segment_file(std::filesystem::path path, use how)
    : path_(std::move(path)), file_(open_private(path_, static_cast<int>(how))) {
  if (file_.get() < 0) reject("open", errno);
}

void segment_file::reject(const char* doing, int why) const { throw_file_error(std::string(doing) + " the log segment", path_, why); }

std::uint64_t segment_file::size() const {
  struct stat found {};
  if (fstat(file_.get(), &found) != 0) reject("inspect", errno);
  return static_cast<std::uint64_t>(found.st_size);
}

std::string segment_file::read(std::uint64_t from, std::uint64_t bytes_max) const {
  std::string bytes;
  if (!read_at(file_.get(), from, static_cast<std::size_t>(bytes_max), bytes)) reject("read", errno);
  return bytes;
}

void segment_file::write(std::uint64_t from, std::vector<std::string_view> pieces) {
  std::vector<iovec> parts;
  for (const auto& p : pieces)
    if (!p.empty()) parts.push_back({const_cast<char*>(p.data()), p.size()});  // pwritev does not modify the data
  for (auto left = parts.begin(); left != parts.end();) {
    const auto n =
        pwritev(file_.get(), &*left, static_cast<int>(std::min<std::ptrdiff_t>(parts.end() - left, IOV_MAX)), static_cast<off_t>(from));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) reject("write", errno);
    auto done = static_cast<std::size_t>(n);
    from += done;
    // After a short write, resume within the first incomplete piece.
    for (; left != parts.end() && done >= left->iov_len; ++left) done -= left->iov_len;
    if (done > 0) *left = {static_cast<char*>(left->iov_base) + done, left->iov_len - done};
  }
}

void segment_file::write_zeros(std::uint64_t from, std::uint64_t to) {
  const std::string zeros(std::size_t{1} << 20U, '\0');
  for (auto at = from; at < to; at += zeros.size()) write(at, {std::string_view(zeros).substr(0, to - at)});
  if (from + zeros.size() < to && !write_back_in_chunks(file_.get(), from, to)) reject("write", errno);
}

void segment_file::sync() {
  if (fdatasync(file_.get()) != 0) reject("sync", errno);
}

std::string segment_name(std::uint64_t number) {
  std::array<char, name_digits> digits;
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), number, 16).ptr;
  const std::string text(digits.data(), end);
  return std::string(name_digits - text.size(), '0') + text + std::string(extension);
}

std::vector<found_segment> list_segments(const std::filesystem::path& directory) {
  std::vector<found_segment> found;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    const auto name = at->path().filename().string();
    if (name.size() != name_digits + extension.size() || !name.ends_with(extension)) continue;
    std::uint64_t number = 0;
    const auto* const digits_end = name.data() + name_digits;
    if (const auto read = std::from_chars(name.data(), digits_end, number, 16); read.ec == std::errc() && read.ptr == digits_end)
      found.push_back({number, at->path()});
  }
  if (error)
    throw storage_error(storage_errc::io, "Cannot list the log's directory " + directory.string() + ": " + error.message() +
                                              "; check the disk and the read permissions.");
  std::sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.number < b.number; });
  return found;
}

segment_head head_of(const segment_file& file, std::uint64_t number) {
  const auto head = decode_segment_head(file.read(0, segment_head_bytes));
  if (!head || head->number != number)
    throw storage_error(storage_errc::corrupt,
                        "The header of the log segment " + file.path().string() + " is damaged, or it is another file" + recovery_advice());
  return *head;
}

}  // namespace crema::storage
