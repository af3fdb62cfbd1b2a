// The rules of a product. It has stock only while no order waits for it, so a new order cannot overtake a back order.
#include "product.hpp"

#include "order.hpp"

namespace domain {

result<outcome> decide(const product&, const add_product& c, const given&) { return record_event<product_added>(c); }

result<outcome> decide(const product&, const import_product& c, const given& g) {
  if (g.exists) return rejection::already("product", "imported");
  return record_event<product_imported>(c);
}

result<outcome> decide(const product& s, const take_stock& c, const given& g) {
  if (!g.exists) return rejection::invalid("lines", "There is no product " + std::to_string(g.id) + ".");
  const quantity taken{std::min(c.quantity, s.units_in_stock)};
  auto decided = taken.quantity == 0 ? nothing() : record_event<stock_taken>(taken, stock{s.units_in_stock - taken.quantity});
  return std::move(decided).answering<allocation>(s, taken);
}

// The delivery and the back orders that it fills are one transaction.
result<outcome> decide(const product& s, const receive_goods& c, const given& g) {
  if (!g.exists) return rejection::no_such("product");
  const auto waiting = g.search<order>()
                           .where(inside(&order::back_orders, &back_order::product_id), g.id)
                           .order_by(&order::back_ordered_at)
                           .limit(static_cast<std::size_t>(c.quantity))  // each order needs at least one unit
                           .for_update()
                           .rows();
  auto left = c.quantity;
  std::vector<std::pair<std::int64_t, quantity>> shares;  // by the id of the order
  for (const auto& [id, o] : waiting) {
    const auto units = std::min(left, std::ranges::find(o.back_orders, g.id, &back_order::product_id)->quantity);
    if (units > 0) shares.emplace_back(id, quantity{units});
    left -= units;
  }
  if (g.replies.empty() && !shares.empty())
    return ask_each(shares, [&](const auto& share) { return ask<fill_back_order>(product_id{g.id}, share.second).at(share.first); });
  return record_event<goods_received>(c, stock{s.units_in_stock + left});
}

}  // namespace domain
