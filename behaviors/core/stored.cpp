#include "behaviors/core/stored.hpp"

#include <algorithm>

#include "behaviors/core/codec.hpp"

namespace crema {

bool comes_before(const stored_row& a, const stored_row& b, const std::vector<sort_key>& order) {
  for (const auto& by : order) {
    const auto key = [&](const stored_row& r) {
      const auto s = by.field ? r.row.type().fields[*by.field].get(r.row.data()) : scalar(static_cast<std::int64_t>(r.id));
      return std::pair(!std::holds_alternative<std::monostate>(s), ordered_key(s));  // null is less than any value
    };
    const auto x = key(a), y = key(b);
    if (x != y) return by.descending ? y < x : x < y;
  }
  return a.id < b.id;
}

void cut_page(std::vector<stored_row>& rows, const page_request& request) {
  std::erase_if(rows, [&](const stored_row& r) { return r.id <= request.after; });
  std::sort(rows.begin(), rows.end(), [&](const auto& a, const auto& b) { return comes_before(a, b, request.sort); });
  rows.erase(rows.begin(), rows.begin() + static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(request.offset, rows.size())));
  if (rows.size() > request.limit) rows.resize(request.limit);
}

}  // namespace crema
