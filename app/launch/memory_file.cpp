#include "app/launch/memory_file.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace crema::launch {

void memory_file::replace(std::string_view text) {
  const storage::file_descriptor next(::memfd_create("launcher", MFD_CLOEXEC));
  bool is_done = next.get() >= 0 && storage::write_all(next.get(), text);
  if (is_done && file_.get() >= 0) {
    is_done = ::dup3(next.get(), file_.get(), O_CLOEXEC) >= 0;  // the path stays the same
  } else if (is_done) {
    file_.reset(::fcntl(next.get(), F_DUPFD_CLOEXEC, 0));
    is_done = file_.get() >= 0;
  }
  if (!is_done) throw std::system_error(errno, std::generic_category(), "cannot write a file in memory");
}

std::string memory_file::path_of(const storage::file_descriptor& file) {
  return "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(file.get());
}

}  // namespace crema::launch
