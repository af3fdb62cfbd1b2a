// Stock-Level (clause 2.8): how many of the items in a district's last 20 orders are low in stock.
#include "stock_check.hpp"

#include <algorithm>
#include <set>

#include "district.hpp"
#include "new_order.hpp"
#include "order.hpp"

namespace domain {

result<outcome> decide(const stock_check&, const check_stock& c, const given& g) {
  const auto* const its_district = g.reply<district_reply>();
  if (its_district == nullptr) return ask<read_district>(c);

  if (g.reply<order_address>() == nullptr && its_district->next_o_id > 1) {
    std::vector<o_id> latest;
    for (auto n = std::max<std::int64_t>(1, its_district->next_o_id - 20); n < its_district->next_o_id; ++n) latest.push_back({n});
    return ask_each(latest, [&](o_id n) { return ask<find_order>(c, n); });
  }

  if (g.reply<order_items>() == nullptr) {
    auto found = g.replies_of<order_address>();
    std::erase_if(found, [](const order_address& a) { return a.order_no == 0; });
    if (found.empty()) return nothing().answering<stock_screen>(c, low_stock{0});
    return ask_each(found, [](const order_address& a) { return ask<read_order>().at(a.order_no); });
  }

  if (g.reply<stock_level>() == nullptr) {
    std::set<std::int64_t> distinct;
    for (const auto& o : g.replies_of<order_items>()) distinct.insert(o.i_ids.begin(), o.i_ids.end());
    return ask_each(distinct, [&](std::int64_t i) { return ask<read_stock>(c, i_id{i}); });
  }

  const auto is_low = [&](const stock_level& l) { return l.s_quantity < c.threshold; };
  return nothing().answering<stock_screen>(c, low_stock{std::ranges::count_if(g.replies_of<stock_level>(), is_low)});
}

}  // namespace domain
