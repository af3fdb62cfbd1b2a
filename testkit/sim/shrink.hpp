// Makes the faults or the commands of a failing run fewer: what is left is needed for it to fail.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace crema::sim {

/// `fails` runs with a list. Halves are left out first, then single items; the answer fails, and none of it can be left out alone.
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
