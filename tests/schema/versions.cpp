// The program that the tests in this directory run: one system in three versions. SHOP_VERSION chooses "1", "2", or "careless", which is
// version 2 without the declarations that its schema changes require.
#include <chrono>
#include <cstdlib>

#include <crema/serve.hpp>
#include <crema/system_builder.hpp>

namespace {

using namespace crema;

namespace v1 {

enum class step { ordered, paid, expired };
constexpr auto texts(step) { return one_of("Ordered", "Paid", "Expired"); }

struct terms {
  std::int64_t qty = 0, price = 0, wait = 0;
  std::string note;
  bool gift = false;
  static field_list fields() {
    return {field<&terms::qty>("qty"), field<&terms::price>("price"), field<&terms::wait>("wait"), field<&terms::note>("note"),
            field<&terms::gift>("gift")};
  }
};

}  // namespace v1

namespace v2 {

enum class step { ordered, held, expired, paid };
constexpr auto texts(step) { return one_of("Ordered", "Held", "Expired", "Paid"); }

bool is_careless = false;

struct terms {
  bool refundable = true, gift = true;
  std::int64_t wait = 0, quantity = 0;
  decimal price;
  static field_list fields() {
    const auto from_cents = [](std::int64_t cents) { return decimal{cents / 100, static_cast<std::uint32_t>(cents % 100 * 10'000)}; };
    if (is_careless)
      return {field<&terms::refundable>("refundable"), field<&terms::gift>("gift"), field<&terms::wait>("wait"),
              field<&terms::quantity>("quantity"), field<&terms::price>("price")};
    return {field<&terms::refundable>("refundable"),
            field<&terms::gift>("gift").formerly_defaulted_to(false),
            field<&terms::wait>("wait"),
            field<&terms::quantity>("quantity").stored_as("qty").alias("qty"),
            field<&terms::price>("price").upcast_from<std::int64_t>(from_cents),
            removed_field("note")};
  }
};

}  // namespace v2

template <class Terms, class Step>
struct shop {
  struct order : state<"order", Terms, status<Step>> {};
  struct place : command<"place", Terms> {};
  struct pay : command<"pay"> {};
  struct expire : command<"expire"> {};
  struct placed : event<"Placed", Terms> {};
  struct moved : event<"Moved", status<Step>> {};
  struct sale : row<"sale", Terms> {};
  struct receipt : row<"receipt", Terms> {};

  friend result<outcome> decide(const order&, const place& c, const given&) {
    outcome o = record_event(compose<placed>(c));
    if (c.wait > 0) o.timers.push_back({std::chrono::milliseconds(c.wait), value::of(expire{})});
    return o;
  }
  friend result<outcome> decide(const order&, const pay&, const given&) { return record_event(compose<moved>(status{Step::paid})); }
  friend result<outcome> decide(const order&, const expire&, const given&) { return record_event(compose<moved>(status{Step::expired})); }

  static auto declare_orders(system_builder& s, const char* name) {
    return s.context<order>(name, "order", "orders")
        .template handles<place, pay, expire>()
        .template records<placed, moved>()
        .template on_create<place>()
        .template on_status<pay>("Paid");
  }
  template <class Row>
  static void declare_view(system_builder& s) {
    const std::string name(Row::type_name);
    s.view<Row>("office", name, name + "s").per_aggregate().template on<placed>([](rows<Row>& all, const placed& p, const event_meta& m) {
      all.put(m.id, compose<Row>(p));
    });
  }
};

struct hall : state<"hall"> {};
struct open : command<"open"> {};
struct opened : event<"Opened"> {};
void evolve(hall&, const opened&) {}
result<outcome> decide(const hall&, const open&, const given&) { return record_event(opened{}); }

system_declaration chosen() {
  const char* const set = std::getenv("SHOP_VERSION");  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
  const std::string_view version = set == nullptr ? "1" : set;
  system_builder s("shop");
  if (version == "1") {
    using first = shop<v1::terms, v1::step>;
    first::declare_orders(s, "order").finder("findByStatus", &first::order::status);
    s.context("office");
    first::declare_view<first::sale>(s);
    return std::move(s).build();
  }
  using second = shop<v2::terms, v2::step>;
  v2::is_careless = version == "careless";
  s.context("office");
  s.context<hall>("hall", "hall", "halls").handles<open>().records<opened>().on_create<open>();
  auto orders = second::declare_orders(s, "purchase");
  orders.finder("findByQuantity", &second::order::quantity).finder("findByStatus", &second::order::status);
  if (!v2::is_careless) orders.stored_as("order");
  second::declare_view<second::receipt>(s);
  second::declare_view<second::sale>(s);
  return std::move(s).build();
}

}  // namespace

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "versions", .systems = {chosen}}); }
