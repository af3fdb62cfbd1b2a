#pragma once

#include <cstddef>
#include <filesystem>
#include <memory_resource>

namespace crema::storage {

/// Memory for `std::pmr` containers that grow with the journal.
///
/// The first chunks come from the heap. Later ones are mapped temporary files, which the kernel evicts when memory is short. The files
/// are unlinked at once, so a crash leaves none. Allocation throws storage_error (full, io). Not thread-safe.
class spill_memory final : private std::pmr::memory_resource {
 public:
  /// Each chunk is 50 % larger than the previous chunk, so the heap holds at most three times `heap_chunk_bytes_max`.
  explicit spill_memory(std::size_t heap_chunk_bytes_max = std::size_t{16} << 20U, std::filesystem::path directory = default_directory());

  std::pmr::memory_resource* resource() noexcept { return &pool_; }

  /// $TMPDIR, or else /var/tmp, because /tmp is often held in memory.
  static std::filesystem::path default_directory();

 private:
  void* do_allocate(std::size_t bytes, std::size_t alignment) override;
  void do_deallocate(void* chunk, std::size_t bytes, std::size_t alignment) override;
  bool do_is_equal(const memory_resource& other) const noexcept override { return this == &other; }

  const std::size_t heap_chunk_bytes_max_;
  const std::filesystem::path directory_;
  std::pmr::monotonic_buffer_resource chunks_{this};
  std::pmr::unsynchronized_pool_resource pool_{{.max_blocks_per_chunk = 0, .largest_required_pool_block = 1U << 20U}, &chunks_};
};

}  // namespace crema::storage
