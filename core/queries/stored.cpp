#include "core/queries/stored.hpp"

#include <algorithm>

namespace crema {

[[gnu::flatten]] bool row_filter::accepts(const scalar& own) const {
  if (operator_of(is).operand != operand_kind::values) return compares(own, is, operand.view());
  return std::ranges::any_of(choices, [&](const owned_scalar& choice) { return compares(own, is, choice.view()); });
}

bool row_filter::depends_on_unit() const {
  const auto is_not_zero = [](const owned_scalar& s) {
    return std::holds_alternative<std::int64_t>(s.view()) && s.view() != scalar(std::int64_t{0});
  };
  return is_not_zero(operand) || std::ranges::any_of(choices, is_not_zero);
}

std::string list_shards(shard_mask shards) {
  std::string text;
  for (std::size_t shard = 0; shard < shards.size(); ++shard)
    if (shards[shard]) text.append(text.empty() ? "" : ", ").append(std::to_string(shard));
  return text;
}

std::uint64_t event_position::from_in(std::size_t shard) const {
  const auto found = lagging.find(shard);
  return found != lagging.end() ? found->second : from;
}

void event_position::advance(std::uint64_t to, shard_mask missing) {
  for (std::size_t shard = 0; missing.any() && shard < missing.size(); ++shard)
    if (missing[shard]) lagging.try_emplace(shard, from);
  for (auto& [shard, own] : lagging)
    if (!missing[shard]) own = std::max(own, to);
  from = std::max(from, to);
  std::erase_if(lagging, [this](const auto& shard) { return shard.second >= from; });
}

void event_query::begin_at(event_position start) {
  from = start.from;
  lagging = std::move(start.lagging);
}

void event_query::continue_after(const event_page& read) {
  auto next = position();
  next.advance(read.next, read.missing);
  begin_at(std::move(next));
  trail = read.trail;
}

}  // namespace crema
