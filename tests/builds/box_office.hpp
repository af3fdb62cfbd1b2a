// A system that changes while it has data: orders, and views and finders that an `edition` adds, changes or removes.
#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include <crema/money.hpp>
#include <crema/system_builder.hpp>

namespace crema::box_office {

struct buyer {
  std::string buyer;
  static field_list fields() { return {field<&buyer::buyer>("buyer").mandatory()}; }
};
struct payer {
  std::optional<std::string> buyer;  // so that a sum can leave it out
  static field_list fields() { return {field<&payer::buyer>("buyer")}; }
};
struct price {
  std::int64_t price = 0;
  static field_list fields() { return {field<&price::price>("price").mandatory()}; }
};
struct total {
  std::int64_t total = 0;
  static field_list fields() { return {field<&total::total>("total")}; }
};
struct tax {
  std::int64_t tax = 0;
  static field_list fields() { return {field<&tax::tax>("tax")}; }
};
struct flag {
  bool flag = false;
  static field_list fields() { return {field<&flag::flag>("flag")}; }
};

struct order : state<"order", buyer, price, flag> {};  // flag: it is canceled
struct place : command<"place", buyer, price> {};
struct reprice : command<"reprice", price> {};
struct cancel : command<"cancel"> {};
struct placed : event<"Placed", buyer, price> {};
struct repriced : event<"Repriced", price> {};
struct canceled : event<"Canceled", buyer, price> {};

inline result<outcome> decide(const order&, const place& c, const given&) { return record_event(compose<placed>(c)); }
inline result<outcome> decide(const order&, const reprice& c, const given&) { return record_event(compose<repriced>(c)); }
inline result<outcome> decide(const order& o, const cancel&, const given&) { return record_event(compose<canceled>(o)); }
inline void evolve(order& o, const canceled& e) { o = compose<order>(e, flag{true}); }
inline bool archived(const order& o) { return o.flag; }

/// One per uncanceled order.
struct ticket : state<"ticket", buyer, price> {};
/// One for each order, with the buyer's running total.
struct sale : state<"sale", payer, price, total> {};
struct wider_sale : state<"sale", tax, total, price, payer> {};

struct income {
  money income;
  static field_list fields() { return {field<&income::income>("income")}; }
};
/// One for each price, which is also its id. total: its orders.
struct tier : state<"tier", price, total, income> {};

struct edition {
  enum class search : std::uint8_t { none, by_price, by_buyer };

  search orders_by = search::none;  ///< the field of /orders/search/findBy
  bool tickets_by_price = false;    ///< /tickets/search/findByPrice
  bool sales = false;               ///< the view /sales, which the options below modify
  bool wider_rows = false;
  bool takes_cancellations = false;
  bool sales_by_price = false;
  bool compares_prices = false;  ///< by a further finder: a price that the buyer has paid before is left out
  std::int64_t fee = 0;          ///< added to each price: a change of logic
  std::uint32_t version = 1;
  std::int64_t throws_at_price = -1;
  bool tiers = false;  ///< the view /tiers
};

template <record Row>
void declare_sales(system_builder& s, const edition& e) {
  const auto add = [e](rows<Row>& all, const std::string& who, std::int64_t amount) {
    if (amount == e.throws_at_price) throw std::runtime_error("this price is not expected");
    if (e.compares_prices && all.last("findByBuyerAndPrice", {std::string_view(who), amount})) return;
    const auto before = all.last("findByBuyer", {std::string_view(who)});
    all.append(compose<Row>(payer{who}, price{amount + e.fee}, total{(before ? before->total : 0) + amount + e.fee}, tax{}));
  };
  auto view = s.view<Row>("office", "sale", "sales");
  view.placed_by(&payer::buyer).version(e.version).finder("findByBuyer", &payer::buyer).sum("sumByBuyer", "findByBuyer");
  view.template on<placed>([add](rows<Row>& all, const placed& p, const event_meta&) { add(all, p.buyer, p.price); });
  if (e.takes_cancellations)
    view.template on<canceled>([add](rows<Row>& all, const canceled& c, const event_meta&) { add(all, c.buyer, -c.price); });
  if (e.compares_prices) view.finder("findByBuyerAndPrice", &payer::buyer, &price::price);
  if (e.sales_by_price) view.finder("findByPrice", &price::price);
}

inline system_declaration declaration(const edition& e) {
  system_builder s("boxoffice");
  auto orders = s.context<order>("order", "order", "orders");
  orders.handles<place, reprice, cancel>().records<placed, repriced, canceled>().on_create<place>().on_patch<reprice>().on_remove<cancel>();
  orders.placed_by<place>(&place::buyer);
  if (e.orders_by == edition::search::by_price) orders.finder("findBy", &order::price);
  if (e.orders_by == edition::search::by_buyer) orders.finder("findBy", &order::buyer);
  s.context("office");
  auto tickets = s.view<ticket>("office", "ticket", "tickets");
  tickets.per_aggregate()
      .finder("findByBuyer", &ticket::buyer)
      .on<placed>([](rows<ticket>& all, const placed& p, const event_meta& m) { all.put(m.id, compose<ticket>(p)); })
      .on<repriced>(
          [](rows<ticket>& all, const repriced& r, const event_meta& m) { all.update(m.id, [&](ticket& t) { t.price = r.price; }); })
      .on<canceled>([](rows<ticket>& all, const canceled&, const event_meta& m) { all.erase(m.id); });
  if (e.tickets_by_price) tickets.finder("findByPrice", &ticket::price);
  if (e.sales) e.wider_rows ? declare_sales<wider_sale>(s, e) : declare_sales<sale>(s, e);
  if (e.tiers)
    s.view<tier>("office", "tier", "tiers")
        .adds_up(&tier::total, &tier::income)
        .on<placed>([](rows<tier>& all, const placed& p, const event_meta&) {
          all.upsert(p.price, [&](tier& t) { t = compose<tier>(p, total{1}, income{{p.price, "EUR"}}); });
        });
  return std::move(s).build();
}

}  // namespace crema::box_office
