#pragma once

#include <optional>

namespace crema::process {

/// While this object exists, the calling thread allocates from memory without huge pages. Use it for large blocks of which only a small
/// part is ever touched: with huge pages, the whole block would become resident. It does nothing in a program without jemalloc.
class small_pages {
 public:
  small_pages();
  ~small_pages();
  small_pages(const small_pages&) = delete;
  small_pages& operator=(const small_pages&) = delete;

 private:
  std::optional<unsigned> usual_arena_;
};

}  // namespace crema::process
