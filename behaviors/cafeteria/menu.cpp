#include "menu.hpp"
#include <crema/text.hpp>

namespace crema::cafeteria {

namespace {

// Two managers may add one name at the same moment. Then the product with the lower number counts.
const reference_row* on_menu(const std::string& name, const given& g) {
  for (const auto& r : g.all<product>())
    if (r.state.as<product>()->product_name == name) return &r;
  return nullptr;
}

rejection not_on_menu(const std::string& name, const given& g) {
  std::vector<std::string_view> names;
  for (const auto& r : g.all<product>()) names.emplace_back(r.state.as<product>()->product_name);
  const auto similar = nearest(name, names);
  return rejection::invalid("productName", in_quotes(name) + " is not on the menu; see /products." +
                                               (similar.empty() ? "" : " Did you mean " + in_quotes(similar) + "?"));
}

}  // namespace

result<outcome> decide(const product&, const add_product& c, const given& g) {
  if (g.exists) return rejection::already("product", "added");
  if (const auto* same = on_menu(c.product_name, g))
    return rejection{rejection_kind::conflict,
                     in_quotes(c.product_name) + " is on the menu already; change /products/" + std::to_string(same->id) + ".",
                     "productName"};
  if (std::ssize(g.all<product>()) >= g.setting<std::int64_t>("menu.productsMax"))
    return rejection::conflict("The menu is full (menu.productsMax); remove a product first.");
  return record_event<product_added>(c);
}

result<outcome> decide(const product& s, const change_product& c, const given& g) {
  if (!g.exists) return rejection::no_such("product");
  const auto next = compose<product_changed>(s, price{c.price.value_or(s.price)}, sold_out{c.sold_out.value_or(s.sold_out)});
  return next.price == s.price && next.sold_out == s.sold_out ? nothing() : record_event(next);
}

result<outcome> decide(const product& s, const remove_product&, const given& g) {
  if (!g.exists) return rejection::no_such("product");
  return record_event<product_removed>(s, off_menu{true});
}

std::optional<rejection> check_against_menu(const place_order& c, const given& g) {
  if (g.all<product>().empty()) return std::nullopt;
  const auto* found = on_menu(c.product_name, g);
  if (found == nullptr) return not_on_menu(c.product_name, g);
  const auto& p = *found->state.as<product>();
  if (p.sold_out)
    return rejection{rejection_kind::conflict, in_quotes(p.product_name) + " is sold out; choose another product.", "productName"};
  static_assert(amt_max <= std::numeric_limits<std::int64_t>::max() / qty_max);
  const auto due = c.qty * p.price;
  if (due > amt_max)
    return rejection::invalid("qty", "Field 'qty' must be at most " + std::to_string(amt_max / p.price) + " at this price.");
  if (c.amt == due) return std::nullopt;
  return rejection::invalid("amt", "Field 'amt' must be " + std::to_string(due) + ": " + std::to_string(c.qty) + " of " +
                                       in_quotes(p.product_name) + " at " + std::to_string(p.price) + " each.");
}

}  // namespace crema::cafeteria
