#include "behaviors/core/sums.hpp"

#include <algorithm>
#include <limits>
#include <map>

namespace crema {

std::int64_t saturating_add(std::int64_t a, std::int64_t b) noexcept {
  using limits = std::numeric_limits<std::int64_t>;
  return b > 0 ? std::min(a, limits::max() - b) + b : std::max(a, limits::min() - b) + b;
}

std::vector<stored_row> sums_of(const std::vector<stored_row>& rows, const finder_declaration& sum) {
  if (rows.empty()) return {};
  const auto& type = rows.front().row.type();
  auto kept = sum.fields;
  kept.insert(kept.end(), sum.group_by.begin(), sum.group_by.end());

  std::map<std::vector<scalar>, std::shared_ptr<void>> groups;
  for (const auto& r : rows) {
    std::vector<scalar> key;
    for (const auto at : sum.group_by) key.push_back(type.fields[at].get(r.row.data()));
    auto& total = groups[std::move(key)];
    if (!total) total = type.make();
    for (std::size_t at = 0; at < type.fields.size(); ++at) {
      const auto& f = type.fields[at];
      if (std::find(kept.begin(), kept.end(), at) != kept.end())
        f.set(total.get(), f.get(r.row.data()));
      else if (!f.nullable)
        f.set(total.get(), saturating_add(std::get<std::int64_t>(f.get(total.get())), std::get<std::int64_t>(f.get(r.row.data()))));
    }
  }
  std::vector<stored_row> all;
  for (auto& [key, total] : groups) all.push_back({all.size() + 1, 0, value(type, std::move(total))});
  return all;
}

}  // namespace crema
