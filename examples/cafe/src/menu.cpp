#include "menu.hpp"

#include <algorithm>
#include <tuple>

#include <crema/text.hpp>
#include "shop.hpp"

namespace cafe {

namespace {

std::optional<rejection> check_name(const std::string& name, const given& g) {
  for (const auto& other : g.all<product>())
    if (other.id != static_cast<std::uint64_t>(g.id) && other.state.as<product>()->product_name == name)
      return rejection{rejection_kind::conflict,
                       in_quotes(name) + " is on the menu already; change /products/" + std::to_string(other.id) + ".", "productName"};
  return std::nullopt;
}

std::optional<rejection> check_product(const product& before, const product& p, const given& g) {
  if (p.price != before.price && p.price.currency != shop_of(g).currency) return wrong_currency("price", shop_of(g).currency);
  const auto options = p.options.value_or(std::vector<option>());
  for (const auto& o : options) {
    if (o.price.currency != p.price.currency) return wrong_currency("options", p.price.currency);
    if (std::ranges::count(options, o.name, &option::name) > 1)
      return rejection::invalid("options", "Two options are called " + in_quotes(o.name) + "; rename one.");
  }
  for (const auto& group : p.required_groups.value_or(std::vector<std::string>()))
    if (std::ranges::count(options, group, &option::group) == 0)
      return rejection::invalid("requiredGroups", "No option is in the group " + in_quotes(group) + "; add one, or do not require it.");
  return p.product_name != before.product_name ? check_name(p.product_name, g) : std::nullopt;
}

product_details without_empty(product_details d) {
  if (d.category == "") d.category.reset();
  if (d.picture_id == 0) d.picture_id.reset();
  if (d.options && d.options->empty()) d.options.reset();
  if (d.required_groups && d.required_groups->empty()) d.required_groups.reset();
  if (d.is_ready_made == false) d.is_ready_made.reset();
  return d;
}

}  // namespace

result<outcome> decide(const product& s, const add_product& c, const given& g) {
  if (g.exists) return rejection::already("product", "added");
  if (!is_set_up(g)) return rejection::conflict("There is no shop yet; POST /shops first.");
  if (auto why = check_product(s, compose<product>(s, c), g)) return std::move(*why);
  if (std::ssize(g.all<product>()) >= g.setting<std::int64_t>("menu.productsMax"))
    return rejection::conflict("The menu is full (menu.productsMax); remove a product first.");
  return record_event<product_added>(c, without_empty(c));
}

result<outcome> decide(const product& s, const change_product& c, const given& g) {
  if (!g.exists) return rejection::no_such("product");
  const auto next = compose<product>(s, product_name{c.product_name.value_or(s.product_name)}, price{c.price.value_or(s.price)},
                                     sold_out{c.sold_out.value_or(s.sold_out)}, without_empty(c));
  if (auto why = check_product(s, next, g)) return std::move(*why);
  const auto content = [](const product& p) { return std::tuple(p.product_name, p.price, p.sold_out, product_details(p)); };
  return content(next) == content(s) ? nothing() : record_event<product_changed>(next);
}

result<outcome> decide(const product& s, const set_availability& c, const given& g) {
  return decide(s, compose<change_product>(product_changes{.sold_out = c.sold_out}, s), g);
}

result<outcome> decide(const product& s, const remove_product&, const given& g) {
  if (!g.exists) return rejection::no_such("product");
  return record_event<product_removed>(s, off_menu{true});
}

}  // namespace cafe
