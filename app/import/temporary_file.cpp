#include "app/import/temporary_file.hpp"

#include <unistd.h>

#include <cstdlib>

namespace crema::csv {

namespace {

// /tmp is often held in memory.
std::string temporary_directory() {
  const char* const named = std::getenv("TMPDIR");  // NOLINT(concurrency-mt-unsafe)
  return named != nullptr && *named != '\0' ? named : "/var/tmp";
}

// Returns the descriptor of a new file, and also opens the file as `stream`, if that is not null.
int create_unnamed_file(std::fstream* stream) {
  auto name = temporary_directory() + "/crema-import-XXXXXX";
  const int descriptor = ::mkstemp(name.data());
  if (descriptor < 0) throw temporary_file_failure();
  if (stream != nullptr) stream->open(name, std::ios::in | std::ios::out | std::ios::binary);
  ::unlink(name.c_str());
  return descriptor;
}

}  // namespace

file_error temporary_file_failure() {
  return file_error("A temporary file in " + temporary_directory() +
                    " cannot be written. Free disk space, or set TMPDIR to another directory.");
}

std::fstream open_temporary_stream() {
  std::fstream stream;
  ::close(create_unnamed_file(&stream));
  return stream;
}

temporary_file::temporary_file() : descriptor_(create_unnamed_file(nullptr)) {}

temporary_file::~temporary_file() { ::close(descriptor_); }

std::string temporary_file::read(std::uint64_t position, std::size_t bytes) const {
  std::string found(bytes, '\0');
  if (::pread(descriptor_, found.data(), bytes, static_cast<off_t>(position)) < 0) throw temporary_file_failure();
  return found;
}

void temporary_file::write(std::uint64_t position, std::string_view bytes) const {
  if (::pwrite(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(position)) != std::ssize(bytes)) throw temporary_file_failure();
}

}  // namespace crema::csv
