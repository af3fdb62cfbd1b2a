#include "modules/payments/open_item.hpp"

#include <algorithm>

namespace crema::payments {

namespace {

const open_item* find_item(const open_items& of, item_kind kind) {
  const auto found = std::ranges::find(of.open_items, kind, &open_item::kind);
  return found == of.open_items.end() ? nullptr : &*found;
}

}  // namespace

std::optional<rejection> check_resolution(const open_items& of, const resolution_request& wanted) {
  const auto* const item = find_item(of, wanted.kind);
  if (item == nullptr)
    return rejection::conflict("There is no open item of this kind for this payment or movement. Read /openItems again.");
  if (item->amount != wanted.amount)
    return rejection::conflict("The open item's amount is now " + to_text(item->amount) + ". Check it again.");
  if (std::ranges::count(item->resolutions, wanted.resolution) > 0) return std::nullopt;
  std::string possible;
  for (const auto r : item->resolutions) possible.append(possible.empty() ? "" : " or ").append(literal_of(r));
  return rejection::invalid("resolution", "Field 'resolution' must be " + possible + " for this item.");
}

std::vector<item_change> item_changes(const open_items& before, const open_items& after) {
  std::vector<item_change> changes;
  for (const auto& item : after.open_items)
    if (const auto* const known = find_item(before, item.kind); known == nullptr || *known != item)
      changes.push_back({item, known == nullptr ? 1 : 0});
  for (const auto& item : before.open_items)
    if (find_item(after, item.kind) == nullptr) changes.push_back({item, -1});
  return changes;
}

void list_item(rows<open_item_row>& all, const item_change& change, item_owner owner, const mode& in) {
  if (const auto listed = all.last(open_item_finder, {owner.aggregate_id, static_cast<std::int64_t>(change.item.kind)}))
    owner = *listed;
  else
    owner.row_id = all.next_id();
  if (change.count < 0)
    all.erase(owner.row_id);
  else
    all.put(owner.row_id, compose<open_item_row>(change.item, owner, in));
}

}  // namespace crema::payments
