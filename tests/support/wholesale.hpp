// A wholesaler whose rules search, and whose contexts have constraints of every kind. The tests of searches and the simulation use it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <crema/system_builder.hpp>

namespace crema::wholesale {

struct email {
  std::optional<std::string> email;
  static field_list fields() { return {field<&email::email>("email")}; }
};
struct region {
  std::int64_t region = 0;
  static field_list fields() { return {field<&region::region>("region")}; }
};
struct category {
  std::string category;
  static field_list fields() { return {field<&category::category>("category")}; }
};
struct price {
  std::int64_t price = 0;
  static field_list fields() { return {field<&price::price>("price")}; }
};
struct product_id {
  std::int64_t product_id = 0;
  static field_list fields() { return {field<&product_id::product_id>("productId")}; }
};
struct line : facts<product_id> {};
struct lines {
  std::vector<line> lines;
  static field_list fields() { return {field<&lines::lines>("lines").items(0, 4)}; }
};
struct code {
  std::string code;
  static field_list fields() { return {field<&code::code>("code")}; }
};
struct voucher_code {
  std::optional<std::string> voucher_code;
  static field_list fields() { return {field<&voucher_code::voucher_code>("voucherCode")}; }
};
struct rank {
  std::int64_t rank = 0;
  static field_list fields() { return {field<&rank::rank>("rank")}; }
};
struct order_id {
  std::int64_t order_id = 0;
  static field_list fields() { return {field<&order_id::order_id>("orderId")}; }
};
struct ids {
  std::vector<std::int64_t> ids;
  static field_list fields() { return {field<&ids::ids>("ids").items(0, 20'000)}; }
};
struct total {
  std::int64_t total = 0;
  static field_list fields() { return {field<&total::total>("total")}; }
};
struct seen_at {
  timestamp seen_at;
  static field_list fields() { return {field<&seen_at::seen_at>("seenAt")}; }
};
enum class stage : std::uint8_t { open, closed, removed };
constexpr auto texts(stage) { return one_of("Open", "Closed", "Removed"); }
using at_stage = status<stage>;

// Customers are placed by their region, and may move to another.
struct customer : state<"customer", email, region, at_stage> {};
inline bool archived(const customer& s) { return s.status == stage::removed; }
struct join : command<"join", email, region> {};
struct change_customer : command<"change_customer", email, region> {};
struct leave : command<"leave"> {};
struct customer_changed : event<"CustomerChanged", email, region> {};
struct customer_left : event<"CustomerLeft", at_stage> {};

inline result<outcome> decide(const customer&, const join& c, const given&) { return record_event<customer_changed>(c); }
inline result<outcome> decide(const customer&, const change_customer& c, const given& g) {
  if (!g.exists) return rejection::no_such("customer");
  return record_event<customer_changed>(c);
}
inline result<outcome> decide(const customer&, const leave&, const given&) { return record_event<customer_left>(status{stage::removed}); }

struct voucher : state<"voucher", code, at_stage> {};
inline bool archived(const voucher& s) { return s.status == stage::removed; }
struct issue_voucher : command<"issue_voucher", code> {};
struct void_voucher : command<"void_voucher"> {};
struct voucher_changed : event<"VoucherChanged", code, at_stage> {};

inline result<outcome> decide(const voucher&, const issue_voucher& c, const given&) {
  return record_event<voucher_changed>(c, status{stage::open});
}
inline result<outcome> decide(const voucher& s, const void_voucher&, const given&) {
  return record_event<voucher_changed>(s, status{stage::removed});
}

// An order asks for its invoice, which refers to the order before that exists.
struct invoice : state<"invoice", order_id, at_stage> {};
inline bool archived(const invoice& s) { return s.status == stage::removed; }
struct set_invoice : command<"set_invoice", order_id, at_stage> {};
struct invoice_set : event<"InvoiceSet", order_id, at_stage> {};

inline result<outcome> decide(const invoice&, const set_invoice& c, const given&) { return record_event<invoice_set>(c); }

struct order : state<"order", lines, voucher_code, rank, at_stage> {};
inline bool archived(const order& s) { return s.status == stage::removed; }
struct place_order : command<"place_order", lines, voucher_code, rank> {};
struct set_lines : command<"set_lines", lines> {};
struct serve_order : command<"serve_order"> {};
struct drop_order : command<"drop_order"> {};
struct order_placed : event<"OrderPlaced", lines, voucher_code, rank> {};
struct lines_set : event<"LinesSet", lines> {};
struct order_moved : event<"OrderMoved", at_stage> {};

/// A negative rank makes the rule forget to record the order.
inline result<outcome> decide(const order&, const place_order& c, const given& g) {
  if (g.replies.empty()) return ask<set_invoice>(order_id{g.id}, status{stage::open});
  return c.rank < 0 ? nothing() : record_event<order_placed>(c);
}
inline result<outcome> decide(const order&, const set_lines& c, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  return record_event<lines_set>(c);
}
inline result<outcome> decide(const order& s, const serve_order&, const given&) {
  if (s.status != stage::open) return rejection::already("order", "served");
  return record_event<order_moved>(status{stage::closed});
}
inline result<outcome> decide(const order&, const drop_order&, const given& g) {
  if (g.replies.empty()) return ask<set_invoice>(order_id{g.id}, status{stage::removed});
  return record_event<order_moved>(status{stage::removed});
}

struct product : state<"product", category, price, at_stage> {};
inline bool archived(const product& s) { return s.status == stage::removed; }
struct add_product : command<"add_product", category, price> {};
struct raise_price : command<"raise_price", price> {};
struct discontinue : command<"discontinue"> {};
struct remove_product : command<"remove_product"> {};
struct product_priced : event<"ProductPriced", category, price> {};
struct product_moved : event<"ProductMoved", at_stage> {};

inline result<outcome> decide(const product&, const add_product& c, const given&) { return record_event<product_priced>(c); }
inline result<outcome> decide(const product& s, const raise_price& c, const given& g) {
  if (!g.exists) return rejection::no_such("product");
  return record_event<product_priced>(s, price{s.price + c.price});
}
inline result<outcome> decide(const product&, const discontinue&, const given& g) {
  if (g.search<order>().where(inside(&order::lines, &line::product_id), g.id).where(&order::status, stage::open).any())
    return rejection::conflict("The product has open orders.");
  return record_event<product_moved>(status{stage::closed});
}
inline result<outcome> decide(const product&, const remove_product&, const given& g) {
  if (!g.exists) return rejection::no_such("product");
  return record_event<product_moved>(status{stage::removed});
}

// A job is the coordinator of a transaction that searches, or that asks several aggregates at once. It records what it has found.
struct job : state<"job", ids, total, email, seen_at> {};
struct job_done : event<"JobDone", or_default<ids>, or_default<total>, or_default<email>, or_default<seen_at>> {};
struct raise_category : command<"raise_category", category, price> {};
struct serve_first : command<"serve_first", total> {};
struct list_dearest : command<"list_dearest", category, price, total> {};
struct count_region : command<"count_region", region> {};
struct move_and_count : command<"move_and_count", ids, region> {};
struct share_email : command<"share_email", ids, email> {};
struct order_and_remove : command<"order_and_remove", order_id, product_id> {};
struct draw_token : command<"draw_token"> {};
struct bump_product : command<"bump_product", product_id, price> {};

template <class State>
ids ids_of(const std::vector<found_row<State>>& rows) {
  ids all;
  for (const auto& row : rows) all.ids.push_back(row.id);
  return all;
}

inline result<outcome> decide(const job&, const raise_category& c, const given& g) {
  const auto found = g.search<product>().where(&product::category, c.category).rows();
  if (g.replies.empty() && !found.empty()) return ask_each(found, [&](const auto& p) { return ask<raise_price>(c).at(p.id); });
  return record_event<job_done>(ids_of(found));
}
inline result<outcome> decide(const job&, const serve_first& c, const given& g) {
  const auto found = g.search<order>()
                         .where(&order::status, stage::open)
                         .order_by(&order::rank)
                         .limit(static_cast<std::size_t>(c.total))
                         .for_update()
                         .rows();
  if (g.replies.empty() && !found.empty()) return ask_each(found, [](const auto& o) { return ask(serve_order{}).at(o.id); });
  return record_event<job_done>(ids_of(found));
}
inline result<outcome> decide(const job&, const list_dearest& c, const given& g) {
  return record_event<job_done>(ids_of(g.search<product>()
                                           .where(&product::category, c.category)
                                           .at_most(&product::price, c.price)
                                           .order_by_descending(&product::price)
                                           .limit(static_cast<std::size_t>(c.total))
                                           .rows()));
}
inline result<outcome> decide(const job&, const count_region& c, const given& g) {
  return record_event<job_done>(total{g.search<customer>().where(&customer::region, c.region).count()});
}
/// This region is also counted before the move.
inline constexpr std::int64_t recounted_region = 2;
inline result<outcome> decide(const job&, const move_and_count& c, const given& g) {
  const auto count = [&] { return g.search<customer>().where(&customer::region, c.region).count(); };
  const auto before = c.region == recounted_region ? std::vector{count(), count()} : std::vector<std::int64_t>();
  if (g.replies.empty()) return ask_each(c.ids, [&](std::int64_t id) { return ask<change_customer>(c, email{}).at(id); });
  return record_event<job_done>(ids{before}, total{count()});
}
inline result<outcome> decide(const job&, const share_email& c, const given& g) {
  if (g.replies.empty()) return ask_each(c.ids, [&](std::int64_t id) { return ask<change_customer>(c, region{1}).at(id); });
  return record_event<job_done>(ids{c.ids});
}
inline result<outcome> decide(const job&, const order_and_remove& c, const given& g) {
  if (!g.replies.empty()) return record_event<job_done>(total{c.product_id});
  return ask_all(ask<set_lines>(lines{{{{product_id{c.product_id}}}}}).at(c.order_id), ask(remove_product{}).at(c.product_id));
}
/// Its search and its unique value would differ in each run of the rule, if the runtime did not repeat the time and the token.
inline result<outcome> decide(const job&, const draw_token&, const given& g) {
  const auto earlier = g.search<job>().at_most(&job::seen_at, g.now).greater_than(&job::seen_at, timestamp{}).count();
  return record_event<job_done>(total{earlier}, email{g.random_token()}, seen_at{g.now});
}
inline result<outcome> decide(const job&, const bump_product& c, const given& g) {
  if (g.replies.empty()) return ask<raise_price>(c).at(c.product_id);
  return record_event<job_done>(total{c.product_id});
}

/// One command over HTTP for all kinds of jobs, so that a simulation can create them.
struct kind {
  std::int64_t kind = 0;
  static field_list fields() { return {field<&kind::kind>("kind")}; }
};
struct run_job : command<"run_job", kind, category, price, total, region, ids, email, order_id, product_id> {};
inline constexpr std::int64_t job_kinds = 8;

inline result<outcome> decide(const job& s, const run_job& c, const given& g) {
  switch (c.kind) {
    case 0: return decide(s, compose<raise_category>(c), g);
    case 1: return decide(s, compose<serve_first>(c), g);
    case 2: return decide(s, compose<list_dearest>(c), g);
    case 3: return decide(s, compose<count_region>(c), g);
    case 4: return decide(s, compose<move_and_count>(c), g);
    case 5: return decide(s, compose<share_email>(c), g);
    case 6: return decide(s, compose<order_and_remove>(c), g);
    default: return decide(s, compose<bump_product>(c), g);
  }
}

inline system_declaration declare() {
  system_builder s("wholesale");
  s.context<customer>("customer", "customer", "customers")
      .handles<join, change_customer, leave>()
      .records<customer_changed, customer_left>()
      .placed_by<join>(&region::region)
      .on_create<join>()
      .on_replace<change_customer>()
      .on_remove<leave>()
      .finder("findByRegion", &customer::region)
      .unique_ignoring_case(&customer::email);
  s.context<order>("order", "order", "orders")
      .handles<place_order, set_lines, serve_order, drop_order>()
      .records<order_placed, lines_set, order_moved>()
      .asks<set_invoice>()
      .on_create<place_order>()
      .on_action<set_lines>("lines")
      .on_remove<drop_order>()
      .index(&order::status, &order::rank)
      .references(&line::product_id, "product")
      .references(&order::voucher_code, "voucher");
  s.context<invoice>("invoice", "invoice", "invoices")
      .handles<set_invoice>()
      .records<invoice_set>()
      .references(&invoice::order_id, "order");
  s.context<product>("product", "product", "products")
      .handles<add_product, raise_price, discontinue, remove_product>()
      .records<product_priced, product_moved>()
      .overlaps<raise_price>()
      .on_create<add_product>()
      .on_action<discontinue>("discontinue")
      .on_remove<remove_product>()
      .index(&product::category, &product::price);
  s.context<voucher>("voucher", "voucher", "vouchers")
      .handles<issue_voucher, void_voucher>()
      .records<voucher_changed>()
      .keyed_by<issue_voucher>(&code::code)
      .on_create<issue_voucher>()
      .on_remove<void_voucher>();
  s.context<job>("job", "job", "jobs")
      .handles<run_job, raise_category, serve_first, list_dearest, count_region, move_and_count, share_email, order_and_remove, draw_token,
               bump_product>()
      .records<job_done>()
      .asks<raise_price, serve_order, change_customer, set_lines, remove_product>()
      .on_create<run_job>()
      .index(&job::seen_at)
      .unique(&job::email, &job::seen_at);
  return std::move(s).build();
}

}  // namespace crema::wholesale
