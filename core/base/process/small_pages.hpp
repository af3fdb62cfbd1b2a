#pragma once

#include <optional>

namespace crema::process {

/// While it lives, this thread allocates from memory without huge pages. That is for large blocks of which little is ever touched: with
/// huge pages, all of such a block becomes resident. It does nothing in a program without jemalloc.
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
