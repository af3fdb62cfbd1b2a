// Shrinks the faults or commands of a failing run to a minimal failing list.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace crema::sim {

/// Returns a sublist of `items` for which `fails` still returns true, and from which no single item can be removed. Tries to remove half of
/// the list first, then ever smaller parts, and finally single items.
template <class Item, class Fails>
std::vector<Item> shrink(std::vector<Item> items, const Fails& fails) {
  for (std::size_t size = std::max<std::size_t>(1, (items.size() + 1) / 2); !items.empty();) {
    bool shorter = false;
    for (std::size_t from = 0; from < items.size();) {
      auto fewer = items;
      const auto begin = fewer.begin() + static_cast<std::ptrdiff_t>(from);
      fewer.erase(begin, begin + static_cast<std::ptrdiff_t>(std::min(size, fewer.size() - from)));
      if (fails(fewer)) {
        items = std::move(fewer);
        shorter = true;
      } else {
        from += size;
      }
    }
    if (!shorter && size == 1) break;
    size = std::max<std::size_t>(1, size / 2);
  }
  return items;
}

}  // namespace crema::sim
