// A small wholesaler whose rows have every kind of value that a query can name. Commands store what they are sent.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <crema/money.hpp>
#include <crema/system_builder.hpp>

namespace crema::trade {

enum class order_status : std::uint8_t { open, packed, delivered };
constexpr auto texts(order_status /*unused*/) { return one_of("Open", "Packed", "Delivered"); }

struct address {
  std::string country{};
  std::optional<std::string> city{};
  static field_list fields() { return {field<&address::country>("country"), field<&address::city>("city")}; }
};

struct customer_facts {
  std::string code{};
  std::string company{};
  std::optional<address> seat{};
  std::string secret{};
  static field_list fields() {
    return {field<&customer_facts::code>("code").mandatory(), field<&customer_facts::company>("companyName"),
            field<&customer_facts::seat>("address"), field<&customer_facts::secret>("secret").hide()};
  }
};
struct customer : state<"customer", customer_facts> {};
struct add_customer : command<"add_customer", customer_facts> {};
struct customer_added : event<"CustomerAdded", customer_facts> {};

struct product_facts {
  std::string name{};
  money price{};
  std::string manual{};
  static field_list fields() {
    return {field<&product_facts::name>("name"), field<&product_facts::price>("price"),
            field<&product_facts::manual>("manual").length(0, 60'000)};
  }
};
struct product : state<"product", product_facts> {};
struct add_product : command<"add_product", product_facts> {};
struct product_added : event<"ProductAdded", product_facts> {};

struct line {
  std::int64_t product_id = 0;
  std::int64_t qty = 1;
  money amount{};
  static field_list fields() {
    return {field<&line::product_id>("productId").mandatory(), field<&line::qty>("qty"), field<&line::amount>("amount")};
  }
};

struct order_facts {
  std::optional<std::string> customer_id{};
  std::int64_t priority = 0;
  timestamp ordered_at{};
  calendar_date shipped_on{};
  order_status stage{};
  std::optional<decimal> weight{};
  bool is_gift = false;
  std::optional<money> freight{};
  std::optional<address> ship_to{};
  std::vector<line> lines{};
  static field_list fields() {
    return {field<&order_facts::customer_id>("customerId"),
            field<&order_facts::priority>("priority"),
            field<&order_facts::ordered_at>("orderDate"),
            field<&order_facts::shipped_on>("shippedDate"),
            field<&order_facts::stage>("stage"),
            field<&order_facts::weight>("weight"),
            field<&order_facts::is_gift>("isGift"),
            field<&order_facts::freight>("freight"),
            field<&order_facts::ship_to>("shipTo"),
            field<&order_facts::lines>("lines").items(0, 30)};
  }
};
struct order : state<"order", order_facts> {};
struct place_order : command<"place_order", order_facts> {};
struct order_placed : event<"OrderPlaced", order_facts> {};

/// A virtual view, whose fields have other positions than those of its source.
struct shipment {
  static constexpr std::string_view type_name = "shipment";
  std::optional<address> ship_to{};
  std::optional<money> freight{};
  static field_list fields() { return {field<&shipment::ship_to>("shipTo"), field<&shipment::freight>("freight")}; }
};

/// One row for each product. Each shard stores a part of it.
struct demand {
  static constexpr std::string_view type_name = "demand";
  std::int64_t qty = 0;
  static field_list fields() { return {field<&demand::qty>("qty")}; }
};

inline result<outcome> decide(const customer& /*state*/, const add_customer& c, const given& /*g*/) {
  return record_event<customer_added>(c);
}
inline result<outcome> decide(const product& /*state*/, const add_product& c, const given& /*g*/) { return record_event<product_added>(c); }
inline result<outcome> decide(const order& /*state*/, const place_order& c, const given& /*g*/) { return record_event<order_placed>(c); }

inline system_declaration declaration() {
  system_builder s("trade");
  s.context<customer>("customer", "customer", "customers")
      .handles<add_customer>()
      .records<customer_added>()
      .on_create<add_customer>()
      .keyed_by<add_customer>(&add_customer::code)
      .permits_own("buyer", &customer::code, {"read"});
  s.context<product>("product", "product", "products")
      .handles<add_product>()
      .records<product_added>()
      .on_create<add_product>()
      .index(&product::price);
  s.context<order>("order", "order", "orders")
      .handles<place_order>()
      .records<order_placed>()
      .on_create<place_order>()
      .references(&order::customer_id, "customer")
      .references(&line::product_id, "product")
      .finder("findByCustomerId", &order::customer_id)
      .index(&order::ordered_at)
      .index(&order::shipped_on)
      .index(&order::freight)
      .index(inside(&order::ship_to, &address::country))
      .index(&order::stage, &order::freight)
      .sum_all("sumByStage", &order::stage)
      .permits_own("buyer", &order::customer_id, {"read"});
  s.view<shipment>("order", "shipment", "shipments")
      .per_aggregate()
      .selects_from("order")
      .on<order_placed>([](rows<shipment>& all, const order_placed& e, const event_meta& m) {
        all.put(m.id, shipment{e.ship_to, e.freight});
      });
  s.view<demand>("order", "demand", "demands")
      .adds_up(&demand::qty)
      .on<order_placed>([](rows<demand>& all, const order_placed& e, const event_meta& /*m*/) {
        for (const auto& l : e.lines) all.upsert(l.product_id, [&](demand& d) { d.qty += l.qty; });
      });
  return std::move(s).build();
}

}  // namespace crema::trade
