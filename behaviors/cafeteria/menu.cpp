#include "menu.hpp"

#include <algorithm>
#include <tuple>

#include <crema/text.hpp>

namespace crema::cafeteria {

namespace {

rejection not_on_menu(const std::string& name, const given& g) {
  std::vector<std::string_view> names;
  for (const auto& r : g.all<product>()) names.emplace_back(r.state.as<product>()->product_name);
  const auto similar = nearest(name, names);
  return rejection::invalid("productName", in_quotes(name) + " is not on the menu; see /products." +
                                               (similar.empty() ? "" : " Did you mean " + in_quotes(similar) + "?"));
}

std::optional<rejection> check_product(const product& before, const product& p, const given& g) {
  if (const auto* same = p.product_name != before.product_name ? on_menu(p.product_name, g) : nullptr; same != nullptr && same->id != g.id)
    return rejection{rejection_kind::conflict,
                     in_quotes(p.product_name) + " is on the menu already; change /products/" + std::to_string(same->id) + ".",
                     "productName"};
  for (const auto& o : p.options.value_or(std::vector<option>()))
    if (std::ranges::count(*p.options, o.name, &option::name) > 1)
      return rejection::invalid("options", "Two options are called " + in_quotes(o.name) + "; rename one.");
  return std::nullopt;
}

product_details merged(product_details d, const product_details& changes) {
  const auto take = [&](auto... member) { ((d.*member = changes.*member ? changes.*member : d.*member), ...); };
  take(&product_details::category, &product_details::position, &product_details::picture_id, &product_details::tax_rate,
       &product_details::options);
  if (d.category == "") d.category.reset();
  if (d.picture_id == 0) d.picture_id.reset();
  if (d.options && d.options->empty()) d.options.reset();
  return d;
}

}  // namespace

const reference_row* on_menu(const std::string& name, const given& g) {
  for (const auto& r : g.all<product>())
    if (r.state.as<product>()->product_name == name) return &r;
  return nullptr;
}

result<outcome> decide(const product& s, const add_product& c, const given& g) {
  if (g.exists) return rejection::already("product", "added");
  if (auto why = check_product(s, compose<product>(s, c), g)) return std::move(*why);
  if (std::ssize(g.all<product>()) >= g.setting<std::int64_t>("menu.productsMax"))
    return rejection::conflict("The menu is full (menu.productsMax); remove a product first.");
  return record_event<product_added>(c, merged({}, c));
}

result<outcome> decide(const product& s, const change_product& c, const given& g) {
  if (!g.exists) return rejection::no_such("product");
  const auto next = compose<product>(s, product_name{c.product_name.value_or(s.product_name)}, price{c.price.value_or(s.price)},
                                     sold_out{c.sold_out.value_or(s.sold_out)}, merged(s, c));
  if (auto why = check_product(s, next, g)) return std::move(*why);
  const auto content = [](const product& p) { return std::tuple(p.product_name, p.price, p.sold_out, product_details(p)); };
  return content(next) == content(s) ? nothing() : record_event<product_changed>(next);
}

result<outcome> decide(const product& s, const set_availability& c, const given& g) {
  return decide(s, compose<change_product>(product_changes{.sold_out = c.sold_out}, product_details{}), g);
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
