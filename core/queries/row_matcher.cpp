#include "core/queries/row_matcher.hpp"

#include <algorithm>
#include <string_view>

namespace crema {

row_matcher::row_matcher(const record_type& row, std::span<const row_filter> filters) {
  for (const auto& filter : filters) {
    if (filter.field == id_field) {
      of_id_.push_back(filter);
      continue;
    }
    auto* level = &fields_;
    auto* own_filters = &of_id_;
    for (const auto* const step : steps_to(row, filter.ref())) {
      const auto known = std::ranges::find(*level, step, &filtered_value::field);
      auto& entered = known != level->end() ? *known : level->emplace_back(filtered_value{step});
      own_filters = &entered.filters;
      level = &entered.parts;
    }
    own_filters->push_back(filter);
  }
}

bool row_matcher::matches(std::uint64_t id, const void* row, std::span<const chosen_item> chosen) const {
  return std::ranges::all_of(of_id_, [id](const row_filter& f) { return f.accepts(static_cast<std::int64_t>(id)); }) &&
         std::ranges::all_of(fields_, [&](const filtered_value& v) { return v.passes(row, chosen); });
}

bool row_matcher::filtered_value::passes(const void* holder, std::span<const chosen_item> chosen) const {
  const auto own = holder != nullptr ? field->get(holder) : scalar();
  const auto* const inside = std::get_if<nested>(&own);
  if (field->kind == field_kind::list) {
    if (const auto item = std::ranges::find(chosen, field, &chosen_item::list); item != chosen.end())
      return parts.front().passes(item->holder, chosen);
    for (std::size_t i = 0; inside != nullptr && i < inside->size(); ++i)
      if (parts.front().passes(inside->holder_at(i), chosen)) return true;
    return false;
  }
  const auto accepts = [&](const row_filter& f) {
    return f.accepts(f.is == comparison::is_null && is_shown_as_null(*field, own) ? scalar() : own);
  };
  const auto* const members = inside != nullptr ? inside->object : nullptr;
  return std::ranges::all_of(filters, accepts) &&
         std::ranges::all_of(parts, [&](const filtered_value& part) { return part.passes(members, chosen); });
}

row_filter canonical_filter(row_filter filter, const record_type& row, const text_formats& formats) {
  if (operator_of(filter.is).domain != operator_domain::any_value) return filter;
  const auto& f = spec_at(row, filter.ref());
  const auto convert = [&](owned_scalar& operand) {
    if (const auto canonical = formats.canonicalized(f, operand.view())) operand = owned_scalar(std::string_view(*canonical));
  };
  convert(filter.operand);
  std::ranges::for_each(filter.choices, convert);
  return filter;
}

}  // namespace crema
