#include "core/base/process/small_pages.hpp"

#include <jemalloc/jemalloc.h>
#include <sys/mman.h>

#include <cstddef>
#include <string>

#pragma weak mallctl

namespace crema::process {

namespace {

// Creates a jemalloc arena that behaves like the default arena, except that it disables huge pages for new memory.
std::optional<unsigned> make_small_page_arena() {
  static extent_hooks_t* usual = nullptr;
  std::size_t size = sizeof(void*);
  if (mallctl == nullptr || mallctl("arena.0.extent_hooks", &usual, &size, nullptr, 0) != 0) return std::nullopt;
  static auto hooks = *usual;
  hooks.alloc = [](extent_hooks_t* /*own*/, void* at, std::size_t bytes, std::size_t alignment, bool* zero, bool* commit, unsigned arena) {
    auto* const extent = usual->alloc(usual, at, bytes, alignment, zero, commit, arena);
    if (extent != nullptr) ::madvise(extent, bytes, MADV_NOHUGEPAGE);
    return extent;
  };
  auto* given = &hooks;
  unsigned arena = 0;
  size = sizeof arena;
  if (mallctl("arenas.create", &arena, &size, &given, sizeof(void*)) != 0) return std::nullopt;
  ssize_t at_once = 0;  // return freed pages to the OS immediately, because calloc() would have to touch a reused page to zero it
  mallctl(("arena." + std::to_string(arena) + ".dirty_decay_ms").c_str(), nullptr, nullptr, &at_once, sizeof at_once);
  return arena;
}

// Switches this thread to `arena`. Returns the arena that the thread used before.
std::optional<unsigned> use_arena(std::optional<unsigned> arena) {
  unsigned before = 0;
  std::size_t size = sizeof before;
  return arena && mallctl("thread.arena", &before, &size, &*arena, size) == 0 ? std::optional(before) : std::nullopt;
}

}  // namespace

small_pages::small_pages() {
  static const auto arena = make_small_page_arena();
  usual_arena_ = use_arena(arena);
}

small_pages::~small_pages() { use_arena(usual_arena_); }

}  // namespace crema::process
