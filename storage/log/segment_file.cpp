#include "storage/log/segment_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>

#include "storage/directory/durable_file.hpp"
#include "storage/store.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view extension = ".log";
constexpr std::size_t name_digits = 16;

int flags_of(segment_file::use how) {
  switch (how) {
    case segment_file::use::read: return O_RDONLY;
    case segment_file::use::write: return O_RDWR;
    case segment_file::use::make: return O_RDWR | O_CREAT | O_TRUNC;
  }
  return O_RDONLY;
}

}  // namespace

segment_file::segment_file(std::filesystem::path path, use how)
    : path_(std::move(path)), file_(open(path_.c_str(), flags_of(how) | O_CLOEXEC, private_file_mode)) {
  if (file_ < 0) refuse("open", errno);
}

segment_file::~segment_file() { close(file_); }

void segment_file::refuse(const char* doing, int why) const {
  throw storage_error(why == ENOSPC || why == EDQUOT ? storage_errc::full : storage_errc::io,
                      std::string("Cannot ") + doing + " the log segment " + path_.string() + ": " + std::strerror(why) +
                          "; look at the disk and who may write there.");
}

std::uint64_t segment_file::size() const {
  struct stat found {};
  if (fstat(file_, &found) != 0) refuse("look at", errno);
  return static_cast<std::uint64_t>(found.st_size);
}

std::string segment_file::read(std::uint64_t from, std::uint64_t bytes_max) const {
  std::string bytes(static_cast<std::size_t>(bytes_max), '\0');
  std::size_t done = 0;
  while (done < bytes.size()) {
    const auto n = pread(file_, bytes.data() + done, bytes.size() - done, static_cast<off_t>(from + done));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) refuse("read", errno);
    if (n == 0) break;
    done += static_cast<std::size_t>(n);
  }
  bytes.resize(done);
  return bytes;
}

void segment_file::write(std::uint64_t from, std::vector<std::string_view> pieces) {
  std::vector<iovec> parts;
  for (const auto& p : pieces)
    if (!p.empty()) parts.push_back({const_cast<char*>(p.data()), p.size()});  // the system only reads them
  auto* left = parts.data();
  auto count = parts.size();
  while (count > 0) {
    const auto n = pwritev(file_, left, static_cast<int>(count), static_cast<off_t>(from));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) refuse("write", errno);
    from += static_cast<std::uint64_t>(n);
    for (auto done = static_cast<std::size_t>(n); done > 0;) {
      const auto taken = std::min(done, left->iov_len);
      left->iov_base = static_cast<char*>(left->iov_base) + taken;
      left->iov_len -= taken;
      done -= taken;
      if (left->iov_len > 0) break;
      ++left;
      --count;
    }
  }
}

void segment_file::write_zeros(std::uint64_t from, std::uint64_t to) {
  const std::string zeros(std::size_t{1} << 20U, '\0');
  for (auto at = from; at < to; at += zeros.size()) write(at, {std::string_view(zeros).substr(0, to - at)});
  if (from + zeros.size() < to && !write_back_in_pieces(file_, from, to)) refuse("write", errno);
}

void segment_file::sync() {
  if (fdatasync(file_) != 0) refuse("sync", errno);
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
                                              "; look at the disk and who may read there.");
  std::sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.number < b.number; });
  return found;
}

segment_head head_of(const segment_file& file, std::uint64_t number) {
  const auto head = decode_segment_head(file.read(0, segment_head_bytes));
  if (!head || head->number != number)
    throw storage_error(storage_errc::corrupt,
                        "The head of the log segment " + file.path().string() +
                            " is damaged, or it is another file; restore a backup, or fetch the data from a replica.");
  return *head;
}

}  // namespace crema::storage
