#include "basket.hpp"

#include <algorithm>

#include "menu.hpp"
#include "shop.hpp"

namespace cafe {

namespace {

bool is_same_choice(const line& l, const basket_item& item) {
  std::vector<std::string> names;
  for (const auto& o : l.options) names.push_back(o.name);
  return l.product_id == item.product_id && std::ranges::is_permutation(names, item.options);
}

std::int64_t units_of(const basket_item& choice, const line_list& all) {
  std::int64_t units = 0;
  for (const auto& l : all) units += is_same_choice(l, choice) ? l.qty : 0;
  return units;
}

// The shop's take-away rate replaces only the shop's own rate, so a tax-free product stays tax-free.
decimal tax_rate_of(const product& p, dining_option where, const shop_facts& setup) {
  const auto standard = setup.tax_rate.value_or(decimal()), rate = p.tax_rate.value_or(standard);
  if (where == dining_option::eat_in) return rate;
  return p.take_away_tax_rate.value_or(rate == standard ? setup.take_away_tax_rate.value_or(rate) : rate);
}

result<std::vector<option>> choose_options(const product& p, const basket_item& item, const std::string& path, const wording& say) {
  const auto& name = p.product_name;
  const auto offered = p.options.value_or(std::vector<option>());
  std::vector<option> chosen;
  for (const auto& wanted : item.options) {
    const auto o = std::ranges::find(offered, wanted, &option::name);
    if (o == offered.end())
      return say.invalid(path + "options", name + " has no option " + in_quotes(wanted) + ". Please choose again.",
                         name + "에는 " + in_quotes(wanted) + " 옵션이 없습니다. 다시 골라 주세요.");
    for (const auto& other : chosen)
      if (other.name == o->name || (other.group && other.group == o->group))
        return say.invalid(path + "options", "Please choose only one of " + other.name + " and " + o->name + " for " + name + ".",
                           name + ": " + other.name + ", " + o->name + " 중 하나만 골라 주세요.");
    chosen.push_back(*o);
  }
  for (const auto& group : p.required_groups.value_or(std::vector<std::string>()))
    if (std::ranges::count(chosen, group, &option::group) == 0)
      return say.invalid(path + "options", "Please choose an option of " + in_quotes(group) + " for " + name + ".",
                         name + ": " + in_quotes(group) + " 옵션을 골라 주세요.");
  return chosen;
}

// Builds a line from the menu. The caller fills in the quantity, the amount and the tax.
result<line> line_from_menu(const product* on_menu, const basket_item& item, const std::string& currency, const std::string& path,
                            const wording& say) {
  if (on_menu == nullptr)
    return say.invalid(path + "productId", "An item in your basket is not on the menu. Please remove it.",
                       "장바구니에 메뉴에 없는 상품이 있습니다. 빼고 주문해 주세요.");
  const auto& p = *on_menu;
  const auto& name = p.product_name;
  if (p.sold_out)
    return say.conflict(path + "productId", name + " is sold out. Please choose something else.",
                        name + ": 품절입니다. 다른 메뉴를 골라 주세요.");
  if (p.price.currency != currency)
    return say.conflict(path + "productId", name + " has no price in " + currency + " yet. Please choose something else.",
                        name + ": 아직 " + currency + " 가격이 없습니다. 다른 메뉴를 골라 주세요.");

  auto chosen = choose_options(p, item, path, say);
  if (!chosen) return chosen.why();
  line l{.product_id = item.product_id,
         .product_name = name,
         .options = std::move(*chosen),
         .unit_price = p.price,
         .is_ready_made = p.is_ready_made.value_or(false)};
  for (const auto& o : l.options) l.unit_price += o.price;
  return l;
}

}  // namespace

result<line_list> price_basket(const basket& b, const std::string& currency, const line_list& sold, const wording& say, const given& g) {
  line_list priced;
  for (const auto& item : b.items) {
    const auto path = "lines[" + std::to_string(priced.size()) + "].";
    const auto kept = std::ranges::find_if(sold, [&](const line& l) { return is_same_choice(l, item); });
    const auto* on_menu = g.find<product>(item.product_id);
    auto l = line_from_menu(on_menu, item, currency, path, say);
    if (kept != sold.end() && (l || units_of(item, priced) + item.qty <= units_of(item, sold))) l = *kept;
    if (!l) return l.why();
    if (const auto seen = item.unit_price.value_or(l->unit_price); seen != l->unit_price)
      return say.conflict(path + "unitPrice",
                          "The price of " + l->product_name + " has changed from " + say(seen) + " to " + say(l->unit_price) + ".",
                          l->product_name + " 가격이 바뀌었습니다: " + say(seen) + " → " + say(l->unit_price));
    if (on_menu != nullptr) l->tax_rate = tax_rate_of(*on_menu, b.dining, shop_of(g));
    l->qty = item.qty;
    l->amt = l->unit_price * item.qty;
    priced.push_back(std::move(*l));
  }
  if (const auto total = total_of(priced); total != b.amt)
    return say.conflict("amt", "At the current prices, the total is " + say(total) + ", not " + say(b.amt) + ". Please check your basket.",
                        "현재 가격으로 합계는 " + say(total) + "입니다. 장바구니를 확인해 주세요.");
  return with_tax(std::move(priced));
}

std::optional<std::string> first_unavailable(const line_list& all, const given& g) {
  for (const auto& l : all)
    if (const auto* on_menu = g.find<product>(l.product_id); on_menu == nullptr || on_menu->sold_out) return l.product_name;
  return std::nullopt;
}

}  // namespace cafe
