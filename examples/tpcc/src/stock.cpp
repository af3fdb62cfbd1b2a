// The rules of a stock. Clause 2.4.2.2 of the specification says how an order takes from it.
#include "stock.hpp"

#include "item.hpp"

namespace domain {

result<outcome> decide(const stock&, const import_stock& c, const given& g) {
  if (g.exists) return rejection::already("stock", "imported");
  return record_event<stock_imported>(c);
}

result<outcome> decide(const stock& s, const read_stock&, const given&) { return nothing().answering<stock_level>(s); }

result<outcome> decide(const stock& s, const take_stock& c, const given& g) {
  if (!g.exists) return unknown_item();
  const s_quantity left{s.s_quantity - c.quantity + (s.s_quantity >= c.quantity + 10 ? 0 : 91)};
  const s_counts counts{s.s_ytd + c.quantity, s.s_order_cnt + 1, s.s_remote_cnt + (c.is_remote ? 1 : 0)};
  const dist_info info{s.s_dist.at(static_cast<std::size_t>(c.d_id - 1))};
  return record_event<stock_taken>(c, left, counts).answering<stock_reply>(left, info, is_brand{is_original(s.s_data)});
}

}  // namespace domain
