#include "storage/maintenance/spill_memory.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <utility>

#include "storage/kv/directory/durable_file.hpp"

namespace crema::storage {

spill_memory::spill_memory(std::size_t heap_chunk_bytes_max, std::filesystem::path directory)
    : heap_chunk_bytes_max_(heap_chunk_bytes_max), directory_(std::move(directory)) {}

std::filesystem::path spill_memory::default_directory() {
  const char* const named = std::getenv("TMPDIR");  // NOLINT(concurrency-mt-unsafe)
  return named != nullptr && *named != '\0' ? named : "/var/tmp";
}

void* spill_memory::do_allocate(std::size_t bytes, std::size_t alignment) {
  if (bytes <= heap_chunk_bytes_max_) return std::pmr::new_delete_resource()->allocate(bytes, alignment);
  const auto fail = [&](int why) { throw_file_error("create a temporary file (TMPDIR sets the directory) in", directory_, why); };
  auto name = (directory_ / "crema-XXXXXX").string();
  const file_descriptor file(::mkostemp(name.data(), O_CLOEXEC));
  if (file.get() < 0 || ::unlink(name.c_str()) != 0) fail(errno);
  // With a sparse file, a full disk would raise SIGBUS later.
  if (const int why = ::posix_fallocate(file.get(), 0, static_cast<off_t>(bytes))) fail(why);
  // A mapping is only aligned to a page. That suffices for containers, whatever the pool requests for its large blocks.
  void* const chunk = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  if (chunk == MAP_FAILED) fail(errno);
  return chunk;
}

void spill_memory::do_deallocate(void* chunk, std::size_t bytes, std::size_t alignment) {
  if (bytes <= heap_chunk_bytes_max_) return std::pmr::new_delete_resource()->deallocate(chunk, bytes, alignment);
  ::munmap(chunk, bytes);
}

}  // namespace crema::storage
