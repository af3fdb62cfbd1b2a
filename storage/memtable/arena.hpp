// Memory that only grows and goes all at once. One thread allocates; what it got may be read by others.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <vector>

namespace crema::storage {

class arena {
 public:
  /// Aligned for any pointer or number.
  void* allocate(std::size_t bytes) {
    const auto rounded = (bytes + alignment - 1) / alignment * alignment;
    if (rounded > left_) return allocate_chunk(rounded);
    auto* const at = free_;
    __builtin_prefetch(at + std::min<std::size_t>(left_, 1024), 1);
    free_ += rounded;
    left_ -= rounded;
    return at;
  }

  /// Of the chunks taken. Any thread.
  std::size_t bytes() const noexcept { return bytes_.load(std::memory_order_relaxed); }

 private:
  static constexpr std::size_t alignment = 8, first_chunk_bytes = std::size_t{16} << 10U, chunk_bytes_max = std::size_t{256} << 10U;

  // What is large gets a chunk of its own, and the one in use goes on being used. Chunks grow, so that little takes little.
  [[gnu::noinline]] void* allocate_chunk(std::size_t rounded) {
    const bool own = rounded > chunk_bytes_ / 4;
    const auto size = own ? rounded : chunk_bytes_;
    if (!own) chunk_bytes_ = std::min(2 * chunk_bytes_, chunk_bytes_max);
    chunks_.push_back(std::make_unique_for_overwrite<std::byte[]>(size));
    bytes_.fetch_add(size, std::memory_order_relaxed);
    auto* const at = chunks_.back().get();
    if (!own) {
      free_ = at + rounded;
      left_ = size - rounded;
    }
    return at;
  }

  std::vector<std::unique_ptr<std::byte[]>> chunks_;
  std::size_t chunk_bytes_ = first_chunk_bytes;
  std::byte* free_ = nullptr;
  std::size_t left_ = 0;
  std::atomic<std::size_t> bytes_{0};
};

}  // namespace crema::storage
