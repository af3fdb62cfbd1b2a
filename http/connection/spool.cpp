#include "http/connection/spool.hpp"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <system_error>
#include <utility>

namespace crema::http {

namespace {

class spool {
 public:
  spool(chunk_producer source, const std::filesystem::path& directory) : source_(std::move(source)) {
    auto name = (directory / "download-XXXXXX").string();
    file_ = ::mkostemp(name.data(), O_CLOEXEC);
    if (file_ >= 0) ::unlink(name.c_str());
  }
  ~spool() {
    if (file_ >= 0) ::close(file_);
  }
  spool(const spool&) = delete;
  spool& operator=(const spool&) = delete;

  result<bool> next(std::string& body) {
    if (source_ && held_.empty()) {
      auto more = source_(held_);
      if (!more) return more;
      if (!*more) source_ = nullptr;
      if (store(held_)) held_.clear();
    }
    if (source_ && held_.empty()) {
      keep_alive(body);
    } else if (sent_ < stored_) {
      load(body, chunk_bytes);
    } else {
      body.append(std::exchange(held_, {}));
    }
    return source_ || sent_ < stored_ || !held_.empty();
  }

 private:
  using steady = std::chrono::steady_clock;
  static constexpr std::uint64_t chunk_bytes = 256U << 10U;
  // Twice the default reserve of the store, so that downloads never make the node reject orders.
  static constexpr std::uint64_t free_bytes_min = 512U << 20U;

  // A proxy closes a response that stays silent. A few bytes prevent that, and fit into the socket even if the client does not read.
  void keep_alive(std::string& body) {
    constexpr std::chrono::seconds interval{5};
    constexpr std::uint64_t bytes = 256;
    if (steady::now() < last_sent_ + interval) return;
    last_sent_ = steady::now();
    load(body, bytes);
  }

  bool store(std::string_view bytes) {
    struct statvfs disk {};
    if (file_ < 0 || ::fstatvfs(file_, &disk) != 0 || disk.f_bavail * disk.f_frsize < free_bytes_min + bytes.size()) return false;
    if (::pwrite(file_, bytes.data(), bytes.size(), static_cast<off_t>(stored_)) != std::ssize(bytes)) return false;
    stored_ += bytes.size();
    return true;
  }

  void load(std::string& body, std::uint64_t bytes_max) {
    const auto bytes = std::min(bytes_max, stored_ - sent_), before = body.size();
    body.resize(before + bytes);
    if (::pread(file_, body.data() + before, bytes, static_cast<off_t>(sent_)) != static_cast<ssize_t>(bytes))
      throw std::system_error(errno, std::generic_category(), "the temporary file of a download cannot be read");
    sent_ += bytes;
  }

  chunk_producer source_;  // empty once it has produced everything
  int file_ = -1;
  std::uint64_t stored_ = 0, sent_ = 0;
  std::string held_;  // a chunk for which the disk had no room. It follows the stored bytes
  steady::time_point last_sent_ = steady::now();
};

}  // namespace

chunk_producer spooled(chunk_producer source, const std::filesystem::path& directory) {
  return [all = std::make_shared<spool>(std::move(source), directory)](std::string& body) { return all->next(body); };
}

}  // namespace crema::http
