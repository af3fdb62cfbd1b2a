#include "catalog.hpp"

namespace crema::breakfast {

namespace {

outcome move_stock(const catalog& s, std::int64_t by, const for_order& order) {
  return record_event<stock_changed>(s, stock{s.stock + by}, stock_change{by}, order);
}

}  // namespace

result<outcome> decide(const catalog&, const register_catalog& c, const given& g) {
  if (g.exists) return rejection::already("food catalogue", "registered");
  return record_event<catalog_registered>(c, stock_change{c.stock});
}

result<outcome> decide(const catalog& s, const replace_catalog& c, const given& g) {
  if (!g.exists) return rejection::no_such("food catalogue");
  return record_event<catalog_changed>(c, stock_change{c.stock - s.stock});
}

result<outcome> decide(const catalog& s, const change_catalog& c, const given& g) {
  if (!g.exists) return rejection::no_such("food catalogue");
  const stock left{c.stock.value_or(s.stock)};
  return record_event<catalog_changed>(food_name{c.name.value_or(s.name)}, left, price{c.price.value_or(s.price)},
                                       stock_change{left.stock - s.stock});
}

result<outcome> decide(const catalog& s, const remove_catalog&, const given& g) {
  if (!g.exists) return rejection::no_such("food catalogue");
  return record_event<catalog_removed>(s, stock_change{0});
}

result<outcome> decide(const catalog& s, const take_stock& c, const given& g) {
  if (!g.exists) return rejection::invalid("foodcaltalogid", "There is no food catalogue " + std::to_string(g.id) + "; see /foodCatalogs.");
  if (s.stock < c.qty) return rejection::conflict("There are only " + std::to_string(s.stock) + " of '" + s.name + "' left; order fewer.");
  return move_stock(s, -c.qty, c);
}

result<outcome> decide(const catalog& s, const give_back_stock& c, const given& g) {
  if (!g.exists && !s.removed) return nothing();  // this food never existed, so no stock was taken
  return move_stock(s, c.qty, c);
}

}  // namespace crema::breakfast
